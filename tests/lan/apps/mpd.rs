//! The MPD server with real clients: `mpc`, `ncmpcpp` in tmux, and Home Assistant's library.

use std::io::Write;
use std::process::{Command, Stdio};

use serde_json::Value;
use testkit::{Process, Studio, require, wait_until};

/// The MPD port: the one port of the studio that no node uses.
fn port(studio: &Studio) -> u16 {
    studio.port + 3
}

/// A room, and a sender that plays four songs and serves MPD clients.
struct Station {
    room: Process,
    _sender: Process,
    studio: Studio,
}

impl Station {
    fn start() -> Station {
        let studio = Studio::new();
        for (name, hz) in [("a", 440.0), ("b", 660.0), ("c", 880.0), ("d", 990.0)] {
            studio.tone(&format!("{name}.wav"), 28_000, hz);
        }
        let room = studio.listener("listen --output null --name kitchen --events -");
        let at = port(&studio);
        let line =
            format!("send a.wav b.wav c.wav d.wav --complexity 0 --mpd 127.0.0.1:{at} --events -");
        let sender = studio.start(&line);
        sender.wait_stderr(&format!("host 127.0.0.1, port {at}"));
        sender.wait_event_that("safe", |event| event["title"] == "d");
        room.wait_event("tuned_in");
        let station = Station {
            room,
            _sender: sender,
            studio,
        };
        wait_until("the library is listed", || {
            station.mpc("listall").lines().count() == 4
        });
        wait_until("the room is listed", || {
            station.mpc("outputs").contains("kitchen")
        });
        // The wait may have been long, so restart the first song.
        station.studio.run("play 1").exits(0);
        station
    }

    /// A client's command, with the station's address in its environment.
    fn command(&self, program: &str) -> Command {
        let mut command = self.studio.program(program);
        command
            .env("MPD_HOST", "127.0.0.1")
            .env("MPD_PORT", port(&self.studio).to_string());
        command
    }

    /// The titles in the queue, according to `mpc`.
    #[track_caller]
    fn titles(&self) -> String {
        self.mpc("playlist --format %title%").replace('\n', " ")
    }

    /// Runs `mpc` and returns its output.
    #[track_caller]
    fn mpc(&self, line: &str) -> String {
        let mut command = self.command("mpc");
        let finished = Process::spawn({
            command.args(line.split_whitespace());
            command
        });
        let finished = finished.finish().exits(0);
        assert_eq!(finished.stderr, "", "mpc {line}");
        String::from_utf8(finished.stdout).unwrap()
    }
}

#[test]
fn mpc_controls_the_station() {
    require("mpc");
    let station = Station::start();
    assert_eq!(station.titles(), "a b c d ");
    let playing = station.mpc("status --format %title%");
    let [song, state, options] = playing.lines().collect::<Vec<_>>()[..] else {
        panic!("{playing}");
    };
    assert_eq!(song, "a");
    assert!(
        state.starts_with("[playing] #1/4 ") && state.contains("/0:28 "),
        "{state}"
    );
    assert!(
        options.starts_with("volume:100%   repeat: off   random: off   single: off"),
        "{options}"
    );
    station.mpc("move 4 2");
    station.mpc("del 4");
    assert_eq!(station.titles(), "a d b ");
    // Each response already reflects its command.
    let assert_shows = |answer: &str, title: &str, state: &str| {
        assert!(
            answer.starts_with(title) && answer.contains(state),
            "{answer}"
        );
    };
    assert_shows(&station.mpc("next"), "d\n", "[playing] #2/3");
    assert_shows(&station.mpc("pause"), "d\n", "[paused]");
    assert_shows(&station.mpc("play 3"), "b\n", "[playing] #3/3");
    assert_shows(&station.mpc("seek 0:20"), "b\n", " 0:20/0:28");
    assert_shows(&station.mpc("prev"), "d\n", "#2/3");
    let is_d = |track: &Value| track["title"] == "d";
    station.room.wait_event_that("track", is_d);
    assert_shows(&station.mpc("repeat on"), "d\n", "repeat: on ");
    assert_shows(&station.mpc("single on"), "d\n", "single: on ");
    assert_shows(&station.mpc("repeat off"), "d\n", "repeat: off ");
    // The queue can hold a song twice.
    let found = station.mpc("find title a");
    station.mpc(&format!("add {found}"));
    assert_eq!(station.titles(), "a d b a ");
    assert_shows(&station.mpc("volume 40"), "d\n", "volume: 40%");
    let turned = station.room.wait_event("volume");
    assert_eq!(turned["percent"], 40);
    let outputs = station.mpc("outputs");
    assert_eq!(outputs, "Output 1 (kitchen) is enabled\n");
    assert_eq!(
        station.mpc("disable kitchen"),
        "Output 1 (kitchen) is disabled\n"
    );
    assert_eq!(station.room.wait_events("volume", 2)[1]["muted"], true);
    assert!(station.mpc("stats").contains("Songs:        4"));
}

#[test]
fn ncmpcpp_shows_the_queue_and_skips() {
    require("ncmpcpp");
    require("tmux");
    let station = Station::start();
    let tmux = |words: &[&str]| {
        let mut command = station.command("tmux");
        let socket = station.studio.path("tmux");
        command
            .arg("-S")
            .arg(socket)
            .args(["-f", "/dev/null"])
            .args(words);
        String::from_utf8(Process::spawn(command).finish().exits(0).stdout).unwrap()
    };
    tmux(&["new-session", "-d", "-x", "100", "-y", "20", "ncmpcpp"]);
    let wait_for = |text: &str| {
        for _ in 0..1_000 {
            let screen = tmux(&["capture-pane", "-p"]);
            if screen.contains(text) {
                return;
            }
            std::thread::sleep(std::time::Duration::from_millis(50));
        }
        panic!("no {text:?} on {}", tmux(&["capture-pane", "-p"]));
    };
    wait_for("Playing: a");
    tmux(&["send-keys", ">"]);
    wait_for("Playing: b");
    station
        .room
        .wait_event_that("track", |track| track["title"] == "b");
    tmux(&["send-keys", "p"]);
    wait_for("Paused: b");
    station.studio.run("next").exits(0);
    wait_for("Paused: c");
    tmux(&["kill-server"]);
}

#[test]
fn home_assistants_mpd_library_is_notified_of_every_change() {
    let python = ["python3", "/usr/bin/python3"].into_iter().find(|python| {
        let mut asked = Command::new(python);
        asked
            .args(["-c", "import mpd.asyncio"])
            .stderr(Stdio::null());
        asked.status().is_ok_and(|status| status.success())
    });
    let python = python.expect("this test needs python3 with python-mpd2");
    let station = Station::start();
    let mut command = station.command(python);
    command.args(["-c", include_str!("mpd_watcher.py")]);
    let watcher = {
        command.stdin(Stdio::piped());
        Process::spawn(command)
    };
    let mut known = watcher.wait_event("connected")["number"].as_u64();
    let mut wait_change = |subsystem: &str, key: &str, value: &str| {
        let is_it =
            |state: &Value| state["number"].as_u64() > known && state["status"][key] == value;
        known = watcher.wait_event_that(subsystem, is_it)["number"].as_u64();
    };
    for (line, subsystem, key, value) in [
        ("next", "player", "songid", "2"),
        ("pause", "player", "state", "pause"),
        ("play", "player", "state", "play"),
        ("remove 4", "playlist", "playlistlength", "3"),
        ("volume 30", "mixer", "volume", "30"),
        ("repeat all", "options", "repeat", "1"),
        ("volume kitchen mute", "output", "volume", "30"),
    ] {
        station.studio.run(line).exits(0);
        wait_change(subsystem, key, value);
    }
    // Changes that the client makes itself.
    for (asked, subsystem, key, value) in [
        ("setvol 55", "mixer", "volume", "55"),
        ("play 0", "player", "songid", "1"),
        ("clear", "playlist", "playlistlength", "0"),
    ] {
        let mut stdin = watcher.stdin.as_ref().unwrap();
        writeln!(stdin, "{asked}").unwrap();
        wait_change(subsystem, key, value);
    }
}
