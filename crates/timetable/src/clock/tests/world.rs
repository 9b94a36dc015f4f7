//! A simulated site of clocks, with drifting oscillators, a network that delays and drops datagrams, and beacons that expire late.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use jiff::Timestamp;

use crate::clock::{Demand, NotSet, Peer, Problem, SiteClock};
use lanradio_wire::NodeId;
use lanradio_wire::site::time::{ClockOffer, Message, Source};
use lanradio_wire::time::{ClockMap, Instant};

pub(super) const SECOND: i64 = 1_000_000;
/// The true time at which every test begins, in 2027.
const BEGINS_US: i64 = 1_800_000_000 * SECOND;
/// The error of a clock that starts in 1970.
pub(super) const IN_1970: i64 = -BEGINS_US;
const BEACONS_EXPIRE_US: i64 = 10 * SECOND;

pub(super) struct World {
    /// The true time since the test began.
    now_us: i64,
    nodes: BTreeMap<u16, Node>,
    events: BTreeMap<(i64, u64), Event>,
    scheduled: u64,
    demand: Demand,
    random: u64,
    /// Each datagram takes 100 µs, and up to this much more.
    pub(super) jitter_us: u64,
    pub(super) loss_percent: u64,
    /// A node whose beacons are heard, but which no probe or reply reaches.
    pub(super) firewalled: Option<u16>,
    pub(super) datagrams: u64,
    pub(super) beacons: u64,
}

struct Node {
    clock: SiteClock,
    /// Maps the true time to its local clock.
    quartz: ClockMap,
    booted_us: i64,
    source: Source,
    /// The error of its system clock.
    error_us: i64,
    partition: u8,
    offer: ClockOffer,
    heard: BTreeMap<u16, (ClockOffer, i64)>,
    is_settled: bool,
    timeout_us: i64,
}

enum Event {
    Message(u16, u16, Message),
    Beacon(u16, u16, ClockOffer, i64),
    Expire(u16, u16),
    Settle(u16),
}

impl World {
    /// Boots one node for each clock source and error, numbered from 1. The timetable has rules.
    pub(super) fn of(clocks: &[(Source, i64)]) -> World {
        let mut world = World::idle(clocks);
        world.demand(Demand::Rules { next_bell: None });
        world
    }

    /// Like `of`, with an empty timetable.
    pub(super) fn idle(clocks: &[(Source, i64)]) -> World {
        let mut world = World {
            now_us: 0,
            nodes: BTreeMap::new(),
            events: BTreeMap::new(),
            scheduled: 0,
            demand: Demand::Idle,
            random: 0x9e37_79b9_7f4a_7c15,
            jitter_us: 200,
            loss_percent: 0,
            firewalled: None,
            datagrams: 0,
            beacons: 0,
        };
        for (id, (source, error_us)) in (1..).zip(clocks) {
            world.boot(id, *source, *error_us);
        }
        world
    }

    pub(super) fn boot(&mut self, id: u16, source: Source, error_us: i64) {
        self.boot_in(0, id, source, error_us);
    }

    pub(super) fn boot_in(&mut self, partition: u8, id: u16, source: Source, error_us: i64) {
        // NTP corrects the rate of the local clock too.
        let skew_ppm = (self.draw(101) as f64 - 50.0) * f64::from(source != Source::Ntp);
        let shown_us = 5_000_000 + self.draw(1 << 30);
        let quartz = ClockMap::new(self.instant(), shown_us as f64, skew_ppm);
        let node = Node {
            clock: SiteClock::new(NodeId(id.into()), true, Instant::from_micros(shown_us)),
            quartz,
            booted_us: self.now_us,
            source,
            error_us,
            partition,
            offer: ClockOffer::default(),
            heard: BTreeMap::new(),
            is_settled: false,
            timeout_us: i64::MAX,
        };
        self.nodes.insert(id, node);
        self.schedule(SECOND, Event::Settle(id));
        self.turn(id, |_, _| ());
        self.introduce(id);
    }

    pub(super) fn kill(&mut self, id: u16) {
        self.nodes.remove(&id);
        for other in self.ids() {
            self.schedule(BEACONS_EXPIRE_US, Event::Expire(id, other));
        }
    }

    /// Moves a node to a partition; all begin in 0.
    pub(super) fn move_to(&mut self, partition: u8, id: u16) {
        self.node(id).partition = partition;
        for other in self.ids() {
            self.schedule(BEACONS_EXPIRE_US, Event::Expire(id, other));
            self.schedule(BEACONS_EXPIRE_US, Event::Expire(other, id));
        }
        self.introduce(id);
    }

    pub(super) fn set_system_clock(&mut self, id: u16, source: Source, error_us: i64) {
        self.node(id).source = source;
        self.node(id).error_us = error_us;
        self.turn(id, |_, _| ());
    }

    pub(super) fn set_time(&mut self, id: u16, error_us: i64) -> Result<(), NotSet> {
        let time = self.time_in(error_us);
        self.turn(id, |clock, now| clock.set_time(time, now))
    }

    pub(super) fn demand(&mut self, demand: Demand) {
        self.demand = demand;
        for id in self.ids() {
            self.turn(id, |_, _| ());
        }
    }

    /// Sets the next bell to `us` from now, in true time.
    pub(super) fn bell_in(&mut self, us: i64) {
        let next_bell = Some(self.time_in(us));
        self.demand(Demand::Rules { next_bell });
    }

    pub(super) fn run(&mut self, us: i64) {
        let end_us = self.now_us + us;
        loop {
            let timer = self
                .nodes
                .iter()
                .map(|(id, node)| (node.timeout_us, *id))
                .min();
            let (timer_us, id) = timer.unwrap_or((i64::MAX, 0));
            let event_us = self.events.keys().next().map_or(i64::MAX, |(us, _)| *us);
            self.now_us = self.now_us.max(timer_us.min(event_us).min(end_us));
            if event_us <= self.now_us {
                let (_, event) = self.events.pop_first().unwrap();
                self.handle(event);
            } else if timer_us <= self.now_us {
                self.turn(id, |_, _| ());
            } else {
                return;
            }
        }
    }

    /// Runs for `us`, and calls `check` every 10 ms.
    pub(super) fn watch(&mut self, us: i64, mut check: impl FnMut(&World)) {
        for _ in 0..us / 10_000 {
            self.run(10_000);
            check(self);
        }
    }

    /// How far a node's time is ahead of the true one, and its source.
    pub(super) fn time(&self, id: u16) -> Option<(i64, Source)> {
        let time = self.nodes[&id].clock.time()?;
        let error_us = time.clock.shown_us(self.local(id)) - BEGINS_US - self.now_us;
        Some((error_us, time.source))
    }

    pub(super) fn errors_us(&self) -> Vec<i64> {
        self.nodes
            .keys()
            .map(|id| self.time(*id).unwrap().0)
            .collect()
    }

    pub(super) fn spread_us(&self) -> i64 {
        let errors = self.errors_us();
        errors.iter().max().unwrap() - errors.iter().min().unwrap()
    }

    /// Asserts that every node has this source, and this error to within 50 ms.
    #[track_caller]
    pub(super) fn assert_all(&self, source: Source, error_us: i64) {
        for id in self.ids() {
            let time = self.time(id);
            let is_right = |(us, of): (i64, Source)| of == source && (us - error_us).abs() < 50_000;
            assert!(time.is_some_and(is_right), "node {id} has {time:?}");
        }
    }

    pub(super) fn problems(&self, id: u16) -> Vec<Problem> {
        self.nodes[&id].clock.problems(self.local(id))
    }

    pub(super) fn has_timers(&self) -> bool {
        self.nodes.values().any(|node| node.timeout_us < i64::MAX)
    }

    pub(super) fn ids(&self) -> Vec<u16> {
        self.nodes.keys().copied().collect()
    }

    pub(super) fn draw(&mut self, below: u64) -> u64 {
        self.random ^= self.random << 13;
        self.random ^= self.random >> 7;
        self.random ^= self.random << 17;
        self.random % below
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Message(_, to, _) if self.firewalled == Some(to) => {}
            Event::Message(from, to, message) if self.nodes.contains_key(&to) => {
                let process = NodeId(from.into());
                self.turn(to, |clock, now| {
                    clock.handle_message(addr(from), process, message, now, now)
                })
                .unwrap();
            }
            Event::Beacon(from, to, offer, booted_us) if self.nodes.contains_key(&to) => {
                self.node(to).heard.insert(from, (offer, booted_us));
                self.list_peers(to);
            }
            Event::Expire(from, to) if self.nodes.contains_key(&to) && !self.reaches(from, to) => {
                self.node(to).heard.remove(&from);
                self.list_peers(to);
            }
            Event::Settle(id) if self.nodes.contains_key(&id) => {
                self.node(id).is_settled = true;
                self.list_peers(id);
            }
            _ => {}
        }
    }

    fn list_peers(&mut self, id: u16) {
        let node = &self.nodes[&id];
        let peers = node.heard.iter().map(|(id, (offer, booted_us))| Peer {
            process: NodeId((*id).into()),
            addr: addr(*id),
            is_resident: true,
            offer: *offer,
            age: self.age(*id, *booted_us),
        });
        if node.is_settled {
            let peers: Vec<_> = peers.collect();
            self.turn(id, |clock, now| clock.handle_peers(peers, now));
        }
    }

    /// A process measures its age by its own quartz, as it does the start time in its offer.
    fn age(&self, id: u16, booted_us: i64) -> Duration {
        let booted = Instant::from_micros(booted_us as u64);
        let age_us = match self.nodes.get(&id) {
            Some(node) => node.quartz.shown_us(self.instant()) - node.quartz.shown_us(booted),
            None => self.now_us - booted_us,
        };
        Duration::from_micros(age_us as u64)
    }

    /// Runs one turn of a node, in the same order as the real driver.
    fn turn<T>(&mut self, id: u16, input: impl FnOnce(&mut SiteClock, Instant) -> T) -> T {
        let now = self.local(id);
        let demand = self.demand;
        let true_us = BEGINS_US + self.now_us;
        let node = self.node(id);
        let system_us = (true_us + node.error_us) as u64;
        node.clock.handle_system_clock(node.source, system_us, now);
        node.clock.set_demand(demand, now);
        let result = input(&mut node.clock, now);
        node.clock.handle_timeout(now);
        let timeout = node.clock.poll_timeout();
        assert!(timeout.is_none_or(|at| at > now), "node {id} spins");
        let true_at = |at: Instant| node.quartz.local(at.as_micros()).as_micros() as i64;
        node.timeout_us = timeout.map_or(i64::MAX, true_at);
        let offer = node.clock.offer();
        if std::mem::replace(&mut node.offer, offer) != offer {
            self.beacons += 1;
            for to in self.ids() {
                self.beacon(id, to);
            }
        }
        while let Some((to, message)) = self.node(id).clock.poll_output() {
            self.datagrams += 1;
            if self.reaches(id, to.port()) && self.draw(100) >= self.loss_percent {
                let delay_us = 100 + self.draw(self.jitter_us) as i64;
                self.schedule(delay_us, Event::Message(id, to.port(), message));
            }
        }
        result
    }

    fn introduce(&mut self, id: u16) {
        for other in self.ids() {
            self.beacon(id, other);
            self.beacon(other, id);
        }
    }

    fn beacon(&mut self, from: u16, to: u16) {
        if from != to && self.reaches(from, to) {
            let node = &self.nodes[&from];
            let delay_us = 1_000 + i64::from(to % 7) * 7_000;
            self.schedule(
                delay_us,
                Event::Beacon(from, to, node.offer, node.booted_us),
            );
        }
    }

    fn reaches(&self, from: u16, to: u16) -> bool {
        self.nodes
            .get(&from)
            .zip(self.nodes.get(&to))
            .is_some_and(|(from, to)| from.partition == to.partition)
    }

    fn schedule(&mut self, in_us: i64, event: Event) {
        self.scheduled += 1;
        self.events
            .insert((self.now_us + in_us, self.scheduled), event);
    }

    fn time_in(&self, us: i64) -> Timestamp {
        Timestamp::from_microsecond(BEGINS_US + self.now_us + us).unwrap()
    }

    fn instant(&self) -> Instant {
        Instant::from_micros(self.now_us as u64)
    }

    fn local(&self, id: u16) -> Instant {
        Instant::from_micros(self.nodes[&id].quartz.shown_us(self.instant()) as u64)
    }

    fn node(&mut self, id: u16) -> &mut Node {
        self.nodes.get_mut(&id).unwrap()
    }
}

pub(super) fn addr(id: u16) -> SocketAddr {
    SocketAddr::from(([192, 0, 2, 1], id))
}
