//! Two rooms on sound devices stay in step through skips: one from its own copy, and one through repairs.

use testkit::measure::{find, percentile};
use testkit::music::Music;
use testkit::recording::programme::{self, NOISE, SINE};
use testkit::sound_server::RATE;
use testkit::{Lan, Process, binary};

use super::bus::Bus;
use super::scene::play_for;

const SENDER: usize = 2;
const SONG_S: usize = 20;
/// Half a frame: a room that lost or doubled a frame at the cut would be further off.
const MAX_SHIFT_MS: f64 = 10.0;
const WINDOW: usize = RATE / 40;
const REACH: usize = RATE / 10;

#[test]
fn rooms_are_in_step_after_a_skip_as_before_it() {
    let lan = Lan::new(3);
    // Only the first song has the sine.
    let first = programme::of(SONG_S);
    let noise = first.channels[NOISE].iter().rev().copied().collect();
    let second = Music {
        channels: vec![noise, vec![0.0; first.len()]],
        ..first
    };
    first.save(&lan.dir.join("1.wav"), &[]);
    second.save(&lan.dir.join("2.wav"), &[]);
    let bus = Bus::start();
    let rooms =
        [(0, "standby", &[][..]), (1, "room", &["--no-standby"])].map(|(host, name, flags)| {
            let arguments = [&["-n", "-10", binary(), "listen"], flags].concat();
            lan.start_program("nice", host, name, &arguments, |command| {
                bus.play_as(host, command)
            })
        });
    rooms.iter().for_each(Process::wait_joined);
    let sender = lan.start(
        SENDER,
        "sender",
        &["send", &lan.path("1.wav"), &lan.path("2.wav")],
    );
    sender.wait_events("safe", 2);
    for room in &rooms {
        room.wait_event("tuned_in");
    }
    // A player is in sync within 1.5 s of opening its device.
    play_for(2);

    let before_ms = offset_ms(&bus, true);
    let after_ms = [("next", false), ("prev", true), ("next", false)].map(|(line, has_sine)| {
        lan.run(SENDER, line).exits(0);
        offset_ms(&bus, has_sine)
    });
    println!("offsets in ms: {before_ms} before, {after_ms:?} after");
    // A busy sound server can mislead a room for a while, whereas a fault of the cut would show after most skips.
    assert!(percentile(&after_ms, 50.0) <= before_ms + MAX_SHIFT_MS);
}

/// Records two seconds, and returns the median offset between the rooms in the latter. Both must play the right song by then.
fn offset_ms(bus: &Bus, has_sine: bool) -> f64 {
    let recording = bus.record_for(2);
    let judged = RATE..2 * RATE - REACH - WINDOW;
    for room in 0..2 {
        let sounds = |side| {
            recording.side(room, side)[judged.clone()]
                .iter()
                .any(|sample| sample.abs() > 0.05)
        };
        assert_eq!(
            (sounds(NOISE), sounds(SINE)),
            (true, has_sine),
            "room {room}"
        );
    }
    let [one, other] = [0, 1].map(|room| recording.side(room, NOISE));
    let offset_ms = |at: usize| {
        let found = find(
            other,
            &one[at..][..WINDOW],
            (at - REACH) as isize,
            (at + REACH) as isize,
        )?;
        Some((found as f64 - at as f64).abs() * 1e3 / RATE as f64)
    };
    let offsets_ms: Vec<f64> = judged.step_by(RATE / 10).filter_map(offset_ms).collect();
    percentile(&offsets_ms, 50.0)
}
