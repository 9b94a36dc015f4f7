//! The messages by which nodes agree which of them resumes a station, and which of two sides keeps it.

use minicbor::{Decode, Encode};

use super::presence::is_name;
pub use crate::side::{Command, Lineage, Side, Version};
use crate::{NodeId, StationId};

/// A message about resuming. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Message {
    /// The sender is about to resume a station from its disk.
    #[n(0)]
    Offer {
        /// The station's name; empty for the unnamed one.
        #[n(0)]
        station: String,
        /// The state that the sender has stored.
        #[n(1)]
        version: Version,
    },
    /// The sender leads a station, and knows of another whose leader's heartbeats carry no side.
    #[n(1)]
    Claim {
        /// The station's name.
        #[n(0)]
        station: String,
        /// The station's id.
        #[n(1)]
        id: StationId,
        /// The sender's id in that station.
        #[n(2)]
        leader: NodeId,
        /// The sender's side.
        #[n(3)]
        side: Side,
    },
    /// The sender hears a station that was stopped on its side.
    #[n(2)]
    Stopped {
        /// The station's id.
        #[n(0)]
        id: StationId,
        /// The side on which it was stopped, with the stop as its last command.
        #[n(1)]
        side: Side,
    },
}

impl Message {
    /// The name of the station that the message is about, if it has one.
    pub fn station(&self) -> Option<&str> {
        match self {
            Message::Offer { station, .. } | Message::Claim { station, .. } => Some(station),
            Message::Stopped { .. } => None,
        }
    }

    pub(super) fn is_valid(&self) -> bool {
        self.station().is_none_or(is_name)
    }
}
