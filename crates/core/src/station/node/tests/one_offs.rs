//! Tests of tracks that play once within a loop.

use super::*;

const LEADER: NodeId = NodeId(1 << 32);

/// A station with a loop of tracks 0 and 1, and a sender of track 5 that heard of it.
fn loop_and_one_off(turn: Turn) -> (Bench, Bench) {
    let config = Config {
        node: LEADER,
        station: StationId(7),
        ..config()
    };
    let mut leader = Bench::with_loop(config, &[100, 100]);
    leader.run_until(at_ms(100));
    let mut one_off = Bench::new(super::config(), at_ms(100));
    one_off.turn = turn;
    one_off.add(5);
    one_off.finish(5, 60);
    one_off.node.set_listing(false);
    (leader, one_off)
}

/// Connects the two nodes for `ms` milliseconds. The leader accepts every proposal.
fn run(leader: &mut Bench, one_off: &mut Bench, ms: u64) {
    for _ in 0..ms / 100 {
        leader.run_until(leader.now + Duration::from_millis(100));
        one_off.wake(one_off.now.max(leader.now));
        let (_, mut beat) = leader.beats().pop().unwrap();
        beat.succession.http_port = 8_080;
        one_off.hear(&beat);
        one_off.fetch_plan(leader, one_off.now);
        one_off.wake(one_off.now + Duration::from_millis(1));
        let station = Some(leader.node.ctx.config.station);
        let hello = Message::Hello(hello_of(
            one_off.node.ctx.config.node,
            station,
            TakeoverReadiness::default(),
        ));
        leader
            .node
            .handle_control(addr(8), &hello, leader.now, leader.now);
        let log = std::mem::take(&mut one_off.log).into_iter();
        let is_event = |(_, output): &(Instant, NodeOutput)| matches!(output, NodeOutput::Event(_));
        let (events, outputs): (Vec<_>, Vec<_>) = log.partition(is_event);
        one_off.log = events;
        for (_, output) in outputs {
            if let NodeOutput::Propose { bytes, .. } = output {
                leader.node.handle_proposal(&bytes, leader.now).unwrap();
                leader.stock(5, 60);
            }
        }
    }
}

#[test]
fn a_song_sent_to_a_loop_plays_once_and_its_sender_ends() {
    let (mut leader, mut one_off) = loop_and_one_off(Turn::Once);
    run(&mut leader, &mut one_off, 3_000);
    assert!(!one_off.node.has_followed_to_own_end(), "not to its end");
    run(&mut leader, &mut one_off, 7_000);
    assert!(one_off.node.has_followed_to_own_end());
    let tracks = leader.songs_sent();
    assert!(tracks.starts_with(&[0, 1, 5, 0, 1, 0]), "{tracks:?}");
}

#[test]
fn sender_is_warned_if_its_song_cannot_be_copied() {
    let (mut leader, mut one_off) = loop_and_one_off(Turn::Once);
    for _ in 0..60 {
        run(&mut leader, &mut one_off, 100);
        leader.shelf.0.remove(&track(5));
    }
    assert!(leader.songs_sent().starts_with(&[0, 1, 0]));
    let events = one_off.events().into_iter();
    let warnings = events
        .filter(|event| matches!(event, Event::Warning(text) if text.contains("cannot copy it")));
    assert_eq!(warnings.count(), 1);
}

#[test]
fn the_loop_of_a_second_sender_joins_the_loop() {
    let (mut leader, mut one_off) = loop_and_one_off(Turn::Looped);
    run(&mut leader, &mut one_off, 12_000);
    assert!(!one_off.node.has_followed_to_own_end());
    let tracks = leader.songs_sent();
    assert!(tracks.starts_with(&[0, 1, 5, 0, 1, 5]), "{tracks:?}");
}

#[test]
fn a_one_off_keeps_its_place_while_there_is_time_to_encode_it() {
    for (encoded_ms, order) in [(2_500, [0, 1, 5, 0]), (3_500, [0, 1, 0, 5])] {
        let (mut leader, _) = loop_and_one_off(Turn::Once);
        leader.turn = Turn::Once;
        leader.add(5);
        leader.run_until(at_ms(encoded_ms));
        leader.finish(5, 60);
        leader.run_until(at_ms(8_000));
        assert_eq!(leader.songs_sent()[..4], order);
    }
}
