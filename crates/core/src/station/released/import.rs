//! Conversion of a released leader's plan into a timeline and a queue.

use std::collections::VecDeque;

use super::format::{LIVE, PASSED, Placed, PlanError, ReleasedPlan, SILENCE, Track, Turns};
use crate::station::queue::{
    Cursor, EntryId, Item, Laps, MAX_OWNERS, Queue, Snapshot, Stamp, State, Tombstone, Turn,
};
use crate::station::timeline::{Source, Span, Timeline};
use lanradio_wire::asset::{Asset, Joint};
use lanradio_wire::{NodeId, TrackId};

impl ReleasedPlan {
    /// The timeline and the queue that this plan shows to the node `me`. Songs keep the entry ids that they have in `previous`.
    ///
    /// # Errors
    /// If its timeline is out of order or out of range.
    pub fn import(&self, previous: &Queue, me: NodeId) -> Result<(Timeline, Queue), PlanError> {
        let id = |track| {
            previous
                .by_encoding(track)
                .map_or(EntryId(track.0), |entry| entry.id)
        };
        let known = &self.known;
        let overlay = self.wishes.overlay.clone();
        let mut timeline = Timeline::from_parts(
            known.runs.clone(),
            spans(&known.entries, id),
            known.end,
            overlay,
        );
        timeline.check().map_err(PlanError::Range)?;
        Ok((timeline, Queue::restore(self.snapshot(id, me))))
    }

    fn snapshot(&self, id: impl Fn(TrackId) -> EntryId, me: NodeId) -> Snapshot {
        let (known, wishes) = (&self.known, &self.wishes);
        let mut state = State {
            is_paused: wishes.paused,
            laps: known.looped.then_some(Laps {
                since: 0,
                includes_earlier: false,
            }),
            adding: known.open.iter().take(MAX_OWNERS).copied().collect(),
            commands: wishes.done.iter().rev().take(64).rev().copied().collect(),
            ..State::default()
        };
        let (mut items, mut uncopied) = (Vec::new(), Vec::new());
        for (track, at) in known.tracks.iter().zip(0..) {
            let mut entry = track.to_entry(id(track.id), track.hints.turns.to_turn(known.looped));
            entry.added = at;
            if is_uncopied(track) && track.owner == me {
                // The leader has passed over it, but it is still to be heard: this node plays it when the station ends.
                uncopied.push(Item::Entry(entry.into()));
            } else if track.frames == Some(0) || track.hints.turns == Turns::Removed {
                items.push(Item::Gone(Tombstone::of(&entry, true)));
            } else {
                if at < known.cursor as u64 && entry.turn != Turn::Fallback {
                    state.cursor = Cursor::After(entry.id);
                }
                if known.looped && track.hints.turns == Turns::Over {
                    state.spent.insert(entry.id);
                }
                items.push(Item::Entry(entry.into()));
            }
        }
        items.append(&mut uncopied);
        if let Some(repeated) = wishes.repeated {
            (state.cursor, state.repeats_one) = (Cursor::After(id(repeated)), true);
        }
        if let Some((track, frame)) = wishes.next {
            state.cursor = Cursor::At(id(track), frame);
            state.spent.remove(&id(track));
        }
        state.fallback_cursor = match wishes.fallback {
            None => Cursor::Start,
            Some((track, PASSED)) => Cursor::After(id(track)),
            Some((track, frame)) => Cursor::At(id(track), frame),
        };
        // Later operations must have higher numbers than the entries above.
        let number = known.version + known.tracks.len() as u64;
        let stamp = Stamp { author: 0, number };
        Snapshot {
            stamp,
            state,
            items,
        }
    }
}

/// Whether the leader could not copy any of it. A song that turned out to be unplayable is submitted as empty with a hash.
fn is_uncopied(track: &Track) -> bool {
    (track.frames, track.hash) == (Some(0), None) && track.hints.turns != Turns::Removed
}

fn spans(entries: &[Placed], id: impl Fn(TrackId) -> EntryId) -> VecDeque<Span> {
    let mut spans: VecDeque<Span> = VecDeque::new();
    for (at, placed) in entries.iter().enumerate() {
        let (asset, k) = Asset::at(placed.track, placed.from);
        let song = |track, position| Source::Song {
            entry: id(track),
            asset,
            position,
        };
        let source = match (placed.track, asset) {
            (LIVE, _) => Source::Live,
            (SILENCE, _) => Source::Silence,
            (_, Asset::Joint(track, Joint::Ending)) => {
                let before = spans
                    .back()
                    .and_then(|before| before.position_at(placed.first));
                song(track, before.map_or(1, |(_, position)| position))
            }
            (_, Asset::Joint(track, Joint::Lap)) => {
                song(entries.get(at + 1).map_or(track, |next| next.track), 0)
            }
            _ => song(asset.id(), k),
        };
        spans.push_back(Span {
            source,
            first: placed.first,
            frames: placed.frames,
            title: placed.title.clone(),
            artist: placed.artist.clone(),
        });
    }
    spans
}
