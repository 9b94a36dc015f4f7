//! CPU and memory with a queue of 1,500 songs. This takes ten minutes, so `make soak` runs it.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::thread::sleep;
use std::time::Duration;

use testkit::Studio;
use testkit::figure::{Figure, Goal, Topic};

use crate::music;

const SONGS: usize = 1_500;
const MINUTE: Duration = Duration::from_secs(60);

pub(crate) fn scene() -> Vec<Figure> {
    let studio = Studio::new();
    let (song, folder) = (studio.path("song.mp3"), studio.path("songs"));
    music::write(&song, 4 * MINUTE, "-ar 44100 -b:a 192k");
    fs::create_dir(&folder).unwrap();
    for number in 0..SONGS {
        fs::hard_link(&song, folder.join(format!("{number}.mp3"))).unwrap();
    }
    let sender = studio.start("send --loop songs");
    let listener = studio.start("listen --output null --page 127.0.0.1:0");
    sleep(MINUTE);
    let sender_cpu = sender.cpu_percent(MINUTE);
    sleep(8 * MINUTE);
    let mut page = Vec::new();
    request(&listener.page(), "GET", "/")
        .read_to_end(&mut page)
        .unwrap();
    let figure = |what: &str, unit, value, bound, method: &str| Figure {
        topic: Topic::Cost,
        what: what.into(),
        unit,
        values: vec![value],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(bound)),
        method: method.into(),
    };
    vec![
        figure(
            "CPU of a sender with 1,500 songs",
            "%",
            sender_cpu,
            15.0,
            "The second minute, while it encodes the next half hour.",
        ),
        figure(
            "Memory of its listener",
            "MiB",
            listener.peak_memory_kib() as f64 / 1024.0,
            64.0,
            "After ten minutes, with its copy of the next half hour.",
        ),
        figure(
            "Size of the web page's HTML",
            "kB",
            page.len() as f64 / 1_000.0,
            100.0,
            "Uncompressed, without the files that it loads.",
        ),
    ]
}

/// Sends a request without a body to the web page at `url`. The answer can be read from the stream.
pub(crate) fn request(url: &str, method: &str, path: &str) -> TcpStream {
    let host = url.trim_start_matches("http://");
    let mut stream = TcpStream::connect(host).unwrap();
    let head = format!("{method} {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
    stream.write_all(head.as_bytes()).unwrap();
    stream
}
