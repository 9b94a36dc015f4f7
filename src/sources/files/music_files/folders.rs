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
use super::sheets::{self, Image, SheetTags};
use crate::base::error::music::MusicError;
use crate::sources::files::names::{is_clutter, is_cue_sheet, is_music};
use crate::sources::item::Item;
use lanradio_sys::shares;
use lanradio_sys::system::files::{is_marked_hidden, is_placeholder};

/// The most songs and subfolders in one folder.
const MAX_CHILDREN: usize = MAX_FILES + MAX_FOLDERS;
/// Opening every file would slow down a large collection. So a FLAC file is searched for a cue sheet only if it has at least this size, which
/// is about ten minutes of a CD, or if its folder has at most [`FEW_CHILDREN`] songs and subfolders.
const IMAGE_BYTES: u64 = 64 << 20;
const FEW_CHILDREN: usize = 8;

/// The folders that have been read, by their real paths.
#[derive(Default)]
pub(super) struct Folders(HashMap<OsString, Rc<[Child]>>);

/// What the library lists of one folder.
#[derive(Default)]
pub(crate) struct Contents {
    /// The same songs that `lanradio send` would find. They may be links to anywhere.
    pub(crate) songs: Vec<Item>,
    /// What the cue sheets say about the files among them.
    pub(crate) sheet_tags: HashMap<PathBuf, SheetTags>,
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
    /// A file that a cue sheet describes.
    Image(Box<Image>),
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
        let children = examine(folder, listed).map_err(io::Error::other)?;
        let may_read = |sheet: &Path| {
            shares::canonicalize(sheet).is_ok_and(|real| real.starts_with(top))
                && !shares::metadata(sheet).is_ok_and(|file| is_placeholder(&file))
        };
        let mut contents = Contents::default();
        for child in walk
            .divided(folder, children, may_read)
            .map_err(io::Error::other)?
        {
            let path = folder.join(&child.name);
            match child.kind {
                ChildKind::Song => contents.songs.push(path.into()),
                ChildKind::Image(image) => {
                    contents.songs.extend(image.tracks);
                    contents.sheet_tags.insert(path, image.tags);
                }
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
                ChildKind::Image(image) => {
                    for track in &image.tracks {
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
        let children: Rc<[Child]> = self.divided(real, examine(real, listed)?, |_| true)?.into();
        self.folders.0.insert(real.into(), Rc::clone(&children));
        Ok(children)
    }

    /// The children of a folder, with the cue sheets beside or inside its files applied to them, as far as it `may_read` those.
    fn divided(
        &mut self,
        real: &Path,
        mut children: Vec<Child>,
        may_read: impl Fn(&Path) -> bool,
    ) -> Result<Vec<Child>, MusicError> {
        let sheets = children.extract_if(.., |child| matches!(child.kind, ChildKind::CueSheet));
        let sheets = sheets.filter(|sheet| may_read(&real.join(&sheet.name)));
        let mut images = self.images(real, sheets.collect())?;
        let are_few = children.len() <= FEW_CHILDREN;
        let may_hold_sheet = |path: &Path| {
            let is_large = || shares::metadata(path).is_ok_and(|file| file.len() >= IMAGE_BYTES);
            let is_flac = path
                .extension()
                .is_some_and(|extension| extension.eq_ignore_ascii_case("flac"));
            is_flac && (are_few || is_large()) && may_read(path)
        };
        for child in children
            .iter_mut()
            .filter(|child| matches!(child.kind, ChildKind::Song))
        {
            let path = real.join(&child.name);
            let mut image = images.remove(&child.name);
            if image.is_none() && may_hold_sheet(&path) {
                image = sheets::embedded(&path, self.budget)?;
            }
            if let Some(image) = image {
                child.kind = ChildKind::Image(image.into());
            }
        }
        Ok(children)
    }

    /// The files in `folder` that a cue sheet describes. Of several sheets for one file, the first that divides it counts.
    fn images(
        &mut self,
        folder: &Path,
        sheets: Vec<Child>,
    ) -> Result<HashMap<OsString, Image>, MusicError> {
        let mut images: HashMap<OsString, Image> = HashMap::new();
        for sheet in sheets {
            // A sheet whose audio file has been deleted is common and harmless, so missing files are not reported.
            let described = match sheets::read(&folder.join(sheet.name), self.budget, self.locator)
            {
                Ok(album) => album.images,
                Err(error) => {
                    self.problems.tolerate(error)?;
                    continue;
                }
            };
            for image in described {
                let is_better = |known: &Image| known.tracks.len() == 1 && image.tracks.len() > 1;
                if let Ok(name) = image.tracks[0].path.strip_prefix(folder)
                    && images.get(name.as_os_str()).is_none_or(is_better)
                {
                    images.insert(name.into(), image);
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
