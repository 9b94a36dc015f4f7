//! The engine: all state machines of one computer, behind one interface.
//!
//! The [`Node`] takes part in the station and decides which leader to follow, the [`StationSelector`] owns the player, and
//! [`MulticastHealth`] detects when multicast fails. The engine connects the three, so that the commands and the simulator drive the same
//! object. The run loop is:
//!
//! 1. [`Engine::handle_datagram`] for each datagram that was read;
//! 2. [`Engine::handle_timeout`], unless there was no other input and [`Engine::handle_short_turn`] is enough;
//! 3. [`Engine::poll_output`] until it returns `None`;
//! 4. sleep until [`Engine::poll_timeout`] or the next datagram. Media packets need to end the sleep only if [`Engine::is_media_urgent`].
//!
//! Where multicast fails, `unicast` delivers the same datagrams directly. With a passphrase, all datagrams pass a [`gate`] on their way in
//! and out.

mod askers;
mod commands;
pub mod gate;
mod inlet;
mod locked;
mod playing;
mod receive;
mod roll_call;
#[cfg(test)]
mod tests;
mod unicast;
mod waking;

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crate::playout::Statistics;
use crate::playout::player::{self, Decision, Player};
use crate::playout::station_selector::StationSelector;
use crate::playout::store::Missing;
use crate::station::attendance::{self, Attendance};
use crate::station::clock::StationClock;
use crate::station::multicast_health::{self, Expected, HealthEvent, MulticastHealth};
use crate::station::node::{self, Frames, Node, NodeOutput};
use crate::station::random::Random;
use crate::station::relays::Relays;
use askers::Askers;
use lanradio_wire::control::Message;
use lanradio_wire::ids::PlanDigest;
use lanradio_wire::presence::Ping;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId, Term};
use playing::Held;
pub use receive::Datagram;
use unicast::Unicast;

/// How long the player's deadline may be postponed, so that it shares a wake-up with a packet that arrives at about the same time. The
/// player still uses the exact times to judge whether a packet is late.
pub const SLACK: Duration = Duration::from_millis(4);

/// A frame that is this much later than usual counts as lost, and not merely overtaken by the heartbeat that announced it.
const LATE: Duration = Duration::from_millis(3);
/// How long after a loss further losses are expected.
const LOSSY_FOR: Duration = Duration::from_secs(2);

/// The rejection reasons that count other programs' RTP packets which are not played.
const FOREIGN: [&str; 3] = ["foreign", "foreign_payload_type", "foreign_opus"];

/// An engine's configuration.
#[derive(Clone, Debug)]
pub struct Config {
    /// The node's configuration.
    pub node: node::Config,
    /// The player's configuration; `None` if this computer plays no sound.
    pub player: Option<player::Config>,
    /// The seed for random delays and cookies. It must be secret, so it must differ from the node's.
    pub seed: u64,
    /// The network interface is switched off, and the user already knows.
    pub is_down: bool,
}

/// An action or a notification for the engine's owner.
#[derive(Clone, Debug, PartialEq)]
pub enum EngineOutput {
    /// A frame has arrived that will be played soon, or a station is about to send. Reopen the sound device if it was closed.
    Prepare,
    /// An output of the node. The local player has already received whatever the node sends.
    Node(NodeOutput),
    /// Send this message to each of these nodes.
    Unicast {
        /// The destinations.
        to: Vec<SocketAddr>,
        /// The message.
        message: Message,
    },
    /// An output of the multicast monitor, such as a request to rejoin the groups or a notice for the user.
    Multicast(multicast_health::Output),
    /// An output of the player.
    Player(Decision),
    /// A listener has joined or left.
    Attendance(attendance::Change),
    /// `lanradio doctor` at this address expects a reply.
    Ping(SocketAddr, Ping),
}

/// A [`Node`] plus the receiving side: the player, unicast delivery and the health of multicast.
pub struct Engine {
    /// Takes part in the station.
    node: Node,
    /// Selects the station to play, and owns its player.
    selector: StationSelector,
    /// Detects when multicast fails.
    multicast: MulticastHealth,
    /// Tracks which listeners are present, and which are missing.
    attendance: Attendance,
    /// Tracks which node relays the station to which server.
    relays: Relays,
    /// This computer plays sound.
    plays: bool,
    /// It carries the station to another network.
    is_bridge: bool,
    /// Its room has an amplifier that has to be switched on.
    is_amplifier_off: bool,
    /// The longest notice of a cut that a browser has stated here, and until when that counts.
    browser_notice: (Duration, Instant),
    /// Packets of rival leaders, which the player gets if the node switches to one.
    held: Held,
    askers: Askers,
    locked: locked::Locked,
    unicast: Unicast,
    waking: waking::Waking,
    /// The last station that ended, with the term and number of the heartbeat that announced the end.
    ended: Option<(StationId, Term, u64)>,
    /// Counts of the datagrams that were rejected before they reached the node or the player.
    refused: Statistics,
    /// `EngineOutput::Prepare` is pending.
    must_prepare: bool,
    /// The plan in the last heartbeat that the player has accepted.
    heard_plan: Option<PlanDigest>,
    /// When the player last lacked a frame that other nodes may have.
    missed_at: Option<Instant>,
    /// The frame after the last one that the leader has sent.
    next_frame: FrameIndex,
    /// Since the last full turn, a datagram has arrived that was not the next frame.
    needs_full_turn: bool,
    outputs: VecDeque<EngineOutput>,
    /// The latest time passed in. Earlier times are ignored, so it never goes back.
    now: Instant,
}

impl Engine {
    /// An engine that starts now.
    pub fn new(config: Config, now: Instant) -> Engine {
        let mut random = Random::new(config.seed);
        let mut engine = Engine {
            node: Node::new(config.node, now),
            selector: StationSelector::new(config.player.unwrap_or_default()),
            multicast: MulticastHealth::new(now, random.bits(), config.is_down),
            attendance: Attendance::default(),
            relays: Relays::default(),
            plays: config.player.is_some(),
            is_bridge: false,
            is_amplifier_off: false,
            browser_notice: (Duration::ZERO, now),
            held: Held::default(),
            askers: Askers::default(),
            locked: locked::Locked::default(),
            unicast: Unicast::new(random.bits()),
            waking: waking::Waking::default(),
            refused: Statistics::default(),
            must_prepare: false,
            heard_plan: None,
            ended: None,
            missed_at: None,
            next_frame: FrameIndex::default(),
            needs_full_turn: false,
            outputs: VecDeque::new(),
            now,
        };
        engine.update_notice();
        engine
    }

    /// Whether this computer plays sound.
    pub fn plays(&self) -> bool {
        self.plays
    }

    /// Does the work that is due. Call it after all sockets have been drained: a computer that has stalled must catch up before it sends,
    /// and must not time out a node whose packets are waiting.
    pub fn handle_timeout(&mut self, now: Instant, frames: &dyn Frames) {
        self.now = self.now.max(now);
        self.needs_full_turn = false;
        self.follow();
        if self.plays {
            let missing = self.selector.missing(self.now);
            let is_lost =
                |missing: &Missing| !missing.is_backlog && self.now.since(missing.late_at) >= LATE;
            if missing.iter().any(is_lost) {
                self.missed_at = Some(self.now);
            }
            self.node.handle_missing(&missing, self.now);
        }
        self.node.handle_timeout(self.now, frames);
        self.watch_multicast();
        self.tick_unicast();
        let relaying =
            self.relays
                .handle_timeout(self.node.config().node, self.node.standby_rank(), self.now);
        for message in relaying {
            self.send_to_group(Message::Relaying(message));
        }
        self.play_by_the_clock();
        // Give the node's own frames to the player first, or it would treat them as missing.
        self.take_outputs_of_node();
        self.selector.handle_timeout(self.now);
    }

    /// Does only the work of a steady stream: a leader sends its next frame, and an heir checks that the leader has done so.
    ///
    /// Most wake-ups have no other purpose, and a full turn costs several times as much, because it finds the processor's caches cold.
    /// Heartbeats still cause ten full turns a second. Returns false if [`Engine::handle_timeout`] has to follow now.
    pub fn handle_short_turn(&mut self, now: Instant, frames: &dyn Frames) -> bool {
        self.now = self.now.max(now);
        let deadlines = [
            self.multicast.poll_timeout(),
            self.unicast.poll_timeout(),
            self.unicast.forwards_at(),
            self.relays.poll_timeout(),
            self.selector.poll_timeout(),
        ];
        let is_due = deadlines.into_iter().flatten().any(|at| at <= self.now);
        !(self.needs_full_turn || is_due || self.is_media_urgent())
            && self.node.handle_short_turn(self.now, frames)
    }

    /// Call this after the listener has moved to another group. It tunes out, and asks which station is on air there.
    pub fn handle_other_group(&mut self) {
        self.selector.tune_out();
        self.follow();
        self.node.seek_station();
    }

    /// The next output, in order. After `None`, wait for a datagram or for [`Engine::poll_timeout`].
    pub fn poll_output(&mut self) -> Option<EngineOutput> {
        if std::mem::take(&mut self.must_prepare) {
            return Some(EngineOutput::Prepare);
        }
        if self.outputs.is_empty() {
            self.take_outputs_of_node();
        }
        if let Some(output) = self.outputs.pop_front() {
            return Some(output);
        }
        let decision = self.selector.player_mut()?.poll_output()?;
        if matches!(decision, Decision::Conceal { .. }) {
            self.multicast.handle_gap(self.now);
        }
        Some(EngineOutput::Player(decision))
    }

    /// When to call [`Engine::handle_timeout`] next, unless a datagram arrives first.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let playout = self.selector.poll_timeout().map(|at| at + SLACK);
        let next = [
            self.node.poll_timeout(),
            self.multicast.poll_timeout(),
            self.unicast.poll_timeout(),
            self.relays.poll_timeout(),
            playout,
        ];
        next.into_iter().flatten().min()
    }

    /// Whether a media packet must be read before [`Engine::poll_timeout`]. If not, packets can wait in the socket with their arrival
    /// timestamps, and one wake-up serves several. After a recent loss they are urgent, so that the next loss is detected at once.
    pub fn is_media_urgent(&self) -> bool {
        let is_recent = |at| self.now.since(at) < LOSSY_FOR;
        if self.plays {
            !self.selector.has_next() || self.missed_at.is_some_and(is_recent)
        } else {
            self.node.followed_term().is_none()
        }
    }

    /// The players' counters since the start, plus the engine's own rejections.
    pub fn statistics(&self) -> Statistics {
        let mut statistics = self.selector.statistics();
        statistics.add(&self.refused);
        statistics
    }

    /// The number of other programs' RTP packets that could not be played.
    pub fn unplayable(&self) -> u64 {
        let statistics = self.statistics();
        let counts = FOREIGN.map(|reason| statistics.rejected.get(reason).copied());
        counts.into_iter().flatten().sum()
    }

    /// Counts a rejected datagram.
    pub fn refuse(&mut self, reason: &'static str) {
        self.refused.reject(reason);
    }

    /// Whether a client at `from` may add music. `own` is this computer's address.
    pub fn may_add(&self, from: IpAddr, own: IpAddr) -> bool {
        let mut members = self.node.roster().peers();
        from.is_loopback() || from == own || members.any(|(_, peer)| peer.addr.ip() == from)
    }

    /// Whether a client at `from` may end the music. `own` is this computer's address.
    pub fn may_stop(&self, from: IpAddr, own: IpAddr, now: Instant) -> bool {
        self.may_add(from, own) || self.askers.has(from, now)
    }

    /// A computer on this network has asked which station is on air, so it may end the music for a moment.
    pub fn note_asker(&mut self, from: IpAddr, now: Instant) {
        self.askers.note(from, now);
    }

    /// Keeps the node running between stations, like a listener's. It joins the first one that it hears, unless the player chooses.
    pub fn keep_running(&mut self) {
        if !self.plays || self.node.config().sends {
            self.node.join_any_station();
        }
    }

    /// Makes a listener's node follow the station that the player is tuned in to. A sender's node chooses its own station.
    fn follow(&mut self) {
        if self.plays && !self.node.config().sends {
            let station = self.selector.player().map(Player::station);
            self.node.follow(station);
        }
    }

    /// Compares what arrives on the group with what should.
    fn watch_multicast(&mut self) {
        use multicast_health::Output::{Report, Seek};
        if self.node.is_covering() {
            self.multicast.handle_covering(self.now);
        }
        let expected = Expected {
            must_poll: self.must_poll(),
            ..self.node.expected()
        };
        self.multicast.handle_timeout(expected, self.now);
        while let Some(output) = self.multicast.poll_output() {
            match output {
                Seek => self.node.seek_station(),
                Report(HealthEvent::Outage | HealthEvent::Recovered { .. })
                    if !self.plays || self.is_unicast_only() => {}
                other => self.outputs.push_back(EngineOutput::Multicast(other)),
            }
        }
    }

    /// Gives the player the node's estimate of the station clock, so that it plays each frame when it is due.
    fn play_by_the_clock(&mut self) {
        let station = self.node.config().station;
        let clock = self.node.station_clock();
        if let Some(player) = self.selector.player_mut() {
            let clock = clock.filter(|_| player.station() == station);
            player.handle_clock(clock.map(StationClock::map));
        }
    }

    fn take_outputs_of_node(&mut self) {
        while let Some(output) = self.node.poll_output() {
            self.loop_back(&output);
            self.send(output);
        }
    }
}
