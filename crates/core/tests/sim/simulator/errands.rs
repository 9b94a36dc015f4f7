//! Simulated work other than packets: encoding frames, and HTTP requests between nodes.

use std::net::SocketAddr;

use lanradio_core::station::hints::Origin;
use lanradio_core::station::node::Frames;
use lanradio_wire::{PlanDigest, TrackId};

use crate::simulator::host::{Host, payload};
use crate::simulator::world::{Feed, What, World};

/// Something that is done for one process: it is of no use to the next one on the same host.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Errand {
    pub(crate) host: usize,
    life: u32,
    /// The other end.
    pub(crate) holder: usize,
}

impl World {
    /// Encodes tracks on a host.
    pub(crate) fn feed(&mut self, host: usize, feed: &Feed) {
        let mut at = self.now_us + 5_000;
        let life = self.hosts[host].lives;
        let errand = Errand {
            host,
            life,
            holder: host,
        };
        for (n, &frames) in feed.tracks.iter().enumerate() {
            if n + 1 == feed.tracks.len() {
                at += feed.gap_us;
            }
            let mut id = [0; 16];
            id[..8].copy_from_slice(&self.random.bits().to_be_bytes());
            (id[14], id[15]) = (host as u8, n as u8);
            let tag = u32::from_be_bytes(id[..4].try_into().unwrap());
            self.tracks.insert(tag, frames);
            if let Some(first) = feed.origin {
                self.origins.insert(TrackId(id), Origin(first + n as u64));
            }
            if feed.ready.is_some() {
                self.list(host, TrackId(id));
                continue;
            }
            let (mut done, mut step, mut takes_us) = (0, 50, feed.second_us);
            while done < frames {
                done = (done + step).min(frames);
                self.at(at, What::Encoded(errand, TrackId(id), done, done == frames));
                at += takes_us;
                if let Some((_, stall_us, then_us)) =
                    feed.stall.filter(|(frame, ..)| *frame == done)
                {
                    at += stall_us;
                    (step, takes_us) = (20, then_us);
                }
            }
        }
        self.at(at, What::Encoded(errand, TrackId([0; 16]), 0, true));
        if let Some(ready) = feed.ready {
            self.at(at, What::Encode(errand, ready));
        }
    }

    fn list(&mut self, host: usize, track: TrackId) {
        let title = format!("track {}{}", char::from(b'A' + track.0[14]), track.0[15]);
        let origin = self.origins.get(&track).copied();
        let node = &mut self.hosts[host].engine.node;
        node.list_track(origin, track, &title, "");
    }

    /// Encodes what comes next, and drops what is not needed soon.
    pub(crate) fn encode_next(&mut self, errand: Errand, most_ready: u64) {
        if !self.is_same_process(errand) {
            return;
        }
        if self.hosts[errand.host].is_awake(self.now_us) {
            let host = &mut self.hosts[errand.host];
            let next = host
                .engine
                .node
                .next_to_encode(&host.shelf, false, |_| false);
            if let Some((track, _)) = next.filter(|(_, ready)| *ready < most_ready) {
                let tag = u32::from_be_bytes(track.0[..4].try_into().unwrap());
                let frames = self.tracks[&tag];
                host.engine.node.track_begun(track);
                (0..frames).for_each(|k| host.shelf.insert(track, k, &payload(track, k)));
                let digest = Some([1; 32]);
                host.engine.node.track_finished(track, frames, digest);
            }
            if host.shelf.frames() > 4 * most_ready {
                let gone = host.engine.node.dispensable(&host.shelf, |_| true);
                for track in gone.into_iter().take(1) {
                    host.shelf.drop_track(track);
                    host.engine.node.track_dropped(track);
                }
            }
            self.wake_if_awake(errand.host);
        }
        for host in self.hosts.iter_mut().filter(|host| host.up) {
            let tracks = host.engine.node.programme().list().tracks().iter();
            // Copies only: a leader's list is a moment behind what their owner has encoded.
            let me = host.engine.node.config().node;
            let gone = tracks.filter(|track| track.hints.is_unencoded && track.owner != me);
            gone.for_each(|track| host.shelf.drop_track(track.id));
        }
        self.at(self.now_us + 100_000, What::Encode(errand, most_ready));
    }

    pub(crate) fn copy_plan(&mut self, errand: Errand, digest: PlanDigest) {
        let holder = &self.hosts[errand.holder].engine.node;
        let bytes = (self.plan_answer.clone()).unwrap_or_else(|| holder.plan_bytes(digest));
        let Some(bytes) = bytes.filter(|_| self.is_reachable(errand)) else {
            return;
        };
        let host = &mut self.hosts[errand.host];
        let now = host.clock.local(self.now_us);
        if let Err(error) = host.engine.node.handle_plan(digest, &bytes, now)
            && self.plan_answer.is_none()
        {
            self.violate("S9", format!("{} rejects a plan: {error}", errand.host));
        }
        self.wake_if_awake(errand.host);
    }

    pub(crate) fn copy(&mut self, errand: Errand, track: TrackId, first: u64) {
        if !self.is_same_process(errand) {
            return;
        }
        let reached = self.is_reachable(errand) && !self.stingy.contains(&errand.holder);
        let copied = self.hosts[errand.holder].shelf.copy_from(track, first, 500);
        let came = reached && !copied.is_empty();
        let host = &mut self.hosts[errand.host];
        if came {
            for (k, payload) in (first..).zip(copied) {
                host.shelf.insert(track, k, &payload);
            }
        }
        let now = host.clock.local(self.now_us);
        host.engine.node.handle_frames(came, now);
        self.wake_if_awake(errand.host);
    }

    pub(crate) fn encode(&mut self, errand: Errand, track: TrackId, frames: u64, last: bool) {
        if !self.is_same_process(errand) {
            return;
        }
        let host = &mut self.hosts[errand.host];
        if frames == 0 {
            host.engine.node.source_finished();
        } else {
            let had = host.shelf.end(track);
            if had == 0 {
                let title = format!("track {}{}", char::from(b'A' + track.0[14]), track.0[15]);
                let origin = self.origins.get(&track).copied();
                host.engine.node.list_track(origin, track, &title, "");
                host.engine.node.track_begun(track);
            }
            (had..frames).for_each(|k| host.shelf.insert(track, k, &payload(track, k)));
            host.engine.node.track_grew();
            if last {
                host.engine
                    .node
                    .track_finished(track, frames, Some([1; 32]));
            }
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
        let at = self.now_us + 2_000 + self.random(4_000);
        self.at(at, what);
    }

    /// How many frames from the beginning a host other than the first holds of the track of which it holds most.
    pub(crate) fn most_held(&self) -> u64 {
        let others = self.hosts.iter().skip(1);
        others.map(|host| host.shelf.most()).max().unwrap_or(0)
    }

    /// How many frames a host holds.
    pub(crate) fn held_by(&self, number: usize) -> u64 {
        self.hosts[number].shelf.frames()
    }
}
