//! The corpus of control messages.

use std::collections::BTreeSet;

use lanradio::wire::command::{self, Change, Command, Done, Hush};
use lanradio::wire::control::{
    EndReason, Heartbeat, Held, Hello, Message, RunInfo, State, TrackInfo,
};
use lanradio::wire::election::{
    Confirm, LeadRequest, Refusal, Round, Stale, TakeoverReadiness, VoteRequest, VoteResponse,
};
use lanradio::wire::presence::{Absence, Goodbye, Missing, Ping, Pong};
use lanradio::wire::probe::{Probe, Time};
use lanradio::wire::protocol::Family;
use lanradio::wire::relay::Relaying;
use lanradio::wire::repair::{Nack, Repair};
use lanradio::wire::report::{Bursts, Lately, NodeReport, RepairTimes, Report, Timing};
use lanradio::wire::room::{Loudness, Volume};
use lanradio::wire::site::SpeakerId;
use lanradio::wire::subscription::{Cookie, Forwarded, Status, Subscribe, Subscription};
use lanradio::wire::{FrameIndex, NodeId, PlanDigest, Slot, StationId, Term, TrackId, cbor};

use crate::corpus::read;
use crate::packets::media_seeds;

pub(crate) fn control_seeds() -> Vec<Vec<u8>> {
    let beat = |change: &dyn Fn(&mut Heartbeat)| {
        let mut beat = heartbeat();
        change(&mut beat);
        Message::Heartbeat(Box::new(beat)).to_bytes()
    };
    let good = beat(&|_| {});
    let header = Family::Control.header();
    // lanradio never writes a name of 65 bytes.
    let long_name = Message::Heartbeat(Box::new(Heartbeat {
        name: "a".repeat(65),
        ..heartbeat()
    }));
    let (station, node, term) = (StationId(7), NodeId(8), heartbeat().term);
    let (plan, round) = (PlanDigest(9), Round::Vote { counter: 2 });
    let standing = TakeoverReadiness {
        standby: true,
        eligible: true,
        http_port: 8_080,
        ..TakeoverReadiness::default()
    };
    vec![
        good.clone(),
        beat(&|beat| beat.state = State::Idle),
        beat(&|beat| beat.state = State::Over(EndReason::Left)),
        beat(&|beat| {
            beat.run = None;
            beat.tracks = [None, None];
        }),
        Message::Hello(Hello {
            node: NodeId(7),
            name: "kitchen".into(),
            founding: true,
            station: None,
            standing: TakeoverReadiness::default(),
            held_to: None,
        })
        .to_bytes(),
        Message::Hello(Hello {
            node,
            name: "hall".into(),
            founding: false,
            station: Some(station),
            standing,
            held_to: Some(TrackId([7; 16])),
        })
        .to_bytes(),
        Message::Confirm(Confirm {
            station,
            node,
            term,
            number: 5,
            plan,
            standing,
            accepts: Some(FrameIndex(70_100)),
        })
        .to_bytes(),
        Message::Ask(VoteRequest {
            station,
            node,
            term,
            attempt: 3,
            round,
            rank: 0,
            eligible: true,
            plan,
            version: 4,
            quorum: 2,
        })
        .to_bytes(),
        Message::Reply(VoteResponse {
            station,
            node,
            candidate: NodeId(9),
            attempt: 3,
            round: Round::PreVote,
            refusal: Some(Refusal::NewerPlan),
            counter: 6,
            plan,
            version: 5,
            http_port: 8_080,
        })
        .to_bytes(),
        Message::Nack(Nack {
            station,
            node,
            first: FrameIndex(70_001),
            bitmap: 5,
        })
        .to_bytes(),
        Message::Repair(Repair {
            packet: media_seeds().swap_remove(0),
        })
        .to_bytes(),
        Message::Stale(Stale {
            station,
            node,
            term,
        })
        .to_bytes(),
        Message::Report(Box::new(NodeReport {
            station,
            node,
            report: Report {
                listens: true,
                lately: Lately {
                    frames: 500,
                    missed: 25,
                    concealed: 1,
                    ..Lately::default()
                },
                bursts: Bursts([20, 0, 1, 0, 0, 0, 0]),
                repair: Some(RepairTimes {
                    p50_us: 2_000,
                    p99_us: 9_000,
                }),
                buffer_ms: 500,
                replica_percent: 99,
                timing: Some(Timing {
                    sync_us: -40,
                    drift_ppb: 12_340,
                }),
                ..Report::default()
            },
        }))
        .to_bytes(),
        Message::Probe(Probe {
            station,
            node,
            number: 0x1234_5678_9abc_def0,
            apart_us: Some(-12_345),
        })
        .to_bytes(),
        Message::Time(Time {
            station,
            term,
            number: 0x1234_5678_9abc_def0,
            received_us: 12_345_678,
            waited_us: 48,
            rate_sigma_ppb: 0,
            doubted: false,
        })
        .to_bytes(),
        Message::Command(Command {
            station,
            node,
            number: 0x1234_5678_9abc_def0,
            change: Change::Move {
                song: TrackId([7; 16]),
                before: Some(TrackId([8; 16])),
            },
        })
        .to_bytes(),
        Message::Done(Done {
            station,
            number: 0x1234_5678_9abc_def0,
            outcome: Err(command::Refusal::NotHeld),
        })
        .to_bytes(),
        Message::Hush(Hush {
            station,
            term,
            from: FrameIndex(70_001),
            until: FrameIndex(70_040),
            cut: Default::default(),
        })
        .to_bytes(),
        Message::Loudness(Loudness {
            station,
            node,
            speaker: Some(SpeakerId(0x1234_5678_9abc_def0)),
            volume: Volume {
                percent: 60,
                is_muted: false,
            },
            suffers: true,
        })
        .to_bytes(),
        Message::Held(Held {
            station,
            node,
            to: TrackId([7; 16]),
        })
        .to_bytes(),
        vec![],
        b"LRC\x09".into(),
        vec![1, 0, 0],
        cbor::encode(&(77, "later"), header.into()),
        good[..good.len() / 2].to_vec(),
        [good, vec![0]].concat(),
        [&header[..], &[1; 1_400]].concat(),
        cbor::encode(&long_name, header.into()),
        Message::Goodbye(Goodbye { node }).to_bytes(),
        Message::Lead(LeadRequest {
            station,
            node,
            plan: PlanDigest(1),
            live_for_ms: 700,
        })
        .to_bytes(),
        Message::Relaying(Relaying {
            node,
            mount: 1,
            origin: node,
            target: vec![7; 40],
            ends: false,
        })
        .to_bytes(),
        Message::Subscribe(Subscribe {
            station: StationId(7),
            cookie: Cookie([1; 8]),
            nonce: Cookie([2; 8]),
            cancels: false,
        })
        .to_bytes(),
        Message::Subscription(Subscription {
            station: StationId(7),
            cookie: Cookie([1; 8]),
            nonce: Cookie([2; 8]),
            status: Status::Active {
                leader: Some((node, ([10, 0, 0, 1], 5_010).into())),
            },
            is_unicast_only: false,
        })
        .to_bytes(),
        Message::Frame(Repair {
            packet: vec![0x90; 40],
        })
        .to_bytes(),
        Message::Forwarded(Forwarded {
            datagrams: vec![(
                ([10, 0, 0, 2], 5_010).into(),
                Message::Goodbye(Goodbye { node }).to_bytes().into(),
            )],
        })
        .to_bytes(),
        Message::Missing(Missing {
            station,
            from: node,
            absences: vec![Absence {
                node,
                name: "bar".into(),
                is_silent: true,
                for_s: 300,
                speaker: Some(SpeakerId(7)),
            }],
        })
        .to_bytes(),
        Message::Ping(Ping {
            number: 7,
            to_all: true,
        })
        .to_bytes(),
        Message::Pong(Pong {
            number: 7,
            name: "bar".into(),
            version: "0.1.0".into(),
            wall_s: 1 << 31,
            http_port: 5_010,
            listens: true,
        })
        .to_bytes(),
    ]
}

fn heartbeat() -> Heartbeat {
    let track = |first: u64| TrackInfo {
        first: FrameIndex(first),
        frames: Some(1500),
        title: "Song".into(),
        artist: "Band".into(),
    };
    Heartbeat {
        station: StationId(7),
        term: Term {
            counter: 1,
            leader: NodeId(0x0102_0304_0506_0708),
        },
        number: 9,
        sent_at_us: 2_000_000,
        young: true,
        state: State::Playing,
        next: FrameIndex(100),
        buffer_ms: 500,
        plan: PlanDigest(0x00ab_cdef),
        run: Some(RunInfo {
            first: FrameIndex(0),
            starts_at: Slot(0),
            end: Some(FrameIndex(3000)),
        }),
        tracks: [Some(track(0)), Some(track(1500))],
        name: "hall".into(),
        succession: Default::default(),
        cut: Default::default(),
    }
}

#[test]
fn control_corpus_reaches_every_error_and_every_message() {
    let reached: BTreeSet<&str> = read("control")
        .iter()
        .map(|bytes| match Message::parse(bytes) {
            Ok(Message::Heartbeat(_)) => "heartbeat",
            Ok(Message::Hello(_)) => "hello",
            Ok(Message::Confirm(_)) => "confirm",
            Ok(Message::Ask(_)) => "ask",
            Ok(Message::Reply(_)) => "reply",
            Ok(Message::Stale(_)) => "stale",
            Ok(Message::Nack(_)) => "nack",
            Ok(Message::Repair(_)) => "repair",
            Ok(Message::Report(_)) => "report",
            Ok(Message::Probe(_)) => "probe",
            Ok(Message::Time(_)) => "time",
            Ok(Message::Command(_)) => "command",
            Ok(Message::Done(_)) => "done",
            Ok(Message::Hush(_)) => "hush",
            Ok(Message::Loudness(_)) => "loudness",
            Ok(Message::Held(_)) => "held",
            Ok(Message::Goodbye(_)) => "goodbye",
            Ok(Message::Missing(_)) => "missing",
            Ok(Message::Ping(_)) => "ping",
            Ok(Message::Pong(_)) => "pong",
            Ok(Message::Lead(_)) => "lead",
            Ok(Message::Relaying(_)) => "relaying",
            Ok(Message::Subscribe(_)) => "subscribe",
            Ok(Message::Subscription(_)) => "subscription",
            Ok(Message::Frame(_)) => "frame",
            Ok(Message::Forwarded(_)) => "forwarded",
            Err(error) => error.reason(),
        })
        .collect();
    let all = [
        "ask",
        "command",
        "confirm",
        "control_empty",
        "control_malformed",
        "control_range",
        "control_too_long",
        "control_unknown",
        "control_version",
        "done",
        "heartbeat",
        "held",
        "hello",
        "goodbye",
        "lead",
        "relaying",
        "frame",
        "forwarded",
        "missing",
        "ping",
        "pong",
        "hush",
        "loudness",
        "nack",
        "probe",
        "repair",
        "reply",
        "report",
        "stale",
        "subscribe",
        "subscription",
        "time",
    ];
    assert_eq!(reached, BTreeSet::from(all));
}
