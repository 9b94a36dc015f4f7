//! The rows of the special days, and of the choices for the titles in calendars.
//!
//! Of several rows with the same days, the latest decides. Calendars that agree on some days each have a row for them, so
//! that the days stay until the last of those calendars drops them.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::{DAYS, TITLES};
use crate::calendar::SpecialDay;
use crate::origins::{Assignment, Origin, TitleChoice};
use crate::rule::check_label;
use lanradio_core::site::Document;

/// The stored special days.
#[derive(Debug, Default)]
pub(crate) struct DayRows {
    /// The assignments that count, each with its row, in the order in which they were written.
    pub(crate) valid: Vec<(u32, Assignment)>,
    /// The rows that have lost to a simultaneous edit of the same days.
    pub(crate) overruled: Vec<u32>,
}

/// The part of a day's field that is read separately, so that the day counts even if this part is invalid.
#[derive(Default, Deserialize)]
struct Stored {
    origin: Origin,
}

impl DayRows {
    pub(crate) fn of(document: &Document) -> DayRows {
        let mut rows = DayRows::default();
        let mut types = BTreeMap::new();
        let mut seen = BTreeSet::new();
        for (row, text) in DAYS.texts(document).into_iter().rev() {
            let Some(day) = read_day(text) else {
                continue;
            };
            let Stored { origin } = serde_json::from_str(text).unwrap_or_default();
            let one = Assignment { day, origin };
            let latest = types.entry(one.day.days);
            let agrees = *latest.or_insert_with(|| one.day.day_type.clone()) == one.day.day_type;
            if agrees && seen.insert((one.day.days, one.calendar())) {
                rows.valid.push((row, one));
            } else {
                rows.overruled.push(row);
            }
        }
        rows.valid.reverse();
        rows
    }
}

/// The choices for titles with their rows, in the order in which they were written.
pub(crate) fn title_rows(document: &Document) -> impl Iterator<Item = (u32, TitleChoice)> {
    let texts = TITLES.texts(document).into_iter();
    texts.filter_map(|(row, text)| Some((row, read_title(text)?)))
}

pub(super) fn read_day(text: &str) -> Option<SpecialDay> {
    serde_json::from_str::<SpecialDay>(text)
        .ok()
        .filter(|day| check_label(&day.label).is_ok())
}

pub(super) fn read_title(text: &str) -> Option<TitleChoice> {
    serde_json::from_str::<TitleChoice>(text)
        .ok()
        .filter(|one| check_label(&one.title).is_ok())
}
