//! Collected output of a process, from a pipe or from a file.

use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

/// Everything that a process has written to one stream. The default is a stream that nobody collects.
#[derive(Debug, Default)]
pub(super) struct Stream(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    state: Mutex<State>,
    grown: Condvar,
}

#[derive(Debug, Default)]
struct State {
    bytes: Vec<u8>,
    /// Read on demand. It stays open, so a failing test can still print it after its folder is removed.
    file: Option<File>,
    is_pipe_open: bool,
}

impl Shared {
    /// Ignores poisoning: a failed assertion must not keep the output from being printed.
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Stream {
    /// Reads `pipe` on a thread, so that the process never blocks on it.
    pub(super) fn from_pipe(mut pipe: impl Read + Send + 'static) -> Stream {
        let stream = Stream::default();
        stream.0.lock().is_pipe_open = true;
        let shared = Arc::clone(&stream.0);
        thread::spawn(move || {
            let mut chunk = [0; 4096];
            loop {
                // A pseudo-terminal reports its end as EIO, a pipe as 0 bytes.
                let count = pipe.read(&mut chunk).unwrap_or(0);
                let mut state = shared.lock();
                state.bytes.extend_from_slice(&chunk[..count]);
                state.is_pipe_open = count > 0;
                shared.grown.notify_all();
                if count == 0 {
                    return;
                }
            }
        });
        stream
    }

    /// Follows the file at `path`, creating it if necessary.
    pub(super) fn from_file(path: &Path) -> Stream {
        let mut options = File::options();
        let file = options.read(true).append(true).create(true).open(path);
        let stream = Stream::default();
        stream.0.lock().file = Some(file.unwrap());
        stream
    }

    /// Calls `look` with everything written so far.
    pub(super) fn with<T>(&self, look: impl FnOnce(&[u8]) -> T) -> T {
        let state = &mut *self.0.lock();
        if let Some(file) = &mut state.file {
            file.read_to_end(&mut state.bytes).unwrap();
        }
        look(&state.bytes)
    }

    pub(super) fn len(&self) -> usize {
        self.with(<[u8]>::len)
    }

    pub(super) fn text(&self) -> String {
        self.with(|bytes| String::from_utf8_lossy(bytes).into_owned())
    }

    /// Whether more can arrive even if the process has ended.
    pub(super) fn is_pipe_open(&self) -> bool {
        self.0.lock().is_pipe_open
    }

    /// Sleeps for `timeout`, or until a pipe has delivered more than `len` bytes.
    pub(super) fn wait_for_more(&self, len: usize, timeout: Duration) {
        let state = self.0.lock();
        if state.bytes.len() <= len {
            drop(self.0.grown.wait_timeout(state, timeout));
        }
    }

    /// The last `count` lines, for a failure message.
    pub(super) fn tail(&self, count: usize) -> String {
        self.with(|bytes| {
            if bytes.contains(&0) {
                return format!("({} bytes of binary data)", bytes.len());
            }
            let text = String::from_utf8_lossy(&bytes[bytes.len().saturating_sub(30_000)..]);
            let lines: Vec<_> = text.lines().collect();
            lines[lines.len().saturating_sub(count)..].join("\n")
        })
    }
}
