//! Arguments of MPD commands: numbers, songs and queue positions.

use std::ops::Range;

use super::Ack;
use super::tag::Tag;
use lanradio_wire::FRAME;

/// A selection of songs in the queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Songs {
    /// The songs at these zero-based positions. Positions past the end are ignored.
    At(Range<usize>),
    /// The song with this id, which the server has assigned.
    Id(u32),
}

impl Songs {
    /// The whole queue.
    pub const ALL: Songs = Songs::At(0..usize::MAX);
}

/// The destination of added or moved songs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// An absolute, zero-based position in the queue without those songs.
    At(usize),
    /// `+N`: after the current song, with this many songs in between.
    After(usize),
    /// `-N`: before the current song, with this many songs in between.
    Before(usize),
}

/// The arguments of a command that have not been consumed yet.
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

    /// If the last two words are `name` and a value, removes both and returns the value.
    pub(super) fn last_after(&mut self, name: &str) -> Option<&'a str> {
        let [rest @ .., before, last] = self.0 else {
            return None;
        };
        let is_match = before == name;
        if is_match {
            self.0 = rest;
        }
        is_match.then_some(last)
    }

    /// The next word as a number.
    pub(super) fn number(&mut self) -> Result<u32, Ack> {
        number(self.word()?)
    }

    /// The next word as a boolean: 0 or 1.
    pub(super) fn switch(&mut self) -> Result<bool, Ack> {
        match self.word()? {
            "0" => Ok(false),
            "1" => Ok(true),
            other => Err(Ack::argument(format!("{other} is neither 0 nor 1"))),
        }
    }

    /// The argument of `single`. A station has no mode that ends by itself, and as `1`, `oneshot` would repeat a song for ever.
    pub(super) fn single_mode(&mut self) -> Result<bool, Ack> {
        match self.word()? {
            "0" => Ok(false),
            "1" => Ok(true),
            other => Err(Ack::argument(format!(
                "single {other} is not supported; use single 0 or single 1"
            ))),
        }
    }

    /// A position in the queue.
    pub(super) fn position(&mut self) -> Result<Songs, Ack> {
        let at = self.number()? as usize;
        Ok(Songs::At(at..at + 1))
    }

    /// A song id.
    pub(super) fn id(&mut self) -> Result<Songs, Ack> {
        self.number().map(Songs::Id)
    }

    /// A position, or a range `START:END`. `END` is exclusive, and is left out for an open range.
    pub(super) fn range(&mut self) -> Result<Songs, Ack> {
        range(self.word()?).map(Songs::At)
    }

    /// A position or a range; the whole queue if no word is left.
    pub(super) fn range_or_all(&mut self) -> Result<Songs, Ack> {
        if self.is_empty() {
            Ok(Songs::ALL)
        } else {
            self.range()
        }
    }

    /// The next word, split into its sign (`+` or `-`), if any, and the rest.
    pub(super) fn signed(&mut self) -> Result<(Option<char>, &'a str), Ack> {
        self.word().map(signed)
    }

    /// A destination: an absolute position, or one relative to the current song.
    pub(super) fn place(&mut self) -> Result<Place, Ack> {
        place(self.word()?)
    }

    /// Parses an optional argument with `read`. Returns `None` if no word is left.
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

    /// Discards the remaining words.
    pub(super) fn skip(&mut self) {
        self.0 = &[];
    }

    /// The name of a tag.
    pub(super) fn tag(&mut self) -> Result<Tag, Ack> {
        Tag::by_name(self.word()?)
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

/// Parses a non-negative integer that fits into 31 bits.
pub(super) fn number(word: &str) -> Result<u32, Ack> {
    let is_plain = word.bytes().all(|byte| byte.is_ascii_digit());
    let number = word.parse().ok().filter(|_| is_plain);
    let number = number.filter(|number| *number <= i32::MAX as u32);
    number.ok_or_else(|| Ack::argument(format!("{word} is not a non-negative integer")))
}

/// Parses a position or a range; see [`Arguments::range`].
pub(super) fn range(word: &str) -> Result<Range<usize>, Ack> {
    let of = |word: &str| number(word).map(|number| number as usize);
    let range = match word.split_once(':') {
        // Clients that predate ranges send -1 for the whole queue.
        None if word == "-1" => 0..usize::MAX,
        None => {
            let at = of(word)?;
            at..at + 1
        }
        Some((from, "")) => of(from)?..usize::MAX,
        Some((from, until)) => of(from)?..of(until)?,
    };
    if range.start <= range.end {
        Ok(range)
    } else {
        Err(Ack::argument(format!(
            "the range {word} ends before it begins"
        )))
    }
}

/// The longest time that is accepted: a year.
const MAX_SECONDS: f64 = 366.0 * 24.0 * 3_600.0;

/// Parses a time in seconds, and converts it to frames.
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
    fn numbers_must_fit_a_signed_32_bit_integer() {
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
    fn ranges_exclude_their_end() {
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
    fn positions_are_absolute_or_relative_to_the_current_song() {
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
