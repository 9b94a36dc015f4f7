//! Faults of machines and links.

use lanradio_wire::FrameIndex;
use lanradio_wire::control::State;

use crate::simulator::counters::Counter;
use crate::simulator::host::{Host, config};
use crate::simulator::multicast::Multicast;
use crate::simulator::world::{Feed, World};

/// A fault of a host or a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Crash(usize),
    Restart(usize),
    /// A host stalls for this many microseconds.
    Pause(usize, u64),
    /// A host stalls together with its clock, like a virtual machine that is being migrated.
    Freeze(usize, u64),
    /// A host's clock is stepped forwards or back. A real boot clock never is, but the kernel's timestamps may be by a little.
    Step(usize, i64),
    /// From now on, a host's wake-ups are late by this many microseconds.
    Late(usize, u64),
    /// Packets from one host do not reach another.
    Cut(usize, usize),
    /// Like `Cut`, but only for multicast, which a congested network drops first.
    Muffle(usize, usize),
    /// A host has this kind of multicast from now on. `Heal` does not change it.
    Multicast(usize, Multicast),
    /// No frames can be copied from a host any more.
    Stingy(usize),
    /// Each host can reach only the hosts with the same number in this list.
    Partition(Vec<u8>),
    Heal,
    /// From now on, this many packets in 1,000 are lost.
    Loss(u64),
    Leave(usize),
    /// Another sender joins with these tracks.
    Join(Feed),
}

impl World {
    pub(crate) fn fault_in(&mut self, us: u64, fault: Fault) {
        self.fault_at(self.now_us + us, fault);
    }

    pub(crate) fn strike(&mut self, fault: &Fault) {
        if let Some(line) = self.announce(fault) {
            self.say(&line);
        }
        self.disturbed_at = self.disturbed_at.max(self.now_us);
        self.healed = false;
        match fault {
            Fault::Crash(host) => {
                if self.leaders().contains(host) {
                    // An election begins, even if a merge was not complete.
                    let now = self.now_us;
                    for odd in self.checks.odd_since.values_mut() {
                        *odd = (0, now);
                    }
                }
                self.hosts[*host].up = false;
                self.hosts[*host].watch.crashed_at = Some(self.now_us);
            }
            Fault::Restart(host) => self.restart(*host),
            Fault::Pause(host, us) => {
                let machine = &mut self.hosts[*host];
                // A stall is time that passes on the host's clock, so it begins when a freeze has ended.
                let begins_us = machine.thaws_at(self.now_us);
                machine.paused_until = machine.paused_until.max(begins_us + us);
                let until = machine.paused_until;
                self.disturbed_at = self.disturbed_at.max(until);
                let is_noticed = self.is_noticed(*host, *us);
                let watch = &mut self.hosts[*host].watch;
                watch.disturbed_at = Some(until);
                watch.resumed_at = is_noticed.then_some(until).or(watch.resumed_at);
            }
            Fault::Freeze(host, us) => {
                let machine = &mut self.hosts[*host];
                let begins_us = machine.thaws_at(self.now_us);
                machine.not_before = machine.not_before.max(machine.clock.local(self.now_us));
                machine.clock.offset_us -= *us as i64;
                machine.paused_until = machine.paused_until.max(begins_us + us);
                let until = machine.paused_until;
                machine.watch.disturbed_at = Some(until);
                self.disturbed_at = self.disturbed_at.max(until);
            }
            Fault::Step(host, us) => {
                let machine = &mut self.hosts[*host];
                machine.clock.offset_us += us;
                machine.watch.disturbed_at = Some(self.now_us + us.unsigned_abs());
                machine.watch.resumed_at = None;
                self.disturbed_at = self.disturbed_at.max(self.now_us + us.unsigned_abs());
                if machine.is_awake(self.now_us) {
                    self.wake(*host);
                }
            }
            Fault::Late(host, us) => self.hosts[*host].late_us = *us,
            Fault::Cut(from, to) => self.cuts.push((*from, *to)),
            Fault::Muffle(from, to) => self.muffled.push((*from, *to)),
            Fault::Multicast(host, multicast) => _ = self.multicast.insert(*host, *multicast),
            Fault::Stingy(host) => self.stingy.push(*host),
            Fault::Partition(parts) => {
                self.parts.clone_from(parts);
                self.parts.resize(self.hosts.len(), 0);
            }
            Fault::Heal => {
                let was_apart = self.parts.iter().any(|part| *part != self.parts[0]);
                self.count(Counter::Heals, was_apart.into());
                if was_apart {
                    self.checks.odd_since.clear(); // the merge is timed from the heal
                }
                self.healed = self.cuts.is_empty() && self.muffled.is_empty();
                self.cuts.clear();
                self.muffled.clear();
                self.parts.iter_mut().for_each(|part| *part = 0);
            }
            Fault::Loss(permille) => self.network.loss_permille = *permille,
            Fault::Leave(host) => {
                if self.hosts[*host].is_awake(self.now_us) {
                    let now = self.hosts[*host].clock.local(self.now_us);
                    self.hosts[*host].engine.handle_leave(now);
                    self.wake(*host);
                }
            }
            Fault::Join(feed) => _ = self.add_sender(&feed.clone()),
        }
    }

    fn announce(&self, fault: &Fault) -> Option<String> {
        Some(match fault {
            Fault::Crash(host) => format!("{host} crashes"),
            Fault::Restart(host) => format!("{host} is started again"),
            Fault::Pause(host, us) => format!("{host} stands still for {} ms", us / 1_000),
            Fault::Freeze(host, us) => {
                format!("{host} and its clock stand still for {} ms", us / 1_000)
            }
            Fault::Step(host, us) => format!("the clock of {host} is set by {} ms", us / 1_000),
            Fault::Late(host, us) => format!("{host} wakes {us} us late from now on"),
            Fault::Cut(from, to) => format!("{to} does not hear {from} any more"),
            Fault::Muffle(from, to) => format!("{to} does not hear what {from} sends to all"),
            Fault::Multicast(host, multicast) => {
                format!("the multicast of {host} is {multicast:?}")
            }
            Fault::Stingy(host) => format!("no frames can be copied from {host} any more"),
            Fault::Partition(parts) => {
                let parts: Vec<String> = parts.iter().map(u8::to_string).collect();
                format!("the network falls apart: {}", parts.join("|"))
            }
            Fault::Heal if self.is_whole() => return None,
            Fault::Heal => "the network is whole again".into(),
            Fault::Loss(permille) => format!("of 1000 packets {permille} are lost from now on"),
            Fault::Leave(host) => format!("{host} is asked to leave"),
            Fault::Join(_) => "another sender comes".into(),
        })
    }

    /// Whether a host must notice a stall of `us`, because one of its timers would have fired meanwhile.
    fn is_noticed(&self, host: usize, us: u64) -> bool {
        let machine = &self.hosts[host];
        let on_air = matches!(
            machine.engine.node().state(),
            Some(State::Playing | State::Idle)
        );
        let leads = on_air && !machine.engine.node().roster().heirs().is_empty();
        let follows = machine.engine.node().term().is_none()
            && machine.engine.node().followed_term().is_some()
            && machine.engine.node().config().standby;
        machine.up && (leads && us > 330_000 || follows && us > 1_300_000)
    }

    fn restart(&mut self, number: usize) {
        let old = &self.hosts[number];
        let clock = old.clock;
        let lives = old.lives + 1;
        let listens = old.engine.plays();
        let sends = old.engine.node().config().sends;
        let standby = old.engine.node().config().standby;
        let mut config = config(number, lives, self.seed);
        config.sends = sends;
        config.standby = standby;
        config.quorum = self.quorum;
        config.first_frame = FrameIndex(0);
        config.buffer = old.engine.node().config().buffer;
        let host = Host::start(config, listens, clock, self.now_us, lives);
        self.install(number, host);
        if sends {
            self.feed(number, &Feed::of(&[200]));
        }
    }
}
