//! The folder in which a resident keeps its lasting uploads, and the space that they may take. Everything here blocks.
//!
//! A file is named `ID-NAME`. The song's id is a hash of the content, so a file that is uploaded twice is stored once, and is the same song
//! on every computer. The uploader's name for it is escaped, so it cannot lead out of the folder. Files with other names are ignored.

#[cfg(test)]
mod tests;

use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

use percent_encoding::{percent_decode_str, percent_encode_byte};

use crate::base::storage::StorageError;
use crate::sources::upload::spool::Spool;
use lanradio_catalog::SongId;
use lanradio_sys::system::files::{free_bytes, sync_folder};
use lanradio_wire::clip;

/// The folder of the library in which all uploads are listed.
pub(crate) const LISTED_IN: &str = "Uploads";
/// The most files. The whole folder is listed for each upload.
const MAX_UPLOADS: usize = 10_000;
/// The quota without `--upload-quota`: about 700 songs in MP3.
const DEFAULT_QUOTA_BYTES: u64 = 4 << 30;
/// The longest name of an upload. With its id, it stays within the 255 bytes that file systems allow.
const MAX_NAME_BYTES: usize = 200;
/// The characters that some system forbids in a file's name, and the escape character itself.
const ESCAPED: &str = r#"%/\:*?"<>|"#;
/// The name of the file that is being written.
const UNFINISHED: &str = "upload.new";
/// A file is synced in pieces of this size, so that the queue's own writes never wait long behind it.
const PIECE_BYTES: u64 = 4 << 20;

/// A resident's folder of uploads, which need not exist yet. Only one thread at a time may change it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UploadFolder(PathBuf);

/// One upload in the folder.
pub(crate) struct StoredUpload {
    pub(crate) song: SongId,
    /// The name of its file on disk.
    pub(crate) file_name: String,
    /// The name that its uploader gave it.
    pub(crate) name: String,
    pub(crate) metadata: Metadata,
}

/// How much the uploads may take, and how much they do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Space {
    pub(crate) quota_bytes: u64,
    pub(crate) used_bytes: u64,
    /// The disk's free space sets the quota, and the setting would allow more.
    is_disk_short: bool,
}

/// Why an upload was not stored. The message includes the remedy.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    #[error(
        "the uploads on this computer would exceed their quota of {} MiB; delete some, raise its upload-quota setting, or upload to \
         another computer",
        .0 >> 20
    )]
    OverQuota(u64),
    #[error(
        "this computer's disk is too full for more uploads; delete some, free other space, or upload to another computer"
    )]
    DiskFull,
    #[error(
        "this computer already has {MAX_UPLOADS} uploads; delete some, or upload to another computer"
    )]
    TooMany,
    #[error(transparent)]
    Disk(#[from] StorageError),
}

impl UploadFolder {
    pub(crate) fn at(path: PathBuf) -> UploadFolder {
        UploadFolder(path)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    /// The uploads, in no particular order.
    pub(crate) fn list(&self) -> Result<Vec<StoredUpload>, StorageError> {
        match list(&self.0) {
            Err(error) if is_absent(&error) => Ok(Vec::new()),
            listed => listed.map_err(|source| self.failure("read", source)),
        }
    }

    /// The space of the uploads. `asked_bytes` is `--upload-quota`.
    pub(crate) fn space(&self, asked_bytes: Option<u64>) -> Result<Space, StorageError> {
        Ok(self.space_of(&self.list()?, asked_bytes))
    }

    /// Stores a copy of `file`, unless the folder has an intact one. After a power cut, the folder has all of it or none.
    ///
    /// `on_progress` is called whenever the disk has read or taken another piece.
    pub(crate) fn store(
        &self,
        file: &Spool,
        name: &str,
        asked_bytes: Option<u64>,
        on_progress: impl Fn(),
    ) -> Result<(), StoreError> {
        let song = SongId(file.digest());
        let mut uploads = self.list()?;
        let stored = uploads.extract_if(.., |upload| upload.song == song).next();
        let target = self.0.join(stored.map_or_else(
            || format!("{song}-{}", escaped(name)),
            |stored| stored.file_name,
        ));
        // A copy that is missing or cannot be read is written afresh, like one that differs.
        if is_copy(&target, file.path(), &on_progress).unwrap_or(false) {
            return Ok(());
        }
        if uploads.len() >= MAX_UPLOADS {
            return Err(StoreError::TooMany);
        }
        self.space_of(&uploads, asked_bytes)
            .check(file.size_bytes())?;
        self.write(file.path(), &target, on_progress)
            .map_err(|source| {
                self.tidy();
                self.failure("write to", source).into()
            })
    }

    /// Deletes an upload, if the folder has it.
    pub(crate) fn remove(&self, song: SongId) -> Result<(), StorageError> {
        for upload in self.list()?.iter().filter(|upload| upload.song == song) {
            fs::remove_file(self.0.join(&upload.file_name))
                .and_then(|()| sync_folder(&self.0))
                .map_err(|source| self.failure("delete from", source))?;
        }
        Ok(())
    }

    /// Deletes what an interrupted write has left.
    pub(crate) fn tidy(&self) {
        // There is usually no such file, and the disk may be read-only.
        let _ = fs::remove_file(self.0.join(UNFINISHED));
    }

    fn space_of(&self, uploads: &[StoredUpload], asked_bytes: Option<u64>) -> Space {
        let used_bytes = uploads.iter().map(|upload| upload.metadata.len()).sum();
        let mut folders = self.0.ancestors();
        let free = folders.find_map(|folder| free_bytes(folder).ok());
        let free = free.and_then(|free| u64::try_from(free).ok());
        Space::new(asked_bytes, used_bytes, free.unwrap_or(u64::MAX))
    }

    fn write(&self, source: &Path, target: &Path, on_progress: impl Fn()) -> io::Result<()> {
        if !self.0.is_dir() {
            fs::create_dir_all(&self.0)?;
            self.0.parent().map_or(Ok(()), sync_folder)?;
        }
        let unfinished = self.0.join(UNFINISHED);
        let mut source = File::open(source)?;
        let mut copy = File::create(&unfinished)?;
        while io::copy(&mut source.by_ref().take(PIECE_BYTES), &mut copy)? > 0 {
            copy.sync_all()?;
            on_progress();
        }
        drop(copy);
        fs::rename(&unfinished, target)?;
        sync_folder(&self.0)
    }

    fn failure(&self, action: &'static str, source: io::Error) -> StorageError {
        StorageError::Io {
            action,
            path: self.0.clone(),
            source,
        }
    }
}

impl Space {
    /// The quota is a share of the space that the disk would have without uploads, so that the queue and the song cache keep theirs.
    fn new(asked_bytes: Option<u64>, used_bytes: u64, disk_free_bytes: u64) -> Space {
        let space = disk_free_bytes.saturating_add(used_bytes);
        let (wanted, share) = match asked_bytes {
            Some(asked) => (asked, space / 10 * 9),
            None => (DEFAULT_QUOTA_BYTES, space / 2),
        };
        Space {
            quota_bytes: wanted.min(share),
            used_bytes,
            is_disk_short: share < wanted,
        }
    }

    /// The size of the largest file that still fits.
    pub(crate) fn free_bytes(self) -> u64 {
        self.quota_bytes.saturating_sub(self.used_bytes)
    }

    fn check(self, bytes: u64) -> Result<(), StoreError> {
        if bytes <= self.free_bytes() {
            Ok(())
        } else if self.is_disk_short {
            Err(StoreError::DiskFull)
        } else {
            Err(StoreError::OverQuota(self.quota_bytes))
        }
    }
}

/// The path in the library of an upload with this name.
pub(crate) fn library_path(name: &str) -> String {
    let name = clip(name, MAX_NAME_BYTES).replace('/', "_");
    match name.trim_matches('.') {
        "" => format!("{LISTED_IN}/upload"),
        _ => format!("{LISTED_IN}/{name}"),
    }
}

fn list(folder: &Path) -> io::Result<Vec<StoredUpload>> {
    let mut uploads = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let file_name = entry.file_name().into_string().unwrap_or_default();
        let Some((song, name)) = parse(&file_name) else {
            continue;
        };
        match entry.metadata() {
            Ok(metadata) if metadata.is_file() => uploads.push(StoredUpload {
                song,
                file_name,
                name,
                metadata,
            }),
            Err(error) if !is_absent(&error) => return Err(error),
            // It is a link or a folder, or has just been deleted.
            _ => {}
        }
    }
    Ok(uploads)
}

/// Whether two files have the same content.
fn is_copy(copy: &Path, original: &Path, on_progress: impl Fn()) -> io::Result<bool> {
    let mut copy = File::open(copy)?;
    let mut original = File::open(original)?;
    let next_piece = |file: &mut File| {
        let mut piece = Vec::new();
        file.take(PIECE_BYTES)
            .read_to_end(&mut piece)
            .map(|_| piece)
    };
    loop {
        let piece = next_piece(&mut copy)?;
        if piece != next_piece(&mut original)? {
            return Ok(false);
        }
        if piece.is_empty() {
            return Ok(true);
        }
        on_progress();
    }
}

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}

/// The song and the uploader's name in the name of a file.
fn parse(file_name: &str) -> Option<(SongId, String)> {
    let (song, name) = file_name.split_once('-')?;
    let name = percent_decode_str(name).decode_utf8_lossy();
    Some((song.parse().ok()?, name.into_owned()))
}

/// As much of `name` as fits into a file's name on any system.
fn escaped(name: &str) -> String {
    let mut escaped = String::new();
    for character in name.chars() {
        let before = escaped.len();
        if character.is_ascii_control() || ESCAPED.contains(character) {
            escaped.push_str(percent_encode_byte(character as u8));
        } else {
            escaped.push(character);
        }
        if escaped.len() > MAX_NAME_BYTES {
            escaped.truncate(before);
            break;
        }
    }
    // Windows drops the dots and spaces at the end of a file's name.
    if let Some(last @ (b'.' | b' ')) = escaped.bytes().next_back() {
        escaped.pop();
        escaped.push_str(percent_encode_byte(last));
    }
    escaped
}
