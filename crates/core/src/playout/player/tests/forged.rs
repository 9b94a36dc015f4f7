//! Tests of a listener that receives a few forged packets with the station's identifiers.

use proptest::prelude::*;

use super::super::*;
use super::harness::*;
use lanradio_wire::control::Heartbeat;

const MICRO: Duration = Duration::from_micros(1);

/// A listener that has received frames 0..100 and their heartbeats on time.
fn following() -> Listener {
    let mut listener = Listener::new();
    listener.deliver_real(0..100);
    listener
}

impl Listener {
    /// Delivers the real station's frames and heartbeats on time.
    fn deliver_real(&mut self, frames: std::ops::Range<u64>) {
        for n in frames {
            if n.is_multiple_of(5) {
                self.run_until(due(n) - MICRO);
                let _ = self.player.handle_heartbeat(&beat(n), due(n), due(n));
            }
            self.run_until(due(n) - MICRO);
            let _ = self.receive(packet(n), due(n));
        }
    }

    /// Asserts that frame `last` is played, and returns the number of frames concealed until then.
    fn concealed_until(&mut self, last: u64) -> u64 {
        self.run_until(play(last));
        assert_eq!(self.decided.last(), Some(&(last, true)));
        self.player.statistics().concealed
    }
}

#[test]
fn a_packet_or_heartbeat_of_the_near_future_makes_nothing_overdue() {
    let mut listener = following();
    let _ = listener.receive(packet(145), due(100));
    listener.deliver_real(100..200);
    let early = Heartbeat {
        sent_at_us: 200 * lanradio_wire::FRAME_MICROS + 900_000,
        ..beat(201)
    };
    let _ = listener.player.handle_heartbeat(&early, due(200), due(200));
    listener.deliver_real(200..1_000);
    assert_eq!(listener.concealed_until(999), 0);
}

#[test]
fn heartbeats_that_agree_on_a_far_future_make_nothing_overdue() {
    let mut listener = following();
    for k in 1..=3 {
        let early = Heartbeat {
            number: 100 + k,
            sent_at_us: 500_000_000,
            ..beat(100)
        };
        let _ = listener.player.handle_heartbeat(&early, due(100), due(100));
    }
    listener.deliver_real(100..1_000);
    assert_eq!(listener.concealed_until(999), 0);
}

#[test]
fn a_join_whose_first_packets_were_held_back_plays_on_time_soon_and_without_a_gap() {
    for held_back in [10, 20, 60] {
        let mut listener = Listener::new();
        for n in 0..held_back {
            let _ = listener.receive(packet(n), due(held_back));
        }
        listener.deliver_real(held_back..200);
        assert_eq!(
            listener.concealed_until(199),
            0,
            "{held_back} frames held back"
        );
        assert_eq!(listener.player.poll_timeout(), Some(play(200)));
    }
}

#[test]
fn frames_from_the_future_are_rejected() {
    let mut listener = following();
    for n in 200..900 {
        let refused = listener.receive(packet(n), due(100));
        assert_eq!(refused, Err(Rejection::TooFar(FrameIndex(n))));
    }
    listener.deliver_real(100..1_000);
    assert_eq!(listener.concealed_until(999), 0);
    assert_eq!(listener.player.statistics().duplicate, 0);
}

#[test]
fn a_machine_whose_clock_stood_still_plays_on_within_half_a_second() {
    let mut listener = following();
    let stood_still = FRAME * 250;
    for n in 350..500 {
        let arrives = due(n) - stood_still;
        listener.run_until(arrives - MICRO);
        let _ = listener.receive(packet(n), arrives);
    }
    listener.run_until(play(499) - stood_still);
    let stretches = listener.stretches();
    let (from, to, with_data) = stretches.last().copied().unwrap();
    assert!(from <= 350 + 25 && to == 500 && with_data, "{stretches:?}");
}

#[test]
fn consistent_forgeries_conceal_nothing_while_the_station_is_heard() {
    for (far, idle) in [(170_000, 0), (5_000, 0), (150, 50_000)] {
        let mut listener = following();
        for n in far..far + 10 {
            assert!(listener.receive(packet(n).idle(idle), due(100)).is_err());
        }
        listener.deliver_real(100..1_000);
        assert_eq!(listener.concealed_until(999), 0, "{far} {idle}");
    }
}

#[test]
fn replayed_packets_do_not_keep_a_dead_station_on_air() {
    let mut listener = following();
    let lost_at = due(99) + SOURCE_LOST_AFTER;
    for n in 100..400 {
        listener.run_until(due(n));
        let _ = listener.receive(packet(99), due(n));
        let _ = listener.receive(packet(50), due(n));
        let repeated = Heartbeat {
            number: n,
            sent_at_us: n * lanradio_wire::FRAME_MICROS,
            ..beat(95)
        };
        let _ = listener.player.handle_heartbeat(&repeated, due(n), due(n));
        assert_eq!(listener.player.is_off_air(), due(n) >= lost_at);
        listener.run_until(due(n));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(256))]
    #[test]
    #[ignore = "slow"]
    fn a_few_forged_packets_cost_little_and_the_tail_plays(
        forged in prop::collection::vec((100u64..800, 0u64..20_000, 0u64..3_000, any::<bool>()), 0..4),
    ) {
        let mut forged = forged;
        forged.sort_unstable();
        let mut listener = following();
        let mut from = 100;
        for (at, ahead, idle, marker) in forged {
            listener.deliver_real(from..at.max(from));
            from = at.max(from);
            let packet = Packet { marker, ..packet(at + ahead).idle(idle) };
            let _ = listener.receive(packet, due(from) - MICRO);
        }
        listener.deliver_real(from..1_500);
        listener.run_until(play(1_499));
        let (start, end, with_data) = listener.stretches().last().copied().unwrap();
        prop_assert!(end == 1_500 && with_data && start <= 1_000, "{:?}", listener.stretches());
        prop_assert!(listener.player.statistics().concealed <= 200, "{:?}", listener.stretches());
    }
}
