//! Responses to the MPD commands that read the database.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use super::database::{Database, Item};
use super::lines::{Lines, Response, listing, whole};
use super::protocol::{Ack, Field, Filter, Listing, Lookup, Tag, Tagged};
use super::track::Track;

/// The response to a lookup. Songs are listed with `tags`.
pub(super) async fn answer<'a>(
    database: &'a Database,
    lookup: &Lookup,
    tags: Vec<Tag>,
) -> Result<Response<'a>, Ack> {
    Ok(match lookup {
        Lookup::Songs(query) => listing(database.find(query).await?, move |lines, track| {
            lines.put_track(&track, &tags)
        }),
        Lookup::Values { tags, filter } if *tags == [Tag::FILE] => {
            listing(database.select(filter).await?, |lines, track| {
                lines.put_file(&track)
            })
        }
        Lookup::Values { tags, filter } => values(&database.select(filter).await?, tags.clone()),
        Lookup::Count { filter, by } => count(&database.select(filter).await?, *by),
        Lookup::Folder(uri, style) => folder(database, database.item(uri)?, *style, tags),
        Lookup::Statistics => statistics(&database.select(&Filter::All(Vec::new())).await?),
    })
}

/// The distinct values of some tags, sorted. Each value of a tag is followed by those that the later tags have with it.
fn values<'a>(songs: &[Track<'_>], tags: Vec<Tag>) -> Response<'a> {
    let mut rows = BTreeSet::new();
    for song in songs {
        rows.insert(Vec::from_iter(tags.iter().map(|tag| tag.of(song))));
    }
    let rows = rows
        .into_iter()
        .map(|row| Vec::from_iter(row.into_iter().map(Cow::into_owned)));
    let mut before = Vec::new();
    listing(Vec::from_iter(rows), move |lines, row| {
        let same = row
            .iter()
            .zip(&before)
            .take_while(|(new, old)| new == old)
            .count();
        let new = tags.iter().zip(&row).skip(same);
        for (tag, value) in new {
            lines.put_value(*tag, value);
        }
        before = row;
    })
}

/// The number and the total length of the songs, either overall or for each value of the tag `by`.
fn count<'a>(songs: &[Track<'_>], by: Option<Tag>) -> Response<'a> {
    let mut groups: BTreeMap<String, (usize, u64)> = BTreeMap::new();
    if by.is_none() {
        groups.insert(String::new(), (0, 0));
    }
    for song in songs {
        let group = by.map(|tag| tag.of(song)).unwrap_or_default();
        let (count, ms) = groups.entry(group.into_owned()).or_default();
        *count += 1;
        *ms = ms.saturating_add(song.duration_ms().unwrap_or_default());
    }
    listing(groups, move |lines, (group, (count, ms))| {
        if let Some(tag) = by {
            lines.put_value(tag, &group);
        }
        lines.put("songs", count);
        lines.put("playtime", ms / 1_000);
    })
}

fn statistics<'a>(songs: &[Track<'_>]) -> Response<'a> {
    let distinct = |field| {
        let mut values = BTreeSet::new();
        values.extend(
            songs
                .iter()
                .map(|song| song.field(field))
                .filter(|value| !value.is_empty()),
        );
        values.len()
    };
    let ms = songs
        .iter()
        .filter_map(Track::duration_ms)
        .fold(0, u64::saturating_add);
    let mut lines = Lines::default();
    lines.put("artists", distinct(Field::Artist));
    lines.put("albums", distinct(Field::Album));
    lines.put("songs", songs.len());
    lines.put("db_playtime", ms / 1_000);
    whole(lines.0)
}

fn folder<'a>(
    database: &'a Database,
    start: Item<'a>,
    style: Listing,
    tags: Vec<Tag>,
) -> Response<'a> {
    let put = move |lines: &mut Lines, item: Item<'a>| {
        let (key, uri, modified_s) = match item {
            Item::Song(track) if matches!(style, Listing::Info | Listing::AllInfo) => {
                return lines.put_track(&track, &tags);
            }
            Item::Folder(folder) if folder.path().is_empty() => return,
            Item::Song(track) => (
                "file",
                track.field(Field::File).into_owned(),
                track.modified_s(),
            ),
            Item::Folder(folder) => (
                "directory",
                folder.path().into(),
                folder.all_songs().map(|song| song.modified_s()).max(),
            ),
        };
        match style {
            Listing::Names => lines.put(key, uri.rsplit('/').next().unwrap_or_default()),
            _ => lines.put(key, uri),
        }
        if let Some(seconds) = modified_s.filter(|_| style != Listing::All) {
            lines.put_modified(seconds);
        }
    };
    match (start, style) {
        (Item::Folder(folder), Listing::Info | Listing::Names) => {
            let songs = database.songs_in(folder).map(Item::Song);
            listing(songs.chain(folder.folders().map(Item::Folder)), put)
        }
        _ => listing(database.walk(start), put),
    }
}

#[cfg(test)]
mod tests;
