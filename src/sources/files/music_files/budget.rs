//! Limits on the time and memory that finding the music may take.
//!
//! Links and nested playlists multiply, so a few small files can describe billions of songs. Work is therefore counted as it is done, over all
//! arguments together.

use std::io::Read;
use std::path::Path;

use crate::base::error::music::MusicError;
use crate::sources::item::Item;
use lanradio_sys::shares::WatchedFile;

/// The capacity of the queue.
pub(super) const MAX_FILES: usize = 100_000;
/// The maximum number of folder visits. A folder counts each time that a link or a playlist leads to it.
pub(super) const MAX_FOLDERS: usize = 100_000;
/// How deeply folders, and playlists, may be nested.
pub(crate) const MAX_DEPTH: usize = 32;
/// The maximum size of one playlist: 100,000 entries with their titles.
pub(super) const MAX_LIST_BYTES: usize = 16 << 20;
/// The maximum number of playlists and cue sheets. A large library has one for each album.
const MAX_LISTS: usize = 20_000;
/// The maximum number of entries in all playlists, including entries that name further playlists.
const MAX_ENTRIES: usize = MAX_FILES + MAX_LISTS;
/// The maximum size of all playlists together, and separately of all paths and addresses that are kept.
const MAX_TOTAL_BYTES: usize = 24 << 20;

/// The work done so far.
#[derive(Default)]
pub(super) struct Budget {
    files: usize,
    path_bytes: usize,
    folders: usize,
    lists: usize,
    list_bytes: usize,
    entries: usize,
}

impl Budget {
    /// Counts an item that is kept.
    pub(super) fn spend_on(&mut self, item: &Item) -> Result<(), MusicError> {
        let mirrors: usize = item.mirrors.iter().map(String::len).sum();
        self.files += 1;
        self.path_bytes += item.path.as_os_str().len() + mirrors;
        let fits = self.files <= MAX_FILES && self.path_bytes <= MAX_TOTAL_BYTES;
        fits.then_some(()).ok_or(MusicError::TooMany(MAX_FILES))
    }

    /// Counts a visit to a folder.
    pub(super) fn spend_folder(&mut self) -> Result<(), MusicError> {
        self.folders += 1;
        let fits = self.folders <= MAX_FOLDERS;
        fits.then_some(())
            .ok_or(MusicError::TooManyFolders(MAX_FOLDERS))
    }

    /// Counts a visit to a playlist or cue sheet.
    pub(super) fn spend_list(&mut self) -> Result<(), MusicError> {
        self.lists += 1;
        self.check_lists()
    }

    /// Counts the entries of a playlist or cue sheet.
    pub(super) fn spend_entries(&mut self, count: usize) -> Result<(), MusicError> {
        self.entries += count;
        self.check_lists()
    }

    /// Reads a playlist or cue sheet, and counts its bytes.
    pub(super) fn read(&mut self, path: &Path) -> Result<Vec<u8>, MusicError> {
        let unreadable = |source| MusicError::Unreadable {
            path: path.to_owned(),
            source,
        };
        let file = WatchedFile::new(path);
        // This comes first, because opening a FIFO blocks.
        let metadata = file.metadata().map_err(unreadable)?;
        if !metadata.is_file() {
            return Err(MusicError::NotAFile(path.to_owned()));
        }
        if metadata.len() > MAX_LIST_BYTES as u64 {
            return Err(MusicError::TooLarge(path.to_owned(), MAX_LIST_BYTES));
        }
        // The file may be growing.
        let mut bytes = Vec::with_capacity(metadata.len() as usize);
        let mut file = file.open().map_err(unreadable)?.take(metadata.len());
        file.read_to_end(&mut bytes).map_err(unreadable)?;
        self.list_bytes += bytes.len();
        self.check_lists().map(|()| bytes)
    }

    fn check_lists(&self) -> Result<(), MusicError> {
        let fits = self.lists <= MAX_LISTS
            && self.entries <= MAX_ENTRIES
            && self.list_bytes <= MAX_TOTAL_BYTES;
        fits.then_some(()).ok_or(MusicError::TooManyLists)
    }
}
