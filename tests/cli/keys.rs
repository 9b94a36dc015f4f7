//! Keyboard control on a terminal, and restoring the terminal afterwards.

use std::fs::File;
use std::io::Write;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use nix::pty::OpenptyResult;
use nix::sys::signal::Signal;
use nix::sys::termios::{LocalFlags, tcgetattr};
use testkit::pseudo_terminal::terminal;
use testkit::{Process, TIMEOUT, named};

use crate::scene::studio_with;

/// The user's end of a pseudo-terminal.
struct Person(File);

impl Person {
    fn types(&self, keys: &[u8]) {
        (&self.0).write_all(keys).unwrap();
    }

    /// Waits until echo and canonical mode are both on (if `whole`) or both off.
    #[track_caller]
    fn wait_line_mode(&self, whole: bool) {
        let deadline = Instant::now() + TIMEOUT;
        let lines = LocalFlags::ICANON | LocalFlags::ECHO;
        let expected = if whole { lines } else { LocalFlags::empty() };
        while tcgetattr(&self.0).unwrap().local_flags & lines != expected {
            assert!(Instant::now() < deadline, "still not: {whole}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

/// Starts a program with a terminal as its standard input. Returns the process and the user's end of the terminal.
fn at_terminal(mut command: Command) -> (Process, Person) {
    let OpenptyResult { master, slave } = terminal(100);
    command.stdin(Stdio::from(slave));
    (Process::spawn(command), Person(File::from(master)))
}

#[test]
#[ignore = "slow"]
fn keys_do_what_the_commands_do() {
    let studio = studio_with(&[("a", 440), ("b", 440), ("c", 440)]);
    let _sender = studio.start("send a.wav b.wav c.wav --events -");
    for standby in ["", " --no-standby"] {
        let line = format!("listen --output null --events -{standby}");
        let (listener, person) = at_terminal(studio.command(line.split(' ')));
        listener.wait_event("track");
        person.wait_line_mode(false);
        person.types(b"n");
        listener.wait_events("track", 2);
        // Arrow keys and unbound letters are ignored.
        person.types(b"x\x1b[A");
        person.types(b"-");
        let volume = |percent: u16, muted: bool| {
            listener.wait_event_that("volume", |event| {
                event["percent"] == percent && event["muted"] == muted
            });
        };
        volume(95, false);
        // The second step is over the default limit.
        person.types(b"++m");
        volume(100, true);
        person.types(b"v");
        listener.wait_stderr("/500 ms");
        person.types(b"?");
        listener.wait_stderr("space: pause");
        person.types(b"q");
        let events = listener.finish().exits(0).events();
        assert_eq!(named(&events, "track").len(), 2, "{standby}");
        person.wait_line_mode(true);
    }
}

#[test]
#[ignore = "slow"]
fn keys_at_a_sender_pause_the_music_and_change_the_volume_of_all_rooms() {
    let studio = studio_with(&[("a", 440)]);
    let listener = studio.listener("listen --output null --events -");
    let (sender, person) = at_terminal(studio.command(["send", "a.wav", "--events", "-"]));
    listener.wait_event("track");
    person.types(b" ");
    listener.wait_event_that("paused", |event| event["paused"] == true);
    person.types(b" ");
    listener.wait_event_that("paused", |event| event["paused"] == false);
    person.types(b"-");
    listener.wait_event_that("volume", |event| event["percent"] == 95);
    // The sender restores the terminal as soon as it is asked to stop, even while it still waits for other nodes.
    sender.signal(Signal::SIGTERM);
    person.wait_line_mode(true);
}
