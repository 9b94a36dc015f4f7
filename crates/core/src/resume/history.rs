//! The site document's record of one station name: the queue that began last, and the one that ended last.
//!
//! Every node holds the document, so any of them can tell a returning resident that its stored queue has ended.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::site::QUEUES;
use lanradio_wire::site::resume::{Command, Lineage, Side, Version};
use lanradio_wire::site::{Key, Value};
use lanradio_wire::{FrameIndex, StationId};

const STARTED: &str = "started";
const ENDED: &str = "ended";

/// The time on air of one station id. Every resume begins another broadcast of the same lineage.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
pub struct Broadcast {
    /// The queue that it plays.
    #[n(0)]
    pub lineage: Lineage,
    /// How often that queue has been resumed.
    #[n(1)]
    pub restarts: u32,
    /// The station's id.
    #[n(2)]
    pub station: StationId,
}

/// The end of a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ending {
    /// Its last broadcast.
    pub broadcast: Broadcast,
    /// A user has stopped it.
    pub was_stopped: bool,
    /// The side on which it ended, with the end itself as its last command. Release 0.1.2 does not record this.
    pub side: Option<Side>,
}

/// The row of one station name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// The latest broadcast in which a resident took part.
    pub started: Option<Broadcast>,
    /// The latest end.
    pub ended: Option<Ending>,
}

/// The key of a station in the document and on disk. It ignores the case of the name.
pub fn station_key(name: &str) -> String {
    format!("{:016x}", name_hash(name))
}

/// The first 8 bytes of the BLAKE3 hash of a station's name in lower case, as a big-endian number.
pub(super) fn name_hash(name: &str) -> u64 {
    let hash = blake3::hash(name.to_lowercase().as_bytes());
    u64::from_be_bytes(std::array::from_fn(|n| hash.as_bytes()[n]))
}

impl History {
    /// Reads the row of the station called `name`. A malformed field counts as missing.
    pub fn read<'a>(name: &str, get: impl Fn(&Key) -> Option<&'a Value>) -> History {
        let field = |column| get(&key(name, column)).and_then(parse);
        History {
            started: field(STARTED).map(|started| started.broadcast),
            ended: field(ENDED),
        }
    }

    /// Whether this queue, or a later one, has ended.
    pub fn has_ended(&self, lineage: Lineage) -> bool {
        let ended = self.ended.map(|ending| ending.broadcast.lineage);
        ended.is_some_and(|ended| ended == lineage || ended.generation > lineage.generation)
    }

    /// The first broadcast of a new queue, whose generation is above `known` and above all in this row.
    pub(super) fn next_broadcast(&self, station: StationId, known: u64) -> Broadcast {
        let broadcasts = [self.started, self.ended.map(|ending| ending.broadcast)];
        let generations = broadcasts
            .iter()
            .flatten()
            .map(|broadcast| broadcast.lineage.generation);
        let lineage = Lineage {
            generation: generations.fold(known, u64::max).saturating_add(1),
            first_station: station,
        };
        Broadcast {
            lineage,
            restarts: 0,
            station,
        }
    }
}

impl Broadcast {
    /// The field that records this as the latest broadcast of the station called `name`.
    pub(super) fn field(self, name: &str) -> (Key, Value) {
        (key(name, STARTED), Value::Text(format(self, false)))
    }
}

impl Ending {
    /// The field that records this as the latest end of the station called `name`.
    pub(super) fn field(self, name: &str) -> (Key, Value) {
        let mut text = format(self.broadcast, self.was_stopped);
        if let Some(Side {
            rooms,
            command,
            version,
        }) = self.side
        {
            text += &format!(" {rooms} {} {}", version.frame.0, version.operations);
            text.extend(command.map(|command| format!(" {} {}", command.number, command.at_ms)));
        }
        (key(name, ENDED), Value::Text(text))
    }
}

fn key(name: &str, column: &str) -> Key {
    Key::new(QUEUES, &station_key(name), column)
}

fn format(broadcast: Broadcast, was_stopped: bool) -> String {
    let Broadcast {
        lineage,
        restarts,
        station,
    } = broadcast;
    let generation = lineage.generation;
    let first = lineage.first_station.0;
    let was_stopped = u8::from(was_stopped);
    format!(
        "{generation} {first} {restarts} {} {was_stopped}",
        station.0
    )
}

fn parse(value: &Value) -> Option<Ending> {
    let Value::Text(text) = value else {
        return None;
    };
    let mut words = text.split(' ');
    let generation = words.next()?.parse().ok()?;
    let mut number = || words.next()?.parse::<u32>().ok();
    let first_station = StationId(number()?);
    let broadcast = Broadcast {
        lineage: Lineage {
            generation,
            first_station,
        },
        restarts: number()?,
        station: StationId(number()?),
    };
    Some(Ending {
        broadcast,
        was_stopped: number()? == 1,
        side: parse_side(words, broadcast),
    })
}

fn parse_side<'a>(words: impl Iterator<Item = &'a str>, broadcast: Broadcast) -> Option<Side> {
    let mut numbers = words.map_while(|word| word.parse::<u64>().ok());
    Some(Side {
        rooms: numbers.next()?.try_into().ok()?,
        version: Version {
            lineage: broadcast.lineage,
            restarts: broadcast.restarts,
            frame: FrameIndex(numbers.next()?),
            operations: numbers.next()?,
        },
        command: numbers
            .next()
            .zip(numbers.next())
            .map(|(number, at_ms)| Command { number, at_ms }),
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn end_covers_its_own_queue_and_earlier_ones_but_not_a_concurrent_one() {
        let broadcast =
            |station, known| History::default().next_broadcast(StationId(station), known);
        let ending = Ending {
            broadcast: broadcast(7, 4),
            was_stopped: true,
            side: Some(Side {
                rooms: 3,
                command: Some(Command {
                    number: 1,
                    at_ms: 2,
                }),
                version: Version {
                    lineage: broadcast(7, 4).lineage,
                    restarts: 0,
                    frame: FrameIndex(500),
                    operations: 6,
                },
            }),
        };
        let document = BTreeMap::from([ending.field("Bar"), broadcast(9, 8).field("Bar")]);
        let history = History::read("BAR", |key| document.get(key));
        assert_eq!(
            (history.started, history.ended),
            (Some(broadcast(9, 8)), Some(ending))
        );
        let others = [(7, 4), (8, 3), (8, 4), (8, 5)];
        let has_ended =
            others.map(|(station, known)| history.has_ended(broadcast(station, known).lineage));
        assert_eq!(has_ended, [true, true, false, false]);
        assert_eq!(
            history.next_broadcast(StationId(1), 0).lineage.generation,
            10
        );
        assert_eq!(
            History::read("", |key| document.get(key)),
            History::default()
        );
    }

    #[test]
    fn malformed_fields_count_as_missing() {
        let texts = ["", "1 2 3 4", "1 2 3 99999999999 1", "-1 2 3 4 1"]
            .map(|text| Value::Text(text.into()));
        for value in texts.iter().chain([&Value::Number(3)]) {
            assert_eq!(History::read("", |_| Some(value)), History::default());
        }
    }
}
