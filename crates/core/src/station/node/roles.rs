//! A node's roles and the state of each. `transitions` moves between them.

use std::time::Duration;

use super::follower::Follower;
use super::leader::Leader;
use lanradio_wire::control::EndReason;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId};

/// How long a founder listens.
pub(super) const LISTEN: Duration = Duration::from_millis(250);
/// When a founder sends its second hello.
pub(super) const ASK_AGAIN_AFTER: Duration = Duration::from_millis(100);
/// The longest that a founder listens. Without a limit, founders with lower ids could delay it for ever.
const LISTEN_AT_MOST: Duration = Duration::from_secs(2);

/// A node's role, with the state that belongs to it.
#[derive(Debug)]
pub(super) enum Role {
    /// The node asks whether a station is on air, and listens for an answer.
    Founding {
        /// When to send the second hello.
        ask_at: Option<Instant>,
        /// When listening ends.
        until: Instant,
        /// The limit to which other founders can postpone `until`.
        max_until: Instant,
        /// A station whose media packets were heard, and the time of the last one. Joining it takes a heartbeat.
        media_heard: Option<(StationId, Instant)>,
        /// A follower that can take over was heard.
        has_heard_heir: bool,
    },
    /// The node has nothing to send, and hears no station to follow.
    Waiting {
        /// The station to follow once it is heard.
        station: Option<StationId>,
        since: Instant,
    },
    /// Another node is on air.
    Following(Box<Follower>),
    /// This node is on air.
    Leading(Box<Leader>),
    /// The station has ended, and listeners are playing out their buffers.
    Over {
        leader: Box<Leader>,
        next: FrameIndex,
        reason: EndReason,
        beat_at: Instant,
        beats_left: u32,
        until: Instant,
    },
    /// The node has left for good.
    Gone,
}

impl Role {
    pub(super) fn founding(now: Instant) -> Role {
        Role::Founding {
            ask_at: Some(now + ASK_AGAIN_AFTER),
            until: now + LISTEN,
            max_until: now + LISTEN_AT_MOST,
            media_heard: None,
            has_heard_heir: false,
        }
    }

    pub(super) fn waiting(station: Option<StationId>, since: Instant) -> Role {
        Role::Waiting { station, since }
    }

    pub(super) fn leader(&self) -> Option<&Leader> {
        match self {
            Role::Leading(leader) | Role::Over { leader, .. } => Some(leader),
            _ => None,
        }
    }

    /// When the work of a founder or a leader is due. A follower's depends on the plan and on its rank: `Node::tick_follower` returns it.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        match self {
            Role::Founding { ask_at, until, .. } => Some(ask_at.unwrap_or(*until)),
            Role::Leading(leader) => Some(leader.poll_timeout()),
            Role::Over {
                beat_at,
                until,
                beats_left: 0,
                ..
            } => Some(*beat_at.min(until)),
            Role::Over { beat_at, .. } => Some(*beat_at),
            Role::Waiting { .. } | Role::Following(_) | Role::Gone => None,
        }
    }

    pub(super) fn follower_mut(&mut self) -> Option<&mut Follower> {
        match self {
            Role::Following(following) => Some(following),
            _ => None,
        }
    }

    pub(super) fn leader_mut(&mut self) -> Option<&mut Leader> {
        match self {
            Role::Leading(leader) | Role::Over { leader, .. } => Some(leader),
            _ => None,
        }
    }

    pub(super) fn next(&self) -> Option<FrameIndex> {
        match self {
            Role::Leading(leader) => Some(leader.next()),
            Role::Over { next, .. } => Some(*next),
            _ => None,
        }
    }
}
