//! Tests of the responses about the queue and the rooms.

use std::time::Duration;

use super::super::database::tests::database;
use super::super::view::tests::{empty, news, queue, view};
use super::*;
use crate::features::station::news::Queue;

fn said(view: &View, line: &str) -> String {
    let command = Command::read(line).1.unwrap();
    let now = view.queue().at + Duration::from_millis(234);
    let database = Database {
        queue: view.queue().songs.clone(),
        ..database("")
    };
    let response = answer(
        view,
        &database,
        &command,
        Tag::supported().collect(),
        None,
        now,
    );
    String::from_utf8(response.unwrap().flatten().collect()).unwrap()
}

const B: &str = "62626262626262626262626262626262.opus";

#[test]
fn status_reports_the_current_song_and_the_playback_options() {
    let mut view = view("aBc");
    let playing = "volume: 80\nrepeat: 0\nrandom: 0\nsingle: 0\nconsume: 0\npartition: default\nplaylist: 1\nplaylistlength: 3\n\
        state: play\nsong: 1\nsongid: 2\ntime: 41:203\nelapsed: 41.234\nduration: 203.402\naudio: 48000:16:2\nnextsong: 2\nnextsongid: 3\n";
    assert_eq!(said(&view, "status"), playing);
    let held = Queue {
        paused: true,
        repeat: Repeat::One,
        ..queue("aX")
    };
    view.show(news(held, vec![]));
    let paused = "repeat: 1\nrandom: 0\nsingle: 1\nconsume: 0\npartition: default\nplaylist: 2\nplaylistlength: 2\n\
        state: pause\nsong: 1\nsongid: 4\ntime: 41:0\nelapsed: 41.000\naudio: 48000:16:2\nnextsong: 1\nnextsongid: 4\n";
    assert_eq!(said(&view, "status"), paused);
    let stopped = said(&empty(), "status");
    assert!(
        stopped.ends_with("playlistlength: 0\nstate: stop\n"),
        "{stopped}"
    );
}

#[test]
fn songs_are_listed_with_their_positions() {
    let view = view("aBc");
    let song = format!("file: {B}\nArtist: Miles\nTitle: b\nTime: 203\nduration: 203.402\n");
    let entry = format!("{song}Pos: 1\nId: 2\n");
    for line in [
        "currentsong",
        "playlistinfo 1",
        "playlistid 2",
        "playlistfind artist Miles",
    ] {
        assert_eq!(said(&view, line), entry, "{line}");
    }
    for (line, songs) in [
        ("playlistinfo", 3),
        ("playlistinfo 1:", 2),
        ("playlistinfo 3:9", 0),
        ("plchanges 0", 3),
        ("plchanges 1", 0),
        ("plchanges 7 0:2", 2),
        ("playlist", 3),
    ] {
        assert_eq!(said(&view, line).matches("file: ").count(), songs, "{line}");
    }
    assert_eq!(said(&view, "plchangesposid 0 1:2"), "cpos: 1\nId: 2\n");
}

#[test]
fn entries_have_the_uri_of_their_song_or_an_address_without_secrets() {
    let mut view = view("zX");
    assert!(said(&view, "playlistinfo 0").starts_with("file: Ann/Blue/b.flac\n"));
    let hidden = "78".repeat(16) + ".opus";
    for (address, uri) in [
        ("http://me:secret@a.test/", &*hidden),
        ("http://a.test/?key=1", &hidden),
        ("http://a.test/", "http://a.test/"),
    ] {
        view.remember_address(view.song(1).id, address);
        view.show(view.news().clone());
        assert_eq!(
            said(&view, "currentsong"),
            format!("file: {uri}\nTitle: x\nName: x\nPos: 1\nId: 2\n")
        );
    }
}

#[test]
fn each_role_is_offered_only_its_commands() {
    let listed = |role, are_allowed| {
        let text = String::from_utf8(commands(role, are_allowed).flatten().collect()).unwrap();
        Vec::from_iter(text.lines().map(|line| line.replace("command: ", "")))
    };
    let has = |role, name: &str| listed(role, true).contains(&name.into());
    assert!(
        has(Role::Staff, "idle")
            && has(Role::Staff, "next")
            && listed(Role::Staff, false).is_empty()
    );
    assert!(has(Role::Guest, "add") && has(Role::Guest, "search") && !has(Role::Guest, "next"));
    assert!(has(Role::Viewer, "status") && !has(Role::Viewer, "add"));
    assert_eq!(listed(Role::Guest, false).join(" "), FOR_STAFF);
}

#[test]
fn titles_cannot_inject_lines() {
    let mut queue = queue("A");
    let mut song = queue.songs[0].clone();
    song.title = "a\nOK\nfile: b\r\u{85}".into();
    queue.songs = vec![song].into();
    let mut view = empty();
    view.show(news(queue, vec![]));
    let said = said(&view, "currentsong");
    assert!(said.contains("\nTitle: aOKfile: b\n"), "{said}");
}

#[test]
fn rooms_are_outputs() {
    let expected = "outputid: 0\noutputname: bar\nplugin: lanradio\noutputenabled: 1\n\
        outputid: 1\noutputname: hall\nplugin: lanradio\noutputenabled: 1\n";
    assert_eq!(said(&view("A"), "outputs"), expected);
}
