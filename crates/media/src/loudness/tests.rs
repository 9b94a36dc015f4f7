//! Tests of the leveller, and test signals.
//!
//! A 1 kHz tone on both channels has as many LUFS as its peak has dBFS (EBU Tech 3341).

use super::level::{TARGET_LUFS, factor, peak_of};
use super::*;
use crate::opus::{Decoder, Encoder, EncoderConfig, FRAME_VALUES, MAX_PACKET_BYTES};

/// The number of interleaved stereo samples in a second.
pub(crate) const SECOND: usize = 96_000;

fn values(seconds: f64) -> usize {
    2 * (seconds * 48_000.0) as usize
}

/// A 1 kHz tone.
pub(crate) fn tone(seconds: f64, db: f64) -> Vec<f32> {
    let wave = |n: usize| factor(db) * ((n / 2 % 48) as f32 / 48.0 * std::f32::consts::TAU).sin();
    let period: Vec<f32> = (0..96).map(wave).collect();
    period.into_iter().cycle().take(values(seconds)).collect()
}

/// White noise with this peak.
pub(crate) fn noise(seconds: f64, db: f64) -> Vec<f32> {
    let mut state = 1u32;
    let peak = factor(db);
    let next = |_| {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        peak * state as i32 as f32 / i32::MAX as f32
    };
    (0..values(seconds)).map(next).collect()
}

/// A pulse of 2 ms near full scale.
pub(crate) fn click() -> Vec<f32> {
    vec![0.9; 192]
}

pub(crate) fn silence(seconds: f64) -> Vec<f32> {
    vec![0.0; values(seconds)]
}

/// The peak in dBFS between two times in seconds.
pub(crate) fn peak_db(samples: &[f32], from: f64, to: f64) -> f64 {
    20.0 * f64::from(peak_of(&samples[values(from)..values(to)])).log10()
}

/// What a listener decodes from these packets.
pub(crate) fn decoded(packets: impl IntoIterator<Item = Vec<u8>>) -> Vec<f32> {
    let mut decoder = Decoder::new().unwrap();
    let decode = |packet: Vec<u8>| {
        let mut block = [0.0; FRAME_VALUES];
        decoder.decode(&packet, &mut block).unwrap();
        block
    };
    packets.into_iter().flat_map(decode).collect()
}

/// The packets of the whole frames among these samples.
pub(crate) fn encoded(samples: &[f32]) -> Vec<Vec<u8>> {
    let mut encoder = Encoder::new(EncoderConfig::default()).unwrap();
    let mut encode = |frame| {
        let mut packet = [0; MAX_PACKET_BYTES];
        let length = encoder.encode(frame, &mut packet).unwrap();
        packet[..length].to_vec()
    };
    samples
        .as_chunks::<FRAME_VALUES>()
        .0
        .iter()
        .map(|chunk| encode(chunk))
        .collect()
}

fn levelled(leveller: &mut Leveller, parts: &[Vec<f32>]) -> Vec<f32> {
    let mut samples = parts.concat();
    for block in samples.chunks_mut(2_304) {
        leveller.apply(block);
    }
    samples
}

fn streamed(parts: &[Vec<f32>]) -> Vec<f32> {
    levelled(&mut Leveller::stream(), parts)
}

fn spoken(parts: &[Vec<f32>]) -> Vec<f32> {
    levelled(&mut Leveller::microphone(CEILING), parts)
}

fn level(lufs: f64, peak: f32) -> Level {
    Level {
        lufs: Some(lufs),
        peak: Some(peak),
    }
}

#[track_caller]
fn assert_at_target(samples: &[f32], from: f64, to: f64) {
    let db = peak_db(samples, from, to);
    assert!((db - TARGET_LUFS).abs() < 0.5, "{db} dB from {from} s");
}

#[test]
fn peaks_that_the_survey_has_missed_leave_the_gain_alone() {
    let mut leveller = Leveller::song(level(-30.0, 0.05), false);
    let bar = [tone(0.3, -1.0), tone(2.7, -30.0)].concat();
    let heard = levelled(&mut leveller, &[bar.repeat(6)]);
    assert!(peak_of(&heard) < CEILING + 1e-4);
    assert_at_target(&heard, 16.0, 18.0);
}

#[test]
fn limiter_that_stays_busy_lowers_the_gain() {
    let beats = [tone(0.05, -1.0), tone(0.45, -30.0)].concat().repeat(12);
    for loud in [tone(6.0, -1.0), beats] {
        let mut leveller = Leveller::song(level(-30.0, 0.05), false);
        let heard = levelled(&mut leveller, &[loud, tone(2.0, -30.0)]);
        assert!(peak_of(&heard) < CEILING + 1e-4);
        let db = peak_db(&heard, 6.5, 8.0);
        assert!((db + 32.5).abs() < 0.1, "{db}");
    }
}

#[test]
fn every_chorus_of_a_stream_stays_above_its_verses() {
    for (verse_db, seconds) in [(-34.0, 10.0), (-24.0, 30.0), (-14.0, 20.0)] {
        let (verse, chorus) = (tone(seconds, verse_db), tone(seconds, verse_db + 8.0));
        let heard = streamed(&[verse.clone(), chorus.clone(), verse, chorus]);
        let end_of = |part: f64| peak_db(&heard, part * seconds - 1.0, part * seconds - 0.1);
        for (chorus, verse) in [(2.0, 1.0), (2.0, 3.0), (4.0, 3.0)] {
            let contrast = end_of(chorus) - end_of(verse);
            assert!(contrast > 6.0, "{verse_db} dB, part {chorus}: {contrast}");
        }
    }
}

#[test]
fn stream_finds_its_level_without_raising_an_introduction_at_once() {
    assert_at_target(&streamed(&[silence(6.0), tone(3.0, -1.0)]), 7.0, 9.0);
    let quiet = streamed(&[tone(30.0, -34.0)]);
    assert!(peak_db(&quiet, 0.0, 3.0) < -27.9);
    assert_at_target(&quiet, 25.0, 30.0);
}

#[test]
fn stream_that_becomes_far_too_loud_is_lowered_quickly() {
    for (quiet, loud, within) in [(-45.0, -4.0, 1.0), (-24.0, -12.0, 2.0)] {
        let heard = streamed(&[tone(10.0, quiet), tone(8.0, loud)]);
        assert_at_target(&heard, 10.0 + within, 18.0);
    }
}

#[test]
fn quiet_song_keeps_the_gain_that_the_peak_of_its_album_has_forced() {
    for (is_album, expected) in [(true, -23.5), (false, -14.0)] {
        let mut first = Leveller::song(level(-24.0, 1.0), is_album);
        levelled(&mut first, &[tone(0.1, 0.0)]);
        let mut second = Leveller::song(level(-24.0, 0.1), is_album);
        second.follow(first);
        let db = peak_db(&levelled(&mut second, &[tone(1.0, -20.0)]), 0.5, 1.0);
        assert!((db - expected).abs() < 0.1, "{db}");
    }
}

#[test]
fn track_begins_at_the_gain_of_the_one_before_and_glides_to_its_own() {
    for gain_db in [3.0, -3.0] {
        let mut track = Leveller::song(level(-18.0, 0.1), true);
        track.begin_at(gain_db);
        assert!((track.gain_db().unwrap() - gain_db).abs() < 0.001);
        let heard = levelled(&mut track, &[tone(7.0, -20.0)]);
        for (at, share) in [(0.0, 1.0), (3.0, 0.5), (6.5, 0.0)] {
            let db = peak_db(&heard, at, at + 0.01) + 20.0;
            assert!((db - share * gain_db).abs() < 0.1, "{db} at {at}");
        }
    }
}

#[test]
fn gain_of_a_quiet_track_falls_quickly_when_the_next_one_is_loud() {
    let mut track = Leveller::song(level(-8.0, 0.5), true);
    track.begin_at(18.0);
    levelled(&mut track, &[tone(3.0, -6.0)]);
    assert!(track.gain_db().unwrap() < 4.0);
}

#[test]
fn microphone_reaches_the_target_within_a_second_of_its_first_sound() {
    for db in [-34.0, -1.0] {
        assert_at_target(&spoken(&[silence(6.0), tone(3.0, db)]), 7.0, 9.0);
    }
}

#[test]
fn microphone_gain_falls_quickly_after_a_quiet_start() {
    for (quiet_seconds, quiet, loud, within) in [
        (1.0, -45.0, -8.0, 0.8),
        (6.0, -38.0, -8.0, 0.8),
        (40.0, -30.0, -15.0, 0.8),
        (40.0, -20.0, -14.0, 2.0),
    ] {
        let heard = spoken(&[tone(quiet_seconds, quiet), tone(5.0, loud)]);
        assert_at_target(&heard, quiet_seconds + within, quiet_seconds + 5.0);
        assert!(peak_of(&heard) < CEILING + 1e-4);
    }
}

#[test]
fn microphone_gain_rises_slowly_in_a_quiet_passage() {
    let heard = spoken(&[tone(20.0, -10.0), tone(100.0, -20.0)]);
    assert!(peak_db(&heard, 20.1, 30.0) < -25.5);
    assert_at_target(&heard, 115.0, 120.0);
}

#[test]
fn neither_a_click_nor_dead_air_changes_the_gain_of_a_microphone() {
    let before = tone(10.0, -34.0);
    for between in [[click(), tone(0.2, -34.0)].concat(), noise(30.0, -70.0)] {
        let start = 10.0 + between.len() as f64 / SECOND as f64;
        let heard = spoken(&[before.clone(), between, tone(1.1, -34.0)]);
        assert_at_target(&heard, start, start + 1.0);
    }
}

#[test]
fn stream_that_reconnects_in_a_quiet_passage_keeps_its_gain() {
    let (mut first, mut second) = (Leveller::stream(), Leveller::stream());
    levelled(&mut first, &[tone(20.0, -10.0)]);
    second.follow(first);
    assert!(peak_db(&levelled(&mut second, &[tone(3.0, -30.0)]), 0.0, 3.0) < -37.0);
}

#[test]
fn peaks_stay_below_minus_two_dbfs_after_opus() {
    let square = tone(0.5, 0.0)
        .into_iter()
        .map(|value| 0.9f32.copysign(value));
    let loud = [
        tone(0.5, 0.0),
        click(),
        noise(0.003, 0.0),
        noise(0.5, 0.0),
        square.collect(),
    ];
    for (kind, loud) in loud.into_iter().enumerate() {
        let sound = [tone(0.7, -38.0), loud, tone(0.1, -38.0)];
        for mut leveller in [
            Leveller::stream(),
            Leveller::song(level(-38.0, 0.01), false),
        ] {
            let peak = peak_of(&decoded(encoded(&levelled(&mut leveller, &sound))));
            assert!(
                (factor(-12.0)..factor(-2.0)).contains(&peak),
                "sound {kind}: {peak}"
            );
        }
    }
}
