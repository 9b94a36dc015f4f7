//! The commands `search` and `library`, which ask any node of the site.

use super::documents::{Song, Source, Summary};
use super::routes::{GENRES, Paging, RESCAN, Rescan, SEARCH, SUMMARY, SearchQuery, YEARS};
use crate::base::console::title_of;
use crate::base::error::AppError;
use crate::network::client::ClientError;
use crate::network::client::CommandClient;
use crate::reporting::monitor::table::columns;
use lanradio_sys::terminal::sanitize;

/// The longest page that a node returns. Hardly any library has more genres or years.
const WHOLE_LIST: Paging = Paging {
    offset: None,
    limit: Some(1_000),
};

/// The text of `lanradio search`: one line for each song of a page. Playlists and radios are notes, so that scripts read only songs.
///
/// # Errors
/// If no node answers.
pub(crate) fn search(
    client: &mut CommandClient<'_>,
    query: &SearchQuery,
    as_json: bool,
) -> Result<String, AppError> {
    let response = client
        .ask_site(SEARCH, query)
        .map_err(with_library_advice)?;
    if as_json {
        return Ok(response.verbatim());
    }
    let found = response.parse()?;
    let playlists = found.playlists.iter().map(|one| ("playlist", &one.name));
    let radios = found.radios.iter().map(|one| ("radio", &one.name));
    for (kind, name) in playlists.chain(radios) {
        client
            .console
            .note(&format!("found the {kind} {}", sanitize(name)));
    }
    match found.offset + found.songs.len() {
        _ if found.songs.is_empty() => client.console.note("no songs found"),
        shown if shown < found.total => client.console.note(&format!(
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
pub(crate) fn show(client: &mut CommandClient<'_>, as_json: bool) -> Result<String, AppError> {
    let response = client.ask_site(SUMMARY, &()).map_err(with_library_advice)?;
    Ok(if as_json {
        response.verbatim()
    } else {
        response.parse()?.text()
    })
}

/// The text of `lanradio library genres`.
///
/// # Errors
/// If no node answers.
pub(crate) fn genres(client: &mut CommandClient<'_>, as_json: bool) -> Result<String, AppError> {
    let response = client
        .ask_site(GENRES, &WHOLE_LIST)
        .map_err(with_library_advice)?;
    if as_json {
        return Ok(response.verbatim());
    }
    let page = response.parse()?;
    let rows = page
        .genres
        .iter()
        .map(|genre| (sanitize(&genre.name), genre.songs));
    Ok(table("genre", rows, page.total))
}

/// The text of `lanradio library years`.
///
/// # Errors
/// If no node answers.
pub(crate) fn years(client: &mut CommandClient<'_>, as_json: bool) -> Result<String, AppError> {
    let response = client
        .ask_site(YEARS, &WHOLE_LIST)
        .map_err(with_library_advice)?;
    if as_json {
        return Ok(response.verbatim());
    }
    let page = response.parse()?;
    let rows = page
        .years
        .iter()
        .map(|year| (year.year.to_string(), year.songs));
    Ok(table("year", rows, page.total))
}

/// Makes all nodes rescan their folders. With `forget`, they also drop the folders that are unavailable.
///
/// # Errors
/// If no node answers, or this computer is a guest.
pub(crate) fn rescan(client: &mut CommandClient<'_>, forget: bool) -> Result<(), AppError> {
    client
        .ask_site(
            RESCAN,
            &Rescan {
                forget,
                computer: None,
            },
        )
        .map_err(with_library_advice)?;
    client.note(if forget {
        "asked all computers to forget the folders that are unavailable"
    } else {
        "asked all computers to look for new music; lanradio library shows the result"
    });
    Ok(())
}

/// The error of a command that needs the library. If no node is running, it explains how to start one that has music.
pub(crate) fn with_library_advice(error: ClientError) -> AppError {
    match error {
        ClientError::NoNode(_) => AppError::Refused(
            "no computer runs lanradio here; start one with lanradio listen --library FOLDER"
                .into(),
        ),
        error => error.into(),
    }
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
        let lines: String = self.sources.iter().map(Source::lines).collect();
        format!(
            "{}, {}, {}\n{lines}",
            count(self.songs, "song"),
            count(self.albums, "album"),
            count(self.artists, "artist")
        )
    }
}

impl Source {
    fn lines(&self) -> String {
        // Single files have no folder, and guests are shown none.
        let folder = if self.folder.is_empty() {
            "files"
        } else {
            &self.folder
        };
        let state = match (self.available, self.scanning) {
            (false, _) => ", unavailable",
            (true, true) => ", scanning",
            (true, false) => "",
        };
        let songs = count(self.songs, "song");
        let first = format!("{folder} on {}: {songs}{state}", self.computer);
        let left_out = self
            .left_out
            .iter()
            .map(|omission| format!("  {}", omission.text()));
        let lines = std::iter::once(first).chain(left_out);
        lines.map(|line| sanitize(&line) + "\n").collect()
    }
}

/// Names with the numbers of their songs. `total` counts those beyond the page too.
fn table(kind: &str, rows: impl ExactSizeIterator<Item = (String, usize)>, total: usize) -> String {
    let more = match total.saturating_sub(rows.len()) {
        _ if total == 0 => return format!("no song has a {kind} in its tags\n"),
        0 => String::new(),
        more => format!("and {more} more\n"),
    };
    let rows = rows.map(|(name, songs)| [name, songs.to_string()]);
    columns(&Vec::from_iter(
        [[kind.into(), "songs".into()]].into_iter().chain(rows),
    )) + &more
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
