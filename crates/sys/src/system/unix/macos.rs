//! macOS counterparts of the Linux features.
//!
//! This code is type-checked, but has never been run.

use std::fs::File;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::poll::{PollFd, PollTimeout};
use nix::time::ClockId;
use socket2::Socket;

pub use crate::system::portable::*;

/// The time since the boot, including sleep. This clock is `mach_continuous_time`, which NTP does not affect.
#[expect(clippy::disallowed_methods, reason = "the clock itself")]
pub(crate) fn uptime() -> Duration {
    let clock = ClockId::from_raw(nix::libc::CLOCK_MONOTONIC_RAW);
    nix::time::clock_gettime(clock).map_or(Duration::ZERO, Duration::from)
}

/// The command that installs a program, without the program's name.
pub const INSTALL_COMMAND: &str = "brew install";

/// Does nothing: macOS cannot bind a process to its parent.
pub(super) fn die_with_parent() -> nix::Result<()> {
    Ok(())
}

/// poll(2), in milliseconds: rounded up, as a wait that ends too early would spin.
pub(super) fn poll(fds: &mut [PollFd<'_>], timeout: Option<Duration>) -> nix::Result<i32> {
    let timeout = timeout.map_or(PollTimeout::NONE, |time| {
        PollTimeout::try_from(time.as_micros().div_ceil(1_000)).unwrap_or(PollTimeout::MAX)
    });
    nix::poll::poll(fds, timeout)
}

/// The file has to keep its name: all who open it by `/dev/fd` would share one position in it.
pub(super) fn unlist(_: &File, path: &Path) -> io::Result<PathBuf> {
    Ok(path.to_owned())
}

/// The name does not say.
pub(super) fn is_wireless(_: &str) -> bool {
    false
}

/// On the BSDs, `SO_REUSEADDR` alone does not share a port.
pub(super) fn share_group(socket: &Socket, _: SocketAddr) -> io::Result<()> {
    socket.set_reuse_port(true)
}
