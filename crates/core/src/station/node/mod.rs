//! One node of a station, as a state machine.
//!
//! A node with music to send first listens whether the group is free (*founding*), and then paces frames onto the group (*leading*). When
//! the music ends, it stays until the last frame has played (*over*). Every other node *follows* the station that it hears. It keeps a copy
//! of the plan, and if the leader falls silent, it covers and then stands for election.
//!
//! To run a node, pass inputs to `handle_*`, call [`Node::handle_timeout`] at [`Node::poll_timeout`], and then drain [`Node::poll_output`].
//! Early or repeated timeouts do nothing. Drain all sockets before `handle_timeout`, because a node that has stalled must catch up before
//! it sends.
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
//! * `planning`, `supplying`, `replicating`, `election`, `repairing`, `clock_sync`, `reporting`, `rooms`, `plausibility`: the node's side
//!   of the subject with that name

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
use super::rejections::{Rejection, Rejections};
pub use super::released::ProposalFormat;
pub use super::repair::Repaired;
pub use super::reporting::REPORT_EVERY;
use super::reporting::Reporter;
use super::room::Room;
use super::supplier::Supplier;
use super::undo::History;
#[cfg(debug_assertions)]
#[doc(hidden)]
pub use crate::station::flaws::Flaw;
pub use interface::{Config, Event, Fetch, Output, Playing, StreamPacket, Verdict};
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

/// The interval between a leader's heartbeats.
pub const HEARTBEAT: Duration = Duration::from_millis(100);
/// The shorter interval while other nodes wait for heartbeats: in a contest, in a handover, or with a quorum.
pub const HURRIED_HEARTBEAT: Duration = Duration::from_millis(20);
/// The most other stations on the group that the user is warned about.
const MAX_STATION_WARNINGS: usize = 16;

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
    when_off_air: picks::WhenOffAir,
    proposal_warning: supplying::ProposalWarning,
    warned: Warned,
    /// When this node started.
    started_at: Instant,
    back_off: BackOff,
    reporter: Reporter,
    /// Set after this node has handed over in order to leave. It then leaves, whatever its role becomes meanwhile.
    relieved: Option<handover::Relieved>,
    outbox: commands::Outbox,
    /// The live input, if there is one.
    live: Option<live::Live>,
    /// Live sound or an announcement may still come from here.
    stays: bool,
    /// The number of the request whose songs this node shuffles again in every lap while it leads.
    shuffled_request: Option<u64>,
    room: Room,
    /// The node leaves as soon as its songs are safe or its station has ended. It may still be elected meanwhile.
    departs: bool,
    delivery: Delivery,
    /// The stream arrives by neither multicast nor subscription.
    is_polling: bool,
    /// The node copies the frames that it is about to play, although it is not a standby.
    fetches: bool,
    /// A user is viewing the queue here.
    watched: bool,
    hold: resuming::Hold,
    /// The last end of a station, until it is polled.
    last_end: Option<(StationId, EndReason)>,
    /// When the last station ended, if a user had stopped it or cleared its queue.
    stopped_at: Option<Instant>,
    flaws: Flaws,
    outputs: VecDeque<Output>,
    /// The latest time passed in. Earlier times are ignored, so it never goes back.
    latest: Instant,
    rejections: Rejections,
    frames_sent: u64,
    skipped: u64,
}

/// The subjects of past warnings, so that each is given only once.
#[derive(Debug, Default)]
struct Warned {
    /// The last song with a missing frame.
    missing: Option<OnAir>,
    /// Other stations on the group, at most `MAX_STATION_WARNINGS`.
    stations: Vec<StationId>,
}

impl Node {
    /// Creates a node. A sender starts founding, and asks at once whether a station is on air. A listener waits for one.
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
            when_off_air: if config.sends {
                picks::WhenOffAir::Leaves
            } else {
                picks::WhenOffAir::Listens
            },
            proposal_warning: supplying::ProposalWarning::default(),
            warned: Warned::default(),
            started_at: now,
            back_off: BackOff::default(),
            reporter: Reporter::default(),
            relieved: None,
            outbox: commands::Outbox::default(),
            live: None,
            stays: false,
            shuffled_request: None,
            room: Room::new(config.node),
            departs: false,
            delivery: Delivery::default(),
            is_polling: false,
            fetches: false,
            watched: false,
            hold: resuming::Hold::default(),
            last_end: None,
            stopped_at: None,
            flaws: Flaws::default(),
            outputs: VecDeque::new(),
            latest: now,
            rejections: Rejections::default(),
            frames_sent: 0,
            skipped: 0,
            config,
        };
        if node.config.sends {
            node.send_hello();
        }
        node
    }

    /// Follows the station that the listener's player has tuned in to, or none.
    pub fn follow(&mut self, station: Option<StationId>) {
        let follows = match &self.role {
            // The player may still be tuned to a station that has ended. A founder joins one that is on air by itself.
            Role::Following(_) if self.is_candidate_founder() => return,
            // With a quorum, silence does not end the station: this node's vote may be needed.
            Role::Following(following) if following.quorum > 1 && station.is_none() => return,
            Role::Waiting { station, .. } => *station,
            Role::Following(_) => Some(self.config.station),
            _ => return,
        };
        if follows != station {
            self.become_waiting(station);
        }
    }

    /// Handles a message from the control port or this node's own socket. Returns true if the message is accepted. The caller must act on
    /// it only in that case.
    ///
    /// A heartbeat is accepted if it is the followed leader's newest, or comes from another leader of the station that this node leads. A
    /// confirmation is accepted if it comes from an heir of this leader.
    pub fn handle_control(
        &mut self,
        from: SocketAddr,
        message: &Message,
        arrived: Instant,
        now: Instant,
    ) -> bool {
        self.latest = self.latest.max(now);
        self.detect_stall();
        self.session.repair.handle_traffic(self.latest);
        if self.rejects_term(from, message) {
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
            Message::Report(report) if report.node != me => self.handle_node_report(from, report),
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
            Message::SetVolume(command) if command.node != me => {
                self.handle_set_volume(from, command)
            }
            Message::Loudness(loudness) if loudness.node != me => {
                self.handle_loudness(from, loudness)
            }
            Message::Held(held) if held.station == self.config.station => {
                self.session.roster.handle_held(held, from, self.latest)
            }
            // The message is this node's own, looped back by the kernel, or is meant for another node.
            _ => return false,
        }
        true
    }

    /// Handles a packet from the media port. Do not pass this node's own packets, or other programs' RTP.
    pub fn handle_media(
        &mut self,
        packet: &MediaPacket<'_>,
        arrived: Instant,
        now: Instant,
    ) -> Verdict {
        self.latest = self.latest.max(now);
        self.detect_stall();
        self.session.repair.handle_traffic(self.latest);
        match &mut self.role {
            Role::Founding { media_heard, .. } => {
                *media_heard = Some((packet.station, self.latest));
            }
            Role::Following(_) | Role::Leading(_) if packet.station == self.config.station => {
                if self.is_leap(packet.element.term.counter) {
                    self.refuse(Rejection::TermLeap, None);
                    return Verdict::Refused(Rejection::TermLeap.reason());
                }
                return self.handle_station_media(packet, arrived.min(self.latest));
            }
            _ => {}
        }
        Verdict::Unknown
    }

    /// Sets this node's health report, for its leader and for status queries. Values out of range are clamped.
    pub fn set_report(&mut self, report: Report) {
        // Without a report the timer was not running.
        self.timers.is_due |= self.reporter.handle_report(report);
    }

    /// Does the work that is due.
    pub fn handle_timeout(&mut self, now: Instant, frames: &dyn Frames) {
        self.latest = self.latest.max(now);
        self.detect_stall();
        if self.is_listening() {
            return;
        }
        self.timers.is_due = false;
        self.send_delayed();
        self.tick_founding();
        let follower = self.tick_follower(frames);
        if self.awaits_leader() {
            self.lead_if_alone();
        }
        let relieved = self.tick_relieved();
        self.lead(frames);
        self.record_edits();
        self.tick_ending();
        let member = self.tick_membership(frames);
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
        self.detect_stall();
        let now = self.latest;
        if self.is_listening()
            || self
                .timers
                .next_housekeeping(now)
                .is_some_and(|at| at <= now)
        {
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

    /// The frame index of a packet. For this node's own station the numbering is cached, which saves a hash.
    pub(crate) fn index_of(&self, packet: &MediaPacket<'_>) -> FrameIndex {
        let numbering = match self.session.numbering {
            own if own.station() == packet.station => own,
            _ => Numbering::of(packet.station),
        };
        numbering.index(packet.element.index_high, packet.seq)
    }

    /// Makes the node leave. A leader hands over to an heir, or ends the station after the last sent frame if there is none. A follower
    /// that has added songs leaves once they are safe. A second call ends any waiting.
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
                *until = self.latest;
                *beats_left = 1;
                *beat_at = self.latest;
                self.departs = true;
            }
            Role::Gone => {}
        }
    }

    /// Ends the station for all nodes. Returns false if this node neither leads nor is the lone survivor.
    pub fn handle_stop(&mut self, reason: EndReason, now: Instant) -> bool {
        self.latest = self.latest.max(now);
        self.lead_if_alone();
        let leads = matches!(self.role, Role::Leading(_));
        if leads {
            self.become_over(reason);
        }
        leads
    }

    /// The next output, in order.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// When to call [`Node::handle_timeout`] next; `None` if the node is done, or is only waiting for a station.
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
