//! Repair of a *backlog*: the frames that the stream will never bring to a room, because it has just tuned in or a cut has replaced them.
//!
//! A backlog is many frames at once. On a slow link their repairs would queue up in front of the stream, so the room paces its requests
//! with a window, as TCP does. After a cut every room without a copy has the same backlog, which is more than the shared budget holds. The
//! cut itself therefore pays for those repairs.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use lanradio_wire::cut::{Cut, MAX_BACKLOG};
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex};

/// The number of requests that may be outstanding at first. At 0.5 Mbit/s, their repairs delay the stream by about 30 ms.
const BACKLOG_WINDOW: usize = 4;
/// Two repairs that arrive within this time of each other show a link of at least 2 Mbit/s.
const FAST_SPACING: Duration = Duration::from_millis(2);
/// How many repairs a node gets for each frame that a cut has replaced. The second one makes up for loss.
const REPAIRS_PER_CUT_FRAME: u64 = 2;
/// The maximum number of nodes whose repairs one cut pays for.
const MAX_PAID_NODES: usize = 256;

/// The pace of a room's requests for its backlog.
#[derive(Debug, Default)]
pub(super) struct Pace {
    /// By how much the window has grown.
    growth: usize,
    asked_at: Instant,
    answered_at: Instant,
}

impl Pace {
    /// When the next frame may be requested. A full window still allows one in each slot, so that a long round trip keeps up.
    pub(super) fn ready_at(&self, outstanding: usize) -> Instant {
        if self.room(outstanding) > 0 {
            self.asked_at
        } else {
            self.asked_at + FRAME
        }
    }

    /// How many frames may be requested now.
    pub(super) fn allowance(&self, outstanding: usize, now: Instant) -> usize {
        let is_ready = self.ready_at(outstanding) <= now;
        self.room(outstanding).max(is_ready.into())
    }

    pub(super) fn handle_asked(&mut self, now: Instant) {
        self.asked_at = now;
    }

    /// Widens the window if the link has proved fast.
    pub(super) fn handle_answer(&mut self, now: Instant) {
        self.growth += usize::from(now.since(self.answered_at) < FAST_SPACING);
        self.answered_at = now;
    }

    fn room(&self, outstanding: usize) -> usize {
        (BACKLOG_WINDOW + self.growth).saturating_sub(outstanding)
    }
}

/// The repairs that a holder owes to the nodes of its station for the latest cut.
#[derive(Debug, Default)]
pub(super) struct CutCredit {
    cut: Cut,
    /// The repairs that each node has had.
    spent: BTreeMap<SocketAddr, u64>,
}

impl CutCredit {
    /// Renews the credit if this cut is a new one.
    pub(super) fn handle_cut(&mut self, cut: Cut) {
        if std::mem::replace(&mut self.cut, cut) != cut {
            self.spent.clear();
        }
    }

    /// Charges for a repair of frame `index`. Returns false if the cut does not pay for it.
    pub(super) fn spend(&mut self, node: SocketAddr, index: FrameIndex) -> bool {
        let has_room = self.spent.len() < MAX_PAID_NODES || self.spent.contains_key(&node);
        if !has_room || !self.cut.backlog().contains(&index) {
            return false;
        }
        let spent = self.spent.entry(node).or_default();
        *spent += 1;
        *spent <= REPAIRS_PER_CUT_FRAME * MAX_BACKLOG
    }
}
