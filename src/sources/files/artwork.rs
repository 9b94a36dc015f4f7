//! Artwork in picture files beside a song, for songs whose tags have none.

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use super::names::has_extension;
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

/// The best usable picture in the song's folder, or in the album's folder above `CD1` or `Disc 2`.
///
/// A picture with the song's own name ranks above `cover.jpg` and its kin. Letter case is ignored. Returns `None` if `song` is not a file.
pub(crate) fn beside(song: &Path) -> Option<Picture> {
    if !song.is_file() {
        return None;
    }
    let song = std::path::absolute(song).ok()?;
    let (folder, stem) = (song.parent()?, song.file_stem()?.to_string_lossy());
    let album = folder.parent().filter(|_| is_disc(folder));
    best_in(folder, &stem).or_else(|| best_in(album?, &stem))
}

fn best_in(folder: &Path, song_stem: &str) -> Option<Picture> {
    let rank = |path: &Path| {
        let stem = path.file_stem()?;
        let mut names = std::iter::once(song_stem).chain(NAMES);
        names.position(|name| stem.eq_ignore_ascii_case(name))
    };
    let files = fs::read_dir(folder).ok()?.flatten();
    let mut pictures: Vec<(usize, PathBuf)> = files
        .map(|file| file.path())
        .filter(|path| has_extension(path, &EXTENSIONS))
        .filter_map(|path| Some((rank(&path)?, path)))
        .collect();
    pictures.sort();
    pictures.iter().find_map(|(_, path)| read(path))
}

fn read(path: &Path) -> Option<Picture> {
    // Opening a FIFO would block.
    if !path.is_file() {
        return None;
    }
    let mut bytes = Vec::new();
    let mut file = File::open(path).ok()?.take(MAX_COVER_BYTES as u64 + 1);
    file.read_to_end(&mut bytes).ok()?;
    Picture::of(&bytes)
}

/// True for `CD1`, `Disc 2` or `disk_03 - Live`.
fn is_disc(folder: &Path) -> bool {
    let name = folder.file_name().unwrap_or_default();
    let name = name.to_string_lossy().to_lowercase();
    let mut words = ["cd", "disc", "disk"].into_iter();
    let rest = words.find_map(|word| name.strip_prefix(word));
    let number = rest.map(|rest| rest.trim_start_matches([' ', '_', '-', '.']));
    number.is_some_and(|number| number.starts_with(|c: char| c.is_ascii_digit()))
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
