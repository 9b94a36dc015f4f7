//! Bursts of loss at a host, and a record of the frames that its firewall dropped.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, UdpSocket};

use testkit::capture::MEDIA_PORT;
use testkit::{Host, Lan, wait_until};

use crate::takeover::wire::Wire;

const GROUP: Ipv4Addr = Ipv4Addr::new(239, 255, 77, 77);

/// A second member of the group on a listener's host. Any frame that it misses was dropped by the host's firewall.
pub(crate) struct Ear(UdpSocket);

impl Ear {
    pub(crate) fn at(host: &Host) -> Ear {
        Ear(host.ear(GROUP, MEDIA_PORT))
    }

    /// Waits for the first frame. Every later drop is detected.
    pub(crate) fn wait_frame(&self) {
        wait_until("a frame", || self.0.peek(&mut [0; 4]).is_ok());
    }

    /// The indexes of the frames that were dropped since this socket joined the group.
    pub(crate) fn dropped(&self, wire: &Wire) -> BTreeSet<usize> {
        let mut passed = BTreeSet::new();
        let mut buffer = [0; 2048];
        while let Ok(length) = self.0.recv(&mut buffer) {
            assert!(length > 36, "{length} bytes on the media port");
            passed.insert(u16::from_be_bytes([buffer[2], buffer[3]]));
        }
        let once = wire.indexes.iter().zip(&wire.frames);
        let all: BTreeSet<_> = once
            .map(|(index, frame)| (*index as usize, frame.seq))
            .collect();
        // The socket had not joined yet before the first frame that it received.
        let since = all.iter().position(|(_, seq)| passed.contains(seq));
        let since = since.expect("the ear heard something");
        let listened = all.iter().skip(since);
        listened
            .filter(|(_, seq)| !passed.contains(seq))
            .map(|(index, _)| *index)
            .collect()
    }
}

/// Drops all incoming UDP for 100 ms every 100 media packets (2 s), starting after `phase` of them. The kernel does the timing: a media
/// packet adds an element with a timeout to a set, and everything is dropped until the element expires.
pub(crate) fn start_holes(host: &Host, phase: usize) {
    // The fifth packet comes after 80 ms, the sixth after 100; the kernel's clock for such sets ticks every 4 or 10 ms.
    host.nft(&format!(
        "table inet holes {{
            set hole {{
                type inet_proto; size 1; flags dynamic,timeout; timeout 90ms;
            }}
            chain input {{
                type filter hook input priority 0
                iifname \"lan0\" udp dport {MEDIA_PORT} numgen inc mod 100 == {phase} add @hole {{ meta l4proto }}
                iifname \"lan0\" meta l4proto udp meta l4proto @hole counter drop
            }}
        }}"
    ));
}

/// Runs of consecutive numbers: the first of each, and its length.
pub(crate) fn runs(numbers: &BTreeSet<usize>) -> Vec<(usize, usize)> {
    let mut runs: Vec<(usize, usize)> = Vec::new();
    for &number in numbers {
        match runs.last_mut() {
            Some((first, length)) if *first + *length == number => *length += 1,
            _ => runs.push((number, 1)),
        }
    }
    runs
}

#[test]
fn runs_are_consecutive_numbers() {
    let numbers = BTreeSet::from([1, 4, 5, 6, 9, 10]);
    assert_eq!(runs(&numbers), [(1, 1), (4, 3), (9, 2)]);
}

#[test]
fn hole_starts_at_one_media_packet_in_a_hundred_and_also_drops_other_ports() {
    let lan = Lan::new(2);
    lan.wait_links();
    let ports = [MEDIA_PORT, MEDIA_PORT + 2];
    let ears = ports.map(|port| lan.hosts[1].ear(GROUP, port));
    let socket = lan.hosts[0].socket();
    start_holes(&lan.hosts[1], 10);
    for number in 0..250_u32 {
        for port in ports {
            socket
                .send_to(&number.to_be_bytes(), (GROUP, port))
                .unwrap();
        }
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
    let [media, control] = ears.map(|ear| {
        let mut dropped: BTreeSet<usize> = (0..250).collect();
        wait_until("the last packet", || {
            let mut buffer = [0; 4];
            while ear.recv(&mut buffer).is_ok() {
                dropped.remove(&(u32::from_be_bytes(buffer) as usize));
            }
            !dropped.contains(&249)
        });
        dropped
    });
    // How many packets a hole takes depends on how evenly they were sent.
    let starts: Vec<_> = runs(&media).into_iter().map(|(first, _)| first).collect();
    assert_eq!(starts, [10, 110, 210]);
    assert!(!control.is_disjoint(&media), "{control:?}");
}
