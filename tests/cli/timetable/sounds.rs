//! The timetable's sounds: their names, their copies between nodes, and a resident's files.

use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;

use serde_json::Value;
use testkit::sound::{tone, wav};
use testkit::{Process, Studio, wait_until};

use crate::scene::request;

/// Starts a node whose state directory has its name.
fn node(studio: &Studio, name: &str, flags: &str) -> (Process, SocketAddr) {
    let state = studio.path(name);
    let line = format!("listen --name {name} --output null --page 127.0.0.1:0 --events - {flags}");
    let node = studio.start_with(&[("STATE_DIRECTORY", state.to_str().unwrap())], &line);
    let page = node.page();
    let page = page.trim_start_matches("http://").trim_end_matches('/');
    (node, page.parse().unwrap())
}

fn upload(page: SocketAddr, query: &str, file: &[u8]) -> (u16, Value) {
    let (status, body) = request(
        page,
        &format!("/api/v1/schedule/sounds?{query}"),
        Some(file),
    );
    (status, serde_json::from_slice(&body).unwrap())
}

fn tone_file(ms: usize, hz: f64) -> Vec<u8> {
    wav(48_000, &tone(ms, hz), &[])
}

/// The finished files of a resident's sounds, with their contents.
fn stored(studio: &Studio, name: &str) -> Vec<(PathBuf, Vec<u8>)> {
    let entries = fs::read_dir(studio.path(name).join("resident/1/sounds"));
    let paths = entries
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path());
    let paths = paths.filter(|path| path.extension().is_none());
    paths
        .filter_map(|path| Some((path.clone(), fs::read(path).ok()?)))
        .collect()
}

#[test]
#[ignore = "slow"]
fn the_same_file_keeps_its_name_on_any_node_and_bad_uploads_are_refused() {
    let studio = Studio::new();
    let (_hall, hall) = node(&studio, "hall", "");
    let (_yard, yard) = node(&studio, "yard", "");
    let (low, high) = (tone_file(500, 440.0), tone_file(500, 880.0));
    let name_at = |page, query: &str, file: &[u8]| {
        let (status, answer) = upload(page, query, file);
        assert_eq!(status, 200, "{answer}");
        answer["name"].as_str().unwrap().to_owned()
    };
    assert_eq!(name_at(hall, "name=gong.wav", &low), "gong.wav");
    assert_eq!(name_at(yard, "name=Gong.wav", &low), "gong.wav");
    assert_eq!(name_at(yard, "name=gong.wav", &high), "gong-2.wav");
    assert_eq!(name_at(hall, "name=gong.wav", &high), "gong-2.wav");
    assert_eq!(name_at(hall, "name=gong.wav&replace", &high), "gong.wav");
    assert_eq!(name_at(hall, "name=../sounds/bell", &low), "bell-2");

    for (query, file, words) in [
        ("", &low[..], "give the sound a name"),
        ("name=notes.txt", b"08:00 first lesson", "notes.txt"),
        ("name=nothing.wav", b"", "empty"),
        ("name=siren&replace", &low, "built in"),
        ("name=long.wav", &tone_file(62_000, 440.0), "at most 60 s"),
    ] {
        let (status, answer) = upload(hall, query, file);
        let error = answer["error"].as_str().unwrap_or_default();
        assert!(status == 400 && error.contains(words), "{status} {answer}");
    }
    for id in ["7", &"0".repeat(32)] {
        let path = format!("/api/v1/schedule/sounds/{id}");
        assert_eq!(request(hall, &path, None).0, 404);
    }
    assert!(stored(&studio, "hall").is_empty());
}

#[test]
#[ignore = "slow"]
fn a_resident_stores_a_sound_repairs_it_from_another_node_and_deletes_it() {
    let studio = Studio::new();
    let (first, page) = node(&studio, "hall", "--resident");
    assert_eq!(upload(page, "name=gong.wav", &tone_file(500, 440.0)).0, 200);
    let file = || stored(&studio, "hall").pop();
    wait_until("the sound on the disk", || file().is_some());
    let (path, intact) = file().unwrap();
    let is_listed = || {
        let site = fs::read(studio.path("hall/resident/1/site")).unwrap_or_default();
        site.windows(8).any(|bytes| bytes == b"gong.wav")
    };
    wait_until("its entry on the disk", is_listed);
    first.kill();

    let (second, _) = node(&studio, "hall", "--resident");
    let _yard = node(&studio, "yard", "--resident");
    wait_until("a copy", || !stored(&studio, "yard").is_empty());
    second.kill();

    fs::write(path, &intact[..intact.len() / 2]).unwrap();
    let (third, page) = node(&studio, "hall", "--resident");
    third.wait_stderr("is damaged");
    wait_until("the repair", || {
        file().is_some_and(|(_, contents)| contents == intact)
    });

    studio.run("schedule sound remove gong.wav").exits(0);
    let copies = || {
        let files = ["hall", "yard"].map(|room| stored(&studio, room)).concat();
        // A removed sound is stored again under another name.
        let sample = &intact[intact.len() / 2..][..64];
        let is_copy = |bytes: &[u8]| bytes.windows(64).any(|part| part == sample);
        files.iter().filter(|(_, bytes)| is_copy(bytes)).count()
    };
    // The last 16 removed sounds are kept for an undo.
    for number in 0..16 {
        wait_until("both copies", || copies() == 2);
        let tone = tone_file(100, 500.0 + 50.0 * number as f64);
        assert_eq!(upload(page, "name=other.wav", &tone).0, 200);
        studio.run("schedule sound remove other.wav").exits(0);
    }
    wait_until("the deletion", || copies() == 0);
}
