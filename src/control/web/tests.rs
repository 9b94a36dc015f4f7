//! Tests of the HTTP server against a mock node, with well-behaved and misbehaving clients.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use super::*;
use crate::control::news::{News, Queue, Room, Rooms};
use crate::control::songs::Songs;
use crate::control::songs::tests::{song, states};
use crate::key::passphrase::Passphrase;
use crate::monitor::status::Role;
use crate::node::http_client::{self, FetchError, Home, Job, fetch};
use crate::sources::upload::uploads::{Place, Progress};
use lanradio_core::station::node::ProposalFormat;
use lanradio_core::station::queue::{self, EntryId};
use lanradio_core::station::replication::PlanRequest;
use lanradio_sys::clock::Clock;
use lanradio_sys::thread;
use lanradio_sys::wait::Waiter;
use lanradio_wire::NodeId;
use lanradio_wire::PlanDigest;
use lanradio_wire::TrackId;
use lanradio_wire::block::Block;
use lanradio_wire::command::{Change, Refusal};
use lanradio_wire::keys::{Key, Keyring};
use lanradio_wire::signature::sign;

/// Longer than anything takes, on any machine.
const PATIENCE: Duration = Duration::from_secs(60);

/// So short that a test can wait until they are over, and long enough for a busy machine to answer in time.
const SHORT: Limits = Limits {
    connections: 6,
    nodes: 6,
    pages: 6,
    people: 6,
    streams: 6,
    head_bytes: 8 << 10,
    body_bytes: 1_000,
    file_bytes: 1_000_000,
    uploads: 2,
    head: Duration::from_millis(1_500),
    idle: Duration::from_millis(1_500),
    answer: Duration::from_millis(1_500),
    command: Duration::from_millis(1_500),
};

/// Starts a server whose questions `answer` answers, on a thread of its own, until the server is gone.
fn serve(
    limits: Limits,
    answer: impl FnMut(&RequestKind) -> Option<Answer> + Send + 'static,
) -> HttpServer {
    serve_behind(None, limits, answer)
}

fn serve_behind(
    passphrase: Option<Passphrase>,
    limits: Limits,
    mut answer: impl FnMut(&RequestKind) -> Option<Answer> + Send + 'static,
) -> HttpServer {
    let waiter = Waiter::new().unwrap();
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    let (node, requests) = NodeHandle::new(waiter.waker());
    let node = node.behind(passphrase, false);
    let server = HttpServer::start(&EventLoop::start().unwrap(), any, node, limits).unwrap();
    thread::spawn("answers", move || {
        let mut unanswered = Vec::new();
        while let Ok(request) = requests.recv() {
            match answer(&request.kind) {
                Some(said) => request.answer(said),
                None => unanswered.push(request),
            }
        }
        drop(waiter);
    })
    .unwrap();
    server
}

fn ask(server: &HttpServer, path: &str, body: Option<&[u8]>) -> Result<Vec<u8>, FetchError> {
    let job = Job {
        key: 1,
        addr: server.local_addr(),
        path: path.into(),
        body: body.map(<[u8]>::to_vec),
        limit_bytes: 5_000,
        patience: PATIENCE,
    };
    fetch(&job, u32::MAX)
}

fn says(text: &str) -> Option<Answer> {
    Some(Answer::Content {
        kind: "text/plain",
        bytes: text.as_bytes().to_vec(),
    })
}

fn status_of(result: Result<Vec<u8>, FetchError>) -> u16 {
    match result {
        Ok(_) => 200,
        Err(FetchError::Refused { status, .. }) => status,
        Err(error) => panic!("{error}"),
    }
}

#[test]
fn each_path_asks_its_question() {
    let server = serve(Limits::default(), |kind| says(&format!("{kind:?}")));
    let id = "000102030405060708090a0b0c0d0e0f";
    let track = TrackId(std::array::from_fn(|n| n as u8));
    let plan = |queue| RequestKind::Plan(PlanRequest::parse(PlanDigest(0xabcd), queue).unwrap());
    let table = [
        (
            "/status".to_string(),
            None,
            RequestKind::Status { limit: None },
        ),
        (
            "/status?limit=5".into(),
            None,
            RequestKind::Status { limit: Some(5) },
        ),
        ("/programme".into(), None, RequestKind::Programme),
        ("/plan/00abcd".into(), None, plan(None)),
        ("/plan/00abcd?queue=7.9".into(), None, plan(Some("7.9"))),
        (
            "/queue".into(),
            Some(&b"new"[..]),
            RequestKind::Append(ProposalFormat::Current, b"new".to_vec()),
        ),
        (
            format!("/tracks/{id}?from=7&once"),
            None,
            RequestKind::Frames {
                track,
                from: 7,
                is_exact: true,
            },
        ),
        ("/stop".into(), Some(&b""[..]), RequestKind::Stop),
        (
            "/programme".into(),
            Some(&b"new"[..]),
            RequestKind::Append(ProposalFormat::Released, b"new".to_vec()),
        ),
    ];
    for (path, body, kind) in table {
        let said = ask(&server, &path, body).unwrap();
        assert_eq!(
            String::from_utf8(said).unwrap(),
            format!("{kind:?}"),
            "{path}"
        );
    }
}

#[test]
fn what_makes_no_sense_is_refused_with_a_reason() {
    let server = serve(SHORT, |_| says("fine"));
    for (path, body, status) in [
        ("/nothing", None, 404),
        ("/plan/xyz", None, 404),
        ("/plan/1000000", None, 404),
        ("/tracks/12", None, 404),
        ("/tracks/12.opus", None, 404),
        ("/stop", None, 405),
        ("/status", Some(&b""[..]), 405),
        ("/programme", Some(&[7; 1_001][..]), 413),
        ("/programme", Some(&[7; 1_000][..]), 200),
    ] {
        assert_eq!(status_of(ask(&server, path, body)), status, "{path}");
    }
    assert_eq!(server.refusals()[0], ("http_body", 1));
}

#[test]
fn a_node_that_does_not_answer_is_a_503_and_not_a_hang() {
    let server = serve(SHORT, |_| None);
    assert_eq!(status_of(ask(&server, "/status", None)), 503);
}

#[test]
fn a_growing_track_is_sent_as_it_grows_until_it_is_complete() {
    let mut asked = 0;
    let server = serve(SHORT, move |kind| {
        let RequestKind::Frames { from, .. } = kind else {
            panic!("{kind:?}")
        };
        asked += 1;
        // Every second time there is nothing new.
        let new = if asked % 2 == 1 { 10 } else { 0 };
        Some(Answer::Frames {
            bytes: vec![*from as u8; new],
            next: from + new as u64,
            complete: from + new as u64 >= 50,
        })
    });
    let path = format!("/tracks/{}", "0".repeat(32));
    let said = ask(&server, &path, None).unwrap();
    let expected: Vec<u8> = [0, 10, 20, 30, 40]
        .into_iter()
        .flat_map(|from| [from; 10])
        .collect();
    assert_eq!(said, expected);
    let once = ask(&server, &format!("{path}?once&from=3"), None).unwrap();
    assert!(once.len() <= 10);
}

#[test]
fn more_than_was_asked_for_is_not_taken() {
    let server = serve(Limits::default(), |kind| match kind {
        RequestKind::Frames { from, .. } => Some(Answer::Frames {
            bytes: vec![1; 1_000],
            next: from + 1,
            complete: false,
        }),
        _ => None,
    });
    let endless = ask(&server, &format!("/tracks/{}", "0".repeat(32)), None);
    assert!(
        matches!(
            endless,
            Err(FetchError::TooLong {
                limit_bytes: 5_000,
                ..
            })
        ),
        "{endless:?}"
    );
}

/// Bytes that a connection answers with, until it is closed.
fn read_all(mut stream: &TcpStream) -> Vec<u8> {
    let mut said = Vec::new();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    let _reset = stream.read_to_end(&mut said);
    said
}

#[test]
fn a_body_without_an_end_is_cut_off_and_counted() {
    let server = serve(SHORT, |_| says("fine"));
    let mut stream = TcpStream::connect(server.local_addr()).unwrap();
    let head = b"POST /programme HTTP/1.1\r\nhost: x\r\ntransfer-encoding: chunked\r\n\r\n";
    stream.write_all(head).unwrap();
    // At most 10 MB: it is refused after 1 kB, and the connection closed.
    let chunk = [&b"3e8\r\n"[..], &[7; 1_000], b"\r\n"].concat();
    let taken = (0..10_000).take_while(|_| stream.write_all(&chunk).is_ok());
    assert!(taken.count() < 10_000, "somebody reads all of it");
    let refused = |reason| server.refusals().contains(&(reason, 1));
    assert!(refused("http_body"), "{:?}", server.refusals());
    assert_eq!(ask(&server, "/status", None).unwrap(), b"fine");
}

#[test]
fn slow_clients_are_dropped_and_make_room_for_others() {
    let server = serve(SHORT, |_| says("fine"));
    let clock = Clock::new();
    let slow: Vec<TcpStream> = (0..SHORT.connections / 2)
        .map(|_| {
            let mut stream = TcpStream::connect(server.local_addr()).unwrap();
            stream.write_all(b"GET /status HT").unwrap();
            stream
        })
        .collect();
    let began = clock.now();
    for stream in &slow {
        assert!(!read_all(stream).starts_with(b"HTTP/1.1 200"));
    }
    let waited = clock.now().since(began);
    assert!(waited < PATIENCE, "dropped after {waited:?}");
    assert_eq!(ask(&server, "/status", None).unwrap(), b"fine");
}

/// The status of an answer, and what it says is wrong: every refusal is JSON, of the length that it names.
fn refusal_of(said: &[u8]) -> (u16, String) {
    let said = std::str::from_utf8(said).unwrap();
    let (head, body) = said.split_once("\r\n\r\n").expect("a head and a body");
    let head = head.to_lowercase();
    assert!(head.contains("content-type: application/json"), "{head}");
    let length = format!("content-length: {}", body.len());
    assert!(head.contains(&length), "{head}\n{body}");
    let told: serde_json::Value = serde_json::from_str(body).unwrap();
    let why = told["error"].as_str().unwrap();
    (head[9..12].parse().unwrap(), why.to_owned())
}

#[test]
fn every_refusal_says_in_json_what_is_wrong_and_what_to_do() {
    let limits = Limits {
        connections: 64,
        nodes: 64,
        people: 64,
        ..SHORT
    };
    let server = serve(limits, |kind| match kind {
        RequestKind::Programme => None,
        _ => says("fine"),
    });
    let long = "a".repeat(70_000);
    let many = "x-more: and more\r\n".repeat(1_000);
    let track = "0".repeat(32);
    let much = "7".repeat(5_000);
    let cases = [
        ("GET /nothing", "", 404, "GET /status"),
        ("GET /plan/xyz", "", 404, "hexadecimal"),
        ("GET /tracks/12", "", 404, "GET /programme"),
        (&format!("GET /tracks/{track}?from=x"), "", 400, "from"),
        ("GET /tracks/%ff", "", 400, "UTF-8"),
        ("DELETE /status", "", 405, "use GET to read"),
        ("POST /status", "", 405, "use GET to read"),
        ("GET /programme", "", 503, "try again"),
        (
            "POST /programme",
            "content-length: 9\r\n\r\nhalf",
            408,
            "all of it",
        ),
        (
            "POST /programme",
            &format!("content-length: 5000\r\n\r\n{much}"),
            413,
            "1000 bytes",
        ),
        (
            "POST /programme",
            "transfer-encoding: chunked\r\n\r\nno number",
            400,
            "content-length",
        ),
        ("no such request", "", 400, "GET /status"),
        ("GET status", "", 404, "GET /status"),
        ("GET /status", "no header\r\n", 400, "GET /status"),
        ("GET /status", "content-length: x\r\n", 400, "GET /status"),
        ("GET /status", &many, 431, "8192 bytes"),
        (&format!("GET /{long}"), "", 431, "8192 bytes"),
    ];
    for (request, more, status, word) in cases {
        let mut stream = TcpStream::connect(server.local_addr()).unwrap();
        let text = format!("{request} HTTP/1.1\r\nhost: x\r\n{more}\r\n");
        let _refused_early = stream.write_all(text.as_bytes());
        let (said, why) = refusal_of(&read_all(&stream));
        let request = &request[..request.len().min(40)];
        assert_eq!(said, status, "{request}: {why}");
        assert!(why.contains(word), "{request}: {why}");
    }
    // Whoever says nothing, or half of it, is told why the connection ends.
    for half in ["", "GET /status HT"] {
        let mut stream = TcpStream::connect(server.local_addr()).unwrap();
        stream.write_all(half.as_bytes()).unwrap();
        let (said, why) = refusal_of(&read_all(&stream));
        assert!(said == 408 && why.contains("1.5 s"), "{said}: {why}");
    }
    assert_eq!(ask(&server, "/status", None).unwrap(), b"fine");
}

#[test]
fn one_connection_too_many_is_turned_away_at_once() {
    let patient = Limits {
        head: PATIENCE * 2,
        ..SHORT
    };
    let server = serve(patient, |_| says("fine"));
    let held: Vec<TcpStream> = (0..patient.connections / 2)
        .map(|_| {
            let mut stream = TcpStream::connect(server.local_addr()).unwrap();
            stream.write_all(b"GET /status HT").unwrap();
            stream
        })
        .collect();
    let one_more = TcpStream::connect(server.local_addr()).unwrap();
    assert_eq!(refusal_of(&read_all(&one_more)).0, 503);
    drop(held);
}

#[test]
fn a_head_without_end_is_refused() {
    let server = serve(SHORT, |_| says("fine"));
    let mut stream = TcpStream::connect(server.local_addr()).unwrap();
    let flood = [b"GET /status HTTP/1.1\r\n".to_vec(), vec![b'a'; 20_000]].concat();
    let _reset = stream.write_all(&flood);
    assert!(!read_all(&stream).starts_with(b"HTTP/1.1 200"));
    assert_eq!(ask(&server, "/status", None).unwrap(), b"fine");
}

#[test]
fn who_asks_by_ipv4_is_known_by_that_address_where_ipv6_listens() {
    let waiter = Waiter::new().unwrap();
    let any = "[::]:0".parse().unwrap();
    let (node, requests) = NodeHandle::new(waiter.waker());
    let server = HttpServer::start(&EventLoop::start().unwrap(), any, node, SHORT).unwrap();
    let at = SocketAddr::from(([127, 0, 0, 1], server.local_addr().port()));
    let mut stream = TcpStream::connect(at).unwrap();
    stream
        .write_all(b"GET /status HTTP/1.1\r\nhost: x\r\n\r\n")
        .unwrap();
    let request = requests.recv().unwrap();
    assert_eq!(request.from, stream.local_addr().unwrap());
}

#[test]
fn an_address_that_is_taken_is_named() {
    let server = serve(SHORT, |_| None);
    let waiter = Waiter::new().unwrap();
    let (node, _questions) = NodeHandle::new(waiter.waker());
    let error = HttpServer::start(
        &EventLoop::start().unwrap(),
        server.local_addr(),
        node,
        SHORT,
    )
    .unwrap_err();
    let text = error.to_string();
    assert!(
        text.contains(&server.local_addr().to_string()) && text.contains("--http"),
        "{text}"
    );
}

#[test]
fn nobody_there_is_an_error_soon() {
    let gone = std::net::TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap();
    let job = Job {
        key: 1,
        addr: gone,
        path: "/status".into(),
        body: None,
        limit_bytes: 1,
        patience: PATIENCE,
    };
    let error = fetch(&job, u32::MAX).unwrap_err();
    assert!(
        matches!(error, FetchError::Failed { .. }) && error.to_string().contains(&gone.to_string())
    );
}

#[test]
fn whoever_takes_a_connection_and_says_nothing_has_not_answered_in_time() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let job = Job {
        key: 1,
        addr: silent.local_addr().unwrap(),
        path: "/status".into(),
        body: None,
        limit_bytes: 1,
        patience: Duration::from_millis(200),
    };
    let error = fetch(&job, u32::MAX).unwrap_err().to_string();
    assert!(error.ends_with("the request timed out"), "{error}");
}

#[test]
fn a_page_of_a_web_site_reads_and_changes_nothing() {
    let server = serve(SHORT, |_| says("fine"));
    for (request, status) in [
        ("GET /status", "200"),
        ("GET /status HTTP/1.1\r\nhost: example.org", "421"),
        ("POST /stop HTTP/1.1\r\norigin: https://example.org", "403"),
        ("POST /stop HTTP/1.1\r\norigin: http://x", "200"),
        (
            "POST /api/v1/next HTTP/1.1\r\ncontent-type: text/plain",
            "415",
        ),
        (
            "POST /api/v1/next HTTP/1.1\r\ncontent-type: application/json",
            "200",
        ),
    ] {
        let (line, more) = request.split_once(" HTTP/1.1").unwrap_or((request, ""));
        let host = if more.contains("host") {
            ""
        } else {
            "\r\nhost: x"
        };
        let request = format!("{line} HTTP/1.1{host}{more}\r\ncontent-length: 0\r\n\r\n");
        let mut stream = TcpStream::connect(server.local_addr()).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        let said = String::from_utf8(read_all(&stream)).unwrap();
        assert!(
            said.starts_with(&format!("HTTP/1.1 {status}")),
            "{request}{said}"
        );
    }
}

#[test]
fn volume_of_all_rooms_reaches_every_room_even_if_one_fails() {
    use VolumeChange::To;
    let (turned, rooms) = crossbeam_channel::unbounded();
    let server = serve(Limits::default(), move |kind| match kind {
        RequestKind::PlanVolumes {
            number: 0xab,
            change: To(40),
        } => Some(Answer::Volumes(vec![
            (NodeId(1), 7, To(40)),
            (NodeId(2), 8, To(10)),
        ])),
        RequestKind::PlanVolumes { .. } => Some(Answer::Volumes(Vec::new())),
        RequestKind::Volume { number, change, .. } => {
            turned.send((*number, *change)).unwrap();
            match number {
                7 => says("done"),
                _ => Some(Answer::Refused(RequestError::Timeout)),
            }
        }
        _ => None,
    });
    let status = |body: &str| status_of(ask(&server, "/api/v1/volume", Some(body.as_bytes())));
    assert_eq!(status(r#"{"all":true,"percent":40,"id":"ab"}"#), 503);
    assert_eq!(Vec::from_iter(rooms.try_iter()), [(7, To(40)), (8, To(10))]);
    assert_eq!(status(r#"{"all":true,"percent":0}"#), 409, "no rooms");
    assert_eq!(status(r#"{"all":true,"room":"bar","percent":0}"#), 400);
}

/// A node with these announcements that responds to `Remove` with `outcome`, and the ids that it was asked to remove.
fn announcing(
    voices: &[u8],
    outcome: Result<(), Refusal>,
) -> (HttpServer, crossbeam_channel::Receiver<u8>) {
    let voices: Vec<_> = voices.iter().map(|voice| TrackId([*voice; 16])).collect();
    let (removed, ids) = crossbeam_channel::unbounded();
    let server = serve(Limits::default(), move |kind| match kind {
        RequestKind::Announcements => Some(Answer::Announcements(voices.clone())),
        RequestKind::Change {
            change: Change::Remove(id),
            ..
        } => {
            removed.send(id.0[0]).unwrap();
            outcome.map_or_else(
                |refusal| Some(Answer::Refused(refusal.into())),
                |()| says("{}"),
            )
        }
        _ => says("{}"),
    });
    (server, ids)
}

fn cancel(server: &HttpServer, body: &str) -> Result<String, (u16, String)> {
    match ask(server, "/api/v1/announce/cancel", Some(body.as_bytes())) {
        Ok(body) => Ok(String::from_utf8(body).unwrap()),
        Err(FetchError::Refused { status, why, .. }) => Err((status, why)),
        Err(error) => panic!("{error}"),
    }
}

#[test]
fn cancel_removes_all_announcements_from_the_last_or_only_the_named_one() {
    let (server, removed) = announcing(&[1, 2, 3], Ok(()));
    let named = |byte: &str| format!(r#"{{"announcement":"{}"}}"#, byte.repeat(16));
    assert_eq!(
        cancel(&server, "").unwrap(),
        r#"{"cancelled":3,"done":true}"#
    );
    assert_eq!(
        cancel(&server, &named("02")).unwrap(),
        r#"{"cancelled":1,"done":true}"#
    );
    assert_eq!(cancel(&server, &named("09")).unwrap_err().0, 409);
    assert_eq!(cancel(&server, &named("x")).unwrap_err().0, 400);
    assert_eq!(Vec::from_iter(removed.try_iter()), [3, 2, 1, 2]);
}

#[test]
fn cancel_says_why_it_fails() {
    let refusal = |error: RequestError| Err((error.http_status(), error.to_string()));
    let (idle, _removed) = announcing(&[], Ok(()));
    assert_eq!(cancel(&idle, ""), refusal(RequestError::NoAnnouncement));
    let (released, _removed) = announcing(&[1], Err(Refusal::NoSuchSong));
    assert_eq!(cancel(&released, ""), refusal(RequestError::CannotCancel));
    let for_guests = serve(Limits::default(), |kind| match kind {
        RequestKind::MayAnnounce => Some(Answer::Refused(RequestError::Forbidden("no"))),
        _ => Some(Answer::Announcements(Vec::new())),
    });
    assert_eq!(cancel(&for_guests, ""), Err((403, "no".into())));
}

#[test]
fn invalid_input_gets_400_without_a_request_to_the_node() {
    let server = serve(Limits::default(), |_| says("asked"));
    for (path, body) in [
        ("/api/v1/seek", Some(r#"{"to_ms":1000000000000000000}"#)),
        ("/api/v1/seek", Some(r#"{"by_ms":-1000000000000000000}"#)),
        ("/api/v1/seek", Some(r#"{"to_ms":-1}"#)),
        ("/api/v1/seek", Some(r#"{"to_ms":1e30}"#)),
        ("/api/v1/volume", Some(r#"{"by":-32768}"#)),
        (
            "/api/v1/play",
            Some(r#"{"song":"+0000000000000000000000000000001"}"#),
        ),
        ("/api/v1/queue?offset=-1", None),
        ("/api/v1/events?around=x", None),
        ("/status?limit=many", None),
        ("/plan/00abcd?queue=x", None),
    ] {
        assert_eq!(
            status_of(ask(&server, path, body.map(str::as_bytes))),
            400,
            "{path} {body:?}"
        );
    }
}

#[test]
fn a_full_queue_arrives_whole_with_and_without_a_signature() {
    let queue = Queue {
        songs: Songs::new(states(100_000, 3), song),
        ..Queue::default()
    };
    for passphrase in [
        None,
        Some(Passphrase::from(Keyring::from(Key::new([1; 32])))),
    ] {
        let queue = queue.clone();
        let server = serve_behind(
            passphrase.clone(),
            Limits::default(),
            move |kind| match kind {
                RequestKind::Queue(selection) => {
                    Some(Answer::List(queue.to_json(selection, queue.at)))
                }
                _ => None,
            },
        );
        let addr = server.local_addr();
        let job = Job {
            key: 1,
            addr,
            path: "/api/v1/queue".into(),
            body: None,
            limit_bytes: usize::MAX,
            patience: PATIENCE,
        };
        let home = Home {
            addr,
            media_port: u16::MAX,
        };
        let body = http_client::Client::new(passphrase)
            .fetch(home, &job, u32::MAX)
            .unwrap();
        let read: Queue = serde_json::from_slice(&body).unwrap();
        assert_eq!(
            (read.songs.len(), &*read.songs[99_999].title),
            (100_000, "Song 99999")
        );
    }
}

#[test]
fn only_the_stream_may_load_media() {
    // Any other answer ends the stream, and a range that is cut short may be closed before its headers are sent.
    let server = serve(Limits::default(), |kind| match kind {
        RequestKind::OnAir(_) => Some(Answer::OnAir(None)),
        _ => says("fine"),
    });
    let policy = |request: &str| {
        let stream = begin(&server, request, b"");
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let lines = BufReader::new(stream).lines().map(Result::unwrap);
        let mut head = lines.take_while(|line| !line.is_empty());
        head.find_map(|line| Some(line.strip_prefix("content-security-policy: ")?.to_owned()))
            .expect("a policy")
    };
    for range in ["", "\nrange: bytes=0-1"] {
        assert_eq!(
            policy(&format!("GET /stream.opus HTTP/1.1{range}")),
            "default-src 'none'; media-src 'self'; frame-ancestors 'none'"
        );
    }
    for path in ["/status", "/nothing"] {
        assert_eq!(
            policy(&format!("GET {path} HTTP/1.1")),
            "default-src 'none'; frame-ancestors 'none'"
        );
    }
}

#[test]
fn who_watches_is_told_what_changes() {
    let waiter = Waiter::new().unwrap();
    let (node, _questions) = NodeHandle::new(waiter.waker());
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    let server = HttpServer::start(
        &EventLoop::start().unwrap(),
        any,
        node.clone(),
        Limits::default(),
    )
    .unwrap();
    let mut page = TcpStream::connect(server.local_addr()).unwrap();
    page.set_read_timeout(Some(PATIENCE)).unwrap();
    page.write_all(b"GET /api/v1/events HTTP/1.1\r\nhost: x\r\n\r\n")
        .unwrap();
    let mut said = String::new();
    let mut read_until = |end: &str| {
        while !said.contains(end) {
            let mut buffer = [0; 4_096];
            let count = page.read(&mut buffer).unwrap();
            assert!(count > 0, "ended after {said}");
            said += std::str::from_utf8(&buffer[..count]).unwrap();
        }
        std::mem::take(&mut said)
    };
    let begun = read_until("retry: 1000\n\n");
    assert!(begun.contains("content-type: text/event-stream"), "{begun}");
    let (queue, rooms) = (Arc::new(Queue::default()), Arc::new(Rooms::default()));
    node.news.write(News {
        site: Arc::default(),
        queue: Arc::clone(&queue),
        rooms,
    });
    let first = read_until("\"rooms\":[]}");
    assert!(
        first.contains("event: queue\n") && first.contains("event: rooms\n"),
        "{first}"
    );
    let room = Room {
        id: NodeId(7),
        name: "kitchen".into(),
        page: None,
        is_here: true,
        role: Role::Leader,
        listens: false,
        volume_percent: None,
        muted: None,
        suffers: false,
        delivery: None,
    };
    let rooms = Rooms { rooms: vec![room] };
    node.news.write(News {
        site: Arc::default(),
        queue,
        rooms: Arc::new(rooms),
    });
    let second = read_until("kitchen");
    assert!(!second.contains("event: queue"), "{second}");
}

/// Sends the head of a request, and some of its body.
fn begin(server: &HttpServer, request: &str, body: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(server.local_addr()).unwrap();
    let head = request.replace('\n', "\r\n");
    write!(stream, "{head}\r\nhost: x\r\n\r\n").unwrap();
    let _refused_early = stream.write_all(body);
    stream
}

#[test]
fn a_song_is_handed_over_whole_and_what_becomes_of_it_is_told_line_by_line() {
    let id = TrackId([0xab; 16]);
    let song = Progress::Queued {
        id,
        title: "a song".into(),
        artist: String::new(),
        duration_ms: None,
    };
    let server = serve(Limits::default(), move |kind| {
        if let RequestKind::Upload(upload) = kind {
            let bytes = std::fs::read(upload.file.path()).unwrap();
            if bytes != [7; 1_000_000] {
                let error = format!("{} bytes", bytes.len());
                upload.reply.send(Progress::Failed { error });
            }
            assert_eq!(upload.name, "a song.mp3");
            assert_eq!(
                upload.place,
                Place::Queue(queue::Place::Before(EntryId(id.0)))
            );
            upload.reply.send(song.clone());
            upload.reply.send(Progress::Safe { safe_on: 2 });
        }
        says("taken")
    });
    let song = [7; 1_000_000];
    let query = format!("before={id}");
    for request in [
        format!("PUT /a%20song.mp3?{query}"),
        format!("PUT /api/v1/songs/a%20song.mp3?{query}"),
        format!("POST /api/v1/songs?name=a+song.mp3&{query}"),
    ] {
        let length = format!("{request} HTTP/1.1\ncontent-length: {}", song.len());
        let said = String::from_utf8(read_all(&begin(&server, &length, &song))).unwrap();
        let told = format!(r#"{{"id":"{id}","title":"a song","artist":"","duration_ms":null}}"#);
        assert!(said.starts_with("HTTP/1.1 200"), "{request}: {said}");
        assert!(
            said.contains(&told) && said.contains(r#"{"safe_on":2}"#),
            "{said}"
        );
    }
    let empty = begin(&server, "PUT /a.mp3 HTTP/1.1\ncontent-length: 0", b"");
    assert_eq!(refusal_of(&read_all(&empty)).0, 400);
}

#[test]
fn who_sends_too_much_or_nothing_more_is_told_and_leaves_his_place() {
    let (given, taken) = crossbeam_channel::unbounded();
    let limits = Limits {
        connections: 64,
        people: 64,
        ..SHORT
    };
    let server = serve(limits, move |kind| {
        if let RequestKind::Upload(_) = kind {
            given.send(()).unwrap();
        }
        says("taken")
    });
    let most = SHORT.file_bytes;
    let put = |length: u64| format!("PUT /a.mp3 HTTP/1.1\ncontent-length: {length}");
    // Before the first byte, and to whoever goes on sending.
    for body in [0, 3_000_000] {
        let long = begin(&server, &put(most * 4), &vec![7; body]);
        let (status, why) = refusal_of(&read_all(&long));
        assert!(status == 413 && why.contains("upload limit"), "{why}");
    }
    let endless = begin(
        &server,
        "PUT /a.mp3 HTTP/1.1\ntransfer-encoding: chunked",
        b"",
    );
    let chunk = [&b"3e8\r\n"[..], &[7; 1_000], b"\r\n"].concat();
    let sent = (0..10_000).take_while(|_| (&endless).write_all(&chunk).is_ok());
    assert!(sent.count() * 1_000 > most as usize);
    assert_eq!(refusal_of(&read_all(&endless)).0, 413);
    let form = "POST /api/v1/songs HTTP/1.1\ncontent-type: multipart/form-data\ncontent-length: 1";
    assert_eq!(refusal_of(&read_all(&begin(&server, form, b"7"))).0, 415);
    let halves: Vec<TcpStream> = (0..SHORT.uploads)
        .map(|_| begin(&server, &put(100), b"half"))
        .collect();
    for half in &halves {
        assert_eq!(refusal_of(&read_all(half)).0, 408);
    }
    assert!(taken.is_empty(), "half a song");
    // Nobody tells what becomes of this one.
    let whole = begin(&server, &put(4), b"song");
    assert_eq!(refusal_of(&read_all(&whole)).0, 503);
    assert_eq!(taken.len(), 1);
}

#[test]
fn a_track_that_stops_growing_is_broken_off_and_does_not_look_whole() {
    let server = serve(SHORT, |kind| {
        let RequestKind::Frames { from, .. } = kind else {
            panic!("{kind:?}")
        };
        let new = if *from == 0 { 10 } else { 0 };
        Some(Answer::Frames {
            bytes: vec![1; new],
            next: from + new as u64,
            complete: false,
        })
    });
    let broken = ask(&server, &format!("/tracks/{}", "0".repeat(32)), None);
    assert!(
        matches!(broken, Err(FetchError::Failed { .. })),
        "{broken:?}"
    );
}

#[test]
fn a_file_is_put_together_from_pieces_and_a_lost_piece_breaks_it_off() {
    let track = TrackId([3; 16]);
    for lost_at in [u64::MAX, 60] {
        let server = serve(SHORT, move |kind| match kind {
            RequestKind::File(_) => Some(Answer::File {
                title: "a title".into(),
                artist: String::new(),
                parts: vec![(track, 0..90), (track, 90..120)],
            }),
            RequestKind::Frames { from, .. } => {
                let until = 120.min(from + 20);
                let mut bytes = Vec::new();
                let packets = (*from..until).map(|_| &[0xfcu8, 1, 2][..]).collect();
                let first = *from;
                if first < lost_at {
                    Block {
                        track,
                        first,
                        packets,
                    }
                    .write(&mut bytes);
                }
                Some(Answer::Frames {
                    bytes,
                    next: until,
                    complete: until == 120,
                })
            }
            _ => None,
        });
        let file = ask(&server, &format!("/tracks/{track}.opus"), None);
        if lost_at < 120 {
            assert!(matches!(file, Err(FetchError::Failed { .. })), "{file:?}");
            continue;
        }
        let mut reader = ogg::PacketReader::new(std::io::Cursor::new(file.unwrap()));
        let mut packets = Vec::new();
        while let Some(packet) = reader.read_packet().unwrap() {
            packets.push((packet.data.clone(), packet.last_in_stream()));
        }
        assert_eq!(packets.len(), 2 + 120);
        assert!(packets[0].0.starts_with(b"OpusHead") && packets[1].0.ends_with(b"TITLE=a title"));
        assert!(packets[2..].iter().all(|(data, _)| data == &[0xfc, 1, 2]));
        assert!(
            packets
                .iter()
                .rev()
                .map(|(_, last)| *last)
                .eq((0..122).map(|n| n == 0))
        );
    }
}

#[test]
fn a_node_takes_no_answer_of_an_impostor_and_a_server_no_body_that_was_changed() {
    let key = Key::new([1; 32]);
    let passphrase = Some(Passphrase::from(Keyring::from(key.clone())));
    let [genuine, impostor] =
        [passphrase.clone(), None].map(|has| serve_behind(has, Limits::default(), |_| says("yes")));
    let home = Home {
        addr: genuine.local_addr(),
        media_port: u16::MAX,
    };
    let [taken, refused] = [&genuine, &impostor].map(|server| {
        let (addr, body) = (server.local_addr(), Some(b"ours".to_vec()));
        let job = Job {
            key: 1,
            addr,
            path: "/programme".into(),
            body,
            limit_bytes: 9,
            patience: PATIENCE,
        };
        http_client::Client::new(passphrase.clone()).fetch(home, &job, u32::MAX)
    });
    assert_eq!(taken.unwrap(), b"yes");
    assert!(
        refused
            .unwrap_err()
            .why()
            .contains("not signed with the passphrase")
    );

    let nonce = http_client::nonce(home, home.addr, PATIENCE).unwrap();
    let (target, _) = sign(&key, home.addr, (nonce, 1), "/programme", Some(b"ours"));
    assert!(
        ask(&genuine, &target, Some(b"mine"))
            .unwrap_err()
            .why()
            .contains("does not match its signature")
    );
}
