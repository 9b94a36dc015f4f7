//! Replication status: which of this node's own files would survive its loss.
//!
//! A node knows best what it holds: in its hellos (as the leader in its heartbeats) it names the last track of the play list up to
//! which it holds everything that is still to be played. Tracks are copied in play order, so that says it of all of them. Whoever
//! sends counts the nodes that have got past each of its own tracks. Such a track is *safe*: it plays on, whoever dies next.
//!
//! A sender that has joined another's programme and is asked to leave stays until all of its own tracks are safe somewhere.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use super::roles::Role;
use super::{Event, Frames, Node};
use crate::station::frames::parts;
use crate::station::playlist::ListedTrack;
use lanradio_wire::control::{Held, Message};
use lanradio_wire::ids::FRAME_MICROS;
use lanradio_wire::{NodeId, TrackId};

/// How often a node looks who holds what.
const LOOK_EVERY: Duration = Duration::from_millis(200);

impl Node {
    /// The tracks of which something is encoded, in order, each with whether all is here that is still to be played of it.
    fn holdings(&self, frames: &dyn Frames) -> impl Iterator<Item = (&ListedTrack, bool)> {
        let list = self.session.programme.list();
        let next = self.play_position();
        let mut to_play = BTreeMap::new();
        for entry in self.session.programme.tracks_from(next) {
            let played = next.max(entry.first).since(entry.first);
            to_play.entry(entry.track).or_insert(entry.from + played);
        }
        let to_come: BTreeSet<TrackId> = list.to_come().map(|track| track.id).collect();
        let encoded = list
            .tracks()
            .iter()
            .filter(|track| !track.hints.is_unencoded);
        encoded.map(move |track| {
            let is_held = |(id, first, length): (TrackId, u64, Option<u64>)| {
                let own = track.owner == self.config.node;
                let held = |length| own || first + frames.held_from(id, first) >= length;
                length.is_some_and(held)
            };
            let whole = match to_play.get(&track.id) {
                _ if to_come.contains(&track.id) => parts(track).all(is_held),
                Some(first) => is_held((track.id, *first, track.frames)),
                None => true, // it is over
            };
            (track, whole)
        })
    }

    /// The last track of the list up to which nothing is missing here that is still to be played, and whether that is all there is.
    pub(super) fn held_to(&self, frames: &dyn Frames) -> (Option<TrackId>, bool) {
        let list = self.session.programme.list();
        let mut held_to = None;
        for (track, whole) in self.holdings(frames) {
            if !whole {
                return (held_to, false);
            }
            held_to = Some(track.id);
        }
        let known = !list.tracks().is_empty() || self.session.programme.last_track().is_some();
        (held_to, known && list.is_complete())
    }

    /// Looks who holds this node's own tracks, and tells it; goes, if that is all that it waited for.
    pub(super) fn keep_safe(&mut self, frames: &dyn Frames) {
        let now = self.latest;
        if self.timers.replication_at.is_some_and(|at| now < at) {
            return;
        }
        self.timers.replication_at = Some(now + LOOK_EVERY * self.list_weight());
        let me = self.config.node;
        match &self.role {
            Role::Following(_) => {} // it has just looked, see `assess`
            Role::Leading(_) => {
                self.give_up_waiting(frames);
                let tracks = self.session.programme.list().tracks();
                // Of its own tracks everybody knows that.
                let is_asked = tracks.iter().any(|track| track.owner != me);
                self.session.held_to = is_asked.then(|| self.held_to(frames).0).flatten();
            }
            _ => return,
        }
        self.tell_owners(frames);
        self.count_holders();
        self.keep_departing();
    }

    /// Tells owners of their tracks that are held behind the first one that is not, or as guests of a loop: hellos cannot say that.
    fn tell_owners(&mut self, frames: &dyn Frames) {
        if !self.config.standby || self.latest < self.timers.held_at {
            return;
        }
        let (mut lacking, mut held) = (BTreeSet::new(), BTreeMap::new());
        for (track, whole) in self.holdings(frames) {
            let is_news = !lacking.is_empty() || self.session.programme.list().is_guest(track);
            if !whole {
                lacking.insert(track.owner);
            } else if is_news && !lacking.contains(&track.owner) {
                held.insert(track.owner, track.id);
            }
        }
        self.timers.held_at = self.latest + self.session.roster.hello_every();
        let (station, node) = (self.config.station, self.config.node);
        for (owner, to) in held {
            if let Some(owner) = self.session.roster.get(owner) {
                self.send_control(Some(owner.addr), Message::Held(Held { station, node, to }));
            }
        }
    }

    fn count_holders(&mut self) {
        let now = self.latest;
        if self.own.tracks.is_empty() || self.session.roster.is_learning(now) {
            return;
        }
        let list = self.session.programme.list().tracks();
        let places = self.session.programme.list().places();
        let fresh_for = 3 * self
            .session
            .roster
            .hello_every()
            .max(LOOK_EVERY * self.list_weight());
        // A guest of a loop is put before other tracks. Who names one of those may not have heard of it yet.
        let is_own = |track: &ListedTrack| track.owner == self.config.node;
        let has_guests = list
            .iter()
            .any(|track| is_own(track) && self.session.programme.list().is_guest(track));
        let reached = |(id, peer): (NodeId, &crate::station::roster::Peer)| {
            let is_here = self.session.roster.is_alive(id, now) && !peer.fell_silent;
            let own = peer
                .own_held_to
                .filter(|(_, at)| now.since(*at) <= fresh_for);
            let named = peer.held_to.into_iter().chain(own.map(|(track, _)| track));
            let place = named
                .filter_map(|track| places.get(&track))
                .filter(|place| !has_guests || is_own(&list[**place]))
                .max()
                .filter(|_| is_here)?;
            Some((*place, peer.addr.ip()))
        };
        let mut reached: Vec<(usize, IpAddr)> =
            self.session.roster.peers().filter_map(reached).collect();
        reached.sort_unstable();
        let mut news = Vec::new();
        for own in &mut self.own.tracks {
            let track = own.listed().clone();
            let safety = &mut own.safety;
            // All of it, not what was made of it while this node was thought to be gone.
            let is_whole =
                |place: &&usize| track.frames.is_some() && list[**place].frames == track.frames;
            let place = places.get(&track.id).filter(is_whole);
            let holders = place.map_or(&[][..], |place| {
                let first = reached.partition_point(|(reached, _)| reached < place);
                reached.get(first..).unwrap_or_default()
            });
            if let Some(nodes) = safety.look(holders.len(), now) {
                news.push(Event::Safe {
                    track: track.id,
                    title: track.title.clone(),
                    artist: track.artist.clone(),
                    nodes,
                    addrs: holders.iter().map(|(_, addr)| *addr).collect(),
                });
            }
        }
        news.into_iter().for_each(|event| self.tell(event));
    }

    /// How much music of this node's own no other node holds whole, as far as it is encoded.
    pub fn unsafe_music(&self, frames: &dyn Frames) -> Duration {
        let own = self.own.tracks.iter().filter(|own| own.safety.nodes == 0);
        let lengths = own.map(|own| {
            let track = own.listed();
            track.frames.unwrap_or(frames.end(track.id))
        });
        Duration::from_micros(lengths.sum::<u64>().saturating_mul(FRAME_MICROS))
    }

    /// How many others hold all that this node came to send.
    pub fn own_holders(&self) -> usize {
        let own = self.own.tracks.iter().map(|own| own.safety.nodes);
        own.min().unwrap_or_default()
    }

    /// Whether all that this node came to send is in the queue, and plays on if it leaves now.
    pub fn is_dispensable(&self) -> bool {
        match &self.role {
            Role::Following(_) => self.own.tracks.iter().all(|own| own.safety.nodes > 0),
            Role::Leading(_) => {
                let mut heirs = self.session.roster.heirs().iter();
                heirs.any(|heir| {
                    (self.session.roster.get(*heir)).is_some_and(|heir| self.could_go_on(heir))
                })
            }
            _ => false,
        }
    }

    /// The user wants this follower to leave: it does, as soon as what it came to send is safe.
    pub(super) fn depart(&mut self) {
        let again = std::mem::replace(&mut self.departs, true);
        if again || self.relieved.is_some() || !self.has_unsafe() {
            self.become_gone();
        }
    }

    /// Whether a follower would take something with it that others are still to copy, and can.
    fn has_unsafe(&self) -> bool {
        let Role::Following(following) = &self.role else {
            return false;
        };
        let unsafe_own = self.own.tracks.iter().any(|own| own.safety.nodes == 0);
        let can_copy = self.config.http_port != 0 && following.http.is_some();
        can_copy && (self.own.is_open || unsafe_own)
    }

    fn keep_departing(&mut self) {
        if !self.departs {
            return;
        }
        match &self.role {
            Role::Following(_) if !self.has_unsafe() => self.become_gone(),
            // Meanwhile it leads.
            Role::Leading(leader) if leader.leaving.is_none() => self.leave(),
            _ => {}
        }
    }
}
