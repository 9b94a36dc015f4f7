//! The format of a room's record on the disk.
//!
//! The file is a sequence of batches, which are applied in order. They use the same framing as the site's journal.

use jiff::Timestamp;

use super::entries::{Change, Entries};
use lanradio_core::site::framing::{frame, records};

/// The largest file that is read: several times a full record of the longest entries.
pub const MAX_FILE_BYTES: u64 = 8 << 20;
/// The maximum number of changes in one batch.
const BATCH_CHANGES: usize = 32;

/// The parsed contents of a record file. The default stands for a missing or unreadable file.
#[derive(Debug, Default)]
pub struct Contents {
    /// True if the first batch is broken, or a broken batch precedes an intact one. A power cut causes neither.
    pub is_damaged: bool,
    /// True if the file exists and no part of it is lost.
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
        for batch in records::<(Timestamp, Vec<Change>)>(bytes) {
            match batch {
                Some((time, changes)) => {
                    contents.is_damaged |= has_gap;
                    contents.written_at = Some(time);
                    for change in &changes {
                        contents.entries.apply(change);
                    }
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

/// Encodes changes that are written at `time`. Even without changes it produces a batch, which records the time.
pub(super) fn encode(time: Timestamp, changes: &[Change]) -> Vec<u8> {
    let batches = changes
        .chunks(BATCH_CHANGES)
        .chain(changes.is_empty().then_some(changes));
    batches
        .flat_map(|changes| frame(&(time, changes)))
        .collect()
}
