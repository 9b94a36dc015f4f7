//! End-to-end tests of internet radio: retries under a fallback, mirrors, titles, and streams that need ffmpeg.

use std::fs;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use testkit::{Process, Studio, named, run, wait_until};

use crate::scene::studio_with;

/// Starts a server that calls `answer` with each request's path and the number of earlier requests. Returns the server's address.
fn serve(
    answer: impl Fn(&str, usize, TcpStream) -> io::Result<()> + Send + Sync + 'static,
) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let answer = Arc::new(answer);
    let address = format!("http://{}", listener.local_addr().unwrap());
    thread::spawn(move || {
        for (number, client) in listener.incoming().flatten().enumerate() {
            let answer = Arc::clone(&answer);
            thread::spawn(move || {
                let lines = BufReader::new(&client).lines().map_while(Result::ok);
                let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
                let path = head.first().and_then(|line| line.split(' ').nth(1));
                answer(path.unwrap_or_default(), number, client)
            });
        }
    });
    address
}

/// Serves the files of the studio.
fn serve_files(studio: &Studio) -> String {
    let folder = studio.dir.clone();
    serve(move |path, _, mut client| {
        let bytes = fs::read(folder.join(&path[1..]))?;
        write!(
            client,
            "HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n",
            bytes.len()
        )?;
        client.write_all(&bytes)
    })
}

/// Sends an ICY response with these headers, and keeps the connection open.
fn radio(mut client: TcpStream, headers: &str, body: &[u8]) -> io::Result<()> {
    write!(client, "ICY 200 OK\n{headers}\n\n")?;
    client.write_all(body)?;
    client.read(&mut [0]).map(drop)
}

/// The output of ffmpeg for a sweep, in which no bytes repeat.
fn sweep(studio: &Studio, seconds: f32, options: &str) -> Vec<u8> {
    let line =
        format!("-v error -f lavfi -i aevalsrc=sin(2000*t+99*t*t)/4:d={seconds}:s=48000 {options}");
    run(studio.program("ffmpeg").args(line.split(' '))).stdout
}

fn send(studio: &Studio, arguments: &str) -> Process {
    studio.start_with(
        &[("no_proxy", "*")],
        &format!("send {arguments} --events -"),
    )
}

#[track_caller]
fn wait_for_title(sender: &Process, title: &str) {
    sender.wait_event_that("track", |track| track["title"] == title);
}

#[test]
#[ignore = "slow"]
fn with_a_fallback_a_radio_is_retried_whatever_the_server_answered() {
    let studio = studio_with(&[("spare", 400)]);
    let mp3 = sweep(&studio, 10.0, "-f mp3 -");
    let server = serve(move |_, number, mut client| match number {
        0 => write!(client, "HTTP/1.0 403 Forbidden\r\n\r\n"),
        1 => write!(client, "HTTP/1.0 200 OK\r\n\r\n<html>Please log in</html>"),
        _ => radio(client, "icy-name: Back FM", &mp3),
    });
    let sender = send(&studio, &format!("{server}/a --fallback spare.wav"));
    wait_for_title(&sender, "Back FM");
    sender.wait_stderr("HTTP 403");
    assert_eq!(sender.stderr().matches("trying again").count(), 1);
}

#[test]
#[ignore = "slow"]
fn radio_that_sends_faint_noise_gives_way_to_the_fallback_until_its_sound_returns() {
    let studio = studio_with(&[("spare", 400)]);
    let format = "-ac 2 -f mp3 -write_xing 0 -id3v2_version 0 -";
    let line = format!("-v error -f lavfi -i anoisesrc=a=0.001:d=40:r=48000 {format}");
    let noise = run(studio.program("ffmpeg").args(line.split(' '))).stdout;
    let sound = sweep(&studio, 10.0, format);
    let is_back = Arc::new(AtomicBool::new(false));
    let has_sound = Arc::clone(&is_back);
    let server = serve(move |_, _, mut client| {
        write!(client, "ICY 200 OK\nicy-name: Dead FM\n\n")?;
        client.write_all(&noise)?;
        let mut pieces = noise.chunks_exact(noise.len() / 40).cycle();
        while !has_sound.load(Ordering::Relaxed) {
            client.write_all(pieces.next().unwrap())?;
            thread::sleep(Duration::from_millis(500));
        }
        client.write_all(&sound)?;
        client.read(&mut [0]).map(drop)
    });
    let sender = send(&studio, &format!("{server}/a --fallback spare.wav"));
    sender.wait_stderr("no sound for 30 s");
    wait_for_title(&sender, "Dead FM");
    // The noise that was passed on plays first.
    thread::sleep(Duration::from_secs(25));
    wait_for_title(&sender, "spare");
    is_back.store(true, Ordering::Relaxed);
    wait_until("the radio's return", || {
        let tracks = sender.events_named("track");
        tracks
            .last()
            .is_some_and(|track| track["title"] == "Dead FM")
    });
}

#[test]
fn without_a_fallback_a_refusal_is_reported_without_the_password() {
    let studio = Studio::new();
    let server = serve(|_, _, mut client| write!(client, "HTTP/1.0 401 Unauthorized\r\n\r\n"));
    let address = server.replace("//", "//me:secret@");
    let finished = send(&studio, &format!("{address}/a?token=secret")).finish();
    finished
        .exits(1)
        .says(&["HTTP 401", "USER:PASSWORD"])
        .says_not(&["secret"]);
}

#[test]
#[ignore = "slow"]
fn mirror_in_another_format_takes_over_with_its_titles_through_ffmpeg() {
    let studio = studio_with(&[]);
    let mp3 = sweep(&studio, 1.0, "-f mp3 -");
    let ac3 = sweep(&studio, 10.0, "-f ac3 -");
    let mut title = b"\x02StreamTitle='A - B &amp; C';".to_vec();
    title.resize(33, 0);
    let titled: Vec<u8> = ac3
        .as_chunks::<2_000>()
        .0
        .iter()
        .flat_map(|sound| [&sound[..], &title].concat())
        .collect();
    let ones = AtomicUsize::new(0);
    let server = serve(move |path, _, mut client| match path {
        "/one" if ones.fetch_add(1, Ordering::Relaxed) == 0 => {
            client.write_all(&[b"ICY 200 OK\nicy-name: One\n\n", &mp3[..]].concat())
        }
        "/two" => radio(client, "icy-metaint: 2000", &titled),
        _ => client.read(&mut [0]).map(drop),
    });
    fs::write(
        studio.path("a.pls"),
        format!("[playlist]\nFile1={server}/one\nFile2={server}/two\n"),
    )
    .unwrap();
    wait_for_title(&send(&studio, "a.pls"), "B & C");
}

#[test]
#[ignore = "slow"]
fn hls_recording_and_m4a_with_its_index_at_the_end_play_once() {
    let studio = studio_with(&[]);
    sweep(&studio, 0.6, "-f hls -hls_time 0.2 -hls_list_size 0 a.m3u8");
    sweep(&studio, 0.6, "-metadata title=Talk b.m4a");
    fs::write(
        studio.path("list.m3u"),
        "#EXTM3U\n#EXTINF:1,Recording\na.m3u8\nb.m4a\n",
    )
    .unwrap();
    let finished = send(&studio, &format!("{}/list.m3u", serve_files(&studio))).finish();
    let events = finished.exits(0).says_not(&["warning"]).events();
    let last = named(&events, "stats").pop().unwrap();
    let frames = last["sent"].as_u64().unwrap() + last["skipped"].as_u64().unwrap();
    assert!((58..68).contains(&frames), "{last}");
}
