//! The song database that MPD clients see.
//!
//! It is a library with one folder, which holds the songs of the queue, including those already played.

use std::collections::{BTreeMap, BTreeSet};

use super::lines::{Lines, file};
use super::view::View;
use crate::control::mpd::protocol::{Filter, Query, Tag, Tags};
use crate::control::songs::Song;
use lanradio_wire::time::Instant;

/// Songs that are looked for, by their places in the queue.
pub(super) fn find(view: &View, query: &Query) -> Vec<usize> {
    let songs = &view.queue().songs;
    let is_meant = |at: &usize| with_tags(&songs[*at], |tags| query.filter.has(tags));
    let mut found: Vec<usize> = (0..songs.len()).filter(is_meant).collect();
    if let Some((tag, is_backwards)) = query.sort {
        found.sort_by_cached_key(|at| value(tag, &songs[*at]));
        if is_backwards {
            found.reverse();
        }
    }
    let window = &query.window;
    let found = found.into_iter().skip(window.start);
    found.take(window.len()).collect()
}

/// What there is under some tags, sorted. Each value of the first one is followed by those that the others have with it.
pub(super) fn put_values(lines: &mut Lines, view: &View, tags: &[Tag], filter: &Filter) {
    let row = |song: &Song| tags.iter().map(|tag| value(*tag, song)).collect();
    let rows: BTreeSet<Vec<String>> = meant(view, filter).map(row).collect();
    let mut before = Vec::new();
    for row in rows {
        let same = row.iter().zip(&before).take_while(|(new, old)| new == old);
        let same = same.count();
        let new = tags.iter().zip(&row).skip(same);
        new.for_each(|(tag, value)| lines.put_value(*tag, value));
        before = row;
    }
}

/// How many songs there are, and how long they take: all together, or for each value of a tag.
pub(super) fn put_count(lines: &mut Lines, view: &View, filter: &Filter, by: Option<Tag>) {
    let mut groups: BTreeMap<String, Vec<&Song>> = BTreeMap::new();
    if by.is_none() {
        groups.insert(String::new(), Vec::new()); // also if there are no songs
    }
    for song in meant(view, filter) {
        let group = by.map(|tag| value(tag, song)).unwrap_or_default();
        groups.entry(group).or_default().push(song);
    }
    for (group, songs) in groups {
        if let Some(tag) = by {
            lines.put_value(tag, &group);
        }
        lines.put("songs", songs.len());
        lines.put("playtime", seconds_of(songs));
    }
}

/// How much there is of everything.
pub(super) fn put_statistics(lines: &mut Lines, view: &View, now: Instant) {
    let songs = &view.queue().songs;
    let artists = songs.iter().map(|song| &*song.artist);
    let albums = songs.iter().filter_map(|song| song.album.as_deref());
    lines.put("artists", different(artists));
    lines.put("albums", different(albums));
    lines.put("songs", songs.len());
    lines.put("uptime", view.uptime_s(now));
    lines.put("db_playtime", seconds_of(songs.iter()));
    lines.put("db_update", view.changed_s());
}

fn different<'a>(texts: impl Iterator<Item = &'a str>) -> usize {
    let texts = texts.filter(|text| !text.is_empty());
    texts.collect::<BTreeSet<_>>().len()
}

fn seconds_of<'a>(songs: impl IntoIterator<Item = &'a Song>) -> u64 {
    let lengths = songs.into_iter().filter_map(|song| song.duration_ms);
    lengths.sum::<u64>() / 1_000
}

fn meant<'a>(view: &'a View, filter: &Filter) -> impl Iterator<Item = &'a Song> {
    let songs = view.queue().songs.iter();
    songs.filter(|song| with_tags(song, |tags| filter.has(tags)))
}

fn value(tag: Tag, song: &Song) -> String {
    with_tags(song, |tags| tag.of(tags).to_owned())
}

fn with_tags<T>(song: &Song, read: impl FnOnce(&Tags<'_>) -> T) -> T {
    read(&Tags {
        file: &file(song),
        title: &song.title,
        artist: &song.artist,
        album: song.album.as_deref().unwrap_or_default(),
    })
}

#[cfg(test)]
mod tests {
    use super::super::view::tests::view;
    use super::*;
    use crate::control::mpd::protocol::Command;

    #[test]
    fn songs_are_listed_counted_and_sorted() {
        let view = view("cBa");
        let said = |line: &str| {
            let mut lines = Lines::default();
            match Command::read(line).1.unwrap() {
                Command::Values { tags, filter } => put_values(&mut lines, &view, &tags, &filter),
                Command::Count { filter, by } => put_count(&mut lines, &view, &filter, by),
                Command::Songs(query) => {
                    let titles = find(&view, &query).into_iter();
                    titles.for_each(|at| lines.0 += &view.queue().songs[at].title);
                }
                other => panic!("{other:?}"),
            }
            lines.0
        };
        for (line, expected) in [
            ("list title", "Title: a\nTitle: b\nTitle: c\n"),
            ("list title artist Miles", "Title: b\n"),
            (
                "list title group artist",
                "Artist: \nTitle: a\nTitle: c\nArtist: Miles\nTitle: b\n",
            ),
            ("list genre", "Genre: \n"),
            ("count artist Miles", "songs: 1\nplaytime: 203\n"),
            ("count artist Ella", "songs: 0\nplaytime: 0\n"),
            (
                "count group artist",
                "Artist: \nsongs: 2\nplaytime: 406\nArtist: Miles\nsongs: 1\nplaytime: 203\n",
            ),
            ("find any a", "a"),
            ("lsinfo", "cba"),
            ("find title a sort title", "a"),
            ("search any \"\" sort title", "abc"),
            ("search any \"\" sort -title window 1:9", "ba"),
        ] {
            assert_eq!(said(line), expected, "{line}");
        }
    }
}
