//! Set-ups and queries that several test modules share.

use std::fs;
use std::net::{Ipv4Addr, SocketAddr};

use serde_json::Value;
use testkit::sound::{tone, wav};
use testkit::{Process, Studio, TIMEOUT, named};

/// A studio with a one-minute tone `NAME.wav` for each name and pitch. Its senders encode at the lowest complexity, to save CPU time.
pub(crate) fn studio_with(songs: &[(&str, u16)]) -> Studio {
    let studio = Studio::new();
    fs::write(studio.path("lanradio.conf"), "complexity = 0\n").unwrap();
    for (name, hz) in songs {
        // A second holds whole periods, so it repeats without a click.
        let minute = tone(1_000, f64::from(*hz)).repeat(60);
        fs::write(
            studio.path(&format!("{name}.wav")),
            wav(48_000, &minute, &[]),
        )
        .unwrap();
    }
    studio
}

/// The address of a sender's API in this studio: the port after the station's three.
pub(crate) fn api(studio: &Studio) -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, studio.port + 3))
}

/// An address for a second server in this studio. RTCP uses this port only for UDP, whereas a node may take any port after [`api`]'s for
/// an outgoing connection.
pub(crate) fn spare_address(studio: &Studio) -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, studio.port + 1))
}

/// Starts `send ARGUMENTS` as "kitchen" with its API at [`api`], and waits until it plays.
pub(crate) fn sender(studio: &Studio, arguments: &str) -> Process {
    let sender = studio.start(&format!(
        "send {arguments} --name kitchen --events - --http {}",
        api(studio)
    ));
    sender.wait_event("track");
    sender
}

/// Sends a GET request, or a POST if there is a body. Returns the status and the body of the response.
pub(crate) fn request(at: SocketAddr, path: &str, body: Option<&[u8]>) -> (u16, Vec<u8>) {
    let agent: ureq::Agent = ureq::Agent::config_builder()
        .timeout_global(Some(TIMEOUT))
        .http_status_as_error(false)
        .proxy(None)
        .build()
        .into();
    let url = format!("http://{at}{path}");
    let response = match body {
        Some(body) => agent.post(&url).send(body),
        None => agent.get(&url).call(),
    };
    let mut response = response.unwrap_or_else(|error| panic!("{url}: {error}"));
    let status = response.status().as_u16();
    (status, response.body_mut().read_to_vec().unwrap())
}

/// The body of a successful GET request.
#[track_caller]
pub(crate) fn get(at: SocketAddr, path: &str) -> Vec<u8> {
    let (status, body) = request(at, path, None);
    assert_eq!(status, 200, "{path}: {}", String::from_utf8_lossy(&body));
    body
}

/// A JSON document from the API at [`api`].
#[track_caller]
pub(crate) fn json(studio: &Studio, path: &str) -> Value {
    serde_json::from_slice(&get(api(studio), path)).unwrap()
}

#[track_caller]
pub(crate) fn status(studio: &Studio) -> Value {
    let finished = studio.run("status --json").exits(0);
    serde_json::from_slice(&finished.stdout).unwrap()
}

/// Polls the status until `condition` holds.
#[track_caller]
pub(crate) fn status_when(studio: &Studio, condition: impl Fn(&Value) -> bool) -> Value {
    let deadline = std::time::Instant::now() + TIMEOUT;
    loop {
        let status = status(studio);
        if condition(&status) {
            return status;
        }
        assert!(std::time::Instant::now() < deadline, "{status:#}");
        std::thread::sleep(std::time::Duration::from_millis(200));
    }
}

/// The entry of a node in a status; null if it is not listed.
pub(crate) fn node<'a>(status: &'a Value, name: &str) -> &'a Value {
    let mut nodes = status["nodes"].as_array().unwrap().iter();
    nodes
        .find(|node| node["name"] == name)
        .unwrap_or(&Value::Null)
}

/// Waits until a listener has received at least `frames` frames.
#[track_caller]
pub(crate) fn wait_played(listener: &Process, frames: u64) {
    listener.wait_event_that("stats", |stats| stats["received"].as_u64() >= Some(frames));
}

/// The texts of the warnings among `events` that contain `words`.
pub(crate) fn warnings(events: &[Value], words: &str) -> Vec<String> {
    let texts = named(events, "warning").into_iter();
    let texts = texts.map(|warning| warning["text"].as_str().unwrap().to_owned());
    texts.filter(|text| text.contains(words)).collect()
}

/// Asserts that a sender did not exit as the leader. It must hand over, unless a standby has already replaced it.
#[track_caller]
pub(crate) fn assert_left_the_lead(events: &[Value]) {
    let changes = ["took_over", "handed_over", "stepped_down"];
    let mut names = events.iter().filter_map(|event| event["event"].as_str());
    let last = names.rfind(|name| changes.contains(name));
    assert!(
        matches!(last, Some("handed_over" | "stepped_down")),
        "{events:?}"
    );
    assert!(named(events, "handed_over").len() <= 1, "{events:?}");
}
