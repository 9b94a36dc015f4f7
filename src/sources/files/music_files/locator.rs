//! Resolution of a playlist's entries, which may have been written on another computer.
//!
//! A path that exists is used as it is. Otherwise it is followed regardless of spelling, and then matched by its longest tail near the playlist:
//! `C:\Users\Ann\Music\Band\01.mp3` finds `Band/01.mp3`.

use std::borrow::Cow;
use std::collections::HashMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use encoding_rs::Encoding;
use percent_encoding::percent_decode_str;

use super::listings::{Listings, Step, TAIL_NAMES};
use super::words::{lacks_scheme, path_of_file_url, percent_decoded};
use crate::base::address::address_of;
use crate::base::error::music::MusicError;
use crate::sources::files::names::{has_scheme, in_home, is_file_url};
use crate::sources::files::playlists::Entry;
use crate::sources::item::Item;
use lanradio_media::text::decode;
use lanradio_sys::shares;
use lanradio_sys::system::files::path_of;

/// Only this many components at the end of a path are considered.
const MAX_STEPS: usize = 32;

/// The result of resolving an entry.
pub(super) enum Resolved {
    /// An address, or a path that exists.
    Found(Item),
    /// The entry as written, with an error if there is a more specific reason than that it does not exist.
    Missing(Item, Option<MusicError>),
}

/// Finds files, and remembers the folders that it has read.
#[derive(Default)]
pub(super) struct Locator {
    listings: Listings,
    /// For the folder of each playlist, the folder below which its music is searched.
    libraries: HashMap<OsString, PathBuf>,
}

impl Locator {
    /// Resolves an entry of a playlist in `folder`, whose paths are in the code page `page` unless they are UTF-8.
    ///
    /// # Errors
    /// If the entry has only addresses of schemes that cannot be played.
    pub(super) fn resolve(
        &mut self,
        folder: &Path,
        entry: Entry,
        page: &'static Encoding,
    ) -> Result<Resolved, MusicError> {
        let item = |path: PathBuf| Item {
            title: entry.title.as_deref().map(Box::from),
            artist: entry.artist.as_deref().map(Box::from),
            ..Item::from(path)
        };
        let locations = std::iter::once(&entry.location).chain(&entry.mirrors);
        let mut texts: Vec<_> = locations.clone().map(|bytes| decode(bytes, page)).collect();
        let is_playable = |text: &String| address_of(Path::new(text)).is_some();
        let mut ambiguity = None;
        for (location, text) in locations.zip(&texts) {
            if is_playable(text) {
                let others = texts.iter().filter(|other| *other != text);
                return Ok(Resolved::Found(Item {
                    mirrors: others.filter(|other| is_playable(other)).cloned().collect(),
                    ..item(text.into())
                }));
            }
            let mut candidates = self.candidates(folder, location, text, page);
            if candidates.len() > 1 {
                let entry = without_login(text);
                ambiguity = ambiguity.or(Some(MusicError::Ambiguous { entry, candidates }));
            } else if let Some(path) = candidates.pop() {
                return Ok(Resolved::Found(item(not_stdin(path))));
            }
        }
        let text = texts.swap_remove(0);
        let local = path_of_file_url(&text);
        if has_scheme(&text) && local.is_none() {
            return Err(ambiguity.unwrap_or(MusicError::Address(text)));
        }
        if lacks_scheme(Path::new(&text)) && !shares::exists(&folder.join(first_name(&text))) {
            return Err(MusicError::NoScheme(text));
        }
        let path = local.unwrap_or_else(|| folder.join(&text));
        Ok(Resolved::Missing(item(not_stdin(path)), ambiguity))
    }

    /// The files that a relative path leads to from `folder`, in any spelling.
    pub(super) fn follow(&mut self, folder: &Path, path: &str) -> Vec<PathBuf> {
        match &steps(path)[..] {
            [] => Vec::new(),
            steps => self
                .listings
                .follow(folder, steps)
                .into_iter()
                .map(not_stdin)
                .collect(),
        }
    }

    /// The best matches for a location, given as bytes and as text.
    fn candidates(
        &mut self,
        folder: &Path,
        bytes: &[u8],
        text: &str,
        page: &'static Encoding,
    ) -> Vec<PathBuf> {
        let url = file_url_path(text, page);
        if url.is_none() && has_scheme(text) {
            return Vec::new();
        }
        let spellings = [
            Some(path_of(bytes)),
            (bytes != text.as_bytes()).then(|| text.into()),
            path_of_file_url(text).or_else(|| in_home(text)),
            (url.is_none() && text.contains('%')).then(|| percent_decoded(text)),
        ];
        let mut paths = spellings
            .into_iter()
            .flatten()
            .map(|path| folder.join(path));
        // While its share hangs, an entry is taken as it is written.
        let may_exist = |path: &PathBuf| {
            shares::metadata(path)
                .err()
                .is_none_or(|error| shares::is_hang(&error))
        };
        if let Some(path) = paths.find(may_exist) {
            return vec![path];
        }
        let path = url.map_or(Cow::Borrowed(text), Cow::Owned);
        let steps = steps(&path);
        if steps.last().is_none_or(Step::is_up) {
            return Vec::new();
        }
        let is_rooted = path.starts_with(['/', '\\']);
        let start = if is_rooted { Path::new("/") } else { folder };
        let found = self.listings.follow(start, &steps);
        if !found.is_empty() {
            return found;
        }
        let is_foreign = is_rooted || steps[0].is_up() || first_name(&path).ends_with([':', '~']);
        let tail = steps.rsplit(Step::is_up).next().unwrap_or_default();
        self.by_tail(folder, tail, is_foreign)
    }

    /// The files near `folder` that match the longest tail of a path.
    ///
    /// A file name alone is weak evidence, because many albums have a `01.mp3`. Unless the file lies beside the playlist, its name suffices only
    /// for a path that leads out of the playlist's folder.
    fn by_tail(&mut self, folder: &Path, steps: &[Step<'_>], is_foreign: bool) -> Vec<PathBuf> {
        let anchors = [folder.to_owned(), folder.join(".."), folder.join("../..")];
        let tail = |length: usize| &steps[steps.len() - length..];
        for length in (2..=steps.len().min(TAIL_NAMES)).rev() {
            for anchor in &anchors {
                let found = self.listings.follow(anchor, tail(length));
                if !found.is_empty() {
                    return found;
                }
            }
        }
        if steps.len() == 1 && !is_foreign {
            return Vec::new();
        }
        let library = self.libraries.entry(folder.into());
        let library = library.or_insert_with(|| library_of(folder));
        let (length, found) = self.listings.search(library, steps);
        if length > 1 {
            return found;
        }
        let beside = self.listings.follow(folder, tail(1));
        if beside.is_empty() && is_foreign {
            found
        } else {
            beside
        }
    }
}

/// The playlist's folder, or the one above if its name is like "Playlists" or "Wiedergabelisten".
fn library_of(folder: &Path) -> PathBuf {
    let real = shares::canonicalize(&Path::new(".").join(folder)).unwrap_or_default();
    let name = real.file_name().unwrap_or_default().to_string_lossy();
    if name.to_lowercase().contains("list") {
        folder.join("..")
    } else {
        folder.to_owned()
    }
}

/// The names in a path with either kind of separator.
fn steps(path: &str) -> Vec<Step<'_>> {
    let names = path.rsplit(['/', '\\']);
    let names = names.filter(|name| !matches!(*name, "" | "."));
    let mut steps: Vec<_> = names.take(MAX_STEPS).map(Step::new).collect();
    steps.reverse();
    steps
}

fn first_name(path: &str) -> &str {
    path.split(['/', '\\']).next().unwrap_or(path)
}

/// What follows the scheme of a URL that names a file, decoded.
fn file_url_path(text: &str, page: &'static Encoding) -> Option<String> {
    let (_, rest) = text.split_once(':').filter(|_| is_file_url(text))?;
    Some(decode(&percent_decode_str(rest).collect::<Vec<_>>(), page))
}

/// A location for messages: `smb://ann:secret@nas/a.mp3` becomes `nas/a.mp3`.
fn without_login(text: &str) -> String {
    let login = text.rsplit_once('@').filter(|_| has_scheme(text));
    login.map_or(text, |(_, rest)| rest).to_owned()
}

/// Keeps an entry called `-` from meaning standard input.
fn not_stdin(path: PathBuf) -> PathBuf {
    if path == Path::new("-") {
        Path::new(".").join(path)
    } else {
        path
    }
}
