//! Limits on connections, heads and bodies, and failures to bind or connect.

use super::*;

#[test]
fn endless_body_is_cut_off_and_counted() {
    let server = serve(SHORT, accept);
    let mut stream = TcpStream::connect(server.local_addr()).unwrap();
    let head = b"POST /queue HTTP/1.1\r\nhost: x\r\ntransfer-encoding: chunked\r\n\r\n";
    stream.write_all(head).unwrap();
    // Send up to 10 MB. The server refuses the body after 1 kB and closes the connection.
    let chunk = [&b"3e8\r\n"[..], &[7; 1_000], b"\r\n"].concat();
    let taken = (0..10_000).take_while(|_| stream.write_all(&chunk).is_ok());
    assert!(taken.count() < 10_000, "somebody reads all of it");
    let refused = |reason| server.refusals().contains(&(reason, 1));
    assert!(refused("http_body"), "{:?}", server.refusals());
    assert_eq!(ask(&server, "/status", None).unwrap(), FINE);
}

#[test]
#[ignore = "slow"]
fn slow_clients_are_dropped_and_make_room_for_others() {
    let server = serve(SHORT, accept);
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
    assert!(waited < TEST_TIMEOUT, "dropped after {waited:?}");
    assert_eq!(ask(&server, "/status", None).unwrap(), FINE);
}

#[test]
fn one_connection_too_many_is_turned_away_at_once() {
    let patient = Limits {
        head: TEST_TIMEOUT * 2,
        ..SHORT
    };
    let server = serve(patient, accept);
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
fn endless_head_is_refused() {
    let server = serve(SHORT, accept);
    let mut stream = TcpStream::connect(server.local_addr()).unwrap();
    let flood = [b"GET /status HTTP/1.1\r\n".to_vec(), vec![b'a'; 20_000]].concat();
    // The server may reset the connection.
    let _ = stream.write_all(&flood);
    assert!(!read_all(&stream).starts_with(b"HTTP/1.1 200"));
    assert_eq!(ask(&server, "/status", None).unwrap(), FINE);
}

#[test]
fn ipv4_client_of_an_ipv6_socket_keeps_its_ipv4_address() {
    let waiter = Waiter::new().unwrap();
    let any = "[::]:0".parse().unwrap();
    let (node, requests) = Backend::new(waiter.waker());
    let server = HttpServer::start(&EventLoop::start().unwrap(), any, node, SHORT).unwrap();
    let at = SocketAddr::from(([127, 0, 0, 1], server.local_addr().port()));
    let mut stream = TcpStream::connect(at).unwrap();
    stream
        .write_all(b"GET /status HTTP/1.1\r\nhost: x\r\n\r\n")
        .unwrap();
    let request = requests.recv().unwrap();
    assert_eq!(request.caller.addr, stream.local_addr().unwrap());
}

#[test]
fn bind_error_names_the_address_in_use() {
    let server = serve(SHORT, never_respond());
    let waiter = Waiter::new().unwrap();
    let (node, _requests) = Backend::new(waiter.waker());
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
fn fetch_from_a_closed_port_fails_and_names_the_address() {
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
        timeout: TEST_TIMEOUT,
    };
    let error = fetch(&job, u32::MAX).unwrap_err();
    assert!(
        matches!(error, FetchError::Failed { .. }) && error.to_string().contains(&gone.to_string())
    );
}

#[test]
fn fetch_from_a_silent_server_times_out() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let job = Job {
        key: 1,
        addr: silent.local_addr().unwrap(),
        path: "/status".into(),
        body: None,
        limit_bytes: 1,
        timeout: Duration::from_millis(200),
    };
    let error = fetch(&job, u32::MAX).unwrap_err().to_string();
    assert!(error.ends_with("the request timed out"), "{error}");
}
