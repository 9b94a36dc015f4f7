//! What a speaker plays: its usual station, and the list of overrides that hold for now.
//!
//! [`Overrides::playing`] says what follows from the list, and [`Override::ends_at`] says which [`Occasion`] ends each entry. Only a loan
//! ends by the rules and the time, which the timetable knows. Each override is stored in a column of its own, so that a move, a rule and a
//! timer that are written at the same time all survive.

use super::tunings::Tuned;
use super::{Loan, RoomTunings, Row, STATION, Sleep, Tuning, WayBack, is_temporary_station, text};
use crate::site::document::Document;
use lanradio_wire::NodeId;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Key, Presence, Stamp, Value};

/// A speaker's usual station, and what it does instead.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overrides {
    usual: Tuning,
    /// A later one prevails.
    list: Vec<Override>,
}

/// Something that a speaker does for a while. A person's move ends all of these but a running timer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::site) enum Override {
    /// It has been moved until the next boundary of the opening hours that it has left.
    Away(Tuning, WayBack),
    /// It is on this temporary station, and has left no opening hours.
    Visit(String),
    /// It plays a rule for chosen rooms, for as long as the timetable wants this loan.
    Rule(Loan),
    /// Its timer is running, or has ended.
    Sleep(Sleep),
}

/// What follows from a speaker's overrides.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Playing {
    /// What it is tuned to.
    pub tuning: Tuning,
    /// What it returns to.
    pub usual: Tuning,
    /// It has been moved until the next boundary of its usual station.
    pub is_away: bool,
    /// The loan that is in force.
    pub loan: Option<Loan>,
    /// Whether it plays the music that it is tuned to.
    pub sleep: Sleep,
}

/// Something that may end overrides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occasion<'a> {
    /// A music rule has started or ended on this station, at this time in microseconds since 1970.
    Boundary(&'a str, i64),
    /// This station has played its interlude to the end.
    PlayedOut(&'a str),
    /// This temporary station has gone off air, and the main station has had new music since.
    MainFollows(&'a str),
    /// Music has been started for every room on this station, including those that sleep.
    Started(&'a str),
}

/// The move of one speaker that an occasion may end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TemporaryMove {
    /// The field that holds the speaker's station.
    pub key: Key,
    /// The edit that made the move.
    pub stamp: Stamp,
    entry: Override,
}

impl Overrides {
    /// The overrides of a running node's speaker.
    pub fn of(document: &Document, process: NodeId, node: &Presence) -> Option<Overrides> {
        let room = node.speaker?.is_named.then_some(&*node.name);
        let row = Row::of_running(document, process, node)?;
        Some(row.overrides(room, &RoomTunings::of(document), Some(process)))
    }

    /// What the speaker plays.
    pub fn playing(self) -> Playing {
        let mut playing = Playing {
            tuning: self.usual.clone(),
            usual: self.usual,
            ..Playing::default()
        };
        for entry in self.list {
            match entry {
                Override::Away(tuning, _) => {
                    playing.tuning = tuning;
                    playing.is_away = true;
                }
                Override::Visit(station) => playing.tuning = Tuning::Station(station),
                Override::Rule(loan) => {
                    playing.tuning = Tuning::Station(loan.station.clone());
                    playing.loan = Some(loan);
                }
                Override::Sleep(sleep) => playing.sleep = sleep,
            }
        }
        playing
    }
}

impl Override {
    /// Whether an occasion ends this override. For sleep, the caller checks that the occasion is on the speaker's station.
    pub(in crate::site) fn ends_at(&self, occasion: Occasion<'_>) -> bool {
        match (self, occasion) {
            (Override::Away(_, back), Occasion::Boundary(station, at_us)) => {
                is_same_name(&back.home, station) && at_us > back.since_us
            }
            (Override::Away(Tuning::Station(own), _), Occasion::PlayedOut(station))
            | (Override::Visit(own), Occasion::MainFollows(station)) => is_same_name(own, station),
            (Override::Away(Tuning::Station(own), back), Occasion::MainFollows(station)) => {
                is_same_name(own, station) && back.home.is_empty()
            }
            // People set a timer before they choose the music, so it keeps running.
            (Override::Sleep(sleep), Occasion::Started(_)) => sleep.is_asleep(),
            _ => false,
        }
    }
}

impl TemporaryMove {
    /// Where and when the speaker returns, if it has left opening hours.
    pub fn way_back(&self) -> Option<&WayBack> {
        match &self.entry {
            Override::Away(_, way_back) => Some(way_back),
            _ => None,
        }
    }

    /// The value to which its field is to be amended, if the occasion ends the move.
    pub fn ending(&self, occasion: Occasion<'_>) -> Option<Value> {
        let home = self.way_back().map_or("", |way_back| &way_back.home);
        self.entry.ends_at(occasion).then(|| text(home))
    }
}

/// The moves that an occasion may end.
pub fn temporary_moves(document: &Document) -> impl Iterator<Item = TemporaryMove> {
    Row::having(document, STATION).filter_map(|row| {
        let tuned = row.own_tuning()?;
        Some(TemporaryMove {
            key: row.key(STATION)?,
            stamp: tuned.stamp,
            entry: tuned.as_override(document)?,
        })
    })
}

impl Tuned {
    /// The override that this move is; `None` if it lasts.
    fn as_override(&self, document: &Document) -> Option<Override> {
        match (&self.tuning, self.way_back.clone()) {
            (tuning, Some(way_back)) => Some(Override::Away(tuning.clone(), way_back)),
            (Tuning::Station(name), None) if is_temporary_station(document, name) => {
                Some(Override::Visit(name.clone()))
            }
            _ => None,
        }
    }
}

impl Row<'_> {
    /// The overrides of this speaker, which runs as `process` unless it is offline.
    pub(in crate::site) fn overrides(
        &self,
        room: Option<&str>,
        rooms: &RoomTunings,
        process: Option<NodeId>,
    ) -> Overrides {
        let tuned = self.latest_tuning(room, rooms);
        let moved = tuned
            .as_ref()
            .and_then(|tuned| tuned.as_override(self.document));
        let lent = self
            .loan(room, rooms)
            .map(|stored| Override::Rule(stored.loan));
        let sleep = Some(self.sleep(process)).filter(|sleep| *sleep != Sleep::Awake);
        let usual = tuned.map(|tuned| match tuned.way_back {
            Some(way_back) => Tuning::Station(way_back.home),
            None => tuned.tuning,
        });
        let list = [moved, lent, sleep.map(Override::Sleep)];
        Overrides {
            usual: usual.unwrap_or_default(),
            list: list.into_iter().flatten().collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn on(station: &str) -> Tuning {
        Tuning::Station(station.into())
    }

    /// A move at the time 100.
    fn away(tuning: Tuning, home: &str) -> Override {
        let home = home.into();
        let since_us = 100;
        Override::Away(tuning, WayBack { home, since_us })
    }

    fn rule() -> Override {
        let station = "wake".into();
        Override::Rule(Loan { start: 1, station })
    }

    #[test]
    fn latest_override_says_what_a_speaker_plays_and_sleep_only_silences_it() {
        let asleep = || Override::Sleep(Sleep::Asleep);
        let visit = || Override::Visit("story".into());
        #[rustfmt::skip]
        let table = [
            ("nothing overrides it",       on("jazz"),  vec![],                                 on("jazz"),  false),
            ("moved for a while",          on("jazz"),  vec![away(on("news"), "jazz")],         on("news"),  false),
            ("turned off for a while",     on("jazz"),  vec![away(Tuning::Off, "jazz")],        Tuning::Off, false),
            ("a rule takes it while off",  Tuning::Off, vec![rule()],                           on("wake"),  false),
            ("a rule takes it while away", on("jazz"),  vec![away(on("news"), "jazz"), rule()], on("wake"),  false),
            ("asleep on a visit",          on("story"), vec![visit(), asleep()],                on("story"), true),
            ("asleep to a rule's music",   on("jazz"),  vec![rule(), asleep()],                 on("wake"),  true),
        ];
        for (name, usual, list, tuning, is_asleep) in table {
            let overrides = Overrides {
                usual: usual.clone(),
                list,
            };
            let playing = overrides.playing();
            assert_eq!(
                (playing.tuning, playing.usual, playing.sleep.is_asleep()),
                (tuning, usual, is_asleep),
                "{name}"
            );
        }
    }

    #[test]
    fn each_override_ends_at_its_own_occasions_only() {
        let occasions = [
            Occasion::Boundary("", 100),
            Occasion::Boundary("", 101),
            Occasion::Boundary("JAZZ", 101),
            Occasion::PlayedOut("News"),
            Occasion::MainFollows("News"),
            Occasion::MainFollows("story"),
            Occasion::Started("news"),
        ];
        let timer = Sleep::After(Duration::from_mins(5));
        #[rustfmt::skip]
        let table = [
            ("away from the main station", away(on("news"), ""),           ".x.xx.."),
            ("away from another station",  away(on("news"), "jazz"),       "..xx..."),
            ("off for a while",            away(Tuning::Off, ""),          ".x....."),
            ("on a temporary station",     Override::Visit("news".into()), "....x.."),
            ("lent to a rule",             rule(),                         "......."),
            ("its timer is running",       Override::Sleep(timer),         "......."),
            ("fading out",                 Override::Sleep(Sleep::Fading), "......x"),
            ("asleep",                     Override::Sleep(Sleep::Asleep), "......x"),
        ];
        for (name, entry, expected) in table {
            let ends = occasions.map(|occasion| if entry.ends_at(occasion) { 'x' } else { '.' });
            assert_eq!(String::from_iter(ends), expected, "{name}");
        }
    }
}
