//! Failures exit with 1 (or 3) and a message that names the object and a remedy.

use std::fs;
use std::net::UdpSocket;
use std::time::Duration;

use nix::sys::signal::Signal;
use testkit::sound::{blocks, strength, wav};
use testkit::{Studio, named};

#[test]
fn sources_without_sound_are_named_and_exit_1() {
    let studio = Studio::new();
    fs::create_dir(studio.path("folder")).unwrap();
    fs::write(studio.path("empty.mp3"), b"").unwrap();
    fs::write(studio.path("notes.txt"), "this is not music\n".repeat(100)).unwrap();
    fs::write(studio.path("rate0.wav"), wav(0, &[0; 9600], &[])).unwrap();
    fs::write(studio.path("absurd.wav"), wav(u32::MAX, &[0; 9600], &[])).unwrap();
    fs::write(studio.path("nothing.wav"), wav(48_000, &[], &[])).unwrap();
    for (file, why) in [
        ("missing.wav", "no such file"),
        ("folder", "folder"),
        ("empty.mp3", "empty"),
        ("notes.txt", ""),
        ("rate0.wav", ""),
        ("absurd.wav", ""),
        ("nothing.wav", ""),
    ] {
        let finished = studio.run(&format!("send {file}")).exits(1).says(&[file]);
        // For the source named "folder", the message may say either "folder" or "directory".
        let stderr = finished.stderr.to_lowercase();
        assert!(
            stderr.contains(why) || (file == "folder" && stderr.contains("directory")),
            "{file}: {stderr}"
        );
        assert!(finished.stdout.is_empty());
    }
}

#[test]
#[ignore = "slow"]
#[cfg(debug_assertions)] // for the test hook
fn encoder_failure_exits_1_and_frames_encoded_before_it_are_played() {
    for frames in [0, 75] {
        let studio = Studio::new();
        studio.tone("a.wav", 4_000, 440.0);
        let listener = studio.listener("listen --output file:out.wav --once");
        let asked = [("LANRADIO_DEBUG_PANIC_AFTER", &*frames.to_string())];
        let sender = studio.start_with(&asked, "send a.wav");
        // `exits` would reject the panic message, which is expected here.
        let finished = sender.finish().says(&["the encoder failed"]);
        assert_eq!(finished.code(), Some(1));
        if frames > 0 {
            listener.finish().exits(0);
            assert_eq!(blocks(&studio.recording("out.wav")), frames);
        }
    }
}

#[test]
fn missing_interface_is_reported_with_alternatives_and_only_send_and_listen_wait_for_it() {
    let studio = Studio::new();
    studio.tone("a.wav", 100, 440.0);
    for line in [
        "sdp --interface nosuch0",
        "status --interface nosuch0",
        "stop --interface 192.0.2.77",
        "listen --output null --interface nosuch0",
        "listen --output null --interface 192.0.2.77",
        "send a.wav --interface nosuch0",
    ] {
        let wanted = line.split(' ').next_back().unwrap();
        let command = studio.start(line);
        let code = if line.starts_with("listen") || line.starts_with("send") {
            command.wait_stderr("waiting for it");
            command.signal(Signal::SIGINT);
            0
        } else {
            1
        };
        command
            .finish()
            .exits(code)
            .says(&[wanted, "lo (127.0.0.1"]);
    }
    studio
        .run("listen --output null --interface nosuch0 --timeout 100ms")
        .exits(3)
        .says(&["nosuch0", "100ms"]);
}

#[test]
fn loopback_can_be_given_by_address() {
    let studio = Studio::new();
    studio
        .run("listen --output null --timeout 50ms --interface 127.0.0.1")
        .exits(3)
        .says(&["lo"]);
}

#[test]
fn output_that_cannot_be_written_exits_1() {
    let studio = Studio::new();
    fs::create_dir(studio.path("taken.wav")).unwrap();
    studio
        .run("listen --output file:taken.wav --timeout 5s")
        .exits(1)
        .says(&["taken.wav"]);
}

#[test]
fn ipv6_group_on_loopback_exits_1_and_says_that_lo_is_ipv4_only() {
    let studio = Studio::new();
    studio
        .run("listen --output null --timeout 5s --group [ff15::cc52:1]:5004")
        .exits(1)
        .says(&["lo", "IPv4"]);
}

#[test]
fn port_held_by_another_program_exits_1() {
    let studio = Studio::new();
    let _held = UdpSocket::bind(("0.0.0.0", studio.port)).unwrap();
    studio
        .run("listen --output null --timeout 5s")
        .exits(1)
        .says(&[&studio.port.to_string(), "in use"]);
}

#[test]
#[ignore = "slow"]
fn second_sender_names_the_leader_and_its_song_and_follows_without_a_gap() {
    let studio = Studio::new();
    studio.tone("long.wav", 5_000, 440.0);
    studio.tone("other.wav", 1_000, 880.0);
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let first = studio.start("send long.wav --buffer 1s --name kitchen --events -");
    first.wait_event("track");
    let second = studio.run("send other.wav --name hall").exits(0);
    second.says(&["kitchen", "long"]);
    first.finish().exits(0);
    let events = listener.finish().exits(0).events();
    let tracks = named(&events, "track");
    let firsts: Vec<_> = tracks
        .iter()
        .map(|track| track["first_frame"].as_u64())
        .collect();
    assert_eq!(firsts, [Some(0), Some(251)], "{tracks:?}");
    assert_eq!(named(&events, "off_air")[0]["reason"], "ended");
    let sound = studio.recording("out.wav");
    assert_eq!(blocks(&sound), 251 + 51);
    let (one, two) = sound.split_at(251 * 1_920);
    assert!(strength(one, 440.0) > 9_000.0 && strength(two, 880.0) > 9_000.0);
}

#[test]
fn nobody_heard_within_the_timeout_exits_3() {
    let studio = Studio::new();
    let finished = studio
        .run("listen --output null --timeout 300ms")
        .exits(3)
        .says(&[&studio.ip.to_string()]);
    assert!(
        finished.took >= Duration::from_millis(300),
        "{:?}",
        finished.took
    );
}

#[test]
#[ignore = "slow"]
fn twelve_hour_file_can_be_sent_and_accepts_a_seek() {
    let studio = Studio::new();
    // Build the header of an 8 kHz, mono, 8-bit file. The samples are all zero bytes.
    let mut header = wav(8_000, &[], &[]);
    let length = 12 * 3_600 * 8_000u32;
    for (at, value) in [(22, 1u32 | 8_000 << 16), (28, 8_000), (32, 1 | 8 << 16)] {
        header[at..at + 4].copy_from_slice(&value.to_le_bytes());
    }
    header[24..28].copy_from_slice(&8_000u32.to_le_bytes());
    header[4..8].copy_from_slice(&(length + 36).to_le_bytes());
    let end = header.len();
    header[end - 4..].copy_from_slice(&length.to_le_bytes());
    std::fs::write(studio.path("long.wav"), &header).unwrap();
    let file = std::fs::File::options()
        .write(true)
        .open(studio.path("long.wav"))
        .unwrap();
    file.set_len(end as u64 + u64::from(length)).unwrap();
    let listener = studio.listener("listen --output null --once --events -");
    let sender = studio.start("send --bitrate 510 --complexity 0 long.wav");
    sender.wait_stderr("1 listening");
    studio.run("seek 1:00").exits(0);
    studio.run("stop").exits(0);
    sender.finish().exits(0);
    listener.finish().exits(0);
}
