//! File locations, file names and special files on Windows.

pub use std::env::temp_dir as spool_folder;
use std::fs::{DirEntry, File, Metadata, OpenOptions};
use std::io::{self, Seek, SeekFrom, Write};
use std::os::windows::ffi::OsStrExt;
use std::os::windows::fs::{MetadataExt, OpenOptionsExt};
use std::os::windows::io::AsHandle;
use std::path::{Path, PathBuf};
use std::ptr::null_mut;
use std::time::Duration;

use windows_sys::Win32::Foundation::ERROR_SHARING_VIOLATION;
use windows_sys::Win32::Storage::FileSystem::{
    FILE_ATTRIBUTE_HIDDEN, FILE_ATTRIBUTE_OFFLINE, FILE_ATTRIBUTE_RECALL_ON_DATA_ACCESS,
    FILE_FLAG_DELETE_ON_CLOSE, GetDiskFreeSpaceExW,
};
use windows_sys::Win32::System::Environment::ExpandEnvironmentStringsW;

use super::succeeded;

/// The user's state directory, which may not exist yet; `None` if this user has none.
pub fn state_folder() -> Option<PathBuf> {
    folder_in("LOCALAPPDATA").map(|path| path.join("lanradio"))
}

/// Whether any user may create a file in the system-wide configuration folder.
pub const IS_SYSTEM_FOLDER_OPEN: bool = true;

/// The system-wide and the per-user configuration folders.
pub fn settings_folders() -> [Option<PathBuf>; 2] {
    ["PROGRAMDATA", "APPDATA"].map(folder_in)
}

fn folder_in(variable: &str) -> Option<PathBuf> {
    let value = std::env::var_os(variable).map(PathBuf::from);
    value.filter(|path| path.is_absolute())
}

/// Converts `bytes` to a path. Windows file names are Unicode, so bytes that are not UTF-8 cannot name a file.
pub fn path_of(bytes: &[u8]) -> PathBuf {
    String::from_utf8_lossy(bytes).into_owned().into()
}

/// Replaces variables such as `%USERPROFILE%` in a path, as cmd would. Those that are not set stay as they are.
pub fn with_variables(path: &str) -> String {
    /// The longest text that the call can return.
    const MAX_UNITS: usize = 1 << 15;
    let source = Vec::from_iter(path.encode_utf16().chain([0]));
    let mut expanded = vec![0; MAX_UNITS];
    // SAFETY: the source is zero-terminated, and the call writes at most `MAX_UNITS` units.
    let length = unsafe {
        ExpandEnvironmentStringsW(source.as_ptr(), expanded.as_mut_ptr(), MAX_UNITS as u32)
    };
    match expanded.get(..length as usize) {
        Some([text @ .., 0]) => String::from_utf16_lossy(text),
        _ => path.to_owned(),
    }
}

/// Removes the prefix `\\?\` from the canonical paths in a text for people. Paths themselves keep it, because songs' ids are made from them.
pub fn with_plain_paths(text: String) -> String {
    text.replace(r"\\?\UNC\", r"\\").replace(r"\\?\", "")
}

/// Whether reading the file would first download it, as with a file that OneDrive keeps only online.
pub fn is_placeholder(file: &Metadata) -> bool {
    file.file_attributes() & (FILE_ATTRIBUTE_RECALL_ON_DATA_ACCESS | FILE_ATTRIBUTE_OFFLINE) != 0
}

/// An identity that distinguishes a file or folder from one that replaces it, as a mount point does after unmounting.
pub fn identity(file: &std::fs::Metadata) -> [u64; 2] {
    [file.creation_time(), 0]
}

/// A number that changes with a file's contents. Windows keeps no time for its permissions.
pub fn change_time(file: &std::fs::Metadata) -> u64 {
    file.last_write_time()
}

/// Whether Explorer hides the entry, as it does the recycle bin.
///
/// Samba and Wine mark every name that begins with a dot, such as "...And Justice for All". On those the mark means nothing.
pub fn is_marked_hidden(entry: &DirEntry) -> bool {
    let is_marked = |file: Metadata| file.file_attributes() & FILE_ATTRIBUTE_HIDDEN != 0;
    !entry.file_name().as_encoded_bytes().starts_with(b".") && entry.metadata().is_ok_and(is_marked)
}

/// Duplicates a standard stream or a pipe as a file, which bypasses the standard library's buffers.
pub fn file_of(stream: impl AsHandle) -> io::Result<File> {
    Ok(stream.as_handle().try_clone_to_owned()?.into())
}

/// The default options, because opening a file never waits for a reader on Windows.
pub fn never_waiting() -> OpenOptions {
    File::options()
}

/// Always false, because a named pipe without a reader does not exist.
pub fn has_no_reader(_: &io::Error) -> bool {
    false
}

/// Returns at once, because a write to a full pipe blocks by itself.
pub fn until_writable(_: &File) {}

/// Always true, because a read from an empty pipe waits by itself.
pub fn wait_until_readable(_: &File, _: Duration) -> bool {
    true
}

/// Waits for `timeout` and returns false. Each writer has its own instance of a named pipe, so a read always finds its end.
pub fn wait_for_hangup(_: &File, timeout: Duration) -> bool {
    crate::thread::rest(timeout);
    false
}

/// Always false, because a named pipe cannot be deleted while it is open.
pub fn is_replaced(_: &File, _: &Path) -> bool {
    false
}

/// Writes `bytes` at `offset`.
pub fn write_all_at(mut file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    file.seek(SeekFrom::Start(offset))?;
    file.write_all(bytes)
}

/// Options that create a new file. It inherits its folder's permissions, which within a user's profile admit only that user.
pub fn private() -> OpenOptions {
    let mut options = File::options();
    options.write(true).create_new(true);
    options
}

/// Creates a folder if it is missing. Like a [`private`] file, it inherits its permissions.
pub fn make_private_folder(path: &Path) -> io::Result<()> {
    std::fs::create_dir_all(path)
}

/// Whether other users may enter a folder. The permissions that it inherits within a user's profile admit none.
pub fn is_open_to_others(_folder: &Path) -> bool {
    false
}

/// Creates a file that is deleted when its last handle closes. Also returns a path by which it can be reopened until then.
pub fn create_temporary(path: &Path) -> io::Result<(File, PathBuf)> {
    let file = private()
        .custom_flags(FILE_FLAG_DELETE_ON_CLOSE)
        .open(path)?;
    Ok((file, path.to_owned()))
}

/// The number of bytes that this user may still write to the disk that holds `folder`.
pub fn free_bytes(folder: &Path) -> io::Result<u128> {
    let name: Vec<u16> = folder.as_os_str().encode_wide().chain([0]).collect();
    let mut free = 0;
    // SAFETY: the name is zero-terminated, and the last two arguments may be null.
    succeeded(unsafe { GetDiskFreeSpaceExW(name.as_ptr(), &mut free, null_mut(), null_mut()) })?;
    Ok(free.into())
}

/// An exclusive lock, which ends when it is dropped or the process dies.
#[derive(Debug)]
pub struct Lock {
    _file: File,
}

/// Locks the file at `path`, creating it if need be; `None` if it is locked already.
pub fn lock(path: &Path) -> io::Result<Option<Lock>> {
    let mut options = File::options();
    match options.append(true).create(true).share_mode(0).open(path) {
        Ok(_file) => Ok(Some(Lock { _file })),
        Err(error) if error.raw_os_error() == Some(ERROR_SHARING_VIOLATION as i32) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Makes the renaming of a file in `folder` durable. Windows has no call for that, and NTFS journals it.
pub fn sync_folder(_folder: &Path) -> io::Result<()> {
    Ok(())
}

/// The state directories of the packaged services, of which Windows has none.
pub fn service_state_folders() -> Vec<PathBuf> {
    Vec::new()
}
