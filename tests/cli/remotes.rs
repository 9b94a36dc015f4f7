//! The HTTP API for web pages: server-sent events, Host and Origin checks, and clients that do not read.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};

use serde_json::Value;
use socket2::{Domain, SockAddr, Socket, Type};
use testkit::{Studio, TIMEOUT, named};

use crate::scene::{api, sender, spare_address, studio_with};

/// A client that reads server-sent events, as the web page does.
struct Page {
    stream: TcpStream,
    unread: String,
}

impl Page {
    fn open(at: SocketAddr) -> Page {
        let mut stream = TcpStream::connect(at).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        // The response to an HTTP/1.0 request is not chunked.
        write!(stream, "GET /api/v1/events HTTP/1.0\r\nhost: {at}\r\n\r\n").unwrap();
        let unread = String::new();
        Page { stream, unread }
    }

    /// Waits for the next event called `name` that satisfies `predicate`.
    #[track_caller]
    fn wait(&mut self, name: &str, predicate: impl Fn(&Value) -> bool) -> Value {
        let head = format!("event: {name}\ndata: ");
        loop {
            while let Some(at) = self.unread.find("\n\n") {
                let event: String = self.unread.drain(..at + 2).collect();
                let data = event.split_once(&head).map(|(_, data)| data);
                let data = data.map(|data| serde_json::from_str(data).unwrap());
                if let Some(data) = data.filter(&predicate) {
                    return data;
                }
            }
            let mut buffer = [0; 16 << 10];
            let count = self.stream.read(&mut buffer).unwrap();
            assert!(count > 0, "the events ended; unread: {}", self.unread);
            self.unread += std::str::from_utf8(&buffer[..count]).unwrap();
        }
    }
}

/// Sends a raw request, and returns the status and body of the response.
fn ask(at: SocketAddr, request: &str) -> (u16, String) {
    let mut stream = TcpStream::connect(at).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    write!(stream, "{request}\r\nconnection: close\r\n\r\n").unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    let (head, body) = response.split_once("\r\n\r\n").unwrap();
    (head[9..12].parse().unwrap(), body.to_owned())
}

fn playing(queue: &Value) -> Option<&str> {
    let mut songs = queue["songs"].as_array()?.iter();
    songs.find(|song| song["state"] == "playing")?["title"].as_str()
}

#[test]
#[ignore = "slow"]
fn pages_on_two_nodes_get_events_for_changes_made_elsewhere() {
    let studio = studio_with(&[("one", 440), ("two", 660)]);
    let own = spare_address(&studio);
    let listen = format!("listen --output null --name bar --events - --page {own}");
    let listener = studio.start(&listen);
    let _sender = sender(&studio, "one.wav two.wav");
    listener.wait_event("tuned_in");
    let mut pages = [Page::open(api(&studio)), Page::open(own)];
    for page in &mut pages {
        let queue = page.wait("queue", |queue| {
            queue["songs"]
                .as_array()
                .is_some_and(|songs| songs.len() == 2)
        });
        assert_eq!(
            (playing(&queue), &queue["paused"]),
            (Some("one"), &false.into())
        );
    }
    studio.run("next").exits(0);
    for page in &mut pages {
        page.wait("queue", |queue| playing(queue) == Some("two"));
    }
    studio.run("pause").exits(0);
    studio.run("volume bar 30").exits(0);
    for (page, here) in pages.iter_mut().zip(["kitchen", "bar"]) {
        page.wait("queue", |queue| queue["paused"] == true);
        let rooms = page.wait("rooms", |rooms| {
            let mut rooms = rooms["rooms"].as_array().unwrap().iter();
            rooms.any(|room| room["name"] == "bar" && room["volume_percent"] == 30)
        });
        assert_eq!(rooms["rooms"][0]["name"], here);
        assert_eq!(rooms["rooms"][0]["is_here"], true);
        assert_eq!(rooms["rooms"].as_array().unwrap().len(), 2, "{rooms}");
        let elsewhere = rooms["rooms"][1]["page"].as_str().unwrap();
        assert!(elsewhere.starts_with("http://127.0.0.1:"), "{elsewhere}");
    }
}

#[test]
#[ignore = "slow"]
fn page_address_is_shown_even_while_nothing_plays() {
    let studio = Studio::new();
    studio.run("qr").exits(3);
    let listener = studio.listener("listen --output null");
    listener.wait_stderr("http://");
    let finished = studio.run("qr").exits(0);
    let address = String::from_utf8(finished.stdout).unwrap();
    assert!(address.starts_with("http://127.0.0.1:"), "{address}");
    assert!(listener.stderr().contains(&address), "{address}");
}

#[test]
#[ignore = "slow"]
fn foreign_host_or_origin_is_refused_on_every_path() {
    let studio = studio_with(&[("one", 440)]);
    let at = api(&studio);
    let page = spare_address(&studio);
    let _sender = studio.start(&format!(
        "send one.wav --events - --http {at} --page {page} --http-name radio.example.org,other.example.org"
    ));
    studio
        .listener("listen --output null --events -")
        .wait_event("track");
    let paths = [
        "/",
        "/status",
        "/programme",
        "/api/v1/queue",
        "/api/v1/events",
        "/tracks/0",
    ];
    for (at, path) in [at, page]
        .iter()
        .flat_map(|at| paths.map(|path| (*at, path)))
    {
        let (status, why) = ask(
            at,
            &format!("GET {path} HTTP/1.1\r\nhost: example.org:7777"),
        );
        assert!(
            status == 421 && why.contains("--http-name example.org"),
            "{path}: {why}"
        );
    }
    for (host, origin, expected) in [
        ("radio.example.org", "https://radio.example.org", 200),
        ("kitchen.local:7777", "http://kitchen.local:7777", 200),
        ("kitchen.local:7777", "http://example.org", 403),
        ("kitchen.local:7777", "null", 403),
    ] {
        for command in ["/api/v1/pause", "/queue", "/stop"] {
            let request = format!(
                "POST {command} HTTP/1.1\r\nhost: {host}\r\norigin: {origin}\r\ncontent-length: 0"
            );
            if expected == 403 || command == "/api/v1/pause" {
                let (status, response) = ask(page, &request);
                assert_eq!(status, expected, "{request}: {response}");
            }
        }
    }
}

/// Connects from the loopback address 127.0.0.`last`, so that one machine can act as a crowd of clients.
fn connect_from(last: u8, to: SocketAddr) -> Option<TcpStream> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    let from = SocketAddr::from((Ipv4Addr::new(127, 0, 0, last), 0));
    socket.bind(&SockAddr::from(from)).unwrap();
    socket.connect_timeout(&to.into(), TIMEOUT).ok()?;
    Some(socket.into())
}

#[test]
#[ignore = "slow"]
fn two_hundred_pages_that_do_not_read_cause_no_lost_frames() {
    let studio = studio_with(&[("one", 440), ("two", 660)]);
    let at = api(&studio);
    let _sender = sender(&studio, "one.wav two.wav --buffer 2s");
    let pages: Vec<TcpStream> = (0..200)
        .filter_map(|n| {
            let mut page = connect_from(2 + n % 4, at)?;
            write!(page, "GET /api/v1/events HTTP/1.1\r\nhost: {at}\r\n\r\n").ok()?;
            Some(page)
        })
        .collect();
    assert_eq!(pages.len(), 200);
    // A listener that joins now still gets a complete copy.
    let listener = studio.start("listen --output null --events -");
    listener.wait_event_that("replica", |copy| copy["complete"] == true);
    studio.run("next").exits(0);
    listener.wait_event_that("track", |track| track["title"] == "two");
    listener.wait_event_after("track", "stats");
    let events = listener.events();
    let stats = named(&events, "stats").pop().unwrap();
    assert_eq!(
        (&stats["concealed"], &stats["lost"]),
        (&0.into(), &0.into()),
        "{stats}"
    );
    drop(pages);
}
