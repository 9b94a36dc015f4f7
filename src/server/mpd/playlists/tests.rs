//! Tests of the stored playlists and the list of radios.

use super::super::database::tests::database;
use super::super::protocol::Command;
use super::super::view::tests::view;
use super::*;
use lanradio_core::site::{Playlist, Radio};

/// A playlist with a song that has left the library, and a radio with a password.
pub(in crate::server::mpd) fn saved() -> Saved {
    Saved {
        playlists: vec![Playlist {
            id: "id-1".into(),
            name: "Mix".into(),
            songs: vec![3, 99, 1, 3],
            entries: vec![1, 2, 3, 4],
            revision: 1,
        }],
        radios: vec![Radio {
            name: "FIP".into(),
            address: "http://me:secret@radio.test/fip".into(),
            ..Radio::default()
        }],
    }
}

fn text(response: Response<'_>) -> String {
    String::from_utf8(response.flatten().collect()).unwrap()
}

#[test]
fn a_song_that_has_left_the_library_keeps_its_position() {
    let listed = text(contents(&database(""), &saved(), "Mix", None, false).unwrap());
    assert_eq!(
        listed,
        "file: Ann/Blue/b.flac\nfile: 0000000000000063.missing\nfile: top.flac\nfile: Ann/Blue/b.flac\n"
    );
}

#[test]
fn only_staff_see_the_radios() {
    let (database, saved) = (database(""), saved());
    let radios = |is_staff| {
        contents(&database, &saved, RADIOS, Some(Vec::new()), is_staff)
            .map(text)
            .map_err(|ack| ack.code)
    };
    assert_eq!(
        radios(true).unwrap(),
        "file: http://radio.test/fip#FIP\nName: FIP\n"
    );
    assert_eq!(radios(false), Err(AckCode::NotThere));
    for is_staff in [true, false] {
        let listed = text(names(
            &database.catalog,
            &saved,
            &Stamps::default(),
            is_staff,
        ));
        assert!(
            listed.starts_with("playlist: Mix\nLast-Modified: "),
            "{listed}"
        );
        assert_eq!(listed.contains(RADIOS), is_staff);
    }
}

#[test]
fn commands_become_edits_of_the_site() {
    let save = |name: &str, songs: &[u64]| Ok(SavedEdit::SavePlaylist(name.into(), songs.to_vec()));
    for (line, expected) in [
        ("save New", save("New", &[3])),
        ("playlistclear Mix", save("Mix", &[])),
        (
            "playlistdelete Mix 1",
            Ok(SavedEdit::RemoveFromPlaylist("Mix".into(), vec![1])),
        ),
        (
            "playlistdelete Mix 2:",
            Ok(SavedEdit::RemoveFromPlaylist("Mix".into(), vec![2, 3])),
        ),
        (
            "playlistmove Mix 0 3",
            Ok(SavedEdit::MoveInPlaylist("Mix".into(), 0, 3)),
        ),
        (
            "rename Mix New",
            Ok(SavedEdit::RenamePlaylist("Mix".into(), "New".into())),
        ),
        ("rm Mix", Ok(SavedEdit::DeletePlaylist("Mix".into()))),
        (
            "playlistdelete \"[Radio Streams]\" 0",
            Ok(SavedEdit::DeleteRadio("FIP".into())),
        ),
        ("save Mix", Err(AckCode::Exists)),
        ("rename Mix \"[Radio Streams]\"", Err(AckCode::Exists)),
        ("rm New", Err(AckCode::NotThere)),
        ("playlistclear New", Err(AckCode::NotThere)),
        ("playlistdelete Mix 4", Err(AckCode::Argument)),
        ("playlistmove Mix 0 4", Err(AckCode::Argument)),
    ] {
        let Ok(Command::Stored(command)) = Command::read(line).1 else {
            panic!("{line}")
        };
        let edits =
            edits(&view("aZ"), &Catalog::default(), &saved(), &command).map_err(|ack| ack.code);
        assert_eq!(edits, expected.map(|edit| vec![edit]), "{line}");
    }
    let added = |at| {
        addition(
            &Catalog::default(),
            &saved(),
            "Mix",
            &[SongId(5)],
            Some(Place::At(at)),
        )
        .map_err(|ack| ack.code)
    };
    assert_eq!(
        added(1),
        Ok(SavedEdit::InsertIntoPlaylist("Mix".into(), 1, vec![5]))
    );
    assert_eq!(added(5), Err(AckCode::Argument));
}

#[test]
fn a_radio_is_named_by_its_fragment_or_else_by_its_host() {
    assert_eq!(
        radio_of("http://a.test/#StreamName=Jazz FM"),
        ("http://a.test/", "Jazz FM")
    );
    assert_eq!(
        radio_of("http://me:secret@a.test?key=1"),
        ("http://me:secret@a.test?key=1", "a.test")
    );
}

#[test]
fn playlist_files_are_listed_and_read_but_not_changed() {
    let database = Database {
        catalog: crate::features::library::choice::tests::catalog().into(),
        ..database("")
    };
    let (catalog, saved) = (&database.catalog, saved());
    let listed = text(names(catalog, &saved, &Stamps::default(), false));
    let listed = listed
        .lines()
        .filter_map(|line| line.strip_prefix("playlist: "));
    assert_eq!(Vec::from_iter(listed), ["Mix", "Gone", "Sim/Mix.m3u"]);
    let files = text(contents(&database, &saved, "Sim/Mix.m3u", None, false).unwrap());
    assert!(files.starts_with("file: Sim/2.flac\n"), "{files}");
    assert!(files.ends_with(".missing\nfile: Vee/1.flac\n"), "{files}");
    for (line, code) in [
        ("rm Gone", AckCode::Permission),
        ("playlistclear Gone", AckCode::Permission),
        ("playlistdelete Gone 0", AckCode::Permission),
        ("rename Gone New", AckCode::Permission),
        ("save Gone", AckCode::Exists),
    ] {
        let Ok(Command::Stored(command)) = Command::read(line).1 else {
            panic!("{line}")
        };
        let refusal = edits(&view("aZ"), catalog, &saved, &command).unwrap_err();
        assert_eq!(refusal.code, code, "{line}");
    }
    assert!(addition(catalog, &saved, "Gone", &[SongId(1)], None).is_err());
}
