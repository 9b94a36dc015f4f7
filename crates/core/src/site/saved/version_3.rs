//! The playlists and radios in a file of version 3.
//!
//! A row had two copies of its text, `a` and `b`. Each had a head with the number of chunks, a checksum and the name, and the chunks `a0`,
//! `a1` and so on. The column `version` had the checksum of the copy in use. The new fields keep its row and its stamp, so the computers of
//! a site convert their files separately and still merge to the latest lists.

use super::entries::Entries;
use super::{PLAYLISTS, RADIOS, songs_of};
use crate::site::document::{Document, hash};
use crate::site::long_text;
use crate::site::schema::{NAME, as_number, as_text, text};
use lanradio_wire::site::{Field, Key};

const VERSION: &str = "version";

/// Replaces the old fields of a document with new ones.
pub(in crate::site) fn migrate(document: &mut Document) {
    let mut old = Document::default();
    for table in [PLAYLISTS, RADIOS] {
        for key in Vec::from_iter(document.keys(table).cloned()) {
            if let Some(field) = document.remove(&key) {
                old.merge(&key, &field);
            }
        }
    }
    let empty = Document::default();
    for (Key { table, row, .. }, version) in old.fields().filter(|(key, _)| key.column == VERSION) {
        let changes = match (read(&old, table, row), table == PLAYLISTS) {
            (Some((name, songs)), true) => {
                let songs = songs_of(&songs).unwrap_or_default();
                let mut changes = Entries::of(&empty, row).replace(&songs, hash(&songs));
                changes.push((Key::new(table, row, NAME), Some(text(&name))));
                changes
            }
            (Some((name, address)), false) => {
                long_text::write(&empty, table, row, &format!("{name}\n{address}"))
            }
            // Another computer may have the chunks that are missing here.
            (None, _) if version.value.is_some() => Vec::new(),
            (None, true) => vec![(Key::new(table, row, NAME), None)],
            (None, false) => vec![(Key::new(table, row, long_text::HEAD), None)],
        };
        for (key, value) in changes {
            let stamp = version.stamp;
            document.merge(&key, &Field { stamp, value });
        }
    }
}

/// The name and the text of the copy that `version` names, or else of the latest one that is complete.
fn read(old: &Document, table: &str, row: &str) -> Option<(String, String)> {
    let wanted = as_number(old.get(table, row, VERSION))?;
    let copies = ["a", "b"].into_iter().filter_map(|copy| {
        let head = old.field(&Key::new(table, row, copy))?;
        let (chunks, rest) = as_text(head.value.as_ref())?.split_once(' ')?;
        let (checksum, name) = rest.split_once(' ')?;
        let checksum: u64 = checksum.parse().ok()?;
        let chunk = |at: u16| as_text(old.get(table, row, &format!("{copy}{at}")));
        let text = (0..chunks.parse().ok()?)
            .map(chunk)
            .collect::<Option<String>>()?;
        let rank = (checksum.cast_signed() == wanted, head.stamp);
        (hash(&(name, &text)) >> 16 == checksum).then(|| (rank, (name.to_owned(), text)))
    });
    copies.max().map(|(_, copy)| copy)
}
