//! HTTP requests between nodes.

use std::net::SocketAddr;

use lanradio_core::station::replication::PlanRequest;

use crate::simulator::counters::Counter;
use crate::simulator::host::Host;
use crate::simulator::world::{What, World};

/// A task or request of one process. Its result is discarded if the host has restarted meanwhile.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Errand {
    pub(crate) host: usize,
    life: u32,
    /// The host that serves the request.
    pub(crate) holder: usize,
}

impl World {
    /// A local task of `host`.
    pub(crate) fn own_errand(&self, host: usize) -> Errand {
        self.errand(host, Host::http(host))
    }

    pub(crate) fn propose(&mut self, errand: Errand, bytes: &[u8]) {
        if !self.is_reachable(errand) {
            return;
        }
        let Errand { host, holder, .. } = errand;
        let now = self.hosts[holder].clock.local(self.now_us);
        let result = self.hosts[holder].engine.handle_proposal(bytes, now);
        let said = result.map_or_else(|error| error.to_string(), |()| "accepted".into());
        self.say(&format!("{host} submits to {holder}: {said}"));
        self.count(Counter::Submissions, 1);
        self.wake(holder);
    }

    pub(crate) fn copy_plan(&mut self, errand: Errand, request: PlanRequest) {
        if !self.is_reachable(errand) {
            return;
        }
        let holder = &mut self.hosts[errand.holder];
        let now = holder.clock.local(self.now_us);
        let answer = self.plan_answer.clone();
        let Some(bytes) = answer.unwrap_or_else(|| holder.engine.plan_bytes(request, now)) else {
            return;
        };
        let host = &mut self.hosts[errand.host];
        let now = host.clock.local(self.now_us);
        if let Err(error) = host.engine.handle_plan(request.digest, &bytes, now)
            && self.plan_answer.is_none()
        {
            self.violate("S9", format!("{} rejects a plan: {error}", errand.host));
        }
        self.wake_if_awake(errand.host);
    }

    pub(crate) fn is_same_process(&self, errand: Errand) -> bool {
        let host = &self.hosts[errand.host];
        host.up && host.lives == errand.life
    }

    pub(crate) fn is_reachable(&self, errand: Errand) -> bool {
        let Errand { host, holder, .. } = errand;
        let awake = self.hosts[holder].is_awake(self.now_us);
        awake
            && self.is_same_process(errand)
            && self.hears(holder, host)
            && self.hears(host, holder)
    }

    pub(crate) fn errand(&self, host: usize, at: SocketAddr) -> Errand {
        let holder = (0..self.hosts.len())
            .find(|host| Host::http(*host) == at)
            .expect("a host");
        Errand {
            host,
            life: self.hosts[host].lives,
            holder,
        }
    }

    pub(crate) fn later(&mut self, what: What) {
        let at = self.now_us + 2_000 + self.random(self.slowest_fetch_us);
        self.at(at, what);
    }

    /// The longest prefix of any track that a host other than the first holds, in frames.
    pub(crate) fn most_held(&self) -> u64 {
        let others = self.hosts.iter().skip(1);
        others.map(|host| host.shelf.most()).max().unwrap_or(0)
    }

    /// How many frames a host holds.
    pub(crate) fn held_by(&self, number: usize) -> u64 {
        self.hosts[number].shelf.frames()
    }
}
