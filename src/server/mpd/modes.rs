//! MPD's playback modes.
//!
//! A station has a repeat mode only while it is on air, and no random mode. Clients set their modes before they add music, so the server
//! keeps them, and applies them to what is added.

use super::protocol::Order;
use lanradio_wire::command::Repeat;

/// The modes that `status` reports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Modes {
    pub(super) repeat: bool,
    pub(super) single: bool,
    pub(super) random: bool,
}

impl Modes {
    /// The modes after `order`.
    pub(super) fn after(self, order: &Order) -> Modes {
        match *order {
            Order::Repeat(repeat) => Modes { repeat, ..self },
            Order::Single(single) => Modes { single, ..self },
            Order::Random(random) => Modes { random, ..self },
            _ => self,
        }
    }

    /// The station's repeat mode for these.
    pub(super) fn of_station(self) -> Repeat {
        match (self.repeat, self.single) {
            (false, _) => Repeat::Off,
            (true, false) => Repeat::All,
            (true, true) => Repeat::One,
        }
    }
}
