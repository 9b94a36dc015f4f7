//! Linux features beyond POSIX.

mod bundle;
mod igmp;
pub mod mounts;
mod netlink;
mod priority;
pub mod sound;
pub(crate) mod time;
mod uptime;

use std::fs::{self, File};
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::errno::Errno;
use nix::poll::PollFd;
use nix::sys::socket::{setsockopt, sockopt};
use socket2::{Domain, Protocol, Socket, Type};

use crate::adapter::Interface;
pub(crate) use bundle::Bundle;
pub(crate) use igmp::announces_leaving;
pub use igmp::has_old_querier;
pub(crate) use netlink::Changes;
pub(crate) use priority::raise_priority;
pub(crate) use uptime::{boot_time, uptime};

/// The command that installs a program on the systems that lanradio is packaged for, without the program's name.
pub const INSTALL_COMMAND: &str = "sudo apt install";
/// Connections that wait to be accepted.
const BACKLOG: i32 = 128;

/// poll(2), to the nanosecond.
pub(super) fn poll(fds: &mut [PollFd<'_>], timeout: Option<Duration>) -> nix::Result<i32> {
    nix::poll::ppoll(fds, timeout.map(Into::into), None)
}

/// Has this process killed when the thread that started it ends.
pub(super) fn die_with_parent() -> nix::Result<()> {
    nix::sys::prctl::set_pdeathsig(nix::sys::signal::Signal::SIGKILL)
}

/// How much memory the machine has.
pub(crate) fn memory_bytes() -> Option<u64> {
    nix::sys::sysinfo::sysinfo()
        .ok()
        .map(|info| info.ram_total())
}

/// Makes the allocator return large blocks to the system when they are freed.
///
/// By default glibc raises its thresholds to the largest block freed so far, and then keeps several old copies of the library's index.
#[cfg_attr(
    target_env = "gnu",
    expect(unsafe_code, reason = "nix does not wrap mallopt")
)]
pub fn return_freed_memory() {
    // SAFETY: mallopt takes two numbers, and may be called at any time.
    #[cfg(target_env = "gnu")]
    unsafe {
        nix::libc::mallopt(nix::libc::M_MMAP_THRESHOLD, 128 << 10);
    }
}

/// Returns the free pages between small blocks to the system. It walks the heap, so call it only after rare, large jobs.
#[cfg_attr(
    target_env = "gnu",
    expect(unsafe_code, reason = "nix does not wrap malloc_trim")
)]
pub fn trim_heap() {
    // SAFETY: malloc_trim touches only free memory, and may be called at any time.
    #[cfg(target_env = "gnu")]
    unsafe {
        nix::libc::malloc_trim(0);
    }
}

/// Takes an open file out of its folder, and says where it can be opened now.
pub(super) fn unlist(file: &File, path: &Path) -> io::Result<PathBuf> {
    fs::remove_file(path)?;
    Ok(format!("/dev/fd/{}", file.as_raw_fd()).into())
}

/// Whether the interface called `name` is Wi-Fi.
pub(super) fn is_wireless(name: &str) -> bool {
    // Older drivers have the first, newer ones the second.
    let interface = Path::new("/sys/class/net").join(name);
    ["wireless", "phy80211"]
        .iter()
        .any(|of_wifi| interface.join(of_wifi).exists())
}

/// Keeps from a receiver what other sockets of the machine have joined on other interfaces. Where that cannot be had (IPv6 before Linux
/// 4.20), the address that it is bound to has to do.
pub(super) fn share_group(socket: &Socket, group: SocketAddr) -> io::Result<()> {
    if_known(match group {
        SocketAddr::V4(_) => socket.set_multicast_all_v4(false),
        SocketAddr::V6(_) => socket.set_multicast_all_v6(false),
    })
}

/// Sends the socket's multicast on the interface that has this address. Being bound to it does that, too.
pub(crate) fn send_from(socket: &Socket, source: Ipv4Addr) -> io::Result<()> {
    if_known(socket.set_multicast_if_v4(&source))
}

/// For options that one can do without: old kernels and emulators do not know them all.
fn if_known(set: io::Result<()>) -> io::Result<()> {
    match set {
        Err(error) if error.raw_os_error() == Some(Errno::ENOPROTOOPT as i32) => Ok(()),
        set => set,
    }
}

/// Sets the receive buffer past the system's limit; false if this user may not.
pub(crate) fn force_receive_buffer(socket: &Socket, bytes: usize) -> bool {
    setsockopt(socket, sockopt::RcvBufForce, &bytes).is_ok()
}

/// Bytes of receive buffer that `socket` got. Linux says double, for its own book-keeping.
pub(crate) fn receive_buffer_bytes(socket: &Socket) -> usize {
    socket.recv_buffer_size().unwrap_or(0) / 2
}

/// Ends a connection whose peer has not acknowledged what was sent for so long.
pub fn give_up_after(socket: &Socket, silence: Duration) {
    let _only_slower = socket.set_tcp_user_timeout(Some(silence));
}

/// Listens on `addr` as soon as this machine has it: after a power cut that is seconds after its programs were started.
pub fn listen_early(addr: SocketAddr) -> io::Result<TcpListener> {
    let socket = Socket::new(Domain::for_address(addr), Type::STREAM, Some(Protocol::TCP))?;
    match addr {
        SocketAddr::V4(_) => socket.set_freebind_v4(true)?,
        SocketAddr::V6(_) => socket.set_freebind_v6(true)?,
    }
    socket.set_reuse_address(true)?;
    socket.bind(&addr.into())?;
    socket.listen(BACKLOG)?;
    Ok(socket.into())
}

/// Lets a raw socket hear only what comes by this interface.
pub(crate) fn only_on(socket: &Socket, interface: &Interface) -> io::Result<()> {
    socket.bind_device(Some(interface.name.as_bytes()))
}
