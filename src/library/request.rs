//! Requests to play from the library, and their resolution to songs.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::api::access::{Permission, Scope};
use crate::api::calls::calls;
use crate::api::endpoint::set_fields;
use crate::api::error::RequestError;
use crate::api::request::{Done, Request};
use lanradio_catalog::{AlbumId, Catalog, Song, SongId, fold};
use lanradio_core::site::Saved;
use lanradio_core::station::queue::EntryId;

calls! {
    /// A request to add songs from the library to this node's station, or to take a wish back.
    PickCall { Enqueue, Undo, Withdraw }
}

calls! {
    /// A request to take a wish back at a station that the client names. Once it is authorised, it is forwarded like a command.
    WithdrawalCall { WithdrawAt }
}

/// The route of [`Withdraw`].
pub(crate) const WITHDRAW_PATH: &str = "/api/v1/withdraw";

/// What is to be played.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Choice {
    /// These songs, in this order.
    Songs(Vec<SongId>),
    /// An album, by disc and track.
    Album(AlbumId),
    /// All songs of an artist.
    Artist(String),
    /// The songs in and below a folder.
    Folder(String),
    /// The best match for these words.
    Find(String),
    /// A saved playlist.
    Playlist(String),
    /// A saved radio.
    Radio(String),
    /// A stream or a file on the internet.
    Address(String),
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

/// Adds music to the queue of the answering node's station.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Enqueue {
    /// Identifies the request across retries.
    pub number: u64,
    /// What to add.
    pub choice: Choice,
    /// The song of that choice to begin with.
    pub start_at: Option<SongId>,
    /// Where to add it.
    pub when: When,
    /// If it replaces the queue, the waiting wishes stay.
    pub keep_wishes: bool,
    /// The songs go in random order.
    pub shuffle: bool,
    /// The songs repeat as a loop.
    pub repeat: bool,
    /// A tag for the requesting guest, by which their requests are counted.
    pub guest: Option<u32>,
}

impl Request for Enqueue {
    type Response = Enqueued;
    const PERMISSION: Permission = Permission::AddSongs;
    const SCOPE: Scope = Scope::Site;
}

/// The body of `enqueue`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default, deny_unknown_fields)]
pub(crate) struct EnqueueBody {
    /// A random number of up to 16 hexadecimal digits. A command that is repeated with the same id is carried out once.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::CommandId>"))]
    pub(crate) id: Option<String>,
    /// These songs of the library, in this order.
    #[cfg_attr(test, schemars(with = "Option<Vec<crate::api::schema::ShortId>>"))]
    pub(crate) songs: Option<Vec<SongId>>,
    /// The songs of this album.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::ShortId>"))]
    pub(crate) album: Option<AlbumId>,
    /// All songs of this artist.
    pub(crate) artist: Option<String>,
    /// The songs in and below this folder.
    pub(crate) folder: Option<String>,
    /// The best match for these words.
    pub(crate) find: Option<String>,
    /// The saved playlist of this name.
    pub(crate) playlist: Option<String>,
    /// The saved radio of this name.
    pub(crate) radio: Option<String>,
    /// A stream or a file on the internet.
    pub(crate) address: Option<String>,
    /// With `songs`, `album`, `artist`, `folder` or `playlist`: add only this song and those after it. With `repeat`, the earlier ones follow.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::ShortId>"))]
    pub(crate) start_at: Option<SongId>,
    /// Where the songs go; by default, at the end.
    pub(crate) when: Option<When>,
    /// Instead of `when`: the song in the queue to put them in front of.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::LongId>"))]
    pub(crate) before: Option<String>,
    /// If `when` is `replace`: whether the waiting wishes stay, and play after the first new song.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) keep_wishes: bool,
    /// Whether to add the songs in random order.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) shuffle: bool,
    /// Whether to add the songs as a loop.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) repeat: bool,
    /// Set by a node that passes on a guest's wish. A guest's own value is replaced.
    pub(crate) guest: Option<u32>,
}

/// Adds music to the queue of any station, and starts that station if necessary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EnqueueAt {
    /// The station's name; empty for the unnamed one.
    pub station: String,
    /// The request for a node of that station.
    pub enqueue: Enqueue,
}

impl Request for EnqueueAt {
    type Response = Added;
    const PERMISSION: Permission = Permission::AddSongs;
    const SCOPE: Scope = Scope::Site;
}

/// Puts back the songs that were removed or replaced last.
#[derive(Clone, Copy, Debug)]
pub struct Undo {
    /// Identifies the command across retries.
    pub number: u64,
}

impl Request for Undo {
    type Response = Enqueued;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// Removes a wish that is still waiting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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

/// The body of `withdraw`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default, deny_unknown_fields)]
pub(crate) struct WithdrawBody {
    /// A random number of up to 16 hexadecimal digits. A command that is repeated with the same id is carried out once.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::CommandId>"))]
    pub(crate) id: Option<String>,
    /// The wish's id in the queue.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::LongId>"))]
    pub(crate) song: Option<String>,
    /// Set by a node that passes on a guest's request. A guest's own value is replaced.
    pub(crate) guest: Option<u32>,
}

/// Removes a waiting wish from the queue of any station. The response is the JSON document of that station's node.
#[derive(Clone, Debug)]
pub struct WithdrawAt {
    /// The station's name; empty for the unnamed one.
    pub station: String,
    /// The request for a node of that station.
    pub withdraw: Withdraw,
}

impl Request for WithdrawAt {
    type Response = Vec<u8>;
    const PERMISSION: Permission = Permission::AddSongs;
    const SCOPE: Scope = Scope::Site;
}

/// The response to [`Enqueue`] and [`Undo`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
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
    pub(crate) added: usize,
    pub(crate) skipped: usize,
    /// The id of the first new entry.
    first: Option<String>,
    pub(crate) title: String,
    pub(crate) artist: String,
}

impl Choice {
    /// Checks that the chosen music exists.
    ///
    /// # Errors
    /// If it does not.
    pub fn check(&self, catalog: &Catalog, saved: &Saved) -> Result<(), RequestError> {
        match self {
            Choice::Radio(name) if saved.radio(name).is_none() => {
                Err(RequestError::NoSuchRadio(name.clone()))
            }
            Choice::Radio(_) | Choice::Address(_) => Ok(()),
            _ => self.songs(catalog, saved).map(drop),
        }
    }

    /// The chosen songs, whether or not they are available. Those of a playlist may have left the library.
    ///
    /// # Errors
    /// If there are none, as for a radio or an address.
    pub fn songs(&self, catalog: &Catalog, saved: &Saved) -> Result<Vec<SongId>, RequestError> {
        let (songs, wanted) = match self {
            Choice::Songs(songs) => {
                let has_any = songs.iter().any(|id| catalog.song(*id).is_some());
                (has_any.then(|| songs.clone()), "this song".into())
            }
            Choice::Album(id) => (
                catalog.album(*id).map(|album| ids(album.songs())),
                "this album".into(),
            ),
            Choice::Artist(name) => (
                catalog.artist(name).map(|artist| ids(artist.songs())),
                format!("the artist {name:?}"),
            ),
            Choice::Folder(path) => (
                catalog
                    .folder(path.trim_matches('/'))
                    .map(|folder| ids(folder.all_songs())),
                format!("the folder {path:?}"),
            ),
            Choice::Find(words) => (best_match(catalog, words), format!("{words:?}")),
            Choice::Playlist(name) => {
                let playlist = saved
                    .playlist(name)
                    .ok_or_else(|| RequestError::NoSuchPlaylist(name.clone()))?;
                if playlist.songs.is_empty() {
                    return Err(RequestError::Invalid(
                        "this playlist is empty; add some songs first".into(),
                    ));
                }
                return Ok(playlist.songs.iter().copied().map(SongId).collect());
            }
            Choice::Radio(_) | Choice::Address(_) => {
                return Err(RequestError::Invalid(
                    "a radio has no songs; choose something from the library".into(),
                ));
            }
        };
        songs
            .filter(|songs| !songs.is_empty())
            .ok_or(RequestError::NotInLibrary(wanted))
    }
}

impl Enqueue {
    /// Adds the choice at the end of the queue.
    pub fn new(number: u64, choice: Choice) -> Enqueue {
        Enqueue {
            number,
            choice,
            start_at: None,
            when: When::End,
            keep_wishes: false,
            shuffle: false,
            repeat: false,
            guest: None,
        }
    }

    /// The songs of its choice from `start_at` on, whether or not they are available. In a loop, the earlier songs come after the last.
    ///
    /// # Errors
    /// If there are none, or `start_at` is not among them.
    pub fn songs(&self, catalog: &Catalog, saved: &Saved) -> Result<Vec<SongId>, RequestError> {
        let mut songs = self.choice.songs(catalog, saved)?;
        if let Some(start) = self.start_at {
            let at = songs
                .iter()
                .position(|song| *song == start)
                .ok_or(RequestError::NotInChoice)?;
            songs.rotate_left(at);
            if !self.repeat {
                songs.truncate(songs.len() - at);
            }
        }
        Ok(songs)
    }

    /// The closest request without the fields that older releases refuse; `None` if it has no such fields. It does not keep wishes.
    ///
    /// # Errors
    /// If `start_at` cannot be resolved.
    pub(crate) fn for_older_node(
        &self,
        catalog: &Catalog,
        saved: &Saved,
    ) -> Result<Option<Enqueue>, RequestError> {
        let mut older = Enqueue {
            start_at: None,
            keep_wishes: false,
            ..self.clone()
        };
        if self.start_at.is_some() {
            older.choice = Choice::Songs(self.songs(catalog, saved)?);
        }
        Ok((older != *self).then_some(older))
    }

    /// The JSON body with which this request is forwarded to a node of the station.
    pub(crate) fn to_json(&self) -> Value {
        let mut body = EnqueueBody {
            id: Some(format!("{:x}", self.number)),
            start_at: self.start_at,
            keep_wishes: self.keep_wishes,
            shuffle: self.shuffle,
            repeat: self.repeat,
            guest: self.guest,
            ..self.choice.clone().into()
        };
        match self.when {
            When::Before(entry) => body.before = Some(entry.to_string()),
            when => body.when = Some(when),
        }
        set_fields(&body).into()
    }
}

impl Withdraw {
    /// The JSON body with which this request is forwarded to a node of the station.
    pub(crate) fn to_json(self) -> Value {
        let body = WithdrawBody {
            id: None,
            song: Some(self.song.to_string()),
            guest: self.guest,
        };
        set_fields(&body).into()
    }
}

impl From<Choice> for EnqueueBody {
    fn from(choice: Choice) -> EnqueueBody {
        let mut body = EnqueueBody::default();
        match choice {
            Choice::Songs(songs) => body.songs = Some(songs),
            Choice::Album(album) => body.album = Some(album),
            Choice::Artist(artist) => body.artist = Some(artist),
            Choice::Folder(folder) => body.folder = Some(folder),
            Choice::Find(find) => body.find = Some(find),
            Choice::Playlist(playlist) => body.playlist = Some(playlist),
            Choice::Radio(radio) => body.radio = Some(radio),
            Choice::Address(address) => body.address = Some(address),
        }
        body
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
        }
    }
}

/// The song with exactly this title, or else the album or artist of exactly this name, or else the best song.
fn best_match(catalog: &Catalog, words: &str) -> Option<Vec<SongId>> {
    let matches = catalog.search(words);
    let wanted = fold(words.trim());
    let songs = || matches.songs.iter();
    let song = songs()
        .find(|song| song.is_available())
        .or(songs().next())?;
    let album = matches
        .albums
        .iter()
        .find(|album| fold(album.title()) == wanted);
    let artist = matches
        .artists
        .iter()
        .find(|artist| fold(artist.name()) == wanted);
    Some(match (album, artist) {
        (Some(album), _) if fold(song.title()) != wanted => ids(album.songs()),
        (_, Some(artist)) if fold(song.title()) != wanted => ids(artist.songs()),
        _ => vec![song.id()],
    })
}

fn ids<'a>(songs: impl Iterator<Item = Song<'a>>) -> Vec<SongId> {
    songs.map(|song| song.id()).collect()
}
