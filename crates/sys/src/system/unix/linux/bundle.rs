//! Several descriptors behind one, with epoll(7).
//!
//! poll(2) visits each descriptor twice per wait, and after a sleep none of them is in the processor's caches. epoll visits only those
//! that are ready. Its timeout is in milliseconds before Linux 5.11, so there the thread waits in poll(2), for the epoll descriptor.

use std::os::fd::{AsFd, AsRawFd};
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use nix::poll::{PollFd, PollFlags, ppoll};
use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags, EpollTimeout};

use crate::system::wait::Source;

const MAX_MEMBERS: usize = u16::BITS as usize;

/// A source that is ready while any of its members is. A member leaves when it is closed.
#[derive(Debug)]
pub(crate) struct Bundle {
    epoll: Epoll,
    /// False once the kernel or a sandbox has refused epoll_pwait2(2).
    has_pwait2: bool,
}

impl Bundle {
    /// Bundles `members`, each with a number below 16. Returns `None` if the system refuses.
    pub(crate) fn of<'a>(members: impl Iterator<Item = (usize, Source<'a>)>) -> Option<Bundle> {
        let epoll = Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC).ok()?;
        for (number, source) in members {
            let event = EpollEvent::new(EpollFlags::EPOLLIN, 1 << number);
            epoll.add(source, event).ok()?;
        }
        Some(Bundle {
            epoll,
            has_pwait2: true,
        })
    }

    pub(crate) fn source(&self) -> Source<'_> {
        self.epoll.0.as_fd()
    }

    /// A mask with the bit of each member that is ready. After an error all bits are set, so that reading reveals each member's state.
    pub(crate) fn ready(&self) -> u16 {
        let mut events = [EpollEvent::empty(); MAX_MEMBERS];
        self.epoll
            .wait(&mut events, EpollTimeout::ZERO)
            .map_or(u16::MAX, |count| bits(&events[..count]))
    }

    /// Waits for a member, a signal or the timeout, and returns what [`Bundle::ready`] does.
    pub(crate) fn wait(&mut self, timeout: Option<Duration>) -> u16 {
        if self.has_pwait2 {
            match self.pwait2(timeout) {
                Ok(bits) => return bits,
                // A suspension also interrupts the wait, and datagrams may have arrived meanwhile.
                Err(Errno::EINTR) => return self.ready(),
                Err(_) => self.has_pwait2 = false,
            }
        }
        let mut polled = [PollFd::new(self.source(), PollFlags::POLLIN)];
        match ppoll(&mut polled, timeout.map(Into::into), None) {
            Ok(0) => 0,
            _ => self.ready(),
        }
    }

    #[expect(unsafe_code, reason = "nix does not wrap epoll_pwait2")]
    fn pwait2(&self, timeout: Option<Duration>) -> nix::Result<u16> {
        let mut events = [EpollEvent::empty(); MAX_MEMBERS];
        // The kernel's timespec has two 64-bit fields, also on 32-bit processors.
        let timespec: Option<[u64; 2]> =
            timeout.map(|timeout| [timeout.as_secs(), timeout.subsec_nanos().into()]);
        // SAFETY: `EpollEvent` has the layout of `epoll_event`, and the kernel writes at most `events.len()` of them. The timespec
        // outlives the call, and both it and the signal mask may be null.
        let count = unsafe {
            libc::syscall(
                libc::SYS_epoll_pwait2,
                self.source().as_raw_fd(),
                events.as_mut_ptr(),
                events.len(),
                timespec
                    .as_ref()
                    .map_or(std::ptr::null(), |timespec| timespec.as_ptr()),
                std::ptr::null::<libc::sigset_t>(),
                0_usize,
            )
        };
        Errno::result(count).map(|count| bits(&events[..count as usize]))
    }
}

fn bits(events: &[EpollEvent]) -> u16 {
    events
        .iter()
        .fold(0, |bits, event| bits | event.data() as u16)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::Clock;
    use crate::system::wait::Event;

    #[test]
    fn wait_ends_at_the_timeout_or_for_a_member_on_old_and_new_kernels() {
        for has_pwait2 in [false, true] {
            let (quiet, loud) = (Event::new().unwrap(), Event::new().unwrap());
            let members = [(1, quiet.source()), (15, loud.source())];
            let mut bundle = Bundle::of(members.into_iter()).unwrap();
            bundle.has_pwait2 = has_pwait2;
            let clock = Clock::new();
            let timeout = Duration::from_micros(2_500);
            let until = clock.now() + timeout;
            assert_eq!(bundle.wait(Some(timeout)), 0);
            assert!(clock.now() >= until);
            loud.set();
            assert_eq!(bundle.wait(None), 1 << 15);
            // The fallback would hide a call with wrong arguments.
            let direct = bundle.pwait2(Some(timeout));
            assert!(
                matches!(direct, Ok(0x8000) | Err(Errno::ENOSYS | Errno::EPERM)),
                "{direct:?}"
            );
        }
    }
}
