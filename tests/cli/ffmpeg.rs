//! ffmpeg as a child process: what it plays, what it cannot reach, and how it ends.

use std::fs;
use std::io::{BufRead, BufReader, ErrorKind, Write};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::thread;

use lanradio::sources::ffmpeg::{Trust, open_file, open_hls};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use testkit::sound::strength;
use testkit::{Process, Studio, named, run, wait_until};

use crate::scene::{api, request};

/// An AMR voice memo: the header, and 20 ms frames at 12.2 kbit/s. ffmpeg is often built without an encoder for it.
fn memo(frames: usize) -> Vec<u8> {
    let frame: Vec<u8> = [0x3C].into_iter().chain(100..131).collect();
    [b"#!AMR\n".to_vec(), frame.repeat(frames)].concat()
}

fn ffmpeg(studio: &Studio, arguments: &str) {
    run(studio
        .program("ffmpeg")
        .args(["-v", "error"])
        .args(arguments.split(' ')));
}

/// The ids of the child processes of `parent`, including any that were not reaped.
fn children(parent: &Process) -> Vec<i32> {
    let ids = fs::read_dir("/proc").unwrap().flatten();
    let ids = ids.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    ids.filter(|id| stat(*id).get(1) == Some(&parent.pid().to_string()))
        .collect()
}

/// The state, parent, group, session and so on of a process. Empty if it is gone.
fn stat(id: i32) -> Vec<String> {
    let line = fs::read_to_string(format!("/proc/{id}/stat")).unwrap_or_default();
    let fields = line.rsplit_once(") ").map_or("", |(_, fields)| fields);
    fields.split_whitespace().map(str::to_owned).collect()
}

/// A child of `parent`. A file may have two at once: one reads its tags for the library.
#[track_caller]
fn child(parent: &Process) -> i32 {
    let mut found = None;
    wait_until("a child", || {
        found = children(parent).pop();
        found.is_some()
    });
    found.unwrap()
}

#[test]
#[ignore = "slow"]
fn files_with_odd_names_and_standard_input_play_through_ffmpeg() {
    let studio = Studio::new();
    studio.tagged("a.wma", 400, "From a file", "Singer");
    studio.tagged("b.wv", 400, "With a colon", "Singer");
    studio.tagged("c.wma", 400, "From a pipe", "Singer");
    fs::rename(studio.path("a.wma"), studio.path("-i.wma")).unwrap();
    fs::rename(studio.path("b.wv"), studio.path("concat:b|c.wv")).unwrap();
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let mut command = studio.command("send --buffer 2s -- -i.wma concat:b|c.wv -".split(' '));
    command.stdin(Stdio::piped());
    let mut sender = Process::spawn(command);
    sender.feed(fs::read(studio.path("c.wma")).unwrap());
    sender.finish().exits(0);
    let events = listener.finish().exits(0).events();
    let tracks = named(&events, "track");
    let titles: Vec<_> = tracks.iter().map(|track| &track["title"]).collect();
    assert_eq!(titles, ["From a file", "With a colon", "From a pipe"]);
    let sound = studio.recording("out.wav");
    for start_ms in [100, 550, 950] {
        let part = &sound[start_ms * 96..][..100 * 96];
        assert!(strength(part, 440.0) > 10_000.0, "at {start_ms} ms");
    }
}

#[test]
fn refusal_names_the_format_and_a_remedy_that_can_work() {
    let studio = Studio::new();
    fs::write(studio.path("memo.amr"), memo(50)).unwrap();
    ffmpeg(&studio, "-i memo.amr -c copy memo.3gp");
    let no_programs = [("PATH", studio.dir.to_str().unwrap())];
    for file in ["memo.amr", "memo.3gp"] {
        let sender = studio.start_with(&no_programs, &format!("send {file}"));
        let words = [file, "(AMR)", "apt install ffmpeg"];
        sender.finish().exits(1).says(&words);
    }
    fs::write(studio.path("bad.wv"), b"wvpk, or so it says").unwrap();
    fs::write(studio.path("picture.mp3"), b"\xFF\xD8\xFF\xE0").unwrap();
    studio
        .run("send bad.wv picture.mp3")
        .exits(1)
        .says(&["WavPack", "ffmpeg reports", "JPEG"])
        .says_not(&["convert", "install", "/dev/stdin"]);
}

#[test]
#[ignore = "slow"]
fn killed_ffmpeg_is_reported() {
    let studio = Studio::new();
    let (sender, mut pipe) = studio.start_piped("send - --events -");
    pipe.write_all(&memo(100)).unwrap();
    sender.wait_event("track");
    kill(Pid::from_raw(child(&sender)), Signal::SIGKILL).unwrap();
    sender.finish().says(&["warning", "ffmpeg", "SIGKILL"]);
}

#[test]
fn ffmpeg_is_confined_and_dies_with_lanradio() {
    let studio = Studio::new();
    // This fake ffmpeg writes nothing, so a broken pipe cannot end it.
    fs::write(studio.path("ffmpeg"), "#!/bin/sh\nexec /bin/sleep 100\n").unwrap();
    fs::set_permissions(studio.path("ffmpeg"), PermissionsExt::from_mode(0o755)).unwrap();
    fs::write(studio.path("memo.amr"), memo(50)).unwrap();
    let sender = studio.start_with(&[("PATH", studio.dir.to_str().unwrap())], "send memo.amr");
    let id = child(&sender);
    let read = |name: &str| fs::read_to_string(format!("/proc/{id}/{name}")).unwrap();
    wait_until("its start", || read("comm") == "sleep\n");
    assert_eq!(stat(id)[3], id.to_string(), "it leads its own session");
    assert!(read("limits").contains(&(512 << 20).to_string()));
    assert!(!read("environ").contains("LANRADIO_"));
    let stdin = fs::read_link(format!("/proc/{id}/fd/0")).unwrap();
    assert!(stdin.ends_with("memo.amr"));
    sender.signal(Signal::SIGKILL);
    wait_until("its end", || stat(id).first().is_none_or(|s| s == "Z"));
}

#[test]
#[ignore = "slow"]
fn upload_plays_through_ffmpeg_but_cannot_name_other_files_or_addresses() {
    let studio = Studio::new();
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    server.set_nonblocking(true).unwrap();
    let remote = format!("http://{}/a.ts", server.local_addr().unwrap());
    ffmpeg(&studio, "-f lavfi -i sine=d=1 private.ts");
    let local = studio.path("private.ts").display().to_string();
    let at = api(&studio);
    let listener = studio.start(&format!("listen --output null --events - --http {at}"));
    listener.wait_event("stats");

    for target in [&remote, &local] {
        let hls =
            format!("#EXTM3U\n#EXT-X-TARGETDURATION:1\n#EXTINF:1,\n{target}\n#EXT-X-ENDLIST\n");
        let dash = format!(
            "<MPD profiles=\"urn:mpeg:dash:profile:isoff-on-demand:2011\"><Period><AdaptationSet mimeType=\"audio/mp4\">\
             <Representation id=\"a\"><BaseURL>{target}</BaseURL></Representation></AdaptationSet></Period></MPD>"
        );
        let concat = format!("ffconcat version 1.0\nfile '{target}'\n");
        // An ID3 tag hides a list from our own check for text, but not from ffmpeg.
        let tagged = |list: &str| format!("ID3\x04\0\0\0\0\0\x04\0\0\0\0{list}");
        let forbidden = "only formats that contain their own audio";
        for (list, expected) in [
            // Some builds do not even recognise these two.
            (tagged(&hls), "ffmpeg"),
            (tagged(&dash), "ffmpeg"),
            (tagged(&concat), forbidden),
            (hls, "is not audio (a playlist)"),
            (concat, "is not audio (text)"),
        ] {
            let (status, body) = request(at, "/api/v1/songs?name=a.m3u8", Some(list.as_bytes()));
            let body = String::from_utf8(body).unwrap();
            assert!(status == 422 && body.contains(expected), "{list}: {body}");
        }
    }
    assert_eq!(server.accept().unwrap_err().kind(), ErrorKind::WouldBlock);

    let (status, body) = request(at, "/api/v1/songs?name=memo.amr", Some(&memo(500)));
    assert_eq!(status, 200, "{}", String::from_utf8_lossy(&body));
    listener.wait_event_that("track", |track| track["title"] == "memo");
    let (status, body) = request(at, "/api/v1/announce", Some(&memo(10)));
    assert_eq!(status, 200, "{}", String::from_utf8_lossy(&body));
    wait_until("every ffmpeg is reaped", || children(&listener).is_empty());
}

/// QuickTime's reference movies keep their samples in another file.
#[test]
fn movie_does_not_play_the_file_that_it_refers_to() {
    let studio = Studio::new();
    ffmpeg(&studio, "-f lavfi -i sine=d=1 -c:a ac3 private.mov");
    let (private, movie) = (studio.path("private.mov"), studio.path("movie.mov"));
    let mut bytes = fs::read(&private).unwrap();
    let find = |bytes: &[u8], name: &[u8]| bytes.windows(4).rposition(|word| word == name).unwrap();
    // An alias record: fixed fields with the file's name and its distance, the absolute path, and an end mark.
    let path = format!("{:\0<100}", private.display());
    let mut alias = vec![0; 150];
    alias[50..62].copy_from_slice(b"\x0bprivate.mov");
    alias[130..134].copy_from_slice(&[0, 1, 0, 1]);
    alias.extend([b"\0\x02\0\x64", path.as_bytes(), b"\xff\xff\0\0"].concat());
    let entry = find(&bytes, b"url ");
    bytes[entry..entry + 8].copy_from_slice(b"alis\0\0\0\0");
    for name in [
        b"alis", b"dref", b"dinf", b"minf", b"mdia", b"trak", b"moov",
    ] {
        let at = find(&bytes, name);
        let size = u32::from_be_bytes(bytes[at - 4..at].try_into().unwrap()) + alias.len() as u32;
        bytes[at - 4..at].copy_from_slice(&size.to_be_bytes());
    }
    bytes.splice(entry + 8..entry + 8, alias);
    let samples = find(&bytes, b"mdat") + 4..find(&bytes, b"moov") - 4;
    bytes[samples].fill(0);
    fs::write(&movie, bytes).unwrap();
    // With references enabled, this movie does play the other file.
    ffmpeg(&studio, "-enable_drefs 1 -i movie.mov followed.wav");
    assert!(fs::metadata(studio.path("followed.wav")).unwrap().len() > 80_000);
    let has_sound = open_file(&movie, Trust::Uploaded).map(|mut source| source.has_sound());
    assert!(!matches!(has_sound, Ok(Ok(true))));
}

/// Serves the studio's folder, and under `/members/` only with a cookie. Returns the server's address, and the heads of the requests so far.
fn serve(studio: &Studio) -> (String, Arc<Mutex<String>>) {
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = server.local_addr().unwrap();
    let folder = studio.dir.clone();
    let requests = Arc::<Mutex<String>>::default();
    let log = Arc::clone(&requests);
    thread::spawn(move || {
        for mut client in server.incoming().flatten() {
            let lines = BufReader::new(&client).lines().map_while(Result::ok);
            let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
            let head = head.join("\n");
            log.lock().unwrap().push_str(&head);
            let path = head.split([' ', '?']).nth(1).unwrap_or_default();
            let (status, body) = match fs::read(folder.join(path.rsplit('/').next().unwrap())) {
                Ok(_) if path.starts_with("/members/") && !head.contains("pass=1") => {
                    ("403 Forbidden", Vec::new())
                }
                Ok(body) => ("200 OK", body),
                Err(_) => ("404 Not Found", Vec::new()),
            };
            let length = body.len();
            let head = format!(
                "HTTP/1.1 {status}\r\nSet-Cookie: pass=1; path=/\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n"
            );
            _ = client.write_all(&[head.into_bytes(), body].concat());
        }
    });
    (address.to_string(), requests)
}

#[test]
#[ignore = "slow"]
fn hls_plays_from_its_server_only_and_errors_show_no_password() {
    let studio = Studio::new();
    ffmpeg(&studio, "-f lavfi -i sine=d=1 -f mpegts segment");
    ffmpeg(&studio, "-f lavfi -i sine=d=1 private.ts");
    let (server, requests) = serve(&studio);
    let seconds = |playlist: &str, proxy: Option<&str>| {
        fs::write(studio.path("list"), playlist).unwrap();
        let address = format!("http://user:secret@{server}/list?token=secret");
        let mut source = open_hls(&address, proxy).map_err(|error| error.to_string())?;
        let mut samples = Vec::new();
        while source.read(&mut samples).unwrap() > 0 {}
        Ok::<_, String>(samples.len() / 96_000)
    };
    let media = |segment: &str| {
        format!("#EXTM3U\n#EXT-X-TARGETDURATION:1\n#EXTINF:1,\n{segment}\n#EXT-X-ENDLIST\n")
    };
    let master = |variant: &str| format!("#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=9\n{variant}\n");
    fs::write(studio.path("variant.m3u8"), media("segment")).unwrap();
    assert_eq!(seconds(&master("variant.m3u8"), None), Ok(1));
    let proxy = format!("http://{server}");
    assert_eq!(seconds(&media("segment"), Some(&proxy)), Ok(1));
    // This process may have `no_proxy` set for loopback.
    let is_direct = std::env::var_os("no_proxy").is_some();
    assert!(
        is_direct
            || requests
                .lock()
                .unwrap()
                .contains(&format!("GET {proxy}/segment"))
    );

    fs::write(studio.path("list"), media("/members/segment")).unwrap();
    let with_cookie = open_hls(&format!("http://{server}/list?token=secret"), None);
    assert!(with_cookie.unwrap().has_sound().unwrap());

    let folder = studio.dir.display();
    for playlist in [
        media(&format!("file://{folder}/private.ts")),
        media(&format!("crypto+file://{folder}/private.ts")),
        master(&format!("file://{folder}/variant.m3u8")),
        media("missing.ts"),
    ] {
        let error = seconds(&playlist, None).unwrap_err();
        assert!(
            error.contains("HLS") && !error.contains("secret"),
            "{error}"
        );
    }
}
