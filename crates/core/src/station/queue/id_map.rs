//! Hash tables keyed by entry id.
//!
//! Clearing or restoring a full queue looks up every id several times, while the node sends nothing. A search tree is too slow for that.
//! These tables are never iterated, so their order cannot affect a result.

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasherDefault, Hasher};

use super::EntryId;
use crate::station::random::Random;

pub(super) type IdMap<V> = HashMap<EntryId, V, BuildHasherDefault<IdHasher>>;
pub(crate) type IdSet = HashSet<EntryId, BuildHasherDefault<IdHasher>>;

/// A fast hash without a key, which is enough because ids are random.
#[derive(Default)]
pub(crate) struct IdHasher(u64);

impl Hasher for IdHasher {
    fn write(&mut self, bytes: &[u8]) {
        for word in bytes.as_chunks().0 {
            self.0 = Random::new(self.0 ^ u64::from_le_bytes(*word)).bits();
        }
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
