//! The station as MPD clients see it: song ids, outputs and change counters.
//!
//! The station identifies songs by track id. MPD clients need numbers below 2³¹, which each node assigns on its own. A song keeps its
//! number for as long as the program runs, across connections.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::control::mpd::protocol::Subsystem;
use crate::control::news::{News, Queue, Room};
use crate::control::songs::{Song, SongState};
use lanradio_core::station::queue::MAX_ENTRIES;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, TrackId};

/// The news, with the numbers that clients need.
#[derive(Debug)]
pub(super) struct View {
    news: News,
    /// One for each song of the queue.
    pub(super) entries: Vec<Entry>,
    /// Rises with every change of the queue.
    pub(super) version: u32,
    songs: Numbers<TrackId>,
    /// The audible rooms in order of arrival, so that a new room does not renumber the others.
    outputs: Vec<NodeId>,
    changes: Changes,
    /// When the program began, and when the queue was changed.
    started: Instant,
    changed: Instant,
    /// When it began, in seconds since 1970.
    started_s: u64,
}

/// How clients know a song of the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) id: u32,
    /// The version in which it came to its position, or was changed there.
    pub(super) since: u32,
}

/// How often each subsystem has changed.
pub(super) type Changes = [u32; Subsystem::ALL.len()];

impl View {
    pub(super) fn new(started: Instant, started_s: u64) -> View {
        let (queue, rooms) = Default::default();
        View {
            news: News {
                queue,
                rooms,
                site: Arc::default(),
            },
            entries: Vec::new(),
            version: 0,
            // As MPD counts.
            songs: Numbers::from(1),
            outputs: Vec::new(),
            changes: Changes::default(),
            started,
            changed: started,
            started_s,
        }
    }

    /// For how many seconds the program has been running.
    pub(super) fn uptime_s(&self, now: Instant) -> u64 {
        now.since(self.started).as_secs()
    }

    /// When the queue was changed, in seconds since 1970.
    pub(super) fn changed_s(&self) -> u64 {
        self.started_s + self.uptime_s(self.changed)
    }

    /// How the songs are played.
    pub(super) fn queue(&self) -> &Queue {
        &self.news.queue
    }

    /// Where the song is that plays, or with which a pause ends.
    pub(super) fn current(&self) -> Option<usize> {
        let mut states = self.queue().songs.states().iter();
        states.position(|state| *state == SongState::Playing)
    }

    /// The audible rooms and their output ids. An id is the row number, as in MPD: ncmpcpp sends the row instead of the listed id.
    pub(super) fn outputs(&self) -> impl Iterator<Item = (u32, &Room)> + Clone {
        let room = |id: &NodeId| heard(&self.news).find(|room| room.id == *id);
        (0..).zip(self.outputs.iter().filter_map(room))
    }

    /// How loud it is in per cent; none where nothing is heard. All rooms are turned by the loudest one.
    pub(super) fn volume(&self) -> Option<u16> {
        let percents = self.outputs().filter_map(|(_, room)| room.volume_percent);
        percents.max().map(|percent| percent.min(100))
    }

    /// For a client to compare with what it knows.
    pub(super) fn changes(&self) -> Changes {
        self.changes
    }

    /// Something has changed.
    pub(super) fn update(&mut self, news: News) {
        let is_same_queue = Arc::ptr_eq(&news.queue, &self.news.queue);
        if is_same_queue && Arc::ptr_eq(&news.rooms, &self.news.rooms) {
            return; // another connection has read them
        }
        let (volume, outputs) = (self.volume(), self.switches());
        let has_other_songs = self.enter(&news.queue.songs);
        self.outputs
            .retain(|id| heard(&news).any(|room| room.id == *id));
        for room in heard(&news) {
            if !self.outputs.contains(&room.id) {
                self.outputs.push(room.id);
            }
        }
        if has_other_songs {
            self.changed = news.queue.at;
        }
        let before = std::mem::replace(&mut self.news, news);
        let (before, queue) = (&*before.queue, self.queue());
        let changed = [
            (Subsystem::Player, !plays_on(before, queue)),
            (Subsystem::Playlist, has_other_songs),
            (Subsystem::Mixer, volume != self.volume()),
            (Subsystem::Options, before.repeat != queue.repeat),
            (Subsystem::Output, outputs != self.switches()),
        ];
        for (subsystem, has_changed) in changed {
            self.changes[subsystem as usize] += u32::from(has_changed);
        }
    }

    /// Gives numbers to the songs of a new queue. Whether it reads otherwise than the one before.
    fn enter(&mut self, songs: &[Song]) -> bool {
        let since = self.version + 1;
        let ids = self.songs.of(songs.iter().map(|song| song.id));
        let mut before = self.news.queue.songs.iter().zip(&self.entries);
        let enter = |(song, id)| match before.next() {
            Some((known, entry)) if reads_like(known, song) => *entry,
            _ => Entry { id, since },
        };
        let entries: Vec<Entry> = songs.iter().zip(ids).map(enter).collect();
        let has_changed =
            entries.len() != self.entries.len() || entries.iter().any(|entry| entry.since == since);
        self.version += u32::from(has_changed);
        self.entries = entries;
        has_changed
    }

    fn switches(&self) -> Vec<(u32, String, Option<bool>)> {
        let outputs = self.outputs();
        let about = |(number, room): (u32, &Room)| (number, room.name.clone(), room.muted);
        outputs.map(about).collect()
    }
}

/// The rooms in which something is heard.
fn heard(news: &News) -> impl Iterator<Item = &Room> + Clone {
    let rooms = news.rooms.rooms.iter();
    rooms.filter(|room| room.volume_percent.is_some())
}

/// Whether clients are told the same of both songs.
fn reads_like(song: &Song, other: &Song) -> bool {
    (song.id, &song.title, &song.artist) == (other.id, &other.title, &other.artist)
        && (&song.album, &song.cover, song.duration_ms)
            == (&other.album, &other.cover, other.duration_ms)
}

/// A position that is so far from where it was to be was sought by somebody.
const SOUGHT_MS: u64 = 250;

/// Whether nothing has happened but that time has passed.
fn plays_on(before: &Queue, now: &Queue) -> bool {
    let song = |queue: &Queue| {
        let mut songs = queue.songs.iter();
        let playing = songs.find(|song| song.state == SongState::Playing);
        playing.map(|song| (song.id, song.duration_ms))
    };
    let is_there = match (before.position_ms_at(now.at), now.position_ms) {
        (Some(expected), Some(position)) => expected.abs_diff(position) < SOUGHT_MS,
        (expected, position) => expected == position,
    };
    is_there && before.paused == now.paused && song(before) == song(now)
}

/// Numbers that were given.
#[derive(Debug)]
struct Numbers<K> {
    known: BTreeMap<K, u32>,
    next: u32,
}

/// So many are remembered at least: all songs of the longest queue, and as many that are not in it any more.
const REMEMBERED: usize = 2 * MAX_ENTRIES;

impl<K: Ord + Copy> Numbers<K> {
    fn from(first: u32) -> Numbers<K> {
        let known = BTreeMap::new();
        Numbers { known, next: first }
    }

    /// The numbers of these, which are all that there are now.
    fn of(&mut self, keys: impl Iterator<Item = K>) -> Vec<u32> {
        let keys: Vec<K> = keys.collect();
        if self.known.len() > REMEMBERED {
            let present: BTreeSet<K> = keys.iter().copied().collect();
            self.known.retain(|key, _| present.contains(key));
        }
        let number = |key: &K| {
            *self.known.entry(*key).or_insert_with(|| {
                let next = (self.next + 1) & i32::MAX as u32;
                std::mem::replace(&mut self.next, next)
            })
        };
        keys.iter().map(number).collect()
    }
}

#[cfg(test)]
pub(super) mod tests {
    use std::time::Duration;

    use super::*;
    use crate::control::news::Rooms;
    use crate::monitor::status::Role;
    use lanradio_wire::command::Repeat;

    /// A queue of songs with these letters, of which the one in capitals plays, and has done so for 41 s.
    pub(in crate::control::mpd) fn queue(letters: &str) -> Queue {
        let playing = letters.find(|letter: char| letter.is_ascii_uppercase());
        let song = |(at, letter): (usize, char)| Song {
            id: TrackId([letter.to_ascii_lowercase() as u8; 16]),
            title: letter.to_ascii_lowercase().into(),
            artist: if letter.eq_ignore_ascii_case(&'b') {
                "Miles".into()
            } else {
                String::new()
            },
            album: None,
            cover: None,
            unavailable: None,
            duration_ms: (!letter.eq_ignore_ascii_case(&'x')).then_some(203_402),
            state: match playing {
                Some(playing) if at < playing => SongState::Played,
                Some(playing) if at == playing => SongState::Playing,
                _ => SongState::Waiting,
            },
        };
        let songs: Vec<Song> = letters.char_indices().map(song).collect();
        Queue {
            songs: songs.into(),
            position_ms: playing.map(|_| 41_000),
            ..Queue::default()
        }
    }

    pub(in crate::control::mpd) fn room(name: &str, percent: Option<u16>) -> Room {
        Room {
            id: NodeId(name.len() as u64),
            name: name.into(),
            page: None,
            is_here: false,
            role: Role::Listener,
            listens: true,
            volume_percent: percent,
            muted: percent.map(|_| false),
            suffers: false,
            delivery: None,
        }
    }

    pub(in crate::control::mpd) fn news(queue: Queue, rooms: Vec<Room>) -> News {
        News {
            site: Arc::default(),
            queue: Arc::new(queue),
            rooms: Arc::new(Rooms { rooms }),
        }
    }

    pub(in crate::control::mpd) fn empty() -> View {
        View::new(Instant::default(), 1_800_000_000)
    }

    pub(in crate::control::mpd) fn view(letters: &str) -> View {
        let mut view = empty();
        let rooms = vec![
            room("sender", None),
            room("bar", Some(80)),
            room("hall", Some(40)),
        ];
        view.update(news(queue(letters), rooms));
        view
    }

    fn ids(view: &View) -> Vec<u32> {
        view.entries.iter().map(|entry| entry.id).collect()
    }

    #[test]
    fn a_song_keeps_its_number_wherever_it_is() {
        let mut view = view("Abc");
        assert_eq!((ids(&view), view.version), (vec![1, 2, 3], 1));
        for (letters, expected, version) in [
            ("aBc", vec![1, 2, 3], 1),
            ("aBdc", vec![1, 2, 4, 3], 2),
            ("", vec![], 3),
            ("cdBa", vec![3, 4, 2, 1], 4),
        ] {
            view.update(news(queue(letters), vec![]));
            assert_eq!((ids(&view), view.version), (expected, version), "{letters}");
        }
        view.update(news(queue("cbda"), vec![]));
        let since: Vec<u32> = view.entries.iter().map(|entry| entry.since).collect();
        assert_eq!(since, [4, 5, 5, 4]);
    }

    #[test]
    fn output_ids_are_row_numbers_as_rooms_come_and_go() {
        let mut view = empty();
        let mut outputs = |names: &[&str]| {
            let rooms = names.iter().map(|name| room(name, Some(50)));
            view.update(news(queue("A"), rooms.collect()));
            let rows = view
                .outputs()
                .map(|(id, room)| format!("{id} {}", room.name));
            rows.collect::<Vec<_>>()
        };
        assert_eq!(outputs(&["bar", "hall"]), ["0 bar", "1 hall"]);
        assert_eq!(outputs(&["hall"]), ["0 hall"]);
        assert_eq!(outputs(&["attic", "hall"]), ["0 hall", "1 attic"]);
    }

    #[test]
    fn numbers_of_what_left_long_ago_are_forgotten() {
        let mut numbers = Numbers::from(i32::MAX as u32);
        assert_eq!(numbers.of([7, 8].into_iter()), [i32::MAX as u32, 0]);
        numbers.of(0..REMEMBERED + 1);
        numbers.of(0..10);
        assert_eq!(numbers.known.len(), 10);
    }

    #[test]
    fn what_has_changed_is_told_apart() {
        let mut view = view("Ab");
        let rooms = || vec![room("bar", Some(80)), room("hall", Some(40))];
        let later = |queue: Queue, ms: u64| Queue {
            at: queue.at + Duration::from_millis(ms),
            ..queue
        };
        let at = |position_ms: u64| Queue {
            position_ms: Some(position_ms),
            ..queue("Ab")
        };
        let paused = Queue {
            paused: true,
            ..queue("Ab")
        };
        let repeated = Queue {
            repeat: Repeat::All,
            ..queue("Ab")
        };
        let mut muted = rooms();
        muted[1].muted = Some(true);
        use Subsystem::{Mixer, Options, Output, Player, Playlist};
        let table: [(&str, News, &[Subsystem]); 9] = [
            ("time", news(later(at(43_000), 2_000), rooms()), &[]),
            ("sought", news(later(at(90_000), 2_500), rooms()), &[Player]),
            ("back", news(queue("Ab"), rooms()), &[Player]),
            ("paused", news(paused, rooms()), &[Player]),
            ("resumed", news(queue("Ab"), rooms()), &[Player]),
            ("more", news(queue("Abc"), rooms()), &[Playlist]),
            ("repeated", news(repeated, rooms()), &[Playlist, Options]),
            ("next", news(queue("aB"), muted), &[Player, Options, Output]),
            (
                "quiet",
                news(queue("aB"), vec![room("bar", Some(10))]),
                &[Mixer, Output],
            ),
        ];
        for (what, news, expected) in table {
            let before = view.changes();
            view.update(news);
            let now = view.changes();
            let changed = Subsystem::ALL.into_iter();
            let changed =
                changed.filter(|subsystem| before[*subsystem as usize] != now[*subsystem as usize]);
            assert_eq!(changed.collect::<Vec<_>>(), expected, "{what}");
        }
    }
}
