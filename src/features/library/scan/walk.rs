//! The songs and playlist files of a root, one folder at a time, so that a large library is never in memory as a list of paths.

use std::collections::{HashMap, VecDeque};
use std::ffi::OsStr;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use super::playlists;
use super::reading::{Failure, identify, sheet_tags, stamp_with};
use super::root::{Root, locator};
use crate::features::library::omissions::{Omissions, Reason};
use crate::features::library::upload_folder::{LISTED_IN, StoredUpload, library_path};
use crate::sources::files::artwork::Pictures;
use crate::sources::files::mirror;
use crate::sources::files::music_files::{Contents, MAX_DEPTH, MusicError, SheetTags};
use crate::sources::files::names::{is_clutter, text_of};
use crate::sources::files::origin::Origins;
use crate::sources::item::Item;
use lanradio_catalog::Record;
use lanradio_media::text::of_path;
use lanradio_sys::shares;
use lanradio_sys::system::files::is_placeholder;

/// A song, before its file is read.
pub(super) struct Found {
    /// The song's item, with its real path.
    pub(super) item: Item,
    /// The song's record, without the fields that come from tags.
    pub(super) record: Record,
    /// What its cue sheet says about it, if it has one.
    pub(super) sheet: SheetTags,
    /// Reading the file would download it.
    pub(super) is_placeholder: bool,
}

/// A playlist file, before it is read.
pub(super) struct FoundPlaylist {
    pub(super) real: PathBuf,
    /// Its path in the library.
    pub(super) path: String,
}

pub(super) struct Walk<'a> {
    origins: Origins,
    /// The real path of the offered folder, or the folder that all named files are in or below.
    top: PathBuf,
    /// The folders still to be read, the next one last.
    folders: Vec<PathBuf>,
    /// The songs still to be found in the current folder, or in the list, each with its number in a cue sheet or the list.
    songs: VecDeque<(Item, usize)>,
    /// Songs that are links. They come last, so that a file is listed under its own name if possible.
    links: VecDeque<(Item, usize)>,
    /// What the cue sheets of the current folder say about its files.
    sheet_tags: HashMap<PathBuf, SheetTags>,
    /// The uploads still to be found.
    uploads: Vec<StoredUpload>,
    /// The pictures of the latest song's folder.
    pictures: Option<Pictures>,
    root: &'a Root,
    /// The paths in the library, with a final slash, of folders and files that exist but could not be examined.
    pub(super) unreadable: Vec<String>,
    /// The playlist files that have been found, for the caller to take.
    pub(super) playlists: Vec<FoundPlaylist>,
    pub(super) omissions: Omissions,
}

impl<'a> Walk<'a> {
    pub(super) fn new(root: &'a Root) -> Walk<'a> {
        let mut uploads = Vec::new();
        let mut unreadable = Vec::new();
        let (top, folders, songs) = match root {
            Root::Folder(folder) => {
                let real = shares::canonicalize(folder).unwrap_or_else(|_| folder.clone());
                (real.clone(), vec![real], VecDeque::new())
            }
            Root::Files(items) => {
                let songs = items.iter().cloned().zip(0..).collect();
                (common_folder(items), Vec::new(), songs)
            }
            Root::Uploads(folder) => {
                match folder.list() {
                    Ok(listed) => uploads = listed,
                    Err(_) => unreadable.push(format!("{LISTED_IN}/")),
                }
                (folder.path().into(), Vec::new(), VecDeque::new())
            }
        };
        Walk {
            origins: Origins::new(),
            top,
            folders,
            songs,
            links: VecDeque::new(),
            sheet_tags: HashMap::new(),
            uploads,
            pictures: None,
            root,
            unreadable,
            playlists: Vec::new(),
            omissions: Omissions::default(),
        }
    }

    /// The ways in which a playlist may spell the offered folder's path: as it was offered, and without links.
    pub(super) fn tops(&self) -> Vec<String> {
        let offered = match self.root {
            Root::Folder(folder) => std::path::absolute(folder).ok(),
            Root::Files(_) | Root::Uploads(_) => None,
        };
        let text = |top: &PathBuf| text_of(mirror::original(top)).replace('\\', "/");
        offered.iter().chain([&self.top]).map(text).collect()
    }

    fn enter(&mut self, folder: &Path) {
        let contents = match Contents::within(folder, &self.top) {
            Ok(contents) => contents,
            Err(error) => return self.note_unreadable(folder, &error),
        };
        for error in &contents.failed_sheets {
            match error {
                MusicError::Unreadable { path, source } => {
                    self.omit(Failure::of(source).reason(), path)
                }
                MusicError::CueSheet { path, .. } => self.omit(Reason::Damaged, path),
                _ => {}
            }
        }
        for tracks in contents.songs.chunk_by(|a, b| a.path == b.path) {
            self.songs.extend(tracks.iter().cloned().zip(1..));
        }
        self.sheet_tags = contents.sheet_tags;
        if folder.components().count() + 1 < self.top.components().count() + MAX_DEPTH {
            self.folders.extend(contents.folders.into_iter().rev());
        } else {
            for deep in &contents.folders {
                self.omit(Reason::PathTooLong, deep);
            }
        }
        for (path, is_link) in
            shares::run_if_remote(folder, playlists_and_links).unwrap_or_default()
        {
            self.examine_other(&path, is_link);
        }
    }

    /// Notes a playlist, or a link that hides music.
    fn examine_other(&mut self, path: &Path, is_link: bool) {
        let is_playlist = playlists::kind_of(path).is_some();
        let real = if is_link {
            shares::canonicalize(path).ok()
        } else {
            Some(path.to_owned())
        };
        match real {
            Some(real) if real.starts_with(&self.top) => {
                if is_playlist {
                    let path = self.library_path(path);
                    self.playlists.push(FoundPlaylist { real, path });
                }
            }
            // A link to a song is examined with the songs, and other files do not matter.
            Some(real) if !is_playlist && !real.is_dir() => {}
            Some(_) | None => self.omit(Reason::BadLink, path),
        }
    }

    /// Examines a song in a folder. A link is deferred to the end instead.
    fn examine_in_folder(&mut self, item: Item, number: usize) -> io::Result<Option<Found>> {
        let file = shares::run_if_remote(&item.path, |path| fs::symlink_metadata(path))?;
        if file.is_symlink() {
            self.links.push_back((item, number));
            return Ok(None);
        }
        Ok(self.found(item.path.clone(), &file, item, number))
    }

    /// Examines a link, or a file that the user has named.
    fn examine_resolved(&mut self, mut item: Item, number: usize) -> Option<Found> {
        item.path = std::path::absolute(&item.path).ok()?;
        let real = shares::canonicalize(&item.path).ok()?;
        if matches!(self.root, Root::Folder(_)) && !real.starts_with(&self.top) {
            self.omit(Reason::BadLink, &item.path);
            return None;
        }
        let file = shares::run_if_remote(&real, |real| fs::metadata(real)).ok()?;
        self.found(real, &file, item, number)
    }

    /// An upload has its id and its path in the library from the name of its file, and has no artwork beside it.
    fn examine_upload(&self, upload: StoredUpload) -> Option<Found> {
        let item = Item::of_upload(&self.top.join(&upload.file_name));
        let record = Record {
            id: upload.song,
            source: upload.song.0,
            path: library_path(&upload.name),
            locator: format!("{}{}", Record::UPLOADED, upload.file_name),
            ..identify(&self.origins, &item, &item.path, &upload.metadata)?
        };
        Some(Found {
            item,
            record,
            sheet: SheetTags::new(),
            is_placeholder: false,
        })
    }

    fn found(
        &mut self,
        real: PathBuf,
        file: &fs::Metadata,
        mut item: Item,
        number: usize,
    ) -> Option<Found> {
        let mut record = identify(&self.origins, &item, &real, file)?;
        let path = self.relative(&item.path);
        record.path = of_path(&path).into_owned();
        let (number, within) = match self.root {
            Root::Folder(_) | Root::Uploads(_) => {
                record.locator = locator(&path, item.part.as_deref());
                (number, Some(self.top.as_path()))
            }
            Root::Files(items) => {
                record.locator = number.to_string();
                let earlier = items[..number].iter().rev();
                let of_file = earlier.take_while(|other| other.path == items[number].path);
                (
                    1 + of_file.take_while(|other| other.part.is_some()).count(),
                    None,
                )
            }
        };
        if item.part.is_some() {
            record.track = u16::try_from(number).ok();
            let extension = Path::new(&record.path)
                .extension()
                .map_or(0, |extension| extension.len() + 1);
            record
                .path
                .insert_str(record.path.len() - extension, &format!(" #{number}"));
        }
        let folder = item.path.parent()?;
        self.pictures
            .take_if(|pictures| pictures.folder() != folder);
        let pictures = self
            .pictures
            .get_or_insert_with(|| Pictures::of(folder, within));
        record.has_artwork_file = pictures.has_one_for(&item.path);
        let sheet = sheet_tags(&item, self.sheet_tags.get(&item.path));
        record.stamp = stamp_with(record.stamp, &sheet);
        item.path = real;
        Some(Found {
            item,
            record,
            sheet,
            is_placeholder: is_placeholder(file),
        })
    }

    /// The bytes of a path below the top, with `/` on every system.
    fn relative(&self, path: &Path) -> Vec<u8> {
        let below = path.strip_prefix(&self.top).ok();
        let below = below.filter(|below| !below.iter().any(|name| name == ".."));
        match below {
            Some(below) => {
                let names: Vec<&[u8]> = below.iter().map(OsStr::as_encoded_bytes).collect();
                names.join(&b'/')
            }
            None => path
                .file_name()
                .unwrap_or_default()
                .as_encoded_bytes()
                .to_vec(),
        }
    }

    fn library_path(&self, path: &Path) -> String {
        of_path(&self.relative(path)).into_owned()
    }

    fn note_unreadable(&mut self, path: &Path, error: &io::Error) {
        if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) {
            return;
        }
        let reason = match error
            .get_ref()
            .and_then(|inner| inner.downcast_ref::<MusicError>())
        {
            Some(MusicError::TooMany(_)) => Reason::TooManySongs,
            Some(_) => Reason::PlaylistTooLarge,
            None => Failure::of(error).reason(),
        };
        self.omit(reason, path);
        self.unreadable.push(self.library_path(path) + "/");
    }

    fn omit(&mut self, reason: Reason, path: &Path) {
        self.omissions.add(reason, &self.library_path(path));
    }
}

impl Iterator for Walk<'_> {
    type Item = Found;

    fn next(&mut self) -> Option<Found> {
        loop {
            let found = if let Some((item, number)) = self.songs.pop_front() {
                let path = item.path.clone();
                match self.root {
                    Root::Files(_) => self.examine_resolved(item, number),
                    Root::Folder(_) | Root::Uploads(_) => self
                        .examine_in_folder(item, number)
                        .unwrap_or_else(|error| {
                            self.note_unreadable(&path, &error);
                            None
                        }),
                }
            } else if let Some(upload) = self.uploads.pop() {
                self.examine_upload(upload)
            } else if let Some(folder) = self.folders.pop() {
                self.enter(&folder);
                None
            } else {
                let (item, number) = self.links.pop_front()?;
                self.examine_resolved(item, number)
            };
            if found.is_some() {
                return found;
            }
        }
    }
}

/// The playlist files and the links in a folder, each with whether it is a link.
fn playlists_and_links(folder: &Path) -> io::Result<Vec<(PathBuf, bool)>> {
    let entries = fs::read_dir(folder)?.map_while(Result::ok);
    let entries = entries.filter_map(|entry| {
        shares::step();
        let name = entry.file_name();
        let is_link = entry.file_type().is_ok_and(|kind| kind.is_symlink());
        let is_wanted = is_link || playlists::kind_of(name.as_ref()).is_some();
        (is_wanted && !is_clutter(&name)).then(|| (entry.path(), is_link))
    });
    Ok(entries.collect())
}

/// The deepest folder that contains all the items.
fn common_folder(items: &[Item]) -> PathBuf {
    let paths = items
        .iter()
        .filter_map(|item| std::path::absolute(&item.path).ok());
    let folders = paths.filter_map(|path| Some(path.parent()?.to_owned()));
    let common = folders.reduce(|common, folder| {
        let shared = common.ancestors().find(|above| folder.starts_with(above));
        shared.map(Path::to_owned).unwrap_or_default()
    });
    common.unwrap_or_default()
}
