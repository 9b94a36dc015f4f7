//! MPD song filters.
//!
//! Old clients send pairs of a tag and a value. Newer ones send expressions: `(TAG OPERATOR 'VALUE')`, `(!EXPRESSION)` or
//! `(EXPRESSION AND EXPRESSION …)`.

use std::ops::Range;

use super::arguments::{Arguments, range};
use super::tag::{Tag, Tags};
use super::{Ack, take_quoted};

/// Which songs are meant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Filter {
    /// Those that are in all of these; with none, every song.
    All(Vec<Filter>),
    /// Those that are not in this one.
    Not(Box<Filter>),
    /// Those whose tag is like this.
    Text {
        /// Which tag; none: any of them.
        tag: Option<Tag>,
        /// What it is compared with.
        value: String,
        /// How.
        likeness: Likeness,
        /// Capitals and small letters are the same.
        ignores_case: bool,
    },
}

/// How a text is like another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Likeness {
    /// It is the same.
    Equal,
    /// It has the other one in it.
    Contains,
    /// It begins with the other one.
    Begins,
}

/// Some of the songs, in an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Query {
    /// Which.
    pub filter: Filter,
    /// By which tag they are sorted, and whether from the last to the first.
    pub sort: Option<(Tag, bool)>,
    /// Which of these.
    pub window: Range<usize>,
}

/// Brackets in brackets, which need a place on the stack.
const MAX_DEPTH: usize = 16;

/// What a tag is compared with in an expression, and whether it is to be so.
const OPERATORS: [(&str, Likeness, bool); 8] = [
    ("==", Likeness::Equal, true),
    ("!=", Likeness::Equal, false),
    ("eq", Likeness::Equal, true),
    ("!eq", Likeness::Equal, false),
    ("contains", Likeness::Contains, true),
    ("!contains", Likeness::Contains, false),
    ("starts_with", Likeness::Begins, true),
    ("!starts_with", Likeness::Begins, false),
];

impl Query {
    /// Reads what follows `find`, or what follows `search`, which is content with a part of a text, in capitals or not.
    pub(super) fn read(words: &mut Arguments<'_>, is_search: bool) -> Result<Query, Ack> {
        let window = words.last_after("window").map(range).transpose()?;
        let sort = words.last_after("sort").map(|name| {
            let (name, is_backwards) = match name.strip_prefix('-') {
                Some(name) => (name, true),
                None => (name, false),
            };
            // Songs are in the order in which they came.
            let by_time = ["Last-Modified", "Added", "prio"];
            let by_time = by_time.iter().any(|time| time.eq_ignore_ascii_case(name));
            let tag = Tag::called(if by_time { "Date" } else { name })?;
            Ok((tag, is_backwards))
        });
        Ok(Query {
            filter: Filter::read(words, is_search)?,
            sort: sort.transpose()?,
            window: window.unwrap_or(0..usize::MAX),
        })
    }
}

impl Filter {
    /// Reads all words that are left.
    pub(super) fn read(words: &mut Arguments<'_>, is_search: bool) -> Result<Filter, Ack> {
        let mut filters = Vec::new();
        while !words.is_empty() {
            let word = words.word()?;
            if word.starts_with('(') {
                let mut expression = Expression {
                    rest: word,
                    is_search,
                };
                filters.push(expression.filter(0)?);
                if !expression.rest.is_empty() {
                    return Err(expression.expected("nothing more"));
                }
                continue;
            }
            let value = words.word()?;
            let likeness = match is_search {
                true => Likeness::Contains,
                false => Likeness::Equal,
            };
            filters.extend(Filter::text(word, value.into(), likeness, is_search)?);
        }
        Ok(Filter::All(filters))
    }

    /// All songs lie in one folder and are of the same time; so filters by these are none.
    fn text(
        name: &str,
        value: String,
        likeness: Likeness,
        ignores_case: bool,
    ) -> Result<Option<Filter>, Ack> {
        if ["base", "modified-since", "added-since"].contains(&name) {
            return Ok(None);
        }
        let is_any = name.eq_ignore_ascii_case("any");
        let name = match name {
            "filename" => "file",
            name => name,
        };
        let tag = (!is_any).then(|| Tag::called(name)).transpose()?;
        let value = match ignores_case {
            true => value.to_lowercase(),
            false => value,
        };
        Ok(Some(Filter::Text {
            tag,
            value,
            likeness,
            ignores_case,
        }))
    }

    /// Whether this song is meant.
    pub fn has(&self, song: &Tags<'_>) -> bool {
        match self {
            Filter::All(filters) => filters.iter().all(|filter| filter.has(song)),
            Filter::Not(filter) => !filter.has(song),
            Filter::Text {
                tag,
                value,
                likeness,
                ignores_case,
            } => {
                let is_like = |text: &str| {
                    let lower = ignores_case.then(|| text.to_lowercase());
                    let text = lower.as_deref().unwrap_or(text);
                    match likeness {
                        Likeness::Equal => text == value,
                        Likeness::Contains => text.contains(value.as_str()),
                        Likeness::Begins => text.starts_with(value.as_str()),
                    }
                };
                match tag {
                    Some(tag) => is_like(tag.of(song)),
                    None => [song.title, song.artist, song.album]
                        .into_iter()
                        .any(is_like),
                }
            }
        }
    }
}

/// What is left of an expression.
struct Expression<'a> {
    rest: &'a str,
    is_search: bool,
}

impl<'a> Expression<'a> {
    fn expected(&self, what: &str) -> Ack {
        let rest = lanradio_wire::clip(self.rest, 40);
        Ack::argument(format!("{what} is expected in the filter before '{rest}'"))
    }

    /// Takes this, and the blanks after it.
    fn take(&mut self, text: &str) -> bool {
        let after = self.rest.strip_prefix(text);
        if let Some(after) = after {
            self.rest = after.trim_ascii_start();
        }
        after.is_some()
    }

    fn need(&mut self, text: &str) -> Result<(), Ack> {
        match self.take(text) {
            true => Ok(()),
            false => Err(self.expected(text)),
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
        self.need("(")?;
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
        self.need(")")?;
        Ok(filter)
    }

    fn comparison(&mut self) -> Result<Filter, Ack> {
        let name = self.word(|c| !c.is_ascii_alphanumeric() && !"_-".contains(c));
        let operator = self.word(|c| c.is_ascii_whitespace() || "()'\"".contains(c));
        let operator = operator.to_lowercase();
        let (plain, ignores_case) = match operator.rsplit_once('_') {
            Some((plain, "cs")) => (plain, false),
            Some((plain, "ci")) => (plain, true),
            _ => (&*operator, self.is_search),
        };
        // The folder and the time need no operator.
        let known = OPERATORS.iter().find(|(known, ..)| *known == plain);
        let (likeness, is_so) = match known {
            Some((_, likeness, is_so)) => (*likeness, *is_so),
            None if plain.is_empty() => (Likeness::Equal, true),
            None => return Err(self.expected("==, !=, contains or starts_with")),
        };
        let mut characters = self.rest.chars();
        let Some(mark @ ('"' | '\'')) = characters.next() else {
            return Err(self.expected("a quotation mark"));
        };
        let (value, after) = take_quoted(characters.as_str(), mark)?;
        self.rest = after.trim_ascii_start();
        let filter = Filter::text(name, value, likeness, ignores_case)?;
        let filter = filter.unwrap_or(Filter::All(Vec::new()));
        Ok(match is_so {
            true => filter,
            false => Filter::Not(Box::new(filter)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SONGS: [Tags<'_>; 3] = [
        Tags {
            file: "1.opus",
            title: "So What",
            artist: "Miles Davis",
            album: "Kind of Blue",
        },
        Tags {
            file: "2.opus",
            title: "Blue in Green",
            artist: "Miles Davis",
            album: "",
        },
        Tags {
            file: "3.opus",
            title: "Don't",
            artist: "Ed \"Sheeran\"",
            album: "x",
        },
    ];

    /// The songs that are found, by their number.
    fn found(words: &[&str], is_search: bool) -> Result<Vec<usize>, Ack> {
        let words: Vec<String> = words.iter().map(|word| word.to_string()).collect();
        let filter = Filter::read(&mut Arguments(&words), is_search)?;
        let songs = (1..).zip(&SONGS).filter(|(_, song)| filter.has(song));
        Ok(songs.map(|(number, _)| number).collect())
    }

    #[test]
    fn songs_are_found_by_pairs_and_by_expressions() {
        let table: [(&[&str], bool, &[usize]); 19] = [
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
            (&[r#"(artist == "Ed \"Sheeran\"")"#], false, &[3]),
            (&["(artist != 'Miles Davis')"], false, &[3]),
            (&["(!(artist starts_with 'Miles'))"], false, &[3]),
            (
                &["((artist == 'Miles Davis') AND (album == ''))"],
                false,
                &[2],
            ),
            (&["(base '')"], false, &[1, 2, 3]),
            (&["(modified-since '2026-01-01')", "any", "so"], true, &[1]),
            (&[], false, &[1, 2, 3]),
        ];
        for (words, is_search, expected) in table {
            assert_eq!(found(words, is_search).unwrap(), expected, "{words:?}");
        }
    }

    #[test]
    fn what_is_no_filter_is_refused_with_its_place() {
        let deep = "(".repeat(60_000);
        for (words, why) in [
            (&["artist"][..], "missing"),
            (&["colour", "red"], "no tag colour"),
            (&["(title ~~ 'a')"], "before ''a')'"),
            (&["(title == a)"], "quotation mark"),
            (&["(title == 'a'"], ") is expected"),
            (&["(title == 'a) "], "quotation mark ' is missing"),
            (&["(title == 'a') x"], "nothing more"),
            (&["((title == 'a') OR (title == 'b'))"], ") is expected"),
            (&[&deep], "brackets"),
        ] {
            let error = found(words, false).unwrap_err().text;
            assert!(error.contains(why), "{words:?}: {error}");
        }
    }
}
