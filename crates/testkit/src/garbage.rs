//! Invalid datagrams, and a paced sender for them.

use std::net::{SocketAddr, UdpSocket};
use std::time::{Duration, Instant};

/// Invalid datagram number `number`. Most kinds are a damaged copy of the `genuine` media packet.
pub fn garbage(genuine: &[u8], number: u32) -> Vec<u8> {
    let mut state = number.wrapping_mul(2_654_435_761);
    let mut random = move || {
        state ^= state << 13;
        state ^= state >> 17;
        state ^= state << 5;
        state
    };
    let mut bytes = genuine.to_vec();
    match number % 10 {
        0 => bytes = (0..random() % 1_400).map(|_| random() as u8).collect(),
        1 => bytes.truncate(random() as usize % 37),
        2 => bytes[14..16].copy_from_slice(&(random() as u16 | 0x100).to_be_bytes()),
        3 => bytes[0] = bytes[0] & 0x3f | (random() as u8 & 0x40),
        // An otherwise valid packet with another SSRC.
        4 => bytes[8..12].copy_from_slice(&random().to_be_bytes()),
        5 => bytes[1] = random() as u8,
        6 => bytes[16] = random() as u8,
        7 => bytes[0] |= 0x2f,
        8 => bytes.clear(),
        // A control message: the header, an array with a message number, then anything.
        _ => {
            bytes = [b'L', b'R', b'C', 3, 0x82, (random() % 10) as u8]
                .into_iter()
                .chain((0..random() % 60).map(|_| random() as u8))
                .collect()
        }
    }
    // The result must not be a valid packet of the station itself. Forged packets have their own tests.
    if bytes.get(8..12) == Some(&genuine[8..12])
        && bytes.first() == genuine.first()
        && bytes.get(14..17) == Some(&genuine[14..17])
    {
        bytes[8] ^= 0xff;
    }
    bytes
}

/// Sends `per_second` datagrams a second for `seconds`, ten to each of `targets` in turn. Returns how many it sent.
pub fn flood(
    socket: &UdpSocket,
    targets: &[SocketAddr],
    seconds: f64,
    per_second: u32,
    mut datagram: impl FnMut(u32) -> Vec<u8>,
) -> u32 {
    let started = Instant::now();
    let mut sent = 0;
    for tick in 1..=(seconds * 100.0) as u64 {
        for _ in 0..per_second.div_ceil(100) {
            let target = targets[(sent / 10) as usize % targets.len()];
            // A closed port answers with an ICMP error, which fails the next send.
            let _ = socket.send_to(&datagram(sent), target);
            sent += 1;
        }
        let next = started + Duration::from_millis(10 * tick);
        std::thread::sleep(next.saturating_duration_since(Instant::now()));
    }
    sent
}
