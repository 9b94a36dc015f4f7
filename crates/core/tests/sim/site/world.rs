//! The hosts of a simulated site, driven in virtual time as the program drives them. A seed repeats a run exactly.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::rc::Rc;

use lanradio_core::site::{
    Config, Confirmation, Contents, Edit, Flags, Output, Refusal, Replacement, Residence, Settings,
    Site, SpeakerConfig, SpeakerView,
};
use lanradio_core::station::random::Random;
use lanradio_wire::NodeId;
use lanradio_wire::room::Volume;
use lanradio_wire::site::{Body, Packet, SiteId, SpeakerId};
use lanradio_wire::time::{ClockMap, Instant};

use super::disk::{Disk, Health, Job, Outcome};
use super::network::{Network, Reach};
use crate::simulator::excuses::Excuse;

pub(super) const MS: u64 = 1_000;
pub(super) const SECOND: u64 = 1_000_000;
/// With its seal and headers, a datagram of this size still fits the smallest IPv6 packet.
const MAX_DATAGRAM_BYTES: usize = 1_200;
/// The true time at which every run begins, in 2027.
const BEGINS_US: u64 = 1_800_000_000 * SECOND;

/// Something that happens in a run, summed over all hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Counter {
    Arrivals,
    Summaries,
    Deadlines,
    Partitions,
    AppliedEdits,
    StoredEdits,
    UnstoredEdits,
    RefusedEdits,
    Writes,
    FailedWrites,
    TornWrites,
    Hangs,
    DamagedFiles,
    /// A message that a site rejected, for this reason.
    Rejected(&'static str),
    /// A violation that was tolerated.
    Excused(Excuse),
}
const HANGS_AFTER_US: u64 = 10 * SECOND;
/// The least time that a slow disk takes for a job.
const SLOW_JOB_US: u64 = 6 * SECOND;

/// A computer.
pub(super) struct Host {
    pub(super) is_resident: bool,
    pub(super) flags: Flags,
    pub(super) speaker: SpeakerConfig,
    pub(super) has_speaker: bool,
    pub(super) reach: Reach,
    pub(super) disk: Disk,
    /// How many sites it has given up with a backup.
    pub(super) backups: usize,
    /// How far its clock is ahead, or `None` if the clock cannot be trusted.
    pub(super) clock_error_us: Option<u64>,
    pub(super) process: Option<Process>,
}

/// A running node.
pub(super) struct Process {
    pub(super) site: Site,
    /// All settings that it has given its speaker, in order.
    pub(super) settings: Vec<Settings>,
    /// The replacements that it has reported after merges.
    pub(super) replaced: Vec<Replacement>,
    addr: SocketAddr,
    /// Its clock starts at zero with the process.
    started_us: u64,
    /// The next periodic tick. The program wakes once a second even without a deadline.
    tick_us: u64,
    wake_us: u64,
}

enum Event {
    Arrive(SocketAddr, Rc<[u8]>),
    Wake,
    Disk,
}

pub(super) struct World {
    pub(super) now_us: u64,
    pub(super) hosts: Vec<Host>,
    pub(super) network: Network,
    pub(super) random: Random,
    /// The confirmations, by ticket.
    pub(super) done: BTreeMap<u64, Confirmation>,
    /// The tickets of the edits that were reported as in force but not stored.
    pub(super) unstored: BTreeSet<u64>,
    /// Event counters, by name.
    pub(super) counts: BTreeMap<Counter, u64>,
    /// Pending events, each addressed to one process of one host.
    events: BTreeMap<(u64, u64), (usize, NodeId, Event)>,
    serial: u64,
    site: SiteId,
}

impl World {
    pub(super) fn new(seed: u64) -> World {
        World {
            now_us: 0,
            hosts: Vec::new(),
            network: Network::new(),
            random: Random::new(seed),
            done: BTreeMap::new(),
            unstored: BTreeSet::new(),
            counts: BTreeMap::new(),
            events: BTreeMap::new(),
            serial: 0,
            site: SiteId::of(([239, 255, 77, 77], 5_004).into()),
        }
    }

    /// A settled site of resident speakers with these names. An empty name stands for no `--name`.
    pub(super) fn of(names: &[&str]) -> World {
        let mut world = World::new(1);
        for name in names {
            let host = world.add(name, true);
            world.start(host);
        }
        world.run(2 * SECOND);
        world
    }

    /// Adds a computer with a speaker, which is still off. All have the same host name.
    pub(super) fn add(&mut self, name: &str, is_resident: bool) -> usize {
        self.hosts.push(Host {
            is_resident,
            flags: Flags {
                host: "raspberrypi".into(),
                name: (!name.is_empty()).then(|| name.into()),
                ..Flags::default()
            },
            speaker: SpeakerConfig {
                id: SpeakerId(self.random.bits()),
                volume: Volume {
                    percent: 100,
                    is_muted: false,
                },
                is_volume_fixed: false,
            },
            has_speaker: true,
            reach: Reach::Multicast,
            disk: Disk::default(),
            backups: 0,
            clock_error_us: None,
            process: None,
        });
        self.hosts.len() - 1
    }

    pub(super) fn start(&mut self, number: usize) {
        let host = &mut self.hosts[number];
        let port = self.random.bits() as u16;
        assert!(host.process.is_none());
        let residence = match (host.is_resident, host.disk.file.is_empty()) {
            (true, _) => Residence::Resident,
            (false, false) => Residence::WithFile,
            (false, true) => Residence::WithoutFile,
        };
        let config = Config {
            version: "0.2.0+0123abcd",
            process: NodeId(self.random.bits()),
            residence,
            flags: host.flags.clone(),
            speaker: host.has_speaker.then_some(host.speaker),
            seed: self.random.bits(),
        };
        host.process = Some(Process {
            site: Site::new(config, Instant::default()),
            settings: Vec::new(),
            replaced: Vec::new(),
            addr: ([10, 0, 0, number as u8], port).into(),
            started_us: self.now_us,
            tick_us: self.now_us + SECOND,
            wake_us: u64::MAX,
        });
        host.disk.job = (residence != Residence::WithoutFile).then_some((Job::Read, self.now_us));
        self.finish_job(number);
        self.turn(number);
    }

    pub(super) fn cut_power(&mut self, number: usize) {
        let host = &mut self.hosts[number];
        host.process = None;
        if host.disk.cut_power(&mut self.random) {
            self.count(Counter::TornWrites);
        }
    }

    /// An orderly exit.
    pub(super) fn stop(&mut self, host: usize) {
        for _ in 0..2 {
            self.with(host, |site, now| site.handle_exit(now));
            self.flush(host);
            self.finish_job(host);
        }
        self.cut_power(host);
    }

    /// Cuts the power of all hosts, and starts only `hosts` again.
    pub(super) fn reboot(&mut self, hosts: &[usize]) {
        for host in 0..self.hosts.len() {
            self.cut_power(host);
        }
        for host in hosts {
            self.start(*host);
        }
        self.run(2 * SECOND);
    }

    /// Begins an edit, and returns its ticket.
    pub(super) fn submit(&mut self, host: usize, edit: Edit) -> Result<u64, Refusal> {
        self.serial += 1;
        let ticket = self.serial;
        self.input(host, |site, now| site.handle_edit(ticket, edit, now))?;
        Ok(ticket)
    }

    /// Makes an edit, and waits for its confirmation and for the disks that work. A volume or a move is confirmed before those.
    #[track_caller]
    pub(super) fn edit(&mut self, host: usize, edit: Edit) -> Confirmation {
        let ticket = self.submit(host, edit).unwrap();
        self.wait(2 * SECOND, |world| world.done.contains_key(&ticket));
        let is_writing = |host: &Host| host.disk.health == Health::Good && host.disk.job.is_some();
        self.wait(SECOND, |world| !world.hosts.iter().any(is_writing));
        self.done[&ticket]
    }

    /// Gives a running node some input, and carries out what follows.
    pub(super) fn input<T>(
        &mut self,
        host: usize,
        input: impl FnOnce(&mut Site, Instant) -> T,
    ) -> T {
        let result = self.with(host, input);
        self.turn(host);
        result
    }

    pub(super) fn run(&mut self, us: u64) {
        let until_us = self.now_us + us;
        while self.step(until_us) {}
    }

    /// Runs until `is_reached`, and returns how long that took.
    #[track_caller]
    pub(super) fn wait(&mut self, limit_us: u64, is_reached: impl Fn(&World) -> bool) -> u64 {
        let began_us = self.now_us;
        while !is_reached(self) {
            assert!(self.step(began_us + limit_us), "not within {limit_us} µs");
        }
        self.now_us - began_us
    }

    /// Handles the next event. If none is due by `until_us`, advances the time to that point and returns false.
    pub(super) fn step(&mut self, until_us: u64) -> bool {
        let Some(next) = self
            .events
            .first_entry()
            .filter(|next| next.key().0 <= until_us)
        else {
            self.now_us = until_us;
            return false;
        };
        let ((at_us, _), (host, id, event)) = next.remove_entry();
        self.now_us = at_us;
        let process = self.hosts[host].process.as_mut();
        let Some(process) = process.filter(|process| process.site.process() == id) else {
            return true;
        };
        match event {
            Event::Arrive(from, datagram) => self.receive(host, from, &datagram),
            Event::Disk => self.finish_job(host),
            Event::Wake if at_us != process.wake_us => return true,
            Event::Wake if at_us < process.tick_us => self.count(Counter::Deadlines),
            Event::Wake => {
                process.tick_us += SECOND;
                self.watch_disk(host);
            }
        }
        self.turn(host);
        true
    }

    pub(super) fn site(&self, host: usize) -> &Site {
        &self.hosts[host].process.as_ref().unwrap().site
    }

    /// The settings that the speaker of `host` has now.
    pub(super) fn settings(&self, host: usize) -> &Settings {
        let process = self.hosts[host].process.as_ref().unwrap();
        process.settings.last().unwrap()
    }

    /// The id of the speaker of `host`, as a user would type it.
    pub(super) fn id(&self, host: usize) -> String {
        let host = &self.hosts[host];
        let own = host
            .process
            .as_ref()
            .and_then(|process| process.site.presence().speaker);
        let id = own.map(|speaker| speaker.id).or(host.disk.id);
        id.unwrap_or(host.speaker.id).to_string()
    }

    /// The speaker of `host`, as `viewer` sees it.
    pub(super) fn seen(&self, viewer: usize, host: usize) -> Option<SpeakerView> {
        let view = self.site(viewer).view();
        Some(view.find(&self.id(host)).ok()?[0].clone())
    }

    pub(super) fn running(&self) -> Vec<usize> {
        let hosts = 0..self.hosts.len();
        hosts
            .filter(|host| self.hosts[*host].process.is_some())
            .collect()
    }

    /// Whether all running nodes have the same document.
    pub(super) fn has_converged(&self) -> bool {
        let digest = |host: usize| self.site(host).document().digest();
        self.running()
            .windows(2)
            .all(|pair| digest(pair[0]) == digest(pair[1]))
    }

    pub(super) fn count(&mut self, what: Counter) {
        *self.counts.entry(what).or_default() += 1;
    }

    pub(super) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.random.within(0..=choices.len() as u64 - 1) as usize]
    }

    fn with<T>(&mut self, host: usize, input: impl FnOnce(&mut Site, Instant) -> T) -> T {
        let error_us = self.hosts[host].clock_error_us;
        let process = self.hosts[host].process.as_mut().unwrap();
        let now = Instant::from_micros(self.now_us - process.started_us);
        let time_us = error_us.map(|error_us| BEGINS_US + self.now_us + error_us);
        process
            .site
            .set_time(time_us.map(|time_us| ClockMap::new(now, time_us as f64, 0.0)));
        input(&mut process.site, now)
    }

    fn receive(&mut self, host: usize, from: SocketAddr, datagram: &[u8]) {
        let packet = Packet::parse(datagram).unwrap();
        self.count(Counter::Arrivals);
        if matches!(packet.body, Body::Summary { .. }) {
            self.count(Counter::Summaries);
        }
        let result = self.with(host, |site, now| {
            site.handle_message(from, packet.from, packet.body, now)
        });
        result.unwrap_or_else(|reason| self.count(Counter::Rejected(reason)));
    }

    fn turn(&mut self, host: usize) {
        self.with(host, Site::handle_timeout);
        self.flush(host);
        let process = self.hosts[host].process.as_mut().unwrap();
        let due_us = process.started_us + process.site.poll_timeout().as_micros();
        assert!(due_us > self.now_us, "the node would spin");
        let wake_us = due_us.min(process.tick_us);
        if std::mem::replace(&mut process.wake_us, wake_us) != wake_us {
            self.schedule(wake_us, host, Event::Wake);
        }
    }

    fn flush(&mut self, host: usize) {
        while let Some(output) = self.with(host, |site, _| site.poll_output()) {
            let Host {
                process,
                disk,
                backups,
                ..
            } = &mut self.hosts[host];
            match output {
                Output::ToGroup { body, searches } => self.send_to_group(host, body, searches),
                Output::ToNode(addr, body) => self.send_to_node(host, addr, body),
                Output::Write(write) => {
                    let running = disk.job.replace((Job::Write(write), self.now_us));
                    assert!(running.is_none(), "two disk jobs at once");
                    let done_us = self.now_us + self.random.within(2 * MS..=60 * MS);
                    self.schedule(done_us, host, Event::Disk);
                }
                Output::Settings(settings) => {
                    if disk.id.is_some() {
                        disk.id = Some(settings.speaker.id);
                    }
                    process.as_mut().unwrap().settings.push(settings);
                }
                Output::Replaced(replacement) => {
                    process.as_mut().unwrap().replaced.push(replacement);
                }
                Output::Unstored(ticket) => _ = self.unstored.insert(ticket),
                Output::GivenUp(..) => *backups += 1,
                Output::Done(ticket, confirmation) => {
                    assert!(self.done.insert(ticket, confirmation).is_none());
                }
            }
        }
    }

    fn finish_job(&mut self, host: usize) {
        let Disk { health, job, .. } = &self.hosts[host].disk;
        let is_recent = |(_, began_us): &(Job, u64)| self.now_us < began_us + SLOW_JOB_US;
        if *health == Health::Slow && job.as_ref().is_some_and(is_recent) {
            return;
        }
        match self.hosts[host].disk.finish(&mut self.random) {
            Some(Outcome::Read(contents)) => self.read(host, &contents),
            Some(Outcome::Written(has_succeeded)) => {
                self.count([Counter::FailedWrites, Counter::Writes][usize::from(has_succeeded)]);
                self.with(host, |site, now| site.handle_written(has_succeeded, now));
            }
            None => {}
        }
    }

    fn read(&mut self, host: usize, contents: &Contents) {
        if contents.is_damaged {
            self.count(Counter::DamagedFiles);
        }
        let Host { disk, speaker, .. } = &mut self.hosts[host];
        let id = *disk.id.get_or_insert(speaker.id);
        self.with(host, |site, _| {
            site.set_speaker_id(id);
            site.handle_read(contents);
        });
    }

    /// Ends a job that has hung, or reports to the node that it is still hanging.
    fn watch_disk(&mut self, host: usize) {
        let began_us = |world: &World| Some(world.hosts[host].disk.job.as_ref()?.1);
        if began_us(self).is_some_and(|at| self.now_us >= at + SECOND) {
            self.finish_job(host);
        }
        if began_us(self).is_some_and(|at| self.now_us >= at + HANGS_AFTER_US) {
            self.count(Counter::Hangs);
            self.with(host, |site, _| site.handle_disk_hang());
        }
    }

    fn send_to_node(&mut self, from: usize, addr: SocketAddr, body: Body) {
        let datagram = self.datagram(from, body);
        self.network.count(&datagram);
        let is_there = |host: &Host| host.process.as_ref().is_some_and(|p| p.addr == addr);
        if let Some(to) = self.hosts.iter().position(is_there) {
            self.deliver((from, to), 1, &datagram);
        }
    }

    fn send_to_group(&mut self, from: usize, body: Body, searches: bool) {
        let datagram = self.datagram(from, body);
        // A node cannot know what arrives, so it always sends by multicast and by broadcast.
        for _ in 0..2 {
            self.network.count(&datagram);
        }
        for to in (0..self.hosts.len()).filter(|to| *to != from) {
            let reaches = [from, to].map(|host| self.hosts[host].reach);
            let mut copies = reaches[0].copies().min(reaches[1].copies());
            let ip = std::net::IpAddr::from([10, 0, 0, to as u8]);
            if searches
                && reaches[0] == Reach::Unicast
                && self
                    .site(from)
                    .neighbours()
                    .all(|node| node.addr.ip() != ip)
            {
                self.network.count(&datagram);
                copies += 1;
            }
            self.deliver((from, to), copies, &datagram);
        }
    }

    fn datagram(&self, from: usize, body: Body) -> Rc<[u8]> {
        let (site, from) = (self.site, self.site(from).process());
        let bytes = Packet { site, from, body }.to_bytes();
        assert!(bytes.len() <= MAX_DATAGRAM_BYTES);
        bytes.into()
    }

    fn deliver(&mut self, (from, to): (usize, usize), copies: usize, datagram: &Rc<[u8]>) {
        let addr = self.hosts[from].process.as_ref().unwrap().addr;
        for delay_us in self.network.delays_us((from, to), copies, &mut self.random) {
            let event = Event::Arrive(addr, Rc::clone(datagram));
            self.schedule(self.now_us + delay_us, to, event);
        }
    }

    fn schedule(&mut self, at_us: u64, host: usize, event: Event) {
        if let Some(process) = &self.hosts[host].process {
            self.serial += 1;
            let id = process.site.process();
            self.events.insert((at_us, self.serial), (host, id, event));
        }
    }
}
