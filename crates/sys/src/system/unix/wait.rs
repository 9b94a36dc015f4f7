//! Waiting for sockets, wake-ups and deadlines with poll(2).

use std::io::{self, Read, Write};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::time::Duration;

use nix::poll::{PollFd, PollFlags};

use super::kernel;

/// Something to wait for.
pub type Source<'a> = BorrowedFd<'a>;

/// An event that stays ready from `set` until `reset`. It is a socket pair, because a signal handler can write to one.
#[derive(Debug)]
pub(crate) struct Event {
    reader: UnixStream,
    writer: UnixStream,
}

impl Event {
    pub(crate) fn new() -> io::Result<Event> {
        let (reader, writer) = UnixStream::pair()?;
        reader.set_nonblocking(true)?;
        writer.set_nonblocking(true)?;
        Ok(Event { reader, writer })
    }

    pub(crate) fn set(&self) {
        // If the socket's buffer is full, the event is already set.
        let _ = (&self.writer).write(&[1]);
    }

    pub(crate) fn reset(&self) {
        let mut bytes = [0; 64];
        while matches!((&self.reader).read(&mut bytes), Ok(count) if count == bytes.len()) {}
    }

    pub(crate) fn source(&self) -> Source<'_> {
        self.reader.as_fd()
    }

    /// A descriptor that sets the event when a byte is written to it.
    pub(super) fn writer(&self) -> io::Result<OwnedFd> {
        Ok(self.writer.try_clone()?.into())
    }
}

/// Waits for up to sixteen `sources`, and returns a bit for each that is ready. The result is 0 after `timeout` or a signal.
pub(crate) fn poll(sources: &[Source<'_>], timeout: Option<Duration>) -> u16 {
    let Some(first) = sources.first() else {
        return 0;
    };
    let to_poll = |at| PollFd::new(*sources.get(at).unwrap_or(first), PollFlags::POLLIN);
    let mut polled: [_; u16::BITS as usize] = std::array::from_fn(to_poll);
    let polled = &mut polled[..sources.len()];
    // An error is EINTR or memory pressure. Either way, the caller checks its deadlines and waits again.
    if kernel::poll(polled, timeout).is_err() {
        return 0;
    }
    // Unknown flags count as ready, because a read will reveal what happened.
    let ready = polled.iter().map(|fd| fd.any().unwrap_or(true));
    ready.rfold(0, |bits, is_ready| bits << 1 | u16::from(is_ready))
}
