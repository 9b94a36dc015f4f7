//! The music in a folder and its subfolders, in natural order: track 2 before track 10, and disc 1 before disc 2.
//!
//! Links are followed. Each real folder is read only once, so that a tree of links reaches the limit without waiting for the disk.

use std::cmp::Ordering;
use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use walkdir::WalkDir;

use super::budget::{Budget, MAX_DEPTH, MAX_FILES, MAX_FOLDERS};
use super::error::Problems;
use super::locator::Locator;
use super::sheets;
use crate::error::music::MusicError;
use crate::sources::files::names::{is_clutter, is_cue_sheet, is_music};
use crate::sources::item::Item;
use lanradio_sys::system::files::is_marked_hidden;

/// The folders that have been read, by their real paths.
#[derive(Default)]
pub(super) struct Folders(HashMap<OsString, Rc<[Child]>>);

/// What the library lists of one folder.
#[derive(Default)]
pub(crate) struct Contents {
    /// The same songs that `lanradio send` would find. They may be links to anywhere.
    pub(crate) songs: Vec<Item>,
    /// The subfolders, without links to folders.
    pub(crate) folders: Vec<PathBuf>,
}

struct Child {
    name: OsString,
    kind: ChildKind,
}

enum ChildKind {
    Song,
    /// A file that a cue sheet divides into these tracks.
    Image(Box<[Item]>),
    CueSheet,
    Folder,
    /// A link to the folder with this real path.
    Link(Box<Path>),
}

/// One walk through a tree.
struct Walk<'a> {
    folders: &'a mut Folders,
    budget: &'a mut Budget,
    locator: &'a mut Locator,
    problems: &'a mut Problems,
    /// The real paths of the folders above the current one.
    ancestors: Vec<OsString>,
    items: Vec<Item>,
}

impl Folders {
    /// The music in and below `folder`. Subfolders that cannot be read are skipped.
    pub(super) fn walk(
        &mut self,
        folder: &Path,
        budget: &mut Budget,
        locator: &mut Locator,
        problems: &mut Problems,
    ) -> Result<Vec<Item>, MusicError> {
        fs::read_dir(folder).map_err(|source| MusicError::Unreadable {
            path: folder.to_owned(),
            source,
        })?;
        let mut walk = Walk {
            folders: self,
            budget,
            locator,
            problems,
            ancestors: Vec::new(),
            items: Vec::new(),
        };
        // Some network drives on Windows have no canonical path.
        let real = fs::canonicalize(folder).unwrap_or_else(|_| folder.to_owned());
        walk.visit(folder, &real)?;
        Ok(walk.items)
    }
}

impl Contents {
    /// Reads the folder with the real path `folder`. Cue sheets whose real paths are not below `top` are ignored.
    pub(crate) fn within(folder: &Path, top: &Path) -> io::Result<Contents> {
        fs::read_dir(folder)?;
        let mut walk = Walk {
            folders: &mut Folders::default(),
            budget: &mut Budget::default(),
            locator: &mut Locator::default(),
            problems: &mut Problems::default(),
            ancestors: Vec::new(),
            items: Vec::new(),
        };
        let mut children = read(folder).map_err(io::Error::other)?;
        children.retain(|child| {
            let real = || fs::canonicalize(folder.join(&child.name));
            !matches!(child.kind, ChildKind::CueSheet)
                || real().is_ok_and(|real| real.starts_with(top))
        });
        let mut contents = Contents::default();
        for child in walk.divided(folder, children).map_err(io::Error::other)? {
            let path = folder.join(&child.name);
            match child.kind {
                ChildKind::Song => contents.songs.push(path.into()),
                ChildKind::Image(tracks) => contents.songs.extend(tracks),
                ChildKind::Folder => contents.folders.push(path),
                ChildKind::CueSheet | ChildKind::Link(_) => {}
            }
        }
        Ok(contents)
    }
}

impl Walk<'_> {
    /// Adds the music below the real path `real`, which the walk has reached by the path `folder`.
    fn visit(&mut self, folder: &Path, real: &Path) -> Result<(), MusicError> {
        self.budget.spend_folder()?;
        let is_cycle = self.ancestors.iter().any(|above| above == real.as_os_str());
        if is_cycle || self.ancestors.len() == MAX_DEPTH {
            return Ok(());
        }
        let children = self.children(real)?;
        self.ancestors.push(real.into());
        for child in children.iter() {
            let path = folder.join(&child.name);
            match &child.kind {
                ChildKind::Song => self.push(path.into())?,
                ChildKind::Image(tracks) => {
                    for track in tracks {
                        self.push(Item {
                            path: path.clone(),
                            ..track.clone()
                        })?;
                    }
                }
                ChildKind::CueSheet => {}
                ChildKind::Folder => self.visit(&path, &real.join(&child.name))?,
                ChildKind::Link(target) => self.visit(&path, target)?,
            }
        }
        self.ancestors.pop();
        Ok(())
    }

    fn push(&mut self, item: Item) -> Result<(), MusicError> {
        self.budget.spend_on(&item)?;
        self.items.push(item);
        Ok(())
    }

    fn children(&mut self, real: &Path) -> Result<Rc<[Child]>, MusicError> {
        if let Some(children) = self.folders.0.get(real.as_os_str()) {
            return Ok(Rc::clone(children));
        }
        let children: Rc<[Child]> = self.divided(real, read(real)?)?.into();
        self.folders.0.insert(real.into(), Rc::clone(&children));
        Ok(children)
    }

    /// The children of a folder, with its cue sheets applied to their files.
    fn divided(&mut self, real: &Path, mut children: Vec<Child>) -> Result<Vec<Child>, MusicError> {
        let sheets = children.extract_if(.., |child| matches!(child.kind, ChildKind::CueSheet));
        let mut images = self.images(real, sheets.collect())?;
        for child in &mut children {
            if let (ChildKind::Song, Some(tracks)) = (&child.kind, images.remove(&child.name)) {
                child.kind = ChildKind::Image(tracks.into());
            }
        }
        Ok(children)
    }

    /// The tracks of each file in `folder` that a cue sheet divides. Of several sheets for one file, the first counts.
    fn images(
        &mut self,
        folder: &Path,
        sheets: Vec<Child>,
    ) -> Result<HashMap<OsString, Vec<Item>>, MusicError> {
        let mut images = HashMap::new();
        for sheet in sheets {
            // A sheet whose audio file has been deleted is common and harmless, so missing files are not reported.
            let tracks = match sheets::read(&folder.join(sheet.name), self.budget, self.locator) {
                Ok(album) => album.tracks,
                Err(error) => {
                    self.problems.tolerate(error)?;
                    continue;
                }
            };
            for tracks in tracks.chunk_by(|a, b| a.path == b.path) {
                if let [first, _, ..] = tracks
                    && let Ok(name) = first.path.strip_prefix(folder)
                {
                    images.entry(name.into()).or_insert_with(|| tracks.to_vec());
                }
            }
        }
        Ok(images)
    }
}

/// The songs, cue sheets and subfolders of one folder, sorted.
fn read(folder: &Path) -> Result<Vec<Child>, MusicError> {
    let mut children = Vec::new();
    let entries = WalkDir::new(folder).min_depth(1).max_depth(1);
    for entry in entries.into_iter().flatten() {
        if is_clutter(entry.file_name()) || is_marked_hidden(&entry) {
            continue;
        }
        let path = entry.path();
        let is_link = entry.path_is_symlink();
        let file_type = if is_link {
            fs::metadata(path).ok().map(|target| target.file_type())
        } else {
            Some(entry.file_type())
        };
        let kind = match file_type {
            Some(found) if found.is_file() && is_music(path) => ChildKind::Song,
            Some(found) if found.is_file() && is_cue_sheet(path) => ChildKind::CueSheet,
            Some(found) if found.is_dir() && is_link => {
                let target: PathBuf = fs::canonicalize(path).unwrap_or_else(|_| path.into());
                ChildKind::Link(target.into())
            }
            Some(found) if found.is_dir() => ChildKind::Folder,
            _ => continue,
        };
        if children.len() == MAX_FILES + MAX_FOLDERS {
            return Err(MusicError::TooMany(MAX_FILES));
        }
        let name = entry.file_name().to_owned();
        children.push(Child { name, kind });
    }
    children.sort_by_cached_key(|child| ReadingOrder::of(&child.name));
    Ok(children)
}

/// A sort key in which numbers count by their value, and letter case only breaks ties.
#[derive(PartialEq, Eq)]
struct ReadingOrder {
    lower_case: String,
    name: OsString,
}

impl ReadingOrder {
    fn of(name: &OsStr) -> ReadingOrder {
        ReadingOrder {
            lower_case: name.to_string_lossy().to_lowercase(),
            name: name.to_owned(),
        }
    }
}

impl Ord for ReadingOrder {
    fn cmp(&self, other: &ReadingOrder) -> Ordering {
        alphanumeric_sort::compare_str(&self.lower_case, &other.lower_case)
            .then_with(|| self.name.cmp(&other.name))
    }
}

impl PartialOrd for ReadingOrder {
    fn partial_cmp(&self, other: &ReadingOrder) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
