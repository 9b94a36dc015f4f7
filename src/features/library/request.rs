//! Requests to play from the library.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use super::choice::Choice;
use crate::api::access::{Permission, Scope};
use crate::api::calls::calls;
use crate::api::error::RequestError;
use crate::api::request::{Done, Request};
use lanradio_catalog::{AlbumId, Catalog, SongId, Years};
use lanradio_core::site::{ChangeId, Saved};
use lanradio_core::station::queue::{EntryId, Label};

calls! {
    /// A request to add songs from the library to this node's station, or to take a wish back.
    PickCall { Enqueue, Undo, Withdraw }
}

/// The saved playlists and radios. The site answers it.
#[derive(Debug)]
pub struct GetSaved;

impl Request for GetSaved {
    type Response = Arc<Saved>;
    const PERMISSION: Permission = Permission::Read;
}

/// Where the songs go in the queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum When {
    /// After the current song, which is then skipped.
    Now,
    /// In place of all that is playing or waiting.
    Replace,
    /// After the current song.
    Next,
    /// At the end.
    #[default]
    End,
    /// Before this entry.
    #[serde(skip)]
    Before(EntryId),
    /// As a guest's request: after the current song and the requests that are already waiting.
    Wish,
}

/// [`When`] as nodes pass it on, with the variant that the API spells otherwise.
#[derive(Serialize, Deserialize)]
#[serde(remote = "When")]
enum AnyPlace {
    Now,
    Replace,
    Next,
    End,
    Before(EntryId),
    Wish,
}

/// Adds music to the queue of the answering node's station, and responds once an heir holds all of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Enqueue {
    /// Identifies the request across retries.
    pub number: u64,
    /// What to add.
    pub choice: Choice,
    /// The song of that choice to begin with.
    pub start_at: Option<SongId>,
    /// How many earlier copies of that song the choice has.
    pub start_copy: usize,
    /// Where to add it.
    #[serde(with = "AnyPlace")]
    pub when: When,
    /// If it replaces the queue, the waiting wishes stay.
    pub keep_wishes: bool,
    /// If it replaces the queue, the current song fades into its first one.
    pub fade: bool,
    /// The timetable has asked for it, and no person.
    pub is_of_rule: bool,
    /// The songs go in random order.
    pub shuffle: bool,
    /// The songs repeat as a loop.
    pub repeat: bool,
    /// The timetable's music and the rooms that have moved return when the queue has played to its end.
    pub interlude: bool,
    /// A tag for the requesting guest, by which their requests are counted.
    pub guest: Option<u32>,
}

impl Request for Enqueue {
    type Response = Enqueued;
    const PERMISSION: Permission = Permission::AddSongs;
    const SCOPE: Scope = Scope::Site;
}

/// Add music to the queue.
///
/// Give exactly one of `songs`, `album`, `artist`, `genre`, `year`, `folder`, `find`, `playlist`, `radio` and `address`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct EnqueueBody {
    /// These songs of the library, in this order.
    #[cfg_attr(test, schemars(with = "Option<Vec<crate::api::schema::ShortId>>"))]
    pub(crate) songs: Option<Vec<SongId>>,
    /// The songs of this album.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::ShortId>"))]
    pub(crate) album: Option<AlbumId>,
    /// All songs of this artist.
    pub(crate) artist: Option<String>,
    /// All songs of this genre.
    pub(crate) genre: Option<String>,
    /// The songs from this year, decade or span of years.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::Years>"))]
    pub(crate) year: Option<Years>,
    /// The songs in and below this folder. The empty path is the whole library.
    pub(crate) folder: Option<String>,
    /// The best match for these words: a song, or an album, artist, genre or years of exactly this name.
    pub(crate) find: Option<String>,
    /// The saved playlist of this name, or the playlist file of this name or path.
    pub(crate) playlist: Option<String>,
    /// The saved radio of this name.
    pub(crate) radio: Option<String>,
    /// A stream or a file on the internet.
    pub(crate) address: Option<String>,
    /// Except with `find`, `radio` and `address`: add only this song and those after it. With `repeat`, the earlier ones follow. It cannot
    /// be combined with `shuffle`.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::ShortId>"))]
    pub(crate) start_at: Option<SongId>,
    /// If a playlist has the song `start_at` several times: which copy is meant, counted from 0.
    pub(crate) start_copy: Option<usize>,
    /// Where the songs go; by default, at the end.
    pub(crate) when: Option<When>,
    /// Instead of `when`: the song in the queue to put them in front of.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::LongId>"))]
    pub(crate) before: Option<String>,
    /// If `when` is `replace`: whether the waiting wishes stay, and play after the first new song.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) keep_wishes: bool,
    /// With `replace`: whether the current song fades into the first new one over 4 s, as it does when the timetable changes the music.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) fade: bool,
    /// Whether to add the songs in random order.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) shuffle: bool,
    /// Whether to add the songs as a loop.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) repeat: bool,
    /// Whether the usual music returns once the queue has played to its end: that of the station's opening hours, and that of the rooms
    /// that were moved to the station temporarily. Stopping, clearing or replacing the queue cancels this.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) interlude: bool,
    /// Makes it a wish of the guest with this tag. A guest's own value is replaced.
    pub(crate) guest: Option<u32>,
}

/// Puts back songs that were removed or replaced.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Undo {
    /// Identifies the command across retries.
    pub number: u64,
    /// The number of the command to take back; `None` for the latest edit.
    pub edit: Option<u64>,
}

impl Request for Undo {
    type Response = Enqueued;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// Removes a wish that is still waiting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Withdraw {
    /// The wish's id in the queue.
    pub song: EntryId,
    /// The tag of the requesting guest, whose own wish it must be.
    pub guest: Option<u32>,
}

impl Request for Withdraw {
    type Response = Done;
    const PERMISSION: Permission = Permission::AddSongs;
    const SCOPE: Scope = Scope::Site;
}

/// Withdraw a wish from the queue.
///
/// The wish must still be waiting. A guest can withdraw only own wishes.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct WithdrawBody {
    /// The wish's id in the queue.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::LongId>"))]
    pub(crate) song: Option<String>,
    /// Withdraws only a wish of the guest with this tag. A guest's own value is replaced.
    pub(crate) guest: Option<u32>,
}

/// The response to [`Enqueue`] and [`Undo`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Enqueued {
    /// The new entries, in order.
    pub ids: Vec<EntryId>,
    /// How many unavailable songs were left out.
    pub skipped: usize,
    /// The title of the first song.
    pub title: String,
    /// Its artist.
    pub artist: String,
}

/// The songs that were added to a queue. It summarises [`Enqueued`] for the HTTP API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Added {
    /// Always true.
    done: bool,
    /// The number of songs that were added.
    pub(crate) added: usize,
    /// The number of unavailable and missing songs, which were left out.
    pub(crate) skipped: usize,
    /// The id of the first added song in the queue.
    first: Option<String>,
    /// The title of the first added song.
    pub(crate) title: String,
    /// The artist of the first added song.
    pub(crate) artist: String,
    /// If the songs have replaced the queue: the `edit` by which `POST /api/v1/undo` takes that back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub(crate) change: Option<ChangeId>,
}

impl Enqueue {
    /// Adds the choice at the end of the queue.
    pub fn new(number: u64, choice: Choice) -> Enqueue {
        Enqueue {
            number,
            choice,
            start_at: None,
            start_copy: 0,
            when: When::End,
            keep_wishes: false,
            fade: false,
            is_of_rule: false,
            shuffle: false,
            repeat: false,
            interlude: false,
            guest: None,
        }
    }

    /// Whether its songs take over from the current one.
    pub(crate) fn interrupts(&self) -> bool {
        matches!(self.when, When::Now | When::Replace) && self.guest.is_none()
    }

    /// Whether it chooses songs of the library, as opposed to a radio or an address.
    pub(crate) fn is_from_library(&self) -> bool {
        !matches!(self.choice, Choice::Radio(_) | Choice::Address(_))
    }

    /// Whether it has to wait for an address to open before it may change the queue.
    pub(crate) fn opens_address(&self) -> bool {
        self.interrupts() && !self.is_from_library()
    }

    /// The songs of its choice from `start_at` on, whether or not they are available. In a loop, the earlier songs come after the last.
    ///
    /// # Errors
    /// If there are none, or `start_at` is not among them.
    pub fn songs(&self, catalog: &Catalog, saved: &Saved) -> Result<Vec<SongId>, RequestError> {
        let mut songs = self.choice.songs(catalog, saved)?;
        if let Some(start) = self.start_at {
            let main = |id| catalog.song(id).map_or(id, |song| song.main().id());
            let at = (0..songs.len())
                .filter(|at| songs[*at] == start)
                .nth(self.start_copy)
                .or_else(|| songs.iter().position(|song| main(*song) == main(start)))
                .ok_or(RequestError::NotInChoice)?;
            songs.rotate_left(at);
            if !self.repeat {
                songs.truncate(songs.len() - at);
            }
        }
        Ok(songs)
    }
}

impl From<Choice> for EnqueueBody {
    fn from(choice: Choice) -> EnqueueBody {
        let mut body = EnqueueBody::default();
        match choice {
            Choice::Songs(songs) => body.songs = Some(songs),
            Choice::Album(album) => body.album = Some(album),
            Choice::Artist(artist) => body.artist = Some(artist),
            Choice::Genre(genre) => body.genre = Some(genre),
            Choice::Year(years) => body.year = Some(years),
            Choice::Folder(folder) => body.folder = Some(folder),
            Choice::Find(find) => body.find = Some(find),
            Choice::Playlist(playlist) => body.playlist = Some(playlist),
            Choice::Radio(radio) => body.radio = Some(radio),
            Choice::Address(address) => body.address = Some(address),
        }
        body
    }
}

impl Enqueued {
    /// The response for these songs, of which the first has this label.
    pub(crate) fn of(ids: Vec<EntryId>, skipped: usize, first: &Label) -> Enqueued {
        Enqueued {
            ids,
            skipped,
            title: first.title.to_string(),
            artist: first.artist.to_string(),
        }
    }
}

impl From<Enqueued> for Added {
    fn from(enqueued: Enqueued) -> Added {
        Added {
            done: true,
            added: enqueued.ids.len(),
            skipped: enqueued.skipped,
            first: enqueued.ids.first().map(EntryId::to_string),
            title: enqueued.title,
            artist: enqueued.artist,
            change: None,
        }
    }
}
