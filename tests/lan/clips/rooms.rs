//! Rooms that record to files, on networks with faults.

use nix::sys::signal::Signal;
use testkit::sound::strength;
use testkit::{Host, Lan, Process, music, reference, wait_until, wav};

use crate::repair::tuning::first_frame;
use crate::takeover::song::Song;

/// Higher than every note of the song.
const VOICE_HZ: f64 = 9_000.0;
/// Rooms that tune in together share the leader's repair budget for their first buffer.
const TUNING_BLOCKS: usize = 25;

/// Writes a tone, and returns its path.
fn voice(lan: &Lan, name: &str, hz: f64, seconds: f64) -> String {
    music::tones(48_000, &[hz; 2], seconds).save(&lan.dir.join(name), &[]);
    lan.path(name)
}

fn room(lan: &Lan, host: usize, name: &str, flags: &[&str]) -> Process {
    let room = lan.listen(host, name, &[&["--name", name], flags].concat());
    room.wait_event("stats");
    room
}

/// Asserts that a room has recorded a tone once and without a hole. Returns the block in which it begins.
#[track_caller]
fn assert_heard(lan: &Lan, name: &str, hz: f64, seconds: usize) -> usize {
    let blocks = wav::read_blocks(&lan.wav(name));
    let loud = (0..blocks.len()).filter(|n| strength(&blocks[*n], hz) > 6_000.0);
    let loud: Vec<usize> = loud.collect();
    let is_whole = loud.len().abs_diff(50 * seconds) <= 2;
    assert!(
        is_whole && loud[loud.len() - 1] - loud[0] < loud.len() + 2,
        "{name} has {hz} Hz in the blocks {loud:?}"
    );
    loud[0]
}

#[test]
fn other_rooms_play_bit_for_bit_without_multicast_while_the_leader_and_the_announcer_die() {
    let lan = Lan::new(5);
    let song = Song::of(20);
    lan.lock();
    lan.hosts.iter().for_each(Host::block_multicast);
    let path = song.save(&lan, "song");
    let sender = lan.start(0, "sender", &["send", &path, "--buffer", "2s"]);
    sender.wait_event("on_air");
    let rooms = [(1, "hall"), (2, "yard"), (3, "office")];
    let rooms = rooms.map(|(host, name)| room(&lan, host, name, &["--once"]));
    wait_until("complete copies", || rooms.iter().all(Process::has_copy));

    let path = voice(&lan, "voice.wav", VOICE_HZ, 5.0);
    let arguments = ["announce", &path, "--room", "hall", "--room", "yard"];
    let announcer = lan.start(4, "announcer", &arguments);
    for room in &rooms[..2] {
        assert_eq!(room.wait_event("clip")["state"], "playing");
    }
    sender.kill();
    announcer.kill();
    rooms.iter().for_each(|room| room.wait_for_code(0));

    let song = reference::decode_payloads(song.payloads.iter());
    let changed = |room: &Process, name| {
        let heard = wav::read_blocks(&lan.wav(name));
        let first = first_frame(room);
        assert_eq!(first + heard.len(), song.len(), "{name}");
        let wrong = reference::different(&heard, &song[first..]).into_iter();
        wrong.filter(|n| *n >= TUNING_BLOCKS).collect::<Vec<_>>()
    };
    assert_eq!(changed(&rooms[2], "office"), [0_usize; 0]);
    let starts = [(&rooms[0], "hall"), (&rooms[1], "yard")].map(|(room, name)| {
        assert_eq!(room.wait_nth_event("clip", 2)["state"], "played");
        let start = assert_heard(&lan, name, VOICE_HZ, 5);
        // The music is ducked from 200 ms before the voice until two seconds after it.
        let ducked = start - 12..start + 355;
        let changed = changed(room, name);
        assert!(changed.iter().all(|n| ducked.contains(n)), "{changed:?}");
        first_frame(room) + start
    });
    assert!(starts[0].abs_diff(starts[1]) <= 1, "{starts:?}");
}

#[test]
fn simultaneous_announcements_play_whole_and_in_one_order_despite_loss() {
    let lan = Lan::new(4);
    let rooms = [(0, "hall"), (1, "yard")].map(|(host, name)| room(&lan, host, name, &[]));
    for host in &lan.hosts {
        host.start_loss_of_all(50);
    }
    let tones = [(2, 1_000.0), (3, 3_000.0)];
    let paths = tones.map(|(host, hz)| (host, voice(&lan, &format!("{host}.wav"), hz, 2.0)));
    let announcers = paths.map(|(host, path)| {
        let arguments = ["announce", &path, "--room", "hall", "--room", "yard"];
        lan.start(host, &format!("A{host}"), &arguments)
    });
    announcers.iter().for_each(|one| one.wait_for_code(0));
    for room in &rooms {
        room.signal(Signal::SIGINT);
        room.wait_for_code(0);
    }

    let [hall, yard] = ["hall", "yard"].map(|name| {
        let [one, other] = tones.map(|(_, hz)| assert_heard(&lan, name, hz, 2));
        assert!(one.abs_diff(other) > 100, "{name}: {one} and {other}");
        one < other
    });
    assert_eq!(hall, yard);
}

#[test]
fn a_stranger_is_not_heard_and_a_guest_cannot_upload_or_cancel() {
    let lan = Lan::new(2);
    let path = voice(&lan, "voice.wav", VOICE_HZ, 1.0);
    let key = lan.path("hall.key");
    std::fs::write(&key, "six words that only one knows\n").unwrap();
    let flags = ["--key-file", &key, "--control", "guests"];
    let hall = room(&lan, 0, "hall", &flags);

    let stranger = lan.run(1, &format!("announce {path} --room hall"));
    stranger.exits(1).says(&["passphrase"]);
    let api = format!("http://{}:7777/api/v1/announce", lan.hosts[0].ip);
    let (upload, cancel) = (format!("{api}?room=hall"), format!("{api}/cancel"));
    for request in [["-T", &path, &upload], ["--json", "{}", &cancel]] {
        let status = ["-s", "--noproxy", "*", "-w", "%{http_code}"];
        let curl = lan.start_tool(1, "curl", "curl", &[&status[..], &request].concat());
        let answer = String::from_utf8(curl.finish().stdout).unwrap();
        assert!(answer.ends_with("403"), "{answer}");
    }
    assert!(hall.events_named("clip").is_empty());

    let member = format!("announce {path} --room hall --key-file {key}");
    lan.run(1, &member).exits(0);
    assert_eq!(hall.wait_nth_event("clip", 2)["state"], "played");
}
