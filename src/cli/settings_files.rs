//! Lookup and reading of settings files, in whatever encoding an editor saved them.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use lanradio_media::text;
use lanradio_sys::shares;
use lanradio_sys::system::files::{IS_SYSTEM_FOLDER_OPEN, settings_folders};

/// The name of a settings file.
pub(super) const NAME: &str = "lanradio.conf";
/// A larger file cannot be a settings file.
const MAX_BYTES: u64 = 1 << 20;

/// A settings file exists, but cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("cannot read {}: {source}; fix or remove the file", path.display())]
pub(super) struct Unreadable {
    path: PathBuf,
    source: io::Error,
}

/// Reads the system's file and then the user's, if they exist, and returns each path with its text. Line ends are normalised to `\n`.
///
/// # Errors
/// If a file is unreadable or hangs, is not a regular text file, or is larger than 1 MiB.
pub(super) fn read() -> Result<Vec<(PathBuf, String)>, Unreadable> {
    let folders = settings_folders().into_iter().flatten();
    let paths = folders.map(|folder| folder.join(NAME));
    let read = |path: &Path| path.exists().then(|| text_of(path)).transpose();
    let with_text = |path: PathBuf| match shares::run(&path, read) {
        Ok(text) => text.map(|text| Ok((path, text))),
        Err(source) => Some(Err(Unreadable { path, source })),
    };
    paths.filter_map(with_text).collect()
}

/// Warnings about settings files that an editor has saved as `lanradio.conf.txt`. Explorer hides that extension.
pub(super) fn misnamed() -> Vec<String> {
    let is_misnamed = |path: &Path| Ok(!path.exists() && path.with_extension("conf.txt").exists());
    let folders = settings_folders().into_iter().flatten();
    folders
        .map(|folder| folder.join(NAME))
        .filter(|path| shares::glance(path, is_misnamed).unwrap_or(false))
        .map(|path| {
            let path = path.display();
            format!("{path}.txt is ignored; remove .txt from its name (a file manager may hide that extension)")
        })
        .collect()
}

/// Whether another user of this computer may have written the settings file at `path`.
pub(super) fn is_open_to_others(path: &Path) -> bool {
    let [system, _] = settings_folders();
    IS_SYSTEM_FOLDER_OPEN && path.parent() == system.as_deref()
}

fn text_of(path: &Path) -> io::Result<String> {
    let file = fs::metadata(path)?;
    if !file.is_file() || file.len() > MAX_BYTES {
        return Err(io::Error::other("it is too large, or not a text file"));
    }
    text::of_file(&fs::read(path)?).map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::wav::tests::Folder;

    #[test]
    fn text_is_the_same_in_every_encoding_and_line_ending() {
        let folder = Folder::new();
        let marked = "\u{feff}name = Küche\r\nloop\r\n";
        let wide: Vec<_> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [marked.as_bytes(), &wide, b"name = K\xfcche\rloop\r"] {
            fs::write(folder.path(NAME), bytes).unwrap();
            assert_eq!(text_of(&folder.path(NAME)).unwrap(), "name = Küche\nloop\n");
        }
        assert!(text_of(&folder.path("")).is_err());
        fs::write(folder.path(NAME), &wide[2..]).unwrap();
        let unmarked = text_of(&folder.path(NAME)).unwrap_err().to_string();
        assert!(unmarked.ends_with("save it as UTF-8"), "{unmarked}");
    }
}
