//! Index of the artwork that this node holds, and album names.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lanradio_core::station::Node;
use lanradio_core::station::queue::Label;
use lanradio_media::library::Library;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::TrackId;

/// Maps each picture to the first song that has it, so that a client fetches one picture for a whole album. Clones are cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Artwork(Arc<BTreeMap<TrackId, TrackId>>);

impl Artwork {
    /// Indexes the pictures that have arrived, and drops those that no song needs. Call it once a second.
    pub(crate) fn refresh(&mut self, node: &Node, library: &mut Library) {
        let mut needed = BTreeSet::new();
        let mut songs = BTreeMap::new();
        for (entry, cover) in node.covers() {
            if library.has(entry.encoding) && needed.insert(cover.id) {
                songs.extend(library.picture(cover).map(|_| (cover.id, entry.id.into())));
            }
        }
        library.retain_pictures(|id| needed.contains(&id));
        if songs != *self.0 {
            self.0 = songs.into();
        }
    }

    /// A song's album, and the path of its artwork if this node holds the picture.
    pub(crate) fn labels(&self, label: &Label) -> (Option<String>, Option<String>) {
        let album = Some(sanitize(&label.album)).filter(|album| !album.is_empty());
        let song = label.cover.and_then(|cover| self.0.get(&cover.id));
        (album, song.copied().map(cover_path))
    }
}

/// The path of a song's artwork in the HTTP API.
pub(crate) fn cover_path(song: TrackId) -> String {
    format!("/api/v1/songs/{song}/cover")
}
