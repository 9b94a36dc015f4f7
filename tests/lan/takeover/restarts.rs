//! A sender that a service manager restarts finds its playlist on the air, and does not add it twice.

use std::collections::BTreeSet;

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::{Lan, Process, on, wait_until};

use crate::takeover::scene::GENEROUS_BUFFER;
use crate::takeover::song::Song;

const SENDER: usize = 0;
const HEIR: usize = 1;
const WITNESS: usize = 2;

/// Three files, a standby that continues with them, and a listener without a copy that would hear any gap.
struct Loop {
    lan: Lan,
    files: Vec<String>,
    heir: Process,
    witness: Process,
    starts: usize,
}

impl Loop {
    fn new() -> Loop {
        let lan = Lan::new(3);
        let file = |n: usize| Song::of(4).save(&lan, &format!("song-{n}"));
        let files = (0..3).map(file).collect();
        let heir = lan.listen(HEIR, "heir", &[]);
        let witness = lan.listen(WITNESS, "witness", &["--no-standby"]);
        Loop {
            lan,
            files,
            heir,
            witness,
            starts: 0,
        }
    }

    fn send(&mut self, options: &[&str], files: &[String]) -> Process {
        self.starts += 1;
        let files = files.iter().map(String::as_str);
        let arguments: Vec<&str> = ["send"]
            .iter()
            .chain(&GENEROUS_BUFFER)
            .chain(options)
            .copied()
            .chain(files)
            .collect();
        let name = format!("sender-{}", self.starts);
        self.lan.start(SENDER, &name, &arguments)
    }

    /// The titles in the playlist, each once.
    fn songs(&self) -> Vec<String> {
        let mut ask = on(&self.lan.hosts[HEIR], testkit::binary());
        let output = ask.args(["status", "--json"]).output().unwrap();
        let Ok(status) = serde_json::from_slice::<Value>(&output.stdout) else {
            return Vec::new();
        };
        let queue = status["queue"].as_array().into_iter().flatten();
        let songs = queue.chain([&status["playing"]]);
        let mut songs: Vec<String> = songs
            .filter_map(|song| Some(song["title"].as_str()?.to_owned()))
            .collect();
        songs.sort();
        songs.dedup();
        songs
    }

    /// Tracks that the heir has copied, or begun to.
    fn copied(&self) -> BTreeSet<String> {
        let copies = self.heir.events_named("replica").into_iter();
        copies.map(|copy| copy["track"].to_string()).collect()
    }

    /// Asserts that the witness has concealed nothing, including the frames that are still in its buffer.
    fn assert_no_gap(&self) {
        let seconds = self.witness.events_named("stats").len();
        let stats = self.witness.wait_nth_event("stats", seconds + 3);
        assert!(stats["received"].as_u64().unwrap() > 0, "{stats}");
        assert_eq!(stats["concealed"], 0, "{stats}");
    }

    fn wait_copies(&self, count: usize) {
        wait_until("copies of all songs", || self.heir.copied() >= count);
    }
}

#[test]
fn restarted_sender_finds_its_loop() {
    let mut scene = Loop::new();
    let files = scene.files.clone();
    let mut sender = scene.send(&["--loop"], &files);
    scene.wait_copies(3);
    // `kill -9`, `systemctl restart`, and a restart so late that the old process counts as gone. `stats` events count the seconds.
    let ends = [
        (Signal::SIGKILL, 0),
        (Signal::SIGTERM, 0),
        (Signal::SIGKILL, 6),
    ];
    for (signal, pause) in ends {
        sender.signal(signal);
        sender.wait();
        let before = scene.witness.events_named("stats").len();
        scene
            .witness
            .wait_nth_event("stats", (before + pause).max(1));
        sender = scene.send(&["--loop"], &files);
        wait_until("the list is found", || {
            sender.stderr().contains("sent earlier from this computer")
        });
    }
    // Long enough for a duplicate track to be copied.
    sender.wait_nth_event("stats", 3);
    assert_eq!(scene.copied().len(), 3, "{:?}", scene.copied());
    // The status lists only the rest of the current lap.
    wait_until("a lap of all three songs", || {
        scene.songs() == ["song-0", "song-1", "song-2"]
    });
    scene.assert_no_gap();
    sender.signal(Signal::SIGTERM);
    sender.wait_for_code(0);
}

#[test]
fn new_playlist_replaces_one_that_continues_without_its_sender() {
    let mut scene = Loop::new();
    let (old, new) = (scene.files[..2].to_vec(), scene.files[2..].to_vec());
    let sender = scene.send(&["--loop"], &old);
    scene.wait_copies(2);
    sender.signal(Signal::SIGKILL);
    sender.wait();
    let sender = scene.send(&["--loop", "--replace"], &new);
    wait_until("only the new list", || scene.songs() == ["song-2"]);
    assert!(sender.is_running());
    scene.assert_no_gap();
    sender.signal(Signal::SIGTERM);
    sender.wait_for_code(0);
}

#[test]
fn song_sent_to_a_loop_plays_once_and_its_sender_exits() {
    let mut scene = Loop::new();
    let (files, song) = (scene.files[..2].to_vec(), scene.files[2..].to_vec());
    let sender = scene.send(&["--loop"], &files);
    scene.wait_copies(2);
    let guest = scene.send(&[], &song);
    guest.wait_for_code(0);
    // If the song had joined the loop, it would play again within two songs.
    let played = scene.witness.events_named("track").len();
    scene.witness.wait_nth_event("track", played + 3);
    let played = scene.witness.events_named("track").into_iter();
    let guests = played.filter(|track| track["title"] == "song-2");
    assert_eq!(guests.count(), 1);
    sender.signal(Signal::SIGTERM);
    sender.wait_for_code(0);
}
