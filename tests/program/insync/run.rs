//! One run with everything that can happen to a station in it, measured: what the tests judge.
//!
//! Four players settle for 20 s and play in calm; one is started again; leaders are killed one after the other; one player is stopped
//! for two seconds. What was recorded is judged again, on a new run, only if all that is wrong touches a time in which the
//! machine stood still (`stalls`). One that does so in each run is too slow for four sound devices: that is said, and only `make proof`
//! takes it for a failure.

use std::sync::LazyLock;

use nix::sys::signal::Signal;
use nix::time::{ClockId, clock_gettime};

use crate::insync::bus::PLAYERS;
use crate::insync::figures;
use crate::insync::follow::{self, Heard, WINDOW};
use crate::insync::grid::Grid;
use crate::insync::judge::{self, Fault};
use crate::insync::programme::{NOISE, SINE};
use crate::insync::scene::{BUFFER_NS, Evidence, Scene};
use crate::takeover::stalls;

pub(crate) const SECOND: i64 = 1_000_000_000;
/// Who is started again, and who is stopped.
const RESTARTED: usize = 2;
const STOPPED: usize = 1;
/// A stall that can be heard of in a recording: the sound server's own is a thread that must be run, too.
const LONG_MS: f64 = 100.0;
/// How long after a stall its traces go on: so long does a sound library remember a late answer.
const TRACES_NS: i64 = 10 * SECOND;

/// Seconds after the first frame.
struct Plan {
    settled_s: f64,
    restart_s: f64,
    kills: usize,
    first_kill_s: f64,
    between_kills_s: f64,
    stop_s: f64,
    end_s: f64,
}

impl Plan {
    fn here() -> Plan {
        let full = crate::in_full();
        let (calm_s, kills, between_kills_s) = if full {
            (40.0, 10, 10.0)
        } else {
            (4.0, 2, 5.0)
        };
        let restart_s = 20.0 + calm_s;
        let first_kill_s = restart_s + 3.0;
        let stop_s = first_kill_s + kills as f64 * between_kills_s;
        Plan {
            settled_s: 20.0,
            restart_s,
            kills,
            first_kill_s,
            between_kills_s,
            stop_s,
            end_s: stop_s + if full { 20.0 } else { 12.0 },
        }
    }
}

/// What was done when, in the real-time clock's nanoseconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Acts {
    pub(crate) settled_ns: i64,
    pub(crate) kills_ns: Vec<i64>,
    /// Who was started again, from when to when nothing of it was to be heard.
    pub(crate) restarted: (usize, i64, i64),
    /// Who was stopped, when it was stopped and when it was let go.
    pub(crate) stopped: (usize, i64, i64),
    pub(crate) end_ns: i64,
}

/// One window of one player.
#[derive(Clone, Debug)]
pub(crate) struct Window {
    /// When its middle was heard.
    pub(crate) at_ns: i64,
    pub(crate) heard: Heard,
    /// How well its pieces are what was decoded, in dB.
    pub(crate) fidelity_db: Vec<f64>,
    /// How much later it was heard than a buffer after it was due, in microseconds: by the leader of the time, and by the first one.
    pub(crate) late_us: Option<[f64; 2]>,
}

/// All that is known of a run.
pub(crate) struct Run {
    pub(crate) acts: Acts,
    /// By player; the windows of all are the same pieces of the recording.
    pub(crate) windows: Vec<Vec<Window>>,
    /// How far each leader's grid is behind the first one's, in microseconds.
    pub(crate) drifts_us: Vec<f64>,
    /// Of each player that ran all the time, CPU time in percent of a core.
    pub(crate) cpu_percent: Vec<Option<f64>>,
    pub(crate) pace_ppm: f64,
    pub(crate) concealed: u64,
    /// With the full counts, and the time that devices need to be learned.
    pub(crate) in_full: bool,
}

/// The run that all tests judge; none where it cannot be made.
pub(crate) static RUN: LazyLock<Option<Run>> = LazyLock::new(|| {
    stalls::watch();
    let attempts = if crate::in_full() { 3 } else { 2 };
    for attempt in 1..=attempts {
        let run = measure(&Plan::here())?;
        judge::print(&run);
        let faults = judge::all(&run);
        let is_last = run.in_full && attempt == attempts;
        if faults.is_empty() || is_last || !faults.iter().all(is_excused) {
            if run.in_full {
                figures::write(&run);
            }
            return Some(run);
        }
        println!("run {attempt} was spoilt by stalls of the machine");
    }
    println!("not judged: the machine stood still in each run");
    None
});

/// Whether the machine stood still where something is wrong.
fn is_excused(fault: &Fault) -> bool {
    let log = stalls::log();
    let mut long = log
        .iter()
        .filter(|stall| !crate::in_full() || stall.ms() >= LONG_MS);
    let stall =
        long.find(|stall| fault.from_ns <= stall.to_ns + TRACES_NS && fault.to_ns >= stall.from_ns);
    if let Some(stall) = stall {
        println!("{}: a stall of {:.0} ms", fault.what, stall.ms());
    }
    stall.is_some()
}

fn measure(plan: &Plan) -> Option<Run> {
    let was_set_ns = set_ns();
    let mut scene = Scene::start(plan.end_s as usize + 15)?;
    let mut acts = Acts {
        settled_ns: scene.sleep_until_s(plan.settled_s),
        ..Acts::default()
    };
    let cpu_before: Vec<f64> = (0..PLAYERS).map(|player| scene.cpu_s(player)).collect();
    scene.sleep_until_s(plan.restart_s);
    let (from_ns, to_ns) = scene.restart(RESTARTED);
    acts.restarted = (RESTARTED, from_ns, to_ns);
    for kill in 0..plan.kills {
        scene.sleep_until_s(plan.first_kill_s + kill as f64 * plan.between_kills_s);
        let (at_ns, leader) = scene.kill_leader();
        println!(
            "killed sender {leader} {:.2} s after the first frame",
            (at_ns - scene.began_ns) as f64 / 1e9
        );
        acts.kills_ns.push(at_ns);
    }
    scene.sleep_until_s(plan.stop_s);
    let stopped_ns = scene.signal(STOPPED, Signal::SIGSTOP);
    scene.sleep_until_s((stopped_ns - scene.began_ns) as f64 / 1e9 + 2.0);
    acts.stopped = (STOPPED, stopped_ns, scene.signal(STOPPED, Signal::SIGCONT));
    acts.end_ns = scene.sleep_until_s(plan.end_s);
    let moved_ns = set_ns() - was_set_ns;
    assert!(
        moved_ns.abs() < 100_000,
        "the machine's clock was set by {moved_ns} ns meanwhile"
    );
    let took_s = (acts.end_ns - acts.settled_ns) as f64 / 1e9;
    let cpu = |player: usize| {
        let used_s = scene.cpu_s(player) - cpu_before[player];
        (player != RESTARTED).then_some(used_s / took_s * 100.0)
    };
    let cpu_percent = (0..PLAYERS).map(cpu).collect();
    Some(Run::of(acts, &scene.end(), cpu_percent))
}

/// What the machine's clock is set to, beside the one that nobody sets. This thread may stand still between the two: the least is right.
fn set_ns() -> i64 {
    let once = |_| {
        let now = clock_gettime(ClockId::CLOCK_MONOTONIC).unwrap();
        stalls::now_ns() - now.tv_sec() * SECOND - now.tv_nsec()
    };
    (0..100).map(once).min().expect("a hundred")
}

impl Run {
    fn of(acts: Acts, evidence: &Evidence, cpu_percent: Vec<Option<f64>>) -> Run {
        let grid = Grid::of(&evidence.frames);
        Run {
            windows: (0..PLAYERS)
                .map(|player| windows(evidence, &grid, player))
                .collect(),
            acts,
            drifts_us: grid.drifts_us(),
            cpu_percent,
            pace_ppm: evidence.recording.pace_ppm(),
            concealed: evidence.concealed,
            in_full: crate::in_full(),
        }
    }
}

fn windows(evidence: &Evidence, grid: &Grid, player: usize) -> Vec<Window> {
    let recording = &evidence.recording;
    let first = evidence.first_frame as f64;
    // Where the first decoded sample should be heard.
    let expected = recording.position(grid.due_ns(first) + BUFFER_NS);
    let noise = recording.side(player, NOISE);
    let heard = follow::follow(&evidence.decoded[NOISE], noise, expected);
    let window = |(index, heard): (usize, Heard)| {
        let middle = (index * WINDOW + WINDOW / 2) as f64;
        let at_ns = recording.heard_ns(middle);
        let (mut fidelity_db, mut late_us) = (Vec::new(), None);
        if let Heard::At(delay) = heard {
            let sine = recording.side(player, SINE);
            fidelity_db = follow::fidelity(&evidence.decoded[SINE], sine, index, delay);
            let frame = first + (middle - delay) / 960.0;
            let dues_ns = [grid.due_ns(frame), grid.founded_due_ns(frame)];
            late_us = Some(dues_ns.map(|due_ns| (at_ns - due_ns - BUFFER_NS) as f64 / 1e3));
        }
        Window {
            at_ns,
            heard,
            fidelity_db,
            late_us,
        }
    };
    heard.into_iter().enumerate().map(window).collect()
}
