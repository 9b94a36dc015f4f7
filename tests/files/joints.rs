//! Gapless playback where two files meet.
//!
//! One tone is cut into files of many formats and rates, at points that are not on any format's frame boundary. The files are played in a
//! row and compared with the uncut tone, which exposes any silence, jump or click.

use std::f64::consts::TAU;
use std::path::{Path, PathBuf};

use lanradio::media::opus::{Decoder, EncoderConfig, FRAME_VALUES};
use lanradio::media::source::Source;
use lanradio::media::track_encoder::TrackEncoder;
use lanradio::sources::encoder::{Encoded, Encoder, Next};
use lanradio::wire::TrackId;
use lanradio::wire::apart::LAP_FRAMES;
use testkit::Studio;

use crate::decoded::each;
use crate::ffmpeg;
use crate::music;
use crate::programme::heard_by_a_listener;

const PITCH_HZ: f64 = 440.0;
const LOUDNESS: f64 = 0.4;
/// The delay of the Opus codec, in samples.
const LOOKAHEAD: usize = 312;
const MS: usize = 48;

/// A file extension, a sample rate and ffmpeg's options.
struct Format(&'static str, u32, &'static [&'static str]);

const FORMATS: [Format; 9] = [
    Format("flac", 44_100, &[]),
    Format("wav", 48_000, &[]),
    Format("mp3", 44_100, &["-b:a", "320k"]),
    Format("ogg", 44_100, &["-c:a", "libvorbis", "-q:a", "9"]),
    // ffmpeg's default AAC coder itself drops 5 ms of a tone.
    Format(
        "m4a",
        44_100,
        &["-c:a", "aac", "-aac_coder", "fast", "-b:a", "256k"],
    ),
    Format("opus", 48_000, &["-c:a", "libopus", "-b:a", "256k"]),
    Format("m4a", 48_000, &["-c:a", "alac"]),
    Format("wav", 22_050, &[]),
    Format("flac", 96_000, &[]),
];

/// Writes the tone from `from_s` to `until_s` to a file.
fn part(folder: &Studio, format: &Format, from_s: f64, until_s: f64) -> PathBuf {
    let Format(ending, rate, options) = format;
    let at = |seconds: f64| (seconds * f64::from(*rate)).round() as u64;
    let value = |at: u64| LOUDNESS * (TAU * PITCH_HZ * at as f64 / f64::from(*rate)).sin();
    let samples: Vec<f32> = (at(from_s)..at(until_s))
        .map(|at| value(at) as f32)
        .collect();
    let path = folder.path(&format!("{from_s:.4}-{rate}.{ending}"));
    let source = path.with_extension(format!("{ending}.source.wav"));
    let stereo = [samples.clone(), samples];
    std::fs::write(&source, music::wav(*rate, music::STEREO, &stereo)).unwrap();
    let mut arguments = vec!["-i", source.to_str().unwrap()];
    arguments.extend(*options);
    arguments.push(path.to_str().unwrap());
    ffmpeg::try_run(&arguments).unwrap();
    path
}

/// Encodes the files in a row and returns the decoded left channel.
fn heard(files: &[&Path]) -> Vec<f32> {
    let open = |path: &Path| Source::open(path).unwrap();
    let (first, rest) = files.split_first().unwrap();
    let mut encoder = TrackEncoder::new(open(first), EncoderConfig::default()).unwrap();
    let (mut decoder, mut block) = (Decoder::new().unwrap(), [0.0; FRAME_VALUES]);
    let mut left = Vec::new();
    let mut hear = |packet: &[u8]| {
        decoder.decode(packet, &mut block).unwrap();
        left.extend(block.iter().step_by(2));
    };
    for file in rest {
        while let Some(packet) = encoder.next_full_packet().unwrap() {
            hear(packet);
        }
        encoder.follow(open(file));
    }
    while let Some(packet) = encoder.next_packet().unwrap() {
        hear(packet);
    }
    left
}

/// Pairs each of `count` samples, starting at `from`, with the sine and cosine of the tone's phase there.
fn beside_tone(
    samples: &[f32],
    from: usize,
    count: usize,
) -> impl Iterator<Item = ([f64; 2], f64)> {
    let samples = samples.iter().enumerate().skip(from).take(count);
    samples.map(|(at, sample)| {
        let (sin, cos) = (TAU * PITCH_HZ * at as f64 / 48_000.0).sin_cos();
        ([sin, cos], f64::from(*sample))
    })
}

/// Fits the tone to the 12,000 samples (110 periods) that start at `from`. Returns the amplitudes of its sine and cosine.
fn fit(samples: &[f32], from: usize) -> [f64; 2] {
    let mut sums = [0.0; 2];
    for ([sin, cos], sample) in beside_tone(samples, from, 12_000) {
        sums = [
            sums[0] + sample * sin / 6_000.0,
            sums[1] + sample * cos / 6_000.0,
        ];
    }
    sums
}

/// The signal-to-noise ratio in dB of the worst millisecond around `at`. The tone is fitted separately on each side, because a file cannot
/// be cut between two samples and so the phases differ slightly.
fn worst_ms(samples: &[f32], at: usize) -> f64 {
    let error = |from: usize, [sine, cosine]: [f64; 2]| {
        let (mut signal, mut noise) = (0.0, 1e-12);
        for ([sin, cos], sample) in beside_tone(samples, from, MS) {
            let ideal = sine * sin + cosine * cos;
            signal += ideal * ideal;
            noise += (sample - ideal).powi(2);
        }
        10.0 * f64::log10(signal / noise)
    };
    let (before, after) = (fit(samples, at - 14_400), fit(samples, at + 2_400));
    let before = (1..=20).map(|ms| error(at - ms * MS, before));
    let after = (0..20).map(|ms| error(at + ms * MS, after));
    before.chain(after).fold(f64::MAX, f64::min)
}

#[test]
#[ignore = "slow"]
fn a_tone_that_was_cut_in_two_is_whole_for_every_pair_of_formats() {
    let folder = Studio::new();
    // Cut at a peak of the tone, where a click would be loudest.
    let cut = 308.25 / PITCH_HZ;
    let parts = each(&FORMATS, |format| {
        let from = part(&folder, format, 0.0, cut);
        (from, part(&folder, format, cut, 2.0 * cut))
    });
    let pairs: Vec<[usize; 2]> = (0..FORMATS.len() * FORMATS.len())
        .map(|pair| [pair / FORMATS.len(), pair % FORMATS.len()])
        .collect();
    let worst = each(&pairs, |[first, second]| {
        let left = heard(&[&parts[*first].0, &parts[*second].1]);
        worst_ms(&left, (cut * 48_000.0) as usize + LOOKAHEAD)
    });
    for ([first, second], db) in pairs.iter().zip(&worst) {
        let name = |at: usize| format!("{} {}", FORMATS[at].0, FORMATS[at].1);
        println!("{:10} → {:10} {db:.1} dB", name(*first), name(*second));
    }
    assert!(worst.iter().all(|db| *db > 18.0));
}

#[test]
#[ignore = "slow"]
fn a_tone_in_nine_files_is_heard_without_a_silent_millisecond() {
    let folder = Studio::new();
    let second = 0.50123;
    let starts: Vec<f64> = (0..FORMATS.len())
        .map(|part| part as f64 * second)
        .collect();
    let files: Vec<PathBuf> = (FORMATS.iter().zip(&starts))
        .map(|(format, start)| part(&folder, format, *start, start + second))
        .collect();
    let files: Vec<&Path> = files.iter().map(PathBuf::as_path).collect();
    let [left, _] = heard_by_a_listener(&folder, &files);
    let sounds = LOOKAHEAD + MS..LOOKAHEAD + (second * 48_000.0) as usize * FORMATS.len() - MS;
    for from in sounds.step_by(MS) {
        // The tone reaches a peak in any three milliseconds.
        let loudest = left[from..(from + 3 * MS)]
            .iter()
            .fold(0.0_f32, |loud, x| loud.max(x.abs()));
        let is_tone = (0.36..0.44).contains(&loudest);
        assert!(is_tone, "{loudest} at {:.3} s", from as f64 / 48_000.0);
    }
}

/// True if the samples hold nothing but codec noise.
fn is_silent(samples: &[f32]) -> bool {
    samples.iter().all(|sample| sample.abs() < 0.01)
}

#[test]
#[ignore = "slow"]
fn each_part_of_a_tone_can_be_heard_without_the_other() {
    let folder = Studio::new();
    let cut = 308.25 / PITCH_HZ;
    for format in FORMATS.iter().filter(|format| format.2.is_empty()) {
        let files = [
            part(&folder, format, 0.0, cut),
            part(&folder, format, cut, 2.0 * cut),
        ];
        let [first, second] = files.map(|file| Source::open(&file).unwrap());
        let mut encoder = TrackEncoder::new(first, EncoderConfig::default()).unwrap();
        let mut tracks = [vec![], vec![]];
        while let Some(packet) = encoder.next_full_packet().unwrap() {
            tracks[0].push(packet.to_vec());
        }
        encoder.follow(second);
        let mut apart = None;
        while let Some(packet) = encoder.next_packet().unwrap() {
            tracks[1].push(packet.to_vec());
            apart = apart.or(encoder.take_apart().unwrap());
        }
        let apart = apart.unwrap();
        let [mut first, second] = tracks;
        let meet = (cut * 48_000.0) as usize + LOOKAHEAD - first.len() * 960;
        first.extend(apart.ending);
        let second = [&apart.beginning, &second[apart.beginning.len()..]].concat();
        let (first, second) = (decoded(&first), decoded(&second));
        let end = (cut * 48_000.0) as usize + LOOKAHEAD;
        let name = format!("{} {}", format.0, format.1);
        assert!(is_silent(&first[end + MS..]), "{name}: after the first");
        assert!(is_silent(&second[..meet - MS]), "{name}: before the second");
        // The tone lasts to the end of the first part, and starts at the very beginning of the second.
        let loud = |samples: &[f32]| samples.iter().any(|sample| sample.abs() > 0.36);
        assert!(
            loud(&first[end - 2 * MS..end]) && loud(&second[meet..meet + 2 * MS]),
            "{name}"
        );
        let tone = fit(&first, 4_800);
        let sizes = [fit(&first, end - 12_000), tone].map(|[sin, cos]| sin.hypot(cos));
        assert!((sizes[0] - sizes[1]).abs() < 0.01, "{name}: {sizes:?}");
    }
}

#[test]
#[ignore = "slow"]
fn playlist_is_encoded_with_the_packets_that_separate_and_loop_its_tracks() {
    let folder = Studio::new();
    let files = [(0.0, 5.0), (5.0, 9.99)];
    let files = files.map(|(from, until)| part(&folder, &FORMATS[1], from, until));
    for (looped, order) in [
        (false, "track end track apart end"),
        (true, "track end track apart lap end"),
    ] {
        let ids = [TrackId([1; 16]), TrackId([2; 16])];
        let [first, second] = &files;
        let encoder = Encoder::start(ids[0], first.clone().into(), Default::default()).unwrap();
        let mut next = vec![
            if looped {
                Next::Lap(ids[0], first.clone().into())
            } else {
                Next::End
            },
            Next::File(ids[1], second.clone().into()),
        ];
        let (mut tracks, mut kinds) = (vec![], vec![]);
        for encoded in encoder.encoded() {
            kinds.push(match encoded {
                Encoded::Track { id, .. } => {
                    tracks.push(id);
                    "track"
                }
                Encoded::TrackEnd => "end",
                Encoded::Apart(two, apart) => {
                    assert_eq!((&two[..], apart.beginning.len()), (&tracks[..], 8));
                    "apart"
                }
                Encoded::Lap(two, lap) => {
                    assert_eq!(two, [tracks[1], tracks[0]]);
                    assert!(lap.beginning.len() >= LAP_FRAMES as usize && !lap.ending.is_empty());
                    "lap"
                }
                Encoded::Read => {
                    encoder.resume(next.pop().unwrap());
                    continue;
                }
                Encoded::Packet(_) | Encoded::End => continue,
                other => panic!("{other:?}"),
            });
        }
        assert_eq!(kinds.join(" "), order);
    }
}

fn decoded(packets: &[Vec<u8>]) -> Vec<f32> {
    let (mut decoder, mut block) = (Decoder::new().unwrap(), [0.0; FRAME_VALUES]);
    let mut left = Vec::new();
    for packet in packets {
        decoder.decode(packet, &mut block).unwrap();
        left.extend(block.iter().step_by(2));
    }
    left
}

#[test]
#[ignore = "slow"]
fn a_loop_of_any_length_goes_round_without_a_gap() {
    let folder = Studio::new();
    // Each length is about 200 frames, and a whole number of periods so that the tone loops seamlessly.
    for periods in [1_760.0, 1_764.0, 1_771.0] {
        for format in FORMATS.iter().filter(|format| format.2.is_empty()) {
            let file = part(&folder, format, 0.0, periods / PITCH_HZ);
            let open = || Source::open(&file).unwrap();
            let mut encoder = TrackEncoder::new(open(), EncoderConfig::default()).unwrap();
            let mut lap = Vec::new();
            while let Some(packet) = encoder.next_full_packet().unwrap() {
                lap.push(packet.to_vec());
            }
            let joint = encoder.lap(open()).unwrap().beginning;
            let rest = &lap[LAP_FRAMES as usize..];
            let left = decoded(&[&lap, &joint, rest, &joint, rest].concat());
            // Two consecutive samples of a pure tone predict the third.
            let both = 2.0 * (TAU * PITCH_HZ / 48_000.0).cos() as f32;
            let errors = left
                .windows(3)
                .map(|three| (three[0] + three[2] - both * three[1]).abs());
            let errors: Vec<f32> = errors.collect();
            let worst = errors[9_600..]
                .iter()
                .fold(0.0_f32, |worst, error| worst.max(*error));
            // The bound allows for codec noise. A jump would show at its full size.
            assert!(worst < 0.02, "{periods} {} {}: {worst}", format.0, format.1);
            let silent = |from: &usize| {
                left[*from..from + 3 * MS]
                    .iter()
                    .all(|sample| sample.abs() < 0.36)
            };
            let hole = (9_600..left.len() - 3 * MS).step_by(MS).find(silent);
            assert_eq!(hole, None, "{} {}", format.0, format.1);
        }
    }
}
