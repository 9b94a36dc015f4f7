//! The joints of one track: the few extra frames that let it start or end without its gapless neighbour.

use crate::copied_track::CopiedTrack;
use crate::shelf::Held;
use lanradio_wire::TrackId;
use lanradio_wire::asset::Joint;

/// The packets of each kind of [`Joint`].
#[derive(Debug)]
pub(super) struct Joints([CopiedTrack; 3]);

impl Joints {
    pub(super) fn new(track: TrackId) -> Joints {
        Joints(std::array::from_fn(|_| CopiedTrack::new(track)))
    }

    pub(super) fn get(&self, joint: Joint) -> &CopiedTrack {
        &self.0[joint as usize]
    }

    pub(super) fn get_mut(&mut self, joint: Joint) -> &mut CopiedTrack {
        &mut self.0[joint as usize]
    }
}

impl Held for Joints {
    fn bytes_held(&self) -> usize {
        self.0.iter().map(CopiedTrack::bytes_held).sum()
    }
}
