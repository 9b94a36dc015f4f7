//! Extra frames that let a track play without the neighbour that it was encoded with.
//!
//! Files that are sent together have no gap between them: the first frame of a track also holds the end of the one before it. As
//! long as both follow each other, that is all. If another track comes between them, two pieces are put in: the end of the first
//! one alone, and the beginning of the second one alone. They are planned, copied and kept like all frames, under a name of their own
//! and with numbers that no track reaches. Which tracks have them is a hint for whoever copies.
//!
//! Nodes of the first release do not copy them. Should one of them lead before it has heard them, it passes over a track that is not in
//! the list; for frames of one that is, it would wait for ever.

use crate::TrackId;

/// The name of what a track needs to sound right alone; and of the track, if that is given.
pub fn pieces_of(track: TrackId) -> TrackId {
    TrackId(track.0.map(|byte| !byte))
}

/// The number of the first frame that ends a track alone, after its last one. A track of so many would last 460 days.
pub const ENDING: u64 = 2_000_000_000;
/// The number of the first frame that begins a track alone, in place of its first ones.
pub const BEGINNING: u64 = ENDING + 1_000;
/// How many frames begin a track alone. After these 160 ms nothing is left of the sound before it in the encoder, whose slowest
/// part is a filter that takes away what is below 3 Hz.
pub const BEGINNING_FRAMES: u64 = 8;
/// The number of the first frame with which a loop goes on after its last track, in place of the first ones of its first track. It
/// is a frame of the last one.
pub const LAP: u64 = BEGINNING + 1_000;
/// How many frames of the first track these replace. The loop's length is no whole number of frames: in these 3.8 s its sound is
/// made up to 10 ms longer or shorter, which is 0.3 % of its pitch, a twentieth of a semitone.
pub const LAP_FRAMES: u64 = 190;

/// Two tracks that were encoded as one sound, each without the other.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Apart {
    /// What plays after the last packet of the first one.
    pub ending: Vec<Vec<u8>>,
    /// What plays instead of the first [`BEGINNING_FRAMES`] packets of the second one.
    pub beginning: Vec<Vec<u8>>,
}
