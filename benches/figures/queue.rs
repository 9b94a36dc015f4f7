//! What does it take to control a station: a list of 1,500 songs, and pages that are open?

use std::fs;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::thread::sleep;
use std::time::Duration;

use crate::process::Process;
use crate::report::{Figure, Goal};
use crate::scenes::{Stage, lanradio, made_by, random_group};

const SONGS: usize = 1_500;
const MINUTE: Duration = Duration::from_secs(60);
/// Pages that are open at a time.
const PAGES: usize = 20;

fn figure(what: &str, unit: &'static str, value: f64, goal: Option<f64>, note: &str) -> Figure {
    Figure {
        what: what.into(),
        unit,
        values: vec![value],
        goal: goal.map(Goal::AtMost),
        note: note.into(),
        made_by: made_by("queue"),
    }
}

/// A long list, and the page of a computer that listens to it.
pub(crate) fn scene(stage: &Stage) -> Result<Vec<Figure>, String> {
    let song = stage.music("song.mp3", 4 * MINUTE, 44_100)?;
    let folder = stage.file("list");
    fs::create_dir_all(&folder).map_err(|error| format!("making a folder: {error}"))?;
    for number in 0..SONGS {
        let link = folder.join(format!("{number}.mp3"));
        fs::hard_link(&song, link).map_err(|error| format!("naming a song: {error}"))?;
    }
    let group = random_group(0);
    let sender = Process::start(lanradio("send", group).arg("--loop").arg(&folder))?;
    sleep(Duration::from_secs(1));
    let port = group.port() + 20_000;
    let page = SocketAddr::from(([127, 0, 0, 1], port));
    let mut listen = lanradio("listen", group);
    listen.args(["--output", "null", "--page", &page.to_string()]);
    let listener = Process::start(&mut listen)?;
    sleep(MINUTE);
    let send_cpu = sender.cpu_percent(MINUTE)?;
    // By then the next half hour is there.
    sleep(8 * MINUTE);
    let listen_mib = listener.peak_mib()?;
    let closed = listener.cpu_percent(stage.span)?;
    let open: Result<Vec<TcpStream>, String> = (0..PAGES).map(|_| watch(page)).collect();
    let open = open?;
    let with_pages = listener.cpu_percent(stage.span)?;
    drop(open);
    let weight = weight_of(page)?;
    listener.stop()?;
    let each = (with_pages - closed).max(0.0) / PAGES as f64;
    Ok(vec![
        figure(
            "`send --loop` of 1,500 songs, CPU in the second minute",
            "%",
            send_cpu,
            Some(15.0),
            "while the next half hour is encoded",
        ),
        figure(
            "`listen --output null` of that list, memory after ten minutes",
            "MiB",
            listen_mib,
            Some(64.0),
            "with its copy of the next half hour",
        ),
        figure(
            "an open page, CPU of the computer that serves it",
            "%",
            each,
            None,
            "a twentieth of what twenty cost",
        ),
        figure(
            "the page",
            "kB",
            weight / 1_000.0,
            Some(100.0),
            "all of it, uncompressed",
        ),
    ])
}

/// Opens the news as a page does.
fn watch(page: SocketAddr) -> Result<TcpStream, String> {
    let mut stream = ask(page, "/api/v1/events")?;
    let mut first = [0; 1_024];
    let read = stream
        .read(&mut first)
        .map_err(|error| format!("reading the news: {error}"))?;
    match first[..read].starts_with(b"HTTP/1.1 200") {
        true => Ok(stream),
        false => Err(String::from_utf8_lossy(&first[..read]).into_owned()),
    }
}

fn weight_of(page: SocketAddr) -> Result<f64, String> {
    let mut all = Vec::new();
    let read = ask(page, "/")?.read_to_end(&mut all);
    read.map_err(|error| format!("reading the page: {error}"))?;
    Ok(all.len() as f64)
}

fn ask(page: SocketAddr, path: &str) -> Result<TcpStream, String> {
    request(page, "GET", path)
}

/// Sends a request without a body; the answer is to be read.
pub(crate) fn request(page: SocketAddr, method: &str, path: &str) -> Result<TcpStream, String> {
    let failed = |error| format!("asking {page}: {error}");
    let mut stream = TcpStream::connect(page).map_err(failed)?;
    let head = format!("{method} {path} HTTP/1.1\r\nHost: {page}\r\nConnection: close\r\n\r\n");
    stream.write_all(head.as_bytes()).map_err(failed)?;
    Ok(stream)
}
