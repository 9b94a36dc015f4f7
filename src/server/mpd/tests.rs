//! Tests of the MPD server against a mock node.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::sync::mpsc;

use super::view::tests::{news, queue, room};
use super::*;
use crate::api::access::Role;
use crate::api::error::RequestError;
use crate::api::request::Done;
use crate::api::role::Me;
use crate::features::site::request::RoomCall;
use crate::features::site::request::SiteCall;
use crate::features::station::news::Queue;
use crate::features::station::request::StationCall;
use crate::features::station::request::{ArtworkAt, GetArtwork};
use crate::features::station::songs::Songs;
use crate::features::station::songs::tests::{song, states};
use crate::server::tests::MockCall;
use lanradio_media::picture::Picture;
use lanradio_sys::thread;
use lanradio_sys::wait::Waiter;
use lanradio_wire::command::Change;
use lanradio_wire::command::Refusal;

/// An MPD server with a mock node that records its requests. A test must publish the news before a client sends a command.
struct Scene {
    server: MpdServer,
    backend: Backend,
    asked: mpsc::Receiver<String>,
    _waiter: Waiter,
}

/// A picture that is large enough to be sent in two parts.
fn artwork() -> Picture {
    let head = [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1A, b'\n'];
    Picture::of(&[&head[..], &[b'x'; 9_992]].concat()).unwrap()
}

fn in_words(call: &MockCall) -> String {
    match call {
        MockCall::Station(StationCall::ChangeQueue(call)) => format!("{:?}", call.request.change),
        MockCall::Room(RoomCall::ChangeVolume(call)) => {
            format!("{:?} {:?}", call.request.rooms, call.request.change)
        }
        other => format!("{other:?}"),
    }
}

fn respond(call: MockCall) {
    match call {
        MockCall::Station(StationCall::ChangeQueue(call)) => {
            call.respond(|request| match request.change {
                Change::Previous => Err(Refusal::NothingPlays.into()),
                Change::Clear => Err(RequestError::NothingOnAir),
                _ => Ok(Done::PLAIN),
            })
        }
        MockCall::Room(RoomCall::ChangeVolume(call)) => call.reply.send(Ok(Done::PLAIN)),
        MockCall::Station(StationCall::GetArtwork(call)) => {
            call.respond(|GetArtwork(song)| {
                (song.0[0] == b'a')
                    .then(|| ArtworkAt::Here(artwork()))
                    .ok_or(RequestError::NoArtwork(song))
            });
        }
        MockCall::Site(SiteCall::GetRole(call)) => call.reply.send(Ok(Me {
            may_read: true,
            may_upload: true,
            role: Role::Staff,
            wish_limit: 3,
            wish_tag: None,
            address: [127, 0, 0, 1].into(),
            network: crate::api::access::ClientNetwork::Local,
        })),
        other => other.refuse(RequestError::Internal("the mock node lacks this request")),
    }
}

impl Scene {
    fn new() -> Scene {
        let waiter = Waiter::new().unwrap();
        let (backend, requests) = Backend::new(waiter.waker());
        let any = (Ipv4Addr::LOCALHOST, 0).into();
        let server = MpdServer::start(&EventLoop::start().unwrap(), any, backend.clone()).unwrap();
        let (record, asked) = mpsc::channel();
        let answer = move || {
            for envelope in requests {
                let call = MockCall::of(envelope.call);
                // The send fails once the test is over.
                let _ = record.send(in_words(&call));
                respond(call);
            }
        };
        thread::spawn("answers", answer).unwrap();
        Scene {
            server,
            backend,
            asked,
            _waiter: waiter,
        }
    }

    fn write(&self, queue: Queue) {
        let rooms = vec![room("bar", Some(80)), room("hall", Some(40))];
        self.backend.news.write(news(queue, rooms));
    }

    /// Connects a client and reads the server's greeting.
    fn client(&self) -> TestClient {
        let stream = TcpStream::connect(self.server.local_addr()).unwrap();
        let mut client = TestClient(BufReader::new(stream));
        assert_eq!(client.line(), "OK MPD 0.23.5");
        client
    }
}

struct TestClient(BufReader<TcpStream>);

impl TestClient {
    fn line(&mut self) -> String {
        let mut line = String::new();
        self.0.read_line(&mut line).unwrap();
        line.trim_end().into()
    }

    fn say(&mut self, text: &str) {
        self.0.get_mut().write_all(text.as_bytes()).unwrap();
    }

    /// Reads a response, up to and including its `OK` or `ACK` line.
    fn answer(&mut self) -> Vec<String> {
        let mut lines = vec![self.line()];
        while !lines
            .iter()
            .any(|line| line == "OK" || line.starts_with("ACK"))
        {
            lines.push(self.line());
        }
        lines
    }

    fn ask(&mut self, text: &str) -> Vec<String> {
        self.say(text);
        self.answer()
    }
}

#[test]
fn idle_reports_the_changes_that_a_client_has_not_seen() {
    let scene = Scene::new();
    let (mut client, mut other) = (scene.client(), scene.client());
    scene.write(queue("Ab"));
    assert!(client.ask("status\n").contains(&"state: play".into()));
    client.say("idle\n");
    scene.write(Queue {
        paused: true,
        ..queue("Ab")
    });
    assert_eq!(client.answer(), ["changed: player", "OK"]);
    // Changes that happen while a client is not idle are kept for its next `idle`.
    scene.write(queue("aBc"));
    assert_eq!(
        client.ask("idle playlist\nnoidle\n"),
        ["changed: playlist", "OK"]
    );
    assert_eq!(
        client.ask("idle\n"),
        ["changed: player", "changed: database", "OK"]
    );
    assert_eq!(client.ask("idle\nnoidle\n"), ["OK"]);
    assert_eq!(
        client.ask("noidle\nping\n"),
        ["OK"],
        "one answer for two lines"
    );
    assert_eq!(
        client.ask("idle weather\n"),
        ["ACK [2@0] {idle} unknown subsystem weather"]
    );
    assert_eq!(
        other.ask("idle\n"),
        [
            "changed: player",
            "changed: playlist",
            "changed: database",
            "OK"
        ]
    );
    // A new client starts from the current state, with no pending changes.
    let mut late = scene.client();
    assert_eq!(late.ask("idle\nnoidle\n"), ["OK"]);
    assert!(late.ask("playlistinfo\n").contains(&"Id: 3".into()));
}

#[test]
fn commands_of_a_list_reach_the_node_in_order() {
    let scene = Scene::new();
    let mut client = scene.client();
    scene.write(queue("aBcd"));
    let said =
        "command_list_ok_begin\nplay 2\ndelete 2:\nsetvol 40\nprevious\nnext\ncommand_list_end\n";
    let answer = [
        "list_OK",
        "list_OK",
        "list_OK",
        "ACK [55@3] {previous} nothing is playing",
    ];
    assert_eq!(client.ask(said), answer);
    let id = |letter: u8| lanradio_wire::TrackId([letter; 16]);
    let asked: Vec<String> = scene.asked.try_iter().collect();
    let expected = [
        format!("{:?}", Change::Play(id(b'c'))),
        format!("{:?}", Change::Remove(id(b'c'))),
        format!("{:?}", Change::Remove(id(b'd'))),
        "Station To(40)".into(),
        "Previous".into(),
    ];
    assert_eq!(asked, expected);
}

#[test]
fn clear_and_update_wake_the_other_clients() {
    let scene = Scene::new();
    scene.write(queue("aB"));
    let (mut client, mut other) = (scene.client(), scene.client());
    assert_eq!(other.ask("ping\n"), ["OK"]);
    other.say("idle\n");
    assert_eq!(client.ask("clear\n"), ["OK"]);
    assert_eq!(
        other.answer(),
        ["changed: player", "changed: playlist", "OK"]
    );
    let status = other.ask("status\n");
    assert!(
        status.contains(&"playlistlength: 0".into()) && status.contains(&"state: stop".into()),
        "{status:?}"
    );
    other.say("idle\n");
    assert_eq!(client.ask("update\n"), ["updating_db: 1", "OK"]);
    assert_eq!(other.answer(), ["changed: update", "OK"]);
}

#[test]
fn tagtypes_chooses_the_tags_of_one_client() {
    let scene = Scene::new();
    scene.write(queue("B"));
    let (mut client, mut other) = (scene.client(), scene.client());
    let choose = "command_list_begin\ntagtypes clear\ntagtypes enable title Composer Track\ntagtypes disable track\ntagtypes\ncommand_list_end\n";
    assert_eq!(client.ask(choose), ["tagtype: Title", "OK"]);
    assert_eq!(client.ask("currentsong\n")[1..3], ["Title: b", "Time: 203"]);
    assert_eq!(
        other.ask("currentsong\n")[1..3],
        ["Artist: Miles", "Title: b"]
    );
}

#[test]
fn a_full_queue_is_listed_and_an_absurd_seek_is_refused() {
    let scene = Scene::new();
    scene.write(Queue {
        songs: Songs::new(states(100_000, 3), song),
        ..Queue::default()
    });
    let mut client = scene.client();
    assert!(
        client
            .ask("status\n")
            .contains(&"playlistlength: 100000".into())
    );
    client.say("playlistinfo\n");
    let lines = std::iter::repeat_with(|| client.line()).take_while(|line| line != "OK");
    let positions = lines.filter_map(|line| line.strip_prefix("Pos: ")?.parse::<usize>().ok());
    assert!(positions.eq(0..100_000));
    assert_eq!(
        client.ask("seekcur 1e18\n"),
        ["ACK [2@0] {seekcur} 1e18 is not a time in seconds"]
    );
    assert_eq!(scene.asked.try_iter().count(), 0);
}

#[test]
fn a_picture_comes_in_parts() {
    let scene = Scene::new();
    let mut client = scene.client();
    scene.write(queue("Ab"));
    let file = |letter: &str| letter.repeat(16) + ".opus";
    let mut whole = Vec::new();
    for (line, head) in [
        (
            format!("readpicture {} 0\n", file("61")),
            "size: 10000\ntype: image/png\nbinary: 8192\n",
        ),
        (
            format!("albumart {} 8192\n", file("61")),
            "size: 10000\nbinary: 1808\n",
        ),
    ] {
        client.say(&line);
        let length = if whole.is_empty() { 8_192 } else { 1_808 };
        let mut said = vec![0; head.len() + length + 4];
        client.0.read_exact(&mut said).unwrap();
        assert!(
            said.starts_with(head.as_bytes()) && said.ends_with(b"\nOK\n"),
            "{line}"
        );
        whole.extend_from_slice(&said[head.len()..][..length]);
    }
    assert!(whole == artwork().as_ref());
    assert_eq!(scene.asked.try_iter().count(), 1, "it is the same picture");
    assert_eq!(
        client.ask(&format!("readpicture {} 0\n", file("62"))),
        ["OK"]
    );
    for line in [
        format!("albumart {} 0\n", file("62")),
        format!("readpicture {} 10001\n", file("61")),
    ] {
        assert!(client.ask(&line)[0].starts_with("ACK "), "{line}");
    }
}

#[test]
fn protocol_violation_or_excess_connection_is_disconnected() {
    let scene = Scene::new();
    let mut rude = scene.client();
    scene.write(queue("A"));
    rude.say("POST / HTTP/1.1\r\n\r\nnext\n");
    let mut rest = Vec::new();
    // The read may end with a connection reset.
    let _ = rude.0.read_to_end(&mut rest);
    assert!(rest.is_empty() && scene.asked.try_recv().is_err());
    let clients: Vec<TestClient> = (0..MAX_CONNECTIONS / 2).map(|_| scene.client()).collect();
    let mut refused = TestClient(BufReader::new(
        TcpStream::connect(scene.server.local_addr()).unwrap(),
    ));
    assert!(refused.line().starts_with("OK MPD "));
    assert!(
        refused
            .line()
            .starts_with("ACK [52@0] {} too many MPD connections")
    );
    assert_eq!(refused.line(), "");
    drop(clients);
}
