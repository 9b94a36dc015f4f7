//! Tests of the exchange of clock probes.

use super::*;
use lanradio_wire::election::TakeoverReadiness;
use lanradio_wire::probe::{Probe, Time};

const MS: Duration = Duration::from_millis(1);
const LISTENER: NodeId = NodeId(7 << 32);
const LEADER: Term = Term {
    counter: 3,
    leader: NodeId(1 << 32),
};
/// The station clock's reading when the listener starts.
const AGE_US: u64 = 90_000_000_000;

/// The station clock runs 100 ppm faster than the listener's.
fn station_us(now: Instant) -> u64 {
    let passed = now.since(START).as_micros() as u64;
    AGE_US + passed + passed / 10_000
}

fn beat(number: u64, now: Instant) -> Message {
    Message::Heartbeat(Box::new(Heartbeat {
        station: STATION,
        term: LEADER,
        number,
        sent_at_us: station_us(now),
        young: false,
        state: State::Idle,
        next: FrameIndex(0),
        buffer_ms: 500,
        plan: PlanDigest(1),
        run: None,
        tracks: [None, None],
        name: "leader".into(),
        succession: Default::default(),
        cut: Default::default(),
    }))
}

fn listener() -> Bench {
    let config = Config {
        node: LISTENER,
        sends: false,
        ..config()
    };
    let mut bench = Bench::new(config, START);
    bench.node.follow(Some(STATION));
    bench
}

/// Runs until `until` and returns the probes sent. A heartbeat arrives every 100 ms, and each probe has a symmetric round trip of 1 ms.
fn follow(bench: &mut Bench, until: Instant) -> Vec<(Instant, Probe)> {
    let mut number = bench.now.as_micros() / 100_000;
    let mut probes = Vec::new();
    while bench.now < until {
        let now = bench.now;
        number += 1;
        bench
            .node
            .handle_control(addr(1), &beat(number, now), now, now);
        let mut seen = bench.log.len();
        bench.wake(now);
        for _ in 0..100 {
            bench.run_until(bench.now + MS);
            let sent: Vec<_> = bench.log[seen..].to_vec();
            seen = bench.log.len();
            for (at, output) in sent {
                let NodeOutput::Control {
                    to: Some(to),
                    message,
                } = output
                else {
                    continue;
                };
                let Message::Probe(probe) = message else {
                    continue;
                };
                assert_eq!(to, addr(1));
                probes.push((at, probe));
                let time = Time {
                    station: STATION,
                    term: LEADER,
                    number: probe.number,
                    received_us: station_us(at + MS / 2),
                    waited_us: 0,
                    rate_sigma_ppb: 0,
                    doubted: false,
                };
                let heard = at + MS;
                bench.run_until(heard);
                let time = Message::Time(time);
                bench.node.handle_control(addr(1), &time, heard, heard);
            }
        }
    }
    probes
}

#[test]
fn follower_probes_its_leader_and_adopts_its_clock() {
    let mut bench = listener();
    assert_eq!(bench.node.station_clock(), None);
    let probes = follow(&mut bench, START + Duration::from_secs(10));
    // Ten a second for three seconds, then five.
    assert!((60..=70).contains(&probes.len()), "{}", probes.len());
    let mut numbers: Vec<u64> = probes.iter().map(|(_, probe)| probe.number).collect();
    numbers.sort_unstable();
    numbers.dedup();
    assert_eq!(numbers.len(), probes.len(), "each has a number of its own");
    let clock = bench.node.station_clock().expect("known");
    let now = bench.now + Duration::from_secs(5);
    let off = clock.station_us(now) as i64 - station_us(now) as i64;
    assert!(off.abs() <= 10, "{off} us");
    let estimate = bench.node.clock_estimate().expect("known");
    assert!((estimate.skew_ppm - 100.0).abs() < 2.0, "{estimate:?}");
    assert!(estimate.sigma_us < 100.0, "{estimate:?}");
}

#[test]
fn only_a_follower_with_an_estimate_has_an_uncertainty() {
    let mut leader = Bench::with_tracks(config(), &[500]);
    leader.run_until(at_ms(1_000));
    assert_eq!(leader.node.clock_uncertainty(), None);
    let mut bench = listener();
    assert_eq!(bench.node.clock_uncertainty(), None);
    follow(&mut bench, START + Duration::from_secs(10));
    let uncertainty = bench.node.clock_uncertainty().expect("known");
    assert!(uncertainty < MS / 2, "{uncertainty:?}");
}

#[test]
fn uncertainty_includes_a_delay_that_makes_the_player_ignore_the_clock() {
    for (late, is_ignored) in [(200 * MS, false), (400 * MS, true)] {
        let mut bench = listener();
        follow(&mut bench, START + Duration::from_secs(10));
        for _ in 0..120 {
            let now = bench.now;
            let sent = now.offset_by(-(late.as_micros() as i64));
            let beat = beat(now.as_micros() / 100_000 + 1, sent);
            bench.node.handle_control(addr(1), &beat, now, now);
            bench.run_until(now + 100 * MS);
        }
        let uncertainty = bench.node.clock_uncertainty().expect("known");
        assert_eq!(uncertainty > 10 * MS, is_ignored, "{uncertainty:?}");
    }
}

#[test]
fn only_the_leaders_answers_to_pending_probes_are_accepted() {
    let mut bench = listener();
    follow(&mut bench, START + Duration::from_secs(1));
    let clock = bench
        .node
        .station_clock()
        .map(|clock| clock.station_us(bench.now));
    let now = bench.now;
    let probe = follow(&mut bench, now + Duration::from_millis(100)).pop();
    let number = probe.expect("asked").1.number;
    for (host, term, number) in [
        (1, LEADER, 5),      // nobody asked
        (1, LEADER, number), // answered already
        (2, LEADER, number),
        (
            1,
            Term {
                counter: 2,
                ..LEADER
            },
            number,
        ),
    ] {
        let time = Message::Time(Time {
            station: STATION,
            term,
            number,
            received_us: 5,
            waited_us: 0,
            rate_sigma_ppb: 0,
            doubted: false,
        });
        let now = bench.now;
        bench.node.handle_control(addr(host), &time, now, now);
    }
    assert_eq!(bench.node.rejected().get("time_unasked"), Some(&2));
    let later = bench
        .node
        .station_clock()
        .map(|clock| clock.station_us(now));
    let off = later.zip(clock).map(|(later, clock)| later.abs_diff(clock));
    assert!(off.is_some_and(|off| off < 50), "{off:?}");
}

#[test]
fn leader_answers_probes_only_from_known_nodes() {
    let mut bench = Bench::with_tracks(config(), &[500]);
    bench.run_until(at_ms(1_000));
    let hello = Message::Hello(hello_of(
        LISTENER,
        Some(STATION),
        TakeoverReadiness::default(),
    ));
    let now = bench.now;
    bench.node.handle_control(addr(4), &hello, now, now);
    let probe = |station: StationId, number: u64| {
        Message::Probe(Probe {
            station,
            node: LISTENER,
            number,
            apart_us: None,
        })
    };
    let (arrived, now) = (now, now + MS);
    for (host, message) in [
        (4, probe(STATION, 11)),
        (5, probe(STATION, 12)),
        (4, probe(StationId(1), 13)),
    ] {
        bench
            .node
            .handle_control(addr(host), &message, arrived, now);
    }
    bench.drain();
    let answers = bench
        .controls()
        .into_iter()
        .filter_map(|(_, to, message)| match message {
            Message::Time(time) => Some((to, time)),
            _ => None,
        });
    let answers: Vec<_> = answers.collect();
    let time = Time {
        station: STATION,
        term: bench.node.term().expect("on air"),
        number: 11,
        // The station clock started when the leader went on air.
        received_us: 1_000_000,
        waited_us: 1_000,
        rate_sigma_ppb: 0,
        doubted: false,
    };
    assert_eq!(answers, [(Some(addr(4)), time)]);
    assert_eq!(bench.node.rejected().get("probe_stranger"), Some(&2));
    let clock = bench.node.station_clock().expect("its own");
    assert_eq!(clock.station_us(arrived), 1_000_000);
}

#[test]
fn probe_flood_is_rate_limited_and_starves_no_other_node() {
    let askers: Vec<SocketAddr> = (1..=60).map(addr).collect();
    let mut bench = leader_with(&askers, TakeoverReadiness::default());
    let mut answers = [0; 2];
    let began = bench.now;
    while bench.now < began + Duration::from_secs(1) {
        // One node sends bursts of a hundred probes. Each of the others sends fifty a second.
        for _ in 0..100 {
            answers[0] += usize::from(report_clock_error(&mut bench, askers[0], 0).is_some());
        }
        for from in &askers[1..] {
            answers[1] += usize::from(report_clock_error(&mut bench, *from, 0).is_some());
        }
        bench.run_until(bench.now + 20 * MS);
    }
    assert!((8..=50).contains(&answers[0]), "{answers:?}");
    assert!((400..=1_000).contains(&answers[1]), "{answers:?}");
    assert!(bench.node.rejected()["answer_flood"] > 5_000);
}

#[test]
fn leader_resigns_if_most_nodes_report_that_its_clock_jumped() {
    // The clock error in ms that each of three nodes reports, the number of probes from each, and whether the leader resigns.
    for (apart_ms, probes, resigns) in [
        ([40, 40, 40], 4, true),
        ([40, 40, 40], 3, false),
        ([40, 40, 0], 20, false),
        ([-40, -40, -40], 4, true),
        ([40, 0, 0], 20, false),
        ([20, 20, 20], 20, false),
        ([5_000, 5_000, 5_000], 4, true),
    ] {
        let askers = [addr(4), addr(5), addr(6)];
        let mut bench = leader_with(&askers, ready_standby());
        for _ in 0..probes {
            for (from, apart_ms) in askers.into_iter().zip(apart_ms) {
                report_clock_error(&mut bench, from, apart_ms * 1_000);
            }
            bench.run_until(bench.now + 200 * MS);
        }
        let has_resigned = bench.log.iter().any(|(_, output)| {
            matches!(output, NodeOutput::Event(Event::SteppedDown { reason }) if *reason == "its clock has jumped")
        });
        assert_eq!(has_resigned, resigns, "{apart_ms:?} ms, {probes} times");
    }
}

#[test]
fn two_of_three_nodes_depose_a_leader_whose_clock_they_have_followed() {
    let askers = [addr(4), addr(5), addr(6)];
    let mut bench = leader_with(&askers, ready_standby());
    for probe in 0..60 {
        assert!(bench.node.term().is_some(), "{probe}");
        greet(&mut bench, &askers, ready_standby());
        let apart_ms = if probe < 56 { [0, 0, 0] } else { [40, 40, 0] };
        for (from, apart_ms) in askers.into_iter().zip(apart_ms) {
            report_clock_error(&mut bench, from, apart_ms * 1_000);
        }
        bench.run_until(bench.now + 200 * MS);
    }
    let has_resigned =
        |output: &NodeOutput| matches!(output, NodeOutput::Event(Event::SteppedDown { .. }));
    assert!(bench.log.iter().any(|(_, output)| has_resigned(output)));
}

/// Sends the leader a probe from `from` that reports a clock error of `apart_us`. Returns the answer, if any.
fn report_clock_error(bench: &mut Bench, from: SocketAddr, apart_us: i64) -> Option<Time> {
    let now = bench.now;
    let sent = bench.controls().len();
    let probe = Message::Probe(Probe {
        station: STATION,
        node: NodeId(9),
        number: sent as u64,
        apart_us: Some(apart_us),
    });
    bench.node.handle_control(from, &probe, now, now);
    bench.drain();
    let controls = bench.controls();
    let answers = controls[sent..].iter().rev();
    let mut times = answers.filter_map(|(_, _, message)| match message {
        Message::Time(time) => Some(*time),
        _ => None,
    });
    times.next()
}

/// A leader, and nodes that follow it from these addresses.
fn leader_with(askers: &[SocketAddr], readiness: TakeoverReadiness) -> Bench {
    let mut bench = Bench::with_tracks(config(), &[5_000]);
    bench.run_until(at_ms(1_000));
    greet(&mut bench, askers, readiness);
    bench.run_until(at_ms(1_500));
    bench
}

/// Delivers a Hello from each of the `askers`.
fn greet(bench: &mut Bench, askers: &[SocketAddr], readiness: TakeoverReadiness) {
    for (number, addr) in (4..).zip(askers) {
        let hello = Message::Hello(hello_of(NodeId(number << 32), Some(STATION), readiness));
        let now = bench.now;
        bench.node.handle_control(*addr, &hello, now, now);
    }
}

fn ready_standby() -> TakeoverReadiness {
    TakeoverReadiness {
        standby: true,
        eligible: true,
        complete: true,
        ..TakeoverReadiness::default()
    }
}

#[test]
fn leader_keeps_a_jumped_clock_if_nobody_can_take_over() {
    let askers = [addr(4), addr(5)];
    for (readiness, resigns) in [
        (ready_standby(), true),
        (TakeoverReadiness::default(), false),
    ] {
        let mut bench = leader_with(&askers, readiness);
        let mut answers = Vec::new();
        for _ in 0..20 {
            for from in askers {
                answers.push(report_clock_error(&mut bench, from, 5_000_000));
            }
            bench.run_until(bench.now + 50 * MS);
        }
        assert_eq!(bench.node.term().is_none(), resigns, "{readiness:?}");
        if !resigns {
            let is_believed = |time: &Option<Time>| time.is_some_and(|time| !time.doubted);
            assert!(answers.iter().all(is_believed), "{answers:?}");
        }
    }
}

#[test]
fn one_machine_is_one_witness_and_two_that_contradict_each_other_are_none() {
    let port = |host: u8, port: u16| SocketAddr::new(addr(host).ip(), port);
    let lo = |port: u16| SocketAddr::from(([127, 0, 0, 1], port));
    let table = [
        (vec![port(4, 1), port(4, 2), port(4, 3)], [1, 1, 1], false),
        (vec![addr(4), addr(5)], [1, -1, 0], false),
        (vec![addr(4), addr(5)], [-1, -1, 0], true),
        // On the loopback interface, each node is a separate witness.
        (vec![lo(1), lo(2), lo(3)], [1, 1, 1], true),
    ];
    for (askers, signs, resigns) in table {
        let mut bench = leader_with(&askers, ready_standby());
        for _ in 0..10 {
            for (from, sign) in askers.iter().zip(signs) {
                report_clock_error(&mut bench, *from, sign * 1_000_000);
            }
            bench.run_until(bench.now + 50 * MS);
        }
        assert_eq!(bench.node.term().is_none(), resigns, "{askers:?}");
    }
}

#[test]
fn large_crowd_that_probes_rarely_still_makes_the_leader_resign() {
    let askers: Vec<SocketAddr> = (0..240)
        .map(|n| SocketAddr::from(([10, 0, (n / 200) as u8, (n % 200) as u8 + 1], 5_000)))
        .collect();
    let mut bench = leader_with(&askers, ready_standby());
    assert!(
        bench.node.roster().len() > 200,
        "{}",
        bench.node.roster().len()
    );
    // Each node probes once in ten seconds, four times over.
    for _ in 0..4 {
        for from in &askers {
            report_clock_error(&mut bench, *from, 1_000_000);
            bench.run_until(bench.now + 40 * MS);
        }
    }
    assert_eq!(bench.node.term(), None, "another one leads");
}

#[test]
fn one_address_with_many_node_ids_is_one_witness() {
    let mut bench = leader_with(&[addr(4), addr(5)], ready_standby());
    for number in 0..100 {
        let probe = Message::Probe(Probe {
            station: STATION,
            node: NodeId(number << 32 | 1),
            number,
            apart_us: Some(1_000_000),
        });
        let now = bench.now;
        bench.node.handle_control(addr(4), &probe, now, now);
        bench.run_until(now + 20 * MS);
    }
    assert!(bench.node.term().is_some(), "it leads on");
    assert_eq!(bench.node.ctx.session.clock.witnesses(), 1);
}

#[test]
fn delay_before_a_probe_is_sent_does_not_shift_the_clock() {
    let mut bench = listener();
    bench
        .node
        .handle_control(addr(1), &beat(1, START), START, START);
    bench.wake(START);
    let mut controls = bench.controls().into_iter();
    let Some((_, _, Message::Probe(probe))) =
        controls.find(|(.., message)| matches!(message, Message::Probe(_)))
    else {
        panic!("no probe");
    };
    let sent = START + 4 * MS;
    bench.node.handle_sending(&mut Message::Probe(probe), sent);
    let time = Message::Time(Time {
        station: STATION,
        term: LEADER,
        number: probe.number,
        received_us: station_us(sent + MS / 2),
        waited_us: 0,
        rate_sigma_ppb: 0,
        doubted: false,
    });
    let heard = sent + MS;
    bench.node.handle_control(addr(1), &time, heard, heard);
    let clock = bench.node.station_clock().expect("known");
    let off_us = clock.station_us(heard).abs_diff(station_us(heard));
    assert!(off_us <= 10, "{off_us} us");
}

#[test]
fn answer_counts_the_time_until_it_is_sent() {
    let mut bench = Bench::with_tracks(config(), &[500]);
    bench.run_until(at_ms(1_000));
    let clock = bench.node.station_clock().expect("leads");
    let time = Time {
        station: STATION,
        term: bench.node.term().expect("leads"),
        number: 1,
        received_us: clock.station_us(bench.now),
        waited_us: 100,
        rate_sigma_ppb: 0,
        doubted: false,
    };
    let mut message = Message::Time(time);
    bench.node.handle_sending(&mut message, bench.now + 3 * MS);
    let waited_us = 3_000;
    assert_eq!(message, Message::Time(Time { waited_us, ..time }));
}
