//! Resolution of the MPD commands that add songs: which songs they name, and where those go.
//!
//! Clients add an album as a command list with one `add` for each song. A [`Batch`] makes one request of these, so that the songs stay
//! together and the client waits for the leader only once.

use super::database::{Database, Item, first_files};
use super::orders::position;
use super::playlists::{self, RADIOS, radio_of};
use super::protocol::{Ack, Add, Command, Place, Source};
use super::track::Track;
use super::view::View;
use crate::api::error::RequestError;
use crate::features::library::request::{Choice, When};
use lanradio_catalog::SongId;
use lanradio_core::site::Saved;
use lanradio_core::station::queue::EntryId;
use lanradio_wire::TrackId;

/// A batch takes no further commands once it has this many songs, which bounds the work that is done without a pause.
const BATCH_SONGS: usize = 5_000;

/// The songs or streams that an [`Add`] resolves to.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Addition {
    Songs(Vec<SongId>),
    /// Saved radios, or an address.
    Streams(Vec<Choice>),
    /// A song that only the queue has. It can be moved, but not added twice.
    Queued(TrackId),
}

/// Whether a URI is an address instead of a path. No path has an empty folder name.
pub(super) fn is_address(uri: &str) -> bool {
    uri.contains("://")
}

/// Whether [`resolve`] needs the saved playlists and radios for this command.
pub(super) fn needs_saved(add: &Add) -> bool {
    match &add.source {
        Source::Uri(uri) | Source::One(uri) if is_address(uri) => true,
        Source::Playlist(..) => true,
        _ => add.playlist.is_some(),
    }
}

pub(super) async fn resolve(
    database: &Database,
    saved: &Saved,
    add: &Add,
) -> Result<Addition, Ack> {
    match &add.source {
        Source::Uri(uri) | Source::One(uri) if is_address(uri) => {
            let (address, _) = radio_of(uri);
            let radio = saved
                .radios
                .iter()
                .find(|radio| radio.address == address || radio.listed_address() == address);
            let choice = radio.map_or_else(
                || Choice::Address(address.into()),
                |radio| Choice::Radio(radio.name.clone()),
            );
            Ok(Addition::Streams(vec![choice]))
        }
        Source::Uri(uri) | Source::One(uri) => resolve_path(database, uri, add),
        Source::Found(query) => usable(database.find(query).await?.into_iter(), add),
        Source::Playlist(name, range) if name == RADIOS => {
            let radios = saved.radios.iter().take(range.end).skip(range.start);
            Ok(Addition::Streams(
                radios
                    .map(|radio| Choice::Radio(radio.name.clone()))
                    .collect(),
            ))
        }
        Source::Playlist(name, range) => {
            let ids = playlists::songs(&database.catalog, saved, name)?
                .into_iter()
                .take(range.end)
                .skip(range.start);
            usable(
                ids.filter_map(|id| database.catalog.song(id))
                    .map(Track::Library),
                add,
            )
        }
    }
}

fn resolve_path(database: &Database, uri: &str, add: &Add) -> Result<Addition, Ack> {
    match database.item(uri)? {
        Item::Song(Track::Queued(song, _)) => Ok(Addition::Queued(song.id)),
        Item::Folder(_) if matches!(add.source, Source::One(_)) => {
            Err(Ack::not_there("this is a folder; use add instead of addid"))
        }
        item => usable(database.songs_below(item).filter(first_files()), add),
    }
}

/// The library's songs among `tracks`. A queue takes only those that are available.
fn usable<'a>(tracks: impl Iterator<Item = Track<'a>>, add: &Add) -> Result<Addition, Ack> {
    let mut songs = Vec::new();
    let mut has_unavailable = false;
    for track in tracks {
        match track {
            Track::Library(song) if song.is_available() || add.playlist.is_some() => {
                songs.push(song.id())
            }
            Track::Library(_) => has_unavailable = true,
            Track::Queued(..) => {}
        }
    }
    if songs.is_empty() && has_unavailable {
        Err(Ack::not_there(RequestError::Unavailable.to_string()))
    } else {
        Ok(Addition::Songs(songs))
    }
}

/// Translates a client's position into a place in the station's queue.
pub(super) fn when(view: &View, place: Option<Place>) -> Result<When, Ack> {
    let Some(place) = place else {
        return Ok(When::End);
    };
    let length = view.entries.len();
    let current = view.current();
    let at = position(place, current, length)?;
    Ok(match place {
        Place::After(0) => When::Next,
        _ if at == length => When::End,
        _ if current.is_some_and(|current| at == current + 1) => When::Next,
        _ => When::Before(EntryId(view.song(at).id.0)),
    })
}

/// Consecutive commands whose songs end up next to each other.
#[derive(Debug)]
pub(super) struct Batch {
    /// The songs in their final order.
    pub(super) songs: Vec<SongId>,
    /// For each command that responds with an id, the index of its song.
    pub(super) commands: Vec<Option<usize>>,
}

impl Batch {
    /// Starts a batch with `first`, which adds `songs`, and extends it with as many of the `following` lines as fit.
    pub(super) fn gather(
        database: &Database,
        first: &Add,
        songs: Vec<SongId>,
        following: &[String],
    ) -> Batch {
        let index = |add: &Add, at: usize| matches!(add.source, Source::One(_)).then_some(at);
        let mut batch = Batch {
            songs,
            commands: vec![index(first, 0)],
        };
        for line in following.iter().take(BATCH_SONGS) {
            let Ok(Command::Add(add)) = Command::read(line).1 else {
                break;
            };
            let Some((at, songs)) = batch.fit(database, first, &add) else {
                break;
            };
            if at < batch.songs.len() {
                let later = batch
                    .commands
                    .iter_mut()
                    .flatten()
                    .filter(|index| **index >= at);
                for index in later {
                    *index += songs.len();
                }
            }
            batch.songs.splice(at..at, songs);
            batch.commands.push(index(&add, at));
        }
        batch
    }

    /// The index in the batch at which `add` inserts, and its songs. `None` if the command has to run on its own, for example because it
    /// fails.
    fn fit(&self, database: &Database, first: &Add, add: &Add) -> Option<(usize, Vec<SongId>)> {
        let length = self.songs.len();
        let at = match (first.place, add.place) {
            (None, None) => length,
            (Some(Place::At(first)), Some(Place::At(this)))
            | (Some(Place::After(first)), Some(Place::After(this))) => this.checked_sub(first)?,
            (Some(Place::Before(first)), Some(Place::Before(this))) => {
                (length + first).checked_sub(this)?
            }
            _ => return None,
        };
        if at > length || length >= BATCH_SONGS || add.playlist != first.playlist {
            return None;
        }
        let (Source::Uri(uri) | Source::One(uri)) = &add.source else {
            return None;
        };
        match resolve_path(database, uri, add) {
            Ok(Addition::Songs(songs)) => Some((at, songs)),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests;
