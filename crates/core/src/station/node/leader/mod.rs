//! The leader role, whose state lasts for one term.
//!
//! * `decide`: which frames go on air; `transmit`, `runs`, `heartbeat`, `live`: sending them
//! * `planning`, `commands`, `cuts`: how it changes the plan
//! * `receiving`: other nodes' messages; `lease`, `split_brain`, `contending`: one leader at a time; `handover`: leaving without a gap

mod commands;
mod contending;
mod cuts;
mod decide;
mod handover;
mod heartbeat;
mod lease;
mod live;
mod planning;
mod receiving;
mod runs;
mod split_brain;
mod transmit;

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use crate::station::clock::StationClock;
use crate::station::contest::Strength;
use crate::station::pacing::Pacer;
use crate::station::planner::Planner;
use contending::KnownNamesake;
use lanradio_wire::command::{Change, Outcome};
use lanradio_wire::control::{Heartbeat, State};
use lanradio_wire::election::{Contender, Offer};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, Slot, StationId, Term};
use lease::Lease;

/// Two heartbeats at least this far apart prove that a station is on air: the interval of 100 ms, less an allowance for jitter.
const MIN_SIGHTING_GAP: Duration = Duration::from_millis(80);
/// A station that was heard only once is forgotten after this time.
const SIGHTING_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a station counts as young.
const YOUNG: Duration = Duration::from_secs(2);

/// The state of a leader.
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
    /// The number of the last heartbeat.
    number: u64,
    /// With a quorum, this limits how long the leader may send.
    lease: Lease,
    /// When the next heartbeat is due.
    beat_due: Slot,
    /// The slot of the next sender report.
    pub(super) report_due: Slot,
    pub(super) planner: Planner,
    /// Set while it is handing over.
    pub(super) leaving: Option<Leaving>,
    /// Frames from this one on are sent even if they have already been on air.
    resend_from: Option<FrameIndex>,
    /// Set while another leader of this station is heard.
    contact: Option<Contact>,
    /// This leader's entry in a contest, while it knows of another leader.
    contender: Option<Contender>,
    /// Another station with the same name.
    namesake: Option<KnownNamesake>,
    /// Another station to which this one would yield, if it is heard once more.
    pub(super) sighting: Option<Sighting>,
    /// Another station that has won a contest with this one.
    pub(super) yields_to: Option<StationId>,
    /// The last cover that was ahead of this leader's clock, and when it arrived.
    covered_ahead: Option<(FrameIndex, Instant)>,
    /// When it last raised its term.
    pub(super) raised_at: Option<Instant>,
    commands: Commands,
    /// While a live frame waits for its samples: when the wait began, and when to check again.
    live_awaited: Option<(Instant, Instant)>,
    /// The node that handed over to this leader.
    pub(super) predecessor: Option<NodeId>,
}

/// The commands that a leader has accepted. Any that are unanswered when its term ends are resent to its successor.
#[derive(Clone, Debug, Default)]
pub(super) struct Commands {
    /// The commands to carry out, each with the address to answer (`None` for a local command) and its number.
    to_do: VecDeque<(Option<SocketAddr>, u64, Change)>,
    /// The commands that have been carried out but not answered.
    owed: Vec<Owed>,
    /// The newest version of its plan that an heir holds.
    copied_version: u64,
    /// The term and number of the first heartbeat with a new buffer, until every heir has confirmed it. The buffer is not in the plan, so
    /// an election would not prefer an heir that knows it.
    buffer_beat: Option<(Term, u64)>,
    change_beats: commands::ChangeBeats,
}

/// A command that has been carried out. It is answered when an heir holds this version of the plan.
#[derive(Clone, Copy, Debug)]
pub(super) struct Owed {
    to: Option<SocketAddr>,
    number: u64,
    outcome: Outcome,
    version: u64,
    done_at: Instant,
}

/// Whether frames are on air.
#[derive(Clone, Debug)]
pub(super) enum Phase {
    /// The station is paused, or too few frames are ready. Frame indices do not advance.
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

    /// Whether it is handing over in order to leave, rather than for live sound.
    pub(super) fn leaves(&self) -> bool {
        self.leaving
            .as_ref()
            .is_some_and(|leaving| leaving.makes_way_for.is_none())
    }

    /// Whether no frames are on air.
    pub(super) fn is_idle(&self) -> bool {
        matches!(self.phase, Phase::Idle { .. })
    }

    /// The state that its heartbeats announce.
    pub(super) fn state(&self) -> State {
        if self.is_idle() {
            State::Idle
        } else {
            State::Playing
        }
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

    /// Records another station's heartbeat. Returns true once two have arrived about an interval apart, which proves that it is on air.
    fn confirm_sighting(&mut self, beat: &Heartbeat, arrived: Instant) -> bool {
        let known = self
            .sighting
            .filter(|sighting| arrived.since(sighting.heard_at) <= SIGHTING_TIMEOUT);
        let first = *self.sighting.insert(known.unwrap_or(Sighting {
            station: beat.station,
            number: beat.number,
            heard_at: arrived,
        }));
        first.station == beat.station
            && beat.number > first.number
            && arrived.since(first.heard_at) >= MIN_SIGHTING_GAP
    }

    /// Whether this station is young, or has just sighted another one while it was young.
    pub(super) fn may_yield(&self, now: Instant) -> bool {
        let sighting = self.sighting.filter(|_| self.yields_to.is_none());
        let heard = sighting.map(|sighting| sighting.heard_at);
        self.is_young(now) || heard.is_some_and(|at| now.since(at) <= SIGHTING_TIMEOUT)
    }

    /// A term that begins now, with frame `first`.
    pub(super) fn new(
        term: Term,
        first: FrameIndex,
        clock: StationClock,
        lease_until: Instant,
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
            lease: Lease::until(lease_until),
            beat_due: slot,
            report_due: slot,
            planner,
            leaving: None,
            resend_from: None,
            contact: None,
            contender: None,
            namesake: None,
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
    fn is_young(&self, now: Instant) -> bool {
        self.has_founded_within(YOUNG, now)
    }

    /// Whether this leader has founded the station less than `age` ago.
    fn has_founded_within(&self, age: Duration, now: Instant) -> bool {
        self.is_founder && now.since(self.founded_at) < age
    }
}

/// A station that was heard once while this one was young. One heartbeat proves little: it is easily forged, or may be from a leader that
/// has just been killed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sighting {
    station: StationId,
    number: u64,
    heard_at: Instant,
}

/// The state of a handover.
#[derive(Clone, Debug, Default)]
pub(super) struct Leaving {
    /// The current offer, and when it was made.
    offer: Option<(Offer, Instant)>,
    /// Heirs that did not answer.
    tried: Vec<NodeId>,
    /// The leader hands over to this node for its live sound, and stays as a follower.
    makes_way_for: Option<NodeId>,
}

/// Another leader of the same station.
#[derive(Clone, Debug)]
struct Contact {
    since: Instant,
    heard_at: Instant,
    /// The other leader's strength, from its last heartbeat.
    other: Strength,
    /// The other leader has had enough time to count its supporters.
    counted: bool,
    /// This leader has won, so the other's term is over.
    won: bool,
    /// The other leader's address.
    addr: SocketAddr,
    /// The other leader has been heard since this one last sent it a heartbeat.
    is_owed_heartbeat: bool,
    /// The other leader has noticed this one, so its heartbeats carry its side if it knows it.
    has_answered: bool,
}
