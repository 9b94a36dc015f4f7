//! Artwork reaches every node. A small picture outlives its sender, and a large one comes from the library.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::sound::{tone, wav};
use testkit::{Process, Studio, TIMEOUT, run, wait_until};

use crate::scene::{api, get, request, spare_address, studio_with};

/// The size of the largest picture.
const LARGEST: usize = 16 << 20;

/// Noise of this length that starts with a JPEG signature.
fn picture(bytes: usize) -> Vec<u8> {
    let noise = (3..bytes as u32).map(|n| n.wrapping_mul(2_654_435_761).to_be_bytes()[0]);
    [0xFF, 0xD8, 0xFF].into_iter().chain(noise).collect()
}

/// Writes a minute of sound, followed by an ID3 tag with an album name and a picture.
fn song(studio: &Studio, name: &str, picture: &[u8]) {
    let frame = |name: &[u8], content: &[u8]| {
        let size = (content.len() as u32).to_be_bytes();
        [name, &size, &[0; 2], content].concat()
    };
    let album = frame(b"TALB", b"\0Time Out");
    let picture = frame(b"APIC", &[b"\0image/jpeg\0\x03\0", picture].concat());
    let body = [album, picture].concat();
    let size = [21, 14, 7, 0].map(|bit| (body.len() >> bit) as u8 & 0x7F);
    let tag = [b"ID3\x03\0\0", &size[..], &body].concat();
    let chunk = [b"id3 ", &(tag.len() as u32).to_le_bytes()[..], &tag].concat();
    let sound = wav(48_000, &tone(1_000, 440.0).repeat(60), &[]);
    fs::write(studio.path(name), [sound, chunk].concat()).unwrap();
}

/// Polls a node until it has artwork for the first two songs, and returns the songs of its queue.
#[track_caller]
fn songs_with_covers(addr: SocketAddr) -> Vec<Value> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let queue = request(addr, "/api/v1/queue", None).1;
        let queue: Value = serde_json::from_slice(&queue).unwrap_or_default();
        if queue["songs"][0]["cover"].is_string() && queue["songs"][1]["cover"].is_string() {
            return queue["songs"].as_array().unwrap().clone();
        }
        assert!(Instant::now() < deadline, "{queue:#}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// Requests a picture as a browser does that has the version `known`. Returns the status, the version and the body.
fn fetch(at: SocketAddr, path: &str, known: &str) -> (u16, String, Vec<u8>) {
    let config = ureq::Agent::config_builder()
        .http_status_as_error(false)
        .proxy(None);
    let agent: ureq::Agent = config.timeout_global(Some(2 * TIMEOUT)).build().into();
    let request = agent
        .get(format!("http://{at}{path}"))
        .header("if-none-match", known);
    let mut response = request.call().unwrap();
    let etag = response
        .headers()
        .get("etag")
        .map(|etag| etag.to_str().unwrap().to_owned());
    let mut body = Vec::new();
    response
        .body_mut()
        .as_reader()
        .read_to_end(&mut body)
        .unwrap();
    (response.status().as_u16(), etag.unwrap_or_default(), body)
}

/// Fetches a song's picture through MPD, part by part.
fn read_picture(at: SocketAddr, uri: &str) -> Vec<u8> {
    let mut server = BufReader::new(TcpStream::connect(at).unwrap());
    server
        .get_mut()
        .write_all(b"binarylimit 1000000\n")
        .unwrap();
    let mut picture = Vec::new();
    loop {
        let command = format!("readpicture \"{uri}\" {}\n", picture.len());
        server.get_mut().write_all(command.as_bytes()).unwrap();
        let mut lines = (&mut server).lines().map(Result::unwrap);
        let mut number = |key: &str| -> u64 {
            let value = lines.find_map(|line| Some(line.strip_prefix(key)?.parse().unwrap()));
            value.unwrap()
        };
        let (size, part) = (number("size: "), number("binary: "));
        (&mut server).take(part).read_to_end(&mut picture).unwrap();
        if picture.len() as u64 == size {
            return picture;
        }
    }
}

/// Starts a computer that offers `beside/a.wav` and `embedded/a.wav` with these pictures, and a room with its API at [`api`] and MPD at
/// [`spare_address`]. Returns both, and the paths of the pictures.
fn library_with(studio: &Studio, beside: &[u8], embedded: &[u8]) -> ([Process; 2], [String; 2]) {
    for folder in ["music/beside", "music/embedded"] {
        fs::create_dir_all(studio.path(folder)).unwrap();
    }
    song(studio, "music/beside/a.wav", b"none");
    fs::write(studio.path("music/beside/cover.jpg"), beside).unwrap();
    song(studio, "music/embedded/a.wav", embedded);
    let attic = studio.start("send --library music");
    let line = format!(
        "listen --output null --events - --http {} --mpd {}",
        api(studio),
        spare_address(studio)
    );
    let room = studio.listener(&line);
    wait_until("its servers", || {
        TcpStream::connect(spare_address(studio))
            .and(TcpStream::connect(api(studio)))
            .is_ok()
    });
    let mut paths = [None, None];
    wait_until("both songs", || {
        let songs = request(api(studio), "/api/v1/library/songs", None).1;
        let songs: Value = serde_json::from_slice(&songs).unwrap_or_default();
        paths = [0, 1].map(|at| songs["songs"][at]["cover"].as_str().map(str::to_owned));
        paths.iter().all(Option::is_some)
    });
    ([attic, room], paths.map(Option::unwrap))
}

#[test]
#[ignore = "slow"]
fn largest_covers_show_on_another_node_for_the_library_the_queue_and_mpd() {
    let studio = studio_with(&[]);
    let pictures = [picture(LARGEST), picture(LARGEST - 2)];
    let (_nodes, paths) = library_with(&studio, &pictures[0], &pictures[1]);
    let everything = Some(&br#"{"folder": ""}"#[..]);
    assert_eq!(request(api(&studio), "/api/v1/enqueue", everything).0, 200);
    let queued = songs_with_covers(api(&studio));
    for (at, uri) in ["beside/a.wav", "embedded/a.wav"].into_iter().enumerate() {
        for path in [&paths[at], queued[at]["cover"].as_str().unwrap()] {
            assert!(fetch(api(&studio), path, "").2 == pictures[at], "{path}");
        }
        assert!(
            read_picture(spare_address(&studio), uri) == pictures[at],
            "{uri}"
        );
    }
}

#[test]
fn browser_keeps_a_cover_until_it_changes() {
    let studio = studio_with(&[]);
    let (_nodes, paths) = library_with(&studio, &picture(2 << 20), &picture(1_000));
    let versions = paths.each_ref().map(|path| fetch(api(&studio), path, "").1);
    for (path, version) in paths.iter().zip(&versions) {
        assert_eq!(
            fetch(api(&studio), path, version),
            (304, version.clone(), Vec::new())
        );
    }
    let changed = picture(3_000);
    fs::write(studio.path("music/beside/cover.jpg"), &changed).unwrap();
    song(&studio, "music/embedded/a.wav", &changed);
    for (path, version) in paths.iter().zip(&versions) {
        let (status, _, body) = fetch(api(&studio), path, version);
        assert!(status == 200 && body == changed, "{path}: {status}");
    }
}

#[test]
#[ignore = "slow"]
fn many_large_covers_at_once_take_bounded_memory() {
    let studio = studio_with(&[]);
    let (nodes, [path, _]) = library_with(&studio, &picture(LARGEST), &picture(1_000));
    let before = nodes.each_ref().map(Process::peak_memory_kib);
    let at = api(&studio);
    std::thread::scope(|scope| {
        for _ in 0..24 {
            scope.spawn(|| assert_eq!(fetch(at, &path, "").2.len(), LARGEST));
        }
    });
    for (node, before) in nodes.iter().zip(before) {
        let grown_mib = (node.peak_memory_kib() - before) >> 10;
        assert!(grown_mib < 80, "{grown_mib} MiB for 384 MiB of pictures");
    }
}

#[test]
#[ignore = "slow"]
fn large_cover_of_a_song_that_is_not_in_the_library_is_shrunk() {
    let studio = studio_with(&[("a", 440), ("b", 550)]);
    let noise = "-v error -f lavfi -i color=red:s=1400x1400,noise=alls=60:allf=u -frames:v 1 -q:v 2 cover.jpg";
    run(studio.program("ffmpeg").args(noise.split(' ')));
    assert!(fs::metadata(studio.path("cover.jpg")).unwrap().len() > 1 << 20);
    let _room = studio.listener(&format!("listen --output null --http {}", api(&studio)));
    studio.run("add a.wav b.wav").exits(0);
    let songs = songs_with_covers(api(&studio));
    let shown = get(api(&studio), songs[0]["cover"].as_str().unwrap());
    assert!(shown.starts_with(b"\xFF\xD8\xFF") && shown.len() <= 1 << 20);
}

#[test]
#[ignore = "slow"]
fn covers_are_copied_with_their_songs_and_outlive_the_sender() {
    let studio = studio_with(&[]);
    let cover = picture(700_000);
    song(&studio, "a.wav", &cover);
    song(&studio, "b.wav", &cover);
    song(&studio, "no-picture.wav", b"<svg onload='alert(1)'/>");
    song(&studio, "too-large.wav", &picture(LARGEST + 1));
    let heir = studio.listener(&format!(
        "listen --output null --events - --http {}",
        api(&studio)
    ));
    let sender = studio.start("send a.wav b.wav no-picture.wav too-large.wav --events -");
    sender.wait_event_that("safe", |event| event["title"] == "too-large");
    let albums = [&heir, &sender].map(|node| node.wait_event("track")["album"].clone());
    assert_eq!(albums, ["Time Out", "Time Out"]);
    let songs = songs_with_covers(api(&studio));
    assert_eq!(heir.wait_event("track")["cover"], songs[0]["cover"]);
    assert!(songs.iter().all(|song| song["album"] == "Time Out"));
    assert_eq!(songs[0]["cover"], songs[1]["cover"], "they share it");
    assert!(songs[2]["cover"].is_null() && songs[3]["cover"].is_null());
    sender.signal(Signal::SIGKILL);
    heir.wait_event("solo");
    // A node that joins now fetches the artwork from the remaining node.
    let late = spare_address(&studio);
    let newcomer = studio.start(&format!("listen --output null --events - --http {late}"));
    newcomer.wait_event("track");
    for addr in [api(&studio), late] {
        let path = songs_with_covers(addr)[1]["cover"].clone();
        let shown = get(addr, path.as_str().unwrap());
        assert!(shown == cover, "{} bytes", shown.len());
        let playing = get(addr, "/status");
        let playing = serde_json::from_slice::<Value>(&playing).unwrap()["playing"].take();
        assert_eq!(
            (&playing["album"], &playing["cover"]),
            (&"Time Out".into(), &path)
        );
    }
}

#[test]
#[ignore = "slow"]
fn path_of_a_shared_cover_outlives_the_first_song_that_has_it() {
    let studio = studio_with(&[]);
    let cover = picture(1_000);
    song(&studio, "a.wav", &cover);
    song(&studio, "b.wav", &cover);
    let at = api(&studio);
    let _room = studio.listener(&format!("listen --output null --http {at}"));
    studio.run("add a.wav b.wav").exits(0);
    let songs = songs_with_covers(at);
    studio.run("remove 1").exits(0);
    let by_id = |song: usize| {
        format!(
            "/api/v1/songs/{}/cover",
            songs[song]["id"].as_str().unwrap()
        )
    };
    wait_until("the first song has gone", || {
        fetch(at, &by_id(0), "").0 == 404
    });
    for path in [songs[1]["cover"].as_str().unwrap(), &by_id(1)] {
        assert!(fetch(at, path, "").2 == cover, "{path}");
    }
}

#[test]
#[ignore = "slow"]
fn site_event_has_the_album_and_the_cover_of_another_station() {
    let studio = studio_with(&[]);
    let cover = picture(50_000);
    song(&studio, "a.wav", &cover);
    let _sender = studio.start("send --station Café a.wav");
    let at = api(&studio);
    let _room = studio.listener(&format!(
        "listen --output null --events - --station hall --http {at}"
    ));
    wait_until("its server", || TcpStream::connect(at).is_ok());
    let config = ureq::Agent::config_builder().proxy(None);
    let agent: ureq::Agent = config.timeout_global(Some(TIMEOUT)).build().into();
    let events = agent.get(format!("http://{at}/api/v1/events?site")).call();
    let lines = BufReader::new(events.unwrap().into_body().into_reader()).lines();
    let playing = lines.map(Result::unwrap).find_map(|line| {
        let site: Value = serde_json::from_str(line.strip_prefix("data: ")?).unwrap();
        let mut stations = site["stations"].as_array()?.iter();
        let station = stations.find(|station| {
            station["now_playing"]["cover"].is_string() && station["page"].is_string()
        })?;
        Some(station["now_playing"].clone())
    });
    let playing = playing.unwrap();
    assert_eq!(playing["album"], "Time Out");
    let path = playing["cover"].as_str().unwrap();
    let (status, version, body) = fetch(at, path, "");
    assert!(status == 200 && body == cover, "{path}: {status}");
    assert_eq!(fetch(at, path, &version).0, 304);
    let unknown = format!("/api/v1/stations/Caf%C3%A9/songs/{:032}/cover", 1);
    assert_eq!(fetch(at, &unknown, "").0, 404);
}

/// The width and the height in a JPEG's header.
fn dimensions(jpeg: &[u8]) -> [u16; 2] {
    let frame = jpeg.windows(2).position(|marker| marker == [0xFF, 0xC0]);
    [7, 5].map(|at| u16::from_be_bytes(jpeg[frame.unwrap() + at..][..2].try_into().unwrap()))
}

#[test]
#[ignore = "slow"]
fn every_route_scales_a_cover_and_refuses_a_damaged_one() {
    let studio = studio_with(&[]);
    let draw = "-v error -f lavfi -i testsrc=s=400x300 -frames:v 1 whole.jpg";
    run(studio.program("ffmpeg").args(draw.split(' ')));
    let whole = fs::read(studio.path("whole.jpg")).unwrap();
    let damaged = &whole[..whole.len() / 2];
    let (_nodes, paths) = library_with(&studio, &whole, damaged);
    let at = api(&studio);
    let everything = Some(&br#"{"folder": ""}"#[..]);
    assert_eq!(request(at, "/api/v1/enqueue", everything).0, 200);
    let queued = songs_with_covers(at);
    let queued = [0, 1].map(|song| queued[song]["cover"].as_str().unwrap().to_owned());
    // A room on another station forwards the request.
    let elsewhere = studio.listener("listen --output null --events - --station terrace");
    let page = elsewhere.page();
    let other = page.trim_start_matches("http://").trim_end_matches('/');
    let other: SocketAddr = other.parse().unwrap();
    let forwarded = queued
        .each_ref()
        .map(|path| path.replace("/songs/", "/stations/-/songs/"));
    wait_until("the other room to know the station", || {
        fetch(other, &forwarded[0], "").0 == 200
    });
    for (at, [good, bad]) in [(at, paths), (at, queued), (other, forwarded)] {
        let small = format!("{good}?size=100");
        let (status, version, body) = fetch(at, &small, "");
        assert_eq!((status, dimensions(&body)), (200, [100, 75]), "{good}");
        assert_eq!(fetch(at, &small, &version).0, 304, "{good}");
        assert_eq!(fetch(at, &format!("{bad}?size=100"), "").0, 404, "{bad}");
        assert!(fetch(at, &good, "").2 == whole && fetch(at, &bad, "").2 == damaged);
        for size in ["0", "1025", "large"] {
            let (status, _, body) = fetch(at, &format!("{good}?size={size}"), "");
            let error: Value = serde_json::from_slice(&body).unwrap();
            assert_eq!((status, &error["code"]), (400, &"invalid_request".into()));
        }
    }
}
