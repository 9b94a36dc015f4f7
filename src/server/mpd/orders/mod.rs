//! Translation of MPD commands into station commands.
//!
//! Clients refer to positions and ids, while the station refers to tracks, so a concurrent change cannot make a command hit the wrong song.

use std::ops::Range;

use super::modes::Modes;
use super::protocol::{Ack, AckCode, Command, Order, Place, Songs};
use super::view::View;
use crate::api::error::RequestError;
use crate::features::station::songs::SongState;
use lanradio_core::site::SavedEdit;
use lanradio_wire::command::{Change, Repeat};
use lanradio_wire::room::VolumeChange;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, TrackId};

/// `play` does not restart a song that is younger than this. With nothing on air, the `add` before it has started the song.
const JUST_STARTED_MS: u64 = 1_000;

/// A change that the node is asked to make.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Action {
    Queue(Change),
    /// Removes a hidden song, if it is still in the queue.
    Discard(TrackId),
    Room(NodeId, VolumeChange),
    AllRooms(VolumeChange),
    Saved(SavedEdit),
    /// Sets the crossfade, in milliseconds.
    Crossfade(u16),
}

impl Action {
    /// Whether its order relative to other actions does not matter.
    pub(super) fn is_independent(&self) -> bool {
        matches!(self, Action::Queue(Change::Remove(_)))
    }
}

/// The actions that carry out a command, in order. A command that only reads has none.
pub(super) fn actions(view: &View, command: &Command, now: Instant) -> Result<Vec<Action>, Ack> {
    Ok(match command {
        Command::Order(order) => {
            let changes = changes(view, order, now)?;
            // A loop would play the hidden songs again.
            let is_looped = view.queue().repeat != Repeat::Off;
            let discards = changes.iter().any(|change| match change {
                Change::Play(_) | Change::Resume => is_looped,
                change => *change == Change::Repeat(Repeat::All),
            });
            let discarded = view.hidden().filter(|_| discards).map(Action::Discard);
            // While the hidden songs were in the loop, the new ones could not be shuffled.
            let is_unshuffled = discards && view.hidden().len() > 0 && view.modes().random;
            changes
                .into_iter()
                .map(Action::Queue)
                .chain(discarded)
                .chain(is_unshuffled.then_some(Action::Queue(Change::Shuffle)))
                .collect()
        }
        Command::Turn(_) if view.outputs().next().is_none() => {
            return Err(Ack::new(
                AckCode::System,
                RequestError::NoRooms.wording().to_string(),
            ));
        }
        Command::Turn(change) => vec![Action::AllRooms(*change)],
        Command::Switch(output, is_on) => {
            let mut rooms = view.outputs();
            let room = rooms.find(|(number, _)| number == output);
            let (_, room) = room.ok_or_else(|| {
                let text = format!("there is no output {output}; the outputs command lists them");
                Ack::new(AckCode::NotThere, text)
            })?;
            let is_muted = room.muted == Some(true);
            vec![Action::Room(
                room.id,
                VolumeChange::Mute(!is_on.unwrap_or(is_muted)),
            )]
        }
        _ => Vec::new(),
    })
}

/// The actions that apply `modes` to the queue, once songs have been added at its end.
pub(super) fn after_adding(view: &View, modes: Modes) -> Vec<Action> {
    let queue = view.queue();
    let repeat = modes.repeat.then(|| modes.of_station());
    let repeat = repeat.filter(|repeat| *repeat != queue.repeat);
    // A shuffle would bring back the hidden songs of a loop.
    let is_fixed = has_waiting_wish(view) || modes.repeat && view.hidden().len() > 0;
    let shuffle = (modes.random && !is_fixed).then_some(Change::Shuffle);
    let changes = repeat.map(Change::Repeat).into_iter().chain(shuffle);
    changes.map(Action::Queue).collect()
}

/// Whether a wish is waiting, which would lose its turn in a shuffle.
fn has_waiting_wish(view: &View) -> bool {
    let mut songs = view.queue().songs.iter();
    songs.any(|song| song.wish && song.state == SongState::Waiting)
}

/// The queue changes that carry out an order.
fn changes(view: &View, order: &Order, now: Instant) -> Result<Vec<Change>, Ack> {
    let id = |at: usize| view.song(at).id;
    let repeat = view.queue().repeat;
    let is_cleared = view.entries.is_empty() && view.hidden().len() > 0;
    Ok(match order {
        Order::Plain(change) => vec![*change],
        Order::Start if view.current().is_some() || view.hidden().len() == 0 => {
            vec![Change::Resume]
        }
        Order::Start => Vec::from_iter((!view.entries.is_empty()).then(|| Change::Play(id(0)))),
        Order::Play(song) => {
            let at = first_position(view, song)?;
            let position_ms = view.queue().position_ms_at(now);
            if view.current() == Some(at) && position_ms.is_some_and(|ms| ms < JUST_STARTED_MS) {
                vec![Change::Resume]
            } else {
                vec![Change::Play(id(at))]
            }
        }
        Order::Seek(song, frame) => {
            let at = first_position(view, song)?;
            let play = (view.current() != Some(at)).then_some(Change::Play(id(at)));
            let seek = (play.is_none() || *frame > 0).then_some(Change::Seek(*frame));
            play.into_iter().chain(seek).collect()
        }
        Order::Remove(removed) => nonempty_positions(view, removed)?
            .map(|at| Change::Remove(id(at)))
            .collect(),
        Order::Move(moved, to) => moves(view, nonempty_positions(view, moved)?, *to)?,
        Order::Swap(first, second) => {
            let (first, second) = (first_position(view, first)?, first_position(view, second)?);
            let (first, second) = (first.min(second), first.max(second));
            if first == second {
                return Ok(Vec::new());
            }
            let put = |song: usize, before: usize| Change::Move {
                song: id(song),
                before: (before < view.entries.len()).then(|| id(before)),
            };
            // Move the second song first, because the first song's position is its destination.
            vec![put(second, first), put(first, second + 1)]
        }
        Order::Single(true) if repeat == Repeat::Off && !view.entries.is_empty() => {
            let text = "stopping after one song is not supported; turn on repeat first to repeat this song";
            return Err(Ack::new(AckCode::Argument, text));
        }
        Order::Repeat(false) => vec![Change::Repeat(Repeat::Off)],
        // The mode is meant for the songs that are added next.
        Order::Repeat(true) | Order::Single(_) if is_cleared && repeat == Repeat::Off => Vec::new(),
        Order::Repeat(true) | Order::Single(_) => {
            let wanted = view.modes().after(order).of_station();
            Vec::from_iter((wanted != repeat).then_some(Change::Repeat(wanted)))
        }
        Order::Random(true) if !view.modes().random && !is_cleared && !has_waiting_wish(view) => {
            vec![Change::Shuffle]
        }
        Order::Random(_) => Vec::new(),
    })
}

/// The positions of these songs. The range may be empty.
pub(super) fn positions_of(view: &View, songs: &Songs) -> Result<Range<usize>, Ack> {
    let length = view.entries.len();
    match songs {
        Songs::At(range) if range.start <= length => Ok(range.start..range.end.min(length)),
        Songs::At(range) => Err(no_song_at(range.start, length)),
        Songs::Id(id) => {
            let at = view.entries.iter().position(|entry| entry.id == *id);
            let at = at.ok_or_else(|| {
                let text = format!("there is no song with id {id} in the queue");
                Ack::new(AckCode::NotThere, text)
            })?;
            Ok(at..at + 1)
        }
    }
}

fn no_song_at(position: usize, length: usize) -> Ack {
    let text =
        format!("there is no song at position {position}: the queue has {length}, numbered from 0");
    Ack::new(AckCode::Argument, text)
}

/// The positions of these songs; an error if there are none.
fn nonempty_positions(view: &View, songs: &Songs) -> Result<Range<usize>, Ack> {
    let range = positions_of(view, songs)?;
    if range.is_empty() {
        Err(no_song_at(range.start, view.entries.len()))
    } else {
        Ok(range)
    }
}

/// The position of the first of these songs.
fn first_position(view: &View, song: &Songs) -> Result<usize, Ack> {
    nonempty_positions(view, song).map(|range| range.start)
}

/// The change that replays a song that is in the queue but not in the library.
pub(super) fn replay(view: &View, song: TrackId, place: Option<Place>) -> Result<Change, Ack> {
    let mut songs = view.queue().songs.iter();
    let is_played = songs.any(|known| known.id == song && known.state == SongState::Played);
    if !is_played || view.queue().repeat == Repeat::All {
        let text = "this song is not in the library, so the queue can have it only once; use moveid to move it";
        return Err(Ack::new(AckCode::Exists, text));
    }
    let length = view.entries.len();
    let at = place.map_or(Ok(length), |place| position(place, view.current(), length))?;
    let before = (at..length)
        .map(|at| view.song(at).id)
        .find(|before| *before != song);
    Ok(Change::Move { song, before })
}

/// The position that a place names in a queue of `length` songs; `length` itself is the end.
pub(super) fn position(place: Place, current: Option<usize>, length: usize) -> Result<usize, Ack> {
    let text = "a relative position needs a playing song that is not itself being moved";
    let current = current.ok_or_else(|| Ack::new(AckCode::NothingPlays, text));
    let at = match place {
        Place::At(at) => at,
        Place::After(songs) => (current? + 1).saturating_add(songs),
        Place::Before(songs) => current?.saturating_sub(songs),
    };
    if at <= length {
        Ok(at)
    } else {
        Err(no_song_at(at, length))
    }
}

/// The changes that move a range of songs to another place.
fn moves(view: &View, moved: Range<usize>, to: Place) -> Result<Vec<Change>, Ack> {
    let songs = Vec::from_iter((0..view.entries.len()).map(|at| view.song(at).id));
    let others = [&songs[..moved.start], &songs[moved.end..]].concat();
    let current = view
        .current()
        .and_then(|at| others.iter().position(|song| *song == songs[at]));
    let to = position(to, current, others.len())?;
    let before = others.get(to).copied();
    let moved = songs[moved].iter();
    Ok(moved
        .map(|song| Change::Move {
            song: *song,
            before,
        })
        .collect())
}

#[cfg(test)]
mod tests;
