//! The DSCP of the packets that a room sends and receives: the music and the probes are marked, and copies are not.

use std::collections::BTreeSet;
use std::io::Read;

use testkit::capture::open_tap;
use testkit::{Lan, wait_until};

use super::common::song;
use super::reception::GROUP_V6;

const AF42: u8 = 36;
const BEST_EFFORT: u8 = 0;
const TCP: u8 = 6;
const UDP: u8 = 17;
const MDNS_PORT: u16 = 5353;

/// The transport protocol of a frame, whether it is unicast, and its DSCP. `None` for mDNS, which has a socket of its own.
fn mark_of(frame: &[u8]) -> Option<(u8, bool, u8)> {
    let ip = frame.get(14..)?;
    let (protocol, field, header) = match frame[12..14] {
        [0x08, 0x00] => (ip[9], ip[1], 20),
        [0x86, 0xdd] => (ip[6], (ip[0] << 4) | (ip[1] >> 4), 40),
        _ => return None,
    };
    let is_unicast = frame[0] & 1 == 0;
    let is_mdns = ip.get(header..header + 2)? == MDNS_PORT.to_be_bytes();
    (!is_mdns).then_some((protocol, is_unicast, field >> 2))
}

#[test]
fn music_and_probes_are_marked_and_copies_are_not() {
    for group in ["239.255.77.77", GROUP_V6] {
        let lan = Lan::new(2);
        let mut tap = lan.hosts[1].enter(|| open_tap("lan0"));
        // Losses cause repairs, and then a switch to unicast.
        lan.hosts[1].start_loss(100);
        let room = lan.start(1, "room", &["listen", "--output", "null", "--group", group]);
        let song = song(&lan, 5.0);
        let _sender = lan.start(0, "sender", &["send", "--loop", &song, "--group", group]);
        wait_until("a whole copy", || room.copied() == 1);
        room.wait_event("delivery");
        let received = room.last_stat("received");
        wait_until("music by unicast", || {
            room.last_stat("received") > received + 50
        });

        tap.set_nonblocking(true).unwrap();
        let mut frame = [0; 128];
        let mut marks = BTreeSet::new();
        while let Ok(len) = tap.read(&mut frame) {
            marks.extend(mark_of(&frame[..len]));
        }
        marks.retain(|(protocol, ..)| [TCP, UDP].contains(protocol));
        let expected = [
            (TCP, true, BEST_EFFORT),
            (UDP, false, AF42),
            (UDP, true, AF42),
        ];
        assert_eq!(marks, expected.into(), "{group}");
    }
}
