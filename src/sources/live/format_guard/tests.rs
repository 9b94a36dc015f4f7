//! Tests of the format guard with synthetic music, speech, tones and noise in every pair of formats.

use std::f64::consts::TAU;

use super::SampleFormat::{self, *};
use super::{FormatGuard, Guess, Notice};

const RATE: f64 = 48_000.0;
/// A fifth of a second.
const PAIRS: usize = 9_600;

type Sound = Vec<[f64; 2]>;

fn sound(mut pair: impl FnMut(f64) -> [f64; 2]) -> Sound {
    (0..PAIRS).map(|n| pair(n as f64 / RATE)).collect()
}

fn mono(mut sample: impl FnMut(f64) -> f64) -> Sound {
    sound(|t| [sample(t); 2])
}

fn map(sound: &Sound, change: impl Fn(f64) -> f64) -> Sound {
    sound.iter().map(|pair| pair.map(&change)).collect()
}

/// Uniform white noise at full scale (xorshift).
fn noise(mut state: u64) -> impl FnMut() -> f64 {
    state = state.wrapping_mul(0x9E37_79B9_7F4A_7C15);
    move || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        state as i64 as f64 / i64::MAX as f64
    }
}

fn sine(hz: f64, t: f64) -> f64 {
    (TAU * hz * t).sin()
}

fn tone(hz: f64, level: f64) -> Sound {
    mono(|t| level * sine(hz, t))
}

/// Bass, a chord that differs between the channels, and a hi-hat.
fn music() -> Sound {
    let mut hiss = noise(1);
    sound(|t| {
        let both = 0.3 * sine(55.0, t) + 0.1 * hiss() * (-(t % 0.07) * 80.0).exp();
        let note = |hz: f64| {
            (1..6)
                .map(f64::from)
                .map(|k| 0.1 / k * sine(k * hz, t))
                .sum::<f64>()
        };
        [both + note(220.0) + note(277.2), both + note(329.6)]
    })
}

/// A vowel (pulses through a resonance), a fricative and a pause.
fn speech() -> Sound {
    let mut hiss = noise(2);
    mono(|t| match (t % 0.008, t) {
        (since_pulse, ..0.1) => 0.7 * (-since_pulse * 500.0).exp() * sine(700.0, since_pulse),
        (_, ..0.16) => 0.2 * (hiss() - hiss()),
        _ => 0.0,
    })
}

fn in_16_bits(sound: &Sound) -> Sound {
    map(sound, |x| (x * 32_768.0).round() / 32_768.0)
}

fn encode(sound: &Sound, format: SampleFormat) -> Vec<u8> {
    let integer = |x: f64, bits: u32, bytes: usize| {
        let scale = 1_i64 << (bits - 1);
        ((x * scale as f64).round() as i64)
            .clamp(-scale, scale - 1)
            .to_le_bytes()[..bytes]
            .to_vec()
    };
    let sample = |&x: &f64| match format {
        S16 => integer(x, 16, 2),
        S24 => integer(x, 24, 3),
        S24In32 => integer(x, 24, 4),
        S32 => integer(x, 32, 4),
        F32 => (x as f32).to_le_bytes().to_vec(),
        F64 => x.to_le_bytes().to_vec(),
    };
    sound.iter().flatten().flat_map(sample).collect()
}

fn play(bytes: &[u8], stated: SampleFormat, piece: usize) -> (Vec<f32>, Vec<Notice>) {
    let mut guard = FormatGuard::new(stated);
    let mut heard = Vec::new();
    let mut notices = Vec::new();
    for piece in bytes.chunks(piece) {
        heard.extend(guard.handle_bytes(piece));
        notices.extend(guard.poll_notice());
    }
    heard.extend(guard.handle_end());
    notices.extend(guard.poll_notice());
    (heard, notices)
}

/// Counts the samples above -20 dB.
fn loud(samples: &[f32]) -> usize {
    samples.iter().filter(|x| x.abs() > 0.1).count()
}

fn good_sounds() -> Vec<(String, Sound)> {
    let (mut a, mut b) = (noise(3), noise(4));
    let mut all = vec![
        ("silence".into(), mono(|_| 0.0)),
        ("dither".into(), sound(|_| [a() / 32_768.0, b() / 32_768.0])),
        ("music".into(), music()),
        ("speech".into(), speech()),
        ("sweep".into(), mono(|t| sine(330_000.0 * t, t))),
        ("clicks".into(), mono(|t| f64::from(t % 0.003 < 1.0 / RATE))),
        (
            "two tones".into(),
            mono(|t| 0.5 * (sine(7_000.0, t) + sine(19_000.0, t))),
        ),
    ];
    for gain in [4.0, 30.0, 1_000.0] {
        all.push((
            format!("music clipped at {gain}"),
            map(&music(), |x| (gain * x).clamp(-1.0, 1.0)),
        ));
    }
    for level in [0.05, 0.45, 0.5, 1.0] {
        all.push((
            format!("white noise at {level}"),
            sound(|_| [level * a(), level * b()]),
        ));
        all.push((format!("mono noise at {level}"), mono(|_| level * a())));
        for hz in [20.0, 1_000.0, 3_001.0, 6_000.0, 12_000.0, 19_997.0] {
            let phase = |t: f64| (hz * t + 0.01).fract();
            all.push((format!("sine {hz} at {level}"), tone(hz, level)));
            all.push((
                format!("square {hz} at {level}"),
                mono(|t| level * (0.5 - phase(t)).signum()),
            ));
            all.push((
                format!("sawtooth {hz} at {level}"),
                mono(|t| level * (2.0 * phase(t) - 1.0)),
            ));
        }
    }
    // Music and speech change over time. For the sounds after them, a few windows are enough.
    for (_, sound) in &mut all[4..] {
        sound.truncate(1_600);
    }
    all
}

fn assert_untouched(name: &str, sound: &Sound, format: SampleFormat) {
    let bytes = encode(sound, format);
    let (heard, notices) = play(&bytes, format, 1_001);
    assert_eq!(notices, [], "{name} in {format}");
    assert!(
        heard.into_iter().eq(format.decode(&bytes)),
        "{name} in {format}"
    );
}

#[test]
#[ignore = "slow"]
fn sound_in_the_stated_format_is_never_muted() {
    for (name, sound) in good_sounds() {
        for format in SampleFormat::ALL {
            assert_untouched(&name, &sound, format);
        }
    }
}

#[test]
#[ignore = "slow"]
fn sound_on_one_channel_is_never_muted() {
    for (name, sound) in good_sounds() {
        for gains in [[1.0, 0.0], [0.0, 1.0]] {
            let panned = sound
                .iter()
                .map(|[left, right]| [gains[0] * left, gains[1] * right])
                .collect();
            for format in [S16, S24, S32] {
                assert_untouched(&format!("{name} times {gains:?}"), &panned, format);
            }
        }
    }
}

#[test]
fn unrelated_channels_are_never_muted() {
    let is_full_scale_noise = |name: &str| name.ends_with("noise at 1");
    let music = music();
    // Rounding down leaves the left channel's sign in a right channel that is panned to almost nothing.
    let panned = speech()
        .iter()
        .map(|[x, _]| [*x, (x * 1e-9).floor() / 32_768.0])
        .collect();
    assert_untouched("speech beside its sign", &panned, S16);
    for (name, sound) in good_sounds()
        .iter()
        .filter(|(name, _)| !is_full_scale_noise(name))
    {
        let split = sound
            .iter()
            .zip(&music)
            .map(|(a, b)| [a[0], b[1]])
            .collect();
        assert_untouched(&format!("{name} beside music"), &split, S16);
    }
}

#[test]
#[ignore = "slow"]
fn sound_with_few_bits_is_never_muted() {
    for (name, sound) in good_sounds() {
        let coarse = map(&sound, |x| (x * 127.0).round() / 128.0);
        for format in [S16, S24, S32] {
            assert_untouched(&format!("8-bit {name}"), &coarse, format);
        }
    }
}

#[test]
#[ignore = "slow"]
fn wrong_format_is_muted_from_the_start_and_named() {
    let sounds = [
        ("music", music()),
        ("speech", speech()),
        ("quiet tone", tone(880.0, 0.03)),
        ("1 kHz", tone(1_000.0, 0.5)),
        ("bass", tone(50.0, 0.8)),
        (
            "16-bit music turned down",
            map(&in_16_bits(&music()), |x| 0.37 * x),
        ),
    ];
    for (name, sound) in &sounds {
        for stated in SampleFormat::ALL {
            for real in SampleFormat::ALL {
                // These give sound that is too fast or too quiet, but no noise.
                if real == stated || matches!((real, stated), (S16 | S24In32, S32) | (F32, F64)) {
                    continue;
                }
                let (heard, notices) = play(&encode(sound, real), stated, 4_096);
                let case = format!("{name} in {real}, stated {stated}");
                assert!(loud(&heard) <= 2, "{case}: {} loud samples", loud(&heard));
                assert!(
                    matches!(notices[..], [.., Notice::Muted(_)]),
                    "{case}: {notices:?}"
                );
                if stated == S16 {
                    assert_eq!(notices, [Notice::Muted(Guess::Format(real))], "{case}");
                }
            }
        }
    }
}

#[test]
fn sixteen_bit_sound_in_a_wider_format_is_muted() {
    let cd = in_16_bits(&music());
    for (gain, real) in [
        (1.0, S24),
        (1.0, S24In32),
        (1.0, F32),
        (1.0, F64),
        (0.5, S32),
        (0.25, S32),
    ] {
        let (heard, notices) = play(&encode(&map(&cd, |x| gain * x), real), S16, 4_096);
        assert_eq!(
            notices,
            [Notice::Muted(Guess::Format(real))],
            "{real} times {gain}"
        );
        assert_eq!(loud(&heard), 0, "{real} times {gain}");
    }
}

#[test]
fn fade_in_of_32_bit_samples_is_muted_and_named_once() {
    let mut gain = 1e-6;
    let fade = [music(), music(), music()]
        .concat()
        .into_iter()
        .map(|pair| {
            gain *= 1.000_45;
            pair.map(|x| gain * x)
        });
    let (heard, notices) = play(&encode(&fade.collect(), S32), S16, 4_096);
    assert_eq!(
        (loud(&heard), notices),
        (0, vec![Notice::Muted(Guess::Format(S32))])
    );
}

#[test]
fn big_endian_and_shifted_samples_are_muted() {
    let bytes = encode(&music(), S16);
    let swapped: Vec<u8> = bytes.chunks(2).flat_map(|two| [two[1], two[0]]).collect();
    for wrong in [&swapped[..], &bytes[1..]] {
        let (heard, notices) = play(wrong, S16, 4_096);
        assert_eq!(
            (loud(&heard), notices),
            (0, vec![Notice::Muted(Guess::ByteOrder)])
        );
    }
}

#[test]
#[ignore = "slow"]
fn no_noise_escapes_wherever_it_begins_and_however_it_is_cut() {
    let wrong = encode(&music(), S32);
    for lead in [mono(|_| 0.0), tone(440.0, 0.09)] {
        for (pairs, piece) in [
            (0, 1),
            (1_000, 7),
            (1_023, 4_096),
            (1_151, 64),
            (5_000, 3_528),
        ] {
            let bytes = [&encode(&lead, S16)[..4 * pairs], &wrong].concat();
            let (heard, _) = play(&bytes, S16, piece);
            assert_eq!(loud(&heard), 0, "after {pairs} pairs, in pieces of {piece}");
        }
    }
}

#[test]
fn sound_returns_when_the_input_is_right_again() {
    let right = encode(&music(), S16);
    let bytes = [&encode(&music(), S32)[..], &right, &right].concat();
    let (heard, notices) = play(&bytes, S16, 4_096);
    assert_eq!(
        notices,
        [Notice::Muted(Guess::Format(S32)), Notice::Unmuted]
    );
    assert!(heard.ends_with(&S16.decode(&right).collect::<Vec<_>>()));
}

#[test]
fn pause_in_wrong_input_does_not_repeat_the_warning() {
    let song = [music(), mono(|_| 0.0), mono(|_| 0.0), music()].concat();
    let (heard, notices) = play(&encode(&song, S32), S16, 4_096);
    assert_eq!(notices, [Notice::Muted(Guess::Format(S32))]);
    assert_eq!(
        heard.len(),
        2 * song.len(),
        "the silence lasts as long as the input"
    );
}

#[test]
fn steady_sound_is_not_delayed() {
    let mut guard = FormatGuard::new(S16);
    for (n, piece) in encode(&music(), S16).chunks(400).enumerate() {
        let heard = guard.handle_bytes(piece);
        assert!(n < 8 || heard.len() == 200, "piece {n}");
    }
}

#[test]
fn stray_invalid_float_becomes_one_silent_sample() {
    let mut bytes = encode(&music(), F32);
    bytes[4_000..4_004].copy_from_slice(&f32::NAN.to_le_bytes());
    let (heard, notices) = play(&bytes, F32, 4_096);
    assert_eq!(
        (heard[1_000], heard.len(), notices),
        (0.0, 2 * PAIRS, vec![])
    );
}

#[test]
fn sixteen_bit_sound_padded_to_32_bits_is_muted_and_named() {
    for (name, sound) in [("music", music()), ("tone", tone(440.0, 0.125))] {
        let (heard, notices) = play(&encode(&in_16_bits(&sound), S32), S16, 4_096);
        assert_eq!(notices, [Notice::Muted(Guess::Format(S32))], "{name}");
        // A hi-hat is equally noisy in both formats, so the music is recognised only after the first hi-hat.
        let second_half = &heard[heard.len() / 2..];
        assert!(second_half.iter().all(|sample| *sample == 0.0), "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn rare_glitches_do_not_make_the_silences_longer() {
    let glitch = encode(&music(), S32);
    let good = encode(&tone(1_000.0, 0.5), S16).repeat(60);
    let mut guard = FormatGuard::new(S16);
    let heard = [(); 4].map(|()| {
        guard.handle_bytes(&glitch);
        loud(&guard.handle_bytes(&good))
    });
    assert!(heard[3].abs_diff(heard[0]) < 1_000, "{heard:?}");
}

/// Whether the last tenth of a second of `bytes` was heard exactly, with each channel on its side.
fn ends_with(heard: &[f32], bytes: &[u8], format: SampleFormat) -> bool {
    heard.ends_with(&format.decode(&bytes[bytes.len() / 2..]).collect::<Vec<_>>())
}

#[test]
#[ignore = "slow"]
fn writer_that_ends_inside_a_sample_does_not_garble_the_next_one() {
    for format in SampleFormat::ALL {
        let (first, second) = (encode(&tone(440.0, 0.3), format), encode(&music(), format));
        for extra in (1..format.pair_bytes()).filter(|extra| extra % format.sample_bytes() != 0) {
            let mut guard = FormatGuard::new(format);
            guard.handle_bytes(&first[..1_000 * format.pair_bytes() + extra]);
            let heard = [guard.handle_bytes(&second), guard.handle_end()].concat();
            assert!(
                ends_with(&heard, &second, format) && heard.len().abs_diff(2 * PAIRS) < 1_000,
                "{format} after {extra} bytes"
            );
            assert_eq!(guard.poll_notice(), None);
        }
    }
}

#[test]
fn writer_that_pauses_inside_a_sample_is_realigned() {
    let bytes = encode(&music(), S24);
    for extra in [1, 2, 4, 5] {
        let (before, after) = bytes.split_at(6_000 + extra);
        let mut guard = FormatGuard::new(S24);
        guard.handle_bytes(before);
        guard.handle_pause();
        let heard = [guard.handle_bytes(after), guard.handle_end()].concat();
        assert!(ends_with(&heard, &bytes, S24), "after {extra} bytes");
    }
}
