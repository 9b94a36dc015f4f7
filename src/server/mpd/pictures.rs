//! Artwork for MPD clients, which fetch a picture in parts.

use super::database::{Database, Item};
use super::lines::Lines;
use super::link::Link;
use super::protocol::{Ack, AckCode};
use super::track::Track;
use crate::station::request::GetCover;
use lanradio_media::picture::Picture;
use lanradio_wire::TrackId;
use lanradio_wire::cover::MAX_COVER_BYTES;

/// The size of one part of a picture, unless the client sets another with `binarylimit`.
const PART_BYTES: usize = 8_192;

/// One client's transfer of artwork.
pub(super) struct Pictures {
    /// The picture that the client is in the middle of fetching, with its URI. The remaining parts must come from the same picture.
    held: Option<(String, Picture)>,
    part_bytes: usize,
}

impl Pictures {
    pub(super) fn new() -> Pictures {
        Pictures {
            held: None,
            part_bytes: PART_BYTES,
        }
    }

    pub(super) fn set_part_bytes(&mut self, bytes: usize) {
        self.part_bytes = bytes.clamp(64, MAX_COVER_BYTES);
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
        let held = self
            .held
            .take()
            .filter(|(held, _)| *held == uri && from > 0);
        let picture = match held {
            Some((_, picture)) => picture,
            None => match fetch(link, database, &uri, is_albumart).await? {
                Some(picture) => picture,
                None if is_albumart => return Err(Ack::not_there("this song has no artwork")),
                None => return Ok(Vec::new()),
            },
        };
        let bytes = picture.as_ref();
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
        if part.len() < rest.len() {
            self.held = Some((uri, picture));
        }
        Ok(response)
    }
}

async fn fetch(
    link: &Link,
    database: &Database,
    uri: &str,
    is_albumart: bool,
) -> Result<Option<Picture>, Ack> {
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
        Item::Folder(folder) => folder.songs().find(|song| song.has_cover()),
    };
    let Some(song) = song else { return Ok(None) };
    if let Some(picture) = link.station.library.cover(song.id()).await {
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

async fn of_entry(link: &Link, entry: TrackId) -> Option<Picture> {
    link.call(GetCover(entry)).await.ok()
}
