//! A node's roles and the state of each. `transitions` moves between them.

use std::time::Duration;

use super::follower::Follower;
use super::leader::Leader;
use lanradio_wire::control::EndReason;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId};

/// How long a founder listens.
pub(super) const LISTEN: Duration = Duration::from_millis(250);
/// When it asks for the second time.
pub(super) const ASK_AGAIN_AFTER: Duration = Duration::from_millis(100);
/// How long a founder listens at most while others with lower ids ask, too: what they can do to it must end.
const LISTEN_AT_MOST: Duration = Duration::from_secs(2);

/// What a node is, with what it then has to remember.
#[derive(Debug)]
pub(super) enum Role {
    /// Asks and listens whether a station is on air.
    Founding {
        /// When to ask again.
        ask_at: Option<Instant>,
        /// Until when to listen.
        until: Instant,
        /// Until when to listen at most, as others found, too.
        until_at_most: Instant,
        /// A station whose packets were heard, and when last; its heartbeat will say more.
        media_heard: Option<(StationId, Instant)>,
        /// A follower that can take over was heard.
        has_heard_heir: bool,
    },
    /// Has nothing to send, and hears no station that it is to follow.
    Waiting {
        /// The one to follow, if it comes.
        station: Option<StationId>,
        since: Instant,
    },
    /// Another node is on air.
    Following(Box<Follower>),
    /// On air.
    Leading(Box<Leader>),
    /// The programme has ended; listeners play out what they have.
    Over {
        leader: Box<Leader>,
        next: FrameIndex,
        reason: EndReason,
        beat_at: Instant,
        beats_left: u32,
        until: Instant,
    },
    /// Off the air for good.
    Gone,
}

impl Role {
    pub(super) fn founding(now: Instant) -> Role {
        Role::Founding {
            ask_at: Some(now + ASK_AGAIN_AFTER),
            until: now + LISTEN,
            until_at_most: now + LISTEN_AT_MOST,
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
