//! lanradio, and MPD with Snapcast, set up alike: a sender, and a room with a sound device on another host.
//!
//! Both have a buffer of 500 ms. Their library is the network's folder `music`, and they start to play its folder `queue`.

use std::fs;
use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

use serde_json::{Value, json};
use testkit::sound_server::Server;
use testkit::{Lan, Process, binary, on, require, run, wait_until, wait_until_within};

use crate::ear::{Ear, Onset, Pitch};
use crate::pairs;
use crate::remote::{
    self, Action, HTTP_PORT, Interface, MPD_PORT, ROOM, ROOM_NAME, Remote, SENDER,
};
use crate::snapcast::without_avahi;

pub(crate) const PEER: &str = "MPD with Snapcast";
const SINK: &str = "lr";
const SNAPCAST_PORT: u16 = 1704;
/// MPD scans at idle priority, so any other work on the machine holds it up.
const MPD_SCAN_LIMIT: Duration = Duration::from_secs(600);
/// The mock radio has a private address, which no proxy can reach.
const ALLOW_PRIVATE: &str = "--allow-private-addresses";
const NO_PROXY: [(&str, &str); 2] = [("no_proxy", "*"), ("NO_PROXY", "*")];

/// Changes the environment of the program that reads the files.
pub(crate) type Adjust<'a> = &'a dyn Fn(&mut Command);

/// A running sender and its room. The network needs two hosts.
pub(crate) struct System<'a> {
    pub(crate) remote: Remote<'a>,
    /// What the room's device plays.
    pub(crate) ear: Ear,
    pub(crate) is_peer: bool,
    _processes: Vec<Process>,
    _sound_server: Server,
}

impl<'a> System<'a> {
    pub(crate) fn lanradio(lan: &'a Lan, interface: Interface, adjust: Adjust<'_>) -> System<'a> {
        let server = Server::start_with(&[SINK]);
        let listen = [
            "env",
            "no_proxy=*",
            "NO_PROXY=*",
            binary(),
            "listen",
            "--name",
            ROOM_NAME,
            ALLOW_PRIVATE,
        ];
        let room = pairs::play(lan, ROOM, &server, SINK, &listen);
        let mut command = on(&lan.hosts[SENDER], binary());
        command.args("listen --name sender --output null --mpd --library".split(' '));
        command.args([&lan.path("music"), ALLOW_PRIVATE]);
        // Tests turn levelling off, but its survey is part of the wait.
        command.env_remove("LANRADIO_NO_LOUDNESS").envs(NO_PROXY);
        let sender = Process::spawn_logged(command, &lan.dir, "sender", adjust);
        wait_for_ports(lan, [HTTP_PORT, MPD_PORT]);
        wait_until("the library's scan", || {
            let library = remote::http(lan, SENDER, "GET /api/v1/library", &[]).finish();
            let library: Value = serde_json::from_str(&library).unwrap();
            library["songs"].as_u64() > Some(0) && library["scanning"] == false
        });
        remote::post(lan, SENDER, "enqueue", &json!({ "folder": "queue" })).finish();
        System::of(Remote { lan, interface }, vec![room, sender], server)
    }

    pub(crate) fn peer(lan: &'a Lan, adjust: Adjust<'_>) -> System<'a> {
        for program in ["mpd", "snapserver", "snapclient"] {
            require(program);
        }
        let [music, database, pipe, settings] =
            ["music", "database", "pipe", "mpd.conf"].map(|name| lan.path(name));
        for stale in [&database, &pipe] {
            _ = fs::remove_file(stale);
        }
        run(Command::new("mkfifo").arg(&pipe));
        let text = format!(
            r#"music_directory "{music}"
            db_file "{database}"
            zeroconf_enabled "no"
            audio_output {{
                type "fifo"
                name "snapcast"
                path "{pipe}"
                format "48000:16:2"
            }}
            "#
        );
        fs::write(&settings, text).unwrap();
        let mut snapserver = on(&lan.hosts[SENDER], "snapserver");
        snapserver.args(["-c", "/dev/null", "--stream.buffer=500"]);
        snapserver.arg(format!("--server.datadir={}", lan.dir.display()));
        snapserver.arg(format!("--stream.source=pipe://{pipe}?name=default"));
        let mut mpd = on(&lan.hosts[SENDER], "mpd");
        mpd.args(["--no-daemon", &settings]).envs(NO_PROXY);
        let mut processes = vec![
            Process::spawn_logged(snapserver, &lan.dir, "snapserver", without_avahi),
            Process::spawn_logged(mpd, &lan.dir, "mpd", adjust),
        ];
        wait_for_ports(lan, [SNAPCAST_PORT, MPD_PORT]);
        wait_until_within(MPD_SCAN_LIMIT, "the library's scan", || {
            sleep(Duration::from_millis(100));
            !remote::mpd(lan, "status").finish().contains("updating_db")
        });
        for line in ["add queue", "play"] {
            remote::mpd(lan, line).finish();
        }
        let server = Server::start_with(&[SINK]);
        let sender = lan.hosts[SENDER].ip.to_string();
        let snapclient = ["snapclient", "-h", &sender, "--player", "alsa"];
        processes.push(pairs::play(lan, ROOM, &server, SINK, &snapclient));
        let interface = Interface::Mpd;
        System {
            is_peer: true,
            ..System::of(Remote { lan, interface }, processes, server)
        }
    }

    /// Gives a command that leads to `pitch`. `None` if that is not heard within `limit`.
    pub(crate) fn onset(&self, action: Action<'_>, pitch: Pitch, limit: Duration) -> Option<Onset> {
        let sent = self.remote.send(action);
        let onset = self.ear.onset(pitch, sent.at, limit);
        sent.finish();
        onset
    }

    fn of(remote: Remote<'a>, processes: Vec<Process>, server: Server) -> System<'a> {
        let mut parec = server.client("parec");
        parec.args(["-d", &format!("{SINK}.monitor"), "--latency-msec=10"]);
        parec.args("--raw --format=s16le --rate=48000 --channels=2".split(' '));
        System {
            remote,
            ear: Ear::start(parec),
            is_peer: false,
            _processes: processes,
            _sound_server: server,
        }
    }
}

fn wait_for_ports(lan: &Lan, ports: [u16; 2]) {
    let is_open = |port| remote::connect(lan, SENDER, port).is_some();
    wait_until("the servers listen", || ports.into_iter().all(is_open));
}
