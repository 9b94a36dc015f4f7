//! Irregular files that people really have: joined, cut, recorded, or tagged by old programs.
//!
//! They play in full, as in ffmpeg, and are not reported as damaged.

use std::fs;
use std::path::Path;

use lanradio::media::source::Source;
use testkit::Studio;

use crate::decoded::drained;
use crate::ffmpeg::{self, try_run};
use crate::measure;
use crate::music::{Layout, MONO, STEREO};

/// The allowed difference from ffmpeg's length, in samples at 48 kHz: 40 ms.
const TOLERANCE: i64 = 1_920;

/// ffmpeg's stereo decode of a file at 48 kHz.
fn reference(path: &Path, layout: Layout) -> [Vec<f32>; 2] {
    let path = path.to_str().unwrap();
    // ffmpeg's default upmix from mono is quieter than ours.
    let sides = if layout == MONO { "c1=c0" } else { "c1=c1" };
    let filter = format!("pan=stereo|c0=c0|{sides},aresample=48000:filter_size=128:cutoff=0.98");
    let arguments = [
        "-i", path, "-map", "0:a:0", "-af", &filter, "-f", "f32le", "-",
    ];
    let bytes = try_run(&arguments).unwrap();
    let values = bytes.as_chunks::<4>().0.iter();
    let values = values.map(|bytes| f32::from_le_bytes(*bytes));
    measure::sides(&values.collect::<Vec<f32>>())
}

/// Decodes a file, and asserts that it ends without an error and never exceeds full scale.
pub(crate) fn heard(path: &Path) -> [Vec<f32>; 2] {
    let source = Source::open(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let (values, failure) = drained(source);
    assert!(failure.is_none(), "{}: {failure:?}", path.display());
    assert!(values.iter().all(|value| value.abs() <= 1.0));
    measure::sides(&values)
}

/// Asserts that the decoded length matches both ffmpeg's and `seconds`.
fn assert_whole(path: &Path, seconds: f64) {
    let (heard, reference) = (heard(path), reference(path, STEREO));
    let (heard, reference) = (heard[0].len() as i64, reference[0].len() as i64);
    let name = path.display();
    assert!(
        (heard - reference).abs() <= TOLERANCE,
        "{name}: {heard} samples, by ffmpeg {reference}"
    );
    let expected = (seconds * 48_000.0) as i64;
    assert!(
        (heard - expected).abs() <= 2 * TOLERANCE,
        "{name}: {heard} samples of {expected}"
    );
}

pub(crate) fn encoded(
    folder: &Studio,
    name: &str,
    rate_hz: u32,
    layout: Layout,
    options: &str,
) -> Vec<u8> {
    let path = folder.path(name);
    let options: Vec<&str> = options.split(' ').collect();
    ffmpeg::encode(&path, rate_hz, layout, 2.0, &options).unwrap();
    fs::read(&path).unwrap()
}

#[test]
#[ignore = "slow"]
fn joined_mp3s_are_heard_to_the_end_of_the_last_one() {
    let folder = Studio::new();
    let plain = "-b:a 128k";
    let stereo = encoded(&folder, "stereo.mp3", 44_100, STEREO, plain);
    let mono = encoded(&folder, "mono.mp3", 44_100, MONO, "-b:a 64k");
    let slow = encoded(&folder, "slow.mp3", 22_050, MONO, "-b:a 48k");
    let bare = encoded(
        &folder,
        "bare.mp3",
        44_100,
        STEREO,
        "-b:a 128k -write_xing 0 -id3v2_version 0",
    );
    // An ID3v1 tag, as old programs leave between two songs.
    let tag = [b"TAG".to_vec(), vec![b'x'; 125]].concat();
    let beep = folder.path("beep.mp3");
    fs::write(&beep, [&bare[..417 + 2 * 418], &tag].concat()).unwrap();
    assert_whole(&beep, 0.078);
    fs::write(folder.path("single.mp3"), &bare).unwrap();
    let two = [&stereo[..], &tag, &bare].concat();
    fs::write(folder.path("two.mp3"), two).unwrap();
    for (name, parts) in [
        ("same.mp3", [&stereo, &stereo, &stereo]),
        ("jingle.mp3", [&mono, &stereo, &mono]),
        ("rates.mp3", [&slow, &stereo, &slow]),
        ("bare.mp3", [&bare, &bare, &bare]),
        (
            "tagged.mp3",
            [&stereo, &[tag, mono.clone()].concat(), &stereo],
        ),
    ] {
        let path = folder.path(name);
        fs::write(&path, parts.map(|part| &part[..]).concat()).unwrap();
        let lengths = heard(&path)[0].len() as i64 - 3 * 96_000;
        // Each joint adds a silent frame, priming and padding. At 22 kHz these last 150 ms.
        assert!(
            (0..=3 * 7_200).contains(&lengths),
            "{name}: {lengths} samples more"
        );
    }
    assert_whole(&folder.path("same.mp3"), 6.1);
    assert_whole(&folder.path("bare.mp3"), 6.1);
    // A part that is followed by a tag has its padding trimmed, as it does when played alone.
    let samples = |name: &str| heard(&folder.path(name))[0].len();
    let alone = samples("stereo.mp3") + samples("single.mp3");
    assert!(samples("two.mp3").abs_diff(alone) <= 2);
}

/// Radio recorders leave a tag with artwork between two songs, and the sample rate may change after it.
#[test]
#[ignore = "slow"]
fn joined_aac_is_heard_to_the_end_of_the_last_one() {
    let folder = Studio::new();
    let first = encoded(&folder, "first.aac", 44_100, STEREO, "-c:a aac");
    let second = encoded(&folder, "second.aac", 22_050, MONO, "-c:a aac");
    let mut dice = crate::music::Dice(7);
    let picture: Vec<u8> = (0..30_000).map(|_| dice.next() as u8).collect();
    let size = [picture.len() >> 14, picture.len() >> 7, picture.len()].map(|bits| bits as u8);
    let tag = [
        b"ID3\x03\0\0\0",
        &size.map(|bits| bits & 0x7F)[..],
        &picture,
    ]
    .concat();
    let path = folder.path("joined.aac");
    let parts = [&first[..], &tag, &second, &picture, &first];
    fs::write(&path, parts.concat()).unwrap();
    let alone = [&first, &second, &first].map(|part| {
        let path = folder.path("alone.aac");
        fs::write(&path, part).unwrap();
        heard(&path)[0].len() as i64
    });
    let more = heard(&path)[0].len() as i64 - alone.iter().sum::<i64>();
    assert!(more.abs() <= TOLERANCE, "{more} samples more");
}

/// The first frame holds the frame count, which programs that join or cut files do not update.
#[test]
#[ignore = "slow"]
fn wrong_frame_count_in_an_mp3_header_is_ignored() {
    let folder = Studio::new();
    let mut bytes = encoded(
        &folder,
        "plain.mp3",
        44_100,
        STEREO,
        "-b:a 128k -id3v2_version 0",
    );
    let mark = bytes.windows(4).position(|word| word == b"Info").unwrap();
    for frames in [20u32, 1_000] {
        bytes[mark + 8..mark + 12].copy_from_slice(&frames.to_be_bytes());
        let path = folder.path(&format!("{frames}.mp3"));
        fs::write(&path, &bytes).unwrap();
        assert_whole(&path, 2.0);
    }
}

/// Programs that write to a pipe do not know the sizes, and a killed recorder never writes them.
#[test]
#[ignore = "slow"]
fn wav_and_aiff_with_wrong_sizes_are_heard_whole() {
    let folder = Studio::new();
    let wav = encoded(
        &folder,
        "plain.wav",
        48_000,
        STEREO,
        "-c:a pcm_s16le -bitexact",
    );
    let data = wav.windows(4).position(|word| word == b"data").unwrap();
    let sound = (wav.len() - data - 8) as u32;
    let with = |whole: u32, sound: u32| {
        let mut bytes = wav.clone();
        bytes[4..8].copy_from_slice(&whole.to_le_bytes());
        bytes[data + 4..data + 8].copy_from_slice(&sound.to_le_bytes());
        bytes
    };
    // The recorder reserved a chunk for the sizes, but was killed before writing them.
    let mut killed = with(0, 0);
    killed.splice(
        12..12,
        [b"JUNK\x04\x10\0\0".to_vec(), vec![0; 4_100]].concat(),
    );
    let mut files = vec![
        ("pipe-0.wav", with(0, 0)),
        ("pipe-7fffffff.wav", with(0x7FFF_FFFF, 0x7FFF_FFFF)),
        ("pipe-ffffffff.wav", with(u32::MAX, u32::MAX)),
        ("sox.wav", with(0x7FFF_F024, 0x7FFF_F000)),
        ("whole-8-short.wav", with(sound + 28, sound)),
        ("whole-of-1.wav", with(1, sound)),
        ("counts-its-header.wav", with(sound + 36, sound + 44)),
        ("killed.wav", killed),
    ];
    let aiff = encoded(
        &folder,
        "plain.aiff",
        48_000,
        STEREO,
        "-c:a pcm_s16be -bitexact",
    );
    let mark = aiff.windows(4).position(|word| word == b"SSND").unwrap();
    for (name, whole, sound) in [
        (
            "short.aiff",
            aiff.len() as u32 - 40,
            aiff.len() as u32 - mark as u32 - 8,
        ),
        ("pipe-0.aiff", 0, 0),
        ("pipe-7fffffff.aiff", 0x7FFF_FFFF, 0x7FFF_FFF0),
        ("sox.aiff", 0x7F00_0050, 0x7F00_0008),
    ] {
        let mut bytes = aiff.clone();
        bytes[4..8].copy_from_slice(&whole.to_be_bytes());
        bytes[mark + 4..mark + 8].copy_from_slice(&sound.to_be_bytes());
        files.push((name, bytes));
    }
    for (name, bytes) in files {
        let path = folder.path(name);
        fs::write(&path, bytes).unwrap();
        let samples = heard(&path)[0].len();
        assert!((96_000..=96_011).contains(&samples), "{name}: {samples}");
        let pipe = Source::from_reader(Box::new(fs::File::open(&path).unwrap()), "stdin");
        let (piped, failure) = drained(pipe.unwrap());
        assert!(
            failure.is_none() && piped.len() == 2 * samples,
            "{name} from a pipe: {failure:?}"
        );
    }
}

/// Such files come from a killed recorder, a pipe or an interrupted download.
#[test]
fn caf_without_a_length_and_without_its_end_is_heard() {
    let folder = Studio::new();
    let plain = encoded(&folder, "plain.caf", 48_000, STEREO, "-c:a pcm_s24le");
    let expected = heard(&folder.path("plain.caf"));
    let data = plain.windows(4).position(|word| word == b"data").unwrap();
    let mut endless = plain.clone();
    endless[data + 4..data + 12].fill(0xFF);
    let path = folder.path("endless.caf");
    fs::write(&path, &endless).unwrap();
    assert!(heard(&path) == expected);
    // Half a second, at six bytes per stereo sample.
    fs::write(&path, &endless[..data + 16 + 24_000 * 6]).unwrap();
    assert_eq!(heard(&path)[0], expected[0][..24_000]);
    fs::write(&path, &plain[..data + 16 + 24_000 * 6]).unwrap();
    let (values, failure) = drained(Source::open(&path).unwrap());
    assert_eq!(values.len(), 48_000);
    assert!(failure.is_some(), "it promised more");
}

/// When a recorder or its computer dies, the file ends with an incomplete fragment.
#[test]
#[ignore = "slow"]
fn film_in_fragments_is_heard_to_where_it_was_cut_off() {
    let folder = Studio::new();
    let options = "-c:a aac -movflags frag_keyframe+empty_moov -frag_duration 1000000";
    let whole = encoded(&folder, "whole.mp4", 48_000, STEREO, options);
    let path = folder.path("cut.mp4");
    fs::write(&path, &whole[..whole.len() * 4 / 5]).unwrap();
    let (heard, reference) = (heard(&path), reference(&path, STEREO));
    let (heard, reference) = (heard[0].len(), reference[0].len());
    assert!(
        heard.abs_diff(reference) <= TOLERANCE as usize,
        "{heard} samples, by ffmpeg {reference}"
    );
}

#[test]
#[ignore = "slow"]
fn trailing_data_is_not_reported_as_damage() {
    let folder = Studio::new();
    let song = encoded(&folder, "plain.webm", 48_000, STEREO, "-c:a libopus");
    let path = folder.path("longer.webm");
    fs::write(&path, [song, vec![0; 3_000]].concat()).unwrap();
    assert!(heard(&path) == heard(&folder.path("plain.webm")));
    // A box of size zero extends to the end of the file.
    let options = "-c:a aac -movflags +faststart";
    let mut song = encoded(&folder, "plain.m4a", 48_000, STEREO, options);
    let data = song.windows(4).position(|word| word == b"mdat").unwrap();
    song[data - 4..data].fill(0);
    let path = folder.path("endless.m4a");
    fs::write(&path, song).unwrap();
    assert!(heard(&path) == heard(&folder.path("plain.m4a")));
}

/// When ffmpeg copies an excerpt, it keeps the header of the whole song.
#[test]
#[ignore = "slow"]
fn excerpt_is_not_reported_as_truncated() {
    let folder = Studio::new();
    for (name, options) in [
        ("whole.flac", "-sample_fmt s16"),
        ("whole.webm", "-c:a libopus"),
        ("whole.mka", "-c:a libvorbis"),
    ] {
        encoded(&folder, name, 48_000, STEREO, options);
        let (whole, piece) = (folder.path(name), folder.path(&format!("piece-{name}")));
        let (whole, piece) = (whole.to_str().unwrap(), piece.to_str().unwrap());
        let copy = ["-i", whole, "-c", "copy", "-copyts", "-ss", "1", piece];
        try_run(&copy).unwrap();
        assert_whole(Path::new(piece), 1.0);
        let known = Source::open(Path::new(piece)).unwrap().known_samples();
        assert!(known.is_some(), "{name}");
    }
}

/// The first part's header gives a sample count, but the samples of the second part last longer.
#[test]
fn rate_change_in_a_pipe_is_not_reported_as_truncation() {
    let folder = Studio::new();
    let fast = encoded(&folder, "fast.mp3", 48_000, MONO, "-b:a 64k");
    let slow = encoded(&folder, "slow.mp3", 8_000, MONO, "-b:a 16k");
    let pipe = std::io::Cursor::new([fast, slow].concat());
    let (values, failure) = drained(Source::from_reader(Box::new(pipe), "stdin").unwrap());
    assert!(failure.is_none(), "{failure:?}");
    assert!(values.len() > 4 * 96_000);
}

#[test]
fn flac_with_tags_after_it_and_with_an_old_header_is_heard_to_its_last_sample() {
    let folder = Studio::new();
    let plain = encoded(&folder, "plain.flac", 48_000, STEREO, "-sample_fmt s16");
    let expected = heard(&folder.path("plain.flac"));
    assert_eq!(expected[0].len(), 96_000);
    let tag = [b"TAG".to_vec(), vec![0; 125]].concat();
    let mut old = plain.clone();
    old[8..10].fill(0);
    // The tag is longer than any frame, as it would be with artwork.
    let ape = [b"APETAGEX\xD0\x07\0\0".to_vec(), vec![7; 100_000]].concat();
    for (name, bytes) in [
        ("tagged.flac", [&plain[..], &tag].concat()),
        ("tagged-twice.flac", [&plain[..], &ape, &tag].concat()),
        ("zeros.flac", [&plain[..], &[0; 5_000]].concat()),
        ("old.flac", old),
    ] {
        let path = folder.path(name);
        fs::write(&path, bytes).unwrap();
        assert!(heard(&path) == expected, "{name}");
    }
}

/// The damaged frame is dropped, not replaced by noise or a gap.
#[test]
fn damaged_frame_of_a_flac_is_silent() {
    let folder = Studio::new();
    let mut bytes = encoded(&folder, "plain.flac", 48_000, STEREO, "-sample_fmt s16");
    let whole = heard(&folder.path("plain.flac"));
    let middle = bytes.len() / 2;
    bytes[middle..middle + 40].fill(0x5A);
    let path = folder.path("damaged.flac");
    fs::write(&path, bytes).unwrap();
    let (values, failure) = drained(Source::open(&path).unwrap());
    assert!(failure.is_none(), "{failure:?}");
    let left = &measure::sides(&values)[0];
    let missing = whole[0].len() - left.len();
    assert!(
        (1..=2 * 4_608).contains(&missing),
        "{missing} samples are missing"
    );
    assert!(
        whole[0].starts_with(&left[..30_000]) && whole[0].ends_with(&left[left.len() - 30_000..])
    );
}

/// A download that was allocated in advance has zeros where its pieces are missing. The readers pass over those without an error.
#[test]
#[ignore = "slow"]
fn file_with_a_large_hole_is_reported_as_damaged() {
    let folder = Studio::new();
    for name in ["song.mp3", "song.flac"] {
        let path = folder.path(name);
        ffmpeg::encode(&path, 48_000, STEREO, 8.0, &[]).unwrap();
        let whole = fs::read(&path).unwrap();
        for (from, to) in [(2, 10), (2, 7)] {
            let mut bytes = whole.clone();
            bytes[whole.len() * from / 10..whole.len() * to / 10].fill(0);
            fs::write(&path, bytes).unwrap();
            let (values, failure) = drained(Source::open(&path).unwrap());
            let played = values.len() as f64 / 96_000.0;
            let text = failure.map(|error| error.to_string()).unwrap_or_default();
            let expected = format!("has only {played:.1} s of the 8.0 s");
            assert!(text.starts_with(&expected), "{name}, {to}: {text}");
        }
    }
}

/// A damaged frame also says where the next frame's data begin.
#[test]
fn damaged_mp3_frame_causes_no_noise() {
    let folder = Studio::new();
    let options = "-b:a 128k -write_xing 0 -id3v2_version 0";
    let plain = encoded(&folder, "plain.mp3", 48_000, STEREO, options);
    let [whole, _] = heard(&folder.path("plain.mp3"));
    // At this rate each frame has 384 bytes and 1,152 samples.
    for frame in 20..30 {
        let mut bytes = plain.clone();
        // Set the window switching flag together with the normal block type, which is a contradiction.
        let side = &mut bytes[384 * frame + 4..];
        side[6] = side[6] & !0x07 | 0x04;
        let path = folder.path("damaged.mp3");
        fs::write(&path, bytes).unwrap();
        let (values, failure) = drained(Source::open(&path).unwrap());
        assert!(failure.is_none(), "{failure:?}");
        let [left, _] = measure::sides(&values);
        assert_eq!(whole.len() - left.len(), 1_152, "{frame}");
        let loudest = |part: &[f32]| part.iter().fold(0.0_f32, |loud, x| loud.max(x.abs()));
        let around = 1_152 * (frame - 2)..1_152 * (frame + 4);
        let (damaged, usual) = (loudest(&left[around.clone()]), loudest(&whole[around]));
        assert!(damaged < 1.3 * usual, "{frame}: {damaged}, and was {usual}");
    }
}

/// The timestamps are those of a station that has been up for an hour, or for a week.
#[test]
#[ignore = "slow"]
fn ogg_from_a_radio_is_as_long_as_what_was_recorded() {
    let folder = Studio::new();
    for (name, options) in [
        ("week.ogg", "-c:a libvorbis -q:a 4 -output_ts_offset 604800"),
        ("hour.opus", "-c:a libopus -output_ts_offset 3600"),
    ] {
        encoded(&folder, name, 48_000, STEREO, options);
        let path = folder.path(name);
        assert_whole(&path, 2.0);
        let known = Source::open(&path).unwrap().known_samples().unwrap();
        assert!(
            known.abs_diff(96_000) <= TOLERANCE as u64,
            "{name}: {known}"
        );
    }
}

/// No available encoder writes these frames. In one file left and right switch block length at different times, as recorders do. The other
/// has mixed blocks, which are both long and short. Decoding errors in such frames are loud.
#[test]
fn recorders_stereo_and_mixed_blocks_are_heard_as_ffmpeg_hears_them() {
    for (name, layout) in [("block-lengths.mp3", STEREO), ("mixed-blocks.mp3", MONO)] {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/files/recorded");
        let path = folder.join(name);
        let (heard, reference) = (heard(&path), reference(&path, layout));
        assert_eq!(heard[0].len(), reference[0].len(), "{name}");
        let (snr_db, _) = measure::snr_db(&reference, &heard, 0);
        assert!(snr_db > 30.0, "{name}: {snr_db:.1} dB");
    }
}

/// One audiobook shop's AAC wrongly sets the flag that says it depends on a core coder.
#[test]
fn aac_with_a_spurious_core_coder_flag_plays() {
    let folder = Studio::new();
    let mut bytes = encoded(&folder, "plain.m4a", 44_100, STEREO, "-c:a aac");
    let plain = heard(&folder.path("plain.m4a"));
    let config = [0x05, 0x80, 0x80, 0x80, 0x05, 0x12, 0x10];
    let at = bytes.windows(7).position(|bytes| bytes == config).unwrap();
    bytes[at + 6] = 0x12;
    let path = folder.path("shop.m4a");
    fs::write(&path, bytes).unwrap();
    assert!(heard(&path) == plain);
}

/// A float WAV may hold anything.
#[test]
fn nothing_is_louder_than_full_scale() {
    let folder = Studio::new();
    let mut dice = crate::music::Dice(7);
    let loud: Vec<f32> = (0..48_000)
        .map(|_| match dice.below(4_000) {
            0 => f32::NAN,
            1 => f32::INFINITY,
            2 => f32::MIN,
            3..1_000 => 5.0,
            _ => 0.25,
        })
        .collect();
    for rate_hz in [48_000, 44_100] {
        let path = folder.path(&format!("{rate_hz}.wav"));
        let bytes = crate::music::wav(rate_hz, STEREO, &[loud.clone(), loud.clone()]);
        fs::write(&path, bytes).unwrap();
        let left = &heard(&path)[0];
        assert!(left.iter().filter(|value| **value > 0.2).count() > 30_000);
    }
}
