//! Extra frames that let a track play without the neighbour that it was encoded with.
//!
//! Files that are sent together play without a gap: the first frame of a track also holds the end of the previous one. That is enough while
//! they play in order. If another track comes between them, two pieces are inserted: the end of the first track and the beginning of the
//! second, each encoded alone. These pieces are the track's [joints](crate::asset::Joint), and are planned, copied and stored like other
//! frames.

use serde::{Deserialize, Serialize};

/// The length of the joint that begins a track alone. After these 160 ms, the encoder retains nothing of the preceding audio; its longest
/// memory is a 3 Hz high-pass filter.
pub const BEGINNING_FRAMES: u64 = 8;
/// The number of frames of a loop's first track that its lap replaces. A loop is not a whole number of frames long, so these 3.8 s are
/// stretched or shortened by up to 10 ms. That changes the pitch by 0.3 %, a twentieth of a semitone.
pub const LAP_FRAMES: u64 = 190;

/// The pieces that separate two tracks which were encoded as one stream.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Apart {
    /// The packets that follow the last packet of the first track.
    pub ending: Vec<Vec<u8>>,
    /// The packets that replace the first [`BEGINNING_FRAMES`] packets of the second track.
    pub beginning: Vec<Vec<u8>>,
}
