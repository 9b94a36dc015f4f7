//! The steps of a run: an edit alone, or edits together with a fault.

use lanradio_core::station::node::Frames;
use lanradio_core::station::queue::{Entry, EntryId, Place, Turn};
use lanradio_core::station::supplier::NewSong;
use lanradio_wire::command::{Change, Refusal};

use super::reference::Edit;
use super::{FALLBACK_FRAMES, Model, SECOND, SONG_FRAMES, add_fallback};
use crate::simulator::counters::Counter;
use crate::simulator::excuses;
use crate::simulator::faults::Fault;
use crate::simulator::world::Feed;

/// An edit that was given at a host.
struct Given {
    host: usize,
    edit: Edit,
    /// The number of its command. An addition has none.
    number: Option<u64>,
}

impl Model<'_> {
    pub(super) fn step(&mut self) {
        self.replace_lost_fallback();
        match self.world.random(16) {
            0..=3 => self.edit_and_kill_leader(),
            4 | 5 => self.edit_on_both_sides(),
            6 => self.restart_sender(),
            7 => self.take_folder_away(),
            8 => self.clear_while_listing(),
            9 => self.join_late(),
            _ => self.edit(),
        }
    }

    /// The fallback is copied last, so a quick series of crashes or a partition can take every copy of it.
    fn replace_lost_fallback(&mut self) {
        let is_supplied = self
            .queue()
            .fallback_entries()
            .filter(|song| self.queue().unavailable(song).is_none())
            .any(|song| self.survives(song, FALLBACK_FRAMES));
        if !is_supplied {
            self.world.excuse(excuses::LOST_FALLBACK);
            let leader = self.leader();
            self.world.start_encoder(leader, &self.feed);
            add_fallback(self.world, leader);
            self.world.wake(leader);
        }
    }

    /// Whether a survivor owns the song, or holds this many of its first frames.
    fn survives(&self, song: &Entry, frames: u64) -> bool {
        self.survivors().any(|host| {
            self.world.host_of(song.owner) == Some(host)
                || self.world.hosts[host].shelf.held_from(song.encoding, 0) >= frames
        })
    }

    fn holds_fallback(&self, host: usize) -> bool {
        let mut fallback = self.node(host).plan().queue().fallback_entries();
        fallback.any(|song| self.world.hosts[host].shelf.held_from(song.encoding, 0) > 0)
    }

    fn edit(&mut self) {
        let host = self.any_host();
        let edit = self.any_edit(host);
        self.edit_at(host, edit);
    }

    fn edit_at(&mut self, host: usize, edit: Edit) {
        let is_exact = self.is_predictable(edit);
        let given = self.give(host, edit);
        self.await_outcome(&given);
        self.settle("Q1", is_exact);
    }

    fn join_late(&mut self) {
        self.world.add_listener(true);
        self.edit();
    }

    fn edit_and_kill_leader(&mut self) {
        self.await_standbys();
        let (leader, host) = (self.leader(), self.any_host());
        let edit = self.any_edit(host);
        // A clear removes many songs, and if its answer is lost the model cannot tell which.
        let edit = match edit {
            Edit::Clear if host == leader => Edit::Toggle,
            edit => edit,
        };
        // A song that is unavailable at either moment is skipped, which changes the order.
        let was_predictable = self.is_predictable(edit);
        let given = self.give(host, edit);
        let delay = self.world.pick(&[0, 3_000, 10_000, 300_000]);
        self.run_up_to(delay);
        self.world.count(Counter::LeadersKilled, 1);
        self.crash(leader, std::slice::from_ref(&given));
        // A clear keeps the current song only if a survivor can supply that song.
        let current = self
            .reference
            .current
            .and_then(|song| self.queue().get(song));
        let lost = current.filter(|song| matches!(edit, Edit::Clear) && !self.survives(song, 1));
        if let Some(song) = lost.map(|song| song.id) {
            self.world.excuse(excuses::UNCERTAIN_SONG);
            self.uncertain.insert(song);
        }
        self.replace_lost_fallback();
        let is_exact = host != leader && was_predictable && self.is_predictable(edit);
        self.await_outcome(&given);
        self.settle("Q3", is_exact);
        self.expect_music();
    }

    fn edit_on_both_sides(&mut self) {
        self.await_standbys();
        let parts = (0..self.world.hosts.len()).map(|_| self.world.random(2) as u8);
        let partition = Fault::Partition(parts.collect());
        self.world.strike(&partition);
        self.run_up_to(SECOND);
        let mut edits = Vec::new();
        for _ in 0..3 {
            let host = self.any_host();
            let edit = match self.any_edit(host) {
                // The effect of these edits on the set of songs depends on the side of the partition.
                Edit::Next | Edit::Play(_) | Edit::Clear => {
                    self.world.excuse(excuses::OMITTED_EDIT);
                    continue;
                }
                // Without the fallback, a side that runs out of songs ends the station, and the next one that it founds never merges.
                Edit::Remove(_) if !self.holds_fallback(host) => {
                    self.world.excuse(excuses::OMITTED_EDIT);
                    continue;
                }
                edit => edit,
            };
            let given = self.give(host, edit);
            self.await_outcome(&given);
            self.run_up_to(SECOND / 4);
            edits.push(given);
        }
        let apart = self.world.pick(&[0, 0, 0, 12 * SECOND]);
        self.run_up_to(apart);
        self.world.strike(&Fault::Heal);
        if self.world.random(3) == 0 {
            self.run_up_to(SECOND / 2);
            let host = self.any_host();
            self.crash(host, &edits);
        }
        self.settle("Q3", false);
        self.expect_music();
    }

    fn restart_sender(&mut self) {
        let list = |id: &EntryId| {
            self.queue()
                .get(*id)
                .is_some_and(|entry| entry.list.is_some())
        };
        // Restarting a finished list plays it again by design, so there is nothing to check.
        if !self.reference.upcoming().iter().any(list) {
            return;
        }
        if self.world.hosts[self.sender].up {
            self.await_standbys();
            self.crash(self.sender, &[]);
            self.run_up_to(4 * SECOND);
        }
        self.world.count(Counter::Restarts, 1);
        self.sender = self.world.add_sender(&self.feed);
        let owner = self.world.hosts[self.sender].engine.node().config().node;
        self.expect("Q6", "the list has its new owner", |model| {
            let mut listed = model.queue().entries().filter(|entry| entry.list.is_some());
            listed.all(|entry| entry.owner == owner)
        });
        self.settle("Q6", false);
    }

    fn take_folder_away(&mut self) {
        self.world.hosts[self.sender].source.is_away = true;
        if self.reference.current.is_some() {
            let host = self.any_host();
            self.edit_at(host, Edit::Next);
        }
        self.run_up_to(SECOND);
        self.expect("Q6", "the files are missed", |model| {
            let sender = &model.world.hosts[model.sender];
            let mut not_found = sender.source.not_found.iter();
            let is_marked = |id| model.queue().get(id).is_none_or(|song| song.is_missing);
            !sender.up || not_found.all(|id| is_marked(*id))
        });
        let missing = self.queue().count_unavailable().file_missing;
        self.world.count(Counter::MissingFiles, missing as u64);
        self.world.hosts[self.sender].source.is_away = false;
        self.world.hosts[self.sender].source.not_found.clear();
        if self.world.hosts[self.sender].up {
            self.expect("Q6", "the files are back", |model| {
                model.queue().missing().count() == 0
            });
        }
        self.settle("Q6", false);
    }

    fn clear_while_listing(&mut self) {
        if self.reference.current.is_none() || !self.is_predictable(Edit::Clear) {
            return;
        }
        let sender = self.world.add_sender(&Feed {
            origin: None,
            listed_at_once: 1,
            tracks: vec![SONG_FRAMES; 12],
            ..self.feed.clone()
        });
        let first = self.world.hosts[sender].source.unlisted[0].id;
        self.expect("Q3", "the list begins", |model| model.queue().knows(first));
        let host = self.any_host();
        let given = self.give(host, Edit::Clear);
        self.await_outcome(&given);
        self.world.count(Counter::ClearedLists, 1);
        self.expect("Q6", "the list ends", |model| {
            model.queue().state().adding.is_empty()
        });
        self.settle("Q6", true);
        self.crash_follower(sender);
    }

    /// An edit that makes sense for the reference.
    fn any_edit(&mut self, host: usize) -> Edit {
        let (songs, upcoming) = (self.reference.songs.clone(), self.reference.upcoming());
        let (song, ahead) = (self.any_song(&songs), self.any_song(&upcoming));
        let before = self
            .any_song(&upcoming)
            .filter(|before| Some(*before) != ahead);
        let is_playing = self.reference.current.is_some();
        match (self.world.random(16), song, ahead) {
            (0..=2, Some(song), _) => Edit::Remove(song),
            (3 | 4, _, Some(song)) => Edit::Move(song, before),
            (5 | 6, Some(song), _) => Edit::Play(song),
            (7 | 8, ..) if is_playing => Edit::Next,
            (9 | 10, ..) => Edit::Toggle,
            (11, ..) => Edit::Shuffle,
            (12, ..) if self.world.random(3) == 0 && self.is_predictable(Edit::Clear) => {
                Edit::Clear
            }
            _ => Edit::Add(self.world.new_song(host, 0, SONG_FRAMES).id, before),
        }
    }

    fn any_song(&mut self, songs: &[EntryId]) -> Option<EntryId> {
        let song = (!songs.is_empty()).then(|| self.world.pick(songs));
        song.filter(|song| !self.uncertain.contains(song))
    }

    fn any_host(&mut self) -> usize {
        let hosts: Vec<usize> = self.survivors().collect();
        self.world.pick(&hosts)
    }

    fn give(&mut self, host: usize, edit: Edit) -> Given {
        self.world.count(Counter::Edits, 1);
        let change = match edit {
            Edit::Add(id, before) => {
                self.add(host, id, before.map_or(Place::End, Place::Before));
                return Given {
                    host,
                    edit,
                    number: None,
                };
            }
            Edit::Remove(song) => Change::Remove(song.into()),
            Edit::Move(song, before) => Change::Move {
                song: song.into(),
                before: before.map(Into::into),
            },
            Edit::Play(song) => Change::Play(song.into()),
            Edit::Next => Change::Next(self.reference.current.map(Into::into)),
            Edit::Toggle => Change::Toggle,
            Edit::Shuffle => Change::Shuffle,
            Edit::Clear => Change::Clear,
        };
        let number = Some(self.world.command(host, change));
        Given { host, edit, number }
    }

    fn add(&mut self, host: usize, id: EntryId, place: Place) {
        self.world.say(&format!("{host} adds a song"));
        let turn = if self.feed.looped {
            Turn::Looped
        } else {
            Turn::Once
        };
        let song = NewSong {
            id,
            turn,
            place,
            ..self.world.new_song(host, 0, SONG_FRAMES)
        };
        self.world.start_encoder(host, &self.feed);
        self.world.hosts[host].engine.add_song(&song);
        self.world.wake(host);
    }

    /// Waits for the answer to a command, and applies the edit to the reference unless it was refused.
    fn await_outcome(&mut self, given: &Given) {
        let outcome = |model: &Model<'_>| model.world.outcomes.get(&given.number?).copied();
        if given.number.is_some() && self.world.hosts[given.host].up {
            self.expect("Q1", "the command is answered", |model| {
                outcome(model).is_some()
            });
        }
        match outcome(self) {
            None | Some(Ok(())) => self.reference.apply(given.edit),
            Some(Err(Refusal::NoAnswer)) => {
                self.world.violate("Q1", "no leader has answered".into())
            }
            Some(Err(_)) => {}
        }
    }

    /// Kills a host. The edits that it alone may have had become uncertain.
    fn crash(&mut self, host: usize, edits: &[Given]) {
        self.world.strike(&Fault::Crash(host));
        for given in edits {
            let is_answered = given
                .number
                .is_some_and(|number| self.world.outcomes.contains_key(&number));
            let is_repeated = self.world.hosts[given.host].up && !is_answered;
            let mut queues = self
                .survivors()
                .map(|host| self.world.hosts[host].engine.node().plan().queue());
            let lost = match given.edit {
                Edit::Add(song, _) if !queues.any(|queue| queue.knows(song)) => Some(song),
                Edit::Remove(song) if !queues.any(|queue| queue.has_dropped(song)) => Some(song),
                _ => None,
            };
            drop(queues);
            if let Some(song) = lost.filter(|_| !is_repeated) {
                self.world.excuse(excuses::UNCERTAIN_SONG);
                self.uncertain.insert(song);
            }
        }
    }

    /// Kills `host` unless it leads, to keep the station small.
    fn crash_follower(&mut self, host: usize) {
        if host != self.leader() {
            self.crash(host, &[]);
        }
    }

    fn run_up_to(&mut self, us: u64) {
        let us = self.world.random(us);
        self.world.run_for(us);
    }
}
