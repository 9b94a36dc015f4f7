//! A table of the document with one field in each row.
//!
//! Tombstones are permanent, so a table that has reached its size limit reuses vacant rows. Below the limit, every value gets a new random
//! row, so additions on two sides of a partition do not collide. At the limit, an edit takes consecutive vacant rows from a random starting
//! point, so that even two large edits rarely overlap.

use crate::refusal::Refusal;
use lanradio_core::site::Document;
use lanradio_wire::site::{Key, Stamp, Value};

/// Row numbers have six hexadecimal digits.
const ROW_NUMBERS: u32 = 1 << 24;

/// Where one kind of value is stored.
pub(crate) struct Rows {
    pub(crate) table: &'static str,
    pub(crate) column: &'static str,
    /// The number of rows, including tombstones, beyond which vacant rows are reused.
    pub(crate) size: usize,
}

impl Rows {
    pub(crate) fn key(&self, row: u32) -> Key {
        Key::new(self.table, &format!("{row:06x}"), self.column)
    }

    /// The number of a key's row, if the key belongs here.
    pub(crate) fn row_of(&self, key: &Key) -> Option<u32> {
        let is_digit = |byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        let is_number = key.row.len() == 6 && key.row.bytes().all(is_digit);
        let is_own = is_number && key.table == self.table && key.column == self.column;
        u32::from_str_radix(&key.row, 16).ok().filter(|_| is_own)
    }

    /// The rows that have a value, each with its text, in the order in which they were written.
    pub(crate) fn texts<'a>(&self, document: &'a Document) -> Vec<(u32, &'a str)> {
        let mut rows: Vec<_> = self
            .all(document)
            .filter(|(.., value)| value.is_some())
            .collect();
        rows.sort_by_key(|(_, stamp, _)| *stamp);
        let texts = rows.into_iter().filter_map(|(row, _, value)| match value? {
            Value::Text(text) => Some((row, text.as_str())),
            _ => Some((row, "")),
        });
        texts.collect()
    }

    /// Allocates rows for `count` new values. It uses `freed`, the rows that the same edit empties, only when there are no others.
    pub(crate) fn take(
        &self,
        document: &Document,
        count: usize,
        freed: &[u32],
        seed: u64,
    ) -> Result<Vec<u32>, Refusal> {
        let hash = blake3::hash(&seed.to_le_bytes());
        let random = u32::from_le_bytes(std::array::from_fn(|at| hash.as_bytes()[at]));
        let numbers = (0..ROW_NUMBERS).map(|step| random.wrapping_add(step) % ROW_NUMBERS);
        let new = numbers.filter(|row| document.field(&self.key(*row)).is_none());
        let new = new.take(self.size.saturating_sub(self.all(document).count()));
        let vacant = self.all(document).filter(|(.., value)| value.is_none());
        let mut vacant: Vec<u32> = vacant.map(|(row, ..)| row).collect();
        let start = random as usize % vacant.len().max(1);
        vacant.rotate_left(start);
        let rows = Vec::from_iter(new.chain(vacant).chain(freed.iter().copied()).take(count));
        if rows.len() == count {
            Ok(rows)
        } else {
            Err(Refusal::full(format!(
                "the site's table of {} is full of entries that this computer cannot read; update lanradio",
                self.table
            )))
        }
    }

    fn all<'a>(
        &self,
        document: &'a Document,
    ) -> impl Iterator<Item = (u32, Stamp, Option<&'a Value>)> {
        // One pass over the document is cheaper than a lookup for each tombstone.
        document
            .fields()
            .skip_while(|(key, _)| key.table != self.table)
            .take_while(|(key, _)| key.table == self.table)
            .filter_map(|(key, field)| Some((self.row_of(key)?, field.stamp, field.value.as_ref())))
    }
}
