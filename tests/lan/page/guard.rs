//! Other web sites cannot control the station.
//!
//! A browser sends the requests of any site, but names the site in the Origin header.

use std::io::{Read, Write};
use std::net::TcpStream;

use crate::page::control::Station;

/// Sends a request with these headers, and returns the status code.
fn status(page: &str, request: &str, headers: &str) -> u16 {
    let address = page.trim_start_matches("http://").trim_end_matches('/');
    let mut stream = TcpStream::connect(address).unwrap();
    let headers = headers.replace("HERE", address);
    write!(
        stream,
        "{request} HTTP/1.1\r\n{headers}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
    )
    .unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    let status = answer.split(' ').nth(1).unwrap();
    status.parse().unwrap()
}

#[test]
fn a_foreign_host_or_origin_is_refused() {
    let station = Station::on_air("first");
    let page = station.address(0);
    for (request, headers, expected) in [
        ("GET /", "Host: HERE", 200),
        ("GET /", "Host: radio.example.org", 421),
        ("GET /api/v1/queue", "Host: radio.example.org", 421),
        (
            "POST /api/v1/pause",
            "Host: HERE\r\nOrigin: http://example.org",
            403,
        ),
        ("POST /api/v1/pause", "Host: HERE\r\nOrigin: null", 403),
        (
            "POST /api/v1/pause",
            "Host: example.org\r\nOrigin: http://example.org",
            421,
        ),
        (
            "POST /api/v1/pause",
            "Host: HERE\r\nOrigin: http://HERE",
            200,
        ),
        ("POST /api/v1/resume", "Host: HERE", 200),
    ] {
        assert_eq!(
            status(&page, request, headers),
            expected,
            "{request}: {headers}"
        );
    }
}

#[test]
fn another_origin_is_accepted_only_with_the_id_of_that_node() {
    let station = Station::on_air("first");
    let [own, other] = [0, 1].map(|room| {
        let agent = ureq::Agent::config_builder()
            .proxy(None)
            .build()
            .new_agent();
        let url = format!("{}/api/v1/rooms", station.rooms[room].page());
        let text = agent
            .get(url)
            .call()
            .unwrap()
            .body_mut()
            .read_to_string()
            .unwrap();
        let rooms: serde_json::Value = serde_json::from_str(&text).unwrap();
        rooms["rooms"][0]["id"].as_str().unwrap().to_owned()
    });
    let headers = "Host: HERE\r\nOrigin: http://127.0.0.1:1";
    for (id, expected) in [(&*own, 200), (&other, 403), (&own[..8], 403), ("", 403)] {
        let request = format!("POST /api/v1/pause?node={id}");
        assert_eq!(
            status(&station.address(0), &request, headers),
            expected,
            "{id}"
        );
    }
}

#[test]
fn cross_origin_page_cannot_skip_or_read() {
    let station = Station::on_air("first");
    let browser = station.open(0);
    // Another port is another origin.
    let other = station.address(1);
    let skip = format!(
        "return fetch('{other}/api/v1/next', {{ method: 'POST', mode: 'no-cors' }}).then(() => 'sent', () => 'not sent')"
    );
    assert_eq!(browser.run(&skip), "sent");
    let read =
        format!("return fetch('{other}/api/v1/rooms?node=0').then(() => 'read', () => 'hidden')");
    assert_eq!(browser.run(&read), "hidden");
    // A command is answered once it has been carried out, so a skip would show by now.
    let status = station.studio.run("status --json").exits(0).stdout;
    let status: serde_json::Value = serde_json::from_slice(&status).unwrap();
    assert_eq!(status["playing"]["title"], "first");
    browser.shows("#title", &["first"]);
}
