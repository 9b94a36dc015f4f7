//! Tests of the player across a change of leader.

use super::super::*;
use super::harness::*;
use lanradio_wire::control::Heartbeat;
use lanradio_wire::ids::PlanDigest;
use lanradio_wire::media::Flags;

/// Frames 0..10 of the leader of term 2 were heard on time.
fn following() -> Listener {
    let mut listener = Listener::new();
    listener.hears(&Heartbeat {
        term: term(2),
        ..beat(0)
    });
    (0..10).for_each(|n| listener.on_time(packet(n).term(2)));
    listener
}

#[test]
fn a_new_leader_with_another_plan_replaces_what_was_planned_and_not_played() {
    for (plan, replaced) in [(1, false), (3, true)] {
        let mut listener = following();
        let planned = (FrameIndex(8), PlanDigest(plan));
        (listener.player).handle_leader(term(3).short(), planned, "silence");
        let heard = due(9) + Duration::from_millis(60);
        assert_eq!(
            listener.receive(packet(8).term(3).plan(plan), heard),
            Ok(())
        );
        let held = |n| {
            let info = listener.player.frames().info(FrameIndex(n));
            info.map(|info| info.term.counter)
        };
        assert_eq!(held(7), Some(2));
        assert_eq!(held(8), Some(if replaced { 3 } else { 2 }));
        assert_eq!(held(9), (!replaced).then_some(2));
    }
}

#[test]
fn a_leader_is_told_of_when_its_heartbeat_names_it_in_full() {
    let mut listener = following();
    let planned = (FrameIndex(10), PlanDigest(1));
    for _ in 0..2 {
        (listener.player).handle_leader(term(3).short(), planned, "higher_term");
    }
    listener.on_time(packet(10).term(3));
    assert_eq!(listener.player.term(), None);
    listener.hears(&Heartbeat {
        term: term(3),
        ..beat(11)
    });
    listener.run_until(due(12));
    let words = listener.words();
    let leaders = words
        .iter()
        .filter(|word| matches!(word, Output::Leader { .. }));
    let expected = [leader(2, "first"), leader(3, "higher_term")];
    assert!(leaders.eq(&expected), "{words:?}");
}

#[test]
fn a_takeover_by_covers_and_a_claim_is_inaudible() {
    let mut listener = following();
    (10..13).for_each(|n| {
        let cover = packet(n).term(2).flags(Flags::COVER);
        listener.run_until(cover.due() + FRAME);
        assert_eq!(listener.receive(cover, cover.due() + FRAME * 2), Ok(()));
    });
    listener.run_until(due(15));
    (13..16).for_each(|n| assert_eq!(listener.receive(packet(n).term(3).plan(1), due(15)), Ok(())));
    (16..30).for_each(|n| listener.on_time(packet(n).term(3)));
    listener.run_until(play(29));
    assert_eq!(listener.stretches(), [(0, 30, true)]);
    assert_eq!(listener.player.statistics().rejected_total(), 0);
}

#[test]
fn heartbeat_that_waited_in_the_socket_does_not_rewind_the_player() {
    let mut listener = following();
    (10..100).for_each(|n| listener.on_time(packet(n).term(2)));
    let old = Heartbeat {
        term: term(2),
        ..beat(10)
    };
    assert_eq!(
        listener.player.handle_heartbeat(&old, due(10), due(99)),
        Ok(())
    );
    (100..150).for_each(|n| listener.on_time(packet(n).term(2)));
    listener.run_until(play(149));
    assert_eq!(listener.stretches(), [(0, 150, true)]);
}
