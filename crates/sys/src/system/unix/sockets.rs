//! Socket options and datagram reception on Unix.
//!
//! Reception uses recvmsg(2), the only call that returns the kernel's timestamp and reports truncation. On a loaded computer, user space
//! sees packets up to 5 ms later than the kernel does.

use std::io::{self, IoSliceMut};
use std::net::{IpAddr, SocketAddr, SocketAddrV4, SocketAddrV6};
use std::os::fd::{AsFd, AsRawFd};
use std::time::Duration;

use nix::errno::Errno;
use nix::sys::socket::{
    ControlMessageOwned, MsgFlags, SockaddrStorage, recvmsg, setsockopt, sockopt,
};
use nix::sys::time::TimeVal;
use socket2::Socket;

use super::kernel;
pub(crate) use super::kernel::{
    JOINS_BY_INDEX, PERMISSION_HINT, announces_leaving, force_receive_buffer, only_on,
    receive_buffer_bytes, send_from,
};
pub use super::kernel::{give_up_after, has_old_querier, listen_early};
use super::wait::Source;
use crate::datagram::Read;

/// The state needed to wait for one UDP socket and to read it.
#[derive(Debug)]
pub(crate) struct Reader {
    /// The buffer for the control messages of one datagram.
    control: Vec<u8>,
    has_stamps: bool,
}

impl Reader {
    pub(crate) fn new(socket: &Socket) -> io::Result<Reader> {
        Ok(Reader {
            control: nix::cmsg_space!(TimeVal),
            has_stamps: setsockopt(socket, sockopt::ReceiveTimestamp, &true).is_ok(),
        })
    }

    /// Whether the kernel timestamps incoming datagrams. Linux enables timestamps shortly after the machine's first request for them.
    pub(crate) fn has_stamps(&self) -> bool {
        self.has_stamps
    }

    /// The source that is ready while a datagram is waiting.
    pub(crate) fn source<'a>(&'a self, socket: &'a Socket) -> Source<'a> {
        socket.as_fd()
    }

    /// Reads one datagram with recvmsg(2), and retries if a signal interrupts it. Never blocks.
    pub(crate) fn read(&mut self, socket: &Socket, buffer: &mut [u8]) -> Read {
        loop {
            let fd = socket.as_raw_fd();
            let mut parts = [IoSliceMut::new(buffer)];
            let flags = MsgFlags::MSG_DONTWAIT;
            return match recvmsg::<SockaddrStorage>(fd, &mut parts, Some(&mut self.control), flags)
            {
                Ok(message) => {
                    let Some(from) = message.address.as_ref().and_then(socket_address) else {
                        return Read::Failed;
                    };
                    let stamp = message
                        .cmsgs()
                        .ok()
                        .and_then(|mut messages| messages.find_map(stamp_of));
                    let truncated = message.flags.contains(MsgFlags::MSG_TRUNC);
                    Read::Datagram {
                        from,
                        to: None,
                        len: message.bytes,
                        truncated,
                        stamp,
                    }
                }
                Err(Errno::EINTR) => continue,
                Err(Errno::EAGAIN) => Read::Empty,
                Err(_) => Read::Failed,
            };
        }
    }
}

fn stamp_of(message: ControlMessageOwned) -> Option<Duration> {
    match message {
        ControlMessageOwned::ScmTimestamp(stamp) => Some(Duration::new(
            stamp.tv_sec() as u64,
            stamp.tv_usec() as u32 * 1_000,
        )),
        _ => None,
    }
}

pub(super) fn socket_address(address: &SockaddrStorage) -> Option<SocketAddr> {
    let v4 = address
        .as_sockaddr_in()
        .map(|v4| SocketAddr::V4(SocketAddrV4::from(*v4)));
    v4.or_else(|| {
        address
            .as_sockaddr_in6()
            .map(|v6| SocketAddr::V6(SocketAddrV6::from(*v6)))
    })
}

/// Binds a receiver to the group's address, so that it receives nothing else. Other nodes on this machine may bind it too.
pub fn bind_to_group(socket: &Socket, group: SocketAddr) -> io::Result<()> {
    socket.set_reuse_address(true)?;
    kernel::share_group(socket, group)?;
    socket.bind(&group.into())
}

/// Binds to an address of this computer, which its other nodes may bind too.
pub(crate) fn bind_shared(socket: &Socket, address: SocketAddr) -> io::Result<()> {
    bind_to_group(socket, address)
}

/// Marks the packets of a socket that sends from `source` with a differentiated services code point (RFC 2474).
pub(crate) fn set_dscp(socket: &Socket, source: IpAddr, dscp: u32) -> io::Result<()> {
    // The two lowest bits belong to ECN.
    let field = dscp << 2;
    match source {
        IpAddr::V4(_) => socket.set_tos_v4(field),
        IpAddr::V6(_) => socket.set_tclass_v6(field),
    }
}

/// Lets a TCP socket bind a port that still has recently closed connections.
pub fn reuse_port_at_once(socket: &Socket) -> io::Result<()> {
    socket.set_reuse_address(true)
}

/// Whether `error` means that the socket's interface no longer exists.
pub(crate) fn is_interface_gone(error: &io::Error) -> bool {
    error.raw_os_error() == Some(Errno::ENODEV as i32)
}
