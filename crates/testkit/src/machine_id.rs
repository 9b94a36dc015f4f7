//! A machine id (machine-id(5)) for each host of a virtual network.
//!
//! The ids of songs and folders derive from it, so hosts that shared one would hide what breaks when music moves to another computer.
//! Each process gets a mount namespace with its host's file at `/etc/machine-id`, which works for released programs too.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use nix::mount::{MntFlags, MsFlags, mount, umount2};

use crate::seed;

/// Mounts the id in the folder `$0`, and becomes the command in the other arguments.
///
/// The first line keeps the mount from spreading to the machine. In a chroot, `/` may not be a mount point, so `/etc` is made one.
/// A file that does not exist cannot be mounted over, so an overlay adds it.
const MOUNT_AND_EXEC: &str = r#"
{ mount -n --make-rslave / || mount -n --make-rslave /etc; } 2>/dev/null || mount -n --rbind --make-rslave /etc /etc
if [ -e /etc/machine-id ]; then
    mount -n --bind "$0/machine-id" /etc/machine-id
else
    mount -n -t overlay -o "lowerdir=$0:/etc" etc /etc
fi
exec "$@"
"#;

/// The folder that holds a host's machine id.
#[derive(Debug, Clone)]
pub(crate) struct MachineId(PathBuf);

impl MachineId {
    /// Creates `folder` with a random id.
    pub(crate) fn create(folder: PathBuf) -> MachineId {
        fs::create_dir_all(&folder).unwrap();
        let id = format!("{:016x}{:016x}\n", seed::fresh(), seed::fresh());
        fs::write(folder.join("machine-id"), id).unwrap();
        fs::write(folder.join("boot"), MOUNT_AND_EXEC).unwrap();
        // In a container this file is a mount of its own, which the overlay would hide.
        let _ = fs::copy("/etc/hosts", folder.join("hosts"));
        MachineId(folder)
    }

    pub(crate) fn copy_from(&self, original: &MachineId) {
        fs::copy(original.0.join("machine-id"), self.0.join("machine-id")).unwrap();
    }

    /// Ends the options of an `unshare` command. The program that follows sees this id, and keeps the process id.
    pub(crate) fn apply(&self, unshare: &mut Command) {
        unshare.args(["--mount", "--propagation=unchanged", "--"]);
        // The script is in a file, because failure messages print the command line.
        unshare.args(["sh", "-ec", r#". "$0/boot""#]).arg(&self.0);
    }
}

/// Makes `folder` a shared mount, so that running processes see what a test mounts in it later.
pub(crate) fn share_mounts(folder: &Path) {
    for flags in [MsFlags::MS_BIND, MsFlags::MS_SHARED] {
        mount(Some(folder), folder, None::<&str>, flags, None::<&str>).unwrap();
    }
}

/// Undoes [`share_mounts`], and unmounts everything in `folder`.
pub(crate) fn release_mounts(folder: &Path) {
    let _ = umount2(folder, MntFlags::MNT_DETACH);
}
