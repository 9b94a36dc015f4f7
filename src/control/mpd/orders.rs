//! Translation of MPD commands into station commands.
//!
//! Clients refer to positions and ids, while the station refers to tracks, so a concurrent change cannot make a command hit the wrong song.

use std::ops::Range;

use super::lines::song_of;
use super::view::View;
use crate::control::error::RequestError;
use crate::control::mpd::protocol::{Ack, AckCode, Command, Order, Place, Songs};
use crate::control::songs::SongState;
use lanradio_wire::command::{Change, Repeat};
use lanradio_wire::room::VolumeChange;
use lanradio_wire::{NodeId, TrackId};

/// Something that is asked of the station.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Wish {
    /// Of its queue.
    Queue(Change),
    /// Of a room.
    Room(NodeId, VolumeChange),
    /// Of all rooms together.
    AllRooms(VolumeChange),
}

impl Wish {
    /// Whether it may be granted before or after others.
    pub(super) fn stands_alone(&self) -> bool {
        matches!(self, Wish::Queue(Change::Remove(_)))
    }
}

/// What is to be asked for a command, one after the other; nothing, if it only wants to know something.
pub(super) fn wishes(view: &View, command: &Command) -> Result<Vec<Wish>, Ack> {
    Ok(match command {
        Command::Order(order) => {
            let changes = changes(view, order)?.into_iter();
            changes.map(Wish::Queue).collect()
        }
        Command::Turn(_) if view.outputs().next().is_none() => {
            return Err(Ack::new(AckCode::System, RequestError::NoRooms.to_string()));
        }
        Command::Turn(change) => vec![Wish::AllRooms(*change)],
        Command::Switch(output, is_on) => {
            let mut rooms = view.outputs();
            let room = rooms.find(|(number, _)| number == output);
            let (_, room) = room.ok_or_else(|| {
                let text = format!("there is no output {output}; the outputs command lists them");
                Ack::new(AckCode::NotThere, text)
            })?;
            let is_muted = room.muted == Some(true);
            vec![Wish::Room(
                room.id,
                VolumeChange::Mute(!is_on.unwrap_or(is_muted)),
            )]
        }
        _ => Vec::new(),
    })
}

/// The changes of the queue that make up an order.
fn changes(view: &View, order: &Order) -> Result<Vec<Change>, Ack> {
    let songs = &view.queue().songs;
    let repeat = view.queue().repeat;
    Ok(match order {
        Order::Plain(change) => vec![*change],
        Order::Play(song) => vec![Change::Play(songs[one(view, song)?].id)],
        Order::Seek(song, frame) => {
            let at = one(view, song)?;
            let play = (view.current() != Some(at)).then_some(Change::Play(songs[at].id));
            let seek = (play.is_none() || *frame > 0).then_some(Change::Seek(*frame));
            play.into_iter().chain(seek).collect()
        }
        Order::Remove(removed) => {
            let removed = &songs[some(view, removed)?];
            removed.iter().map(|song| Change::Remove(song.id)).collect()
        }
        Order::Move(moved, to) => moves(view, some(view, moved)?, *to)?,
        Order::Swap(first, second) => {
            let (first, second) = (one(view, first)?, one(view, second)?);
            let (first, second) = (first.min(second), first.max(second));
            if first == second {
                return Ok(Vec::new());
            }
            let id = |at: usize| songs.get(at).map(|song| song.id);
            let put = |song: usize, before: usize| Change::Move {
                song: songs[song].id,
                before: id(before),
            };
            // The second one first, since the first one marks its place.
            vec![put(second, first), put(first, second + 1)]
        }
        Order::Add { file, place, .. } => {
            let at = known(view, file)?;
            if songs[at].state != SongState::Played || repeat == Repeat::All {
                let text = "this song is already in the queue and cannot be added twice; use moveid to move it";
                return Err(Ack::new(AckCode::Exists, text));
            }
            // It is heard again from its new place.
            let place = match place.unwrap_or(Place::At(songs.len())) {
                Place::At(to) if to > at => Place::At(to - 1),
                place => place,
            };
            moves(view, at..at + 1, place)?
        }
        Order::Repeat(true) if repeat != Repeat::Off => Vec::new(),
        Order::Repeat(true) => vec![Change::Repeat(Repeat::All)],
        Order::Repeat(false) => vec![Change::Repeat(Repeat::Off)],
        Order::Single(is_single) => match (repeat, is_single) {
            (Repeat::Off, true) => {
                let text = "stopping after one song is not supported; turn on repeat first to repeat this song";
                return Err(Ack::new(AckCode::Argument, text));
            }
            (Repeat::All, true) => vec![Change::Repeat(Repeat::One)],
            (Repeat::One, false) => vec![Change::Repeat(Repeat::All)],
            _ => Vec::new(),
        },
    })
}

/// Where these songs are; they may be none.
pub(super) fn places(view: &View, songs: &Songs) -> Result<Range<usize>, Ack> {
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

/// The same, if there are some.
fn some(view: &View, songs: &Songs) -> Result<Range<usize>, Ack> {
    let range = places(view, songs)?;
    match range.is_empty() {
        true => Err(no_song_at(range.start, view.entries.len())),
        false => Ok(range),
    }
}

fn one(view: &View, song: &Songs) -> Result<usize, Ack> {
    some(view, song).map(|range| range.start)
}

/// Where the song is that is called so.
pub(super) fn known(view: &View, name: &str) -> Result<usize, Ack> {
    let (mut songs, id) = (view.queue().songs.iter(), song_of(name));
    songs.position(|song| Some(song.id) == id).ok_or_else(|| {
        let text = "no such song; add new songs with lanradio add FILE";
        Ack::new(AckCode::NotThere, text)
    })
}

/// Puts songs that stand together somewhere else.
fn moves(view: &View, moved: Range<usize>, to: Place) -> Result<Vec<Change>, Ack> {
    let songs = view.queue().songs.iter().map(|song| song.id);
    let songs: Vec<TrackId> = songs.collect();
    let others = [&songs[..moved.start], &songs[moved.end..]].concat();
    let current = || {
        let playing = view.current().map(|at| songs[at]);
        let current = playing.and_then(|playing| others.iter().position(|song| *song == playing));
        let text = "a relative position needs a playing song that is not itself being moved";
        current.ok_or_else(|| Ack::new(AckCode::NothingPlays, text))
    };
    let to = match to {
        Place::At(to) => to,
        Place::After(songs) => current()? + 1 + songs,
        Place::Before(songs) => current()?.saturating_sub(songs),
    };
    if to > others.len() {
        return Err(no_song_at(to, songs.len()));
    }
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
mod tests {
    use super::super::view::tests::{empty, news, queue, view};
    use super::*;
    use crate::control::news::Queue;

    /// A song by its letter.
    fn song(letter: char) -> TrackId {
        TrackId([letter as u8; 16])
    }

    fn put(letter: char, before: char) -> Change {
        let before = Some(before).filter(|before| *before != '|').map(song);
        Change::Move {
            song: song(letter),
            before,
        }
    }

    fn read(view: &View, line: &str) -> Result<Vec<Change>, Ack> {
        match Command::read(line).1? {
            Command::Order(order) => changes(view, &order),
            other => panic!("{line}: {other:?}"),
        }
    }

    #[test]
    fn orders_are_changes_of_songs() {
        // Of these, a and b were played, and c plays.
        let view = view("abCde");
        let add = |letter: char, place: &str| format!("add {}.opus {place}", song(letter));
        let table: [(&str, Vec<Change>); 23] = [
            ("play 3", vec![Change::Play(song('d'))]),
            ("playid 1", vec![Change::Play(song('a'))]),
            ("seek 2 0", vec![Change::Seek(0)]),
            ("seek 2 10", vec![Change::Seek(500)]),
            (
                "seek 3 10",
                vec![Change::Play(song('d')), Change::Seek(500)],
            ),
            ("seek 3 0", vec![Change::Play(song('d'))]),
            ("delete 4", vec![Change::Remove(song('e'))]),
            (
                "delete 3:",
                vec![Change::Remove(song('d')), Change::Remove(song('e'))],
            ),
            ("move 0 1", vec![put('a', 'c')]),
            ("move 0 4", vec![put('a', '|')]),
            ("move 4 0", vec![put('e', 'a')]),
            ("move 0:2 3", vec![put('a', '|'), put('b', '|')]),
            ("moveid 5 +0", vec![put('e', 'd')]),
            ("moveid 5 -0", vec![put('e', 'c')]),
            ("move 0 +1", vec![put('a', 'e')]),
            ("swap 0 1", vec![put('b', 'a'), put('a', 'c')]),
            ("swapid 5 2", vec![put('e', 'b'), put('b', '|')]),
            ("swap 1 1", vec![]),
            (&add('a', ""), vec![put('a', '|')]),
            (&add('a', "4"), vec![put('a', 'e')]),
            (&add('b', "+0"), vec![put('b', 'd')]),
            ("repeat 1", vec![Change::Repeat(Repeat::All)]),
            ("single 0", vec![]),
        ];
        for (line, expected) in table {
            assert_eq!(read(&view, line), Ok(expected), "{line}");
        }
    }

    #[test]
    fn rooms_are_turned_together_and_switched_one_by_one() {
        let view = view("A");
        let (bar, hall) = (NodeId(3), NodeId(4));
        let mute = |room, is_muted| vec![Wish::Room(room, VolumeChange::Mute(is_muted))];
        let table = [
            ("setvol 40", vec![Wish::AllRooms(VolumeChange::To(40))]),
            ("volume +5", vec![Wish::AllRooms(VolumeChange::By(5))]),
            ("disableoutput 0", mute(bar, true)),
            ("toggleoutput 1", mute(hall, true)),
            ("enableoutput 1", mute(hall, false)),
            ("status", vec![]),
        ];
        for (line, expected) in table {
            let wishes = wishes(&view, &Command::read(line).1.unwrap());
            assert_eq!(wishes, Ok(expected), "{line}");
        }
        for (view, line) in [(&view, "enableoutput 2"), (&empty(), "setvol 10")] {
            assert!(
                wishes(view, &Command::read(line).1.unwrap()).is_err(),
                "{line}"
            );
        }
    }

    #[test]
    fn what_the_station_cannot_do_is_refused() {
        let view = view("abCde");
        let add = |letter: char| format!("addid {}.opus", song(letter));
        for (line, code) in [
            ("play 5", AckCode::Argument),
            ("delete 5:", AckCode::Argument),
            ("delete 9", AckCode::Argument),
            ("playid 6", AckCode::NotThere),
            ("move 1 5", AckCode::Argument),
            ("move 2 +1", AckCode::NothingPlays),
            ("single 1", AckCode::Argument),
            (&add('c'), AckCode::Exists),
            (&add('d'), AckCode::Exists),
            (&add('x'), AckCode::NotThere),
            ("add http://192.0.2.1/a.mp3", AckCode::NotThere),
            ("add /etc/passwd", AckCode::NotThere),
        ] {
            assert_eq!(
                read(&view, line).map_err(|ack| ack.code),
                Err(code),
                "{line}"
            );
        }
    }

    #[test]
    fn repeat_and_single_are_three_ways_to_play() {
        let mut view = view("abCde");
        for (repeat, line, expected) in [
            (Repeat::All, "single 1", Some(Repeat::One)),
            (Repeat::All, "repeat 1", None),
            (Repeat::All, "repeat 0", Some(Repeat::Off)),
            (Repeat::One, "single 0", Some(Repeat::All)),
            (Repeat::One, "repeat 1", None),
            (Repeat::One, "repeat 0", Some(Repeat::Off)),
        ] {
            let queue = Queue {
                repeat,
                ..queue("abCde")
            };
            view.update(news(queue, vec![]));
            let expected = expected.map(Change::Repeat).into_iter().collect();
            assert_eq!(read(&view, line), Ok(expected), "{repeat:?} {line}");
        }
    }
}
