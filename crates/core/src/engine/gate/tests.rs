//! Tests of two gates with an attacker between them.

use super::*;
use lanradio_wire::ids::{Numbering, ShortTerm};
use lanradio_wire::keys::Key;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::{FrameIndex, PlanDigest, Slot, StationId, rtcp};

fn at(ms: u64) -> Instant {
    Instant::from_micros(ms * 1_000)
}

fn address(host: u8) -> SocketAddr {
    ([10, 0, 0, host], 5_010).into()
}

fn gate(host: u8, process: u64) -> Gate {
    let keys = Key::new([1; 32]).into();
    let group = ([239, 1, 1, 1], 5_004).into();
    Gate::new(
        keys,
        process << CLOCK_BITS | 1 << 30,
        address(host),
        group,
        at(0),
    )
}

fn receive(
    gate: &mut Gate,
    host: u8,
    channel: Channel,
    bytes: &[u8],
    ms: u64,
) -> Result<Option<Vec<u8>>, Refusal> {
    let datagram = Datagram {
        channel,
        from: address(host),
        arrived: at(ms),
        bytes,
    };
    Ok(gate
        .handle_datagram(&datagram)?
        .map(|admitted| admitted.bytes.into_owned()))
}

/// Sends a datagram from host 1 to host 2, each at its own local time, and delivers any greetings. Returns whether the datagram was
/// admitted at once, and whether it was admitted at all.
fn exchange(a: &mut Gate, b: &mut Gate, (a_ms, b_ms): (u64, u64)) -> (bool, bool) {
    let sealed = a.seal(Channel::Control, None, b"word", at(a_ms));
    let word = Ok(Some(b"word".to_vec()));
    let at_once = receive(b, 1, Channel::Control, &sealed, b_ms) == word;
    let later = b.poll_greeting(at(b_ms)).and_then(|(_, challenge)| {
        receive(a, 2, Channel::Unicast, &challenge, a_ms).ok()?;
        Some(receive(
            b,
            1,
            Channel::Unicast,
            &a.poll_greeting(at(a_ms))?.1,
            b_ms,
        ))
    });
    (at_once, at_once || later == Some(word))
}

fn pair() -> (Gate, Gate) {
    let (mut a, mut b) = (gate(1, 5), gate(2, 6));
    assert_eq!(exchange(&mut a, &mut b, (0, 0)), (false, true));
    (a, b)
}

fn one_datagram_per_channel() -> [(Channel, Vec<u8>); 4] {
    let identity = (ShortTerm::default(), PlanDigest(1), Flags::default());
    let frame = MediaPacket::place(
        &Numbering::of(StationId(7)),
        FrameIndex(3),
        Slot(3),
        false,
        identity,
        b"opus",
    );
    [
        (Channel::Media, frame.to_bytes()),
        (Channel::Rtcp, rtcp::bye(StationId(7), "name")),
        (Channel::Control, b"to all".to_vec()),
        (Channel::Unicast, b"to one".to_vec()),
    ]
}

#[test]
fn datagram_is_admitted_once_and_never_if_altered_or_truncated() {
    let (mut a, mut b) = pair();
    for (channel, plain) in one_datagram_per_channel() {
        let sealed = a.seal(channel, Some(address(2)), &plain, at(10));
        assert_eq!(receive(&mut b, 1, channel, &plain, 10), Err(Refusal::NoTag));
        for bit in 0..sealed.len() * 8 {
            let mut altered = sealed.clone();
            altered[bit / 8] ^= 1 << (bit % 8);
            assert!(
                receive(&mut b, 1, channel, &altered, 10).is_err(),
                "{channel:?}, {bit}"
            );
            assert!(receive(&mut b, 1, channel, &sealed[..bit / 8], 10).is_err());
        }
        assert!(receive(&mut b, 1, channel, &sealed, 10).unwrap().is_some());
        assert_eq!(
            receive(&mut b, 1, channel, &sealed, 11),
            Err(Refusal::Replayed)
        );
        assert_eq!(b.poll_greeting(at(11)), None);
    }
}

#[test]
fn sealed_rtp_and_rtcp_still_parse() {
    let [(_, frame), (_, bye), ..] = one_datagram_per_channel();
    let sealed = gate(1, 5).seal(Channel::Media, None, &frame, at(0));
    assert_eq!(MediaPacket::parse(&sealed), MediaPacket::parse(&frame));
    assert_eq!(sealed.len(), frame.len() + 16);
    let sealed = gate(1, 5).seal(Channel::Rtcp, None, &bye, at(0));
    assert_eq!(rtcp::goodbyes(&sealed), Ok(vec![StationId(7)]));
}

#[test]
fn copy_from_another_address_or_for_another_node_port_or_group_is_refused() {
    let (mut a, mut b) = pair();
    let wrong = Err(Refusal::WrongTag);
    let to_all = a.seal(Channel::Control, None, b"word", at(1));
    let to_another = a.seal(Channel::Unicast, Some(address(3)), b"word", at(1));
    assert_eq!(receive(&mut b, 9, Channel::Control, &to_all, 1), wrong);
    assert_eq!(receive(&mut b, 1, Channel::Unicast, &to_all, 1), wrong);
    assert_eq!(receive(&mut b, 1, Channel::Unicast, &to_another, 1), wrong);
    b.handle_move(address(2), ([239, 1, 1, 2], 5_004).into());
    assert_eq!(receive(&mut b, 1, Channel::Control, &to_all, 1), wrong);
}

#[test]
fn delayed_datagrams_are_admitted_for_two_seconds_in_any_order() {
    let (mut a, mut b) = pair();
    let [first, second, third] =
        [10, 11, 12].map(|ms| a.seal(Channel::Control, None, b"late", at(ms)));
    assert!(
        receive(&mut b, 1, Channel::Control, &second, 2_000)
            .unwrap()
            .is_some()
    );
    assert!(
        receive(&mut b, 1, Channel::Control, &first, 2_000)
            .unwrap()
            .is_some()
    );
    assert_eq!(
        receive(&mut b, 1, Channel::Control, &third, 2_020),
        Ok(None)
    );
    let (_, challenge) = b.poll_greeting(at(2_020)).unwrap();
    assert_eq!(
        receive(&mut a, 2, Channel::Unicast, &challenge, 2_020),
        Err(Refusal::Replayed)
    );
}

#[test]
fn replayed_session_is_refused_and_locks_out_no_member() {
    let (mut a, mut b) = (gate(1, 9), gate(2, 6));
    let hello = b.seal(Channel::Control, None, b"hello", at(0));
    receive(&mut a, 2, Channel::Control, &hello, 0).unwrap();
    let (_, greeting) = a.poll_greeting(at(0)).unwrap();
    let mut tomorrow = gate(2, 7);
    let mut greetings = 0;
    for ms in 0..10_000 {
        let recorded = a.seal(Channel::Control, None, b"yesterday", at(ms));
        assert_eq!(
            receive(&mut tomorrow, 1, Channel::Unicast, &greeting, ms),
            Err(Refusal::Replayed)
        );
        assert!(!matches!(
            receive(&mut tomorrow, 1, Channel::Control, &recorded, ms),
            Ok(Some(_))
        ));
        greetings += u32::from(tomorrow.poll_greeting(at(ms)).is_some());
    }
    assert!(greetings <= EAGER_GREETINGS + 40, "{greetings}");
    assert!(exchange(&mut gate(1, 8), &mut tomorrow, (0, 10_000)).1);
}

#[test]
fn restarted_process_replaces_the_old_one() {
    let (mut old, mut b) = pair();
    assert_eq!(exchange(&mut gate(1, 4), &mut b, (0, 100)), (false, true));
    let last_word = old.seal(Channel::Control, None, b"word", at(50));
    assert_eq!(
        receive(&mut b, 1, Channel::Control, &last_word, 101),
        Ok(None)
    );
}

#[test]
fn a_day_of_clock_drift_delays_no_datagram() {
    for a_ms in [999, 1_001] {
        let (mut a, mut b) = pair();
        assert!((1..86_400).all(|s| exchange(&mut a, &mut b, (s * a_ms, s * 1_000)).0));
        assert!(b.peers[&address(1)].seen.len() < 8);
    }
}

#[test]
fn paused_clock_costs_at_most_one_round_trip() {
    let (mut a, mut b) = pair();
    assert_eq!(exchange(&mut a, &mut b, (10, 60_000)), (false, true));
    assert_eq!(exchange(&mut a, &mut b, (20, 60_010)), (true, true));
    assert_eq!(exchange(&mut a, &mut b, (900_000, 60_020)), (true, true));
}

#[test]
fn the_second_key_is_accepted_until_it_is_retired() {
    let (mut a, mut b) = pair();
    b.keys.second = Some(std::mem::replace(&mut b.keys.first, Key::new([2; 32])));
    assert!(exchange(&mut a, &mut b, (10, 10)).0);
    b.keys.second = None;
    assert!(!exchange(&mut a, &mut b, (20, 20)).1);
}

#[test]
fn replays_of_many_old_processes_use_bounded_memory_and_displace_no_member() {
    let (mut a, mut b) = pair();
    for process in 10..10_000 {
        let recorded = gate(1, process).seal(Channel::Control, None, b"old", at(0));
        assert_eq!(
            receive(&mut b, 1, Channel::Control, &recorded, process),
            Ok(None)
        );
        assert!(b.unproven.len() <= MAX_PEERS && b.poll_greeting(at(process)).is_some());
    }
    assert!(exchange(&mut a, &mut b, (10_000, 10_000)).0);
}
