//! MPD's stored playlists, which are the site's saved playlists, the playlist files of its library, and one more for its radios.

use super::database::Database;
use super::lines::{Lines, Response, listing, whole};
use super::protocol::{Ack, AckCode, OneLine, Place, Stored, Tag};
use super::stamps::Stamps;
use super::track::Track;
use super::view::View;
use crate::features::library::playlists::Playlist;
use lanradio_catalog::{Catalog, SongId};
use lanradio_core::site::{Saved, SavedEdit};

/// The playlist in which Cantata keeps its radios. Their URIs are `ADDRESS#NAME`.
pub(super) const RADIOS: &str = "[Radio Streams]";

/// The names of the playlists. Only staff see the radios, because an address may contain a token.
pub(super) fn names<'a>(
    catalog: &Catalog,
    saved: &Saved,
    stamps: &Stamps,
    is_staff: bool,
) -> Response<'a> {
    let names = Playlist::all(catalog, saved).map(|playlist| {
        let name = playlist.name(saved);
        let changed_s = playlist
            .file()
            .map_or_else(|| stamps.playlist_s(name), |_| stamps.database_s);
        (name, changed_s)
    });
    let radios =
        (is_staff && !saved.radios.is_empty()).then(|| (RADIOS, stamps.playlist_s(RADIOS)));
    let mut lines = Lines::default();
    for (name, changed_s) in names.filter(|(name, _)| *name != RADIOS).chain(radios) {
        lines.put("playlist", OneLine(name));
        lines.put_modified(changed_s.cast_signed());
    }
    whole(lines.0)
}

/// The songs of a playlist, with `tags` if there are any. A song that has left the library keeps its position.
pub(super) fn contents<'a>(
    database: &'a Database,
    saved: &Saved,
    name: &str,
    tags: Option<Vec<Tag>>,
    is_staff: bool,
) -> Result<Response<'a>, Ack> {
    if name == RADIOS && is_staff {
        let mut lines = Lines::default();
        for radio in &saved.radios {
            lines.put(
                "file",
                OneLine(&format!("{}#{}", radio.listed_address(), radio.name)),
            );
            if tags.is_some() {
                lines.put("Name", OneLine(&radio.name));
            }
        }
        return Ok(whole(lines.0));
    }
    let songs = songs(&database.catalog, saved, name)?;
    Ok(listing(songs, move |lines, id| {
        match (database.catalog.song(id), &tags) {
            (Some(song), Some(tags)) => lines.put_track(&Track::Library(song), tags),
            (Some(song), None) => lines.put_file(&Track::Library(song)),
            (None, tags) => {
                lines.put("file", format_args!("{id}.missing"));
                if let Some(song) = database.catalog.former().get(id).filter(|_| tags.is_some()) {
                    lines.put("Title", OneLine(&song.title));
                }
            }
        }
    }))
}

/// The songs of a saved playlist or a playlist file.
pub(super) fn songs(catalog: &Catalog, saved: &Saved, name: &str) -> Result<Vec<SongId>, Ack> {
    let playlist = Playlist::find(name, catalog, saved);
    Ok(playlist.ok_or_else(|| no_playlist(name))?.songs())
}

/// The edits of the site that carry out a command; none if it only reads.
pub(super) fn edits(
    view: &View,
    catalog: &Catalog,
    saved: &Saved,
    command: &Stored,
) -> Result<Vec<SavedEdit>, Ack> {
    let unused = |name: &String| {
        if Playlist::find(name, catalog, saved).is_some() || name == RADIOS {
            Err(Ack::new(
                AckCode::Exists,
                format!("the playlist {name} exists already; remove it first"),
            ))
        } else {
            Ok(name.clone())
        }
    };
    let songs = |name: &String| editable(catalog, saved, name)?.ok_or_else(|| no_playlist(name));
    let used = |name: &String| songs(name).map(|_| name.clone());
    let radios = || {
        saved
            .radios
            .iter()
            .map(|radio| SavedEdit::DeleteRadio(radio.name.clone()))
    };
    Ok(vec![match command {
        Stored::Names | Stored::Files(_) | Stored::Songs(_) => return Ok(Vec::new()),
        Stored::Delete(name) | Stored::Clear(name) if name == RADIOS => {
            return Ok(radios().collect());
        }
        Stored::Remove(name, range) if name == RADIOS => {
            check_position(range.start, saved.radios.len())?;
            return Ok(radios().take(range.end).skip(range.start).collect());
        }
        Stored::Move(name, ..) | Stored::Rename(name, _) if name == RADIOS => {
            return Err(Ack::argument(
                "the list of radios has a fixed name and order",
            ));
        }
        Stored::Save(name) => {
            let songs = view.entries.iter().filter_map(|entry| entry.song);
            SavedEdit::SavePlaylist(unused(name)?, songs.map(|song| song.0).collect())
        }
        Stored::Delete(name) => SavedEdit::DeletePlaylist(used(name)?),
        Stored::Rename(name, new) => SavedEdit::RenamePlaylist(used(name)?, unused(new)?),
        Stored::Clear(name) => SavedEdit::SavePlaylist(used(name)?, Vec::new()),
        Stored::Remove(name, range) => {
            let songs = songs(name)?;
            check_position(range.start, songs.len())?;
            let positions = range.start..range.end.min(songs.len());
            SavedEdit::RemoveFromPlaylist(name.clone(), positions.collect())
        }
        Stored::Move(name, from, to) => {
            check_position(*from.max(to), songs(name)?.len())?;
            SavedEdit::MoveInPlaylist(name.clone(), *from, *to)
        }
    }])
}

/// The edit that adds songs to a playlist, which need not exist yet.
pub(super) fn addition(
    catalog: &Catalog,
    saved: &Saved,
    name: &str,
    added: &[SongId],
    place: Option<Place>,
) -> Result<SavedEdit, Ack> {
    let added: Vec<u64> = added.iter().map(|song| song.0).collect();
    let songs = editable(catalog, saved, name)?.unwrap_or_default();
    match place {
        _ if name == RADIOS => Err(Ack::argument(format!(
            "{RADIOS} takes only addresses; choose another playlist"
        ))),
        None => Ok(SavedEdit::AddToPlaylist(name.into(), added)),
        Some(Place::At(at)) if at > songs.len() => Err(no_position(at, songs.len())),
        Some(Place::At(at)) => Ok(SavedEdit::InsertIntoPlaylist(name.into(), at, added)),
        Some(_) => Err(Ack::argument(
            "a playlist has no current song; give the position without a sign",
        )),
    }
}

/// Splits a radio's URI into its address and its name. The name defaults to the host.
pub(super) fn radio_of(uri: &str) -> (&str, &str) {
    let (address, name) = uri.split_once('#').unwrap_or((uri, ""));
    match name.strip_prefix("StreamName=").unwrap_or(name) {
        "" => {
            let authority = address.split(['/', '?']).nth(2).unwrap_or_default();
            (address, authority.rsplit('@').next().unwrap_or_default())
        }
        name => (address, name),
    }
}

/// The songs of the saved playlist with this name, if there is one. The name of a playlist file is refused.
fn editable<'a>(catalog: &Catalog, saved: &'a Saved, name: &str) -> Result<Option<&'a [u64]>, Ack> {
    Playlist::check_editable(name, catalog, saved)
        .map_err(|error| Ack::new(AckCode::Permission, error.to_string()))?;
    Ok(saved.playlist(name).map(|playlist| &playlist.songs[..]))
}

fn no_playlist(name: &str) -> Ack {
    Ack::not_there(format!(
        "there is no playlist {name}; listplaylists lists them"
    ))
}

fn check_position(position: usize, length: usize) -> Result<(), Ack> {
    if position < length {
        Ok(())
    } else {
        Err(no_position(position, length))
    }
}

fn no_position(position: usize, length: usize) -> Ack {
    Ack::argument(format!(
        "there is no position {position}: the playlist has {length} songs, numbered from 0"
    ))
}

#[cfg(test)]
pub(super) mod tests;
