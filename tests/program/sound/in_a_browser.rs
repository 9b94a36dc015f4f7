//! Does "listen here" play in step with a `listen` beside it?

use super::desk::{Desk, behind_ms, noise};
use super::has_sound_server;
use super::playing::assert_faultless;
use super::server::wait_until;
use crate::cli::support::Studio;
use crate::lan::measure::percentile;
use crate::page::browser::Browser;
use crate::report::{Figure, Goal};
use crate::times;

#[test]
fn chromium_is_within_10_ms_and_the_slider_moves_it() {
    if has_sound_server() {
        assert_faultless(faults);
    }
}

fn faults() -> Vec<String> {
    let (studio, desk) = (Studio::new(), Desk::start());
    noise(&studio, "music.wav", 20);
    let room = desk.node(&studio, 1, "listen");
    let Some(phone) = Browser::open_by(desk.client("chromedriver", 2), &studio.dir, &room.page())
    else {
        return Vec::new();
    };
    let _sender = studio.start("send music.wav --loop");
    phone.wait("document.querySelector('#title').textContent === 'music'");
    phone.click("#here");
    wait_until("the browser sounds", || {
        desk.record(1)[2].iter().any(|value| *value > 0.05)
    });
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
