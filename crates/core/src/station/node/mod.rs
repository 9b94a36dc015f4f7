//! One node of a station, as a state machine.
//!
//! One node *leads*: it paces frames onto the group. Every other node *follows*, and keeps a copy of the plan. If the leader falls silent,
//! the first of its *heirs*, the followers that it has ranked in its heartbeats, *covers* for it by sending the missing frames, and then
//! stands for election. `docs/spec/glossary.md` defines these words.
//!
//! ```text
//!   a listener starts                          a sender starts
//!          |                                         |
//!     +---------+      has songs to play        +----------+
//! +-> | Waiting | ----------------------------> | Founding |
//! |   +---------+        +--------------------- +----------+
//! |     |     ^          | hears a leader,           | hears nobody
//! | hears a   | station  | or needs votes            |
//! | leader    | ends     |                           |
//! |     v     |          v   elected, alone,         v
//! |   +--------------------+ or handed over     +---------+
//! |   | Following          | -----------------> | Leading |
//! |   |  listens, covers,  | <----------------- |         |
//! |   |  or plays solo     | hands over, loses  +---------+
//! |   +--------------------+ a contest or            | the music ends, or is stopped
//! |                          its lease               v
//! |             a listener stays                  +------+  a sender leaves  +------+
//! +---------------------------------------------- | Over | ----------------> | Gone |
//!                                                 +------+                   +------+
//! ```
//!
//! The timers of a takeover count from the leader's last sign of life, except that `LEASE` and `HOLD` count from the last confirmed
//! heartbeat, and `BOOT` from the start of the process. Their order is asserted below.
//!
//! | ms | timer | what happens |
//! |---:|---|---|
//! | 44 | two frames + `GUARD` | the first heir covers |
//! | 50 | `SILENT_AFTER` | followers accept a higher term at once |
//! | 100 | `HEARTBEAT` | a live leader has been heard again |
//! | 180 | `VETO` | voters stop refusing candidates |
//! | 200 | `CLAIM_AFTER` | the first heir stands. It leads after a pre-vote (`ROUND`), the vote and `SETTLING`, or plays solo if nobody answers |
//! | 250 | `LEASE` | with a quorum, a leader that is cut off stops sending |
//! | 285 | `HOLD` | with a quorum, voters are free to elect another |
//! | 400 | `BOOT` | a process that has restarted meanwhile may vote |
//! | 500 | `HORIZON_FRAMES` | covers end, because the leader may have changed later frames |
//! | 1,000 | `LIVE_GRACE` | the first heir stands if the leader was sending live sound, which nobody covers without a quorum |
//!
//! To run a node, pass inputs to `handle_*`, call [`Node::handle_timeout`] at [`Node::poll_timeout`], and then drain [`Node::poll_output`].
//! Early or repeated timeouts do nothing. Drain all sockets before `handle_timeout`, because a node that has stalled must catch up before
//! it sends.
//!
//! Read the takeover in this order:
//!
//! * `dispatch` passes each input to the current one of the `roles`
//! * `follower`, `leader`, `founder`, `waiting` and `ending` each have one role's state and rules, and never test the role
//! * `follower::covering` sends frames for a silent leader, `follower::candidacy` stands for election, and `station::election` has the vote
//! * `flow` lists the ways in which a role ends; `transitions` and `takeover` carry them out
//! * `voting`, `membership`, `plausibility` and `payloads` are shared by the roles
//!
//! `interface` and `queries` have what goes in and out, and `session` the state that ends with a station. Each other file connects the
//! node to a subject that outlasts its roles, such as `repairing`, `replicating` or `supplying`.

mod clock_sync;
mod commands;
mod copy_progress;
mod delivery;
mod departing;
mod dispatch;
mod ending;
mod flow;
mod follower;
mod founder;
mod history;
mod interface;
mod leader;
mod live;
mod membership;
mod payloads;
mod picks;
mod plausibility;
mod proposals;
mod queries;
mod rate_limits;
mod repairing;
mod replicating;
mod reporting;
mod resuming;
mod rivals;
mod roles;
mod rooms;
mod session;
mod supplying;
mod takeover;
#[cfg(test)]
mod tests;
mod timers;
mod transitions;
mod voting;
mod waiting;

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use super::delivery::Delivery;
use super::election::{BOOT, BackOff, HOLD, LIVE_GRACE, ROUND, SETTLING, VETO, Voter};
use super::flaws::{self, Flaws};
use super::plan::OnAir;
pub use super::planner::HORIZON_FRAMES;
use super::planner::{PLANNED_FRAMES, TimetableRequests};
use super::random::Random;
use super::rejections::Rejections;
pub use super::repair::Repaired;
pub use super::reporting::REPORT_EVERY;
use super::reporting::Reporter;
use super::supplier::Supplier;
#[cfg(debug_assertions)]
#[doc(hidden)]
pub use crate::station::flaws::Flaw;
pub use copy_progress::CopyProgress;
pub use interface::{Config, Event, Fetch, NodeOutput, Playing, StreamPacket, Verdict};
use lanradio_wire::control::{MAX_NAME_BYTES, Message};
pub use lanradio_wire::frames::Frames;

use departing::Departure;
use founder::{Founder, Hold};
use lanradio_wire::election::{CLAIM_AFTER, SILENT_AFTER};
use lanradio_wire::room::Volume;
use lanradio_wire::site::SpeakerId;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, NodeId, StationId, clip};
use rate_limits::RateLimits;
pub use rate_limits::{
    MAX_ANSWERS_PER_SECOND, MAX_ANSWERS_TO_KNOWN_PER_SECOND, MAX_CONFIRMS_PER_SECOND,
    MAX_REPLIES_PER_SECOND,
};
use replicating::CopyNeeds;
use resuming::PastStations;
use roles::Role;
use session::Session;
use timers::Timers;
use waiting::{Waiting, WhenOffAir};

/// The interval between a leader's heartbeats.
pub const HEARTBEAT: Duration = Duration::from_millis(100);
/// The shorter interval while other nodes wait for heartbeats: in a contest, in a handover, or with a quorum.
pub const HURRIED_HEARTBEAT: Duration = Duration::from_millis(20);
/// A frame counts as missing once it is this late by the leader's schedule.
const GUARD: Duration = Duration::from_millis(4);
/// How long a leader may send after one round of confirmations.
const LEASE: Duration = Duration::from_millis(250);
/// How many frames in advance a handover is announced.
const NOTICE_FRAMES: u64 = 10;

// The order of the timers.
const _: () = {
    let frame = FRAME.as_millis();
    let election = ROUND.as_millis() + SETTLING.as_millis();
    // Covers are on air before anybody gives the leader up.
    assert!(2 * frame + GUARD.as_millis() < SILENT_AFTER.as_millis());
    assert!(SILENT_AFTER.as_millis() < VETO.as_millis());
    // The veto protects a live leader from one heartbeat to the next, and has expired when the first heir stands.
    assert!(HEARTBEAT.as_millis() < VETO.as_millis());
    assert!(VETO.as_millis() < CLAIM_AFTER.as_millis());
    // A lease ends before the promises on which it rests, and those end before a restarted voter can break them.
    assert!(HURRIED_HEARTBEAT.as_millis() < LEASE.as_millis());
    assert!(LEASE.as_millis() < HOLD.as_millis());
    assert!(HOLD.as_millis() < BOOT.as_millis());
    // An election ends before the covers do, with or without a quorum.
    assert!(CLAIM_AFTER.as_millis() < HOLD.as_millis());
    assert!(HOLD.as_millis() + election < HORIZON_FRAMES as u128 * frame);
    // Live sound gets more time than any song.
    assert!(HORIZON_FRAMES as u128 * frame < LIVE_GRACE.as_millis());
};

/// One peer of a station's protocol: it elects, replicates and transmits. Playback is left to the `Engine` around it.
#[derive(Debug)]
pub struct Node {
    role: Role,
    ctx: NodeContext,
}

/// The state that a node has in every role. The role's handlers get it as their argument `ctx`.
#[derive(Debug)]
struct NodeContext {
    config: Config,
    /// Everything that ends with the station. The other fields last as long as the process.
    session: Session,

    // Time and chance.
    /// The latest time passed in. Earlier times are ignored, so it never goes back.
    now: Instant,
    started_at: Instant,
    timers: Timers,
    random: Random,

    // Elections.
    voter: Voter,
    back_off: BackOff,

    // Founding, joining and leaving stations.
    when_off_air: WhenOffAir,
    founding_hold: Hold,
    departure: Departure,
    past: PastStations,

    // The sound and the commands that come from this computer.
    supplier: Supplier,
    /// The live input, if there is one.
    live: Option<live::Live>,
    /// Live sound or an announcement may still come from here.
    expects_sound: bool,
    /// The timetable's requests, whose songs this node shuffles and trims while it leads.
    timetable: TimetableRequests,
    /// By how much songs overlap while this node leads.
    crossfade: Duration,
    outbox: commands::Outbox,
    edits: history::Edits,

    // This computer as a listener.
    /// `None` if the node plays no sound.
    volume: Option<Volume>,
    speaker: Option<SpeakerId>,
    reporter: Reporter,
    delivery: Delivery,
    /// The notice that this node needs of a cut, in frames; `None` if it cannot tell.
    notice_frames: Option<u8>,
    copying: CopyNeeds,

    // Outputs and diagnostics.
    outputs: VecDeque<NodeOutput>,
    rate_limits: RateLimits,
    warned: Warned,
    counters: Counters,
    flaws: Flaws,
}

/// Totals since the node started.
#[derive(Debug, Default)]
struct Counters {
    frames_sent: u64,
    frames_skipped: u64,
    rejections: Rejections,
}

/// A node's place in its station, as far as the supply of songs depends on it.
#[derive(Clone, Copy, Debug)]
struct SupplyContext {
    /// The frame that goes on air next.
    position: FrameIndex,
    leader: Option<NodeId>,
    leader_api: Option<SocketAddr>,
    leads: bool,
}

/// The subjects of past warnings, so that each is given only once.
#[derive(Debug, Default)]
struct Warned {
    /// The last song with a missing frame.
    missing: Option<OnAir>,
    /// Other stations on the group, at most `MAX_STATION_WARNINGS`.
    stations: Vec<StationId>,
    proposal: supplying::ProposalWarning,
}

impl Node {
    /// Creates a node. A sender starts founding, and asks at once whether a station is on air. A listener waits for one.
    pub fn new(config: Config, now: Instant) -> Node {
        let config = Config {
            name: clip(&config.name, MAX_NAME_BYTES).to_owned(),
            ..config
        };
        let mut ctx = NodeContext {
            session: Session::new(&config, config.first_frame),
            now,
            started_at: now,
            timers: Timers::new(now, !config.sends),
            random: Random::new(config.seed),
            voter: Voter::new(now),
            back_off: BackOff::default(),
            when_off_air: if config.sends {
                WhenOffAir::Leaves
            } else {
                WhenOffAir::Listens
            },
            founding_hold: Hold::default(),
            departure: Departure::default(),
            past: PastStations::default(),
            supplier: Supplier::new(config.node, !config.seed, config.sends, now),
            live: None,
            expects_sound: false,
            timetable: TimetableRequests::default(),
            crossfade: Duration::ZERO,
            outbox: commands::Outbox::default(),
            edits: history::Edits::default(),
            volume: None,
            speaker: None,
            reporter: Reporter::default(),
            delivery: Delivery::default(),
            notice_frames: None,
            copying: CopyNeeds::default(),
            outputs: VecDeque::new(),
            rate_limits: RateLimits::default(),
            warned: Warned::default(),
            counters: Counters::default(),
            flaws: Flaws::default(),
            config,
        };
        let role = if ctx.config.sends {
            Role::Founding(Founder::start(&mut ctx, now))
        } else {
            Role::Waiting(Waiting::new(None, now))
        };
        Node { role, ctx }
    }

    /// The next output, in order.
    pub fn poll_output(&mut self) -> Option<NodeOutput> {
        self.ctx.outputs.pop_front()
    }

    /// When to call [`Node::handle_timeout`] next; `None` if the node is done, or is only waiting for a station.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.ctx.timers.next(self.role.poll_timeout(), self.ctx.now)
    }

    /// Asks for another turn at once.
    pub(crate) fn wake(&mut self) {
        self.ctx.timers.is_due = true;
    }

    /// Makes this node break a rule.
    #[cfg(debug_assertions)]
    pub fn break_on_purpose(&mut self, flaw: Flaw) {
        self.ctx.flaws = Flaws::only(flaw);
    }
}

impl NodeContext {
    fn has(&self, flaw: flaws::Flaw) -> bool {
        self.flaws.has(flaw)
    }

    fn emit(&mut self, event: Event) {
        self.outputs.push_back(NodeOutput::Event(event));
    }

    /// Sends a control message to one node or to the group.
    fn send_control(&mut self, to: Option<SocketAddr>, message: Message) {
        self.outputs.push_back(NodeOutput::Control { to, message });
    }

    /// Queues an output to be sent after a delay.
    fn send_later(&mut self, after: Duration, output: NodeOutput) {
        self.timers.delay(self.now + after, output);
    }

    /// Whether this node may only listen at present, for example after a stall.
    fn is_listening(&self) -> bool {
        self.now < self.timers.listen_until
    }
}
