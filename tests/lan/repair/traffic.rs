//! A ledger of the datagrams that hosts sent, by kind.

use std::collections::BTreeSet;
use std::net::IpAddr;

use lanradio::wire::control::Message;
use lanradio::wire::directory::Notice;
use lanradio::wire::seal::{overhear, unchecked};
use lanradio::wire::search::SearchMessage;
use lanradio_wire::site;
use testkit::Host;
use testkit::capture::{Capture, Frame, MEDIA_PORT, Packet};

/// The number of datagrams of one kind, and their bytes of UDP payload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Share {
    pub(crate) packets: usize,
    pub(crate) bytes: usize,
}

impl Share {
    fn add(&mut self, packet: &Packet) {
        self.packets += 1;
        self.bytes += packet.payload.len();
    }
}

/// All UDP that some hosts sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Traffic {
    /// Datagrams to the media port.
    pub(crate) media: Share,
    /// Repair requests.
    pub(crate) nacks: Share,
    /// The time of each request.
    pub(crate) nacked_ns: Vec<i64>,
    /// The number of frames requested, including repeated requests.
    pub(crate) nacked: usize,
    /// Repairs sent to one host.
    pub(crate) unicast: Share,
    /// Repairs sent to the group.
    pub(crate) multicast: Share,
    /// All other recognised datagrams: heartbeats, hellos, RTCP and so on.
    pub(crate) rest: Share,
    /// Datagrams that could not be parsed.
    pub(crate) unknown: Share,
    /// The frames that the repairs carried.
    pub(crate) frames: Vec<Frame>,
}

impl Traffic {
    /// Counts those `packets` that come from one of `hosts`.
    pub(crate) fn of(packets: &[Packet], hosts: &[IpAddr]) -> Traffic {
        let mut traffic = Traffic::default();
        for packet in packets {
            if hosts.contains(&packet.from.ip()) {
                traffic.add(packet);
            }
        }
        traffic
    }

    fn add(&mut self, packet: &Packet) {
        match packet.to.port() {
            MEDIA_PORT => self.media.add(packet),
            // RTCP is never confused with control: its version is 2, in the two highest bits.
            port if port == MEDIA_PORT + 1 => self.rest.add(packet),
            // The directory, mDNS and SAP.
            5_007 | 5_353 | 9_875 => self.rest.add(packet),
            _ if is_search(&packet.payload) || is_site_packet(&packet.payload) => {
                self.rest.add(packet)
            }
            _ => match Message::parse(&packet.payload)
                .or_else(|error| overhear(&packet.payload).ok_or(error))
            {
                Ok(Message::Nack(nack)) => {
                    self.nacks.add(packet);
                    self.nacked_ns.push(packet.at_ns);
                    self.nacked += nack.frames().count();
                }
                Ok(Message::Repair(repair)) => {
                    if packet.to.ip().is_multicast() {
                        self.multicast.add(packet);
                    } else {
                        self.unicast.add(packet);
                    }
                    let media = Packet {
                        payload: repair.packet,
                        ..packet.clone()
                    };
                    self.frames.push(Frame::read(&media));
                }
                Ok(_) => self.rest.add(packet),
                Err(_) => self.unknown.add(packet),
            },
        }
    }

    /// Unicast and multicast repairs together.
    pub(crate) fn repairs(&self) -> Share {
        Share {
            packets: self.unicast.packets + self.multicast.packets,
            bytes: self.unicast.bytes + self.multicast.bytes,
        }
    }

    fn join(mut self, other: Traffic) -> Traffic {
        let pairs = [
            (&mut self.media, other.media),
            (&mut self.nacks, other.nacks),
            (&mut self.unicast, other.unicast),
            (&mut self.multicast, other.multicast),
            (&mut self.rest, other.rest),
            (&mut self.unknown, other.unknown),
        ];
        for (all, more) in pairs {
            all.packets += more.packets;
            all.bytes += more.bytes;
        }
        self.nacked_ns.extend(other.nacked_ns);
        self.nacked += other.nacked;
        self.frames.extend(other.frames);
        self
    }

    /// Asserts that each repair matches the frame that was on the media port, and that every datagram was recognised.
    pub(crate) fn assert_right(&self, wire: &crate::takeover::wire::Wire) {
        assert_eq!(self.unknown, Share::default(), "unknown datagrams");
        for frame in &self.frames {
            let mut sent = wire.frames.iter().filter(|sent| sent.seq == frame.seq);
            let same = |sent: &Frame| {
                let place = |frame: &Frame| (frame.ts, frame.ssrc, frame.n_high, frame.marker);
                let ends = |frame: &Frame| frame.is_last_of_sound();
                place(sent) == place(frame) && ends(sent) == ends(frame) && sent.opus == frame.opus
            };
            // A test plays fewer than 65,536 frames, so the sequence number identifies the frame.
            assert!(sent.any(same), "another frame than was sent: {frame:?}");
        }
    }
}

/// Whether this is part of a search for stations. The answers go to the searching node's own port.
fn is_search(payload: &[u8]) -> bool {
    SearchMessage::is_one(payload) || Notice::parse(unchecked(payload).unwrap_or(payload)).is_ok()
}

/// Captures on the cables of several hosts. Each sees all that its host sends and receives, including unicast.
pub(crate) struct Taps {
    taps: Vec<(IpAddr, Capture)>,
}

impl Taps {
    pub(crate) fn at(hosts: &[Host]) -> Taps {
        let tap = |host: &Host| (IpAddr::from(host.ip), Capture::at(host));
        Taps {
            taps: hosts.iter().map(tap).collect(),
        }
    }

    /// What all of these hosts have sent, each datagram once.
    pub(crate) fn sent(&self) -> Traffic {
        let all = 0..self.taps.len();
        all.fold(Traffic::default(), |traffic, host| {
            traffic.join(self.sent_by(host))
        })
    }

    /// What host number `host` has sent.
    pub(crate) fn sent_by(&self, host: usize) -> Traffic {
        let (ip, tap) = &self.taps[host];
        Traffic::of(&tap.so_far(), &[*ip])
    }

    /// The sequence numbers of the frames that were sent to host number `host` as a subscriber.
    pub(crate) fn streamed_to(&self, host: usize) -> BTreeSet<u16> {
        let (ip, tap) = &self.taps[host];
        let streamed = |packet: Packet| match Message::parse(&packet.payload) {
            Ok(Message::Frame(frame)) if packet.to.ip() == *ip => {
                let payload = frame.packet;
                Some(Frame::read(&Packet { payload, ..packet }).seq)
            }
            _ => None,
        };
        tap.so_far().into_iter().filter_map(streamed).collect()
    }

    /// Everything that was on the cable of host number `host`.
    pub(crate) fn at_host(&self, host: usize) -> Vec<Packet> {
        self.taps[host].1.so_far()
    }
}

fn is_site_packet(datagram: &[u8]) -> bool {
    site::Packet::parse(unchecked(datagram).unwrap_or(datagram)).is_ok()
}
