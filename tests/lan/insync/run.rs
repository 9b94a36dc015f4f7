//! A recorded run of four players: its phases, and what each player played in every window.

use std::ops::Range;

use testkit::recording::follow::{self, Heard, WINDOW};
use testkit::recording::programme::{NOISE, SINE};

use crate::insync::bus::PLAYERS;
use crate::insync::grid::Grid;
use crate::insync::scene::Evidence;
use testkit::sound_server::RATE;

/// A part of a run that is judged.
#[derive(Clone, Debug)]
pub(crate) struct Phase {
    pub(crate) name: &'static str,
    /// On the real-time clock.
    pub(crate) span_ns: Range<i64>,
    /// The player that was stopped during this phase.
    pub(crate) absent: Option<usize>,
}

impl Phase {
    /// The players that are expected to play.
    pub(crate) fn players(&self) -> impl Iterator<Item = usize> {
        (0..PLAYERS).filter(|player| Some(*player) != self.absent)
    }
}

/// One window of one player.
#[derive(Clone, Debug)]
pub(crate) struct Window {
    /// When its middle was heard.
    pub(crate) at_ns: i64,
    pub(crate) heard: Heard,
    /// How well each of its pieces matches the decoded stream. Empty unless the programme was heard.
    pub(crate) fidelity_db: Vec<f64>,
    /// The delay beyond its due time plus the buffer, on the current leader's timeline and on the first leader's.
    pub(crate) late_us: Option<[f64; 2]>,
}

/// The analysis of a run.
pub(crate) struct Run {
    /// Indexed by player. Windows with the same index cover the same part of the recording.
    pub(crate) windows: Vec<Vec<Window>>,
    /// How far each leader's timeline is behind the first one's.
    pub(crate) drifts_us: Vec<f64>,
}

impl Run {
    pub(crate) fn of(evidence: &Evidence) -> Run {
        let grid = Grid::of(&evidence.frames);
        Run {
            windows: (0..PLAYERS)
                .map(|player| windows(evidence, &grid, player))
                .collect(),
            drifts_us: grid.drifts_us(),
        }
    }

    /// The windows of a player in a phase.
    pub(crate) fn during(&self, phase: &Phase, player: usize) -> impl Iterator<Item = &Window> {
        let windows = self.windows[player].iter();
        windows.filter(|window| phase.span_ns.contains(&window.at_ns))
    }

    /// Each pair of players, with their distance in µs in every window in which both played the programme.
    pub(crate) fn pairs(&self, phase: &Phase) -> Vec<([usize; 2], Vec<f64>)> {
        let apart_us = |(a, b): (&Window, &Window)| match (a.heard, b.heard) {
            (Heard::At(a), Heard::At(b)) => Some((a - b).abs() / RATE as f64 * 1e6),
            _ => None,
        };
        let pair = |a, b| {
            let both = self.during(phase, a).zip(self.during(phase, b));
            ([a, b], both.filter_map(apart_us).collect())
        };
        let pairs_with = |b| {
            phase
                .players()
                .filter(move |a| *a < b)
                .map(move |a| pair(a, b))
        };
        phase.players().flat_map(pairs_with).collect()
    }
}

fn windows(evidence: &Evidence, grid: &Grid, player: usize) -> Vec<Window> {
    let recording = &evidence.recording;
    let first = evidence.first_frame as f64;
    // Where the first decoded sample should be heard.
    let expected = recording.position(grid.due_ns(first) + evidence.buffer_ns);
    let noise = recording.side(player, NOISE);
    let heard = follow::follow(&evidence.decoded[NOISE], noise, expected);
    let window = |(index, heard): (usize, Heard)| {
        let middle = (index * WINDOW + WINDOW / 2) as f64;
        let at_ns = recording.heard_ns(middle);
        let mut fidelity_db = Vec::new();
        let mut late_us = None;
        if let Heard::At(delay) = heard {
            let sine = recording.side(player, SINE);
            fidelity_db = follow::fidelity(&evidence.decoded[SINE], sine, index, delay);
            let frame = first + (middle - delay) / 960.0;
            let dues_ns = [grid.due_ns(frame), grid.founded_due_ns(frame)];
            late_us =
                Some(dues_ns.map(|due_ns| (at_ns - due_ns - evidence.buffer_ns) as f64 / 1e3));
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
