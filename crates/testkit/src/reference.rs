//! Reference sound and packets, made directly with libopus, and assertions that compare against them.
//!
//! Frames go through one decoder in order, with no jitter buffer, clock or concealment.

use std::collections::BTreeSet;
use std::fs;

use opus::{Application, Bitrate, Channels, Decoder, Encoder};

use crate::capture::Frame;
use crate::music::Music;
pub use crate::sound::frames_of;
use crate::wav::Block;
use crate::{cache_folder, measure, seed};

/// The Opus packets that `send` must produce by default from a 16-bit file of `music` (48 kHz, stereo).
///
/// libopus gives the same bytes for the same samples on one machine. Encoding takes seconds and every test is a process of its own, so
/// the result is cached on disk. The key covers the samples, the version of libopus and this source file.
pub fn encode(music: &Music) -> Vec<Vec<u8>> {
    let file = music.wav();
    let mut key = blake3::Hasher::new();
    key.update(include_bytes!("reference.rs"))
        .update(opus::version().as_bytes())
        .update(&file);
    let path = cache_folder().join(format!("{}.packets", key.finalize()));
    let cached = fs::read(&path).ok();
    if let Some(packets) = cached.and_then(|bytes| postcard::from_bytes(&bytes).ok()) {
        return packets;
    }
    let packets = encode_samples(&crate::sound::raw_samples(&file[44..]));
    // Renamed into place, so that a concurrent test never reads half a file.
    let partial = path.with_extension(seed::fresh().to_string());
    fs::write(&partial, postcard::to_vec(&packets).unwrap()).unwrap();
    fs::rename(partial, path).unwrap();
    packets
}

/// Frames of 20 ms at 128 kbit/s without inter-frame prediction, padded with silence for the encoder's look-ahead.
fn encode_samples(stereo: &[i16]) -> Vec<Vec<u8>> {
    let mut encoder = Encoder::new(48_000, Channels::Stereo, Application::Audio).unwrap();
    encoder.set_bitrate(Bitrate::Bits(128_000)).unwrap();
    encoder.set_complexity(6).unwrap();
    encoder.set_prediction_disabled(true).unwrap();
    let mut samples: Vec<f32> = stereo.iter().map(|s| f32::from(*s) / 32_768.0).collect();
    samples.resize(frames_of(stereo.len() / 2) * 1920, 0.0);
    let encode = |frame: &[f32; 1920]| encoder.encode_vec_float(frame, 1_275).unwrap();
    samples.as_chunks::<1920>().0.iter().map(encode).collect()
}

/// Decodes `frames` in the given order.
pub fn decode(frames: &[Frame]) -> Vec<Block> {
    decode_payloads(frames.iter().map(|frame| &frame.opus))
}

/// Like [`decode`], for bare Opus packets.
pub fn decode_payloads<'a>(payloads: impl Iterator<Item = &'a Vec<u8>>) -> Vec<Block> {
    let mut decoder = Decoder::new(48_000, Channels::Stereo).unwrap();
    let mut blocks = Vec::new();
    for payload in payloads {
        let mut samples = [0.0_f32; 1920];
        let decoded = decoder.decode_float(payload, &mut samples, false).unwrap();
        assert_eq!(decoded, 960, "each packet holds 20 ms");
        blocks.push(samples.map(to_integer));
    }
    blocks
}

/// Converts a sample as the `file:` output must: times 32768, rounded to even, clamped.
fn to_integer(sample: f32) -> i16 {
    (sample * 32_768.0)
        .round_ties_even()
        .clamp(-32_768.0, 32_767.0) as i16
}

/// Each frame's offset from the first, by sequence number. The numbers may wrap, and the frames may be out of order.
pub fn offsets(frames: &[Frame]) -> Vec<i64> {
    let mut newest = 0_i64;
    let mut offsets = Vec::with_capacity(frames.len());
    for frame in frames {
        let first = frames[0].seq;
        let expected = first.wrapping_add(newest as u16);
        let step = i64::from(frame.seq.wrapping_sub(expected) as i16);
        let offset = newest + step;
        newest = newest.max(offset);
        offsets.push(offset);
    }
    offsets
}

/// Each frame's deviation in ms from its time on the 20 ms grid. The grid's phase is the median over all arrivals.
pub fn deviations_ms(frames: &[Frame]) -> Vec<f64> {
    let offsets = offsets(frames);
    let first = frames[0].at_ns;
    let late =
        |(frame, offset): (&Frame, &i64)| (frame.at_ns - first - offset * 20_000_000) as f64 / 1e6;
    let raw: Vec<_> = frames.iter().zip(&offsets).map(late).collect();
    let phase = measure::percentile(&raw, 50.0);
    raw.iter().map(|value| value - phase).collect()
}

/// Like [`assert_one_timeline`], and one leader must have sent all frames.
pub fn assert_one_run(frames: &[Frame]) {
    assert_one_timeline(frames);
    assert_eq!(terms(frames).len(), 1, "one term: {:?}", terms(frames));
}

/// The terms of these frames in order of arrival, each with the position of its first frame.
pub fn terms(frames: &[Frame]) -> Vec<(usize, (u32, u32))> {
    let mut terms: Vec<(usize, (u32, u32))> = Vec::new();
    for (index, frame) in frames.iter().enumerate() {
        let term = (frame.term_counter, frame.leader);
        if terms.last().is_none_or(|(_, last)| *last != term) {
            terms.push((index, term));
        }
    }
    terms
}

/// Panics unless `frames` are consecutive frames of one run, with none missing or duplicated. Only the first may have the marker, the
/// timestamp must advance by 960, and all must have the same source.
pub fn assert_one_timeline(frames: &[Frame]) {
    let first = frames.first().expect("some frames");
    assert!(first.marker, "the first frame of a run carries the marker");
    for (index, pair) in frames.windows(2).enumerate() {
        let (before, after) = (&pair[0], &pair[1]);
        assert_eq!(
            after.seq,
            before.seq.wrapping_add(1),
            "sequence at frame {}",
            index + 1
        );
        assert_eq!(
            after.ts,
            before.ts.wrapping_add(960),
            "timestamp at frame {}",
            index + 1
        );
        assert!(
            !after.marker,
            "a marker in the middle of a run, frame {}",
            index + 1
        );
        assert_eq!(after.ssrc, first.ssrc, "source at frame {}", index + 1);
    }
}

/// Panics unless bits 16 and up of the index in each header agree with a count from `first`.
pub fn assert_high_bits(frames: &[Frame], first: u64) {
    for (index, offset) in offsets(frames).into_iter().enumerate() {
        let n = first.checked_add_signed(offset).unwrap();
        assert_eq!(
            u64::from(frames[index].n_high),
            n >> 16,
            "high bits of frame {n}"
        );
    }
}

/// Panics unless `heard` equals `expected`. The message lists the blocks that differ.
pub fn assert_same(heard: &[Block], expected: &[Block], whose: &str) {
    let wrong = different(heard, expected);
    assert!(
        wrong.is_empty() && heard.len() == expected.len(),
        "{whose}: {} blocks heard, {} expected, {} differ: {:?}",
        heard.len(),
        expected.len(),
        wrong.len(),
        &wrong[..wrong.len().min(20)]
    );
}

/// The indices of the blocks that differ, up to the end of the shorter sound.
pub fn different(heard: &[Block], expected: &[Block]) -> Vec<usize> {
    let pairs = heard.iter().zip(expected).enumerate();
    pairs
        .filter(|(_, (heard, expected))| heard != expected)
        .map(|(index, _)| index)
        .collect()
}

/// Panics unless `heard` equals `expected` outside the holes and the three frames after each. Returns how many blocks in the holes differ,
/// which all of them should.
pub fn assert_same_around_holes(
    heard: &[Block],
    expected: &[Block],
    holes: &BTreeSet<usize>,
    whose: &str,
) -> usize {
    assert_eq!(heard.len(), expected.len(), "{whose}: blocks");
    let excused =
        |index: usize| (index.saturating_sub(3)..=index).any(|hole| holes.contains(&hole));
    let wrong = different(heard, expected);
    let strays: Vec<_> = wrong.iter().filter(|index| !excused(**index)).collect();
    assert!(
        strays.is_empty(),
        "{whose}: blocks {strays:?} differ, the holes are {holes:?}"
    );
    wrong.iter().filter(|index| holes.contains(index)).count()
}
