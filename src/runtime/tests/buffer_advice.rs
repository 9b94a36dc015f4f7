//! The buffer that the rooms advise: it suffices for live sound on a bad network, and only the network and the device lengthen it.

use std::time::Duration;

use super::{Flags, Id, Role, World, flags, no_standby, node};
use crate::features::station::live_source::LiveSource;
use crate::sources::live::capture::{Capture, Captured, Input};
use crate::sources::live::config::LiveConfig;
use lanradio_wire::command::Change;

/// How much sound a microphone delivers at a time.
const PIECE: Duration = Duration::from_millis(10);
const PIECES_PER_SECOND: u32 = 100;

/// What a room's Wi-Fi does.
#[derive(Clone, Copy, Debug)]
enum Wifi {
    /// It loses all packets for this many pieces, every two seconds.
    Bursts(u32),
    /// It holds multicast until every second beacon.
    Dtim,
}

fn with_buffer(buffer_ms: u64) -> Flags {
    Flags {
        buffer: Duration::from_millis(buffer_ms),
        ..flags()
    }
}

#[track_caller]
fn needed_ms(world: &mut World, leader: Id, room: &str) -> u64 {
    let status = world.status(leader);
    node(&status, room)["needed_buffer_ms"].as_u64().unwrap()
}

/// Sends a microphone to a room, whose Wi-Fi turns bad after three seconds. Returns the room's concealed frames since then, and its advice.
fn play_live(wifi: Wifi, buffer_ms: u64) -> (u64, u64) {
    let mut world = World::new();
    let den = world.listen("den", &no_standby());
    let (capture, microphone) = Capture::fake();
    let mut sources = world.music(&[""; 0], false, &flags());
    let config = LiveConfig::new(Input::Device("microphone".into()));
    sources.live = Some(LiveSource::new(capture, config));
    let desk = world.start("desk", &with_buffer(buffer_ms), Role::Send, sources);
    microphone.send(Captured::Opened(48_000)).unwrap();
    let concealed = |world: &mut World| world[den].member().engine.statistics().concealed;
    let mut concealed_before = 0;
    for piece in 0..15 * PIECES_PER_SECOND {
        let samples = (0..960_u16).map(|n| f32::from(n % 96) / 200.0);
        if !microphone.is_full() {
            let captured = Captured::Samples(samples.collect(), world.now);
            microphone.send(captured).unwrap();
        }
        match wifi {
            _ if piece < 3 * PIECES_PER_SECOND => concealed_before = concealed(&mut world),
            Wifi::Bursts(pieces) => {
                world.set_cut_off(den, piece % (2 * PIECES_PER_SECOND) < pieces);
            }
            Wifi::Dtim => world.network.dtim = Some(Duration::from_micros(204_800)),
        }
        world.run(PIECE.as_secs_f64());
    }
    let concealed = concealed(&mut world) - concealed_before;
    (concealed, needed_ms(&mut world, desk, "den"))
}

#[test]
#[ignore = "slow"]
fn live_sound_has_no_gap_with_the_advised_buffer_and_has_gaps_with_half_of_it() {
    for wifi in [Wifi::Bursts(6), Wifi::Bursts(30), Wifi::Dtim] {
        for measured_with_ms in [40, 500] {
            let (_, advised_ms) = play_live(wifi, measured_with_ms);
            let case = format!("{wifi:?}, {advised_ms} ms measured with {measured_with_ms} ms");
            let [whole, half] = [advised_ms, advised_ms / 2].map(|ms| play_live(wifi, ms).0);
            assert_eq!(whole, 0, "{case}");
            // This access point holds no unicast, so a shorter buffer makes up for the held frames with earlier repairs.
            assert!(half > 0 || matches!(wifi, Wifi::Dtim), "{case}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn joining_commands_and_sleep_do_not_lengthen_the_advice() {
    let mut world = World::with(&["a", "b", "c"]);
    let desk = world.send("desk", &["a", "b", "c"], &flags());
    world.listen("bar", &flags());
    world.run(3.0);
    let den = world.listen("den", &no_standby());
    world.run(3.0);
    let assert_shortest = |world: &mut World, after: &str| {
        world.run(7.0);
        let needs = ["bar", "den"].map(|room| needed_ms(world, desk, room));
        assert_eq!(needs, [20, 20], "after {after}");
    };
    assert_shortest(&mut world, "joining");
    for change in [
        Change::Next(None),
        Change::Seek(1_000),
        Change::Pause,
        Change::Resume,
    ] {
        let name = format!("{change:?}");
        world.change(desk, change);
        assert_shortest(&mut world, &name);
    }
    world.set_cut_off(den, true);
    world[den].is_asleep = true;
    world.run(4.0);
    world[den].is_asleep = false;
    world.set_cut_off(den, false);
    assert_shortest(&mut world, "sleep");
    assert!(node(&world.status(desk), "desk")["needed_buffer_ms"].is_null());
}

#[test]
#[ignore = "slow"]
fn underrun_doubles_a_short_buffer_but_not_a_long_one() {
    for (buffer_ms, before_ms, after_ms) in [(40, 40, 80), (500, 80, 80)] {
        let mut world = World::with(&["a"]);
        let den = world.listen("den", &no_standby());
        world[den].output().latency = Duration::from_millis(20);
        let desk = world.send("desk", &["a"], &with_buffer(buffer_ms));
        world.run(9.0);
        assert_eq!(needed_ms(&mut world, desk, "den"), before_ms);
        world[den].output().state.underruns += 1;
        world.run(8.0);
        assert_eq!(needed_ms(&mut world, desk, "den"), after_ms);
    }
}
