//! Waiting for the sockets of a node, and marking those that have something to read.

use std::time::Duration;

use super::port::Port;
use super::{MEDIA, PORTS, RTCP, StationSockets};
use crate::system::Bundle;
use crate::system::wait::{Source, poll};
use crate::wait::{Waiter, Waker};
use lanradio_wire::time::Instant;

/// A thread that has taken longer than this since the last wait has stalled.
const STALL_THRESHOLD: Duration = Duration::from_millis(1);
/// Deadlines are postponed for unread datagrams for at most this many turns in a row, so that a flood cannot hold them up.
pub(super) const MAX_BEHIND: u32 = 8;

/// The bit numbers in a wait's result that follow those of the ports.
const WAKER: usize = PORTS;
const OTHER: usize = PORTS + 1;

/// What ended a wait, apart from datagrams and the deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Woken {
    /// Another thread or a signal called the waker.
    pub by_waker: bool,
    /// The caller's own source is ready.
    pub by_other: bool,
}

/// Everything that a node waits for except media, bundled into one source.
#[derive(Debug)]
pub(super) struct Bundled {
    bundle: Bundle,
    waker: Waker,
    has_other: bool,
}

impl StationSockets {
    /// Waits for a datagram, a wake-up or `until`. Returns true if a waker was called.
    pub fn wait(&mut self, waiter: &Waiter, until: Option<Instant>) -> bool {
        self.wait_for(waiter, until, true, None).by_waker
    }

    /// Like [`StationSockets::wait`], but also for `other`, and for media only if it is urgent. [`StationSockets::receive`] then reads the
    /// sockets that were ready, and the media socket if it was not waited for. `other` must be the same source whenever it is given.
    pub fn wait_for(
        &mut self,
        waiter: &Waiter,
        until: Option<Instant>,
        is_media_urgent: bool,
        other: Option<Source<'_>>,
    ) -> Woken {
        self.update_bundle(waiter, other);
        let waits_for_media =
            is_media_urgent || self.live().any(|(_, port)| !port.reader.has_stamps());
        let timeout = until.map(|until| until.since(self.clock.now()));
        let media = self.ports[MEDIA]
            .as_ref()
            .filter(|port| waits_for_media && !port.has_failed())
            .map(Port::source);
        let bits = match (&mut self.bundled, media) {
            (Some(Bundled { bundle, .. }), None) => bundle.wait(timeout),
            (Some(Bundled { bundle, .. }), Some(media)) => {
                let ready = poll(&[media, bundle.source()], timeout);
                let bundle_bits = if ready & 2 == 0 { 0 } else { bundle.ready() };
                (ready & 1) << MEDIA | bundle_bits
            }
            (None, _) => {
                let media = media.map(|source| (MEDIA, source));
                poll_numbered(self.sources(waiter, other).chain(media), timeout)
            }
        };
        let [by_waker, by_other] = [WAKER, OTHER].map(|number| bits >> number & 1 == 1);
        if by_waker {
            waiter.clear();
        }
        self.mark_ready(bits | u16::from(!waits_for_media) << MEDIA);
        Woken { by_waker, by_other }
    }

    /// Whether datagrams have arrived while this thread was busy or not running. Deadlines must then wait for the next turn, so that a node
    /// whose messages are still unread does not time out.
    pub fn is_behind(&mut self) -> bool {
        // The time since the wait proves nothing: the thread may have been suspended just as the wait returned.
        let is_behind = self.behind < MAX_BEHIND && self.has_unread();
        self.behind = if is_behind { self.behind + 1 } else { 0 };
        is_behind
    }

    /// Whether this thread has kept up: it has not stalled, and no deadlines were put off by [`StationSockets::is_behind`].
    pub fn is_on_time(&self, now: Instant) -> bool {
        self.behind == 0 && now.since(self.woke_at) < STALL_THRESHOLD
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

    /// Every source except media, with its bit number. Failed sockets are left out, because they would end every wait at once.
    fn sources<'a>(
        &'a self,
        waiter: &'a Waiter,
        other: Option<Source<'a>>,
    ) -> impl Iterator<Item = (usize, Source<'a>)> {
        let ports = self.live().filter(|(index, _)| *index != MEDIA);
        ports
            .map(|(index, port)| (index, port.source()))
            .chain([(WAKER, waiter.source())])
            .chain(other.map(|source| (OTHER, source)))
    }

    /// Bundles the sources again if they have changed.
    fn update_bundle(&mut self, waiter: &Waiter, other: Option<Source<'_>>) {
        let mut is_stale = self.bundled.as_ref().is_some_and(|bundled| {
            !bundled.waker.wakes(waiter) || bundled.has_other != other.is_some()
        });
        for port in self.ports[RTCP..].iter_mut().flatten() {
            let works = !port.has_failed();
            is_stale |= std::mem::replace(&mut port.is_bundled, works) != works;
        }
        if is_stale {
            self.bundled = Bundle::of(self.sources(waiter, other)).map(|bundle| Bundled {
                bundle,
                waker: waiter.waker(),
                has_other: other.is_some(),
            });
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

/// Waits for any of the sources without a bundle. Bit `n` of the result is set if source `n` is ready.
fn poll_numbered<'a>(
    sources: impl Iterator<Item = (usize, Source<'a>)>,
    timeout: Option<Duration>,
) -> u16 {
    let (numbers, sources): (Vec<_>, Vec<_>) = sources.unzip();
    let ready = poll(&sources, timeout);
    numbers
        .iter()
        .enumerate()
        .fold(0, |bits, (at, number)| bits | (ready >> at & 1) << number)
}
