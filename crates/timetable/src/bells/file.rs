//! The format of a room's record on the disk.
//!
//! The file is a sequence of batches, which are applied in order. Each has a checksum and is framed by zero bytes (COBS), as in the site's
//! journal, so a torn or damaged one costs nothing but itself.

use jiff::Timestamp;

use super::entries::{Change, Entries};

/// The largest file that is read: several times a full record of the longest entries.
pub const MAX_FILE_BYTES: u64 = 8 << 20;
/// Changes in one batch.
const BATCH_CHANGES: usize = 32;
const CHECKSUM_BYTES: usize = 8;

/// What a file held. The default is that of a missing or unreadable file.
#[derive(Debug, Default)]
pub struct Contents {
    /// The first batch is broken, or one before an intact batch. A power cut explains neither.
    pub is_damaged: bool,
    /// The file exists, and nothing of it is lost.
    pub(super) is_intact: bool,
    pub(super) entries: Entries,
    /// At the last write, the room had dealt with all bells up to this time.
    pub(super) written_at: Option<Timestamp>,
    pub(super) bytes: usize,
}

impl Contents {
    /// Reads a file. A full one takes a while, so do not call this on the node's thread.
    pub fn parse(bytes: &[u8]) -> Contents {
        let mut contents = Contents {
            bytes: bytes.len(),
            ..Contents::default()
        };
        let mut has_gap = false;
        let frames = bytes.split(|byte| *byte == 0);
        for frame in frames.filter(|frame| !frame.is_empty()) {
            match parse_batch(frame) {
                Some((time, changes)) => {
                    contents.is_damaged |= has_gap;
                    contents.written_at = Some(time);
                    changes.iter().for_each(|one| contents.entries.apply(one));
                }
                None => has_gap = true,
            }
        }
        // The first batch is written atomically.
        contents.is_damaged |= contents.written_at.is_none();
        // A power cut may also leave a run of zeros in place of a batch.
        let has_hole = bytes.windows(2).any(|pair| pair == [0, 0]);
        contents.is_intact = !has_gap && !has_hole && !contents.is_damaged && bytes.ends_with(&[0]);
        contents
    }
}

/// The bytes for some changes that are written at `time`. There is a batch even if there is no change.
pub(super) fn encode(time: Timestamp, changes: &[Change]) -> Vec<u8> {
    let batches = changes
        .chunks(BATCH_CHANGES)
        .chain(changes.is_empty().then_some(changes));
    let frames = batches.flat_map(|changes| {
        let body = postcard::to_stdvec(&(time, changes)).unwrap_or_default();
        postcard::to_stdvec_cobs(&(checksum(&body), body)).unwrap_or_default()
    });
    frames.collect()
}

fn parse_batch(frame: &[u8]) -> Option<(Timestamp, Vec<Change>)> {
    let (sum, body): ([u8; CHECKSUM_BYTES], Vec<u8>) =
        postcard::from_bytes_cobs(&mut frame.to_vec()).ok()?;
    (sum == checksum(&body)).then(|| postcard::from_bytes(&body).ok())?
}

fn checksum(body: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let hash = blake3::hash(body);
    std::array::from_fn(|at| hash.as_bytes()[at])
}
