//! The playlist of a plan, together with the plan's cached digest.
//!
//! Hashing a long playlist for every packet would be too expensive, so the digest is cached. The only way to change the playlist drops
//! the cache, so a caller that overlooks a change cannot leave a digest that the plan's bytes do not have.

use std::cell::OnceCell;
use std::ops::Deref;

use serde::{Deserialize, Serialize};

use crate::station::mix::Overlay;
use crate::station::playlist::PlayList;
use lanradio_wire::ids::PlanDigest;

/// A playlist that is read through `Deref` and changed through [`DigestedList::edit`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct DigestedList {
    list: PlayList,
    #[serde(skip)]
    digest: OnceCell<PlanDigest>,
}

impl DigestedList {
    /// The cached digest, computed by `hash` if there is none.
    pub(super) fn digest_or(&self, hash: impl FnOnce() -> PlanDigest) -> PlanDigest {
        *self.digest.get_or_init(hash)
    }

    /// Drops the cached digest.
    pub(super) fn forget_digest(&mut self) {
        self.digest.take();
    }

    /// The playlist, for changing it. This costs a new hash, so do not call it on every turn.
    pub(super) fn edit(&mut self) -> &mut PlayList {
        self.forget_digest();
        &mut self.list
    }

    /// The overlay, for changing it. It is not hashed, so the digest stays valid.
    pub(super) fn edit_overlay(&mut self) -> &mut Overlay {
        &mut self.list.wishes.overlay
    }
}

impl Deref for DigestedList {
    type Target = PlayList;

    fn deref(&self) -> &PlayList {
        &self.list
    }
}
