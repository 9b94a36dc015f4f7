//! Bells and playlists whose files have gone or have changed their names.

use std::fs;

use jiff::Timestamp;
use nix::sys::signal::Signal;
use serde_json::json;
use testkit::sound::{read_wav, strength, tone, wav};
use testkit::{Process, binary, wait_until};

use super::building::Building;
use super::client::{Client, column, items};

#[test]
fn bell_whose_sound_is_missing_rings_the_built_in_bell_and_is_a_problem() {
    /// The lowest mode of the built-in bell.
    const BELL_HZ: f64 = 880.0;
    const GONG_HZ: f64 = 150.0;
    let building = Building::new(1);
    let client = Client::new(&building.lan, 0);
    let heard = building.lan.wav("heard");
    let room = building.room(0, "hall", "--resident --clock untrusted");
    client.own_speaker();
    building.write_song("gong.wav", 1, GONG_HZ);
    for line in [
        "schedule zone UTC",
        "schedule add daily_08:00 --announce gong.wav",
    ] {
        building.output_of(binary(), 0, line);
    }
    shut_down(room);
    fs::remove_dir_all(building.disk(0).join("lanradio/resident/1/sounds")).unwrap();

    let line = format!(
        "listen --resident --clock untrusted --name hall --output {}",
        heard.display()
    );
    let room = building.start(0, "again", &line);
    client.own_speaker();
    let time: Timestamp = "2097-03-04T07:59:55Z".parse().unwrap();
    client.post(
        "schedule/time",
        json!({"unix_ms": time.as_millisecond()}).to_string().into(),
    );
    assert_eq!(room.wait_event("bell")["outcome"], "rang");
    client.wait("problems", |report| {
        items(&report["problems"]).iter().any(|problem| {
            problem["code"] == "cannot_ring" && problem["text"].to_string().contains("gong.wav")
        })
    });
    wait_until("a second of sound", || {
        fs::metadata(&heard).is_ok_and(|file| file.len() > 4 * 48_000)
    });
    shut_down(room);
    let samples = read_wav(&heard);
    let loudest = |hz| {
        samples
            .chunks(9_600)
            .map(|part| strength(part, hz))
            .fold(0.0, f64::max)
    };
    assert!(loudest(BELL_HZ) > 500.0 && loudest(GONG_HZ) < 500.0);
}

#[test]
fn playlist_keeps_its_songs_when_they_are_renumbered() {
    let album = Album::new();
    let room = album.start_with_playlist();
    album.insert_first_song();
    album.client.post("library/rescan", "{}".into());
    album.assert_playlist_kept();
    shut_down(room);
    album.assert_playlist_plays(&album.start("again"));
}

#[test]
fn playlist_keeps_its_songs_when_they_are_renumbered_while_the_resident_is_off() {
    let album = Album::new();
    shut_down(album.start_with_playlist());
    album.insert_first_song();
    album.assert_playlist_plays(&album.start("again"));
}

fn shut_down(room: Process) {
    room.signal(Signal::SIGTERM);
    room.wait_for_code(0);
}

/// A computer with the songs `01.wav` to `03.wav`.
struct Album {
    building: Building,
    client: Client,
}

impl Album {
    const PLAYLIST: [&str; 2] = ["Brass", "Cymbal"];

    fn new() -> Album {
        let building = Building::new(1);
        let client = Client::new(&building.lan, 0);
        fs::create_dir(building.lan.path("music")).unwrap();
        let album = Album { building, client };
        for (number, title) in [(1, "Alto"), (2, "Brass"), (3, "Cymbal")] {
            album.write(number, title);
        }
        album
    }

    fn path(&self, number: usize) -> String {
        self.building.lan.path(&format!("music/{number:02}.wav"))
    }

    fn write(&self, number: usize, title: &str) {
        let song = wav(48_000, &tone(2_000, 440.0), &[(b"INAM", title.as_bytes())]);
        fs::write(self.path(number), song).unwrap();
    }

    fn start(&self, log: &str) -> Process {
        let line = format!(
            "listen --resident --output null --library {}",
            self.building.lan.path("music")
        );
        self.building.start(0, log, &line)
    }

    fn start_with_playlist(&self) -> Process {
        let room = self.start("first");
        self.client.wait("library", |library| library["songs"] == 3);
        for title in Album::PLAYLIST {
            self.building
                .run(0, &format!("playlist add Dinner {title}"));
        }
        room
    }

    /// Afterwards each of the three names belongs to another song.
    fn insert_first_song(&self) {
        for number in [3, 2, 1] {
            fs::rename(self.path(number), self.path(number + 1)).unwrap();
        }
        self.write(1, "Overture");
    }

    fn assert_playlist_kept(&self) {
        self.client.wait("library/songs", |page| {
            column(&page["songs"], "title") == ["Overture", "Alto", "Brass", "Cymbal"]
        });
        self.client.wait("playlists?name=Dinner", |page| {
            column(&page["songs"], "title") == Album::PLAYLIST
                && column(&page["songs"], "available") == [true; 2]
        });
    }

    fn assert_playlist_plays(&self, room: &Process) {
        self.assert_playlist_kept();
        self.building.run(0, "playlist play Dinner");
        assert_eq!(
            column(&room.wait_events("track", 2).into(), "title"),
            Album::PLAYLIST
        );
    }
}
