//! The document's record of where a station's music comes from, which its leader writes.
//!
//! The record names the station's mark, so it stops counting when the timetable next plays there.

use super::records::{Mark, TABLE, text};
use lanradio_core::resume::station_key;
use lanradio_core::site::Document;
use lanradio_core::station::queue::Intent;
use lanradio_wire::site::{Key, Value};

const SOURCE: &str = "source";
/// The number of the latest request by which somebody has gone back to the rule's music.
const RESTARTED: &str = "restarted";

/// Where the music on a station with opening hours comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// From the rule. This is assumed while nothing else is recorded.
    Rule,
    /// Somebody has chosen it.
    Chosen,
    /// An interlude has played to its end, so the rule's music is due again.
    InterludeOver,
}

impl Source {
    /// The source of a song that was added to the station's queue with this intent.
    pub fn of_song(song: Intent, document: &Document, station: &str) -> Source {
        let mut requests = Source::rule_requests(document, station)
            .into_iter()
            .flatten();
        if requests.any(|number| song.is_of_request(number)) {
            Source::Rule
        } else {
            Source::Chosen
        }
    }

    /// The numbers of the requests whose songs count as the rule's.
    pub fn rule_requests(document: &Document, station: &str) -> [Option<u64>; 2] {
        let marked = mark_of(document, station).and_then(|mark| mark.detail);
        let restarted = text(document, &key(station, RESTARTED)).and_then(|text| text.parse().ok());
        [marked, restarted]
    }

    /// A number that changes whenever [`Source::of_song`] may.
    pub fn revision(document: &Document) -> u64 {
        document.table_digest(TABLE)
    }

    /// The field that records this source. `None` if the document already has it, or the timetable has never played on the station.
    pub fn field(self, document: &Document, station: &str) -> Option<(Key, Value)> {
        let mark = mark_of(document, station)?;
        (Source::read(document, station, mark) != self)
            .then(|| (key(station, SOURCE), Value::Text(self.text(mark))))
    }

    /// The field that makes the songs of the request with this number count as the rule's.
    pub fn restart_field(number: u64, station: &str) -> (Key, Value) {
        (key(station, RESTARTED), Value::Text(number.to_string()))
    }

    /// The latest source that was recorded since `mark`.
    pub(super) fn read(document: &Document, station: &str, mark: Mark) -> Source {
        let recorded = text(document, &key(station, SOURCE));
        let mut others = [Source::Chosen, Source::InterludeOver].into_iter();
        others
            .find(|source| recorded == Some(&source.text(mark)))
            .unwrap_or(Source::Rule)
    }

    fn text(self, mark: Mark) -> String {
        let word = match self {
            Source::Rule => "rule",
            Source::Chosen => "chosen",
            Source::InterludeOver => "over",
        };
        format!("{} {word}", mark.detail.unwrap_or_default())
    }
}

fn mark_of(document: &Document, station: &str) -> Option<Mark> {
    Mark::read(document, &Mark::music_key(station))
}

fn key(station: &str, column: &str) -> Key {
    Key::new(TABLE, &station_key(station), column)
}
