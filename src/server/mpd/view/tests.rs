//! Tests of the view, and the queues that the other tests use.

use std::time::Duration;

use super::super::database::tests::catalog;
use super::*;
use crate::features::station::news::Rooms;
use crate::reporting::monitor::status::Role;
use lanradio_core::station::queue::SourceId;
use lanradio_wire::command::Repeat;

impl View {
    /// Updates the view with `news` and the test catalog.
    pub(in crate::server::mpd) fn show(&mut self, news: News) {
        self.update(news, &catalog(), 0);
    }
}

/// A queue with one song for each letter. The song in upper case has been playing for 41 s.
///
/// The song x is a stream, and z is the library's "Zed".
pub(in crate::server::mpd) fn queue(letters: &str) -> Queue {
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
        source: letter.eq_ignore_ascii_case(&'z').then_some(SourceId(3)),
        wish: false,
        guest_upload: false,
        library_id: None,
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

pub(in crate::server::mpd) fn room(name: &str, percent: Option<u16>) -> Room {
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

pub(in crate::server::mpd) fn news(queue: Queue, rooms: Vec<Room>) -> News {
    News {
        site: Arc::default(),
        queue: Arc::new(queue),
        rooms: Arc::new(Rooms { rooms }),
    }
}

pub(in crate::server::mpd) fn empty() -> View {
    View::new()
}

pub(in crate::server::mpd) fn view(letters: &str) -> View {
    let mut view = empty();
    let rooms = vec![
        room("sender", None),
        room("bar", Some(80)),
        room("hall", Some(40)),
    ];
    view.show(news(queue(letters), rooms));
    view
}

fn ids(view: &View) -> Vec<u32> {
    view.entries.iter().map(|entry| entry.id).collect()
}

#[test]
fn song_keeps_its_id_when_it_moves() {
    let mut view = view("Abc");
    assert_eq!((ids(&view), view.version), (vec![1, 2, 3], 1));
    for (letters, expected, version) in [
        ("aBc", vec![1, 2, 3], 1),
        ("aBdc", vec![1, 2, 4, 3], 2),
        ("", vec![], 3),
        ("cdBa", vec![3, 4, 2, 1], 4),
    ] {
        view.show(news(queue(letters), vec![]));
        assert_eq!((ids(&view), view.version), (expected, version), "{letters}");
    }
    view.show(news(queue("cbda"), vec![]));
    let since: Vec<u32> = view.entries.iter().map(|entry| entry.since).collect();
    assert_eq!(since, [4, 5, 5, 4]);
}

#[test]
fn cleared_songs_are_hidden_until_they_get_another_turn() {
    let mut view = view("aB");
    view.hide_all();
    for (letters, expected, current) in [
        ("aB", vec![], None),
        ("", vec![], None),
        ("aBc", vec![3], None),
        ("abC", vec![3], Some(0)),
        ("aBc", vec![3], None), // its last frames are still being sent
        ("abC", vec![3], Some(0)),
    ] {
        view.show(news(queue(letters), vec![]));
        assert_eq!(
            (ids(&view), view.current()),
            (expected, current),
            "{letters}"
        );
    }
    let from_start = |letters| Queue {
        position_ms: Some(0),
        ..queue(letters)
    };
    view.show(news(from_start("aBc"), vec![]));
    assert_eq!(
        (ids(&view), view.current()),
        (vec![2, 3], Some(0)),
        "a user has gone back"
    );
    view.show(news(queue("aBc"), vec![]));
    view.hide_all();
    view.show(news(from_start("aB"), vec![]));
    assert_eq!(ids(&view), [2], "a loop has begun the song again");
}

#[test]
fn an_entry_changes_when_the_library_finds_its_song() {
    let mut view = empty();
    let news = news(queue("aZ"), vec![]);
    view.update(news.clone(), &Catalog::default(), 1);
    view.update(news, &catalog(), 2);
    let entries: Vec<_> = view
        .entries
        .iter()
        .map(|entry| (entry.song, entry.since))
        .collect();
    assert_eq!(entries, [(None, 1), (Some(SongId(3)), 2)]);
}

#[test]
fn output_ids_are_row_numbers_as_rooms_come_and_go() {
    let mut view = empty();
    let mut outputs = |names: &[&str]| {
        let rooms = names.iter().map(|name| room(name, Some(50)));
        view.show(news(queue("A"), rooms.collect()));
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
fn ids_of_songs_that_left_long_ago_are_forgotten() {
    let mut numbers = Numbers::starting_at(i32::MAX as u32);
    assert_eq!(numbers.of([7, 8].into_iter()), [i32::MAX as u32, 0]);
    numbers.of(0..MAX_REMEMBERED + 1);
    numbers.of(0..10);
    assert_eq!(numbers.known.len(), 10);
}

#[test]
fn each_change_is_reported_for_its_subsystems() {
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
    let mut songs = queue("Ab").songs.to_vec();
    songs[0].title = "the radio's next song".into();
    let retitled = Queue {
        songs: songs.into(),
        ..queue("Ab")
    };
    let mut muted = rooms();
    muted[1].muted = Some(true);
    use Subsystem::{Mixer, Options, Output, Player, Playlist};
    let table: [(&str, News, &[Subsystem]); 11] = [
        ("time", news(later(at(43_000), 2_000), rooms()), &[]),
        ("sought", news(later(at(90_000), 2_500), rooms()), &[Player]),
        ("back", news(queue("Ab"), rooms()), &[Player]),
        ("paused", news(paused, rooms()), &[Player]),
        ("resumed", news(queue("Ab"), rooms()), &[Player]),
        ("new title", news(retitled, rooms()), &[Player, Playlist]),
        ("old title", news(queue("Ab"), rooms()), &[Player, Playlist]),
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
        view.show(news);
        let now = view.changes();
        let changed = Subsystem::ALL.into_iter();
        let changed =
            changed.filter(|subsystem| before[*subsystem as usize] != now[*subsystem as usize]);
        assert_eq!(changed.collect::<Vec<_>>(), expected, "{what}");
    }
}
