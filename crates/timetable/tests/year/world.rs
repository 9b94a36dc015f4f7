//! The rooms, their network and their disks, as a queue of events in true time.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use crate::judge::Judge;
use crate::oracle::SECOND;
use crate::room::{Flaw, Health, Process, ROOMS, Room};
use lanradio_core::site::Document;
use lanradio_core::station::random::Random;
use lanradio_timetable::Edit;
use lanradio_timetable::bells::{Contents, Disk, Output};
use lanradio_timetable::clock::Peer;
use lanradio_wire::NodeId;
use lanradio_wire::site::time::{ClockOffer, Message, Source};

const BEACONS_EXPIRE_US: i64 = 10 * SECOND;
const MAX_JOINS: usize = 32;
const LOSS_PERCENT: i64 = 2;

/// How a process ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    Exit,
    Crash,
    PowerCut,
}

pub(crate) struct World {
    pub(crate) now_us: i64,
    pub(crate) rooms: Vec<Room>,
    pub(crate) judge: Judge,
    random: Random,
    flaw: Option<Flaw>,
    /// Each event is for one process in a room, and is dropped if that process has ended.
    events: BTreeMap<(i64, u64), (usize, NodeId, Event)>,
    scheduled: u64,
    timers_us: [i64; ROOMS],
    /// The results of recent merges, keyed by the two digests. Most rooms make the same merges.
    joins: BTreeMap<(u64, u64), Rc<Document>>,
}

enum Event {
    Message(usize, NodeId, Message),
    Beacon(NodeId, (usize, ClockOffer, i64)),
    Settle,
    Expire,
    /// The process merges the documents of the rooms that it reaches.
    Exchange,
    Synchronised,
    DiskDone,
    Sound(u64),
}

impl World {
    pub(crate) fn new(now_us: i64, seed: u64, flaw: Option<Flaw>) -> World {
        World {
            now_us,
            rooms: (0..ROOMS).map(Room::new).collect(),
            judge: Judge::default(),
            random: Random::new(seed),
            flaw,
            events: BTreeMap::new(),
            scheduled: 0,
            timers_us: [i64::MAX; ROOMS],
            joins: BTreeMap::new(),
        }
    }

    pub(crate) fn draw(&mut self, range: Range<i64>) -> i64 {
        range.start + (self.random.bits() % (range.end - range.start) as u64) as i64
    }

    pub(crate) fn run_until(&mut self, end_us: i64) {
        loop {
            let (timer_us, room) = self.timers_us.into_iter().zip(0..).min().unwrap();
            let event_us = self.events.keys().next().map_or(i64::MAX, |(us, _)| *us);
            self.now_us = self.now_us.max(timer_us.min(event_us).min(end_us));
            if event_us <= self.now_us {
                let (_, (room, id, event)) = self.events.pop_first().unwrap();
                if self.rooms[room]
                    .process
                    .as_ref()
                    .is_some_and(|process| process.id == id)
                {
                    self.handle(room, event);
                    self.turn(room);
                }
            } else if timer_us <= self.now_us {
                self.turn(room);
            } else {
                return;
            }
        }
    }

    /// Starts a process, unless one is running. After a boot, only a clock with a battery still has the time.
    pub(crate) fn start(&mut self, number: usize, boots: bool) {
        if self.rooms[number].process.is_some() {
            return;
        }
        let id = NodeId(self.random.bits());
        let skew_ppm = self.draw(-50..51) as f64;
        let now_us = self.now_us;
        let room = &mut self.rooms[number];
        // A time server corrects the rate of the local clock too.
        let skew_ppm = if room.hardware == Source::Ntp {
            0.0
        } else {
            skew_ppm
        };
        let mut process = Process::new(id, room.is_resident, skew_ppm, now_us);
        // The rules are on the same disk as the record of the bells.
        if room.disk != Health::Hangs {
            process.document = room.stored.clone();
        }
        process.read_timetable(self.flaw, now_us);
        room.process = Some(Box::new(process));
        if boots && room.hardware != Source::Battery {
            room.source = Source::Untrusted;
            room.error_us = 20 * SECOND - now_us;
            self.judge.count("boots in 1970");
        }
        if room.source != room.hardware {
            self.schedule(number, 5 * SECOND..120 * SECOND, Event::Synchronised);
        }
        self.schedule(number, SECOND..SECOND + 1, Event::Settle);
        self.turn(number);
        self.handle_network(&[number]);
    }

    pub(crate) fn end(&mut self, number: usize, end: End) {
        let Some(mut process) = self.rooms[number].process.take() else {
            return;
        };
        self.timers_us[number] = i64::MAX;
        let now = process.local(self.now_us);
        let is_lost = self.draw(0..2) == 0;
        match (process.job.take(), end) {
            (Some(Disk::Append(mut bytes)), End::PowerCut) => {
                bytes.truncate(self.draw(0..bytes.len() as i64) as usize);
                self.write(number, Disk::Append(bytes));
                self.judge.count("torn writes");
            }
            (Some(Disk::Read), _) | (None, End::Crash | End::PowerCut) => {}
            (Some(_), End::Crash | End::PowerCut) if is_lost => {}
            (Some(job), _) => drop(self.write(number, job)),
            (None, End::Exit) => {
                process.bells.handle_exit();
                if let Some(Output::Disk(job)) = process.bells.poll_output(now) {
                    self.write(number, job);
                }
            }
        }
        self.handle_network(&[]);
    }

    /// Handles a change of connectivity. The `moved` rooms may have new neighbours.
    pub(crate) fn handle_network(&mut self, moved: &[usize]) {
        self.judge.changed_us = self.now_us;
        for room in 0..ROOMS {
            self.schedule(
                room,
                BEACONS_EXPIRE_US..BEACONS_EXPIRE_US + SECOND,
                Event::Expire,
            );
            self.schedule(room, SECOND / 5..3 * SECOND, Event::Exchange);
            for moved in moved {
                self.beacon(*moved, room);
                self.beacon(room, *moved);
            }
        }
    }

    pub(crate) fn set_disk(&mut self, room: usize, health: Health) {
        let has_hung = std::mem::replace(&mut self.rooms[room].disk, health) == Health::Hangs;
        if has_hung && health != Health::Hangs && self.rooms[room].process.is_some() {
            self.schedule(room, 0..1, Event::DiskDone);
            self.merge(room, Rc::clone(&self.rooms[room].stored));
        }
    }

    /// Makes an edit in a running room. Returns whether it was accepted.
    pub(crate) fn edit(&mut self, room: usize, edit: Edit) -> bool {
        let seed = self.random.bits();
        let now_us = self.now_us;
        let process = self.process(room);
        let Ok(effect) = edit.effect(
            &process.table,
            &process.document,
            process.time(now_us),
            seed,
        ) else {
            return false;
        };
        let mut fields = process.document.assumptions(effect.assumed, process.id);
        fields.extend(
            process
                .document
                .stamp(effect.changes, process.id, None)
                .unwrap(),
        );
        for (key, field) in fields {
            Rc::make_mut(&mut process.document).merge(&key, &field);
        }
        self.handle_document(room);
        self.turn(room);
        for room in 0..ROOMS {
            self.schedule(room, 1_000..300_000, Event::Exchange);
        }
        true
    }

    /// Runs a room's process, if it has one, and carries out its outputs.
    pub(crate) fn turn(&mut self, room: usize) {
        if self.rooms[room].process.is_none() {
            return;
        }
        let now_us = self.now_us;
        self.rooms[room].turn(now_us);
        let process = self.process(room);
        let id = process.id;
        let now = process.local(now_us);
        let offer = process.clock.offer();
        if std::mem::replace(&mut process.offer, offer) != offer {
            for to in 0..ROOMS {
                self.beacon(room, to);
            }
        }
        while let Some((to, message)) = self.process(room).clock.poll_output() {
            let to = usize::from(to.port());
            let is_lost = self.draw(0..100) < LOSS_PERCENT;
            if self.reaches(room, to) && !is_lost && self.flaw != Some(Flaw::KeepsTimeToItself) {
                self.schedule(to, 100..400, Event::Message(room, id, message));
            }
        }
        while let Some(output) = self.process(room).bells.poll_output(now) {
            self.handle_output(room, output);
        }
        let process = self.process(room);
        let timeouts = [process.clock.poll_timeout(), process.bells.poll_timeout()];
        let timeout = timeouts.into_iter().flatten().min();
        assert!(
            timeout.is_none_or(|at| at > now),
            "room {room} spins: {timeouts:?} at {now}"
        );
        self.timers_us[room] = timeout.map_or(i64::MAX, |at| process.true_us(at));
    }

    fn handle_output(&mut self, room: usize, output: Output) {
        let now_us = self.now_us;
        let (number, bell, clock) = match output {
            Output::Disk(job) => {
                self.process(room).job = Some(job);
                return self.schedule(room, 2_000..300_000, Event::DiskDone);
            }
            Output::Ring { .. }
                if self.flaw == Some(Flaw::NeedsController) && !self.reaches(room, 0) =>
            {
                return;
            }
            Output::Ring {
                number,
                bell,
                clock,
            } => (number, bell, clock),
            _ => return,
        };
        let process = self.process(room);
        let wait_us = process.true_us(clock.local(0)) - now_us;
        assert!(wait_us >= 0, "the beginning of {bell:?} is cut off");
        process.clips.insert(number, bell);
        self.schedule(room, wait_us..wait_us + 1, Event::Sound(number));
    }

    fn handle(&mut self, room: usize, event: Event) {
        let now_us = self.now_us;
        let now = self.process(room).local(now_us);
        match event {
            Event::Message(from, id, message) => {
                self.process(room)
                    .clock
                    .handle_message(addr(from), id, message, now, now)
                    .unwrap();
            }
            Event::Beacon(id, peer) => {
                self.process(room).peers.insert(id, peer);
                self.list_peers(room);
            }
            Event::Settle => {
                self.process(room).is_settled = true;
                self.list_peers(room);
            }
            Event::Expire => {
                let mut peers = std::mem::take(&mut self.process(room).peers);
                peers.retain(|id, (other, ..)| {
                    self.reaches(room, *other) && self.process(*other).id == *id
                });
                self.process(room).peers = peers;
                self.list_peers(room);
            }
            Event::Exchange => self.exchange(room),
            Event::Synchronised => {
                self.rooms[room].source = Source::Ntp;
                self.rooms[room].error_us = Room::new(room).error_us;
                self.judge.changed_us = now_us;
            }
            Event::DiskDone if self.rooms[room].disk == Health::Hangs => {}
            Event::DiskDone => match self.process(room).job.take() {
                Some(Disk::Read) => {
                    let contents = self.rooms[room].file.as_deref().map(Contents::parse);
                    self.process(room)
                        .bells
                        .handle_read(&contents.unwrap_or_default());
                }
                Some(job) => {
                    let is_stored = self.write(room, job);
                    self.process(room).bells.handle_written(is_stored, now);
                }
                None => {}
            },
            Event::Sound(number) => {
                let bell = self.process(room).clips.remove(&number).unwrap();
                self.judge.hear(room, &self.rooms[room], &bell, now_us);
            }
        }
    }

    fn write(&mut self, room: usize, job: Disk) -> bool {
        let Room {
            disk: Health::WorksSince(_),
            file,
            ..
        } = &mut self.rooms[room]
        else {
            return false;
        };
        match job {
            Disk::Append(_) if self.flaw == Some(Flaw::DiskDropsAppends) => {}
            Disk::Append(bytes) => file.as_mut().unwrap().extend(bytes),
            Disk::Replace(bytes) => *file = Some(bytes),
            Disk::Read => {}
        }
        true
    }

    fn exchange(&mut self, room: usize) {
        let mut document = Rc::clone(&self.process(room).document);
        for other in 0..ROOMS {
            if self.reaches(room, other) {
                let theirs = Rc::clone(&self.process(other).document);
                document = self.join(document, &theirs);
            }
        }
        self.merge(room, document);
    }

    /// Merges a document into that of a running room.
    fn merge(&mut self, room: usize, other: Rc<Document>) {
        let own = Rc::clone(&self.process(room).document);
        let digest = own.digest();
        let document = self.join(own, &other);
        if document.digest() != digest {
            self.process(room).document = document;
            self.handle_document(room);
        }
    }

    fn join(&mut self, mut own: Rc<Document>, other: &Document) -> Rc<Document> {
        let digests = (own.digest(), other.digest());
        if digests.0 == digests.1 {
            return own;
        }
        if self.joins.len() == MAX_JOINS {
            self.joins.clear();
        }
        Rc::clone(self.joins.entry(digests).or_insert_with(|| {
            for (key, field) in other.fields() {
                if own.field(key) != Some(field) {
                    Rc::make_mut(&mut own).merge(key, field);
                }
            }
            own
        }))
    }

    fn handle_document(&mut self, room: usize) {
        let room = &mut self.rooms[room];
        let process = room.process.as_mut().unwrap();
        process.read_timetable(self.flaw, self.now_us);
        if room.is_resident && matches!(room.disk, Health::WorksSince(_)) {
            room.stored = process.document.clone();
        }
    }

    fn list_peers(&mut self, room: usize) {
        let now_us = self.now_us;
        let is_resident = Vec::from_iter(self.rooms.iter().map(|room| room.is_resident));
        let process = self.process(room);
        let peers = process
            .peers
            .iter()
            .map(|(id, &(room, offer, started_us))| Peer {
                process: *id,
                addr: addr(room),
                is_resident: is_resident[room],
                offer,
                age: Duration::from_micros((now_us - started_us) as u64),
            });
        if process.is_settled {
            let now = process.local(now_us);
            process.clock.handle_peers(peers, now);
        }
    }

    fn beacon(&mut self, from: usize, to: usize) {
        if from != to && self.reaches(from, to) {
            let Process {
                id,
                offer,
                started_us,
                ..
            } = *self.process(from);
            // A fixed delay keeps the beacons of one process in order.
            let delay_us = 1_000 + to as i64 * 2_500;
            self.schedule(
                to,
                delay_us..delay_us + 1,
                Event::Beacon(id, (from, offer, started_us)),
            );
        }
    }

    fn reaches(&self, from: usize, to: usize) -> bool {
        let (from, to) = (&self.rooms[from], &self.rooms[to]);
        from.partition == to.partition && from.process.is_some() && to.process.is_some()
    }

    fn schedule(&mut self, room: usize, in_us: Range<i64>, event: Event) {
        let at_us = self.now_us + self.draw(in_us);
        if let Some(process) = &self.rooms[room].process {
            self.scheduled += 1;
            self.events
                .insert((at_us, self.scheduled), (room, process.id, event));
        }
    }

    fn process(&mut self, room: usize) -> &mut Process {
        self.rooms[room].process.as_mut().unwrap()
    }
}

/// An address that only identifies a room. Nothing is sent to it.
fn addr(room: usize) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], room as u16))
}
