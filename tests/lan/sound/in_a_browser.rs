//! "Listen here": the web page plays the station in a browser, beside a `listen`.

use std::fs;

use nix::sys::signal::Signal;
use testkit::measure::percentile;
use testkit::sound::tone;
use testkit::{Process, Studio, require, wait_until};

use super::desk::{Desk, behind_ms, noise};
use crate::page::browser::Browser;
use crate::sources::signal::{card, levels};
use testkit::sound_server::RATE;

/// Firefox's preferences. It plays without a tap, reaches the test's sound server, and sends its own requests to a proxy that is not there.
const FIREFOX_PREFERENCES: &str = r#"
    user_pref("media.autoplay.default", 0);
    user_pref("media.cubeb.sandbox", false);
    user_pref("network.proxy.type", 1);
    user_pref("network.proxy.socks", "127.0.0.1");
    user_pref("network.proxy.socks_port", 1);
    user_pref("network.proxy.socks5_remote_dns", true);
    user_pref("network.proxy.failover_direct", false);
"#;

/// A browser on a busy machine takes its time to catch up with the room, so the test waits for each state.
#[test]
fn chromium_plays_with_the_room_and_the_slider_makes_it_earlier() {
    let pair = Pair::in_chromium();
    for earlier_ms in [0, 200] {
        pair.set_slider(earlier_ms);
        wait_until(&format!("the browser is {earlier_ms} ms ahead"), || {
            let distances_ms = pair.distances_ms(earlier_ms, 3);
            println!("{distances_ms:.1?} ms");
            (percentile(&distances_ms, 50.0) - earlier_ms as f64).abs() < 40.0
        });
    }
}

/// A room and its page, both playing noise. The fields are dropped in this order.
pub(super) struct Pair<Phone> {
    phone: Phone,
    _nodes: [Process; 2],
    desk: Desk,
    _studio: Studio,
}

impl Pair<Browser> {
    pub(super) fn in_chromium() -> Pair<Browser> {
        Pair::start(listen_at)
    }

    /// Moves the slider that makes the browser play earlier, and gives it a second to do so.
    pub(super) fn set_slider(&self, earlier_ms: usize) {
        let script = format!(
            "const slider = document.querySelector('#earlier'); slider.value = {earlier_ms}; slider.dispatchEvent(new Event('input'))"
        );
        self.phone.run(&script);
        self.desk.record(1);
    }
}

impl Pair<Process> {
    pub(super) fn in_firefox() -> Pair<Process> {
        Pair::start(listen_in_firefox)
    }
}

impl<Phone> Pair<Phone> {
    fn start(listen: fn(&Studio, &Desk, &str) -> Phone) -> Pair<Phone> {
        let studio = Studio::new();
        let desk = Desk::start();
        noise(&studio, "music.wav", 20);
        let sender = studio.start("send music.wav --loop --buffer 1s");
        let room = desk.node(&studio, 1, "listen");
        Pair {
            phone: listen(&studio, &desk, &room.page()),
            _nodes: [room, sender],
            desk,
            _studio: studio,
        }
    }

    /// The distances between browser and room over the next seconds, if the browser is about `earlier_ms` ahead.
    pub(super) fn distances_ms(&self, earlier_ms: usize, seconds: usize) -> Vec<f64> {
        let [_, room, browser] = self.desk.record(seconds);
        behind_ms(&browser, &room, earlier_ms)
    }
}

#[test]
fn a_hidden_page_hears_an_announcement() {
    let studio = Studio::new();
    let desk = Desk::start();
    studio.tone("music.wav", 30_000, 400.0);
    studio.tone("voice.wav", 4_000, 1_500.0);
    let _sender = studio.start("send music.wav --loop --buffer 1s");
    let (_room, phone) = listen_here(&studio, &desk);
    phone.run("Object.defineProperty(document, 'hidden', { value: true })");
    desk.record(2);
    let [_, _, browser] = desk.record_after(2, || {
        studio.run("announce voice.wav").exits(0);
    });
    let spoken = frames_with(&browser, 1_500.0);
    assert!(spoken > 130, "{spoken} of 200 frames");
}

#[test]
fn listening_page_stays_open_and_plays_on_when_its_node_dies() {
    let studio = Studio::new();
    let desk = Desk::start();
    studio.run("key").exits(0);
    studio.tone("music.wav", 30_000, 400.0);
    studio.tone("phone.wav", 30_000, 1_500.0);
    let _sender = studio.start("send music.wav --loop --buffer 1s");
    // Not the usual page port, which a node of another test could take over.
    let room = desk.node(&studio, 1, "listen --page 127.0.0.1:0");
    let password = String::from_utf8(studio.run("key page").exits(0).stdout).unwrap();
    let phone = listen_at(
        &studio,
        &desk,
        &format!("{}/#key={}", room.page(), password.trim()),
    );
    phone.run("window.isSamePage = true");
    room.signal(Signal::SIGKILL);
    phone.wait("$('.toast').textContent.includes('Switched to another computer')");

    // The dead node never had this song, so upload, command and sound all use the other one.
    phone.enter("#files", studio.path("phone.wav").to_str().unwrap());
    phone.tap("phone");
    phone.tap("Play now");
    wait_until("the browser plays the new song", || {
        frames_with(&desk.record(1)[2], 1_500.0) > 10
    });
    phone.wait("window.isSamePage && $('#title').textContent === 'phone'");

    phone.tap("Stop listening");
    phone.wait("!window.isSamePage && $('#here').textContent === 'Listen here'");
}

#[test]
fn live_sound_with_a_short_buffer_plays_late_and_the_page_reports_it() {
    let studio = Studio::new();
    let desk = Desk::start();
    let (_sender, pipe) = studio.start_piped("send --live - --live-rate 48000 --buffer 80ms");
    card(pipe, &tone(1_000, 400.0), 0.0, || false);
    let (_room, phone) = listen_here(&studio, &desk);
    phone.wait("$('#how-early').textContent.includes('behind the rooms')");
    let [_, _, browser] = desk.record(6);
    // With so short a buffer every stall of the machine is a gap. A page that tried to keep up with the rooms would play nothing.
    let heard = frames_with(&browser[RATE..6 * RATE], 400.0);
    assert!(heard > 125, "{heard} of 250 frames");
}

#[test]
fn listening_page_asks_for_nothing_until_music_is_on() {
    let studio = Studio::new();
    let desk = Desk::start();
    let room = desk.node(&studio, 1, "listen");
    let phone = Browser::open_whole(desk.client("chromedriver", 2), &studio.dir, &room.page());
    phone.shows("#title", &["Nothing is playing"]);
    phone.run(
        "const original = fetch;
         window.asked = 0;
         window.fetch = (url, options) => (asked += /v1.(time|sound)/.test(url), original(url, options))",
    );
    phone.click("#here");
    phone.wait("asked");
    desk.record(3);
    assert_eq!(phone.run("return asked"), 1);

    studio.tone("music.wav", 30_000, 400.0);
    let _sender = studio.start("send music.wav --loop --buffer 1s");
    wait_for_sound(&desk);
}

/// Starts a room on the second sink and its page on the third, and waits until the page plays.
fn listen_here(studio: &Studio, desk: &Desk) -> (Process, Browser) {
    let room = desk.node(studio, 1, "listen");
    let phone = listen_at(studio, desk, &room.page());
    (room, phone)
}

/// Opens the page at `url` on the third sink, and waits until it plays.
fn listen_at(studio: &Studio, desk: &Desk, url: &str) -> Browser {
    // A page that plays needs its main thread in time, so it has some priority over other tests.
    let mut driver = desk.client("nice", 2);
    driver.args(["-n", "-5", "chromedriver"]);
    let phone = Browser::open_whole(driver, &studio.dir, url);
    phone.wait("['music', 'Live'].includes($('#title').textContent)");
    phone.click("#here");
    wait_for_sound(desk);
    phone
}

/// Like [`listen_at`]. Debian has no WebDriver for Firefox, so the address starts the sound, as that of a page which has moved does.
fn listen_in_firefox(studio: &Studio, desk: &Desk, url: &str) -> Process {
    require("firefox-esr");
    let profile = studio.path("firefox");
    fs::create_dir(&profile).unwrap();
    fs::write(profile.join("user.js"), FIREFOX_PREFERENCES).unwrap();
    let mut command = desk.client("nice", 2);
    command.args([
        "-n",
        "-5",
        "firefox-esr",
        "--headless",
        "--no-remote",
        "--profile",
    ]);
    command.arg(&profile).arg(format!("{url}/#key=,here=0"));
    command.env("HOME", &profile);
    let firefox = Process::spawn(command);
    wait_for_sound(desk);
    firefox
}

fn wait_for_sound(desk: &Desk) {
    wait_until("the browser plays", || {
        desk.record(1)[2].iter().any(|value| *value > 0.05)
    });
}

/// The number of frames in which this tone has at least half the level that it has on a mono sink.
fn frames_with(sink: &[f32], hz: f64) -> usize {
    let stereo: Vec<i16> = sink
        .iter()
        .flat_map(|value| [(value * 32_767.0) as i16; 2])
        .collect();
    levels(&stereo, hz)
        .iter()
        .filter(|level| **level > 4_000.0)
        .count()
}
