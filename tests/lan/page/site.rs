//! The Rooms tab: stations, the rooms that move between them, and radios.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::time::Duration;
use std::{fs, thread};

use testkit::Studio;

use super::browser::Browser;
use crate::sources::signal::Room;

#[test]
fn one_page_moves_rooms_and_controls_another_station() {
    let studio = Studio::new();
    studio.tagged("jazz.wav", 20_000, "<b>Blue</b>", "Trio");
    let office = studio.listener("listen --output null --name office --station silent");
    let bar = studio.listener("listen --output null --name <i>bar --events -");
    let phone = Browser::open(&studio.dir, &office.page());
    phone.tap("Rooms");
    phone.shows(
        "[aria-label='Station silent'] .room :is(b, .fixed)",
        &["office", "cannot be moved"],
    );
    phone.click(".slider:has([aria-label='Volume, <i>bar'])");
    bar.wait_event_that("volume", |event| event["percent"] == 95);
    phone.tap("Change what <i>bar plays");
    phone.tap("Turn off");
    bar.wait_event_that("tuned", |event| event["off"] == true);
    phone.shows("[aria-label='Rooms that are off'] b", &["<i>bar"]);

    let _jazz = studio.start("send jazz.wav --loop --station jazz");
    phone.shows(
        "[aria-label='Station jazz'] header small",
        &["<b>Blue</b> · Trio"],
    );
    phone.tap("Move <i>bar to jazz");
    phone.shows(".toast span", &["<i>bar plays jazz"]);
    bar.wait_event_that("track", |event| event["artist"] == "Trio");
    phone.tap("Pause, jazz");
    phone.wait("$(\"[aria-label='Resume, jazz']\")");

    // Its queue opens without leaving this node.
    phone.tap("jazz");
    phone.shows("#title", &["<b>Blue</b>"]);
    phone.tap("Play");
    phone.tap("Rooms");
    phone.wait("$(\"[aria-label='Pause, jazz']\")");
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
    phone.shows("[aria-label='Station Night <b>FM'] .room b", &["terrace"]);
    terrace.await_tone(440.0, true);
    bar.await_tone(1_500.0, true);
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
