//! Rooms on laptops: when their devices open, and what they report of slow loudspeakers, the mixer and sleep.

use std::time::Duration;

use super::{Flags, Id, World, flags, no_standby, node};
use crate::output::device::desktop::Silence;
use crate::output::device::feed::InStep;
use crate::reporting::monitor::problem::Code;
use lanradio_core::playout::player::BufferChoice;
use lanradio_wire::command::Change;

/// A sender, and a room whose device follows its player exactly.
fn playing(room_flags: &Flags) -> (World, Id, Id) {
    let mut world = World::with(&["a"]);
    let den = room(&mut world, "den", room_flags);
    let sender = world.send("desk", &["a"], &flags());
    world.run(1.0);
    (world, sender, den)
}

fn room(world: &mut World, name: &str, flags: &Flags) -> Id {
    let id = world.listen(name, flags);
    world[id].output().state.in_step = Some(InStep {
        error_us: 0.0,
        drift_ppm: 0.0,
    });
    id
}

#[test]
fn device_opens_while_the_station_is_still_being_founded() {
    let mut world = World::with(&["a"]);
    let den = world.listen("den", &flags());
    world.listen("hall", &flags());
    world.run(1.0);
    assert!(!world[den].output().is_wanted);
    let sender = world.send("desk", &["a"], &flags());
    world.run(0.05);
    assert!(world[sender].member().engine.node().is_founding());
    assert!(world[den].output().is_wanted);
}

#[test]
#[ignore = "slow"]
fn resume_finds_the_device_open_or_gives_it_time_to_open() {
    for (pause_s, is_open, is_leader_killed) in [
        (290.0, true, false),
        (305.0, false, false),
        (305.0, false, true),
    ] {
        let (mut world, sender, den) = playing(&flags());
        world.until("a copy", |world| world[den].copied() > 0);
        world.run(3.0);
        world.change(sender, Change::Pause);
        world.run(pause_s);
        world[den].output().is_wanted = false;
        world.run(2.0);
        assert_eq!(world[den].output().is_wanted, is_open);

        world[den].heard.clear();
        world.change(sender, Change::Resume);
        world.run(0.15);
        assert!(world[den].output().is_wanted);
        if is_leader_killed {
            world.kill(sender);
        }
        world.run(0.6);
        assert_eq!(!world[den].heard.is_empty(), is_open);
        world.run(3.0);
        let heard = &world[den].heard;
        assert!(
            heard.len() > 50 && heard.iter().all(Option::is_some),
            "{pause_s} s, {is_leader_killed}: {heard:?}"
        );
    }
}

#[test]
fn slow_loudspeaker_shows_in_sync_and_is_listed_with_the_buffer_that_would_do() {
    let (mut world, sender, den) = playing(&no_standby());
    world[den].output().latency = Duration::from_millis(540);
    world.run(6.0);
    assert_eq!(node(&world.status(sender), "den")["sync_us"], 80_000);
    let [problem] = &world.problems(sender)[..] else {
        panic!("not one problem")
    };
    assert_eq!(problem.code, Code::OutOfStep);
    assert!(problem.remedy.contains("--buffer 600ms"), "{problem:?}");
    assert!(world[den].warnings()[0].contains("--buffer 600ms"));
    world[den].output().latency = Duration::from_millis(460);
    world.run(5.0);
    world.assert_listed(&[]);
}

#[test]
#[ignore = "slow"]
fn own_buffer_is_a_problem_only_beside_a_room_without_it() {
    let own = Flags {
        listener_buffer: BufferChoice::Fixed(Duration::from_secs(1)),
        ..no_standby()
    };
    let (mut world, sender, _) = playing(&own);
    world.run(6.0);
    assert_eq!(node(&world.status(sender), "den")["sync_us"], 500_000);
    world.assert_listed(&[]);
    room(&mut world, "attic", &own);
    world.run(8.0);
    world.assert_listed(&[]);
    room(&mut world, "hall", &no_standby());
    world.run(6.0);
    let problems = world.problems(sender);
    assert_eq!(problems.len(), 2);
    assert!(
        problems
            .iter()
            .all(|one| one.code == Code::OutOfStep && one.remedy.contains("1000ms"))
    );
}

#[test]
#[ignore = "slow"]
fn room_that_plays_early_is_out_of_step() {
    let own = Flags {
        listener_buffer: BufferChoice::Fixed(Duration::from_millis(200)),
        ..no_standby()
    };
    let (mut world, sender, _) = playing(&own);
    room(&mut world, "hall", &no_standby());
    world.run(8.0);
    assert_eq!(node(&world.status(sender), "den")["sync_us"], -300_000);
    let text = "den is out of step with the other rooms, because it has a buffer of its own.";
    world.assert_listed(&[(Code::OutOfStep, text)]);
}

#[test]
fn muted_sink_or_stream_is_listed_until_it_is_turned_up() {
    let mut world = World::new();
    let den = world.listen("den", &flags());
    world.listen("hall", &flags());
    for (silence, text) in [
        (
            Silence::SinkMuted,
            "den is silent, because its computer's sound is muted.",
        ),
        (
            Silence::StreamMuted,
            "den is silent, because lanradio is muted in its computer's mixer.",
        ),
    ] {
        world[den].output().state.silence = Some(silence);
        world.run(5.0);
        world.assert_listed(&[(Code::OutputMuted, text)]);
        world[den].output().state.silence = None;
        world.run(5.0);
        world.assert_listed(&[]);
    }
}

#[test]
#[ignore = "slow"]
fn gaps_without_lost_packets_get_no_advice_about_the_network() {
    let (mut world, sender, den) = playing(&no_standby());
    for _ in 0..3 {
        world[den].output().state.cuts += 1;
        world.run(6.0);
    }
    let [problem] = &world.problems(sender)[..] else {
        panic!("not one problem")
    };
    assert_eq!(problem.code, Code::Dropouts);
    assert!(
        problem.remedy.starts_with("Check its sound device"),
        "{problem:?}"
    );
}

#[test]
#[ignore = "slow"]
fn sleep_and_reconnecting_are_no_loss_but_a_later_outage_is() {
    for (sleep_s, reconnect_s) in [(4.0, 0.0), (8.0, 3.0), (30.0, 0.0), (30.0, 3.0)] {
        let (mut world, _, den) = playing(&no_standby());
        world.set_cut_off(den, true);
        world[den].is_asleep = true;
        world.run(sleep_s);
        world[den].is_asleep = false;
        world.run(reconnect_s);
        world.set_cut_off(den, false);
        world.run(6.0);
        let report = world[den].member().engine.node().report();
        assert!(report.lately.frames > 100, "{report:?}");
        assert_eq!(
            (report.lately.loss_percent(), report.totals.lost),
            (Some(0.0), 0),
            "{sleep_s} s"
        );
        world.set_cut_off(den, true);
        world.run(1.0);
        world.set_cut_off(den, false);
        world.run(2.0);
        assert!(world[den].member().engine.node().report().suffers());
    }
}
