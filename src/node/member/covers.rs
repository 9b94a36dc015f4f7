//! Album names and artwork paths of songs.
//!
//! A song has an artwork path once this node holds the picture.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::Member;
use lanradio_core::station::hints::Hints;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::TrackId;

/// The covers that this node holds, each with the first song that has it: who looks at all songs of an album fetches one picture.
pub(super) type Covers = BTreeMap<TrackId, TrackId>;

/// Where the HTTP API has the cover of a song.
pub(crate) fn cover_path(song: TrackId) -> String {
    format!("/api/v1/songs/{song}/cover")
}

impl Member {
    /// Once a second: drops each cover with the last song that has it, and finds those that have come. Watchers hear of all of them at once.
    pub(super) fn look_after_covers(&mut self) {
        let (mut needed, mut covers) = (BTreeSet::new(), Covers::new());
        for (song, cover) in self.engine.node.covers() {
            if self.library.has(song) && needed.insert(cover.id) {
                let picture = self.library.picture(cover);
                covers.extend(picture.map(|_| (cover.id, song)));
            }
        }
        self.library.retain_pictures(|id| needed.contains(&id));
        if covers != *self.covers {
            self.covers = covers.into();
        }
    }

    /// The album of a song, and the path of its cover.
    pub(crate) fn labels(&self, hints: &Hints) -> (Option<String>, Option<String>) {
        let album = Some(sanitize(&hints.album)).filter(|album| !album.is_empty());
        let song = hints.cover.and_then(|cover| self.covers.get(&cover.id));
        (album, song.copied().map(cover_path))
    }

    /// Adds them to what is said of a song.
    pub(crate) fn label(&self, hints: Option<&Hints>, mut song: Value) -> Value {
        let (album, cover) = hints.map(|hints| self.labels(hints)).unwrap_or_default();
        (song["album"], song["cover"]) = (json!(album), json!(cover));
        song
    }
}
