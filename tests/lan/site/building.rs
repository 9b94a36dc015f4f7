//! A network whose hosts each have a state directory of their own.

use std::path::PathBuf;

use serde_json::Value;
use testkit::sound::{tone, wav};
use testkit::{Finished, Lan, Process, binary, on, wait_until};

pub(super) struct Building {
    pub(super) lan: Lan,
}

impl Building {
    pub(super) fn new(hosts: usize) -> Building {
        let lan = Lan::new(hosts);
        lan.wait_links();
        Building { lan }
    }

    /// The host's state directory.
    pub(super) fn disk(&self, host: usize) -> PathBuf {
        self.lan.dir.join(format!("disk {host}"))
    }

    /// Starts `lanradio LINE`, and logs it under `name`.
    pub(super) fn start(&self, host: usize, name: &str, line: &str) -> Process {
        self.start_program(binary(), host, name, line)
    }

    /// Like `start`, but with another build of lanradio.
    pub(super) fn start_program(
        &self,
        program: &str,
        host: usize,
        name: &str,
        line: &str,
    ) -> Process {
        let words: Vec<_> = line.split_whitespace().collect();
        self.lan
            .start_program(program, host, name, &words, |command| {
                command.env("XDG_STATE_HOME", self.disk(host));
            })
    }

    pub(super) fn room(&self, host: usize, name: &str, flags: &str) -> Process {
        let line = format!("listen --output null --name {name} {flags}");
        self.start(host, name, &line)
    }

    /// Puts a station on air whose only song has the station's name as its title. `main` is the unnamed station.
    pub(super) fn station(&self, host: usize, name: &str, flags: &str) -> Process {
        let song = self.lan.path(&format!("{name}.wav"));
        std::fs::write(&song, wav(48_000, &tone(4_000, 440.0), &[])).unwrap();
        let station = match name {
            "main" => String::new(),
            _ => format!("--station {name}"),
        };
        let line = format!("send {song} --loop --complexity 0 {station} {flags}");
        let sender = self.start(host, name, &line);
        sender.wait_event("track");
        sender
    }

    #[track_caller]
    pub(super) fn run(&self, host: usize, line: &str) {
        self.lan.run(host, line).exits(0);
    }

    /// Runs a line of shell in the test's folder. Its `lanradio` sees the host's state directory.
    pub(super) fn shell(&self, host: usize, line: &str) -> Finished {
        let mut command = on(&self.lan.hosts[host], "sh");
        let script = format!(r#"lanradio() {{ "$0" "$@"; }}; {line}"#);
        command.args(["-ec", &script, binary()]);
        command.env("XDG_STATE_HOME", self.disk(host));
        command.current_dir(&self.lan.dir);
        Process::spawn_piped(command).finish()
    }

    /// Runs `PROGRAM LINE` in the test's folder. A `_` in the line stands for a blank within a word.
    fn run_program(&self, program: &str, host: usize, line: &str) -> Finished {
        let mut command = on(&self.lan.hosts[host], program);
        command.args(line.split(' ').map(|word| word.replace('_', " ")));
        command.current_dir(&self.lan.dir);
        Process::spawn_piped(command).finish()
    }

    /// Runs `PROGRAM LINE`, which must succeed, and returns its standard output.
    #[track_caller]
    pub(super) fn output_of(&self, program: &str, host: usize, line: &str) -> String {
        String::from_utf8(self.run_program(program, host, line).exits(0).stdout).unwrap()
    }

    /// Waits until the output of `PROGRAM LINE` contains `text`.
    #[track_caller]
    pub(super) fn wait_output(&self, program: &str, host: usize, line: &str, text: &str) {
        wait_until(&format!("`{line}` to print {text}"), || {
            String::from_utf8_lossy(&self.run_program(program, host, line).stdout).contains(text)
        });
    }

    /// Sends a POST request from `host` to the HTTP API of `node`. It must succeed.
    pub(super) fn post(&self, host: usize, node: &Process, path: &str, body: Vec<u8>) {
        let url = format!("{}/api/v1/{path}", node.page());
        self.lan.hosts[host].enter(move || {
            let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
            agent.post(url).send(&body).unwrap();
        });
    }

    /// Writes a tone to `path` in the test's folder, with the file's name as its title.
    pub(super) fn write_song(&self, path: &str, seconds: usize, hz: f64) {
        let path = self.lan.dir.join(path);
        let title = path.file_stem().unwrap().as_encoded_bytes();
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(
            &path,
            wav(48_000, &tone(1_000 * seconds, hz), &[(b"INAM", title)]),
        )
        .unwrap();
    }

    #[track_caller]
    pub(super) fn tune(&self, host: usize, room: &str, station: &str) {
        let word = if station == "main" { "-" } else { station };
        self.run(host, &format!("tune {room} {word}"));
    }

    /// Waits until the rooms that `host` lists satisfy `condition`, and returns them.
    #[track_caller]
    pub(super) fn wait_rooms(
        &self,
        host: usize,
        condition: impl Fn(&[Value]) -> bool,
    ) -> Vec<Value> {
        let mut rooms = Vec::new();
        wait_until("the expected list of rooms", || {
            let listed = self.lan.run(host, "rooms --json").stdout;
            let mut site: Value = serde_json::from_slice(&listed).unwrap_or_default();
            rooms = serde_json::from_value(site["rooms"].take()).unwrap_or_default();
            condition(&rooms)
        });
        rooms
    }

    #[track_caller]
    pub(super) fn wait_online(&self, host: usize, count: usize) -> Vec<Value> {
        self.wait_rooms(host, |rooms| {
            rooms.iter().filter(|room| room["online"] == true).count() == count
        })
    }
}

/// A room's events since it was last told to move.
pub(super) fn since_move(room: &Process) -> Vec<Value> {
    let mut events = room.events();
    let moved = events.iter().rposition(|event| event["event"] == "tuned");
    events.split_off(moved.unwrap_or(0))
}

/// Waits until the room plays the song of this station, and holds a copy of it.
#[track_caller]
pub(super) fn wait_playing(room: &Process, station: &str) {
    wait_until(&format!("a room to play {station}"), || {
        let events = since_move(room);
        let last = |name: &str| events.iter().rfind(|event| event["event"] == name);
        last("track").is_some_and(|track| track["title"] == station)
            && last("replica").is_some_and(|replica| replica["complete"] == true)
    });
}

/// Whether the room leads its station.
pub(super) fn leads(room: &Process) -> bool {
    let events = since_move(room);
    let term = |name: &str| {
        let last = events.iter().rfind(|event| event["event"] == name);
        last.map(|event| event["term"].clone())
    };
    term("took_over").is_some() && term("took_over") == term("leader")
}
