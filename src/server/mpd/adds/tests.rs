//! Tests of adding songs: which songs are added, at what position, and in how many requests.

use futures_util::FutureExt;

use super::super::database::tests::database;
use super::super::playlists::tests::saved;
use super::super::protocol::AckCode;
use super::super::view::tests::view;
use super::*;

fn add(line: &str) -> Add {
    match Command::read(line).1.unwrap() {
        Command::Add(add) => add,
        other => panic!("{line}: {other:?}"),
    }
}

fn resolved(line: &str) -> Result<Addition, AckCode> {
    let addition = resolve(&database("aZ"), &saved(), &add(line)).now_or_never();
    addition.unwrap().map_err(|ack| ack.code)
}

fn songs(ids: &[u64]) -> Vec<SongId> {
    ids.iter().copied().map(SongId).collect()
}

#[test]
fn songs_folders_queries_and_playlists_are_added_without_unplayable_songs() {
    let table: [(&str, &[u64]); 9] = [
        ("addid Ann/Blue/a.flac", &[4]),
        ("add Ann", &[2, 3, 4, 5]),
        ("add /", &[1, 2, 3, 4, 5, 6, 7]),
        (&format!("add {}.opus", "7a".repeat(16)), &[3]),
        (
            "findadd album Blue sort -track window 0:2 position 0",
            &[5, 4],
        ),
        ("searchadd any nothing", &[]),
        ("searchaddpl New artist BOB", &[8, 7]),
        ("load Mix", &[3, 1, 3]),
        ("load Mix 2:", &[1, 3]),
    ];
    for (line, ids) in table {
        assert_eq!(resolved(line), Ok(Addition::Songs(songs(ids))), "{line}");
    }
    for line in [
        "add Away",
        "addid Away/gone.flac",
        "addid Ann",
        "add /etc/passwd",
        "load Other",
    ] {
        assert_eq!(resolved(line), Err(AckCode::NotThere), "{line}");
    }
    let loose = format!("add {}.opus", "61".repeat(16));
    assert_eq!(resolved(&loose), Ok(Addition::Queued(TrackId([b'a'; 16]))));
}

#[test]
fn the_address_of_a_saved_radio_means_that_radio() {
    let radio = || Choice::Radio("FIP".into());
    for (line, choice) in [
        ("add http://me:secret@radio.test/fip#FIP", radio()),
        ("load \"[Radio Streams]\" 0", radio()),
        (
            "addid https://radio.test/a#Name",
            Choice::Address("https://radio.test/a".into()),
        ),
    ] {
        assert_eq!(
            resolved(line),
            Ok(Addition::Streams(vec![choice])),
            "{line}"
        );
    }
}

#[test]
fn positions_become_places_in_the_stations_queue() {
    let before = |letter: u8| Ok(When::Before(EntryId([letter; 16])));
    for (letters, place, expected) in [
        ("aBcd", "", Ok(When::End)),
        ("aBcd", "4", Ok(When::End)),
        ("aBcd", "2", Ok(When::Next)),
        ("aBcd", "3", before(b'd')),
        ("aBcd", "+1", before(b'd')),
        ("aBcd", "-0", before(b'b')),
        ("aB", "+0", Ok(When::Next)),
        ("", "0", Ok(When::End)),
        ("aBcd", "5", Err(AckCode::Argument)),
        ("", "+0", Err(AckCode::NothingPlays)),
    ] {
        let when = when(&view(letters), add(&format!("add a {place}")).place);
        assert_eq!(when.map_err(|ack| ack.code), expected, "{letters} {place}");
    }
}

#[test]
fn commands_are_batched_while_their_songs_end_up_together() {
    // For each list: the songs of its first batch, and for each of its commands the index of the song whose id it reports.
    type Row = (&'static str, &'static [u64], &'static [Option<usize>]);
    let table: [Row; 9] = [
        (
            "add top.flac;add Mix;addid top.flac;play",
            &[1, 6, 7, 1],
            &[None, None, Some(3)],
        ),
        (
            "addid top.flac 5;addid Mix/one.flac 6;addid top.flac 8",
            &[1, 6],
            &[Some(0), Some(1)],
        ),
        (
            "addid top.flac +0;add Mix +0;addid Ann/single.flac +1",
            &[6, 2, 7, 1],
            &[Some(3), None, Some(1)],
        ),
        ("add top.flac -0;add Mix -0", &[1, 6, 7], &[None, None]),
        ("add top.flac;add Mix 0", &[1], &[None]),
        ("add top.flac;add nothing;add Mix", &[1], &[None]),
        ("add top.flac;add http://radio.test/", &[1], &[None]),
        ("add top.flac;playlistadd a Mix", &[1], &[None]),
        (
            "playlistadd a top.flac;playlistadd a Away;playlistadd b Mix",
            &[1, 8],
            &[None, None],
        ),
    ];
    for (list, ids, commands) in table {
        let lines: Vec<String> = list.split(';').map(String::from).collect();
        let batch = Batch::gather(&database(""), &add(&lines[0]), songs(&[1]), &lines[1..]);
        assert_eq!(
            (batch.songs, &batch.commands[..]),
            (songs(ids), commands),
            "{list}"
        );
    }
    let many = vec!["add Ann".to_owned(); 2_000];
    let batch = Batch::gather(&database(""), &add("add x"), Vec::new(), &many);
    assert_eq!(batch.songs.len(), BATCH_SONGS);
}
