//! Reader for the `--live` pipe: a self-describing format, or raw PCM as librespot and shairport-sync write it.

use std::fs::File;
use std::io::{self, Cursor, Read};
use std::path::Path;

use super::{Captured, Teller};
use crate::sources::live::format_guard::FormatGuard;
use crate::sources::live::sample_format::SampleFormat;
use lanradio_media::SAMPLE_RATE;
use lanradio_media::source::Source;
use lanradio_sys::system::files;

/// Enough for every magic number and frame header.
const HEAD_BYTES: usize = 8;

/// Whether there is something to read from; nothing is opened, which would wait for a writer.
pub(super) fn check(path: &Path) -> Result<(), String> {
    match path.metadata() {
        _ if path == Path::new("-") => Ok(()),
        Ok(found) if !found.is_file() && !found.is_dir() => Ok(()),
        _ => Err(format!(
            "--live: {} is not a pipe; use PROGRAM | lanradio send --live -, or create a named pipe with mkfifo",
            path.display()
        )),
    }
}

/// Whether another writer may come. To what a shell makes of `<(program)`, none does.
pub(super) fn is_named(path: &Path) -> bool {
    !["-", "/dev/stdin", "/dev/fd", "/proc"]
        .iter()
        .any(|own| path.starts_with(own))
}

/// Reads standard input to its end, or a named pipe for one writer after the other.
pub(super) fn read(path: &Path, rate: u32, format: SampleFormat, to: &Teller) {
    loop {
        let pipe = match if path != Path::new("-") {
            File::open(path)
        } else {
            files::file_of(io::stdin())
        } {
            Ok(pipe) => pipe,
            Err(error) => {
                to.tell(Captured::Failed(format!(
                    "--live: cannot open {}: {error}",
                    path.display()
                )));
                return;
            }
        };
        let said = decode(pipe, rate, format, to).map_or_else(
            |error| Captured::Failed(format!("--live: {error}")),
            |()| Captured::Closed,
        );
        if !to.tell(said) || !is_named(path) {
            return;
        }
        lanradio_sys::thread::rest(lanradio_wire::FRAME);
    }
}

fn decode(
    mut pipe: impl Read + Send + Sync + 'static,
    rate: u32,
    format: SampleFormat,
    to: &Teller,
) -> io::Result<()> {
    let mut head = Vec::new();
    if (&mut pipe).take(HEAD_BYTES as u64).read_to_end(&mut head)? == 0 {
        return Ok(());
    }
    let has_header = is_header(&head) || has_frames(&mut head, &mut pipe)?;
    let whole = Cursor::new(head).chain(pipe);
    if !has_header {
        return read_guarded(whole, rate, format, to);
    }
    let mut source = Source::from_reader(Box::new(whole), "stdin").map_err(io::Error::other)?;
    let (mut is_heard, mut samples) = (to.tell(Captured::Opened(SAMPLE_RATE)), Vec::new());
    while is_heard && source.read(&mut samples).map_err(io::Error::other)? > 0 {
        is_heard = to.samples(std::mem::take(&mut samples));
    }
    Ok(())
}

/// Whether these first bytes name a format. Taken for samples, that would be loud noise.
fn is_header(head: &[u8]) -> bool {
    const MAGIC: [&[u8]; 9] = [
        b"RIFF",
        b"RF64",
        b"FORM",
        b"caff",
        b".snd",
        b"OggS",
        b"fLaC",
        b"ID3",
        b"\x1A\x45\xDF\xA3",
    ];
    MAGIC.iter().any(|magic| head.starts_with(magic)) || head.ends_with(b"ftyp")
}

/// Whether the stream is MP3 or ADTS. Appends what it has to read to `head`.
///
/// Some ordinary sample values look like a sync word, so a second header of the same stream must follow the first frame.
fn has_frames(head: &mut Vec<u8>, pipe: impl Read) -> io::Result<bool> {
    let Some(length) = frame_bytes(head) else {
        return Ok(false);
    };
    let missing = (length + HEAD_BYTES).saturating_sub(head.len());
    pipe.take(missing as u64).read_to_end(head)?;
    let second = head.get(length..).unwrap_or_default();
    Ok(frame_bytes(second).is_some() && second[1] == head[1])
}

/// The length of the MP3 or ADTS frame that starts with these bytes. MP1 and MP2 are left out: near silence has their sync words.
fn frame_bytes(header: &[u8]) -> Option<usize> {
    const MPEG_1_KBPS: [usize; 14] = [
        32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320,
    ];
    const MPEG_2_KBPS: [usize; 14] = [8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160];
    let &[0xFF, kind, a, b, c, d, ..] = header else {
        return None;
    };
    let [a, b, c, d] = [a, b, c, d].map(usize::from);
    let (kbps, samples, rate_divisor) = match kind & 0xFE {
        0xF0 | 0xF8 => {
            let (rate_index, length) = (a >> 2 & 0x0F, (b & 3) << 11 | c << 3 | d >> 5);
            return (rate_index < 13 && length >= HEAD_BYTES).then_some(length);
        }
        0xFA => (MPEG_1_KBPS, 1_152, 1),
        0xF2 => (MPEG_2_KBPS, 576, 2),
        0xE2 => (MPEG_2_KBPS, 576, 4),
        _ => return None,
    };
    let rate = [44_100, 48_000, 32_000].get(a >> 2 & 3)? / rate_divisor;
    let padding = a >> 1 & 1;
    Some(samples / 8 * 1_000 * kbps.get((a >> 4).checked_sub(1)?)? / rate + padding)
}

/// Reads one writer's raw PCM to its end, and mutes what is not in the stated `format`.
fn read_guarded(pipe: impl Read, rate: u32, format: SampleFormat, to: &Teller) -> io::Result<()> {
    let mut guard = FormatGuard::new(format);
    let forward = |samples: Vec<f32>, guard: &mut FormatGuard| {
        guard
            .poll_notice()
            .is_none_or(|notice| to.tell(Captured::Format(notice)))
            && (samples.is_empty() || to.samples(samples))
    };
    if read_pieces(pipe, rate, to, |bytes| {
        forward(guard.handle_bytes(bytes), &mut guard)
    })? {
        forward(guard.handle_end(), &mut guard);
    }
    Ok(())
}

/// Reads stereo that is known to be s16le to its end; `false` if the receiver left before that.
pub(super) fn read_bare(pipe: impl Read, rate: u32, to: &Teller) -> io::Result<bool> {
    let mut held = Vec::new();
    read_pieces(pipe, rate, to, |bytes| {
        held.extend_from_slice(bytes);
        let whole = held.len() - held.len() % SampleFormat::S16.pair_bytes();
        let samples = SampleFormat::S16.decode(&held[..whole]).collect();
        held.drain(..whole);
        to.samples(samples)
    })
}

/// Reports the `rate` when the first bytes arrive, and passes every piece to `take`; `false` if the receiver left before the end.
fn read_pieces(
    mut pipe: impl Read,
    rate: u32,
    to: &Teller,
    mut take: impl FnMut(&[u8]) -> bool,
) -> io::Result<bool> {
    let (mut bytes, mut opened) = ([0; 4_096], Some(Captured::Opened(rate)));
    loop {
        let count = match pipe.read(&mut bytes) {
            Ok(0) => return Ok(true),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            read => read?,
        };
        if !opened.take().is_none_or(|opened| to.tell(opened)) || !take(&bytes[..count]) {
            return Ok(false);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_are_told_from_quiet_samples() {
        for head in [b"\0\0\0\x1Cftyp", b"ID3\x04\0\0\0\0"] {
            assert!(is_header(head), "{head:?}");
        }
        for sample in -1_000..1_000_i16 {
            assert!(!is_header(&sample.to_le_bytes().repeat(4)), "{sample}");
        }
    }

    fn is_compressed(stream: &[u8]) -> bool {
        let (head, rest) = stream.split_at(HEAD_BYTES);
        has_frames(&mut head.to_vec(), rest).unwrap()
    }

    #[test]
    fn mp3_and_adts_are_recognised_by_their_second_frame() {
        let frames: [(&[u8], usize); 5] = [
            (b"\xFF\xFB\x90\x64", 417),
            (b"\xFF\xFA\x92\x64", 418),
            (b"\xFF\xF3\x84\xC4", 192),
            (b"\xFF\xE3\x18\xC4", 72),
            (b"\xFF\xF1\x50\x80\x2E\x7F", 371),
        ];
        for (header, length) in frames {
            let mut frame = header.to_vec();
            frame.resize(length, 0);
            assert!(is_compressed(&frame.repeat(2)), "{header:?}");
            frame.resize(2 * length, 0);
            assert!(!is_compressed(&frame), "{header:?}");
        }
    }

    #[test]
    fn raw_pcm_may_start_with_any_sample() {
        let tone = (1..8_000)
            .flat_map(|n| (((f64::from(n / 2) * 0.06).sin() * 9_000.0) as i16).to_le_bytes());
        let mut stream: Vec<u8> = [0, 0].into_iter().chain(tone).collect();
        for first in i16::MIN..=i16::MAX {
            for second in [first, 0, 0x0090] {
                stream[..2].copy_from_slice(&first.to_le_bytes());
                stream[2..4].copy_from_slice(&second.to_le_bytes());
                assert!(!is_compressed(&stream), "{first} {second}");
            }
        }
    }

    /// What the reader reports for one writer's bytes: the samples, and everything else.
    fn read_writer(bytes: &[u8], format: SampleFormat) -> (Vec<f32>, Vec<String>) {
        let (to, captured) = crossbeam_channel::unbounded();
        decode(Cursor::new(bytes.to_vec()), 48_000, format, &Teller(to)).unwrap();
        let (mut heard, mut reports) = (Vec::new(), Vec::new());
        for captured in captured {
            match captured {
                Captured::Samples(samples, _) => heard.extend(samples),
                other => reports.push(format!("{other:?}")),
            }
        }
        (heard, reports)
    }

    #[test]
    fn samples_that_start_like_mp3_are_played() {
        let (heard, _) = read_writer(&(-1_025_i16).to_le_bytes().repeat(2_000), SampleFormat::S16);
        assert_eq!(heard, [-1_025.0 / 32_768.0; 2_000]);
    }

    #[test]
    fn samples_of_32_bits_are_muted_unless_their_format_is_stated() {
        let tone = (0..9_600).map(|n| ((f64::from(n / 2) * 0.11).sin() * 5e8) as i32);
        let bytes: Vec<u8> = tone.flat_map(i32::to_le_bytes).collect();
        let (heard, reports) = read_writer(&bytes, SampleFormat::S16);
        assert!(heard.iter().all(|sample| *sample == 0.0));
        assert_eq!(reports, ["Opened(48000)", "Format(Muted(Format(S32)))"]);
        let (heard, reports) = read_writer(&bytes, SampleFormat::S32);
        assert!(heard.into_iter().eq(SampleFormat::S32.decode(&bytes)));
        assert_eq!(reports, ["Opened(48000)"]);
    }
}
