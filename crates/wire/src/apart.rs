//! Extra frames that let a track play without the neighbour that it was encoded with.
//!
//! Files that are sent together play without a gap: the first frame of a track also holds the end of the previous one. That is enough while
//! they play in order. If another track comes between them, two pieces are inserted: the end of the first track and the beginning of the
//! second, each encoded alone. These pieces are planned, copied and stored like other frames, under a track id of their own and with frame
//! numbers that no track reaches. Which tracks have them is only a hint for the nodes that copy.
//!
//! Nodes of release 0.1.0 do not copy the pieces. If such a node leads before it has received them, it skips them, because their id is
//! not in the playlist. Under the id of a listed track, it would wait for them for ever.

use crate::TrackId;

/// Maps a track's id to the id of its extra pieces, and back.
pub fn pieces_of(track: TrackId) -> TrackId {
    TrackId(track.0.map(|byte| !byte))
}

/// The first frame number of the piece that ends a track alone, after its last frame. A track this long would last 460 days.
pub const ENDING: u64 = 2_000_000_000;
/// The first frame number of the piece that begins a track alone, in place of its first frames.
pub const BEGINNING: u64 = ENDING + 1_000;
/// The length of that piece. After these 160 ms, the encoder retains nothing of the preceding audio; its longest memory is a 3 Hz high-pass
/// filter.
pub const BEGINNING_FRAMES: u64 = 8;
/// The first frame number of the piece that continues a loop after its last track, in place of the first frames of its first track. The
/// piece belongs to the last track.
pub const LAP: u64 = BEGINNING + 1_000;
/// The number of frames of the first track that this piece replaces. A loop is not a whole number of frames long, so these 3.8 s are
/// stretched or shortened by up to 10 ms. That changes the pitch by 0.3 %, a twentieth of a semitone.
pub const LAP_FRAMES: u64 = 190;

/// The pieces that separate two tracks which were encoded as one stream.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Apart {
    /// The packets that follow the last packet of the first track.
    pub ending: Vec<Vec<u8>>,
    /// The packets that replace the first [`BEGINNING_FRAMES`] packets of the second track.
    pub beginning: Vec<Vec<u8>>,
}
