//! The events of an iCalendar file (RFC 5545, section 3.6.1).

use std::collections::BTreeSet;

use jiff::civil::{Date, DateTime, Time};
use jiff::{SignedDuration, Span};

use super::extent::{Extent, Moment};
use super::lines::Line;
use crate::refusal::{Refusal, quoted};

/// The maximum length of an event. No holiday lasts longer.
pub(super) const MAX_DAYS: i32 = 366;

/// A `VEVENT`.
#[derive(Debug)]
pub(super) struct Event {
    /// The line on which it begins.
    pub(super) line: usize,
    pub(super) uid: String,
    pub(super) summary: String,
    /// When it takes place, or why that is unknown.
    pub(super) timing: Result<Timing, Refusal>,
}

/// When an event takes place.
#[derive(Debug)]
pub(super) struct Timing {
    /// `None` if it is cancelled.
    pub(super) extent: Option<Extent>,
    /// Its `DTEND`, if that is a date. Programs differ in what they mean by it.
    pub(super) end_date: Option<Date>,
    /// Its `RRULE`.
    pub(super) rule: Option<String>,
    /// Additional start dates, from `RDATE`.
    pub(super) added: Vec<Date>,
    /// Start dates that are skipped, from `EXDATE`.
    pub(super) excluded: BTreeSet<Date>,
    /// The date of the repetition that this event replaces, in the event with the same `uid`.
    pub(super) replaces: Option<Date>,
}

/// Reads the name of a file's first calendar that has one, and the events of all of them.
///
/// A file that breaks off is refused, because importing it would remove the days of the missing events.
pub(super) fn read(lines: &[Line]) -> Result<(Option<String>, Vec<Event>), Refusal> {
    if !lines.iter().any(|line| line.is("BEGIN", "VCALENDAR")) {
        return Err(Refusal::invalid(
            "this is not an iCalendar file; export or download the calendar as an .ics file",
        ));
    }
    let mut name = None;
    let mut events = Vec::new();
    let mut calendar: Option<&Line> = None;
    let mut open: Option<Properties<'_>> = None;
    let mut is_cancellation = false;
    for line in lines {
        let is_event_boundary = line.is("BEGIN", "VEVENT") || line.is("END", "VCALENDAR");
        if let Some(event) = open.take_if(|_| is_event_boundary) {
            events.push(event.with_timing(Err(unfinished(event.begin))));
        }
        if line.is("BEGIN", "VCALENDAR") {
            if let Some(begin) = calendar.replace(line) {
                return Err(incomplete(begin));
            }
            is_cancellation = false;
        } else if line.is("END", "VCALENDAR") {
            calendar = None;
        } else if line.is("BEGIN", "VEVENT") {
            open = Some(Properties::new(line));
        } else if line.is("END", "VEVENT") {
            events.push(match open.take() {
                Some(event) => event.with_timing(event.timing(is_cancellation)),
                None => Properties::new(line).with_timing(Err(refuse(line, "has no beginning"))),
            });
        } else if let Some(event) = &mut open {
            event.push(line);
        } else if line.name == "METHOD" {
            is_cancellation = line.is("METHOD", "CANCEL");
        } else if matches!(&*line.name, "X-WR-CALNAME" | "NAME") && name.is_none() {
            name = Some(line.text()).filter(|name| !name.is_empty());
        }
    }
    match calendar.or(open.map(|event| event.begin)) {
        Some(begin) => Err(incomplete(begin)),
        None => Ok((name, events)),
    }
}

/// Reads `20270301`, `20270301T080000` or `20270301T080000Z`, also with the dashes and colons of ISO 8601. A date is its midnight.
pub(super) fn date_time(value: &str) -> Option<DateTime> {
    let value = value.trim().trim_end_matches(['Z', 'z']);
    let digits = value.split(['T', 't']).next()?.replace('-', "");
    (digits.len() == 8 && !value.starts_with('-')).then(|| value.parse().ok())?
}

/// The lines of one event.
struct Properties<'a> {
    begin: &'a Line,
    own: Vec<&'a Line>,
    /// The components that have begun within it. An alarm has a summary and a duration too.
    nested: Vec<&'a Line>,
}

impl<'a> Properties<'a> {
    fn new(begin: &'a Line) -> Properties<'a> {
        Properties {
            begin,
            own: Vec::new(),
            nested: Vec::new(),
        }
    }

    fn push(&mut self, line: &'a Line) {
        match &*line.name {
            "BEGIN" => self.nested.push(line),
            "END" => {
                self.nested.pop();
            }
            _ if self.nested.is_empty() => self.own.push(line),
            _ => {}
        }
    }

    fn with_timing(&self, timing: Result<Timing, Refusal>) -> Event {
        Event {
            line: self.begin.number,
            uid: self.first("UID").map(Line::text).unwrap_or_default(),
            summary: self.first("SUMMARY").map(Line::text).unwrap_or_default(),
            timing,
        }
    }

    fn timing(&self, is_cancellation: bool) -> Result<Timing, Refusal> {
        if let Some(begin) = self.nested.first() {
            return Err(unfinished(begin));
        }
        let is_cancelled = is_cancellation || self.has("STATUS", "CANCELLED");
        let rule = self.first("RRULE");
        Ok(Timing {
            extent: (!is_cancelled).then(|| self.extent()).transpose()?,
            end_date: self.end_date(),
            rule: rule.map(|line| line.value.to_ascii_uppercase()),
            added: self.dates("RDATE")?,
            excluded: self.dates("EXDATE")?.into_iter().collect(),
            replaces: self.dates("RECURRENCE-ID")?.pop(),
        })
    }

    fn extent(&self) -> Result<Extent, Refusal> {
        let Some(start_line) = self.first("DTSTART") else {
            let reason = "has no DTSTART; give the event a date, or delete it";
            return Err(refuse(self.begin, reason));
        };
        let is_flagged = self.is_flagged();
        let start = moment(start_line, &start_line.value, is_flagged)?;
        let (line, end) = match (self.first("DTEND"), self.first("DURATION")) {
            (Some(line), _) => (line, moment(line, &line.value, is_flagged)?),
            (None, Some(line)) => (line, after(&start, line)?),
            (None, None) => (start_line, start.clone()),
        };
        let is_date = self.is_date(start_line);
        if is_date && end.time < start.time {
            let reason = "ends the event before its start; correct the date";
            return Err(refuse(line, reason));
        }
        let extent = Extent::new(start, end, is_date);
        if extent.further_days() >= MAX_DAYS {
            let reason =
                "makes the event last more than a year; correct the date, or delete the event";
            return Err(refuse(line, reason));
        }
        Ok(extent)
    }

    fn end_date(&self) -> Option<Date> {
        let line = self.first("DTEND")?;
        let end = moment(line, &line.value, self.is_flagged()).ok()?.time;
        (self.is_date(self.first("DTSTART")?) && end.time() == Time::MIN).then(|| end.date())
    }

    fn is_date(&self, line: &Line) -> bool {
        self.is_flagged() || !line.value.contains(['T', 't'])
    }

    fn dates(&self, name: &'static str) -> Result<Vec<Date>, Refusal> {
        let is_flagged = self.is_flagged();
        let mut dates = Vec::new();
        for line in self.all(name) {
            for value in line.value.split(',') {
                // A period is `start/end`.
                let start = value.split('/').next().unwrap_or(value);
                dates.push(moment(line, start, is_flagged)?.time.date());
            }
        }
        Ok(dates)
    }

    /// Whether Outlook marks it as an all-day event.
    fn is_flagged(&self) -> bool {
        self.has("X-MICROSOFT-CDO-ALLDAYEVENT", "TRUE")
    }

    fn has(&self, name: &'static str, value: &str) -> bool {
        self.first(name).is_some_and(|line| line.is(name, value))
    }

    fn first(&self, name: &'static str) -> Option<&'a Line> {
        self.all(name).next()
    }

    fn all(&self, name: &'static str) -> impl Iterator<Item = &'a Line> {
        self.own
            .iter()
            .copied()
            .filter(move |line| line.name == name)
    }
}

fn moment(line: &Line, value: &str, is_flagged: bool) -> Result<Moment, Refusal> {
    let mut time =
        date_time(value).ok_or_else(|| refuse(line, "is not a date; write it like 20270301"))?;
    let is_utc = value.ends_with(['Z', 'z']);
    if is_utc && is_flagged {
        // Outlook may write the midnights of an all-day event in UTC.
        let nearest = time.saturating_add(SignedDuration::from_hours(13));
        time = nearest.start_of_day();
    }
    let zone = if is_utc {
        Some("UTC".into())
    } else {
        line.zone.clone()
    };
    Ok(Moment { time, zone })
}

fn after(start: &Moment, duration: &Line) -> Result<Moment, Refusal> {
    let span = duration.value.parse::<Span>();
    let time = span.and_then(|span| start.time.checked_add(span));
    Ok(Moment {
        time: time.map_err(|_| refuse(duration, "is not a duration; write it like P5D"))?,
        zone: start.zone.clone(),
    })
}

fn unfinished(begin: &Line) -> Refusal {
    refuse(begin, "has no end; export the calendar again")
}

fn incomplete(begin: &Line) -> Refusal {
    refuse(
        begin,
        "has no end, so the file is incomplete; download it again",
    )
}

fn refuse(line: &Line, reason: &str) -> Refusal {
    let text = quoted(&format!("{}:{}", line.name, line.value));
    Refusal::invalid(format!("line {}: {text} {reason}", line.number))
}
