//! Scheduled music through power cuts and partitions.

use std::fs;
use std::thread::sleep;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use testkit::{Host, Lan, Process, music, wait_until};

const HOUR: i64 = 3_600;

/// The time of day in UTC, `in_s` seconds from now.
fn time(in_s: i64) -> String {
    (Timestamp::now() + SignedDuration::from_secs(in_s))
        .strftime("%T")
        .to_string()
}

/// Hosts that can all read the folders `music/Jazz` and `music/Rock`, with one song each.
fn lan(hosts: usize) -> Lan {
    let lan = Lan::new(hosts);
    for (folder, song, hz) in [("Jazz", "alto", 300.0), ("Rock", "drums", 500.0)] {
        let folder = lan.dir.join("music").join(folder);
        fs::create_dir_all(&folder).unwrap();
        fs::write(
            folder.join(format!("{song}.wav")),
            music::tones(48_000, &[hz, hz], 20.0).wav(),
        )
        .unwrap();
    }
    lan
}

/// Starts a node whose disk outlasts it. `run` names its log files.
fn start(lan: &Lan, host: usize, run: &str, line: &str) -> Process {
    let line = format!("{line} --clock trusted --name N{host}");
    let arguments: Vec<&str> = line.split(' ').collect();
    let node = lan.start_with(host, run, &arguments, |command| {
        command.env("STATE_DIRECTORY", lan.dir.join(format!("disk{host}")));
    });
    node.wait_event("stats");
    node
}

/// Like `start`, but for a resident with the library.
fn resident(lan: &Lan, host: usize, run: &str, line: &str) -> Process {
    start(
        lan,
        host,
        run,
        &format!("{line} --resident --library {}", lan.path("music")),
    )
}

fn add(lan: &Lan, rule: &str) {
    lan.run(0, "schedule zone UTC").exits(0);
    wait_until("the library", || {
        !lan.run(0, "search drums").stdout.is_empty()
    });
    lan.run(0, &format!("schedule add {rule}")).exits(0);
}

#[track_caller]
fn wait_track(room: &Process, title: &str) {
    room.wait_event_that("track", |track| track["title"] == title);
}

#[test]
fn music_returns_after_a_power_cut_although_no_resident_has_its_queue() {
    let lan = lan(2);
    let office = resident(&lan, 0, "office", "send");
    let listen = "listen --output null --station bar";
    let bar = start(&lan, 1, "bar", listen);
    add(
        &lan,
        &format!("{}-{} --play Jazz --station bar", time(-HOUR), time(HOUR)),
    );
    wait_track(&bar, "alto");
    wait_until("the record on disk that the rule was applied", || {
        let site = fs::read(lan.dir.join("disk0/resident/1/site")).unwrap_or_default();
        String::from_utf8_lossy(&site).contains("applied")
    });
    [office, bar].iter().for_each(Process::kill);

    let bar = start(&lan, 1, "bar2", listen);
    let _office = resident(&lan, 0, "office2", "send");
    wait_track(&bar, "alto");
}

#[test]
fn a_queue_that_is_resumed_after_closing_time_is_paused() {
    const OPEN_S: i64 = 20;
    let lan = lan(1);
    let hall = resident(&lan, 0, "hall", "listen --output null");
    let closes_at = Timestamp::now() + SignedDuration::from_secs(OPEN_S + 1);
    add(
        &lan,
        &format!("{}-{} --play Jazz", time(-HOUR), time(OPEN_S)),
    );
    wait_track(&hall, "alto");
    wait_until("the queue on disk", || {
        let files = fs::read_dir(lan.dir.join("disk0/resident/1/queues"));
        files
            .into_iter()
            .flatten()
            .flatten()
            .any(|file| file.path().extension().is_none())
    });
    hall.kill();
    sleep(
        closes_at
            .duration_since(Timestamp::now())
            .try_into()
            .unwrap_or_default(),
    );

    let hall = resident(&lan, 0, "hall2", "listen --output null");
    hall.wait_event("restored");
    hall.wait_event_that("paused", |event| event["paused"] == true);
}

#[test]
fn both_sides_of_a_partition_get_the_music_and_it_is_queued_once() {
    let lan = lan(2);
    let rooms = [0, 1].map(|n| resident(&lan, n, &format!("N{n}"), "listen --output null"));
    add(&lan, &format!("{}-{} --play Jazz", time(-HOUR), time(HOUR)));
    for room in &rooms {
        wait_track(room, "alto");
    }
    add(&lan, &format!("{}-{} --play Rock", time(8), time(HOUR)));
    for n in 0..2 {
        lan.hosts[n].part_from([&lan.hosts[1 - n]]);
    }
    for room in &rooms {
        wait_track(room, "drums");
    }

    lan.hosts.iter().for_each(Host::join_again);
    wait_until("one leader", || {
        rooms
            .iter()
            .any(|room| !room.events_named("stepped_down").is_empty())
    });
    // Time in which the side that has stepped down could add the music a second time.
    sleep(Duration::from_secs(5));
    let queue: serde_json::Value =
        serde_json::from_slice(&lan.run(1, "queue --json").exits(0).stdout).unwrap();
    let songs = queue["songs"].as_array().unwrap();
    assert!(
        songs.len() == 1 && songs[0]["title"] == "drums",
        "{queue:#}"
    );
}
