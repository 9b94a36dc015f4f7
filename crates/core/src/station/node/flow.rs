//! How a role ends. Its handlers never change the role themselves: they return a [`Transition`], which `transitions` carries out.

use std::ops::ControlFlow;

use lanradio_wire::control::{EndReason, Heartbeat};
use lanradio_wire::election::Offer;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId, Term};

/// The result of a role's handler. With `?`, a rule that ends the role also ends the handlers that called it.
pub(super) type Flow<T = ()> = ControlFlow<Transition, T>;

/// An arrow in the state diagram of [`super`].
#[derive(Clone, Copy, Debug)]
pub(super) enum Transition {
    /// No other station has answered the founder.
    Found,
    /// The node follows the leader of a station that is new to it.
    Join {
        station: StationId,
        term: Term,
        heard_at: Instant,
        former_loop: FormerLoop,
    },
    /// The node forgets its station, and waits for this one or for any.
    Wait(Option<StationId>),
    /// A follower takes over.
    Lead(Takeover),
    /// The followed leader has ended the station.
    StationEnded(EndReason),
    /// The leader's successor takes over.
    HandOver(Offer),
    /// The leader's lease has expired.
    Resign,
    /// The leader follows `term` from now on.
    StepDown {
        term: Term,
        /// When that term's leader was heard, if it was.
        heard_at: Option<Instant>,
        reason: &'static str,
    },
    /// The leader ends the station.
    End(EndReason),
    /// The last frame of the ended station has played, or a leader with a higher term has been heard.
    OffAir,
    /// The node leaves for good.
    Leave,
}

/// What becomes of the songs that a node was looping when it joins another station.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FormerLoop {
    Keep,
    Drop,
}

/// The start of a follower's own term.
#[derive(Clone, Copy, Debug)]
pub(super) struct Takeover {
    pub(super) counter: u32,
    /// The term's first frame.
    pub(super) first: FrameIndex,
    pub(super) cause: Cause,
    pub(super) lease_until: Instant,
}

/// Why a follower takes over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    Elected,
    Alone,
    HandedOver,
}

impl Transition {
    /// Joins the station of this heartbeat.
    pub(super) fn join(beat: &Heartbeat, heard_at: Instant, former_loop: FormerLoop) -> Transition {
        Transition::Join {
            station: beat.station,
            term: beat.term,
            heard_at,
            former_loop,
        }
    }

    /// Steps down without having heard another leader.
    pub(super) fn step_down(term: Term, reason: &'static str) -> Transition {
        Transition::StepDown {
            term,
            heard_at: None,
            reason,
        }
    }
}

impl Cause {
    /// Its name in events.
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Cause::Elected => "elected",
            Cause::Alone => "alone",
            Cause::HandedOver => "handed over",
        }
    }
}
