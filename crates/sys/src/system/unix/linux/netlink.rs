//! Netlink socket on which the kernel reports interface changes.

use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};

use nix::errno::Errno;
use nix::sys::socket::{
    self, AddressFamily, MsgFlags, NetlinkAddr, SockFlag, SockProtocol, SockType,
};

/// The rtnetlink(7) groups for links, and for the addresses and routes of both IP versions.
const GROUPS: u32 = 0x1 | 0x10 | 0x40 | 0x100 | 0x400;
/// The maximum number of messages read in one call. Any that remain end the next wait at once.
const MAX_READS: usize = 64;

/// A socket on which the kernel reports changes.
#[derive(Debug)]
pub(crate) struct Changes(pub OwnedFd);

impl Changes {
    /// Returns `None` if netlink sockets are not permitted.
    pub(crate) fn open() -> Option<Changes> {
        let flags = SockFlag::SOCK_NONBLOCK | SockFlag::SOCK_CLOEXEC;
        let protocol = SockProtocol::NetlinkRoute;
        let fd = socket::socket(AddressFamily::Netlink, SockType::Raw, flags, protocol).ok()?;
        socket::bind(fd.as_raw_fd(), &NetlinkAddr::new(0, GROUPS)).ok()?;
        Some(Changes(fd))
    }

    pub(crate) fn source(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }

    /// Drains the socket, and returns whether it had any message or has overflowed. The messages are not parsed, because the interface list
    /// holds the complete state. An error means that the socket is unusable.
    pub(crate) fn has_news(&self) -> Result<bool, Errno> {
        let mut start = [0; 16];
        for count in 0..MAX_READS {
            match socket::recv(self.0.as_raw_fd(), &mut start, MsgFlags::MSG_DONTWAIT) {
                Ok(_) | Err(Errno::ENOBUFS | Errno::EINTR) => {}
                Err(Errno::EAGAIN) => return Ok(count > 0),
                Err(error) => return Err(error),
            }
        }
        Ok(true)
    }
}
