//! The search for stations by broadcast and unicast, as a state machine without I/O.
//!
//! It runs beside multicast discovery rather than after it, because a node cannot tell a network without multicast from one without a
//! station. `docs/spec/discovery-protocol.md` has the rules.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use lanradio_core::token_bucket::TokenBucket;
use lanradio_wire::StationId;
use lanradio_wire::control::Hello;
use lanradio_wire::search::{Here, MAX_REFERRED, SearchMessage, is_remote_host};
use lanradio_wire::time::Instant;

/// The maximum number of known leaders. Beyond that, the one that has been silent longest is forgotten.
const MAX_LEADERS: usize = 64;
/// A leader is forgotten when three of its announcements are missing.
const FORGET_AFTER: Duration = Duration::from_secs(16);
/// The maximum number of leaders that get a copy of one hello. A group rarely has more than one.
const MAX_GREETED: usize = 4;
/// For this long, a hello is also sent to leaders that are found after it.
const HELLO_LIFETIME: Duration = Duration::from_secs(1);
/// The maximum number of referred leaders that are queried in one round.
const MAX_FOLLOWED: usize = 16;
/// Queries that are closer together than this count as one round.
const SAME_ROUND: Duration = Duration::from_millis(20);

// A datagram to an absent computer waits in the kernel for 3 s, in the send buffer that the audio needs. These limits keep room for the
// audio, however many computers are absent and whatever source addresses are forged.
const ANSWERS_PER_SECOND: u32 = 32;
const BROADCASTS_PER_SECOND: u32 = 10;
const PEER_ROUNDS_PER_SECOND: u32 = 4;
const REMEMBERED_ROUNDS_PER_SECOND: u32 = 2;

/// A new leader repeats its broadcast and queries its peers at this interval, so that two founders meet while one can still yield.
const NEW_LEADER_INTERVAL: Duration = Duration::from_millis(250);
const NEW_LEADER_REPEATS: u8 = 3;
/// A waiting node broadcasts a query every this many ticks.
const WAITING_TICKS: u64 = 2;
/// A waiting node's interval grows by `WAITING_TICKS` for every this many computers of its site, which limits the traffic of an idle
/// building.
const NODES_PER_SLOT: u64 = 3;
/// The interval, in ticks, of the least urgent queries and announcements.
const SLOW_TICKS: u64 = 5;

/// What the node is doing, as far as it matters to the search. The runtime derives it from the node on every turn.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Activity {
    /// A short command, which answers nothing.
    #[default]
    Command,
    /// A node without a station, or whose leader is overdue.
    Waiting,
    /// A follower, with its leader's address if that leader understands queries.
    Following(Option<SocketAddr>),
    /// A leader, or a candidate that waits for its quorum.
    Leading {
        here: Here,
        /// Multicast may not reach every node, so broadcasts are more frequent.
        doubts_multicast: bool,
    },
}

/// Where a datagram goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Destination {
    /// The directory's port on every computer of this network.
    Broadcast,
    /// The directory's port on one computer.
    Host(IpAddr),
    /// A node's own socket.
    Node(SocketAddr),
}

/// A datagram to send.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Transmit {
    Search(Destination, SearchMessage),
    /// A copy of the last hello, for a leader.
    Hello(SocketAddr, Hello),
}

/// The computers that are addressed by unicast.
#[derive(Debug, Default)]
pub(crate) struct Hosts {
    /// This computer.
    pub(crate) own: Option<IpAddr>,
    /// The computers named by `--peer`.
    pub(crate) peers: Vec<IpAddr>,
    /// The computers of earlier stations on this network.
    pub(crate) remembered: Vec<IpAddr>,
    /// The computers in this node's station, which need not be searched for.
    pub(crate) members: BTreeSet<IpAddr>,
    /// While this node waits for a station: the other computers of its site that it hears by multicast or broadcast.
    pub(crate) waiting_with: BTreeSet<IpAddr>,
}

/// Finds leaders, and lets this node be found.
#[derive(Debug)]
pub(crate) struct Search {
    pub(crate) hosts: Hosts,
    token: u64,
    group: SocketAddr,
    activity: Activity,
    leaders: BTreeMap<SocketAddr, Leader>,
    /// The last hello that asked for a station, when it was sent, and the leaders that got a copy.
    hello: Option<(Hello, Instant, Vec<SocketAddr>)>,
    /// The leaders that were queried on referral in this round.
    followed: Vec<SocketAddr>,
    asked_at: Option<Instant>,
    /// When a new leader repeats its broadcast next, and how many repeats are left.
    new_leader_repeats: Option<(Instant, u8)>,
    ticks: u64,
    limits: Limits,
    transmits: VecDeque<Transmit>,
    announcements: VecDeque<Destination>,
}

#[derive(Debug)]
struct Leader {
    here: Here,
    heard_at: Instant,
    /// True until [`Search::poll_contact`] has returned the leader's latest announcement.
    is_news: bool,
}

#[derive(Debug)]
struct Limits {
    answers: TokenBucket,
    broadcast_answers: TokenBucket,
    broadcasts: TokenBucket,
    peers: TokenBucket,
    remembered: TokenBucket,
}

impl Search {
    /// A search on `group`. `token` must be random.
    pub(crate) fn new(group: SocketAddr, token: u64) -> Search {
        Search {
            hosts: Hosts::default(),
            token,
            group,
            activity: Activity::Command,
            leaders: BTreeMap::new(),
            hello: None,
            followed: Vec::new(),
            asked_at: None,
            new_leader_repeats: None,
            ticks: 0,
            limits: Limits {
                answers: TokenBucket::per_second(ANSWERS_PER_SECOND),
                broadcast_answers: TokenBucket::per_second(BROADCASTS_PER_SECOND),
                broadcasts: TokenBucket::per_second(BROADCASTS_PER_SECOND),
                peers: TokenBucket::per_second(PEER_ROUNDS_PER_SECOND),
                remembered: TokenBucket::per_second(REMEMBERED_ROUNDS_PER_SECOND),
            },
            transmits: VecDeque::new(),
            announcements: VecDeque::new(),
        }
    }

    /// Call this when the node has tuned to another group.
    pub(crate) fn set_group(&mut self, group: SocketAddr) {
        self.group = group;
        self.hello = None;
    }

    /// Call this when a node that started without a network gets one. It searches at once, and a leader announces itself as if it were new.
    pub(crate) fn handle_network(&mut self, now: Instant) {
        self.set_activity(Activity::Waiting, now);
        self.ask(now);
    }

    /// Call this on every turn of the event loop. A leader's loop turns at least once per heartbeat, so the search needs no timer of its
    /// own.
    pub(crate) fn set_activity(&mut self, activity: Activity, now: Instant) {
        let before = std::mem::replace(&mut self.activity, activity);
        match (before, activity) {
            (Activity::Leading { here: old, .. }, Activity::Leading { here, .. })
                if old == here =>
            {
                if let Some((_, left)) = self.new_leader_repeats.take_if(|(at, _)| now >= *at) {
                    self.new_leader_repeats =
                        (left > 1).then_some((now + NEW_LEADER_INTERVAL, left - 1));
                    self.announcements.push_back(Destination::Broadcast);
                    self.query(false, false, now);
                }
            }
            (_, Activity::Leading { .. }) => {
                self.new_leader_repeats = Some((now + NEW_LEADER_INTERVAL, NEW_LEADER_REPEATS));
                self.hello = None;
                self.announce(true, true);
            }
            _ => self.announcements.clear(),
        }
    }

    /// Sends a round of queries: by broadcast, to the peers and to the remembered computers.
    pub(crate) fn ask(&mut self, now: Instant) {
        if self.asked_at.is_none_or(|at| now.since(at) >= SAME_ROUND) {
            self.asked_at = Some(now);
            self.query(true, true, now);
        }
    }

    /// Asks every node on this network to answer, not only the leaders.
    pub(crate) fn ask_everyone(&mut self) {
        self.send_query(Destination::Broadcast, true);
    }

    /// Call this when the node has sent its group a hello without a station. The group's leaders get a copy by unicast.
    pub(crate) fn handle_own_hello(&mut self, hello: &Hello, now: Instant) {
        self.ask(now);
        self.hello = Some((hello.clone(), now, Vec::new()));
        let mut leaders: Vec<_> = self.leaders_of_group().collect();
        leaders.sort_by_key(|(at, _)| Reverse(self.leaders[at].heard_at));
        for (leader, _) in leaders {
            self.greet(leader, now);
        }
    }

    /// Handles a received search message.
    pub(crate) fn handle_message(
        &mut self,
        from: SocketAddr,
        message: &SearchMessage,
        now: Instant,
    ) {
        match *message {
            _ if !is_remote_host(from.ip()) => {}
            SearchMessage::Query {
                token,
                wants_referral,
            } => self.answer(from, wants_referral.then_some(token), now),
            SearchMessage::Here(here) => self.note_leader(from, here, now),
            SearchMessage::Referral {
                token, ref leaders, ..
            } if token == self.token => {
                for leader in leaders {
                    self.follow_referral(*leader);
                }
            }
            SearchMessage::Referral { .. } => {}
        }
    }

    /// Forgets the leader at this address, because its station has ended.
    pub(crate) fn forget_leader(&mut self, at: SocketAddr) {
        self.leaders.remove(&at);
    }

    /// Call this once a second, after updating [`Search::hosts`].
    pub(crate) fn handle_tick(&mut self, now: Instant) {
        self.ticks += 1;
        self.leaders
            .retain(|_, leader| now.since(leader.heard_at) < FORGET_AFTER);
        let is_slow_tick = self.ticks.is_multiple_of(SLOW_TICKS);
        match self.activity {
            Activity::Waiting => self.query(self.is_broadcast_due(now), is_slow_tick, now),
            Activity::Leading {
                doubts_multicast, ..
            } => {
                self.announce(
                    doubts_multicast || is_slow_tick,
                    doubts_multicast && is_slow_tick,
                );
                // A peer may follow a rival leader, which only its referral reveals.
                if is_slow_tick {
                    self.query(false, false, now);
                }
            }
            Activity::Command | Activity::Following(_) => {}
        }
    }

    /// The next datagram to send.
    pub(crate) fn poll_transmit(&mut self) -> Option<Transmit> {
        self.transmits.pop_front()
    }

    /// The next destination for this leader's announcement and listing.
    pub(crate) fn poll_announcement(&mut self) -> Option<(Destination, Here)> {
        match self.activity {
            Activity::Leading { here, .. } => Some((self.announcements.pop_front()?, here)),
            _ => None,
        }
    }

    /// The next leader that has announced a station on this node's group. Leaders on other groups are returned once the node tunes there.
    pub(crate) fn poll_contact(&mut self) -> Option<(SocketAddr, StationId)> {
        let mut leaders = self.leaders.iter_mut();
        let (at, leader) =
            leaders.find(|(_, leader)| leader.is_news && leader.here.group == self.group)?;
        leader.is_news = false;
        Some((*at, leader.here.station))
    }

    /// The leaders that have recently announced a station on this node's group.
    pub(crate) fn leaders_of_group(&self) -> impl Iterator<Item = (SocketAddr, Here)> {
        let all = self.leaders.iter().map(|(at, leader)| (*at, leader.here));
        all.filter(|(_, here)| here.group == self.group)
    }

    /// Whether a waiting node broadcasts a query in this tick.
    fn is_broadcast_due(&self, now: Instant) -> bool {
        let slots = 1 + self.hosts.waiting_with.len() as u64 / NODES_PER_SLOT;
        let interval = WAITING_TICKS * slots;
        // Rooms start together after a power cut, and must not all broadcast in the same second.
        let own_tick = WAITING_TICKS * (self.token % slots);
        // The node's periodic hellos also trigger a broadcast, however large the site is. Skip this one if that happened recently.
        let pause = Duration::from_secs(interval - WAITING_TICKS);
        let has_asked = self.asked_at.is_some_and(|at| now.since(at) < pause);
        // A node that has just started may not have heard an announcement yet, and must find its leader before it resumes a station.
        let is_starting = self.ticks <= SLOW_TICKS;
        self.ticks % interval == own_tick && (is_starting || !has_asked)
    }

    fn query(&mut self, broadcasts: bool, asks_remembered: bool, now: Instant) {
        self.followed.clear();
        let limits = &mut self.limits;
        let broadcasts = broadcasts && limits.broadcasts.try_spend(now);
        let hosts = self.hosts.outsiders(
            limits.peers.try_spend(now),
            asks_remembered && limits.remembered.try_spend(now),
        );
        if broadcasts {
            self.send_query(Destination::Broadcast, false);
        }
        for host in hosts {
            self.send_query(Destination::Host(host), true);
        }
    }

    fn announce(&mut self, broadcasts: bool, to_remembered: bool) {
        if broadcasts {
            self.announcements.push_back(Destination::Broadcast);
            // Another node on this computer may receive its unicast queries, and must be able to refer them here.
            self.announcements
                .extend(self.hosts.own.map(Destination::Host));
        }
        let hosts = self.hosts.outsiders(true, to_remembered);
        self.announcements
            .extend(hosts.into_iter().map(Destination::Host));
    }

    /// Answers a query. `token` is the query's token if it asks for a referral.
    fn answer(&mut self, asker: SocketAddr, token: Option<u64>, now: Instant) {
        let leads = matches!(self.activity, Activity::Leading { .. });
        if self.activity == Activity::Command || !leads && token.is_none() {
            return;
        }
        let limits = &mut self.limits;
        if !limits.answers.try_spend(now) {
            // One broadcast answers a crowd that starts at once.
            if leads && limits.broadcast_answers.try_spend(now) {
                self.announcements.push_back(Destination::Broadcast);
            }
            return;
        }
        if leads {
            self.announcements.push_back(Destination::Node(asker));
        }
        if let Some(token) = token {
            let referral = SearchMessage::Referral {
                token,
                group: self.group,
                leaders: self.referrals(asker),
            };
            self.transmits
                .push_back(Transmit::Search(Destination::Node(asker), referral));
        }
    }

    /// The leaders to refer `asker` to: this node's own leader first, then leaders on this computer, then the most recently heard.
    fn referrals(&self, asker: SocketAddr) -> Vec<SocketAddr> {
        let followed = match self.activity {
            Activity::Following(leader) => leader,
            _ => None,
        };
        let mut heard: Vec<_> = self.leaders.iter().collect();
        heard.sort_by_key(|(at, leader)| {
            Reverse((Some(at.ip()) == self.hosts.own, leader.heard_at))
        });
        let others = heard.into_iter().map(|(at, _)| *at);
        let all = followed
            .into_iter()
            .chain(others.filter(|at| Some(*at) != followed));
        all.filter(|at| *at != asker).take(MAX_REFERRED).collect()
    }

    fn follow_referral(&mut self, leader: SocketAddr) {
        if self.followed.len() < MAX_FOLLOWED && !self.followed.contains(&leader) {
            self.followed.push(leader);
            self.send_query(Destination::Node(leader), false);
        }
    }

    fn note_leader(&mut self, from: SocketAddr, here: Here, now: Instant) {
        let leader = Leader {
            here,
            heard_at: now,
            is_news: true,
        };
        if !self.leaders.contains_key(&from) && self.leaders.len() >= MAX_LEADERS {
            let oldest = self.leaders.iter().min_by_key(|(_, known)| known.heard_at);
            let oldest = oldest.map(|(at, _)| *at);
            self.leaders.retain(|at, _| Some(*at) != oldest);
        }
        self.leaders.insert(from, leader);
        if here.group == self.group {
            self.greet(from, now);
        }
    }

    fn greet(&mut self, leader: SocketAddr, now: Instant) {
        if let Some((hello, sent_at, greeted)) = &mut self.hello
            && now.since(*sent_at) < HELLO_LIFETIME
            && greeted.len() < MAX_GREETED
            && !greeted.contains(&leader)
        {
            greeted.push(leader);
            self.transmits
                .push_back(Transmit::Hello(leader, hello.clone()));
        }
    }

    fn send_query(&mut self, to: Destination, wants_referral: bool) {
        let query = SearchMessage::Query {
            token: self.token,
            wants_referral,
        };
        self.transmits.push_back(Transmit::Search(to, query));
    }
}

impl Hosts {
    /// Every computer that is known by its address.
    pub(crate) fn all(&self) -> BTreeSet<IpAddr> {
        let all = self
            .peers
            .iter()
            .chain(&self.remembered)
            .chain(&self.members);
        all.copied().collect()
    }

    /// The peers, the remembered computers or both. Members of this node's station are left out, and so are remembered computers that
    /// multicast or broadcast reaches.
    fn outsiders(&self, peers: bool, remembered: bool) -> BTreeSet<IpAddr> {
        let peers = self.peers.iter().filter(|_| peers);
        let all = peers.chain(
            self.remembered
                .iter()
                .filter(|host| remembered && !self.waiting_with.contains(host)),
        );
        all.filter(|host| !self.members.contains(host))
            .copied()
            .collect()
    }
}
