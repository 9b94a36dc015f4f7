//! Reader for the `--live` pipe: a self-describing format, or raw PCM as librespot and shairport-sync write it.

use std::fs::File;
use std::io::{self, Cursor, Read};
use std::path::Path;

use super::{Captured, Teller};
use lanradio_media::SAMPLE_RATE;
use lanradio_media::source::Source;
use lanradio_sys::system::files;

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
pub(super) fn read(path: &Path, rate: u32, to: &Teller) {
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
        let said = decode(pipe, rate, to).map_or_else(
            |error| Captured::Failed(format!("--live: {error}")),
            |()| Captured::Closed,
        );
        if !to.tell(said) || !is_named(path) {
            return;
        }
        lanradio_sys::thread::rest(lanradio_wire::FRAME);
    }
}

fn decode(mut pipe: File, rate: u32, to: &Teller) -> io::Result<()> {
    let mut head = Vec::new();
    if (&mut pipe).take(8).read_to_end(&mut head)? == 0 {
        return Ok(());
    }
    let has_header = is_header(&head);
    let whole = Cursor::new(head).chain(pipe);
    if !has_header {
        return read_bare(whole, rate, to).map(drop);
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
    MAGIC.iter().any(|magic| head.starts_with(magic))
        || head.ends_with(b"ftyp")
        // ADTS and MP3. The sync words of MP1 and MP2 are also what near silence begins with.
        || matches!(head, [0xFF, 0xE2 | 0xE3 | 0xF0..=0xF3 | 0xF8..=0xFB, ..])
}

/// Reads s16le stereo to its end; `false` if nobody has listened that long.
pub(super) fn read_bare(mut pipe: impl Read, rate: u32, to: &Teller) -> io::Result<bool> {
    let (mut bytes, mut held, mut opened) = ([0; 4_096], 0, Some(Captured::Opened(rate)));
    loop {
        held += match pipe.read(&mut bytes[held..]) {
            Ok(0) => return Ok(true),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            read => read?,
        };
        let whole = held - held % 4;
        let samples = bytes[..whole]
            .chunks_exact(2)
            .map(|two| f32::from(i16::from_le_bytes([two[0], two[1]])) / 32_768.0);
        if !opened.take().is_none_or(|opened| to.tell(opened)) || !to.samples(samples.collect()) {
            return Ok(false);
        }
        bytes.copy_within(whole..held, 0);
        held -= whole;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_are_told_from_quiet_samples() {
        for head in [
            b"\0\0\0\x1Cftyp",
            b"\xFF\xFA\x90\x64\0\0\0\0",
            b"ID3\x04\0\0\0\0",
        ] {
            assert!(is_header(head), "{head:?}");
        }
        for sample in -1_000..1_000_i16 {
            assert!(!is_header(&sample.to_le_bytes().repeat(4)), "{sample}");
        }
    }
}
