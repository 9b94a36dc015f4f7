//! A map of tracks that keeps a running total of their memory.
//!
//! The total is needed for every frame that is stored, so computing it must not take longer with more tracks.

use std::collections::BTreeMap;

use lanradio_wire::TrackId;

/// Something that occupies memory.
pub(crate) trait Held {
    /// The memory that it occupies, in bytes. This must be cheap to compute.
    fn bytes_held(&self) -> usize;
}

/// Tracks or pictures by id. They can be changed only through methods that update the total.
#[derive(Debug)]
pub(crate) struct Shelf<T> {
    items: BTreeMap<TrackId, T>,
    bytes: usize,
}

impl<T: Held> Shelf<T> {
    pub(crate) fn new() -> Shelf<T> {
        Shelf {
            items: BTreeMap::new(),
            bytes: 0,
        }
    }

    /// The memory of all items together.
    pub(crate) fn bytes_held(&self) -> u64 {
        self.bytes as u64
    }

    pub(crate) fn len(&self) -> usize {
        self.items.len()
    }

    pub(crate) fn get(&self, id: TrackId) -> Option<&T> {
        self.items.get(&id)
    }

    pub(crate) fn contains(&self, id: TrackId) -> bool {
        self.items.contains_key(&id)
    }

    /// Adds an item, in place of any that has this id.
    pub(crate) fn insert(&mut self, id: TrackId, item: T) {
        self.remove(id);
        self.bytes += item.bytes_held();
        self.items.insert(id, item);
    }

    /// Returns whether the item was there.
    pub(crate) fn remove(&mut self, id: TrackId) -> bool {
        let removed = self.items.remove(&id);
        self.bytes -= removed.as_ref().map_or(0, T::bytes_held);
        removed.is_some()
    }

    pub(crate) fn retain(&mut self, is_needed: impl Fn(TrackId) -> bool) {
        self.items.retain(|id, _| is_needed(*id));
        self.bytes = self.items.values().map(T::bytes_held).sum();
    }

    /// Changes an item, if it is there.
    pub(crate) fn edit<R>(&mut self, id: TrackId, change: impl FnOnce(&mut T) -> R) -> Option<R> {
        let item = self.items.get_mut(&id)?;
        Some(apply(item, &mut self.bytes, change))
    }

    /// Changes an item, which is created first if it is not there.
    pub(crate) fn edit_or<R>(
        &mut self,
        id: TrackId,
        new: impl FnOnce() -> T,
        change: impl FnOnce(&mut T) -> R,
    ) -> R {
        let item = self.items.entry(id).or_insert_with(|| {
            let item = new();
            self.bytes += item.bytes_held();
            item
        });
        apply(item, &mut self.bytes, change)
    }
}

fn apply<T: Held, R>(item: &mut T, total: &mut usize, change: impl FnOnce(&mut T) -> R) -> R {
    *total -= item.bytes_held();
    let result = change(item);
    *total += item.bytes_held();
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Held for String {
        fn bytes_held(&self) -> usize {
            self.len()
        }
    }

    #[test]
    fn total_follows_every_change() {
        let [a, b, c] = [1, 2, 3].map(|n| TrackId([n; 16]));
        let mut shelf = Shelf::new();
        shelf.insert(a, "12345".to_owned());
        shelf.insert(a, "123".to_owned());
        assert_eq!(shelf.bytes_held(), 3);
        shelf.edit_or(b, || "12".to_owned(), |text| text.push_str("345"));
        shelf.edit_or(b, || "unused".to_owned(), |text| text.push('6'));
        assert_eq!(shelf.bytes_held(), 9);
        assert_eq!(shelf.edit(a, String::pop), Some(Some('3')));
        assert_eq!((shelf.edit(c, String::pop), shelf.remove(c)), (None, false));
        assert_eq!(shelf.bytes_held(), 8);
        shelf.retain(|id| id != b);
        assert_eq!(shelf.bytes_held(), 2);
        assert!(shelf.remove(a));
        assert_eq!((shelf.bytes_held(), shelf.len()), (0, 0));
    }
}
