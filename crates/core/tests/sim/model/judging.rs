//! The invariants of the queue.
//!
//! | | |
//! |---|---|
//! | Q1 | Each edit takes effect exactly once, so the queue equals the reference |
//! | Q2 | Once things settle, all nodes hold the same queue |
//! | Q3 | Every addition and removal that a survivor held is there |
//! | Q4 | Standbys become eligible, and the music continues when the leader is killed |
//! | Q6 | Songs outlast their sender and their files, a restart adds nothing, and `clear` ends a list |

use std::collections::BTreeSet;

use lanradio_core::station::node::Node;
use lanradio_core::station::queue::{EntryId, Queue, Turn};

use super::reference::{Edit, Reference};
use super::{Model, SECOND, SONG_FRAMES};
use crate::simulator::excuses;
use crate::simulator::host::{Heard, name};

/// The longest wait for anything. A node that has died counts as present for 3 s, and a new node listens for 4 s.
const TIMEOUT_US: u64 = 10 * SECOND;
const POLL_INTERVAL_US: u64 = 40_000;

impl Model<'_> {
    pub(super) fn survivors(&self) -> impl Iterator<Item = usize> {
        (0..self.world.hosts.len()).filter(|host| self.world.hosts[*host].up)
    }

    /// The leader, or any survivor while there is none.
    pub(super) fn leader(&self) -> usize {
        let leaders = self.world.leaders().into_iter();
        leaders.chain(self.survivors()).next().unwrap()
    }

    pub(super) fn queue(&self) -> &Queue {
        self.node(self.leader()).plan().queue()
    }

    /// Runs until `holds` returns true. A timeout is a violation of `invariant`.
    pub(super) fn expect(
        &mut self,
        invariant: &'static str,
        what: &str,
        holds: impl Fn(&Model<'_>) -> bool,
    ) {
        let deadline = self.world.now_us + TIMEOUT_US;
        while self.world.violations.is_empty() && !holds(self) {
            if self.world.now_us >= deadline {
                self.describe_hosts();
                let (expected, found) = (show(&self.reference), show(&self.observed()));
                let text = format!("never: {what}; expected {expected}, found {found}");
                return self.world.violate(invariant, text);
            }
            self.world.run_for(POLL_INTERVAL_US);
        }
    }

    /// Waits until all nodes have the songs of the reference, and if `is_exact`, also its order, current song and pause. The reference then
    /// takes whatever it could not predict from the leader.
    pub(super) fn settle(&mut self, invariant: &'static str, is_exact: bool) {
        let is_right = |model: &Model<'_>| {
            let (expected, found) = (&model.reference, &model.observed());
            if is_exact {
                expected == found
            } else {
                model.certain(expected) == model.certain(found)
            }
        };
        self.expect(invariant, "the queue equals the reference", is_right);
        self.expect("Q2", "all nodes agree", |model| model.is_agreed());
        self.expect(invariant, "the queue stays right", |model| {
            is_right(model) && model.is_agreed()
        });
        let snapshot = self.queue().snapshot();
        let differs = |host: &usize| self.node(*host).plan().queue().snapshot() != snapshot;
        let other = self.survivors().find(differs);
        if let Some(host) = other.filter(|_| self.world.violations.is_empty()) {
            self.world.violate(
                "Q2",
                format!("{host} has another queue with the same stamp"),
            );
        }
        let observed = self.observed();
        if self.reference != observed {
            self.world.excuse(excuses::OTHER_ORDER);
        }
        self.reference = observed;
    }

    /// Whether the reference can tell the exact result of an edit. It knows nothing of shuffling, the fallback or unavailable songs.
    pub(super) fn is_predictable(&self, edit: Edit) -> bool {
        let can_encode =
            |host: usize| self.world.hosts[host].up && !self.world.hosts[host].source.is_away;
        let mut owners = self
            .queue()
            .entries()
            .map(|entry| self.world.host_of(entry.owner));
        let is_available = owners.all(|host| host.is_some_and(can_encode))
            && self.queue().count_unavailable().total() == 0;
        // Whether the song that a clear has left follows a removed one depends on whether it had been cued.
        let leaves_one = matches!(edit, Edit::Remove(_))
            && self.reference.songs.len() == 2
            && !self.reference.left.is_empty();
        !matches!(edit, Edit::Shuffle)
            && !leaves_one
            && is_available
            && self.uncertain.is_empty()
            && self.reference.current.is_some()
    }

    /// Q4: adds listeners until there are two followers, and waits until the leader knows that all are eligible.
    pub(super) fn await_standbys(&mut self) {
        while self.survivors().count() < 3 {
            self.world.add_listener(true);
        }
        self.expect("Q4", "the standbys are eligible", |model| {
            let leader = model.leader();
            let is_eligible = |host: usize| {
                let peer = model
                    .node(leader)
                    .roster()
                    .get(model.node(host).config().node);
                host == leader || peer.is_some_and(|peer| peer.readiness.eligible)
            };
            model.is_agreed() && model.survivors().all(is_eligible)
        });
    }

    /// Q4: unless the music is paused, every listener plays the queue, or the fallback if the queue has nothing available.
    pub(super) fn expect_music(&mut self) {
        let heard: Vec<usize> = self
            .world
            .hosts
            .iter()
            .map(|host| host.heard.len())
            .collect();
        self.expect("Q4", "the music plays", |model| {
            let queue = model.queue();
            let song = model.node(model.leader()).current_song();
            let song = song.and_then(|(song, _)| queue.get(song.song()?));
            let song = song.filter(|song| song.turn != Turn::Fallback || queue.next().is_none());
            // A song that is encoded afresh while it is on air keeps playing its old packets.
            let spans = model.node(model.leader()).plan().timeline.spans();
            let is_of = |track: u32, song: EntryId| {
                let own = spans.iter().filter(|span| span.entry() == Some(song));
                own.filter_map(|span| span.asset()).any(|asset| name(asset.id()) == track)
            };
            let plays = |host: usize| {
                let new = &model.world.hosts[host].heard[heard[host]..];
                matches!((new.last(), song), (Some(Heard::Played(_, (track, _))), Some(song)) if is_of(*track, song.id))
            };
            let mut listeners = model.survivors().filter(|host| model.world.hosts[*host].engine.plays());
            queue.is_paused() || listeners.all(plays)
        });
        self.settle("Q3", false);
    }

    /// Adds the state of each survivor to the transcript.
    fn describe_hosts(&mut self) {
        for number in self.survivors().collect::<Vec<_>>() {
            let (host, node) = (&self.world.hosts[number], self.node(number));
            let (plan, position) = (node.plan(), node.play_position());
            let line = format!(
                "{number} is at frame {position} of {} with {:?}, holds {} ahead, and heard {:?}",
                plan.timeline.end(),
                plan.queue().stamp(),
                plan.ready_end(position, SONG_FRAMES, &host.shelf)
                    .since(position),
                host.heard.last(),
            );
            self.world.say(&line);
        }
    }

    pub(super) fn node(&self, host: usize) -> &Node {
        self.world.hosts[host].engine.node()
    }

    fn is_agreed(&self) -> bool {
        let state = |host: usize| {
            (
                self.node(host).followed_term(),
                self.node(host).plan().queue().stamp(),
            )
        };
        self.world.leaders().len() == 1
            && self
                .survivors()
                .all(|host| state(host) == state(self.leader()))
    }

    /// The leader's queue, in the form of a reference.
    fn observed(&self) -> Reference {
        let songs: Vec<EntryId> = self.queue().entries().map(|entry| entry.id).collect();
        let current = self.node(self.leader()).current_song();
        let current = current.and_then(|(song, _)| song.song());
        let is_left = |song: &EntryId| self.queue().is_left_in_loop(*song);
        Reference {
            left: songs.iter().copied().filter(is_left).collect(),
            current: current.filter(|song| songs.contains(song)),
            songs,
            is_paused: self.queue().is_paused(),
            is_looped: self.feed.looped,
        }
    }

    fn certain(&self, queue: &Reference) -> BTreeSet<EntryId> {
        let songs = queue.songs.iter().copied();
        songs
            .filter(|song| !self.uncertain.contains(song))
            .collect()
    }
}

/// A queue on one line, with a star before the current song.
fn show(queue: &Reference) -> String {
    let song = |id: &EntryId| {
        let star = if queue.current == Some(*id) { "*" } else { "" };
        format!("{star}{:02x}{:02x}", id.0[0], id.0[1])
    };
    let songs: Vec<String> = queue.songs.iter().map(song).collect();
    let pause = if queue.is_paused { ", paused" } else { "" };
    format!("[{}]{pause}", songs.join(" "))
}
