//! An hour of live sound from a source whose clock is off.
//!
//! The left channel is a steady tone, which shows gaps. The right one clicks once a second, which shows the delay.

use std::io::Read;

use testkit::figure::{Figure, Goal, Topic};
use testkit::measure::percentile;
use testkit::sound::{raw_samples, tone};
use testkit::{Process, Studio};

use super::signal::{FRAME, card, is_silent};

const SECONDS: usize = 3_600;

fn an_hour(ppm: f64) {
    let studio = Studio::new();
    let mut second = tone(1_000, 400.0);
    second
        .iter_mut()
        .skip(FRAME + 1)
        .step_by(2)
        .for_each(|right| *right = 0);
    let (_room, mut heard) = Process::spawn_unread(studio.command(["listen", "--output", "-"]));
    let (live, pipe) = studio.start_piped("send --live - --live-rate 48000 --complexity 3");
    card(pipe, &second, ppm, || false);
    // Only anonymous memory counts. The kernel reclaims file pages at will, which would hide growth.
    let own_kib = || {
        let status = std::fs::read_to_string(format!("/proc/{}/status", live.pid())).unwrap();
        let mut words = status
            .split_whitespace()
            .skip_while(|word| *word != "RssAnon:");
        words.nth(1).unwrap().parse::<i64>().unwrap()
    };
    let mut clicks = Vec::<f64>::new();
    let mut gaps = Vec::<usize>::new();
    let mut early_kib = 0;
    let mut bytes = [0; 2 * FRAME];
    for frame in 0..SECONDS * 50 {
        heard.read_exact(&mut bytes).unwrap();
        let sound = raw_samples(&bytes);
        if frame > 100
            && sound.chunks(FRAME / 10).any(is_silent)
            && gaps.last().is_none_or(|last| frame - last > 50)
        {
            gaps.push(frame);
        }
        let click = sound
            .chunks(2)
            .position(|pair| pair[1] > 8_000)
            .map(|at| (frame * 960 + at) as f64 / 48_000.0);
        clicks.extend(
            click.filter(|at| frame > 100 && clicks.last().is_none_or(|last| at - last > 0.5)),
        );
        if frame == 3_000 {
            early_kib = own_kib();
        }
    }
    // The delay changes by the amount by which the interval between two clicks differs from whole seconds of the card's clock.
    let steps = clicks
        .windows(2)
        .map(|two| two[1] - two[0])
        .map(|apart| apart - apart.round() / (1.0 + ppm / 1e6));
    let delays_us: Vec<f64> = steps
        .scan(0.0, |sum, step| {
            *sum += step * 1e6;
            Some(*sum)
        })
        .collect();
    let growth_us = percentile(&delays_us[delays_us.len() - 60..], 50.0)
        - percentile(&delays_us[60..120], 50.0);
    let grown_kib = own_kib() - early_kib;
    Figure {
        topic: Topic::Latency,
        what: format!("Change of the delay in an hour of live sound at {ppm:+} ppm"),
        unit: "µs",
        values: vec![growth_us.abs()],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(2_000.0)),
        method: "A pipe whose clock is off delivers a click every second. The median delay of the last minute is compared with that of \
                 the second minute."
            .into(),
    }
    .record();
    assert!(gaps.is_empty(), "{ppm:+} ppm: gaps in frames {gaps:?}");
    assert!(
        grown_kib < 2_048,
        "{ppm:+} ppm: memory grew by {grown_kib} KiB"
    );
}

#[test]
#[ignore = "run by make soak"]
fn a_fast_and_a_slow_card_leave_no_gap_and_nothing_grows() {
    std::thread::scope(|scope| {
        for ppm in [300.0, -300.0] {
            scope.spawn(move || an_hour(ppm));
        }
    });
}
