//! A station with a passphrase, against an attacker who records, replays and alters its packets.
//!
//! The test's switch floods every frame to the attacker, who sends raw Ethernet frames and so can use any address.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use lanradio::wire::control::{EndReason, Message, State};
use lanradio::wire::seal::overhear;
use nix::sys::signal::Signal;
use socket2::{Domain, Socket, Type};
use testkit::capture::{Capture, Frame, first_copies, media, open_tap};
use testkit::seed::{self, Rng};
use testkit::{Host, Lan, TIMEOUT, ip_inside, wait_until};
use testkit::{reference, wav};

use super::{listener, sender};

/// Offsets in an Ethernet frame that carries IPv4.
const PROTOCOL: usize = 23;
const TRANSPORT: usize = 34;
const PAYLOAD: usize = TRANSPORT + 8;
const UDP: u8 = 17;
const TCP: u8 = 6;

#[derive(Default)]
struct Tape {
    datagrams: Vec<Vec<u8>>,
    /// The number of replayed signed requests that got a response, and how many of those were served.
    requests: (usize, usize),
    sent: usize,
}

struct Attacker {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<Tape>>,
}

impl Attacker {
    /// Starts recording. If `tape` is not empty, also replays it in a loop and answers each datagram with three forged ones.
    fn start(host: &Host, tape: Tape) -> Attacker {
        let host = host.clone();
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&stop);
        let random = seed::rng();
        Attacker {
            stop,
            thread: Some(thread::spawn(move || {
                host.enter(move || meddle(tape, random, &stopped))
            })),
        }
    }

    fn finish(mut self) -> Tape {
        self.stop.store(true, Ordering::Relaxed);
        self.thread.take().unwrap().join().unwrap()
    }
}

impl Drop for Attacker {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

fn meddle(mut tape: Tape, mut random: Rng, stop: &AtomicBool) -> Tape {
    let mut tap = open_tap("lan0");
    let began = Instant::now();
    tap.set_read_timeout(Some(Duration::from_millis(4)))
        .unwrap();
    let mut replayed = tape.datagrams.clone().into_iter().cycle();
    let mut buffer = vec![0; 70_000];
    let mut requests = Vec::new();
    while !stop.load(Ordering::Relaxed) && began.elapsed() < TIMEOUT {
        let mut out: Vec<Vec<u8>> = replayed.next().into_iter().collect();
        let length = tap.read(&mut buffer).unwrap_or_default();
        let frame = &mut buffer[..length];
        let protocol = (length > PAYLOAD && frame[12..15] == [8, 0, 0x45]).then(|| frame[PROTOCOL]);
        // Skip mDNS, which is not authenticated.
        if protocol == Some(UDP) && frame[TRANSPORT..][..2] != 5_353u16.to_be_bytes() {
            frame[PAYLOAD - 2..PAYLOAD].fill(0); // no checksum
            tape.datagrams.push(frame.to_vec());
            if !out.is_empty() {
                let earlier = tape.datagrams[random.below(tape.datagrams.len())].clone();
                out.extend([frame.to_vec(), earlier, altered(frame, &mut random)]);
            }
        } else if protocol == Some(TCP) {
            let request = &frame[TRANSPORT + usize::from(frame[TRANSPORT + 12] >> 4) * 4..];
            let to = SocketAddr::from((
                [frame[30], frame[31], frame[32], frame[33]],
                u16::from_be_bytes([frame[36], frame[37]]),
            ));
            if request.len() < 1_000 && String::from_utf8_lossy(request).contains("signature=") {
                requests.push((to, request.to_vec()));
            }
        }
        tape.sent += out.iter().filter(|frame| tap.send(frame).is_ok()).count();
    }
    for status in requests
        .iter()
        .filter_map(|(to, request)| ask(*to, request))
    {
        tape.requests = (
            tape.requests.0 + 1,
            tape.requests.1 + usize::from(&status != b"HTTP/1.1 401"),
        );
    }
    tape
}

/// Turns a heartbeat into one that ends the station, keeping the old tag. Flips one bit of any other datagram.
fn altered(frame: &[u8], random: &mut Rng) -> Vec<u8> {
    let mut frame = frame.to_vec();
    if let Some(Message::Heartbeat(mut beat)) = overhear(&frame[PAYLOAD..]) {
        beat.state = State::Over(EndReason::Stopped);
        beat.number |= 1;
        beat.name.pop(); // keeps the length unchanged
        let plain = Message::Heartbeat(beat).to_bytes();
        frame[PAYLOAD + 1..][..plain.len()].copy_from_slice(&plain);
    } else {
        let at = PAYLOAD + random.below(frame.len() - PAYLOAD);
        frame[at] ^= 1 << random.below(8);
    }
    frame
}

fn ask(to: SocketAddr, request: &[u8]) -> Option<[u8; 12]> {
    let mut stream = TcpStream::connect(to).ok()?;
    stream.write_all(request).ok()?;
    let mut status = [0; 12];
    stream.read_exact(&mut status).ok().map(|()| status)
}

/// Opens more idle connections than the server has slots, from four addresses.
fn occupy(attacker: &Host, server: SocketAddr) -> Vec<Socket> {
    let own = |n: usize| Ipv4Addr::new(10, 77, 0, 200 + n as u8 % 4);
    for n in 0..4 {
        ip_inside(
            &attacker.namespace,
            &["addr", "replace", &format!("{}/24", own(n)), "dev", "lan0"],
        );
    }
    let connect = move |n| {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        socket.bind(&SocketAddr::from((own(n), 0)).into()).unwrap();
        socket.connect(&server.into()).unwrap();
        thread::sleep(Duration::from_millis(1));
        socket
    };
    attacker.enter(move || (0..400).map(connect).collect())
}

fn locked_hub(hosts: usize) -> Lan {
    let lan = Lan::new(hosts);
    lan.lock();
    ip_inside(
        &lan.switch,
        &["link", "set", "sw", "type", "bridge", "ageing_time", "0"],
    );
    lan
}

/// Writes a song into the test's folder. Returns its path and its Opus packets.
fn song(lan: &Lan, seconds: f64) -> (String, Vec<Vec<u8>>) {
    let music = testkit::music::piece(48_000, 2, seconds);
    music.save(&lan.dir.join("song.wav"), &[]);
    (lan.path("song.wav"), reference::encode(&music))
}

/// Records an earlier session, in which a room is muted and the music is paused and stopped.
fn record_session(lan: &Lan, attacker: &Host) -> Tape {
    let attacker = Attacker::start(attacker, Tape::default());
    let room = listener(lan, 2, "room", "");
    let sender = sender(lan, 0, "yesterday", "");
    sender.wait_event("joined");
    for command in ["volume room mute", "pause", "stop"] {
        lan.run(0, command).exits(0);
    }
    room.wait_event("off_air");
    attacker.finish()
}

#[test]
fn attacker_can_neither_change_a_sample_nor_prevent_a_join_or_takeover() {
    let lan = locked_hub(5);
    let (song, payloads) = song(&lan, 25.0);
    let attacker = Attacker::start(&lan.hosts[4], record_session(&lan, &lan.hosts[4]));
    let room = lan.listen(2, "plain", &["--once", "--no-standby"]);
    room.wait_stderr("replaying recorded packets");
    assert!(room.events_named("on_air").is_empty());

    let sender = lan.start(
        0,
        "sender",
        &["send", "--buffer", "2s", "--http", "10.77.0.1:5030", &song],
    );
    room.wait_event("tuned_in");
    let _held = occupy(&lan.hosts[4], "10.77.0.1:5030".parse().unwrap());
    lan.run(3, "status").exits(0);
    let heir = lan.listen(1, "heir", &["--once"]);
    for command in ["stop", "next", "volume mute"] {
        lan.run(4, &format!("{command} --no-key")).exits(1);
    }
    sender.wait_event("safe");
    sender.signal(Signal::SIGKILL);
    heir.wait_event("took_over");
    lan.run(3, "play").exits(0);
    wait_until("most of the song", || {
        room.last_stat("received") as usize + 250 > payloads.len()
    });
    let tape = attacker.finish();
    room.wait_for_code(0);
    heir.wait_for_code(0);

    reference::assert_same(
        &wav::read_blocks(&lan.wav("plain")),
        &reference::decode_payloads(payloads.iter()),
        "plain",
    );
    assert_eq!(heir.last_stat("concealed"), 0);
    assert!(
        tape.sent > 5_000 && tape.requests.0 > 0 && tape.requests.1 == 0,
        "{} {:?}",
        tape.sent,
        tape.requests
    );
    let by = &room.events_named("stats").pop().unwrap()["rejected_by"];
    assert!(
        ["replayed", "wrong_tag", "unproven"]
            .iter()
            .all(|reason| by[reason].as_u64() > Some(100)),
        "{by}"
    );
    assert!(room.events_named("warning").len() <= 16);
}

#[test]
fn replayed_listings_do_not_keep_a_listener_from_the_live_station() {
    let lan = locked_hub(4);
    let _attacker = Attacker::start(&lan.hosts[3], record_session(&lan, &lan.hosts[3]));
    // This host's firewall admits only multicast and replies.
    lan.hosts[2].nft("table inet wall { chain input { type filter hook input priority 0; ip daddr 10.77.0.3 ct state new drop; }; }");
    let room = listener(&lan, 2, "today", "");
    let _bar = sender(&lan, 1, "jazz", "--station bar");
    assert_eq!(room.wait_event("track")["title"], "jazz");
}

#[test]
fn the_tag_adds_16_bytes_to_a_packet_and_each_wrong_tag_is_counted() {
    // The RTP header and the header extension, which a station without a passphrase also sends.
    const OPEN_HEADER: usize = 12 + 24;
    const FORGED: u64 = 2_000;
    let lan = Lan::new(3);
    let (song, payloads) = song(&lan, 4.0);
    lan.lock();
    let capture = Capture::start(&lan);
    let room = listener(&lan, 1, "room", "");
    let _sender = lan.start(0, "sender", &["send", "--loop", "--buffer", "2s", &song]);
    wait_until("a hundred packets", || capture.media_count() >= 100);
    let packets = capture.stop();
    let sound: Vec<_> = packets
        .iter()
        .filter(|packet| packet.to.port() == 5_004)
        .collect();
    assert!(sound.len() >= 100);
    for packet in sound {
        let opus = Frame::read(packet).opus;
        assert_eq!(packet.payload.len(), OPEN_HEADER + 16 + opus.len());
    }
    assert_eq!(
        first_copies(media(&packets))[0].opus,
        payloads[0],
        "nothing is hidden"
    );

    let is_beat = |payload: &&Vec<u8>| matches!(overhear(payload), Some(Message::Heartbeat(_)));
    let beat = packets
        .iter()
        .map(|packet| &packet.payload)
        .find(is_beat)
        .unwrap();
    // The tag covers the source address, so it is wrong when another host sends it.
    let socket = lan.hosts[2].socket();
    for _ in 0..FORGED / 20 {
        for _ in 0..20 {
            socket.send_to(beat, "239.255.77.77:5006").unwrap();
        }
        thread::sleep(Duration::from_millis(1));
    }
    let stats = room.wait_nth_event("stats", room.events_named("stats").len() + 2);
    assert_eq!(stats["rejected_by"]["wrong_tag"], FORGED);
}
