//! Presence messages: goodbyes, missing listeners, and the pings of `lanradio doctor`.

use serde::{Deserialize, Serialize};

use super::{NodeId, StationId};

/// The maximum number of absences in one datagram.
pub const MAX_ABSENCES: usize = 12;

/// Says that a node is leaving on purpose. It is the node's last message to the group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Goodbye {
    /// The leaving node.
    pub node: NodeId,
}

/// The leader's list of missing listeners. It goes to all nodes, so that the next leader knows it. A long list is sent in parts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Missing {
    /// The station.
    pub station: StationId,
    /// This part replaces the known entries from this node id on.
    pub from: NodeId,
    /// At most [`MAX_ABSENCES`] entries, sorted by node id.
    pub absences: Vec<Absence>,
}

/// A listener that should be playing, but is not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Absence {
    /// The listener.
    pub node: NodeId,
    /// Its name.
    pub name: String,
    /// True if the node is present but has no sound, and false if it is gone.
    pub is_silent: bool,
    /// How long this has lasted, in seconds.
    pub for_s: u32,
}

/// A reachability test, sent to the group or to one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ping {
    /// Identifies this ping.
    pub number: u64,
    /// Whether the answer should also go to the group.
    pub to_all: bool,
}

/// The answer to a ping.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pong {
    /// The number of the ping that this answers.
    pub number: u64,
    /// The name of the answering node.
    pub name: String,
    /// Its version of lanradio.
    pub version: String,
    /// Its wall clock, in seconds since 1970.
    pub wall_s: u64,
    /// The TCP port of its node API; 0 if there is none.
    pub http_port: u16,
    /// It has a loudspeaker.
    pub listens: bool,
}
