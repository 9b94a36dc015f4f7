//! Parsing of single cells, and the messages for refusing them.

use std::ops::Range;

use super::days::{self, DASHES, DayText, Unreadable};
use crate::refusal::quoted;
use crate::table::BUILT_IN_SOUNDS;

/// The cell that addresses all rooms. A room of this name is written in quotation marks.
pub(super) const ALL_ROOMS: &str = "all";
/// The cell that names the unnamed station.
pub(super) const UNNAMED_STATION: &str = "-";
/// The numbers as which spreadsheet programs store the dates from 2000 to 2099.
const DATE_SERIALS: Range<u32> = 36_526..73_051;
const SOUND_FILES: [&str; 8] = [
    ".mp3", ".wav", ".ogg", ".opus", ".flac", ".m4a", ".aac", ".aiff",
];
const YES: [&str; 14] = [
    "x", "yes", "y", "true", "1", "on", "✓", "✔", "×", "ja", "wahr", "oui", "sí", "si",
];
const NO: [&str; 8] = ["no", "n", "false", "0", "off", "nein", "falsch", "non"];

/// Whether a cell is empty, or has a placeholder.
pub(super) fn is_blank(cell: &str) -> bool {
    cell.trim_matches(DASHES).is_empty() || cell.eq_ignore_ascii_case("n/a")
}

pub(super) fn means_all_rooms(cell: &str) -> bool {
    [
        ALL_ROOMS,
        "all rooms",
        "everywhere",
        "alle",
        "toutes",
        "todas",
    ]
    .iter()
    .any(|all| cell.eq_ignore_ascii_case(all))
}

/// Splits a list of rooms at commas and semicolons. A name that contains either is quoted, with `""` for a quotation mark.
pub(super) fn rooms(cell: &str) -> Vec<String> {
    let mut is_quoted = false;
    let names = cell.split(|c| {
        is_quoted ^= c == '"';
        !is_quoted && matches!(c, ',' | ';')
    });
    let unquote = |name: &str| match name
        .strip_prefix('"')
        .and_then(|rest| rest.strip_suffix('"'))
    {
        Some(inner) => inner.replace("\"\"", "\""),
        None => name.to_owned(),
    };
    names
        .map(str::trim)
        .filter(|name| !name.is_empty())
        .map(unquote)
        .collect()
}

pub(super) fn day_text(cell: &str) -> Result<DayText, String> {
    days::read(cell).map_err(|unreadable| match unreadable {
        Unreadable::Ambiguous(first, second) => {
            format!("{} can mean {first} or {second}; write one of these", quoted(cell))
        }
        Unreadable::Unknown if cell.parse().is_ok_and(|number| DATE_SERIALS.contains(&number)) => {
            format!("the number {} names no days; format the cell as a date, such as 2027-03-01", quoted(cell))
        }
        Unreadable::Unknown => format!(
            "{} names no days; write them like mon-fri, sat,sun, daily or 2027-03-01. A day type of your own needs a column \"day type\"",
            quoted(cell)
        ),
    })
}

/// Reads a yes, a no, or a tick mark.
pub(super) fn switch(cell: &str, heading: &str) -> Result<bool, String> {
    let word = cell.to_lowercase();
    let is_yes = YES.contains(&&*word);
    let is_no = NO.contains(&&*word) || is_blank(cell);
    if !is_yes && !is_no {
        return Err(format!(
            "{} under {} is neither yes nor no; write one of these",
            quoted(cell),
            quoted(heading)
        ));
    }
    Ok(is_yes)
}

/// Reads a whole number of per cent, however its cell is formatted.
pub(super) fn volume(cell: &str) -> Result<u16, String> {
    let digits = cell.trim_end_matches('%').trim_end();
    // A float is displayed without decimals or an exponent if it is whole.
    let percent = digits
        .parse::<f64>()
        .ok()
        .and_then(|number| number.to_string().parse().ok());
    percent.ok_or_else(|| {
        format!(
            "{} is not a volume; write it in per cent, like 30",
            quoted(cell)
        )
    })
}

/// Why a cell is refused as an entry. If it starts with an ambiguous date, the message is about the date, and otherwise about the time.
pub(super) fn not_an_entry(cell: &str) -> String {
    let first = cell.split(' ').next().unwrap_or(cell);
    match (days::read(first), day_text(first)) {
        (Err(Unreadable::Ambiguous(..)), Err(reason)) => reason,
        _ => not_a_time(cell),
    }
}

/// Why a cell is refused as a time, and the remedy.
pub(super) fn not_a_time(cell: &str) -> String {
    let text = quoted(cell);
    match cell.replace(',', ".").parse::<f64>() {
        // Only a fraction of a day turns into the right time when its format is changed.
        Ok(0.0..1.0) => format!(
            "the number {text} can mean several times; format the cell as a time, such as 08:05"
        ),
        Ok(_) => {
            format!("the number {text} can mean several times; write it with a colon, like 08:05")
        }
        Err(_) => format!("{text} is not a time; write it like 08:05 or 8:05 AM"),
    }
}

pub(super) fn is_sound(cell: &str) -> bool {
    let name = cell.to_lowercase();
    BUILT_IN_SOUNDS.contains(&&*name) || SOUND_FILES.iter().any(|ending| name.ends_with(ending))
}

pub(super) fn is_am_or_pm(cell: &str) -> bool {
    ["am", "pm"].contains(
        &&*cell
            .replace(|c: char| c == '.' || c.is_whitespace(), "")
            .to_lowercase(),
    )
}
