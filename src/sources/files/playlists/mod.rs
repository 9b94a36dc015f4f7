//! Parsers for M3U, PLS, XSPF, ASX and WPL playlists in any text encoding.
//!
//! Locations are returned as written, and the caller resolves them. The parsers take linear time, and stop at the caller's limit.

mod lines;
mod mirrors;
#[cfg(test)]
mod tests;
pub(super) mod text;
mod xml;

use std::path::Path;

use encoding_rs::{Encoding, UTF_8};

use super::names::{has_extension, has_scheme};
pub use crate::base::error::music::PlaylistError;
use text::Text;

/// The format of a playlist.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// One location per line, with optional `#EXTINF` lines.
    M3u,
    /// `File1=…` lines, as Shoutcast directories serve them.
    Pls,
    /// The XML format of VLC and Icecast.
    Xspf,
    /// The Windows Media format for streams. It resembles XML, but is rarely well-formed.
    Asx,
    /// The XML format of Windows Media Player and Zune.
    Wpl,
}

/// A song, a radio, a folder or another playlist.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Entry {
    /// A path or an address. Paths need not be UTF-8.
    pub location: Vec<u8>,
    /// Its name in the playlist, safe to display.
    pub title: Option<String>,
    /// Its artist, if the format has a field for that.
    pub artist: Option<String>,
    /// Locations to try if `location` fails. They may be entries in their own right, too.
    pub mirrors: Vec<Vec<u8>>,
}

impl Kind {
    /// Recognises a playlist by its first bytes. An M3U without a header is recognised only if it begins with an address.
    pub fn sniff(head: &[u8]) -> Option<Kind> {
        let text = Text::new(&head[..head.len().min(512)]).ok()?;
        let first = text.lines().next()?.to_ascii_lowercase();
        if first.starts_with(b"<") {
            xml::kind_of(&text)
        } else if first.starts_with(b"[playlist]") || first.starts_with(b"[reference]") {
            Some(Kind::Pls)
        } else if first.starts_with(b"#extm3u") || first.starts_with(b"#extinf") {
            Some(Kind::M3u)
        } else {
            let entry = text.lines().find(|line| !line.starts_with(b"#"))?;
            has_scheme(&String::from_utf8_lossy(entry)).then_some(Kind::M3u)
        }
    }

    /// The format that the extension of a path stands for.
    pub fn of_path(path: &Path) -> Option<Kind> {
        let table: [(Kind, &[&str]); 5] = [
            (Kind::M3u, &["m3u", "m3u8"]),
            (Kind::Pls, &["pls"]),
            (Kind::Xspf, &["xspf"]),
            (Kind::Asx, &["asx", "wax", "wvx"]),
            (Kind::Wpl, &["wpl", "zpl"]),
        ];
        let mut rows = table.into_iter();
        rows.find_map(|(kind, extensions)| has_extension(path, extensions).then_some(kind))
    }
}

/// The entries of a playlist in order, with the mirrors of each radio grouped.
///
/// # Errors
/// If it is not a text, if it has more than `max_entries` locations, or if an XML format lacks its root element or is damaged.
pub fn parse(kind: Kind, bytes: &[u8], max_entries: usize) -> Result<Vec<Entry>, PlaylistError> {
    let text = Text::new(bytes)?;
    let mut drafts = match kind {
        Kind::M3u => lines::m3u(&text, max_entries),
        Kind::Pls => lines::pls(&text, max_entries),
        Kind::Xspf | Kind::Asx | Kind::Wpl => xml::parse(kind, &text, max_entries),
    }?;
    drafts.retain(|draft| (1..=text::MAX_VALUE_BYTES).contains(&draft.entry.location.len()));
    Ok(mirrors::group(drafts, kind))
}

/// The code page of those locations in a playlist that are not UTF-8.
pub(crate) fn code_page(bytes: &[u8]) -> &'static Encoding {
    Text::new(bytes).map_or(UTF_8, |text| text.page())
}

/// An entry before mirrors are grouped.
#[derive(Default)]
struct Draft {
    entry: Entry,
    length: Length,
}

/// What a playlist states about the duration of an entry.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Length {
    #[default]
    Unknown,
    Finite,
    Endless,
}

impl Length {
    /// Interprets a number in any unit. Streams have a negative one.
    fn parse(number: &str) -> Length {
        match number.trim().parse::<f64>() {
            Ok(number) if number > 0.0 => Length::Finite,
            Ok(number) if number < 0.0 => Length::Endless,
            _ => Length::Unknown,
        }
    }
}
