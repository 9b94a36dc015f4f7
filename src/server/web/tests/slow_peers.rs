//! Transfers with a slow peer, which must complete, and with one that trickles, which must not hold a connection.

use std::net::TcpListener;

use super::*;
use crate::network::http_client::Stage;

/// The pause between two parts of a slow transfer.
const PAUSE: Duration = Duration::from_millis(100);
/// With these pauses, a transfer takes twice as long as the timeouts of [`SHORT`].
const PARTS: usize = 30;
/// The size of each part of a slow transfer.
const SLOW_BYTES: usize = 2_000;

/// Writes parts of this size with pauses, until all are sent or the peer has gone.
fn send_slowly(mut stream: &TcpStream, parts: usize, bytes: usize) {
    for _ in 0..parts {
        if stream.write_all(&vec![7; bytes]).is_err() {
            return;
        }
        thread::rest(PAUSE);
    }
}

/// Fetches from a server that sends its body in parts of this size.
fn fetch_in_parts(parts: usize, bytes: usize) -> Result<Vec<u8>, FetchError> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let job = Job {
        key: 1,
        addr: listener.local_addr().unwrap(),
        path: "/".into(),
        body: None,
        limit_bytes: parts * bytes,
        timeout: SHORT.idle,
    };
    let serve = move || {
        let (mut stream, _) = listener.accept().unwrap();
        let mut head = BufReader::new(&stream).lines().map_while(Result::ok);
        head.find(String::is_empty).unwrap();
        let length = parts * bytes;
        write!(
            stream,
            "HTTP/1.1 200 OK\r\ncontent-length: {length}\r\n\r\n"
        )
        .unwrap();
        send_slowly(&stream, parts, bytes);
    };
    thread::spawn("slow server", serve).unwrap();
    fetch(&job, u32::MAX)
}

/// The status line of the response to a request whose body is sent in parts of this size.
fn send_in_parts(request: &str, parts: usize, bytes: usize) -> String {
    let limits = Limits {
        body_bytes: parts * bytes,
        ..SHORT
    };
    let server = serve(limits, accept);
    let head = format!("{request} HTTP/1.1\ncontent-length: {}", parts * bytes);
    let stream = begin(&server, &head, b"");
    let sending = stream.try_clone().unwrap();
    thread::spawn("slow client", move || send_slowly(&sending, parts, bytes)).unwrap();
    BufReader::new(stream).lines().next().unwrap().unwrap()
}

#[test]
#[ignore = "slow"]
fn slow_response_is_read_to_its_end() {
    let body = fetch_in_parts(PARTS, SLOW_BYTES).unwrap();
    assert_eq!(body.len(), PARTS * SLOW_BYTES);
}

#[test]
#[ignore = "slow"]
fn trickling_response_is_given_up_and_what_has_arrived_is_kept() {
    let error = fetch_in_parts(600, 1).unwrap_err();
    let FetchError::Failed {
        stage: Stage::Receiving(received),
        ..
    } = &error
    else {
        panic!("{error:?}");
    };
    assert!((1..600).contains(&received.len()), "{error:?}");
}

#[test]
#[ignore = "slow"]
fn slow_request_body_is_read_to_its_end() {
    assert_eq!(
        send_in_parts("POST /queue", PARTS, SLOW_BYTES),
        "HTTP/1.1 200 OK"
    );
}

#[test]
#[ignore = "slow"]
fn trickling_request_body_and_upload_are_given_up() {
    for request in ["POST /queue", "PUT /a.mp3"] {
        let status = send_in_parts(request, 600, 1);
        assert_eq!(status, "HTTP/1.1 408 Request Timeout", "{request}");
    }
}
