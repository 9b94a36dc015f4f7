//! Requests that the server refuses, and the errors that it returns.

use super::*;

#[test]
fn bad_path_method_or_body_size_gets_the_matching_status() {
    let server = serve(SHORT, accept);
    for (path, body, status) in [
        ("/nothing", None, 404),
        ("/plan/xyz", None, 404),
        ("/plan/1000000", None, 404),
        ("/tracks/12", None, 404),
        ("/tracks/12.opus", None, 404),
        ("/stop", None, 405),
        ("/status", Some(&b""[..]), 405),
        ("/queue", Some(&[7; 1_001][..]), 413),
        ("/queue", Some(&[7; 1_000][..]), 200),
    ] {
        assert_eq!(status_of(ask(&server, path, body)), status, "{path}");
    }
    assert_eq!(server.refusals()[0], ("http_body", 1));
}

#[test]
#[ignore = "slow"]
fn a_node_that_does_not_answer_is_a_503_and_not_a_hang() {
    let server = serve(SHORT, never_respond());
    assert_eq!(status_of(ask(&server, "/status", None)), 503);
}

#[test]
#[ignore = "slow"]
fn every_refusal_says_in_json_what_is_wrong_and_what_to_do() {
    let limits = Limits {
        connections: 64,
        nodes: 64,
        people: 64,
        ..SHORT
    };
    let mut ignore = never_respond();
    let server = serve(limits, move |call| match call {
        MockCall::Station(StationCall::GetProgramme(_)) => ignore(call),
        call => accept(call),
    });
    let long = "a".repeat(70_000);
    let many = "x-more: and more\r\n".repeat(1_000);
    let track = "0".repeat(32);
    let much = "7".repeat(5_000);
    let cases = [
        ("GET /nothing", "", 404, "openapi.json"),
        ("GET /plan/xyz", "", 404, "hexadecimal"),
        ("GET /tracks/12", "", 404, "GET /programme"),
        (&format!("GET /tracks/{track}?from=x"), "", 400, "from"),
        (&format!("GET /tracks/{track}?kind=5"), "", 400, "kind"),
        ("GET /tracks/%ff", "", 400, "UTF-8"),
        ("DELETE /status", "", 405, "use GET to read"),
        ("POST /status", "", 405, "use GET to read"),
        ("GET /programme", "", 503, "try again"),
        (
            "POST /queue",
            "content-length: 9\r\n\r\nhalf",
            408,
            "all of it",
        ),
        (
            "POST /queue",
            &format!("content-length: 5000\r\n\r\n{much}"),
            413,
            "1000 bytes",
        ),
        (
            "POST /queue",
            "transfer-encoding: chunked\r\n\r\nno number",
            400,
            "content-length",
        ),
        ("no such request", "", 400, "GET /status"),
        ("GET status", "", 404, "openapi.json"),
        ("GET /status", "no header\r\n", 400, "GET /status"),
        ("GET /status", "content-length: x\r\n", 400, "GET /status"),
        ("GET /status", &many, 431, "8192 bytes"),
        (&format!("GET /{long}"), "", 431, "8192 bytes"),
    ];
    for (request, more, status, word) in cases {
        let mut stream = TcpStream::connect(server.local_addr()).unwrap();
        let text = format!("{request} HTTP/1.1\r\nhost: x\r\n{more}\r\n");
        // The server may refuse the request before it has read all of it.
        let _ = stream.write_all(text.as_bytes());
        let (actual, why) = refusal_of(&read_all(&stream));
        let request = &request[..request.len().min(40)];
        assert_eq!(actual, status, "{request}: {why}");
        assert!(why.contains(word), "{request}: {why}");
    }
    // A client that sends nothing, or half a request, gets the reason why the connection is closed.
    for half in ["", "GET /status HT"] {
        let mut stream = TcpStream::connect(server.local_addr()).unwrap();
        stream.write_all(half.as_bytes()).unwrap();
        let (actual, why) = refusal_of(&read_all(&stream));
        assert!(actual == 408 && why.contains("1.5 s"), "{actual}: {why}");
    }
    assert_eq!(ask(&server, "/status", None).unwrap(), FINE);
}

#[test]
fn cross_site_requests_are_refused() {
    let server = serve(SHORT, accept);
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
        let response = String::from_utf8(read_all(&stream)).unwrap();
        assert!(
            response.starts_with(&format!("HTTP/1.1 {status}")),
            "{request}{response}"
        );
    }
}

#[test]
fn invalid_input_gets_400_without_a_request_to_the_node() {
    let server = serve(Limits::default(), accept);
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
fn only_the_stream_may_load_media() {
    let server = serve(Limits::default(), accept);
    let policy = |request: &str| {
        let stream = begin(&server, request, b"");
        stream.set_read_timeout(Some(TEST_TIMEOUT)).unwrap();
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
