//! Tests of folder indexes as bytes, and of the builder's limits.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::builder::FolderIndexBuilder;
use super::limits::{MAX_DEPTH, MAX_PLAYLIST_ENTRIES, MAX_VALUES};
use super::*;
use crate::catalog::Catalog;

fn record(number: u64) -> Record {
    Record {
        id: SongId(number << 50 | number),
        source: 0xabcdef << 40 | number,
        path: format!("Édith/{}/{number}.mp3", number % 2),
        locator: "%FF".repeat(number as usize % 2),
        title: format!("Song {number}"),
        artist: format!("Artist {}", number % 3),
        artists: Vec::from_iter(
            ["Ann", "Bob"]
                .map(String::from)
                .into_iter()
                .filter(|_| number == 4),
        ),
        album: "Album".into(),
        album_artist: "Édith".into(),
        album_artists: Vec::new(),
        is_compilation: number == 2,
        genre: "Chanson, Pop".into(),
        genres: vec!["Chanson".into(), "Pop".into()],
        date: "1960".into(),
        disc: None,
        track: Some(number as u16),
        frames: 9_000,
        modified_s: -5,
        bytes: number << 31,
        stamp: number as u32 - 1,
        has_embedded_artwork: number == 1,
        has_artwork_file: number == 2,
    }
}

fn folder_index(records: impl IntoIterator<Item = Record>) -> FolderIndex {
    with_playlists(records, &[])
}

/// A playlist with this many different entries.
fn playlist(path: &str, entries: usize) -> PlaylistRecord {
    PlaylistRecord {
        path: path.into(),
        stamp: 9,
        entries: (0..entries)
            .map(|number| format!("Édith/1/{number}.mp3"))
            .collect(),
    }
}

fn with_playlists(
    records: impl IntoIterator<Item = Record>,
    playlists: &[PlaylistRecord],
) -> FolderIndex {
    let mut builder = FolderIndexBuilder::new(FolderIndexId(7));
    for record in records {
        builder.push(&record).unwrap();
    }
    for playlist in playlists {
        builder.push_playlist(playlist).unwrap();
    }
    builder.build()
}

#[test]
fn records_survive_serialisation() {
    let built = folder_index((1..5).map(record));
    let read = FolderIndex::from_bytes(&built.to_bytes()).unwrap();
    assert_eq!(read, built);
    assert_eq!(read.id(), FolderIndexId(7));
    assert!(read.records().eq((1..5).map(record)));
    assert_eq!(read.record(SongId(99)), None);
    assert!(
        FolderIndex::from_bytes(&folder_index([]).to_bytes())
            .unwrap()
            .is_empty()
    );
}

#[test]
fn digest_depends_on_the_songs_but_not_on_their_order() {
    let digest = |numbers: &[u64]| folder_index(numbers.iter().copied().map(record)).digest();
    assert_eq!(digest(&[1, 2, 3]), digest(&[3, 1, 2, 1]));
    assert_ne!(digest(&[1, 2, 3]), digest(&[1, 2]));
}

#[test]
fn texts_are_printable_and_bounded() {
    let odd = Record {
        path: "a\nb/c\u{1b}.mp3".into(),
        title: String::new(),
        artist: "é".repeat(1_000),
        ..record(1)
    };
    let folder_index = FolderIndex::from_bytes(&folder_index([odd]).to_bytes()).unwrap();
    let kept = folder_index.records().next().unwrap();
    assert_eq!((&*kept.path, &*kept.title), ("a b/c .mp3", "c .mp3"));
    assert_eq!(kept.artist.len(), MAX_NAME_BYTES);
}

#[test]
#[ignore = "slow"]
fn builder_refuses_bad_paths_and_too_much_text() {
    let mut builder = FolderIndexBuilder::new(FolderIndexId(7));
    let mut push = |path: &str| {
        builder.push(&Record {
            path: path.into(),
            ..record(1)
        })
    };
    let deep = format!("{}x", "a/".repeat(MAX_DEPTH + 1));
    for path in ["", "a/", "a//b", "../b", "a/./b", "/a/b", &deep] {
        assert_eq!(push(path), Err(FolderIndexError::Path), "{path}");
    }
    let long = "x".repeat(MAX_PATH_BYTES);
    let refusal = (0..MAX_TEXT_BYTES / MAX_PATH_BYTES).find_map(|_| push(&long).err());
    assert_eq!(refusal, Some(FolderIndexError::TooLarge));
}

#[test]
fn other_versions_and_wrong_lengths_are_refused() {
    let bytes = folder_index((1..3).map(record)).to_bytes();
    assert_eq!(
        FolderIndex::from_bytes(b"lanradio volume 2\n"),
        Err(FolderIndexError::Version)
    );
    assert!((0..bytes.len()).all(|length| FolderIndex::from_bytes(&bytes[..length]).is_err()));
    assert_eq!(
        FolderIndex::from_bytes(&[&bytes[..], &[0]].concat()),
        Err(FolderIndexError::Damaged)
    );
}

#[test]
fn any_changed_byte_gives_an_error_or_a_usable_folder_index() {
    let bytes = with_playlists((1..4).map(record), &[playlist("a.m3u", 3)]).to_bytes();
    for at in 0..bytes.len() {
        for value in [0, 1, 2, b'\n', b'.', b'/', 0x7f, 0x80, 0xff, bytes[at] ^ 1] {
            let mut changed = bytes.clone();
            changed[at] = value;
            let Ok(folder_index) = FolderIndex::from_bytes(&changed) else {
                continue;
            };
            assert_eq!(folder_index.records().count(), 3);
            let catalog = Catalog::new(vec![(Arc::new(folder_index), true)], &BTreeSet::new());
            assert_eq!(
                catalog.search("mp").songs.len(),
                catalog.search("MP").songs.len()
            );
            assert!(
                catalog
                    .playlists()
                    .all(|list| list.entries().count() >= list.missing())
            );
            for song in catalog.songs() {
                assert_eq!(catalog.by_path(&song.path()).unwrap().id(), song.id());
            }
        }
    }
}

/// The table of release 0.1.2, which must never change here.
type Legacy = (u64, [(String, Vec<u32>); 5], Vec<LegacyRow>);
type LegacyRow = (u64, i64, [u32; 8], [u16; 2], [bool; 2]);

/// Checks the layout and the limits of a stored folder index, and returns its table encoded again.
fn through_legacy_table(bytes: &[u8]) -> Vec<u8> {
    let body = bytes.strip_prefix(b"lanradio volume 1\n").unwrap();
    let (table, rest) = postcard::take_from_bytes::<Legacy>(body).unwrap();
    let (_, texts, rows) = &table;
    assert!(rest.is_empty() && texts[1].1.len() <= 5 * rows.len());
    assert!(
        texts
            .iter()
            .all(|(text, _)| !text.contains(char::is_control))
    );
    let ends = [&[0], &texts[4].1[..]].concat();
    assert!(ends.len() == rows.len() + 1 && ends.windows(2).all(|two| two[1] - two[0] <= 3 * 4096));
    [
        &b"lanradio volume 1\n"[..],
        &postcard::to_vec(&table).unwrap(),
    ]
    .concat()
}

#[test]
fn supplement_fits_into_the_stored_layout() {
    let playlists = [playlist("a/long.m3u", 1_000), playlist("b.pls", 0)];
    let built = with_playlists((1..5).map(record), &playlists);
    let bytes = through_legacy_table(&built.to_bytes());
    assert_eq!(crate::ids::hash(&bytes), built.digest());
    let read = FolderIndex::from_bytes(&bytes).unwrap();
    assert!(read.records().eq((1..5).map(record)));
    assert!(read.playlists().eq(playlists));
}

#[test]
fn folder_index_without_a_supplement_keeps_its_digest_and_has_no_further_facts() {
    let one = |text: &str| (text.to_owned(), vec![text.len() as u32]);
    let row = (5, 0, [0; 8], [0, 3], [false; 2]);
    let table: Legacy = (7, ["f", "", "a.mp3", "A", "%FF"].map(one), vec![row]);
    let bytes = [
        &b"lanradio volume 1\n"[..],
        &postcard::to_vec(&table).unwrap(),
    ]
    .concat();
    let folder_index = FolderIndex::from_bytes(&bytes).unwrap();
    assert_eq!(folder_index.digest(), crate::ids::hash(&bytes));
    let expected = Record {
        id: SongId(5),
        source: 5,
        path: "f/a.mp3".into(),
        locator: "%FF".into(),
        title: "A".into(),
        track: Some(3),
        ..Record::default()
    };
    assert!(folder_index.records().eq([expected]));
}

#[test]
fn largest_song_carries_its_own_facts() {
    let values = |letter: &str| vec![letter.repeat(7); 2 * MAX_VALUES];
    let largest = Record {
        locator: "x".repeat(2 * 4096),
        artists: values("ä"),
        album_artists: values("ö"),
        genres: values("ü"),
        bytes: u64::MAX,
        stamp: u32::MAX,
        ..record(2)
    };
    let built = folder_index([largest]);
    let read = FolderIndex::from_bytes(&through_legacy_table(&built.to_bytes())).unwrap();
    assert_eq!(read.records().next().unwrap().genres.len(), MAX_VALUES);
    assert_eq!(read, built);
}

#[test]
fn playlist_that_does_not_fit_is_left_out_alone() {
    let repeating = PlaylistRecord {
        entries: vec!["x.mp3".into(); 5_000],
        ..playlist("b.m3u", 0)
    };
    let built = with_playlists([record(1)], &[playlist("a.m3u", 5_000), repeating.clone()]);
    let read = FolderIndex::from_bytes(&built.to_bytes()).unwrap();
    assert_eq!(
        (read.playlist("a.m3u"), read.playlist("b.m3u")),
        (None, Some(repeating))
    );
    assert_eq!(
        with_playlists([], &[playlist("a.m3u", 1)])
            .playlists()
            .len(),
        0
    );
    let mut builder = FolderIndexBuilder::new(FolderIndexId(7));
    let long = playlist("a.m3u", MAX_PLAYLIST_ENTRIES + 1);
    assert_eq!(
        builder.push_playlist(&long),
        Err(FolderIndexError::TooLarge)
    );
    assert_eq!(
        builder.push_playlist(&playlist("../a", 1)),
        Err(FolderIndexError::Path)
    );
}
