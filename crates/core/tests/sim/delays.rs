//! Takeovers on busy computers, whose scheduler delays each wake-up by a random time.

use crate::directed::runs;
use crate::scale::seeds;
use crate::simulator::faults::Fault;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
const FRAMES: u64 = 300;

/// Kills the sender at a random instant, and plays the song to its end. Each wake-up around the takeover is delayed by up to `delay_us`.
fn take_over(world: &mut World, delay_us: u64) {
    world.add_sender(&Feed::of(&[FRAMES]));
    (0..1 + world.random(5)).for_each(|_| _ = world.add_listener(true));
    world.add_listener(false);
    let at = 3 * SECOND + world.random(SECOND);
    world.run_for(at);
    world.strike(&Fault::Crash(0));
    world.scheduler.max_delay_us = delay_us;
    if world.hosts.len() > 4 && world.random(2) == 0 {
        // If the first heir dies too, the election ends at another point between two frames.
        let heirs = world.hosts[1].engine.node().roster().heirs();
        let first = world.host_of(heirs[0]).unwrap();
        let at = 150_000 + world.random(75_000);
        world.fault_in(at, Fault::Crash(first));
    }
    world.run_for(SECOND);
    world.scheduler.max_delay_us = 0;
    world.run_for(5 * SECOND);
}

/// L8, first part.
pub(crate) fn short_delays(world: &mut World) {
    world.network.delay_us.1 = world.pick(&[400, 1_000]);
    take_over(world, 2_000);
    let sent = &world.checks.times_sent;
    let repeated: Vec<_> = sent.iter().filter(|(_, times)| **times > 1).collect();
    if sent.len() as u64 != FRAMES || !repeated.is_empty() {
        let text = format!("{} frames were sent, these twice: {repeated:?}", sent.len());
        world.violate("L8", text);
    }
}

/// L8, second part. The longest delays make a node notice that it has stalled, and make elections fail.
fn long_delays(world: &mut World) {
    let delay_us = world.pick(&[5_000, 10_000, 20_000, 50_000, 100_000]);
    take_over(world, delay_us);
    let sent = world.checks.times_sent.len() as u64;
    let listeners = Vec::from_iter((1..world.hosts.len()).filter(|host| world.hosts[*host].up));
    let concealed: usize = listeners
        .into_iter()
        .map(|host| world.concealed(host))
        .sum();
    if sent != FRAMES || concealed > 0 {
        let text =
            format!("{sent} frames sent and {concealed} concealed, with delays of {delay_us} us");
        world.violate("L8", text);
    }
}

#[test]
#[ignore = "slow"]
fn takeover_sends_each_frame_once_if_delays_stay_under_2_ms() {
    runs(short_delays, seeds(300, 20_000));
}

#[test]
#[ignore = "slow"]
fn takeover_loses_no_frame_with_longer_delays() {
    runs(long_delays, seeds(100, 5_000));
}
