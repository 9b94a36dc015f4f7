//! The inputs and outputs of [`States`](super::States).

use std::time::Duration;

use jiff::Timestamp;

use crate::RuleId;
use crate::rule::MusicKind;
use lanradio_core::site::{Document, Loan, Saved};
use lanradio_wire::NodeId;
use lanradio_wire::site::{Key, Presence, Value};

/// How long a room takes for a change of its volume or its station that the timetable makes.
pub const FADE: Duration = Duration::from_secs(4);

/// The timing of a gradual change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ramp {
    /// How long the whole change takes.
    pub length: Duration,
    /// How much of that has passed.
    pub elapsed: Duration,
    /// How long to wait before the change begins.
    pub delay: Duration,
}

impl Ramp {
    /// The ramp of a rule that has none of its own.
    pub const SHORT: Ramp = Ramp {
        length: FADE,
        elapsed: Duration::ZERO,
        delay: Duration::ZERO,
    };

    /// The ramp of a volume that rises at closing time. It waits for the music's fade, which is heard about a second late.
    pub const AFTER_MUSIC: Ramp = Ramp {
        delay: FADE.saturating_add(Duration::from_secs(2)),
        ..Ramp::SHORT
    };
}

/// The volume of a node's speaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OwnVolume {
    /// The volume before any limit.
    pub percent: u16,
    /// Identifies the edit by which a person has set this volume, if one has.
    pub set_by_hand: Option<u64>,
}

impl OwnVolume {
    /// The volume of a new room.
    pub const FULL: OwnVolume = OwnVolume {
        percent: 100,
        set_by_hand: None,
    };
}

/// What a node knows of its site and its station.
pub struct Surroundings<'a> {
    /// The node's copy of the document.
    pub document: &'a Document,
    /// Changes with the document and with any node's presence.
    pub revision: u64,
    /// The playlists and radios.
    pub saved: &'a Saved,
    /// The node's own process and presence.
    pub own: (NodeId, &'a Presence),
    /// The process and presence of each other running node.
    pub others: &'a [(NodeId, &'a Presence)],
    /// The station that the node's room returns to, or would be turned on to.
    pub usual_station: Option<&'a str>,
    /// The volume of the node's speaker, if it has one.
    pub volume: OwnVolume,
    /// True if the node's speaker restores its volume after a restart.
    pub keeps_volume: bool,
    /// True if the node can play from the library.
    pub has_library: bool,
    /// True if the node leads its station, or follows a leader.
    pub is_on_air: bool,
    /// True if some resident is about to put the node's station on air from a stored queue.
    pub is_resuming: bool,
    /// Returns true if the station's queue is known to lack the songs of the [`Output::Play`] with this number.
    pub lacks: &'a dyn Fn(u64) -> bool,
}

/// The opening hours of a station at this moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hours {
    /// The rule whose music holds, and since when; `None` outside the opening hours.
    pub open: Option<(RuleId, Timestamp)>,
    /// Whether the station has that music, as opposed to something that somebody has chosen.
    pub has_rules_music: bool,
    /// When a rule next starts or ends there; `None` if none does for weeks.
    pub until: Option<Timestamp>,
}

/// What the owner has to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Set this room's volume, in per cent, and leave it muted if it is.
    Volume(u16),
    /// The same, over this ramp.
    RampVolume(u16, Ramp),
    /// Silence this room's music within [`FADE`], until the next [`Output::FadeIn`].
    FadeOut,
    /// Raise this room's music from silence.
    FadeIn(Ramp),
    /// Lend this node's speaker to the station of a rule, or return it.
    Lend(Option<Loan>),
    /// Wake this room if it is asleep.
    Wake,
    /// Replace a station's queue with a loop of this music, and report the result.
    Play {
        /// The station's name, which is empty for the unnamed station.
        station: String,
        /// The music, as the rule names it.
        music: String,
        /// What that name stands for, if the rule knows.
        kind: Option<MusicKind>,
        /// Whether to play it in random order.
        shuffle: bool,
        /// Identifies the command. Nodes that issue the same command at the same time use the same number.
        number: u64,
    },
    /// Pause a station, and report the result.
    Pause {
        /// The station's name, which is empty for the unnamed station.
        station: String,
        /// Identifies the command, as for `Play`.
        number: u64,
        /// The music fades out first. It does not if it has resumed after closing time, and should not be playing at all.
        fades: bool,
    },
    /// Write this field of the document.
    Write(Key, Value),
    /// Amend this field of the document, which moves a speaker back to its home. It comes after the other outputs of its time.
    Return(Key, Value),
    /// Report that this node has applied a rule, or ended its span.
    Applied {
        /// The rule.
        rule: RuleId,
        /// True if the rule's span has ended.
        is_end: bool,
    },
    /// Warn that a rule's music cannot be started or ended yet. This is emitted once for each boundary.
    Failed {
        /// The rule.
        rule: RuleId,
        /// True if the rule's span has ended.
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
