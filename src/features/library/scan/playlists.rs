//! Reading of the playlist files in an offered folder.
//!
//! Entries are only brought into one form here, and the catalog looks them up. Anybody may fetch a folder index, so that form has neither
//! the offered folder's path nor the logins and tokens of addresses.

use std::io::Read;
use std::path::Path;

use encoding_rs::Encoding;
use percent_encoding::percent_decode_str;

use super::reading::Failure;
use crate::features::library::omissions::Reason;
use crate::sources::files::playlists::{self, Kind, PlaylistError};
use lanradio_catalog::MAX_PLAYLIST_ENTRIES;
use lanradio_media::text::{decode, of_path};
use lanradio_sys::shares::WatchedFile;
use lanradio_sys::system::files::path_of;

/// The maximum size of a playlist file: as many entries as it may have, with their titles.
const MAX_BYTES: u64 = 16 << 20;
/// How many names are kept of a path that begins elsewhere: genre, artist, album, disc and file, and one more.
const TAIL_NAMES: usize = 6;
/// Schemes of addresses that are files on a disk, a share or a phone.
const FILE_SCHEMES: [&str; 6] = ["afp", "content", "file", "nfs", "sftp", "smb"];

/// The format of a file that the library lists as a playlist.
pub(super) fn kind_of(path: &Path) -> Option<Kind> {
    Kind::of_path(path).filter(|kind| matches!(kind, Kind::M3u | Kind::Pls))
}

/// The entries of the playlist at `path`, as a folder index stores them. `tops` are the spellings of the offered folder's path.
pub(super) fn entries(path: &Path, tops: &[String]) -> Result<Vec<String>, Failure> {
    const TOO_LARGE: Failure = Failure::Refused(Reason::PlaylistTooLarge);
    let mut bytes = Vec::new();
    let file = WatchedFile::new(path).open();
    file.and_then(|file| file.take(MAX_BYTES + 1).read_to_end(&mut bytes))
        .map_err(|error| Failure::of(&error))?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(TOO_LARGE);
    }
    // Some programs give every playlist the same extension.
    let kind = Kind::sniff(&bytes).or(kind_of(path)).unwrap_or(Kind::M3u);
    let parsed =
        playlists::parse(kind, &bytes, MAX_PLAYLIST_ENTRIES).map_err(|error| match error {
            PlaylistError::TooLong(_) => TOO_LARGE,
            _ => Failure::Refused(Reason::Damaged),
        })?;
    let page = playlists::code_page(&bytes);
    let folder = path.parent().unwrap_or(path);
    let entries = parsed
        .iter()
        .map(|entry| text_of(&entry.location, folder, page));
    Ok(entries.map(|text| normalised(&text, tops, page)).collect())
}

/// Decodes a location. A file whose name has the same bytes, which are not UTF-8, is spelled as the library spells it.
fn text_of(location: &[u8], folder: &Path, page: &'static Encoding) -> String {
    let is_name_of_file = || {
        let path = path_of(location);
        path.is_relative() && folder.join(path).exists()
    };
    if str::from_utf8(location).is_err() && is_name_of_file() {
        of_path(location).into_owned()
    } else {
        decode(location, page)
    }
}

/// A path with `/` as its separator. One that is not relative begins with a slash. Of an address on the internet, only the host is left.
fn normalised(location: &str, tops: &[String], page: &'static Encoding) -> String {
    let mut path = location.replace('\\', "/");
    if let Some((scheme, rest)) = path.split_once(':') {
        let is_file = FILE_SCHEMES
            .iter()
            .any(|known| scheme.eq_ignore_ascii_case(known));
        let is_drive = scheme.len() == 1 && rest.starts_with('/');
        let (authority, below) = match rest.strip_prefix("//") {
            Some(rest) => rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len())),
            None => ("", rest),
        };
        if is_drive {
            // On Windows, the offered folder has a drive too.
            path.insert(0, '/');
        } else if is_file {
            path = decode(&Vec::from_iter(percent_decode_str(below)), page);
        } else if !authority.is_empty() {
            let host = authority.rsplit('@').next().unwrap_or_default();
            return format!("{scheme}://{host}");
        }
    }
    if !path.starts_with('/') && !path.starts_with("~/") {
        return path;
    }
    let rest = path.trim_start_matches('/');
    let below_top = |top: &String| rest.strip_prefix(top.trim_matches('/'))?.strip_prefix('/');
    let tail = || {
        rest.rmatch_indices('/')
            .nth(TAIL_NAMES - 1)
            .map_or(rest, |(at, _)| &rest[at + 1..])
    };
    format!("/{}", tops.iter().find_map(below_top).unwrap_or_else(tail))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_get_one_form_without_the_folders_path_or_any_login() {
        for (location, expected) in [
            ("a/b: c.mp3", "a/b: c.mp3"),
            (r"..\a\b.mp3", "../a/b.mp3"),
            ("/srv/music/a/b.mp3", "/a/b.mp3"),
            ("file:///srv/music/caf%C3%A9.mp3", "/café.mp3"),
            ("/srv/musical/b.mp3", "/srv/musical/b.mp3"),
            (r"C:\Music\b.mp3", "/C:/Music/b.mp3"),
            (r"\\nas\1\2\3\4\5\6\b.mp3", "/2/3/4/5/6/b.mp3"),
            ("~/b.mp3", "/~/b.mp3"),
            ("smb://ann:secret@nas/a/b.mp3", "/a/b.mp3"),
            (
                "https://ann:secret@radio.test/a?token=1",
                "https://radio.test",
            ),
        ] {
            let tops = ["/srv/music/".into()];
            assert_eq!(normalised(location, &tops, encoding_rs::UTF_8), expected);
        }
    }
}
