//! Netlink socket on which the kernel reports interface changes.

use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};

use nix::errno::Errno;
use nix::sys::socket::{
    self, AddressFamily, MsgFlags, NetlinkAddr, SockFlag, SockProtocol, SockType,
};

/// rtnetlink(7): links, IPv4 addresses and routes, IPv6 addresses and routes.
const GROUPS: u32 = 0x1 | 0x10 | 0x40 | 0x100 | 0x400;
/// Messages read at a time; what is left ends the next wait at once.
const AT_A_TIME: usize = 64;

/// A socket on which the kernel tells of changes.
#[derive(Debug)]
pub(crate) struct Changes(pub OwnedFd);

impl Changes {
    /// None where it is not allowed.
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

    /// Whether there was a message, or too many. They are not read: the list of interfaces says the same, and all of it. An error means
    /// that the socket is of no use.
    pub(crate) fn has_news(&self) -> Result<bool, Errno> {
        let mut start = [0; 16];
        for count in 0..AT_A_TIME {
            match socket::recv(self.0.as_raw_fd(), &mut start, MsgFlags::MSG_DONTWAIT) {
                Ok(_) | Err(Errno::ENOBUFS | Errno::EINTR) => {}
                Err(Errno::EAGAIN) => return Ok(count > 0),
                Err(error) => return Err(error),
            }
        }
        Ok(true)
    }
}
