//! Bells through a partition, a power cut and a full disk, and on sound devices.

use std::cell::Cell;
use std::path::PathBuf;

use jiff::Timestamp;
use serde_json::Value;
use testkit::recording::programme::noise;
use testkit::sound_server::RATE;
use testkit::{Lan, Process, now_ns, sleep_until, wait_until, wav};

use crate::insync::bus::Bus;
use crate::resident::disks::Card;

const SECOND_NS: i64 = 1_000_000_000;

/// Hosts that each run a resident room called `roomN`.
struct School {
    lan: Lan,
    /// Makes the names of the logs unique.
    starts: Cell<usize>,
}

impl School {
    fn new(hosts: usize) -> School {
        let lan = Lan::new(hosts);
        lan.wait_links();
        let starts = Cell::new(0);
        School { lan, starts }
    }

    fn disk(&self, host: usize) -> PathBuf {
        self.lan.dir.join(format!("disk-{host}"))
    }

    fn boot(&self, host: usize) -> Process {
        let line = format!("listen --resident --output null --clock trusted --name room{host}");
        let name = format!("start-{}", self.starts.replace(self.starts.get() + 1));
        let words: Vec<_> = line.split(' ').collect();
        let room = self.lan.start_with(host, &name, &words, |command| {
            command.env("STATE_DIRECTORY", self.disk(host));
        });
        room.wait_event("stats");
        room
    }

    /// Adds a bell that is due in `seconds`, and returns its due time.
    fn add_bell(&self, seconds: i64) -> i64 {
        self.lan.run(0, "schedule zone UTC").exits(0);
        let due = Timestamp::from_second(now_ns() / SECOND_NS + seconds).unwrap();
        let line = format!("schedule add {} --announce bell", due.strftime("%H:%M:%S"));
        self.lan.run(0, &line).exits(0);
        due.as_second() * SECOND_NS
    }

    fn wait_record(&self, host: usize) {
        let file = self.disk(host).join("resident/1/bells");
        wait_until("the record on disk", || file.exists());
    }

    /// Waits until the latest bell in the log has these outcomes, and returns the log.
    #[track_caller]
    fn wait_log(&self, outcomes: &[&str]) -> Value {
        let mut log = Value::Null;
        wait_until(&format!("the outcomes {outcomes:?}"), || {
            let printed = self.lan.run(0, "schedule log --json").stdout;
            log = serde_json::from_slice(&printed).unwrap_or_default();
            let rooms = log["bells"][0]["rooms"].as_array().into_iter().flatten();
            rooms.map(|room| &room["outcome"]).eq(outcomes)
        });
        log
    }
}

fn outcomes(room: &Process) -> Vec<Value> {
    let bells = room.events_named("bell");
    bells.iter().map(|bell| bell["outcome"].clone()).collect()
}

#[test]
fn rooms_that_are_cut_off_ring_and_their_logs_come_back() {
    let school = School::new(3);
    school.lan.lock();
    let (hosts, rooms) = (&school.lan.hosts, [0, 1, 2].map(|host| school.boot(host)));
    school.add_bell(8);
    for host in 0..3 {
        school.wait_record(host);
    }
    hosts[2].cut_cable();
    for room in &rooms {
        assert_eq!(room.wait_event("bell")["outcome"], "rang");
    }
    let log = school.wait_log(&["rang", "rang", "unknown"]);
    assert!(log["warnings"][0].as_str().unwrap().contains("room2"));
    hosts[2].mend_cable();
    school.wait_log(&["rang"; 3]);
    assert!(rooms.iter().all(|room| outcomes(room) == ["rang"]));
}

#[test]
fn after_a_power_cut_a_bell_rings_late_unless_it_has_rung_or_the_disk_is_full() {
    let school = School::new(3);
    let _card = Card::full(school.disk(2));
    let [rung, down, full] = [0, 1, 2].map(|host| school.boot(host));
    let due_ns = school.add_bell(8);
    school.wait_record(1);
    down.kill();
    sleep_until(due_ns);
    for room in [&rung, &full] {
        assert_eq!(room.wait_event("bell")["outcome"], "rang");
    }
    school.wait_log(&["rang", "unknown", "rang"]);
    rung.kill();
    full.kill();

    let [rung, down, full] = [0, 1, 2].map(|host| school.boot(host));
    assert_eq!(down.wait_event("bell")["outcome"], "rang");
    assert_eq!(full.wait_event("bell")["outcome"], "missed");
    full.wait_stderr("missed a bell");
    school.wait_log(&["rang", "rang", "missed"]);
    assert_eq!(outcomes(&rung), [""; 0]);
}

#[test]
fn a_closed_device_is_opened_for_a_bell_and_a_sender_that_listens_rings_too() {
    const RIGHT: usize = 1;
    let school = School::new(2);
    let bus = Bus::start();
    let (lan, music) = (&school.lan, school.lan.path("left.wav"));
    let channels = [noise(30 * RATE), vec![0.0; 30 * RATE]];
    std::fs::write(&music, wav::bytes(RATE as u32, &channels)).unwrap();
    let send = format!("send {music} --loop --listen --station bar");
    let rooms = [(0, "listen --station quiet"), (1, &send)].map(|(host, line)| {
        let words: Vec<_> = line.split(' ').chain(["--clock", "trusted"]).collect();
        let name = format!("room{host}");
        let room = lan.start_with(host, &name, &words, |command| bus.play_as(host, command));
        room.wait_event("stats");
        room
    });
    let recorder = bus.record();
    let due_ns = school.add_bell(8);
    for room in &rooms {
        assert_eq!(room.wait_event("bell")["outcome"], "rang");
    }
    sleep_until(now_ns() + 2 * SECOND_NS);
    let recording = recorder.stop();
    for host in 0..2 {
        let mut samples = recording.side(host, RIGHT).iter();
        let start = samples.position(|value| value.abs() > 0.05).unwrap();
        let late_ms = (recording.heard_ns(start as f64) - due_ns) / 1_000_000;
        println!("room {host} rang {late_ms} ms after the time");
        assert!((-500..2_000).contains(&late_ms), "{late_ms} ms");
    }
}
