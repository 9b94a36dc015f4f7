//! Tests that run the commands of `docs/operate/recovery.md` in a café with a counter and a terrace.
//!
//! `setup` cannot run here, so the computers start as it would leave them.

use std::fs;

use serde_json::{Value, json};
use testkit::{Finished, Process, wait_until};

use super::building::Building;
use super::client::{Client, column, items};
use crate::friends::site_name::resolve;

const COUNTER: usize = 0;
const TERRACE: usize = 1;
const NEW_COUNTER: usize = 2;
const NEW_TERRACE: usize = 3;
const SONGS: [&str; 2] = ["alto", "brass"];

#[test]
fn new_computer_takes_the_room_and_shares_it_when_the_old_one_returns() {
    let (cafe, [_counter, terrace]) = Cafe::open();
    let client = cafe.client(COUNTER);
    let old_id = cafe.client(TERRACE).own_speaker()["id"].take();
    cafe.lose(terrace);

    let new = cafe.boot_with_music(NEW_TERRACE, "");
    let new_id = cafe.client(NEW_TERRACE).own_speaker()["id"].take();
    client.wait("site", |site| items(&site["rooms"]).len() == 3);
    client.wait("library", |library| {
        items(&library["sources"])
            .iter()
            .any(|source| source["available"] == true && source["songs"] == SONGS.len())
    });
    cafe.follow(COUNTER, "Replace it");
    let speaker = &wait_complete(&client, 1)["rooms"][1]["speakers"][0];
    assert_eq!(speaker["id"], new_id);
    assert_eq!(speaker["replaces"], json!([old_id]));
    new.wait_event_that("volume", |volume| volume["percent"] == 30);

    let old = cafe.boot_with_music(TERRACE, "");
    for host in [COUNTER, TERRACE, NEW_TERRACE] {
        wait_complete(&cafe.client(host), 2);
    }
    cafe.building
        .run(COUNTER, "playlist play Dinner --station Garden");
    for room in [&old, &new] {
        room.wait_event_that("track", |track| track["title"] == SONGS[0]);
    }
}

#[test]
fn removed_computer_leaves_no_room_or_folder_and_its_music_returns_with_it() {
    let (cafe, [_counter, terrace]) = Cafe::open();
    let client = cafe.client(COUNTER);
    cafe.lose(terrace);
    let away = client.get("library/away?computer=Terrace");
    assert_eq!(column(&away["songs"], "title"), SONGS, "{away}");

    cafe.follow(COUNTER, "Remove it");
    client.wait("library", |library| library["sources"] == json!([]));
    client.wait("site", |site| {
        let mut codes = column(&site["problems"], "code").into_iter();
        column(&site["rooms"], "name") == ["Counter"]
            && codes.all(|code| code == "playlist_incomplete")
    });

    let _terrace = cafe.boot_with_music(TERRACE, "");
    wait_playlist(&client);
}

#[test]
fn building_is_restored_even_if_its_passphrase_is_forgotten() {
    let (cafe, rooms) = Cafe::open();
    let lan = &cafe.building.lan;
    let before = cafe.client(COUNTER).get("site");
    cafe.follow(COUNTER, "Before it happens");
    assert!(section("A forgotten passphrase").contains("`sudo lanradio key show`"));
    let shown = lan.run(COUNTER, "key show").exits(0).says_not(&["created"]);
    assert_eq!(shown.stdout, fs::read(lan.path("lanradio.key")).unwrap());
    drop(rooms);

    fs::remove_file(lan.path("lanradio.key")).unwrap();
    lan.run(NEW_COUNTER, "key")
        .exits(0)
        .says(&["created", "new passphrase"]);
    let _counter = cafe.boot(NEW_COUNTER, "--name Counter");
    let imported = cafe.follow(NEW_COUNTER, "Restore the building");
    imported.says(&["Terrace", "Dinner"]);
    let _terrace = cafe.boot_with_music(NEW_TERRACE, "--name Terrace");
    let after = wait_complete(&cafe.client(NEW_COUNTER), 1);
    assert_eq!(after["host_name"], before["host_name"]);
    let printed = before["host_name"].as_str().unwrap();
    wait_until("the printed address", || {
        resolve(&lan.hosts[COUNTER], printed).is_some()
    });
}

struct Cafe {
    building: Building,
}

impl Cafe {
    /// Also returns the two rooms. The terrace has the music.
    fn open() -> (Cafe, [Process; 2]) {
        let cafe = Cafe {
            building: Building::new(4),
        };
        cafe.building.lan.lock();
        let rooms = [
            cafe.boot(COUNTER, "--name Counter"),
            cafe.boot_with_music(TERRACE, ""),
        ];
        let client = cafe.client(COUNTER);
        client.wait("library", |library| library["songs"] == SONGS.len());
        for line in [
            &format!("rooms rename {} Terrace", host_name()),
            "volume Terrace 30",
            "rooms delay Terrace 20ms",
            "rooms channel Terrace mono",
            "rooms bass Terrace -6",
            "rooms treble Terrace 3",
            "tune Terrace Garden",
            "playlist add Dinner alto",
            "playlist add Dinner brass",
        ] {
            cafe.building.run(COUNTER, line);
        }
        wait_complete(&client, 1);
        (cafe, rooms)
    }

    fn client(&self, host: usize) -> Client {
        Client::new(&self.building.lan, host)
    }

    fn boot(&self, host: usize, flags: &str) -> Process {
        let line = format!("listen --resident --output null {flags}");
        let room = self.building.start(host, &format!("host {host}"), &line);
        self.client(host).own_speaker();
        room
    }

    /// Each computer has the same songs at a path of its own.
    fn boot_with_music(&self, host: usize, flags: &str) -> Process {
        let folder = self.building.lan.path(&format!("music-{host}"));
        if !fs::exists(&folder).unwrap() {
            for title in SONGS {
                self.building
                    .write_song(&format!("{folder}/{title}.wav"), 10, 440.0);
            }
        }
        self.boot(host, &format!("--library {folder} {flags}"))
    }

    /// Kills the terrace's computer, and waits until the counter misses it and its music.
    fn lose(&self, terrace: Process) {
        terrace.kill();
        let client = self.client(COUNTER);
        client.wait("site", |site| {
            column(&site["rooms"], "online") == [true, false]
        });
        client.wait("library", |library| library["unavailable"] == SONGS.len());
    }

    /// Runs the indented lines of a section, which must all succeed.
    #[track_caller]
    fn follow(&self, host: usize, heading: &str) -> Finished {
        let text = section(heading).replace("raspberrypi", &host_name());
        let commands: Vec<_> = text
            .lines()
            .filter(|line| line.starts_with("    "))
            .collect();
        assert!(!commands.is_empty(), "{heading} has no commands");
        self.building.shell(host, &commands.join("\n")).exits(0)
    }
}

fn section(heading: &str) -> String {
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/operate/recovery.md");
    let page = fs::read_to_string(page).unwrap();
    let mut sections = page.split("\n### ");
    sections
        .find_map(|text| text.strip_prefix(heading))
        .expect(heading)
        .into()
}

/// The name of a room that nobody has named.
fn host_name() -> String {
    lanradio_sys::host::name()
}

/// Waits until the café has its playlist and no problem, and the terrace has this many speakers with its settings. Returns the site.
#[track_caller]
fn wait_complete(client: &Client, speakers: usize) -> Value {
    let expected = json!({"online": true, "volume_percent": 30, "delay_ms": 20.0, "channel": "mono", "bass_db": -6, "treble_db": 3});
    wait_playlist(client);
    client.wait("site", |site| {
        let terrace = &site["rooms"][1];
        let mut settings = expected.as_object().unwrap().iter();
        column(&site["rooms"], "name") == ["Counter", "Terrace"]
            && terrace["station"] == "Garden"
            && settings.all(|(name, value)| {
                column(&terrace["speakers"], name) == vec![value.clone(); speakers]
            })
            && site["problems"] == json!([])
    })
}

#[track_caller]
fn wait_playlist(client: &Client) {
    client.wait("playlists?name=Dinner", |page| {
        column(&page["songs"], "title") == SONGS && column(&page["songs"], "available") == [true; 2]
    });
}
