//! Artwork reaches every node and outlives the sender.

use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::sound::{tone, wav};
use testkit::{Studio, TIMEOUT};

use crate::scene::{api, get, request, studio_with};

/// Noise of this length that starts with a JPEG signature.
fn picture(bytes: usize) -> Vec<u8> {
    let noise = (3..bytes as u32).map(|n| n.wrapping_mul(2_654_435_761).to_be_bytes()[0]);
    [0xFF, 0xD8, 0xFF].into_iter().chain(noise).collect()
}

/// Writes a minute of sound, followed by an ID3 tag with an album name and a picture.
fn song(studio: &Studio, name: &str, picture: &[u8]) {
    let frame = |name: &[u8], content: &[u8]| {
        let size = (content.len() as u32).to_be_bytes();
        [name, &size, &[0; 2], content].concat()
    };
    let album = frame(b"TALB", b"\0Time Out");
    let picture = frame(b"APIC", &[b"\0image/jpeg\0\x03\0", picture].concat());
    let body = [album, picture].concat();
    let size = [21, 14, 7, 0].map(|bit| (body.len() >> bit) as u8 & 0x7F);
    let tag = [b"ID3\x03\0\0", &size[..], &body].concat();
    let chunk = [b"id3 ", &(tag.len() as u32).to_le_bytes()[..], &tag].concat();
    let sound = wav(48_000, &tone(1_000, 440.0).repeat(60), &[]);
    fs::write(studio.path(name), [sound, chunk].concat()).unwrap();
}

/// Polls a node until it has artwork for the first two songs, and returns the songs of its queue.
#[track_caller]
fn songs_with_covers(addr: SocketAddr) -> Vec<Value> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let queue = request(addr, "/api/v1/queue", None).1;
        let queue: Value = serde_json::from_slice(&queue).unwrap_or_default();
        if queue["songs"][0]["cover"].is_string() && queue["songs"][1]["cover"].is_string() {
            return queue["songs"].as_array().unwrap().clone();
        }
        assert!(Instant::now() < deadline, "{queue:#}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[test]
fn covers_are_copied_with_their_songs_and_outlive_the_sender() {
    let studio = studio_with(&[]);
    let cover = picture(700_000);
    song(&studio, "a.wav", &cover);
    song(&studio, "b.wav", &cover);
    song(&studio, "no-picture.wav", b"<svg onload='alert(1)'/>");
    song(&studio, "too-large.wav", &picture((1 << 20) + 1));
    let heir = studio.listener(&format!(
        "listen --output null --events - --http {}",
        api(&studio)
    ));
    let sender = studio.start("send a.wav b.wav no-picture.wav too-large.wav --events -");
    sender.wait_event_that("safe", |event| event["title"] == "too-large");
    let albums = [&heir, &sender].map(|node| node.wait_event("track")["album"].clone());
    assert_eq!(albums, ["Time Out", "Time Out"]);
    let songs = songs_with_covers(api(&studio));
    assert_eq!(heir.wait_event("track")["cover"], songs[0]["cover"]);
    assert!(songs.iter().all(|song| song["album"] == "Time Out"));
    assert_eq!(songs[0]["cover"], songs[1]["cover"], "they share it");
    assert!(songs[2]["cover"].is_null() && songs[3]["cover"].is_null());
    sender.signal(Signal::SIGKILL);
    heir.wait_event("solo");
    // A node that joins now fetches the artwork from the remaining node.
    let late = SocketAddr::from((Ipv4Addr::LOCALHOST, studio.port + 31));
    let newcomer = studio.start(&format!("listen --output null --events - --http {late}"));
    newcomer.wait_event("track");
    for addr in [api(&studio), late] {
        let path = songs_with_covers(addr)[1]["cover"].clone();
        let shown = get(addr, path.as_str().unwrap());
        assert!(shown == cover, "{} bytes", shown.len());
        let playing = get(addr, "/status");
        let playing = serde_json::from_slice::<Value>(&playing).unwrap()["playing"].take();
        assert_eq!(
            (&playing["album"], &playing["cover"]),
            (&"Time Out".into(), &path)
        );
    }
}
