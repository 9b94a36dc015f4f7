//! The `playlist` and `radio` commands: their requests and their output.

use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::documents::{Edited, Playlist, PlaylistPage, PlaylistSong};
use super::routes::commands::SaveRadio;
use super::routes::songs::PlaylistSongs;
use super::routes::{PLAYLISTS, PlaylistQuery, RADIOS, playlist_page};
use crate::api::command::Command;
use crate::api::endpoint::UNNAMED;
use crate::base::address::shown;
use crate::base::console::title_of;
use crate::base::error::AppError;
use crate::features::site::commands::note_replacement;
use crate::network::client::CommandClient;
use crate::reporting::monitor::health_details::of_length;
use crate::reporting::monitor::table::columns;
use lanradio_catalog::MAX_PLAYLIST_ENTRIES;
use lanradio_core::site::{Refusal, logins};
use lanradio_sys::terminal::sanitize;

/// The longest page of songs that a node returns.
const PAGE: usize = 1_000;

/// Returns the output of `playlist`.
///
/// # Errors
/// If no node answers.
pub(crate) fn playlists(client: &mut CommandClient<'_>, as_json: bool) -> Result<String, AppError> {
    let response = client.ask_site(PLAYLISTS, &PlaylistQuery::default())?;
    if as_json {
        return Ok(response.verbatim());
    }
    let playlists = response.parse()?.playlists;
    let row = |one: &Playlist| {
        let note = match one.file.as_ref().map(|file| file.missing) {
            None => String::new(),
            Some(0) => " (file)".into(),
            Some(missing) => format!(" (file, {missing} missing)"),
        };
        [sanitize(&one.name), format!("{}{note}", one.songs)]
    };
    let rows = playlists.iter().map(row);
    let empty = "no playlists; save the queue with lanradio playlist save NAME";
    Ok(list(["playlist", "songs"], rows, empty))
}

/// Returns the output of `radio`. Only the JSON form includes the queries of the addresses.
///
/// # Errors
/// If no node answers.
pub(crate) fn radios(client: &mut CommandClient<'_>, as_json: bool) -> Result<String, AppError> {
    let response = client.ask_site(RADIOS, &())?;
    if as_json {
        return Ok(response.verbatim());
    }
    let rows = response.parse()?.radios.into_iter().map(|radio| {
        let address = sanitize(&radio.address.unwrap_or_default());
        [sanitize(&radio.name), shown(&address)]
    });
    let empty = "no radios; save one with lanradio radio add NAME ADDRESS";
    Ok(list(["radio", "address"], rows, empty))
}

/// Returns the output of `playlist show`.
///
/// # Errors
/// If no node answers, or there is no such playlist.
pub(crate) fn show(
    client: &mut CommandClient<'_>,
    name: &str,
    as_json: bool,
) -> Result<String, AppError> {
    if as_json {
        let PlaylistPage::<Value> { name, songs, .. } = whole_playlist(client, name)?;
        let playlist = json!({ "name": name, "total": songs.len(), "songs": songs });
        return Ok(format!("{playlist}\n"));
    }
    let songs = whole_playlist(client, name)?.songs.into_iter();
    let rows = songs.zip(1..).map(|(song, number)| row(number, &song));
    Ok(list(["", "length", "song"], rows, "this playlist is empty"))
}

/// The songs that match `words`, for the playlist `name`. Without words, they are the queue of the command's station.
pub(crate) fn choose(client: &CommandClient<'_>, name: &str, words: &[String]) -> PlaylistSongs {
    let find = Some(words.join(" ")).filter(|words| !words.is_empty());
    let queue = find.is_none();
    PlaylistSongs {
        name: name.into(),
        find,
        queue,
        station: queue.then(|| client.station().unwrap_or(UNNAMED).into()),
        ..PlaylistSongs::default()
    }
}

/// Sends a command that puts songs into a playlist, and says which they were. Returns whether it has replaced anything.
///
/// # Errors
/// If no node answers, or the command is refused.
pub(crate) fn store(
    client: &mut CommandClient<'_>,
    playlist: &str,
    command: &impl Command<Response = Edited>,
) -> Result<bool, AppError> {
    let Edited { done, songs } = client.command(command)?;
    if let Some(songs) = songs {
        let [title, artist] =
            [songs.title, songs.artist].map(|text| sanitize(&text.unwrap_or_default()));
        client.console.note(&match songs.added {
            1 => format!(
                "saved {} in the playlist {playlist}",
                title_of(&title, &artist)
            ),
            count => format!("saved {count} songs in the playlist {playlist}"),
        });
        if songs.skipped > 0 {
            client.console.warn(&format!(
                "left out {} of the queue's songs, because they are not in the library",
                songs.skipped
            ));
        }
    }
    Ok(done.has_replaced())
}

/// Sends a command, and then shows the line `confirmation`.
///
/// # Errors
/// If no node answers, or the command is refused.
pub(crate) fn edit(
    client: &mut CommandClient<'_>,
    command: &impl Command<Response = Edited>,
    confirmation: &str,
) -> Result<(), AppError> {
    client.command(command)?;
    client.note(confirmation);
    Ok(())
}

/// Runs `radio add`.
///
/// # Errors
/// If no node answers, or the command is refused.
pub(crate) fn save_radio(
    client: &mut CommandClient<'_>,
    name: &str,
    address: &str,
) -> Result<(), AppError> {
    let command = SaveRadio {
        instead_of: None,
        name: name.into(),
        address: protected(client, address)?,
    };
    let done = client.command(&command)?.done;
    client.note(&format!("saved the radio {name}"));
    note_replacement(done.has_replaced(), "its earlier address", client);
    Ok(())
}

/// An address as it may be sent to a node. Its login is sealed, or else stays on this computer.
///
/// # Errors
/// If it has a login, the site has no passphrase, and no node is running on this computer.
pub(crate) fn protected(client: &mut CommandClient<'_>, address: &str) -> Result<String, AppError> {
    let address = address.trim();
    match client.keys() {
        Some(keys) => Ok(logins::seal(address, &keys.first)),
        None if !logins::has_login(address) || client.keep_to_own_computer() => Ok(address.into()),
        None => Err(AppError::Refused(
            Refusal::LoginWithoutPassphrase.wording().to_string(),
        )),
    }
}

/// Fetches all pages of a playlist, and joins them.
fn whole_playlist<S: DeserializeOwned>(
    client: &mut CommandClient<'_>,
    name: &str,
) -> Result<PlaylistPage<S>, AppError> {
    let mut page = |offset| {
        let query = PlaylistQuery {
            name: Some(name.into()),
            offset: Some(offset),
            limit: Some(PAGE),
        };
        client.call(playlist_page(), &query)
    };
    let mut whole = page(0)?;
    for offset in (PAGE..whole.total.min(MAX_PLAYLIST_ENTRIES)).step_by(PAGE) {
        whole.songs.extend(page(offset)?.songs);
    }
    Ok(whole)
}

fn row(number: usize, song: &PlaylistSong) -> [String; 3] {
    let song = match song {
        PlaylistSong::InLibrary(song) => song,
        PlaylistSong::Missing(missing) => {
            let artist = sanitize(missing.artist.as_deref().unwrap_or_default());
            let name = missing
                .title
                .as_ref()
                .map(|title| title_of(&sanitize(title), &artist) + " ");
            let text = name.unwrap_or_default() + "(not in the library)";
            return [number.to_string(), String::new(), text];
        }
    };
    let length = song.duration_ms.map(Duration::from_millis).map(of_length);
    let mut title = title_of(&sanitize(&song.title), &sanitize(&song.artist));
    if !song.available {
        title += " (unavailable)";
    }
    [number.to_string(), length.unwrap_or_default(), title]
}

/// Formats a table, or the text `empty` if there are no rows.
fn list<const N: usize>(
    heading: [&str; N],
    rows: impl Iterator<Item = [String; N]>,
    empty: &str,
) -> String {
    let rows = Vec::from_iter([heading.map(String::from)].into_iter().chain(rows));
    if rows.len() == 1 {
        format!("{empty}\n")
    } else {
        columns(&rows)
    }
}
