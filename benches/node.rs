//! Benchmarks of one step of a node, and of the simulator's speed.
#![allow(
    missing_docs,
    dead_code,
    clippy::unwrap_used,
    reason = "criterion's macros make functions without documentation, and the simulator serves its tests first"
)]

#[path = "../crates/core/tests/sim/simulator/mod.rs"]
mod simulator;

use std::collections::HashMap;
use std::time::Duration;

use criterion::{BatchSize, Criterion, Throughput, criterion_group, criterion_main};
use lanradio::time::Instant;
use lanradio::wire::control::{Hello, Message};
use lanradio::wire::election::{Confirm, TakeoverReadiness};
use lanradio::wire::media::MediaPacket;
use lanradio::wire::{PlanDigest, TrackId};
use lanradio_core::station::node::{Fetch, Node, NodeOutput};
use lanradio_core::station::queue::{EntryId, Finished, Label, Place, Stamp, Turn};
use lanradio_core::station::replication::{PlanRequest, Want};
use lanradio_core::station::supplier::{EncoderEvent, NewSong};
use simulator::host::{Host, Shelf, config, payload};
use simulator::world::{Feed, World};

const TRACK: TrackId = TrackId([7; 16]);
const FRAMES: u64 = 1_000;

/// A shelf with the whole track.
fn shelf() -> Shelf {
    let mut shelf = Shelf::default();
    for k in 0..FRAMES {
        shelf.insert(TRACK, k, &payload(TRACK, k));
    }
    shelf
}

/// A leader with a track of 1,000 frames, which is about to found its station.
fn leader() -> Node {
    let mut node = Node::new(
        lanradio_core::station::Config {
            sends: true,
            ..config(0, 0, 1)
        },
        Instant::from_micros(0),
    );
    let id = EntryId(TRACK.0);
    node.add_song(&NewSong {
        intent: Default::default(),
        id,
        source: None,
        is_listed: true,
        turn: Turn::Once,
        place: Place::End,
        label: Label::new("a track", ""),
    });
    node.begin_encoding(id).unwrap();
    let finished = Finished {
        frames: FRAMES,
        hash: [0; 32],
    };
    node.handle_encoder(TRACK, EncoderEvent::Finished(finished));
    node.set_listing(false);
    node
}

/// The readiness of a standby that holds a complete copy.
fn standing() -> TakeoverReadiness {
    TakeoverReadiness {
        standby: true,
        eligible: true,
        complete: true,
        ..TakeoverReadiness::default()
    }
}

/// The packets that a leader sent, with their times, and its plans by digest.
#[derive(Default)]
struct Transcript {
    packets: Vec<(Instant, bool, Vec<u8>)>,
    plans: HashMap<PlanDigest, Vec<u8>>,
}

/// Runs a leader with one heir until it finishes. The heir sends Hello and confirms each heartbeat.
fn lead(mut node: Node, shelf: &Shelf) -> Transcript {
    let heir = config(1, 0, 1);
    let hello = Message::Hello(Hello {
        node: heir.node,
        name: heir.name.clone(),
        founding: false,
        station: Some(node.config().station),
        standing: standing(),
        held_to: None,
    });
    let mut transcript = Transcript::default();
    while let Some(now) = node.poll_timeout() {
        node.handle_timeout(now, shelf);
        while let Some(output) = node.poll_output() {
            match output {
                NodeOutput::Media(frame) => transcript.packets.push((now, true, frame.to_bytes())),
                NodeOutput::Control { to: None, message } => {
                    let bytes = message.to_bytes();
                    if let Message::Heartbeat(beat) = message {
                        let confirm = Message::Confirm(Confirm {
                            station: beat.station,
                            node: heir.node,
                            term: beat.term,
                            number: beat.number,
                            plan: beat.plan,
                            standing: standing(),
                            accepts: None,
                        });
                        for answer in [&hello, &confirm] {
                            node.handle_control(Host::addr(1), answer, now, now);
                        }
                        let request = PlanRequest {
                            digest: beat.plan,
                            want: Want::Since(Stamp::default()),
                        };
                        transcript
                            .plans
                            .entry(beat.plan)
                            .or_insert_with(|| node.plan_bytes(request, now).unwrap());
                    }
                    transcript.packets.push((now, false, bytes));
                }
                _ => {}
            }
        }
    }
    transcript
}

/// Replays everything that the leader sent to its heir.
fn follow(mut node: Node, transcript: &Transcript, shelf: &Shelf) -> Node {
    for (now, is_media, bytes) in &transcript.packets {
        let now = *now + Duration::from_micros(100);
        if *is_media {
            node.handle_media(&MediaPacket::parse(bytes).unwrap(), now, now);
        } else {
            node.handle_control(Host::addr(0), &Message::parse(bytes).unwrap(), now, now);
        }
        node.handle_timeout(now, shelf);
        while let Some(output) = node.poll_output() {
            if let NodeOutput::Fetch(Fetch::Plan { request, .. }) = output {
                let digest = request.digest;
                let result = node.handle_plan(digest, &transcript.plans[&digest], now);
                result.unwrap();
            }
        }
    }
    node
}

/// The node wakes once per frame, and every fifth frame comes with a heartbeat.
fn steps(criterion: &mut Criterion) {
    let shelf = shelf();
    let transcript = lead(leader(), &shelf);
    let station = config(0, 0, 1).station;
    let new = || {
        let mut node = Node::new(config(1, 0, 1), Instant::from_micros(0));
        node.follow(Some(station));
        node
    };
    let last = transcript
        .packets
        .iter()
        .filter(|(_, is_media, _)| *is_media);
    assert_eq!(last.count() as u64, FRAMES);
    let mut group = criterion.benchmark_group("node, 1,000 frames");
    group.throughput(Throughput::Elements(FRAMES));
    group.bench_function("leading, with an heir that confirms", |bencher| {
        bencher.iter_batched(
            leader,
            |node| lead(node, &shelf).packets.len(),
            BatchSize::SmallInput,
        );
    });
    group.bench_function("standing by: packet in, heartbeat in, timeout", |bencher| {
        bencher.iter_batched(
            new,
            |node| follow(node, &transcript, &shelf),
            BatchSize::SmallInput,
        );
    });
    group.finish();
}

/// Five hosts for ten seconds. An element is one simulated second.
fn simulator(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("simulator");
    group.throughput(Throughput::Elements(10)).sample_size(10);
    group.bench_function("five hosts, 10 s", |bencher| {
        bencher.iter(|| {
            let mut world = World::new(1);
            world.add_sender(&Feed::of(&[600]));
            for _ in 0..4 {
                let _ = world.add_listener(true);
            }
            world.run_for(10_000_000);
            world.now_us
        });
    });
    group.finish();
}

criterion_group!(benches, steps, simulator);
criterion_main!(benches);
