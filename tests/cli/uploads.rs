//! Uploads to any node play in their place, and failed uploads leave no files behind.

use std::fs;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::Value;
use testkit::sound::{tone, wav};
use testkit::{Process, Studio, TIMEOUT};

use crate::scene::{api, studio_with, wait_played};

/// Starts an upload and sends only the first `sent` bytes of `file`.
fn begin(at: SocketAddr, request: &str, file: &[u8], sent: usize) -> TcpStream {
    let mut stream = TcpStream::connect(at).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    let length = file.len();
    let head = format!("{request} HTTP/1.0\r\nhost: {at}\r\ncontent-length: {length}\r\n\r\n");
    stream.write_all(head.as_bytes()).unwrap();
    stream.write_all(&file[..sent]).unwrap();
    stream
}

/// Uploads `file`, and returns the response's status and JSON lines.
fn send(at: SocketAddr, request: &str, file: &[u8]) -> (u16, Vec<Value>) {
    let mut response = String::new();
    let mut stream = begin(at, request, file, file.len());
    stream.read_to_string(&mut response).unwrap();
    let (head, lines) = response.split_once("\r\n\r\n").unwrap();
    for rule in ["default-src 'none'", "nosniff", "no-referrer"] {
        assert!(head.contains(rule), "{head}");
    }
    let lines = lines
        .lines()
        .map(|line| serde_json::from_str(line).unwrap());
    (head[9..12].parse().unwrap(), lines.collect())
}

/// Starts a listener that serves the web page and the API at one address, and spools uploads to the studio's `spool` folder.
fn listener(studio: &Studio) -> Process {
    listener_with(studio, "")
}

fn listener_with(studio: &Studio, flags: &str) -> Process {
    let folder = studio.path("spool");
    fs::create_dir_all(&folder).unwrap();
    let env = [("TMPDIR", folder.to_str().unwrap())];
    let line = format!(
        "listen --output null --events - --http {}{flags}",
        api(studio)
    );
    let listener = studio.start_with(&env, &line);
    listener.wait_event("stats");
    listener
}

fn spooled(studio: &Studio) -> usize {
    fs::read_dir(studio.path("spool")).unwrap().count()
}

fn song(hz: f64) -> Vec<u8> {
    wav(48_000, &tone(1_000, hz).repeat(30), &[])
}

fn titles(studio: &Studio) -> Vec<String> {
    let queue = studio.run("queue --json").exits(0).stdout;
    let queue: Value = serde_json::from_slice(&queue).unwrap();
    let songs = queue["songs"].as_array().unwrap().iter();
    songs
        .map(|song| song["title"].as_str().unwrap().to_owned())
        .collect()
}

#[test]
#[ignore = "slow"]
fn uploads_to_a_listener_play_at_the_requested_position() {
    let studio = Studio::new();
    let listener = listener(&studio);
    let at = api(&studio);
    // Nothing is on air.
    let (status, told) = send(at, "PUT /first.wav", &song(440.0));
    assert_eq!(status, 200, "{told:?}");
    let title = (&told[0]["title"], &told[0]["artist"]);
    assert_eq!(title, (&"first".into(), &"".into()));
    let length = told[0]["duration_ms"].as_u64().unwrap();
    assert!((30_000..=30_020).contains(&length), "{length}");
    assert_eq!(
        told[1]["safe_on"], 0,
        "there is no other computer: {told:?}"
    );
    listener.wait_event_that("track", |track| track["title"] == "first");
    let standby = studio.start("listen --output null --events -");
    standby.wait_event("tuned_in");
    let (_, last) = send(at, "POST /api/v1/songs?name=last.wav", &song(550.0));
    assert_eq!(last[1]["safe_on"], 1, "{last:?}");
    let before = format!(
        "PUT /api/v1/songs/third.wav?before={}",
        last[0]["id"].as_str().unwrap()
    );
    send(at, &before, &song(660.0));
    send(at, "PUT /second.wav?next", &song(770.0));
    assert_eq!(titles(&studio), ["first", "second", "third", "last"]);
    assert_eq!(spooled(&studio), 0);
}

#[test]
#[ignore = "slow"]
fn song_that_is_sent_to_a_listener_gets_the_bitrate_of_the_station() {
    let studio = studio_with(&[("a", 440)]);
    let kbps = bitrate_of_upload(&studio, &listener(&studio));
    assert!((16..64).contains(&kbps), "{kbps} kbit/s");
}

#[test]
#[ignore = "slow"]
fn song_that_is_sent_to_a_listener_gets_its_own_bitrate_if_it_has_one() {
    let studio = studio_with(&[("a", 440)]);
    let kbps = bitrate_of_upload(&studio, &listener_with(&studio, " --bitrate 192"));
    assert!(kbps > 140, "{kbps} kbit/s");
}

/// The bitrate of a song that is uploaded to a listener of a station at 32 kbit/s.
fn bitrate_of_upload(studio: &Studio, listener: &Process) -> u64 {
    let sender = studio.start("send a.wav --bitrate 32 --events -");
    wait_played(listener, 150);
    let (_, lines) = send(api(studio), "PUT /wish.wav", &song(550.0));
    let copy = sender.wait_event_that("replica", |copy| {
        copy["track"] == lines[0]["id"] && copy["complete"] == true
    });
    copy["bytes"].as_u64().unwrap() * 8 / 30_000
}

#[test]
#[ignore = "slow"]
fn non_music_and_oversized_uploads_are_refused_with_a_remedy() {
    let studio = Studio::new();
    let _listener = listener(&studio);
    let at = api(&studio);
    let (status, told) = send(at, "PUT /letter.wav", &b"no music ".repeat(1_000));
    let error = told[0]["error"].as_str().unwrap();
    assert!(
        status == 422 && error.contains("letter.wav"),
        "{status} {error}"
    );
    assert!(!error.contains("/dev/fd"), "{error}");
    // The refusal comes before the body is sent.
    let mut stream = TcpStream::connect(at).unwrap();
    let head = format!(
        "PUT /long.wav HTTP/1.1\r\nhost: {at}\r\nexpect: 100-continue\r\ncontent-length: 9999999999\r\n\r\n"
    );
    stream.write_all(head.as_bytes()).unwrap();
    let mut said = String::new();
    stream.read_to_string(&mut said).unwrap();
    assert!(
        said.starts_with("HTTP/1.1 413") && said.contains("1024 MiB"),
        "{said}"
    );
}

#[test]
#[ignore = "slow"]
fn partial_upload_leaves_no_file_even_if_the_node_is_killed() {
    let studio = Studio::new();
    let listener = listener(&studio);
    let file = song(440.0);
    let half = begin(api(&studio), "PUT /half.wav", &file, file.len() / 2);
    let held = || {
        let open = fs::read_dir(format!("/proc/{}/fd", listener.pid())).unwrap();
        // An empty file may be between its creation and the removal of its name.
        let paths = open.filter_map(|file| Some(file.ok()?.path()));
        let written = paths.filter(|path| fs::metadata(path).is_ok_and(|file| file.len() > 0));
        let targets = written.filter_map(|path| fs::read_link(path).ok());
        targets
            .filter(|target| target.starts_with(studio.path("spool")))
            .count()
    };
    let until = Instant::now() + TIMEOUT;
    while held() == 0 {
        assert!(Instant::now() < until, "nothing is kept");
        thread::sleep(Duration::from_millis(10));
    }
    assert_eq!(spooled(&studio), 0);
    listener.signal(nix::sys::signal::Signal::SIGKILL);
    assert!(listener.try_finish(TIMEOUT).is_some());
    assert_eq!(spooled(&studio), 0);
    drop(half);
}

#[test]
#[ignore = "slow"]
fn a_room_is_turned_down_before_its_first_song() {
    let studio = Studio::new();
    let listener = listener(&studio);
    let (status, _) = send(
        api(&studio),
        "POST /api/v1/volume",
        br#"{"percent":20,"muted":true}"#,
    );
    assert_eq!(status, 200);
    let told = listener.wait_event("volume");
    assert!(told["percent"] == 20 && told["muted"] == true, "{told}");
}

#[test]
#[ignore = "slow"]
fn cut_off_upload_is_reported_and_listed_with_its_real_length() {
    let studio = Studio::new();
    let _listener = listener_with(&studio, " --resident");
    let at = api(&studio);
    for (route, hz) in [("songs", 440.0), ("library/uploads/add", 550.0)] {
        let whole = song(hz);
        let request = format!("POST /api/v1/{route}?name=cut.wav");
        let (status, lines) = send(at, &request, &whole[..whole.len() / 3]);
        assert_eq!(status, 200, "{lines:?}");
        let damage = &lines.last().unwrap()["damage"];
        let length = damage["duration_ms"].as_u64().unwrap();
        assert!((9_980..=10_040).contains(&length), "{damage}");
        assert!(
            damage["text"]
                .as_str()
                .unwrap()
                .starts_with("cut.wav: has only 10.0 s of the 30.0 s"),
            "{damage}"
        );
    }
    let (_, lines) = send(
        at,
        "POST /api/v1/library/uploads/add?name=whole.wav",
        &song(660.0),
    );
    assert!(
        lines[0]["done"] == true && lines[0]["damage"].is_null(),
        "{lines:?}"
    );
    let (_, lines) = send(at, "GET /api/v1/library/uploads", b"");
    let songs = lines[0]["songs"].as_array().unwrap().iter();
    let lengths = Vec::from_iter(songs.map(|song| song["duration_ms"].as_u64()));
    assert_eq!(lengths, [10_000, 10_000, 30_000].map(Some));
}
