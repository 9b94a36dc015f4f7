//! Socket tests with real datagrams on the loopback interface, on a random group and port.

use std::net::Ipv4Addr;
use std::time::Duration;

use socket2::Socket;

use super::port::MAX_FAILURES;
use super::waiting::MAX_BEHIND;
use super::*;
use crate::wait::Waiter;
use crate::{interface, random};

/// Nothing on loopback takes that long; a test that waits so long has failed.
const TIMEOUT: Duration = Duration::from_secs(60);

fn config() -> SocketConfig {
    let random = random::seed().unwrap().to_be_bytes();
    let port = 20_000 + u16::from_be_bytes([random[2], random[3]]) % 10_000 / 4 * 4;
    let group = SocketAddr::from(([239, 255, random[0], random[1]], port));
    let mut config = SocketConfig::new(
        group,
        &interface::choose(group.ip(), Some("lo")).unwrap(),
        1,
    );
    config.join.directory = false; // all stations on this machine share that group
    config
}

/// The interface and address that these sockets use.
fn here(node: &StationSockets) -> Choice {
    Choice {
        interface: node.interface().clone(),
        source: node.local_addr().ip(),
        down: false,
    }
}

fn open(config: &SocketConfig) -> StationSockets {
    StationSockets::open(config).unwrap()
}

/// Waits for the next datagram.
fn next(sockets: &mut StationSockets, buffer: &mut [u8]) -> Received {
    let (waiter, clock) = (Waiter::new().unwrap(), Clock::new());
    let until = clock.now() + TIMEOUT;
    loop {
        if let Some(received) = sockets.receive(buffer) {
            return received;
        }
        assert!(clock.now() < until, "nothing came");
        sockets.wait(&waiter, Some(until));
    }
}

/// The channel and length of each datagram that has already arrived.
fn drain(sockets: &mut StationSockets) -> Vec<(Channel, usize)> {
    let mut buffer = [0; MAX_DATAGRAM];
    sockets.wait(&Waiter::new().unwrap(), Some(Instant::default()));
    std::iter::from_fn(|| sockets.receive(&mut buffer))
        .map(|received| (received.channel, received.len))
        .collect()
}

#[test]
fn each_channel_reaches_every_node_and_unicast_only_one() {
    let config = config();
    let (sender, mut first, mut second) = (open(&config), open(&config), open(&config));
    let mut buffer = [0; MAX_DATAGRAM];
    sender.send_media(b"media").unwrap();
    sender.send_control(b"control!").unwrap();
    for node in [&mut first, &mut second] {
        for _ in 0..2 {
            let received = next(node, &mut buffer);
            let expected = if received.channel == Channel::Media {
                &b"media"[..]
            } else {
                &b"control!"[..]
            };
            assert_eq!(
                (&buffer[..received.len], received.from),
                (expected, sender.local_addr())
            );
            assert!(!received.truncated);
        }
    }
    sender.send_to(first.local_addr(), b"you").unwrap();
    assert_eq!(next(&mut first, &mut buffer).channel, Channel::Unicast);
    assert_eq!(drain(&mut second), []);
}

#[test]
fn own_multicast_comes_back_from_the_own_address() {
    let mut node = open(&config());
    node.send_media(b"x").unwrap();
    let received = next(&mut node, &mut [0; MAX_DATAGRAM]);
    assert_eq!(
        (received.channel, received.from),
        (Channel::Media, node.local_addr())
    );
    assert_eq!(node.local_addr().ip(), Ipv4Addr::LOCALHOST);
}

#[test]
fn rtcp_goes_beside_the_media_port() {
    let config = config();
    let node = open(&config);
    let mut beside = config.clone();
    beside.group.set_port(config.group.port() + 1);
    let mut listener = open(&beside);
    node.send_rtcp(b"sr").unwrap();
    assert_eq!(next(&mut listener, &mut [0; MAX_DATAGRAM]).len, 2);
}

/// Linux enables timestamping a moment after the first socket on the machine asks for it. Datagrams that arrive before then are stamped
/// when they are read, so the test makes several attempts.
#[test]
#[cfg(unix)]
fn arrival_lies_between_send_and_the_moment_after_it() {
    let mut node = open(&config());
    let clock = Clock::new();
    let tries: Vec<String> = (0..20)
        .map_while(|_| {
            let before = clock.now();
            node.send_media(b"x").unwrap();
            let sent = clock.now();
            // The kernel has it by now, whenever we read it.
            let later = clock.now() + Duration::from_millis(20);
            Waiter::new().unwrap().wait([], Some(later), &clock);
            let received = next(&mut node, &mut [0; MAX_DATAGRAM]);
            // Clocks are read to the microsecond, and the wall clock may be slewed meanwhile.
            let slack = Duration::from_micros(200);
            let arrived = received.arrived;
            let exact = arrived + slack >= before && arrived <= sent + slack;
            (!exact).then(|| format!("{before} {arrived} {sent}"))
        })
        .collect();
    assert!(tries.len() < 20, "{tries:#?}");
}

/// Otherwise old heartbeats would look new to a node that has stalled, and its player would rewind.
#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn datagram_that_waits_through_a_long_stall_keeps_its_arrival_time() {
    let config = config();
    let clock = Clock::new();
    let waiter = Waiter::new().unwrap();
    let mut node = open(&config);
    let mut buffer = [0; MAX_DATAGRAM];
    let age_after = |stall: Duration, node: &mut StationSockets, buffer: &mut [u8]| {
        node.send_control(b"heartbeat").unwrap();
        waiter.wait([], Some(clock.now() + stall), &clock);
        let reading = clock.now();
        reading.since(next(node, buffer).arrived)
    };
    // Wait until Linux has enabled timestamping.
    let short = Duration::from_millis(20);
    assert!((0..100).any(|_| age_after(short, &mut node, &mut buffer) > short / 2));
    let long = Duration::from_millis(1_500);
    assert!(age_after(long, &mut node, &mut buffer) > long / 3);
}

#[test]
fn long_datagram_is_flagged() {
    let mut node = open(&config());
    let mut buffer = [0; 4_000];
    node.send_media(&[1; MAX_DATAGRAM]).unwrap();
    node.send_media(&[1; MAX_DATAGRAM + 1]).unwrap();
    let (whole, cut) = (next(&mut node, &mut buffer), next(&mut node, &mut buffer));
    assert_eq!((whole.len, whole.truncated), (MAX_DATAGRAM, false));
    assert_eq!((cut.len, cut.truncated), (MAX_DATAGRAM, true));
}

#[test]
fn empty_datagram_is_received() {
    let mut node = open(&config());
    node.send_media(b"").unwrap();
    assert_eq!(next(&mut node, &mut [0; MAX_DATAGRAM]).len, 0);
}

#[test]
fn media_flood_does_not_starve_control() {
    // On a busy machine the kernel may deliver some datagrams late. Such an attempt proves nothing about the order, and is repeated.
    let all_at_once = |_| {
        let mut node = open(&config());
        for _ in 0..200 {
            node.send_media(b"media").unwrap();
        }
        for _ in 0..3 {
            node.send_control(b"control").unwrap();
        }
        let mut order = drain(&mut node);
        // Without stamps it takes several drains.
        while cfg!(windows) && node.has_unread() {
            order.extend(drain(&mut node));
        }
        Some(order).filter(|order| order.len() == 203)
    };
    let order = (0..50).find_map(all_at_once);
    let order = order.expect("nothing is lost on the way");
    let last_control = order
        .iter()
        .rposition(|(channel, _)| *channel == Channel::Control);
    assert!(last_control.unwrap() < 6, "{:?}", &order[..20]);
}

#[test]
fn drain_ends_despite_an_endless_flood() {
    let config = config();
    let (sender, mut node) = (open(&config), open(&config));
    let mut buffer = [0; MAX_DATAGRAM];
    sender.send_media(b"x").unwrap();
    node.wait(&Waiter::new().unwrap(), Some(Clock::new().now() + TIMEOUT));
    let mut count = 0;
    while node.receive(&mut buffer).is_some() {
        // Each datagram read is followed by two more.
        sender.send_media(b"x").unwrap();
        sender.send_media(b"x").unwrap();
        count += 1;
        assert!(count < 100, "the drain does not end");
    }
}

#[test]
fn node_is_behind_until_it_reads_but_only_for_a_limited_number_of_turns() {
    let mut node = open(&config());
    let clock = Clock::new();
    node.wait(&Waiter::new().unwrap(), Some(clock.now()));
    assert!(!node.is_behind(), "nothing came");
    node.send_media(b"x").unwrap();
    let until = clock.now() + TIMEOUT;
    while !node.has_unread() {
        assert!(clock.now() < until, "it never came");
    }
    // This is what a thread sees if it was suspended just as the wait returned.
    node.woke_at = clock.now();
    let turns = (0..100).take_while(|_| node.is_behind()).count();
    assert_eq!(turns, MAX_BEHIND as usize);
    next(&mut node, &mut [0; MAX_DATAGRAM]);
    assert!(!node.is_behind());
}

#[test]
fn nothing_is_read_that_the_wait_did_not_report() {
    let mut node = open(&config());
    node.send_media(b"x").unwrap();
    assert_eq!(node.receive(&mut [0; MAX_DATAGRAM]), None);
}

#[test]
fn other_groups_on_the_port_do_not_leak_in() {
    let config = config();
    let mut other = config.clone();
    other
        .group
        .set_ip(Ipv4Addr::from_bits(u32::from_be_bytes([239, 254, 1, 2])).into());
    let (mut node, foreign) = (open(&config), open(&other));
    foreign.send_media(b"foreign").unwrap();
    node.send_media(b"own").unwrap();
    assert_eq!(next(&mut node, &mut [0; MAX_DATAGRAM]).len, 3);
    assert_eq!(drain(&mut node), []);
}

#[test]
fn rejoined_groups_are_heard_and_the_address_stays() {
    let mut node = open(&config());
    let address = node.local_addr();
    node.rejoin(&here(&node)).unwrap();
    node.rejoin(&here(&node)).unwrap();
    node.send_media(b"x").unwrap();
    assert_eq!(
        next(&mut node, &mut [0; MAX_DATAGRAM]).channel,
        Channel::Media
    );
    assert_eq!(node.local_addr(), address);
}

#[test]
fn renewed_groups_are_heard_and_what_had_come_is_not_lost() {
    let mut node = open(&config());
    node.send_media(b"before").unwrap();
    node.renew();
    node.send_media(b"after").unwrap();
    node.send_control(b"control").unwrap();
    let mut heard = [(); 3].map(|()| next(&mut node, &mut [0; MAX_DATAGRAM]).len);
    heard.sort_unstable();
    assert_eq!(heard, [5, 6, 7]);
    assert!(!node.needs_rejoin());
}

#[test]
fn rejoin_reopens_what_had_failed() {
    let mut node = open(&config());
    for port in node.ports.iter_mut().flatten() {
        port.failures = MAX_FAILURES;
    }
    assert!(node.needs_rejoin() && node.live().count() == 0);
    node.rejoin(&here(&node)).unwrap();
    node.send_control(b"x").unwrap();
    assert_eq!(
        next(&mut node, &mut [0; MAX_DATAGRAM]).channel,
        Channel::Control
    );
    assert!(!node.needs_rejoin());
}

#[test]
fn failed_socket_ends_no_wait_and_its_replacement_does() {
    let mut node = open(&config());
    let clock = Clock::new();
    let waiter = Waiter::new().unwrap();
    node.send_control(b"first").unwrap();
    assert_eq!(next(&mut node, &mut [0; MAX_DATAGRAM]).len, 5);
    node.send_control(b"unread").unwrap();
    node.ports[CONTROL].as_mut().unwrap().failures = MAX_FAILURES;
    let until = clock.now() + Duration::from_millis(30);
    node.wait(&waiter, Some(until));
    assert!(clock.now() >= until);
    node.rejoin(&here(&node)).unwrap();
    node.send_control(b"new").unwrap();
    assert_eq!(next(&mut node, &mut [0; MAX_DATAGRAM]).len, 3);
}

#[test]
fn rejoin_without_the_interface_is_an_error_and_can_be_repeated() {
    let mut node = open(&config());
    let lo = here(&node);
    let mut gone = lo.clone();
    gone.interface.name = "gone0".to_owned();
    gone.interface.index = 99_999;
    gone.interface.addresses = vec![[192, 0, 2, 99].into()];
    let error = node.rejoin(&gone).unwrap_err().to_string();
    assert!(error.contains("gone0"), "{error}");
    assert!(node.needs_rejoin() && !node.is_on(&lo));
    node.rejoin(&lo).unwrap();
    assert!(!node.needs_rejoin() && node.is_on(&lo));
}

#[test]
fn nodes_use_the_port_range_of_their_station_and_any_port_once_it_is_full() {
    let config = config();
    let media = config.group.port();
    let nodes: Vec<StationSockets> = ports::of_nodes(media).map(|_| open(&config)).collect();
    let own = |node: &StationSockets| node.local_addr().port();
    // Other tests may be using some of these ports.
    let inside = |port: u16| ports::of_nodes(media).any(|one| one == port);
    let taken = nodes.iter().filter(|node| inside(own(node))).count();
    assert!(taken > 20, "{taken} of {}", nodes.len());
    let one_more = open(&config);
    assert!(own(&one_more) > 0 && !inside(own(&one_more)));
}

#[test]
fn send_to_a_closed_port_harms_nobody() {
    let config = config();
    let node = open(&config);
    let gone = open(&config).local_addr();
    for _ in 0..5 {
        node.send_to(gone, b"x").unwrap();
    }
    node.send_media(b"x").unwrap();
}

#[test]
fn port_that_is_not_shared_is_named() {
    let config = config();
    let holder = Socket::new(socket2::Domain::IPV4, socket2::Type::DGRAM, None).unwrap();
    let port = SocketAddr::from((Ipv4Addr::UNSPECIFIED, config.group.port()));
    holder.bind(&port.into()).unwrap();
    let error = StationSockets::open(&config).unwrap_err().to_string();
    let group = config.group;
    assert!(error.starts_with("address in use: "), "{error}");
    assert!(error.contains(&format!(
        "another program has exclusive use of {group}; stop that program or choose another --group"
    )));
}

#[test]
fn receive_buffer_size_is_reported() {
    let bytes = open(&config()).receive_buffer_bytes();
    assert!(
        (64 << 10..=setup::RECEIVE_BUFFER_BYTES).contains(&bytes),
        "{bytes}"
    );
}

#[test]
fn wait_reports_the_waker_and_the_other_source_with_and_without_a_bundle() {
    let mut node = open(&config());
    let other = Waiter::new().unwrap();
    let hung = Some(Clock::new().now() + TIMEOUT);
    for (is_bundled, is_urgent) in [(true, true), (true, false), (false, true), (false, false)] {
        node.bundled.take_if(|_| !is_bundled);
        let waiter = Waiter::new().unwrap();
        let mut wait = |until, other| {
            let woken = node.wait_for(&waiter, until, is_urgent, other);
            (woken.by_waker, woken.by_other)
        };
        waiter.waker().wake();
        other.waker().wake();
        assert_eq!(wait(hung, None), (true, false));
        assert_eq!(wait(hung, Some(other.source())), (false, true));
        assert_eq!(wait(Some(Instant::default()), None), (false, false));
    }
}

#[test]
fn only_an_unreachable_host_gets_the_hint_about_a_permission() {
    let text = |kind: io::ErrorKind| with_hint(&kind.into(), Some("allow it"));
    assert!(text(io::ErrorKind::HostUnreachable).ends_with("(allow it)"));
    assert!(!text(io::ErrorKind::NetworkDown).contains("allow it"));
}
