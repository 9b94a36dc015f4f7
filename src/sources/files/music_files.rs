//! Expansion of command-line arguments (files, folders and playlists) into a list of music files.
//!
//! A file that is named explicitly is played unless its extension shows that it is not music: `send *` in an album's folder also names the
//! artwork. From a folder only music files are taken, in natural order: track 2 before track 10, and disc 1 before disc 2.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use walkdir::{DirEntry, WalkDir};

use super::playlists::{self, ends_in};
use crate::sources::radio::{address_of, pipe_of};
use lanradio_media::text::{code_page, decode};
use lanradio_sys::system::files::{is_marked_hidden, path_of};

/// Endings of files with sound in them, also of a kind that cannot be played: whoever has such files is told.
const MUSIC: [&str; 50] = [
    "3ga", "aac", "ac3", "aif", "aifc", "aiff", "alac", "amr", "ape", "au", "bwf", "caf", "dff",
    "dsf", "dts", "eac3", "flac", "m4a", "m4b", "m4r", "m4v", "mka", "mkv", "mov", "mp1", "mp2",
    "mp3", "mp4", "mpc", "mpga", "oga", "ogg", "ogx", "opus", "ra", "rf64", "shn", "snd", "spx",
    "tak", "tta", "w64", "wav", "wave", "weba", "webm", "wma", "wv", "qt", "ofr",
];
/// Endings of what lies beside music, and is left out without another word.
const BESIDE: [&str; 42] = [
    "accurip", "avif", "bmp", "cue", "db", "doc", "docx", "epub", "ffp", "gif", "heic", "htm",
    "html", "ini", "jpe", "jpeg", "jpg", "json", "log", "lrc", "md", "md5", "nfo", "odt", "pdf",
    "png", "psd", "rtf", "sfv", "sha256", "srt", "svg", "tif", "tiff", "torrent", "txt", "url",
    "vtt", "webloc", "webp", "xml", "zip",
];
/// Folders in folders, at most.
const MAX_DEPTH: usize = 32;
/// Files at a time, and bytes of a playlist.
const MAX_FILES: usize = 100_000;
const MAX_PLAYLIST_BYTES: u64 = 16 << 20;

/// What the words mean.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct MusicFiles {
    /// The files in order; `-` is standard input.
    pub files: Vec<PathBuf>,
    /// What was named and is no music.
    pub left_out: Vec<PathBuf>,
}

/// Why there is nothing to play.
#[derive(Debug, thiserror::Error)]
pub enum MusicError {
    /// An address that is neither HTTP nor HTTPS.
    #[error("only http and https addresses can be played directly; play this one through ffmpeg: {}", pipe_of(.0))]
    Address(String),
    /// Only pictures, texts, and folders and playlists without music were named.
    #[error("there is no music in {}: name a music file, or a folder that contains music files", .0.display())]
    NoMusic(PathBuf),
    /// A folder or a playlist cannot be read.
    #[error("cannot read {}: {source}", path.display())]
    Unreadable {
        /// Which one.
        path: PathBuf,
        /// What the system says.
        source: std::io::Error,
    },
    /// The path of a Windows drive, which is elsewhere here.
    #[error("{} is a Windows path; in WSL the same file is {}", .0.display(), .1.display())]
    Windows(PathBuf, PathBuf),
    /// Nobody can mean that many.
    #[error("more than {MAX_FILES} files: name a smaller folder")]
    TooMany,
}

/// Finds the music that `words` name.
///
/// # Errors
/// If there is none, or if something has to be typed differently.
pub fn find(words: &[PathBuf]) -> Result<MusicFiles, MusicError> {
    let mut found = MusicFiles::default();
    let mut playlists = Vec::new();
    for word in words {
        let path = meant(word)?;
        if path.is_dir() {
            // An album may have a folder of scans.
            match files_in(&path)? {
                files if files.is_empty() => found.left_out.push(path),
                files => found.files.extend(files),
            }
        } else if ends_in(&path, &playlists::ENDINGS) && path.exists() {
            playlists.push((found.files.len(), path));
        } else if ends_in(&path, &BESIDE) && path.exists() {
            found.left_out.push(path);
        } else {
            found.files.push(path);
        }
    }
    // The playlist of an album lies beside its files: what was named itself is not played twice.
    let named: BTreeSet<_> = (found.files.iter()).flat_map(fs::canonicalize).collect();
    for (at, playlist) in playlists.into_iter().rev() {
        let (mut files, elsewhere) = files_of(&playlist)?;
        if files.is_empty() && elsewhere.is_empty() {
            found.left_out.push(playlist);
            continue;
        }
        found.left_out.extend(elsewhere);
        files.retain(|file| fs::canonicalize(file).map_or(true, |file| !named.contains(&file)));
        found.files.splice(at..at, files);
    }
    match found.files.len() {
        0 => {
            let other = found.left_out.into_iter().next().unwrap_or_default();
            meant(&other).and(Err(MusicError::NoMusic(other)))
        }
        1..=MAX_FILES => Ok(found),
        _ => Err(MusicError::TooMany),
    }
}

/// The path that a word means.
fn meant(word: &Path) -> Result<PathBuf, MusicError> {
    if word == Path::new("-") || address_of(word).is_some() || word.exists() {
        return Ok(word.to_owned());
    }
    let text = word.to_string_lossy();
    if let Some(path) = text.strip_prefix("file://") {
        let path = path.strip_prefix("localhost").unwrap_or(path);
        // On Windows the slash before a drive is not a part of the path.
        let on_drive = path.strip_prefix('/').map(percent_decoded);
        let on_drive = on_drive.filter(|path| path.is_absolute());
        return Ok(on_drive.unwrap_or_else(|| percent_decoded(path)));
    }
    // PowerShell completes a folder to 'My Music\', and hands that over with a quote in place of the backslash.
    if let Some(folder) = text.strip_suffix('"').map(Path::new)
        && folder.is_dir()
    {
        return Ok(folder.to_owned());
    }
    if is_address(&text) {
        return Err(MusicError::Address(text.into_owned()));
    }
    let mut characters = text.chars();
    match (characters.next(), characters.next(), characters.next()) {
        (Some(drive), Some(':'), Some('\\' | '/'))
            if drive.is_ascii_alphabetic() && !word.is_absolute() =>
        {
            let rest = text[2..].replace('\\', "/");
            let here = format!("/mnt/{}{rest}", drive.to_ascii_lowercase());
            Err(MusicError::Windows(word.to_owned(), here.into()))
        }
        _ => Ok(word.to_owned()),
    }
}

/// As addresses write it: `My%20Song.mp3`.
fn percent_decoded(text: &str) -> PathBuf {
    path_of(&percent_encoding::percent_decode_str(text).collect::<Vec<_>>())
}

/// `http://…`, `rtsp://…` and their like.
fn is_address(text: &str) -> bool {
    let scheme = text.split_once("://").map(|(scheme, _)| scheme);
    scheme.is_some_and(|scheme| {
        !scheme.is_empty() && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric())
    })
}

/// All music in a folder and in the folders in it.
fn files_in(folder: &Path) -> Result<Vec<PathBuf>, MusicError> {
    let is_hidden = |entry: &DirEntry| {
        entry.file_name().as_encoded_bytes().starts_with(b".") || is_marked_hidden(entry)
    };
    let walk = WalkDir::new(folder)
        .follow_links(true)
        .max_depth(MAX_DEPTH)
        .sort_by(|a, b| in_reading_order(a.file_name(), b.file_name()));
    let mut files = Vec::new();
    // The folder itself may be called `.`.
    for entry in (walk.into_iter()).filter_entry(|entry| entry.depth() == 0 || !is_hidden(entry)) {
        match entry {
            Ok(entry) if entry.file_type().is_file() && ends_in(entry.path(), &MUSIC) => {
                files.push(entry.into_path());
            }
            Err(error) if error.depth() == 0 => {
                return Err(MusicError::Unreadable {
                    path: folder.to_owned(),
                    source: error.into(),
                });
            }
            // A link to nowhere or in a circle, or a folder of somebody else's.
            Ok(_) | Err(_) => {}
        }
        if files.len() > MAX_FILES {
            return Err(MusicError::TooMany);
        }
    }
    Ok(files)
}

/// Numbers count as numbers, and capital letters as small ones.
fn in_reading_order(a: &OsStr, b: &OsStr) -> std::cmp::Ordering {
    let [small_a, small_b] = [a, b].map(|name| name.to_string_lossy().to_lowercase());
    alphanumeric_sort::compare_str(small_a, small_b).then_with(|| a.cmp(b))
}

/// The files that a playlist names, from where it lies; and the addresses.
fn files_of(playlist: &Path) -> Result<(Vec<PathBuf>, Vec<PathBuf>), MusicError> {
    let unreadable = |source| MusicError::Unreadable {
        path: playlist.to_owned(),
        source,
    };
    let size = fs::metadata(playlist).map_err(unreadable)?.len();
    if size > MAX_PLAYLIST_BYTES {
        return Err(MusicError::TooMany);
    }
    let bytes = fs::read(playlist).map_err(unreadable)?;
    let entries = playlists::entries(playlist, bytes);
    let entries = entries.map_err(|why| unreadable(std::io::Error::other(why)))?;
    // Old programs wrote names in the letters of their country.
    let page = code_page(entries.iter().map(Vec::as_slice));
    let folder = playlist.parent().unwrap_or(Path::new(""));
    let existing = |name: &Path| Some(folder.join(name)).filter(|file| file.exists());
    let (mut files, mut elsewhere) = (Vec::new(), Vec::new());
    for entry in &entries {
        let text = decode(entry, page);
        let found = existing(&path_of(entry))
            .or_else(|| existing(text.as_ref()))
            .or_else(|| existing(text.replace('\\', "/").as_ref()))
            .or_else(|| existing(&percent_decoded(&text)));
        match found {
            Some(file) => files.push(file),
            None if !is_address(&text) => files.push(folder.join(text)),
            None => match meant(text.as_ref()) {
                Ok(file) => files.push(file),
                Err(_) => elsewhere.push(text.into()),
            },
        }
    }
    Ok((files, elsewhere))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A folder of its own with these files, each with its own name in it.
    struct Shelf(PathBuf);

    impl Shelf {
        fn with(files: &[&str]) -> Shelf {
            let name = format!(
                "lanradio-music-{:016x}",
                lanradio_sys::random::node_id().unwrap()
            );
            let shelf = Shelf(std::env::temp_dir().join(name));
            for file in files {
                shelf.write(file, file);
            }
            shelf
        }

        fn write(&self, file: &str, text: &str) {
            let path = self.0.join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }

        /// What these words mean, without the folder's own name.
        fn find(&self, words: &[&str]) -> Result<Vec<String>, String> {
            let words: Vec<_> = words.iter().map(|word| self.0.join(word)).collect();
            let found = find(&words).map_err(|error| error.to_string())?;
            let short = |path: &PathBuf| path.strip_prefix(&self.0).unwrap().display().to_string();
            Ok(found
                .files
                .iter()
                .map(short)
                .map(|path| path.replace(std::path::MAIN_SEPARATOR, "/"))
                .collect())
        }
    }

    impl Drop for Shelf {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    #[test]
    fn folder_is_played_in_the_order_in_which_people_read_it() {
        let shelf = Shelf::with(&[
            "Album/CD10/1.mp3",
            "Album/CD2/track 10.flac",
            "Album/CD2/Track 2.FLAC",
            "Album/CD2/track 1.flac",
            "Album/CD1/01 a.ogg",
            "Album/CD1/02 B.ogg",
            "Album/CD1/003 c.ogg",
            "Album/cover.jpg",
            "Album/album.m3u",
            "Album/notes.txt",
            "Album/.hidden.mp3",
            "Album/.trash/old.mp3",
            "Album/no ending",
        ]);
        let order = [
            "Album/CD1/01 a.ogg",
            "Album/CD1/02 B.ogg",
            "Album/CD1/003 c.ogg",
            "Album/CD2/track 1.flac",
            "Album/CD2/Track 2.FLAC",
            "Album/CD2/track 10.flac",
            "Album/CD10/1.mp3",
        ];
        assert_eq!(shelf.find(&["Album"]).unwrap(), order);
        let twice = shelf.find(&["Album/CD10", "Album/CD1/01 a.ogg"]).unwrap();
        assert_eq!(twice, ["Album/CD10/1.mp3", "Album/CD1/01 a.ogg"]);
    }

    #[test]
    fn all_kinds_of_playlists_name_files_beside_them() {
        let shelf = Shelf::with(&["Lists/a b.mp3", "Lists/ü.mp3", "c&d.mp3"]);
        let tracks = |files: &[&str]| {
            let track =
                |file: &&str| format!("<track><location>{file}</location><title>x</title></track>");
            let tracks: String = files.iter().map(track).collect();
            format!(
                "<playlist version=\"1\" xmlns=\"http://xspf.org/ns/0/\"><trackList>{tracks}</trackList></playlist>"
            )
        };
        let xspf = tracks(&["a%20b.mp3", "%C3%BC.mp3", "../c&amp;d.mp3"]);
        shelf.write(
            "Lists/1.xspf",
            &format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{xspf}"),
        );
        shelf.write(
            "Lists/2.m3u8",
            "#EXTM3U\na b.mp3\r\nü.mp3\r\n..\\c&d.mp3\r\n",
        );
        shelf.write(
            "Lists/3.pls",
            "[playlist]\nFile1=a b.mp3\nTitle1=x\nFile2=ü.mp3\nFile3=../c&d.mp3\n",
        );
        let latin = xspf.replace("%C3%BC", "ü");
        let latin: Vec<u8> = latin.chars().map(|letter| letter as u8).collect();
        let head = b"<?xml version='1.0' encoding='ISO-8859-1'?>";
        fs::write(shelf.0.join("Lists/4.xspf"), [&head[..], &latin].concat()).unwrap();
        for list in ["1.xspf", "2.m3u8", "3.pls", "4.xspf"] {
            let found = shelf.find(&[&format!("Lists/{list}")]).unwrap();
            let found = found.iter().map(|file| file.replace("Lists/../", ""));
            let expected = ["Lists/a b.mp3", "Lists/ü.mp3", "c&d.mp3"];
            assert_eq!(found.collect::<Vec<_>>(), expected, "{list}");
        }
        shelf.write("Lists/5.xspf", "<playlist><track>");
        let said = shelf.find(&["Lists/5.xspf"]).unwrap_err();
        assert!(
            said.contains("5.xspf") && said.contains("cannot read"),
            "{said}"
        );
    }

    #[test]
    #[cfg(unix)]
    fn circle_of_links_ends() {
        let shelf = Shelf::with(&["a/1.mp3"]);
        std::os::unix::fs::symlink(shelf.0.join("a"), shelf.0.join("a/again")).unwrap();
        assert_eq!(shelf.find(&["a"]).unwrap(), ["a/1.mp3"]);
    }

    #[test]
    fn folder_without_music_and_pictures_alone_are_refused_with_the_remedy() {
        let shelf = Shelf::with(&["Photos/a.jpg", "b.png"]);
        for word in ["Photos", "b.png", "Photos/a.jpg"] {
            let said = shelf.find(&[word]).unwrap_err();
            assert!(
                said.contains("no music in") && said.contains("name "),
                "{said}"
            );
            assert!(said.contains(word), "{said}");
        }
    }

    #[test]
    fn folder_and_playlist_without_music_leave_the_rest_of_an_album_alone() {
        let shelf = Shelf::with(&["1.mp3", "2.mp3", "Scans/front.jpg"]);
        shelf.write("album.m3u", "#EXTM3U\n");
        let all = ["1.mp3", "2.mp3", "Scans", "album.m3u"];
        assert_eq!(shelf.find(&all).unwrap(), ["1.mp3", "2.mp3"]);
        for alone in ["Scans", "album.m3u"] {
            let said = shelf.find(&[alone]).unwrap_err();
            assert!(
                said.contains("no music in") && said.contains(alone),
                "{said}"
            );
        }
    }

    #[test]
    fn of_what_is_named_only_what_is_no_music_is_left_out() {
        let shelf = Shelf::with(&["cover.jpg", "b.mp3", "a", "c.xyz", "LICENSE.TXT"]);
        let words = [
            "cover.jpg",
            "b.mp3",
            "a",
            "c.xyz",
            "missing.jpg",
            "LICENSE.TXT",
        ];
        let files = ["b.mp3", "a", "c.xyz", "missing.jpg"];
        assert_eq!(shelf.find(&words).unwrap(), files);
    }

    #[test]
    fn playlist_is_played_and_that_of_an_album_does_not_play_it_twice() {
        let shelf = Shelf::with(&["1.mp3", "2.mp3", "Other/Für Elise.mp3"]);
        let lines = "\u{feff}#EXTM3U\r\n#EXTINF:12,One\r\n2.mp3\r\n\r\nOther\\Für Elise.mp3\r\ngone.mp3\r\n";
        shelf.write("list.m3u8", lines);
        shelf.write(
            "list.pls",
            "[playlist]\nFile1=1.mp3\nTitle1=One\nNumberOfEntries=1\n",
        );
        let listed = ["2.mp3", "Other/Für Elise.mp3", "gone.mp3"];
        assert_eq!(shelf.find(&["list.m3u8"]).unwrap(), listed);
        assert_eq!(shelf.find(&["list.pls"]).unwrap(), ["1.mp3"]);
        let album = shelf.find(&["1.mp3", "2.mp3", "list.pls"]).unwrap();
        assert_eq!(album, ["1.mp3", "2.mp3"]);
        fs::write(shelf.0.join("old.m3u"), b"Other\\F\xFCr Elise.mp3\r\n").unwrap();
        assert_eq!(shelf.find(&["old.m3u"]).unwrap(), listed[1..2]);
        let lines = "\u{feff}#EXTM3U\r\nOther\\Für Elise.mp3\r\n".encode_utf16();
        let lines: Vec<u8> = lines.flat_map(u16::to_le_bytes).collect();
        fs::write(shelf.0.join("unicode.m3u"), lines).unwrap();
        assert_eq!(shelf.find(&["unicode.m3u"]).unwrap(), listed[1..2]);
        shelf.write("radio.m3u", "rtsp://radio.example/live?a=b&c='d'\n");
        let said = shelf.find(&["radio.m3u"]).unwrap_err();
        #[cfg(windows)]
        let pipe = r#"ffmpeg -nostdin -v error -i "rtsp://radio.example/live?a=b&c='d'" -f wav - | lanradio send -"#;
        #[cfg(unix)]
        let pipe = r"ffmpeg -nostdin -v error -i 'rtsp://radio.example/live?a=b&c='\''d'\''' -f wav - | lanradio send -";
        assert!(said.ends_with(pipe), "{said}");
        shelf.write(
            "mixed.m3u",
            "rtsp://radio.example/live\nOther/F%C3%BCr%20Elise.mp3\n",
        );
        assert_eq!(shelf.find(&["mixed.m3u"]).unwrap(), listed[1..2]);
        shelf.write("radio.m3u", "http://radio.example/live\n");
        let found = find(&[shelf.0.join("radio.m3u")]).unwrap();
        assert_eq!(found.files, [Path::new("http://radio.example/live")]);
    }

    #[test]
    fn addresses_and_paths_of_other_systems_are_answered() {
        let said = |word: &str| find(&[word.into()]).map_err(|error| error.to_string());
        assert!(said("https://radio.example/live.mp3").is_ok());
        let address = said("rtsp://radio.example/live.mp3").unwrap_err();
        assert!(
            address.contains("ffmpeg") && address.contains("| lanradio send -"),
            "{address}"
        );
        #[cfg(unix)]
        {
            let windows = said(r"C:\Users\Ann\My Song.mp3").unwrap_err();
            assert!(
                windows.ends_with("/mnt/c/Users/Ann/My Song.mp3"),
                "{windows}"
            );
        }
        #[cfg(windows)]
        for word in [r"C:\My Song.mp3", "file:///C:/My%20Song.mp3"] {
            assert_eq!(said(word).unwrap().files, [Path::new(r"C:\My Song.mp3")]);
        }
        let local = said("file:///tmp/My%20Song.mp3").unwrap();
        assert_eq!(local.files, [Path::new("/tmp/My Song.mp3")]);
        for plain in ["-", "a:b.mp3", "missing.mp3"] {
            assert_eq!(said(plain).unwrap().files, [Path::new(plain)]);
        }
    }
}
