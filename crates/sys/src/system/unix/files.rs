//! File locations, file names and special files on Unix.

use std::ffi::OsStr;
use std::fs::{DirEntry, File, OpenOptions};
use std::io;
use std::os::fd::AsFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::errno::Errno;
use nix::fcntl::{Flock, FlockArg, OFlag};
use nix::poll::{PollFd, PollFlags, PollTimeout};

use super::kernel;

/// The user's state directory, which may not exist yet; `None` if this user has none.
pub fn state_folder() -> Option<PathBuf> {
    // systemd passes the unit's state directories, separated by colons. The first one is ours.
    let unit = std::env::var("STATE_DIRECTORY").ok();
    let unit = unit.and_then(|paths| paths.split(':').next().map(PathBuf::from));
    unit.filter(|path| path.is_absolute())
        .or_else(|| folder_in("XDG_STATE_HOME").map(|path| path.join("lanradio")))
        // Do not create a home directory for a user who has none, such as `nobody`.
        .or_else(|| {
            let home = folder_in("HOME").filter(|path| path.is_dir());
            home.map(|path| path.join(".local/state/lanradio"))
        })
}

/// The folder for large temporary files. The usual temporary folder may be held in memory.
pub fn spool_folder() -> PathBuf {
    let large = PathBuf::from("/var/tmp");
    if std::env::var_os("TMPDIR").is_none() && large.is_dir() {
        large
    } else {
        std::env::temp_dir()
    }
}

/// Whether any user may create a file in the system-wide configuration folder.
pub const IS_SYSTEM_FOLDER_OPEN: bool = false;

/// The system-wide and the per-user configuration folders.
pub fn settings_folders() -> [Option<PathBuf>; 2] {
    let at_home = || folder_in("HOME").map(|home| home.join(".config"));
    [
        Some("/etc".into()),
        folder_in("XDG_CONFIG_HOME").or_else(at_home),
    ]
}

fn folder_in(variable: &str) -> Option<PathBuf> {
    let value = std::env::var_os(variable).map(PathBuf::from);
    value.filter(|path| path.is_absolute())
}

/// Converts `bytes`, which need not be UTF-8, to a path.
pub fn path_of(bytes: &[u8]) -> PathBuf {
    OsStr::from_bytes(bytes).into()
}

/// Returns `path` as it is: settings on Unix know only `~`.
pub fn with_variables(path: &str) -> String {
    path.to_owned()
}

/// Returns `text` as it is: a canonical path on Unix looks like any other.
pub fn with_plain_paths(text: String) -> String {
    text
}

/// Always false: Unix has no common mark for a file that is kept only online.
pub fn is_placeholder(_: &std::fs::Metadata) -> bool {
    false
}

/// An identity that distinguishes a file or folder from one that replaces it, as a mount point does after unmounting.
pub fn identity(file: &std::fs::Metadata) -> [u64; 2] {
    [file.dev(), file.ino()]
}

/// A number that changes with a file's contents, permissions or owner.
pub fn change_time(file: &std::fs::Metadata) -> u64 {
    (file.ctime() as u64) << 30 | file.ctime_nsec() as u64
}

/// Whether the entry has a hidden attribute. Unix has none, and hides files only by a leading dot.
pub fn is_marked_hidden(_: &DirEntry) -> bool {
    false
}

/// Duplicates a standard stream or a pipe as a file, which bypasses the standard library's buffers.
pub fn file_of(stream: impl AsFd) -> io::Result<File> {
    Ok(stream.as_fd().try_clone_to_owned()?.into())
}

/// Options with which opening a FIFO does not wait for its other end.
pub fn never_waiting() -> OpenOptions {
    let mut options = File::options();
    options.custom_flags((OFlag::O_NONBLOCK | OFlag::O_NOCTTY).bits());
    options
}

/// Whether opening a FIFO failed because it has no reader.
pub fn has_no_reader(error: &io::Error) -> bool {
    error.raw_os_error() == Some(Errno::ENXIO as i32)
}

/// Blocks until `out` is writable or has failed. Only dedicated writer threads should call this.
pub fn until_writable(out: &File) {
    let mut polled = [PollFd::new(out.as_fd(), PollFlags::POLLOUT)];
    let _ = nix::poll::poll(&mut polled, PollTimeout::NONE);
}

/// Waits up to `timeout` until a read from `pipe` would not block, and returns whether that is so.
pub fn wait_until_readable(pipe: &File, timeout: Duration) -> bool {
    !poll_one(pipe, PollFlags::POLLIN, timeout).is_empty()
}

/// Waits up to `timeout` until the last writer has closed `pipe`, and returns whether it has. The pipe may still hold data.
pub fn wait_for_hangup(pipe: &File, timeout: Duration) -> bool {
    poll_one(pipe, PollFlags::empty(), timeout).contains(PollFlags::POLLHUP)
}

fn poll_one(file: &File, events: PollFlags, timeout: Duration) -> PollFlags {
    let mut polled = [PollFd::new(file.as_fd(), events)];
    let timeout = PollTimeout::try_from(timeout).unwrap_or(PollTimeout::MAX);
    let _ = nix::poll::poll(&mut polled, timeout); // An interruption counts as a timeout.
    polled[0].revents().unwrap_or(PollFlags::empty())
}

/// Whether `path` exists and names another file than the open `file`.
pub fn is_replaced(file: &File, path: &Path) -> bool {
    match (file.metadata(), path.metadata()) {
        (Ok(open), Ok(named)) => (open.dev(), open.ino()) != (named.dev(), named.ino()),
        _ => false,
    }
}

/// Writes `bytes` at `offset`.
pub fn write_all_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    file.write_all_at(bytes, offset)
}

/// Options that create a new file which only this user can access.
pub fn private() -> OpenOptions {
    let mut options = File::options();
    options.write(true).create_new(true).mode(0o600);
    options
}

/// Creates a folder if it is missing, and closes it to other users.
pub fn make_private_folder(path: &Path) -> io::Result<()> {
    std::fs::create_dir_all(path)?;
    // Setting the same mode again would still write to the disk.
    if std::fs::metadata(path)?.permissions().mode() & 0o777 == 0o700 {
        return Ok(());
    }
    std::fs::set_permissions(path, PermissionsExt::from_mode(0o700))
}

/// Whether other users may enter a folder that exists.
pub fn is_open_to_others(folder: &Path) -> bool {
    std::fs::metadata(folder).is_ok_and(|folder| folder.permissions().mode() & 0o011 != 0)
}

/// Creates a temporary file for this process. Also returns a path by which it can be reopened for as long as it is open.
pub fn create_temporary(path: &Path) -> io::Result<(File, PathBuf)> {
    let file = private().open(path)?;
    let again = kernel::unlist(&file, path)?;
    Ok((file, again))
}

/// The number of bytes that this user may still write to the disk that holds `folder`.
pub fn free_bytes(folder: &Path) -> io::Result<u128> {
    let disk = nix::sys::statvfs::statvfs(folder)?;
    // The integer types of these fields depend on the platform.
    Ok(u128::from(disk.blocks_available()) * u128::from(disk.fragment_size()))
}

/// An exclusive lock, which ends when it is dropped or the process dies.
#[derive(Debug)]
pub struct Lock {
    _file: Flock<File>,
}

/// Locks the file at `path`, creating it if need be; `None` if it is locked already.
pub fn lock(path: &Path) -> io::Result<Option<Lock>> {
    let file = File::open(path).or_else(|_| File::create(path))?;
    match Flock::lock(file, FlockArg::LockExclusiveNonblock) {
        Ok(_file) => Ok(Some(Lock { _file })),
        Err((_, Errno::EWOULDBLOCK)) => Ok(None),
        Err((_, errno)) => Err(errno.into()),
    }
}

/// Makes the renaming of a file in `folder` durable.
pub fn sync_folder(folder: &Path) -> io::Result<()> {
    File::open(folder)?.sync_all()
}

/// The state directories of the packaged services.
pub fn service_state_folders() -> Vec<PathBuf> {
    let names = ["lanradio", "lanradio-send"];
    names.map(|name| Path::new("/var/lib").join(name)).into()
}
