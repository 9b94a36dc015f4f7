//! Keyboard control on a terminal, and restoring the terminal afterwards.

use std::fs::File;
use std::io::Write;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use nix::pty::OpenptyResult;
use nix::sys::signal::Signal;
use nix::sys::termios::{LocalFlags, tcgetattr};

use crate::cli::pseudo_terminal::terminal;
use crate::cli::support::{PATIENCE, Process, Studio, cannot, named};

/// Somebody at a terminal.
struct Person(File);

impl Person {
    fn types(&self, keys: &[u8]) {
        (&self.0).write_all(keys).unwrap();
    }

    /// Waits until the terminal shows what is typed and hands over whole lines, or does neither.
    #[track_caller]
    fn sees_lines(&self, whole: bool) {
        let patience = Instant::now() + PATIENCE;
        let lines = LocalFlags::ICANON | LocalFlags::ECHO;
        let expected = if whole { lines } else { LocalFlags::empty() };
        while tcgetattr(&self.0).unwrap().local_flags & lines != expected {
            assert!(Instant::now() < patience, "still not: {whole}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

/// Starts a program with a terminal as its standard input, and whoever sits there.
fn at_terminal(mut command: Command) -> (Process, Person) {
    let OpenptyResult { master, slave } = terminal(100);
    command.stdin(Stdio::from(slave));
    (Process::spawn(command), Person(File::from(master)))
}

#[test]
fn keys_do_what_the_commands_do() {
    let studio = studio_with(&[("a", 440), ("b", 440), ("c", 440)]);
    let _sender = studio.start("send a.wav b.wav c.wav --events -");
    for standby in ["", " --no-standby"] {
        let line = format!("listen --output null --events -{standby}");
        let (listener, person) = at_terminal(studio.command(line.split(' ')));
        listener.wait_event("track");
        person.sees_lines(false);
        person.types(b"n");
        listener.wait_events("track", 2);
        // Arrows and letters without a meaning do nothing.
        person.types(b"x\x1b[A");
        person.types(b"-");
        let volume = |percent: u16, muted: bool| {
            listener.wait_event_that("volume", |event| {
                event["percent"] == percent && event["muted"] == muted
            });
        };
        volume(95, false);
        person.types(b"++m");
        volume(105, true);
        person.types(b"?");
        listener.wait_stderr("space: pause");
        person.types(b"q");
        let events = listener.finish().exits(0).events();
        assert_eq!(named(&events, "track").len(), 2, "{standby}");
        person.sees_lines(true);
    }
}

#[test]
fn a_pause_is_one_key_at_a_sender_which_turns_all_rooms() {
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
    // Whoever asks it to end has the terminal back, though it still waits for others.
    sender.signal(Signal::SIGTERM);
    person.sees_lines(true);
}

/// A shell that leaves a terminal as its jobs leave it.
#[test]
fn a_job_reads_the_terminal_only_in_front_and_leaves_it_as_it_was() {
    let studio = Studio::new();
    let OpenptyResult { master, slave } = terminal(100);
    let mut command = Command::new("setsid");
    command
        .args(["--ctty", "dash", "-i"])
        .current_dir(&studio.dir);
    for (name, value) in studio.command([""; 0]).get_envs() {
        command.env(name, value.unwrap_or_default());
    }
    let program = env!("CARGO_BIN_EXE_lanradio");
    command
        .env("PS1", "ready> ")
        .stdin(Stdio::from(slave.try_clone().unwrap()));
    command
        .stdout(Stdio::from(slave.try_clone().unwrap()))
        .stderr(Stdio::from(slave));
    let mut shell = command.spawn().expect("this test needs setsid and dash");
    drop(command);
    let person = Person(File::from(master));
    person.types(format!("{program} listen --output null --events events\n").as_bytes());
    person.sees_lines(false);
    person.types(b"\x1a");
    person.sees_lines(true);
    person.types(b"fg\n");
    person.sees_lines(false);
    person.types(b"\x1a");
    person.sees_lines(true);
    person.types(b"bg\n");
    // What is typed now is for the shell.
    person.types(b"echo $(( 6 * 7 )) > answer\n");
    let patience = Instant::now() + PATIENCE;
    while !studio.has("answer") {
        assert!(Instant::now() < patience, "the shell does not answer");
        std::thread::sleep(Duration::from_millis(20));
    }
    person.sees_lines(true);
    person.types(b"fg\n");
    person.sees_lines(false);
    person.types(b"\x03");
    person.sees_lines(true);
    person.types(b"exit\n");
    shell.wait().unwrap();
}
