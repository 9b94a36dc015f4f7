//! Artwork for MPD clients, which fetch a picture in parts.

use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::timeout;

use super::database::{Database, Item};
use super::lines::Lines;
use super::link::Link;
use super::protocol::{Ack, AckCode};
use super::track::Track;
use crate::features::library::service::artwork::{self, Loaded};
use crate::features::station::request::{ArtworkAt, GetArtwork};
use lanradio_catalog::SongId;
use lanradio_wire::TrackId;
use lanradio_wire::artwork::MAX_ARTWORK_BYTES;

/// The size of one part of a picture, unless the client sets another with `binarylimit`.
const PART_BYTES: usize = 8_192;
/// How long a picture is kept for a client that is fetching it. All clients share the memory, so a slower one has it read again.
const KEPT_FOR: Duration = Duration::from_secs(10);

/// One client's transfer of artwork.
pub(super) struct Pictures {
    held: Option<Held>,
    part_bytes: usize,
}

/// The picture that a client is in the middle of fetching.
struct Held {
    uri: String,
    /// A task owns it, and drops it after `KEPT_FOR` or together with `_release`.
    picture: Weak<Loaded>,
    _release: oneshot::Sender<()>,
}

impl Pictures {
    pub(super) fn new() -> Pictures {
        Pictures {
            held: None,
            part_bytes: PART_BYTES,
        }
    }

    pub(super) fn set_part_bytes(&mut self, bytes: usize) {
        self.part_bytes = bytes.clamp(64, MAX_ARTWORK_BYTES);
    }

    /// The response to `readpicture`, or with `is_albumart` to `albumart`.
    pub(super) async fn part(
        &mut self,
        link: &Link,
        database: &Database,
        uri: String,
        from: usize,
        is_albumart: bool,
    ) -> Result<Vec<u8>, Ack> {
        self.held
            .take_if(|held| held.uri != uri || from == 0 || held.picture.strong_count() == 0);
        let picture = match self.held.as_ref().and_then(|held| held.picture.upgrade()) {
            Some(picture) => picture,
            None => match fetch(link, database, &uri, is_albumart).await? {
                Some(picture) => Arc::new(picture),
                None if is_albumart => return Err(Ack::not_there("this song has no artwork")),
                None => return Ok(Vec::new()),
            },
        };
        let bytes: &[u8] = (*picture).as_ref();
        let Some(rest) = bytes.get(from..) else {
            let text = format!(
                "the offset is past the end of the artwork ({} bytes)",
                bytes.len()
            );
            return Err(Ack::new(AckCode::Argument, text));
        };
        let part = &rest[..rest.len().min(self.part_bytes)];
        let mut lines = Lines::default();
        lines.put("size", bytes.len());
        if !is_albumart {
            lines.put("type", picture.media_type());
        }
        lines.put("binary", part.len());
        let response = [lines.0.as_bytes(), part, b"\n"].concat();
        if part.len() == rest.len() {
            self.held = None;
        } else if self.held.is_none() {
            self.held = Some(Held::new(uri, picture));
        }
        Ok(response)
    }
}

impl Held {
    fn new(uri: String, picture: Arc<Loaded>) -> Held {
        let (release, released) = oneshot::channel();
        let held = Held {
            uri,
            picture: Arc::downgrade(&picture),
            _release: release,
        };
        tokio::spawn(async move {
            // Both outcomes mean that the picture is no longer needed.
            let _ = timeout(KEPT_FOR, released).await;
            drop(picture);
        });
        held
    }
}

async fn fetch(
    link: &Link,
    database: &Database,
    uri: &str,
    is_albumart: bool,
) -> Result<Option<Loaded>, Ack> {
    // `albumart` looks in the URI's folder, so clients may also name a file that is not a song, such as `cover.jpg`.
    let folder = uri
        .rsplit_once('/')
        .map(|(folder, _)| folder)
        .filter(|_| is_albumart);
    let item = database
        .item(uri)
        .or_else(|ack| database.item(folder.ok_or(ack)?))?;
    let song = match item {
        Item::Song(Track::Queued(song, _)) => return Ok(of_entry(link, song.id).await),
        Item::Song(Track::Library(song)) => Some(song),
        Item::Folder(folder) => folder.songs().find(|song| song.has_artwork()),
    };
    let Some(song) = song else { return Ok(None) };
    if let Some(picture) = of_library(link, song.id()).await {
        return Ok(Some(picture));
    }
    // The station may hold a copy of the artwork of a song whose computer is away.
    let queued = {
        let view = link.station.view();
        let at = view
            .entries
            .iter()
            .position(|entry| entry.song == Some(song.id()));
        at.map(|at| view.song(at).id)
    };
    Ok(match queued {
        Some(entry) => of_entry(link, entry).await,
        None => None,
    })
}

async fn of_entry(link: &Link, entry: TrackId) -> Option<Loaded> {
    match link.call(GetArtwork(entry)).await.ok()? {
        ArtworkAt::Here(picture) => Some(picture.into()),
        ArtworkAt::Library(song) => of_library(link, song).await,
    }
}

async fn of_library(link: &Link, song: SongId) -> Option<Loaded> {
    let found = timeout(artwork::TIMEOUT, artwork::find(&link.station.library, song));
    found.await.ok()??.load(None).await.ok()?
}
