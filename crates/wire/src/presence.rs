//! Presence messages: goodbyes, missing listeners, and the pings of `lanradio doctor`.

use serde::{Deserialize, Serialize};

use super::{NodeId, StationId};

/// Absences in one datagram.
pub const MAX_ABSENCES: usize = 12;

/// "I leave on purpose": to all, as the last thing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Goodbye {
    /// Who.
    pub node: NodeId,
}

/// "These listeners are missing": from the leader to all, so that the next leader knows it. A long list comes in parts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Missing {
    /// Of which station.
    pub station: StationId,
    /// This part replaces what is known from this node on.
    pub from: NodeId,
    /// By node; [`MAX_ABSENCES`] at most.
    pub absences: Vec<Absence>,
}

/// A listener that should be heard, and is not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Absence {
    /// Which.
    pub node: NodeId,
    /// Its name.
    pub name: String,
    /// It is there, and has no sound. Otherwise it is gone.
    pub is_silent: bool,
    /// For how many seconds.
    pub for_s: u32,
}

/// "Who hears this?", to all or to one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ping {
    /// Names this question.
    pub number: u64,
    /// The answer is to go to the group, too.
    pub to_all: bool,
}

/// "I do."
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pong {
    /// The question's.
    pub number: u64,
    /// The name of who answers.
    pub name: String,
    /// Its release.
    pub version: String,
    /// Its wall clock: seconds since 1970.
    pub wall_s: u64,
    /// The TCP port of its node API; 0: none.
    pub http_port: u16,
    /// It has a loudspeaker.
    pub listens: bool,
}
