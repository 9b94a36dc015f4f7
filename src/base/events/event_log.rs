//! The file that events are appended to.
//!
//! Each line is one write(2), so several nodes can append to one file and a reader never sees half a line.
//!
//! A failed write (a full disk) is reported once; later lines are still attempted, silently. Writes block on a slow reader, because the
//! writing thread has no other work.

use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use crate::base::file_kind::FileKind;
use lanradio_sys::Written;
use lanradio_sys::shares;
use lanradio_sys::system::files::{self, until_writable};

/// A log may begin with half a line, if a tool has shortened it.
const KIND: FileKind = FileKind {
    name: "an event log",
    matches: |head| {
        let text = String::from_utf8_lossy(head);
        let mut lines = text.lines().take(2);
        lines.any(|line| line.starts_with('{') && line.contains("\"event\":"))
    },
};

/// An open event log.
#[derive(Debug)]
pub struct EventLog {
    path: PathBuf,
    out: File,
    state: State,
    line: Vec<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Working,
    /// An error has been reported. `half_line` is true if the file now ends in the middle of a line.
    Failing {
        half_line: bool,
    },
    Closed,
}

/// The event log cannot be opened or written.
#[derive(Debug, thiserror::Error)]
pub enum EventLogError {
    /// The log cannot be opened.
    #[error("opening the event log {}: {source}{}", path.display(), remedy(path, source))]
    Open {
        /// The path, as the user gave it.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// A write has failed. Only the first failure is reported.
    #[error("writing the event log {}: {source}; events are lost until space is available again", path.display())]
    Write {
        /// The path, as the user gave it.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
}

impl EventLog {
    /// Opens `path` for appending, creating it; `-` is stdout.
    ///
    /// # Errors
    /// If it cannot be opened for appending, or is a file of another kind.
    pub fn open(path: &Path) -> Result<EventLog, EventLogError> {
        let opened = if path == Path::new("-") {
            files::file_of(io::stdout())
        } else {
            shares::run(path, |path| {
                KIND.check(path)?;
                files::never_waiting().append(true).create(true).open(path)
            })
        };
        let out = opened.map_err(|source| EventLogError::Open {
            path: path.to_owned(),
            source,
        })?;
        Ok(EventLog::to(path, out))
    }

    fn to(path: &Path, out: File) -> EventLog {
        EventLog {
            path: path.to_owned(),
            out,
            state: State::Working,
            line: Vec::new(),
        }
    }

    /// Appends `line` and a newline in one write. Only the first failure is an error; later ones return [`Written::Lost`]. Returns
    /// [`Written::Closed`] once the reader of standard output has gone.
    pub fn write_line(&mut self, line: &str) -> Result<Written, EventLogError> {
        let half_line = match self.state {
            State::Closed => return Ok(Written::Closed),
            State::Working => false,
            State::Failing { half_line } => half_line,
        };
        self.line.clear();
        if half_line {
            self.line.push(b'\n');
        }
        self.line.extend_from_slice(line.as_bytes());
        self.line.push(b'\n');
        match write_once(&mut self.out, &self.line) {
            Ok(count) if count == self.line.len() => {
                if half_line {
                    self.state = State::Failing { half_line: false };
                }
                Ok(Written::Done)
            }
            Ok(count) => self.fail(count > 0, io::Error::from(ErrorKind::StorageFull)),
            Err(error) if error.kind() == ErrorKind::BrokenPipe && self.path == Path::new("-") => {
                self.state = State::Closed;
                Ok(Written::Closed)
            }
            Err(error) => self.fail(half_line, error),
        }
    }

    fn fail(&mut self, half_line: bool, source: io::Error) -> Result<Written, EventLogError> {
        let first = self.state == State::Working;
        self.state = State::Failing { half_line };
        if first {
            Err(EventLogError::Write {
                path: self.path.clone(),
                source,
            })
        } else {
            Ok(Written::Lost)
        }
    }
}

/// What the user can do about a log that cannot be opened.
fn remedy(path: &Path, source: &io::Error) -> String {
    let folder = path.parent().filter(|folder| {
        !shares::is_hang(source) && !folder.as_os_str().is_empty() && !folder.is_dir()
    });
    match folder {
        Some(folder) => format!(
            " (the folder {} does not exist: create it first)",
            folder.display()
        ),
        None if files::has_no_reader(source) => {
            " (this FIFO has no reader: start the reader first)".into()
        }
        None if source.kind() == ErrorKind::AlreadyExists => "; choose another file".into(),
        None => " (see --events)".into(),
    }
}

fn write_once(out: &mut File, bytes: &[u8]) -> io::Result<usize> {
    loop {
        match out.write(bytes) {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            // The file is a FIFO, or a pipe that another process has made non-blocking.
            Err(error) if error.kind() == ErrorKind::WouldBlock => until_writable(out),
            result => return result,
        }
    }
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::output::wav::tests::Folder;

    #[test]
    fn lines_are_appended_to_an_existing_file() {
        let folder = Folder::new();
        let path = folder.path("events.jsonl");
        std::fs::write(&path, "{\"event\":1}\n").unwrap();
        for text in ["one", "two"] {
            let mut log = EventLog::open(&path).unwrap();
            assert_eq!(log.write_line(text).unwrap(), Written::Done);
        }
        assert_eq!(
            std::fs::read_to_string(&path).unwrap(),
            "{\"event\":1}\none\ntwo\n"
        );
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn full_disk_is_reported_once() {
        let full = File::options().write(true).open("/dev/full").unwrap();
        let mut log = EventLog::to(Path::new("/dev/full"), full);
        let error = log.write_line("x").unwrap_err().to_string();
        assert!(
            error.starts_with("writing the event log /dev/full: "),
            "{error}"
        );
        assert_eq!(log.write_line("x").unwrap(), Written::Lost);
    }

    #[test]
    #[cfg(unix)]
    fn a_fifo_whose_reader_sleeps_loses_nothing() {
        const LINES: usize = 2_000; // three times what the kernel keeps
        let folder = Folder::new();
        let path = folder.path("fifo");
        nix::unistd::mkfifo(&path, nix::sys::stat::Mode::S_IRWXU).unwrap();
        let both = File::options().read(true).write(true).open(&path).unwrap();
        let mut log = EventLog::open(&path).unwrap();
        let mut reader = File::open(&path).unwrap();
        drop(both);
        let (written, progress) = crossbeam_channel::unbounded();
        let writer = lanradio_sys::thread::spawn("writer", move || {
            for n in 0..LINES {
                assert_eq!(log.write_line(&format!("{n:0100}")).unwrap(), Written::Done);
                written.send(()).unwrap();
            }
        });
        // Start reading only once the writer has blocked.
        while progress
            .recv_timeout(std::time::Duration::from_millis(50))
            .is_ok()
        {}
        let mut text = String::new();
        io::Read::read_to_string(&mut reader, &mut text).unwrap();
        writer.unwrap().join().unwrap();
        assert!(
            text.lines()
                .map(|line| line.parse::<usize>().unwrap())
                .eq(0..LINES)
        );
    }

    #[test]
    fn line_after_a_partial_write_starts_on_a_new_line() {
        let folder = Folder::new();
        let path = folder.path("events");
        let mut log = EventLog::open(&path).unwrap();
        std::fs::write(&path, "{\"half").unwrap();
        log.state = State::Failing { half_line: true };
        log.write_line("{}").unwrap();
        log.write_line("{}").unwrap();
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "{\"half\n{}\n{}\n");
    }

    #[test]
    fn closed_stdout_is_closed_and_stays_so() {
        let (reader, writer) = io::pipe().unwrap();
        drop(reader);
        let mut log = EventLog::to(Path::new("-"), files::file_of(writer).unwrap());
        assert_eq!(log.write_line("x").unwrap(), Written::Closed);
        assert_eq!(log.write_line("x").unwrap(), Written::Closed);
    }

    #[test]
    fn missing_folder_is_named() {
        let folder = std::env::temp_dir().join(format!("lr-no-folder-{}", std::process::id()));
        let path = folder.join("events");
        let error = EventLog::open(&path).unwrap_err().to_string();
        let named = error.contains(&*path.to_string_lossy());
        assert!(named && error.contains("create it first"), "{error}");
    }
}
