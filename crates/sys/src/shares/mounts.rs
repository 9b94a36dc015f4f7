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

/// The upper layer of the overlay of Raspberry Pi OS 11. It is in the memory of the initramfs, which the mount table does not show.
const PI_UPPER_LAYER: &str = "/upper/data";

/// A mounted file system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Mount {
    pub(super) point: PathBuf,
    /// Distinguishes it from a later mount at the same point.
    id: u64,
    is_remote: bool,
    backing: Backing,
}

/// Where a file system keeps what is written to it.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Backing {
    Disk,
    Memory,
    /// In this folder, which is the upper layer of an overlay.
    Layer(PathBuf),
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
            backing: Backing::Disk,
        })
    }

    /// Whether the path `real` is on a share, or on a file system of unknown type.
    pub(super) fn is_remote(&self, real: &Path) -> bool {
        self.find(real).is_none_or(|mount| mount.is_remote)
    }

    /// Whether a restart loses what is written to the path `real`. A container's overlay has its upper layer outside, on a disk.
    pub(super) fn is_in_memory(&self, real: &Path) -> bool {
        let backing = |path| self.find(path).map(|mount| &mount.backing);
        match backing(real) {
            Some(Backing::Layer(upper)) => backing(upper) == Some(&Backing::Memory),
            other => other == Some(&Backing::Memory),
        }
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
        backing: backing_of(file_system),
    })
}

/// `file_system` has the type, the source and the options.
fn backing_of(file_system: &str) -> Backing {
    let mut words = file_system.split([' ', ',']);
    let kind = words.next();
    match (kind, words.find_map(|word| word.strip_prefix("upperdir="))) {
        (Some("tmpfs" | "ramfs"), _) | (_, Some(PI_UPPER_LAYER)) => Backing::Memory,
        (_, Some(upper)) => Backing::Layer(upper.into()),
        _ => Backing::Disk,
    }
}

fn guess_point(real: &Path) -> &Path {
    let is_top = |folder: &&Path| {
        folder
            .parent()
            .is_none_or(|parent| parent == Path::new("/Volumes"))
    };
    real.ancestors().find(is_top).unwrap_or(real)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_written_to_memory_counts_as_lost_at_a_restart() {
        for (root, expected) in [
            ("ext4 /dev/mmcblk0p2 rw", false),
            ("tmpfs tmpfs rw", true),
            (
                "overlay overlayroot rw,upperdir=/media/root-rw/overlay",
                true,
            ),
            (
                "overlay overlay rw,upperdir=/upper/data,workdir=/upper/work",
                true,
            ),
            ("overlay overlay rw,upperdir=/var/lib/docker/1/diff", false),
            ("overlay overlay rw,upperdir=/srv/upper", false),
        ] {
            let mounts = Mounts::parse(&format!(
                "1 0 0:1 / / rw - {root}\n2 1 0:2 / /media/root-rw rw - tmpfs tmpfs rw\n3 1 8:1 / /srv rw - ext4 /dev/sda1 rw"
            ));
            assert_eq!(
                mounts.is_in_memory("/var/lib/lanradio".as_ref()),
                expected,
                "{root}"
            );
            assert!(!mounts.is_in_memory("/srv/lanradio".as_ref()));
        }
    }
}
