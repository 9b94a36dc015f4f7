//! Weekdays, dates and day types as people type them, translated to the syntax of rules.

use std::collections::BTreeSet;
use std::fmt;

use jiff::civil::Date;

use super::spelling::{UNTIL, plain, without_from};
use crate::days::BUILT_IN_DAY_TYPES;

/// The day type of a rule that runs on days of every type.
pub(super) const ANY_TYPE: &str = "any";
pub(super) const DASHES: [char; 5] = ['-', '–', '—', '−', '‑'];
/// The weekdays as rules spell them.
pub(super) const WEEK: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
/// Their names in English, German, French and Spanish, without accents.
const LANGUAGES: [&str; 4] = [
    "monday tuesday wednesday thursday friday saturday sunday",
    "montag dienstag mittwoch donnerstag freitag samstag sonntag",
    "lundi mardi mercredi jeudi vendredi samedi dimanche",
    "lunes martes miercoles jueves viernes sabado domingo",
];
/// A date is valid if all the formats that fit it agree.
const DATE_FORMATS: [&str; 14] = [
    "%Y-%m-%d",
    "%Y/%m/%d",
    "%Y.%m.%d",
    "%d.%m.%Y",
    "%d/%m/%Y",
    "%m/%d/%Y",
    "%d-%m-%Y",
    "%m-%d-%Y",
    "%d-%b-%Y",
    "%d %b %Y",
    "%d %B %Y",
    "%b %d, %Y",
    "%B %d, %Y",
    "%Y-%m-%d 00:00:00",
];
/// An earlier year had two digits, or is a spreadsheet's epoch.
pub(super) const FIRST_YEAR: i16 = 1971;
/// A longer cell cannot name days.
const MAX_BYTES: usize = 120;

/// The days of a rule, in its syntax.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct DayText {
    pub(super) day_type: Option<String>,
    /// Weekdays or dates.
    pub(super) days: Option<String>,
}

/// Why a cell cannot be read as days.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unreadable {
    /// The cell could mean either of these dates.
    Ambiguous(Date, Date),
    Unknown,
}

impl DayText {
    pub(super) fn has_dates(&self) -> bool {
        self.days
            .as_ref()
            .is_some_and(|days| days.starts_with(|c: char| c.is_ascii_digit()))
    }
}

impl fmt::Display for DayText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = [&self.day_type, &self.days].into_iter().flatten();
        f.write_str(&Vec::from_iter(parts.map(String::as_str)).join(" "))
    }
}

/// Reads weekdays or dates, a built-in day type, or both. Custom day types need their own column, or every typo would be taken for one.
pub(super) fn read(cell: &str) -> Result<DayText, Unreadable> {
    if cell.len() > MAX_BYTES {
        return Err(Unreadable::Unknown);
    }
    let text = words(cell).join(" ");
    let (first, rest) = text.split_once(' ').unwrap_or((&text, ""));
    let (day_type, days) = match (built_in_type(&text), built_in_type(first)) {
        (Some(day_type), _) => (Some(day_type), None),
        (None, Some(day_type)) => (Some(day_type), Some(rest)),
        (None, None) => (None, Some(&*text)),
    };
    let days = days.map(|days| weekdays(days).map_or_else(|| dates(days), Ok));
    Ok(DayText {
        day_type: day_type.map(str::to_owned),
        days: days.transpose()?,
    })
}

/// The name of the day type in a cell, a heading or an event's title: "Late Start" is `late-start`, and "Regular" is `normal`.
pub(crate) fn day_type(cell: &str) -> String {
    let words = words(&cell.replace(DASHES, "-"));
    let built_in = built_in_type(&words.join(" ")).filter(|_| cell != words.join("-"));
    built_in.map_or_else(|| words.join("-"), str::to_owned)
}

/// The day type that every site knows by this name.
pub(super) fn built_in_type(text: &str) -> Option<&'static str> {
    let name = text
        .strip_suffix(" day")
        .or(text.strip_suffix(" days"))
        .unwrap_or(text);
    let name = if name == "regular" { "normal" } else { name };
    let mut all = BUILT_IN_DAY_TYPES.into_iter().chain([ANY_TYPE]);
    all.find(|known| *known == name)
}

/// Whether a heading can be an abbreviation of this weekday, counted from Monday.
pub(super) fn abbreviates(heading: &str, weekday: usize) -> bool {
    let heading = plain(heading.trim_end_matches('.'));
    let mut names = LANGUAGES
        .iter()
        .filter_map(|week| week.split(' ').nth(weekday));
    !heading.is_empty() && names.any(|name| name.starts_with(&heading))
        || heading == "r" && weekday == 3
        || heading == "x" && weekday == 2
}

fn words(cell: &str) -> Vec<String> {
    cell.split_whitespace().map(str::to_lowercase).collect()
}

fn weekdays(text: &str) -> Option<String> {
    let text = with_plain_dashes(&plain(text));
    let text = without_from(&text);
    match text {
        "daily" | "every day" | "everyday" | "taglich" | "tous les jours" | "todos los dias"
        | "diario" => return Some("daily".into()),
        "weekdays" | "weekday" | "school days" | "l-v" => return Some("mon-fri".into()),
        "weekends" | "weekend" => return Some("sat,sun".into()),
        _ => {}
    }
    let conjunctions = [" and ", " und ", " et ", " y "].into_iter();
    let text = conjunctions.fold(text.to_owned(), |text, word| text.replace(word, ","));
    let in_language = |week: &str| {
        let items = text.split([',', ';', '/', '&', '+', '|', ' ']);
        let items = items
            .filter(|item| !item.is_empty())
            .map(|item| match item.split_once('-') {
                Some((first, last)) => Some(format!(
                    "{}-{}",
                    weekday(first, week)?,
                    weekday(last, week)?
                )),
                None => weekday(item, week).map(str::to_owned),
            });
        let items: Vec<String> = items.collect::<Option<_>>()?;
        (!items.is_empty()).then(|| items.join(","))
    };
    // "Do" is Thursday in German and Sunday in Spanish.
    in_language(LANGUAGES[0]).or_else(|| {
        let mut readings: BTreeSet<String> =
            LANGUAGES.into_iter().filter_map(in_language).collect();
        readings.pop_first().filter(|_| readings.is_empty())
    })
}

/// The only day of `week` whose name starts with `word`.
fn weekday(word: &str, week: &str) -> Option<&'static str> {
    let word = word.trim_end_matches('.');
    let singular = word.strip_suffix('s');
    let word = week
        .split(' ')
        .find(|name| Some(*name) == singular)
        .unwrap_or(word);
    let min_bytes = if week == LANGUAGES[0] { 1 } else { 2 };
    let days = week.split(' ').zip(WEEK);
    let mut days = days.filter(|(name, _)| word.len() >= min_bytes && name.starts_with(word));
    let (_, day) = days.next()?;
    days.next().is_none().then_some(day)
}

fn dates(text: &str) -> Result<String, Unreadable> {
    let mut ranges = ["..", " to ", " - ", "–"].into_iter();
    match ranges.find_map(|between| text.split_once(between)) {
        Some((first, last)) => Ok(format!("{}..{}", date(first)?, date(last)?)),
        None => Ok(date(text)?.to_string()),
    }
}

fn date(text: &str) -> Result<Date, Unreadable> {
    let readings = DATE_FORMATS.iter();
    let readings = readings.filter_map(|format| Date::strptime(format, text.trim()).ok());
    let readings: BTreeSet<Date> = readings.filter(|date| date.year() >= FIRST_YEAR).collect();
    match (readings.first(), readings.last()) {
        (Some(first), Some(last)) if first == last => Ok(*first),
        (Some(first), Some(last)) => Err(Unreadable::Ambiguous(*first, *last)),
        _ => Err(Unreadable::Unknown),
    }
}

/// Spells every range as `a-b`.
fn with_plain_dashes(text: &str) -> String {
    let text = UNTIL
        .into_iter()
        .fold(text.replace(DASHES, "-"), |text, word| {
            text.replace(word, "-")
        });
    text.replace(" -", "-").replace("- ", "-")
}
