//! The marks of version 1: four letters in bytes 8 to 11 of an id.
//!
//! A mark in a song's id describes that song. The others are tombstones of songs that never existed, and describe the queue.

use std::collections::BTreeMap;

use crate::station::queue::{
    Entry, EntryId, Intent, Item, MAX_ENTRIES, Pause, Snapshot, State, Sweep,
};

/// The upper 40 bits of the number of a command that began a pause for want of listeners. The command that ended it has one more.
const IDLE_PAUSE: u64 = 0x69_646c_6500;

/// The three parts of an id.
struct Mark {
    number: u64,
    letters: [u8; 4],
    detail: u32,
}

/// What a song's own id says about it.
pub(super) fn intent_of(id: EntryId) -> Intent {
    let mark = Mark::of(id);
    Intent {
        wisher: (&mark.letters == b"wish").then_some(mark.detail),
        is_guest_upload: &mark.letters == b"upld" && mark.detail == 0,
        is_shuffled: &mark.letters == b"shuf",
        ..Intent::default()
    }
}

/// Takes the marks out of the tombstones and the receipts, and sets the fields that they stand for.
pub(super) fn turn_into_fields(snapshot: &mut Snapshot) {
    let Snapshot { state, items, .. } = snapshot;
    let songs = Vec::from_iter(items.iter().filter_map(|item| match item {
        Item::Entry(song) | Item::Front(song) => Some(song.id),
        _ => None,
    }));
    state.sweeps.clear();
    state.is_cleared = false;
    let mut requests = BTreeMap::new();
    items.retain(|item| match item {
        Item::Gone(gone) => !Mark::of(gone.id).apply(state, &songs, &mut requests),
        _ => true,
    });
    state.sweeps.drain(..state.sweeps.len().saturating_sub(1));
    let mut commands = state.commands.iter().rev().map(|(number, _)| number >> 24);
    if commands.find(|kind| [IDLE_PAUSE, IDLE_PAUSE + 1].contains(kind)) == Some(IDLE_PAUSE) {
        state.pause = state.pause.map(|_| Pause::Idle);
    }
    for item in items {
        if let Item::Entry(song) | Item::Front(song) = item
            && let Some((request, is_shuffled)) = requests.get(&second_half(song.id))
        {
            let intent = Intent {
                request: Some(*request),
                is_shuffled: *is_shuffled,
                ..song.intent
            };
            *song = Entry {
                intent,
                ..Entry::clone(song)
            }
            .into();
        }
    }
}

impl Mark {
    fn of(id: EntryId) -> Mark {
        let bits = u128::from_be_bytes(id.0);
        Mark {
            number: (bits >> 64) as u64,
            letters: ((bits >> 32) as u32).to_be_bytes(),
            detail: bits as u32,
        }
    }

    /// Records what a tombstone means for a queue with these `songs`. Returns false if it is no mark. `requests` gets the songs of
    /// requests by the [`second_half`] of their ids, each with its request and whether that was shuffled.
    fn apply(
        &self,
        state: &mut State,
        songs: &[EntryId],
        requests: &mut BTreeMap<u64, (u64, bool)>,
    ) -> bool {
        match &self.letters {
            b"swep" => {
                state.interlude = None;
                state.sweeps.push_back(Sweep {
                    id: self.number,
                    operation: 0,
                });
            }
            b"intl" => state.interlude = Some(self.number),
            b"shfq" => state.shuffled_at = self.number,
            b"last" => self.apply_last(state, songs),
            b"repl" | b"shfr" => {
                // The top bit of a replacement's count says whether it kept the wishes.
                let count = MAX_ENTRIES.min((self.detail & (u32::MAX >> 1)) as usize);
                for id in EntryId::sequence(self.number).take(count).map(second_half) {
                    let (_, is_shuffled) = requests.entry(id).or_insert((self.number, false));
                    *is_shuffled |= &self.letters == b"shfr";
                }
            }
            b"undo" => {}
            _ => return false,
        }
        true
    }

    /// Records the song that a `clear` has left. The detail is 0, or else the low bits of the operation that began its loop.
    fn apply_last(&self, state: &mut State, songs: &[EntryId]) {
        let is_named = |id: &&EntryId| Mark::of(**id).number ^ second_half(**id) == self.number;
        let Some(song) = songs.iter().find(is_named).copied() else {
            return;
        };
        if state
            .laps
            .is_some_and(|laps| laps.since as u32 == self.detail)
        {
            state.left_in_loop = Some(song);
        } else if state.cursor.entry() == Some(song) {
            let is_alone = if state.laps.is_some() {
                songs.len() == 1
            } else {
                songs.last() == Some(&song)
            };
            state.is_cleared = is_alone;
        }
    }
}

/// The part of an id that an undo does not change.
fn second_half(id: EntryId) -> u64 {
    u128::from_be_bytes(id.0) as u64
}
