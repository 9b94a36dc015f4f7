//! The protocol number in requests.

use std::net::TcpListener;

use super::*;

#[test]
fn request_is_served_unless_it_states_another_protocol() {
    let server = serve(SHORT, accept);
    let respond = |header: &str| {
        let mut stream = TcpStream::connect(server.local_addr()).unwrap();
        let request = format!("GET /status HTTP/1.1\r\nHost: localhost\r\n{header}\r\n");
        stream.write_all(request.as_bytes()).unwrap();
        read_all(&stream)
    };
    for header in ["", "Lanradio-Protocol: 3\r\n"] {
        assert!(respond(header).starts_with(b"HTTP/1.1 200"), "{header}");
    }
    for (stated, status, words) in [
        ("2", 409, "the computer that asks runs an older"),
        ("4", 409, "the computer that answers runs an older"),
        ("two", 400, "not a protocol number"),
    ] {
        let refusal = refusal_of(&respond(&format!("Lanradio-Protocol: {stated}\r\n")));
        assert!(
            refusal.0 == status && refusal.1.contains(words),
            "{refusal:?}"
        );
    }
}

#[test]
fn node_states_its_protocol_in_every_request() {
    for body in [None, Some(Vec::new())] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let job = Job {
            key: 1,
            addr: listener.local_addr().unwrap(),
            path: "/status".into(),
            body,
            limit_bytes: 1,
            timeout: TEST_TIMEOUT,
        };
        thread::spawn("client", move || drop(fetch(&job, u32::MAX))).unwrap();
        let lines = BufReader::new(listener.accept().unwrap().0).lines();
        let mut head = lines
            .map(Result::unwrap)
            .take_while(|line| !line.is_empty());
        assert!(head.any(|line| line == "lanradio-protocol: 3"));
    }
}
