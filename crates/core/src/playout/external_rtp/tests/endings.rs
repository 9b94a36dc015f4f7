//! Tests of how a foreign stream ends, and what is reported then.

use super::*;

const OTHER: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 0, 0, 2));

fn off_air(world: &World) -> Option<(EndReason, Duration)> {
    let events = world.events.iter().zip(&world.event_times);
    let begin = Instant::from_micros(BEGIN_US);
    events.rev().find_map(|(output, at)| match output {
        Output::OffAir { reason } => Some((*reason, at.since(begin))),
        _ => None,
    })
}

#[test]
fn goodbye_ends_the_stream_after_all_received_packets_have_played() {
    for samples in [120, 480, 960, 2_880] {
        let mut world = World::new();
        let packets = Sender {
            samples,
            ..Sender::default()
        }
        .packets(2_010);
        world.deliver(packets.clone());
        world.goodbye(7);
        assert_eq!(off_air(&world), None);
        world.run_to(9_000_000);
        assert_eq!(world.places(), whole(&packets), "{samples}");
        assert_eq!(
            (world.concealed_samples(), world.statistics().concealed),
            (0, 0)
        );
        let (reason, after) = off_air(&world).unwrap();
        assert_eq!(reason, EndReason::Ended);
        assert!(after <= Duration::from_millis(2_540), "{after:?}");
        assert_eq!(world.appended % 960, 0, "the last block is whole");
    }
}

#[test]
fn goodbye_before_playback_starts_still_plays_the_stream() {
    let mut world = World::new();
    let packets = Sender::default().packets(100);
    world.deliver(packets.clone());
    world.goodbye(7);
    world.run_to(2_000_000);
    assert_eq!(
        (world.places(), world.concealed_samples()),
        (whole(&packets), 0)
    );
    assert_eq!(off_air(&world).unwrap().0, EndReason::Ended);
}

#[test]
fn goodbyes_that_are_not_the_senders_end_nothing() {
    let mut world = World::new();
    let packets = Sender::default().packets(4_000);
    for (k, sent) in packets.iter().enumerate() {
        world.run_to(sent.arrives_us);
        let _ = world.receive(sent);
        match k {
            50 => world.goodbye(8), // another source
            60 => world.foreign.handle_goodbyes(&[StationId(7)], OTHER),
            70 => world.goodbye(7), // forged: the sender continues
            _ => {}
        }
    }
    world.run_to(4_400_000);
    assert_eq!((off_air(&world), world.concealed_samples()), (None, 0));
}

#[test]
fn source_is_lost_after_5_s_without_playing_5_s_of_silence() {
    let mut world = World::new();
    world.deliver(Sender::default().packets(2_000));
    world.run_to(2_590_000);
    assert!(!world.foreign.stands_still());
    world.run_to(2_600_000);
    assert!(world.foreign.stands_still());
    world.run_to(20_000_000);
    let last_heard = Duration::from_micros(1_980_000);
    let (reason, after) = off_air(&world).unwrap();
    assert_eq!(
        (reason, after),
        (EndReason::SourceLost, last_heard + Duration::from_secs(5))
    );
    assert_eq!(
        (world.statistics().received, world.statistics().concealed),
        (100, 6)
    );
    assert!(world.foreign.poll_timeout().is_none() && !world.foreign.is_on_air());
}

#[test]
fn after_the_end_the_next_stream_is_played_like_the_first() {
    let mut world = World::new();
    world.deliver(Sender::default().packets(1_000));
    world.goodbye(7);
    world.run_to(3_000_000);
    let again = Sender {
        from_us: 3_000_000,
        source: 8,
        ..Sender::default()
    };
    world.deliver(again.packets(1_000));
    world.run_to(4_300_000);
    let events = world.events.iter().map(|output| match output {
        Output::OnAir { source, .. } => format!("on {}", source.0),
        Output::TunedIn { frame } => format!("tuned {frame}"),
        Output::OffAir { .. } => "off".into(),
        other => format!("{other:?}"),
    });
    let expected = ["on 7", "tuned 0", "off", "on 8", "tuned 50"];
    assert_eq!(events.collect::<Vec<_>>(), expected);
}

#[test]
fn the_listener_leaves_with_one_more_block() {
    let mut world = World::new();
    world.deliver(Sender::default().packets(2_000));
    let played = world.played_at.len();
    world.foreign.handle_finish();
    world.drain();
    assert_eq!(world.played_at.len(), played + 1);
    assert_eq!(world.foreign.poll_timeout(), None);
    world.deliver(
        Sender {
            from_us: 3_000_000,
            ..Sender::default()
        }
        .packets(1_000),
    );
    assert_eq!(world.played_at.len(), played + 1);
}
