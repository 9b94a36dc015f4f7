//! The values of a workbook's cells, as the text that their number formats show.
//!
//! Excel stores dates and times as days since an epoch, and only the format tells which of the two a cell means. The format also tells
//! whether the author saw `1:15` or `1:15 AM`.

use std::borrow::Cow;

use calamine::DataRef;
use jiff::SignedDuration;
use jiff::civil::{Date, DateTime, Time, date};

use crate::spreadsheet::days::FIRST_YEAR;

/// Day 0, for the dates after the 29 February 1900 that Excel invents.
const EPOCH: Date = date(1899, 12, 30);
/// Day 0 in workbooks from old Macs.
const EPOCH_1904: Date = date(1904, 1, 1);
const DAY_S: f64 = 86_400.0;

/// What matters here of a number format.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Format {
    kind: Kind,
    has_am_pm: bool,
    has_leading_zero: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Kind {
    #[default]
    General,
    Percent,
    /// Shows 8.3 as `8.30`.
    TwoDecimals,
    /// Shows 830 as `8:30`.
    Colon,
    Time,
    Weekday,
    Date,
    DateAndTime,
}

impl Format {
    /// Reads a code such as `[$-409]h:mm\ AM/PM;@`.
    pub(super) fn parse(code: &str) -> Format {
        let symbols = symbols(code);
        let has_time = symbols.contains(['h', 's']);
        let kind = match (symbols.contains(['d', 'y']), has_time) {
            (true, true) => Kind::DateAndTime,
            (true, false) if matches!(symbols.trim(), "ddd" | "dddd") => Kind::Weekday,
            (true, false) => Kind::Date,
            (false, true) => Kind::Time,
            _ if symbols.contains('%') => Kind::Percent,
            _ if symbols.ends_with(".00") => Kind::TwoDecimals,
            _ if code.replace(['\\', '"'], "").ends_with(":00") => Kind::Colon,
            _ => Kind::General,
        };
        Format {
            kind,
            has_am_pm: symbols.contains("am/pm") || symbols.contains("a/p"),
            has_leading_zero: symbols.contains("hh") || symbols.starts_with("00"),
        }
    }

    /// The text of a value. Dates are written as `2027-03-01`, whatever the format's order.
    pub(super) fn show<'a>(self, value: &DataRef<'a>, is_1904: bool) -> Cow<'a, str> {
        let text = match value {
            DataRef::Empty => String::new(),
            DataRef::SharedString(text) => return Cow::Borrowed(text),
            DataRef::String(text) | DataRef::DurationIso(text) => text.clone(),
            DataRef::Bool(is_true) => is_true.to_string(),
            DataRef::Error(error) => error.to_string(),
            DataRef::Int(number) => self.number(*number as f64),
            DataRef::Float(number) => self.number(*number),
            DataRef::DateTime(value) => {
                let days = value.as_f64();
                let epoch = if is_1904 { EPOCH_1904 } else { EPOCH };
                self.moment(epoch, days).unwrap_or_else(|| days.to_string())
            }
            DataRef::DateTimeIso(text) => {
                let shown = iso_days(text).and_then(|days| self.moment(EPOCH, days));
                shown.unwrap_or_else(|| text.clone())
            }
        };
        Cow::Owned(text)
    }

    fn number(self, number: f64) -> String {
        let width = if self.has_leading_zero { 5 } else { 4 };
        match self.kind {
            Kind::Percent => format!("{:.0}%", 100.0 * number),
            Kind::TwoDecimals => format!("{number:0width$.2}"),
            Kind::Colon => format!("{:0width$.2}", number / 100.0).replace('.', ":"),
            _ => number.to_string(),
        }
    }

    /// The date or the time, `days` after the epoch. It is `None` for a number that was typed into a cell for times, such as 8.30 or 830.
    fn moment(self, epoch: Date, days: f64) -> Option<String> {
        // Fractions of a day are inexact, and sums of them more so.
        let elapsed = SignedDuration::try_from_secs_f64((days * DAY_S).round()).ok()?;
        let moment = DateTime::from(epoch).checked_add(elapsed).ok()?;
        let (date, time) = (moment.date(), moment.time());
        match (elapsed.as_secs().div_euclid(DAY_S as i64), self.kind) {
            (0, _) => Some(self.time(time)),
            // A sum that has passed midnight cannot mean the afternoon.
            (1, _) => Some(
                Format {
                    has_am_pm: true,
                    ..self
                }
                .time(time),
            ),
            _ if date.year() < FIRST_YEAR => None,
            (_, Kind::Time) => Some(self.time(time)),
            (_, Kind::Weekday) => Some(date.strftime("%A").to_string()),
            (_, Kind::Date) => Some(date.to_string()),
            (_, Kind::General) if time == Time::MIN => Some(date.to_string()),
            // This spelling serves both as a date and as a time.
            _ if time == Time::MIN => Some(format!("{date} 00:00:00")),
            _ => Some(format!("{date} {}", self.time(time))),
        }
    }

    fn time(self, time: Time) -> String {
        let (hour, half) = match (self.has_am_pm, self.has_leading_zero) {
            (true, _) => ("%-I", " %p"),
            (false, true) => ("%H", ""),
            (false, false) => ("%-H", ""),
        };
        let seconds = if time.second() == 0 { "" } else { ":%S" };
        time.strftime(&format!("{hour}:%M{seconds}{half}"))
            .to_string()
    }
}

/// The part of a format for positive numbers, in lower case, without its literal text, colours and locales.
fn symbols(code: &str) -> String {
    let mut symbols = String::new();
    let code = code
        .to_ascii_lowercase()
        .replace("[h]", "h")
        .replace("[hh]", "hh");
    let mut rest = code.chars();
    while let Some(c) = rest.next() {
        match c {
            ';' => break,
            '\\' | '_' | '*' => _ = rest.next(),
            '"' => _ = rest.find(|c| *c == '"'),
            '[' => _ = rest.find(|c| *c == ']'),
            c => symbols.push(c),
        }
    }
    symbols
}

/// The days since `EPOCH` for a value of a strict workbook, which is an ISO 8601 date, a time, or both.
fn iso_days(text: &str) -> Option<f64> {
    let text = text.trim_end_matches('Z');
    let moment = match text.parse::<DateTime>() {
        Ok(moment) if moment.year() >= FIRST_YEAR => moment,
        _ => EPOCH.to_datetime(text.parse().ok()?),
    };
    Some(moment.duration_since(EPOCH.into()).as_secs_f64() / DAY_S)
}
