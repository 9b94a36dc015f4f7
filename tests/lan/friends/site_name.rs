//! The site's `.local` name leads to a web page that works, also after the answering computer has died.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::time::Duration;

use serde_json::Value;
use testkit::{Host, Lan, wait_until, wait_until_within};

use super::{listener, text};

/// Asks for the address of `name` as a plain resolver does, and returns the first answer within two seconds.
pub(crate) fn resolve(phone: &Host, name: &str) -> Option<Ipv4Addr> {
    let mut query = vec![0, 77, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    for label in name.split('.') {
        query.push(label.len() as u8);
        query.extend(label.bytes());
    }
    query.extend([0, 0, 1, 0, 1]);
    let socket = phone.socket();
    let timeout = Some(Duration::from_secs(2));
    socket.set_read_timeout(timeout).unwrap();
    socket.send_to(&query, "224.0.0.251:5353").unwrap();
    let mut response = [0; 512];
    socket.recv(&mut response).ok()?;
    assert_eq!(response[..2], query[..2]);
    // The answer follows the question. Its data comes after a pointer to the name, the type, the class, the TTL and the length.
    let data = response[query.len() + 12..].first_chunk::<4>();
    data.map(|octets| Ipv4Addr::from(*octets))
}

/// Makes a request to port 7777 at `address`, as a page that was loaded from `name` does. Returns the status and the body.
fn fetch(
    phone: &Host,
    (name, address): (&str, Ipv4Addr),
    password: &str,
    (request, body): (&str, &str),
) -> (u16, String) {
    let mut stream = phone.enter(move || TcpStream::connect((address, 7_777)).unwrap());
    let request = format!(
        "{request} HTTP/1.1\r\nHost: {name}:7777\r\nOrigin: http://{name}:7777\r\nAuthorization: Bearer {password}\r\n\
         Content-Length: {}\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(request.as_bytes()).unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    let (_, body) = response.split_once("\r\n\r\n").unwrap();
    (response[9..12].parse().unwrap(), body.into())
}

#[test]
fn site_name_leads_to_a_survivor_with_nothing_on_air() {
    let lan = Lan::new(5);
    lan.lock();
    lan.wait_links();
    let phone = &lan.hosts[4];
    let password = text(lan.run(4, "key api").exits(0));
    let report = |address| -> Value {
        let get = ("GET /api/v1/site", "");
        let (_, body) = fetch(phone, ("localhost", address), &password, get);
        serde_json::from_str(&body).unwrap()
    };
    // This one founds the site, but its page is on a port that a bookmark would miss.
    let office = listener(&lan, 3, "office", "--resident --page 0.0.0.0:8080");
    office.wait_nth_event("stats", 3);
    let rooms = [(0, "bar"), (1, "hall"), (2, "yard")].map(|(host, name)| {
        let room = listener(&lan, host, name, "--resident");
        room.wait_stderr("to control the music");
        room
    });
    let first = lan.hosts[0].ip;
    wait_until("the site's name", || report(first)["host_name"].is_string());
    let site = report(first);
    let name = site["host_name"].as_str().unwrap();
    assert!(name.contains(site["id"].as_str().unwrap()) && name.ends_with(".local"));
    wait_until("an answer", || resolve(phone, name).is_some());

    let mut alive = vec![0, 1, 2];
    for pulls_cable in [Some(false), Some(true), None] {
        let mut holder = None;
        wait_until_within(Duration::from_secs(10), "a running computer", || {
            let address = resolve(phone, name);
            assert_ne!(address, Some(lan.hosts[3].ip));
            let mut hosts = alive.iter().copied();
            holder = hosts.find(|host| Some(lan.hosts[*host].ip) == address);
            holder.is_some()
        });
        let holder = holder.unwrap();
        let address = lan.hosts[holder].ip;
        let (status, page) = fetch(phone, (name, address), "", ("GET /", ""));
        assert!(status == 200 && page.contains("<title>"), "{page}");
        let edit = ("POST /api/v1/site/guests", r#"{"on": true}"#);
        let (status, body) = fetch(phone, (name, address), &password, edit);
        assert_eq!(status, 200, "{body}");
        assert_eq!(report(address)["host_name"], name);

        alive.retain(|host| *host != holder);
        match pulls_cable {
            Some(true) => lan.hosts[holder].cut_cable(),
            Some(false) => rooms[holder].kill(),
            None => {}
        }
    }
}
