//! The web page while computers drop out and nothing plays.

use std::path::Path;

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::{Lan, Process, Studio};

use super::browser::Browser;

#[test]
fn command_is_repeated_through_a_node_of_another_station_before_the_page_moves() {
    let studio = Studio::new();
    let [bar, _terrace] = ["bar", "terrace"].map(|name| start_room(&studio, name));
    let phone = open_rooms(&studio.dir, &bar.page());
    studio.run("tune terrace jazz").exits(0);
    phone.wait("(await (await fetch('/api/v1/site')).json()).stations.length === 2");

    // Like a computer without power, a stopped node neither answers nor refuses.
    bar.signal(Signal::SIGSTOP);
    phone.tap("Mute, terrace");
    phone.wait(&format!("location.origin !== {:?}", bar.page()));
    assert!(is_muted(&studio, "terrace"));
    phone.wait("location.hash === '#/rooms' && $('main').textContent.includes('terrace')");
    bar.signal(Signal::SIGCONT);
}

#[test]
fn page_keeps_its_form_and_stays_loaded_when_the_second_node_dies_too() {
    let studio = Studio::new();
    let [bar, terrace] = ["bar", "terrace"].map(|name| start_room(&studio, name));
    let phone = open_rooms(&studio.dir, &bar.page());
    for label in ["Library", "Playlists", "New playlist"] {
        phone.tap(label);
    }
    phone.enter("dialog input", "Lunch");
    bar.kill();
    phone.wait("$('dialog .toast').textContent.includes('Switched to another computer')");
    phone.wait("!$('.toast span')");
    phone.wait("window.isSamePage && $('dialog[open] input').value === 'Lunch'");

    terrace.kill();
    phone.wait("window.isSamePage && $('#outage')");
}

#[test]
fn page_moves_to_a_node_that_has_restarted_meanwhile() {
    let lan = Lan::new(3);
    let start = |host, name| {
        let room = lan.start(host, name, &["listen", "--output", "null", "--name", name]);
        room.wait_stderr("to control the music");
        room
    };
    let [bar, terrace] = [start(0, "bar"), start(1, "terrace")];
    let (dir, url) = (lan.dir.to_path_buf(), bar.page());
    let phone = lan.hosts[2].enter(move || {
        let phone = open_rooms(&dir, &url);
        // The page must not learn that the terrace is gone.
        bar.signal(Signal::SIGSTOP);
        terrace.kill();
        bar.kill();
        phone.wait("window.isSamePage && $('#outage')");
        phone
    });

    let _terrace = start(1, "terrace");
    let ip = lan.hosts[1].ip;
    lan.hosts[2].enter(move || {
        phone.wait(&format!(
            "location.hostname === '{ip}' && $('main').textContent.includes('terrace')"
        ));
    });
}

/// Starts a room whose page is not on the usual port.
fn start_room(studio: &Studio, name: &str) -> Process {
    studio.listener(&format!(
        "listen --resident --output null --page 127.0.0.1:0 --name {name}"
    ))
}

/// Opens the Rooms tab, waits until it lists the terrace, and marks the loaded page.
fn open_rooms(dir: &Path, page: &str) -> Browser {
    let phone = Browser::open(dir, &format!("{page}/#/rooms"));
    phone.wait(r#"window.isSamePage = Boolean($('[aria-label="Mute, terrace"]'))"#);
    phone
}

fn is_muted(studio: &Studio, name: &str) -> bool {
    let site: Value = serde_json::from_slice(&studio.run("rooms --json").exits(0).stdout).unwrap();
    let mut rooms = site["rooms"].as_array().unwrap().iter();
    rooms.any(|room| room["name"] == name && room["muted"] == true)
}
