//! Tests of cuts. The simulator has those that need a leader.

use super::super::*;
use super::harness::*;
use lanradio_wire::control::Heartbeat;
use lanradio_wire::cut::Cut;
use lanradio_wire::media::Flags;

fn cut(at: u64, until: u64) -> Cut {
    Cut::default().next(FrameIndex(at), FrameIndex(until))
}

/// A listener that has received 20 frames.
fn playing(config: Config) -> Listener {
    let mut listener = Listener::with(config);
    listener.hears(&beat(0));
    for index in 0..20 {
        listener.on_time(packet(index));
    }
    listener
}

#[test]
fn stale_frames_are_dropped_and_refused_until_a_new_leader_lacks_the_cut() {
    let mut listener = playing(config());
    // This cover was sent before its heir heard of the cut.
    let early = packet(21).flags(Flags::COVER);
    assert_eq!(listener.receive(early, due(19)), Ok(()));
    listener.hears(&Heartbeat {
        cut: cut(15, 20),
        ..beat(20)
    });
    let held = |listener: &Listener, index| listener.player.frames().contains(FrameIndex(index));
    assert_eq!(
        [14, 15, 19, 21].map(|index| held(&listener, index)),
        [true, false, false, false]
    );
    let missing = listener.player.missing(due(20));
    let backlog = missing.iter().filter(|missing| missing.is_backlog);
    assert!(backlog.map(|missing| missing.index.0).eq(15..20));

    let cover = packet(20).flags(Flags::COVER);
    let replaced = Err(Rejection::Replaced(FrameIndex(20)));
    assert_eq!(listener.receive(cover, due(20)), replaced);
    assert_eq!(listener.receive(cover.cut(1), due(20)), Ok(()));

    listener.hears(&Heartbeat {
        term: term(2),
        ..beat(21)
    });
    listener.on_time(packet(21).term(2));
    assert!(held(&listener, 21));
}

#[test]
fn run_that_starts_in_the_past_does_not_lengthen_an_adaptive_buffer() {
    for is_announced_first in [true, false] {
        let mut listener = playing(Config {
            buffer: BufferChoice::Auto {
                min: BUFFER,
                max: 10 * BUFFER,
            },
            ..config()
        });
        let resumed = Heartbeat {
            sent_at_us: Slot(109).due_us(),
            run: Some(run(20, 100, None)),
            cut: cut(20, 29),
            ..beat(20)
        };
        listener.hears(&Heartbeat {
            state: State::Idle,
            run: Some(run(0, 0, Some(20))),
            ..beat(20)
        });
        listener.run_until(due(109));
        if is_announced_first {
            listener.hears(&resumed);
        }
        for index in 20..29 {
            let overdue = Packet {
                marker: index == 20,
                ..packet(index).idle(80).cut(1)
            };
            assert_eq!(listener.receive(overdue, due(109)), Ok(()));
        }
        listener.hears(&resumed);
        for index in 29..200 {
            listener.on_time(packet(index).idle(80).cut(1));
        }
        assert_eq!(listener.player.buffer(), BUFFER);
        assert_eq!(listener.player.statistics().concealed, 0);
    }
}
