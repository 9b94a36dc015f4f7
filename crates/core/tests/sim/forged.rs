//! Tests that forged packets, sent in the station's name from the addresses of its hosts, disturb neither the music nor a takeover.

use lanradio_wire::control::{Heartbeat, Message, State};
use lanradio_wire::election::{MAX_LEAP, Round, Stale, Succession, VoteRequest};
use lanradio_wire::ids::Numbering;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::{NodeId, PlanDigest, Slot, Term};

use crate::directed::no_hole;
use crate::simulator::counters::Counter;
use crate::simulator::faults::Fault;
use crate::simulator::world::{Channel, Feed, World};

const MS: u64 = 1_000;
const SECOND: u64 = 1_000 * MS;

/// Now and then sends an implausible packet of a random kind in the current leader's name, from the address of a random host.
fn a_forger(world: &mut World) {
    world.network.delay_us.1 = world.pick(&[400, 5_000]);
    world.add_sender(&Feed::of(&[600]));
    for _ in 0..3 {
        world.add_listener(true);
    }
    world.run_for(3 * SECOND);
    let crash_at = 5 * SECOND + world.random(3 * SECOND);
    let mut has_crashed = false;
    while world.now_us < 12 * SECOND {
        let leaders = world.leaders();
        if let [leader] = leaders[..] {
            let from = world.random(4) as usize;
            for to in (0..4).filter(|to| *to != from) {
                for (channel, bytes) in forgery(world, leader) {
                    world.forge(from, to, channel, &bytes);
                }
            }
        }
        // Two consistent packets within 100 ms would be accepted, so wait longer.
        let pause = 120 * MS + world.random(200 * MS);
        world.run_for(pause);
        if !has_crashed && world.now_us >= crash_at {
            has_crashed = true;
            world.strike(&Fault::Crash(0));
        }
    }
    world.run_for(4 * SECOND);
    assert_eq!(
        world.counts.get(&Counter::Claims),
        Some(&1),
        "{}",
        world.told()
    );
    no_hole(world, "L1", 599);
}

fn forgery(world: &mut World, leader: usize) -> Vec<(Channel, Vec<u8>)> {
    let node = world.hosts[leader].engine.node();
    let (station, next) = (node.config().station, node.next());
    let mine = node.term().unwrap();
    let plan = node.plan().digest();
    let run = node.plan().timeline.last_run();
    let counter = mine.counter + MAX_LEAP + 1 + world.random(1 << 31) as u32;
    let liar = NodeId(world.random(u64::MAX));
    let term = Term {
        counter,
        leader: liar,
    };
    let beat = |term, number, next, over| {
        let beat = Heartbeat {
            station,
            term,
            number,
            sent_at_us: 7_000_000,
            young: false,
            state: State::Playing,
            next,
            buffer_ms: 5_000,
            plan,
            run,
            tracks: [None, None],
            name: "nobody".into(),
            succession: Succession {
                over,
                quorum: 1,
                supporters: u16::MAX,
                version: 1 << 40,
                ..Succession::default()
            },
            cut: Default::default(),
        };
        (
            Channel::Control,
            Message::Heartbeat(Box::new(beat)).to_bytes(),
        )
    };
    let numbering = Numbering::of(station);
    let media = |term: Term, ahead, flags| {
        let index = next.plus(ahead);
        let identity = (term.short(), plan, flags);
        let slot = Slot(index.0 + 3);
        let packet = MediaPacket::place(&numbering, index, slot, false, identity, b"forged frame");
        let mut bytes = Vec::new();
        packet.write(&mut bytes);
        (Channel::Media, bytes)
    };
    let vote = Message::Ask(VoteRequest {
        station,
        node: liar,
        term,
        attempt: 1,
        round: Round::Vote { counter },
        rank: 0,
        eligible: true,
        plan: PlanDigest(1),
        version: 1 << 40,
        quorum: 1,
    });
    let stale = Message::Stale(Stale {
        station,
        node: liar,
        term,
    });
    let all = [
        beat(term, 1, next, Some(mine)),
        beat(mine, u64::MAX, next, None),
        beat(mine, 1 << 30, next.plus(150), None),
        media(term, 0, Flags::default()),
        media(term, 3, Flags::COVER),
        media(mine, 400, Flags::default()),
        media(mine, 150, Flags::COVER),
        (Channel::Control, vote.to_bytes()),
        (Channel::Control, stale.to_bytes()),
    ];
    let which = world.random(all.len() as u64) as usize;
    vec![all[which].clone()]
}

#[test]
#[ignore = "slow"]
fn implausible_forgeries_are_inaudible() {
    crate::directed::runs(a_forger, crate::scale::seeds(12, 64));
}
