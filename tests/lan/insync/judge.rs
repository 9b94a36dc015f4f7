//! Bounds that a run must meet even on a busy machine.
//!
//! An underrun spoils a few windows and can leave a player some milliseconds off for a while. So most windows have to carry the
//! programme, and medians are judged instead of extremes. [`figures`](super::figures) has the strict bounds.

use testkit::measure::percentile;
use testkit::recording::follow::Heard;

use crate::insync::run::{Phase, Run};

/// The minimum share of windows that carry the programme: in each phase, and in all phases together.
const IN_EACH_PHASE: f64 = 0.4;
const OVERALL: f64 = 0.7;
/// A busy sound server can mislead a player by up to 30 ms for a while. Players that stay further off are not following the station.
const APART_US: f64 = 50_000.0;
const LATE_US: f64 = 50_000.0;
/// Half a frame: every leader sends the same frame at the same time.
const DRIFT_US: f64 = 10_000.0;
/// Content, pitch and level must match the decoded stream to one part in a thousand.
pub(crate) const FIDELITY_DB: f64 = 60.0;

/// Lists the faults of a run, and prints every measurement.
pub(crate) fn faults(run: &Run, phases: &[Phase]) -> Vec<String> {
    let mut faults = Vec::new();
    // The median of no values is NaN, which fails every bound.
    let mut check = |what: String, value: f64, is_right: &dyn Fn(f64) -> bool| {
        println!("{what}: {value:.2}");
        if !is_right(value) {
            faults.push(format!("{what}: {value:.2}"));
        }
    };
    for phase in phases {
        let name = phase.name;
        for player in phase.players() {
            let heard = share_heard(run, std::slice::from_ref(phase), player);
            check(
                format!("{name}: share heard of n{player}"),
                heard,
                &|share| share >= IN_EACH_PHASE,
            );
            let lates = run
                .during(phase, player)
                .filter_map(|window| window.late_us);
            let late_us = median(lates.map(|[a, b]| a.abs().max(b.abs())));
            check(
                format!("{name}: µs that n{player} is off its time"),
                late_us,
                &|us| us <= LATE_US,
            );
        }
        for ([a, b], apart_us) in run.pairs(phase) {
            check(
                format!("{name}: µs between n{a} and n{b}"),
                median(apart_us),
                &|us| us <= APART_US,
            );
        }
    }
    for player in 0..run.windows.len() {
        check(
            format!("share heard of n{player}"),
            share_heard(run, phases, player),
            &|share| share >= OVERALL,
        );
        let windows = phases.iter().flat_map(|phase| run.during(phase, player));
        let fidelity_db = median(windows.flat_map(|window| window.fidelity_db.clone()));
        check(format!("fidelity of n{player} in dB"), fidelity_db, &|db| {
            db >= FIDELITY_DB
        });
    }
    for (leader, us) in run.drifts_us.iter().enumerate() {
        check(
            format!("µs that leader {leader} is behind the first"),
            *us,
            &|us| us.abs() <= DRIFT_US,
        );
    }
    faults
}

fn share_heard(run: &Run, phases: &[Phase], player: usize) -> f64 {
    let present = phases.iter().filter(|phase| phase.absent != Some(player));
    let windows: Vec<_> = present
        .flat_map(|phase| run.during(phase, player))
        .collect();
    let heard = windows
        .iter()
        .filter(|window| matches!(window.heard, Heard::At(_)));
    heard.count() as f64 / windows.len() as f64
}

fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    match &Vec::from_iter(values)[..] {
        [] => f64::NAN,
        values => percentile(values, 50.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insync::run::Window;

    /// The faults of a perfect run of two phases of 20 windows, after `change` to each window of player 3.
    fn faults_after(change: impl Fn(i64, &mut Window)) -> Vec<String> {
        let window = |at_ns| Window {
            at_ns,
            heard: Heard::At(4_800.5),
            fidelity_db: vec![70.0; 5],
            late_us: Some([120.0, 100.0]),
        };
        let mut run = Run {
            windows: vec![(0..40).map(window).collect(); 4],
            drifts_us: vec![0.0, -40.0],
        };
        for window in &mut run.windows[3] {
            change(window.at_ns, window);
        }
        let phase = |name, span_ns| Phase {
            name,
            span_ns,
            absent: None,
        };
        faults(&run, &[phase("first", 0..20), phase("second", 20..40)])
    }

    #[test]
    fn a_few_underruns_and_a_short_excursion_pass() {
        let faults = faults_after(|index, window| match index {
            3..6 | 30..33 => window.heard = Heard::Silence,
            6..10 => {
                window.heard = Heard::At(9_000.0);
                window.fidelity_db = vec![10.0; 5];
            }
            _ => {}
        });
        assert_eq!(faults, [""; 0]);
    }

    #[test]
    fn a_player_that_is_silent_wrong_or_elsewhere_for_a_phase_fails() {
        type Change = fn(&mut Window);
        let changes: [(&str, Change); 4] = [
            ("share heard of n3", |window| window.heard = Heard::Silence),
            ("share heard of n3", |window| window.heard = Heard::Unknown),
            ("between n0 and n3", |window| {
                window.heard = Heard::At(4_800.5 + 48.0 * 51.0)
            }),
            ("n3 is off its time", |window| {
                window.late_us = Some([0.0, -51_000.0])
            }),
        ];
        for (fault, change) in changes {
            let faults = faults_after(|index, window| {
                if index >= 20 {
                    change(window);
                }
            });
            assert!(faults.iter().any(|one| one.contains(fault)), "{faults:?}");
        }
    }

    #[test]
    fn steady_dropouts_and_steady_distortion_fail() {
        let dropouts = faults_after(|index, window| {
            if index % 3 == 0 {
                window.heard = Heard::Silence;
            }
        });
        assert_eq!(dropouts, ["share heard of n3: 0.65"]);
        let distortion = faults_after(|_, window| window.fidelity_db.fill(50.0));
        assert_eq!(distortion, ["fidelity of n3 in dB: 50.00"]);
    }
}
