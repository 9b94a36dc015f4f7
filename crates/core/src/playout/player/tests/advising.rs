//! Tests of the buffer that a listener says it needs.

use super::super::*;
use super::harness::*;
use crate::playout::need::{USUAL_LATENCY, advised_ms};
use crate::playout::store::Via;

const MS: Duration = Duration::from_millis(1);

/// A listener's output.
#[derive(Clone, Copy, Debug)]
enum Output {
    File,
    /// A device with this latency in ms, besides its two periods and its slack.
    Device(u32),
}

/// A listener of a station with this buffer, whose output has fitted itself into its budget.
fn listener(output: Output, delay_ms: i64, buffer_ms: u64) -> Listener {
    let mut listener = Listener::with(Config {
        delay_us: delay_ms * 1_000,
        ..config()
    });
    let mut beat = beat(0);
    beat.buffer_ms = buffer_ms.try_into().unwrap();
    listener.hears(&beat);
    if let Output::Device(fixed_ms) = output {
        let player = &mut listener.player;
        let budget = player.device_budget().unwrap();
        let mut periods = budget.min(USUAL_LATENCY) / 2;
        if fixed_ms * MS + periods > budget {
            periods = periods.min(43 * MS);
        }
        let least = fixed_ms * MS + periods;
        let latency = (least + 60 * MS).min(budget).max(least);
        player.handle_output_latency(latency);
        player.handle_output_slack(latency - least);
    }
    listener
}

impl Listener {
    /// Delivers 100 frames. From frame 60 on, the network holds all frames until that one is `late`.
    fn hears_a_stall(&mut self, late: Duration) {
        for index in 0..100 {
            let held_until = (index >= 60).then(|| due(60) + late);
            let at = due(index).max(held_until.unwrap_or_default());
            self.run_until(at - Duration::from_micros(1));
            assert_eq!(self.receive(packet(index), at), Ok(()));
        }
    }

    fn advised_ms(&self) -> u64 {
        advised_ms(self.player.needed_buffer(due(100)).unwrap()).max(20)
    }
}

#[test]
fn advised_buffer_plays_in_step_and_without_a_gap_whichever_buffer_has_measured_it() {
    for output in [Output::File, Output::Device(0), Output::Device(150)] {
        for delay_ms in [-30, 0, 30] {
            for late_ms in [1, 7, 25, 45, 120, 600] {
                for measured_with_ms in [20, 60, 100, 240, 500, 1_000] {
                    let case = format!("{output:?} {delay_ms} {late_ms} {measured_with_ms}");
                    let mut first = listener(output, delay_ms, measured_with_ms);
                    first.hears_a_stall(late_ms * MS);
                    let mut second = listener(output, delay_ms, first.advised_ms());
                    second.hears_a_stall(late_ms * MS);
                    let player = &second.player;
                    let outcome = (player.statistics().concealed, player.lag());
                    assert_eq!(outcome, (0, None), "{case}: {}", first.advised_ms());
                }
            }
        }
    }
}

#[test]
fn half_of_the_advised_buffer_has_gaps() {
    for output in [Output::File, Output::Device(0)] {
        for late_ms in [45, 120, 600] {
            let mut first = listener(output, 0, 500);
            first.hears_a_stall(late_ms * MS);
            let mut second = listener(output, 0, first.advised_ms() / 2);
            second.hears_a_stall(late_ms * MS);
            let concealed = second.player.statistics().concealed;
            assert!(concealed > 0, "{output:?} {late_ms}");
        }
    }
}

#[test]
fn device_is_advised_a_very_short_buffer_only_while_it_plays_with_one() {
    for (output, buffer_ms, advised_ms) in [
        (Output::File, 500, 20),
        (Output::Device(0), 500, 80),
        (Output::Device(0), 40, 40),
        (Output::Device(0), 20, 20),
        (Output::Device(10), 20, 80),
    ] {
        let mut listener = listener(output, 0, buffer_ms);
        listener.hears_a_stall(MS);
        assert_eq!(listener.advised_ms(), advised_ms, "{output:?} {buffer_ms}");
    }
}

#[test]
fn lost_frames_need_the_time_until_they_are_or_could_be_repaired() {
    // Frames 50 to 52 are lost, which frame 53 reveals after 60 ms.
    for (repaired_after_ms, needed_ms) in [
        (None, 100),
        (Some(62), 100),
        (Some(76), 100),
        (Some(96), 120),
    ] {
        let mut listener = listener(Output::File, 0, 200);
        let mut repair_at = repaired_after_ms.map(|ms| due(50) + ms * MS);
        for index in (0..100).filter(|index| !(50..53).contains(index)) {
            if let Some(at) = repair_at.take_if(|at| *at < due(index)) {
                for lost in 50..53 {
                    listener.repair(packet(lost), Via::Unicast, at).unwrap();
                }
            }
            listener.on_time(packet(index));
        }
        assert_eq!(listener.advised_ms(), needed_ms, "{repaired_after_ms:?}");
    }
}

#[test]
fn listener_that_has_heard_nothing_for_ten_minutes_gives_no_advice() {
    let mut listener = listener(Output::File, 0, 200);
    assert_eq!(listener.player.needed_buffer(due(0)), None);
    listener.hears_a_stall(MS);
    let later = |seconds| due(100) + Duration::from_secs(seconds);
    assert!(listener.player.needed_buffer(later(590)).is_some());
    assert_eq!(listener.player.needed_buffer(later(660)), None);
}
