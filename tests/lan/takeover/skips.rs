//! A leader that is killed right after a skip. The simulator's `skips.rs` has the exact rules.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use testkit::{Lan, music, wav};

/// The length of the song that is skipped to.
const NEW_FRAMES: usize = 150;
/// The frames that an heir may cover with the old plan.
const HORIZON: usize = 25;
const PORT: u16 = 7_777;
/// The leader is killed this many frames after the skip.
const FRAMES_TO_KILL: usize = HORIZON / 2;

#[test]
fn next_song_plays_whole_though_the_leader_dies_within_the_old_horizon() {
    let lan = Lan::new(3);
    // The old song is on the left channel, and the new one on the right.
    music::tones(48_000, &[400.0, 0.0], 20.0).save(&lan.dir.join("old.wav"), &[]);
    music::tones(48_000, &[0.0, 1_000.0], NEW_FRAMES as f64 / 50.0)
        .save(&lan.dir.join("new.wav"), &[]);
    let rooms = [(1, "heir", None), (2, "room", Some("--no-standby"))].map(|(host, name, flag)| {
        let output = format!("file:{}", lan.wav(name).display());
        let listen = Vec::from_iter(
            ["listen", "--once", "--output", &output]
                .into_iter()
                .chain(flag),
        );
        let room = lan.start(host, name, &listen);
        room.wait_joined();
        (name, room)
    });
    // Without a passphrase, the password is empty.
    let password = String::from_utf8(lan.run(0, "key api").stdout).unwrap();
    let http = format!("--http=0.0.0.0:{PORT}");
    let sender = lan.start(
        0,
        "sender",
        &[
            "send",
            "--buffer=1s",
            &http,
            &lan.path("old.wav"),
            &lan.path("new.wav"),
        ],
    );
    sender.wait_events("safe", 2);
    rooms[1].1.wait_event("tuned_in");

    let mut api = lan.hosts[0].enter(|| TcpStream::connect(("127.0.0.1", PORT)).unwrap());
    write!(
        api,
        "POST /api/v1/next HTTP/1.1\r\nHost: 127.0.0.1:{PORT}\r\nAuthorization: Bearer {}\r\nContent-Length: 0\r\n\r\n", password.trim()
    )
    .unwrap();
    std::thread::sleep(Duration::from_millis(2 + 20 * FRAMES_TO_KILL as u64));
    sender.kill();
    // The leader answers once its heir holds the new plan.
    let mut status = [0; 12];
    let has_plan = api.read_exact(&mut status).is_ok();
    assert!(!has_plan || status.ends_with(b"200"), "{status:?}");
    println!("killed after {FRAMES_TO_KILL} frames; the skip was acknowledged: {has_plan}");

    for (name, room) in rooms {
        room.wait_for_code(0);
        let heard = wav::read_blocks(&lan.wav(name));
        let sounds = |block: &wav::Block, side: usize| {
            block
                .iter()
                .skip(side)
                .step_by(2)
                .any(|sample| *sample > 1_000)
        };
        let new = heard.iter().filter(|block| sounds(block, 1)).count();
        assert!(new >= NEW_FRAMES - HORIZON, "{name}: {new} frames");
        if has_plan {
            let first = heard.iter().position(|block| sounds(block, 1)).unwrap();
            let song = &heard[first + 1..first + NEW_FRAMES - 1];
            assert!(
                first < 900 && new <= NEW_FRAMES + 2,
                "{name}: {new} frames from {first}"
            );
            assert!(
                song.iter()
                    .all(|block| sounds(block, 1) && !sounds(block, 0)),
                "{name}"
            );
            assert_eq!(room.last_stat("concealed"), 0, "{name}");
        }
    }
}
