//! The interface between the protocol and the store of encoded frames.
//!
//! The node reads frames through [`Frames`] and the media library implements it, so neither depends on the other.

use std::ops::Range;

use super::artwork::ArtworkRef;
use super::asset::{Asset, Joint};
use super::{FrameIndex, TrackId};
use crate::time::Instant;

/// The most encodings of which a node holds copies.
pub const MAX_TRACKS: usize = 4_096;

/// Read access to the store of encoded frames.
pub trait Frames {
    /// Frame `k` of a track, if it is held.
    fn packet(&self, track: TrackId, k: u64) -> Option<&[u8]>;
    /// The number of consecutive frames of a track that are held, from frame `k` on.
    fn held_from(&self, track: TrackId, k: u64) -> u64;
    /// One past the last frame of a track that is held.
    fn end(&self, track: TrackId) -> u64;
    /// Packet `k` of a track's joint, if it is held.
    fn joint_packet(&self, _track: TrackId, _joint: Joint, _k: u64) -> Option<&[u8]> {
        None
    }
    /// The number of consecutive packets of a track's joint that are held, from packet `k` on.
    fn joint_held_from(&self, _track: TrackId, _joint: Joint, _k: u64) -> u64 {
        0
    }
    /// Packet `k` of a picture, if it is held.
    fn artwork_packet(&self, _picture: TrackId, _k: u64) -> Option<&[u8]> {
        None
    }
    /// The number of consecutive packets of a picture that are held, from packet `k` on.
    fn artwork_held_from(&self, _picture: TrackId, _k: u64) -> u64 {
        0
    }
    /// Whether there is room for a picture in addition to the music.
    fn has_room_for(&self, _artwork: ArtworkRef) -> bool {
        true
    }
    /// Whether a growing track is likely to fit until it has `end` frames.
    fn can_hold(&self, _track: TrackId, _end: u64) -> bool {
        true
    }
    /// These frames of a track without the inaudible ones at either end; `None` if that leaves none. A frame counts as audible if this
    /// store cannot decode it.
    fn audible(&self, _track: TrackId, frames: Range<u64>) -> Option<Range<u64>> {
        Some(frames)
    }
    /// Mixes frame `index`, which may also need the recipes of its neighbours. Frames that are not held count as silence. Mixing consumes
    /// live sound, so that is included only if `live_due`, the time at which the frame is due, is given. Returns `None` if this store
    /// cannot mix.
    fn mix(
        &self,
        _index: FrameIndex,
        _recipe: &dyn Fn(FrameIndex) -> Recipe,
        _live_due: Option<Instant>,
    ) -> Option<Vec<u8>> {
        None
    }
    /// Whether live sound is flowing, but its next frame is still incomplete.
    fn is_live_late(&self) -> bool {
        false
    }
}

impl Asset {
    /// Packet `k`, if `frames` holds it.
    pub fn packet(self, k: u64, frames: &dyn Frames) -> Option<&[u8]> {
        match self {
            Asset::Audio(track) => frames.packet(track, k),
            Asset::Joint(track, joint) => frames.joint_packet(track, joint, k),
            Asset::Artwork(picture) => frames.artwork_packet(picture, k),
        }
    }

    /// The number of consecutive packets that `frames` holds, from packet `k` on.
    pub fn held_from(self, k: u64, frames: &dyn Frames) -> u64 {
        match self {
            Asset::Audio(track) => frames.held_from(track, k),
            Asset::Joint(track, joint) => frames.joint_held_from(track, joint, k),
            Asset::Artwork(picture) => frames.artwork_held_from(picture, k),
        }
    }

    /// One past the last packet that `frames` holds. Only audio can have holes.
    pub fn held_end(self, frames: &dyn Frames) -> u64 {
        match self {
            Asset::Audio(track) => frames.end(track),
            _ => self.held_from(0, frames),
        }
    }
}

/// A store for received frames, from which they can be replayed, resent as repairs and copied.
pub trait Replica: Frames {
    /// Stores packet `k` of an asset.
    fn store(&mut self, asset: Asset, k: u64, packet: &[u8]);
}

/// The sound under the announcements in one frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sound {
    /// This packet of a song.
    Stored(Asset, u64),
    /// This frame of the leader's live input.
    Live(u64),
    /// No sound.
    Silence,
}

/// The previous song's part in one frame of a crossfade.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Outgoing {
    /// Its encoding.
    pub track: TrackId,
    /// The number of its packet.
    pub packet: u64,
    /// How far the crossfade has got at the start and at the end of the frame, from 0 to 1.
    pub progress: [f32; 2],
}

/// The ingredients of one mixed frame.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Recipe {
    /// The music.
    pub music: Sound,
    /// The song that fades out while `music` fades in.
    pub outgoing: Option<Outgoing>,
    /// The gain of both at the start and at the end of the frame, from 0 to 1.
    pub gain: [f32; 2],
    /// The track and frame of the announcement that is mixed over the music.
    pub voice: Option<(TrackId, u64)>,
}

impl Recipe {
    /// Whether this is a song's frame exactly as it was encoded, which needs no mixing.
    pub fn is_plain(&self) -> bool {
        self.gain == [1.0; 2] && self.outgoing.is_none() && matches!(self.music, Sound::Stored(..))
    }
}
