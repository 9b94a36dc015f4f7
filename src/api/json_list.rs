//! JSON documents that end with a long list.
//!
//! A queue of 100,000 songs is about 20 MB of JSON. The node's thread only takes a snapshot. The server's thread renders one piece at a time
//! as the client reads, so neither thread stalls and a slow client holds little memory.

use std::fmt;

use serde::Serialize;

/// The longest document: a full queue in which every song has the longest tags.
pub(crate) const MAX_LIST_BYTES: usize = 256 << 20;
/// The number of items examined for one piece: about 50 kB of songs.
const PIECE_ITEMS: usize = 256;

/// An iterator over the pieces of a JSON object. A piece may be empty.
pub struct JsonList(Box<dyn Iterator<Item = Vec<u8>> + Send + Sync>);

impl JsonList {
    /// Builds an object from the fields of `head`, which must have at least one, followed by `items` under `name`. A `None` is an item that
    /// a filter has rejected.
    pub(crate) fn new<T: Serialize>(
        head: &impl Serialize,
        name: &str,
        items: impl Iterator<Item = Option<T>> + Send + Sync + 'static,
    ) -> JsonList {
        let mut head = serde_json::to_vec(head).unwrap_or_default();
        head.pop();
        head.extend(format!(",\"{name}\":[").bytes());
        let mut items = items.fuse();
        let mut separator = "";
        let pieces = std::iter::from_fn(move || {
            let mut piece = Vec::new();
            let mut examined = 0;
            for item in items.by_ref().take(PIECE_ITEMS) {
                examined += 1;
                if let Some(item) = item {
                    piece.extend(std::mem::replace(&mut separator, ",").bytes());
                    piece.extend(serde_json::to_vec(&item).unwrap_or_default());
                }
            }
            (examined > 0).then_some(piece)
        });
        JsonList(Box::new(
            [head].into_iter().chain(pieces).chain([b"]}".to_vec()]),
        ))
    }
}

/// A document that another node has rendered.
impl From<Vec<u8>> for JsonList {
    fn from(document: Vec<u8>) -> JsonList {
        JsonList(Box::new(std::iter::once(document)))
    }
}

impl Iterator for JsonList {
    type Item = Vec<u8>;

    fn next(&mut self) -> Option<Vec<u8>> {
        self.0.next()
    }
}

impl fmt::Debug for JsonList {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("JsonList")
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn pieces_are_bounded_and_add_up_to_the_document() {
        for count in [0, 1, PIECE_ITEMS, 3 * PIECE_ITEMS + 1] {
            let kept = |n: usize| (n.is_multiple_of(300) || n > 600).then_some(n);
            let list = JsonList::new(&json!({ "a": {} }), "list", (0..count).map(kept));
            let pieces: Vec<_> = list.collect();
            assert_eq!(pieces.len(), 2 + count.div_ceil(PIECE_ITEMS));
            let read: Value = serde_json::from_slice(&pieces.concat()).unwrap();
            let expected: Vec<_> = (0..count).filter_map(kept).collect();
            assert_eq!(read, json!({ "a": {}, "list": expected }));
        }
    }
}
