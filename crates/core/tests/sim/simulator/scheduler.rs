//! The hosts' schedulers, which on a busy computer run a node some time after it was woken.

use std::collections::BTreeSet;

use crate::simulator::world::{What, World};

/// The delays between a wake-up and the turn.
#[derive(Debug, Default)]
pub(crate) struct Scheduler {
    /// The exclusive upper bound of each random delay.
    pub(crate) max_delay_us: u64,
    /// The hosts that have been woken, and have not run yet.
    waiting: BTreeSet<usize>,
}

impl World {
    /// A packet or a timer wakes a host.
    pub(crate) fn make_runnable(&mut self, host: usize) {
        if self.scheduler.max_delay_us == 0 {
            self.turn(host, true);
        } else if self.scheduler.waiting.insert(host) {
            let at_us = self.now_us + self.random(self.scheduler.max_delay_us);
            self.at(at_us, What::Run(host));
        }
    }

    /// A host's delay is over.
    pub(crate) fn run_delayed(&mut self, host: usize) {
        self.scheduler.waiting.remove(&host);
        if self.hosts[host].is_awake(self.now_us) {
            self.turn(host, true);
        }
    }
}
