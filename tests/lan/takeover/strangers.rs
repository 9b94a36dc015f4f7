//! Access to the node API: members of the station and `lanradio stop` are admitted, other hosts are not.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};

use testkit::{Host, TIMEOUT, wait_until};

use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;

const API: u16 = 8_080;

/// The status line of the answer to `POST path` from `host`.
fn post(host: &Host, to: SocketAddr, path: &str) -> String {
    let request = format!(
        "POST {path} HTTP/1.1\r\nHost: lanradio\r\nContent-Length: 1\r\nConnection: close\r\n\r\nx"
    );
    host.enter(move || {
        let mut stream = TcpStream::connect_timeout(&to, TIMEOUT).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        answer.lines().next().unwrap_or_default().to_owned()
    })
}

#[test]
fn stranger_changes_nothing_and_member_does() {
    let http = format!("0.0.0.0:{API}");
    // Without standbys the node whose API is asked is certain to stay the leader.
    let roster = Roster::of(0, 1).with_spare(1);
    let scene = Scene::with(&Song::of(30), roster, &["--http", &http]);
    let (member, stranger) = (1, scene.spare(0));
    let api = SocketAddr::new(scene.ip_of(SENDER), API);
    scene.nodes[member].wait_event("tuned_in");
    for path in ["/stop", "/queue"] {
        let answer = post(scene.host(stranger), api, path);
        assert!(answer.starts_with("HTTP/1.1 403"), "{path}: {answer}");
    }
    let sent = scene.wire().len();
    wait_until("the song continues", || scene.wire().len() > sent + 50);
    for node in &scene.nodes {
        assert!(node.events_named("off_air").is_empty());
    }
    // A member is admitted, and its request is then rejected as malformed.
    let answer = post(scene.host(member), api, "/queue");
    assert!(answer.starts_with("HTTP/1.1 400"), "{answer}");
    // A host that has asked who is on air may stop the music, but may not add any.
    scene.run(stranger, &["status"]);
    let answer = post(scene.host(stranger), api, "/queue");
    assert!(answer.starts_with("HTTP/1.1 403"), "{answer}");
    scene.run(stranger, &["stop"]);
    scene.end();
    for host in [SENDER, member] {
        assert_eq!(scene.off_air(host), "stopped", "host {host}");
    }
}
