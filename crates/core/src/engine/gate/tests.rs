//! Two gates, and somebody between them.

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
    let (keys, group) = (Key::new([1; 32]).into(), ([239, 1, 1, 1], 5_004).into());
    Gate::new(
        keys,
        process << CLOCK_BITS | 1 << 30,
        address(host),
        group,
        at(0),
    )
}

fn hear(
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

/// Host 1 speaks at its time, host 2 hears at its own, and greetings pass. Whether it got in at once, and whether at all.
fn say(a: &mut Gate, b: &mut Gate, (a_ms, b_ms): (u64, u64)) -> (bool, bool) {
    let sealed = a.seal(Channel::Control, None, b"word", at(a_ms));
    let word = Ok(Some(b"word".to_vec()));
    let at_once = hear(b, 1, Channel::Control, &sealed, b_ms) == word;
    let later = b.poll_greeting(at(b_ms)).and_then(|(_, question)| {
        hear(a, 2, Channel::Unicast, &question, a_ms).ok()?;
        Some(hear(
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
    assert_eq!(say(&mut a, &mut b, (0, 0)), (false, true));
    (a, b)
}

fn of_each_port() -> [(Channel, Vec<u8>); 4] {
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
fn a_datagram_gets_in_once_and_not_with_any_bit_changed_or_byte_missing() {
    let (mut a, mut b) = pair();
    for (channel, plain) in of_each_port() {
        let sealed = a.seal(channel, Some(address(2)), &plain, at(10));
        assert_eq!(hear(&mut b, 1, channel, &plain, 10), Err(Refusal::NoTag));
        for bit in 0..sealed.len() * 8 {
            let mut altered = sealed.clone();
            altered[bit / 8] ^= 1 << (bit % 8);
            assert!(
                hear(&mut b, 1, channel, &altered, 10).is_err(),
                "{channel:?}, {bit}"
            );
            assert!(hear(&mut b, 1, channel, &sealed[..bit / 8], 10).is_err());
        }
        assert!(hear(&mut b, 1, channel, &sealed, 10).unwrap().is_some());
        assert_eq!(
            hear(&mut b, 1, channel, &sealed, 11),
            Err(Refusal::Replayed)
        );
        assert_eq!(b.poll_greeting(at(11)), None);
    }
}

#[test]
fn sealed_rtp_and_rtcp_read_as_before() {
    let [(_, frame), (_, bye), ..] = of_each_port();
    let sealed = gate(1, 5).seal(Channel::Media, None, &frame, at(0));
    assert_eq!(MediaPacket::parse(&sealed), MediaPacket::parse(&frame));
    assert_eq!(sealed.len(), frame.len() + 16);
    let sealed = gate(1, 5).seal(Channel::Rtcp, None, &bye, at(0));
    assert_eq!(rtcp::goodbyes(&sealed), Ok(vec![StationId(7)]));
}

#[test]
fn a_copy_from_another_address_or_for_another_node_port_or_group_is_worthless() {
    let (mut a, mut b) = pair();
    let wrong = Err(Refusal::WrongTag);
    let to_all = a.seal(Channel::Control, None, b"word", at(1));
    let to_another = a.seal(Channel::Unicast, Some(address(3)), b"word", at(1));
    assert_eq!(hear(&mut b, 9, Channel::Control, &to_all, 1), wrong);
    assert_eq!(hear(&mut b, 1, Channel::Unicast, &to_all, 1), wrong);
    assert_eq!(hear(&mut b, 1, Channel::Unicast, &to_another, 1), wrong);
    b.handle_move(address(2), ([239, 1, 1, 2], 5_004).into());
    assert_eq!(hear(&mut b, 1, Channel::Control, &to_all, 1), wrong);
}

#[test]
fn what_was_held_back_gets_in_for_two_seconds_in_any_order() {
    let (mut a, mut b) = pair();
    let [first, second, third] =
        [10, 11, 12].map(|ms| a.seal(Channel::Control, None, b"late", at(ms)));
    assert!(
        hear(&mut b, 1, Channel::Control, &second, 2_000)
            .unwrap()
            .is_some()
    );
    assert!(
        hear(&mut b, 1, Channel::Control, &first, 2_000)
            .unwrap()
            .is_some()
    );
    assert_eq!(hear(&mut b, 1, Channel::Control, &third, 2_020), Ok(None));
    let (_, question) = b.poll_greeting(at(2_020)).unwrap();
    assert_eq!(
        hear(&mut a, 2, Channel::Unicast, &question, 2_020),
        Err(Refusal::Replayed)
    );
}

#[test]
fn a_recording_with_its_greetings_is_nobody_and_keeps_nobody_out() {
    let (mut a, mut b) = (gate(1, 9), gate(2, 6));
    let hello = b.seal(Channel::Control, None, b"hello", at(0));
    hear(&mut a, 2, Channel::Control, &hello, 0).unwrap();
    let (_, greeting) = a.poll_greeting(at(0)).unwrap();
    let (mut tomorrow, mut greetings) = (gate(2, 7), 0);
    for ms in 0..10_000 {
        let recorded = a.seal(Channel::Control, None, b"yesterday", at(ms));
        assert_eq!(
            hear(&mut tomorrow, 1, Channel::Unicast, &greeting, ms),
            Err(Refusal::Replayed)
        );
        assert!(!matches!(
            hear(&mut tomorrow, 1, Channel::Control, &recorded, ms),
            Ok(Some(_))
        ));
        greetings += u32::from(tomorrow.poll_greeting(at(ms)).is_some());
    }
    assert!(greetings <= EAGER_GREETINGS + 40, "{greetings}");
    assert!(say(&mut gate(1, 8), &mut tomorrow, (0, 10_000)).1);
}

#[test]
fn a_process_that_is_started_again_takes_the_place_of_the_old_one() {
    let (mut old, mut b) = pair();
    assert_eq!(say(&mut gate(1, 4), &mut b, (0, 100)), (false, true));
    let last_word = old.seal(Channel::Control, None, b"word", at(50));
    assert_eq!(hear(&mut b, 1, Channel::Control, &last_word, 101), Ok(None));
}

#[test]
fn a_day_of_clocks_that_drift_apart_holds_nothing_up() {
    for a_ms in [999, 1_001] {
        let (mut a, mut b) = pair();
        assert!((1..86_400).all(|s| say(&mut a, &mut b, (s * a_ms, s * 1_000)).0));
        assert!(b.peers[&address(1)].seen.len() < 8);
    }
}

#[test]
fn a_clock_that_stood_still_costs_a_round_trip_at_most() {
    let (mut a, mut b) = pair();
    assert_eq!(say(&mut a, &mut b, (10, 60_000)), (false, true));
    assert_eq!(say(&mut a, &mut b, (20, 60_010)), (true, true));
    assert_eq!(say(&mut a, &mut b, (900_000, 60_020)), (true, true));
}

#[test]
fn the_second_key_is_accepted_until_it_is_retired() {
    let (mut a, mut b) = pair();
    b.keys.second = Some(std::mem::replace(&mut b.keys.first, Key::new([2; 32])));
    assert!(say(&mut a, &mut b, (10, 10)).0);
    b.keys.second = None;
    assert!(!say(&mut a, &mut b, (20, 20)).1);
}

#[test]
fn years_of_recordings_fill_no_memory_and_displace_no_member() {
    let (mut a, mut b) = pair();
    for process in 10..10_000 {
        let recorded = gate(1, process).seal(Channel::Control, None, b"old", at(0));
        assert_eq!(
            hear(&mut b, 1, Channel::Control, &recorded, process),
            Ok(None)
        );
        assert!(b.unproven.len() <= MAX_PEERS && b.poll_greeting(at(process)).is_some());
    }
    assert!(say(&mut a, &mut b, (10_000, 10_000)).0);
}
