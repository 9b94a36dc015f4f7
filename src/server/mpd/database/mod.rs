//! MPD's song database: the library in MPD's order, and the songs that a URI or a query names.
//!
//! The top folder also has the *loose* songs, which are in the queue without a file that the library could offer, such as those of
//! `lanradio add`.

use std::collections::BTreeSet;
use std::sync::Arc;

use tokio::task::yield_now;

use super::protocol::{Ack, Filter, Query};
use super::track::{Track, entry_of};
use crate::features::station::songs::{self, Songs};
use lanradio_catalog::{Catalog, Folder, Song};

/// The number of songs that a filter examines before it yields to other clients: about a millisecond of work.
const SONGS_PER_TURN: usize = 2_048;

/// The library and the queue at one moment.
#[derive(Clone)]
pub(super) struct Database {
    pub(super) catalog: Arc<Catalog>,
    pub(super) queue: Songs,
}

/// What a URI names.
#[derive(Clone, Copy)]
pub(super) enum Item<'a> {
    Folder(Folder<'a>),
    Song(Track<'a>),
}

impl Database {
    /// The song or the folder with this URI. Every song of the queue also has the URI `ID.opus`.
    pub(super) fn item(&self, uri: &str) -> Result<Item<'_>, Ack> {
        let in_queue = || {
            let id = entry_of(uri)?;
            let song = self.queue.iter().find(|song| song.id == id)?;
            Some(Item::Song(
                in_catalog(&self.catalog, song).map_or(Track::Queued(song, None), Track::Library),
            ))
        };
        let path = uri.trim_matches('/');
        let song = self
            .catalog
            .by_path(path)
            .map(Track::Library)
            .map(Item::Song);
        let item = song
            .or_else(|| self.catalog.folder(path).map(Item::Folder))
            .or_else(in_queue);
        item.ok_or_else(|| Ack::not_there("the library has no such song or folder; offer folders with --library, or queue a file with lanradio add"))
    }

    /// A folder's own songs, by album, disc, track and name.
    pub(super) fn songs_in<'a>(
        &'a self,
        folder: Folder<'a>,
    ) -> impl Iterator<Item = Track<'a>> + use<'a> {
        let mut songs: Vec<Song<'a>> = folder.songs().collect();
        songs.sort_by_key(|song| (song.album(), song.disc(), song.track()));
        let queue: &[songs::Song] = if folder.path().is_empty() {
            &self.queue
        } else {
            &[]
        };
        let loose = queue.iter().filter(|song| is_loose(song));
        songs
            .into_iter()
            .map(Track::Library)
            .chain(loose.map(|song| Track::Queued(song, None)))
    }

    /// An item and everything below it. Each folder is followed by its songs, and then by its folders.
    pub(super) fn walk<'a>(&'a self, start: Item<'a>) -> impl Iterator<Item = Item<'a>> + use<'a> {
        let mut stack = vec![start];
        std::iter::from_fn(move || {
            let item = stack.pop()?;
            if let Item::Folder(folder) = item {
                let first = stack.len();
                stack.extend(self.songs_in(folder).map(Item::Song));
                stack.extend(folder.folders().map(Item::Folder));
                stack[first..].reverse();
            }
            Some(item)
        })
    }

    /// The songs in and below an item.
    pub(super) fn songs_below<'a>(
        &'a self,
        start: Item<'a>,
    ) -> impl Iterator<Item = Track<'a>> + use<'a> {
        self.walk(start).filter_map(|item| match item {
            Item::Song(track) => Some(track),
            Item::Folder(_) => None,
        })
    }

    /// The songs that match a filter.
    pub(super) async fn select(&self, filter: &Filter) -> Result<Vec<Track<'_>>, Ack> {
        let start = match filter.file().map(|uri| self.item(uri)) {
            Some(Ok(song)) => song,
            Some(Err(_)) => return Ok(Vec::new()),
            None => self.item(filter.base().unwrap_or_default())?,
        };
        let mut found = Vec::new();
        let mut is_first = first_files();
        for (number, track) in (1..).zip(self.songs_below(start)) {
            if filter.has(&track) && is_first(&track) {
                found.push(track);
            }
            if number % SONGS_PER_TURN == 0 {
                yield_now().await;
            }
        }
        Ok(found)
    }

    /// The result of a query.
    pub(super) async fn find(&self, query: &Query) -> Result<Vec<Track<'_>>, Ack> {
        let found = self.select(&query.filter).await?;
        Ok(query
            .arrange(&found)
            .into_iter()
            .map(|at| found[at])
            .collect())
    }
}

/// A filter that passes only the first file of each song.
pub(super) fn first_files() -> impl FnMut(&Track<'_>) -> bool {
    let mut seen = BTreeSet::new();
    move |track| match track {
        Track::Library(song) if song.files().nth(1).is_some() => seen.insert(song.main().id()),
        _ => true,
    }
}

/// The library's song for a song of the queue.
pub(super) fn in_catalog<'a>(catalog: &'a Catalog, song: &songs::Song) -> Option<Song<'a>> {
    catalog.by_location(song.source?.location())
}

/// Whether the database lists this song of the queue in addition to the library. Streams and live sound have no length.
pub(super) fn is_loose(song: &songs::Song) -> bool {
    song.source.is_none() && song.duration_ms.is_some()
}

#[cfg(test)]
pub(super) mod tests;
