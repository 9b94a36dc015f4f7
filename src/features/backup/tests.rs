//! Tests of a backup's format, and of finding its songs on other computers.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::contents::Contents;
use super::file::{self, BackupError};
use lanradio_catalog::{Catalog, FolderIndexBuilder, FolderIndexId, Record, SongId};
use lanradio_core::site::{self, Document, MAX_FIELDS, Saved};
use lanradio_timetable::sounds::Recording;
use lanradio_wire::NodeId;
use lanradio_wire::site::{Key, MAX_VALUE_BYTES, Value};

fn values_of(text: &[u8]) -> Result<Vec<(Key, Value)>, BackupError> {
    Ok(file::parse(text)?.values)
}

fn text_of(document: &Document) -> String {
    file::write(Contents {
        values: site::backup(document),
        ..Contents::default()
    })
}

fn library(songs: &[(u64, &str)]) -> Catalog {
    let mut builder = FolderIndexBuilder::new(FolderIndexId(1));
    for &(id, title) in songs {
        let record = Record {
            id: SongId(id),
            path: format!("{id}.mp3"),
            title: title.into(),
            bytes: 900,
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    Catalog::new(vec![(Arc::new(builder.build()), true)], &BTreeSet::new())
}

fn playlist(songs: &[u64]) -> Vec<(Key, Value)> {
    vec![(
        Key::new("playlists", "Evening", "songs"),
        Saved::songs_for_backup(songs),
    )]
}

fn furnished() -> Contents {
    let gong = Recording::new([0; 16], &vec![vec![7; 300]; 50]);
    let sounds = vec![("gong".into(), gong), ("horn".into(), None)];
    Contents::new(
        playlist(&[2, 1]),
        &library(&[(1, "One"), (2, "Two")]),
        Some(sounds),
    )
}

const BACKUP: &str = r#"{
  "lanradio_site": 3,
  "settings": {
    "site": {
      "max_volume": 100
    }
  },
  "speakers": {
    "00000000000000ab": {
      "name": "Café \"Nord\"",
      "resident": true,
      "volume": 40
    }
  }
}
"#;

#[test]
fn backup_is_read_and_written_back_the_same() {
    let changes = values_of(BACKUP.as_bytes())
        .unwrap()
        .into_iter()
        .map(|(key, value)| (key, Some(value)));
    let mut document = Document::default();
    for (key, field) in document.stamp(changes.collect(), NodeId(1), None).unwrap() {
        document.merge(&key, &field);
    }
    assert_eq!(text_of(&document), BACKUP);
}

#[test]
fn backup_has_the_timetable_but_not_the_alarm() {
    let rule = r#"{"when":"mon-fri 08:00","do":{"announce":"bell"}}"#;
    let values = [
        ("rules", "00a1b2", "rule", rule),
        ("timetable", "site", "zone", "Europe/Berlin"),
        ("alarm", "site", "alarm", "{}"),
    ]
    .map(|(table, row, column, text)| (Key::new(table, row, column), Value::Text(text.into())));
    let changes = values.clone().map(|(key, value)| (key, Some(value)));
    let mut document = Document::default();
    for (key, field) in document.stamp(changes.into(), NodeId(1), None).unwrap() {
        document.merge(&key, &field);
    }
    let backup = text_of(&document);
    let mut saved = values_of(backup.as_bytes()).unwrap();
    saved.retain(|(key, _)| key.table != "settings");
    assert_eq!(saved, values[..2]);
    let error = values_of(backup.replace("08:00", "28:00").as_bytes()).unwrap_err();
    assert!(error.to_string().contains("row 00a1b2 of the table rules"));
}

#[test]
fn other_files_are_refused_with_a_reason() {
    for (text, reason) in [
        (String::new(), "file is empty"),
        ("{}".into(), "not a backup"),
        (BACKUP[..50].into(), "line 4"),
        (BACKUP.replace("40", "4.5"), "whole number"),
        (
            BACKUP.replace("Nord", &"x".repeat(MAX_VALUE_BYTES)),
            "too long",
        ),
        (r#"{"lanradio_site": 4, "speakers": []}"#.into(), "newer"),
    ] {
        let error = values_of(text.as_bytes()).unwrap_err().to_string();
        assert!(error.contains(reason), "{error}");
    }
}

#[test]
fn songs_and_sounds_are_read_back_and_a_sound_that_is_left_out_is_named() {
    let read = file::parse(file::write(furnished()).as_bytes()).unwrap();
    assert_eq!(read, furnished());
    assert_eq!((read.sounds.len(), read.songs.iter().count()), (1, 2));
    assert!(read.left_out["sounds"].ends_with(": horn."));
}

#[test]
fn damaged_sound_is_refused() {
    let damaged = file::write(furnished()).replacen("BwcH", "BwcI", 1);
    let error = file::parse(damaged.as_bytes()).unwrap_err().to_string();
    assert!(error.contains("of the table sound_files"), "{error}");
}

#[test]
fn playlist_gets_the_new_ids_and_a_missing_song_is_named_and_found_later() {
    let mut backup = furnished();
    let present = library(&[(12, "Two")]);
    backup.find_songs(&present);
    assert_eq!(backup.values, playlist(&[12, 1]));
    let missing = backup.missing_songs(&present);
    assert!(
        matches!(&missing[..], [one] if one.contains("Evening lacks songs (1 of 2): One.")),
        "{missing:?}"
    );
    let later = library(&[(11, "One")]).remembering(Arc::new(backup.songs));
    assert_eq!(later.song(SongId(1)).unwrap().id(), SongId(11));
}

#[test]
fn file_with_more_values_than_a_site_is_refused_while_it_is_read() {
    let rows = r#""a":{"b":1},"#.repeat(MAX_FIELDS);
    let text = format!(r#"{{"lanradio_site":3,"stations":{{{rows}"z":{{"b":1}}}}}}"#);
    assert!(matches!(
        file::parse(text.as_bytes()),
        Err(BackupError::TooLarge)
    ));
}
