//! The check that every file passes before lanradio writes to a path that the user has named.
//!
//! A slip of tab completion must not destroy a song. So an existing file is written to only if it begins like a file of the kind that is
//! to be written, which still lets a nightly backup replace the last one.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// How much of a file is inspected.
const HEAD_BYTES: u64 = 8 << 10;

/// A kind of file that lanradio writes.
#[derive(Clone, Copy)]
pub(crate) struct FileKind {
    /// Its name in a message, with an article.
    pub(crate) name: &'static str,
    /// Whether a file that begins with these bytes is of this kind.
    pub(crate) matches: fn(&[u8]) -> bool,
}

impl FileKind {
    /// Checks that a file of this kind may be written at `path`. A new or empty file, a pipe and a device always pass.
    ///
    /// # Errors
    /// If a file of another kind is there, or one that cannot be read.
    pub(crate) fn check(self, path: &Path) -> io::Result<()> {
        // `/dev/stderr` may lead to any file, but the shell has opened that already.
        let is_descriptor = matches!(
            path.parent().and_then(Path::to_str),
            Some("/dev" | "/dev/fd")
        );
        if is_descriptor || !fs::metadata(path).is_ok_and(|metadata| metadata.is_file()) {
            return Ok(());
        }
        let mut head = Vec::new();
        let mut file = File::open(path)?;
        file.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
        if (self.matches)(&head) || is_blank(head.chain(file))? {
            return Ok(());
        }
        let why = format!("the file exists, and is not {}", self.name);
        Err(io::Error::new(ErrorKind::AlreadyExists, why))
    }
}

/// Whether a file holds only zeros, as a new one can after a power cut.
fn is_blank(file: impl Read) -> io::Result<bool> {
    for byte in io::BufReader::new(file).bytes() {
        if byte? != 0 {
            return Ok(false);
        }
    }
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::wav::tests::Folder;

    const LIST: FileKind = FileKind {
        name: "a list",
        matches: |head| head.starts_with(b"list"),
    };

    #[test]
    fn only_a_file_that_holds_something_else_is_refused() {
        let folder = Folder::new();
        let path = folder.path("file");
        LIST.check(&path).unwrap();
        let zeros = vec![0; 5 * HEAD_BYTES as usize];
        for contents in [&b""[..], b"list of songs", &zeros] {
            fs::write(&path, contents).unwrap();
            LIST.check(&path).unwrap();
        }
        let disk_image = [&zeros[..], b"CD001"].concat();
        for contents in [&b"RIFF"[..], &disk_image] {
            fs::write(&path, contents).unwrap();
            let error = LIST.check(&path).unwrap_err();
            assert_eq!(error.to_string(), "the file exists, and is not a list");
        }
    }

    #[test]
    #[cfg(unix)]
    fn link_counts_as_its_target_and_a_pipe_is_not_read() {
        let folder = Folder::new();
        let [song, link, pipe] = ["song", "link", "pipe"].map(|name| folder.path(name));
        fs::write(&song, "RIFF").unwrap();
        std::os::unix::fs::symlink(&song, &link).unwrap();
        assert!(LIST.check(&link).is_err());
        nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
        LIST.check(&pipe).unwrap();
    }
}
