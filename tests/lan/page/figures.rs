//! The size of the web page's first load.

use std::fs;
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use testkit::Studio;
use testkit::figure::{Figure, Goal, Topic, record_all};
use testkit::sound::{tone, wav};

use super::browser::Browser;

#[test]
#[ignore = "measured by make figures"]
fn first_load() {
    record_all([5_000, 50_000].map(|songs| {
        Figure {
            topic: Topic::Cost,
            what: format!("First load of the web page, with {},000 songs", songs / 1_000),
            unit: "kB",
            values: vec![first_load_bytes(songs) as f64 / 1e3],
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost(150.0)),
            method: "All bytes that a node sends to a new Chromium profile, with HTTP headers and events, until the page has shown the \
                     queue and then the album grid. The songs have tags but no covers, and 100 of them are in the paused queue."
                .into(),
        }
    }));
}

fn first_load_bytes(songs: usize) -> usize {
    let studio = Studio::new();
    let sound = tone(20, 440.0);
    for number in 0..songs {
        let [title, artist, album] = [("Song", 1), ("Artist", 50), ("Album", 10)]
            .map(|(kind, size)| format!("{kind} number {}", number / size));
        let tags = [(b"INAM", &title), (b"IART", &artist), (b"IPRD", &album)]
            .map(|(name, text)| (name, text.as_bytes()));
        let folder = studio.path(&format!("music/{}", number / 100));
        fs::create_dir_all(&folder).unwrap();
        fs::write(
            folder.join(format!("{title}.wav")),
            wav(8_000, &sound, &tags),
        )
        .unwrap();
    }
    // Every change of the queue sends an event, which is not part of the load. So the station is paused, with all the songs that it encodes ahead.
    studio.tone("first.wav", 120_000, 440.0);
    let sender = studio.start("send first.wav music/0 --library music --complexity 0 --events -");
    sender.wait_event("on_air");
    studio.run("pause").exits(0);
    let direct = Browser::open(&studio.dir, &format!("{}/#/library", sender.page()));
    direct.wait(&format!(
        "$('.title small').textContent === '{},001 songs' && !$('.note')",
        songs / 1_000
    ));
    let songs =
        "fetch('/programme').then(response => response.json()).then(({ tracks }) => tracks)";
    direct.wait(&format!(
        "(await {songs}).filter(track => track.frames).length === 99"
    ));
    drop(direct);

    let (url, bytes) = count_responses(sender.page().trim_start_matches("http://").to_owned());
    let phone = Browser::open(&studio.dir, &url);
    phone.wait("$$('#songs li').length === 25");
    phone.tap("Library");
    phone.wait("$$('.albums li').length === 60");
    bytes.load(Ordering::Relaxed)
}

/// Starts a TCP proxy to `node`. Returns its URL, and the number of bytes that the node has sent through it.
fn count_responses(node: String) -> (String, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let received = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&received);
    let pass = |mut from: TcpStream, mut to: TcpStream, counter: Arc<AtomicUsize>| {
        thread::spawn(move || {
            let mut buffer = [0; 16_384];
            while let Ok(length @ 1..) = from.read(&mut buffer) {
                counter.fetch_add(length, Ordering::Relaxed);
                let _ = to.write_all(&buffer[..length]);
            }
            let _ = to.shutdown(Shutdown::Write);
        })
    };
    thread::spawn(move || {
        for browser in listener.incoming().map_while(Result::ok) {
            let node = TcpStream::connect(&node).unwrap();
            pass(
                browser.try_clone().unwrap(),
                node.try_clone().unwrap(),
                Arc::default(),
            );
            pass(node, browser, Arc::clone(&counter));
        }
    });
    (url, received)
}
