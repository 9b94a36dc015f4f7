//! The music in a folder and its subfolders, in natural order: track 2 before track 10, and disc 1 before disc 2.
//!
//! Links are followed. Each real folder is read only once, so that a tree of links reaches the limit without waiting for the disk.

use std::cmp::Ordering;
use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::fs::{self, DirEntry, FileType};
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::budget::{Budget, MAX_DEPTH, MAX_FILES, MAX_FOLDERS};
use super::error::Problems;
use super::locator::Locator;
use super::sheets;
use crate::base::error::music::MusicError;
use crate::sources::files::names::{is_clutter, is_cue_sheet, is_music};
use crate::sources::item::Item;
use lanradio_sys::shares;
use lanradio_sys::system::files::{is_marked_hidden, is_placeholder};

/// The most songs and subfolders in one folder.
const MAX_CHILDREN: usize = MAX_FILES + MAX_FOLDERS;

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
    /// The errors of the first cue sheets that cannot be read. Their files are among the songs, undivided.
    pub(crate) failed_sheets: Vec<MusicError>,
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
        shares::run(folder, |folder| fs::read_dir(folder).map(drop)).map_err(|source| {
            MusicError::Unreadable {
                path: folder.to_owned(),
                source,
            }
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
        let real = shares::canonicalize(folder).unwrap_or_else(|_| folder.to_owned());
        walk.visit(folder, &real)?;
        Ok(walk.items)
    }
}

impl Contents {
    /// Reads the folder with the real path `folder`. Cue sheets are ignored if their real paths are not below `top`, or if
    /// reading them would download them.
    pub(crate) fn within(folder: &Path, top: &Path) -> io::Result<Contents> {
        let listed = shares::run_if_remote(folder, list)?;
        let mut problems = Problems::default();
        let mut walk = Walk {
            folders: &mut Folders::default(),
            budget: &mut Budget::default(),
            locator: &mut Locator::default(),
            problems: &mut problems,
            ancestors: Vec::new(),
            items: Vec::new(),
        };
        let mut children = examine(folder, listed).map_err(io::Error::other)?;
        let may_read = |sheet: &Path| {
            shares::canonicalize(sheet).is_ok_and(|real| real.starts_with(top))
                && !shares::metadata(sheet).is_ok_and(|file| is_placeholder(&file))
        };
        children.retain(|child| {
            !matches!(child.kind, ChildKind::CueSheet) || may_read(&folder.join(&child.name))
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
        contents.failed_sheets = problems.into_errors();
        Ok(contents)
    }
}

impl Walk<'_> {
    /// Adds the music below the real path `real`, which the walk has reached by the path `folder`.
    fn visit(&mut self, folder: &Path, real: &Path) -> Result<(), MusicError> {
        self.budget.spend_folder()?;
        let is_cycle = self.ancestors.iter().any(|above| above == real.as_os_str());
        if is_cycle {
            return Ok(());
        }
        if self.ancestors.len() == MAX_DEPTH {
            self.problems
                .add(MusicError::TooDeep(folder.to_owned(), MAX_DEPTH));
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
        let listed = shares::run(real, list).unwrap_or_else(|source| {
            if shares::is_hang(&source) {
                let path = real.to_owned();
                self.problems.add(MusicError::Unreadable { path, source });
            }
            Vec::new()
        });
        let children: Rc<[Child]> = self.divided(real, examine(real, listed)?)?.into();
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

/// The names in a folder that may be songs, cue sheets or subfolders. There is at most one more than the limit.
///
/// It touches none of them, because a share that hangs may be mounted there.
fn list(folder: &Path) -> io::Result<Vec<(OsString, FileType)>> {
    let wanted = |entry: DirEntry| {
        shares::step();
        let (name, file_type) = (entry.file_name(), entry.file_type().ok()?);
        let path = Path::new(&name);
        let may_count = !file_type.is_file() || is_music(path) || is_cue_sheet(path);
        (may_count && !is_clutter(&name) && !is_marked_hidden(&entry)).then_some((name, file_type))
    };
    let entries = fs::read_dir(folder)?.map_while(Result::ok);
    Ok(entries.filter_map(wanted).take(MAX_CHILDREN + 1).collect())
}

/// The songs, cue sheets and subfolders among the names in a folder, sorted.
fn examine(folder: &Path, listed: Vec<(OsString, FileType)>) -> Result<Vec<Child>, MusicError> {
    if listed.len() > MAX_CHILDREN {
        return Err(MusicError::TooMany(MAX_FILES));
    }
    let child = |(name, file_type): (OsString, FileType)| {
        let kind = kind_of(&folder.join(&name), file_type)?;
        Some(Child { name, kind })
    };
    let mut children: Vec<Child> = listed.into_iter().filter_map(child).collect();
    children.sort_by_cached_key(|child| ReadingOrder::of(&child.name));
    Ok(children)
}

fn kind_of(path: &Path, own_type: FileType) -> Option<ChildKind> {
    let is_link = own_type.is_symlink();
    let file_type = match is_link.then(|| shares::metadata(path)) {
        None => own_type,
        Some(Ok(target)) => target.file_type(),
        // A link to a share that hangs is judged by its name.
        Some(Err(error)) if !shares::is_hang(&error) => return None,
        Some(Err(_)) if is_music(path) => return Some(ChildKind::Song),
        Some(Err(_)) => return Some(ChildKind::Link(path.into())),
    };
    if file_type.is_dir() && is_link {
        let target = shares::canonicalize(path).unwrap_or_else(|_| path.into());
        Some(ChildKind::Link(target.into()))
    } else if file_type.is_dir() {
        Some(ChildKind::Folder)
    } else if file_type.is_file() && is_music(path) {
        Some(ChildKind::Song)
    } else {
        (file_type.is_file() && is_cue_sheet(path)).then_some(ChildKind::CueSheet)
    }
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
