//! A file that is opened and read with a timeout.

use std::fs::{File, Metadata};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::{TIMEOUT, enter, follow_links, on_helper, run, running, unresponsive};
use crate::thread;

/// The size of the first read, and of the first after each seek. Each further read doubles.
const FIRST_BLOCK_BYTES: usize = 16 << 10;
/// The largest read. A slow network delivers it within the short timeout.
const MAX_BLOCK_BYTES: usize = 256 << 10;

/// The path of a file, and whether its share has failed. Clones and readers share that, and fail at once from then on.
///
/// Decoders reword errors or take them for the end of the file, so their caller asks [`WatchedFile::is_lost`].
#[derive(Clone, Debug)]
pub struct WatchedFile {
    path: Arc<Path>,
    is_lost: Arc<AtomicBool>,
}

/// An open [`WatchedFile`].
#[derive(Debug)]
pub struct Reader {
    watched: WatchedFile,
    /// `None` only while it is dropped.
    open: Option<Arc<OpenFile>>,
    /// The latest read, and its offset in the file.
    block: Vec<u8>,
    block_start: u64,
    position: u64,
}

#[derive(Debug)]
struct OpenFile {
    file: File,
    real: PathBuf,
}

impl WatchedFile {
    /// Names a file, without touching it.
    pub fn new(path: &Path) -> WatchedFile {
        WatchedFile {
            path: path.into(),
            is_lost: Arc::default(),
        }
    }

    /// Its path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Whether an operation has failed because the share hangs or has been disconnected.
    pub fn is_lost(&self) -> bool {
        self.is_lost.load(Ordering::Relaxed)
    }

    /// The error with which every operation fails once the file is lost.
    pub fn loss(&self) -> Option<io::Error> {
        self.is_lost().then(|| unresponsive(self.path().into()))
    }

    /// Its metadata.
    ///
    /// # Errors
    /// As for [`run`].
    pub fn metadata(&self) -> io::Result<Metadata> {
        self.watch(|| super::metadata(&self.path))
    }

    /// Opens it.
    ///
    /// # Errors
    /// As for [`run`].
    pub fn open(&self) -> io::Result<Reader> {
        let path = Arc::clone(&self.path);
        let open = move || {
            let real = follow_links(&path)?;
            let file = File::open(&path)?;
            Ok(OpenFile { file, real })
        };
        let open = self.watch(|| on_helper(TIMEOUT, &self.path, open))?;
        Ok(Reader {
            watched: self.clone(),
            open: Some(Arc::new(open)),
            block: Vec::new(),
            block_start: 0,
            position: 0,
        })
    }

    /// Opens it for another program. Reads of the result have no timeout.
    ///
    /// # Errors
    /// As for [`run`].
    pub fn open_unwatched(&self) -> io::Result<File> {
        self.watch(|| run(&self.path, |path| File::open(path)))
    }

    /// Checks that it can be opened and read now.
    ///
    /// # Errors
    /// As for [`run`].
    pub fn check(&self) -> io::Result<()> {
        let read = |path: &Path| File::open(path)?.read(&mut [0]).map(drop);
        self.watch(|| run(&self.path, read))
    }

    fn watch<T>(&self, operation: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
        self.loss()
            .map_or_else(operation, Err)
            .inspect_err(|error| {
                if is_disconnection(error) {
                    self.is_lost.store(true, Ordering::Relaxed);
                }
            })
    }
}

impl Reader {
    /// Runs `work` on the open file. The path is not looked up again, because the file may have been moved since.
    fn perform<T: Send + 'static>(
        &self,
        work: impl FnOnce(&File) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let open = self.open.clone().ok_or(ErrorKind::NotFound)?;
        let work = move || {
            enter(&open.real)?;
            // CIFS and NFS report a lost server with codes such as EHOSTDOWN and EIO.
            work(&open.file).map_err(|error| match error.raw_os_error() {
                Some(_) if super::is_remote(&open.real) => {
                    io::Error::new(ErrorKind::NotConnected, error)
                }
                _ => error,
            })
        };
        let watched = &self.watched;
        watched.watch(|| on_helper(TIMEOUT, &watched.path, work))
    }

    /// Reads the block that begins at the position.
    fn fill(&mut self) -> io::Result<()> {
        let position = self.position;
        let mut block = std::mem::take(&mut self.block);
        let is_sequential = position == self.block_start + block.len() as u64;
        let bytes = if is_sequential { 2 * block.len() } else { 0 };
        block.resize(bytes.clamp(FIRST_BLOCK_BYTES, MAX_BLOCK_BYTES), 0);
        self.block = self.perform(move |mut file| {
            file.seek(SeekFrom::Start(position))?;
            let count = file.read(&mut block)?;
            block.truncate(count);
            Ok(block)
        })?;
        self.block_start = position;
        Ok(())
    }

    /// The part of the block from the position on.
    fn unread(&self) -> &[u8] {
        let offset = self.position.checked_sub(self.block_start);
        let unread = offset.and_then(|offset| self.block.get(usize::try_from(offset).ok()?..));
        unread.unwrap_or_default()
    }
}

impl Read for Reader {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.unread().is_empty() {
            self.fill()?;
        }
        let count = self.unread().read(out)?;
        self.position += count as u64;
        Ok(count)
    }
}

impl Seek for Reader {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::Current(offset) => self.position.checked_add_signed(offset),
            SeekFrom::End(offset) => self
                .perform(|file| file.metadata())?
                .len()
                .checked_add_signed(offset),
        };
        let position = position.filter(|position| *position <= i64::MAX as u64);
        self.position = position.ok_or(ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}

impl Drop for Reader {
    /// Closes the file without waiting, because closing one on a share can hang too.
    fn drop(&mut self) {
        let open = self.open.take();
        let is_remote = open
            .as_ref()
            .is_some_and(|open| super::is_remote(&open.real));
        if is_remote && running().is_none() {
            // Without a thread, the file is closed here.
            drop(thread::spawn("close", move || drop(open)));
        }
    }
}

/// Whether an error is the fault of a share's connection, and not of the file.
fn is_disconnection(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::TimedOut
            | ErrorKind::NotConnected
            | ErrorKind::ConnectionAborted
            | ErrorKind::ConnectionReset
            | ErrorKind::HostUnreachable
            | ErrorKind::NetworkUnreachable
            | ErrorKind::NetworkDown
            | ErrorKind::StaleNetworkFileHandle
    )
}
