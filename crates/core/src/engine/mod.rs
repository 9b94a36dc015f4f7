//! The engine: all state machines of one computer, behind one interface.
//!
//! Three state machines make up a computer: the [`Node`] takes part in the station and judges who leads it, the [`StationSelector`] has
//! the player, and [`MulticastHealth`] notices when multicast does not get through. An engine joins them, so that a command and the
//! simulator drive the same object, and each of the three hears of what the others do. Run loop:
//!
//! 1. [`Engine::handle_datagram`] for all that was read;
//! 2. [`Engine::handle_timeout`], unless there was no other input and [`Engine::handle_short_turn`] is enough;
//! 3. every [`Engine::poll_output`];
//! 4. sleep until [`Engine::poll_timeout`], or a datagram: but for those of the stream, unless [`Engine::is_media_urgent`].
//!
//! Where multicast fails, `unicast` delivers the same datagrams directly. With a passphrase, all datagrams pass a [`gate`] on their way in and out.

mod askers;
pub mod gate;
mod inlet;
mod locked;
mod playing;
mod receive;
mod roll_call;
#[cfg(test)]
mod tests;
mod unicast;

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crate::playout::Statistics;
use crate::playout::player::{self, Player};
use crate::playout::station_selector::StationSelector;
use crate::playout::store::Missing;
use crate::station::attendance::{self, Attendance};
use crate::station::clock::StationClock;
use crate::station::multicast_health::{self, Expected, MulticastHealth, Told};
use crate::station::node::{self, Frames, Node};
use crate::station::random::Random;
use crate::station::relays::Relays;
use askers::Askers;
use lanradio_wire::control::{ControlError, Message};
use lanradio_wire::presence::Ping;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId, Term};
use playing::Held;
pub use receive::Datagram;
use unicast::Unicast;

/// How late a frame may be decided for the sake of fewer wake-ups: the packet that arrives at about the same time does not cost a second
/// one. What counts as late is judged by the player, in exact time.
pub const SLACK: Duration = Duration::from_millis(4);

/// What is later than usual by this is lost, and not only behind a heartbeat that told of it.
const LATE: Duration = Duration::from_millis(3);
/// After a loss more are expected for so long.
const LOSES_FOR: Duration = Duration::from_secs(2);

/// Reasons that count RTP of programs that are not listened to.
const FOREIGN: [&str; 3] = ["foreign", "foreign_payload_type", "foreign_opus"];

/// What an engine has to know when it starts.
#[derive(Clone, Debug)]
pub struct Config {
    /// Of the node.
    pub node: node::Config,
    /// Of the player; none where nothing is to be heard.
    pub player: Option<player::Config>,
    /// For random waits and cookies. It must be secret, and so differ from the node's.
    pub seed: u64,
    /// The interface is switched off, and people know it.
    pub is_down: bool,
}

/// What the owner of an engine has to do, or to tell.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// A frame has come that is played soon: a sound device that was let go is to be opened.
    Prepare,
    /// The node wants this done, or has it to tell. (What it sends its own player has heard already.)
    Node(node::Output),
    /// Send this message to each of these nodes.
    Unicast {
        /// The nodes.
        to: Vec<SocketAddr>,
        /// The message.
        message: Message,
    },
    /// The groups are to be joined again, or people should know how this computer is reached.
    Multicast(multicast_health::Output),
    /// The player has decided this.
    Player(player::Output),
    /// Another release of lanradio speaks here; said once.
    OtherRelease(ControlError),
    /// A listener has come, or gone.
    Attendance(attendance::Change),
    /// A doctor at this address wants an answer.
    Ping(SocketAddr, Ping),
}

/// One computer of a station. See the module.
pub struct Engine {
    /// Takes part in the station.
    pub node: Node,
    /// Picks the station that is heard, and has its player.
    pub selector: StationSelector,
    /// Notices when multicast does not get through.
    pub multicast: MulticastHealth,
    /// Who listens, and who is missing.
    pub attendance: Attendance,
    /// Who sends the station to which server.
    pub relays: Relays,
    /// There is somebody to listen.
    plays: bool,
    /// What the player gets if another leader is followed.
    held: Held,
    askers: Askers,
    locked: locked::Locked,
    unicast: Unicast,
    /// The last station that ended, with term and number of the heartbeat that said so.
    ended: Option<(StationId, Term, u64)>,
    /// What reached neither node nor player, by reason.
    refused: Statistics,
    /// A frame was taken that is played soon.
    prepares: bool,
    other_release_told: bool,
    /// When frames were last missing that others may have.
    missed_at: Option<Instant>,
    /// The frame after the one that the leader has sent last.
    next_frame: FrameIndex,
    /// Since the last full turn, a datagram has arrived that was not the next frame.
    has_news: bool,
    outputs: VecDeque<Output>,
    /// The latest time that was heard of: time that goes back is ignored.
    now: Instant,
}

impl Engine {
    /// An engine that starts now.
    pub fn new(config: Config, now: Instant) -> Engine {
        let mut random = Random::new(config.seed);
        Engine {
            node: Node::new(config.node, now),
            selector: StationSelector::new(config.player.unwrap_or_default()),
            multicast: MulticastHealth::new(now, random.bits(), config.is_down),
            attendance: Attendance::default(),
            relays: Relays::default(),
            plays: config.player.is_some(),
            held: Held::default(),
            askers: Askers::default(),
            locked: locked::Locked::default(),
            unicast: Unicast::new(random.bits()),
            refused: Statistics::default(),
            prepares: false,
            ended: None,
            other_release_told: false,
            missed_at: None,
            next_frame: FrameIndex::default(),
            has_news: false,
            outputs: VecDeque::new(),
            now,
        }
    }

    /// Whether there is somebody to listen.
    pub fn plays(&self) -> bool {
        self.plays
    }

    /// Does what is due. Call it after all sockets were read: a computer that stood still must hear what happened meanwhile before it
    /// speaks, and nobody may be missed who was there.
    pub fn handle_timeout(&mut self, now: Instant, frames: &dyn Frames) {
        self.now = self.now.max(now);
        self.has_news = false;
        self.follow();
        if self.plays {
            let missing = self.selector.missing(self.now);
            let is_lost = |missing: &Missing| self.now.since(missing.late_at) >= LATE;
            if missing.iter().any(is_lost) {
                self.missed_at = Some(self.now);
            }
            self.node.handle_missing(&missing, self.now);
        }
        self.node.handle_timeout(self.now, frames);
        self.watch_multicast();
        self.tick_unicast();
        for said in
            self.relays
                .handle_timeout(self.node.config().node, self.node.standby_rank(), self.now)
        {
            self.say(Message::Relaying(said));
        }
        self.play_by_the_clock();
        // What this node sends itself is heard before it is missed.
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
        !(self.has_news || is_due || self.is_media_urgent())
            && self.node.handle_short_turn(self.now, frames)
    }

    /// This listener is on another group now: it lets go of what it heard, and asks who is on air.
    pub fn handle_other_group(&mut self) {
        self.selector.tune_out();
        self.follow();
        self.node.seek_station();
    }

    /// The next thing to do, in order; `None`: wait for a datagram or for [`Engine::poll_timeout`].
    pub fn poll_output(&mut self) -> Option<Output> {
        if std::mem::take(&mut self.prepares) {
            return Some(Output::Prepare);
        }
        if self.outputs.is_empty() {
            self.take_outputs_of_node();
        }
        if let Some(output) = self.outputs.pop_front() {
            return Some(output);
        }
        let decision = self.selector.player_mut()?.poll_output()?;
        if matches!(decision, player::Output::Conceal { .. }) {
            self.multicast.handle_gap(self.now);
        }
        Some(Output::Player(decision))
    }

    /// When to call [`Engine::handle_timeout`] next, if nothing comes before.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let plays = self.selector.poll_timeout().map(|at| at + SLACK);
        let next = [
            self.node.poll_timeout(),
            self.multicast.poll_timeout(),
            self.unicast.poll_timeout(),
            self.relays.poll_timeout(),
            plays,
        ];
        next.into_iter().flatten().min()
    }

    /// Whether a packet of the stream is needed before [`Engine::poll_timeout`]. If not, it may wait in its socket, with the time of its
    /// arrival: one wake-up is enough for several. Where some are lost, the next loss is to be noticed at once.
    pub fn is_media_urgent(&self) -> bool {
        let misses = |at| self.now.since(at) < LOSES_FOR;
        match self.plays {
            true => !self.selector.has_next() || self.missed_at.is_some_and(misses),
            false => self.node.followed_term().is_none(),
        }
    }

    /// What was counted since the start: by the players, and of what reached nobody.
    pub fn statistics(&self) -> Statistics {
        let mut statistics = self.selector.statistics();
        statistics.add(&self.refused);
        statistics
    }

    /// How many RTP packets of other programs were heard that could not be played.
    pub fn unplayable(&self) -> u64 {
        let statistics = self.statistics();
        let counts = FOREIGN.map(|reason| statistics.rejected.get(reason).copied());
        counts.into_iter().flatten().sum()
    }

    /// Counts a datagram that says nothing.
    pub fn refuse(&mut self, reason: &'static str) {
        self.refused.reject(reason);
    }

    /// Whether somebody at this address may add music; `own` is this computer's.
    pub fn may_add(&self, from: IpAddr, own: IpAddr) -> bool {
        let mut members = self.node.roster().peers();
        from.is_loopback() || from == own || members.any(|(_, peer)| peer.addr.ip() == from)
    }

    /// Whether somebody at this address may end the music; `own` is this computer's.
    pub fn may_stop(&self, from: IpAddr, own: IpAddr, now: Instant) -> bool {
        self.may_add(from, own) || self.askers.has(from, now)
    }

    /// A computer on this network has asked which station is on air, so it may end the music for a moment.
    pub fn note_asker(&mut self, from: IpAddr, now: Instant) {
        self.askers.note(from, now);
    }

    /// Makes the node outlast its stations, as a listener's does. Unless the player chooses the next one, the node joins the first it hears.
    pub fn keep_running(&mut self) {
        if !self.plays || self.node.config().sends {
            self.node.join_any_station();
        }
    }

    /// A listener takes part in the station that is tuned in; who has something to send has a station.
    fn follow(&mut self) {
        if self.plays && !self.node.config().sends {
            let station = self.selector.player().map(Player::station);
            self.node.follow(station);
        }
    }

    /// Compares what arrives on the group with what should.
    fn watch_multicast(&mut self) {
        use multicast_health::Output::{Seek, Tell};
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
                Tell(Told::Outage | Told::Again { .. })
                    if !self.plays || self.is_unicast_only() => {}
                other => self.outputs.push_back(Output::Multicast(other)),
            }
        }
    }

    /// What is played is played when it is due on the station clock, as far as the node knows it.
    fn play_by_the_clock(&mut self) {
        let (station, clock) = (self.node.config().station, self.node.station_clock());
        if let Some(player) = self.selector.player_mut() {
            let clock = clock.filter(|_| player.station() == station);
            player.handle_clock(clock.map(StationClock::map));
        }
    }

    fn take_outputs_of_node(&mut self) {
        while let Some(output) = self.node.poll_output() {
            self.hear_own(&output);
            self.send(output);
        }
    }
}
