//! Packet capture on a virtual network, with the kernel's time stamps.
//!
//! The RTP parser is written from RFC 3550 and shares no code with lanradio. It accepts only the packet layout that the protocol
//! specifies, and panics at anything else.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::os::fd::AsRawFd as _;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use nix::sys::socket::{self, ControlMessageOwned, LinkAddr, MsgFlags, sockopt};
use socket2::{Domain, Protocol, Socket, Type};

use crate::net::{Host, Lan};

/// The media port of the default group.
pub const MEDIA_PORT: u16 = 5004;

/// One UDP datagram as it crossed the switch.
#[derive(Debug, Clone)]
pub struct Packet {
    /// The kernel's stamp at reception, in nanoseconds of its real-time clock.
    pub at_ns: i64,
    /// The source address.
    pub from: SocketAddr,
    /// The destination address.
    pub to: SocketAddr,
    /// Time to live, or IPv6's hop limit.
    pub ttl: u8,
    /// The UDP payload.
    pub payload: Vec<u8>,
}

/// A running capture. The kernel stamps and queues each packet. The queue is read on demand, and regularly so that it never overflows.
pub struct Capture {
    tap: Arc<Mutex<Tap>>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// How often the queue is read. A flood of 20,000 packets a second queues 2,000 in this time.
const FETCHED_EVERY: Duration = Duration::from_millis(100);

impl Capture {
    /// Listens on the bridge itself, which sees each flooded frame exactly once.
    pub fn start(lan: &Lan) -> Capture {
        Capture::on(&lan.switch, "sw")
    }

    /// Listens on the interface of `host`, in front of its firewall.
    pub fn at(host: &Host) -> Capture {
        Capture::on(&host.namespace, "lan0")
    }

    fn on(space: &str, interface: &'static str) -> Capture {
        let socket = crate::net::enter(space, move || open_tap(interface));
        let tap = Arc::new(Mutex::new(Tap {
            socket,
            packets: Vec::new(),
        }));
        let stop = Arc::new(AtomicBool::new(false));
        let (fetched, stopped) = (Arc::clone(&tap), Arc::clone(&stop));
        let thread = std::thread::spawn(move || {
            while !stopped.load(Ordering::Relaxed) {
                fetched.lock().unwrap().fetch();
                std::thread::park_timeout(FETCHED_EVERY);
            }
        });
        Capture {
            tap,
            stop,
            thread: Some(thread),
        }
    }

    fn packets<T>(&self, look: impl FnOnce(&mut Vec<Packet>) -> T) -> T {
        let mut tap = self.tap.lock().unwrap();
        tap.fetch();
        look(&mut tap.packets)
    }

    /// All packets so far.
    pub fn so_far(&self) -> Vec<Packet> {
        self.packets(|packets| packets.clone())
    }

    /// The number of media packets so far.
    pub fn media_count(&self) -> usize {
        self.packets(|packets| {
            let media = packets
                .iter()
                .filter(|packet| packet.to.port() == MEDIA_PORT);
            media.count()
        })
    }

    /// Ends the capture and hands over all packets in order of arrival.
    pub fn stop(self) -> Vec<Packet> {
        self.packets(std::mem::take)
    }
}

impl Drop for Capture {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            thread.thread().unpark();
            let _ = thread.join();
        }
    }
}

/// A raw socket that receives every frame, of any protocol, on an interface in this thread's network namespace.
pub fn open_tap(interface: &str) -> Socket {
    const ETH_P_ALL: u16 = 3;
    let protocol = Protocol::from(i32::from(ETH_P_ALL.to_be()));
    let socket = Socket::new(Domain::PACKET, Type::RAW, Some(protocol)).unwrap();
    socket::setsockopt(&socket, sockopt::RcvBufForce, &(64 << 20)).unwrap();
    socket::setsockopt(&socket, sockopt::ReceiveTimestampns, &true).unwrap();
    socket::bind(socket.as_raw_fd(), &link_address(interface)).unwrap();
    socket
}

/// The link address of an interface. It names no protocol, so a socket bound to it keeps the protocol that it was created with.
fn link_address(name: &str) -> LinkAddr {
    let interfaces = nix::ifaddrs::getifaddrs().unwrap();
    let mut named = interfaces.filter(|interface| interface.interface_name == name);
    let address = named.find_map(|interface| interface.address?.as_link_addr().copied());
    address.unwrap_or_else(|| panic!("{name} has no link address"))
}

struct Tap {
    socket: Socket,
    packets: Vec<Packet>,
}

impl Tap {
    /// Empties the kernel's queue.
    fn fetch(&mut self) {
        let mut buffer = vec![0; 65_536];
        let mut control = nix::cmsg_space!(nix::sys::time::TimeSpec);
        loop {
            let mut slices = [std::io::IoSliceMut::new(&mut buffer)];
            let message = socket::recvmsg::<LinkAddr>(
                self.socket.as_raw_fd(),
                &mut slices,
                Some(&mut control),
                MsgFlags::MSG_DONTWAIT,
            );
            let (length, at_ns) = match message {
                Ok(message) => (
                    message.bytes,
                    message.cmsgs().unwrap().find_map(stamp).unwrap_or(0),
                ),
                Err(nix::errno::Errno::EAGAIN) => return,
                // A link that goes down is reported once, as an error.
                Err(_) => continue,
            };
            self.packets.extend(read_ethernet(at_ns, &buffer[..length]));
        }
    }
}

fn stamp(message: ControlMessageOwned) -> Option<i64> {
    match message {
        ControlMessageOwned::ScmTimestampns(at) => Some(at.tv_sec() * 1_000_000_000 + at.tv_nsec()),
        _ => None,
    }
}

fn be16(bytes: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_be_bytes(bytes.get(at..at + 2)?.try_into().ok()?))
}

fn be32(bytes: &[u8], at: usize) -> Option<u32> {
    Some(u32::from_be_bytes(bytes.get(at..at + 4)?.try_into().ok()?))
}

/// Ethernet → IPv4 or IPv6 → UDP; everything else on the bridge is ignored.
fn read_ethernet(at_ns: i64, frame: &[u8]) -> Option<Packet> {
    let ip = frame.get(14..)?;
    let (from, to, ttl, udp): (IpAddr, IpAddr, u8, _) = match be16(frame, 12)? {
        0x0800 => {
            let is_fragment = be16(ip, 6)? & 0x3fff != 0;
            if ip[9] != 17 || is_fragment {
                return None;
            }
            let header = usize::from(ip[0] & 15) * 4;
            let total = usize::from(be16(ip, 2)?);
            let address = |at| Some(IpAddr::from(be32(ip, at)?.to_be_bytes()));
            (address(12)?, address(16)?, ip[8], ip.get(header..total)?)
        }
        0x86dd if *ip.get(6)? == 17 => {
            let address = |at: usize| {
                Some(IpAddr::from(Ipv6Addr::from(
                    <[u8; 16]>::try_from(ip.get(at..at + 16)?).ok()?,
                )))
            };
            (
                address(8)?,
                address(24)?,
                ip[7],
                ip.get(40..40 + usize::from(be16(ip, 4)?))?,
            )
        }
        _ => return None,
    };
    Some(Packet {
        at_ns,
        from: SocketAddr::new(from, be16(udp, 0)?),
        to: SocketAddr::new(to, be16(udp, 2)?),
        ttl,
        payload: udp.get(8..)?.to_vec(),
    })
}

/// One parsed media packet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frame {
    /// The kernel's timestamp at reception, as in [`Packet::at_ns`].
    pub at_ns: i64,
    /// The source address.
    pub from: SocketAddr,
    /// The RTP marker bit, which is set on the first frame of a run.
    pub marker: bool,
    /// The RTP sequence number.
    pub seq: u16,
    /// The RTP timestamp.
    pub ts: u32,
    /// The RTP source, which identifies the station.
    pub ssrc: u32,
    /// The number of the leader's term.
    pub term_counter: u32,
    /// The id of the leader.
    pub leader: u32,
    /// The digest of the leader's timeline.
    pub plan_digest: [u8; 3],
    /// The flags of lanradio's header extension.
    pub flags: u8,
    /// Bits 16 to 39 of the frame index.
    pub n_high: u32,
    /// The Opus packet.
    pub opus: Vec<u8>,
}

impl Frame {
    /// Whether this is the last frame of its track.
    pub fn is_last_of_sound(&self) -> bool {
        self.flags & 8 != 0
    }

    /// Parses one packet. Panics with the reason if it is malformed.
    pub fn read(packet: &Packet) -> Frame {
        let bytes = &packet.payload;
        assert!(bytes.len() > 36, "a media packet of {} bytes", bytes.len());
        // Version 2, no padding, an extension, no contributing sources.
        assert_eq!(bytes[0], 0b1001_0000, "first byte");
        assert_eq!(bytes[1] & 0x7f, 96, "payload type");
        assert_eq!(be16(bytes, 12), Some(0xbede), "profile of the extension");
        let payload = match be16(bytes, 14) {
            Some(5) => 36,
            // With a passphrase: element 2 with 12 bytes, element 3 with 2.
            Some(9) if [bytes[32], bytes[45]] == [0x2b, 0x31] => 52,
            words => panic!("an extension of {words:?} words"),
        };
        assert_eq!(bytes[16], 0x1e, "element 1 with 15 bytes");
        assert_eq!(
            bytes[payload - 4..payload - 1],
            [0x40, 3, 0x50],
            "protocol and cut"
        );
        Frame {
            at_ns: packet.at_ns,
            from: packet.from,
            marker: bytes[1] & 0x80 != 0,
            seq: be16(bytes, 2).unwrap(),
            ts: be32(bytes, 4).unwrap(),
            ssrc: be32(bytes, 8).unwrap(),
            term_counter: be32(bytes, 17).unwrap(),
            leader: be32(bytes, 21).unwrap(),
            plan_digest: bytes[25..28].try_into().unwrap(),
            flags: bytes[28],
            n_high: u32::from_be_bytes([0, bytes[29], bytes[30], bytes[31]]),
            opus: bytes[payload..].to_vec(),
        }
    }
}

/// The frames of the media port, in order of arrival.
pub fn media(packets: &[Packet]) -> Vec<Frame> {
    let media = packets
        .iter()
        .filter(|packet| packet.to.port() == MEDIA_PORT);
    media.map(Frame::read).collect()
}

/// The first copy of each frame, in sequence. There may be a second copy, because a standby covers for a stalled leader.
pub fn first_copies(mut frames: Vec<Frame>) -> Vec<Frame> {
    let first = frames[0].seq;
    frames.sort_by_key(|frame| frame.seq.wrapping_sub(first));
    frames.dedup_by_key(|frame| frame.seq);
    frames
}

/// The frames of the media port that came from `from`.
pub fn media_from(packets: &[Packet], from: impl Into<IpAddr>) -> Vec<Frame> {
    let from = from.into();
    let ours = packets.iter().filter(|packet| packet.from.ip() == from);
    media(&ours.cloned().collect::<Vec<_>>())
}
