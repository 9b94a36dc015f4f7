//! Parser for MPD song filters.
//!
//! Old clients send pairs of a tag and a value. Newer ones send expressions: `(TAG OPERATOR 'VALUE')`, `(!EXPRESSION)` or
//! `(EXPRESSION AND EXPRESSION …)`.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;

use super::arguments::Arguments;
use super::filter::{Filter, Likeness};
use super::tag::Tag;
use super::{Ack, take_quoted};
use lanradio_catalog::fold;

/// The deepest nesting of brackets, which bounds the parser's recursion.
const MAX_DEPTH: usize = 16;

/// The most comparisons in one expression. Each one is made for every song of the library.
const MAX_COMPARISONS: usize = 64;

/// The operators of an expression. Each has its comparison, and `false` if the result is negated.
const OPERATORS: [(&str, Likeness, bool); 10] = [
    ("==", Likeness::Equal, true),
    ("!=", Likeness::Equal, false),
    ("=~", Likeness::Contains, true),
    ("!~", Likeness::Contains, false),
    ("eq", Likeness::Equal, true),
    ("!eq", Likeness::Equal, false),
    ("contains", Likeness::Contains, true),
    ("!contains", Likeness::Contains, false),
    ("starts_with", Likeness::Begins, true),
    ("!starts_with", Likeness::Begins, false),
];

impl Filter {
    /// Parses all remaining words. A search ignores case and accents, and its pairs match a part of a tag.
    pub(super) fn read(words: &mut Arguments<'_>, is_search: bool) -> Result<Filter, Ack> {
        let mut filters = Vec::new();
        let mut comparisons = 0;
        while !words.is_empty() {
            let word = words.word()?;
            if word.starts_with('(') {
                let mut expression = Expression {
                    rest: word,
                    is_search,
                    comparisons,
                };
                filters.push(expression.filter(0)?);
                if !expression.rest.is_empty() {
                    return Err(expression.expected("nothing more"));
                }
                comparisons = expression.comparisons;
                continue;
            }
            let likeness = if is_search {
                Likeness::Contains
            } else {
                Likeness::Equal
            };
            filters.push(comparison(word, words.text()?, likeness, is_search)?);
        }
        Ok(Filter::All(filters))
    }
}

fn comparison(
    name: &str,
    value: String,
    likeness: Likeness,
    is_folded: bool,
) -> Result<Filter, Ack> {
    let tag = match &*name.to_ascii_lowercase() {
        "base" => return Ok(Filter::Base(value.trim_matches('/').to_owned())),
        "modified-since" | "added-since" => return time(&value).map(Filter::ModifiedSince),
        "any" => None,
        _ => Some(Tag::by_name(name)?),
    };
    let value = if is_folded { fold(&value) } else { value };
    Ok(Filter::Text {
        tag,
        value,
        likeness,
        is_folded,
    })
}

/// Seconds since 1970, or an ISO 8601 date or time, which is in UTC unless it has an offset.
fn time(text: &str) -> Result<i64, Ack> {
    let in_utc = || {
        Offset::UTC
            .to_timestamp(text.parse::<DateTime>().ok()?)
            .ok()
    };
    let date = || text.parse::<Timestamp>().ok().or_else(in_utc);
    let seconds = text.parse().ok().or_else(|| Some(date()?.as_second()));
    seconds.ok_or_else(|| {
        Ack::argument(format!(
            "{text} is not a time; write it like 2026-01-31T18:00:00Z"
        ))
    })
}

/// Reduces a regular expression to a literal text and the way to compare it. Clients use these for "starts with", so only anchors and
/// escapes are supported.
fn literal(pattern: &str) -> Result<(String, Likeness), Ack> {
    let rest = pattern.strip_prefix('^');
    let mut text = String::new();
    let mut is_at_end = false;
    let mut characters = rest.unwrap_or(pattern).chars();
    while let Some(character) = characters.next() {
        let literal = match character {
            '$' if characters.as_str().is_empty() => {
                is_at_end = true;
                break;
            }
            '\\' => characters
                .next()
                .filter(|escaped| !escaped.is_ascii_alphanumeric()),
            other => Some(other).filter(|other| !"^$.*+?()[]{}|".contains(*other)),
        };
        text.push(literal.ok_or_else(|| {
            Ack::argument("a regular expression may have only text, ^ and $; use contains")
        })?);
    }
    let likeness = match (rest.is_some(), is_at_end) {
        (true, true) => Likeness::Equal,
        (true, false) => Likeness::Begins,
        (false, true) => Likeness::Ends,
        (false, false) => Likeness::Contains,
    };
    Ok((text, likeness))
}

/// The parser of one expression, with the input that remains.
struct Expression<'a> {
    rest: &'a str,
    is_search: bool,
    comparisons: usize,
}

impl<'a> Expression<'a> {
    fn expected(&self, what: &str) -> Ack {
        let rest = lanradio_wire::clip(self.rest, 40);
        Ack::argument(format!("{what} is expected in the filter before '{rest}'"))
    }

    /// Consumes `text` and the white space after it. Returns `false` if the input does not begin with `text`.
    fn take(&mut self, text: &str) -> bool {
        let after = self.rest.strip_prefix(text);
        if let Some(after) = after {
            self.rest = after.trim_ascii_start();
        }
        after.is_some()
    }

    fn require(&mut self, text: &str) -> Result<(), Ack> {
        if self.take(text) {
            Ok(())
        } else {
            Err(self.expected(text))
        }
    }

    fn word(&mut self, ends: impl Fn(char) -> bool) -> &'a str {
        let end = self.rest.find(ends).unwrap_or(self.rest.len());
        let (word, rest) = self.rest.split_at(end);
        self.rest = rest.trim_ascii_start();
        word
    }

    fn filter(&mut self, depth: usize) -> Result<Filter, Ack> {
        if depth == MAX_DEPTH {
            return Err(Ack::argument("the filter has too many nested brackets"));
        }
        self.require("(")?;
        let filter = if self.take("!") {
            Filter::Not(Box::new(self.filter(depth + 1)?))
        } else if self.rest.starts_with('(') {
            let mut filters = vec![self.filter(depth + 1)?];
            while self.take("AND") {
                filters.push(self.filter(depth + 1)?);
            }
            Filter::All(filters)
        } else {
            self.comparison()?
        };
        self.require(")")?;
        Ok(filter)
    }

    fn comparison(&mut self) -> Result<Filter, Ack> {
        self.comparisons += 1;
        if self.comparisons > MAX_COMPARISONS {
            return Err(Ack::argument(format!(
                "the filter has more than {MAX_COMPARISONS} comparisons"
            )));
        }
        let name = self.word(|c| !c.is_ascii_alphanumeric() && !"_-".contains(c));
        let operator = self.word(|c| c.is_ascii_whitespace() || "()'\"".contains(c));
        let operator = operator.to_lowercase();
        let (plain, is_folded) = match operator.rsplit_once('_') {
            Some((plain, "cs")) => (plain, false),
            Some((plain, "ci")) => (plain, true),
            _ => (&*operator, self.is_search),
        };
        // `base` and `modified-since` take no operator.
        let known = OPERATORS.iter().find(|(known, ..)| *known == plain);
        let (likeness, is_positive) = match known {
            Some((_, likeness, is_positive)) => (*likeness, *is_positive),
            None if plain.is_empty() => (Likeness::Equal, true),
            None => return Err(self.expected("==, !=, contains or starts_with")),
        };
        let mut characters = self.rest.chars();
        let Some(mark @ ('"' | '\'')) = characters.next() else {
            return Err(self.expected("a quotation mark"));
        };
        let (value, after) = take_quoted(characters.as_str(), mark)?;
        self.rest = after.trim_ascii_start();
        let (value, likeness) = match plain {
            "=~" | "!~" => literal(&value)?,
            _ => (value, likeness),
        };
        let filter = comparison(name, value, likeness, is_folded)?;
        Ok(if is_positive {
            filter
        } else {
            Filter::Not(Box::new(filter))
        })
    }
}

#[cfg(test)]
mod tests {
    use std::borrow::Cow;

    use super::super::tag::{Field, Tagged};
    use super::*;

    /// A URI, a title, an artist, an album and a time.
    struct Song(&'static str, &'static str, &'static str, &'static str, i64);

    impl Tagged for Song {
        fn field(&self, field: Field) -> Cow<'_, str> {
            Cow::Borrowed(match field {
                Field::File => self.0,
                Field::Title => self.1,
                Field::Artist => self.2,
                Field::Album => self.3,
                _ => "",
            })
        }

        fn modified_s(&self) -> Option<i64> {
            Some(self.4)
        }
    }

    const SONGS: [Song; 3] = [
        Song(
            "jazz/1.opus",
            "So What",
            "Miles Davis",
            "Kind of Blue",
            86_400,
        ),
        Song("jazzy/2.opus", "Blue in Green", "Miles Davis", "", 86_399),
        Song("3.opus", "Don't", "Éd \"Sheeran\"", "x", 0),
    ];

    /// The numbers of the songs that match, counted from 1.
    fn found(words: &[&str], is_search: bool) -> Result<Vec<usize>, Ack> {
        let words: Vec<String> = words.iter().map(|word| word.to_string()).collect();
        let filter = Filter::read(&mut Arguments(&words), is_search)?;
        let songs = (1..).zip(&SONGS).filter(|(_, song)| filter.has(*song));
        Ok(songs.map(|(number, _)| number).collect())
    }

    #[test]
    fn songs_are_found_by_pairs_and_by_expressions() {
        let table: &[(&[&str], bool, &[usize])] = &[
            (&["artist", "Miles Davis"], false, &[1, 2]),
            (&["artist", "miles"], false, &[]),
            (&["artist", "miles"], true, &[1, 2]),
            (&["any", "blue"], true, &[1, 2]),
            (&["Artist", "miles", "title", "so"], true, &[1]),
            (&["album", ""], false, &[2]),
            (&["AlbumArtist", "Miles Davis", "base", ""], false, &[1, 2]),
            (&["filename", "3.opus"], false, &[3]),
            (&["(title contains 'blue')"], true, &[2]),
            (&["(title contains 'blue')"], false, &[]),
            (&["(title contains_ci 'blue')"], false, &[2]),
            (&["(title=='Don\\'t')"], false, &[3]),
            (&[r#"(artist == "Éd \"Sheeran\"")"#], false, &[3]),
            (&["(artist != 'Miles Davis')"], false, &[3]),
            (&["(!(artist starts_with 'Miles'))"], false, &[3]),
            (
                &["((artist == 'Miles Davis') AND (album == ''))"],
                false,
                &[2],
            ),
            (&["(base '')"], false, &[1, 2, 3]),
            (&["(base 'jazz')"], false, &[1]),
            (&["(!(base 'jazz/'))"], false, &[2, 3]),
            (&["(modified-since '1970-01-02')"], false, &[1]),
            (
                &["(modified-since '1970-01-02T00:59:59+01:00')"],
                false,
                &[1, 2],
            ),
            (&["modified-since", "1", "any", "green"], true, &[2]),
            (&["artist", "ed \"SHE"], true, &[3]),
            (&["any", "opus"], true, &[]),
            (&["(any == '')"], false, &[]),
            (&["(title =~ '^blue')"], true, &[2]),
            (&["(album !~ 'Blue$')"], false, &[2, 3]),
            (&[r"(file =~ '^3\\.opus$')"], false, &[3]),
            (&[], false, &[1, 2, 3]),
        ];
        for (words, is_search, expected) in table {
            assert_eq!(found(words, *is_search).unwrap(), *expected, "{words:?}");
        }
    }

    #[test]
    fn invalid_filter_is_refused_with_the_reason() {
        let deep = "(".repeat(60_000);
        let wide = format!("({})", ["(title == 'a')"; 65].join(" AND "));
        for (words, why) in [
            (&["artist"][..], "missing"),
            (&["colour", "red"], "no tag colour"),
            (&["(title ~~ 'a')"], "before ''a')'"),
            (&["(title == a)"], "quotation mark"),
            (&["(title == 'a'"], ") is expected"),
            (&["(title == 'a) "], "quotation mark ' is missing"),
            (&["(title == 'a') x"], "nothing more"),
            (&["((title == 'a') OR (title == 'b'))"], ") is expected"),
            (&["(title =~ 'a.*b')"], "use contains"),
            (&["modified-since", "today"], "not a time"),
            (&[&wide], "comparisons"),
            (&[&deep], "brackets"),
        ] {
            let error = found(words, false).unwrap_err().text;
            assert!(error.contains(why), "{words:?}: {error}");
        }
    }
}
