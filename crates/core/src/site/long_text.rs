//! A text that may be longer than a field, in a row of its own.
//!
//! The column `text` has the number of further pieces, a checksum and the first piece. The other columns are named after the checksum, so
//! the pieces of two authors are never mixed.

use super::document::{Changes, Document, hash};
use super::schema::{as_text, text};
use super::stamps;
use lanradio_wire::clip;
use lanradio_wire::site::{Field, Key, MAX_VALUE_BYTES};

/// The column that makes a row's text exist.
pub(super) const HEAD: &str = "text";
/// A piece leaves room for the number and the checksum.
const PIECE_BYTES: usize = MAX_VALUE_BYTES - 24;

/// The text of a row; `None` if it has none, or a piece has yet to arrive.
pub(super) fn read(document: &Document, table: &str, row: &str) -> Option<String> {
    let piece = |column: &str| as_text(document.get(table, row, column));
    let (count, rest) = piece(HEAD)?.split_once(' ')?;
    let (checksum, first) = rest.split_once(' ')?;
    let further = (1..=count.parse::<u16>().ok()?).map(|at| piece(&format!("{checksum}.{at}")));
    [Some(first)].into_iter().chain(further).collect()
}

/// The amendments that give a row this text, unless it has that already. Every node computes the same ones.
pub(super) fn amend(document: &Document, table: &str, row: &str, text: &str) -> Vec<(Key, Field)> {
    let head = document.field(&Key::new(table, row, HEAD));
    let stamp = head.and_then(|head| stamps::of_amendment(head.stamp));
    let Some(stamp) = stamp.filter(|_| read(document, table, row).as_deref() != Some(text)) else {
        return Vec::new();
    };
    let changes = write(document, table, row, text).into_iter();
    changes
        .map(|(key, value)| (key, Field { stamp, value }))
        .collect()
}

/// The changes that give a row this text.
pub(super) fn write(document: &Document, table: &str, row: &str, mut rest: &str) -> Changes {
    let checksum = format!("{:08x}", hash(&rest) as u32);
    let mut pieces = Vec::new();
    while !rest.is_empty() {
        let piece = clip(rest, PIECE_BYTES);
        pieces.push(piece);
        rest = &rest[piece.len()..];
    }
    let (first, further) = pieces.split_first().unwrap_or((&"", &[]));
    let field = |column: &str, value: &str| (Key::new(table, row, column), Some(text(value)));
    let further = further.iter().zip(1..);
    let mut changes =
        Changes::from_iter(further.map(|(piece, at)| field(&format!("{checksum}.{at}"), piece)));
    changes.push(field(
        HEAD,
        &format!("{} {checksum} {first}", changes.len()),
    ));
    let mut outdated = document.clearing(table, row);
    outdated.retain(|(old, _)| changes.iter().all(|(key, _)| key != old));
    changes.extend(outdated);
    changes
}
