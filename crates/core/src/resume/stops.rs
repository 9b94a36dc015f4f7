//! The site document's record of whether staff have stopped a station's music. Guests cannot start such a station.
//!
//! A station that is off the air has no queue in which to keep this. The document reaches every node, and residents store it. Unlike the
//! ends of queues, a stop is also recorded in a site without residents.

use super::history::station_key;
use lanradio_wire::StationId;
use lanradio_wire::site::{Key, Value};

/// One row for each station that has ever been stopped. It is not part of the table `queues`, which a new host does not inherit.
const TABLE: &str = "stops";
const COLUMN: &str = "stop";

/// How a station's music came to an end, if it did not simply run out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// A user has stopped the station with this id, or has cleared its queue.
    ByHand(StationId),
    /// Its opening hours have ended.
    Closing,
}

impl Stop {
    /// Reads the row of the station called `name`. A malformed field counts as missing.
    pub fn read<'a>(name: &str, get: impl Fn(&Key) -> Option<&'a Value>) -> Option<Stop> {
        match get(&key(name))? {
            Value::Number(id) => Some(Stop::ByHand(StationId(u32::try_from(*id).ok()?))),
            Value::Flag(true) => Some(Stop::Closing),
            _ => None,
        }
    }

    /// The field that records this for the station called `name`.
    pub fn field(self, name: &str) -> (Key, Value) {
        let value = match self {
            Stop::ByHand(id) => Value::Number(id.0.into()),
            Stop::Closing => Value::Flag(true),
        };
        (key(name), value)
    }
}

/// The end of a station, as one of its nodes has seen it.
#[derive(Clone, Copy, Debug)]
pub(super) struct End {
    pub(super) station: StationId,
    pub(super) was_stopped: bool,
}

impl End {
    /// The field to write if the document has `recorded`; `None` if that is up to date.
    pub(super) fn field(self, name: &str, recorded: Option<Stop>) -> Option<(Key, Value)> {
        let stop = Stop::ByHand(self.station);
        if recorded == Some(stop) {
            // This holds even if the queue seems to have run out here, because this node may have missed the `clear`.
            None
        } else if self.was_stopped {
            Some(stop.field(name))
        } else {
            recorded.map(|_| (key(name), Value::Flag(false)))
        }
    }
}

fn key(name: &str) -> Key {
    Key::new(TABLE, &station_key(name), COLUMN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stop_lasts_until_a_later_station_runs_out() {
        let [earlier, own] = [1, 2].map(|id| Some(Stop::ByHand(StationId(id))));
        for (recorded, was_stopped, written) in [
            (None, false, None),
            (None, true, Some(own)),
            (earlier, true, Some(own)),
            (earlier, false, Some(None)),
            (Some(Stop::Closing), false, Some(None)),
            (own, true, None),
            (own, false, None),
        ] {
            let end = End {
                station: StationId(2),
                was_stopped,
            };
            let read = end
                .field("Bar", recorded)
                .map(|(key, value)| Stop::read("BAR", |wanted| (*wanted == key).then_some(&value)));
            assert_eq!(read, written, "{recorded:?}, {was_stopped}");
        }
    }
}
