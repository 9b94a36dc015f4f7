//! Delay from a skip to the first sound of the next song.

use std::io::Read;
use std::process::ChildStdout;
use std::thread::sleep;
use std::time::{Duration, Instant};

use testkit::figure::{Figure, Goal, Topic};
use testkit::{Process, Studio, TIMEOUT};

use crate::queue::request;

const ROUNDS: usize = 15;
/// 20 ms of s16le stereo.
const BLOCK_BYTES: usize = 3_840;
/// In one block, the high song crosses zero more often than this and the low song less often.
const CROSSINGS: usize = 40;
const LOUD: u16 = 300;

pub(crate) fn scene() -> Vec<Figure> {
    let studio = Studio::new();
    studio.tone("low.wav", 120_000, 440.0);
    studio.tone("high.wav", 120_000, 1_760.0);
    let _sender = studio.start("send --loop low.wav high.wav");
    let listen = studio.command("listen --output - --page 127.0.0.1:0".split(' '));
    let (listener, mut sound) = Process::spawn_unread(listen);
    let page = listener.page();
    let mut values = Vec::new();
    for round in 0..ROUNDS {
        let is_high = round % 2 == 1;
        // Two seconds of the current song, which also keeps the pipe empty.
        for _ in 0..100 {
            wait_for_song(&mut sound, is_high);
        }
        sleep(Duration::from_millis(round as u64));
        let asked = Instant::now();
        let mut answer = request(&page, "POST", "/api/v1/next");
        wait_for_song(&mut sound, !is_high);
        values.push(asked.elapsed().as_secs_f64() * 1_000.0);
        let mut status = [0; 12];
        answer.read_exact(&mut status).unwrap();
        assert_eq!(&status, b"HTTP/1.1 200");
    }
    vec![Figure {
        topic: Topic::Latency,
        what: "From `next` to the next song".into(),
        unit: "ms",
        values,
        goal: Some(Goal::AtMost(1_100.0)),
        method: "From the HTTP request at a listener to the first block of the new song on its standard output, with the default buffer of 500 ms.".into(),
    }]
}

/// Reads up to and including the next audible block of the high or the low song.
pub(crate) fn wait_for_song(sound: &mut ChildStdout, is_high: bool) {
    let began = Instant::now();
    let mut block = [0; BLOCK_BYTES];
    while began.elapsed() < TIMEOUT {
        sound.read_exact(&mut block).unwrap();
        let left = block
            .chunks_exact(4)
            .map(|frame| i16::from_le_bytes([frame[0], frame[1]]));
        let left: Vec<i16> = left.collect();
        let crossings = left
            .windows(2)
            .filter(|pair| (pair[0] < 0) != (pair[1] < 0));
        let is_loud = left.iter().any(|sample| sample.unsigned_abs() > LOUD);
        if is_loud && (crossings.count() > CROSSINGS) == is_high {
            return;
        }
    }
    panic!("the song was not heard");
}
