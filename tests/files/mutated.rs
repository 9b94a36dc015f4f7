//! Damaged files play as far as they go, or are named in an error.
//!
//! They never panic, hang or exhaust the memory. All damage follows from a seed, and a failure names the file and its damage.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;

use lanradio::sources::ffmpeg::{Trust, open_file};
use testkit::{Process, Studio, TIMEOUT};

use crate::decoded::each;
use crate::ffmpeg;
use crate::layer1;
use crate::music::{Dice, STEREO};
use crate::table::TABLE;

/// The most memory that the whole run may add. It allows for a few seconds of samples and the largest tables that a reader accepts.
const MAX_MEMORY_MIB: f64 = 300.0;
const SECONDS: f64 = 0.6;

/// The name and bytes of an intact file of each kind.
fn originals(folder: &Studio) -> Vec<(&'static str, Vec<u8>)> {
    ffmpeg::make_all(&folder.dir, TABLE, SECONDS);
    let mut originals = each(TABLE, |kind| {
        let path = folder.path(kind.name);
        (kind.name, fs::read(&path).unwrap())
    });
    originals.push(("layer1.mp1", layer1::file(60)));
    originals
}

/// Damages `bytes` and describes the damage.
fn damage(bytes: &mut Vec<u8>, dice: &mut Dice) -> String {
    let length = bytes.len();
    let header = length.min(600);
    match dice.below(8) {
        0 => {
            let count = 1 + dice.below(100);
            for _ in 0..count {
                bytes[dice.below(length)] = dice.next() as u8;
            }
            format!("{count} bytes anywhere")
        }
        1 => {
            let count = 1 + dice.below(8);
            for _ in 0..count {
                bytes[dice.below(header)] ^= 1 << dice.below(8);
            }
            format!("{count} bits of the header")
        }
        2 => {
            bytes.truncate(dice.below(length));
            format!("cut to {} of {length}", bytes.len())
        }
        3 => {
            bytes.truncate(dice.below(header));
            format!("cut to {}", bytes.len())
        }
        4 | 5 => {
            const EXTREMES: [u32; 7] = [
                0,
                1,
                0x7FFF_FFFF,
                0x8000_0000,
                u32::MAX,
                0xFFFF,
                0x00FF_FFFF,
            ];
            let (at, value) = (dice.below(header.max(4) - 3), EXTREMES[dice.below(7)]);
            let end = (at + 4).min(length);
            bytes[at..end].copy_from_slice(&value.to_be_bytes()[..end - at]);
            format!("{value:#x} at {at}")
        }
        6 => {
            let (from, count) = (dice.below(length), dice.below(5_000));
            let end = (from + count).min(length);
            bytes.drain(from..end);
            format!("{from}..{end} left out")
        }
        _ => {
            let (from, count) = (dice.below(length), 1 + dice.below(5_000));
            let end = (from + count).min(length);
            let noise: Vec<u8> = (from..end).map(|_| dice.next() as u8).collect();
            bytes[from..end].copy_from_slice(&noise);
            format!("{from}..{end} is noise")
        }
    }
}

/// The outcome of playing a damaged file.
#[derive(Debug, PartialEq)]
enum Fate {
    /// The number of stereo samples decoded, and the error that ended decoding, if any.
    Played(usize, Option<String>),
    Refused(String),
}

/// Plays a file to its end as the program does, with ffmpeg if our decoders refuse it.
fn play(path: &Path) -> Fate {
    let mut source = match open_file(path, Trust::Named) {
        Ok(source) => source,
        Err(error) => return Fate::Refused(error.to_string()),
    };
    let (mut heard, mut samples) = (0, Vec::new());
    loop {
        samples.clear();
        match source.read(&mut samples) {
            Ok(0) => return Fate::Played(heard, None),
            Ok(pairs) => heard += pairs,
            Err(error) => return Fate::Played(heard, Some(error.to_string())),
        }
    }
}

/// Plays the file on its own thread. Returns `Err` for a hang, a panic or a malformed error message.
fn guarded(path: PathBuf) -> Result<Fate, String> {
    let (done, fate) = channel();
    thread::spawn(move || {
        let _ = done.send(play(&path));
    });
    let fate = fate.recv_timeout(TIMEOUT).map_err(|error| match error {
        RecvTimeoutError::Timeout => "hangs".to_owned(),
        RecvTimeoutError::Disconnected => "panicked (see above)".to_owned(),
    })?;
    match &fate {
        Fate::Refused(text) | Fate::Played(_, Some(text)) => {
            // The caller puts the file's name in front.
            let good = text.contains(':') && !text.contains('\n') && text.len() < 300;
            good.then_some(())
                .ok_or(format!("not a line with a remedy: {text:?}"))?;
        }
        Fate::Played(..) => {}
    }
    Ok(fate)
}

/// The peak resident memory of this process in MiB, or 0 if the system does not report it.
fn peak_mib() -> f64 {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    let kib = line.and_then(|line| line.trim().strip_suffix(" kB")?.parse::<f64>().ok());
    kib.unwrap_or(0.0) / 1024.0
}

#[test]
#[ignore = "slow"]
fn damaged_files_are_played_or_named_and_never_panic_or_hang() {
    // The seed is fixed, so that a rare new find does not block an unrelated change. The soak test looks for those.
    let is_chosen = std::env::var_os("LANRADIO_SEED").is_some();
    damage_files(
        200,
        if is_chosen {
            testkit::seed::get()
        } else {
            20_260_101
        },
    );
}

mod soak {
    #[test]
    #[ignore = "run by make soak"]
    fn two_thousand_damaged_files_are_played_or_named() {
        super::damage_files(2_000, testkit::seed::get());
    }
}

fn damage_files(count: usize, seed: u64) {
    let folder = Studio::new();
    let originals = originals(&folder);
    let before_mib = peak_mib();
    let mutants: Vec<usize> = (0..count).collect();
    let fates = each(&mutants, |&number| {
        let (name, whole) = &originals[number % originals.len()];
        let mut dice = Dice((seed ^ (number as u64) << 32) | 1);
        for _ in 0..20 {
            dice.next();
        }
        let mut bytes = whole.clone();
        let how = damage(&mut bytes, &mut dice);
        let path = folder.path(&format!("{number}-{name}"));
        fs::write(&path, bytes).unwrap();
        (path.clone(), how, guarded(path))
    });
    let more_mib = peak_mib() - before_mib;
    let wrong: Vec<String> = fates
        .iter()
        .filter_map(|(path, how, fate)| {
            let why = fate.as_ref().err()?;
            Some(format!("{} ({how}): {why}", path.display()))
        })
        .collect();
    assert!(wrong.is_empty(), "seed {seed}:\n{}", wrong.join("\n"));
    let fates: Vec<(PathBuf, Fate)> = fates.into_iter().map(|f| (f.0, f.2.unwrap())).collect();
    for (path, fate) in &fates {
        println!("{}: {fate:?}", path.file_name().unwrap().display());
    }
    let played = fates
        .iter()
        .filter(|(_, fate)| matches!(fate, Fate::Played(1.., _)))
        .count();
    println!("{played} of {count} were heard, {more_mib:.0} MiB");
    // Most damage leaves something to hear; some leaves nothing.
    assert!(2 * played > count && played < count, "{played} of {count}");
    assert!(more_mib < MAX_MEMORY_MIB, "{more_mib:.0} MiB more");
    assert_binary_names_failures(&folder, &fates);
}

/// In Matroska a packet's duration counts milliseconds, if it is there at all.
#[test]
fn skipped_packets_are_not_reported_as_truncation() {
    let folder = Studio::new();
    let path = folder.path("holes.mkv");
    let options = ["-c:a", "libmp3lame", "-b:a", "128k"];
    ffmpeg::encode(&path, 48_000, STEREO, 3.0, &options).unwrap();
    let mut bytes = fs::read(&path).unwrap();
    // The same bytes begin each frame: MPEG 1, layer 3, 128 kbit/s, 48 kHz.
    let is_frame = |at: &usize| bytes[*at..].starts_with(&[0xFF, 0xFB, 0x94]);
    let frames: Vec<usize> = (0..bytes.len()).filter(is_frame).collect();
    assert!((120..=130).contains(&frames.len()), "{}", frames.len());
    for at in frames.iter().skip(20).step_by(8) {
        bytes[*at..at + 4].fill(0);
    }
    fs::write(&path, &bytes).unwrap();
    let fate = play(&path);
    assert!(
        matches!(fate, Fate::Played(110_000..=140_000, None)),
        "{fate:?}"
    );
}

/// The number of files given to one `send`.
const PLAYLIST: usize = 20;

/// Sends the failing files through the real binary, and checks that each is named on its own line.
fn assert_binary_names_failures(folder: &Studio, fates: &[(PathBuf, Fate)]) {
    let names = |fails: fn(&Fate) -> bool| {
        let failed = fates.iter().filter(|(_, fate)| fails(fate));
        let names = failed.map(|(path, _)| path.file_name().unwrap().to_str().unwrap());
        names.collect::<Vec<_>>()
    };
    let unheard = names(|fate| matches!(fate, Fate::Refused(_) | Fate::Played(0, _)));
    let broken = names(|fate| matches!(fate, Fate::Played(1.., Some(_))));
    println!("{} are not heard, {} in part", unheard.len(), broken.len());
    assert!(unheard.len() >= 8 && broken.len() >= 4);
    let playlists: Vec<&[&str]> = unheard.chunks(PLAYLIST).collect();
    each(&playlists, |names| {
        let (_studio, sender) = send(folder, names);
        assert_named(names, &sender.finish().exits(1).stderr);
    });
    // The errors are reported long before playback ends, so do not wait for the sender to exit.
    let playlists: Vec<&[&str]> = broken.chunks(PLAYLIST).collect();
    each(&playlists, |names| {
        let (_studio, sender) = send(folder, names);
        for name in *names {
            sender.wait_stderr(&naming(name));
        }
        assert_named(names, &sender.stderr());
    });
    // A file that plays in part is not a failure. Use only short files, since a damaged header can claim a long duration.
    let short = names(|fate| matches!(fate, Fate::Played(1..96_000, Some(_))));
    let short = &short[..short.len().min(4)];
    let (_studio, sender) = send(folder, short);
    sender.finish().exits(0);
}

/// Sends files of `folder` in a studio of their own, which must outlive the process.
fn send(folder: &Studio, names: &[&str]) -> (Studio, Process) {
    let studio = Studio::new();
    let mut command = studio.command(["send"]);
    command.args(names).current_dir(&folder.dir);
    (studio, Process::spawn(command))
}

/// The text that names a file in a log line. It includes both separators, because one file's name may be a suffix of another's.
fn naming(name: &str) -> String {
    format!(": {name}: ")
}

fn assert_named(names: &[&str], said: &str) {
    assert!(!said.contains("panicked"), "{said}");
    for name in names {
        let named = said.lines().any(|line| line.contains(&naming(name)));
        assert!(named, "{name} is not named: {said}");
    }
}
