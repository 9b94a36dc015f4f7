//! The end of temporary moves: a room returns at the next boundary of the music that it left.
//!
//! Every node returns every speaker, by amending the field that holds its station. All of them write the same version, so they need no turns,
//! and a speaker returns even if it is offline. An amendment loses to any later move, also across a partition.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use jiff::Timestamp;

use super::holding::{LOOK_AHEAD, is_far_ahead};
use super::interface::Output;
use super::music::{Station, plays_on};
use super::records::Mark;
use crate::{Rule, Timetable};
use lanradio_core::site::{Document, Occasion, TemporaryMove, WayBack, temporary_moves};
use lanradio_wire::site::{Key, Stamp, Value};
use lanradio_wire::time::Instant;

/// A node leaves a move alone until it has known it for this long. Its author may have had a newer time, or newer rules.
const RETURN_AFTER: Duration = Duration::from_secs(3);

/// Whether the music of a station has a boundary to come. Without a trusted `time`, any enabled rule counts.
pub fn has_opening_hours(table: &Timetable, station: &str, time: Option<Timestamp>) -> bool {
    let keep = |rule: &Rule| rule.is_enabled && plays_on(rule, station);
    let Some(time) = time else {
        return table.rules.iter().any(keep);
    };
    let until = time.checked_add(LOOK_AHEAD).unwrap_or(Timestamp::MAX);
    table.between(time, until, keep).next().is_some()
}

/// The way back for a room that leaves `home` now; `None` if that has no opening hours.
///
/// Without a trusted `time`, the room returns at the first boundary that has not been applied yet.
pub fn way_back(
    table: &Timetable,
    document: &Document,
    home: &str,
    time: Option<Timestamp>,
) -> Option<WayBack> {
    let since = time.or_else(|| Some(Mark::read(document, &Mark::music_key(home))?.at));
    has_opening_hours(table, home, time).then(|| WayBack {
        home: home.into(),
        since_us: since.map_or(0, Timestamp::as_microsecond),
    })
}

/// The temporary moves that this node watches.
#[derive(Debug, Default)]
pub(super) struct Returns {
    /// From when this node may end each move.
    ready_at: BTreeMap<(Key, Stamp), Instant>,
    due_at: Option<Instant>,
}

impl Returns {
    /// Ends the moves that are over. The `stations` must have been advanced to `time`.
    pub(super) fn advance(
        &mut self,
        stations: &[Station],
        document: &Document,
        time: Timestamp,
        now: Instant,
        outputs: &mut VecDeque<Output>,
    ) {
        let known = std::mem::take(&mut self.ready_at);
        self.due_at = None;
        for away in temporary_moves(document) {
            let home = ending(&away, stations, time);
            let id = (away.key, away.stamp);
            let ready_at = known.get(&id).copied().unwrap_or(now + RETURN_AFTER);
            match home {
                Some(home) if now >= ready_at => {
                    outputs.push_back(Output::Return(id.0.clone(), home))
                }
                Some(_) => self.due_at = Some(self.due_at.map_or(ready_at, |at| at.min(ready_at))),
                None => {}
            }
            self.ready_at.insert(id, ready_at);
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.due_at
    }
}

/// The value that ends a move, if its home has had a boundary since. A clock that is set back far counts as one, as it does for the music.
fn ending(away: &TemporaryMove, stations: &[Station], time: Timestamp) -> Option<Value> {
    let WayBack { home, since_us } = away.way_back()?;
    let since = Timestamp::from_microsecond(*since_us).unwrap_or(Timestamp::MIN);
    let station = stations.iter().find(|known| known.is(Some(home)))?;
    let boundary = station.last_boundary()?;
    let at = if is_far_ahead(since, time) {
        Timestamp::MAX
    } else {
        boundary
    };
    away.ending(Occasion::Boundary(home, at.as_microsecond()))
}
