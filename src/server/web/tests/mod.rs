//! Tests of the HTTP server against a mock node, with well-behaved and misbehaving clients.

mod api;
mod arguments;
mod connections;
mod protocol;
mod refusals;
mod signatures;
mod slow_peers;
mod transfers;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use super::*;
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::json_list::JsonList;
use crate::api::request::{Call, Done};
use crate::base::key::passphrase::Passphrase;
use crate::features::announce::request::ClipCall;
use crate::features::station::news::{News, Queue, Room, Rooms};
use crate::features::station::request::StationCall;
use crate::features::station::request::*;
use crate::features::station::songs::Songs;
use crate::features::station::songs::tests::{song, states};
use crate::network::http_client::{self, FetchError, Home, Job, fetch};
use crate::reporting::monitor::status::Role;
use crate::server::tests::MockCall;
use crate::sources::upload::uploads::{Place, Progress};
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

/// A timeout that no working test reaches, even on a slow machine.
const TEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Limits whose timeouts are short enough for a test to wait out, but long enough for a busy machine to respond in time.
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

/// The document with which [`accept`] responds to `GET /status` and `GET /programme`.
const FINE: &[u8] = br#"{"fine":true,"songs":[]}"#;

/// Starts a server. A separate thread passes its requests to `handle` until the server is dropped.
fn serve(limits: Limits, handle: impl FnMut(MockCall) + Send + 'static) -> HttpServer {
    serve_behind(None, limits, handle)
}

fn serve_behind(
    passphrase: Option<Passphrase>,
    limits: Limits,
    mut handle: impl FnMut(MockCall) + Send + 'static,
) -> HttpServer {
    let waiter = Waiter::new().unwrap();
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    let (mut backend, requests) = Backend::new(waiter.waker());
    backend.node = backend.node.with_passphrase(passphrase, false);
    let server = HttpServer::start(&EventLoop::start().unwrap(), any, backend, limits).unwrap();
    thread::spawn("answers", move || {
        for envelope in requests.iter() {
            handle(MockCall::of(envelope.call));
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
        timeout: TEST_TIMEOUT,
    };
    fetch(&job, u32::MAX)
}

/// A node that grants every request, with the least possible content.
fn accept(call: MockCall) {
    let fine = || {
        JsonList::new(
            &serde_json::json!({ "fine": true }),
            "songs",
            std::iter::empty::<Option<()>>(),
        )
    };
    let MockCall::Station(call) = call else {
        let MockCall::Clip(ClipCall::CancelClips(call)) = call else {
            panic!("{call:?}")
        };
        return call.reply.send(Ok(0));
    };
    match call {
        StationCall::GetStatus(Call { reply, .. })
        | StationCall::GetProgramme(Call { reply, .. }) => reply.send(Ok(fine())),
        StationCall::Propose(Call { reply, .. })
        | StationCall::MayUpload(Call { reply, .. })
        | StationCall::MayAnnounce(Call { reply, .. })
        | StationCall::AddUpload(Call { reply, .. })
        | StationCall::Stop(Call { reply, .. }) => reply.send(Ok(())),
        StationCall::ChangeQueue(call) => call.reply.send(Ok(Done::PLAIN)),
        StationCall::GetAnnouncements(call) => call.reply.send(Ok(Vec::new())),
        StationCall::GetPlan(call) => call.reply.send(Ok(Vec::new())),
        StationCall::GetOnAir(call) => call.reply.send(Ok(None)),
        StationCall::GetFrames(call) => call.reply.send(Ok(FrameRun {
            bytes: Vec::new(),
            next: 0,
            is_last: true,
        })),
        other => panic!("{other:?}"),
    }
}

/// A node that holds on to its requests, and never responds.
fn never_respond() -> impl FnMut(MockCall) + Send {
    let mut waiting = Vec::new();
    move |call| waiting.push(call)
}

fn status_of(result: Result<Vec<u8>, FetchError>) -> u16 {
    match result {
        Ok(_) => 200,
        Err(FetchError::Refused { status, .. }) => status,
        Err(error) => panic!("{error}"),
    }
}

/// Reads from the connection until it is closed or reset.
fn read_all(mut stream: &TcpStream) -> Vec<u8> {
    let mut response = Vec::new();
    stream.set_read_timeout(Some(TEST_TIMEOUT)).unwrap();
    // The server may reset the connection.
    let _ = stream.read_to_end(&mut response);
    response
}

/// Returns the status and error message of a response. Asserts that it is JSON with a correct `content-length`, as every refusal must be.
fn refusal_of(response: &[u8]) -> (u16, String) {
    let response = std::str::from_utf8(response).unwrap();
    let (head, body) = response.split_once("\r\n\r\n").expect("a head and a body");
    let head = head.to_lowercase();
    assert!(head.contains("content-type: application/json"), "{head}");
    let length = format!("content-length: {}", body.len());
    assert!(head.contains(&length), "{head}\n{body}");
    let json: serde_json::Value = serde_json::from_str(body).unwrap();
    let code: ErrorCode = serde_json::from_value(json["code"].clone()).unwrap();
    assert_eq!(code.http_status().to_string(), head[9..12]);
    let why = json["error"].as_str().unwrap();
    (head[9..12].parse().unwrap(), why.to_owned())
}

/// Sends the head of a request, and some of its body.
fn begin(server: &HttpServer, request: &str, body: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(server.local_addr()).unwrap();
    let head = request.replace('\n', "\r\n");
    write!(stream, "{head}\r\nhost: x\r\n\r\n").unwrap();
    // The server may refuse the request before it has read all of it.
    let _ = stream.write_all(body);
    stream
}
