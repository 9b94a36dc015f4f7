//! The floor: the least that a listener and a sender can do.
//!
//! These programs use lanradio's codec and open the sound device as it does. They have no protocol, no copy of the music, no clock
//! synchronisation and no resampler. The scene starts them by running this benchmark again, as `floor ROLE`.

use std::net::{Ipv4Addr, UdpSocket};
use std::thread::sleep;
use std::time::{Duration, Instant};

use lanradio::media::opus::{Decoder, Encoder, EncoderConfig, FRAME_VALUES, MAX_PACKET_BYTES};
use lanradio::output::device::sound::{self, DeviceChoice};
use lanradio::wire::FRAME;
use ringbuf::traits::Producer;

const GROUP: Ipv4Addr = Ipv4Addr::new(239, 255, 77, 77);
/// Out of the way of lanradio's station.
const PORT: u16 = 5_204;
const BATCH: Duration = Duration::from_millis(100);
/// Samples of silence that keep the device from running dry between two batches: 200 ms.
const CUSHION: usize = 10 * FRAME_VALUES;

/// Runs until it is killed. `address` is that of the host, so that nothing reaches another network.
pub(crate) fn run(role: &[&str]) {
    match *role {
        ["device", address] => listen(address.parse().unwrap(), true),
        ["null", address] => listen(address.parse().unwrap(), false),
        ["send", address, raw] => send(address.parse().unwrap(), raw),
        _ => panic!("unknown role {role:?}"),
    }
}

/// Receives, decodes in batches, and writes to the default device if `plays`. Prints a line when it has decoded a second.
fn listen(address: Ipv4Addr, plays: bool) {
    let socket = UdpSocket::bind((GROUP, PORT)).unwrap();
    socket.join_multicast_v4(&GROUP, &address).unwrap();
    let (mut datagram, mut samples) = ([0; 1_600], [0.0; FRAME_VALUES]);
    socket.peek(&mut datagram).unwrap();
    socket.set_nonblocking(true).unwrap();
    let mut device = plays.then(|| sound::open(&DeviceChoice::Default, None, None).unwrap());
    if let Some((_, feed)) = &mut device {
        feed.ring.push_slice(&vec![0.0; CUSHION]);
    }
    let (mut decoder, mut frames) = (Decoder::new().unwrap(), 0);
    loop {
        sleep(BATCH);
        while let Ok(length) = socket.recv(&mut datagram) {
            decoder.decode(&datagram[..length], &mut samples).unwrap();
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

/// Encodes a file of 16-bit stereo samples, and multicasts one packet every 20 ms.
fn send(address: Ipv4Addr, raw: &str) {
    let mut encoder = Encoder::new(EncoderConfig::default()).unwrap();
    let encode = |frame: &[u8]| {
        let sample = |at: usize| i16::from_le_bytes([frame[2 * at], frame[2 * at + 1]]);
        let samples: [f32; FRAME_VALUES] =
            std::array::from_fn(|at| f32::from(sample(at)) / 32_768.0);
        let mut packet = [0; MAX_PACKET_BYTES];
        let length = encoder.encode(&samples, &mut packet).unwrap();
        packet[..length].to_vec()
    };
    let file = std::fs::read(raw).unwrap();
    let packets: Vec<_> = file.chunks_exact(2 * FRAME_VALUES).map(encode).collect();
    let socket = UdpSocket::bind((address, 0)).unwrap();
    let mut due = Instant::now();
    for packet in packets.iter().cycle() {
        socket.send_to(packet, (GROUP, PORT)).unwrap();
        due += FRAME;
        sleep(due.saturating_duration_since(Instant::now()));
    }
}
