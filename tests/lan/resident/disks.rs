//! Disks that are full, read-only, hanging or corrupt.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use nix::mount::{MntFlags, umount2};
use nix::sys::signal::Signal;
use testkit::{Process, run};

use super::building::{Building, Room, SENDER, cut_power};

const SONG_S: usize = 30;

/// A file system that is mounted as a host's state directory until it is dropped.
pub(crate) struct Card(PathBuf);

impl Card {
    /// An ext4 file system of 256 MiB on a loop device.
    pub(super) fn ext4(building: &Building, host: usize) -> Card {
        let image = building.disk(host).with_extension("img");
        fs::File::create(&image)
            .unwrap()
            .set_len(256 << 20)
            .unwrap();
        // Otherwise the kernel would continue formatting it in the background.
        let options = "-qF -b 4096 -E lazy_itable_init=0,lazy_journal_init=0";
        run(Command::new("mkfs.ext4")
            .args(options.split(' '))
            .arg(&image));
        let arguments = ["-o", "loop,noatime", image.to_str().unwrap()];
        Card::mount(building.disk(host), &arguments)
    }

    /// A small file system without any free space.
    pub(crate) fn full(path: PathBuf) -> Card {
        let card = Card::in_memory(path, "64k");
        fs::write(card.0.join("filler"), [1; 1 << 20]).unwrap_err();
        card
    }

    fn in_memory(path: PathBuf, size: &str) -> Card {
        let size = format!("size={size}");
        Card::mount(path, &["-t", "tmpfs", "-o", &size, "tmpfs"])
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
    let card = Card::in_memory(building.disk(1), "64m");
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
