//! Tests of the monitor against a stream in virtual time.

use super::*;
use lanradio_wire::{FRAME, FrameIndex, StationId};

const START: Instant = Instant::from_micros(5_000_000);
const SECOND: Duration = Duration::from_secs(1);
const PLAYING: Expected = Expected {
    heartbeats: Some(StationId(7)),
    frames: true,
    seeks: false,
    must_poll: false,
};
const PAUSED: Expected = Expected {
    frames: false,
    ..PLAYING
};
const WAITING: Expected = Expected {
    heartbeats: None,
    frames: false,
    seeks: true,
    must_poll: false,
};

/// What the network does to the leader's multicast.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Air {
    /// This percentage of packets is lost.
    Loses(u64),
    /// Packets arrive in bursts, this many slots apart.
    Bursts(u64),
    NoFrames,
    NoHeartbeats,
    /// Nothing is sent, by multicast or unicast.
    LeaderDead,
}

const GOOD: Air = Air::Loses(0);
const MISSING: Air = Air::Loses(100);

struct Bench {
    monitor: MulticastHealth,
    expected: Expected,
    now: Instant,
    slot: u64,
    random: Random,
    held: Vec<Heard>,
    log: Vec<(Instant, Output)>,
}

impl Bench {
    /// A monitor after ten seconds of good reception.
    fn new(expected: Expected) -> Bench {
        let mut bench = Bench {
            monitor: MulticastHealth::new(START, 1, false),
            expected,
            now: START,
            slot: 0,
            random: Random::new(1),
            held: Vec::new(),
            log: Vec::new(),
        };
        bench.run(GOOD, SECOND * 10);
        assert_eq!(bench.outputs(), []);
        bench
    }

    fn run(&mut self, air: Air, time: Duration) {
        for _ in 0..time.div_duration_f64(FRAME) as u64 {
            let next = self.now + FRAME;
            while let Some(at) = self.monitor.poll_timeout().filter(|at| *at < next) {
                self.now = self.now.max(at);
                self.wake();
                assert!(self.monitor.poll_timeout() != Some(at), "it spins");
            }
            self.now = next;
            self.slot += 1;
            if air != Air::LeaderDead {
                self.send(air);
            }
            self.wake();
        }
    }

    fn send(&mut self, air: Air) {
        let frame = self
            .expected
            .frames
            .then_some((Heard::Frame(FrameIndex(self.slot)), Heard::UnicastFrame));
        let beats = self.expected.heartbeats.is_some() && self.slot.is_multiple_of(5);
        for (multicast, unicast) in frame
            .into_iter()
            .chain(beats.then_some((Heard::Heartbeat, Heard::UnicastHeartbeat)))
        {
            let is_lost = match air {
                Air::Loses(percent) => self.random.bits() % 100 < percent,
                Air::NoFrames => multicast != Heard::Heartbeat,
                Air::NoHeartbeats => multicast == Heard::Heartbeat,
                Air::Bursts(_) | Air::LeaderDead => false,
            };
            self.held.extend((!is_lost).then_some(multicast));
            if !matches!(air, Air::Bursts(slots) if !self.slot.is_multiple_of(slots)) {
                self.held
                    .drain(..)
                    .for_each(|heard| self.monitor.handle_heard(heard, self.now));
            }
            if self.monitor.wants_unicast() {
                self.monitor.handle_heard(unicast, self.now);
            }
        }
    }

    fn wake(&mut self) {
        self.monitor.handle_timeout(self.expected, self.now);
        while let Some(output) = self.monitor.poll_output() {
            self.log.push((self.now, output));
        }
    }

    fn set_link(&mut self, link: Link) {
        self.monitor.set_link(link, self.now);
        self.wake();
    }

    /// All outputs but the periodic renewals.
    fn outputs(&self) -> Vec<Output> {
        let outputs = self.log.iter().map(|(_, output)| *output);
        outputs.filter(|output| *output != Output::Renew).collect()
    }

    fn events(&self) -> Vec<HealthEvent> {
        let event = |output| match output {
            Output::Report(event) => Some(event),
            _ => None,
        };
        self.outputs().into_iter().filter_map(event).collect()
    }

    fn times(&self, wanted: Output) -> Vec<Instant> {
        let log = self.log.iter().filter(|(_, output)| *output == wanted);
        log.map(|(at, _)| *at).collect()
    }
}

#[test]
fn missing_lossy_or_bursty_multicast_is_one_outage_until_it_is_good_again() {
    let playing = [
        MISSING,
        Air::Loses(40),
        Air::Loses(10),
        Air::Bursts(15),
        Air::NoFrames,
        Air::NoHeartbeats,
    ];
    let cases = playing
        .map(|air| (PLAYING, air))
        .into_iter()
        .chain([(PAUSED, MISSING)]);
    for (expected, air) in cases {
        let mut bench = Bench::new(expected);
        bench.run(air, SECOND * if air == Air::Loses(10) { 15 } else { 1 });
        assert_eq!(bench.events(), [HealthEvent::Outage], "{air:?}");
        bench.run(air, SECOND * 600);
        bench.run(GOOD, SECOND * 8);
        assert!(
            bench.monitor.wants_unicast() && bench.events().len() == 1,
            "{air:?}"
        );
        bench.run(GOOD, SECOND * 3);
        assert!(
            matches!(bench.events()[1..], [HealthEvent::Recovered { .. }]),
            "{air:?}"
        );
        assert!(!bench.monitor.wants_unicast(), "{air:?}");
    }
}

#[test]
fn slight_loss_is_left_to_repair_unless_it_causes_a_gap() {
    let mut bench = Bench::new(PLAYING);
    bench.monitor.handle_gap(bench.now);
    bench.run(Air::Loses(2), SECOND * 3_600);
    assert_eq!(bench.outputs(), []);
    bench.run(MISSING, FRAME * 4);
    bench.run(GOOD, FRAME);
    bench.monitor.handle_gap(bench.now);
    bench.wake();
    assert_eq!(bench.events(), [HealthEvent::Outage]);
}

#[test]
fn dead_leader_causes_a_trial_and_no_outage() {
    let mut bench = Bench::new(PLAYING);
    bench.run(Air::LeaderDead, FRAME * 5);
    assert!(!bench.monitor.wants_unicast());
    bench.run(Air::LeaderDead, FRAME);
    assert!(bench.monitor.wants_unicast());
    bench.run(Air::LeaderDead, SECOND * 70);
    assert!(!bench.monitor.lacks_stream());
    bench.run(GOOD, SECOND * 2);
    assert!(!bench.monitor.wants_unicast() && bench.events().is_empty());
    let rejoins = bench.times(Output::Rejoin);
    let pauses: Vec<u64> = rejoins
        .windows(2)
        .map(|pair| pair[1].since(pair[0]).as_secs())
        .collect();
    assert_eq!(pauses, [2, 4, 8, 16, 30]);
}

#[test]
fn stream_is_lacking_only_while_the_leader_lives_and_no_frames_arrive() {
    for (air, is_lacking) in [
        (MISSING, true),
        (Air::NoFrames, true),
        (Air::NoHeartbeats, false),
        (Air::Loses(20), false),
    ] {
        let mut bench = Bench::new(PLAYING);
        bench.run(air, SECOND * 5);
        assert_eq!(bench.monitor.lacks_stream(), is_lacking, "{air:?}");
        bench.run(Air::LeaderDead, SECOND);
        assert!(!bench.monitor.lacks_stream(), "{air:?}");
    }
}

#[test]
fn multicast_that_comes_and_goes_does_not_make_the_delivery_flap() {
    let mut bench = Bench::new(PLAYING);
    for _ in 0..100 {
        bench.run(MISSING, SECOND * 3);
        bench.run(GOOD, SECOND * 30);
    }
    assert_eq!(bench.times(Output::Report(HealthEvent::Outage)).len(), 3);
}

#[test]
fn outage_outlasts_its_station() {
    let mut bench = Bench::new(PLAYING);
    bench.run(MISSING, SECOND * 3);
    bench.expected = WAITING;
    bench.run(GOOD, SECOND * 60);
    assert!(bench.monitor.wants_unicast() && bench.events() == [HealthEvent::Outage]);
    bench.monitor.handle_network(bench.now);
    bench.wake();
    assert!(!bench.monitor.wants_unicast() && bench.events() == [HealthEvent::Outage]);
}

#[test]
fn lost_link_is_reported_after_half_a_second_and_is_no_outage() {
    for link in [
        Link::NoCarrier,
        Link::SwitchedOff,
        Link::NoAddress,
        Link::Gone,
    ] {
        let mut bench = Bench::new(PLAYING);
        bench.set_link(link);
        bench.run(Air::LeaderDead, REPORT_AFTER - FRAME);
        assert_eq!(bench.outputs(), [], "{link:?}");
        bench.run(Air::LeaderDead, FRAME);
        assert_eq!(bench.events(), [HealthEvent::Link(link)]);
        bench.run(Air::LeaderDead, SECOND * 3);
        bench.set_link(Link::There);
        bench.run(GOOD, SECOND * 10);
        let after = REPORT_AFTER + SECOND * 3;
        assert_eq!(
            bench.outputs()[1..],
            [Output::Report(HealthEvent::Back { after }), Output::Rejoin]
        );
    }
}

#[test]
fn short_flap_is_not_reported_but_the_groups_are_joined_again() {
    let mut bench = Bench::new(PLAYING);
    bench.set_link(Link::SwitchedOff);
    bench.set_link(Link::Gone);
    bench.run(Air::LeaderDead, REPORT_AFTER - FRAME);
    bench.set_link(Link::There);
    bench.run(GOOD, SECOND * 5);
    assert_eq!(bench.outputs(), [Output::Rejoin]);
}

#[test]
fn interface_that_was_off_from_the_start_is_not_reported_twice() {
    let mut monitor = MulticastHealth::new(START, 1, true);
    monitor.set_link(Link::SwitchedOff, START);
    monitor.handle_timeout(WAITING, START + SECOND * 60);
    assert_eq!(monitor.poll_output(), None);
    let after = SECOND * 70;
    monitor.set_link(Link::There, START + after);
    assert_eq!(
        monitor.poll_output(),
        Some(Output::Report(HealthEvent::Back { after }))
    );
}

#[test]
fn new_address_and_recreated_interface_are_reported_at_once() {
    let mut bench = Bench::new(PLAYING);
    let [before, now] = ["10.0.0.5", "10.0.0.7"].map(|text| text.parse().unwrap());
    bench
        .monitor
        .handle_moved(true, Some((now, before)), bench.now);
    bench.wake();
    assert_eq!(
        bench.events(),
        [HealthEvent::Recreated, HealthEvent::Address { now, before }]
    );

    let mut bench = Bench::new(PLAYING);
    bench.set_link(Link::Gone);
    bench.run(Air::LeaderDead, SECOND);
    bench.monitor.handle_moved(true, None, bench.now);
    bench.set_link(Link::There);
    assert!(matches!(
        bench.events()[..],
        [HealthEvent::Link(Link::Gone), HealthEvent::Back { .. }]
    ));
}

#[test]
fn move_to_another_network_does_not_report_the_old_link_as_back() {
    let mut bench = Bench::new(PLAYING);
    bench.set_link(Link::NoCarrier);
    bench.run(Air::LeaderDead, SECOND);
    bench.monitor.handle_network(bench.now);
    bench.set_link(Link::There);
    bench.run(GOOD, SECOND * 3);
    assert_eq!(bench.events(), [HealthEvent::Link(Link::NoCarrier)]);
}

#[test]
fn node_that_slept_rejoins_but_one_that_only_stalled_does_not() {
    for (has_packets, outputs) in [(false, &[Output::Rejoin][..]), (true, &[])] {
        let mut bench = Bench::new(PLAYING);
        bench.now += SECOND * 30;
        if has_packets {
            bench.send(GOOD);
        }
        bench.wake();
        bench.run(GOOD, SECOND * 5);
        assert_eq!(bench.outputs(), outputs);
    }
}

#[test]
fn membership_is_renewed_about_once_a_minute_between_two_frames() {
    for expected in [PLAYING, PAUSED, Expected::default()] {
        let mut bench = Bench::new(expected);
        bench.run(GOOD, SECOND * 3_600);
        let renewals = bench.times(Output::Renew);
        assert!((52..=72).contains(&renewals.len()), "{}", renewals.len());
        let is_between = |at: &Instant| {
            (2_000..=14_000).contains(&(at.since(START).as_micros() % FRAME.as_micros()))
        };
        assert!(
            !expected.frames || renewals.iter().all(is_between),
            "{renewals:?}"
        );
        assert_eq!(bench.outputs(), []);
    }
}

#[test]
fn good_reception_needs_no_wake_up_between_heartbeats() {
    let mut bench = Bench::new(PLAYING);
    for _ in 0..100 {
        bench.run(GOOD, FRAME * 5);
        assert!(bench.monitor.poll_timeout() > Some(bench.now + FRAME * 5));
    }
}

#[test]
fn waiting_node_seeks_periodically_and_at_once_after_an_absence() {
    let mut bench = Bench::new(WAITING);
    bench.run(GOOD, SECOND * 3_600);
    let asked = bench.times(Output::Seek).len();
    assert!((60..=120).contains(&asked), "{asked}");
    bench.set_link(Link::NoCarrier);
    bench.run(GOOD, SECOND * 120);
    assert_eq!(bench.times(Output::Seek).len(), asked);
    bench.set_link(Link::There);
    assert_eq!(bench.times(Output::Seek).len(), asked + 1);
    bench.now += SECOND * 600;
    bench.wake();
    assert_eq!(bench.times(Output::Seek).len(), asked + 2);
}
