//! Waiting for the sockets of a node, and marking those that have something to read.

use std::time::Duration;

use super::port::Port;
use super::{MEDIA, RTCP, StationSockets};
use crate::system::Bundle;
use crate::system::wait::{Source, poll};
use crate::wait::Waiter;
use lanradio_wire::time::Instant;

/// A thread that has taken longer than this since the last wait checks whether more has arrived.
const MOMENT: Duration = Duration::from_millis(1);
/// Deadlines wait for unread datagrams for at most this many turns in a row, so that a flood cannot hold them up.
pub(super) const MAX_BEHIND: u32 = 8;

/// What has ended a wait, apart from datagrams and the deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Woken {
    /// Another thread, or a signal.
    pub by_waker: bool,
    /// The caller's own source.
    pub by_other: bool,
}

impl StationSockets {
    /// Waits for a datagram, a waker or `until`. Returns true if a waker called.
    pub fn wait(&mut self, waiter: &Waiter, until: Option<Instant>) -> bool {
        self.wait_for(waiter, until, true, None).by_waker
    }

    /// Like [`StationSockets::wait`], but also for `other`, and for media only if it is urgent. [`StationSockets::receive`] then reads the
    /// sockets that were ready, and the media socket if it was not waited for.
    pub fn wait_for(
        &mut self,
        waiter: &Waiter,
        until: Option<Instant>,
        is_media_urgent: bool,
        other: Option<Source<'_>>,
    ) -> Woken {
        self.update_bundle();
        let waits_for_media =
            is_media_urgent || self.live().any(|(_, port)| !port.reader.has_stamps());
        // Sockets that have failed would end every wait at once.
        let singles = || {
            self.live().filter(|(index, _)| match *index {
                MEDIA => waits_for_media,
                _ => self.bundle.is_none(),
            })
        };
        let sources = (singles().map(|(_, port)| port.source()))
            .chain(self.bundle.as_ref().map(Bundle::source))
            .chain(other);
        let ready = waiter.wait(sources, until, &self.clock);

        let mut readable = (0..).map(|at| ready.is_readable(at));
        let mut bits = u16::from(!waits_for_media) << MEDIA;
        for ((index, _), is_readable) in singles().zip(&mut readable) {
            bits |= u16::from(is_readable) << index;
        }
        if let Some(bundle) = &self.bundle
            && readable.next() == Some(true)
        {
            bits |= bundle.ready();
        }
        self.mark_ready(bits);
        Woken {
            by_waker: ready.woken,
            by_other: readable.next() == Some(true),
        }
    }

    /// Whether datagrams have arrived while this thread was busy or not running. Deadlines then have to wait for the next turn, so that
    /// no node is taken for absent that has spoken.
    pub fn is_behind(&mut self, now: Instant) -> bool {
        let is_behind = self.has_stalled(now) && self.behind < MAX_BEHIND && self.has_unread();
        self.behind = if is_behind { self.behind + 1 } else { 0 };
        is_behind
    }

    /// Whether this thread has kept up: it has not stalled, and no deadlines were put off by [`StationSockets::is_behind`].
    pub fn is_on_time(&self, now: Instant) -> bool {
        self.behind == 0 && !self.has_stalled(now)
    }

    /// Whether the last wait ended so long ago that more datagrams may have arrived.
    fn has_stalled(&self, now: Instant) -> bool {
        now.since(self.woke_at) >= MOMENT
    }

    pub(super) fn has_unread(&self) -> bool {
        let sources: Vec<_> = self.live().map(|(_, port)| port.source()).collect();
        poll(&sources, Some(Duration::ZERO)) != 0
    }

    /// The sockets that work, with their indices.
    pub(super) fn live(&self) -> impl Iterator<Item = (usize, &Port)> {
        let ports = self.ports.iter().enumerate();
        ports.filter_map(|(index, port)| {
            Some((index, port.as_ref().filter(|port| !port.has_failed())?))
        })
    }

    /// Bundles the sockets again if one is new or has failed.
    fn update_bundle(&mut self) {
        let mut is_stale = false;
        for port in self.ports[RTCP..].iter_mut().flatten() {
            let works = !port.has_failed();
            is_stale |= std::mem::replace(&mut port.is_bundled, works) != works;
        }
        if is_stale {
            let members = self.live().filter(|(index, _)| *index != MEDIA);
            self.bundle = Bundle::of(members.map(|(index, port)| (index, port.source())));
        }
    }

    fn mark_ready(&mut self, bits: u16) {
        for (index, port) in self.ports.iter_mut().enumerate() {
            if let Some(port) = port.as_mut().filter(|port| !port.has_failed()) {
                port.ready = bits >> index & 1 == 1;
                if !port.ready {
                    // Not the current time: the thread may have stalled since the wait.
                    port.read_until = self.woke_at;
                }
            }
        }
        self.woke_at = self.clock.now();
        self.unstamped = 0;
    }
}
