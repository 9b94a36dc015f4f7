//! Rooms that play different music: choosing them, moving them, and radios.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::time::Duration;
use std::{fs, thread};

use testkit::Studio;

use super::browser::Browser;
use super::library::write_song;
use crate::sources::signal::Room;

#[test]
fn another_album_plays_in_one_room_after_five_taps_and_a_reload_keeps_the_room() {
    let studio = Studio::new();
    fs::create_dir(studio.path("music")).unwrap();
    write_song(&studio, "one", 120, ["One", "Dawn", "1"]);
    write_song(&studio, "two", 120, ["Two", "Dawn", "2"]);
    write_song(&studio, "lullaby", 120, ["Lullaby", "Dusk", "1"]);
    let [bar, _hall, nursery] = ["bar --library music", "hall", "nursery"]
        .map(|flags| studio.listener(&format!("listen --output null --events - --name {flags}")));
    let phone = Browser::open(&studio.dir, &bar.page());
    phone.shows("#now .where", &["bar + hall + nursery"]);
    for label in ["Library", "Dawn", "Play", "Playing"] {
        phone.tap(label);
    }
    phone.shows(".toast span", &["Playing “Dawn” in bar + hall + nursery"]);

    phone.run("window.taps = 0; addEventListener('pointerup', () => taps++)");
    for label in ["Library", "Dusk", "Play in…", "nursery", "Play in nursery"] {
        phone.tap(label);
    }
    nursery.wait_event_that("track", |event| event["title"] == "Lullaby");
    assert_eq!(phone.run("return taps"), 5);
    phone.shows(".toast span", &["Playing “Dusk” in nursery"]);

    phone.reload();
    phone.shows("#mini :is(b, .where)", &["Lullaby", "nursery"]);
    phone.tap("Pause");
    phone.tap("Rooms");
    phone.shows("[aria-label=nursery] header small", &["Paused · Trio"]);
    phone.shows(
        "[aria-label='bar + hall'] header :is(b, small)",
        &["One", "Trio"],
    );

    phone.wait("!$('#pause-all')");
    phone.tap("Resume, nursery");
    phone.tap("Pause all");
    phone.shows(".station header small", &["Paused · Trio"; 2]);
    phone.tap("Next song, bar + hall");
    phone.shows("[aria-label='bar + hall'] header b", &["Two"]);
    phone.tap("Resume all");
    phone.shows(".station header small", &["Trio"; 2]);

    // All rooms together play on the unnamed station.
    for label in ["Library", "Dusk", "Play in…", "All rooms"] {
        phone.tap(label);
    }
    phone.tap("Play in bar + hall + nursery");
    bar.wait_event_that("track", |event| event["title"] == "Lullaby");
    phone.wait(
        "(await (await fetch('/api/v1/site')).json()).rooms.every(room => room.station === null)",
    );
    phone.shows("#mini .where", &["bar + hall + nursery"]);
}

#[test]
fn one_page_moves_rooms_and_controls_another_station() {
    let studio = Studio::new();
    studio.tagged("jazz.wav", 20_000, "<b>Blue</b>", "Trio");
    let office = studio.listener("listen --output null --name office --station silent");
    let bar = studio.listener("listen --output null --name <i>bar --events -");
    let phone = Browser::open(&studio.dir, &office.page());
    phone.tap("Rooms");
    phone.shows(
        "[aria-label='office'] .room :is(b, .fixed)",
        &["office", "cannot be moved"],
    );
    phone.click(".slider:has([aria-label='Volume, <i>bar'])");
    bar.wait_event_that("volume", |event| event["percent"] == 80);
    // A tap on a muted slider does nothing.
    phone.tap("Mute, <i>bar");
    phone.click(".slider:has([aria-label='Volume, <i>bar'])");
    phone.tap("Unmute, <i>bar");
    let unmuted = &bar.wait_events("volume", 3)[2];
    assert!(
        unmuted["percent"] == 80 && unmuted["muted"] == false,
        "{unmuted}"
    );
    phone.tap("Change what <i>bar plays");
    phone.tap("Turn off");
    bar.wait_event_that("tuned", |event| event["off"] == true);
    phone.shows("[aria-label='Rooms that are off'] b", &["<i>bar"]);

    let _jazz = studio.start("send jazz.wav --loop --station jazz");
    phone.shows(
        "[aria-label='jazz (no room)'] header :is(b, small)",
        &["<b>Blue</b>", "Trio"],
    );
    phone.tap("Change what <i>bar plays");
    phone.tap("Play the station jazz");
    phone.shows(".toast span", &["<i>bar plays jazz"]);
    bar.wait_event_that("track", |event| event["artist"] == "Trio");
    phone.tap("Pause, <i>bar");
    phone.wait("$(\"[aria-label='Resume, <i>bar']\")");

    // Its queue opens without leaving this node.
    phone.tap("<b>Blue</b>");
    phone.shows("#title", &["<b>Blue</b>"]);
    phone.tap("Play");
    phone.tap("Rooms");
    phone.wait("$(\"[aria-label='Pause, <i>bar']\")");
}

#[test]
fn terrace_is_tuned_to_a_new_radio_while_the_bar_keeps_its_music() {
    let studio = Studio::new();
    studio.tone("music.wav", 10_000, 1_500.0);
    studio.tagged("radio.mp3", 2_000, "", "");
    let address = serve_radio(fs::read(studio.path("radio.mp3")).unwrap());
    let [bar, terrace] = ["bar", "terrace"].map(|name| {
        Room(studio.listener(&format!(
            "listen --output - --name {name} --allow-private-addresses"
        )))
    });
    let _music = studio.start("send music.wav --loop --allow-private-addresses");
    terrace.await_tone(1_500.0, true);

    let phone = Browser::open(&studio.dir, &bar.0.page());
    phone.tap("Library");
    phone.tap("Radios");
    phone.tap("New radio");
    phone.enter("dialog [type=text]", "Night <b>FM");
    phone.enter("dialog [type=url]", &format!("{address}\n"));
    phone.shows(".columns .words > *", &["Night <b>FM", &address]);
    phone.wait("!$('dialog[open]')");

    phone.tap("Rooms");
    phone.tap("Change what terrace plays");
    phone.tap("Night <b>FM");
    phone.shows(".toast span", &["Playing “Night <b>FM” in terrace"]);
    phone.shows("[aria-label=terrace] .room b", &["terrace"]);
    terrace.await_tone(440.0, true);
    bar.await_tone(1_500.0, true);

    // A radio that fails only after the node has taken the request is never said to be playing.
    phone.tap("Library");
    phone.tap("Radios");
    phone.tap("New radio");
    phone.enter("dialog [type=text]", "Gone FM");
    phone.enter("dialog [type=url]", &format!("{}\n", serve_late_refusal()));
    phone.wait("!$('dialog[open]')");
    phone.run(
        "const toast = document.querySelector('.toast');
         window.said = [];
         new MutationObserver(() => said.push(toast.textContent)).observe(toast, { subtree: true, childList: true, characterData: true })",
    );
    phone.enter("#search", "gone");
    phone.shows("[aria-label=Radios] b", &["Gone FM"]);
    phone.tap("Gone FM");
    phone.tap("Play now");
    phone.wait("said.some(text => text.includes('Gone FM') && !/^(Saved|Starting)|has not started/.test(text))");
    assert_eq!(
        phone.run("return said.some(text => text.startsWith('Playing'))"),
        false
    );
}

/// Starts a server that answers every request with 404, after two seconds. Returns its address.
fn serve_late_refusal() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}/stream", listener.local_addr().unwrap());
    thread::spawn(move || {
        for mut client in listener.incoming().map_while(Result::ok) {
            let _ = client.read(&mut [0; 4_096]);
            thread::sleep(Duration::from_secs(2));
            let _ = client.write_all(b"HTTP/1.0 404 Not Found\r\n\r\n");
        }
    });
    address
}

/// Starts a server that repeats this MP3 of two seconds a little faster than it plays. Returns its address.
fn serve_radio(mp3: Vec<u8>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}/stream", listener.local_addr().unwrap());
    thread::spawn(move || {
        for mut client in listener.incoming().map_while(Result::ok) {
            let mp3 = mp3.clone();
            thread::spawn(move || {
                let _ = client.read(&mut [0; 4_096]);
                let _ = client.write_all(
                    b"HTTP/1.0 200 OK\r\nContent-Type: audio/mpeg\r\nicy-name: Night\r\n\r\n",
                );
                while client.write_all(&mp3).is_ok() {
                    thread::sleep(Duration::from_secs(1));
                }
            });
        }
    });
    address
}
