//! Tests of a foreign sender that restarts, and of two senders at once.

use super::*;

fn tuned_in(world: &World) -> Vec<Instant> {
    let events = world.events.iter().zip(&world.event_times);
    events
        .filter(|(output, _)| matches!(output, Output::TunedIn { .. }))
        .map(|(_, at)| *at)
        .collect()
}

fn sources(world: &World) -> Vec<u32> {
    let source = |output: &Output| match output {
        Output::OnAir { source, .. } => Some(source.0),
        _ => None,
    };
    world.events.iter().filter_map(source).collect()
}

fn went_off_air(world: &World) -> bool {
    world
        .events
        .iter()
        .any(|output| matches!(output, Output::OffAir { .. }))
}

#[test]
fn source_is_accepted_at_its_third_consecutive_packet_and_loses_none() {
    let mut world = World::new();
    let packets = Sender::default().packets(200);
    let believed = packets.iter().map(|sent| {
        let _ = world.receive(sent);
        world.foreign.is_on_air()
    });
    assert_eq!(believed.take(3).collect::<Vec<_>>(), [false, false, true]);
    assert_eq!(
        (sources(&world), world.foreign.from()),
        (vec![7], Some(HOST))
    );
    world.run_to(540_000);
    assert_eq!(world.places(), [(0, 0), (1, 960), (2, 1_920)]);
}

#[test]
fn streams_that_only_resemble_opus_are_rejected_and_counted() {
    let distortions: [fn(usize, &mut Sent); 4] = [
        |_, sent| sent.timestamp = 5, // video: one timestamp for a whole picture
        |k, sent| sent.timestamp = sent.timestamp.wrapping_add(840 * k as u32), // another clock
        |k, sent| sent.seq = sent.seq.wrapping_add(k as u16), // two streams in one
        |k, sent| sent.samples = [960, 120][k % 2], // random bytes
    ];
    for distort in distortions {
        let mut world = World::new();
        let mut packets = Sender::default().packets(2_000);
        for (k, sent) in packets.iter_mut().enumerate() {
            distort(k, sent);
        }
        world.deliver(packets);
        assert!(!world.foreign.is_on_air() && world.played_at.is_empty());
        assert!(world.rejected("foreign") >= 98);
    }
}

#[test]
fn a_restarted_sender_is_played_within_a_second_and_nothing_of_either_is_lost() {
    let again = Sender {
        from_us: 5_000_000,
        id: 1_000,
        ..Sender::default()
    };
    let table = [
        (
            "new source",
            Sender {
                source: 8,
                seq: 17,
                timestamp: 99,
                ..again
            },
        ),
        (
            "an hour later",
            Sender {
                timestamp: 48_000 * 3_600,
                seq: 9_000,
                ..again
            },
        ),
        (
            "an hour earlier",
            Sender {
                timestamp: 0xffff_0000 - 48_000 * 3_600,
                seq: 50_000,
                ..again
            },
        ),
        (
            "numbers go on, time leaps back",
            Sender {
                seq: 65_000 + 200,
                timestamp: 50_000,
                ..again
            },
        ),
        (
            "time goes on, numbers leap",
            Sender {
                seq: 20_000,
                timestamp: 0xffff_0000 + 4_000 * 48 / 3,
                ..again
            },
        ),
    ];
    for silence_ms in [320, 1_000, 4_000] {
        for (name, second) in table {
            let mut world = World::new();
            let old = Sender::default().packets(5_000 - silence_ms);
            let new = second.packets(5_000);
            world.deliver([old.clone(), new.clone()].concat());
            world.run_to(10_400_000);
            let heard: Vec<_> = world.places().into_iter().map(|(id, _)| id).collect();
            let sent: Vec<_> = [&old[..], &new[..new.len() - 5]]
                .concat()
                .iter()
                .map(|sent| sent.id)
                .collect();
            assert_eq!(heard[..sent.len()], sent, "{name} after {silence_ms} ms");
            let [_, second_at] = tuned_in(&world)[..] else {
                panic!("{name}: {:?}", world.events)
            };
            let waited = second_at.since(Instant::from_micros(BEGIN_US + 5_000_000));
            assert!(waited <= Duration::from_secs(1), "{name}: {waited:?}");
            assert!(!went_off_air(&world), "{name}");
            assert!(
                world.concealed_samples() <= 7 * 960,
                "{name}: {}",
                world.concealed_samples()
            );
        }
    }
}

#[test]
fn a_sender_that_starts_again_with_the_same_numbers_is_played_from_its_beginning() {
    let mut world = World::new();
    let sender = Sender {
        samples: 240,
        ..Sender::default()
    };
    let again = Sender {
        from_us: 6_000_000,
        id: 5_000,
        ..sender
    };
    world.deliver([sender.packets(5_000), again.packets(3_000)].concat());
    let ids: Vec<_> = world.places().into_iter().map(|(id, _)| id).collect();
    let switch = ids.iter().position(|id| *id == 5_000).unwrap();
    assert_eq!((switch, ids.contains(&999)), (1_000, true));
    assert!(tuned_in(&world)[1] <= Instant::from_micros(BEGIN_US + 7_000_000));
}

#[test]
fn suspended_sender_that_resumes_late_is_played_again_within_a_second() {
    let mut world = World::new();
    let mut packets = Sender::default().packets(10_000);
    for sent in &mut packets[200..] {
        sent.arrives_us += 3_000_000;
    }
    world.deliver(packets);
    let [_, second_at] = tuned_in(&world)[..] else {
        panic!("{:?}", world.events)
    };
    let waited = second_at.since(Instant::from_micros(BEGIN_US + 7_000_000));
    assert!(waited <= Duration::from_secs(1), "{waited:?}");
    assert!(world.played_at.len() > 400 && world.concealed_samples() <= 6 * 960);
}

#[test]
fn three_second_outage_is_three_seconds_of_silence() {
    let mut world = World::new();
    let packets = Sender::default().packets(10_000);
    let expected = whole(&packets);
    let heard = [&packets[..200], &packets[350..]].concat();
    world.deliver(heard);
    world.run_to(10_400_000);
    assert!(world.places().iter().all(|place| expected.contains(place)));
    assert_eq!(
        (world.concealed_samples(), world.statistics().lost),
        (150 * 960, 150)
    );
    assert_eq!(tuned_in(&world).len(), 1);
}

#[test]
fn second_sender_is_rejected_and_counted_until_the_first_falls_silent() {
    let mut world = World::new();
    let first = Sender::default().packets(5_000);
    let other = Sender {
        source: 9,
        from_us: 7_000,
        id: 5_000,
        ..Sender::default()
    };
    let other = other.packets(8_000);
    world.deliver([first.clone(), other].concat());
    let ids: Vec<_> = world.places().into_iter().map(|(id, _)| id).collect();
    let switch = ids.iter().position(|id| *id >= 5_000).unwrap();
    assert_eq!(ids[..switch], (0..250).collect::<Vec<_>>());
    // The second sender is played from the first packets that it sent after the first sender fell silent.
    assert!((5_249..5_252).contains(&ids[switch]), "{}", ids[switch]);
    assert_eq!(sources(&world), [7, 9]);
    let refused = world.rejected("other_source");
    assert!((260..270).contains(&refused), "{refused}");
    assert!(world.concealed_samples() <= 7 * 960);
}

#[test]
fn first_of_two_senders_is_kept_after_the_listener_was_suspended() {
    let mut world = World::new();
    let first = Sender {
        from_us: 7_000,
        ..Sender::default()
    };
    let other = Sender {
        source: 9,
        id: 5_000,
        ..Sender::default()
    };
    // The first sender starts slightly earlier, but from then on each of its packets arrives after the other's.
    let first = first.packets(6_000);
    let mut packets = [&first[..], &other.packets(6_000)[4..]].concat();
    packets.sort_by_key(|sent| sent.arrives_us);
    let until = |us: u64| packets.partition_point(|sent| sent.arrives_us < us);
    let (stopped, resumed) = (until(2_000_000), until(5_000_000));
    assert_eq!(packets[stopped].source, 9);
    world.deliver(packets[..stopped].to_vec());
    world.now = Instant::from_micros(BEGIN_US + 5_000_000);
    world.read_late(&packets[stopped..resumed]);
    world.deliver(packets[resumed..].to_vec());
    let places = world.places();
    assert_eq!(places, whole(&first)[..places.len()]);
    assert_eq!((sources(&world), world.concealed_samples()), (vec![7], 0));
}

#[test]
fn flood_of_forged_sources_is_not_played_and_does_not_block_the_real_one() {
    let mut world = World::new();
    let mut packets = Sender::default().packets(3_000);
    for k in 0..30_000 {
        packets.push(Sent {
            source: 1_000_000 + k,
            seq: k as u16,
            timestamp: k,
            samples: 960,
            arrives_us: 60_000 + u64::from(k) * 90,
            id: 9_999,
        });
    }
    world.deliver(packets);
    assert_eq!(sources(&world), [7]);
    assert_eq!(
        (world.concealed_samples(), world.rejected("other_source")),
        (0, 30_000)
    );
}

#[test]
fn sender_that_is_too_fast_does_not_build_up_latency() {
    let mut world = World::new();
    let mut packets = Sender::default().packets(90_000);
    // As ffmpeg sends without -re, but at one and a half times the speed.
    packets
        .iter_mut()
        .for_each(|sent| sent.arrives_us = sent.arrives_us * 2 / 3);
    world.deliver(packets);
    let held = world.foreign.held();
    assert!(held <= Duration::from_secs(3), "{held:?}");
    world.run_to(80_000_000);
    assert!(!world.foreign.is_on_air());
}

#[test]
fn timestamp_from_before_the_local_clock_started_is_too_old() {
    let mut world = World::new();
    world.now = Instant::from_micros(100_000);
    let mut sent = Sender::default().packets(100);
    for packet in &sent {
        let _ = world.receive(packet);
    }
    let packet = &mut sent[0];
    packet.seq = packet.seq.wrapping_sub(100);
    packet.timestamp = packet.timestamp.wrapping_sub(200 * 48_000);
    assert_eq!(
        world.receive(packet),
        Err(ExternalRejection::TooOld(StationId(7), packet.seq))
    );
}
