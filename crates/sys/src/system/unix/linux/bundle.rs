//! Several descriptors behind one, with epoll(7).
//!
//! poll(2) visits each descriptor twice per wait, and after a sleep none of them is in the processor's caches. epoll does not, but its
//! timeout is in milliseconds before Linux 5.11. So the thread still waits in poll(2), for the epoll descriptor.

use std::os::fd::AsFd;

use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags, EpollTimeout};

use crate::system::wait::Source;

/// A source that is ready while any of its members is. A member leaves when it is closed.
#[derive(Debug)]
pub(crate) struct Bundle(Epoll);

impl Bundle {
    /// Each member has a number below 16. `None` if the system refuses.
    pub(crate) fn of<'a>(members: impl Iterator<Item = (usize, Source<'a>)>) -> Option<Bundle> {
        let epoll = Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC).ok()?;
        for (number, source) in members {
            let event = EpollEvent::new(EpollFlags::EPOLLIN, 1 << number);
            epoll.add(source, event).ok()?;
        }
        Some(Bundle(epoll))
    }

    pub(crate) fn source(&self) -> Source<'_> {
        self.0.0.as_fd()
    }

    /// A bit for the number of each member that is ready. After an error all are set, and reading them will tell.
    pub(crate) fn ready(&self) -> u16 {
        let mut events = [EpollEvent::empty(); u16::BITS as usize];
        match self.0.wait(&mut events, EpollTimeout::ZERO) {
            Ok(count) => (events[..count].iter()).fold(0, |bits, event| bits | event.data() as u16),
            Err(_) => u16::MAX,
        }
    }
}
