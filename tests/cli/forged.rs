//! Forged messages in the station's name are counted and do not disturb the song.

use lanradio::wire::control::{Heartbeat, Hello, Message, State};
use lanradio::wire::election::{Round, Stale, TakeoverReadiness, VoteRequest};
use lanradio::wire::ids::{NodeId, Numbering};
use lanradio::wire::media::{Flags, MediaPacket};
use lanradio::wire::{FrameIndex, PlanDigest, Slot, StationId, Term};
use testkit::network::heckle;
use testkit::sound::{blocks, strength};
use testkit::{Process, Studio, named};

use crate::scene::{sender, warnings};

fn forged(station: StationId, counter: u32) -> Vec<Message> {
    let term = Term {
        counter,
        leader: NodeId(9 << 32),
    };
    let node = term.leader;
    let beat = Heartbeat {
        station,
        term,
        number: 1,
        sent_at_us: 60_000_000,
        young: false,
        state: State::Idle,
        next: FrameIndex(40),
        buffer_ms: 500,
        plan: PlanDigest(1),
        run: None,
        tracks: [None, None],
        name: "nobody".into(),
        succession: Default::default(),
        cut: Default::default(),
    };
    let ask = VoteRequest {
        station,
        node,
        term,
        attempt: 1,
        round: Round::Vote { counter },
        rank: 0,
        eligible: true,
        plan: PlanDigest(1),
        version: 1 << 40,
        quorum: 1,
    };
    vec![
        Message::Heartbeat(Box::new(beat)),
        Message::Stale(Stale {
            station,
            node,
            term,
        }),
        Message::Ask(ask),
    ]
}

fn hello(station: StationId, id: u64) -> Message {
    Message::Hello(Hello {
        node: NodeId(id << 32),
        name: "nobody".into(),
        founding: false,
        station: Some(station),
        standing: TakeoverReadiness {
            standby: true,
            eligible: true,
            complete: true,
            priority: i16::MAX,
            age_s: u32::MAX,
            http_port: 0,
            by_unicast: false,
            notice_frames: None,
        },
        held_to: None,
    })
}

#[test]
#[ignore = "slow"]
fn forged_messages_are_counted_and_the_song_continues() {
    let studio = Studio::new();
    studio.tone("a.wav", 6_000, 440.0);
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let sender = sender(&studio, "a.wav --buffer 2s");
    let on_air = listener.wait_event("on_air");
    listener.wait_event("replica");
    let station = on_air["station"].as_str().unwrap();
    let station = StationId(u32::from_str_radix(station, 16).unwrap());
    let numbering = Numbering::of(station);
    let control = studio.port + 2;
    let has_counted = |node: &Process| {
        named(&node.events(), "stats").pop().is_some_and(|stats| {
            let by = &stats["rejected_by"];
            by["term_leap"].as_u64() >= Some(60) && by["roster_full"].as_u64() >= Some(1_000)
        })
    };
    // Send until both nodes have counted enough. The bursts are small because an unprivileged socket buffer holds few datagrams.
    let mut round = 0_u64;
    while !(has_counted(&sender) && has_counted(&listener)) {
        assert!(
            round < 150,
            "{:?}",
            [&sender, &listener].map(|node| node.events().pop())
        );
        round += 1;
        std::thread::sleep(std::time::Duration::from_millis(40));
        for message in forged(station, u32::MAX) {
            heckle(&studio, control, &message.to_bytes());
        }
        let term = Term {
            counter: u32::MAX,
            leader: NodeId(9 << 32),
        };
        let (index, slot) = (FrameIndex(100 + round), Slot(100 + round));
        let identity = (term.short(), PlanDigest(1), Flags::default());
        let mut packet = Vec::new();
        MediaPacket::place(&numbering, index, slot, false, identity, &[0xfc, 1, 2])
            .write(&mut packet);
        heckle(&studio, studio.port, &packet);
        for id in 0..50 {
            heckle(
                &studio,
                control,
                &hello(station, 1_000 + round * 100 + id).to_bytes(),
            );
        }
    }
    let sent = sender.finish().exits(0).events();
    let heard = listener.finish().exits(0).events();
    for events in [&sent, &heard] {
        for change in [named(events, "took_over"), named(events, "leader")].concat() {
            assert!(change["term"]["counter"].as_u64() < Some(10), "{change}");
        }
        assert_eq!(
            warnings(events, "term_leap").len(),
            1,
            "once a minute: {events:?}"
        );
    }
    let last = named(&heard, "stats").pop().unwrap();
    assert_eq!(last["concealed"], 0);
    let sound = studio.recording("out.wav");
    assert_eq!(blocks(&sound), 301);
    assert!(strength(&sound, 440.0) > 9_000.0);
}
