//! Delay from a command to sound that is slow to read, beside MPD with Snapcast: a song on a share, and a seek in a very long file.

use std::fs;
use std::process::Command;
use std::time::Duration;

use testkit::figure::{Figure, Goal, Topic};
use testkit::measure::percentile;
use testkit::{Lan, require, run};

use crate::ear::Pitch;
use crate::music;
use crate::remote::{Action, Interface};
use crate::systems::{Adjust, PEER, System};

/// A longer wait is given up, and counts as this long.
const LIMIT: Duration = Duration::from_secs(15);
const LIMIT_MS: f64 = LIMIT.as_millis() as f64;
const BOUND_MS: f64 = 2_000.0;
const PICKS: [&str; 5] = ["amber", "birch", "cedar", "elder", "hazel"];
const PICK_S: usize = 300;
/// Each seek needs a new sender, which has encoded nothing yet.
const SEEKS: usize = 3;
const METHOD: &str = "From the HTTP request to the first 5 ms of the new sound on a listener's PulseAudio null sink. Both systems have a \
    buffer of 500 ms, and lanradio levels the loudness. \"Play now\" asks the sender for a five-minute WAV file of 58 MB from its library. \
    The share is a mock that delays reads. The seek comes 3 s after the start of an MP3 file of 64 kbit/s. A wait is given up after 15 s, \
    and counts as that long.";

pub(crate) fn scene() -> Vec<Figure> {
    vec![play_now(), seek()]
}

fn play_now() -> Figure {
    let lan = Lan::new(2);
    let write = |name: &str, pitch| {
        music::write_tones(&lan.dir.join(format!("music/{name}.wav")), &[pitch], PICK_S);
    };
    write("queue/first", Pitch::Low);
    for (number, name) in PICKS.into_iter().enumerate() {
        write(&format!("library/{name}"), Pitch::alternating(number));
    }
    let (library, log) = (build_slow_share(&lan), lan.path("share.log"));
    let on_share = |command: &mut Command| {
        command.env("LD_PRELOAD", &library).env("SHARE_LOG", &log);
        command.env("SHARE", lan.path("music/library"));
    };
    let delays = measure_both(&lan, &on_share, |system| {
        // Meanwhile the first song is encoded.
        system.ear.hear(Pitch::Low, 400);
        fs::write(&log, "").unwrap();
        let delays = pick_each(system);
        let has_read = fs::metadata(&log).unwrap().len() > 0;
        assert!(has_read, "the program bypasses the mock share");
        delays
    });
    figure("\"play now\" on a share of 10 MB/s", delays)
}

/// The delay of each pick in ms, up to the first that is given up.
fn pick_each(system: &System<'_>) -> Vec<f64> {
    let mut delays = Vec::new();
    for (number, name) in PICKS.into_iter().enumerate() {
        let pitch = Pitch::alternating(number);
        let onset = system.onset(Action::PlayNow(name), pitch, LIMIT);
        delays.push(onset.map_or(LIMIT_MS, |onset| onset.delay_ms));
        if onset.is_none() {
            break;
        }
        system.ear.hear(pitch, 100);
    }
    delays
}

/// Compiles the library that slows reads down, and returns its path.
fn build_slow_share(lan: &Lan) -> String {
    require("cc");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/benches/figures/slow_share.c");
    let library = lan.path("slow_share.so");
    run(Command::new("cc").args(["-shared", "-fPIC", "-o", &library, source]));
    library
}

fn seek() -> Figure {
    let lan = Lan::new(2);
    fs::create_dir_all(lan.path("music/queue")).unwrap();
    let long = music::write_long(&lan.dir, 10 * 60, 9 * 60);
    fs::rename(long, lan.path("music/queue/long.mp3")).unwrap();
    let action = Action::Seek { seconds: 9 * 3_600 };
    let mut delays = [Vec::new(), Vec::new()];
    for _ in 0..SEEKS {
        let round = measure_both(&lan, &|_| {}, |system| {
            system.ear.hear(Pitch::Low, 150);
            system.onset(action, Pitch::High, LIMIT)
        });
        for (delays, onset) in delays.iter_mut().zip(round) {
            delays.push(onset.map_or(LIMIT_MS, |onset| onset.delay_ms));
        }
        if round[0].is_none() {
            break;
        }
    }
    figure("a seek to hour 9 of ten", delays)
}

/// Runs `measure` on lanradio, and then on MPD with Snapcast.
fn measure_both<T>(lan: &Lan, adjust: Adjust<'_>, measure: impl Fn(&System<'_>) -> T) -> [T; 2] {
    let ours = measure(&System::lanradio(lan, Interface::Http, adjust));
    let theirs = measure(&System::peer(lan, adjust));
    [ours, theirs]
}

fn figure(command: &str, [ours, theirs]: [Vec<f64>; 2]) -> Figure {
    Figure {
        topic: Topic::Latency,
        what: format!("From {command} to its sound"),
        unit: "ms",
        values: ours,
        compared_with: vec![(PEER.into(), percentile(&theirs, 50.0))],
        goal: Some(Goal::AtMost(BOUND_MS)),
        method: METHOD.into(),
    }
}
