//! Tests of where playback starts.

use super::super::*;
use super::harness::*;
use lanradio_wire::control::Heartbeat;
use lanradio_wire::media::Flags;

fn preroll(low: u64) -> Vec<Decision> {
    let frames = (low..low + PREROLL).map(|index| Decision::Preroll {
        index: FrameIndex(index),
    });
    [Decision::Reset].into_iter().chain(frames).collect()
}

#[test]
fn a_listener_that_hears_the_first_frame_plays_from_it() {
    let mut listener = Listener::new();
    for n in 0..10 {
        listener.on_time(packet(n));
    }
    listener.run_until(play(9));
    assert_eq!(listener.events(), [tuned_in(0), Decision::Reset]);
    assert_eq!(listener.stretches(), [(0, 10, true)]);
}

#[test]
fn late_joiner_decodes_eight_frames_of_preroll() {
    let mut listener = Listener::new();
    for n in 100..118 {
        listener.on_time(packet(n));
    }
    listener.run_until(play(108) - Duration::from_micros(1));
    assert_eq!(listener.log, []);
    for n in 118..120 {
        listener.on_time(packet(n));
    }
    listener.run_until(play(119));
    assert_eq!(
        listener.events(),
        [vec![tuned_in(108)], preroll(100)].concat()
    );
    assert_eq!(listener.stretches(), [(108, 120, true)]);
    assert_eq!(listener.player.statistics().received, 12);
}

#[test]
fn missing_preroll_frames_are_output_without_payload() {
    let mut listener = Listener::new();
    for n in [100, 101, 102, 104, 106, 107, 108, 109] {
        listener.on_time(packet(n));
    }
    listener.run_until(play(109));
    assert_eq!(
        listener.events(),
        [vec![tuned_in(108)], preroll(100)].concat()
    );
    assert_eq!(listener.player.payload(FrameIndex(103)), None);
    assert_eq!(
        listener.player.payload(FrameIndex(104)),
        Some(104u64.to_be_bytes().as_slice())
    );
    assert_eq!(listener.player.statistics().concealed, 0);
}

#[test]
fn without_a_heartbeat_three_packets_must_agree() {
    let mut listener = Listener::new();
    listener.on_time(packet(50));
    listener.on_time(packet(51));
    // A duplicate does not count, and a packet that does not fit restarts the count.
    assert_eq!(listener.receive(packet(51), due(51)), Ok(()));
    assert!(!listener.player.is_accepted());
    listener.run_until(due(200));
    assert_eq!(
        (listener.log.len(), listener.player.is_accepted()),
        (0, false)
    );
    for n in 200..203 {
        listener.on_time(packet(n));
    }
    assert!(listener.player.is_accepted());
    listener.run_until(play(208));
    assert_eq!(listener.events()[0], tuned_in(208));
}

#[test]
fn heartbeat_and_one_packet_suffice_in_either_order() {
    for beat_first in [true, false] {
        let mut listener = Listener::new();
        let mut early = beat(100);
        early.run = Some(run(0, 0, None));
        if beat_first {
            listener.hears(&early);
            listener.on_time(packet(100));
        } else {
            listener.on_time(packet(100));
            listener.hears(&early);
        }
        listener.run_until(play(108));
        assert_eq!(
            listener.events()[..2],
            [leader(1, LeaderChange::First), tuned_in(108)]
        );
        assert_eq!(listener.player.leader_name(), "studio");
    }
}

#[test]
fn first_packets_out_of_order_do_not_hide_the_first_frame() {
    let mut listener = Listener::new();
    for (n, arrives) in [(2, 2), (1, 2), (3, 3), (0, 4), (4, 4)] {
        assert_eq!(listener.receive(packet(n), due(arrives)), Ok(()));
    }
    listener.run_until(play(4));
    assert_eq!(listener.stretches(), [(0, 5, true)]);
    assert_eq!(listener.events(), [tuned_in(0), Decision::Reset]);
}

#[test]
fn track_change_does_not_shorten_the_preroll() {
    let mut listener = Listener::new();
    let tracks = [track(0, "one"), track(104, "two")];
    listener.hears(&Heartbeat {
        tracks,
        ..beat(100)
    });
    for n in 100..120 {
        let flags = match n {
            103 => Flags::LAST_OF_TRACK,
            _ => Flags::default(),
        };
        listener.on_time(packet(n).flags(flags));
    }
    listener.run_until(play(119));
    assert_eq!(listener.stretches(), [(108, 120, true)]);
    let two = track(104, "two").map(Decision::Track);
    let events = [
        vec![leader(1, LeaderChange::First), tuned_in(108)],
        preroll(100),
    ]
    .concat();
    assert_eq!(listener.events(), [events, Vec::from_iter(two)].concat());
}

#[test]
fn a_listener_that_was_there_before_the_run_plays_from_its_start_even_if_that_is_lost() {
    let mut listener = Listener::new();
    listener.hears(&beat(0));
    for n in 1..5 {
        listener.on_time(packet(n));
    }
    listener.run_until(play(4));
    assert_eq!(listener.stretches(), [(0, 1, false), (1, 5, true)]);
}

#[test]
fn buffer_comes_from_the_listener_then_the_station_then_the_default() {
    let own = Duration::from_millis(40);
    let mut listener = Listener::with(Config {
        buffer: BufferChoice::Fixed(own),
        ..config()
    });
    listener.hears(&Heartbeat {
        buffer_ms: 900,
        ..beat(0)
    });
    assert_eq!(listener.player.buffer(), own);
    listener.on_time(packet(0));
    assert_eq!(listener.player.poll_timeout(), Some(due(0) + own));
    let mut listener = Listener::new();
    assert_eq!(listener.player.buffer(), BUFFER);
    listener.hears(&Heartbeat {
        buffer_ms: 900,
        ..beat(0)
    });
    assert_eq!(listener.player.buffer(), Duration::from_millis(900));
}

#[test]
fn a_run_that_is_over_before_a_decoder_is_ready_is_waited_out() {
    let mut listener = Listener::new();
    listener.hears(&Heartbeat {
        run: Some(run(0, 0, Some(105))),
        ..beat(100)
    });
    for n in 100..105 {
        listener.on_time(packet(n));
    }
    let over = State::Over(EndReason::Ended);
    listener.hears(&Heartbeat {
        run: Some(run(0, 0, Some(105))),
        state: over,
        ..beat(106)
    });
    listener.run_until(play(120));
    assert_eq!(
        listener.events(),
        [leader(1, LeaderChange::First), off_air(EndReason::Ended)]
    );
    assert_eq!(listener.decided, []);
}

#[test]
fn copies_do_not_keep_a_listener_from_joining() {
    let mut listener = Listener::new();
    for n in 50..53 {
        listener.on_time(packet(n));
        assert_eq!(listener.receive(packet(n), due(n)), Ok(()));
    }
    assert!(listener.player.is_accepted());
}

#[test]
fn received_frames_are_decided_in_batches_without_a_gap() {
    let mut listener = Listener::with(Config {
        batches: true,
        buffer: BufferChoice::Fixed(Duration::from_millis(500)),
        ..config()
    });
    let lost = 60;
    let mut turns = 0;
    for n in 0..100 {
        // Wake the player only at its own timeouts.
        while let Some(at) = listener.player.poll_timeout().filter(|at| *at <= due(n)) {
            let before = listener.decided.len();
            listener.run_until(at);
            assert!(!listener.player.has_gap(), "at {at}");
            turns += usize::from(listener.decided.len() > before);
        }
        if n != lost {
            assert_eq!(listener.receive(packet(n), due(n)), Ok(()));
        }
    }
    assert!((10..=20).contains(&turns), "{turns} for 75 frames");
    // The lost frame is waited for to the last moment.
    listener.run_until(due(99 + 25));
    let concealed = listener.decided.iter().filter(|(_, with_data)| !with_data);
    assert_eq!(concealed.map(|(n, _)| *n).collect::<Vec<_>>(), [lost]);
}

#[test]
fn frame_is_due_on_arrival_if_the_buffer_is_very_short() {
    let mut listener = Listener::with(Config {
        batches: true,
        buffer: BufferChoice::Fixed(Duration::from_millis(20)),
        output_latency: Duration::from_millis(15),
        ..config()
    });
    for n in 0..20 {
        listener.on_time(packet(n));
    }
    listener.run_until(due(20));
    assert_eq!(listener.receive(packet(20), due(20)), Ok(()));
    assert_eq!(listener.player.poll_timeout(), Some(due(20)));
    listener.run_until(due(20));
    assert_eq!(listener.decided.last(), Some(&(20, true)));
}
