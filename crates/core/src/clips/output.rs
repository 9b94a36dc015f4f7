//! What the clip protocol asks its driver to do.

use std::net::{Ipv4Addr, SocketAddr};

use crate::site::Destination;
use lanradio_wire::site::clip::{Message, Outcome};
use lanradio_wire::time::ClockMap;
use lanradio_wire::{NodeId, TrackId};

/// A running node of the site.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Its process.
    pub process: NodeId,
    /// Its UDP address.
    pub addr: SocketAddr,
}

impl Peer {
    /// Where the site sends the message of an [`Output::Send`].
    pub fn destination(to: Option<Peer>) -> Destination {
        to.map_or(Destination::All, |peer| Destination::Node(peer.addr))
    }

    /// This node itself. Its messages bypass the network, so it needs no address.
    pub(super) fn local(process: NodeId) -> Peer {
        Peer {
            process,
            addr: (Ipv4Addr::UNSPECIFIED, 0).into(),
        }
    }
}

/// One action for the driver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send a message at once, because it may carry a time stamp.
    Send {
        /// The receiver; `None` for all nodes of the site.
        to: Option<Peer>,
        /// The message.
        message: Message,
    },
    /// An event of a clip that plays in this room.
    Room(TrackId, RoomEvent),
    /// The rooms that answer have received a clip of this node, and will play it in its turn.
    Accepted {
        /// The clip.
        clip: TrackId,
        /// The speakers that will not play it.
        failed: Vec<Receipt>,
    },
    /// A clip of this node is over.
    Done {
        /// The clip.
        clip: TrackId,
        /// One for each addressed speaker.
        receipts: Vec<Receipt>,
        /// Somebody cancelled it.
        is_cancelled: bool,
    },
    /// A cancellation by this node is complete.
    Cancelled {
        /// The number of the request.
        number: u64,
        /// The clips that it stopped.
        clips: Vec<TrackId>,
    },
}

/// A step of a clip in this room.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoomEvent {
    /// The clip is waiting, so the sound device should be open.
    Prepare,
    /// Its next packets, in order and each once.
    Packets(Vec<Vec<u8>>),
    /// When it plays. This is repeated as the estimate improves.
    Schedule {
        /// Maps local time to the position in the clip, with the room's delay applied.
        clock: ClockMap,
        /// The clip's length, if that is known.
        frames: Option<u32>,
    },
    /// Its first frame is being heard.
    Began,
    /// The last event: nothing more of the clip is to be heard.
    Ended(Outcome),
}

/// What one speaker did with a clip.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Receipt {
    /// The speaker's process.
    pub process: NodeId,
    /// `None` if it did not answer.
    pub outcome: Option<Outcome>,
}
