//! A leader's state, which lasts for one term.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use crate::station::clock::StationClock;
use crate::station::pacing::Pacer;
use crate::station::planner::Planner;
use lanradio_wire::command::{Change, Outcome};
use lanradio_wire::control::Heartbeat;
use lanradio_wire::election::Offer;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, Slot, StationId, Term};

/// Two heartbeats that are at least this far apart say that a station is there: 100 ms, less what delays may differ by.
const TWICE_WITHIN: Duration = Duration::from_millis(80);
/// A station that was heard once, and then not again for so long, is not there.
const SIGHTING_FORGOTTEN: Duration = Duration::from_millis(500);
/// For how long a station is young.
const YOUNG: Duration = Duration::from_secs(2);
/// For how long a leader may speak on one round of confirmations.
pub(super) const LEASE: Duration = Duration::from_millis(250);
/// Heartbeats within a [`LEASE`] whose numbers may rise: 64 a second (see `is_number_leap`).
const BUSY: usize = 16;

/// What a leader knows from the founding to the end.
#[derive(Clone, Debug)]
pub(super) struct Leader {
    pub(super) term: Term,
    /// The term's first frame.
    pub(super) first: FrameIndex,
    /// When it began to lead; for a founder, when the station was founded.
    pub(super) founded_at: Instant,
    /// The station was founded by this node in this term: it may yield to another one while it is young.
    pub(super) is_founder: bool,
    pub(super) clock: StationClock,
    pub(super) phase: Phase,
    /// Of the last heartbeat.
    pub(super) number: u64,
    /// With a quorum: until when it may speak.
    pub(super) lease: Lease,
    /// When the next heartbeat is due.
    pub(super) beat_due: Slot,
    /// With which frame the next sender report goes out.
    pub(super) report_due: Slot,
    pub(super) planner: Planner,
    /// It is about to leave.
    pub(super) leaving: Option<Leaving>,
    /// From here on frames are sent though they have been on air.
    pub(super) again_from: Option<FrameIndex>,
    /// Another leader of this station was heard.
    pub(super) contact: Option<Contact>,
    /// Another station to which this one would yield, if it is heard once more.
    pub(super) sighting: Option<Sighting>,
    /// Another station that has won a contest with this one.
    pub(super) yields_to: Option<StationId>,
    /// A cover that was ahead of what is due, and when it came.
    pub(super) covered_ahead: Option<(FrameIndex, Instant)>,
    /// When it last went on in a higher term.
    pub(super) raised_at: Option<Instant>,
    pub(super) commands: Commands,
    /// Since when a live frame waits for its samples, and when it is looked at again.
    pub(super) live_awaited: Option<(Instant, Instant)>,
    /// Who has handed over to this leader.
    pub(super) predecessor: Option<NodeId>,
}

/// The commands that a leader has taken. Those that its term leaves unanswered are sent again, to its successor.
#[derive(Clone, Debug, Default)]
pub(super) struct Commands {
    /// What this leader is to do, and whom it answers; nobody, if that was asked for here.
    pub(super) to_do: VecDeque<(Option<SocketAddr>, u64, Change)>,
    /// What it has done and not answered.
    pub(super) owed: Vec<Owed>,
    /// The newest version of its plan that an heir holds.
    pub(super) copied_version: u64,
}

/// A command that was done, and is answered when an heir holds this version of the plan.
#[derive(Clone, Copy, Debug)]
pub(super) struct Owed {
    pub(super) to: Option<SocketAddr>,
    pub(super) number: u64,
    pub(super) outcome: Outcome,
    pub(super) version: u64,
    pub(super) done_at: Instant,
}

/// Whether frames are on air.
#[derive(Clone, Debug)]
pub(super) enum Phase {
    /// The source has not enough; frame indices stand still.
    Idle { next: FrameIndex },
    /// A run is on air.
    Playing(Pacer),
}

impl Leader {
    /// The next frame to send.
    pub(super) fn next(&self) -> FrameIndex {
        match &self.phase {
            Phase::Playing(pacer) => pacer.next(),
            Phase::Idle { next } => *next,
        }
    }

    /// Whether it hands over in order to go.
    pub(super) fn leaves(&self) -> bool {
        self.leaving
            .as_ref()
            .is_some_and(|leaving| leaving.makes_way_for.is_none())
    }

    /// Whether no frames are on air.
    pub(super) fn is_idle(&self) -> bool {
        matches!(self.phase, Phase::Idle { .. })
    }

    /// When the next frame or heartbeat is due.
    pub(super) fn poll_timeout(&self) -> Instant {
        let beat = self.clock.local(self.beat_due);
        match &self.phase {
            Phase::Playing(pacer) => self
                .live_awaited
                .map_or(pacer.poll_timeout(), |(_, at)| at)
                .min(beat),
            Phase::Idle { .. } => beat,
        }
    }

    /// Whether another station was heard twice, nearly a heartbeat's time apart: then it is there.
    pub(super) fn is_there(&mut self, beat: &Heartbeat, arrived: Instant) -> bool {
        let known = (self.sighting)
            .filter(|sighting| arrived.since(sighting.heard_at) <= SIGHTING_FORGOTTEN);
        let first = *self.sighting.insert(known.unwrap_or(Sighting {
            station: beat.station,
            number: beat.number,
            heard_at: arrived,
        }));
        first.station == beat.station
            && beat.number > first.number
            && arrived.since(first.heard_at) >= TWICE_WITHIN
    }

    /// Whether this station is young, or has heard another one while it was.
    pub(super) fn may_yield(&self, now: Instant) -> bool {
        let sighting = self.sighting.filter(|_| self.yields_to.is_none());
        let heard = sighting.map(|sighting| sighting.heard_at);
        self.is_young(now) || heard.is_some_and(|at| now.since(at) <= SIGHTING_FORGOTTEN)
    }

    /// A term that begins now, with frame `first`.
    pub(super) fn new(
        term: Term,
        first: FrameIndex,
        clock: StationClock,
        lease: Lease,
        planner: Planner,
        now: Instant,
    ) -> Leader {
        let slot = clock.slot(now);
        Leader {
            term,
            first,
            founded_at: now,
            is_founder: false,
            clock,
            phase: Phase::Idle { next: first },
            number: 0,
            lease,
            beat_due: slot,
            report_due: slot,
            planner,
            leaving: None,
            again_from: None,
            contact: None,
            sighting: None,
            yields_to: None,
            covered_ahead: None,
            raised_at: None,
            commands: Commands::default(),
            live_awaited: None,
            predecessor: None,
        }
    }

    /// Whether the station is so new that it yields to an older one.
    pub(super) fn is_young(&self, now: Instant) -> bool {
        self.has_founded_within(YOUNG, now)
    }

    /// Whether this leader has founded the station less than `age` ago.
    pub(super) fn has_founded_within(&self, age: Duration, now: Instant) -> bool {
        self.is_founder && now.since(self.founded_at) < age
    }
}

/// A station that was heard once while this one was young. One heartbeat is soon forged, or comes from a leader that was just
/// killed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sighting {
    pub(super) station: StationId,
    pub(super) number: u64,
    pub(super) heard_at: Instant,
}

/// A leader that is about to leave.
#[derive(Clone, Debug, Default)]
pub(super) struct Leaving {
    /// To whom, from when.
    pub(super) offer: Option<(Offer, Instant)>,
    /// Heirs that did not answer.
    pub(super) tried: Vec<NodeId>,
    /// It only leaves the lead, to this node and its live sound.
    pub(super) makes_way_for: Option<NodeId>,
}

/// Another leader of the same station.
#[derive(Clone, Debug)]
pub(super) struct Contact {
    pub(super) since: Instant,
    pub(super) heard_at: Instant,
    /// What it said of itself: supporters, the plan's version, its term.
    pub(super) other: (u16, u64, Term),
    /// The other one has counted for long enough.
    pub(super) counted: bool,
    /// This one has won: the other's term is over.
    pub(super) won: bool,
    /// Whether this one is to win, if the rooms or the users' commands have decided that.
    pub(super) verdict: Option<bool>,
}

/// The promises of the others, as far as a leader knows them.
#[derive(Clone, Debug)]
pub(super) struct Lease {
    pub(super) until: Instant,
    /// When the heartbeats of the last [`LEASE`] were sent, by number.
    pub(super) sent: VecDeque<(u64, Instant)>,
}

impl Lease {
    /// A lease that others have given by votes that were asked for at `asked_at`.
    pub(super) fn voted(asked_at: Instant) -> Lease {
        Lease::until(asked_at + LEASE)
    }

    pub(super) fn until(until: Instant) -> Lease {
        Lease {
            until,
            sent: VecDeque::new(),
        }
    }

    /// A heartbeat was sent.
    pub(super) fn note_sent(&mut self, number: u64, now: Instant) {
        self.forget_sent(now);
        self.sent.push_back((number, now));
    }

    /// Whether numbers rise as fast as others believe it of a leader.
    pub(super) fn is_busy(&mut self, now: Instant) -> bool {
        self.forget_sent(now);
        self.sent.len() >= BUSY
    }

    pub(super) fn forget_sent(&mut self, now: Instant) {
        while (self.sent.front()).is_some_and(|(_, at)| now.since(*at) > LEASE) {
            self.sent.pop_front();
        }
    }

    /// Enough others have confirmed the heartbeat of this number, or a later one.
    pub(super) fn renew(&mut self, number: u64) {
        let at = self.sent.iter().rev().find(|(sent, _)| *sent <= number);
        if let Some((_, at)) = at {
            self.until = self.until.max(*at + LEASE);
        }
    }
}
