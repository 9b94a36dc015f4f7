//! Routing, announcements and the event stream.

use super::*;
use lanradio_wire::asset::{Asset, Joint};

#[test]
fn each_path_makes_its_request() {
    let (made, requests) = crossbeam_channel::unbounded();
    let server = serve(Limits::default(), move |call| {
        made.send(format!("{call:?}")).unwrap();
        accept(call);
    });
    let track = TrackId(std::array::from_fn(|n| n as u8));
    let plan = |queue| GetPlan(PlanRequest::parse(PlanDigest(0xabcd), queue).unwrap());
    let propose = Propose {
        bytes: b"new".to_vec(),
    };
    let check = |path: &str, body: Option<&[u8]>, expected: &dyn std::fmt::Debug| {
        ask(&server, path, body).unwrap();
        let request = requests.try_recv().unwrap();
        assert!(
            request.ends_with(&format!("({expected:?}))")),
            "{path}: {request}"
        );
    };
    check("/status", None, &GetStatus { limit: None });
    check("/status?limit=5", None, &GetStatus { limit: Some(5) });
    check("/programme", None, &GetProgramme);
    check("/plan/00abcd?queue=7.9", None, &plan("7.9"));
    check("/queue", Some(b"new"), &propose);
    check(
        &format!("/tracks/{track}?kind=3&from=7&once&bytes=2300"),
        None,
        &GetFrames {
            asset: Asset::Joint(track, Joint::Lap),
            from: 7,
            is_exact: true,
            bytes: 2_300,
        },
    );
    check("/stop", Some(b""), &Stop);
}

#[test]
fn refusal_of_the_node_reaches_the_client_with_its_code() {
    let server = serve(Limits::default(), |call| call.refuse(Refusal::Live.into()));
    let refused = ask(&server, "/api/v1/next", Some(b"")).unwrap_err();
    let code = Some(ErrorCode::LiveOnAir);
    assert!(
        matches!(refused, FetchError::Refused { status: 409, code: given, .. } if given == code),
        "{refused:?}"
    );
}

/// Starts a node that has these announcements and responds to `Remove` with `outcome`. The receiver yields the ids it is asked to remove.
fn announcing(
    voices: &[u8],
    outcome: Result<(), Refusal>,
) -> (HttpServer, crossbeam_channel::Receiver<u8>) {
    let voices: Vec<_> = voices.iter().map(|voice| TrackId([*voice; 16])).collect();
    let (removed, ids) = crossbeam_channel::unbounded();
    let server = serve(Limits::default(), move |call| match call {
        MockCall::Station(StationCall::GetAnnouncements(call)) => {
            call.reply.send(Ok(voices.clone()))
        }
        MockCall::Station(StationCall::ChangeQueue(call)) => call.respond(|request| {
            let Change::Remove(id) = request.change else {
                panic!("{request:?}")
            };
            removed.send(id.0[0]).unwrap();
            outcome?;
            Ok(Done::PLAIN)
        }),
        call => accept(call),
    });
    (server, ids)
}

fn cancel(server: &HttpServer, body: &str) -> Result<String, (u16, String)> {
    match ask(server, "/api/v1/announce/cancel", Some(body.as_bytes())) {
        Ok(body) => Ok(String::from_utf8(body).unwrap()),
        Err(FetchError::Refused { status, why, .. }) => Err((status, why.to_string())),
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
    let refusal = |error: RequestError| Err((error.code().http_status(), error.to_string()));
    let (idle, _removed) = announcing(&[], Ok(()));
    assert_eq!(cancel(&idle, ""), refusal(RequestError::NoAnnouncement));
    let (ended, _removed) = announcing(&[1], Err(Refusal::NoSuchSong));
    assert_eq!(cancel(&ended, ""), refusal(RequestError::NoAnnouncement));
    let for_guests = serve(Limits::default(), |call| match call {
        MockCall::Station(StationCall::MayAnnounce(call)) => {
            call.reply.refuse(RequestError::Forbidden("no"))
        }
        call => accept(call),
    });
    assert_eq!(cancel(&for_guests, ""), Err((403, "no".into())));
}

#[test]
fn event_stream_sends_only_what_has_changed() {
    let waiter = Waiter::new().unwrap();
    let (node, _requests) = Backend::new(waiter.waker());
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    let server = HttpServer::start(
        &EventLoop::start().unwrap(),
        any,
        node.clone(),
        Limits::default(),
    )
    .unwrap();
    let mut page = TcpStream::connect(server.local_addr()).unwrap();
    page.set_read_timeout(Some(TEST_TIMEOUT)).unwrap();
    page.write_all(b"GET /api/v1/events HTTP/1.1\r\nhost: x\r\n\r\n")
        .unwrap();
    let mut received = String::new();
    let mut read_until = |end: &str| {
        while !received.contains(end) {
            let mut buffer = [0; 4_096];
            let count = page.read(&mut buffer).unwrap();
            assert!(count > 0, "ended after {received}");
            received += std::str::from_utf8(&buffer[..count]).unwrap();
        }
        std::mem::take(&mut received)
    };
    let begun = read_until("retry: 1000\n\n");
    assert!(begun.contains("content-type: text/event-stream"), "{begun}");
    let queue = Arc::new(Queue::default());
    let rooms = Arc::new(Rooms::default());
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
