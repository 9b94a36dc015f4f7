//! Parsers for M3U, PLS and XSPF playlists in any text encoding.
//!
//! Entries are returned as written; the caller resolves them.

use std::ffi::OsStr;
use std::path::Path;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

use lanradio_media::text::utf_16;

/// Endings of playlists.
pub(crate) const ENDINGS: [&str; 4] = ["m3u", "m3u8", "pls", "xspf"];
/// So far into an XML file its encoding is named.
const XML_HEAD: usize = 200;

/// The entries of a playlist, in order: names of files, from where it lies, and addresses.
///
/// # Errors
/// Says why it is no XSPF. The others are lines of text, of which nothing can be wrong.
pub(crate) fn entries(playlist: &Path, mut bytes: Vec<u8>) -> Result<Vec<Vec<u8>>, String> {
    // Only UTF-16 has zeros, one in each end of a line. Windows's editor calls it Unicode.
    if bytes.contains(&0) {
        bytes = utf_16(&bytes, UTF_16LE).into_bytes();
    }
    let bytes = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&bytes);
    if ends_in(playlist, &["xspf"]) {
        return locations(bytes);
    }
    let is_pls = ends_in(playlist, &["pls"]);
    let lines = bytes.split(|byte| matches!(byte, b'\n' | b'\r'));
    let entries = lines.filter_map(|line| match (is_pls, line.trim_ascii()) {
        (_, []) | (false, [b'#', ..]) => None,
        (false, entry) => Some(entry),
        (true, line) => {
            let at = line.iter().position(|byte| *byte == b'=')?;
            let is_file = line.to_ascii_lowercase().starts_with(b"file");
            is_file.then_some(&line[at + 1..])
        }
    });
    Ok(entries.map(<[u8]>::to_vec).collect())
}

/// The first place that an XSPF playlist names for each of its tracks.
fn locations(bytes: &[u8]) -> Result<Vec<Vec<u8>>, String> {
    let text = decoded(bytes);
    let xml = roxmltree::Document::parse(&text).map_err(|error| error.to_string())?;
    let tracks = xml
        .descendants()
        .filter(|node| node.tag_name().name() == "track");
    let location = |track: roxmltree::Node<'_, '_>| {
        let mut places = track
            .children()
            .filter(|node| node.tag_name().name() == "location");
        let place = places.next()?.text()?.trim();
        (!place.is_empty()).then(|| place.as_bytes().to_vec())
    };
    Ok(tracks.filter_map(location).collect())
}

/// An XML file as text: in UTF-8, unless its first line says otherwise.
fn decoded(bytes: &[u8]) -> String {
    let head = String::from_utf8_lossy(&bytes[..bytes.len().min(XML_HEAD)]);
    let declaration = head.split("?>").next().unwrap_or_default();
    let named = declaration.split_once("encoding=").map(|(_, rest)| rest);
    let label = named.and_then(|rest| rest.split(['"', '\'']).nth(1));
    let encoding = label.and_then(|label| Encoding::for_label(label.as_bytes()));
    // What was UTF-16 is not any more.
    let is_old = |encoding: &&Encoding| ![UTF_16LE, UTF_16BE].contains(encoding);
    let encoding = encoding.filter(is_old).unwrap_or(UTF_8);
    encoding.decode(bytes).0.into_owned()
}

/// True if the path has one of these extensions, in any letter case.
pub(crate) fn ends_in(path: &Path, endings: &[&str]) -> bool {
    let ending = path.extension().and_then(OsStr::to_str);
    ending.is_some_and(|ending| endings.iter().any(|one| one.eq_ignore_ascii_case(ending)))
}
