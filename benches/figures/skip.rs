//! Delay from a command to its sound, beside MPD with Snapcast at the same buffer.
//!
//! The first song is low and then high, and the second is high, so each command of a round changes the pitch.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::ChildStdout;
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use testkit::figure::{Figure, Goal, Topic};
use testkit::measure::percentile;
use testkit::sound::{tone, wav};
use testkit::{Lan, Process, TIMEOUT, binary, on, require, run, wait_until};

const ROUNDS: u64 = 9;
const MAX_DELAY_MS: f64 = 620.0;
/// The commands of a round, each with whether it leads to the high pitch.
const STEPS: [(&str, bool); 4] = [
    ("next", true),
    ("previous", false),
    ("seek", true),
    ("play", false),
];
/// A position in the high part of the first song.
const SEEK_TO_S: u64 = 22;
const SENDER: usize = 0;
const ROOM: usize = 1;
/// 20 ms of s16le stereo.
const BLOCK_BYTES: usize = 3_840;
/// In one block, the high song crosses zero more often than this and the low song less often.
const CROSSINGS: usize = 30;
const LOUD: u16 = 300;
const METHOD: &str = "From the HTTP request at a listener to the first block of the new sound on its standard output, for an encoded song. \
    Both systems have a buffer of 500 ms, which is lanradio's default.";

pub(crate) fn scene() -> Vec<Figure> {
    let lan = Lan::new(2);
    let [low, high] = [440.0, 1_760.0].map(|hz| tone(20_000, hz));
    fs::create_dir(lan.path("music")).unwrap();
    for (name, parts) in [
        ("music/1.wav", [&low[..], &high]),
        ("music/2.wav", [&high[..], &high]),
    ] {
        fs::write(lan.path(name), wav(48_000, &parts.concat(), &[])).unwrap();
    }
    let delays = lanradio(&lan).into_iter().zip(mpd_with_snapcast(&lan));
    let figures = delays
        .zip(STEPS)
        .map(|((ours, theirs), (command, _))| Figure {
            topic: Topic::Latency,
            what: format!("From `{command}` to its sound"),
            unit: "ms",
            values: ours,
            compared_with: vec![("MPD with Snapcast".into(), percentile(&theirs, 50.0))],
            goal: Some(Goal::AtMost(MAX_DELAY_MS)),
            method: METHOD.into(),
        });
    figures.collect()
}

fn lanradio(lan: &Lan) -> [Vec<f64>; 4] {
    let mut listen = on(&lan.hosts[ROOM], binary());
    listen.args(["listen", "--output", "-"]);
    let (_room, sound) = Process::spawn_unread(listen);
    let sender = lan.start(SENDER, "sender", &["send", &lan.path("music")]);
    sender.wait_event("track");
    let queue = lan.run(ROOM, "queue --json").exits(0).stdout;
    let queue: Value = serde_json::from_slice(&queue).unwrap();
    let host = lan.hosts[ROOM].ip;
    measure(sound, "HTTP/1.1 200", |command| {
        let body = match command {
            "seek" => json!({ "to_ms": SEEK_TO_S * 1_000 }),
            "play" => json!({ "song": queue["songs"][0]["id"] }),
            _ => json!({}),
        };
        let length = body.to_string().len();
        let request = format!(
            "POST /api/v1/{command} HTTP/1.1\r\nHost: {host}\r\nContent-Type: application/json\r\nContent-Length: {length}\r\n\r\n{body}"
        );
        let mut stream = connect(lan, ROOM, 7777).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        BufReader::new(stream)
    })
}

fn mpd_with_snapcast(lan: &Lan) -> [Vec<f64>; 4] {
    let [music, database, pipe, settings] =
        ["music", "database", "pipe", "mpd.conf"].map(|name| lan.path(name));
    run(on(&lan.hosts[SENDER], "mkfifo").arg(&pipe));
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
    let data = format!("--server.datadir={}", lan.dir.display());
    let source = format!("--stream.source=pipe://{pipe}?name=default");
    let arguments = ["-c", "/dev/null", "--stream.buffer=500", &data, &source];
    let _server = lan.start_tool(SENDER, "snapserver", "snapserver", &arguments);
    let _mpd = lan.start_tool(SENDER, "mpd", "mpd", &["--no-daemon", &settings]);
    for port in [1704, 6600] {
        wait_until("the servers listen", || {
            connect(lan, SENDER, port).is_some()
        });
    }
    let send = |line: &str| {
        let mut stream = BufReader::new(connect(lan, SENDER, 6600).unwrap());
        assert!(read_line(&mut stream).starts_with("OK MPD"));
        stream
            .get_mut()
            .write_all(format!("{line}\n").as_bytes())
            .unwrap();
        stream
    };
    // MPD refuses a song until it has scanned it.
    for line in ["add 1.wav", "add 2.wav", "play"] {
        wait_until(line, || read_line(&mut send(line)).starts_with("OK"));
    }
    require("snapclient");
    let mut client = on(&lan.hosts[ROOM], "snapclient");
    client.args(["--player", "file", "--logsink", "stderr", "-h"]);
    client.arg(lan.hosts[SENDER].ip.to_string());
    let (_client, sound) = Process::spawn_unread(client);
    measure(sound, "OK", |command| match command {
        "seek" => send(&format!("seekcur {SEEK_TO_S}")),
        "play" => send("play 0"),
        _ => send(command),
    })
}

/// The delays of each step, in ms. `send` sends a command without waiting for its response, which must begin with `success`.
fn measure(
    mut sound: ChildStdout,
    success: &str,
    send: impl Fn(&str) -> BufReader<TcpStream>,
) -> [Vec<f64>; 4] {
    let mut hear = |blocks: usize, is_high: bool| {
        for _ in 0..blocks {
            wait_for_song(&mut sound, is_high);
        }
    };
    // Meanwhile the songs are encoded and copied.
    hear(500, false);
    let mut delays = STEPS.map(|_| Vec::new());
    for round in 0..ROUNDS {
        for ((command, is_high), delays) in STEPS.into_iter().zip(&mut delays) {
            // Spreads the commands over the length of a block.
            sleep(Duration::from_millis(20 * round / ROUNDS));
            let asked = Instant::now();
            let mut response = send(command);
            hear(1, is_high);
            delays.push(asked.elapsed().as_secs_f64() * 1_000.0);
            let status = read_line(&mut response);
            assert!(status.starts_with(success), "{command}: {status}");
            hear(50, is_high);
        }
    }
    delays
}

/// Connects from the room's computer to a port of `host`.
fn connect(lan: &Lan, host: usize, port: u16) -> Option<TcpStream> {
    let address = (lan.hosts[host].ip, port);
    let stream = lan.hosts[ROOM].enter(move || TcpStream::connect(address).ok())?;
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    Some(stream)
}

fn read_line(stream: &mut impl BufRead) -> String {
    stream.lines().next().unwrap().unwrap()
}

/// Reads up to and including the next audible block of the high or the low song.
pub(crate) fn wait_for_song(sound: &mut ChildStdout, is_high: bool) {
    let began = Instant::now();
    let mut block = [0; BLOCK_BYTES];
    while began.elapsed() < TIMEOUT {
        sound.read_exact(&mut block).unwrap();
        let left = block
            .chunks_exact(4)
            .map(|frame| i16::from_le_bytes([frame[0], frame[1]]));
        let left: Vec<i16> = left.collect();
        let crossings = left
            .windows(2)
            .filter(|pair| (pair[0] < 0) != (pair[1] < 0));
        // A block that is partly silent has few crossings, and would pass for the low song.
        let is_loud = left
            .chunks(left.len() / 2)
            .all(|half| half.iter().any(|sample| sample.unsigned_abs() > LOUD));
        if is_loud && (crossings.count() > CROSSINGS) == is_high {
            return;
        }
    }
    panic!("the song was not heard");
}
