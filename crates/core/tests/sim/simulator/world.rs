//! Hosts on a virtual network: every packet, wake and fault is an event in one queue, ordered by time and then by number.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use lanradio_core::engine::gate::Gate;
use lanradio_core::station::random::Random;
use lanradio_core::station::replication::PlanRequest;
pub(crate) use lanradio_wire::Channel;
use lanradio_wire::command::Outcome;
use lanradio_wire::keys::Key;
use lanradio_wire::{FrameIndex, StationId};

use crate::simulator::adversary::Adversary;
use crate::simulator::checks::{Checks, Violation};
use crate::simulator::counters::{Counter, Counts, Traffic};
use crate::simulator::errands::Errand;
use crate::simulator::faults::Fault;
use crate::simulator::host::{GROUP, Host, LocalClock, config};
use crate::simulator::links::Links;
use crate::simulator::multicast::Multicast;
use crate::simulator::network::Network;
use crate::simulator::pieces::Piece;
use crate::simulator::scheduler::Scheduler;
pub(crate) use crate::simulator::source::Feed;
use crate::simulator::source::Streamed;

/// The interval of the global liveness checks.
const LOOK_EVERY_US: u64 = 50_000;

/// A datagram on its way.
#[derive(Clone, Debug)]
pub(crate) struct Packet {
    pub(crate) channel: Channel,
    pub(crate) from: usize,
    pub(crate) bytes: Vec<u8>,
    pub(crate) arrived_us: u64,
}

#[derive(Debug)]
pub(crate) enum What {
    Arrive(usize, Packet),
    Wake(usize),
    Run(usize),
    Fault(Fault),
    Look,
    Beacon {
        leader: usize,
        station: StationId,
        to: usize,
    },
    Plan(Errand, PlanRequest),
    Piece(Box<Piece>),
    Proposal(Errand, Vec<u8>),
    Streamed(Errand, Streamed),
    Encode(Errand),
    Downloads,
}

/// All hosts, the network between them, and the event queue.
pub(crate) struct World {
    pub(crate) now_us: u64,
    pub(crate) hosts: Vec<Host>,
    pub(crate) network: Network,
    pub(crate) links: Links,
    pub(crate) scheduler: Scheduler,
    /// The key that all hosts share, if the station has a passphrase.
    pub(crate) key: Option<Key>,
    pub(crate) adversary: Option<Adversary>,
    pub(crate) checks: Checks,
    pub(crate) violations: Vec<Violation>,
    /// One line for each notable event.
    pub(crate) transcript: Vec<String>,
    pub(crate) counts: Counts,
    /// The count and total bytes of control messages, by kind. A message to the group counts once.
    pub(crate) sent: BTreeMap<Traffic, (u64, u64)>,
    /// Which host a node is on, by the short id.
    pub(crate) names: BTreeMap<u32, usize>,
    /// The length of each track, by the first four bytes of its id.
    pub(crate) tracks: BTreeMap<u32, u64>,
    /// Whether hosts drop the packets that they no longer need.
    pub(crate) is_tidy: bool,
    /// When a fault last struck, or ended.
    pub(crate) disturbed_at: u64,
    /// Whether the last disturbance was the healing of the network.
    pub(crate) healed: bool,
    /// The number of nodes that must agree on a leader.
    pub(crate) quorum: u16,
    /// The station's buffer.
    pub(crate) buffer: std::time::Duration,
    /// The number of new leaders that are still to crash on sending their first frame.
    pub(crate) kill_new_leaders: u64,
    /// A deliberate flaw planted in every node.
    #[cfg(debug_assertions)]
    pub(crate) flaw: Option<lanradio_core::station::node::Flaw>,
    pub(crate) cuts: Vec<(usize, usize)>,
    pub(crate) muffled: Vec<(usize, usize)>,
    /// A subscription does not help a muffled host.
    pub(crate) muffles_copies: bool,
    /// The hosts whose multicast is or has been bad.
    pub(crate) multicast: BTreeMap<usize, Multicast>,
    /// Every host answers requests for a subscription as if it were full.
    pub(crate) refuses_subscriptions: bool,
    /// Hosts from which no frames can be copied.
    pub(crate) stingy: Vec<usize>,
    /// Replaces the response to every request for a plan: with these bytes, or with none at all.
    pub(crate) plan_answer: Option<Option<Vec<u8>>>,
    /// An HTTP request takes 2 ms, and up to this much more.
    pub(crate) slowest_fetch_us: u64,
    pub(crate) parts: Vec<u8>,
    pub(crate) seed: u64,
    queue: BinaryHeap<Reverse<(u64, u64)>>,
    events: BTreeMap<u64, What>,
    number: u64,
    pub(crate) random: Random,
    pub(crate) deaf_until: BTreeMap<(usize, usize), u64>,
    /// The number of commands issued so far.
    pub(crate) commands: usize,
    /// The outcome of each command, by its number.
    pub(crate) outcomes: BTreeMap<u64, Outcome>,
}

/// A failed test names its seed, whichever assertion failed.
impl Drop for World {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("the failed run has seed {}", self.seed);
        }
    }
}

impl World {
    pub(crate) fn new(seed: u64) -> World {
        let mut world = World {
            now_us: 1_000_000,
            hosts: Vec::new(),
            network: Network {
                loss_permille: 0,
                bursts: 0,
                duplicate_permille: 0,
                delay_us: (50, 400),
            },
            links: Links::default(),
            scheduler: Scheduler::default(),
            checks: Checks::default(),
            key: None,
            adversary: None,
            violations: Vec::new(),
            transcript: Vec::new(),
            counts: Counts::new(),
            sent: BTreeMap::new(),
            names: BTreeMap::new(),
            tracks: BTreeMap::new(),
            is_tidy: false,
            disturbed_at: 0,
            healed: false,
            quorum: 1,
            buffer: std::time::Duration::from_millis(500),
            kill_new_leaders: 0,
            #[cfg(debug_assertions)]
            flaw: None,
            cuts: Vec::new(),
            muffled: Vec::new(),
            muffles_copies: false,
            multicast: BTreeMap::new(),
            refuses_subscriptions: false,
            stingy: Vec::new(),
            plan_answer: None,
            slowest_fetch_us: 4_000,
            parts: Vec::new(),
            seed,
            queue: BinaryHeap::new(),
            events: BTreeMap::new(),
            number: 0,
            random: Random::new(seed),
            deaf_until: BTreeMap::new(),
            commands: 0,
            outcomes: BTreeMap::new(),
        };
        world.at(world.now_us, What::Look);
        world
    }

    pub(crate) fn random(&mut self, below: u64) -> u64 {
        self.random.bits() % below.max(1)
    }

    pub(crate) fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        from[self.random(from.len() as u64) as usize]
    }

    pub(crate) fn count(&mut self, what: Counter, more: u64) {
        *self.counts.entry(what).or_default() += more;
    }

    /// Adds a machine that sends and does not play.
    pub(crate) fn add_sender(&mut self, feed: &Feed) -> usize {
        let host = self.add(true, true, false, feed);
        self.feed(host, feed);
        host
    }

    pub(crate) fn add_listener(&mut self, standby: bool) -> usize {
        self.add(false, standby, true, &Feed::of(&[]))
    }

    fn add(&mut self, sends: bool, standby: bool, listens: bool, feed: &Feed) -> usize {
        let number = self.hosts.len();
        let clock = LocalClock {
            offset_us: self.random(1_000_000_000) as i64,
            ppm: self.random(401) as i64 - 200,
        };
        let mut config = config(number, 0, self.seed);
        config.sends = sends;
        config.standby = standby;
        config.quorum = self.quorum;
        config.buffer = self.buffer;
        config.first_frame = FrameIndex(feed.first_frame);
        if feed.first_frame > 0 {
            self.checks.wraps_of(config.station, feed.first_frame);
        }
        self.parts.push(0);
        let host = Host::start(config, listens, clock, self.now_us, 0);
        self.install(number, host);
        number
    }

    /// Puts a process that has just been started on a host.
    pub(crate) fn install(&mut self, number: usize, mut host: Host) {
        let nonce = host.engine.node().config().node.0;
        let now = host.clock.local(self.now_us);
        host.gate = self
            .key
            .clone()
            .map(|key| Gate::new(key.into(), nonce, Host::addr(number), GROUP, now));
        #[cfg(debug_assertions)]
        if let Some(flaw) = self.flaw {
            host.engine.break_on_purpose(flaw);
        }
        self.names
            .insert(host.engine.node().config().node.short(), number);
        if number == self.hosts.len() {
            self.hosts.push(host);
        } else {
            self.hosts[number] = host;
        }
        self.act(number);
        self.wake_at(number, self.now_us);
    }

    pub(crate) fn fault_at(&mut self, at_us: u64, fault: Fault) {
        self.at(at_us, What::Fault(fault));
    }

    pub(crate) fn at(&mut self, at_us: u64, what: What) {
        self.number += 1;
        self.queue.push(Reverse((at_us, self.number)));
        self.events.insert(self.number, what);
    }

    pub(crate) fn wake_at(&mut self, host: usize, at_us: u64) {
        self.at(at_us.max(self.now_us), What::Wake(host));
    }

    fn schedule(&mut self, number: usize) {
        if !self.hosts[number].up {
            return;
        }
        if let Some(at) = self.hosts[number].engine.poll_timeout() {
            let host = &self.hosts[number];
            let at = host.clock.true_us(at).max(self.now_us);
            // A real machine wakes a little late.
            let late = host.late_us + self.random(300);
            self.wake_at(number, at + late);
        }
    }

    /// Lets `us` pass.
    pub(crate) fn run_for(&mut self, us: u64) {
        self.run_until(self.now_us + us);
    }

    /// Runs for `us`, then collects the figures that are known only after a run. A failed assertion in a node is recorded as a violation,
    /// so that the transcript shows what led to it.
    pub(crate) fn run_to_the_end(&mut self, us: u64) {
        let run = std::panic::AssertUnwindSafe(|| self.run_for(us));
        if let Err(panic) = std::panic::catch_unwind(run) {
            let text = panic.downcast_ref::<String>().cloned();
            let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
            self.violate("assertion", text.unwrap_or_default());
        }
        for number in 0..self.hosts.len() {
            let concealed = self.concealed(number) as u64;
            self.count(Counter::Concealed, concealed);
        }
    }

    pub(crate) fn run_until(&mut self, until_us: u64) {
        while let Some(Reverse((at, number))) = self.queue.peek().copied() {
            if at > until_us {
                break;
            }
            self.queue.pop();
            self.now_us = at;
            if let Some(what) = self.events.remove(&number) {
                self.happen(what);
            }
        }
        self.now_us = until_us;
    }

    fn happen(&mut self, what: What) {
        match what {
            What::Arrive(to, packet) => {
                if self.hosts[to].up {
                    let engine = &self.hosts[to].engine;
                    let wakes = packet.channel != Channel::Media || engine.is_media_urgent();
                    self.hosts[to].inbox.push(packet);
                    if wakes && self.hosts[to].is_awake(self.now_us) {
                        self.make_runnable(to);
                    }
                }
            }
            What::Wake(host) => {
                let paused_until = self.hosts[host].paused_until;
                if self.now_us < paused_until {
                    self.wake_at(host, paused_until);
                } else if self.hosts[host].up {
                    // Only the most recently requested timeout counts.
                    let local = self.hosts[host].clock.local(self.now_us);
                    if self.hosts[host]
                        .engine
                        .poll_timeout()
                        .is_some_and(|at| at <= local)
                    {
                        self.make_runnable(host);
                    } else if self.now_us == paused_until {
                        self.schedule(host); // its clock stood still, too
                    }
                }
            }
            What::Run(host) => self.run_delayed(host),
            What::Fault(fault) => self.strike(&fault),
            What::Look => {
                self.look();
                self.send_beacons();
                if self.is_tidy && self.now_us.is_multiple_of(1_000_000) {
                    self.drop_unneeded();
                }
                self.at(self.now_us + LOOK_EVERY_US, What::Look);
            }
            What::Beacon {
                leader,
                station,
                to,
            } if self.hosts[to].is_awake(self.now_us) => {
                let now = self.hosts[to].clock.local(self.now_us);
                self.hosts[to]
                    .engine
                    .handle_contact(Host::addr(leader), station, now);
                self.wake(to);
            }
            What::Beacon { .. } => {}
            What::Plan(errand, request) => self.copy_plan(errand, request),
            What::Piece(piece) => self.advance_piece(piece),
            What::Proposal(errand, bytes) => self.propose(errand, &bytes),
            What::Streamed(errand, streamed) => self.stream(errand, &streamed),
            What::Encode(errand) => self.encode(errand),
            What::Downloads => self.advance_downloads(),
        }
    }

    pub(crate) fn wake_if_awake(&mut self, number: usize) {
        if self.hosts[number].is_awake(self.now_us) {
            self.wake(number);
        }
    }

    /// A full turn, as after input from another thread.
    pub(crate) fn wake(&mut self, number: usize) {
        self.turn(number, false);
    }

    /// One turn of a host's run loop: all packets, then all deadlines.
    pub(crate) fn turn(&mut self, number: usize, may_be_short: bool) {
        self.hosts[number].wakes += 1;
        let inbox = std::mem::take(&mut self.hosts[number].inbox);
        for packet in inbox {
            let Some(packet) = self.admit(number, packet) else {
                continue;
            };
            self.delivered(number, &packet);
            self.hosts[number].hear(&packet, self.now_us);
        }
        if !(may_be_short && self.hosts[number].short_turn(self.now_us)) {
            self.hosts[number].turn(self.now_us);
        }
        self.act(number);
        self.woken(number);
        self.schedule(number);
    }

    /// The hosts that lead.
    pub(crate) fn leaders(&self) -> Vec<usize> {
        let leads = |number: &usize| {
            self.hosts[*number].up && self.hosts[*number].engine.node().term().is_some()
        };
        (0..self.hosts.len()).filter(leads).collect()
    }
}
