//! Tests of the responses about the library. The expected lines are those of MPD 0.23.

use futures_util::FutureExt;

use super::super::database::tests::{catalog_of, database};
use super::super::protocol::{AckCode, Command};
use super::*;
use lanradio_catalog::{Record, SongId};

fn lookup(line: &str) -> Lookup {
    match Command::read(line).1.unwrap() {
        Command::Lookup(lookup) => lookup,
        other => panic!("{line}: {other:?}"),
    }
}

/// The lines of the response, separated by `|`.
fn said(database: &Database, line: &str) -> Result<String, AckCode> {
    let response = answer(database, &lookup(line), Tag::supported().collect())
        .now_or_never()
        .unwrap();
    let bytes = response.map_err(|ack| ack.code)?.flatten().collect();
    Ok(String::from_utf8(bytes)
        .unwrap()
        .lines()
        .collect::<Vec<_>>()
        .join("|"))
}

#[test]
fn songs_are_found_in_the_order_of_their_albums_unless_they_are_sorted() {
    let database = database("");
    for (line, expected) in [
        ("find album Blue", "Zed Éclair apple"),
        ("find base Mix", "One Two"),
        ("find base Ann/single.flac", "Single"),
        ("find albumartist Ann", "Single Zed Éclair apple"),
        ("find artist edith", ""),
        ("search artist EDITH", "One"),
        ("search any ecl", "Éclair"),
        ("find file Ann/Blue/a.flac", "Éclair"),
        ("find file Ann/Blue", ""),
        ("find file nothing", ""),
        ("find \"(track == '1')\" sort albumartistsort", "Zed Two"),
        ("find base Ann sort -track", "apple Éclair Zed Single"),
        ("find base Ann sort -artist", "Single Zed Éclair apple"),
        ("find base Ann sort title window 1:3", "Zed apple"),
        ("find base Ann window 9:", ""),
        (
            "find modified-since 1970-01-06 sort -Last-Modified",
            "Gone Two One",
        ),
    ] {
        let said = said(&database, line).unwrap();
        let titles: Vec<&str> = said
            .split('|')
            .filter_map(|line| line.strip_prefix("Title: "))
            .collect();
        assert_eq!(titles.join(" "), expected, "{line}");
    }
    assert_eq!(said(&database, "find base nowhere"), Err(AckCode::NotThere));
}

#[test]
fn values_are_listed_grouped_and_counted() {
    let database = database("");
    for (line, expected) in [
        (
            "list albumartist",
            "AlbumArtist: |AlbumArtist: Ann|AlbumArtist: Various|AlbumArtist: bob",
        ),
        ("list albumsort artist Ann", "AlbumSort: |AlbumSort: Blue"),
        ("list track album Blue", "Track: 1|Track: 10|Track: 2"),
        (
            "list title base Mix group disc group album",
            "Album: Mix|Disc: 1|Title: One|Disc: 2|Title: Two",
        ),
        ("list composer", "Composer: "),
        (
            "list file album Blue",
            "file: Ann/Blue/b.flac|file: Ann/Blue/a.flac|file: Ann/Blue/10.flac",
        ),
        ("count artist Ann", "songs: 4|playtime: 162"),
        ("count artist Ella", "songs: 0|playtime: 0"),
        (
            "count artist bob group album",
            "Album: |songs: 1|playtime: 40|Album: Mix|songs: 1|playtime: 40",
        ),
        ("stats", "artists: 3|albums: 2|songs: 8|db_playtime: 324"),
    ] {
        assert_eq!(said(&database, line).unwrap(), expected, "{line}");
    }
}

#[test]
fn folders_list_their_songs_and_then_their_folders() {
    let database = database("");
    let (single, blue) = (
        "Last-Modified: 1970-01-02T00:00:00Z",
        "Last-Modified: 1970-01-05T00:00:00Z",
    );
    let length = "Time: 41|duration: 40.600";
    for (line, expected) in [
        ("lsinfo Ann", format!("file: Ann/single.flac|{single}|Artist: Ann|Title: Single|{length}|directory: Ann/Blue|{blue}")),
        ("listfiles Ann", format!("file: single.flac|{single}|directory: Blue|{blue}")),
        (
            "lsinfo \"Mix/an OK .flac\"",
            format!("file: Mix/an OK .flac|Last-Modified: 1970-01-07T00:00:00Z|Artist: bob|Album: Mix|AlbumArtist: Various|Title: Two|Track: 1|Disc: 2|{length}"),
        ),
        (
            "listall",
            "file: top.flac|directory: Ann|file: Ann/single.flac|directory: Ann/Blue|file: Ann/Blue/b.flac|file: Ann/Blue/a.flac|\
                file: Ann/Blue/10.flac|directory: Away|file: Away/gone.flac|directory: Mix|file: Mix/one.flac|file: Mix/an OK .flac"
                .into(),
        ),
    ] {
        assert_eq!(said(&database, line).unwrap(), expected, "{line}");
    }
    assert_eq!(said(&database, "lsinfo /etc"), Err(AckCode::NotThere));
}

#[test]
fn songs_of_the_queue_without_a_source_are_in_the_top_folder() {
    // Of these, x is a stream, and z is in the library.
    let said = said(&database("Axz"), "listall").unwrap();
    let expected = format!(
        "file: top.flac|file: {}.opus|directory: Ann|",
        "61".repeat(16)
    );
    assert!(said.starts_with(&expected), "{said}");
}

#[test]
fn a_large_library_is_searched_in_turns_and_listed_in_pieces() {
    let record = |id: u64| Record {
        id: SongId(id),
        source: id,
        path: format!("{}/{id}.mp3", id / 10),
        title: "t".into(),
        ..Record::default()
    };
    let records: Vec<Record> = (1..=5_000).map(record).collect();
    let database = Database {
        catalog: catalog_of(&records, &[]).into(),
        ..database("")
    };
    let search = lookup("search any nothing");
    assert!(
        answer(&database, &search, Vec::new())
            .now_or_never()
            .is_none(),
        "it yields"
    );
    let pieces = answer(&database, &lookup("listallinfo"), Vec::new())
        .now_or_never()
        .unwrap()
        .unwrap();
    let pieces: Vec<String> = pieces
        .map(|piece| String::from_utf8(piece).unwrap())
        .collect();
    assert!(pieces.iter().all(|piece| piece.len() < 32 << 10));
    assert_eq!(pieces.concat().matches("file: ").count(), 5_000);
}

#[test]
fn duet_is_listed_and_found_under_both_artists() {
    let duet = Record {
        path: "a.flac".into(),
        artist: "Ann, Bob".into(),
        artists: vec!["Ann".into(), "Bob".into()],
        ..Record::default()
    };
    let database = Database {
        catalog: catalog_of(&[duet], &[]).into(),
        ..database("")
    };
    let said = |line| said(&database, line).unwrap();
    assert_eq!(said("list artist"), "Artist: Ann|Artist: Bob");
    for line in [
        "find artist Bob",
        "find albumartist Ann",
        "find any Bob",
        "find artist \"Ann, Bob\"",
    ] {
        assert!(said(line).contains("|Artist: Ann|Artist: Bob|"), "{line}");
    }
    assert!(said("stats").starts_with("artists: 2|"));
}

#[test]
fn folder_lists_its_playlist_files_last() {
    let database = Database {
        catalog: crate::features::library::choice::tests::catalog().into(),
        ..database("")
    };
    assert!(
        said(&database, "lsinfo Sim")
            .unwrap()
            .ends_with("|playlist: Sim/Mix.m3u")
    );
    assert!(!said(&database, "lsinfo Vee").unwrap().contains("playlist"));
}
