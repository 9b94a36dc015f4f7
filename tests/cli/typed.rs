//! Arguments as people type them: short flags, units, folders, playlists and mistakes.

use std::fs;
use std::io::Write;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;

use serde_json::Value;
use testkit::sound::strength;
use testkit::{Process, Studio, named, require};

/// The titles in a sender's `track` events, in order.
fn titles(events: &[Value]) -> Vec<String> {
    let tracks = named(events, "track").into_iter();
    tracks
        .map(|track| track["title"].as_str().unwrap().to_owned())
        .collect()
}

#[test]
fn short_flags_and_numbers_are_read_as_people_write_them() {
    let studio = Studio::new();
    let group = studio.group();
    for line in [
        "listen -o null --timeout 0.05 --buffer 500 --volume 50%",
        "listen -o null --timeout 50 ms --buffer 500 ms --volume 50 %",
        "listen -o null --timeout 50ms -b 0.5 --volume 0.5 --cache 512",
        "listen -o null --timeout 50ms -b auto -n kitchen -i lo -v",
        "listen -o null --timeout 50ms --delay 10 -q",
        &format!("-i lo -g {group} listen --timeout 50ms -o null"),
    ] {
        studio.run(line).exits(3);
    }
}

#[test]
#[ignore = "slow"]
fn folder_plays_in_natural_order_at_the_intended_buffer_and_volume() {
    let studio = Studio::new();
    fs::create_dir(studio.path("Album")).unwrap();
    studio.tone("Album/track 10.wav", 1_000, 880.0);
    studio.tone("Album/track 2.wav", 1_000, 440.0);
    for other in ["cover.jpg", "notes.txt", "list.m3u", ".hidden.wav"] {
        fs::write(studio.path("Album").join(other), "track 2.wav\n").unwrap();
    }
    let listener = studio.listener("listen -o heard.wav --once --volume 50% --events -");
    let sender = studio.run("send Album/ --buffer 1500 --events -").exits(0);
    assert_eq!(titles(&sender.events()), ["track 2", "track 10"]);
    let sender = sender.says_not(&["cover", "notes", "list.m3u", "hidden", "warning"]);
    let stats = named(&sender.events(), "stats").pop().unwrap();
    assert_eq!(stats["buffer_ms"], 1_500);
    listener.finish().exits(0);
    let heard = studio.recording("heard.wav");
    let second = 2 * 48_000;
    let loud = strength(&heard[second / 4..second * 3 / 4], 440.0);
    assert!((7_500.0..8_500.0).contains(&loud), "half of 16,000: {loud}");
}

#[test]
#[ignore = "slow"]
fn picture_beside_music_is_left_out_without_advice() {
    let studio = Studio::new();
    studio.tone("x.wav", 200, 440.0);
    fs::write(studio.path("cover.jpg"), [0xFF, 0xD8, 0xFF, 0xE0]).unwrap();
    let sender = studio.run("send cover.jpg x.wav --events -").exits(0);
    assert_eq!(titles(&sender.events()), ["x"]);
    let said = "skipping files that are not music: cover.jpg";
    sender
        .says(&[said])
        .says_not(&["ffmpeg", "skipped", "warning"]);
}

#[test]
#[ignore = "slow"]
fn playlist_plays_what_it_names() {
    let studio = Studio::new();
    fs::create_dir(studio.path("songs")).unwrap();
    studio.tone("songs/b.wav", 200, 440.0);
    studio.tone("songs/a.wav", 200, 440.0);
    fs::write(
        studio.path("party.m3u"),
        "#EXTM3U\r\nsongs\\b.wav\r\nsongs/a.wav\r\n",
    )
    .unwrap();
    let sender = studio.run("send party.m3u --events -").exits(0);
    assert_eq!(titles(&sender.events()), ["b", "a"]);
}

#[test]
fn nothing_to_play_is_an_error_with_the_remedy() {
    let studio = Studio::new();
    fs::create_dir(studio.path("empty")).unwrap();
    fs::write(studio.path("cover.jpg"), "").unwrap();
    for word in ["empty", "cover.jpg"] {
        let line = format!("send {word}");
        let said = ["no music in", word, "name "];
        studio
            .run(&line)
            .exits(1)
            .says(&said)
            .says_not(&["running on"]);
    }
    studio
        .run(r"send D:\Music\song.mp3")
        .exits(1)
        .says(&["/mnt/d/Music/song.mp3"]);
}

/// Serves `file` to every client on the loopback interface, and returns its URL.
fn serve(file: PathBuf) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let bytes = fs::read(&file).unwrap();
            // The client may hang up early.
            let _ = stream.write_all(&bytes);
        }
    });
    format!("tcp://{address}/it's a song.wav")
}

#[test]
#[ignore = "slow"]
fn address_of_another_scheme_is_answered_with_a_command_that_plays_it() {
    let studio = Studio::new();
    studio.tone("song.wav", 1_000, 440.0);
    let address = serve(studio.path("song.wav"));
    let refused = Process::spawn(studio.command(["send", &address]))
        .finish()
        .exits(1);
    let at = refused.stderr.find("ffmpeg -").unwrap();
    let command = refused.stderr[at..].trim_end();
    assert!(command.ends_with("| lanradio send -"), "{command}");
    require("ffmpeg");
    let listener = studio.listener("listen -o heard.wav --once");
    let program = Path::new(testkit::binary()).parent().unwrap();
    let path = format!("{}:{}", program.display(), std::env::var("PATH").unwrap());
    let mut shell = studio.program("sh");
    shell.arg("-c").arg(command).env("PATH", path);
    Process::spawn(shell).finish().exits(0);
    listener.finish().exits(0);
    let heard = studio.recording("heard.wav");
    assert!(strength(&heard, 440.0) > 12_000.0);
}

#[test]
fn unknown_commands_get_a_list_of_valid_ones() {
    let studio = Studio::new();
    studio.tone("song.wav", 100, 440.0);
    for word in ["begin", "loud", "start"] {
        let said = ["lanradio send", "lanradio listen", "lanradio stop", word];
        studio.run(word).exits(2).says(&said);
    }
    for (line, said) in [
        ("song.wav", "lanradio send song.wav"),
        (".", "lanradio send ."),
        ("--listen", "lanradio listen"),
        ("--send song.wav", "lanradio send"),
    ] {
        studio.run(line).exits(2).says(&[said]);
    }
    let help = studio.run("help").exits(0);
    assert!(String::from_utf8(help.stdout).unwrap().contains("listen"));
}

/// The manifests below `folder` that `cargo install --git` would find. Hidden folders and `target` are skipped.
fn manifests(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        if path.is_dir() && !name.starts_with('.') && name != "target" {
            found.extend(manifests(&path));
        } else if name == "Cargo.toml" {
            found.push(path);
        }
    }
    found
}

#[test]
fn cargo_installs_from_the_repository_without_being_told_which_package() {
    let mut with_programs = Vec::new();
    for manifest in manifests(Path::new(env!("CARGO_MANIFEST_DIR"))) {
        let mut cargo = Command::new(env!("CARGO"));
        cargo.args([
            "metadata",
            "--no-deps",
            "--offline",
            "--format-version",
            "1",
        ]);
        let metadata = cargo
            .arg("--manifest-path")
            .arg(&manifest)
            .output()
            .unwrap();
        assert!(
            metadata.status.success(),
            "{}",
            String::from_utf8_lossy(&metadata.stderr)
        );
        let metadata: Value = serde_json::from_slice(&metadata.stdout).unwrap();
        for package in metadata["packages"].as_array().unwrap() {
            let mut targets = package["targets"].as_array().unwrap().iter();
            if targets.any(|target| target["kind"][0] == "bin") {
                with_programs.push(package["name"].clone());
            }
        }
    }
    // Each member's manifest lists the whole workspace.
    with_programs.dedup();
    assert_eq!(with_programs, ["lanradio"]);
}
