//! Tests of the translation of MPD commands.

use super::super::view::tests::{empty, news, queue, view};
use super::*;
use crate::features::station::news::Queue;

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
        Command::Order(order) => changes(view, &order, view.queue().at),
        other => panic!("{line}: {other:?}"),
    }
}

#[test]
fn queue_commands_become_changes_by_song_id() {
    // Of these, a and b were played, and c plays.
    let view = view("abCde");
    let table: [(&str, Vec<Change>); 21] = [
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
        ("play", vec![Change::Resume]),
        ("repeat 1", vec![Change::Repeat(Repeat::All)]),
        ("single 0", vec![]),
    ];
    for (line, expected) in table {
        assert_eq!(read(&view, line), Ok(expected), "{line}");
    }
}

#[test]
fn a_played_song_that_is_not_in_the_library_is_added_by_moving_it() {
    let view = view("abCde");
    let replay = |letter, place| replay(&view, song(letter), place).map_err(|ack| ack.code);
    assert_eq!(replay('a', None), Ok(put('a', '|')));
    assert_eq!(replay('a', Some(Place::At(4))), Ok(put('a', 'e')));
    assert_eq!(replay('b', Some(Place::After(0))), Ok(put('b', 'd')));
    assert_eq!(replay('c', None), Err(AckCode::Exists));
    assert_eq!(replay('d', None), Err(AckCode::Exists));
}

#[test]
fn after_clear_positions_count_from_the_first_added_song() {
    let mut view = view("aB");
    let done = |view: &View, line| {
        actions(view, &Command::read(line).1.unwrap(), view.queue().at).unwrap()
    };
    view.hide_all();
    view.show(news(queue("aB"), vec![]));
    assert_eq!(done(&view, "play"), []);
    view.show(news(queue("aBcd"), vec![]));
    let play = Action::Queue(Change::Play(song('c')));
    for line in ["play", "play 0", "playid 3", "pause 0"] {
        assert_eq!(done(&view, line), std::slice::from_ref(&play), "{line}");
    }
    assert_eq!(done(&view, "move 1 0"), [Action::Queue(put('d', 'c'))]);
    // The hidden songs must not come back with the next lap.
    let discarded = [song('a'), song('b')].map(Action::Discard);
    assert_eq!(done(&view, "repeat 1")[1..], discarded);
    view.show(news(
        Queue {
            repeat: Repeat::All,
            ..queue("aBcd")
        },
        vec![],
    ));
    assert_eq!(done(&view, "play"), [&[play][..], &discarded].concat());
}

#[test]
fn play_restarts_the_current_song_unless_it_has_just_begun() {
    let mut view = view("Ab");
    assert_eq!(read(&view, "play 0"), Ok(vec![Change::Play(song('a'))]));
    view.show(news(
        Queue {
            position_ms: Some(500),
            ..queue("Ab")
        },
        vec![],
    ));
    assert_eq!(read(&view, "play 0"), Ok(vec![Change::Resume]));
    assert_eq!(read(&view, "play 1"), Ok(vec![Change::Play(song('b'))]));
}

#[test]
fn volume_applies_to_all_rooms_and_outputs_mute_single_rooms() {
    let view = view("A");
    let (bar, hall) = (NodeId(3), NodeId(4));
    let mute = |room, is_muted| vec![Action::Room(room, VolumeChange::Mute(is_muted))];
    let table = [
        ("setvol 40", vec![Action::AllRooms(VolumeChange::To(40))]),
        ("volume +5", vec![Action::AllRooms(VolumeChange::By(5))]),
        ("disableoutput 0", mute(bar, true)),
        ("toggleoutput 1", mute(hall, true)),
        ("enableoutput 1", mute(hall, false)),
        ("status", vec![]),
    ];
    for (line, expected) in table {
        let actions = actions(&view, &Command::read(line).1.unwrap(), view.queue().at);
        assert_eq!(actions, Ok(expected), "{line}");
    }
    for (view, line) in [(&view, "enableoutput 2"), (&empty(), "setvol 10")] {
        assert!(
            actions(view, &Command::read(line).1.unwrap(), view.queue().at).is_err(),
            "{line}"
        );
    }
}

#[test]
fn impossible_commands_are_refused() {
    let view = view("abCde");
    for (line, code) in [
        ("play 5", AckCode::Argument),
        ("delete 5:", AckCode::Argument),
        ("delete 9", AckCode::Argument),
        ("playid 6", AckCode::NotThere),
        ("move 1 5", AckCode::Argument),
        ("move 2 +1", AckCode::NothingPlays),
        ("single 1", AckCode::Argument),
    ] {
        assert_eq!(
            read(&view, line).map_err(|ack| ack.code),
            Err(code),
            "{line}"
        );
    }
}

#[test]
fn repeat_and_single_map_to_three_repeat_modes() {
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
        view.show(news(queue, vec![]));
        let expected = expected.map(Change::Repeat).into_iter().collect();
        assert_eq!(read(&view, line), Ok(expected), "{repeat:?} {line}");
    }
}

#[test]
fn single_oneshot_is_refused_instead_of_repeating_a_song_for_ever() {
    let mut view = empty();
    let looped = Queue {
        repeat: Repeat::All,
        ..queue("Ab")
    };
    view.show(news(looped, vec![]));
    let refusal = read(&view, "single oneshot").unwrap_err();
    assert_eq!(refusal.code, AckCode::Argument);
}

#[test]
fn random_shuffles_only_when_it_is_turned_on() {
    let mut view = view("Abc");
    assert_eq!(read(&view, "random 1"), Ok(vec![Change::Shuffle]));
    view.keep_mode(&Order::Random(true));
    for line in ["random 1", "random 0"] {
        assert_eq!(read(&view, line), Ok(vec![]), "{line}");
    }
}

#[test]
fn random_leaves_a_waiting_wish_its_turn() {
    let mut songs = Vec::from_iter(queue("Abc").songs.iter().cloned());
    songs[1].wish = true;
    let wished = Queue {
        songs: songs.into(),
        ..queue("Abc")
    };
    let mut view = empty();
    view.show(news(wished, vec![]));
    assert_eq!(read(&view, "random 1"), Ok(vec![]));
}

#[test]
fn modes_after_a_clear_wait_for_the_songs_that_are_added() {
    let mut view = view("aB");
    view.hide_all();
    view.show(news(queue("aB"), vec![]));
    for order in [
        Order::Single(true),
        Order::Repeat(true),
        Order::Random(true),
    ] {
        assert_eq!(changes(&view, &order, view.queue().at), Ok(vec![]));
        view.keep_mode(&order);
    }
    let modes = view.modes();
    assert!(modes.single && modes.repeat && modes.random);
    view.show(news(queue("aBcd"), vec![]));
    let repeat = Action::Queue(Change::Repeat(Repeat::One));
    assert_eq!(after_adding(&view, modes), [repeat]);
    let looped = Queue {
        repeat: Repeat::One,
        ..queue("aBcd")
    };
    view.show(news(looped, vec![]));
    let play = actions(&view, &Command::Order(Order::Start), view.queue().at);
    assert_eq!(play.unwrap().last(), Some(&Action::Queue(Change::Shuffle)));
}

#[test]
fn repeat_outlasts_a_station_unless_somebody_turns_it_off() {
    for (next, is_kept) in [("", true), ("Ab", false)] {
        let mut view = empty();
        view.keep_mode(&Order::Repeat(true));
        let looped = Queue {
            repeat: Repeat::All,
            ..queue("Ab")
        };
        for queue in [looped, queue(next), queue("")] {
            view.show(news(queue, vec![]));
        }
        assert_eq!(view.modes().repeat, is_kept);
    }
}
