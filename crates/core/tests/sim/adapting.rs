//! Tests that an adaptive buffer is as long as loss and repair latency require, and no longer.

use std::time::Duration;

use lanradio_core::playout::player::{BufferChoice, Config};
use lanradio_core::playout::station_selector::StationSelector;

use crate::directed::runs;
use crate::scale::seeds;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;

/// Adds a sender with a 60 ms buffer and three listeners without a copy. The first listener uses that buffer, and the other two adapt.
fn adapting(world: &mut World, loss_permille: u64, delay_us: (u64, u64)) {
    world.buffer = Duration::from_millis(60);
    world.refuses_subscriptions = true; // a subscription would make most repairs unnecessary
    world.network.loss_permille = loss_permille;
    world.network.delay_us = delay_us;
    world.add_sender(&Feed::of(&[18_000]));
    for adapts in [false, true, true] {
        let number = world.add_listener(false);
        if adapts {
            let (min, max) = (Duration::from_millis(60), Duration::from_secs(2));
            let buffer = BufferChoice::Auto { min, max };
            let config = Config {
                buffer,
                ..Config::default()
            };
            *world.hosts[number].engine.selector_mut() = StationSelector::new(config);
        }
    }
}

/// The number of frames concealed so far, and the buffer in milliseconds.
fn heard(world: &World, number: usize) -> (u64, u128) {
    let selector = world.hosts[number].engine.selector();
    let player = selector.player().expect("it is tuned in");
    (selector.statistics().concealed, player.buffer().as_millis())
}

/// Plays for five minutes, plus some seconds to adapt, with `LOSS` packets in 1,000 lost and the rest delayed by `delay_us`. Checks that
/// the adaptive buffers end between `MIN_MS` and `MAX_MS`, and conceal about a twentieth as much as the fixed one at most.
fn five_minutes<const LOSS: u64, const MIN_MS: u128, const MAX_MS: u128>(
    world: &mut World,
    delay_us: (u64, u64),
) {
    adapting(world, LOSS, delay_us);
    world.run_for(320 * SECOND);
    let (fixed, _) = heard(world, 1);
    for number in [2, 3] {
        let (concealed, buffer_ms) = heard(world, number);
        let length = (MIN_MS..=MAX_MS).contains(&buffer_ms);
        if !length || concealed > 4 + fixed / 20 {
            let text = format!(
                "{LOSS}, {delay_us:?}: {concealed} frames concealed, {fixed} with 60 ms; now {buffer_ms} ms"
            );
            world.violate("a buffer that adapts", text);
        }
    }
}

fn fast<const LOSS: u64, const MIN_MS: u128, const MAX_MS: u128>(world: &mut World) {
    five_minutes::<LOSS, MIN_MS, MAX_MS>(world, (400, 1_000));
}

fn slow<const LOSS: u64, const MIN_MS: u128, const MAX_MS: u128>(world: &mut World) {
    five_minutes::<LOSS, MIN_MS, MAX_MS>(world, (5_000, 10_000));
}

#[test]
#[ignore = "slow"]
fn buffer_stays_short_without_loss() {
    runs(fast::<0, 60, 60>, seeds(1, 2));
}

#[test]
#[ignore = "slow"]
fn buffer_grows_as_repairs_need_and_leaves_a_twentieth_of_the_gaps() {
    runs(fast::<50, 60, 90>, seeds(1, 3));
    runs(fast::<100, 70, 130>, seeds(1, 3));
    runs(slow::<100, 130, 260>, seeds(1, 3));
    runs(slow::<200, 200, 550>, seeds(1, 3));
}
