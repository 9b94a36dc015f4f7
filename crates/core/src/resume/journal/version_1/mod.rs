//! The reader of version 1 of the file, which is in postcard and has *marks* in ids where today's queue has fields.
//!
//! Its operations are replayed as today's, which change the lists in the same way. The marks become fields afterwards.

mod layout;
mod marks;

use super::Saved;
use crate::resume::sections;
use crate::station::queue::{Queue, Snapshot, Stamp};

/// Reads a file. `None` if its snapshot or its first record is damaged.
pub(super) fn parse(mut file: &[u8]) -> Option<Saved> {
    let (stamp, state, items): (Stamp, layout::State, Vec<layout::Item>) =
        sections::take_value(&mut file)?;
    let snapshot = Snapshot {
        stamp,
        state: state.into(),
        items: items.into_iter().map(Into::into).collect(),
    };
    let decode = |section: &[u8]| {
        postcard::from_bytes::<layout::Record>(section)
            .ok()
            .map(Into::into)
    };
    let mut saved = Saved::replay(snapshot, file, decode)?;
    let mut snapshot = saved.queue.snapshot();
    marks::turn_into_fields(&mut snapshot);
    saved.queue = Queue::restore(snapshot);
    Some(saved)
}
