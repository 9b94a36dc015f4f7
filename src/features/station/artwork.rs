//! Index of the artwork of the queue's songs, and album names.
//!
//! A picture that is too large to travel with its song comes from the library instead.

use std::collections::BTreeSet;
use std::sync::Arc;

use lanradio_catalog::{Catalog, SongId};
use lanradio_core::station::Node;
use lanradio_core::station::queue::{Entry, EntryId};
use lanradio_media::frame_store::FrameStore;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::TrackId;

/// Where clients find the artwork of the songs that are encoded. Clones are cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ArtworkIndex(Arc<Index>);

#[derive(Debug, Default, PartialEq, Eq)]
struct Index {
    /// The pictures that this node holds.
    held: BTreeSet<TrackId>,
    /// The songs whose pictures are only in the library.
    in_library: BTreeSet<EntryId>,
}

impl ArtworkIndex {
    /// Indexes the pictures that have arrived, and drops those that no song needs. Call it once a second.
    pub(crate) fn refresh(&mut self, node: &Node, store: &mut FrameStore, catalog: &Catalog) {
        let mut needed = BTreeSet::new();
        let mut held = BTreeSet::new();
        for (entry, artwork) in node.artwork() {
            if store.has(entry.encoding) && needed.insert(artwork.id) {
                held.extend(store.picture(artwork).map(|_| artwork.id));
            }
        }
        store.retain_pictures(|id| needed.contains(&id));
        let in_library = node.plan().queue().encoded().filter(|entry| {
            entry.label.artwork.is_none() && library_song_with_artwork(entry, catalog).is_some()
        });
        let in_library = in_library.map(|entry| entry.id).collect();
        let index = Index { held, in_library };
        if index != *self.0 {
            self.0 = index.into();
        }
    }

    /// A song's album, and the path of its artwork if this node can supply the picture.
    pub(crate) fn labels(&self, entry: &Entry) -> (Option<String>, Option<String>) {
        let album = Some(sanitize(&entry.label.album)).filter(|album| !album.is_empty());
        (album, self.id_of(entry).map(artwork_path))
    }

    /// The id of an entry's artwork, if this node can supply the picture.
    pub(crate) fn id_of(&self, entry: &Entry) -> Option<TrackId> {
        let id = artwork_id(entry);
        (self.0.held.contains(&id) || self.0.in_library.contains(&entry.id)).then_some(id)
    }
}

/// The id under which an entry's artwork is served. A picture that travels with its songs has its own id, so a client fetches it once for a
/// whole album, and its path stays valid while any of those songs is in the queue.
pub(crate) fn artwork_id(entry: &Entry) -> TrackId {
    let artwork = entry.label.artwork;
    artwork.map_or(entry.id.into(), |artwork| artwork.id)
}

/// The library's song for an entry of the queue, if it has artwork.
pub(crate) fn library_song_with_artwork(entry: &Entry, catalog: &Catalog) -> Option<SongId> {
    let song = catalog.by_location(entry.source?.location())?;
    song.has_artwork().then(|| song.id())
}

/// The path of artwork in the HTTP API, by the id of the picture or of its song.
pub(crate) fn artwork_path(id: TrackId) -> String {
    format!("/api/v1/songs/{id}/cover")
}
