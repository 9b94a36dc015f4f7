//! Tests of the HTTP server against a mock node, with well-behaved and misbehaving clients.

mod api;
mod connections;
mod refusals;
mod signatures;
mod transfers;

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
        timeout: PATIENCE,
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

/// Bytes that a connection answers with, until it is closed.
fn read_all(mut stream: &TcpStream) -> Vec<u8> {
    let mut said = Vec::new();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    let _reset = stream.read_to_end(&mut said);
    said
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

/// Sends the head of a request, and some of its body.
fn begin(server: &HttpServer, request: &str, body: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(server.local_addr()).unwrap();
    let head = request.replace('\n', "\r\n");
    write!(stream, "{head}\r\nhost: x\r\n\r\n").unwrap();
    let _refused_early = stream.write_all(body);
    stream
}
