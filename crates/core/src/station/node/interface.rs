//! A node's configuration, outputs and events.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crate::station::planner::Start;
use crate::station::queue::EntryId;
use crate::station::replication::PlanRequest;
use lanradio_wire::asset::Asset;
use lanradio_wire::command::Outcome;
use lanradio_wire::control::{EndReason, Message};
use lanradio_wire::media::MediaPacket;
use lanradio_wire::{FrameIndex, NodeId, StationId, Term};

/// A node's configuration.
#[derive(Clone, Debug)]
pub struct Config {
    /// The random id of this process.
    pub node: NodeId,
    /// The node's name, which is truncated to `MAX_NAME_BYTES` (64).
    pub name: String,
    /// The random id of the station to found. Later it is the station that the node takes part in.
    pub station: StationId,
    /// The node has music to send, and founds a station if there is none.
    pub sends: bool,
    /// The node takes over if the leader fails.
    pub standby: bool,
    /// Breaks ties between equally ready heirs. The higher priority goes first.
    pub priority: i16,
    /// How many nodes must agree on a leader. The founder's value applies to the whole station.
    pub quorum: u16,
    /// The TCP port of this node's API. With 0 it has none, and nothing can be copied from it.
    pub http_port: u16,
    /// The seed for random delays.
    pub seed: u64,
    /// The buffer of a station that this node founds, 40 ms to 5 s: at least one frame, and at most half of the past that the timeline keeps.
    pub buffer: Duration,
    /// Where frame indices and the station clock begin: 0, unless a debug setting makes the station look old.
    pub first_frame: FrameIndex,
}

/// A media packet that owns its payload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamPacket {
    head: MediaPacket<'static>,
    payload: Vec<u8>,
}

impl StreamPacket {
    /// A copy of `packet`.
    pub fn of(packet: &MediaPacket<'_>) -> StreamPacket {
        StreamPacket {
            head: MediaPacket {
                payload: &[],
                ..*packet
            },
            payload: packet.payload.to_vec(),
        }
    }

    /// Borrows it as a `MediaPacket`.
    pub fn packet(&self) -> MediaPacket<'_> {
        MediaPacket {
            payload: &self.payload,
            ..self.head
        }
    }

    /// Serialises it as a datagram.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.packet().to_bytes()
    }
}

/// A request to another node's API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fetch {
    /// Fetch a plan.
    Plan {
        /// The address of the node API.
        from: SocketAddr,
        /// The request.
        request: PlanRequest,
    },
    /// Fetch packets of an asset: as many as are available and fit into one piece.
    Frames {
        /// The address of the node API.
        from: SocketAddr,
        /// The asset.
        asset: Asset,
        /// The first packet that is missing.
        first: u64,
        /// The size of the piece.
        bytes: usize,
    },
}

/// An action for the node's owner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeOutput {
    /// Send this frame to the media port of the group.
    Media(StreamPacket),
    /// Send this to the RTCP port of the group.
    Rtcp(Vec<u8>),
    /// Send this to the control port of the group, or to one node.
    Control {
        /// The destination; `None` for the group.
        to: Option<SocketAddr>,
        /// The message.
        message: Message,
    },
    /// Give the player this frame, which it lacks and this node has a copy of.
    Repair(StreamPacket),
    /// Copy this from another node.
    Fetch(Fetch),
    /// Post a proposal to the leader's node API.
    Propose {
        /// Its address.
        to: SocketAddr,
        /// The body.
        bytes: Vec<u8>,
    },
    /// Report this to the user.
    Event(Event),
}

/// An event of interest to users and scripts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The station is on air.
    OnAir {
        /// The station's id.
        station: StationId,
        /// Its first term.
        term: Term,
    },
    /// The station has a new leader or a new term.
    Leader {
        /// The new term.
        term: Term,
        /// The cause of the change.
        reason: &'static str,
    },
    /// A track has begun.
    Track {
        /// Its title.
        title: String,
        /// Its artist; may be empty.
        artist: String,
        /// The index of its first frame.
        first_frame: FrameIndex,
    },
    /// Another station's media packets arrive, but none of its leader's control messages, so this node cannot join it.
    Busy {
        /// The other station.
        station: StationId,
    },
    /// The source is slower than real time: nothing is sent until enough is ready.
    Idle,
    /// The station has left the air.
    OffAir {
        /// Why it ended.
        reason: EndReason,
    },
    /// A problem that does not stop the music.
    Warning(String),
    /// Other nodes hold the whole of one of this node's songs, so it keeps playing if this node dies.
    Safe {
        /// The song's id.
        song: EntryId,
        /// Its title.
        title: String,
        /// Its artist; may be empty.
        artist: String,
        /// The number of nodes that hold it.
        nodes: usize,
        /// Their addresses.
        addrs: BTreeSet<IpAddr>,
    },
    /// Another station is on air, so this node has joined it and adds its songs to that queue.
    Joined {
        /// Its leader's name; empty if only its packets were heard.
        name: String,
        /// The title that is playing; may be empty.
        title: String,
        /// Its artist; may be empty.
        artist: String,
        /// The station's id.
        station: StationId,
        /// The leader's address.
        addr: SocketAddr,
    },
    /// Songs that an earlier run sent from here are still in the queue, so they are not added again.
    Found,
    /// A song that was added here has another id from now on, usually because it was in the queue already.
    Renamed {
        /// The id that it had.
        from: EntryId,
        /// Its id in the queue.
        to: EntryId,
    },
    /// The leader is silent: this node sends in its place.
    Covering {
        /// The first frame that was missing.
        frame: FrameIndex,
    },
    /// This node has stopped covering.
    CoverEnd {
        /// The last frame that it sent.
        frame: FrameIndex,
        /// The number of frames that it sent.
        sent: u64,
    },
    /// This node has taken over as the leader.
    TookOver {
        /// Its term.
        term: Term,
        /// Its first frame.
        frame: FrameIndex,
        /// How long the old leader had been silent.
        silence: Duration,
    },
    /// No other node answers, so this node continues alone.
    Solo {
        /// Its first frame.
        frame: FrameIndex,
    },
    /// This node has stopped leading without a handover.
    SteppedDown {
        /// Why it stepped down.
        reason: &'static str,
    },
    /// This node has handed the station over.
    HandedOver {
        /// The successor.
        to: NodeId,
        /// The successor's first frame.
        frame: FrameIndex,
    },
    /// A command that was given here has completed.
    Commanded {
        /// The command's number.
        number: u64,
        /// Its outcome.
        outcome: Outcome,
    },
    /// Somebody has started or resumed music on the station that this node leads.
    Started(Start),
    /// A user has skipped this node's live sound.
    LiveSkipped,
    /// A command has told this leader to keep the station's media off multicast.
    UnicastOnly,
    /// The node has finished, and produces no more output.
    Done,
}

/// A node's classification of a media packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The packet is from the followed leader, or was sent in its place.
    Followed,
    /// The packet is from another leader, which may be followed soon.
    Rival,
    /// The packet is rejected for this reason.
    Refused(&'static str),
    /// The node follows no leader, or has no evidence against the packet. The player must judge it by its timing.
    Unknown,
}

/// What is on air right now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Playing {
    /// The track's title.
    pub title: String,
    /// Its artist; may be empty.
    pub artist: String,
    /// How much of it has been sent.
    pub position: Duration,
    /// Its length, once that is known.
    pub duration: Option<Duration>,
}
