//! MPD queries: a filter, an order and a window.

use std::cmp::Reverse;
use std::ops::Range;

use super::Ack;
use super::arguments::{Arguments, range};
use super::filter::Filter;
use super::tag::{Field, Tag, Tagged};

/// A selection of songs, and their order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Query {
    /// Selects the songs.
    pub filter: Filter,
    /// The sort order; `None` keeps the songs' order.
    pub sort: Option<Sort>,
    /// The positions to keep after sorting.
    pub window: Range<usize>,
}

/// The order of a query's songs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sort {
    /// The tag to sort by; `None` for the modification time.
    tag: Option<Tag>,
    is_descending: bool,
}

impl Query {
    /// Parses the arguments of `find` or `search`.
    pub(super) fn read(words: &mut Arguments<'_>, is_search: bool) -> Result<Query, Ack> {
        let window = words.last_after("window").map(range).transpose()?;
        let sort = words.last_after("sort").map(Sort::read).transpose()?;
        Ok(Query {
            filter: Filter::read(words, is_search)?,
            sort,
            window: window.unwrap_or(0..usize::MAX),
        })
    }

    /// Sorts the songs that the filter has selected, and returns the indices of those in the window. Equal songs keep their order.
    pub fn arrange(&self, songs: &[impl Tagged]) -> Vec<usize> {
        let mut order: Vec<usize> = (0..songs.len()).collect();
        if let Some(sort) = self.sort {
            let key = |at: &usize| {
                let song = &songs[*at];
                match sort.tag {
                    None => (song.modified_s(), None),
                    Some(tag) if matches!(tag.field, Some(Field::Track | Field::Disc)) => {
                        (tag.of(song).parse().ok(), None)
                    }
                    Some(tag) => (None, Some(tag.of(song))),
                }
            };
            if sort.is_descending {
                order.sort_by_cached_key(|at| Reverse(key(at)))
            } else {
                order.sort_by_cached_key(key)
            }
        }
        order.truncate(self.window.end);
        order.split_off(self.window.start.min(order.len()))
    }
}

impl Sort {
    fn read(word: &str) -> Result<Sort, Ack> {
        let name = word.strip_prefix('-').unwrap_or(word);
        let is_time = ["Last-Modified", "Added", "prio"]
            .iter()
            .any(|time| time.eq_ignore_ascii_case(name));
        Ok(Sort {
            tag: (!is_time).then(|| Tag::by_name(name)).transpose()?,
            is_descending: name != word,
        })
    }
}
