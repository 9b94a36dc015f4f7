//! Presence messages: goodbyes, missing listeners, and the pings of `lanradio doctor`.

use minicbor::{Decode, Encode};

use super::ids::{NodeId, SpeakerId, StationId};

/// The maximum number of absences in one datagram.
pub const MAX_ABSENCES: usize = 12;

/// Says that a node is leaving on purpose. It is the node's last message to the group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Goodbye {
    /// The leaving node.
    #[n(0)]
    pub node: NodeId,
}

/// The leader's list of missing listeners. It goes to all nodes, so that the next leader knows it. A long list is sent in parts.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Missing {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// This part replaces the known entries from this node id on.
    #[n(1)]
    pub from: NodeId,
    /// At most [`MAX_ABSENCES`] entries, sorted by node id.
    #[n(2)]
    pub absences: Vec<Absence>,
}

/// A listener that should be playing, but is not.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Absence {
    /// The listener.
    #[n(0)]
    pub node: NodeId,
    /// Its name.
    #[n(1)]
    pub name: String,
    /// True if the node is present but has no sound, and false if it is gone.
    #[n(2)]
    pub is_silent: bool,
    /// How long this has lasted, in seconds.
    #[n(3)]
    pub for_s: u32,
    /// Its loudspeaker, if it has reported one. Unlike the name, that id survives a rename.
    #[n(4)]
    pub speaker: Option<SpeakerId>,
}

/// A reachability test, sent to the group or to one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Ping {
    /// Identifies this ping.
    #[n(0)]
    pub number: u64,
    /// Whether the answer should also go to the group.
    #[n(1)]
    pub to_all: bool,
}

/// The answer to a ping.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Pong {
    /// The number of the ping that this answers.
    #[n(0)]
    pub number: u64,
    /// The name of the answering node.
    #[n(1)]
    pub name: String,
    /// Its version of lanradio.
    #[n(2)]
    pub version: String,
    /// Its wall clock, in seconds since 1970.
    #[n(3)]
    pub wall_s: u64,
    /// The TCP port of its node API; 0 if there is none.
    #[n(4)]
    pub http_port: u16,
    /// It has a loudspeaker.
    #[n(5)]
    pub listens: bool,
}
