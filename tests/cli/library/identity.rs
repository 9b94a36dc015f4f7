//! Songs that several computers offer, and songs whose files move.

use std::fs;

use serde_json::{Value, json};
use testkit::{Studio, wait_until};

use super::{Node, column, put};
use crate::scene::get;

fn put_album(studio: &Studio, folder: &str) {
    for (number, title) in [(1, "One"), (2, "Two"), (3, "Three")] {
        put(studio, &format!("{folder}/{number}.wav"), title);
    }
}

fn document(node: &Node, path: &str) -> Value {
    serde_json::from_slice(&get(node.at, &format!("/api/v1/{path}"))).unwrap()
}

#[track_caller]
fn wait_playlist(node: &Node, paths: &Value) {
    wait_until(&format!("the playlist to have {paths}"), || {
        if document(node, "playlists")["playlists"] == json!([]) {
            return false;
        }
        let playlist = document(node, "playlists?name=Morning");
        column(&playlist, "songs", "path") == *paths
            && column(&playlist, "songs", "title") == json!(["One", "Two", "Three"])
    });
}

#[test]
#[ignore = "slow"]
fn folder_on_two_computers_plays_once_and_survives_either() {
    for dead in 0..2 {
        let studio = Studio::new();
        let boxes = ["counter", "terrace"].map(|name| {
            put_album(&studio, &format!("{name}-music/Jazz"));
            Node::room(
                &studio,
                name,
                &format!("--library {name}-music --station {name}"),
            )
        });
        let bar = Node::room(&studio, "bar", "--station bar");
        wait_until("both folders", || {
            column(&bar.get(""), "sources", "songs") == json!([3, 3])
        });
        bar.wait_songs(3, 0);
        boxes[dead].process.kill();
        bar.post("enqueue", &json!({ "folder": "Jazz" }));
        bar.process.wait_event("off_air");
        let tracks = bar.process.events_named("track");
        let titles = Vec::from_iter(tracks.iter().map(|track| &track["title"]));
        assert_eq!(titles, ["One", "Two", "Three"]);
        bar.wait_songs(3, 0);
    }
}

#[test]
#[ignore = "slow"]
fn playlist_follows_its_files_and_keeps_the_name_of_a_lost_one() {
    let studio = Studio::new();
    put_album(&studio, "usb0/Jazz");
    let bar = Node::room(&studio, "bar", "--resident --library usb0");
    bar.wait_songs(3, 0);
    let songs = column(&bar.get("/songs"), "songs", "id");
    bar.post(
        "playlists/save",
        &json!({ "name": "Morning", "songs": songs }),
    );

    fs::rename(studio.path("usb0/Jazz"), studio.path("usb0/Swing")).unwrap();
    fs::remove_file(studio.path("usb0/Swing/3.wav")).unwrap();
    bar.post("library/rescan", &json!({}));
    wait_playlist(&bar, &json!(["Swing/1.wav", "Swing/2.wav", null]));
    wait_until("the lost song to be a problem", || {
        let problems = document(&bar, "problems");
        column(&problems, "problems", "code") == json!(["playlist_incomplete"])
    });
    bar.stop();

    // The stick returns at another mount point, and a room that has seen none of this asks the resident.
    fs::rename(studio.path("usb0"), studio.path("usb1")).unwrap();
    fs::rename(studio.path("usb1/Swing/2.wav"), studio.path("usb1/b.wav")).unwrap();
    let bar = Node::room(&studio, "bar", "--resident --library usb1 --station bar");
    let paths = json!(["Swing/1.wav", "b.wav", null]);
    wait_playlist(&bar, &paths);
    let hall = Node::room(&studio, "hall", "--station hall");
    wait_playlist(&hall, &paths);
    hall.post("enqueue", &json!({ "playlist": "Morning" }));
    hall.process
        .wait_event_that("track", |track| track["title"] == "Two");
}
