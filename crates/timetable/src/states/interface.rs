//! What the owner of the [`States`](super::States) passes in, and what it gets back.

use crate::RuleId;
use lanradio_core::site::{Document, Saved};
use lanradio_wire::NodeId;
use lanradio_wire::site::{Key, Presence, Value};

/// What a node knows of its site and its station.
pub struct Surroundings<'a> {
    /// Its copy of the document.
    pub document: &'a Document,
    /// Changes with the document and with any node's presence.
    pub revision: u64,
    /// The playlists and radios.
    pub saved: &'a Saved,
    /// Its process, and what it says about itself.
    pub own: (NodeId, &'a Presence),
    /// The same for the other running nodes.
    pub others: &'a [(NodeId, &'a Presence)],
    /// Its speaker gets its volume back after a restart.
    pub keeps_volume: bool,
    /// It can play from the library.
    pub has_library: bool,
    /// It leads its station, or follows a leader.
    pub is_on_air: bool,
    /// Some resident is about to put its station on air from a stored queue.
    pub is_resuming: bool,
    /// Whether its station's queue is known to lack the songs of the [`Output::Play`] with this number.
    pub lacks: &'a dyn Fn(u64) -> bool,
}

/// What the owner has to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Set this room's volume, in per cent, and leave it muted if it is.
    Volume(u16),
    /// Replace a station's queue with a loop of this music, and report the result.
    Play {
        /// Empty for the unnamed one.
        station: String,
        /// As the rule names it.
        music: String,
        /// In random order.
        shuffle: bool,
        /// Identifies the command. Nodes that do the same at the same time have the same one.
        number: u64,
    },
    /// Pause a station, and report the result.
    Pause {
        /// As above.
        station: String,
        /// As above.
        number: u64,
    },
    /// Write this field of the document.
    Write(Key, Value),
    /// Report that this node has applied a rule, or ended its span.
    Applied {
        /// The rule.
        rule: RuleId,
        /// Its span has ended.
        is_end: bool,
    },
    /// Warn that a rule's music cannot be started or ended yet. It comes once for each boundary.
    Failed {
        /// The rule.
        rule: RuleId,
        /// Its span has ended.
        is_end: bool,
        /// The reason that the owner gave.
        why: String,
    },
}

/// Why an [`Output::Play`] or an [`Output::Pause`] has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The library is being scanned, so it may have only a part of the music.
    Scanning,
    /// The music is not available, so no command was sent.
    Unavailable(String),
    /// The command was refused, or got no answer.
    Refused(String),
}
