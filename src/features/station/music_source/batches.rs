//! Transfer of long lists into the queue, one proposal at a time.
//!
//! A waiting song is stored as just its id in the library, so a list can be as long as the library. Each part is added once the previous
//! part appears in the queue. A short list thus never waits behind a long one, and adding stops if users clear the queue.

use std::collections::VecDeque;

use super::streams::Stream;
use crate::features::station::member::Member;
use crate::sources::album::place_of_song;
use crate::sources::encoder::Encoding;
use lanradio_catalog::{Song, SongId};
use lanradio_core::station::queue::{
    Cause, EntryId, Intent, Label, MAX_PROPOSED, Place, SourceId, Turn,
};
use lanradio_core::station::supplier::NewSong;
use lanradio_media::opus::EncoderConfig;

/// A song that waits to be added.
pub(super) struct Addition {
    pub(super) id: EntryId,
    pub(super) place: Place,
    pub(super) turn: Turn,
    pub(super) intent: Intent,
    pub(super) origin: Origin,
}

/// Where a song to add comes from.
pub(super) enum Origin {
    /// A user has chosen it from the library.
    Picked(SongId),
    /// It has appeared in a folder of this node's list.
    Listed(SongId),
    /// A user has chosen a stream.
    Address(Box<Stream>),
}

/// The lists that are on their way into the queue.
#[derive(Default)]
pub(super) struct Batches(Vec<Batch>);

struct Batch {
    /// The [request](Intent::request) that it carries out.
    request: Option<u64>,
    rest: VecDeque<Addition>,
    /// The songs that have been proposed, and have yet to appear in the queue.
    part: Vec<EntryId>,
}

impl Batches {
    pub(super) fn push(&mut self, songs: impl IntoIterator<Item = Addition>) {
        let rest = VecDeque::from_iter(songs);
        self.0.push(Batch {
            request: rest.front().and_then(|song| song.intent.request),
            rest,
            part: Vec::new(),
        });
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The number of songs that have yet to appear in the queue.
    pub(super) fn songs(&self) -> usize {
        let lengths = self
            .0
            .iter()
            .map(|batch| batch.rest.len() + batch.part.len());
        lengths.sum()
    }

    /// Whether some songs of this request have yet to appear in the queue.
    pub(super) fn is_adding(&self, request: u64) -> bool {
        self.0.iter().any(|batch| batch.request == Some(request))
    }

    /// Whether some songs have yet to be handed to the node.
    pub(super) fn has_more(&self) -> bool {
        self.0.iter().any(|batch| !batch.rest.is_empty())
    }

    /// Adds the parts that are due.
    pub(super) fn advance(&mut self, member: &mut Member, encoding: Encoding) {
        self.0.retain_mut(|batch| batch.advance(member, encoding));
    }
}

impl Batch {
    /// Adds the next part if it is due. Returns false when the batch is finished.
    fn advance(&mut self, member: &mut Member, encoding: Encoding) -> bool {
        if let Some(&last) = self.part.last() {
            let node = member.engine.node();
            let queue = node.plan().queue();
            if !queue.knows(last) {
                return node.supplies(last); // otherwise the station was stopped
            }
            if queue.cause(last) == Some(Cause::Swept) {
                return false;
            }
            self.part.clear();
        }
        for song in self.rest.drain(..MAX_PROPOSED.min(self.rest.len())) {
            let id = song.id;
            // Another node may have had the same request. Only the leader can tell whether that has replaced the queue.
            let is_known = member.engine.node().plan().queue().knows(id)
                && !matches!(song.place, Place::Instead { .. });
            if is_known || add(song, member, encoding) {
                self.part.push(id);
            }
        }
        !self.part.is_empty() || !self.rest.is_empty()
    }
}

/// The label that users see for a song of the library.
pub(super) fn label_of(song: Song<'_>) -> Label {
    Label {
        album: song.album().into(),
        album_place: song.album_id().map(|_| place_of_song(song)),
        expected_frames: song.frames(),
        ..Label::new(song.title(), song.artist())
    }
}

/// Encodes the settings that change the sound as a number. The command line's defaults give 0, so their source ids match those of stored
/// songs.
pub(super) fn deviation(Encoding { config, levels, .. }: Encoding) -> u64 {
    let bitrate = config.bitrate_kbps ^ EncoderConfig::default().bitrate_kbps;
    u64::from(bitrate) << 1 | u64::from(!levels)
}

/// Adds one song to the queue. Returns false if it has left the library meanwhile.
fn add(song: Addition, member: &mut Member, encoding: Encoding) -> bool {
    let Addition {
        id,
        place,
        turn,
        intent,
        origin,
    } = song;
    let is_listed = matches!(origin, Origin::Listed(_));
    let (source, label) = match origin {
        Origin::Address(stream) => {
            member.files.insert(id, stream.item);
            (stream.source, stream.label)
        }
        Origin::Picked(song) | Origin::Listed(song) => {
            let catalog = member.site_library.catalog();
            let Some(song) = catalog.song(song) else {
                return false;
            };
            let source = SourceId(song.source()).changed_by(deviation(encoding));
            (source, label_of(song))
        }
    };
    member.engine.add_song(&NewSong {
        id,
        source: Some(source),
        is_listed,
        turn,
        place,
        label,
        intent,
    });
    true
}
