//! The disk or share that a path is on, found without touching it.
//!
//! Only Linux has a table that can be read like this (proc_pid_mountinfo(5)). Elsewhere the path has to tell: it names a drive or a share
//! on Windows, and a volume on macOS.

use std::fs;
use std::path::{Path, PathBuf};

/// The beginnings of the names of the file systems that depend on a server or on another process.
const REMOTE_TYPES: [&str; 8] = [
    "9p", "autofs", "ceph", "cifs", "fuse", "nfs", "smb", "virtiofs",
];

/// A mounted file system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Mount {
    pub(super) point: PathBuf,
    /// Distinguishes it from a later mount at the same point.
    id: u64,
    is_remote: bool,
}

/// The mount table. Of two mounts at one point, the later hides the earlier.
pub(super) struct Mounts(Vec<Mount>);

impl Mounts {
    pub(super) fn read() -> Mounts {
        let table = fs::read("/proc/self/mountinfo").unwrap_or_default();
        Mounts::parse(&String::from_utf8_lossy(&table))
    }

    pub(super) fn parse(table: &str) -> Mounts {
        Mounts(table.lines().filter_map(parse_line).collect())
    }

    /// The mount that the path `real` is on.
    pub(super) fn of(&self, real: &Path) -> Mount {
        self.find(real).cloned().unwrap_or_else(|| Mount {
            point: guess_point(real).to_owned(),
            id: 0,
            is_remote: true,
        })
    }

    /// Whether the path `real` is on a share, or on a file system of unknown type.
    pub(super) fn is_remote(&self, real: &Path) -> bool {
        self.find(real).is_none_or(|mount| mount.is_remote)
    }

    fn find(&self, real: &Path) -> Option<&Mount> {
        let above = self.0.iter().filter(|mount| real.starts_with(&mount.point));
        above.max_by_key(|mount| mount.point.as_os_str().len())
    }
}

fn parse_line(line: &str) -> Option<Mount> {
    let (mount, file_system) = line.split_once(" - ")?;
    let mut fields = mount.split(' ');
    let id = fields.next()?.parse().ok()?;
    let point = fields
        .nth(3)?
        .replace("\\040", " ")
        .replace("\\011", "\t")
        .replace("\\012", "\n")
        .replace("\\134", "\\");
    Some(Mount {
        point: point.into(),
        id,
        is_remote: REMOTE_TYPES
            .iter()
            .any(|kind| file_system.starts_with(kind)),
    })
}

fn guess_point(real: &Path) -> &Path {
    let is_top = |folder: &&Path| {
        folder
            .parent()
            .is_none_or(|parent| parent == Path::new("/Volumes"))
    };
    real.ancestors().find(is_top).unwrap_or(real)
}
