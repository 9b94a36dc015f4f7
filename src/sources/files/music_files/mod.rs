//! Expansion of command-line arguments (files, folders, playlists and cue sheets) into a list of things to play.
//!
//! A file that is named explicitly is played unless its extension shows that it is not music: `send *` in an album's folder also names the
//! artwork. A missing file stays in the list, so that the sender reports it like any other file that it cannot play. So does a song
//! whose share hangs, whereas such a folder or playlist is left out with a warning.

mod budget;
mod error;
mod folders;
mod listings;
mod locator;
mod sheets;
#[cfg(test)]
mod tests;
mod words;

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};

use encoding_rs::Encoding;

use super::names::{has_scheme, is_cue_sheet, is_extra, is_music, is_system_folder};
use super::playlists::text::Text;
use super::playlists::{self, Entry, Kind};
use crate::base::address::address_of;
pub use crate::base::error::music::MusicError;
use crate::sources::item::Item;
pub(crate) use budget::MAX_DEPTH;
use budget::{Budget, MAX_FILES};
use error::Problems;
pub(crate) use folders::Contents;
use folders::Folders;
use lanradio_sys::shares;
use locator::{Locator, Resolved};
pub(crate) use sheets::SheetTags;
pub(crate) use words::lacks_scheme;

/// The music that the arguments name.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct MusicFiles {
    /// What to play, in order.
    pub files: Vec<Item>,
    /// What was named but is not music.
    pub left_out: Vec<PathBuf>,
    /// Problems that were not fatal, because there is other music to play.
    pub warnings: Vec<String>,
}

/// Finds the music that `words` name.
///
/// # Errors
/// If there is none, if an argument cannot be used, or if a limit is exceeded.
pub fn find(words: &[PathBuf]) -> Result<MusicFiles, MusicError> {
    let mut search = Search::default();
    let mut groups = Vec::new();
    for word in words {
        let path = words::resolve(word)?;
        if lacks_scheme(&path) {
            let error = MusicError::NoScheme(path.to_string_lossy().into_owned());
            match words.len() {
                1 => return Err(error),
                _ => search.problems.add(error),
            }
        }
        // `*` at the top of a disk matches its recycle bin.
        if words.len() > 1 && path.file_name().is_some_and(is_system_folder) {
            search.left_out.push(path);
            continue;
        }
        let start = search.items.len();
        let role = Role::of(&path).unwrap_or(Role::Single);
        match search.add(path.into()) {
            Err(error) if error.is_hang() => search.problems.add(error),
            added => added?,
        }
        groups.push((role, search.items.len() - start));
    }
    let files = without_repeats(search.items, &groups);
    if files.is_empty() {
        let named = search.left_out.into_iter().next().unwrap_or_default();
        let problem = search.problems.into_first();
        return Err(problem.unwrap_or(MusicError::NoMusic(named)));
    }
    Ok(MusicFiles {
        files,
        left_out: search.left_out,
        warnings: search.problems.into_warnings(),
    })
}

/// Whether a path that cannot be examined may be a folder, judging by its name.
pub(crate) fn may_be_folder(path: &Path) -> bool {
    !(is_music(path) || is_cue_sheet(path) || is_extra(path) || Kind::of_path(path).is_some())
}

/// How a path is expanded.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    /// A file, an address, standard input, or something that does not exist.
    Single,
    Folder,
    Playlist(Kind),
    CueSheet,
    /// A picture, a text or the like.
    Extra,
}

impl Role {
    /// Fails if the path's share hangs, unless its name is that of a song.
    fn of(path: &Path) -> io::Result<Role> {
        if path == Path::new("-") || address_of(path).is_some() {
            return Ok(Role::Single);
        }
        Ok(match shares::metadata(path) {
            Err(error) if shares::is_hang(&error) && !is_music(path) => return Err(error),
            Err(_) => Role::Single,
            Ok(file) if file.is_dir() => Role::Folder,
            Ok(_) if is_cue_sheet(path) => Role::CueSheet,
            Ok(_) if is_extra(path) => Role::Extra,
            Ok(_) => Kind::of_path(path).map_or(Role::Single, Role::Playlist),
        })
    }
}

/// The state of one call of [`find`].
#[derive(Default)]
struct Search {
    items: Vec<Item>,
    left_out: Vec<PathBuf>,
    problems: Problems,
    /// The real paths of the playlists that are being expanded, the outermost first.
    open_playlists: Vec<PathBuf>,
    budget: Budget,
    folders: Folders,
    locator: Locator,
}

impl Search {
    /// Adds an item, or the items that it contains.
    fn add(&mut self, item: Item) -> Result<(), MusicError> {
        let before = (self.items.len(), self.problems.count());
        let path = &item.path;
        let budget = &mut self.budget;
        let locator = &mut self.locator;
        let role = Role::of(path).map_err(|source| MusicError::Unreadable {
            path: path.clone(),
            source,
        })?;
        match role {
            Role::Single => return self.push(item),
            Role::Extra => {}
            Role::Folder => {
                let found = self.folders.walk(path, budget, locator, &mut self.problems);
                self.items.extend(found?);
            }
            Role::Playlist(kind) => self.add_playlist(path, kind)?,
            // A broken sheet must not keep `send *` from playing the files beside it.
            Role::CueSheet => match sheets::read(path, budget, locator) {
                Ok(album) => {
                    self.problems.add_all(album.problems);
                    for track in album.images.into_iter().flat_map(|image| image.tracks) {
                        self.push(track)?;
                    }
                }
                Err(error) => self.problems.tolerate(error)?,
            },
        }
        if before == (self.items.len(), self.problems.count()) {
            self.budget.spend_on(&item)?;
            self.left_out.push(item.path);
        }
        Ok(())
    }

    fn push(&mut self, item: Item) -> Result<(), MusicError> {
        self.budget.spend_on(&item)?;
        self.items.push(item);
        Ok(())
    }

    fn add_playlist(&mut self, path: &Path, kind: Kind) -> Result<(), MusicError> {
        self.budget.spend_list()?;
        let real = shares::canonicalize(path).unwrap_or_else(|_| path.to_owned());
        if self.open_playlists.contains(&real) || self.open_playlists.len() == MAX_DEPTH {
            return Err(MusicError::Circle(path.to_owned()));
        }
        let (entries, page) = read_playlist(path, kind, &mut self.budget)?;
        self.open_playlists.push(real);
        let added = self.add_entries(path, entries, page);
        self.open_playlists.pop();
        added
    }

    fn add_entries(
        &mut self,
        playlist: &Path,
        entries: Vec<Entry>,
        page: &'static Encoding,
    ) -> Result<(), MusicError> {
        let folder = playlist.parent().unwrap_or(Path::new(""));
        let start = self.items.len();
        let count = entries.len();
        let mut missing = 0;
        for entry in entries {
            let added = match self.locator.resolve(folder, entry, page) {
                Ok(Resolved::Found(item)) => self.add(item),
                Ok(Resolved::Missing(item, problem)) => {
                    missing += usize::from(problem.is_none());
                    self.problems.add_all(problem);
                    self.push(item)
                }
                Err(error) => Err(error),
            };
            added.or_else(|error| self.problems.tolerate(error))?;
        }
        // One message with the remedy serves better than a warning for each entry.
        if missing == count && count > 0 {
            self.items.truncate(start + 1);
            self.problems.add(MusicError::NoneFound(playlist.into()));
        }
        Ok(())
    }
}

/// The entries of a playlist, and the code page of its paths. The content overrules the `kind` that the extension suggests.
fn read_playlist(
    path: &Path,
    kind: Kind,
    budget: &mut Budget,
) -> Result<(Vec<Entry>, &'static Encoding), MusicError> {
    let bytes = budget.read(path)?;
    let kind = Kind::sniff(&bytes).unwrap_or(kind);
    let unusable = |source| MusicError::Playlist {
        path: path.to_owned(),
        source,
    };
    let text = Text::new(&bytes).map_err(|error| unusable(error.into()))?;
    let mut entries = playlists::parse(kind, &bytes, MAX_FILES).map_err(unusable)?;
    budget.spend_entries(entries.iter().map(|entry| 1 + entry.mirrors.len()).sum())?;
    let has_line = |tag: &[u8]| text.lines().any(|line| line.starts_with(tag));
    if kind == Kind::M3u && has_line(b"#EXT-X-") {
        // A master playlist lists the same radio at several bitrates. A media playlist lists segments, which expire.
        let is_address = |entry: &Entry| has_scheme(&text.decode(&entry.location));
        if has_line(b"#EXT-X-STREAM-INF") && entries.iter().all(is_address) {
            entries.truncate(1);
        } else if has_line(b"#EXT-X-STREAM-INF") || has_line(b"#EXT-X-TARGETDURATION") {
            return Err(MusicError::Hls(path.to_owned()));
        }
    }
    Ok((entries, text.page()))
}

/// Drops the repeats that arise when `*` names an album's files along with its playlist or cue sheet.
///
/// If a cue sheet divides a file, only the tracks of the first such sheet are kept. Otherwise, a file that is named directly is dropped
/// from the lists. `groups` has the role and the number of items of each argument.
fn without_repeats(mut items: Vec<Item>, groups: &[(Role, usize)]) -> Vec<Item> {
    let is_list = |role| matches!(role, Role::Playlist(_) | Role::CueSheet);
    if groups.len() == 1 || !groups.iter().any(|(role, _)| is_list(*role)) {
        return items;
    }
    let group_of_each = groups
        .iter()
        .enumerate()
        .flat_map(|(group, (role, count))| std::iter::repeat_n((group, *role), *count));
    let real_paths = items
        .iter()
        .map(|item| shares::canonicalize(&item.path).ok());
    let files: Vec<_> = real_paths.zip(group_of_each).collect();
    // For each file that is named or divided: the argument that divides it, if any.
    let mut claims: HashMap<&Path, Option<usize>> = HashMap::new();
    for (item, (file, (group, role))) in items.iter().zip(&files) {
        let divides = *role == Role::CueSheet && item.part.is_some();
        if let Some(file) = file.as_deref().filter(|_| divides || !is_list(*role)) {
            let divider = claims.entry(file).or_default();
            *divider = divider.or(divides.then_some(*group));
        }
    }
    let mut kept = files.iter().map(|(file, (group, role))| {
        match file.as_deref().and_then(|file| claims.get(file)) {
            Some(Some(divider)) => divider == group,
            Some(None) => !is_list(*role),
            None => true,
        }
    });
    items.retain(|_| kept.next().unwrap_or(true));
    items
}
