//! Tests of the clip mixer. The music is a constant on the left, and the voice is a tone on the right.

use super::*;
use lanradio_media::opus::{Decoder, EncoderConfig};
use lanradio_media::voice::VoiceEncoder;

const ID: TrackId = TrackId([1; 16]);
const MUSIC: f32 = 0.05;
const START_US: i64 = 1_007_000;

/// A clip of a 500 Hz tone on the right channel.
pub(in crate::output) fn tone(seconds: usize) -> Vec<Vec<u8>> {
    let wave = |n: usize| 0.3 * ((n % 96) as f32 / 96.0 * std::f32::consts::TAU).sin();
    let samples: Vec<f32> = (0..seconds * 48_000).flat_map(|n| [0.0, wave(n)]).collect();
    let mut encoder = VoiceEncoder::new(EncoderConfig::default(), false).unwrap();
    [encoder.push(&samples).unwrap(), encoder.finish().unwrap()].concat()
}

fn mixer_with(packets: &[Vec<u8>], skew_ppm: f64) -> ClipMixer {
    let mut mixer = ClipMixer::new();
    mixer.extend(ID, packets.to_vec());
    let clock = ClockMap::new(Instant::from_micros(START_US as u64), 0.0, skew_ppm);
    mixer.schedule(ID, clock, Some(packets.len() as u64));
    mixer
}

/// The left and right channels of these blocks, which begin at the clock's zero.
fn play(mixer: &mut ClipMixer, blocks: std::ops::Range<u32>, music: f32) -> [Vec<f32>; 2] {
    let mixed = blocks.flat_map(|n| {
        let mut block = std::array::from_fn(|value| if value % 2 == 0 { music } else { 0.0 });
        mixer.mix(&mut block, Instant::default() + FRAME * n);
        block
    });
    let mixed: Vec<f32> = mixed.collect();
    [0, 1].map(|side| mixed.iter().skip(side).step_by(2).copied().collect())
}

fn db_at(left: &[f32], seconds: f64, music: f32) -> f32 {
    20.0 * (left[(seconds * 48_000.0) as usize] / music).log10()
}

fn steepest(samples: &[f32]) -> f32 {
    samples
        .windows(2)
        .map(|two| (two[1] - two[0]).abs())
        .fold(0.0, f32::max)
}

#[test]
fn voice_begins_at_its_sample_and_is_unchanged() {
    let packets = tone(1);
    let [_, right] = play(&mut mixer_with(&packets, 0.0), 0..110, MUSIC);
    let mut decoder = Decoder::new().unwrap();
    let mut frame = [0.0; FRAME_VALUES];
    let decoded = packets.iter().flat_map(|packet| {
        decoder.decode(packet, &mut frame).unwrap();
        frame.into_iter().skip(1).step_by(2)
    });
    let decoded: Vec<f32> = decoded.collect();
    let start = samples(START_US) as usize;
    assert!(right[..start].iter().all(|value| *value == 0.0));
    assert!(right[start..start + decoded.len()] == decoded);
}

#[test]
fn music_is_ducked_as_in_the_stream_and_untouched_before_and_after() {
    let mut mixer = mixer_with(&tone(1), 0.0);
    let [left, _] = play(&mut mixer, 0..220, MUSIC);
    let fade_s = FADE_DOWN.as_secs_f64();
    for (seconds, db) in [
        (1.0 - fade_s / 2.0, -7.5),
        (1.0, -15.0),
        (2.5, -15.0),
        (3.3, -7.5),
    ] {
        let heard = db_at(&left, seconds, MUSIC);
        assert!((heard - db).abs() < 0.7, "{heard} dB at {seconds} s");
    }
    assert!(
        left[..((1.0 - fade_s) * 48_000.0) as usize - 1_000]
            .iter()
            .chain(&left[197_000..])
            .all(|value| *value == MUSIC)
    );
    mixer.expire(Instant::from_micros(4_000_000));
    assert!(!mixer.is_empty());
    mixer.expire(Instant::from_micros(4_100_000));
    assert!(mixer.is_empty());
}

#[test]
fn clip_that_is_scheduled_during_its_fade_continues_as_if_it_had_been_in_time() {
    let packets = tone(1);
    let mut punctual = mixer_with(&packets, 0.0);
    assert_eq!(punctual.catch_up(ID, Instant::default() + FRAME), None);
    let until = Instant::default() + FRAME * 47;
    play(&mut punctual, 0..47, MUSIC);
    let mut late = mixer_with(&packets, 0.0);
    let from = Instant::from_micros(START_US as u64) - FADE_DOWN;
    assert_eq!(late.catch_up(ID, until), Some((from, punctual.gain)));
    assert_eq!(late.catch_up(ID, until), None);
    assert!(play(&mut late, 47..110, MUSIC) == play(&mut punctual, 47..110, MUSIC));
}

#[test]
fn loud_music_is_ducked_further() {
    let [left, _] = play(&mut mixer_with(&tone(1), 0.0), 0..100, 0.9);
    assert!(db_at(&left, 1.9, 0.9) < -22.0);
}

#[test]
fn clip_follows_a_faster_or_slower_clock_without_clicks() {
    let packets = tone(3);
    for skew_ppm in [-900.0, 900.0] {
        let mut mixer = mixer_with(&packets, skew_ppm);
        let [_, right] = play(&mut mixer, 0..190, 0.0);
        let clip = &mixer.clips[0];
        let wanted = samples(
            clip.clock
                .unwrap()
                .shown_us(Instant::default() + FRAME * 190),
        );
        assert!((clip.cursor.unwrap() - wanted).abs() <= TOLERANCE + 1);
        assert!(steepest(&right) < 0.025, "{}", steepest(&right));
    }
}

#[test]
fn clip_jumps_to_a_new_time_without_a_click() {
    let packets = tone(2);
    for shift_us in [-400_500, -9_000, 700, 13_100, 300_300] {
        let mut mixer = mixer_with(&packets, 0.0);
        let [_, before] = play(&mut mixer, 0..80, 0.0);
        let start = Instant::from_micros((START_US + shift_us) as u64);
        let clock = ClockMap::new(start, 0.0, 0.0);
        mixer.schedule(ID, clock, Some(packets.len() as u64));
        mixer.realign();
        let [_, after] = play(&mut mixer, 80..82, 0.0);
        let wanted = samples(clock.shown_us(Instant::default() + FRAME * 82));
        assert_eq!(mixer.clips[0].cursor, Some(wanted));
        let steepest = steepest(&[before, after].concat());
        assert!(steepest < 0.025, "{steepest} for {shift_us} µs");
    }
}

#[test]
fn stopped_clip_fades_out_and_the_music_returns() {
    let mut mixer = mixer_with(&tone(3), 0.0);
    let [_, before] = play(&mut mixer, 0..75, MUSIC);
    mixer.stop(ID);
    let [left, right] = play(&mut mixer, 75..200, MUSIC);
    assert!(right[2_000..].iter().all(|value| *value == 0.0));
    assert!(steepest(&[before, right].concat()) < 0.025);
    assert!((db_at(&left, 0.4, MUSIC) + 15.0).abs() < 0.1 && db_at(&left, 2.2, MUSIC) == 0.0);
}

#[test]
fn clip_that_is_stopped_early_leaves_no_trace() {
    let mut mixer = mixer_with(&tone(1), 0.0);
    play(&mut mixer, 0..20, MUSIC);
    mixer.stop(ID);
    assert!(mixer.is_empty());
}

#[test]
fn missing_and_damaged_packets_are_silent_and_the_rest_keeps_its_time() {
    let mut packets = tone(2);
    let [_, whole] = play(&mut mixer_with(&packets, 0.0), 0..150, 0.0);
    packets[10] = vec![0xff; 3];
    let mut mixer = mixer_with(&packets, 0.0);
    mixer.clips[0].reader.truncate(25);
    let [_, first] = play(&mut mixer, 0..100, 0.0);
    mixer.extend(ID, packets[25..].to_vec());
    let [_, second] = play(&mut mixer, 100..150, 0.0);
    assert!(first[75_000..].iter().all(|value| *value == 0.0));
    let errors = second
        .iter()
        .zip(&whole[96_000..])
        .skip(20_000)
        .map(|(a, b)| (a - b).abs());
    assert!(errors.fold(0.0, f32::max) < 0.01);
}

#[test]
fn the_number_of_clips_is_limited() {
    let mut mixer = mixer_with(&[], 0.0);
    for n in 2..=200 {
        mixer.extend(TrackId([n; 16]), vec![vec![0]]);
    }
    assert_eq!(mixer.clips.len(), MAX_CLIPS);
}
