//! Does a sender that was restarted find its list, as a service manager restarts it?

use std::collections::BTreeSet;

use nix::sys::signal::Signal;
use serde_json::Value;

use crate::lan::net::Lan;
use crate::lan::process::{Node, on, wait_until};
use crate::takeover::song::Song;
use crate::takeover::stalls::again_after_a_stall;

const SENDER: usize = 0;
const HEIR: usize = 1;
const WITNESS: usize = 2;

/// A loop of these files, a listener that goes on with it, and one that hears every gap.
struct Loop {
    lan: Lan,
    files: Vec<String>,
    heir: Node,
    witness: Node,
    starts: usize,
}

impl Loop {
    fn new(files: usize) -> Option<Loop> {
        let lan = Lan::new(3)?;
        let file = |n: usize| Song::of(4 + n).save(&lan, &format!("song-{n}"));
        let files = (0..files).map(file).collect();
        let heir = lan.listen(HEIR, "heir", &[]);
        let witness = lan.listen(WITNESS, "witness", &["--no-standby"]);
        Some(Loop {
            lan,
            files,
            heir,
            witness,
            starts: 0,
        })
    }

    fn send(&mut self, options: &[&str], files: &[String]) -> Node {
        self.starts += 1;
        let files = files.iter().map(String::as_str);
        let arguments: Vec<&str> = ["send"]
            .iter()
            .chain(options)
            .copied()
            .chain(files)
            .collect();
        let name = format!("sender-{}", self.starts);
        self.lan.start(SENDER, &name, &arguments)
    }

    /// The songs of the programme, each once, by their files' names.
    fn songs(&self) -> Vec<String> {
        let mut ask = on(&self.lan.hosts[HEIR], &crate::lan::process::binary());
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

    fn await_copies(&self, count: usize) {
        wait_until("copies of all songs", || self.heir.copied() >= count);
    }
}

#[test]
fn a_sender_that_a_service_manager_restarts_finds_its_loop() {
    again_after_a_stall(restart_the_sender);
}

fn restart_the_sender() {
    let Some(mut scene) = Loop::new(3) else {
        return;
    };
    let files = scene.files.clone();
    let mut sender = scene.send(&["--loop"], &files);
    scene.await_copies(3);
    // As `kill -9`, as `systemctl restart`, and so late that it counts as gone: the witness counts the seconds.
    let ends = [
        (Signal::SIGKILL, 0),
        (Signal::SIGTERM, 0),
        (Signal::SIGKILL, 6),
    ];
    for (signal, pause) in ends {
        sender.signal(signal);
        sender.wait();
        let before = scene.witness.events_named("stats").len();
        scene.witness.await_event("stats", (before + pause).max(1));
        sender = scene.send(&["--loop"], &files);
        wait_until("the list is found", || {
            sender.stderr().contains("sent from here before")
        });
    }
    // Long enough for another one to be copied.
    sender.await_event("stats", 3);
    assert_eq!(scene.copied().len(), 3, "{:?}", scene.copied());
    assert_eq!(scene.songs(), ["song-0", "song-1", "song-2"]);
    assert_eq!(scene.witness.last_stat("concealed"), 0);
    sender.signal(Signal::SIGTERM);
    sender.wait_for_code(0);
}

#[test]
fn another_list_takes_the_place_of_one_that_goes_on_without_its_sender() {
    again_after_a_stall(replace_the_list);
}

fn replace_the_list() {
    let Some(mut scene) = Loop::new(3) else {
        return;
    };
    let (old, new) = (scene.files[..2].to_vec(), scene.files[2..].to_vec());
    let mut sender = scene.send(&["--loop"], &old);
    scene.await_copies(2);
    sender.signal(Signal::SIGKILL);
    sender.wait();
    let mut sender = scene.send(&["--loop", "--replace"], &new);
    wait_until("only the new list", || scene.songs() == ["song-2"]);
    assert!(sender.is_running());
    assert_eq!(scene.witness.last_stat("concealed"), 0);
    sender.signal(Signal::SIGTERM);
    sender.wait_for_code(0);
}

#[test]
fn a_song_sent_to_a_loop_plays_once_and_its_sender_ends() {
    let Some(mut scene) = Loop::new(3) else {
        return;
    };
    let (files, song) = (scene.files[..2].to_vec(), scene.files[2..].to_vec());
    let mut sender = scene.send(&["--loop"], &files);
    scene.await_copies(2);
    let mut guest = scene.send(&[], &song);
    guest.wait_for_code(0);
    // It would come again within two songs.
    let played = scene.witness.events_named("track").len();
    scene.witness.await_event("track", played + 3);
    let played = scene.witness.events_named("track").into_iter();
    let guests = played.filter(|track| track["title"] == "song-2");
    assert_eq!(guests.count(), 1);
    sender.signal(Signal::SIGTERM);
    sender.wait_for_code(0);
}
