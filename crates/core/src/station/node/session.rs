//! The state of a node that belongs to one station.
//!
//! A session is replaced as a whole when the node stops following the station, so a new field is reset unless [`Session::end`] names it.

use std::net::SocketAddr;
use std::ops::Range;
use std::time::Duration;

use super::Config;
use super::payloads::Mixed;
use crate::station::clock::Clock;
use crate::station::contest::Background;
use crate::station::frame_history::FrameHistory;
use crate::station::plan::Plan;
use crate::station::queue::{Cause, EntryId};
use crate::station::repair::Repair;
use crate::station::replication::{Copier, Holdings, PlanServer, PlanSync};
use crate::station::roster::Roster;
use lanradio_wire::election::{Confirm, TakeoverReadiness};
use lanradio_wire::ids::Numbering;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, Term, TrackId};

/// A node's part in one station, through all of its roles there.
#[derive(Debug)]
pub(super) struct Session {
    pub(super) numbering: Numbering,
    /// The buffer with which this node leads: its own as a founder, the station's as a successor. A command can change it.
    pub(super) buffer: Duration,
    /// The quorum with which this node leads: its own as a founder, the station's as a successor.
    pub(super) quorum: u16,
    /// The plan: the leader's own, or a follower's copy.
    pub(super) plan: Plan,
    pub(super) roster: Roster,
    /// The frames that were recently on air.
    pub(super) history: FrameHistory,
    pub(super) mixed: Mixed,
    pub(super) sync: PlanSync,
    pub(super) server: PlanServer,
    pub(super) copier: Copier,
    pub(super) holdings: Holdings,
    pub(super) repair: Repair,
    pub(super) clock: Clock,
    /// Frames that were sent but must not be played, because a command has replaced them.
    pub(super) hushed: Range<FrameIndex>,
    /// How ready this node is to take over.
    pub(super) readiness: TakeoverReadiness,
    /// This node's last confirmation, and where it went.
    pub(super) confirmed: Option<(SocketAddr, Confirm)>,
    /// This node's watermark; see [`Holdings`].
    pub(super) held_to: Option<TrackId>,
    /// When `readiness` and `held_to` were last computed.
    pub(super) assessed_at: Option<Instant>,
    /// The first frame of the last track whose start was reported as an event.
    pub(super) reported_track: Option<FrameIndex>,
    /// Set while the last frames of a station that has ended can be repaired.
    pub(super) ended: Option<Box<Ended>>,
    /// The entries that were removed before the station ended here. It may have ended only in this part of the network.
    pub(super) removed: Vec<EntryId>,
    /// This node founds the station with a queue from its disk.
    pub(super) is_resumed: bool,
    /// The other station that this node last heard while it was leading.
    pub(super) other_station: Option<OtherStation>,
    /// What the site knows of the station.
    pub(super) background: Background,
}

/// Another station on a leader's group.
#[derive(Clone, Copy, Debug)]
pub(super) struct OtherStation {
    /// The start of the period in which some other station has been heard without a break.
    pub(super) since: Instant,
    pub(super) heard_at: Instant,
}

/// What is needed to rebuild the last packets of a station that has ended.
#[derive(Debug)]
pub(super) struct Ended {
    pub(super) plan: Plan,
    pub(super) term: Term,
}

impl Session {
    /// A session in `config.station`, with an empty plan that begins at `first`.
    pub(super) fn new(config: &Config, first: FrameIndex) -> Session {
        Session {
            numbering: Numbering::of(config.station),
            buffer: config.buffer,
            quorum: config.quorum,
            plan: Plan::new(first),
            roster: Roster::default(),
            history: FrameHistory::default(),
            mixed: Mixed::default(),
            sync: PlanSync::default(),
            server: PlanServer::default(),
            copier: Copier::default(),
            holdings: Holdings::default(),
            repair: Repair::default(),
            clock: Clock::new(config.station, config.node),
            hushed: Range::default(),
            readiness: TakeoverReadiness::default(),
            confirmed: None,
            held_to: None,
            assessed_at: None,
            reported_track: None,
            ended: None,
            removed: Vec::new(),
            is_resumed: false,
            other_station: None,
            background: Background::default(),
        }
    }

    /// Replaces this session with an empty one in the same station, and returns the old one.
    ///
    /// The clock, the node's readiness and the removals are kept, since the node may rejoin the station under another leader. The hushed
    /// frames are kept if the station's last buffer `is_playing_out`.
    pub(super) fn end(&mut self, config: &Config, is_playing_out: bool) -> Session {
        let mut old = std::mem::replace(self, Session::new(config, FrameIndex(0)));
        std::mem::swap(&mut self.clock, &mut old.clock);
        self.readiness = old.readiness;
        self.held_to = old.held_to;
        self.assessed_at = old.assessed_at;
        self.removed = if old.plan.has_whole_queue() {
            old.plan.queue().dropped(Cause::Removed).collect()
        } else {
            std::mem::take(&mut old.removed)
        };
        if is_playing_out {
            self.hushed = old.hushed.clone();
        }
        old
    }
}
