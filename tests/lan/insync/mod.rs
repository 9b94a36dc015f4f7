//! Tests that rooms play in sync, judged on one sample-exact recording of all of them.
//!
//! Four real listeners play through cpal into one sound server ([`bus`]), each with its own network and clocks ([`scene`]). The
//! recording is followed window by window ([`run`]), related to the machine's clock and to the captured packets ([`lines`],
//! [`grid`]), and judged: coarsely here ([`judge`]), and strictly in [`figures`].

pub(crate) mod bus;
mod bus_tests;
mod figures;
mod grid;
mod judge;
mod lines;
mod run;
mod scene;
mod skips;

use nix::sys::signal::Signal;

use run::{Phase, Run};
use scene::{Scene, play_for};

pub(crate) use testkit::recording::{follow, programme};

#[test]
fn rooms_stay_together_through_a_restart_two_takeovers_and_a_stopped_listener() {
    const RESTARTED: usize = 2;
    const STOPPED: usize = 1;
    /// A player is in sync within 1.5 s of opening its device.
    const SETTLE_S: u64 = 2;
    let mut scene = Scene::start(75, 1_000);
    play_for(SETTLE_S);
    let calm = scene.phase("calm", |_| play_for(4));

    scene.restart(RESTARTED);
    play_for(SETTLE_S);
    let restarted = scene.phase("after a restart", |_| play_for(4));

    let takeovers = scene.phase("takeovers", |scene| {
        for _ in 0..2 {
            scene.kill_leader();
            play_for(3);
        }
    });

    scene.signal(STOPPED, Signal::SIGSTOP);
    let stopped = Phase {
        absent: Some(STOPPED),
        ..scene.phase("one is stopped", |_| play_for(4))
    };
    scene.signal(STOPPED, Signal::SIGCONT);
    play_for(2 * SETTLE_S);
    let resumed = scene.phase("after the stop", |_| play_for(4));

    let run = Run::of(&scene.end());
    assert!(run.drifts_us.len() >= 3, "leaders: {:?}", run.drifts_us);
    let faults = judge::faults(&run, &[calm, restarted, takeovers, stopped, resumed]);
    assert!(faults.is_empty(), "{faults:#?}");
}
