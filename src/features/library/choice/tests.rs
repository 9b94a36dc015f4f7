//! Tests of what a choice or a name stands for.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::*;
use lanradio_catalog::{FolderIndexBuilder, FolderIndexId, PlaylistRecord, Record};
use lanradio_core::site;

/// The path, title, artist, album, genre and date of the songs with the ids 1, 2, 3 and so on. The last is unavailable.
const SONGS: [&str; 5] = [
    "Vee/1.flac|Green Door|Vee|Green Door|Jazz|1959",
    "Vee/2.flac|Hallo|Vee|Green Door|Jazz|1961",
    "Sim/1.flac|Boats|Sim & Garf|Paper|Folk|1966",
    "Sim/2.flac|Bridge|Sim & Garf|Paper|Folk|1970",
    "Away/1.flac|Hello||||",
];

/// A catalog of [`SONGS`], with the playlist files `Sim/Mix.m3u`, whose second entry is missing, and `Gone.m3u`, which has no other.
pub(crate) fn catalog() -> Catalog {
    let mut builders = [1, 2].map(|id| FolderIndexBuilder::new(FolderIndexId(id)));
    for (id, song) in (1..).zip(SONGS) {
        let field = |index| song.split('|').nth(index).unwrap().to_owned();
        let record = Record {
            id: SongId(id),
            path: field(0),
            title: field(1),
            artist: field(2),
            album: field(3),
            genre: field(4),
            date: field(5),
            ..Record::default()
        };
        builders[usize::from(id == 5)].push(&record).unwrap();
    }
    for (path, entries) in [
        ("Sim/Mix.m3u", "2.flac|lost.flac|../Vee/1.flac"),
        ("Gone.m3u", "x"),
    ] {
        let playlist = PlaylistRecord {
            path: path.into(),
            stamp: 1,
            entries: entries.split('|').map(String::from).collect(),
        };
        builders[0].push_playlist(&playlist).unwrap();
    }
    let indexes = builders.iter().map(|builder| Arc::new(builder.build()));
    Catalog::new(indexes.zip([true, false]).collect(), &BTreeSet::new())
}

/// A saved playlist that has the name of a file.
fn saved_mix() -> Saved {
    let playlist = site::Playlist {
        id: "id-1".into(),
        name: "mix".into(),
        songs: vec![2],
        entries: vec![1],
        revision: 1,
    };
    Saved {
        playlists: vec![playlist],
        ..Saved::default()
    }
}

/// The ids of the chosen songs, with 0 for one that is not in the library.
fn songs(choice: &Choice, saved: &Saved) -> Option<Vec<u64>> {
    let catalog = catalog();
    let songs = choice.songs(&catalog, saved).ok()?.into_iter();
    Some(
        songs
            .map(|id| catalog.song(id).map_or(0, |_| id.0))
            .collect(),
    )
}

#[test]
fn words_find_a_song_or_else_a_group_of_that_name() {
    for (words, expected) in [
        ("green door", &[1][..]),
        ("paper by sim and garf", &[3, 4]),
        ("sim and garf", &[3, 4]),
        ("JAZZ", &[1, 2]),
        ("60s", &[2, 3]),
        ("1959-1961", &[1, 2]),
        ("brigde", &[4]),
        ("hello", &[5]),
    ] {
        let found = songs(&Choice::Find(words.into()), &Saved::default());
        assert_eq!(found.as_deref(), Some(expected), "{words}");
    }
}

#[test]
fn name_of_a_kind_is_never_searched_for() {
    let (catalog, saved) = (catalog(), Saved::default());
    for (kind, name, expected) in [
        (Kind::Album, "green door", &[1, 2][..]),
        (Kind::Folder, "sim", &[3, 4]),
        (Kind::Artist, "VEE", &[1, 2]),
        (Kind::Genre, "folk", &[3, 4]),
        (Kind::Year, "1970", &[4]),
        (Kind::Playlist, "mix", &[4, 0, 1]),
    ] {
        let [choice] = &Choice::named(kind, name, &catalog, &saved)[..] else {
            panic!("{name}")
        };
        assert_eq!(songs(choice, &saved).as_deref(), Some(expected), "{name}");
        for other in [&name[1..], "Boats", "1980"] {
            assert_eq!(Choice::named(kind, other, &catalog, &saved), []);
        }
    }
}

#[test]
fn saved_playlist_keeps_its_name_and_the_file_is_called_by_its_path() {
    let (catalog, saved) = (catalog(), saved_mix());
    let names = Playlist::all(&catalog, &saved).map(|playlist| playlist.name(&saved));
    assert_eq!(Vec::from_iter(names), ["mix", "Gone", "Sim/Mix.m3u"]);
    let of = |name: &str| songs(&Choice::Playlist(name.into()), &saved);
    assert_eq!(
        ["Mix", "Sim/Mix.m3u", "Gone"].map(of),
        [Some(vec![2]), Some(vec![4, 0, 1]), None]
    );
    let is_editable = |name| Playlist::check_editable(name, &catalog, &saved).is_ok();
    assert_eq!(
        ["Mix", "New", "Gone", "Sim/Mix.m3u"].map(is_editable),
        [true, true, false, false]
    );
}
