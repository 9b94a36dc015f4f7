//! Smoke tests of the main features, which check the sound that a listener records.
//!
//! Where a song plays from its start to its end, the recording must equal, sample for sample, the song encoded and decoded by libopus.
//!
//! The first three tests take several seconds, but are not marked as slow: the quick tier must prove sending, listening and takeover.

use std::f64::consts::TAU;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};

use nix::sys::signal::Signal;
use opus::{Channels, Decoder};
use serde_json::Value;
use testkit::sound::{strength, wav};
use testkit::{Process, Studio, TIMEOUT, named};

use crate::encoding::bare_packets;
use crate::scene::{api, assert_left_the_lead, request, studio_with, wait_played};

/// The melody: each note lasts half a second, and holds whole periods in a tenth of a second.
const NOTES: [u16; 10] = [300, 400, 500, 600, 700, 800, 900, 1_000, 1_100, 1_200];
/// Interleaved values in a frame of 20 ms.
const FRAME: usize = 1_920;
/// The buffer outlasts any stall of a busy machine.
const SEND: &str = "send song.wav --buffer 2s --events -";

#[test]
fn a_song_is_heard_sample_for_sample() {
    let studio = studio_with_song();
    let rooms = [
        room(&studio, "one", ""),
        room(&studio, "two", "--no-standby"),
    ];
    studio.run(SEND).exits(0);
    assert_heard_the_song(&studio, rooms);
}

#[test]
fn song_plays_without_a_gap_when_the_sender_is_killed() {
    let studio = studio_with_song();
    let rooms = [
        room(&studio, "heir", ""),
        room(&studio, "other", "--no-standby"),
    ];
    let sender = studio.start(SEND);
    rooms[0]
        .process
        .wait_event_that("replica", |copy| copy["complete"] == true);
    sender.signal(Signal::SIGKILL);
    let [heir, _] = assert_heard_the_song(&studio, rooms);
    assert!(!named(&heir, "took_over").is_empty(), "{heir:?}");
}

#[test]
fn ctrl_c_hands_the_song_over() {
    let studio = studio_with_song();
    let rooms = [
        room(&studio, "heir", ""),
        room(&studio, "other", "--no-standby"),
    ];
    let sender = studio.start(SEND);
    sender.wait_event("safe");
    sender.signal(Signal::SIGINT);
    assert_left_the_lead(&sender.finish().exits(0).events());
    let [heir, _] = assert_heard_the_song(&studio, rooms);
    assert!(!named(&heir, "took_over").is_empty(), "{heir:?}");
}

#[test]
#[ignore = "slow"]
fn a_song_uploaded_to_a_listener_is_heard_in_every_room() {
    let studio = studio_with_song();
    let rooms = [
        room(
            &studio,
            "host",
            &format!("--buffer 2s --http {}", api(&studio)),
        ),
        room(&studio, "other", "--buffer 2s"),
    ];
    rooms[0].process.wait_event("stats");
    let song = fs::read(studio.path("song.wav")).unwrap();
    let (status, response) = request(api(&studio), "/api/v1/songs?name=song.wav", Some(&song));
    assert_eq!(status, 200, "{}", String::from_utf8_lossy(&response));
    assert_heard_the_song(&studio, rooms);
}

#[test]
#[ignore = "slow"]
fn with_a_passphrase_a_stranger_cannot_stop_the_song() {
    let studio = studio_with_song();
    studio.run("key").exits(0);
    studio.run("key --key-file wrong").exits(0);
    let rooms = [
        room(&studio, "heir", ""),
        room(&studio, "other", "--no-standby"),
    ];
    let sender = studio.start(SEND);
    sender.wait_event("track");
    let strangers = ["stop --no-key", "stop --key-file wrong"].map(|line| studio.start(line));
    for stranger in strangers {
        stranger.finish().exits(1).says(&["passphrase"]);
    }
    sender.finish().exits(0);
    assert_heard_the_song(&studio, rooms);
}

#[test]
#[ignore = "slow"]
fn an_mpd_client_skips_to_the_next_song() {
    let studio = studio_with(&[("first", 200)]);
    fs::write(studio.path("song.wav"), wav(48_000, &melody(), &[])).unwrap();
    let room = room(&studio, "room", "");
    let at = api(&studio);
    let sender = studio.start(&format!(
        "send first.wav song.wav --buffer 2s --mpd {at} --events -"
    ));
    sender.wait_event_that("safe", |event| event["title"] == "song");
    wait_played(&room.process, 25);

    let mut client = TcpStream::connect(at).unwrap();
    client.set_read_timeout(Some(TIMEOUT)).unwrap();
    client
        .write_all(b"playlistinfo\nnext\ncurrentsong\nclose\n")
        .unwrap();
    let mut response = String::new();
    client.read_to_string(&mut response).unwrap();
    let lines = response.lines().filter(|line| {
        ["OK", "ACK", "Title"]
            .iter()
            .any(|word| line.starts_with(word))
    });
    let expected = [
        "OK MPD 0.23.5",
        "Title: first",
        "Title: song",
        "OK",
        "OK",
        "Title: song",
        "OK",
    ];
    assert_eq!(lines.collect::<Vec<_>>(), expected, "{response}");

    room.process.finish().exits(0);
    let heard = notes(&studio.recording("room.wav"));
    assert_eq!(heard, [&[200], &NOTES[..]].concat());
}

#[test]
#[ignore = "slow"]
fn internet_radio_is_heard_with_its_title() {
    let studio = studio_with_song();
    let mp3 = Command::new("ffmpeg")
        .args(
            "-v error -stream_loop 5 -i song.wav -write_xing 0 -id3v2_version 0 -f mp3 -"
                .split(' '),
        )
        .current_dir(&studio.dir)
        .stdin(Stdio::null())
        .output()
        .expect("this test needs ffmpeg");
    assert!(mp3.status.success(), "{mp3:?}");
    let line = format!("send {} --buffer 2s", serve_radio(mp3.stdout));
    let room = room(&studio, "room", "");
    let sender = studio.start_with(&[("NO_PROXY", "*")], &line);
    room.process.wait_event_that("track", |track| {
        track["artist"] == "Zoë" && track["title"] == "Scales"
    });
    wait_played(&room.process, 250);
    studio.run("stop").exits(0);
    sender.finish().exits(0);
    let events = room.process.finish().exits(0).events();
    assert_eq!(named(&events, "stats").last().unwrap()["concealed"], 0);
    let heard = notes(&studio.recording("room.wav"));
    assert!(heard.starts_with(&NOTES), "{heard:?}");
}

/// Five seconds of [`NOTES`]; the right side is an octave higher.
fn melody() -> Vec<i16> {
    let note = |hz: u16| {
        (0..24_000).flat_map(move |n| {
            let phase = TAU * f64::from(hz) * f64::from(n) / 48_000.0;
            [phase, 2.0 * phase].map(|phase| (phase.sin() * 16_000.0) as i16)
        })
    };
    NOTES.into_iter().flat_map(note).collect()
}

fn studio_with_song() -> Studio {
    let studio = Studio::new();
    fs::write(studio.path("song.wav"), wav(48_000, &melody(), &[])).unwrap();
    studio
}

/// A listener that records to `NAME.wav` until the station goes off air.
struct Room {
    name: &'static str,
    process: Process,
}

fn room(studio: &Studio, name: &'static str, flags: &str) -> Room {
    let line = format!("listen --output file:{name}.wav --once --events - {flags}");
    let process = studio.listener(&line);
    Room { name, process }
}

/// Waits for both rooms to exit and asserts that each recorded the whole melody. Returns their events.
#[track_caller]
fn assert_heard_the_song(studio: &Studio, rooms: [Room; 2]) -> [Vec<Value>; 2] {
    let mut decoder = Decoder::new(48_000, Channels::Stereo).unwrap();
    let mut expected = Vec::new();
    for packet in bare_packets(&melody(), 128, 6) {
        let mut block = [0.0; FRAME];
        decoder.decode_float(&packet, &mut block, false).unwrap();
        expected.extend(block.map(|sample| (sample * 32_768.0).round_ties_even() as i16));
    }
    rooms.map(|Room { name, process }| {
        let events = process.finish().exits(0).events();
        assert_eq!(named(&events, "off_air")[0]["reason"], "ended", "{name}");
        let heard = studio.recording(&format!("{name}.wav"));
        let pairs = heard.chunks(FRAME).zip(expected.chunks(FRAME));
        let wrong: Vec<_> = (0..)
            .zip(pairs)
            .filter(|(_, (one, other))| one != other)
            .map(|(frame, _)| frame)
            .collect();
        assert!(
            wrong.is_empty() && heard.len() == expected.len(),
            "{name}: {} of {} frames, and these differ: {wrong:?}",
            heard.len() / FRAME,
            expected.len() / FRAME
        );
        events
    })
}

/// The pitches that sound at full strength for at least 0.3 s, in order. A note with a gap in it is missing, or listed twice.
fn notes(sound: &[i16]) -> Vec<u16> {
    let pitch = |tenth| {
        (200..=1_200)
            .step_by(100)
            .find(|hz| strength(tenth, f64::from(*hz)) > 14_000.0)
    };
    let pitches: Vec<_> = sound
        .as_chunks::<{ 5 * FRAME }>()
        .0
        .iter()
        .map(|chunk| pitch(chunk))
        .collect();
    let runs = pitches.chunk_by(|one, next| one == next);
    runs.filter(|run| run.len() >= 3)
        .filter_map(|run| run[0])
        .collect()
}

/// Serves `mp3` to one client as a SHOUTcast stream with a title, and keeps the connection open. Returns its URL.
fn serve_radio(mp3: Vec<u8>) -> String {
    const METAINT: usize = 4_000;
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/radio", server.local_addr().unwrap());
    std::thread::spawn(move || -> std::io::Result<()> {
        let (mut client, _) = server.accept()?;
        let head = BufReader::new(&client).lines().map_while(Result::ok);
        head.take_while(|line| !line.is_empty()).for_each(drop);
        write!(client, "ICY 200 OK\r\nicy-metaint: {METAINT}\r\n\r\n")?;
        let mut title = "\u{2}StreamTitle='Zoë - Scales';".as_bytes().to_vec();
        title.resize(1 + 2 * 16, 0);
        for sound in mp3.as_chunks::<METAINT>().0.iter() {
            client.write_all(&[&sound[..], &title].concat())?;
        }
        client.read_to_end(&mut Vec::new()).map(drop)
    });
    url
}
