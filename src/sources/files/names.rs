//! Classification by name alone: file types, recycle bins, addresses and the home folder.

use std::ffi::OsStr;
use std::path::{Path, PathBuf, is_separator};

/// Extensions of audio files. Formats that may be unplayable are included, so that the user gets a warning about them.
const MUSIC: [&str; 64] = [
    "3g2", "3ga", "3gp", "aa3", "aac", "ac3", "aif", "aifc", "aiff", "alac", "amr", "ape", "asf",
    "au", "awb", "bwf", "caf", "dff", "dsf", "dss", "dts", "dtshd", "eac3", "ec3", "flac", "m2a",
    "m4a", "m4b", "m4r", "m4v", "mka", "mkv", "mlp", "mov", "mp1", "mp2", "mp3", "mp4", "mpc",
    "mpga", "ofr", "oga", "ogg", "ogx", "oma", "opus", "qcp", "qt", "ra", "rf64", "shn", "snd",
    "spx", "tak", "thd", "tta", "voc", "w64", "wav", "wave", "weba", "webm", "wma", "wv",
];
/// Extensions of the pictures, texts and checksums that accompany an album.
const EXTRAS: [&str; 41] = [
    "accurip", "avif", "bmp", "db", "doc", "docx", "epub", "ffp", "gif", "heic", "htm", "html",
    "ini", "jpe", "jpeg", "jpg", "json", "log", "lrc", "md", "md5", "nfo", "odt", "pdf", "png",
    "psd", "rtf", "sfv", "sha256", "srt", "svg", "tif", "tiff", "torrent", "txt", "url", "vtt",
    "webloc", "webp", "xml", "zip",
];
/// Folders in which operating systems and NAS devices keep deleted files, snapshots and thumbnails.
const SYSTEM_FOLDERS: [&str; 15] = [
    "#recycle",
    "#snapshot",
    "$RECYCLE.BIN",
    "@__thumb",
    "@eaDir",
    "@Recently-Snapshot",
    "@Recycle",
    "@sharesnap",
    "__MACOSX",
    "Backups.backupdb",
    "lost+found",
    "Network Recycle Bin",
    "Network Trash Folder",
    "System Volume Information",
    "~snapshot",
];

/// True if the path has the extension of an audio file.
pub(crate) fn is_music(path: &Path) -> bool {
    has_extension(path, &MUSIC)
}

/// True if the path has the extension of a picture, a text or the like.
pub(super) fn is_extra(path: &Path) -> bool {
    has_extension(path, &EXTRAS)
}

/// True if the path has the extension of a cue sheet.
pub(super) fn is_cue_sheet(path: &Path) -> bool {
    has_extension(path, &["cue"])
}

/// True if the path has one of these extensions, in any letter case.
pub(crate) fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    let extension = path.extension().unwrap_or_default();
    extensions
        .iter()
        .any(|known| extension.eq_ignore_ascii_case(known))
}

/// True for hidden files, recycle bins and snapshot folders.
///
/// Hidden names begin with a single dot. Names of music may begin with several dots, or with a dot before a digit or a space: "...And
/// Justice for All", ".38 Special".
pub(crate) fn is_clutter(name: &OsStr) -> bool {
    match name.as_encoded_bytes() {
        [b'.', b'.' | b' ' | b'0'..=b'9', ..] => false,
        [b'.', ..] => true,
        _ => is_system_folder(name),
    }
}

/// True for the recycle bins and snapshot folders that a shell's `*` matches.
pub(super) fn is_system_folder(name: &OsStr) -> bool {
    // Only in capitals: "Recycler" and "Recycled" are albums.
    let is_old_bin = name == "RECYCLER" || name == "RECYCLED";
    let is_shadow_copy = name.as_encoded_bytes().starts_with(b"@GMT-");
    let is_listed = |known: &&str| name.eq_ignore_ascii_case(known);
    is_old_bin || is_shadow_copy || SYSTEM_FOLDERS.iter().any(is_listed)
}

/// A name or path as it is shown, also if it is in a code page.
pub(crate) fn text_of(path: impl AsRef<OsStr>) -> String {
    let text = lanradio_media::text::of_path(path.as_ref().as_encoded_bytes());
    lanradio_sys::system::files::with_plain_paths(text.into_owned())
}

/// True for `http://…`, `rtsp://…` and so on.
pub(crate) fn has_scheme(text: &str) -> bool {
    text.split_once("://").is_some_and(|(scheme, _)| {
        // A single letter is a Windows drive.
        scheme.len() > 1 && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric())
    })
}

/// Whether a text is a URL with which players refer to a file on a disk, a share or a phone.
pub(crate) fn is_file_url(text: &str) -> bool {
    text.split_once(':').is_some_and(|(scheme, _)| {
        ["afp", "content", "file", "nfs", "sftp", "smb"]
            .iter()
            .any(|known| known.eq_ignore_ascii_case(scheme))
    })
}

/// The path that `~` or `~/Music` stands for. `None` for any other text, and if the user has no home folder.
pub(crate) fn in_home(text: &str) -> Option<PathBuf> {
    let rest = text.strip_prefix('~')?;
    if !rest.is_empty() && !rest.starts_with(is_separator) {
        return None;
    }
    Some(std::env::home_dir()?.join(rest.trim_start_matches(is_separator)))
}
