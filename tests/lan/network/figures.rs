//! Time and memory limits on a LAN, measured on a quiet machine with the default buffer.
//!
//! The figures that matter to a user are recorded for the measurements page. The other limits are only asserted.

use testkit::figure::{Figure, Goal, Topic};
use testkit::measure::percentile;
use testkit::reference::deviations_ms;

use super::common::{DEFAULT_BUFFER_MS, PLAIN, STANDBY};
use super::reception::{self, Measured};
use super::{faults, timing};

#[test]
#[ignore = "measured by make figures"]
fn packets_leave_on_a_grid_of_20_ms() {
    let frames = timing::play_in_order(60);
    let late_ms = deviations_ms(&frames);
    let off_ms: Vec<_> = late_ms.iter().map(|ms| ms.abs()).collect();
    Figure {
        topic: Topic::Sync,
        what: "Deviation of packets from the 20 ms grid, 99th percentile".into(),
        unit: "ms",
        values: vec![percentile(&off_ms, 99.0)],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(5.0)),
        method: "Kernel time stamps of one minute of music, at the switch of a virtual network."
            .into(),
    }
    .record();
    assert_at_most("median deviation in ms", [percentile(&off_ms, 50.0)], 2.0);

    // The earliest packets show where the grid is, because a stall can only delay a packet.
    let fifth = late_ms.len() / 5;
    let drift_ms =
        percentile(&late_ms[late_ms.len() - fifth..], 0.0) - percentile(&late_ms[..fifth], 0.0);
    assert_at_most("drift in ms", [drift_ms.abs()], 2.0);

    let mut per_second = [0; 59];
    for frame in &frames {
        let second = (frame.at_ns - frames[0].at_ns + 10_000_000) / 1_000_000_000;
        if let Some(count) = per_second.get_mut(second as usize) {
            *count += 1;
        }
    }
    let exact = per_second.iter().filter(|count| **count == 50).count();
    assert!(
        exact * 10 >= per_second.len() * 7,
        "packets in each second: {per_second:?}"
    );
}

#[test]
#[ignore = "measured by make figures"]
fn send_starts_within_half_a_second() {
    Figure {
        topic: Topic::Latency,
        what: "From starting `send` to its first packet".into(),
        unit: "ms",
        values: (0..5).map(|_| timing::time_to_first_packet_ms()).collect(),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(500.0)),
        method:
            "A WAV file on a virtual network. The time includes 250 ms of listening for an existing station."
                .into(),
    }
    .record();
}

#[test]
#[ignore = "measured by make figures"]
fn buffer_of_40_ms_is_enough_on_a_quiet_network() {
    let percents = [(); 3].map(|()| timing::concealed_percent_at_40_ms(6));
    assert_at_most("median % concealed", [percentile(&percents, 50.0)], 1.0);
}

#[test]
#[ignore = "measured by make figures"]
fn stalled_sender_catches_up_at_once_and_keeps_its_grid() {
    let catch_up = faults::stall_the_sender(DEFAULT_BUFFER_MS);
    let frames = catch_up.burst_frames;
    assert!(
        (20..=27).contains(&frames),
        "a burst of {frames} frames; the buffer holds 25"
    );
    assert_at_most("length of the burst in ms", [catch_up.burst_ms], 250.0);
    assert_at_most(
        "shift of the grid in ms",
        [catch_up.grid_moved_ms.abs()],
        3.0,
    );
}

#[test]
#[ignore = "measured by make figures"]
fn flood_of_garbage_takes_no_memory() {
    let memory_kib = faults::send_garbage(20_000, DEFAULT_BUFFER_MS);
    assert_at_most(
        "anonymous memory in MiB",
        memory_kib.iter().map(|kib| *kib as f64 / 1024.0),
        2.9, // a measurement plus 20 %
    );
}

#[test]
#[ignore = "measured by make figures"]
fn network_faults_are_noticed_within_two_seconds() {
    let runs = [
        reception::drop_the_group(DEFAULT_BUFFER_MS),
        reception::forgetful(DEFAULT_BUFFER_MS, 3, STANDBY),
        reception::forgetful(DEFAULT_BUFFER_MS, 2, PLAIN),
        reception::replace_a_deaf_sender(DEFAULT_BUFFER_MS),
        reception::take_links_out(DEFAULT_BUFFER_MS),
        reception::change_addresses(DEFAULT_BUFFER_MS),
    ];
    let all = |field: fn(&Measured) -> &Vec<f64>| -> Vec<f64> {
        runs.iter().flat_map(field).copied().collect()
    };
    let reactions_ms = all(|run| &run.reaction_ms);
    Figure {
        topic: Topic::Loss,
        what: "Longest time until a node reacts to a network fault, or to the return of its link".into(),
        unit: "ms",
        values: vec![percentile(&reactions_ms, 100.0)],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(2_000.0)),
        method: format!(
            "The slowest of {} reactions to blocked multicast, a switch that forgets a group, a pulled cable or adapter, and a new address.",
            reactions_ms.len()
        ),
    }
    .record();
    assert_at_most(
        "recovery after a lost link in ms",
        all(|run| &run.recovery_ms),
        300.0,
    );
    assert_at_most("unsent frames", all(|run| &run.unsent_frames), 5.0);
}

#[track_caller]
fn assert_at_most(what: &str, values: impl IntoIterator<Item = f64>, limit: f64) {
    let values: Vec<_> = values.into_iter().collect();
    println!("{what}: {values:.2?}");
    assert!(
        !values.is_empty() && values.iter().all(|value| *value <= limit),
        "{what}: {values:.2?}, but the limit is {limit}"
    );
}
