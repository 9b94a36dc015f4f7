//! Commands from a room's computer, through the command line, HTTP or the MPD protocol.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use serde_json::{Value, json};
use testkit::{Lan, Process, TIMEOUT, binary, on, run};

/// The host that has the music, and the MPD server.
pub(crate) const SENDER: usize = 0;
/// The host that plays, and from which the commands come.
pub(crate) const ROOM: usize = 1;
pub(crate) const ROOM_NAME: &str = "hall";
pub(crate) const HTTP_PORT: u16 = 7777;
pub(crate) const MPD_PORT: u16 = 6600;
/// The recording of announcements, in the network's folder.
pub(crate) const VOICE: &str = "voice.wav";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Interface {
    CommandLine,
    Http,
    Mpd,
}

/// A command. Positions in the queue count from 0.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Action<'a> {
    Next,
    Previous,
    Seek {
        seconds: usize,
    },
    Play(usize),
    Pause,
    Resume,
    Stop,
    Remove(usize),
    /// Moves a song in front of the one before it.
    MoveUp(usize),
    /// Plays the library's WAV file of this name.
    PlayNow(&'a str),
    /// Plays the stream at this address.
    Radio(&'a str),
    Announce,
    AnnounceInRoom,
    AnnounceEverywhere,
    Status,
    Queue,
    Volume,
}

/// One way to give commands.
#[derive(Clone, Copy)]
pub(crate) struct Remote<'a> {
    pub(crate) lan: &'a Lan,
    pub(crate) interface: Interface,
}

/// A command that has been sent.
pub(crate) struct Sent {
    pub(crate) at: Instant,
    response: Response,
}

enum Response {
    Program(Box<Process>),
    Http(TcpStream),
    Mpd(BufReader<TcpStream>),
}

impl Remote<'_> {
    /// Sends a command without waiting for its response. The time is taken after ids have been looked up and the connection is open.
    pub(crate) fn send(self, action: Action<'_>) -> Sent {
        match self.interface {
            Interface::CommandLine => run_program(self.lan, &Self::command_line(action)),
            Interface::Http => self.send_by_http(action),
            Interface::Mpd => mpd(self.lan, &self.mpd_line(action)),
        }
    }

    /// The position of the current song.
    pub(crate) fn position(self) -> usize {
        self.status("song")
    }

    /// The number of songs in the queue.
    pub(crate) fn length(self) -> usize {
        self.status("playlistlength")
    }

    fn status(self, field: &str) -> usize {
        let status = mpd(self.lan, "status").finish();
        let value = |line: &str| line.strip_prefix(field)?.strip_prefix(": ")?.parse().ok();
        status.lines().find_map(value).expect(field)
    }

    /// The host that leads the station. After a stall, that is no longer the sender.
    fn leader(self) -> usize {
        let status = http(self.lan, ROOM, "GET /status", &[]).finish();
        let status: Value = serde_json::from_str(&status).unwrap();
        if status["name"] == ROOM_NAME {
            ROOM
        } else {
            SENDER
        }
    }

    fn command_line(action: Action<'_>) -> String {
        match action {
            Action::Next => "next".into(),
            Action::Previous => "prev".into(),
            Action::Seek { seconds } => format!("seek {}:{:02}", seconds / 60, seconds % 60),
            Action::Play(position) => format!("play {}", position + 1),
            Action::Pause => "pause".into(),
            Action::Resume => "play".into(),
            Action::Stop => "stop".into(),
            Action::Remove(position) => format!("remove {}", position + 1),
            Action::MoveUp(position) => format!("move {} {position}", position + 1),
            Action::PlayNow(name) => format!("add --now --find {name}"),
            Action::Radio(address) => format!("radio play {address}"),
            Action::Announce => format!("announce {VOICE}"),
            Action::AnnounceInRoom => format!("announce {VOICE} --room {ROOM_NAME}"),
            Action::AnnounceEverywhere => format!("announce {VOICE} --everywhere"),
            Action::Status => "status".into(),
            Action::Queue => "queue".into(),
            Action::Volume => "volume".into(),
        }
    }

    fn send_by_http(self, action: Action<'_>) -> Sent {
        let lan = self.lan;
        let id = |position: usize| {
            let target = format!("GET /api/v1/queue?offset={position}&limit=1");
            let queue: Value =
                serde_json::from_str(&http(lan, ROOM, &target, &[]).finish()).unwrap();
            queue["songs"][0]["id"].clone()
        };
        let post = |route: &str, body: Value| post(lan, ROOM, route, &body);
        let announce = |query: &str| {
            let voice = fs::read(lan.path(VOICE)).unwrap();
            http(lan, ROOM, &format!("POST /api/v1/announce{query}"), &voice)
        };
        match action {
            Action::Next => post("next", json!({})),
            Action::Previous => post("previous", json!({})),
            Action::Seek { seconds } => post("seek", json!({ "to_ms": seconds * 1_000 })),
            Action::Play(position) => post("play", json!({ "song": id(position) })),
            Action::Pause => post("pause", json!({})),
            Action::Resume => post("play", json!({})),
            Action::Stop => http(lan, self.leader(), "POST /stop", &[]),
            Action::Remove(position) => post("remove", json!({ "song": id(position) })),
            Action::MoveUp(position) => post(
                "move",
                json!({ "song": id(position), "before": id(position - 1) }),
            ),
            Action::PlayNow(name) => post("enqueue", json!({ "find": name, "when": "now" })),
            Action::Radio(address) => post("enqueue", json!({ "address": address, "when": "now" })),
            Action::Announce => announce(""),
            Action::AnnounceInRoom => announce(&format!("?room={ROOM_NAME}")),
            Action::AnnounceEverywhere => announce("?everywhere=1"),
            Action::Status => http(lan, ROOM, "GET /status", &[]),
            Action::Queue => http(lan, ROOM, "GET /api/v1/queue", &[]),
            Action::Volume => http(lan, ROOM, "GET /api/v1/site", &[]),
        }
    }

    fn mpd_line(self, action: Action<'_>) -> String {
        let play_now = |uri: &str| {
            let next = self.position() + 1;
            format!("command_list_begin\naddid \"{uri}\" {next}\nplay {next}\ncommand_list_end")
        };
        match action {
            Action::Next => "next".into(),
            Action::Previous => "previous".into(),
            Action::Seek { seconds } => format!("seekcur {seconds}"),
            Action::Play(position) => format!("play {position}"),
            Action::Pause => "pause 1".into(),
            Action::Resume => "pause 0".into(),
            Action::Stop => "stop".into(),
            Action::Remove(position) => format!("delete {position}"),
            Action::MoveUp(position) => format!("move {position} {}", position - 1),
            Action::PlayNow(name) => play_now(&format!("library/{name}.wav")),
            Action::Radio(address) => play_now(address),
            Action::Announce | Action::AnnounceInRoom | Action::AnnounceEverywhere => {
                panic!("MPD has no announcements")
            }
            Action::Status => "status".into(),
            Action::Queue => "playlistinfo".into(),
            Action::Volume => "getvol".into(),
        }
    }
}

impl Sent {
    /// Waits for the response, which must be a success, and returns its text.
    #[track_caller]
    pub(crate) fn finish(self) -> String {
        self.finish_or(0, 200)
    }

    /// Like [`Sent::finish`], but the response may also be that nothing is on air.
    #[track_caller]
    pub(crate) fn finish_off_air(self) -> String {
        self.finish_or(3, 404)
    }

    #[track_caller]
    fn finish_or(self, exit_code: i32, http_status: u16) -> String {
        let mut text = String::new();
        match self.response {
            Response::Program(program) => {
                let finished = program.finish();
                let code = if finished.code() == Some(0) {
                    0
                } else {
                    exit_code
                };
                String::from_utf8(finished.exits(code).stdout).unwrap()
            }
            Response::Http(mut stream) => {
                stream.read_to_string(&mut text).unwrap();
                let has = |status| text.starts_with(&format!("HTTP/1.1 {status}"));
                assert!(has(200) || has(http_status), "{text}");
                text.split_once("\r\n\r\n").unwrap().1.into()
            }
            Response::Mpd(mut stream) => {
                while !text.ends_with("OK\n") {
                    let count = stream.read_line(&mut text).unwrap();
                    assert!(count > 0 && !text.starts_with("ACK"), "{text}");
                }
                text
            }
        }
    }
}

/// Runs lanradio on the room's computer. Entering that computer takes five programs, so a shell waits there until a FIFO is opened.
fn run_program(lan: &Lan, line: &str) -> Sent {
    let gate = lan.path("gate");
    if !Path::new(&gate).exists() {
        run(Command::new("mkfifo").arg(&gate));
    }
    let mut command = on(&lan.hosts[ROOM], "sh");
    command.args(["-c", r#": <"$0"; exec "$@""#, &gate, binary()]);
    command.current_dir(&lan.dir).args(line.split(' '));
    let program = Box::new(Process::spawn_piped(command));
    fs::write(&gate, "").unwrap();
    Sent {
        at: Instant::now(),
        response: Response::Program(program),
    }
}

/// Posts to a route of lanradio's API on `host`.
pub(crate) fn post(lan: &Lan, host: usize, route: &str, body: &Value) -> Sent {
    http(
        lan,
        host,
        &format!("POST /api/v1/{route}"),
        body.to_string().as_bytes(),
    )
}

/// Sends a request to lanradio on `host`. `target` is its method and path.
pub(crate) fn http(lan: &Lan, host: usize, target: &str, body: &[u8]) -> Sent {
    let kind = if body.starts_with(b"RIFF") {
        "audio/wav"
    } else {
        "application/json"
    };
    let (address, length) = (lan.hosts[host].ip, body.len());
    let head = format!(
        "{target} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\n\r\n"
    );
    let mut stream = connect(lan, host, HTTP_PORT).unwrap();
    let at = Instant::now();
    stream.write_all(&[head.as_bytes(), body].concat()).unwrap();
    Sent {
        at,
        response: Response::Http(stream),
    }
}

/// Sends a line to the sender's MPD server.
pub(crate) fn mpd(lan: &Lan, line: &str) -> Sent {
    let mut stream = BufReader::new(connect(lan, SENDER, MPD_PORT).unwrap());
    let greeting = stream.by_ref().lines().next().unwrap().unwrap();
    assert!(greeting.starts_with("OK MPD"), "{greeting}");
    // A server may still be preparing the connection when it has sent its greeting.
    stream.get_mut().write_all(b"ping\n").unwrap();
    assert_eq!(stream.by_ref().lines().next().unwrap().unwrap(), "OK");
    let at = Instant::now();
    stream
        .get_mut()
        .write_all(format!("{line}\n").as_bytes())
        .unwrap();
    Sent {
        at,
        response: Response::Mpd(stream),
    }
}

/// Connects from the room's computer to a port of `host`.
pub(crate) fn connect(lan: &Lan, host: usize, port: u16) -> Option<TcpStream> {
    let address = (lan.hosts[host].ip, port);
    let stream = lan.hosts[ROOM].enter(move || TcpStream::connect(address).ok())?;
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    Some(stream)
}
