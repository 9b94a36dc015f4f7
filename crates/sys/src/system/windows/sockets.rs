//! Socket options and datagram reception on Windows.
//!
//! Windows cannot bind a socket to a group address, so a receiver gets everything sent to its port. `WSARecvMsg` reports each datagram's
//! destination, which distinguishes the groups. There are no receive timestamps, because few network cards provide them.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::windows::io::{AsRawHandle, AsRawSocket};
use std::ptr::null_mut;

use socket2::{SockAddr, SockAddrStorage, Socket};
use windows_sys::Win32::Networking::WinSock as winsock;

use super::wait::{Event, Source};
use crate::datagram::Read;
pub(crate) use crate::system::portable::{
    announces_leaving, force_receive_buffer, only_on, receive_buffer_bytes, send_from,
};
pub use crate::system::portable::{give_up_after, has_old_querier, listen_early};

/// Whether an IPv4 membership request can name its interface by index.
pub(crate) const JOINS_BY_INDEX: bool = true;
/// The remedy for "No route to host", on a system where that error can mean a missing permission.
pub(crate) const PERMISSION_HINT: Option<&str> = None;

/// The state needed to wait for one UDP socket and to read it.
#[derive(Debug)]
pub(crate) struct Reader {
    readable: Event,
    /// `WSARecvMsg`, which no library exports. Its address has to be queried from a socket.
    receive: winsock::LPFN_WSARECVMSG,
}

/// The only control message that is requested. `IN_PKTINFO` and `IN6_PKTINFO` both begin with the destination address.
#[derive(Default)]
#[repr(C)]
struct PacketInfo {
    header: winsock::CMSGHDR,
    data: [u8; 32],
}

impl Reader {
    pub(crate) fn new(socket: &Socket) -> io::Result<Reader> {
        let raw = socket.as_raw_socket() as winsock::SOCKET;
        let readable = Event::new()?;
        let event = readable.source().as_raw_handle() as winsock::WSAEVENT;
        // SAFETY: the socket and the event are both open.
        checked(unsafe { winsock::WSAEventSelect(raw, event, winsock::FD_READ as i32) })?;
        let name = winsock::WSAID_WSARECVMSG;
        let mut length = 0;
        let mut receive: winsock::LPFN_WSARECVMSG = None;
        // SAFETY: each buffer is passed with its size, and the result is a function pointer of the type of `receive`.
        checked(unsafe {
            winsock::WSAIoctl(
                raw,
                winsock::SIO_GET_EXTENSION_FUNCTION_POINTER,
                (&raw const name).cast(),
                size_of_val(&name) as u32,
                (&raw mut receive).cast(),
                size_of::<winsock::LPFN_WSARECVMSG>() as u32,
                &mut length,
                null_mut(),
                None,
            )
        })?;
        Ok(Reader { readable, receive })
    }

    /// Whether the kernel timestamps incoming datagrams, which Windows does not.
    pub(crate) fn has_stamps(&self) -> bool {
        false
    }

    /// The source that is ready while a datagram is waiting.
    pub(crate) fn source<'a>(&'a self, _: &'a Socket) -> Source<'a> {
        self.readable.source()
    }

    /// Reads one datagram. Never blocks.
    pub(crate) fn read(&mut self, socket: &Socket, buffer: &mut [u8]) -> Read {
        // The read sets the event again if more datagrams are waiting.
        self.readable.reset();
        match self.read_message(socket, buffer) {
            Ok(read) => read,
            Err(error) => match error.raw_os_error() {
                // The last two errors report an ICMP reply to an earlier send.
                Some(winsock::WSAEWOULDBLOCK | winsock::WSAECONNRESET | winsock::WSAENETRESET) => {
                    Read::Empty
                }
                _ => Read::Failed,
            },
        }
    }

    fn read_message(&self, socket: &Socket, buffer: &mut [u8]) -> io::Result<Read> {
        let receive = self.receive.ok_or(ErrorKind::Unsupported)?;
        let mut from = SockAddrStorage::zeroed();
        let mut info = PacketInfo::default();
        let mut len = 0;
        let capacity = from.size_of();
        let mut part = winsock::WSABUF {
            len: buffer.len() as u32,
            buf: buffer.as_mut_ptr(),
        };
        let mut message = winsock::WSAMSG {
            name: (&raw mut from).cast(),
            namelen: capacity,
            lpBuffers: &mut part,
            dwBufferCount: 1,
            Control: winsock::WSABUF {
                len: size_of::<PacketInfo>() as u32,
                buf: (&raw mut info).cast(),
            },
            dwFlags: 0,
        };
        let raw = socket.as_raw_socket() as winsock::SOCKET;
        // SAFETY: each buffer is passed with its size. The call is not overlapped, so it does not use them after it returns.
        let truncated =
            match checked(unsafe { receive(raw, &mut message, &mut len, null_mut(), None) }) {
                Err(error) if error.raw_os_error() == Some(winsock::WSAEMSGSIZE) => true,
                done => done.map(|()| false)?,
            };
        // SAFETY: the storage holds the address that the system wrote, or zeros, which denote no address family.
        let from = unsafe { SockAddr::new(from, message.namelen.min(capacity)) }.as_socket();
        Ok(Read::Datagram {
            from: from.unwrap_or((Ipv4Addr::UNSPECIFIED, 0).into()),
            to: info.destination(),
            len: if truncated {
                buffer.len()
            } else {
                len as usize
            },
            truncated,
            stamp: None,
        })
    }
}

impl PacketInfo {
    fn destination(&self) -> Option<IpAddr> {
        match (self.header.cmsg_level, self.header.cmsg_type) {
            (winsock::IPPROTO_IP, winsock::IP_PKTINFO) => {
                self.data.first_chunk::<4>().copied().map(IpAddr::from)
            }
            (winsock::IPPROTO_IPV6, winsock::IPV6_PKTINFO) => {
                self.data.first_chunk::<16>().copied().map(IpAddr::from)
            }
            _ => None,
        }
    }
}

/// Binds a receiver to the group's port, and requests the destination address of each datagram. Other nodes on this machine may bind the
/// port too.
pub fn bind_to_group(socket: &Socket, group: SocketAddr) -> io::Result<()> {
    let (any, level, option) = match group {
        SocketAddr::V4(_) => (
            Ipv4Addr::UNSPECIFIED.into(),
            winsock::IPPROTO_IP,
            winsock::IP_PKTINFO,
        ),
        SocketAddr::V6(_) => (
            Ipv6Addr::UNSPECIFIED.into(),
            winsock::IPPROTO_IPV6,
            winsock::IPV6_PKTINFO,
        ),
    };
    let raw = socket.as_raw_socket() as winsock::SOCKET;
    let on = 1_u32;
    // SAFETY: the value is passed with its size.
    checked(unsafe {
        winsock::setsockopt(
            raw,
            level,
            option,
            (&raw const on).cast(),
            size_of_val(&on) as i32,
        )
    })?;
    socket.set_reuse_address(true)?;
    let bound = socket.bind(&SocketAddr::new(any, group.port()).into());
    bound.map_err(|error| match error.kind() {
        ErrorKind::PermissionDenied => ErrorKind::AddrInUse.into(), // Its owner does not share the port.
        _ => error,
    })
}

/// Binds to an address of this computer, which its other nodes may bind too. Unicast prefers this socket to those that are bound to the
/// wildcard address.
pub(crate) fn bind_shared(socket: &Socket, address: SocketAddr) -> io::Result<()> {
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())
}

/// Fails: Windows marks packets only as an administrator's QoS policy says.
pub(crate) fn set_dscp(_socket: &Socket, _source: IpAddr, _dscp: u32) -> io::Result<()> {
    Err(ErrorKind::Unsupported.into())
}

/// Does nothing. On Windows, a port with recently closed connections is free anyway, and `SO_REUSEADDR` would take over one on which
/// another program listens.
pub fn reuse_port_at_once(_: &Socket) -> io::Result<()> {
    Ok(())
}

/// Whether `error` means that the socket's interface no longer exists.
pub(crate) fn is_interface_gone(error: &io::Error) -> bool {
    matches!(
        error.raw_os_error(),
        Some(winsock::WSAEINVAL | winsock::WSAEHOSTUNREACH)
    )
}

fn checked(answer: i32) -> io::Result<()> {
    match answer {
        winsock::SOCKET_ERROR => Err(io::Error::last_os_error()),
        _ => Ok(()),
    }
}
