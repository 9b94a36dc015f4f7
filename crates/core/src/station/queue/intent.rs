//! What a song was added for, and the seeds that derive from a request.

use minicbor::{Decode, Encode};

use crate::station::random::Random;

/// What the user who added a song has asked for. It never changes, and an undo keeps it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Intent {
    /// The request to play that has added it, by its [`RequestSeeds::ids`].
    #[n(0)]
    pub request: Option<u64>,
    /// Set for a wish: the tag of its guest, or 0 for the staff.
    #[n(1)]
    pub wisher: Option<u32>,
    /// A guest has uploaded it.
    #[n(2)]
    pub is_guest_upload: bool,
    /// It was added in a random order, which makes it background music.
    #[n(3)]
    pub is_shuffled: bool,
    /// It is part of an *interlude*: music after whose natural end the timetable's music returns.
    #[n(4)]
    pub is_interlude: bool,
}

/// What derives from the number of a request to play, so that a repetition at any node gives the same entries.
#[derive(Clone, Copy, Debug)]
pub struct RequestSeeds {
    /// The number of the command that plays its first song.
    pub command: u64,
    /// The seed of its songs' order, if they are shuffled.
    pub order: Option<u64>,
    /// The seed of its songs' ids; see [`EntryId::sequence`](super::EntryId::sequence).
    pub ids: u64,
}

impl Intent {
    /// Whether the request with this number has added the song.
    pub fn is_of_request(self, number: u64) -> bool {
        let seed = |is_shuffled| Some(RequestSeeds::of(number, is_shuffled).ids);
        [seed(false), seed(true)].contains(&self.request)
    }

    /// Whether the song is a wish or a guest's upload. A replacement can keep these.
    pub fn is_wished_for(self) -> bool {
        self.wisher.is_some() || self.is_guest_upload
    }
}

impl RequestSeeds {
    /// The seeds of the request with this number.
    pub fn of(number: u64, is_shuffled: bool) -> RequestSeeds {
        let mut random = Random::new(Random::new(number).bits());
        let command = random.bits();
        let order = is_shuffled.then(|| random.bits());
        RequestSeeds {
            command,
            order,
            ids: random.seed(),
        }
    }
}
