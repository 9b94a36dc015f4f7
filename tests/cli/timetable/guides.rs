//! Tests that run the commands in the guides `two-rooms.md`, `school.md` and `cafe.md` of `docs/start`.
//!
//! In the last two, each box is a folder, which stands in for its `/etc`. The boxes have no clock that can be trusted, like a
//! Raspberry Pi without a network. `apt` and `setup` cannot run here, so `make test-box` runs them, and these tests leave the boxes as they would.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::{Finished, Process, Studio, binary, wait_until};

/// The tests set the site's time to this week, which is later than any real date on which they run.
const MONDAY: &str = "2097-03-04";
const TUESDAY: &str = "2097-03-05";
const FRIDAY: &str = "2097-03-08";

#[test]
#[ignore = "slow"]
fn two_rooms_guide_leads_to_music_that_outlasts_its_sender() {
    let studio = Studio::new();
    fs::create_dir(studio.path("Music")).unwrap();
    for (song, hz) in [("first", 440.0), ("second", 660.0)] {
        studio.tone(&format!("Music/{song}.wav"), 2_000, hz);
    }
    let page = source("docs/start/two-rooms.md");
    let commands: Vec<&str> = page
        .lines()
        .filter_map(|line| line.strip_prefix("    lanradio ")?.split('#').next())
        .collect();
    let [kitchen, study, send, controls @ .., stop] = commands.as_slice() else {
        panic!("the guide has too few commands: {commands:?}");
    };

    let rooms =
        [kitchen, study].map(|line| studio.start(&format!("{line} --output null --events -")));
    let sender = studio.start(send);
    for room in &rooms {
        room.wait_event("track");
    }
    wait_until("both rooms to be listed", || {
        studio.run("rooms --expect 2").code() == Some(0)
    });
    for line in controls {
        studio.run(line).exits(0);
    }
    rooms[1].wait_event_that("volume", |volume| volume["percent"] == 50);

    sender.signal(Signal::SIGINT);
    sender.wait_for_code(0);
    let seen = rooms
        .each_ref()
        .map(|room| room.events_named("track").len());
    for (room, seen) in rooms.iter().zip(seen) {
        room.wait_events("track", seen + 1);
    }
    studio.run(stop).exits(0);
    for room in &rooms {
        room.wait_event("off_air");
    }
}

#[test]
#[ignore = "slow"]
fn school_guide_leads_to_bells_in_every_room() {
    let mut building = Building::new(&["Office", "Upstairs", "Gym"]);
    let calendar = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:Half term\nDTSTART;VALUE=DATE:20970305\nEND:VEVENT\nEND:VCALENDAR\n";
    fs::write(building.studio.path("holidays.ics"), calendar).unwrap();
    building.follow("docs/start/school.md");

    let report = building.json("schedule");
    assert_eq!(report["zone"], "Europe/London");
    assert_eq!(report["rules"].as_array().unwrap().len(), 16, "{report:#}");
    assert_eq!(report["alarm"], Value::Null);
    for (date, day_type, bells) in [
        (FRIDAY, "short", 6),
        (TUESDAY, "holiday", 0),
        (MONDAY, "normal", 10),
    ] {
        let day = building.set_time(date, "07:00:00");
        assert_eq!(day["type"], day_type, "{day:#}");
        assert_eq!(day["events"].as_array().unwrap().len(), bells, "{day:#}");
    }
    building.set_time(MONDAY, "08:29:56");
    building.wait_rung(MONDAY, "08:30", "Period 1");

    // Excel in German, which saves with semicolons in Windows-1252.
    let file = b"Stunde;Beginn;Tage\r\nFr\xfchst\xfcck;7.45;Mo-Fr\r\n";
    fs::write(building.studio.path("pausen.csv"), file).unwrap();
    building
        .run(0, "lanradio schedule import pausen.csv")
        .exits(0);
    assert_eq!(building.json("schedule")["rules"][0]["label"], "Frühstück");
}

#[test]
#[ignore = "slow"]
fn cafe_guide_leads_to_music_and_a_closing_announcement() {
    let mut building = Building::new(&["Counter", "Terrace"]);
    for (folder, song, hz) in [("Morning", "sunrise", 440.0), ("Jazz", "nightfall", 660.0)] {
        fs::create_dir_all(building.studio.path(&format!("Music/{folder}"))).unwrap();
        building
            .studio
            .tone(&format!("Music/{folder}/{song}.wav"), 5_000, hz);
    }
    for file in ["closing.mp3", "offer.mp3"] {
        building.studio.tagged(file, 500, "Announcement", "Café");
    }
    building.follow("docs/start/cafe.md");

    assert_eq!(building.set_time(MONDAY, "09:00:00")["events"], json!([]));
    for (time, song, volumes) in [
        ("09:00:00", "sunrise", [60, 60]),
        ("22:44:56", "nightfall", [60, 30]),
    ] {
        let seen = Vec::from_iter(
            building
                .services
                .iter()
                .map(|service| service.events_named("track").len()),
        );
        building.set_time(TUESDAY, time);
        for ((service, seen), percent) in building.services.iter().zip(seen).zip(volumes) {
            wait_until(&format!("{song} at {percent} %"), || {
                let tracks = service.events_named("track");
                let volumes = service.events_named("volume");
                tracks[seen..].iter().any(|track| track["title"] == song)
                    && volumes
                        .last()
                        .is_some_and(|volume| volume["percent"] == percent)
            });
        }
    }
    building.wait_rung(TUESDAY, "22:45", "Last orders");
}

/// The boxes of a guide. Commands run on the first unless the guide names others.
struct Building {
    /// One service per box, in order. Declared before `studio` so that they stop before its folder is removed.
    services: Vec<Process>,
    studio: Studio,
    names: Vec<&'static str>,
    /// What `lanradio key` has printed.
    passphrase: Vec<u8>,
}

impl Building {
    fn new(names: &[&'static str]) -> Building {
        let studio = Studio::new();
        for name in names {
            for folder in ["etc", "config"] {
                fs::create_dir_all(studio.path(name).join(folder)).unwrap();
            }
            // Users read the system's settings, but cannot read its key.
            symlink(
                "../etc/lanradio.conf",
                studio.path(name).join("config/lanradio.conf"),
            )
            .unwrap();
        }
        Building {
            services: Vec::new(),
            studio,
            names: names.to_vec(),
            passphrase: Vec::new(),
        }
    }

    /// Saves the page's spreadsheet, and runs its indented lines. A comment names the boxes for the lines up to the next paragraph.
    fn follow(&mut self, page: &str) {
        let text = source(page);
        if let Some((_, rest)) = text.split_once("```csv\n") {
            fs::write(
                self.studio.path("bells.csv"),
                rest.split("```").next().unwrap(),
            )
            .unwrap();
        }
        let mut boxes = 0..1;
        for line in text.lines() {
            match (line.strip_prefix("    # on "), line.strip_prefix("    ")) {
                (Some("every computer"), _) => boxes = 0..self.names.len(),
                (Some(other), _) => panic!("which boxes are {other}?"),
                (None, Some(command)) => {
                    for at in boxes.clone() {
                        self.carry_out(at, command);
                    }
                }
                (None, None) => boxes = 0..1,
            }
        }
        assert_eq!(self.services.len(), self.names.len());
    }

    fn carry_out(&mut self, at: usize, line: &str) {
        if line.starts_with("sudo apt ") {
            // `tests/installed` installs the package in this way.
            assert!(
                source("docs/start/install.md").contains(&format!("    {line}\n")),
                "{line}"
            );
        } else if line == "sudo lanradio setup" {
            self.set_up(at);
        } else if line.contains("--expect") {
            wait_until(line, || self.run(at, line).code() == Some(0));
        } else if let Some(start) = line.strip_suffix(" ID") {
            let report = self.json("schedule");
            let mut rules = report["rules"].as_array().unwrap().iter();
            let bell = rules.find(|rule| rule["announce"].is_string()).unwrap();
            self.run(at, &format!("{start} {}", bell["id"])).exits(0);
        } else {
            self.run(at, line).exits(0);
        }
    }

    /// Gives a box the passphrase and its name, and starts its service. The first box offers the folder `Music`, if there is one.
    fn set_up(&mut self, at: usize) {
        let mut settings = format!("name = {}\n", self.names[at]);
        if at == 0 {
            let created = self.run(at, "sudo lanradio key --key-file /etc/lanradio.key");
            self.passphrase = created.exits(0).stdout;
            let music = self.studio.path("Music");
            if music.is_dir() {
                settings += &format!("library = {}\n", music.display());
            }
        } else {
            self.run(at, "sudo lanradio key enter --key-file /etc/lanradio.key")
                .exits(0);
        }
        fs::write(self.folder(at, "etc").join("lanradio.conf"), settings).unwrap();
        self.start_service(at, "lanradio-listen");
    }

    /// Runs what the packaged unit runs, without a sound device.
    fn start_service(&mut self, at: usize, unit: &str) {
        let unit = source(&format!("packaging/{unit}.service"));
        assert!(unit.contains("LoadCredential=lanradio.key:/etc/lanradio.key"));
        let line = unit
            .lines()
            .find_map(|line| line.strip_prefix("ExecStart=/usr/bin/lanradio "));
        let mut command = self.studio.command(line.unwrap().split(' '));
        command
            .args(["--output", "null", "--events", "-", "--clock", "untrusted"])
            .env("XDG_CONFIG_HOME", self.folder(at, "etc"))
            .env("STATE_DIRECTORY", self.folder(at, "state"));
        self.services.push(Process::spawn(command));
    }

    /// Runs a line in a shell on a box, and types the passphrase if it asks.
    fn run(&self, at: usize, line: &str) -> Finished {
        let mut shell: Command = self.studio.program("sh");
        let config = if line.starts_with("sudo ") {
            "etc"
        } else {
            "config"
        };
        let line = line
            .replace("sudo ", "")
            .replace(" /etc/", &format!(" {}/", self.folder(at, "etc").display()));
        shell
            .args([
                "-ec",
                &format!("lanradio() {{ \"$PROGRAM\" \"$@\"; }}; {line}"),
            ])
            .env("PROGRAM", binary())
            .env("HOME", self.folder(at, "config"))
            .env("XDG_CONFIG_HOME", self.folder(at, config))
            .stdin(Stdio::piped());
        let mut process = Process::spawn(shell);
        process.feed(self.passphrase.clone());
        process.finish()
    }

    fn json(&self, command: &str) -> Value {
        let finished = self.run(0, &format!("lanradio {command} --json")).exits(0);
        serde_json::from_slice(&finished.stdout).unwrap()
    }

    /// Sets the site's time, and returns that day's part of the timetable.
    fn set_time(&self, date: &str, time: &str) -> Value {
        self.run(0, &format!("lanradio schedule time '{date} {time}'"))
            .exits(0);
        let mut day = Value::Null;
        wait_until(date, || {
            day = self.json("schedule")["days"][0].take();
            day["date"] == date
        });
        day
    }

    /// Waits until the log says that every room has rung a bell.
    fn wait_rung(&self, date: &str, time: &str, label: &str) {
        let has_rung = |bell: &Value| {
            let rooms = bell["rooms"].as_array().unwrap().iter();
            bell["at"]
                .as_str()
                .unwrap()
                .starts_with(&format!("{date}T{time}"))
                && bell["label"] == label
                && rooms.filter(|room| room["outcome"] == "rang").count() == self.names.len()
        };
        wait_until(label, || {
            self.json("schedule log")["bells"]
                .as_array()
                .unwrap()
                .iter()
                .any(has_rung)
        });
    }

    fn folder(&self, at: usize, name: &str) -> PathBuf {
        self.studio.path(self.names[at]).join(name)
    }
}

fn source(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap()
}
