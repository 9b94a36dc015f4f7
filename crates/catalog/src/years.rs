//! Years and decades as people write them, and the songs of each year.

use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::albums::Albums;
use crate::groups::Groups;
use crate::union::Union;

/// Other numbers in a date tag are placeholders, such as 0000.
const YEARS: RangeInclusive<u16> = 1000..=2999;
/// The first decade that two digits stand for: "30s" is 1930, and "20s" is 2020.
const FIRST_SHORT_DECADE: u16 = 1930;

/// A year, a decade or a span of years: `1985`, `1980s` or `1975-1985`. JSON may also have a year as a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Years {
    first: u16,
    last: u16,
}

/// The error returned when a string names no years.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("give a year such as 1985, a decade such as 1980s, or a span such as 1975-1985")]
pub struct YearsError;

/// The songs that have a date, by year.
#[derive(Debug)]
pub(crate) struct YearIndex {
    /// The years that have songs, in ascending order.
    pub(crate) years: Vec<u16>,
    /// The songs of each of them, album by album.
    pub(crate) songs: Groups,
}

impl Years {
    /// True if `year` is one of them.
    pub fn contains(self, year: u16) -> bool {
        (self.first..=self.last).contains(&year)
    }
}

impl FromStr for Years {
    type Err = YearsError;

    fn from_str(text: &str) -> Result<Years, YearsError> {
        let text = text.trim();
        let year = |text: &str| digits(text.trim(), 4).filter(|year| YEARS.contains(year));
        let (first, last) = if let Some(decade) = text.strip_suffix(['s', 'S']) {
            let decade = decade.trim_matches(['\'', '’']);
            let short = digits(decade, 2).map(|two| FIRST_SHORT_DECADE + (two + 70) % 100);
            let first = year(decade)
                .or(short)
                .filter(|first| first.is_multiple_of(10));
            (first, first.map(|first| first + 9))
        } else {
            let (first, last) = text.split_once(['-', '–']).unwrap_or((text, text));
            (year(first), year(last))
        };
        match (first, last) {
            (Some(first), Some(last)) if first <= last => Ok(Years { first, last }),
            _ => Err(YearsError),
        }
    }
}

impl fmt::Display for Years {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Years { first, last } = *self;
        match (first % 10, last - first) {
            (_, 0) => write!(formatter, "{first}"),
            (0, 9) => write!(formatter, "{first}s"),
            _ => write!(formatter, "{first}-{last}"),
        }
    }
}

impl Serialize for Years {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Years {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Years, D::Error> {
        #[derive(Deserialize)]
        #[serde(
            untagged,
            expecting = "give a year such as 1985, or a decade such as \"1980s\""
        )]
        enum Written {
            Number(u64),
            Text(String),
        }
        let text = match Written::deserialize(deserializer)? {
            Written::Number(number) => number.to_string(),
            Written::Text(text) => text,
        };
        text.parse().map_err(de::Error::custom)
    }
}

impl YearIndex {
    pub(crate) fn new(union: &Union, albums: &Albums) -> YearIndex {
        let dated = |song| Some((year_of_song(union, song)?, song));
        let mut songs: Vec<(u16, u32)> = albums.all_songs(union).filter_map(dated).collect();
        songs.sort_by_key(|(year, _)| *year);
        let mut years = Vec::new();
        let mut pairs = Vec::with_capacity(songs.len());
        for (index, of_year) in (0..).zip(songs.chunk_by(|a, b| a.0 == b.0)) {
            years.push(of_year[0].0);
            pairs.extend(of_year.iter().map(|(_, song)| (index, *song)));
        }
        YearIndex {
            songs: Groups::new(years.len(), &pairs),
            years,
        }
    }

    pub(crate) fn songs_from(&self, years: Years) -> &[u32] {
        let start = self.years.partition_point(|year| *year < years.first);
        let end = self.years.partition_point(|year| *year <= years.last);
        self.songs.span(start..end)
    }
}

pub(crate) fn year_of_song(union: &Union, song: u32) -> Option<u16> {
    year_in(union.text(union.name(song, |row| row.date)))
}

/// The year in a date tag such as `1985`, `1985-03-12`, `19850312` or `12.03.1985`.
fn year_in(date: &str) -> Option<u16> {
    let numbers = date.split(|c: char| !c.is_ascii_digit());
    let numbers = numbers.filter(|number| matches!(number.len(), 4 | 8));
    let mut years = numbers.filter_map(|number| digits(&number[..4], 4));
    years.find(|year| YEARS.contains(year))
}

/// The value of exactly `count` digits.
fn digits(text: &str, count: usize) -> Option<u16> {
    let is_number = text.len() == count && text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| is_number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn years_are_read_as_people_write_them() {
        for (text, expected) in [
            (" 1985 ", "1985"),
            ("1980s", "1980s"),
            ("80's", "1980s"),
            ("'30s", "1930s"),
            ("00S", "2000s"),
            ("20s", "2020s"),
            ("1980 - 1989", "1980s"),
            ("1975-1985", "1975-1985"),
        ] {
            assert_eq!(text.parse::<Years>().unwrap().to_string(), expected);
        }
        for text in ["", "s", "85", "1985s", "+985", "4711", "1990-1980", "1985-"] {
            assert_eq!(text.parse::<Years>(), Err(YearsError), "{text}");
        }
    }

    #[test]
    fn year_is_found_in_any_form_of_date() {
        for date in [
            "1985",
            "1985-03-12T10:00",
            "19850312",
            "12.03.1985",
            "℗ 1985",
        ] {
            assert_eq!(year_in(date), Some(1985), "{date}");
        }
        assert_eq!(["", "0000", "85", "198503"].map(year_in), [None; 4]);
    }
}
