//! Figures of the time to resume, and of what a resident writes to its disk.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use nix::sys::stat::{major, minor};
use testkit::figure::{Figure, Goal, Topic, record_all};
use testkit::{Process, binary, on, wait_until};

use super::building::{Building, cut_power};
use super::disks::Card;

const DAY_S: f64 = 24.0 * 3_600.0;

#[test]
#[ignore = "measured by make figures"]
fn time_to_resume() {
    const HOSTS: [usize; 3] = [1, 2, 3];
    let building = Building::new(HOSTS.len(), 3, 40);
    let mut rooms = HOSTS.map(|host| building.boot(host));
    let sender = building.send(&["--loop", "--buffer", "500"]);
    building.wait_stored(&HOSTS, 3);
    let resume = |_| {
        cut_power(rooms.iter().map(|room| &**room).chain([&sender]));
        rooms = HOSTS.map(|host| building.boot(host));
        wait_until("music", || {
            rooms.iter().all(|room| !room.heard().is_empty())
        });
        rooms[0].age().as_secs_f64()
    };
    Figure {
        topic: Topic::Takeover,
        what: "Time to resume after a power cut".into(),
        unit: "s",
        values: (0..10).map(resume).collect(),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(5.0)),
        method: "Three resident listeners are killed and started again, without their sender. From the start of the first process until \
                 all have played 0.2 s of music, with the default buffer."
            .into(),
    }
    .record();
}

#[test]
#[ignore = "measured by make figures"]
fn bytes_written_per_day() {
    const SONG_S: usize = 180;
    /// The kernel writes the last of the songs and their metadata within this time.
    const WRITEBACK: Duration = Duration::from_secs(45);
    let building = Building::new(1, 2, SONG_S);
    let _card = Card::ext4(&building, 1);
    // A recording, a log or an event file would count as its writes.
    let mut listen = on(&building.lan.hosts[1], binary());
    listen.args(["listen", "--resident", "--output", "null"]);
    listen.env("STATE_DIRECTORY", building.disk(1));
    let room = Process::spawn_piped(listen);
    let _sender = building.send(&["--loop"]);
    // Music that is far ahead is encoded slowly.
    sleep(Duration::from_secs(60));
    building.wait_stored(&[1], 2);
    sleep(WRITEBACK);
    let counters = || [written_by(&room), written_to(&building.disk(1))];
    let before = counters();
    let span_s = 2 * SONG_S as u64;
    sleep(Duration::from_secs(span_s));
    let after = counters();
    assert!(room.stderr().matches("now playing").count() >= 3 && after[0] > before[0]);
    let figure = |at: usize, what: &str, goal| Figure {
        topic: Topic::Cost,
        what: what.into(),
        unit: "MB",
        values: vec![(after[at] - before[at]) as f64 / 1e6 * DAY_S / span_s as f64],
        compared_with: Vec::new(),
        goal,
        method: format!(
            "A resident listener plays a loop of three-minute songs that it has stored, on ext4 with blocks of 4 KiB. The first figure \
             counts the whole pages that the kernel charges to the process, and the second the sectors that the block device receives. Both \
             are measured over {span_s} s and scaled to 24 hours."
        ),
    };
    record_all([
        figure(
            0,
            "Written to disk in a day of music",
            Some(Goal::AtMost(20.0)),
        ),
        figure(
            1,
            "Written to disk in a day of music, with the file system's journal",
            None,
        ),
    ]);
}

fn written_by(process: &Process) -> u64 {
    let counters = fs::read_to_string(format!("/proc/{}/io", process.pid())).unwrap();
    let bytes = counters
        .lines()
        .find_map(|line| line.strip_prefix("write_bytes: "));
    bytes.unwrap().parse().unwrap()
}

/// The bytes written to the device that holds `path`.
fn written_to(path: &Path) -> u64 {
    let device = fs::metadata(path).unwrap().dev();
    let counters = format!("/sys/dev/block/{}:{}/stat", major(device), minor(device));
    let counters = fs::read_to_string(counters).unwrap();
    512 * counters
        .split_whitespace()
        .nth(6)
        .unwrap()
        .parse::<u64>()
        .unwrap()
}
