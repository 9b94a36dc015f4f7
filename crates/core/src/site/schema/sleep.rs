//! The column with a speaker's sleep timer.
//!
//! The speaker counts down on its monotonic clock, so it needs no trusted time, and amends the column once a minute for the others to show.
//! A timer names the process that counts it. Any other process has lost the count, and sleeps at once.

use std::time::Duration;

use super::{Row, SLEEP, text};
use lanradio_wire::NodeId;
use lanradio_wire::site::Value;

/// The longest sleep timer.
pub const MAX_SLEEP_TIMER: Duration = Duration::from_hours(12);

const ASLEEP: &str = "asleep";

/// Whether a room plays its station's music. Bells and the alarm sound in any case.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Sleep {
    /// It plays.
    #[default]
    Awake,
    /// It plays for at most this long.
    After(Duration),
    /// Its timer has ended, and its music is fading out.
    Fading,
    /// It stays on its station, but is silent.
    Asleep,
}

impl Sleep {
    /// Whether its timer has ended.
    pub fn is_asleep(self) -> bool {
        matches!(self, Sleep::Fading | Sleep::Asleep)
    }

    /// The column's value for a speaker that runs as `process`, or is offline.
    pub(in crate::site) fn value(self, process: Option<NodeId>) -> Option<Value> {
        match (self, process) {
            (Sleep::Awake, _) => None,
            (Sleep::After(left), Some(process)) => {
                Some(text(&format!("{} {}", left.as_secs(), process.0)))
            }
            (Sleep::Fading, _) => Sleep::After(Duration::ZERO).value(process),
            (Sleep::After(_), None) | (Sleep::Asleep, _) => Some(text(ASLEEP)),
        }
    }
}

impl Row<'_> {
    /// The sleep of a speaker that runs as `process`, or is offline.
    pub(in crate::site) fn sleep(&self, process: Option<NodeId>) -> Sleep {
        let timer = |text: &str| {
            let (seconds, counter) = text.split_once(' ')?;
            let left = Duration::from_secs(seconds.parse().ok()?).min(MAX_SLEEP_TIMER);
            let sleep = if left.is_zero() {
                Sleep::Fading
            } else {
                Sleep::After(left)
            };
            (process? == NodeId(counter.parse().ok()?)).then_some(sleep)
        };
        match self.text(SLEEP) {
            Some(text) => timer(text).unwrap_or(Sleep::Asleep),
            None => Sleep::Awake,
        }
    }
}
