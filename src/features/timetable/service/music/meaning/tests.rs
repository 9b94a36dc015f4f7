//! Tests of what a rule's music stands for. The catalog has the album "Green Door" with a title track, in the folder `Vee`.

use super::*;
use crate::features::library::choice::tests::catalog;
use lanradio_core::site::Playlist;
use lanradio_timetable::Action;

/// A site with the saved playlist "Folk", which has the name of a genre.
fn saved() -> Saved {
    let playlist = Playlist {
        id: "id-1".into(),
        name: "Folk".into(),
        songs: vec![2],
        entries: vec![1],
        revision: 1,
    };
    Saved {
        playlists: vec![playlist],
        ..Saved::default()
    }
}

/// Resolves music as it is typed, and reads something off the result.
fn resolve<T>(typed: &str, read: impl Fn(&Meaning<'_>) -> T) -> Result<T, RequestError> {
    let action = Action::Play {
        music: typed.into(),
        shuffle: false,
    };
    let rule = Rule::new("08:00".parse().unwrap(), action).with_typed_kind();
    let (name, catalog, saved) = (Name::of(&rule).unwrap(), catalog(), saved());
    Meaning::of(&name, &catalog, &saved).map(|meaning| read(&meaning))
}

#[test]
fn name_stands_for_the_given_kind_or_else_the_likeliest() {
    for (typed, kind, songs) in [
        ("green door", MusicKind::Album, 2),
        ("song:green door", MusicKind::Song, 1),
        ("Paper by Sim & Garf", MusicKind::Album, 2),
        ("Vee", MusicKind::Folder, 2),
        ("artist:Vee", MusicKind::Artist, 2),
        ("/", MusicKind::Folder, 5),
        ("folk", MusicKind::Playlist, 1),
        ("genre:folk", MusicKind::Genre, 2),
        ("Mix", MusicKind::Playlist, 3),
        ("Jazz", MusicKind::Genre, 2),
        ("1960s", MusicKind::Year, 2),
        ("year:1959-1966", MusicKind::Year, 3),
        ("Boats", MusicKind::Song, 1),
    ] {
        let found = resolve(typed, |meaning| (meaning.kind, meaning.songs.len()));
        assert_eq!(found, Ok((Some(kind), songs)), "{typed}");
    }
}

#[test]
fn name_with_a_kind_never_stands_for_anything_else() {
    for typed in [
        "folder:Jazz",
        "folder:Boats",
        "album:Vee",
        "artist:Paper",
        "genre:Green Door",
        "playlist:Vee",
        "radio:Folk",
        "year:1980",
        "song:Boat",
    ] {
        let error = resolve(typed, |_| ()).unwrap_err().to_string();
        assert!(error.contains(typed.split_once(':').unwrap().1), "{error}");
    }
}

#[test]
fn single_song_is_doubted_unless_it_was_asked_for_and_is_no_stand_in_for_a_folder() {
    let doubted = |typed| {
        resolve(typed, |meaning| {
            meaning.single_song().map(|song| song.id().0)
        })
        .ok()
    };
    assert_eq!(["Boats", "boat garf"].map(doubted), [Some(Some(3)); 2]);
    assert_eq!(["song:Boats", "Away", "Folk"].map(doubted), [Some(None); 3]);
    // The first is only in a path, and the second is nearly a title.
    assert_eq!(["Awa", "brigde"].map(doubted), [None; 2]);
}

#[test]
fn author_is_warned_only_if_the_name_could_mean_other_music() {
    let warning = |typed| resolve(typed, |meaning| meaning.warning()).unwrap();
    assert!(warning("Folk").unwrap().contains("\"genre:Folk\""));
    assert!(warning("Boats").unwrap().contains("only one song"));
    for typed in ["playlist:Folk", "song:Boats", "Vee", "Green Door"] {
        assert_eq!(warning(typed), None, "{typed}");
    }
}
