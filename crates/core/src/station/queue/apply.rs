//! The effect of each operation.
//!
//! Every operation is total: one that names an unknown entry changes nothing, except that a removal is remembered.

use super::list::{EntryList, Key};
use super::order::{cursor_key, start};
use super::shuffle::{Credit, close_loop, shuffle};
use super::{
    Cause, Cursor, Entry, EntryId, Laps, ListId, MAX_FRAMES, MAX_OWNERS, MAX_RECEIPTS, Op, Place,
    Presence, Queue, RequestId, SharedEntry, State, Tombstone, Turn,
};
use crate::station::random::Random;
use lanradio_wire::NodeId;
use lanradio_wire::command::{Outcome, Repeat};

impl Queue {
    /// Applies an operation, and logs it under the next number. `author` identifies the leader's term; see [`Stamp`](super::Stamp).
    pub fn apply(&mut self, author: u64, mut op: Op) {
        let number = self.stamp().number.saturating_add(1);
        match &mut op {
            Op::Add(entries, place) => self.add(entries, *place, number),
            Op::Update(entry) => self.update(entry),
            Op::Remove(id) => self.remove(*id, Cause::Removed),
            Op::Retire(id) => self.remove(*id, Cause::Played),
            Op::Delete {
                song,
                command,
                joins,
            } => self.delete(*song, *command, *joins),
            Op::Clear { kept, command } => self.clear(*kept, *command, number),
            Op::Replace(replacement) => self.replace(replacement, number),
            Op::Dismiss => self.dismiss(),
            Op::Undo(undo) => self.undo(undo, number),
            Op::Expire(command) => self.history.expire(*command),
            Op::Rearranged => self.history.mark_rearranged(),
            Op::Evict(owner) => self.sweep(owner.0, number, |_, entry| entry.owner == *owner),
            Op::Move(id, before) => self.move_before(*id, *before),
            Op::PlainShuffle { seed, by_user } => {
                let (mut entries, first) = self.begin_shuffle(*by_user, number);
                Random::new(*seed).shuffle(&mut entries[first..]);
                self.main = EntryList::of(entries);
            }
            Op::Shuffle { seed, by_user } => self.shuffle(*seed, *by_user, number),
            Op::Repeat(repeat) => self.set_repeat(*repeat, number),
            Op::Pause(pause) => self.state.pause = *pause,
            Op::Cue(id, frame) => self.cue(*id, (*frame).min(MAX_FRAMES)),
            Op::Pass(id) => self.pass(*id),
            Op::Lose(id, loss) => self.list_of(*id).0.update(*id, |entry| {
                entry.loss = loss.filter(|_| entry.packets.is_some());
                entry.loss = entry.loss.filter(|_| entry.is_valid());
            }),
            Op::Owner(owner, presence) => self.set_presence(*owner, *presence),
            Op::Receipt(request, outcome) => self.record(*request, *outcome),
        }
        let Queue {
            main,
            fallback,
            state,
            ..
        } = self;
        state
            .gone
            .retain(|owner| main.awaits(*owner) || fallback.awaits(*owner));
        self.log.push(author, op);
    }

    /// Adds entries, and sets their `added` number in place so that the log can share them with the queue.
    pub(super) fn add(&mut self, entries: &mut [SharedEntry], mut place: Place, number: u64) {
        let is_superseded =
            matches!(place, Place::Continuing(id) if self.cause(id) == Some(Cause::Swept));
        for entry in entries {
            if self.knows(entry.id) || self.is_full() {
                continue;
            }
            if is_superseded || self.is_cleared(entry) {
                self.tombstones.push(Tombstone::of(entry, Cause::Swept));
                continue;
            }
            self.insert(entry, place, number);
            if entry.turn == Turn::Fallback || place == Place::Played {
                continue;
            }
            if entry.intent.is_interlude {
                self.state.interlude = entry.intent.request;
            }
            if place != Place::End {
                place = Place::After(entry.id);
            }
        }
    }

    /// Inserts an entry that the queue does not know.
    pub(super) fn insert(&mut self, entry: &mut SharedEntry, place: Place, number: u64) {
        if entry.added != number {
            entry.make_mut().added = number;
        }
        self.state.is_cleared = false;
        if entry.turn == Turn::Fallback {
            self.fallback.insert_after(Key::MAX, [entry.clone()]);
            return;
        }
        if place == Place::Played {
            return self.insert_as_played(entry.clone());
        }
        if entry.turn == Turn::Looped {
            self.begin_loop(number);
        }
        let after = self.place(place, entry);
        self.main.insert_after(after, [entry.clone()]);
        if place == Place::End && self.is_one_off(entry) {
            self.state.last_one_off = Some(entry.id);
        }
    }

    /// Makes the queue a loop of the looped entries that are added from now on, unless it is a loop already.
    pub(super) fn begin_loop(&mut self, number: u64) {
        if !self.is_looped() {
            self.state.spent = self.passed().map(|entry| entry.id).collect();
            self.state.laps = Some(Laps {
                since: number,
                includes_earlier: false,
            });
        }
    }

    fn insert_as_played(&mut self, entry: SharedEntry) {
        if self.state.cursor == Cursor::Start {
            self.state.cursor = Cursor::After(entry.id);
        }
        if self.is_one_off(&entry) {
            self.state.spent.insert(entry.id);
        }
        self.main.insert_after(0, [entry]);
    }

    /// Whether a new entry belongs to a list that `clear` has ended. A list is named after the node that began it.
    pub(super) fn is_cleared(&self, entry: &Entry) -> bool {
        let has_ended = |list: ListId| {
            [entry.owner, NodeId(list.0)]
                .iter()
                .any(|node| self.state.cleared.contains(node))
        };
        entry.turn != Turn::Fallback && entry.list.is_some_and(has_ended)
    }

    /// The key after which a new entry goes.
    fn place(&self, place: Place, entry: &Entry) -> Key {
        let cursor = cursor_key(&self.main, self.state.cursor);
        let after = match place {
            Place::Next if entry.intent.wisher.is_some() => {
                let is_waiting =
                    |wish: &&SharedEntry| !self.is_spent(wish.id) && !self.repeats(wish);
                let last = self.main.wishes(cursor + 1..).rfind(is_waiting);
                last.map_or(Some(cursor), |last| self.main.key(last.id))
            }
            Place::Next | Place::Instead { .. } => Some(cursor),
            Place::Before(id) => self.main.key(id).map(|key| key - 1),
            Place::After(id) | Place::Continuing(id) => self.main.key(id),
            Place::End | Place::Played => None,
        };
        match (after, self.is_looped()) {
            (Some(after), true) => after,
            // Never insert among the played entries, where it would not be heard.
            (Some(after), false) => after.max(cursor),
            (None, _) if self.is_one_off(entry) => self.place_of_one_off(),
            (None, _) => Key::MAX,
        }
    }

    fn update(&mut self, new: &Entry) {
        // If the entry's list was cleared, that also applies to the restarted sender that adopts it.
        let previous = self
            .get(new.id)
            .map(|entry| entry.owner)
            .filter(|owner| *owner != new.owner);
        if previous.is_some_and(|owner| self.state.cleared.remove(&owner))
            && self.state.adding.contains(&new.owner)
        {
            self.state.cleared.insert(new.owner);
        }
        let (list, cursor) = self.list_of(new.id);
        list.update(new.id, |entry| {
            let is_same_encoding = entry.encoding == new.encoding && new.packets.is_some();
            // A position in one recording of a radio means nothing in the next.
            let is_cued = matches!(*cursor, Cursor::At(id, _) if id == new.id);
            if is_cued && !is_same_encoding && (entry.is_radio() || new.is_radio()) {
                *cursor = Cursor::At(new.id, 0);
            }
            *entry = Entry {
                list: entry.list,
                turn: entry.turn,
                added: entry.added,
                intent: entry.intent,
                loss: entry.loss.filter(|_| is_same_encoding),
                ..new.clone()
            };
        });
    }

    pub(super) fn remove(&mut self, id: EntryId, cause: Cause) {
        self.state.outgoing.take_if(|song| *song == id);
        if self.state.repeats_one && self.state.cursor.entry() == Some(id) {
            let next = self
                .available()
                .map(|entry| entry.id)
                .find(|next| *next != id);
            match next {
                Some(next) => self.cue(next, 0),
                None => self.state.repeats_one = false,
            }
        }
        self.release_cursor(id);
        self.state.spent.remove(&id);
        match self.list_of(id).0.remove(id) {
            Some(entry) => self.tombstones.push(Tombstone::of(&entry, cause)),
            None if cause != Cause::Played => self.tombstones.push(Tombstone::of_unknown(id)),
            None => {}
        }
    }

    /// Moves a cursor that refers to this entry to the position before it.
    fn release_cursor(&mut self, id: EntryId) {
        let (list, cursor) = self.list_of(id);
        if cursor.entry() == Some(id) {
            let before = list.range(..cursor_key(list, *cursor)).next_back();
            *cursor = before.map_or(Cursor::Start, |before| Cursor::After(before.id));
        }
    }

    /// Sweeps the matching entries by rebuilding the lists, which is several times as fast as removing a long list entry by entry.
    pub(super) fn remove_where(&mut self, should_remove: impl Fn(&Queue, &Entry) -> bool) {
        let mut tombstones = Vec::new();
        let [main, fallback] = [&self.main, &self.fallback].map(|list| {
            let mut kept = Vec::new();
            for entry in list.range(..) {
                if should_remove(self, entry) {
                    tombstones.push(Tombstone::of(entry, Cause::Swept));
                } else {
                    kept.push(entry.clone());
                }
            }
            EntryList::of(kept)
        });
        for tombstone in tombstones {
            self.tombstones.push(tombstone);
        }
        let is_gone = |id: &EntryId| main.key(*id).or(fallback.key(*id)).is_none();
        let at_cursor = |state: &State| {
            let ids = [state.cursor, state.fallback_cursor].map(Cursor::entry);
            ids.into_iter().flatten().find(is_gone)
        };
        while let Some(id) = at_cursor(&self.state) {
            self.remove(id, Cause::Swept);
        }
        self.state.spent.retain(|id| !is_gone(id));
        self.state.outgoing.take_if(|song| is_gone(song));
        self.main = main;
        self.fallback = fallback;
    }

    fn move_before(&mut self, id: EntryId, before: Option<EntryId>) {
        let is_known = before.is_none_or(|before| before != id && self.main.key(before).is_some());
        let Some(key) = self.main.key(id).filter(|_| is_known) else {
            return;
        };
        let cursor = cursor_key(&self.main, self.state.cursor);
        let after = before.and_then(|before| self.main.key(before));
        let mut after = after.map_or(Key::MAX, |before| before - 1);
        if !self.is_looped() && key > cursor {
            after = after.max(cursor);
        }
        if let Some(entry) = self.main.remove(id) {
            self.main.insert_after(after, [entry]);
        }
    }

    fn shuffle(&mut self, seed: u64, by_user: bool, number: u64) {
        let (mut entries, first) = self.begin_shuffle(by_user, number);
        // A song that is skipped keeps no others apart, and neither does a one-off that the leader puts back in its place.
        let (playing, skipped) = entries.drain(first..).partition(|entry: &SharedEntry| {
            let is_skipped = self.is_spent(entry.id) || self.unavailable(entry).is_some();
            !is_skipped && (by_user || !self.is_one_off(entry))
        });
        let credit = |entry: &SharedEntry| Credit::of(entry);
        entries.extend(shuffle(playing, credit, entries.last().map(credit), seed));
        if self.is_looped() {
            close_loop(&mut entries, credit);
        }
        entries.extend(shuffle(skipped, credit, None, seed));
        self.main = EntryList::of(entries);
    }

    /// Records a shuffle. Takes the main list, and returns its entries with the position from which they are to be shuffled.
    fn begin_shuffle(&mut self, by_user: bool, number: u64) -> (Vec<SharedEntry>, usize) {
        if by_user {
            self.state.shuffled_at = number;
        }
        let cursor = cursor_key(&self.main, self.state.cursor);
        let mut first = self.main.range(..=cursor).count();
        let mut entries = std::mem::take(&mut self.main).into_entries();
        // In a loop, all others come after the entry at the cursor.
        if self.is_looped() && first > 0 {
            entries[..first].rotate_right(1);
            first = 1;
        }
        (entries, first)
    }

    pub(super) fn set_repeat(&mut self, repeat: Repeat, number: u64) {
        self.state.repeats_one = repeat == Repeat::One;
        match repeat {
            Repeat::All if !self.is_looped() => {
                self.state.laps = Some(Laps {
                    since: number,
                    includes_earlier: true,
                });
            }
            Repeat::Off => {
                // Without a loop, only the cursor says what has been played.
                self.state.laps = None;
                self.state.left_in_loop = None;
                for id in std::mem::take(&mut self.state.spent) {
                    let is_ahead =
                        self.main.key(id) > Some(cursor_key(&self.main, self.state.cursor));
                    if is_ahead && let Some(entry) = self.main.remove(id) {
                        self.insert_as_played(entry);
                    }
                }
            }
            Repeat::All | Repeat::One => {}
        }
    }

    pub(super) fn cue(&mut self, id: EntryId, frame: u64) {
        if self.get(id).is_some() {
            self.state.spent.remove(&id);
            *self.list_of(id).1 = Cursor::At(id, frame);
        }
    }

    fn pass(&mut self, id: EntryId) {
        let Some(entry) = self.get(id) else { return };
        if self.is_one_off(entry) {
            self.state.spent.insert(id);
        }
        // Unavailable entries that are skipped must stay ahead of the cursor, or they would count as played.
        let first = start(&self.main, self.state.cursor);
        if !self.is_looped()
            && let Some(key) = self.main.key(id).filter(|key| *key > first)
            && self.main.range(first..key).next().is_some()
            && let Some(entry) = self.main.remove(id)
        {
            self.main.insert_after(first.saturating_sub(1), [entry]);
        }
        *self.list_of(id).1 = Cursor::After(id);
    }

    fn set_presence(&mut self, owner: NodeId, presence: Presence) {
        let state = &mut self.state;
        if presence != Presence::Adding {
            state.adding.remove(&owner);
            state
                .cleared
                .retain(|other| *other != owner || presence == Presence::Gone);
        } else if state.adding.len() < MAX_OWNERS {
            state.adding.insert(owner);
        }
        match presence {
            Presence::Gone => state.gone.insert(owner),
            Presence::Adding | Presence::Present => state.gone.remove(&owner),
        };
    }

    fn record(&mut self, request: RequestId, outcome: Outcome) {
        let state = &mut self.state;
        match request {
            RequestId::Command(number) => state.commands.push_back((number, outcome)),
            RequestId::Proposal(node, number) => {
                state.proposals.retain(|(other, _)| *other != node);
                state.proposals.push_back((node, number));
            }
        }
        state
            .commands
            .drain(..state.commands.len().saturating_sub(MAX_RECEIPTS));
        state
            .proposals
            .drain(..state.proposals.len().saturating_sub(MAX_RECEIPTS));
    }

    /// The list that has this entry, or else the main one, with its cursor.
    fn list_of(&mut self, id: EntryId) -> (&mut EntryList, &mut Cursor) {
        match self.fallback.key(id) {
            Some(_) => (&mut self.fallback, &mut self.state.fallback_cursor),
            None => (&mut self.main, &mut self.state.cursor),
        }
    }
}
