//! Internet radio and files by URL, from a server that redirects, stalls and drops connections.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use testkit::{Process, Studio, named, run, wait_until};

use super::signal::{Room, assert_unbroken, client, ffmpeg, rising};

const DIRECT: (&str, &str) = ("NO_PROXY", "*");
/// Bytes of sound between two titles.
const METAINT: usize = 4_000;

/// Starts a server that calls `answer` with the path and the connection of each request. Returns the server's address.
fn serve(answer: impl Fn(&str, TcpStream) -> io::Result<()> + Send + Sync + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let answer = Arc::new(answer);
    let address = format!("http://{}", listener.local_addr().unwrap());
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let head: Vec<_> = BufReader::new(&client)
                .lines()
                .map_while(Result::ok)
                .take_while(|line| !line.is_empty())
                .collect();
            let answer = Arc::clone(&answer);
            thread::spawn(move || answer(head[0].split(' ').nth(1).unwrap(), client));
        }
    });
    address
}

/// A radio that plays for 30 s in real time. Each connection starts 4 s in the past. The first one breaks off, and the next two stall.
struct Radio {
    header: Vec<u8>,
    pieces: Vec<Vec<u8>>,
    began: OnceLock<Instant>,
    connections: AtomicUsize,
}

impl Radio {
    fn of(bytes: &[u8]) -> Radio {
        let pages: Vec<_> = (0..bytes.len())
            .filter(|at| bytes[*at..].starts_with(b"OggS\0"))
            .collect();
        let titled = |(n, sound): (usize, &[u8])| {
            let title = format!(
                "StreamTitle='Zoë - {}';",
                if n * METAINT < bytes.len() / 6 {
                    "First"
                } else {
                    "It's next"
                }
            );
            let mut piece = [sound, &[3], title.as_bytes()].concat();
            piece.resize(METAINT + 49, 0);
            piece
        };
        let (header, pieces) = match pages.get(2) {
            Some(first) => (
                [b"HTTP/1.0 200 OK\r\nicy-name: FM\r\n\r\n", &bytes[..*first]].concat(),
                pages[2..]
                    .windows(2)
                    .map(|two| bytes[two[0]..two[1]].to_vec())
                    .collect(),
            ),
            None => (
                format!("ICY 200 OK\r\nicy-metaint: {METAINT}\r\n\r\n").into(),
                bytes.chunks(METAINT).enumerate().map(titled).collect(),
            ),
        };
        Radio {
            header,
            pieces,
            began: OnceLock::new(),
            connections: AtomicUsize::new(0),
        }
    }

    fn play(&self, mut client: TcpStream) -> io::Result<()> {
        let began = self.began.get_or_init(Instant::now);
        let number = self.connections.fetch_add(1, Ordering::Relaxed);
        let each = 30.0 / self.pieces.len() as f64;
        let connected = began.elapsed().as_secs_f64();
        client.write_all(&self.header)?;
        for (n, piece) in self
            .pieces
            .iter()
            .enumerate()
            .skip((connected / each) as usize)
        {
            let due = (n as f64 * each - 4.0).max(0.0);
            thread::sleep(Duration::from_secs_f64(due).saturating_sub(began.elapsed()));
            match number {
                0 if due > 1.5 => return client.write_all(&piece[..piece.len() / 2]),
                1 if due > 3.5 => return client.read(&mut [0]).map(drop),
                2 if due > 8.0 => return client.read(&mut [0]).map(drop),
                _ => client.write_all(piece)?,
            }
        }
        Ok(())
    }
}

fn plays_through_a_break_and_two_stalls(format: &str, titles: &[&str]) {
    let studio = Studio::new();
    rising(&studio.path("music.wav"), 30);
    let radio = Radio::of(&ffmpeg(&studio, &format!("-i music.wav {format} -")));
    let server = serve(move |path, mut client| match path {
        "/listen" => write!(
            client,
            "HTTP/1.0 302 Found\r\nLocation: /lists/a.pls\r\nContent-Length: 0\r\n\r\n"
        ),
        "/lists/a.pls" => write!(
            client,
            "HTTP/1.0 200 OK\r\n\r\n[playlist]\r\nFile1=b.m3u\r\n"
        ),
        "/lists/b.m3u" => write!(
            client,
            "HTTP/1.0 200 OK\r\n\r\nfile:///music.wav\n/gone\n/radio\n"
        ),
        "/radio" => radio.play(client),
        _ => write!(client, "HTTP/1.0 404 Not Found\r\n\r\n"),
    });
    let room = Room::without_standby(&studio);
    let line = format!("send {server}/listen --buffer 1s --events -");
    let sender = studio.start_with(&[DIRECT], &line);
    sender.wait_event("track");
    room.hear(14.0);
    assert_unbroken(&room.heard(), 13.6);
    let reported: Vec<_> = sender
        .events_named("track")
        .iter()
        .filter(|track| track["artist"] == "Zoë")
        .map(|track| track["title"].clone())
        .collect();
    assert_eq!(reported, titles);
}

#[test]
fn mp3_has_no_gap() {
    plays_through_a_break_and_two_stalls(
        "-write_xing 0 -id3v2_version 0 -f mp3",
        &["First", "It's next"],
    );
}

#[test]
fn aac_has_no_gap() {
    plays_through_a_break_and_two_stalls("-aac_coder fast -f adts", &["First", "It's next"]);
}

const OGG: &str = "-metadata title=First -metadata artist=Zoë -page_duration 200000";

#[test]
fn vorbis_has_no_gap() {
    plays_through_a_break_and_two_stalls(&format!("{OGG} -c:a libvorbis -f ogg"), &["First"]);
}

#[test]
fn opus_has_no_gap() {
    plays_through_a_break_and_two_stalls(&format!("{OGG} -f opus"), &["First"]);
}

#[test]
fn interrupted_download_plays_in_full_with_the_title_of_each_chained_stream() {
    let studio = Studio::new();
    rising(&studio.path("music.wav"), 3);
    let file = ["One", "Two"]
        .map(|title| {
            ffmpeg(
                &studio,
                &format!("-i music.wav -metadata title={title} -f opus -"),
            )
        })
        .concat();
    let requests = AtomicUsize::new(0);
    let server = serve(move |_, mut client| {
        write!(
            client,
            "HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n",
            file.len()
        )?;
        client.write_all(
            &file[..file.len()
                / if requests.fetch_add(1, Ordering::Relaxed) == 0 {
                    3
                } else {
                    1
                }],
        )
    });
    let events = studio
        .start_with(&[DIRECT], &format!("send {server}/a --events -"))
        .finish()
        .exits(0)
        .events();
    assert_eq!(
        named(&events, "track")
            .iter()
            .map(|track| &track["title"])
            .collect::<Vec<_>>(),
        ["One", "Two"]
    );
    let last = named(&events, "stats").pop().unwrap();
    assert!(
        (300..304).contains(&(last["sent"].as_u64().unwrap() + last["skipped"].as_u64().unwrap())),
        "{last}"
    );
}

#[test]
fn https_plays_only_from_a_server_that_is_trusted() {
    let studio = Studio::new();
    rising(&studio.path("music.wav"), 1);
    let sound = ffmpeg(&studio, "-i music.wav -f mp3 -");
    std::fs::write(
        studio.path("song"),
        [
            format!("HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n", sound.len()).into(),
            sound,
        ]
        .concat(),
    )
    .unwrap();
    let openssl = |line: &str| {
        let mut command = Command::new("openssl");
        command
            .args(line.split(' '))
            .current_dir(&studio.dir)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    };
    run(&mut openssl(
        "req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=radio -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE",
    ));
    let address = format!("127.0.0.1:{}", studio.port);
    let _server = Process::spawn(openssl(&format!(
        "s_server -HTTP -key key -cert cert -accept {address}"
    )));
    wait_until("the server listens", || {
        TcpStream::connect(&address).is_ok()
    });
    let line = format!("send https://{address}/song --events -");
    studio
        .start_with(&[DIRECT], &line)
        .finish()
        .exits(1)
        .says(&["certificate"]);
    let events = studio
        .start_with(&[DIRECT, ("SSL_CERT_FILE", "cert")], &line)
        .finish()
        .exits(0)
        .events();
    assert_eq!(named(&events, "track").len(), 1);
}

#[test]
fn url_in_an_upload_is_never_fetched() {
    let studio = Studio::new();
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let room = Room::new(&studio);
    let address = format!("http://{}/a.mp3", server.local_addr().unwrap());
    for route in [
        "songs?name=a.m3u".to_owned(),
        format!("songs?name={address}"),
        "announce".to_owned(),
    ] {
        let answer = client()
            .post(format!("{}/api/v1/{route}", room.0.page()))
            .header("X-Lanradio", "1")
            .send(format!("#EXTM3U\n{address}\n"))
            .unwrap();
        assert_eq!(answer.status(), 422, "{route}");
    }
    server.set_nonblocking(true).unwrap();
    assert!(server.accept().is_err());
}

#[test]
fn the_fallback_plays_before_a_radio_is_reached_and_after_its_sender_has_died() {
    let studio = Studio::new();
    studio.tone("spare.wav", 20_000, 400.0);
    studio.tone("music.wav", 30_000, 1_500.0);
    let radio = Arc::new(OnceLock::<Radio>::new());
    let on_air = Arc::clone(&radio);
    let requests = AtomicUsize::new(0);
    let server = serve(move |_, mut client| match on_air.get() {
        Some(radio) => radio.play(client),
        None if requests.fetch_add(1, Ordering::Relaxed) == 0 => write!(
            client,
            "HTTP/1.0 404 Not Found\r\nServer: Icecast 2.4.4\r\n\r\n"
        ),
        None => write!(client, "HTTP/1.0 503 Not Yet\r\n\r\n"),
    });
    let room = Room::new(&studio);
    let sender = studio.start_with(
        &[DIRECT],
        &format!("send {server}/radio --fallback spare.wav --buffer 1s"),
    );
    room.await_tone(400.0, true);
    radio.get_or_init(|| Radio::of(&ffmpeg(&studio, "-i music.wav -f mp3 -")));
    room.await_tone(1_500.0, true);
    drop(sender);
    room.await_tone(400.0, true);
}
