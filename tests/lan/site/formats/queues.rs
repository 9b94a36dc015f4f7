//! The stored queues in `tests/fixtures/format-6/queues`, which have every mark that 0.1.5 kept in an id, and how they were made.
//!
//! Each `NAME.journal` was written by 0.1.5. `NAME.shown.json` is what that release showed after resuming it, and `NAME.read.json` is what
//! its `Saved::parse` read from it, including what no command shows.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::sound::{tone, wav};
use testkit::{Process, binary, wait_until};

use super::FORMAT_6;
use crate::site::building::Building;

/// The main station's file in a state directory.
const JOURNAL: &str = "lanradio/resident/1/queues/af1349b9f5f9a1a6";
const RESIDENT: &str = "listen --resident --clock trusted --output null";
/// The hosts of a [`Party`].
const ROOM: usize = 0;
const SENDER: usize = 1;
const GUEST: usize = 2;

/// A fixture's name, and the edits that lead to it.
type Recipe = (&'static str, fn(&mut Party));

const RECIPES: [Recipe; 13] = [
    ("wishes", |party| {
        party.enqueue(json!({"folder": "Jazz"}));
        party.wish();
    }),
    ("cleared-loop", |party| {
        party.enqueue(json!({"folder": "Jazz", "repeat": true}));
        party.run("clear");
    }),
    ("replaced", |party| {
        party.enqueue(json!({"folder": "Jazz"}));
        party.wish();
        party.enqueue(json!({"folder": "Rock", "when": "replace", "keep_wishes": true}));
    }),
    ("undone", |party| {
        party.enqueue(json!({"folder": "Jazz"}));
        party.wish();
        party.enqueue(json!({"folder": "Rock", "when": "replace"}));
        party.run("undo");
    }),
    ("shuffled-files", |party| {
        party.send_shuffled();
        party.enqueue(json!({"folder": "Rock"}));
    }),
    ("shuffled-request", |party| {
        party.enqueue(json!({"folder": "Jazz"}));
        party.enqueue(json!({"folder": "Rock", "shuffle": true}));
    }),
    ("shuffled-queue", |party| {
        party.enqueue(json!({"folder": "Jazz"}));
        party.run("shuffle");
        party.enqueue(json!({"folder": "Rock"}));
    }),
    ("interlude", |party| {
        party.enqueue(json!({"folder": "Jazz", "repeat": true}));
        party.enqueue(json!({"folder": "Rock", "when": "replace", "interlude": true}));
    }),
    ("cancelled-interlude", |party| {
        party.enqueue(json!({"folder": "Rock", "interlude": true}));
        party.run("clear");
    }),
    ("partial", Party::seek_far),
    ("idle-pause", Party::lose_listeners),
    ("every-mark", Party::leave_every_mark),
    // A resumed queue is written anew, so its marks are in the snapshot instead of the records.
    ("every-mark-resumed", |party| {
        party.leave_every_mark();
        party.restart();
    }),
];

#[test]
fn queues_of_format_6_resume_as_they_did_in_their_release() {
    for name in RECIPES.map(|(name, _)| name) {
        let shown = fs::read(fixture(name, "shown.json")).unwrap();
        let shown: Value = serde_json::from_slice(&shown).unwrap();
        assert_eq!(resume(name), shown, "{name}");
    }
}

/// Needs `LANRADIO_BINARY` to name a build of 0.1.5.
#[test]
#[ignore = "writes the fixture"]
fn write_missing() {
    for (name, edit) in RECIPES {
        let journal = fixture(name, "journal");
        if !journal.exists() {
            let mut party = Party::start();
            edit(&mut party);
            party.stop();
            fs::create_dir_all(journal.parent().unwrap()).unwrap();
            fs::copy(party.building.disk(ROOM).join(JOURNAL), journal).unwrap();
            let shown = format!("{:#}\n", resume(name));
            fs::write(fixture(name, "shown.json"), shown).unwrap();
        }
    }
}

fn fixture(name: &str, extension: &str) -> PathBuf {
    Path::new(FORMAT_6).join(format!("queues/{name}.{extension}"))
}

/// Starts a room whose disk holds only this fixture, and returns what it shows of the queue.
fn resume(name: &str) -> Value {
    let building = Building::new(1);
    let journal = building.disk(ROOM).join(JOURNAL);
    fs::create_dir_all(journal.parent().unwrap()).unwrap();
    fs::copy(fixture(name, "journal"), journal).unwrap();
    let room = building.start(ROOM, "room", RESIDENT);
    room.wait_event("restored");
    building.wait_output(binary(), ROOM, "queue --json", "title");
    assert!(!room.stderr().contains("damaged"), "{}", room.stderr());
    let queue = queue_of(&building);
    let song = |song: &Value| {
        let fields = ["id", "title", "state", "wish", "guest_upload"];
        fields
            .map(|field| (field, song[field].clone()))
            .into_iter()
            .collect()
    };
    let songs: Vec<Value> = queue["songs"]
        .as_array()
        .unwrap()
        .iter()
        .map(song)
        .collect();
    json!({
        "songs": songs,
        "position_ms": queue["position_ms"],
        "paused": queue["paused"],
        "repeat": queue["repeat"],
        "last_lap": queue["last_lap"] == true,
    })
}

fn queue_of(building: &Building) -> Value {
    serde_json::from_str(&building.output_of(binary(), ROOM, "queue --json")).unwrap()
}

/// A resident room with a library, a computer that may send, and a guest's phone.
struct Party {
    room: Process,
    sender: Option<Process>,
    building: Building,
}

impl Party {
    fn start() -> Party {
        let building = Building::new(3);
        for folder in ["music/Jazz", "music/Rock", "music/Wishes", "files/File"] {
            for number in 1..=3 {
                let name = folder.rsplit('/').next().unwrap();
                building.write_song(&format!("{folder}/{name} {number}.wav"), 40, 400.0);
            }
        }
        write_silent_hours(&building.lan.dir.join("music/Book.wav"));
        let room = start_with_library(&building, "room", RESIDENT);
        building.run(ROOM, "site guests on");
        Party {
            room,
            sender: None,
            building,
        }
    }

    fn run(&self, line: &str) {
        self.building.run(ROOM, line);
    }

    fn post(&self, host: usize, path: &str, body: Vec<u8>) {
        self.building.post(host, &self.room, path, body);
    }

    fn enqueue(&self, body: Value) {
        self.post(ROOM, "enqueue", body.to_string().into());
        self.wait_queue(|queue| queue["position_ms"].as_u64() > Some(1_000));
    }

    fn wait_queue(&self, condition: impl Fn(&Value) -> bool) {
        wait_until("the expected queue", || {
            condition(&queue_of(&self.building))
        });
    }

    /// Adds a guest's wish, a wish of the staff, and a guest's upload.
    fn wish(&self) {
        self.post(
            GUEST,
            "enqueue",
            json!({"find": "Wishes 1"}).to_string().into(),
        );
        self.enqueue(json!({"find": "Wishes 2", "when": "wish"}));
        let song = wav(48_000, &tone(1_000, 700.0), &[(b"INAM", b"Upload")]);
        self.post(GUEST, "songs", song);
    }

    fn send_shuffled(&mut self) {
        let line = format!("send {} --shuffle --loop", self.building.lan.path("files"));
        self.sender = Some(self.building.start(SENDER, "sender", &line));
        self.room.wait_event("track");
    }

    /// Plays the book from further in than its encoder has got.
    fn seek_far(&mut self) {
        self.enqueue(json!({"find": "Book", "when": "now"}));
        self.run("seek 4:00:00");
        self.wait_queue(|queue| queue["position_ms"].as_u64() > Some(4 * 3_600_000));
    }

    /// Replaces the room by a host without a speaker, which pauses because nobody listens.
    fn lose_listeners(&mut self) {
        self.room.kill();
        fs::remove_dir_all(self.building.disk(ROOM)).unwrap();
        self.room = start_with_library(&self.building, "host", "send --resident");
        self.run("add --find Book");
        self.wait_queue(|queue| queue["paused"] == true);
    }

    fn leave_every_mark(&mut self) {
        self.send_shuffled();
        self.enqueue(json!({"folder": "Jazz", "when": "replace"}));
        self.run("undo");
        self.run("clear");
        self.enqueue(json!({"folder": "Jazz"}));
        self.run("shuffle");
        self.enqueue(json!({"folder": "Rock", "shuffle": true, "interlude": true}));
        self.seek_far();
        self.wish();
    }

    /// Pauses, so that the stored position is exact, and ends both programs.
    fn stop(&mut self) {
        if queue_of(&self.building)["paused"] == false {
            self.run("pause");
        }
        self.wait_for_disk();
        self.room.signal(Signal::SIGTERM);
        self.room.wait_for_code(0);
        self.sender = None;
    }

    fn restart(&mut self) {
        self.stop();
        self.room = start_with_library(&self.building, "restarted room", RESIDENT);
        self.room.wait_event("restored");
        self.wait_for_disk();
    }

    fn wait_for_disk(&self) {
        let seconds = self.room.events_named("stats").len();
        self.room.wait_events("stats", seconds + 2);
    }
}

fn start_with_library(building: &Building, name: &str, command: &str) -> Process {
    let library = building.lan.path("music");
    let line = format!("{command} --no-loudness --library {library}");
    let room = building.start(ROOM, name, &line);
    building.wait_output(binary(), ROOM, "search Wishes", "Wishes 3");
    room
}

/// Writes a sparse WAV file of five hours.
fn write_silent_hours(path: &Path) {
    const RATE: u32 = 8_000;
    const DATA_BYTES: u32 = 5 * 3_600 * RATE * 4;
    let mut header = wav(RATE, &[], &[]);
    let end = header.len();
    header[4..8].copy_from_slice(&(end as u32 - 8 + DATA_BYTES).to_le_bytes());
    header[end - 4..].copy_from_slice(&DATA_BYTES.to_le_bytes());
    let mut file = File::create(path).unwrap();
    file.write_all(&header).unwrap();
    file.set_len(end as u64 + u64::from(DATA_BYTES)).unwrap();
}
