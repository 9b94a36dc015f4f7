//! Stations that are started from the library, and the role of guests.

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::capture::Capture;
use testkit::sound::{tone, wav};
use testkit::{Host, Lan, Process, wait_until};

/// A network whose first host offers the long songs "Édith", "Bob" and "Cleo", and has no speaker.
fn with_library(hosts: usize, flags: &str) -> (Lan, Process) {
    let lan = Lan::new(hosts);
    lan.wait_links();
    let folder = lan.path("music");
    std::fs::create_dir(&folder).unwrap();
    let song = wav(48_000, &tone(120_000, 440.0), &[]);
    for name in ["Édith", "Bob", "Cleo"] {
        std::fs::write(format!("{folder}/{name}.wav"), &song).unwrap();
    }
    let server = start(
        &lan,
        0,
        "server",
        &format!("send --library {folder} {flags}"),
    );
    wait_until("the folder to be scanned", || {
        json_of(&lan, 0, "library --json")["songs"] == 3
    });
    (lan, server)
}

fn start(lan: &Lan, host: usize, name: &str, line: &str) -> Process {
    lan.start_with(
        host,
        name,
        &line.split_whitespace().collect::<Vec<_>>(),
        |_| {},
    )
}

fn json_of(lan: &Lan, host: usize, line: &str) -> Value {
    serde_json::from_slice(&lan.run(host, line).stdout).unwrap_or_default()
}

/// Waits until `node` itself has the library. The `library` command might ask another node instead.
fn wait_for_library(lan: &Lan, host: usize, node: &Process) {
    wait_until("the library to spread", || {
        request(lan, host, (node, "library"), None).1["songs"] == 3
    });
}

/// Sends an API request from the host `phone`. It is a POST if it has a body.
fn request(
    lan: &Lan,
    phone: usize,
    (node, path): (&Process, &str),
    body: Option<Value>,
) -> (u16, Value) {
    request_at(&lan.hosts[phone], (&node.page(), path), body)
}

fn request_at(phone: &Host, (page, path): (&str, &str), body: Option<Value>) -> (u16, Value) {
    let url = format!("{}/api/v1/{path}", page.trim_end_matches('/'));
    phone.enter(move || {
        let config = ureq::Agent::config_builder()
            .http_status_as_error(false)
            .proxy(None);
        let agent: ureq::Agent = config.build().into();
        let response = match body {
            Some(body) => agent
                .post(url)
                .content_type("application/json")
                .send(body.to_string()),
            None => agent.get(url).call(),
        };
        let mut response = response.unwrap();
        let answer = serde_json::from_slice(&response.body_mut().read_to_vec().unwrap());
        (response.status().as_u16(), answer.unwrap())
    })
}

#[test]
fn station_sends_media_only_while_a_room_listens() {
    let (lan, _server) = with_library(2, "");
    let room = start(&lan, 1, "bar", "listen --output null --name bar");
    wait_until("the room to be listed", || {
        lan.run(1, "tune bar off").code() == Some(0)
    });
    lan.run(1, "add --find nobody --station jazz")
        .exits(1)
        .says(&["not in the library"]);
    let is_paused = || json_of(&lan, 1, "queue --json --station jazz")["paused"] == true;
    let assert_silent = || {
        wait_until("the station to pause", is_paused);
        // The frames up to the pause may still be on their way.
        wait_until("a second without media", || {
            let capture = Capture::start(&lan);
            std::thread::sleep(std::time::Duration::from_secs(1));
            capture.media_count() == 0
        });
        assert!(is_paused());
    };

    lan.run(0, "add --find edith --station jazz")
        .exits(0)
        .says(&["added Édith"]);
    lan.run(0, "add --find bob --station JAZZ").exits(0);
    assert_silent();
    lan.run(1, "tune bar jazz").exits(0);
    room.wait_event_that("track", |track| track["title"] == "Édith");
    lan.run(1, "tune bar off").exits(0);
    assert_silent();
    let queue = json_of(&lan, 1, "queue --json --station jazz");
    assert_eq!(
        [0, 1].map(|at| &queue["songs"][at]["title"]),
        ["Édith", "Bob"]
    );
}

#[test]
fn station_with_several_hosts_pauses_and_is_not_borrowed() {
    let (lan, server) = with_library(2, "");
    let room = start(&lan, 1, "bar", "listen --output null");
    wait_for_library(&lan, 1, &room);
    let pages = [&server, &room].map(Process::page);
    std::thread::scope(|scope| {
        for (host, page) in lan.hosts.iter().zip(&pages) {
            let body = Some(json!({ "find": "bob" }));
            scope.spawn(move || {
                assert_eq!(
                    request_at(host, (page, "stations/jazz/enqueue"), body).0,
                    200
                )
            });
        }
    });
    // A room picks a station by itself after 1.5 s, and reports once a second.
    let reports = room.events_named("stats").len();
    room.wait_events("stats", reports + 3);
    wait_until("the station to pause", || {
        json_of(&lan, 0, "queue --json --station jazz")["paused"] == true
    });
    assert!(room.events_named("track").is_empty());
}

#[test]
fn restarted_resident_continues_when_a_room_comes() {
    let (lan, first) = with_library(2, "");
    drop(first);
    let line = ["send", "--resident", "--library", &lan.path("music")];
    let disk = lan.dir.join("disk");
    let resident = |name| {
        lan.start_with(0, name, &line, |command| {
            _ = command.env("XDG_STATE_HOME", &disk)
        })
    };
    let server = resident("before");
    wait_until("the song to be added", || {
        lan.run(0, "add --find cleo").code() == Some(0)
    });
    wait_until("the station to pause", || {
        json_of(&lan, 0, "queue --json")["paused"] == true
    });
    wait_until("the queue to be stored", || {
        disk.join("lanradio/resident/1/queues")
            .read_dir()
            .is_ok_and(|mut files| files.next().is_some())
    });
    server.signal(Signal::SIGTERM);
    server.wait();
    let server = resident("after");
    server.wait_event("restored");
    let room = start(&lan, 1, "bar", "listen --output null");
    room.wait_event_that("track", |track| track["title"] == "Cleo");
    assert_eq!(json_of(&lan, 0, "queue --json")["paused"], false);
}

#[test]
fn pause_by_a_user_outlasts_the_next_listener() {
    let (lan, _server) = with_library(3, "");
    let first = start(&lan, 1, "bar", "listen --output null --station jazz");
    lan.run(0, "add --find cleo --station jazz").exits(0);
    first.wait_event("track");
    lan.run(0, "pause --station jazz").exits(0);
    let second = start(&lan, 2, "hall", "listen --output null --station jazz");
    second.wait_event_that("replica", |replica| replica["complete"] == true);
    assert_eq!(
        json_of(&lan, 0, "queue --json --station jazz")["paused"],
        true
    );
}

#[test]
fn guest_mode_spreads_to_all_nodes_and_requests_are_counted_across_them() {
    let (lan, server) = with_library(4, "--control guests");
    let (phone, other_phone) = (2, 3);
    let room = start(&lan, 1, "bar", "listen --output null --control everyone");
    let role = || request(&lan, phone, (&room, "me"), None).1["role"].clone();
    wait_until("the setting to spread", || role() == "guest");
    wait_for_library(&lan, 1, &room);
    lan.run(1, "site wish-limit 1").exits(0);
    lan.run(1, "add --find cleo").exits(0);
    room.wait_event("track");

    for (path, body) in [
        ("next", json!({})),
        ("undo", json!({})),
        ("stations/-/next", json!({})),
        ("enqueue", json!({ "folder": "" })),
        ("stations/new/enqueue", json!({ "find": "bob" })),
        ("site/guests", json!({ "on": false })),
    ] {
        assert_eq!(
            request(&lan, phone, (&room, path), Some(body)).0,
            403,
            "{path}"
        );
    }
    assert_eq!(request(&lan, phone, (&room, "site/export"), None).0, 403);
    let wish = |phone, node, song: &str| {
        let body = json!({ "find": song, "when": "now", "guest": 1 });
        request(&lan, phone, (node, "enqueue"), Some(body)).0
    };
    assert_eq!(wish(phone, &room, "bob"), 200);
    wait_until("the wish to reach the other node", || {
        request(&lan, phone, (&server, "queue"), None).1["total"] == 2
    });
    assert_eq!(wish(phone, &server, "edith"), 429);
    assert_eq!(wish(other_phone, &server, "edith"), 200);
    let queue = json_of(&lan, 0, "queue --json");
    assert_eq!(
        [0, 1, 2].map(|at| &queue["songs"][at]["title"]),
        ["Cleo", "Bob", "Édith"]
    );
    assert_eq!(queue["songs"][0]["state"], "playing");

    server.kill();
    assert_eq!(role(), "guest");
    lan.run(1, "site guests off").exits(0);
    assert_eq!(role(), "staff");
}

#[test]
fn with_a_passphrase_an_address_needs_the_password() {
    let lan = Lan::new(2);
    lan.wait_links();
    lan.lock();
    let room = start(&lan, 0, "bar", "listen --output null --control everyone");
    let address = format!("http://{}:9/jazz.mp3", lan.hosts[1].ip);
    for (path, body) in [
        ("enqueue", json!({ "address": address })),
        ("radios/save", json!({ "name": "Jazz", "address": address })),
    ] {
        let (status, answer) = request(&lan, 1, (&room, path), Some(body));
        assert_eq!(status, 403, "{answer}");
        assert!(answer.to_string().contains("password"), "{answer}");
    }
}
