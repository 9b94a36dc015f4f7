//! Search by words, and the ranking of its results.
//!
//! There is no inverted index: it would cost more memory than the songs, and could not find a part of a word. Instead each word is looked
//! up once in the names that songs share, and then in the title of each song that still matches.

use std::cmp::Reverse;

use memchr::memmem::Finder;

use super::Catalog;
use super::views::{Album, Artist, Song};
use crate::text::{cut, fold, is_all_punctuation, is_punctuation, search_key};
use crate::texts::Texts;
use crate::union::Name;

/// Further words are ignored, since each costs a pass over the library.
const MAX_WORDS: usize = 16;
/// Longer queries are truncated. This is enough for a whole title with its artist and album.
const MAX_QUERY_BYTES: usize = 1024;

/// A word's score in a title, indexed by [`Fit`]. The following constants score the other fields.
const TITLE_POINTS: [u32; 4] = [0, 3, 8, 10];
const ARTIST_POINTS: [u32; 4] = [0, 3, 7, 9];
const ALBUM_POINTS: [u32; 4] = [0, 2, 4, 5];
const PATH_POINTS: u32 = 1;

/// The results of a search, each list with the best first.
#[derive(Clone, Debug, Default)]
pub struct Matches<'a> {
    /// The songs that have every word in their title, artist, album artist, album or path.
    pub songs: Vec<Song<'a>>,
    /// The albums that have every word in their title or artist.
    pub albums: Vec<Album<'a>>,
    /// The artists that have every word in their name.
    pub artists: Vec<Artist<'a>>,
}

/// How well a word matches a text.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    Absent,
    Inside,
    Start,
    Whole,
}

/// The sort key of a result. The fields are in order of importance.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Ranking {
    is_inexact: bool,
    is_unavailable: bool,
    points: Reverse<u32>,
    /// The length of a title that matches, since a shorter title is a closer match. It is 0 for matches in other fields, so that an
    /// artist's songs stay in order.
    title_bytes: u32,
    index: u32,
}

struct Query {
    phrase: String,
    words: Vec<Word>,
}

/// A word, and where it occurs in the shared texts of each volume.
struct Word {
    finder: Finder<'static>,
    names: Vec<Vec<Fit>>,
    folders: Vec<Vec<Fit>>,
}

impl Catalog {
    /// Finds the songs, albums and artists that match every word of `text`, ignoring case, accents and punctuation. A word also matches
    /// part of a longer word.
    ///
    /// Exact titles rank first, and then available results. Beyond that, titles score higher than artists, albums and paths, and whole
    /// words higher than parts of words.
    pub fn search(&self, text: &str) -> Matches<'_> {
        let text = fold(cut(text, MAX_QUERY_BYTES));
        let matches = self.matches(&text);
        // Punctuation may also stand for a space, as in "jay-z" or in a path.
        if matches.songs.is_empty() && text.contains(is_punctuation) {
            self.matches(&text.replace(is_punctuation, " "))
        } else {
            matches
        }
    }

    fn matches(&self, text: &str) -> Matches<'_> {
        let query = Query::new(self, text);
        if query.words.is_empty() {
            return Matches::default();
        }
        let albums = self.albums.list.len();
        let artists = self.artists.names.len();
        Matches {
            songs: self.best_first(self.len(), |song| query.song(self, song), Song::new),
            albums: self.best_first(albums, |album| query.album(self, album), Album::new),
            artists: self.best_first(artists, |artist| query.artist(self, artist), Artist::new),
        }
    }

    fn best_first<'a, T>(
        &'a self,
        count: usize,
        rank: impl Fn(u32) -> Option<Ranking>,
        view: fn(&'a Catalog, u32) -> T,
    ) -> Vec<T> {
        let mut rankings: Vec<Ranking> = (0..count as u32).filter_map(rank).collect();
        rankings.sort_unstable();
        rankings
            .iter()
            .map(|ranking| view(self, ranking.index))
            .collect()
    }
}

impl Query {
    fn new(catalog: &Catalog, text: &str) -> Query {
        let phrase = search_key(text);
        let mut words: Vec<&str> = phrase.split_terminator(' ').collect();
        // Ignore words that are only punctuation, such as the dash in "Artist - Title", unless there are no others.
        if !words.iter().all(|word| is_all_punctuation(word)) {
            words.retain(|word| !is_all_punctuation(word));
        }
        let words = words.iter().take(MAX_WORDS);
        let words = words.map(|word| Word::new(catalog, word)).collect();
        Query { phrase, words }
    }

    fn song(&self, catalog: &Catalog, index: u32) -> Option<Ranking> {
        let entry = catalog.union.entry(index);
        let row = catalog.union.row(index);
        let keys = &catalog.union.volume(entry.volume).keys;
        let title = keys.titles.get(entry.row);
        let mut is_in_title = false;
        let points = self.points(|word| {
            let names = &word.names[entry.volume as usize];
            let artist = names[row.artist as usize].max(names[row.album_artist as usize]);
            let in_title = TITLE_POINTS[fit(&word.finder, title) as usize];
            let in_names = ARTIST_POINTS[artist as usize]
                .max(ALBUM_POINTS[names[row.album as usize] as usize]);
            is_in_title |= in_title > in_names;
            let is_in_path = || {
                word.folders[entry.volume as usize][row.folder as usize] != Fit::Absent
                    || fit(&word.finder, keys.file_names.get(entry.row)) != Fit::Absent
            };
            match in_title.max(in_names) {
                0 if is_in_path() => PATH_POINTS,
                points => points,
            }
        })?;
        Some(Ranking {
            is_inexact: title != self.phrase,
            is_unavailable: !entry.is_available,
            points,
            title_bytes: if is_in_title { title.len() as u32 } else { 0 },
            index,
        })
    }

    fn album(&self, catalog: &Catalog, index: u32) -> Option<Ranking> {
        let album = &catalog.albums.list[index as usize];
        let points = self.points(|word| {
            let artist = album.artist.map_or(Fit::Absent, |name| word.fit(name));
            TITLE_POINTS[word.fit(album.title) as usize].max(ARTIST_POINTS[artist as usize])
        })?;
        Some(Ranking {
            is_inexact: catalog.union.key(album.title) != self.phrase,
            is_unavailable: !Album::new(catalog, index).is_available(),
            points,
            title_bytes: 0,
            index,
        })
    }

    fn artist(&self, catalog: &Catalog, index: u32) -> Option<Ranking> {
        let name = catalog.artists.names[index as usize];
        let points = self.points(|word| ARTIST_POINTS[word.fit(name) as usize])?;
        let mut songs = Artist::new(catalog, index).songs();
        Some(Ranking {
            is_inexact: catalog.union.key(name) != self.phrase,
            is_unavailable: !songs.any(|song| song.is_available()),
            points,
            title_bytes: 0,
            index,
        })
    }

    /// The sum of the words' points, or `None` as soon as a word has none.
    fn points(&self, of_word: impl FnMut(&Word) -> u32) -> Option<Reverse<u32>> {
        let points = self.words.iter().map(of_word);
        let sum: Option<u32> = points.map(|points| (points > 0).then_some(points)).sum();
        sum.map(Reverse)
    }
}

impl Word {
    fn new(catalog: &Catalog, word: &str) -> Word {
        let finder = Finder::new(word).into_owned();
        let fits = |keys: &Texts| keys.iter().map(|key| fit(&finder, key)).collect();
        let keys = || catalog.union.volumes.iter().map(|(volume, _)| &volume.keys);
        Word {
            names: keys().map(|keys| fits(&keys.names)).collect(),
            folders: keys().map(|keys| fits(&keys.folders)).collect(),
            finder,
        }
    }

    fn fit(&self, name: Name) -> Fit {
        self.names[name.volume as usize][name.index as usize]
    }
}

/// The best occurrence of a word in a search key.
fn fit(word: &Finder<'_>, key: &str) -> Fit {
    let key = key.as_bytes();
    let mut best = Fit::Absent;
    let mut from = 0;
    while let Some(found) = word.find(&key[from..]) {
        let start = from + found;
        from = start + word.needle().len();
        let is_start = start == 0 || key[start - 1] == b' ';
        best = best.max(match key.get(from) {
            None | Some(b' ') if is_start => Fit::Whole,
            _ if is_start => Fit::Start,
            _ => Fit::Inside,
        });
    }
    best
}
