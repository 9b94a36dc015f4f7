//! Measured figures and their goals.
//!
//! `make figures` collects them as JSON lines in the file that `FIGURES_OUT` names, and renders `docs/design/measurements.md` from that file.

use std::fmt;
use std::fs::File;
use std::io::Write;

use serde::{Deserialize, Serialize};

/// The section of the page in which a figure appears.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Topic {
    /// Continuing when the leader fails or leaves.
    Takeover,
    /// Packet loss and its repair.
    Loss,
    /// Links that roam, stall or are slow.
    Wifi,
    /// How closely rooms play together.
    Sync,
    /// Delays that a user notices.
    Latency,
    /// CPU, memory and bandwidth.
    Cost,
    /// Times and sizes with many songs.
    Scale,
}

/// A bound on a figure's median.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Goal {
    /// Less is better.
    AtMost(f64),
    /// More is better.
    AtLeast(f64),
}

/// One measurement.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Figure {
    /// Its section of the page.
    pub topic: Topic,
    /// What was measured, in words for a user.
    pub what: String,
    /// The unit of the values and the goal. Empty for a count.
    pub unit: &'static str,
    /// One value for each run.
    pub values: Vec<f64>,
    /// What other programs, or other conditions, gave in the same run and unit. A competing program comes first.
    pub compared_with: Vec<(String, f64)>,
    /// `None` for a figure that is only there for comparison.
    pub goal: Option<Goal>,
    /// How it was measured. Figures from one experiment have the same text, which the page shows once.
    pub method: String,
}

impl Figure {
    /// Prints the figure and appends it to `FIGURES_OUT`, if that is set. Then panics unless the figure [passes](Figure::passes).
    #[track_caller]
    pub fn record(self) {
        record_all([self]);
    }

    /// The middle value, or the upper of the two middle values. `None` if there are no values.
    pub fn median(&self) -> Option<f64> {
        let mut sorted = self.values.clone();
        sorted.sort_by(f64::total_cmp);
        sorted.get(sorted.len() / 2).copied()
    }

    /// Whether it has values, all of them are finite, and their median meets the goal.
    pub fn passes(&self) -> bool {
        let meets_goal = |median| match self.goal {
            Some(Goal::AtMost(bound)) => median <= bound,
            Some(Goal::AtLeast(bound)) => median >= bound,
            None => true,
        };
        self.values.iter().all(|value| value.is_finite()) && self.median().is_some_and(meets_goal)
    }
}

/// Records every figure before it panics, so that one missed goal does not withhold the other figures.
#[track_caller]
pub fn record_all(figures: impl IntoIterator<Item = Figure>) {
    let mut failed = Vec::new();
    for figure in figures {
        println!("{figure}");
        if let Some(path) = std::env::var_os("FIGURES_OUT") {
            let line = serde_json::to_string(&figure).unwrap() + "\n";
            let file = File::options().create(true).append(true).open(&path);
            file.and_then(|mut file| file.write_all(line.as_bytes()))
                .unwrap_or_else(|error| panic!("cannot append to {}: {error}", path.display()));
        }
        if !figure.passes() {
            failed.push(figure.to_string());
        }
    }
    assert!(failed.is_empty(), "figures failed:\n{}", failed.join("\n"));
}

impl fmt::Display for Figure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(median) = self.median() else {
            return write!(f, "{}: no values", self.what);
        };
        let least = self.values.iter().copied().fold(median, f64::min);
        let most = self.values.iter().copied().fold(median, f64::max);
        let (what, unit, count) = (&self.what, self.unit, self.values.len());
        write!(
            f,
            "{what}: median {median:.3} {unit} ({least:.3} to {most:.3}, n = {count})"
        )?;
        match self.goal {
            Some(Goal::AtMost(bound)) => write!(f, ", goal at most {bound}"),
            Some(Goal::AtLeast(bound)) => write!(f, ", goal at least {bound}"),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn figure(values: &[f64], goal: Option<Goal>) -> Figure {
        Figure {
            topic: Topic::Latency,
            what: "Delay".into(),
            unit: "ms",
            values: values.into(),
            compared_with: Vec::new(),
            goal,
            method: "Invented".into(),
        }
    }

    #[test]
    fn median_is_compared_with_the_goal() {
        let values = [90.0, 1.0, 5.0];
        assert!(figure(&values, Some(Goal::AtMost(5.0))).passes());
        assert!(figure(&values, Some(Goal::AtLeast(5.0))).passes());
        assert!(!figure(&values, Some(Goal::AtMost(4.9))).passes());
        assert!(!figure(&values, Some(Goal::AtLeast(5.1))).passes());
    }

    #[test]
    fn figure_without_usable_values_fails_even_without_a_goal() {
        assert!(figure(&[1.0], None).passes());
        assert!(!figure(&[], None).passes());
        assert!(!figure(&[1.0, 2.0, f64::NAN], None).passes());
    }
}
