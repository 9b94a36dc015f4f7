//! Read-only bind mounts that follow their source folders while disks come and go.
//!
//! A plain bind mount is made once. It keeps an ejected USB stick busy, and never shows the stick again after it returns.

use std::ffi::CString;
use std::fs::{self, File};
use std::io;
use std::os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::fcntl::{AT_FDCWD, OFlag, OpenHow, ResolveFlag, open, openat2};
use nix::libc;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::poll::{PollFd, PollFlags, poll};
use nix::sys::stat::Mode;
use nix::unistd::{Uid, setfsuid, syncfs};

use super::super::files::identity;
use crate::shares;

/// The interval at which created or replaced folders are noticed. A change of the mount table is noticed at once.
const CHECK_EVERY_MS: u16 = 5_000;
/// The kernel's own limit for the symbolic links in a path.
const MAX_LINKS: usize = 40;

/// Shows each of `folders` at the same path below `root`, to this process's group only. It reports to systemd once that is done, and
/// then keeps the mounts up to date until the process is killed. The caller's unit unmounts `root` afterwards.
///
/// Without folders, it returns at once. A folder that cannot be mounted is passed to `warn`, and is tried again.
///
/// # Errors
/// If `root` cannot be mounted, which needs `CAP_SYS_ADMIN`.
pub fn mirror(root: &Path, folders: &[PathBuf], warn: fn(&str)) -> io::Result<()> {
    if folders.is_empty() {
        return notify_ready();
    }
    let mount_table = File::open("/proc/self/mountinfo")?;
    fs::create_dir_all(root)?;
    let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV | MsFlags::MS_NOEXEC;
    let options = Some("mode=0750,size=1m");
    mount(Some("lanradio"), root, Some("tmpfs"), flags, options)?;
    let mut mirrors: Vec<_> = folders.iter().map(|path| Mirror::new(root, path)).collect();
    for mirror in &mut mirrors {
        mirror.update(warn);
    }
    notify_ready()?;
    loop {
        let mut changes = [PollFd::new(mount_table.as_fd(), PollFlags::POLLPRI)];
        let _ = poll(&mut changes, CHECK_EVERY_MS); // An interruption only causes an early check.
        for mirror in &mut mirrors {
            mirror.update(warn);
        }
    }
}

/// One folder, or file, and the place where it is shown.
struct Mirror {
    source: PathBuf,
    target: PathBuf,
    /// The identity of what is mounted on the target.
    mounted: Option<[u64; 2]>,
    is_failing: bool,
}

impl Mirror {
    fn new(root: &Path, source: &Path) -> Mirror {
        Mirror {
            source: source.to_owned(),
            target: root.join(source.strip_prefix("/").unwrap_or(source)),
            mounted: None,
            is_failing: false,
        }
    }

    /// Brings the mount up to date. It warns only about the first in a run of failures.
    fn update(&mut self, warn: fn(&str)) {
        let result = self.follow_source();
        let was_failing = std::mem::replace(&mut self.is_failing, result.is_err());
        if let (Err(error), false) = (result, was_failing) {
            let source = self.source.display();
            warn(&format!(
                "cannot give the service access to {source}: {error}; move the music to /srv, or mount its disk there"
            ));
        }
    }

    fn follow_source(&mut self) -> io::Result<()> {
        let source = shares::glance(&self.source, |source| {
            // An empty folder is usually a mount point without its disk.
            let is_empty = fs::read_dir(source).is_ok_and(|mut all| all.next().is_none());
            Ok(fs::metadata(source).ok().filter(|_| !is_empty))
        });
        // A share that hangs stays as it is, and must not hold up the service or the other folders.
        let source = match source {
            Ok(source) => source,
            Err(_) if self.mounted.is_some() => return Ok(()),
            Err(_) => None,
        };
        let wanted = source.as_ref().map(identity);
        if self.mounted.is_some() {
            if self.mounted == wanted {
                return Ok(());
            }
            self.unmount()?;
        }
        self.make_mount_point(source.is_some_and(|source| source.is_file()))?;
        if wanted.is_some() {
            bind_read_only(
                &open_without_lending_privileges(&self.source)?,
                &self.target,
            )?;
            self.mounted = wanted;
        }
        Ok(())
    }

    fn unmount(&mut self) -> io::Result<()> {
        // This mount has kept the user's own `umount` from flushing the disk, and an open song may keep the file system alive.
        let flush = |target: &Path| Ok(syncfs(File::open(target)?)?);
        let _ = shares::run(&self.target, flush); // This fails if the disk is already gone.
        umount2(&self.target, MntFlags::MNT_DETACH)?;
        self.mounted = None;
        Ok(())
    }

    /// The mount point exists even while the source is away, so that the service knows where to look for it.
    fn make_mount_point(&self, is_file: bool) -> io::Result<()> {
        if self.target.is_file() {
            return Ok(());
        }
        fs::create_dir_all(&self.target)?;
        if is_file {
            fs::remove_dir(&self.target)?;
            File::create(&self.target)?;
        }
        Ok(())
    }
}

/// Opens `path`, and follows a user's symbolic link only with that user's permissions. Otherwise, whoever owns the folder could point it
/// at somebody else's private files.
fn open_without_lending_privileges(path: &Path) -> io::Result<OwnedFd> {
    let flags = OFlag::O_PATH | OFlag::O_CLOEXEC;
    let mut path = path.to_owned();
    for _ in 0..MAX_LINKS {
        let Some((link, owner)) = first_link(&path) else {
            let how = OpenHow::new()
                .flags(flags)
                .resolve(ResolveFlag::RESOLVE_NO_SYMLINKS);
            return Ok(openat2(AT_FDCWD, &path, how)?);
        };
        if !owner.is_root() {
            let before = setfsuid(owner);
            // The call reports no failure, but a second one returns the id that is in effect.
            let opened = if setfsuid(owner) == owner {
                open(&path, flags, Mode::empty())
            } else {
                Err(Errno::EPERM)
            };
            setfsuid(before);
            return Ok(opened?);
        }
        let destination = link.with_file_name("").join(fs::read_link(link)?);
        let rest = path.components().skip(link.components().count());
        path = destination.components().chain(rest).collect();
    }
    Err(Errno::ELOOP.into())
}

/// The shortest prefix of `path` that is a symbolic link, and the link's owner.
fn first_link(path: &Path) -> Option<(&Path, Uid)> {
    let links = path.ancestors().filter_map(|start| {
        let link = fs::symlink_metadata(start)
            .ok()
            .filter(fs::Metadata::is_symlink)?;
        Some((start, Uid::from_raw(link.uid())))
    });
    links.last()
}

/// Binds `source` and the mounts below it to `target`. It needs Linux 5.12.
///
/// The copy is configured before it is attached. With mount(2), it would reach the service's namespace while it is still writable, and
/// unmounting it later could unmount disks below `source` for everybody.
#[expect(unsafe_code, reason = "nix does not wrap the new mount API")]
fn bind_read_only(source: &OwnedFd, target: &Path) -> io::Result<()> {
    let target = CString::new(target.as_os_str().as_bytes())?;
    let attributes = libc::mount_attr {
        attr_set: libc::MOUNT_ATTR_RDONLY | libc::MOUNT_ATTR_NOSUID | libc::MOUNT_ATTR_NODEV,
        attr_clr: 0,
        propagation: MsFlags::MS_SLAVE.bits() as _,
        userns_fd: 0,
    };
    // SAFETY: the calls only read the strings and the attributes, which outlive them. The first returns a new descriptor.
    unsafe {
        let copy = Errno::result(libc::syscall(
            libc::SYS_open_tree,
            source.as_raw_fd(),
            c"".as_ptr(),
            libc::OPEN_TREE_CLONE
                | libc::OPEN_TREE_CLOEXEC
                | (libc::AT_EMPTY_PATH | libc::AT_RECURSIVE) as u32,
        ))?;
        let copy = OwnedFd::from_raw_fd(copy as i32);
        Errno::result(libc::syscall(
            libc::SYS_mount_setattr,
            copy.as_raw_fd(),
            c"".as_ptr(),
            libc::AT_EMPTY_PATH | libc::AT_RECURSIVE,
            &raw const attributes,
            size_of_val(&attributes),
        ))?;
        Errno::result(libc::syscall(
            libc::SYS_move_mount,
            copy.as_raw_fd(),
            c"".as_ptr(),
            libc::AT_FDCWD,
            target.as_ptr(),
            libc::MOVE_MOUNT_F_EMPTY_PATH,
        ))?;
    }
    Ok(())
}

/// Lets systemd start the units that wait for this one (sd_notify(3)).
fn notify_ready() -> io::Result<()> {
    if let Some(socket) = std::env::var_os("NOTIFY_SOCKET") {
        UnixDatagram::unbound()?.send_to(b"READY=1", socket)?;
    }
    Ok(())
}
