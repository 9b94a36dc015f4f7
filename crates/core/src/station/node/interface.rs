//! A node's configuration, outputs and events.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crate::station::queue::EntryId;
use crate::station::replication::PlanRequest;
use lanradio_wire::command::Outcome;
use lanradio_wire::control::{EndReason, Message};
use lanradio_wire::media::MediaPacket;
use lanradio_wire::room::Volume;
use lanradio_wire::{FrameIndex, NodeId, StationId, Term, TrackId};

/// What a node has to know when it starts.
#[derive(Clone, Debug)]
pub struct Config {
    /// This process; drawn at random.
    pub node: NodeId,
    /// What it is called; cut to `MAX_NAME_BYTES` (64).
    pub name: String,
    /// The station that it founds, drawn at random; later the one that it follows.
    pub station: StationId,
    /// It has something to send: it founds a station if there is none.
    pub sends: bool,
    /// It takes over if it has to.
    pub standby: bool,
    /// Its place among heirs that are as good; higher goes first.
    pub priority: i16,
    /// How many nodes have to agree for somebody to lead; the founder's value rules the station.
    pub quorum: u16,
    /// The TCP port of this node's API; 0: it has none, and nothing can be copied from it.
    pub http_port: u16,
    /// For random waits.
    pub seed: u64,
    /// The station's buffer, 40 ms to 5 s: at least one frame, at most half of what the programme remembers.
    pub buffer: Duration,
    /// Where frame indices and the station clock begin: 0, unless a debug setting lets the station look old.
    pub first_frame: FrameIndex,
}

/// A packet of the stream that is held here, and not only read from a datagram.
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

    /// The packet.
    pub fn packet(&self) -> MediaPacket<'_> {
        MediaPacket {
            payload: &self.payload,
            ..self.head
        }
    }

    /// The datagram.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.packet().to_bytes()
    }
}

/// What is to be copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fetch {
    /// The plan of this name.
    Plan {
        /// From whose node API.
        from: SocketAddr,
        /// The request.
        request: PlanRequest,
    },
    /// Frames of a track, as many as are there and fit into one answer.
    Frames {
        /// From whose node API.
        from: SocketAddr,
        /// Which track.
        track: TrackId,
        /// The first frame that is missing.
        first: u64,
    },
}

/// What a node wants done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send this frame to the media port of the group.
    Media(StreamPacket),
    /// Send this to the RTCP port of the group.
    Rtcp(Vec<u8>),
    /// Send this to the control port of the group, or to one node.
    Control {
        /// One node; `None` is the group.
        to: Option<SocketAddr>,
        /// What to say.
        message: Message,
    },
    /// A frame that the player misses, from this node's own copy.
    Repair(StreamPacket),
    /// Copy this from another node.
    Fetch(Fetch),
    /// Post a proposal to the leader's node API.
    Propose {
        /// Its address.
        to: SocketAddr,
        /// The format, which determines the path.
        format: ProposalFormat,
        /// The body.
        bytes: Vec<u8>,
    },
    /// Tell the user.
    Event(Event),
}

/// What a user or a script may want to know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The station is on air.
    OnAir {
        /// Which.
        station: StationId,
        /// Its first term.
        term: Term,
    },
    /// Who leads.
    Leader {
        /// In which term.
        term: Term,
        /// Why.
        reason: &'static str,
    },
    /// A track has begun.
    Track {
        /// Its title.
        title: String,
        /// Who plays; may be empty.
        artist: String,
        /// The index of its first frame.
        first_frame: FrameIndex,
    },
    /// Packets of another station are heard, and nothing of its leader on the control port: this node cannot take part.
    Busy {
        /// Which station.
        station: StationId,
    },
    /// The source is slower than real time: nothing is sent until enough is ready.
    Idle,
    /// The station has left the air.
    OffAir {
        /// Why.
        reason: EndReason,
    },
    /// Something to tell, though playing goes on.
    Warning(String),
    /// All of a track of this node's own is held by so many others: it plays on if this node dies.
    Safe {
        /// Which.
        song: EntryId,
        /// Its title.
        title: String,
        /// Who plays; may be empty.
        artist: String,
        /// How many.
        nodes: usize,
        /// Where they are.
        addrs: BTreeSet<IpAddr>,
    },
    /// Another station is on air: this node's tracks are added to its programme.
    Joined {
        /// Its leader's name; empty if only its packets were heard.
        name: String,
        /// What it plays; may be empty.
        title: String,
        /// Who plays there; may be empty.
        artist: String,
        /// Which station.
        station: StationId,
        /// From where it was heard.
        addr: SocketAddr,
    },
    /// Songs that were sent from here before go on in the programme: they are not added again.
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
    /// It does not any more.
    CoverEnd {
        /// The last frame that it sent.
        frame: FrameIndex,
        /// How many it sent.
        sent: u64,
    },
    /// This node leads from here on.
    TookOver {
        /// In which term.
        term: Term,
        /// Its first frame.
        frame: FrameIndex,
        /// For how long the leader had been silent.
        silence: Duration,
    },
    /// Nobody answers: this node goes on alone.
    Solo {
        /// Its first frame.
        frame: FrameIndex,
    },
    /// This node led, and another one does now.
    SteppedDown {
        /// Why.
        reason: &'static str,
    },
    /// This node led, and has handed over.
    HandedOver {
        /// To whom.
        to: NodeId,
        /// The successor's first frame.
        frame: FrameIndex,
    },
    /// Somebody wants it louder here, or less loud: it is to be heard like this.
    Volume(Volume),
    /// What came of a command that was given here.
    Commanded {
        /// Which.
        number: u64,
        /// What came of it.
        outcome: Outcome,
    },
    /// Somebody has skipped the live sound of this node.
    LiveSkipped,
    /// Nothing more will come out of this node.
    Done,
}

/// Whose is a packet of the media port, to a node that follows a station or leads it?
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The leader's, or sent in its place.
    Followed,
    /// Of another leader, which may be followed soon.
    Rival,
    /// It is not to be used, for this reason.
    Refused(&'static str),
    /// The node follows nobody, or what it knows says nothing against it: where it belongs in time has to decide.
    Unknown,
}

/// What is on air right now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Playing {
    /// The track's title.
    pub title: String,
    /// Who plays; may be empty.
    pub artist: String,
    /// How much of it has been sent.
    pub position: Duration,
    /// Its length, once that is known.
    pub duration: Option<Duration>,
}

/// The format of a proposal on the node API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProposalFormat {
    /// `POST /queue`.
    Current,
    /// `POST /programme`, the submission of the released nodes.
    Released,
}

impl ProposalFormat {
    /// The path to post to.
    pub fn path(self) -> &'static str {
        match self {
            ProposalFormat::Current => "/queue",
            ProposalFormat::Released => "/programme",
        }
    }
}
