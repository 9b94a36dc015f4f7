//! Arguments of MPD commands: numbers, songs and queue positions.

use std::ops::Range;

use super::Ack;
use super::tag::Tag;
use lanradio_wire::FRAME;

/// Songs of the queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Songs {
    /// At these positions, counted from 0; those after the end are none.
    At(Range<usize>),
    /// The one that the server has given this number.
    Id(u32),
}

impl Songs {
    /// All of them.
    pub const ALL: Songs = Songs::At(0..usize::MAX);
}

/// Where songs are put.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// At this position, counted from 0 without the songs that are put there.
    At(usize),
    /// So many songs after the one that follows the playing one.
    After(usize),
    /// So many songs before the playing one.
    Before(usize),
}

/// The words after a command, of which as many are taken as it needs.
#[derive(Debug)]
pub(super) struct Arguments<'a>(pub(super) &'a [String]);

impl<'a> Arguments<'a> {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The next word.
    pub(super) fn word(&mut self) -> Result<&'a str, Ack> {
        let [first, rest @ ..] = self.0 else {
            return Err(Ack::argument("an argument is missing"));
        };
        self.0 = rest;
        Ok(first)
    }

    /// What stands behind this word, if these two are the last ones.
    pub(super) fn last_after(&mut self, name: &str) -> Option<&'a str> {
        let [rest @ .., before, last] = self.0 else {
            return None;
        };
        let is_it = before == name;
        if is_it {
            self.0 = rest;
        }
        is_it.then_some(last)
    }

    /// The next word as a number.
    pub(super) fn number(&mut self) -> Result<u32, Ack> {
        number(self.word()?)
    }

    /// 0 or 1.
    pub(super) fn switch(&mut self) -> Result<bool, Ack> {
        match self.word()? {
            "0" => Ok(false),
            "1" => Ok(true),
            other => Err(Ack::argument(format!("{other} is neither 0 nor 1"))),
        }
    }

    /// The argument of `single`. A station has no mode that ends by itself, so `oneshot` counts as on.
    pub(super) fn single_mode(&mut self) -> Result<bool, Ack> {
        match self.word()? {
            "0" => Ok(false),
            "1" | "oneshot" => Ok(true),
            other => Err(Ack::argument(format!("{other} is not 0, 1 or oneshot"))),
        }
    }

    /// A position in the queue.
    pub(super) fn position(&mut self) -> Result<Songs, Ack> {
        let at = self.number()? as usize;
        Ok(Songs::At(at..at + 1))
    }

    /// A song by its number.
    pub(super) fn id(&mut self) -> Result<Songs, Ack> {
        self.number().map(Songs::Id)
    }

    /// A position, or several: `START:END`, where END is one after the last, or is missing if there is none.
    pub(super) fn range(&mut self) -> Result<Songs, Ack> {
        range(self.word()?).map(Songs::At)
    }

    /// The same; all, if no word is left.
    pub(super) fn range_or_all(&mut self) -> Result<Songs, Ack> {
        match self.is_empty() {
            true => Ok(Songs::ALL),
            false => self.range(),
        }
    }

    /// The next word, and what stands before it if that is `+` or `-`.
    pub(super) fn signed(&mut self) -> Result<(Option<char>, &'a str), Ack> {
        self.word().map(signed)
    }

    /// A position to put something at, or one that is counted from the song that plays.
    pub(super) fn place(&mut self) -> Result<Place, Ack> {
        place(self.word()?)
    }

    /// What `read` takes, unless no word is left.
    pub(super) fn optional<T>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T, Ack>,
    ) -> Result<Option<T>, Ack> {
        (!self.is_empty()).then(|| read(self)).transpose()
    }

    /// The next word, as a name or a URI.
    pub(super) fn text(&mut self) -> Result<String, Ack> {
        self.word().map(str::to_owned)
    }

    /// A time in seconds, as frames.
    pub(super) fn time(&mut self) -> Result<u64, Ack> {
        time(self.word()?)
    }

    /// Nobody needs the rest.
    pub(super) fn skip(&mut self) {
        self.0 = &[];
    }

    /// The name of a tag.
    pub(super) fn tag(&mut self) -> Result<Tag, Ack> {
        Tag::called(self.word()?)
    }
}

fn signed(word: &str) -> (Option<char>, &str) {
    let sign = word.chars().next().filter(|sign| "+-".contains(*sign));
    (sign, &word[usize::from(sign.is_some())..])
}

/// An absolute position, or with a sign one that is relative to the current song.
pub(super) fn place(word: &str) -> Result<Place, Ack> {
    let (sign, digits) = signed(word);
    let number = number(digits)? as usize;
    Ok(match sign {
        None => Place::At(number),
        Some('-') => Place::Before(number),
        Some(_) => Place::After(number),
    })
}

/// Whole, and neither below 0 nor more than 31 bits have.
pub(super) fn number(word: &str) -> Result<u32, Ack> {
    let is_plain = word.bytes().all(|byte| byte.is_ascii_digit());
    let number = word.parse().ok().filter(|_| is_plain);
    let number = number.filter(|number| *number <= i32::MAX as u32);
    number.ok_or_else(|| Ack::argument(format!("{word} is not a non-negative integer")))
}

/// A position, or several: see [`Arguments::range`].
pub(super) fn range(word: &str) -> Result<Range<usize>, Ack> {
    let of = |word: &str| number(word).map(|number| number as usize);
    let range = match word.split_once(':') {
        // As clients from before there were ranges say it.
        None if word == "-1" => 0..usize::MAX,
        None => {
            let at = of(word)?;
            at..at + 1
        }
        Some((from, "")) => of(from)?..usize::MAX,
        Some((from, until)) => of(from)?..of(until)?,
    };
    match range.start <= range.end {
        true => Ok(range),
        false => Err(Ack::argument(format!(
            "the range {word} ends before it begins"
        ))),
    }
}

/// The longest time that is believed: a year.
const MAX_SECONDS: f64 = 366.0 * 24.0 * 3_600.0;

/// A time in seconds, as frames.
pub(super) fn time(word: &str) -> Result<u64, Ack> {
    let seconds = word.parse::<f64>().ok();
    let seconds = seconds.filter(|seconds| (0.0..=MAX_SECONDS).contains(seconds));
    let frames = seconds.map(|seconds| (seconds / FRAME.as_secs_f64()).round() as u64);
    frames.ok_or_else(|| Ack::argument(format!("{word} is not a time in seconds")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_fit_into_what_clients_have_for_them() {
        let table = [
            ("0", Some(0)),
            ("2147483647", Some(i32::MAX as u32)),
            ("2147483648", None),
            ("-1", None),
            ("1.5", None),
            ("", None),
        ];
        for (word, expected) in table {
            assert_eq!(number(word).ok(), expected, "{word}");
        }
    }

    #[test]
    fn ranges_have_an_end_that_is_not_in_them() {
        let table = [
            ("3", Some(3..4)),
            ("3:5", Some(3..5)),
            ("3:3", Some(3..3)),
            ("3:", Some(3..usize::MAX)),
            ("-1", Some(0..usize::MAX)),
            ("5:3", None),
            (":3", None),
            ("3:x", None),
            ("3:4:5", None),
        ];
        for (word, expected) in table {
            assert_eq!(range(word).ok(), expected, "{word}");
        }
        assert_eq!(Arguments(&[]).range_or_all(), Ok(Songs::ALL));
    }

    #[test]
    fn places_are_counted_from_the_beginning_or_from_what_plays() {
        let table = [
            ("4", Some(Place::At(4))),
            ("+0", Some(Place::After(0))),
            ("-2", Some(Place::Before(2))),
            ("+", None),
            ("++1", None),
            ("ü", None),
        ];
        for (word, expected) in table {
            let words = [word.to_owned()];
            assert_eq!(Arguments(&words).place().ok(), expected, "{word}");
        }
    }

    #[test]
    fn times_are_seconds_with_fractions() {
        let table = [
            ("41", Some(2_050)),
            ("41.203", Some(2_060)),
            ("0.0004", Some(0)),
            ("-1", None),
            ("nan", None),
            ("inf", None),
            ("1e99", None),
        ];
        for (word, expected) in table {
            assert_eq!(time(word).ok(), expected, "{word}");
        }
    }
}
