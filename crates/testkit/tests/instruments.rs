//! Tests of the sound instruments, against signals whose properties are known without lanradio.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, reason = "a test that cannot continue panics")]

use std::collections::BTreeSet;

use opus::{Application, Channels, Encoder};
use testkit::capture::{Frame, Packet};
use testkit::wav::Block;
use testkit::{Studio, measure, music, reference, wav};

/// Encodes `music` into packets as a sender would.
fn encoded(music: &music::Music) -> Vec<Packet> {
    let mut encoder = Encoder::new(48_000, Channels::Stereo, Application::Audio).unwrap();
    encoder.set_bitrate(opus::Bitrate::Bits(128_000)).unwrap();
    encoder.set_prediction_disabled(true).unwrap();
    let stereo = |index: usize| {
        music
            .channels
            .iter()
            .map(move |channel| channel.get(index).copied().unwrap_or(0.0))
    };
    let samples: Vec<f32> = (0..music.len()).flat_map(stereo).collect();
    let mut packets = Vec::new();
    for (index, chunk) in samples.as_chunks::<1920>().0.iter().enumerate() {
        let mut payload = vec![0x90, 96];
        payload.extend((65_530_u16.wrapping_add(index as u16)).to_be_bytes());
        payload.extend((960 * index as u32).to_be_bytes());
        payload.extend([
            9, 9, 9, 9, 0xbe, 0xde, 0, 5, 0x1e, 0, 0, 0, 1, 7, 7, 7, 7, 1, 2, 3, 0, 0, 0, 0,
        ]);
        payload.extend([0x40, 3, 0x50, 0]);
        payload.extend(encoder.encode_vec_float(chunk, 1500).unwrap());
        let at = "10.77.0.1:5004".parse().unwrap();
        packets.push(Packet {
            at_ns: index as i64 * 20_000_000,
            from: at,
            to: at,
            ttl: 1,
            payload,
        });
    }
    packets[0].payload[1] |= 0x80;
    packets
}

#[test]
fn reference_decoding_matches_the_music_delayed_by_312_samples() {
    let music = music::piece(48_000, 2, 6.0);
    let frames: Vec<_> = encoded(&music).iter().map(Frame::read).collect();
    reference::assert_one_run(&frames);
    let blocks = reference::decode(&frames);
    for (side, source) in music.channels.iter().enumerate() {
        let likeness = measure::likeness(source, &wav::channel(&blocks, side), 2000, false);
        assert!(likeness.snr_db > 14.0, "{likeness:?}");
        assert_eq!(likeness.delay.round() as i64, 312, "{likeness:?}");
    }
    let crossed = measure::likeness(&music.channels[0], &wav::channel(&blocks, 1), 2000, true);
    assert!(crossed.snr_db < 3.0, "the sides are different: {crossed:?}");
}

#[test]
fn offsets_continue_across_a_sequence_number_wrap() {
    let frames: Vec<_> = encoded(&music::piece(48_000, 2, 0.5))
        .iter()
        .map(Frame::read)
        .collect();
    assert_eq!((frames[0].seq, frames[10].seq), (65_530, 4));
    assert_eq!(reference::offsets(&frames), (0..25).collect::<Vec<_>>());
    let holed = [&frames[..3], &frames[8..10], &frames[5..6]].concat();
    assert_eq!(reference::offsets(&holed), [0, 1, 2, 8, 9, 5]);
}

#[test]
fn decoder_recovers_within_three_frames_of_a_hole() {
    let frames: Vec<_> = encoded(&music::piece(48_000, 2, 4.0))
        .iter()
        .map(Frame::read)
        .collect();
    let whole = reference::decode(&frames);
    let mut decoder = opus::Decoder::new(48_000, Channels::Stereo).unwrap();
    let holes = BTreeSet::from([40, 41, 90, 150]);
    let mut heard: Vec<Block> = Vec::new();
    for (index, frame) in frames.iter().enumerate() {
        let mut samples = [0.0_f32; 1920];
        let payload = if holes.contains(&index) {
            &[][..]
        } else {
            &frame.opus
        };
        decoder.decode_float(payload, &mut samples, false).unwrap();
        heard.push(samples.map(|sample| {
            (sample * 32_768.0)
                .round_ties_even()
                .clamp(-32_768.0, 32_767.0) as i16
        }));
    }
    assert_eq!(
        reference::assert_same_around_holes(&heard, &whole, &holes, "self-test"),
        4
    );
}

#[test]
fn likeness_measures_a_fractional_delay_and_a_known_noise_level() {
    let tone = |shift: f64| -> Vec<f32> {
        let sample = |index: f64| {
            (0.3 * (index * 0.05).sin()
                + 0.2 * (index * 0.0911 + (index * 1e-4).sin() * 20.0).sin()) as f32
        };
        (0..96_000)
            .map(|index| sample(f64::from(index) - shift))
            .collect()
    };
    let clean = measure::likeness(&tone(0.0), &tone(700.5), 1000, false);
    assert!(
        (clean.delay - 700.5).abs() < 0.07 && clean.snr_db > 50.0,
        "{clean:?}"
    );
    let mut noisy = tone(-3.0);
    for (index, sample) in noisy.iter_mut().enumerate() {
        *sample = *sample * 0.5 + 0.0127 * if index % 7 < 3 { 1.0 } else { -1.0 };
    }
    let fitted = measure::likeness(&tone(0.0), &noisy, 1000, true);
    assert!(
        (fitted.snr_db - 20.0).abs() < 0.5 && (fitted.gain - 0.5).abs() < 0.01,
        "{fitted:?}"
    );
    assert!(measure::likeness(&tone(0.0), &noisy, 1000, false).snr_db < 7.0);
}

#[test]
fn pitch_error_is_measured_to_a_tenth_of_a_ppm() {
    for ppm in [0.0, 1.0, -25.0] {
        let sound = music::tones(48_000, &[997.0 * (1.0 + ppm * 1e-6)], 20.0);
        let measured = measure::pitch_error_ppm(&sound.channels[0], 997.0);
        assert!((measured - ppm).abs() < 0.1, "{measured} for {ppm}");
    }
}

#[test]
fn ffmpeg_reads_our_wav_files_correctly() {
    let studio = Studio::new();
    for channels in [1, 2, 6] {
        let music = music::piece(48_000, channels, 0.5);
        let path = studio.path("own.wav");
        music.save(&path, &[]);
        let decoded = music::decoded_by_ffmpeg(&path, channels);
        for (ours, theirs) in music.channels.iter().zip(&decoded) {
            assert_eq!(ours.len(), theirs.len());
            assert!(ours.iter().zip(theirs).all(|(a, b)| (a - b).abs() < 1e-4));
        }
    }
}

#[test]
fn cached_encoding_equals_the_first_and_depends_on_the_music() {
    let mut music = music::piece(48_000, 2, 0.5);
    let packets = reference::encode(&music);
    assert_eq!(packets.len(), reference::frames_of(24_000));
    assert_eq!(reference::encode(&music), packets);
    music.channels.reverse();
    assert_ne!(reference::encode(&music), packets);
}
