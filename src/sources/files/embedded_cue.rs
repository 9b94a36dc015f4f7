//! The cue sheet inside a FLAC file: its `CUESHEET` tag, or else its CUESHEET block, which has no titles (RFC 9639, section 8.7).
//!
//! A folder is divided into songs before any of them is opened, so this reads as little as it can, and skips the pictures.

use std::io::{Read, Seek};
use std::time::Duration;

use super::cue::{self, SECTORS_PER_SECOND, Sheet};

const TAG: &[u8] = b"CUESHEET=";
/// Further metadata blocks are ignored.
const MAX_BLOCKS: usize = 128;
/// The lengths of the parts of a CUESHEET block.
const HEADER_BYTES: usize = 396;
const TRACK_BYTES: usize = 36;
const INDEX_BYTES: usize = 12;

/// The sheet that divides a FLAC file. `None` if it has none, or cannot be read.
pub(super) fn read(mut file: impl Read + Seek) -> Option<Sheet> {
    let mut header = [0; 4];
    file.read_exact(&mut header)
        .ok()
        .filter(|()| header == *b"fLaC")?;
    let (mut stream, mut comments, mut block) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..MAX_BLOCKS {
        file.read_exact(&mut header).ok()?;
        let length = u32::from_be_bytes(header) & 0xFF_FFFF;
        let wanted = match header[0] & 0x7F {
            0 => Some(&mut stream),
            4 => Some(&mut comments),
            5 => Some(&mut block),
            _ => None,
        };
        if let Some(bytes) = wanted {
            bytes.resize(length as usize, 0);
            file.read_exact(bytes).ok()?;
        } else {
            file.seek_relative(length.into()).ok()?;
        }
        if header[0] & 0x80 != 0 {
            break;
        }
    }
    let numbers = number_at(&stream, 10)?;
    let (rate, samples) = (numbers >> 44, numbers & ((1 << 36) - 1));
    let length = Duration::from_secs(samples).checked_div(rate as u32)?;
    // A program that splits an album may copy the whole sheet into the file of each track.
    let fits = |sheet: &Sheet| match &sheet.files[..] {
        [file] => file.tracks.len() > 1 && file.tracks.iter().all(|track| track.start < length),
        _ => false,
    };
    let parse = |text: &[u8]| cue::parse(&[b"FILE -\n", text].concat()).ok().filter(fits);
    let tagged = tag_in(&comments).and_then(parse);
    tagged.or_else(|| parse(text_of(&block, rate)?.as_bytes()))
}

/// The value of the tag among Vorbis comments, each of which follows its length.
fn tag_in(comments: &[u8]) -> Option<&[u8]> {
    (0..comments.len()).find_map(|at| {
        let (length, rest) = comments[at..].split_first_chunk()?;
        let comment = rest.get(..u32::from_le_bytes(*length) as usize)?;
        let (name, value) = comment.split_at_checked(TAG.len())?;
        name.eq_ignore_ascii_case(TAG).then_some(value)
    })
}

/// A CUESHEET block as the text of a sheet.
fn text_of(block: &[u8], rate: u64) -> Option<String> {
    let mut lines = Vec::new();
    let mut rest = block.get(HEADER_BYTES..)?;
    // The last track is the lead-out, which has no index.
    while let Some((track, after)) = rest.split_first_chunk::<TRACK_BYTES>()
        && let &[.., count @ 1..=u8::MAX] = track
    {
        let indexes;
        (indexes, rest) = after.split_at_checked(INDEX_BYTES * usize::from(count))?;
        let index = indexes.chunks(INDEX_BYTES).find(|index| index[8] == 1)?;
        let sample = number_at(track, 0)?.checked_add(number_at(index, 0)?)?;
        let sectors = sample.checked_mul(SECTORS_PER_SECOND.into())? / rate;
        let kind = if track[21] & 0x80 == 0 {
            "AUDIO"
        } else {
            "MODE1"
        };
        lines.push(format!("TRACK {} {kind}\nINDEX 01 0:0:{sectors}", track[8]));
    }
    Some(lines.join("\n"))
}

fn number_at(bytes: &[u8], at: usize) -> Option<u64> {
    Some(u64::from_be_bytes(*bytes.get(at..)?.first_chunk()?))
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    const SHEET: &str = "TITLE Live\nFILE a.wav WAVE\nTRACK 01 AUDIO\nINDEX 01 00:00:00\nTRACK 02 AUDIO\nTITLE Two\nINDEX 01 00:04:00";

    /// The headers of a file at 44.1 kHz, with these further blocks.
    fn flac(seconds: u64, blocks: &[(u8, &[u8])]) -> Vec<u8> {
        let numbers = (44_100 << 44) | (seconds * 44_100);
        let stream = [&[0; 10][..], &numbers.to_be_bytes(), &[0; 16]].concat();
        let mut file = b"fLaC".to_vec();
        for (kind, bytes) in [&[(0, &stream[..])], blocks, &[(0x81, &[0; 9][..])]].concat() {
            file.extend((u32::from(kind) << 24 | bytes.len() as u32).to_be_bytes());
            file.extend(bytes);
        }
        file
    }

    fn comments() -> Vec<u8> {
        let comment = format!("Cuesheet={SHEET}");
        let length = (comment.len() as u32).to_le_bytes();
        [&[0, 0, 0, 0, 1, 0, 0, 0][..], &length, comment.as_bytes()].concat()
    }

    /// Tracks at 0 s and, after a gap from 2 s on, at 3 s.
    fn block() -> Vec<u8> {
        let mut block = vec![0; HEADER_BYTES];
        for (second, indexes) in [(0u64, &[1][..]), (2, &[0, 1]), (9, &[])] {
            block.extend((second * 44_100).to_be_bytes());
            block.extend([0; 27]);
            block.push(indexes.len() as u8);
            for (second, number) in (0u64..).zip(indexes) {
                block.extend((second * 44_100).to_be_bytes());
                block.extend([*number, 0, 0, 0]);
            }
        }
        block
    }

    fn starts(file: &[u8]) -> Option<Vec<u64>> {
        let sheet = read(Cursor::new(file))?;
        Some(
            sheet.files[0]
                .tracks
                .iter()
                .map(|track| track.start.as_secs())
                .collect(),
        )
    }

    #[test]
    fn tag_is_preferred_to_the_block() {
        assert_eq!(
            starts(&flac(9, &[(5, &block()), (4, &comments())])),
            Some(vec![0, 4])
        );
        assert_eq!(starts(&flac(9, &[(5, &block())])), Some(vec![0, 3]));
        assert_eq!(starts(&flac(9, &[])), None);
    }

    #[test]
    fn sheet_of_a_longer_file_is_ignored() {
        assert_eq!(starts(&flac(4, &[(4, &comments())])), None);
    }

    #[test]
    fn damaged_headers_give_no_track_beyond_the_end() {
        let file = flac(9, &[(5, &block())]);
        for at in 0..file.len() - 9 {
            assert_eq!(starts(&file[..at]), None);
        }
        for at in 42..file.len() {
            let mut damaged = file.clone();
            damaged[at] = 0xFF;
            assert!(
                starts(&damaged)
                    .into_iter()
                    .flatten()
                    .all(|start| start < 9)
            );
        }
    }
}
