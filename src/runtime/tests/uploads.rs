//! Songs that are uploaded to a running node.

use std::net::SocketAddr;
use std::sync::Arc;

use serde_json::{Value, json};
use tokio::sync::{Semaphore, oneshot};

use super::{Flags, Id, World, flags, no_standby};
use crate::api::access::Role;
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::remotes::Control;
use crate::api::role::GetRole;
use crate::features::station::request::{AddUpload, GetQueue, MayUpload};
use crate::sources::encoder::Encoding;
use crate::sources::upload::spool::Spool;
use crate::sources::upload::uploads::{Accepted, Kind, Place, Progress, Upload};
use lanradio_core::site::{Edit, GuestMode};
use lanradio_core::station::queue::{self, EntryId};
use lanradio_media::opus::EncoderConfig;
use lanradio_wire::command::Change;
use lanradio_wire::keys::{Key, Keyring};

const END: Place = Place::Queue(queue::Place::End);
const MINUTE: u64 = 60 * 50;

/// Uploads a song as the route of a resident does. Returns what the node has handed over to be stored.
fn upload_to_keep(world: &mut World, from: SocketAddr, node: Id, name: &str) -> Option<Accepted> {
    let mut file = Spool::new(None, 100).unwrap();
    file.write(name.as_bytes()).unwrap();
    world.disk.put_at(file.path(), name, Some(5));
    let permit = Arc::new(Semaphore::new(1)).try_acquire_owned().unwrap();
    let (mut upload, response) = Upload::new(file, (name.into(), END), permit);
    let (hand_over, mut accepted) = oneshot::channel();
    upload.kind = Kind::Lasting(hand_over);
    world
        .ask_from(from, node, AddUpload(upload.into()))
        .unwrap();
    world.until("the end of a response", |_| response.is_closed());
    accepted.try_recv().ok()
}

#[test]
fn upload_of_a_guest_is_marked_on_every_node_and_only_that_of_staff_is_kept() {
    let mut world = World::with(&["a"]);
    let room = world.listen("room", &flags());
    let with_guests = Flags {
        control: Control::Guests,
        ..flags()
    };
    let sender = world.send("kitchen", &["a"], &with_guests);
    world.wait_event(room, "tuned_in");
    world.run(1.0);
    let guest = SocketAddr::from(([10, 0, 0, 99], 40_000));
    assert!(upload_to_keep(&mut world, guest, sender, "guest").is_none());
    let staff = world[room].addr;
    let kept = upload_to_keep(&mut world, staff, sender, "staff").unwrap();
    world.run(2.0);
    for node in [room, sender] {
        let songs = world.ask(node, GetQueue).unwrap().songs;
        let marks = songs
            .iter()
            .map(|song| (&*song.title, song.guest_upload, song.wish));
        assert_eq!(
            Vec::from_iter(marks),
            [
                ("a", false, false),
                ("guest", true, true),
                ("staff", false, false)
            ]
        );
        let in_library = lanradio_catalog::SongId(kept.file.digest());
        assert_eq!(songs[2].source.unwrap().location(), in_library.location());
    }
}

#[test]
fn upload_of_a_guest_is_a_wish_that_counts_and_can_be_withdrawn() {
    let mut world = World::with(&["b"]);
    world.disk.put("a", 60);
    let room = world.listen("room", &flags());
    let sender = world.send("kitchen", &["a", "b"], &flags());
    world.wait_event(room, "tuned_in");
    for edit in [
        Edit::Guests(GuestMode::WishesAndUploads),
        Edit::WishLimit(1),
    ] {
        world.edit_site(room, edit).unwrap();
    }
    world.run(1.0);
    let [guest, other] = [98, 99].map(|host| SocketAddr::from(([10, 0, 0, host], 40_000)));
    upload_to_keep(&mut world, guest, room, "guest");
    assert_eq!(world.titles(sender), ["a*", "guest", "b"]);
    let refusal = world.ask_from(guest, sender, MayUpload);
    assert_eq!(refusal, Err(RequestError::TooManyWishes(1)));
    world.ask_from(other, sender, MayUpload).unwrap();

    let song = world.song(room, "guest").to_string();
    let (_, me) = world.fetch_from(guest, sender, "/api/v1/me", None);
    assert!(song.ends_with(me["wish_tag"].as_str().unwrap()));
    let body = json!({ "song": song }).to_string();
    for (from, status) in [(other, 403), (guest, 200)] {
        let response = world.fetch_from(from, sender, "/api/v1/withdraw", Some(&body));
        assert_eq!(response.0, status, "{response:?}");
    }
    assert_eq!(world.titles(sender), ["a*", "b"]);
    world.ask_from(guest, sender, MayUpload).unwrap();
}

#[test]
fn uploader_learns_that_the_song_was_removed_while_it_was_encoded() {
    let mut world = World::with(&["a"]);
    let sender = world.send("kitchen", &["a"], &flags());
    world.wait_event(sender, "track");
    let file = Spool::new(None, 100).unwrap();
    world.disk.put_at(file.path(), "long", Some(1_200));
    let permit = Arc::new(Semaphore::new(1)).try_acquire_owned().unwrap();
    let (upload, mut response) = Upload::new(file, ("long".into(), END), permit);
    world.ask(sender, AddUpload(upload.into())).unwrap();
    world.until("the first line", |_| !response.is_empty());
    let Ok(Progress::Queued { id, .. }) = response.try_recv() else {
        panic!("the song is not queued");
    };
    world.change(sender, Change::Remove(id));
    world.until("the end of the response", |_| response.is_closed());
    let error = "the song has been removed from the queue".into();
    assert_eq!(response.try_recv(), Ok(Progress::Failed { error }));
}

#[test]
fn switch_for_guests_uploads_holds_on_the_routes_of_every_node() {
    let mut world = World::new();
    let [hall, bar] = ["hall", "bar"].map(|name| world.listen(name, &flags()));
    world.run(2.0);
    let guest = SocketAddr::from(([10, 0, 0, 99], 40_000));
    for (setting, may_upload) in [
        (r#"{"on": true, "uploads": false}"#, false),
        (r#"{"on": true}"#, true),
    ] {
        let edit = world.fetch_from(world[hall].addr, hall, "/api/v1/site/guests", Some(setting));
        assert_eq!(edit.0, 200, "{edit:?}");
        world.run(1.0);
        for node in [hall, bar] {
            let (_, me) = world.fetch_from(guest, node, "/api/v1/me", None);
            assert_eq!(me["role"], "guest");
            assert_eq!(me["may_upload"], may_upload);
            let (_, site) = world.fetch_from(guest, node, "/api/v1/site", None);
            assert_eq!(site["guest_uploads"], may_upload);
            world.ask(node, MayUpload).unwrap();
            if may_upload {
                // The route would now write the file on a real thread.
                world.ask_from(guest, node, MayUpload).unwrap();
            } else {
                let (status, error) =
                    world.fetch_from(guest, node, "/api/v1/songs?name=a", Some("music"));
                assert_eq!((status, &error["code"]), (403, &json!("forbidden")));
            }
        }
    }
}

#[test]
fn upload_that_arrives_after_guests_were_turned_off_is_refused() {
    let mut world = World::new();
    let locked = Flags {
        passphrase: Some(Keyring::from(Key::new([1; 32])).into()),
        ..flags()
    };
    let room = world.listen("room", &locked);
    world.run(1.0);
    // The server has let these requests in while there were guests.
    let guest = SocketAddr::from(([10, 0, 0, 99], 40_000));
    let file = Spool::new(None, 100).unwrap();
    let permit = Arc::new(Semaphore::new(1)).try_acquire_owned().unwrap();
    let (upload, _response) = Upload::new(file, ("song".into(), END), permit);
    let refusal = world
        .ask_from(guest, room, AddUpload(upload.into()))
        .unwrap_err();
    assert_eq!(refusal.code(), ErrorCode::Forbidden);
    assert_eq!(
        world.ask_from(guest, room, GetRole).unwrap().role,
        Role::Viewer
    );
}

#[test]
#[ignore = "slow"]
fn long_upload_plays_to_its_end_on_a_lone_listener_without_standby() {
    let mut world = World::new();
    let room = world.listen("room", &no_standby());
    for round in 1..=2 {
        let seconds = if round == 1 { 330 } else { 2 };
        let upload = world.upload(room, "song", Some(seconds), END);
        assert_eq!(
            (&upload.lines[0]["title"], &upload.lines[0]["duration_ms"]),
            (&json!("song"), &json!(seconds * 1_000))
        );
        assert_eq!(upload.lines[1..], [json!({ "safe_on": 0 })]);
        world.run(seconds as f64 + 5.0);
        assert_eq!(world[room].runs()[round - 1..], [("song", 0, seconds * 50)]);
        assert_eq!(world[room].events("off_air").len(), round);
        assert!(!upload.has_file());
        assert_eq!(world[room].member().frames.bytes_held(), 0);
    }
    assert_eq!(world[room].warnings(), [""; 0]);
}

#[test]
fn uploads_play_in_their_places_with_the_settings_of_their_node() {
    let mut world = World::with(&["a", "b"]);
    let config = EncoderConfig {
        bitrate_kbps: 32,
        complexity: 3,
    };
    let room = world.listen(
        "room",
        &Flags {
            encoding: Encoding {
                config,
                levels: true,
                has_fallback: false,
            },
            ..no_standby()
        },
    );
    let sender = world.send("kitchen", &["a", "b"], &flags());
    world.wait_event(room, "tuned_in");
    let last = world.upload(room, "last", Some(5), END);
    let before = queue::Place::Before(EntryId(
        super::track_id(last.lines[0]["id"].as_str().unwrap()).0,
    ));
    world.upload(room, "third", Some(5), Place::Queue(before));
    world.upload(room, "next", Some(5), Place::Queue(queue::Place::Next));
    assert_eq!(world.titles(sender), ["a*", "next", "b", "third", "last"]);
    let encoding = world.disk.encoding_of("last");
    assert_eq!(
        (
            encoding.config.bitrate_kbps,
            encoding.config.complexity,
            encoding.levels
        ),
        (32, 3, true)
    );
    let status = world.status(sender);
    let roles: Vec<&Value> = status["nodes"]
        .as_array()
        .unwrap()
        .iter()
        .map(|node| &node["role"])
        .collect();
    assert_eq!(roles, ["leader", "listener"]);
}

#[test]
#[ignore = "slow"]
fn upload_that_is_reported_safe_survives_its_node() {
    for receiver in [flags(), no_standby()] {
        let mut world = World::new();
        world.disk.put("a", 10);
        let receiver = world.listen("receiver", &receiver);
        let room = world.listen("room", &flags());
        world.send("kitchen", &["a"], &flags());
        world.wait_event(room, "tuned_in");
        let upload = world.upload(receiver, "wish", Some(200), END);
        assert!(
            upload.lines[1]["safe_on"].as_u64() >= Some(1),
            "{:?}",
            upload.lines
        );
        world.kill(receiver);
        world.run(215.0);
        assert_eq!(world[room].runs(), [("a", 0, 500), ("wish", 0, 10_000)]);
    }
}

#[test]
#[ignore = "slow"]
fn upload_of_two_days_is_encoded_as_needed_blocks_nothing_and_stops_when_removed() {
    let mut world = World::with(&["a"]);
    let room = world.listen("room", &flags());
    world.send("kitchen", &["a"], &flags());
    world.wait_event(room, "tuned_in");
    let days = world.upload(room, "days", Some(48 * 3_600), END);
    assert_eq!(days.lines[1], json!({ "safe_on": 0 }));
    assert_eq!(
        world.upload(room, "short", Some(3), END).lines[1],
        json!({ "safe_on": 1 })
    );
    world.run(10.0);
    assert!((MINUTE..5 * MINUTE).contains(&world.disk.frames_encoded("days")));
    assert!(days.has_file());

    let song = world.song(room, "days");
    world.change(room, Change::Remove(song));
    world.run(2.0);
    assert_eq!(world.disk.encoders(), 0);
    assert!(!days.has_file());
    world.run(55.0);
    assert_eq!(world[room].songs(), ["a", "short"]);
}

#[test]
fn upload_at_the_end_of_a_long_playlist_of_its_node_is_safe_at_once() {
    let songs: Vec<_> = (0..20).map(|n| n.to_string()).collect();
    let mut world = World::new();
    for song in &songs {
        world.disk.put(song, 300);
    }
    world.listen("room", &flags());
    let sender = world.send("kitchen", &songs, &flags());
    world.run(10.0);
    let began = world.now;
    assert_eq!(
        world.upload(sender, "wish", Some(200), END).lines[1],
        json!({ "safe_on": 1 })
    );
    assert!(world.now.since(began).as_secs() < 5);
}

#[test]
fn unplayable_upload_is_refused_and_founds_no_station() {
    let mut world = World::new();
    let room = world.listen("room", &flags());
    let upload = world.upload(room, "letter", None, END);
    assert!(
        matches!(&upload.lines[..], [line] if line["error"].as_str().unwrap().starts_with("letter: ")),
        "{:?}",
        upload.lines
    );
    world.run(3.0);
    assert!(
        !upload.has_file() && world[room].events("on_air").is_empty() && world[room].exit.is_none()
    );
}

#[test]
fn files_of_uploads_are_limited_and_those_of_encoded_songs_make_room() {
    let mut world = World::new();
    world.disk.put("a", 3_600);
    let sender = world.send("kitchen", &["a"], &flags());
    world.wait_event(sender, "track");
    let short = world.upload(sender, "short", Some(3), Place::Queue(queue::Place::Next));
    let long: Vec<_> = (0..129)
        .map(|n| world.upload(sender, &n.to_string(), Some(7_200), END))
        .collect();
    assert!(!short.has_file() && long[..128].iter().all(|upload| upload.has_file()));
    assert!(
        long[128].lines[0]["error"]
            .as_str()
            .unwrap()
            .contains("too many uploaded songs"),
        "{:?}",
        long[128].lines
    );
    world.change(sender, Change::Next(None));
    assert_eq!(world.wait_events(sender, "track", 2)["title"], "short");
}
