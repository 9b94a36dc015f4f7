//! Tests of the player across a change of leader.

use super::super::*;
use super::harness::*;
use lanradio_wire::control::Heartbeat;
use lanradio_wire::ids::PlanDigest;
use lanradio_wire::media::Flags;

/// A listener that has received frames 0..10 on time from the leader of term 2.
fn following() -> Listener {
    let mut listener = Listener::new();
    listener.hears(&Heartbeat {
        term: term(2),
        ..beat(0)
    });
    for n in 0..10 {
        listener.on_time(packet(n).term(2));
    }
    listener
}

#[test]
fn new_leader_with_another_plan_replaces_unplayed_frames() {
    for (plan, replaced) in [(1, false), (3, true)] {
        let mut listener = following();
        let planned = (FrameIndex(8), PlanDigest(plan));
        listener
            .player
            .handle_leader(term(3).short(), planned, LeaderChange::Silence);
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
fn leader_is_reported_once_a_heartbeat_gives_its_full_term() {
    let mut listener = following();
    let planned = (FrameIndex(10), PlanDigest(1));
    for _ in 0..2 {
        listener
            .player
            .handle_leader(term(3).short(), planned, LeaderChange::HigherTerm);
    }
    listener.on_time(packet(10).term(3));
    assert_eq!(listener.player.term(), None);
    listener.hears(&Heartbeat {
        term: term(3),
        ..beat(11)
    });
    listener.run_until(due(12));
    let events = listener.events();
    let leaders = events
        .iter()
        .filter(|event| matches!(event, Decision::Leader { .. }));
    let expected = [
        leader(2, LeaderChange::First),
        leader(3, LeaderChange::HigherTerm),
    ];
    assert!(leaders.eq(&expected), "{events:?}");
}

#[test]
fn a_takeover_by_covers_and_a_claim_is_inaudible() {
    let mut listener = following();
    for n in 10..13 {
        let cover = packet(n).term(2).flags(Flags::COVER);
        listener.run_until(cover.due() + FRAME);
        assert_eq!(listener.receive(cover, cover.due() + FRAME * 2), Ok(()));
    }
    listener.run_until(due(15));
    for n in 13..16 {
        assert_eq!(listener.receive(packet(n).term(3).plan(1), due(15)), Ok(()));
    }
    for n in 16..30 {
        listener.on_time(packet(n).term(3));
    }
    listener.run_until(play(29));
    assert_eq!(listener.stretches(), [(0, 30, true)]);
    assert_eq!(listener.player.statistics().rejected_total(), 0);
}

#[test]
fn heartbeat_that_waited_in_the_socket_does_not_rewind_the_player() {
    let mut listener = following();
    for n in 10..100 {
        listener.on_time(packet(n).term(2));
    }
    let old = Heartbeat {
        term: term(2),
        ..beat(10)
    };
    assert_eq!(
        listener.player.handle_heartbeat(&old, due(10), due(99)),
        Ok(())
    );
    for n in 100..150 {
        listener.on_time(packet(n).term(2));
    }
    listener.run_until(play(149));
    assert_eq!(listener.stretches(), [(0, 150, true)]);
}

/// A listener that has received frames 0..100 from the leader of term 2.
fn far_ahead() -> Listener {
    let mut listener = following();
    for n in 10..100 {
        listener.on_time(packet(n).term(2));
    }
    listener
}

/// Delivers, in `slot`, the heartbeat of a leader in term 3 that has been paused since frame 20.
fn hear_paused_leader(listener: &mut Listener, number: u64, slot: u64) -> Result<(), Rejection> {
    let paused = Heartbeat {
        term: term(3),
        number,
        state: State::Idle,
        next: FrameIndex(20),
        ..beat(slot)
    };
    listener.run_until(due(slot));
    listener
        .player
        .handle_heartbeat(&paused, due(slot), due(slot))
}

#[test]
fn one_heartbeat_does_not_rewind_the_player_however_often_it_arrives() {
    let mut listener = far_ahead();
    for _ in 0..3 {
        let result = hear_paused_leader(&mut listener, 1, 99);
        assert_eq!(result, Err(Rejection::TooOld(FrameIndex(20))));
    }
    for n in 100..150 {
        listener.on_time(packet(n).term(2));
    }
    listener.run_until(play(149));
    assert_eq!(listener.stretches(), [(0, 150, true)]);
}

#[test]
fn heartbeat_of_the_true_leader_refutes_one_that_is_behind() {
    let mut listener = far_ahead();
    assert!(hear_paused_leader(&mut listener, 1, 99).is_err());
    listener.hears(&Heartbeat {
        term: term(2),
        ..beat(100)
    });
    assert!(hear_paused_leader(&mut listener, 2, 100).is_err());
}

#[test]
fn second_heartbeat_of_a_leader_that_is_behind_rewinds_the_player() {
    let mut listener = far_ahead();
    listener.has_leader_behind = true;
    assert!(hear_paused_leader(&mut listener, 1, 100).is_err());
    assert_eq!(hear_paused_leader(&mut listener, 2, 101), Ok(()));
    listener.on_time(packet(20).term(3).idle(90).marker());
    for n in 21..40 {
        listener.on_time(packet(n).term(3).idle(90));
    }
    listener.run_until(play(39 + 90));
    assert!(listener.events().contains(&Decision::Rewound));
    assert_eq!(listener.stretches(), [(0, 100, true), (20, 40, true)]);
}
