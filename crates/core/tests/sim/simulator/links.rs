//! Links with a rate and a drop-tail queue, and TCP over them.
//!
//! Each host has an uplink and a downlink, which are unlimited until a test says otherwise. Datagrams, requests between nodes and other
//! people's downloads all wait in the same queues. No packet has priority, as on a network that ignores DSCP. The simulation of whole
//! computers, in the program's `runtime::tests`, uses this file too. Times are in microseconds.

use std::collections::BTreeMap;

/// The Ethernet, IP and UDP headers of a datagram.
const UDP_HEADER_BYTES: u64 = 42;
/// The Ethernet, IP and TCP headers of a segment.
const TCP_HEADER_BYTES: u64 = 66;
const SEGMENT_BYTES: u64 = 1_448;
/// The size of the head of an HTTP request or response.
const HEAD_BYTES: u64 = 200;
/// The initial congestion window, in segments (RFC 6928).
const INITIAL_WINDOW: f64 = 10.0;
/// How long TCP takes to notice a lost segment, unless the round trip is longer.
const RETRANSMIT_US: u64 = 200_000;
/// The delay between any two hosts, apart from their links.
const SWITCH_US: u64 = 200;
/// The far end of a download, whose links are never limited.
const SERVER: usize = usize::MAX;

/// The direction of a link, as its host sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Direction {
    Up,
    Down,
}

/// The limits of a link in one direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    pub(crate) kbit_per_second: u64,
    /// A packet that would have to wait for longer is dropped.
    pub(crate) queue_ms: u64,
    /// The propagation delay.
    pub(crate) delay_ms: u64,
}

impl Link {
    /// A link without a propagation delay.
    pub(crate) const fn new(kbit_per_second: u64, queue_ms: u64) -> Link {
        Link {
            kbit_per_second,
            queue_ms,
            delay_ms: 0,
        }
    }
}

/// The limited links of all hosts, and the downloads that run over them.
#[derive(Debug, Default)]
pub(crate) struct Links {
    queues: BTreeMap<(usize, Direction), Queue>,
    downloads: Vec<Download>,
}

#[derive(Debug)]
struct Queue {
    link: Link,
    /// When the last packet in the queue will have been sent.
    empty_at: u64,
}

#[derive(Debug)]
struct Download {
    flow: Flow,
    until: u64,
}

impl Links {
    pub(crate) fn limit(&mut self, host: usize, direction: Direction, link: Link) {
        let queue = Queue { link, empty_at: 0 };
        self.queues.insert((host, direction), queue);
    }

    /// Whether either of two hosts has a limited link.
    pub(crate) fn are_limited(&self, hosts: [usize; 2]) -> bool {
        self.queues.keys().any(|(host, _)| hosts.contains(host))
    }

    /// Queues a datagram on one link. Returns when it has passed, or `None` if it is dropped.
    pub(crate) fn pass_datagram(
        &mut self,
        (host, direction): (usize, Direction),
        bytes: u64,
        at: u64,
    ) -> Option<u64> {
        self.pass((host, direction), bytes + UDP_HEADER_BYTES, at)
    }

    /// Starts another program's endless TCP transfer over one link of a host.
    pub(crate) fn download(&mut self, host: usize, direction: Direction, now: u64, until: u64) {
        let ends = match direction {
            Direction::Up => [host, SERVER],
            Direction::Down => [SERVER, host],
        };
        let flow = Flow::new(ends, u64::MAX, now);
        self.downloads.push(Download { flow, until });
    }

    /// Lets the downloads make progress.
    pub(crate) fn advance(&mut self, now: u64) {
        let mut downloads = std::mem::take(&mut self.downloads);
        downloads.retain(|download| now < download.until);
        for download in &mut downloads {
            download.flow.advance(self, now);
        }
        self.downloads = downloads;
    }

    /// When to call [`Links::advance`] next.
    pub(crate) fn poll_timeout(&self) -> Option<u64> {
        let downloads = self.downloads.iter();
        downloads.filter_map(|one| one.flow.poll_timeout()).min()
    }

    fn pass(&mut self, link: (usize, Direction), bytes: u64, at: u64) -> Option<u64> {
        let Some(Queue { link, empty_at }) = self.queues.get_mut(&link) else {
            return Some(at);
        };
        if *empty_at > at + link.queue_ms * 1_000 {
            return None;
        }
        *empty_at = at.max(*empty_at) + bytes * 8_000 / link.kbit_per_second;
        Some(*empty_at + link.delay_ms * 1_000)
    }

    fn pass_segment(&mut self, [from, to]: [usize; 2], bytes: u64, now: u64) -> Option<u64> {
        let bytes = bytes + TCP_HEADER_BYTES;
        let left_at = self.pass((from, Direction::Up), bytes, now)?;
        self.pass((to, Direction::Down), bytes, left_at + SWITCH_US)
    }
}

/// How far an [`Exchange`] has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Step {
    Syn,
    SynAck,
    Request,
    /// The server has the request, and has yet to respond.
    Serving,
    Response,
    Done,
}

/// One HTTP request on a TCP connection of its own.
#[derive(Debug)]
pub(crate) struct Exchange {
    client: usize,
    server: usize,
    pub(crate) step: Step,
    flow: Flow,
}

impl Exchange {
    pub(crate) fn new(client: usize, server: usize, now: u64) -> Exchange {
        Exchange {
            client,
            server,
            step: Step::Syn,
            flow: Flow::new([client, server], 1, now),
        }
    }

    pub(crate) fn advance(&mut self, links: &mut Links, now: u64) {
        loop {
            self.flow.advance(links, now);
            let (step, ends, bytes) = match self.step {
                _ if self.flow.received < self.flow.bytes => return,
                Step::Syn => (Step::SynAck, [self.server, self.client], 1),
                Step::SynAck => (Step::Request, [self.client, self.server], HEAD_BYTES),
                Step::Request | Step::Serving => return self.step = Step::Serving,
                Step::Response | Step::Done => return self.step = Step::Done,
            };
            self.step = step;
            self.flow = Flow::new(ends, bytes, now);
        }
    }

    /// Starts to send a response with a body of this size.
    pub(crate) fn respond(&mut self, bytes: u64, now: u64) {
        self.step = Step::Response;
        self.flow = Flow::new([self.server, self.client], HEAD_BYTES + bytes, now);
    }

    /// When the first segment of the response arrived, and how many bytes of its body have arrived by now.
    pub(crate) fn received(&self) -> Option<(u64, u64)> {
        let first_at = self.flow.first_at.filter(|_| self.step >= Step::Response)?;
        Some((first_at, self.flow.received.saturating_sub(HEAD_BYTES)))
    }

    /// When to call [`Exchange::advance`] next.
    pub(crate) fn poll_timeout(&self) -> Option<u64> {
        self.flow.poll_timeout()
    }
}

/// One direction of a TCP connection, with Reno's congestion control.
#[derive(Debug)]
struct Flow {
    ends: [usize; 2],
    bytes: u64,
    unsent: u64,
    received: u64,
    first_at: Option<u64>,
    /// The congestion window, in segments.
    window: f64,
    /// When the window was last halved. Until then, the flow is in slow start.
    halved_at: Option<u64>,
    round_trip_us: u64,
    /// What happens next to each segment in flight, by its time and a serial number.
    in_flight: BTreeMap<(u64, u64), Segment>,
    serial: u64,
    /// When the first segments are sent.
    starts_at: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
struct Segment {
    bytes: u64,
    sent_at: u64,
    fate: Fate,
}

#[derive(Clone, Copy, Debug)]
enum Fate {
    Arrives,
    IsAcknowledged,
    IsFoundLost,
}

impl Flow {
    fn new(ends: [usize; 2], bytes: u64, now: u64) -> Flow {
        Flow {
            ends,
            bytes,
            unsent: bytes,
            received: 0,
            first_at: None,
            window: INITIAL_WINDOW,
            halved_at: None,
            round_trip_us: 0,
            in_flight: BTreeMap::new(),
            serial: 0,
            starts_at: Some(now),
        }
    }

    fn advance(&mut self, links: &mut Links, now: u64) {
        self.starts_at = None;
        while let Some(due) = self
            .in_flight
            .first_entry()
            .filter(|due| due.key().0 <= now)
        {
            let ((at, _), segment) = due.remove_entry();
            self.handle(segment, at, links, now);
        }
        while self.unsent > 0 && (self.in_flight.len() as f64) < self.window {
            let bytes = self.unsent.min(SEGMENT_BYTES);
            self.unsent -= bytes;
            let (at, fate) = match links.pass_segment(self.ends, bytes, now) {
                Some(at) => (at, Fate::Arrives),
                None => (
                    now + RETRANSMIT_US.max(self.round_trip_us),
                    Fate::IsFoundLost,
                ),
            };
            let segment = Segment {
                bytes,
                sent_at: now,
                fate,
            };
            self.schedule(at, segment);
        }
    }

    fn handle(&mut self, segment: Segment, at: u64, links: &mut Links, now: u64) {
        match segment.fate {
            Fate::Arrives => {
                self.received += segment.bytes;
                self.first_at.get_or_insert(at);
                let [from, to] = self.ends;
                // Acknowledgements are cumulative, so a later one replaces one that is lost.
                let at = links.pass_segment([to, from], 0, now);
                let fate = Fate::IsAcknowledged;
                self.schedule(
                    at.unwrap_or(now + RETRANSMIT_US),
                    Segment { fate, ..segment },
                );
            }
            Fate::IsAcknowledged => {
                self.round_trip_us = now - segment.sent_at;
                self.window += match self.halved_at {
                    None => 1.0,
                    Some(_) => 1.0 / self.window,
                };
            }
            Fate::IsFoundLost => {
                self.unsent += segment.bytes;
                if self.halved_at.is_none_or(|at| segment.sent_at >= at) {
                    self.window = (self.window / 2.0).max(2.0);
                    self.halved_at = Some(now);
                }
            }
        }
    }

    fn schedule(&mut self, at: u64, segment: Segment) {
        self.serial += 1;
        self.in_flight.insert((at, self.serial), segment);
    }

    fn poll_timeout(&self) -> Option<u64> {
        let next = self.in_flight.keys().next().map(|(at, _)| *at);
        self.starts_at.or(next)
    }
}
