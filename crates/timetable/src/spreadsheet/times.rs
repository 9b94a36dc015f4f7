//! Times of day as people type them, and the detection of afternoon times that lack their "PM".

use jiff::SignedDuration;
use jiff::civil::Time;

use super::days;
use super::spelling::{UNTIL, without_from};
use crate::when::parse_time;

/// A longer cell cannot be a time.
const MAX_BYTES: usize = 120;
/// Up to this hour, a time without AM or PM is more likely to mean the afternoon than the night.
const LAST_NIGHT_HOUR: i8 = 5;
/// A time may be PM if that puts it within this long after the previous row.
const NEXT_ROW_WITHIN: SignedDuration = SignedDuration::from_hours(6);
/// The longest span that is taken for a lesson, as `01:15-02:00 PM` is.
const MAX_LESSON: SignedDuration = SignedDuration::from_hours(2);
/// Until this hour, the day goes on into the afternoon. A later time is followed by the night.
const EVENING_HOUR: i8 = 18;
const HALF_DAY: SignedDuration = SignedDuration::from_hours(12);

/// A cell with a time: `8:05`, `8:05-8:50`, or everything that a rule can say, as in `sat 10:00-18:00 every 20m`.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    /// The text before the times, which [`days::read`] accepts.
    pub(super) days: Option<String>,
    pub(super) start: TypedTime,
    pub(super) end: Option<TypedTime>,
    pub(super) every: Option<String>,
}

/// A time of day, and how it was written.
#[derive(Clone, Copy, Debug)]
pub(super) struct TypedTime {
    pub(super) time: Time,
    has_am_pm: bool,
    has_leading_zero: bool,
}

/// What a file reveals about whether it uses the 24-hour clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClockStyle {
    /// The file gives no evidence.
    Unknown,
    /// Some of its times are after 12:59.
    Has24Hours,
    /// A heading says "24h".
    Declared,
}

impl Entry {
    pub(super) fn parse(cell: &str) -> Option<Entry> {
        if cell.len() > MAX_BYTES {
            return None;
        }
        // Spreadsheets keep a cell as text if it is written `'08:05` or `="08:05"`.
        let text = cell.trim_matches(['\'', '=', '"']).to_lowercase();
        let words: Vec<&str> = text.split_whitespace().collect();
        let (words, every) = match words.iter().position(|word| *word == "every") {
            Some(at) => (&words[..at], Some(words[at + 1..].join(" "))),
            None => (&words[..], None),
        };
        (0..words.len()).find_map(|at| {
            let (start, end) = span(&words[at..].join(" "))?;
            let days = (at > 0).then(|| words[..at].join(" "));
            let is_valid = days.as_ref().is_none_or(|days| days::read(days).is_ok());
            is_valid.then(|| Entry {
                days,
                start,
                end,
                every: every.clone(),
            })
        })
    }
}

impl TypedTime {
    /// True if only a 24-hour clock would show the time like this.
    pub(super) fn is_24_hour(self) -> bool {
        !self.has_am_pm && self.time.hour() > 12
    }

    /// True from 1:00 to 5:59, when few bells ring.
    pub(super) fn is_at_night(self) -> bool {
        (1..=LAST_NIGHT_HOUR).contains(&self.time.hour())
    }

    /// The time that this is in a school day, where `1:15` comes after `12:25`.
    pub(super) fn by_day(self) -> Time {
        if self.is_at_night() && !self.has_am_pm {
            self.with_pm().time
        } else {
            self.time
        }
    }

    /// True if the time, with PM, would be at most a lesson after `previous`.
    pub(super) fn would_follow(self, previous: TypedTime) -> bool {
        let gap = self.with_pm().time.duration_since(previous.time);
        self.time.hour() < 12 && (SignedDuration::ZERO..=MAX_LESSON).contains(&gap)
    }

    /// The time with PM, if it has no AM and `previous` leaves no real doubt. A file that also uses the 24-hour clock may well mean the
    /// night, so it needs more evidence.
    pub(super) fn afternoon(self, previous: TypedTime, style: ClockStyle) -> Option<TypedTime> {
        let is_after_daytime = (LAST_NIGHT_HOUR + 1..EVENING_HOUR).contains(&previous.time.hour());
        let is_evident = match style {
            ClockStyle::Unknown => {
                self.would_follow(previous)
                    || self.is_at_night() && is_after_daytime && !self.has_leading_zero
            }
            ClockStyle::Has24Hours => self.would_follow(previous) && !self.has_leading_zero,
            ClockStyle::Declared => false,
        };
        (is_evident && !self.has_am_pm).then(|| self.with_pm())
    }

    /// The time 12 hours later, if the author may have meant that. `previous` is the preceding time on the same day.
    pub(super) fn alternative(
        self,
        previous: Option<TypedTime>,
        style: ClockStyle,
    ) -> Option<Time> {
        let hour = self.time.hour();
        let later = self.time.wrapping_add(HALF_DAY);
        let continues = previous.filter(|previous| {
            (SignedDuration::ZERO..NEXT_ROW_WITHIN).contains(&later.duration_since(previous.time))
                && self.time < previous.time
        });
        let is_doubtful = match (self.has_am_pm, hour) {
            _ if style == ClockStyle::Declared => false,
            // Many people write 12:15 AM for a quarter past noon.
            (true, 0) => continues.is_some(),
            (true, _) | (false, 0 | 12..) => false,
            (false, ..=LAST_NIGHT_HOUR) => {
                continues.is_some() || !self.is_written_as_24_hour(style)
            }
            (false, _) => continues.is_some_and(|previous| !previous.is_24_hour()),
        };
        is_doubtful.then_some(later)
    }

    /// Like [`TypedTime::alternative`], for the start of a span whose end has AM or PM. The start is ambiguous if PM makes the span shorter.
    pub(super) fn alternative_start(self, end: TypedTime, style: ClockStyle) -> Option<Time> {
        let later = self.time.wrapping_add(HALF_DAY);
        let is_bare = !self.has_am_pm && style != ClockStyle::Declared;
        let is_shorter = end.time > later || end.time <= self.time;
        let is_doubtful = is_bare && (1..12).contains(&self.time.hour()) && is_shorter;
        (is_doubtful && end.has_am_pm).then_some(later)
    }

    /// Like [`TypedTime::alternative`], for the end of a span.
    pub(super) fn alternative_end(self, start: TypedTime, style: ClockStyle) -> Option<Time> {
        let later = self.time.wrapping_add(HALF_DAY);
        let may_be_pm = !self.has_am_pm && (1..12).contains(&self.time.hour());
        let is_doubtful = may_be_pm && self.time <= start.time && later > start.time;
        (is_doubtful && !self.is_written_as_24_hour(style)).then_some(later)
    }

    fn with_pm(self) -> TypedTime {
        TypedTime {
            time: self.time.wrapping_add(HALF_DAY),
            has_am_pm: true,
            ..self
        }
    }

    /// True if the time is evidently written in the file's 24-hour clock.
    fn is_written_as_24_hour(self, style: ClockStyle) -> bool {
        style == ClockStyle::Declared || style == ClockStyle::Has24Hours && self.has_leading_zero
    }

    /// Reads a time in lower case without spaces. `half` is the AM or PM that applies if it has none.
    fn parse(text: &str, half: Option<&str>) -> Option<TypedTime> {
        let text = match text {
            "noon" | "12noon" | "12:00noon" => "12pm",
            "midnight" | "24:00" | "24:00:00" | "24.00" => "00:00",
            text => text,
        };
        let last_digit = text.rfind(|c: char| c.is_ascii_digit())?;
        let (digits, suffix) = text.split_at(last_digit + 1);
        let am_pm = match half.filter(|_| suffix.is_empty()).unwrap_or(suffix) {
            // Without a colon, as in `9a`, this is the name of a class.
            "a" | "p" if !digits.contains(':') => return None,
            "am" | "a.m." | "a.m" | "a" => "am",
            "pm" | "p.m." | "p.m" | "p" => "pm",
            "" | "h" | "h." | "hs" | "hs." | "hrs" | "hrs." | "uhr" => "",
            _ => return None,
        };
        let mut digits = digits.replace(['h', '：'], ":");
        if digits.contains(':') {
            // Some programs write whole seconds as `08:05:00.000`.
            digits.truncate(digits.trim_end_matches(".000").len());
        } else if digits.starts_with("0.")
            || digits.matches('.').count() > 1 && !digits.ends_with(".00")
        {
            // A spreadsheet's fraction of a day, or a date.
            return None;
        } else if ["h", "uhr"].contains(&suffix) && !digits.contains('.') {
            digits += ":00";
        }
        Some(TypedTime {
            time: parse_time(&format!("{digits}{am_pm}")).ok()?,
            has_am_pm: !am_pm.is_empty(),
            has_leading_zero: digits.starts_with('0'),
        })
    }
}

/// Whether a text contains something like a time, even a mistyped one.
pub(super) fn mentions_time(text: &str) -> bool {
    let has_colon = text.as_bytes().windows(3).any(|three| {
        let sides = [three[0], three[2]];
        three[1] == b':'
            && sides.iter().all(u8::is_ascii_alphanumeric)
            && sides.iter().any(u8::is_ascii_digit)
    });
    let mut words = text.split(|c: char| !c.is_alphanumeric() && c != '.');
    has_colon || words.any(|word| TypedTime::parse(&word.to_lowercase(), None).is_some())
}

/// Reads one time, or two with a dash between them.
fn span(text: &str) -> Option<(TypedTime, Option<TypedTime>)> {
    // "1 2:30" must not become 12:30.
    let is_digit = |c: char| c.is_ascii_digit();
    let mut gaps = text.match_indices(' ').map(|(at, _)| text.split_at(at));
    if gaps.any(|(left, right)| left.ends_with(is_digit) && right[1..].starts_with(is_digit)) {
        return None;
    }
    let mut text = text.replace(" to ", "-").replace(days::DASHES, "-");
    // The Spanish "a" is also short for AM, so a time has to follow.
    if let Some((start, end)) = UNTIL.iter().find_map(|word| text.split_once(word))
        && end.starts_with(is_digit)
    {
        text = format!("{start}-{end}");
    }
    let text = without_from(&text).replace(' ', "");
    let Some((start, end)) = text.split_once('-') else {
        return Some((TypedTime::parse(&text, None)?, None));
    };
    let end = TypedTime::parse(end, None)?;
    // In `11:30-12:15 PM`, choose AM or PM so that the start comes shortly before the end. `08:00-10 PM` may mix the 24-hour and 12-hour
    // clocks, so a start with a leading zero is left for the caller to judge, unless it begins a lesson.
    let is_lesson = |clock: &TypedTime| {
        clock.time.hour() <= 12 + LAST_NIGHT_HOUR
            && end.time.duration_since(clock.time) <= MAX_LESSON
    };
    let halves = ["pm", "am"].into_iter().filter(|_| end.has_am_pm);
    let starts = halves.filter_map(|half| TypedTime::parse(start, Some(half)));
    let mut starts = starts.filter(|clock| !clock.has_leading_zero || is_lesson(clock));
    let start = starts
        .find(|start| start.time < end.time)
        .or_else(|| TypedTime::parse(start, None))?;
    Some((start, Some(end)))
}
