//! Rooms on laptops with the real PipeWire, at the default buffer. `make release-check` runs them under `scripts/with-pipewire.sh`.

mod laptop;

use std::io::Write;
use std::time::Duration;

use testkit::measure::find;
use testkit::recording::programme::noise;
use testkit::sound::wav;
use testkit::sound_server::RATE;
use testkit::{Process, Studio, wait_until};

use laptop::{Laptop, NATIVE, NO_DEFAULT, PULSE, now};

const MS: usize = RATE / 1_000;

/// Writes `noise.wav`.
fn write_noise(studio: &Studio, seconds: usize) {
    let samples = noise(seconds * RATE).into_iter();
    let pairs = Vec::from_iter(samples.flat_map(|sample| [(sample * 32_767.0) as i16; 2]));
    std::fs::write(studio.path("noise.wav"), wav(RATE as u32, &pairs, &[])).unwrap();
}

fn listen(laptop: &Laptop<'_>, flags: &str) -> Process {
    let listener = laptop.lanradio(&format!("listen --events - {flags}"));
    listener.wait_event("stats");
    listener
}

/// The number of milliseconds that are not silent.
fn sounding_ms(sound: &[f32]) -> usize {
    sound
        .chunks(MS)
        .filter(|part| part.iter().any(|sample| sample.abs() > 1e-3))
        .count()
}

/// Asserts that `sink` plays `expected_ms` after the speakers of `first`, and without a hole, in the fifth second from now.
#[track_caller]
fn assert_offset_after_4_s(
    first: &Laptop<'_>,
    second: &Laptop<'_>,
    sink: &str,
    expected_ms: isize,
) {
    let at = now() + 4 * RATE;
    std::thread::sleep(Duration::from_millis(5_200));
    let heard = second.heard(sink);
    assert_eq!(sounding_ms(&heard[at..at + RATE]), 1_000);
    let reference = first.heard("Speakers");
    assert_eq!(
        sounding_ms(&reference[at..at + RATE]),
        1_000,
        "the first room is disturbed"
    );
    let window = &reference[at..at + 50 * MS];
    let found = find(
        &heard,
        window,
        (at - 400 * MS) as isize,
        (at + 400 * MS) as isize,
    )
    .unwrap();
    let late_ms = (found - at as isize) as f64 / MS as f64;
    assert!(
        (late_ms - expected_ms as f64).abs() < 1.0,
        "{late_ms} ms late"
    );
}

#[test]
#[ignore = "run by make release-check"]
fn first_song_is_heard_from_its_first_note_in_a_waiting_room_and_at_the_sender() {
    for (alsa, latency_ms) in [(NATIVE, 0), (NATIVE, 250), (PULSE, 0), (NO_DEFAULT, 0)] {
        let studio = Studio::new();
        write_noise(&studio, 2);
        let laptops = ["a", "b"].map(|name| Laptop::start(&studio, name, alsa, latency_ms));
        let listener = listen(&laptops[0], "--once");
        laptops[1]
            .lanradio("send noise.wav --listen")
            .finish()
            .exits(0);
        listener.finish().exits(0);
        for laptop in &laptops {
            let heard_ms = sounding_ms(&laptop.heard("Speakers"));
            assert!(heard_ms >= 1_995, "{alsa}, {latency_ms} ms: {heard_ms} ms");
        }
    }
}

#[test]
#[ignore = "run by make release-check"]
fn slow_sink_that_was_released_plays_the_next_song_and_an_announcement_whole() {
    let studio = Studio::new();
    write_noise(&studio, 2);
    let laptop = Laptop::start(&studio, "a", PULSE, 250);
    let listener = listen(&laptop, "--name den");
    // The open pipe keeps the station on air, and silent after its first sound.
    let (_sender, mut pipe) = studio.start_piped("send -");
    let mut endless = std::fs::read(studio.path("noise.wav")).unwrap();
    endless[40..44].fill(0xff);
    pipe.write_all(&endless).unwrap();
    listener.wait_event("track");
    let _adder = studio.start("add noise.wav");
    for line in [
        "announce --room den noise.wav",
        "announce noise.wav",
        "next",
    ] {
        wait_until("the device is released", || {
            laptop.run("pactl list short sink-inputs").is_empty()
        });
        let from = now();
        let _command = studio.start(line);
        std::thread::sleep(Duration::from_secs(7));
        let heard_ms = sounding_ms(&laptop.heard("Speakers")[from..]);
        assert!(heard_ms >= 1_995, "{line}: {heard_ms} ms");
    }
}

#[test]
#[ignore = "run by make release-check"]
fn slow_sink_plays_in_step_and_a_negative_delay_works_in_full() {
    let studio = Studio::new();
    write_noise(&studio, 40);
    let first = Laptop::start(&studio, "a", NATIVE, 0);
    let mut second = Laptop::start(&studio, "b", PULSE, 0);
    second.plug_in("Bluetooth", 250);
    let _listeners = [listen(&first, ""), listen(&second, "--name patio")];
    let _sender = studio.start("send noise.wav");
    assert_offset_after_4_s(&first, &second, "Speakers", 0);
    second.run("pactl set-default-sink Bluetooth");
    assert_offset_after_4_s(&first, &second, "Bluetooth", 0);
    second.unplug();
    assert_offset_after_4_s(&first, &second, "Speakers", 0);
    studio.run("rooms delay patio -200ms").exits(0);
    assert_offset_after_4_s(&first, &second, "Speakers", -200);
}

#[test]
#[ignore = "run by make release-check"]
fn room_is_back_in_step_within_4_s_of_a_change_of_quantum() {
    let studio = Studio::new();
    write_noise(&studio, 40);
    let [first, second] = ["a", "b"].map(|name| Laptop::start(&studio, name, NATIVE, 0));
    let _listeners = [listen(&first, ""), listen(&second, "")];
    let _sender = studio.start("send noise.wav");
    // The last one is longer than the buffer of a stream with the short period.
    for quantum in [0, 512, 0, 2_048, 4_096] {
        second.run(&format!(
            "pw-metadata -n settings 0 clock.force-quantum {quantum}"
        ));
        assert_offset_after_4_s(&first, &second, "Speakers", 0);
    }
}

#[test]
#[ignore = "run by make release-check"]
fn chosen_sink_plays_under_the_name_lanradio_and_its_silences_are_listed() {
    let studio = Studio::new();
    write_noise(&studio, 10);
    let mut laptop = Laptop::start(&studio, "a", NATIVE, 0);
    laptop.plug_in("Patio", 0);
    let devices = laptop.lanradio("devices").finish().exits(0).stdout;
    assert!(String::from_utf8(devices).unwrap().contains("sink:Patio"));
    let listener = listen(&laptop, "--output patio");
    let _sender = studio.start("send noise.wav --loop");
    wait_until("the patio plays", || {
        sounding_ms(&laptop.heard("Patio")) > 500
    });
    assert_eq!(sounding_ms(&laptop.heard("Speakers")), 0);
    assert!(
        laptop
            .run("pactl list sink-inputs")
            .contains("application.name = \"lanradio\"")
    );

    let await_problem = |words: &str, is_active: bool| {
        listener.wait_event_that("problem", |event| {
            event["text"].as_str().unwrap().contains(words) && event["active"] == is_active
        });
    };
    let streams = laptop.run("pactl list short sink-inputs");
    let stream = format!(
        "set-sink-input-mute {}",
        streams.split('\t').next().unwrap()
    );
    for (switch, words) in [
        ("set-sink-mute Patio", "sound is muted"),
        (&stream, "lanradio is muted"),
    ] {
        for is_muted in [true, false] {
            laptop.run(&format!("pactl {switch} {is_muted}"));
            await_problem(words, is_muted);
        }
    }
    laptop.unplug();
    await_problem("has no loudspeaker", true);
    assert_eq!(laptop.run("pactl list short sink-inputs"), "");
    laptop.plug_in("Patio", 0);
    await_problem("has no loudspeaker", false);
}
