//! The starts of music that this node learns of: as the leader that carries them out, or as a sender that has just joined.

use std::time::Duration;

use super::Participant;
use lanradio_core::station::node::Event;
use lanradio_core::station::planner::Start;

/// How long a sender takes to find its station, and to put its first sound on air.
const COMES_UP_WITHIN: Duration = Duration::from_secs(10);

/// The starts that have not been passed on.
pub(super) struct Starts {
    latest: Option<Start>,
    /// This is a `send` that has neither founded a station nor joined one.
    is_new_sender: bool,
    has_just_joined: bool,
}

impl Starts {
    pub(super) fn new(is_sender: bool) -> Starts {
        Starts {
            latest: None,
            is_new_sender: is_sender,
            has_just_joined: false,
        }
    }

    pub(super) fn handle_event(&mut self, event: &Event) {
        match event {
            Event::Started(start) => self.latest = self.latest.max(Some(*start)),
            Event::Joined { .. } => self.has_just_joined |= std::mem::take(&mut self.is_new_sender),
            Event::OnAir { .. } => self.is_new_sender = false,
            _ => {}
        }
    }
}

impl Participant {
    /// The start since the last call, if any. A `send` that joins a station counts, or its songs would wait for ever on a station whose
    /// rooms sleep. A resident sender's first sound does not count, because that sender also starts after a power cut.
    pub(crate) fn take_start(&mut self, is_resident: bool) -> Option<Start> {
        let has_joined = std::mem::take(&mut self.starts.has_just_joined) && !is_resident;
        let start = self
            .starts
            .latest
            .take()
            .or(has_joined.then_some(Start::Change));
        let is_coming_up =
            is_resident && self.role.sends() && self.now < self.woke_at + COMES_UP_WITHIN;
        start.filter(|_| !is_coming_up)
    }
}
