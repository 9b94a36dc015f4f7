//! The socket to a PulseAudio server, with a queue in each direction, so that a server that hangs blocks no call.

use std::io::{self, Read, Write};
use std::net::Shutdown;
use std::os::fd::AsFd;
use std::path::Path;
use std::time::Duration;

use nix::poll::{PollFd, PollFlags, ppoll};
use pulseaudio::protocol::{self, DESCRIPTOR_SIZE};
use socket2::{Domain, SockAddr, Type};

/// The limit for received bytes that have yet to be handled. The messages about a stream have a few hundred at most.
const MAX_INCOMING_BYTES: usize = 64 * 1024;
/// The most bytes that one transfer receives.
const READ_BYTES: usize = 1_024;
/// The socket counts as congested beyond this many unsent bytes.
const MAX_OUTGOING_BYTES: usize = 1 << 20;

pub(super) struct Socket {
    socket: socket2::Socket,
    incoming: Vec<u8>,
    outgoing: Vec<u8>,
}

impl Socket {
    pub(super) fn connect(path: &Path) -> io::Result<Socket> {
        let socket = socket2::Socket::new(Domain::UNIX, Type::STREAM.nonblocking(), None)?;
        // The server admits its own user and the group `pulse-access` without a cookie.
        socket.set_passcred(true)?;
        socket.connect(&SockAddr::unix(path)?)?;
        Ok(Socket {
            socket,
            incoming: Vec::new(),
            outgoing: Vec::new(),
        })
    }

    /// The queue that the next [`Socket::transfer`] sends.
    pub(super) fn outgoing(&mut self) -> &mut Vec<u8> {
        &mut self.outgoing
    }

    /// Whether so much is unsent that nothing more should be queued.
    pub(super) fn is_congested(&self) -> bool {
        self.outgoing.len() > MAX_OUTGOING_BYTES
    }

    /// Sends what fits. Returns whether that was all.
    pub(super) fn flush(&mut self) -> io::Result<bool> {
        if !self.outgoing.is_empty() {
            match self.socket.write(&self.outgoing) {
                Ok(sent) => drop(self.outgoing.drain(..sent)),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                Err(error) => return Err(error),
            }
        }
        Ok(self.outgoing.is_empty())
    }

    /// Sends what fits, and waits up to `timeout` for bytes to arrive or for room for the rest.
    pub(super) fn transfer(&mut self, timeout: Duration) -> io::Result<()> {
        let mut events = PollFlags::POLLIN;
        events.set(PollFlags::POLLOUT, !self.flush()?);
        let mut polled = [PollFd::new(self.socket.as_fd(), events)];
        // An interruption counts as a timeout.
        let _ = ppoll(&mut polled, Some(timeout.into()), None);
        if self.incoming.len() > MAX_INCOMING_BYTES {
            return Err(io::Error::other("the server's message is too long"));
        }
        let mut bytes = [0; READ_BYTES];
        match self.socket.read(&mut bytes) {
            Ok(0) => return Err(io::Error::other("the connection is closed")),
            Ok(count) => self.incoming.extend_from_slice(&bytes[..count]),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Removes the next complete message, and passes its payload to `handle`.
    pub(super) fn receive<T>(&mut self, handle: impl FnOnce(&[u8]) -> T) -> Option<T> {
        let mut rest = self.incoming.as_slice();
        let length = protocol::read_descriptor(&mut rest).ok()?.length as usize;
        let result = handle(rest.get(..length)?);
        self.incoming.drain(..DESCRIPTOR_SIZE + length);
        Some(result)
    }

    /// Makes all later transfers fail.
    pub(super) fn close(&self) {
        // This fails only if the connection has ended already.
        let _ = self.socket.shutdown(Shutdown::Both);
    }
}
