//! Disks that are full, read-only, hanging, corrupt or only in memory.

use std::fs;
use std::io::Write;
use std::path::PathBuf;
use std::process::Command;

use nix::mount::{MntFlags, umount2};
use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::{Process, run, wait_until};

use super::building::{Building, Room, SENDER, cut_power};

const SONG_S: usize = 30;

/// A file system that is mounted as a host's state directory until it is dropped.
pub(crate) struct Card(PathBuf);

impl Card {
    /// An ext4 file system of 256 MiB on a loop device.
    pub(super) fn ext4(building: &Building, host: usize) -> Card {
        Card::format(building.disk(host), 256 << 20, "loop,noatime")
    }

    /// A small file system without any free space.
    pub(crate) fn full(path: PathBuf) -> Card {
        const BYTES: usize = 1 << 20;
        // Delayed allocation reserves blocks that it may free later.
        let card = Card::format(path, BYTES as u64, "loop,nodelalloc");
        // A folder takes a block too. The resident's own is from before the card filled up.
        fs::create_dir_all(card.0.join("resident/1")).unwrap();
        let mut filler = fs::File::create(card.0.join("filler")).unwrap();
        let is_full = (0..BYTES / 4_096).any(|_| filler.write_all(&[1; 4_096]).is_err());
        assert!(is_full);
        card
    }

    /// An overlay that keeps its changes on the card `upper`.
    fn overlay(path: PathBuf, upper: &Card) -> Card {
        let layers = [
            ("lowerdir", path.with_extension("lower")),
            ("upperdir", upper.0.join("upper")),
            ("workdir", upper.0.join("work")),
        ];
        let options = layers.map(|(option, folder)| {
            fs::create_dir(&folder).unwrap();
            format!("{option}={}", folder.display())
        });
        Card::mount(
            path,
            &["-t", "overlay", "-o", &options.join(","), "overlay"],
        )
    }

    fn format(path: PathBuf, bytes: u64, mount_options: &str) -> Card {
        let image = path.with_extension("img");
        fs::File::create(&image).unwrap().set_len(bytes).unwrap();
        // Otherwise the kernel would continue formatting it in the background.
        let options = "-qF -b 4096 -E lazy_itable_init=0,lazy_journal_init=0";
        run(Command::new("mkfs.ext4")
            .args(options.split(' '))
            .arg(&image));
        Card::mount(path, &["-o", mount_options, image.to_str().unwrap()])
    }

    fn mount(path: PathBuf, arguments: &[&str]) -> Card {
        fs::create_dir(&path).unwrap();
        run(Command::new("mount").args(arguments).arg(&path));
        Card(path)
    }
}

impl Drop for Card {
    fn drop(&mut self) {
        let _ = umount2(&self.0, MntFlags::MNT_DETACH);
    }
}

/// Blocks all writes to a card until it is dropped. A process that waits for one cannot be killed, so drop this first.
struct Freeze<'a>(&'a Card);

impl Freeze<'_> {
    fn of(card: &Card) -> Freeze<'_> {
        run(Command::new("fsfreeze").arg("--freeze").arg(&card.0));
        Freeze(card)
    }
}

impl Drop for Freeze<'_> {
    fn drop(&mut self) {
        let _ = Command::new("fsfreeze")
            .arg("--unfreeze")
            .arg(&self.0.0)
            .status();
    }
}

#[test]
fn full_disks_get_one_warning_each_and_the_music_plays() {
    let building = Building::new(1, 2, SONG_S);
    let _cards = [SENDER, 1].map(|host| Card::full(building.disk(host)));
    let room = building.boot(1);
    let sender = building.send(&["--resident", "--loop"]);
    assert_plays_on(&room, 12);
    for node in [&*room, &sender] {
        assert_one_warning(node, "No space left");
    }
}

#[test]
fn read_only_disk_resumes_what_it_holds() {
    let building = Building::new(1, 2, SONG_S);
    let card = Card::ext4(&building, 1);
    let room = building.boot(1);
    let sender = building.send(&["--loop"]);
    building.wait_stored(&[1], 2);
    cut_power([&*room, &sender]);
    run(Command::new("mount")
        .args(["-o", "remount,ro"])
        .arg(&card.0));
    let room = building.boot(1);
    assert_plays_on(&room, 12);
    assert_one_warning(&room, "Read-only");
}

#[test]
fn overlay_is_a_problem_only_if_its_upper_layer_is_in_memory() {
    let building = Building::new(2, 0, SONG_S);
    let lan = &building.lan;
    lan.wait_links();
    let disk = Card::format(lan.dir.join("card"), 256 << 20, "loop");
    let memory = Card::mount(lan.dir.join("memory"), &["-t", "tmpfs", "tmpfs"]);
    let _overlays =
        [(1, &disk), (2, &memory)].map(|(host, upper)| Card::overlay(building.disk(host), upper));
    let _rooms = [(1, "lasting"), (2, "fleeting")].map(|(host, name)| {
        let room = building.listen(host, &["--resident", "--name", name]);
        room.wait_nth_event("stats", 2);
        room
    });
    let list = |line, field: &str| -> Vec<Value> {
        let report: Value = serde_json::from_slice(&lan.run(1, line).stdout).unwrap_or_default();
        report[field].as_array().cloned().unwrap_or_default()
    };

    let mut problems = Vec::new();
    wait_until("a problem", || {
        problems = list("rooms --json", "problems");
        !problems.is_empty()
    });
    assert_eq!(problems.len(), 1, "{problems:#?}");
    assert_eq!(problems[0]["code"], "state_in_memory");
    assert_eq!(problems[0]["computer"], "fleeting");

    let mut findings = list("doctor --json --output null --duration 2s", "findings");
    findings.retain(|finding| finding["check"] == "disk" && finding["level"] == "problem");
    assert_eq!(findings.len(), 1, "{findings:#?}");
    let finding = findings[0].to_string();
    assert!(
        finding.contains("fleeting") && finding.contains("memory"),
        "{finding}"
    );
}

#[test]
fn hanging_disk_stops_neither_the_music_nor_commands() {
    let building = Building::new(1, 3, SONG_S);
    let card = Card::ext4(&building, 1);
    let room = building.boot(1);
    let sender = building.send(&["--loop"]);
    building.wait_stored(&[1], 3);
    let freeze = Freeze::of(&card);
    sender.signal(Signal::SIGTERM);
    sender.wait_for_code(0);
    building.command("remove 3");
    room.wait_stderr("not responding");
    assert_plays_on(&room, room.heard().len() + 3);
    drop(freeze);
    assert_one_warning(&room, "not responding");
}

#[test]
fn damaged_files_are_replaced_and_newer_ones_are_left_alone() {
    let building = Building::new(3, 1, SONG_S);
    let rooms = [1, 2, 3].map(|host| building.boot(host));
    let sender = building.send(&["--loop"]);
    building.wait_stored(&[1, 2, 3], 1);
    cut_power(rooms.iter().map(|room| &**room).chain([&sender]));
    let file = |host, folder| building.files(host, folder).remove(0);
    for path in [file(1, "queues"), file(1, "songs")] {
        let bytes = fs::read(&path).unwrap();
        fs::write(path, &bytes[..60]).unwrap();
    }
    let newer = [
        (file(2, "queues"), "lanradio queue 99\n"),
        (file(2, "songs"), "lanradio song 99\n"),
    ];
    for (path, contents) in &newer {
        fs::write(path, contents).unwrap();
    }

    let [damaged, outdated] = [1, 2].map(|host| building.boot(host));
    damaged.wait_event("warning");
    outdated.wait_event("warning");
    let _intact = building.boot(3);
    for (room, words) in [(&damaged, "is damaged"), (&outdated, "newer lanradio")] {
        assert_plays_on(room, 5);
        assert_one_warning(room, words);
    }
    building.wait_stored(&[1], 1);
    for (path, contents) in newer {
        assert_eq!(fs::read_to_string(path).unwrap(), contents);
    }
}

#[track_caller]
fn assert_plays_on(room: &Room, seconds: usize) {
    let heard = room.wait_heard(seconds);
    assert!(
        heard.windows(2).all(|pair| pair[1] == pair[0] + 1),
        "{heard:?}"
    );
}

/// Asserts that there is exactly one warning about the disk, and that it contains `words`. Others, such as of a busy machine, do not count.
#[track_caller]
fn assert_one_warning(node: &Process, words: &str) {
    let warnings = node.events_named("warning");
    let texts = warnings
        .iter()
        .filter_map(|warning| warning["text"].as_str());
    let texts: Vec<_> = texts.filter(|text| text.contains("disk")).collect();
    assert!(
        texts.len() == 1 && texts[0].contains(words),
        "{warnings:#?}"
    );
}
