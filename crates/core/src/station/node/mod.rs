//! One node of a station, as a state machine.
//!
//! A node that has something to send listens whether the group is free (*founding*), then paces the programme on the group
//! (*leading*), and when that has ended stays until the last frame had time to play (*over*). Every other node *follows* the
//! station that it hears: it keeps the plan, and when the leader falls silent it covers, then claims. Run loop: give
//! it inputs with `handle_*`, call [`Node::handle_timeout`] at [`Node::poll_timeout`] or at any other time (early or repeated
//! calls do nothing), then take every [`Node::poll_output`]. Drain all sockets into it before `handle_timeout`: a node that
//! stood still must hear what happened meanwhile before it speaks.
//!
//! The node itself is the role machine. Each subject is a type of its own in `station`, and a file here connects it to the roles.
//!
//! * `interface`, `queries`: what goes in and out, and what can be read
//! * `roles`, `leader`, `follower`, `transitions`: the roles, their state, and the changes between them
//! * `session`: the state that ends with a station; `timers`, `rate_limits`: when the node wakes, and how much it answers
//! * `founding`, `following`, `succession`, `membership`: finding a station, following its leader, and knowing the others
//! * `transmit`, `heartbeat`, `payloads`, `live`: what a leader sends; `covering`: what a standby sends in its place
//! * `handover`, `departing`: leaving without a gap; `leader_lease`, `split_brain`, `rivals`: one leader at a time
//! * `resuming`: founding from a stored queue, and songs from disk
//! * `picks`: adoption and undo
//! * `delivery`: behaviour without multicast; `commands`: delivery of users' commands
//! * `planning`, `supplying`, `replicating`, `election`, `repairing`, `clock_sync`, `reporting`, `rooms`, `plausibility`: the connections

mod clock_sync;
mod commands;
mod covering;
mod delivery;
mod departing;
mod election;
mod follower;
mod following;
mod founding;
mod handover;
mod heartbeat;
mod interface;
mod leader;
mod leader_lease;
mod live;
mod membership;
mod payloads;
mod picks;
mod planning;
mod plausibility;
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
mod split_brain;
mod succession;
mod supplying;
#[cfg(test)]
mod tests;
mod timers;
mod transitions;
mod transmit;

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use super::delivery::Delivery;
use super::election::{BackOff, Voter};
use super::flaws::{self, Flaws};
use super::plan::OnAir;
pub use super::planner::CUSHION_FRAMES;
use super::planner::PLANNED_FRAMES;
use super::random::Random;
use super::rejections::{Doubt, Rejections};
pub use super::repair::Repaired;
pub use super::reporting::REPORT_EVERY;
use super::reporting::Reporter;
use super::room::Room;
use super::supplier::Supplier;
use super::undo::History;
#[cfg(debug_assertions)]
#[doc(hidden)]
pub use crate::station::flaws::Flaw;
pub use interface::{Config, Event, Fetch, Output, Playing, ProposalFormat, StreamPacket, Verdict};
use lanradio_wire::control::{EndReason, MAX_NAME_BYTES, Message};
pub use lanradio_wire::frames::Frames;
use lanradio_wire::ids::Numbering;
use lanradio_wire::media::MediaPacket;
use lanradio_wire::report::Report;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId, clip};
use rate_limits::RateLimits;
pub use rate_limits::{
    MAX_ANSWERS_PER_SECOND, MAX_ANSWERS_TO_KNOWN_PER_SECOND, MAX_CONFIRMS_PER_SECOND,
    MAX_REPLIES_PER_SECOND,
};
use roles::Role;
use session::Session;
use timers::Timers;

/// How often a leader says that it is there.
pub const HEARTBEAT: Duration = Duration::from_millis(100);
/// The same when others wait for it: in a contest, in a hand-over, with a quorum.
pub const HURRIED_HEARTBEAT: Duration = Duration::from_millis(20);
/// How many other stations on the group are named in warnings.
const MAX_WARNED_OF: usize = 16;

/// One node of a station.
#[derive(Debug)]
pub struct Node {
    config: Config,
    role: Role,
    /// Everything that ends with the station. The other fields last as long as the process.
    session: Session,
    voter: Voter,
    random: Random,
    timers: Timers,
    rate_limits: RateLimits,
    supplier: Supplier,
    history: History,
    afterwards: picks::Afterwards,
    unheeded: supplying::Unheeded,
    told: Told,
    /// When this node started.
    born: Instant,
    back_off: BackOff,
    reporter: Reporter,
    /// It led, and has handed over. It then leaves whatever its role becomes meanwhile.
    relieved: Option<handover::Relieved>,
    outbox: commands::Outbox,
    /// Sound that comes in here as it is made.
    live: Option<live::Live>,
    /// Live sound or an announcement may still come from here.
    stays: bool,
    room: Room,
    /// It leaves as soon as what it came to send is safe, or its programme is over; it may be elected in between.
    departs: bool,
    delivery: Delivery,
    /// The stream reaches it neither by multicast nor by subscription.
    is_polling: bool,
    /// It copies what it plays soon, though it is no standby.
    fetches: bool,
    /// Somebody looks at the queue here.
    watched: bool,
    hold: resuming::Hold,
    /// The last end of a station, until it is polled.
    last_end: Option<(StationId, EndReason)>,
    flaws: Flaws,
    outputs: VecDeque<Output>,
    /// The latest time that was heard of: time that goes back is ignored.
    latest: Instant,
    rejections: Rejections,
    frames_sent: u64,
    skipped: u64,
}

/// What the node's owner knows already: each event is told once.
#[derive(Debug, Default)]
struct Told {
    /// The song of which a frame was missing.
    missing: Option<OnAir>,
    /// Other stations on the group, `MAX_WARNED_OF` at most.
    stations: Vec<StationId>,
}

impl Node {
    /// A node that starts to found its station: it asks at once whether another one is on air.
    pub fn new(config: Config, now: Instant) -> Node {
        let config = Config {
            name: clip(&config.name, MAX_NAME_BYTES).to_owned(),
            ..config
        };
        let mut node = Node {
            role: if config.sends {
                Role::founding(now)
            } else {
                Role::waiting(None, now)
            },
            session: Session::new(&config, config.first_frame),
            voter: Voter::new(now),
            random: Random::new(config.seed),
            timers: Timers::new(now, !config.sends),
            rate_limits: RateLimits::default(),
            supplier: Supplier::new(config.node, !config.seed, config.sends, now),
            history: History::default(),
            afterwards: match config.sends {
                true => picks::Afterwards::Leaves,
                false => picks::Afterwards::Listens,
            },
            unheeded: supplying::Unheeded::default(),
            told: Told::default(),
            born: now,
            back_off: BackOff::default(),
            reporter: Reporter::default(),
            relieved: None,
            outbox: commands::Outbox::default(),
            live: None,
            stays: false,
            room: Room::new(config.node),
            departs: false,
            delivery: Delivery::default(),
            is_polling: false,
            fetches: false,
            watched: false,
            hold: resuming::Hold::default(),
            last_end: None,
            flaws: Flaws::default(),
            outputs: VecDeque::new(),
            latest: now,
            rejections: Rejections::default(),
            frames_sent: 0,
            skipped: 0,
            config,
        };
        if node.config.sends {
            node.say_hello();
        }
        node
    }

    /// A listener has tuned in to a station, or to none: that one is followed.
    pub fn follow(&mut self, station: Option<StationId>) {
        let follows = match &self.role {
            // A silence ends nothing where others may have to agree that it does.
            Role::Following(following) if following.quorum > 1 && station.is_none() => return,
            Role::Waiting { station, .. } => *station,
            Role::Following(_) => Some(self.config.station),
            _ => return,
        };
        if follows != station {
            self.become_waiting(station);
        }
    }

    /// A message came in on the control port or on this node's own socket. Answers whether it was believed: of a heartbeat, that it
    /// is the newest of the leader that is followed, or another leader's of a station that this node leads; of a confirmation, that
    /// it is an heir's of this leader. What only this node's owner would conclude from it is to be concluded only then.
    pub fn handle_control(
        &mut self,
        from: SocketAddr,
        message: &Message,
        arrived: Instant,
        now: Instant,
    ) -> bool {
        self.latest = self.latest.max(now);
        self.notice_absence();
        self.session.repair.handle_traffic(self.latest);
        if self.doubts(from, message) {
            return false;
        }
        let me = self.config.node;
        match message {
            Message::Hello(hello) if hello.node != me => self.handle_hello(from, hello),
            Message::Heartbeat(beat) if beat.term.leader != me => {
                return self.handle_heartbeat(from, beat, arrived.min(self.latest));
            }
            Message::Confirm(confirm) if confirm.node != me => {
                return self.handle_confirm(from, confirm);
            }
            Message::Ask(ask) if ask.node != me => self.handle_vote_request(from, ask),
            Message::Reply(reply) if reply.candidate == me => {
                self.handle_vote_response(from, reply)
            }
            Message::Stale(stale) if stale.node != me => self.handle_stale(stale),
            Message::Nack(nack) => self.handle_nack(from, *nack),
            Message::Report(told) if told.node != me => self.handle_node_report(from, told),
            Message::Cuts(cuts) if cuts.station == self.config.station => {
                self.session.roster.handle_cuts(cuts, from)
            }
            Message::Probe(probe) if probe.node != me => {
                self.handle_probe(from, probe, arrived.min(self.latest));
            }
            Message::Time(time) => self.handle_time(from, time, arrived.min(self.latest)),
            Message::Command(command) if command.node != me => self.handle_forwarded(from, command),
            Message::Lead(request) => self.handle_lead_request(from, request),
            Message::Done(done) => self.handle_done(done),
            Message::Hush(hush) => return self.handle_hush(from, hush),
            Message::SetVolume(asked) if asked.node != me => self.handle_set_volume(from, asked),
            Message::Loudness(told) if told.node != me => self.handle_loudness(from, told),
            Message::Held(held) if held.station == self.config.station => {
                self.session.roster.handle_held(held, from, self.latest)
            }
            // Our own, looped back by the kernel, or for others.
            _ => return false,
        }
        true
    }

    /// A packet came in on the media port (not this node's own; other programs' RTP is not for it).
    pub fn handle_media(
        &mut self,
        packet: &MediaPacket<'_>,
        arrived: Instant,
        now: Instant,
    ) -> Verdict {
        self.latest = self.latest.max(now);
        self.notice_absence();
        self.session.repair.handle_traffic(self.latest);
        match &mut self.role {
            Role::Founding { media_heard, .. } => {
                *media_heard = Some((packet.station, self.latest));
            }
            Role::Following(_) | Role::Leading(_) if packet.station == self.config.station => {
                if self.is_leap(packet.element.term.counter) {
                    self.refuse(Doubt::TermLeap, None);
                    return Verdict::Refused(Doubt::TermLeap.reason());
                }
                return self.handle_station_media(packet, arrived.min(self.latest));
            }
            _ => {}
        }
        Verdict::Unknown
    }

    /// How this node fares, for its leader and for those that ask; what is out of range is cut.
    pub fn set_report(&mut self, report: Report) {
        // Without a report the timer was not running.
        self.timers.is_due |= self.reporter.handle_report(report);
    }

    /// Does what is due.
    pub fn handle_timeout(&mut self, now: Instant, frames: &dyn Frames) {
        self.latest = self.latest.max(now);
        self.notice_absence();
        if self.is_listening() {
            return;
        }
        self.timers.is_due = false;
        self.say_what_is_due();
        self.go_on_founding();
        let follower = self.tick_follower(frames);
        if self.awaits_leader() {
            self.lead_if_alone();
        }
        let relieved = self.keep_relieved();
        self.lead(frames);
        self.record_edits();
        self.wind_up();
        let member = self.keep_membership(frames);
        let reports = self.tick_reporting();
        let probes = self.tick_clock();
        let copying = self.tick_replication(frames);
        let proposals = self.tick_supplier();
        let commands = self.tick_commands();
        let asks = self.ask_for_lead();
        let repairs = self.tick_repair(frames);
        self.timers.leader_missed_at = follower;
        self.timers.wake_at = [
            relieved, member, reports, probes, copying, proposals, commands, asks, repairs,
        ]
        .into_iter()
        .flatten()
        .min();
    }

    /// The node's part of [`Engine::handle_short_turn`](crate::engine::Engine::handle_short_turn).
    pub(crate) fn handle_short_turn(&mut self, now: Instant, frames: &dyn Frames) -> bool {
        self.latest = self.latest.max(now);
        self.notice_absence();
        let now = self.latest;
        if self.is_listening() || self.timers.next_chore(now).is_some_and(|at| at <= now) {
            return false;
        }
        match &self.role {
            Role::Following(_) => self.timers.leader_missed_at = self.tick_follower(frames),
            Role::Leading(_) if self.has_only_frames_to_send() => self.send_planned(frames),
            _ => return false,
        }
        let is_stream = |output: &Output| matches!(output, Output::Media(_) | Output::Rtcp(_));
        self.outputs.iter().all(is_stream) && self.poll_timeout().is_none_or(|at| at > now)
    }

    /// The index of a packet. For this node's own station, that takes no hash.
    pub(crate) fn index_of(&self, packet: &MediaPacket<'_>) -> FrameIndex {
        let numbering = match self.session.numbering {
            own if own.station() == packet.station => own,
            _ => Numbering::of(packet.station),
        };
        numbering.index(packet.element.index_high, packet.seq)
    }

    /// The user wants to leave: an heir goes on, or the programme ends after the frame last sent if there is none. Who has added
    /// to the programme of another leaves when that is safe. Asked again, it does not wait for anything.
    pub fn handle_leave(&mut self, now: Instant) {
        self.latest = self.latest.max(now);
        match &mut self.role {
            Role::Founding { .. } | Role::Waiting { .. } => self.become_gone(),
            Role::Following(_) => self.depart(),
            Role::Leading(_) => self.leave(),
            Role::Over {
                until,
                beats_left,
                beat_at,
                ..
            } => {
                (*until, *beats_left, *beat_at) = (self.latest, 1, self.latest);
                self.departs = true;
            }
            Role::Gone => {}
        }
    }

    /// Ends the programme for everybody; `false` if this node does not lead, and is not the last one.
    pub fn handle_stop(&mut self, reason: EndReason, now: Instant) -> bool {
        self.latest = self.latest.max(now);
        self.lead_if_alone();
        let leads = matches!(self.role, Role::Leading(_));
        if leads {
            self.become_over(reason);
        }
        leads
    }

    /// The next thing to do, in order.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// When to call [`Node::handle_timeout`] next; `None` when the node is done, or only waits to be told of a station.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.timers.next(&self.role, self.latest)
    }

    /// Makes this node break a rule.
    #[cfg(debug_assertions)]
    pub fn break_on_purpose(&mut self, flaw: Flaw) {
        self.flaws = Flaws::only(flaw);
    }

    fn has(&self, flaw: flaws::Flaw) -> bool {
        self.flaws.has(flaw)
    }

    fn tell(&mut self, event: Event) {
        self.outputs.push_back(Output::Event(event));
    }
}
