//! A host floods a test station with garbage, requests and forged repairs, and no listener may hear it.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use lanradio::wire::FrameIndex;
use lanradio::wire::control::Message;
use lanradio::wire::ids::{NodeId, StationId};
use lanradio::wire::repair::{Nack, Repair};
use testkit::garbage::{flood, garbage};
use testkit::{now_ns, wait_until};

use crate::repair::audience::INITIAL_BUDGET;
use crate::repair::heard::rejected_by;
use crate::repair::losses::{Loss, Lossy};
use crate::repair::traffic::Taps;
use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;

const GROUP: Ipv4Addr = Ipv4Addr::new(239, 255, 77, 77);
/// The spare host floods.
pub(crate) const ROSTER: Roster = Roster::of(1, 2).with_spare(1);

/// The flooding host's knowledge of the station, all of which it can read from the wire.
struct Flooder {
    station: StationId,
    /// A media packet of the station.
    genuine: Vec<u8>,
    /// The age of the timeline when the flood began, in frames.
    now: u64,
}

impl Flooder {
    fn datagram(&self, number: u32) -> Vec<u8> {
        match number % 4 {
            0 => self.request(number / 4),
            1 => self.repair(number / 4),
            _ => garbage(&self.genuine, number),
        }
    }

    /// A request from a non-member, for frames that are on air, long past, far ahead, or of another station.
    fn request(&self, number: u32) -> Vec<u8> {
        let first = match number % 8 {
            0 => 0,
            1 => self.now + 1_000_000,
            // The largest index that a request can name.
            2 => FrameIndex::LIMIT / 2 - 1,
            _ => self.now + u64::from(number / 20_000 * 50),
        };
        let station = match number % 16 {
            9 => StationId(number),
            _ => self.station,
        };
        Message::Nack(Nack {
            station,
            // Either a new node ID or a repeated one.
            node: NodeId(u64::from(if number.is_multiple_of(3) { 7 } else { number }) << 32 | 1),
            first: FrameIndex(first),
            bitmap: u64::MAX,
        })
        .to_bytes()
    }

    /// An unsolicited repair: an old frame, a frame of another station, a future frame with different audio, or garbage.
    fn repair(&self, number: u32) -> Vec<u8> {
        let mut packet = self.genuine.clone();
        match number % 4 {
            0 => {}
            1 => packet[8..12].copy_from_slice(&number.to_be_bytes()),
            2 => {
                let ahead = (number % 500) as u16;
                let add =
                    |bytes: &[u8]| u16::from_be_bytes([bytes[0], bytes[1]]).wrapping_add(ahead);
                let seq = add(&packet[2..4]);
                packet[2..4].copy_from_slice(&seq.to_be_bytes());
                let ts = u32::from_be_bytes([packet[4], packet[5], packet[6], packet[7]]);
                let ts = ts.wrapping_add(960 * u32::from(ahead));
                packet[4..8].copy_from_slice(&ts.to_be_bytes());
                packet[1] &= 0x7f;
                packet[40..].fill(number as u8);
            }
            _ => packet = garbage(&self.genuine, number),
        }
        Message::Repair(Repair { packet }).to_bytes()
    }
}

/// Floods the group and the nodes' own sockets from the spare host. Returns the taps that saw the nodes' answers.
pub(crate) fn flood_station(scene: &mut Scene, seconds: f64, per_second: u32) -> Taps {
    scene.stranger = Some(scene.ip_of(scene.spare(0)));
    let taps = Taps::at(&scene.lan.hosts[..scene.nodes.len()]);
    let own = own_sockets(scene, &taps);
    // Four fifths go to the media and control ports of the group.
    let group = [5004, 5006].map(|port| SocketAddr::from((GROUP, port)));
    let targets = [group.repeat(2 * own.len()), own].concat();
    let mut packets = scene.observer.so_far();
    packets.retain(|packet| packet.to.port() == 5004);
    let flooder = Flooder {
        station: StationId(scene.frames()[0].ssrc),
        now: packets.len() as u64,
        genuine: packets.pop().unwrap().payload,
    };
    let socket = scene.host(scene.spare(0)).socket();
    flood(&socket, &targets, seconds, per_second, |number| {
        flooder.datagram(number)
    });
    taps
}

/// The address from which each node sends.
fn own_sockets(scene: &Scene, taps: &Taps) -> Vec<SocketAddr> {
    let of_host = |host: usize| {
        let mut packets = taps.at_host(host).into_iter();
        let hello = packets
            .find(|packet| packet.from.ip() == scene.ip_of(host) && packet.to.port() == 5006);
        hello.map(|packet| packet.from)
    };
    let hosts = || 0..scene.nodes.len();
    wait_until("a packet from every node", || {
        hosts().all(|host| of_host(host).is_some())
    });
    hosts().filter_map(of_host).collect()
}

#[test]
fn flood_is_not_heard_and_gets_no_more_repairs_than_the_budget() {
    let mut scene = Scene::start(&Song::of(12), ROSTER);
    scene.wait_copies_and_s(2.5);
    let taps = flood_station(&mut scene, 3.0, 2_000);
    let repairs = taps.sent_by(SENDER).repairs().packets;
    let on_air = scene.wire().len();
    assert!(
        repairs <= on_air / 2 + INITIAL_BUDGET,
        "{repairs} repairs of {on_air} frames"
    );
    scene.assert_plays_to_the_end(now_ns());
    for host in scene.listeners() {
        assert!(scene.nodes[host].last_stat("rejected") > 0, "host {host}");
    }
}

#[test]
fn stranger_that_requests_everything_takes_no_repair_from_the_listeners() {
    const PORTS: usize = 24;
    const ROUNDS: u32 = 120;
    const EVERY: Duration = Duration::from_millis(50);
    let scene = Scene::start(&Song::of(14), ROSTER);
    scene.wait_copies_and_s(1.5);
    // With more loss the listeners would subscribe, and have repair budgets of their own.
    let lossy = Lossy::start(&scene, Loss::Random(3));
    let mut targets = own_sockets(&scene, &lossy.taps);
    targets.push((GROUP, 5006).into());
    let sockets = [(); PORTS].map(|()| scene.host(scene.spare(0)).socket());
    let station = StationId(scene.frames()[0].ssrc);
    let began = Instant::now();
    for round in 1..=ROUNDS {
        // The newest frames, the same from all ports.
        let nack = Message::Nack(Nack {
            station,
            node: NodeId(u64::from(round) << 32 | 1),
            first: FrameIndex(scene.wire().len() as u64 - 66),
            bitmap: u64::MAX,
        });
        for socket in &sockets {
            for target in &targets {
                let _ = socket.send_to(&nack.to_bytes(), target);
            }
        }
        std::thread::sleep((began + EVERY * round).saturating_duration_since(Instant::now()));
    }
    let wire = scene.assert_plays_to_the_end(0);
    lossy.assert_accounted(&scene, &wire);

    let traffic = lossy.taps.sent();
    // Each of the two holders has its initial budget, and together they earn 0.9 repairs for each frame at most.
    let repairs = traffic.repairs().packets;
    assert!(
        repairs <= wire.len() * 9 / 10 + 2 * INITIAL_BUDGET,
        "{repairs} repairs"
    );
    // All ports of a stranger count as one machine, so the group is answered only for frames that a listener asked for too.
    let requested = traffic.nacked;
    let to_group = traffic.multicast.packets;
    assert!(
        to_group <= requested,
        "{to_group} repairs to the group, {requested} requested"
    );
    for host in scene.listeners() {
        assert!(rejected_by(&scene.nodes[host], "nack_to_group") > 0);
    }
}
