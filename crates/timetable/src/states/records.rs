//! The document's records of states: which one was applied last, whether it is shuffled, and what people have done with the music since.
//!
//! Any node may have written a field, so a malformed one counts as missing.

use jiff::Timestamp;

use crate::RuleId;
use lanradio_core::resume::station_key;
use lanradio_core::site::Document;
use lanradio_wire::site::{Key, SpeakerId, Value};

/// One row for each station with scheduled music, and for each resident speaker with a scheduled volume.
pub(super) const TABLE: &str = "applied";
const MUSIC: &str = "music";
const BY_HAND: &str = "by_hand";
const LAPS: &str = "laps";
const VOLUME: &str = "volume";

/// The record of a state that has been applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Mark {
    /// The state's time. Earlier states are no longer applied.
    pub(super) at: Timestamp,
    /// The state's id.
    pub(super) id: u64,
    /// The number of the latest command. In a mark that release 0.2.0 has stored for a speaker, the volume from before its span.
    pub(super) detail: Option<u64>,
    /// The state's rule, if the state is a span. Whoever finds no such span in the rules knows that it has ended.
    pub(super) span: Option<RuleId>,
}

impl Mark {
    pub(super) fn music_key(station: &str) -> Key {
        Key::new(TABLE, &station_key(station), MUSIC)
    }

    pub(super) fn volume_key(speaker: SpeakerId) -> Key {
        Key::new(TABLE, &speaker.to_string(), VOLUME)
    }

    pub(super) fn read(document: &Document, key: &Key) -> Option<Mark> {
        let mut words = text(document, key)?.split(' ');
        Some(Mark {
            at: Timestamp::from_microsecond(words.next()?.parse().ok()?).ok()?,
            id: words.next()?.parse().ok()?,
            detail: words.next().and_then(|word| word.parse().ok()),
            span: words.next().and_then(|word| word.parse().ok()).map(RuleId),
        })
    }

    pub(super) fn value(self) -> Value {
        let detail = self.detail.map_or("-".into(), |detail| detail.to_string());
        let span = self.span.map_or("-".into(), |rule| rule.0.to_string());
        let at = self.at.as_microsecond();
        Value::Text(format!("{at} {} {detail} {span}", self.id))
    }
}

/// What has become of a station's music, as its leader sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// It plays, or waits for a listener.
    Playing,
    /// Somebody has paused it.
    Paused,
    /// Somebody has stopped it.
    Stopped,
    /// Its queue has played to its end.
    RanOut,
}

impl Fate {
    /// The latest fate that was recorded since `mark`.
    pub(super) fn read(document: &Document, station: &str, mark: Mark) -> Option<Fate> {
        let text = text(document, &Fate::key(station))?;
        let fates = [Fate::Playing, Fate::Paused, Fate::Stopped, Fate::RanOut];
        fates.into_iter().find(|fate| fate.text(mark) == text)
    }

    /// The field that records this fate. `None` if the document already has it, or the timetable has never played on the station.
    pub(super) fn field(self, document: &Document, station: &str) -> Option<(Key, Value)> {
        let mark = Mark::read(document, &Mark::music_key(station))?;
        (Fate::read(document, station, mark) != Some(self))
            .then(|| (Fate::key(station), Value::Text(self.text(mark))))
    }

    fn key(station: &str) -> Key {
        Key::new(TABLE, &station_key(station), BY_HAND)
    }

    fn text(self, mark: Mark) -> String {
        let word = match self {
            Fate::Playing => "playing",
            Fate::Paused => "paused",
            Fate::Stopped => "stopped",
            Fate::RanOut => "ran_out",
        };
        format!("{} {word}", mark.detail.unwrap_or_default())
    }
}

/// The record of the latest command that has played a rule with shuffled music on a station. The station's leader shuffles that command's
/// songs again in every lap. It needs neither the rules nor a time for that, so a host or a resident that has just resumed can do it too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShuffledLoop {
    /// The number of the command.
    pub number: u64,
    /// The number in the station's mark at that time. It differs from `number` if somebody has tried a rule since the boundary.
    marked: u64,
}

impl ShuffledLoop {
    /// The record of a station, if it has one.
    pub fn read(document: &Document, station: &str) -> Option<ShuffledLoop> {
        let (number, marked) = text(document, &ShuffledLoop::key(station))?.split_once(' ')?;
        Some(ShuffledLoop {
            number: number.parse().ok()?,
            marked: marked.parse().ok()?,
        })
    }

    /// The field that records the command with this number.
    pub fn field(number: u64, document: &Document, station: &str) -> (Key, Value) {
        let mark = Mark::read(document, &Mark::music_key(station));
        let marked = mark.and_then(|mark| mark.detail).unwrap_or_default();
        let text = format!("{number} {marked}");
        (ShuffledLoop::key(station), Value::Text(text))
    }

    /// The field that records the command of the station's mark. `None` if the document has that record, or a later one.
    pub(super) fn missing_field(
        mark: Mark,
        document: &Document,
        station: &str,
    ) -> Option<(Key, Value)> {
        let number = mark.detail?;
        let known = ShuffledLoop::read(document, station);
        known
            .is_none_or(|known| known.marked != number)
            .then(|| ShuffledLoop::field(number, document, station))
    }

    fn key(station: &str) -> Key {
        Key::new(TABLE, &station_key(station), LAPS)
    }
}

pub(super) fn text<'a>(document: &'a Document, key: &Key) -> Option<&'a str> {
    match document.field(key)?.value.as_ref()? {
        Value::Text(text) => Some(text),
        _ => None,
    }
}
