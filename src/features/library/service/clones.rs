//! New ids for the folder indexes of a computer whose SD card is a copy of another's.
//!
//! Ids are hashes of the machine id and a path, and clones share both. A node that sees another computer offer one of its folder indexes
//! with other contents therefore mixes its hardware address into the ids. It needs no record of that: whenever the library has a folder
//! index with the new id, that can only be its own.

use std::time::Duration;

use lanradio_catalog::FolderIndexId;
use lanradio_wire::time::Instant;

/// How long a node leaves it to a computer that has started later to take a new id. That one may never hear this node.
const SENIOR_WAITS: Duration = Duration::from_secs(10);

/// Another computer that offers one of this node's folder indexes with other contents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rival {
    /// It has started later, so it is probably the clone.
    Junior,
    Senior,
}

/// The ids that one of this node's folder indexes can have, and the one in use.
pub(super) struct Identity {
    /// The id that its machine and path give it.
    original: FolderIndexId,
    /// What is mixed into its ids; 0 while it has the original ones.
    salt: u64,
    /// Since when a junior rival has offered the folder index.
    contested_since: Option<Instant>,
}

/// What a computer can mix into its ids: a number for each of its hardware addresses, the preferred one first.
pub(crate) struct Salts(Vec<u64>);

impl Salts {
    /// `fallback` serves a computer without any address.
    pub(crate) fn new(hardware_addresses: &[[u8; 6]], fallback: u64) -> Salts {
        let salt = |address: &[u8; 6]| {
            let hash = blake3::hash(address);
            u64::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
        };
        Salts(
            hardware_addresses
                .iter()
                .map(salt)
                .chain([fallback])
                .collect(),
        )
    }

    /// Every id that a folder index can have on this computer.
    pub(super) fn ids_of(&self, original: FolderIndexId) -> impl Iterator<Item = FolderIndexId> {
        let salts = self.0.iter().chain([&0]);
        salts.map(move |salt| FolderIndexId(original.0 ^ salt))
    }
}

impl Identity {
    pub(super) fn new(original: FolderIndexId) -> Identity {
        Identity {
            original,
            salt: 0,
            contested_since: None,
        }
    }

    /// The id under which the folder index is offered.
    pub(super) fn id(&self) -> FolderIndexId {
        FolderIndexId(self.original.0 ^ self.salt)
    }

    pub(super) fn salt(&self) -> u64 {
        self.salt
    }

    /// Takes a new id if that is due, and returns whether it did. `is_listed` tells whether the library has a folder index.
    pub(super) fn review(
        &mut self,
        salts: &Salts,
        is_listed: impl Fn(FolderIndexId) -> bool,
        rival: Option<Rival>,
        now: Instant,
    ) -> bool {
        if self.salt != 0 {
            return false;
        }
        self.contested_since = rival.and(self.contested_since.or(Some(now)));
        let gives_way =
            rival == Some(Rival::Senior) || self.poll_timeout().is_some_and(|at| now >= at);
        let mut salts = salts.0.iter();
        let preferred = salts.clone().next().filter(|_| gives_way);
        let earlier = salts.find(|salt| is_listed(FolderIndexId(self.original.0 ^ **salt)));
        self.salt = earlier.or(preferred).copied().unwrap_or(0);
        self.salt != 0
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let since = self.contested_since.filter(|_| self.salt == 0);
        since.map(|since| since + SENIOR_WAITS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ORIGINAL: FolderIndexId = FolderIndexId(7);

    fn at(seconds: u64) -> Instant {
        Instant::default() + Duration::from_secs(seconds)
    }

    #[test]
    fn junior_gives_way_at_once_and_the_senior_only_if_the_collision_lasts() {
        let salts = Salts::new(&[[1; 6]], 9);
        let mut junior = Identity::new(ORIGINAL);
        assert!(junior.review(&salts, |_| false, Some(Rival::Senior), at(0)));
        assert_ne!(junior.id(), ORIGINAL);

        let mut senior = Identity::new(ORIGINAL);
        let junior = Some(Rival::Junior);
        for (rival, second) in [(junior, 0), (None, 5), (junior, 20), (junior, 29)] {
            assert!(!senior.review(&salts, |_| false, rival, at(second)));
        }
        assert_eq!(senior.poll_timeout(), Some(at(30)));
        assert!(senior.review(&salts, |_| false, junior, at(30)));
        assert_eq!(senior.poll_timeout(), None);
    }

    #[test]
    fn new_id_returns_after_a_restart_even_on_another_interface() {
        let mut before = Identity::new(ORIGINAL);
        before.review(
            &Salts::new(&[[1; 6], [2; 6]], 8),
            |_| false,
            Some(Rival::Senior),
            at(0),
        );
        let mut after = Identity::new(ORIGINAL);
        let is_listed = |id| id == before.id();
        assert!(!after.review(&Salts::new(&[[3; 6]], 9), is_listed, None, at(0)));
        assert!(after.review(&Salts::new(&[[2; 6], [1; 6]], 9), is_listed, None, at(0)));
        assert_eq!(after.id(), before.id());
    }
}
