//! Artwork in picture files beside a song, for songs whose tags have none.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use super::names::has_extension;
use lanradio_catalog::disc_number;
use lanradio_media::picture::Picture;
use lanradio_wire::cover::MAX_COVER_BYTES;

/// Names of an album's front picture, the best first. Windows Media Player writes the last.
const NAMES: [&str; 6] = [
    "cover",
    "folder",
    "front",
    "album",
    "albumart",
    "albumartsmall",
];
const EXTENSIONS: [&str; 4] = ["jpg", "jpeg", "png", "webp"];
/// Enough to recognise the type of a picture.
const HEAD_BYTES: usize = 12;

/// The picture files that may belong to the songs of one folder: its own, and those of the album's folder above `CD1` or `Disc 2`.
pub(crate) struct Pictures {
    folder: PathBuf,
    /// One map for the folder, then one for the album's folder, if any. Each maps a lower-case name without extension to real paths.
    levels: Vec<BTreeMap<String, Vec<PathBuf>>>,
    /// The picture that was last found to be usable. An album's songs mostly share it.
    usable: Option<PathBuf>,
}

/// The best usable picture for a song. Returns `None` if `song` is not a file.
pub(crate) fn beside(song: &Path) -> Option<Picture> {
    best(song, None)
}

/// Like `beside`, but considers only pictures whose real paths are below the real path `top`.
pub(crate) fn beside_within(song: &Path, top: &Path) -> Option<Picture> {
    best(song, Some(top))
}

fn best(song: &Path, top: Option<&Path>) -> Option<Picture> {
    let song = std::path::absolute(song)
        .ok()
        .filter(|song| song.is_file())?;
    let pictures = Pictures::of(song.parent()?, top);
    let mut candidates = pictures.candidates(&song).into_iter();
    candidates.find_map(|path| read(path, MAX_COVER_BYTES + 1))
}

impl Pictures {
    /// Lists the pictures. With a `top`, those whose real paths are not below it are left out.
    pub(crate) fn of(folder: &Path, top: Option<&Path>) -> Pictures {
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let album = folder.parent().filter(|_| disc_number(&name).is_some());
        let levels = std::iter::once(folder).chain(album);
        Pictures {
            folder: folder.to_owned(),
            levels: levels.map(|folder| list(folder, top)).collect(),
            usable: None,
        }
    }

    /// The folder of the songs.
    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    /// True if one of the pictures is usable for this song, judging by its size and first bytes.
    pub(crate) fn has_one_for(&mut self, song: &Path) -> bool {
        let is_usable = |path: &&PathBuf| {
            self.usable.as_ref() == Some(path) || read(path, HEAD_BYTES).is_some()
        };
        self.usable = self.candidates(song).into_iter().find(is_usable).cloned();
        self.usable.is_some()
    }

    /// The pictures for a song, the best first. One with the song's own name ranks above `cover.jpg` and the like.
    fn candidates(&self, song: &Path) -> Vec<&PathBuf> {
        let own = lower_case_stem(song);
        let mut candidates = Vec::new();
        for level in &self.levels {
            let names = std::iter::once(own.as_str()).chain(NAMES);
            candidates.extend(names.filter_map(|name| level.get(name)).flatten());
        }
        candidates
    }
}

fn list(folder: &Path, top: Option<&Path>) -> BTreeMap<String, Vec<PathBuf>> {
    let files = fs::read_dir(folder)
        .into_iter()
        .flatten()
        .map_while(Result::ok);
    let paths = files.map(|file| file.path());
    let mut paths: Vec<PathBuf> = paths
        .filter(|path| has_extension(path, &EXTENSIONS))
        .collect();
    paths.sort();
    let mut pictures: BTreeMap<String, Vec<PathBuf>> = BTreeMap::new();
    for path in paths {
        let name = lower_case_stem(&path);
        let allowed = match top {
            Some(top) => fs::canonicalize(path)
                .ok()
                .filter(|real| real.starts_with(top)),
            None => Some(path),
        };
        pictures.entry(name).or_default().extend(allowed);
    }
    pictures
}

fn lower_case_stem(path: &Path) -> String {
    let stem = path.file_stem().unwrap_or_default();
    stem.to_string_lossy().to_ascii_lowercase()
}

/// Reads up to `max_bytes` of a picture.
fn read(path: &Path, max_bytes: usize) -> Option<Picture> {
    // Opening a FIFO would block.
    let file = fs::metadata(path).ok().filter(fs::Metadata::is_file)?;
    if file.len() > MAX_COVER_BYTES as u64 {
        return None;
    }
    let mut bytes = Vec::new();
    let mut file = File::open(path).ok()?.take(max_bytes as u64);
    file.read_to_end(&mut bytes).ok()?;
    Picture::of(&bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::wav::tests::Folder;

    const JPEG: &[u8] = b"\xFF\xD8\xFF";

    /// Writes a JPEG that contains its own name.
    fn put(folder: &Folder, name: &str) {
        let path = folder.path(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, [JPEG, name.as_bytes()].concat()).unwrap();
    }

    fn chosen(folder: &Folder, song: &str) -> Option<String> {
        let picture = beside(&folder.path(song))?;
        Some(String::from_utf8_lossy(&picture.as_ref()[JPEG.len()..]).into_owned())
    }

    #[test]
    fn best_name_wins_in_any_letter_case() {
        let folder = Folder::new();
        put(&folder, "01.mp3");
        put(&folder, "back.jpg");
        assert_eq!(chosen(&folder, "01.mp3"), None);
        for name in ["AlbumArtSmall.jpg", "Folder.JPG", "cover.png", "01.jpeg"] {
            put(&folder, name);
            assert_eq!(chosen(&folder, "01.mp3").unwrap(), name);
        }
        assert_eq!(chosen(&folder, "missing.mp3"), None);
    }

    #[test]
    fn unusable_picture_gives_way_to_the_next() {
        let folder = Folder::new();
        put(&folder, "01.mp3");
        put(&folder, "front.jpg");
        let huge = [JPEG, &vec![0; MAX_COVER_BYTES]].concat();
        fs::write(folder.path("cover.jpg"), huge).unwrap();
        fs::write(folder.path("folder.jpg"), "<html>").unwrap();
        assert_eq!(chosen(&folder, "01.mp3").unwrap(), "front.jpg");
    }

    #[test]
    fn only_a_disc_inherits_the_picture_above_it() {
        let folder = Folder::new();
        for name in ["cover.jpg", "Disc 2/01.mp3", "Discovery/01.mp3"] {
            put(&folder, name);
        }
        assert_eq!(chosen(&folder, "Disc 2/01.mp3").unwrap(), "cover.jpg");
        assert_eq!(chosen(&folder, "Discovery/01.mp3"), None);
    }
}
