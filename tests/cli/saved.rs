//! The commands `playlist` and `radio`, and their routes, on one computer.

use std::fs;
use std::net::{SocketAddr, TcpListener};

use serde_json::{Value, json};
use testkit::music::tagged_mp3;
use testkit::{Process, Studio, wait_until};

use crate::scene::{request, studio_with};

/// A studio with the long songs "one", "two" and "three" in the folder `music`.
fn studio_with_library() -> Studio {
    let studio = studio_with(&[("one", 400), ("two", 500), ("three", 600)]);
    fs::create_dir(studio.path("music")).unwrap();
    for name in ["one.wav", "two.wav", "three.wav"] {
        fs::rename(studio.path(name), studio.path("music").join(name)).unwrap();
    }
    studio
}

fn room(studio: &Studio, flags: &str) -> Process {
    studio.listener(&format!(
        "listen --output null --events - --page 127.0.0.1:0 {flags}"
    ))
}

fn wait_for_songs(studio: &Studio, songs: usize) {
    wait_until("the folder to be scanned", || {
        json_of(studio, "rooms --json")["library"]["songs"] == songs
    });
}

fn json_of(studio: &Studio, line: &str) -> Value {
    serde_json::from_slice(&studio.run(line).stdout).unwrap_or_default()
}

fn text_of(studio: &Studio, line: &str) -> String {
    String::from_utf8(studio.run(line).exits(0).stdout).unwrap()
}

fn titles(studio: &Studio, playlist: &str) -> Vec<Value> {
    let shown = json_of(studio, &format!("playlist show {playlist} --json"));
    shown["songs"]
        .as_array()
        .unwrap()
        .iter()
        .map(|song| song["title"].clone())
        .collect()
}

/// Calls the room's API with GET, or with POST if there is a body.
fn api(room: &Process, path: &str, body: Option<Value>) -> (u16, Value) {
    let page = room.page();
    let at: SocketAddr = page
        .trim_start_matches("http://")
        .trim_end_matches('/')
        .parse()
        .unwrap();
    let body = body.map(|body| body.to_string().into_bytes());
    let (status, answer) = request(at, &format!("/api/v1/{path}"), body.as_deref());
    (status, serde_json::from_slice(&answer).unwrap())
}

#[test]
#[ignore = "slow"]
fn playlist_is_edited_played_and_saved_from_the_queue() {
    let studio = studio_with_library();
    let room = room(&studio, "--library music");
    wait_for_songs(&studio, 3);
    assert!(text_of(&studio, "playlist").contains("no playlists"));
    studio
        .run("playlist add Früh&Spät two")
        .exits(0)
        .says(&["saved two", "in the playlist Früh&Spät"]);
    for line in [
        "add FRÜH&SPÄT one",
        "add früh&spät three",
        "add früh&spät two",
        "rename früh&spät Mix",
        "move mix 3 1",
        "remove mix 4 2",
    ] {
        studio.run(&format!("playlist {line}")).exits(0);
    }
    assert_eq!(
        text_of(&studio, "playlist show mix"),
        "   length  song\n1  1:00    three\n2  1:00    one\n"
    );
    for (line, code, reason) in [
        ("show other", 1, "no playlist named"),
        ("remove mix 3", 1, "it has 2"),
        ("add mix zebra", 1, "not in the library"),
        ("remove my mix", 2, "in quotes"),
        ("play", 2, "lanradio playlist play <NAME>"),
    ] {
        studio
            .run(&format!("playlist {line}"))
            .exits(code)
            .says(&[reason]);
    }

    studio.run("playlist play mix").exits(0).says(&["2 songs"]);
    room.wait_event_that("track", |track| track["title"] == "three");
    studio
        .run("playlist save Queue")
        .exits(0)
        .says(&["2 songs"]);
    assert_eq!(titles(&studio, "queue"), ["three", "one"]);
    studio.run("playlist delete mix").exits(0);
    assert_eq!(
        json_of(&studio, "playlist list --json"),
        json!({ "playlists": [{ "name": "Queue", "songs": 2 }] })
    );
}

#[test]
#[ignore = "slow"]
fn long_playlist_comes_in_pages_and_keeps_songs_that_have_left_the_library() {
    let studio = Studio::new();
    fs::create_dir(studio.path("music")).unwrap();
    fs::write(studio.path("music/a.mp3"), tagged_mp3(&[("TIT2", "A")])).unwrap();
    let room = room(&studio, "--library music");
    wait_for_songs(&studio, 1);
    let known = api(&room, "library/songs", None).1["songs"][0]["id"].clone();
    let gone = json!("00000000000000ab");
    let songs = [vec![known; 4_999], vec![gone.clone()]].concat();
    let (status, done) = api(
        &room,
        "playlists/save",
        Some(json!({ "name": "long", "songs": songs })),
    );
    assert_eq!((status, &done["added"]), (200, &json!(5_000)));
    let last = json!({ "name": "long", "offset": 4_999, "total": 5_000, "songs": [{ "id": gone, "available": false }] });
    let (status, mut page) = api(&room, "playlists?name=LONG&offset=4999", None);
    let entries = page.as_object_mut().unwrap().remove("entries").unwrap();
    assert_eq!(entries.as_array().unwrap().len(), 1);
    assert_eq!((status, page), (200, last));
    assert_eq!(titles(&studio, "long").len(), 5_000);
    for (command, body, status) in [
        ("playlists/add", json!({ "name": "long", "find": "a" }), 409),
        (
            "playlists/save",
            json!({ "name": "empty", "songs": [] }),
            200,
        ),
        (
            "playlists/save",
            json!({ "name": "x", "find": "a", "queue": true }),
            400,
        ),
        ("playlists/save", json!({ "name": "", "find": "a" }), 400),
        (
            "playlists/move",
            json!({ "name": "long", "position": 0 }),
            400,
        ),
        ("playlists/delete", json!({ "name": "x" }), 404),
        (
            "radios/save",
            json!({ "name": "x", "address": "file:///a.mp3" }),
            400,
        ),
        ("radios/delete", json!({ "name": "x" }), 404),
    ] {
        assert_eq!(
            api(&room, command, Some(body.clone())).0,
            status,
            "{command} {body}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn playlists_radios_and_settings_survive_a_kill_and_are_restored_from_a_backup() {
    let studio = studio_with_library();
    let disk = studio.path("disk");
    let on_disk = |line| studio.start_with(&[("XDG_STATE_HOME", disk.to_str().unwrap())], line);
    let first = on_disk("listen --output null --library music --resident");
    wait_for_songs(&studio, 3);
    let address = format!("https://fm.example/live?token={}", "x".repeat(2_000));
    for line in [
        "playlist add Mix two",
        &format!("radio add FM {address}"),
        "site guests on",
        "site wish-limit 5",
        "site networks 10.88.0.0/24 fd00:88::/64",
        "site separate-streams on",
    ] {
        studio.run(line).exits(0);
    }
    for line in [
        "site guests maybe",
        "site wish-limit 0",
        "site networks",
        "site networks 10.88.0.1",
        "site separate-streams maybe",
        "radio add FM a.mp3",
    ] {
        studio.run(line).exits(2);
    }
    first.kill();
    first.wait();
    on_disk("site export site.json").finish().exits(0);

    let _second = room(&studio, "--library music");
    wait_for_songs(&studio, 3);
    assert_eq!(json_of(&studio, "radio --json")["radios"], json!([]));
    studio.run("site import site.json").exits(0);
    assert_eq!(titles(&studio, "mix"), ["two"]);
    assert_eq!(
        json_of(&studio, "radio --json")["radios"][0]["address"],
        address
    );
    assert_eq!(
        text_of(&studio, "radio"),
        "radio  address\nFM     fm.example/live\n"
    );
    let site = json_of(&studio, "rooms --json");
    assert_eq!(
        [&site["radios"], &site["guests"], &site["wish_limit"]],
        [&json!([{ "name": "FM" }]), &json!(true), &json!(5)]
    );
    assert_eq!(site["unicast"], true);
    assert_eq!(
        site["guest_networks"],
        json!(["10.88.0.0/24", "fd00:88::/64"])
    );
    studio.run("site networks none 10.88.0.0/24").exits(1);
    studio.run("site networks none").exits(0);
    assert_eq!(
        json_of(&studio, "rooms --json")["guest_networks"],
        json!([])
    );
    studio.run("radio remove fm").exits(0);
    studio
        .run("radio play fm")
        .exits(1)
        .says(&["no radio named"]);
}

#[test]
#[ignore = "slow"]
fn site_guests_allows_wishes_with_or_without_uploads() {
    let studio = Studio::new();
    let _room = room(&studio, "");
    for (mode, may_upload) in [("wishes", false), ("on", true)] {
        studio.run(&format!("site guests {mode}")).exits(0);
        let site = json_of(&studio, "rooms --json");
        assert_eq!(
            [&site["guests"], &site["guest_uploads"]],
            [true, may_upload]
        );
    }
}

#[test]
#[ignore = "slow"]
fn private_radio_is_saved_but_not_fetched() {
    let studio = Studio::new();
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let _room = room(&studio, "");
    wait_until("the room to answer", || {
        json_of(&studio, "radio --json").is_object()
    });
    studio
        .run(&format!(
            "radio add own http://{}/",
            server.local_addr().unwrap()
        ))
        .exits(0);
    studio
        .run("radio play own")
        .exits(1)
        .says(&["--allow-private-addresses"]);
    server.set_nonblocking(true).unwrap();
    assert!(server.accept().is_err(), "it has connected");
}

#[test]
#[ignore = "slow"]
fn clear_of_another_station_is_undone_after_its_music_has_ended() {
    let studio = studio_with_library();
    // Without a listener, the station would pause at some moment, and then stay on air.
    let bar = room(&studio, "--station bar");
    let room = room(&studio, "--library music");
    wait_for_songs(&studio, 3);
    wait_until("both rooms to know the library and each other", || {
        [&room, &bar]
            .map(|node| api(node, "site", None).1)
            .iter()
            .all(|site| {
                site["library"]["songs"] == 3 && site["rooms"].as_array().unwrap().len() == 2
            })
    });
    let post = |command: &str, body: Value| {
        let (status, answer) = api(&room, &format!("stations/bar/{command}"), Some(body));
        assert_eq!(status, 200, "{command}: {answer}");
    };
    let total = || api(&room, "stations/bar/queue", None).1["total"].as_u64();
    post("enqueue", json!({ "folder": "" }));
    wait_until("the songs to be queued", || total() == Some(3));
    bar.wait_event("track");
    post("clear", json!({}));
    post("next", json!({}));
    bar.wait_event("off_air");
    wait_until("the music to end", || {
        let site = api(&room, "site", None).1;
        let mut stations = site["stations"].as_array().unwrap().iter();
        !stations.any(|station| station["on_air"] == true)
    });
    post("undo", json!({}));
    wait_until("the songs to be back", || total() >= Some(2));
}

#[test]
#[ignore = "slow"]
fn plain_listener_keeps_its_changes_undoes_them_after_a_restart_and_hands_them_to_a_resident() {
    let studio = Studio::new();
    let disk = studio.path("disk");
    let on_disk = |line| studio.start_with(&[("XDG_STATE_HOME", disk.to_str().unwrap())], line);
    let address = || json_of(&studio, "radio --json")["radios"][0]["address"].clone();
    let start = |line| {
        let node = on_disk(line);
        wait_until("the room", || {
            studio.run("rooms --expect 1").code() == Some(0)
        });
        node
    };
    let first = start("listen --output null");
    studio
        .run("radio add FM http://fm.example/a")
        .exits(0)
        .says_not(&["replaced"]);
    studio
        .run("radio add fm http://fm.example/b")
        .exits(0)
        .says(&["replaced", "site undo"]);
    studio
        .run("radio add Club http://me:secret@fm.example/")
        .exits(1)
        .says(&["passphrase"]);
    first.kill();
    first.wait();

    let second = start("listen --output null");
    assert_eq!(address(), "http://fm.example/b");
    studio
        .run("site undo")
        .exits(0)
        .says(&["saved the radio fm"]);
    second.kill();
    second.wait();

    let resident = start("listen --output null --resident");
    assert_eq!(address(), "http://fm.example/a");
    resident.kill();
    resident.wait();
    on_disk("site reset")
        .finish()
        .exits(0)
        .says(&["wrote a backup"]);
    let backup = fs::read_dir(disk.join("lanradio/backups"))
        .unwrap()
        .next()
        .unwrap()
        .unwrap();
    assert!(
        fs::read_to_string(backup.path())
            .unwrap()
            .contains("http://fm.example/a")
    );
}

#[test]
#[ignore = "slow"]
fn login_is_hidden_in_lists_and_on_the_disk_and_kept_in_a_backup() {
    let studio = Studio::new();
    studio.run("key").exits(0);
    let disk = studio.path("disk");
    let _room = studio.start_with(
        &[("XDG_STATE_HOME", disk.to_str().unwrap())],
        "listen --output null --resident",
    );
    wait_until("the room", || {
        studio.run("rooms --expect 1").code() == Some(0)
    });
    studio
        .run("radio add Club http://me:secret@fm.example/live")
        .exits(0);
    let listed = json_of(&studio, "radio --json")["radios"][0]["address"].clone();
    assert_eq!(listed, "http://fm.example/live");
    studio
        .run("radio add Club http://fm.example/live")
        .exits(0)
        .says_not(&["replaced"]);
    let file = fs::read(disk.join("lanradio/resident/1/site")).unwrap();
    assert!(!String::from_utf8_lossy(&file).contains("secret"));
    assert!(text_of(&studio, "site export").contains("\"http://me:secret@fm.example/live\""));
}
