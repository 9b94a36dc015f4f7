//! Measurements of the tone control.

use std::f64::consts::TAU;

use super::*;
use crate::loudness::level::peak_of;
use crate::loudness::tests::{SECOND, noise};
use crate::opus::FRAME_VALUES;

/// Each corner of the settings, as bass and treble.
const EXTREMES: [(f32, f32); 8] = [
    (10.0, 0.0),
    (0.0, 10.0),
    (10.0, 10.0),
    (10.0, -10.0),
    (-10.0, 10.0),
    (-10.0, 0.0),
    (0.0, -10.0),
    (-10.0, -10.0),
];

/// One second at full scale.
fn sine(hz: f64) -> Vec<f32> {
    let wave = |n: usize| ((n / 2) as f64 * hz / 48_000.0 * TAU).sin() as f32;
    (0..SECOND).map(wave).collect()
}

fn play(tone: &mut Tone, sound: &[f32], volume: f32) -> Vec<f32> {
    let mut sound = Vec::from_iter(sound.iter().map(|value| value * volume));
    for block in sound.chunks_mut(FRAME_VALUES) {
        tone.apply(block, volume);
    }
    sound
}

/// A tone control that has finished its glide.
fn settled(bass_db: f32, treble_db: f32, volume: f32) -> Tone {
    let mut tone = Tone::default();
    tone.set(bass_db, treble_db);
    play(&mut tone, &[0.0; 6 * FRAME_VALUES], volume);
    tone
}

/// The gain for a quiet tone, in decibels, without the volume's own.
fn response_db((bass_db, treble_db): (f32, f32), hz: f64, volume: f32) -> f32 {
    let sound = Vec::from_iter(sine(hz).iter().map(|value| value / 10.0));
    let played = play(&mut settled(bass_db, treble_db, volume), &sound, volume);
    let energy = |sound: &[f32]| -> f32 { sound[SECOND / 2..].iter().map(|x| x * x).sum() };
    10.0 * (energy(&played) / energy(&sound)).log10() - 20.0 * volume.log10()
}

#[test]
fn shelves_have_their_gain_at_the_ends_half_of_it_at_their_frequency_and_none_between() {
    for (bass, treble) in [(10.0, 0.0), (0.0, 10.0), (-10.0, -10.0), (-6.0, 3.0)] {
        for (hz, expected) in [
            (30.0, bass),
            (200.0, bass / 2.0),
            (900.0, 0.0),
            (4_000.0, treble / 2.0),
            (16_000.0, treble),
        ] {
            let db = response_db((bass, treble), hz, 0.001);
            assert!((db - expected).abs() < 0.15, "{bass} {treble} {hz}: {db}");
        }
    }
}

/// The manual has these figures.
#[test]
fn boost_costs_less_level_at_a_lower_volume_and_a_cut_costs_none() {
    let volumes = [0.1, 0.25, 0.5, 1.0, 2.0];
    for (db, costs) in [
        (-10.0, [0.0; 5]),
        (3.0, [0.4, 0.9, 1.6, 3.0, 3.0]),
        (6.0, [0.8, 1.9, 3.5, 6.0, 6.0]),
        (10.0, [1.7, 3.8, 6.4, 10.0, 10.0]),
    ] {
        for (volume, expected) in volumes.into_iter().zip(costs) {
            let cost = -response_db((db, 0.0), 2_000.0, volume);
            assert!((cost - expected).abs() < 0.06, "{db} at {volume}: {cost}");
        }
    }
}

#[test]
fn bass_cut_leaves_loud_treble_alone() {
    let loud = Vec::from_iter(sine(8_100.0).iter().map(|value| value * 0.95));
    let played = play(&mut settled(-1.0, 0.0, 1.0), &loud, 1.0);
    let ratio = peak_of(&played[SECOND / 2..]) / peak_of(&loud);
    assert!((0.99..1.01).contains(&ratio), "{ratio}");
}

#[test]
fn flat_setting_leaves_every_bit_alone_also_after_a_boost() {
    let sound = noise(0.2, 0.0);
    let bits = |sound: &[f32]| Vec::from_iter(sound.iter().map(|value| value.to_bits()));
    let mut tone = settled(0.0, 0.0, 1.0);
    assert!(bits(&play(&mut tone, &sound, 1.0)) == bits(&sound));
    tone.set(10.0, -3.0);
    assert!(bits(&play(&mut tone, &sound, 1.0)) != bits(&sound));
    // The site repeats the settings whenever anything else changes.
    for block in sound.chunks(FRAME_VALUES).take(6) {
        tone.set(0.0, 0.0);
        play(&mut tone, block, 1.0);
    }
    assert!(bits(&play(&mut tone, &sound, 1.0)) == bits(&sound));
}

#[test]
fn nothing_clips_at_any_volume_not_even_the_worst_transient() {
    for (bass, treble) in EXTREMES {
        // The signs of the reversed impulse response give the highest peak that a linear filter can have.
        let mut impulse = vec![0.0; FRAME_VALUES];
        impulse[..2].fill(0.01);
        let response = play(&mut settled(bass, treble, 1.0), &impulse, 1.0);
        let worst = Vec::from_iter(response.iter().rev().map(|value| value.signum()));
        let square = Vec::from_iter(sine(60.0)[..SECOND / 5].iter().map(|value| value.signum()));
        let silence = vec![0.0; SECOND / 2 + 2];
        let sound = [square, noise(0.1, 0.0), silence, worst].concat();
        for volume in [0.2, 0.5, 1.0, 2.0] {
            // The sound begins during the glide.
            let mut tone = Tone::default();
            tone.set(bass, treble);
            let peak = peak_of(&play(&mut tone, &sound, volume));
            assert!(
                (0.1..1.0).contains(&peak),
                "{bass} {treble} {volume}: {peak}"
            );
        }
    }
}

#[test]
fn flat_room_above_full_volume_is_limited_without_delay() {
    let wave = |n: usize| ((n / 2) as f32 * std::f32::consts::TAU / 240.0).sin();
    for (peak, expected) in [(0.9, 0.9), (1.32, CEILING)] {
        let mut sound: Vec<f32> = (0..19_200).map(|n| peak * wave(n)).collect();
        let mut tone = Tone::default();
        for block in sound.chunks_mut(1_920) {
            tone.apply(block, 2.0);
        }
        assert!(sound.iter().all(|value| value.abs() <= 1.0));
        assert!((1_920..19_200).all(|n| (sound[n] - expected * wave(n)).abs() < 2e-3));
    }
}

#[test]
fn boosted_bass_at_full_scale_is_not_distorted() {
    for volume in [1.0, 2.0] {
        let played = play(&mut settled(10.0, 0.0, volume), &sine(50.0), volume);
        let left = Vec::from_iter(
            played[SECOND / 2..]
                .iter()
                .step_by(2)
                .map(|x| f64::from(*x)),
        );
        let part = |wave: fn(f64) -> f64| -> f64 {
            let phases = (0..).map(|n| f64::from(n) * 50.0 / 48_000.0 * TAU);
            left.iter().zip(phases).map(|(x, at)| x * wave(at)).sum()
        };
        let fundamental = 2.0 * part(f64::sin).hypot(part(f64::cos)).powi(2) / left.len() as f64;
        let all: f64 = left.iter().map(|x| x * x).sum();
        let distortion = (1.0 - fundamental / all).abs().sqrt();
        assert!(distortion < 0.002, "{volume}: {distortion}");
        assert!(peak_of(&played[SECOND / 2..]) > 0.95);
    }
}

#[test]
fn change_does_not_click() {
    // The second difference of this tone is below 0.0001, and that of a step is the step's height.
    let sound = sine(55.0);
    // At full scale, the limiter ends its work with a step of up to 0.04 dB.
    for (volume, limit) in [(0.3, 0.001), (0.9, 0.001), (1.0, 0.006)] {
        let mut tone = Tone::default();
        let mut changes = EXTREMES.into_iter().chain([(0.0, 0.0)]).cycle();
        let mut played = Vec::new();
        let sound = sound.repeat(4);
        let mut blocks = sound.chunks(FRAME_VALUES);
        // The first round of changes interrupts each glide.
        for length in [[2; 9], [7; 9], [11; 9]].concat() {
            let (bass, treble) = changes.next().unwrap();
            tone.set(bass, treble);
            for block in blocks.by_ref().take(length) {
                played.extend(play(&mut tone, block, volume));
            }
        }
        let left = Vec::from_iter(played.into_iter().step_by(2));
        let bends = left.windows(3).map(|x| (x[0] - 2.0 * x[1] + x[2]).abs());
        let sharpest = bends.fold(0.0, f32::max);
        assert!(sharpest < limit, "{volume}: {sharpest}");
    }
}

#[test]
fn impulse_keeps_its_position_and_its_channel() {
    for (bass, treble) in EXTREMES {
        let mut sound = vec![0.0; 2 * FRAME_VALUES];
        sound[1_000] = 1.0;
        let played = play(&mut settled(bass, treble, 1.0), &sound, 1.0);
        assert_eq!(played.iter().position(|value| *value != 0.0), Some(1_000));
        assert_eq!(played[1_000], peak_of(&played), "{bass} {treble}");
        assert!(played.iter().skip(1).step_by(2).all(|value| *value == 0.0));
    }
}

#[test]
fn silence_reaches_zero_without_denormal_numbers() {
    for (bass, treble) in EXTREMES {
        let mut tone = settled(bass, treble, 1.0);
        play(&mut tone, &noise(0.1, 0.0), 1.0);
        let played = play(&mut tone, &vec![0.0; 2 * SECOND], 1.0);
        assert!(!played.iter().any(|value| value.is_subnormal()));
        let filters = tone.active.unwrap();
        assert_eq!(
            [filters.bass.states, filters.treble.states],
            [[[0.0; 2]; 2]; 2]
        );
    }
}

#[test]
fn scaled_tone_continues_as_if_the_sound_had_always_been_quieter() {
    let second_block = |first_gain: f32| {
        let block = |gain: f32| -> Vec<f32> {
            let wave = (0..1_920).map(|n| 0.1 * gain * (n as f32 * 0.03).sin());
            wave.collect()
        };
        let mut tone = Tone::default();
        tone.set(10.0, -10.0);
        tone.apply(&mut block(first_gain), 1.0);
        tone.scale(0.25 / first_gain);
        let mut second = block(0.25);
        tone.apply(&mut second, 1.0);
        second
    };
    assert!(second_block(1.0) == second_block(0.25));
}
