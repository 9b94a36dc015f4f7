//! Tests of volumes as bytes, and of the builder's limits.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::builder::VolumeBuilder;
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
        album: "Album".into(),
        album_artist: "Édith".into(),
        genre: "Chanson".into(),
        date: "1960".into(),
        disc: None,
        track: Some(number as u16),
        frames: 9_000,
        modified_s: -5,
        has_embedded_cover: number == 1,
        has_cover_file: number == 2,
    }
}

fn volume(records: impl IntoIterator<Item = Record>) -> Volume {
    let mut builder = VolumeBuilder::new(VolumeId(7));
    for record in records {
        builder.push(&record).unwrap();
    }
    builder.build()
}

#[test]
fn records_survive_serialisation() {
    let built = volume((1..5).map(record));
    let read = Volume::from_bytes(&built.to_bytes()).unwrap();
    assert_eq!(read, built);
    assert_eq!(read.id(), VolumeId(7));
    assert!(read.records().eq((1..5).map(record)));
    assert_eq!(read.record(SongId(99)), None);
    assert!(
        Volume::from_bytes(&volume([]).to_bytes())
            .unwrap()
            .is_empty()
    );
}

#[test]
fn digest_depends_on_the_songs_but_not_on_their_order() {
    let digest = |numbers: &[u64]| volume(numbers.iter().copied().map(record)).digest();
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
    let volume = Volume::from_bytes(&volume([odd]).to_bytes()).unwrap();
    let kept = volume.records().next().unwrap();
    assert_eq!((&*kept.path, &*kept.title), ("a b/c .mp3", "c .mp3"));
    assert_eq!(kept.artist.len(), MAX_NAME_BYTES);
}

#[test]
fn builder_refuses_bad_paths_and_too_much_text() {
    let mut builder = VolumeBuilder::new(VolumeId(7));
    let mut push = |path: &str| {
        builder.push(&Record {
            path: path.into(),
            ..record(1)
        })
    };
    let deep = format!("{}x", "a/".repeat(MAX_DEPTH + 1));
    for path in ["", "a/", "a//b", "../b", "a/./b", "/a/b", &deep] {
        assert_eq!(push(path), Err(VolumeError::Path), "{path}");
    }
    let long = "x".repeat(MAX_PATH_BYTES);
    let refusal = (0..MAX_TEXT_BYTES / MAX_PATH_BYTES).find_map(|_| push(&long).err());
    assert_eq!(refusal, Some(VolumeError::TooLarge));
}

#[test]
fn other_versions_and_wrong_lengths_are_refused() {
    let bytes = volume((1..3).map(record)).to_bytes();
    assert_eq!(
        Volume::from_bytes(b"lanradio volume 2\n"),
        Err(VolumeError::Version)
    );
    assert!((0..bytes.len()).all(|length| Volume::from_bytes(&bytes[..length]).is_err()));
    assert_eq!(
        Volume::from_bytes(&[&bytes[..], &[0]].concat()),
        Err(VolumeError::Damaged)
    );
}

#[test]
fn any_changed_byte_gives_an_error_or_a_usable_volume() {
    let bytes = volume((1..4).map(record)).to_bytes();
    for at in 0..bytes.len() {
        for value in [0, 1, 2, b'\n', b'.', b'/', 0x7f, 0x80, 0xff, bytes[at] ^ 1] {
            let mut changed = bytes.clone();
            changed[at] = value;
            let Ok(volume) = Volume::from_bytes(&changed) else {
                continue;
            };
            assert_eq!(volume.records().count(), 3);
            let catalog = Catalog::new(vec![(Arc::new(volume), true)], &BTreeSet::new());
            assert_eq!(
                catalog.search("mp").songs.len(),
                catalog.search("MP").songs.len()
            );
            for song in catalog.songs() {
                assert_eq!(catalog.by_path(&song.path()).unwrap().id(), song.id());
            }
        }
    }
}
