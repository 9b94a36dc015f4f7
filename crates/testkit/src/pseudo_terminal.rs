//! Pseudo-terminals for processes under test.

use std::os::fd::OwnedFd;
use std::process::Stdio;

use nix::pty::{OpenptyResult, Winsize, openpty};

/// A terminal of `columns` columns; what is written to its slave side is read at its master side.
pub fn terminal(columns: u16) -> OpenptyResult {
    let size = Winsize {
        ws_row: 24,
        ws_col: columns,
        ws_xpixel: 0,
        ws_ypixel: 0,
    };
    let terminal = openpty(Some(&size), None);
    #[cfg(target_os = "linux")]
    let terminal = terminal.or_else(|_| terminal_in_a_chroot(size));
    terminal.expect("a terminal needs /dev/pts, or root to mount one")
}

/// A chroot may have no `/dev/pts`. A thread mounts one that only it can see, and the terminal outlives the thread.
#[cfg(target_os = "linux")]
fn terminal_in_a_chroot(size: Winsize) -> nix::Result<OpenptyResult> {
    use nix::mount::{MsFlags, mount};
    use nix::sched::{CloneFlags, unshare};

    let open = move || {
        unshare(CloneFlags::CLONE_NEWNS)?;
        let private = MsFlags::MS_REC | MsFlags::MS_PRIVATE;
        let keep_to_us = |path| mount(None::<&str>, path, None::<&str>, private, None::<&str>);
        keep_to_us("/").or_else(|_| keep_to_us("/dev"))?;
        let flags = MsFlags::MS_NOSUID | MsFlags::MS_NOEXEC;
        let options = "newinstance,ptmxmode=0666,mode=0620";
        mount(
            Some("devpts"),
            "/dev/pts",
            Some("devpts"),
            flags,
            Some(options),
        )?;
        openpty(Some(&size), None)
    };
    std::thread::spawn(open).join().unwrap()
}

/// A terminal as a stdin, with its other end, which must be kept as long as the process runs.
pub fn terminal_stdin() -> (Stdio, OwnedFd) {
    let OpenptyResult { master, slave } = terminal(80);
    (Stdio::from(slave), master)
}
