//! Does "listen here" play in step with a `listen` beside it?

use super::desk::{Desk, behind_ms, noise};
use super::has_sound_server;
use super::playing::assert_faultless;
use super::server::wait_until;
use crate::cli::sound::tone;
use crate::cli::support::{Process, Studio};
use crate::lan::measure::percentile;
use crate::page::browser::Browser;
use crate::report::{Figure, Goal};
use crate::sources::signal::{card, levels};
use crate::times;

#[test]
fn chromium_is_within_10_ms_and_the_slider_moves_it() {
    if has_sound_server() {
        assert_faultless(faults);
    }
}

#[test]
fn a_hidden_page_hears_an_announcement() {
    if !has_sound_server() {
        return;
    }
    let (studio, desk) = (Studio::new(), Desk::start());
    studio.tone("music.wav", 30_000, 400.0);
    studio.tone("voice.wav", 3_000, 1_500.0);
    let _sender = studio.start("send music.wav --loop");
    let Some((_room, phone)) = listen_here(&studio, &desk) else {
        return;
    };
    phone.run("Object.defineProperty(document, 'hidden', { value: true })");
    desk.record(2);
    let _voice = studio.start("announce voice.wav");
    let [_, _, browser] = desk.record(8);
    let spoken = frames_with(&browser, 1_500.0);
    assert!(spoken > 100, "{spoken} of 150 frames");
}

#[test]
fn live_sound_with_a_short_buffer_plays_late_and_the_page_says_so() {
    if !has_sound_server() {
        return;
    }
    assert_faultless(|| {
        let (studio, desk) = (Studio::new(), Desk::start());
        let (_sender, pipe) = studio.start_piped("send --live - --live-rate 48000 --buffer 80ms");
        card(pipe, &tone(1_000, 400.0), 0.0, || false);
        let Some((_room, phone)) = listen_here(&studio, &desk) else {
            return Vec::new();
        };
        phone.wait("document.querySelector('#how-early').textContent.includes('behind the rooms')");
        let [_, _, browser] = desk.record(4);
        let heard = frames_with(&browser[48_000..4 * 48_000], 400.0);
        Vec::from_iter((heard < 135).then(|| format!("{heard} of 150 frames")))
    });
}

/// A room on the second sink, and its page on the third, once that sounds.
fn listen_here(studio: &Studio, desk: &Desk) -> Option<(Process, Browser)> {
    let room = desk.node(studio, 1, "listen");
    let phone = Browser::open_by(desk.client("chromedriver", 2), &studio.dir, &room.page())?;
    phone.wait("['music', 'Live'].includes(document.querySelector('#title').textContent)");
    phone.click("#here");
    wait_until("the browser sounds", || {
        desk.record(1)[2].iter().any(|value| *value > 0.05)
    });
    Some((room, phone))
}

/// In how many frames of a sink this tone has half of its level there, or more.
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

fn faults() -> Vec<String> {
    let (studio, desk) = (Studio::new(), Desk::start());
    noise(&studio, "music.wav", 20);
    let _sender = studio.start("send music.wav --loop");
    let Some((_room, phone)) = listen_here(&studio, &desk) else {
        return Vec::new();
    };
    desk.record(1);
    let [_, room, browser] = desk.record(times(5, 60));
    let values = behind_ms(&room, &browser, 0);
    phone.run("document.querySelector('#earlier').value = 200");
    let [_, room, browser] = desk.record(5);
    let (apart, moved) = (
        percentile(&values, 50.0),
        percentile(&behind_ms(&browser, &room, 200), 50.0),
    );
    Figure {
        what: "\"listen here\" in headless Chromium, from a `listen` beside it".into(),
        unit: "µs",
        values: values.iter().map(|ms| ms * 1e3).collect(),
        goal: Some(Goal::AtMost(10_000.0)),
        note: "both on PulseAudio's null sink, second by second".into(),
        made_by: "LANRADIO_PROOF=1 cargo test --test program in_a_browser".into(),
    }
    .write()
    .unwrap();
    // Milliseconds are judged where it has the machine to itself.
    Vec::from_iter(
        (apart.max((moved - 200.0).abs()) > times(30, 10) as f64)
            .then(|| format!("{apart} ms apart, and {moved} ms with the slider at 200")),
    )
}
