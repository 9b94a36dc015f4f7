//! The commands `search` and `library`, which ask any node of the site.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::client::site::ask_and_parse as ask;
use crate::console::{Console, title_of};
use crate::error::AppError;
use crate::network::session::Session;
use lanradio_sys::terminal::sanitize;

#[derive(Default, Deserialize)]
#[serde(default)]
struct Found {
    total: usize,
    offset: usize,
    songs: Vec<Song>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Song {
    title: String,
    artist: String,
    album: String,
    duration_ms: Option<u64>,
    available: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Summary {
    songs: usize,
    albums: usize,
    artists: usize,
    sources: Vec<Source>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Source {
    computer: String,
    folder: String,
    songs: usize,
    available: bool,
    scanning: bool,
}

/// The text of `lanradio search`: one line for each song of a page.
///
/// # Errors
/// If no node answers.
pub(crate) fn search(
    session: &mut Session,
    words: &str,
    (offset, limit): (u32, u16),
    as_json: bool,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let words = utf8_percent_encode(words, NON_ALPHANUMERIC);
    let path = format!("/api/v1/library/search?q={words}&offset={offset}&limit={limit}");
    if as_json {
        return Ok(format!("{}\n", ask::<Value>(session, &path, None)?));
    }
    let found: Found = ask(session, &path, None)?;
    match found.offset + found.songs.len() {
        _ if found.songs.is_empty() => console.note("no songs found"),
        shown if shown < found.total => console.note(&format!(
            "{} songs found; add more words, or --offset {shown} for the next ones",
            found.total
        )),
        _ => {}
    }
    Ok(found.songs.iter().map(Song::line).collect())
}

/// The text of `lanradio library`.
///
/// # Errors
/// If no node answers.
pub(crate) fn show(session: &mut Session, as_json: bool) -> Result<String, AppError> {
    let path = "/api/v1/library";
    Ok(if as_json {
        format!("{}\n", ask::<Value>(session, path, None)?)
    } else {
        ask::<Summary>(session, path, None)?.text()
    })
}

/// Makes all nodes rescan their folders. With `forget`, they also drop the folders that are unavailable.
///
/// # Errors
/// If no node answers, or this computer is a guest.
pub(crate) fn rescan(session: &mut Session, forget: bool) -> Result<(), AppError> {
    ask::<Value>(
        session,
        "/api/v1/library/rescan",
        Some(json!({ "forget": forget })),
    )
    .map(drop)
}

impl Song {
    fn line(&self) -> String {
        let mut line = title_of(&self.title, &self.artist);
        if !self.album.is_empty() {
            line += &format!(" ({})", self.album);
        }
        if let Some(seconds) = self.duration_ms.map(|ms| ms / 1_000) {
            line += &format!("  {}:{:02}", seconds / 60, seconds % 60);
        }
        if !self.available {
            line += "  [unavailable]";
        }
        sanitize(&line) + "\n"
    }
}

impl Summary {
    fn text(&self) -> String {
        if self.sources.is_empty() {
            return "the library is empty; offer a folder with lanradio listen --library FOLDER\n"
                .into();
        }
        let lines: String = self.sources.iter().map(Source::line).collect();
        format!(
            "{}, {}, {}\n{lines}",
            count(self.songs, "song"),
            count(self.albums, "album"),
            count(self.artists, "artist")
        )
    }
}

impl Source {
    fn line(&self) -> String {
        let folder = if self.folder.is_empty() {
            "single files"
        } else {
            &self.folder
        };
        let state = match (self.available, self.scanning) {
            (false, _) => ", unavailable",
            (true, true) => ", scanning",
            (true, false) => "",
        };
        sanitize(&format!(
            "{folder} on {}: {}{state}",
            self.computer,
            count(self.songs, "song")
        )) + "\n"
    }
}

fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn song_is_one_line_whatever_its_tags_hold() {
        let song = Song {
            title: "a\nb\u{1b}[2J".into(),
            artist: "Ann".into(),
            duration_ms: Some(65_900),
            ..Song::default()
        };
        let line = song.line();
        assert!(
            line.starts_with('a') && line.ends_with("Ann  1:05  [unavailable]\n"),
            "{line}"
        );
        assert_eq!(line.matches(char::is_control).count(), 1);
    }
}
