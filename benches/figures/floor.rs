//! The floor: the least that a listener and a sender can do.
//!
//! These programs use lanradio's codec and open the sound device as it does. They have no protocol, no copy of the music, no clock
//! synchronisation and no resampler. The scene starts them by running this benchmark again, as `floor KIND ROLE`.
//!
//! The kind `bare` is the floor itself. The kind `takeover` adds only the wake-ups and datagrams that the protocol prescribes, with
//! empty contents. The difference is the price of takeover and synchronisation for any implementation.

use std::net::{Ipv4Addr, UdpSocket};
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

use lanradio::media::opus::{Decoder, Encoder, EncoderConfig, FRAME_VALUES, MAX_PACKET_BYTES};
use lanradio::output::device::selection::Substitution;
use lanradio::output::device::sound::DeviceChoice;
use lanradio::output::device::stream::{self, Options};
use lanradio::wire::FRAME;

const GROUP: Ipv4Addr = Ipv4Addr::new(239, 255, 77, 77);
const BATCH_FRAMES: u32 = 5;
/// Samples of silence that keep the device from running dry between two batches: 200 ms.
const CUSHION: usize = 10 * FRAME_VALUES;
/// An heir checks for the leader's frames this often, twice between two heartbeats.
const WATCH: Duration = Duration::from_millis(40);
/// Stand-ins for the control messages. Only their number matters.
const HEARTBEAT: &[u8] = &[0; 128];
const CONFIRM: &[u8] = &[1; 32];
const PROBE: &[u8] = &[2; 48];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Bare,
    Takeover,
}

impl Kind {
    /// A port that lanradio's station does not use. Heartbeats use the next port.
    fn port(self) -> u16 {
        match self {
            Kind::Bare => 5_204,
            Kind::Takeover => 5_206,
        }
    }
}

/// Runs until it is killed. `address` is that of the host, so that nothing reaches another network.
pub(crate) fn run(arguments: &[&str]) {
    let (kind, role) = match arguments {
        ["bare", role @ ..] => (Kind::Bare, role),
        ["takeover", role @ ..] => (Kind::Takeover, role),
        _ => panic!("unknown kind {arguments:?}"),
    };
    match *role {
        ["device", address] => listen(kind, address.parse().unwrap(), true),
        ["null", address] => listen(kind, address.parse().unwrap(), false),
        ["send", address, raw] => send(kind, address.parse().unwrap(), raw),
        _ => panic!("unknown role {role:?}"),
    }
}

/// Receives, decodes in batches, and writes to the default device if `plays`. Prints a line when it has decoded a second.
fn listen(kind: Kind, address: Ipv4Addr, plays: bool) {
    let (media, control) = (join(address, kind.port()), join(address, kind.port() + 1));
    let own = UdpSocket::bind((address, 0)).unwrap();
    let (mut datagram, mut samples) = ([0; 1_600], [0.0; FRAME_VALUES]);
    media.peek(&mut datagram).unwrap();
    media.set_nonblocking(true).unwrap();
    let open = || {
        stream::open(
            &DeviceChoice::Default,
            Substitution::IfMissing,
            Options::default(),
        )
    };
    let mut device = plays.then(|| open().unwrap().device);
    if let Some((_, feed)) = &mut device {
        feed.ring.push_slice(&vec![0.0; CUSHION]);
    }
    let mut decoder = Decoder::new().unwrap();
    let mut frames = 0;
    let mut packets = Vec::new();
    let mut receive = |packets: &mut Vec<Vec<u8>>| {
        while let Ok(length) = media.recv(&mut datagram) {
            packets.push(datagram[..length].to_vec());
        }
    };
    for batch in 0..u32::MAX {
        if kind == Kind::Bare {
            sleep(FRAME * BATCH_FRAMES);
        } else {
            for _ in 0..2 {
                sleep(WATCH);
                receive(&mut packets);
            }
            answer_heartbeat(&control, &own, batch % 2 == 0);
        }
        receive(&mut packets);
        for packet in packets.drain(..) {
            decoder.decode(&packet, &mut samples).unwrap();
            if let Some((_, feed)) = &mut device {
                feed.ring.push_slice(&samples);
            }
            frames += 1;
            if frames == 50 {
                println!("playing");
            }
        }
    }
}

fn join(address: Ipv4Addr, port: u16) -> UdpSocket {
    let socket = UdpSocket::bind((GROUP, port)).unwrap();
    socket.join_multicast_v4(&GROUP, &address).unwrap();
    socket
}

/// Waits for a heartbeat and confirms it. If `probes` is set, also sends a clock probe and waits for the answer.
fn answer_heartbeat(control: &UdpSocket, own: &UdpSocket, probes: bool) {
    let mut datagram = [0; 256];
    let (_, leader) = control.recv_from(&mut datagram).unwrap();
    own.send_to(CONFIRM, leader).unwrap();
    if probes {
        own.send_to(PROBE, leader).unwrap();
        own.recv(&mut datagram).unwrap();
    }
}

/// Encodes a file of 16-bit stereo samples, and multicasts one packet every 20 ms.
fn send(kind: Kind, address: Ipv4Addr, raw: &str) {
    let mut encoder = Encoder::new(EncoderConfig::default()).unwrap();
    let mut encode = |frame: &[u8]| {
        let sample = |at: usize| i16::from_le_bytes([frame[2 * at], frame[2 * at + 1]]);
        let samples: [f32; FRAME_VALUES] =
            std::array::from_fn(|at| f32::from(sample(at)) / 32_768.0);
        let mut packet = [0; MAX_PACKET_BYTES];
        let length = encoder.encode(&samples, &mut packet).unwrap();
        packet[..length].to_vec()
    };
    let file = std::fs::read(raw).unwrap();
    let packets: Vec<_> = file
        .as_chunks::<{ 2 * FRAME_VALUES }>()
        .0
        .iter()
        .map(|chunk| encode(chunk))
        .collect();
    let socket = UdpSocket::bind((address, 0)).unwrap();
    if kind == Kind::Takeover {
        let socket = socket.try_clone().unwrap();
        spawn(move || answer_probes(&socket));
    }
    let mut due = Instant::now();
    for (packet, frame) in packets.iter().cycle().zip(0..) {
        socket.send_to(packet, (GROUP, kind.port())).unwrap();
        if kind == Kind::Takeover && frame % BATCH_FRAMES == 0 {
            socket.send_to(HEARTBEAT, (GROUP, kind.port() + 1)).unwrap();
        }
        due += FRAME;
        sleep(due.saturating_duration_since(Instant::now()));
    }
}

fn answer_probes(socket: &UdpSocket) {
    let mut datagram = [0; 256];
    while let Ok((length, from)) = socket.recv_from(&mut datagram) {
        if &datagram[..length] == PROBE {
            socket.send_to(PROBE, from).unwrap();
        }
    }
}
