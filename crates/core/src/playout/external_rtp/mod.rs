//! Jitter buffer for RTP streams from other programs.
//!
//! One source plays at a time: the first to send three consecutive packets (see `probation`). Packets of other sources are counted and
//! ignored. A restarted sender has a new SSRC or new sequence numbers and cannot be recognised, so any source that sends after 300 ms of
//! silence succeeds the current one. The old source's buffered packets are played first (see `stream`). A stream ends after an RTCP BYE,
//! once its packets have been played, or after 5 s without packets.
//!
//! Use: `handle_*`, then [`ExternalRtp::poll_output`] until `None`, then sleep until [`ExternalRtp::poll_timeout`].
//!
//! An adaptive buffer (`--buffer auto`) starts at the default length, because no station announces one.
//!
//! Counters: `received` and `concealed` count blocks of 20 ms, as they do for stations, and a block with any concealed sample counts as
//! concealed. So blocks played = `received` + `concealed`. `late`, `lost`, `duplicate` and `reordered` count the sender's packets, whatever
//! their length. A pause of the sender (consecutive sequence numbers, but a jump in the timestamps) counts as concealed, not as lost.

mod probation;
mod stream;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::net::IpAddr;
use std::time::Duration;

use thiserror::Error;

use super::adaptive::BufferChoice;
use super::statistics::Statistics;
use lanradio_wire::StationId;
use lanradio_wire::control::EndReason;
use lanradio_wire::fade::Concealment;
use lanradio_wire::foreign::ForeignPacket;
use lanradio_wire::time::Instant;
use probation::{Candidate, Probation};
use stream::{Misfit, Step, Stream};

/// Another source may take over once the current one has been silent for this long. That exceeds the packet interval and most stalls, and
/// is well below the one second within which a restarted sender must be heard.
const TAKEOVER_AFTER: Duration = Duration::from_millis(300);

/// Why a packet of a foreign stream was not used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum ExternalRejection {
    /// A lanradio station is on air.
    #[error("RTP of source {0} while a station is on air")]
    StationOnAir(StationId),
    /// Another source plays.
    #[error("RTP of source {0} while another source plays")]
    OtherSource(StationId),
    /// The sequence number or timestamp does not continue the stream.
    #[error("packet {1} of source {0} does not continue the stream")]
    Jump(StationId, u16),
    /// The packet's play time has passed, and it is not on the list of missing packets.
    #[error("packet {1} of source {0} is no longer waited for")]
    TooOld(StationId, u16),
    /// The buffer is full.
    #[error("no room for packet {1} of source {0}")]
    Full(StationId, u16),
}

impl ExternalRejection {
    /// The name of the counter for this rejection.
    pub const fn reason(&self) -> &'static str {
        match self {
            ExternalRejection::StationOnAir(_) => "foreign",
            ExternalRejection::OtherSource(_) => "other_source",
            ExternalRejection::Jump(..) => "jump",
            ExternalRejection::TooOld(..) => "too_old",
            ExternalRejection::Full(..) => "full",
        }
    }
}

/// An action or event for the caller. The caller assembles sound in blocks: an output either appends samples or removes a block.
#[derive(Debug, PartialEq)]
pub enum Output {
    /// A source was accepted: the first one, or the successor of one that fell silent.
    OnAir {
        /// Its SSRC.
        source: StationId,
        /// The sender's address.
        from: IpAddr,
    },
    /// The source's first packet is about to play. Reset the decoder.
    TunedIn {
        /// How many blocks were played before.
        frame: u64,
    },
    /// Decode a packet, drop its first `skip` samples, and append the rest. If decoding fails, call [`ExternalRtp::undecodable`].
    Decode {
        /// An Opus packet.
        payload: Vec<u8>,
        /// How many samples it has.
        samples: u32,
        /// The number of leading samples whose time has passed.
        skip: u32,
    },
    /// Append concealed samples.
    Conceal {
        /// The number of samples, at most one block.
        samples: u32,
        /// How to conceal them.
        concealment: Concealment,
    },
    /// Append zeros: the stream ended in the middle of a block.
    Pad {
        /// The number of samples.
        samples: u32,
    },
    /// Remove a block of 960 samples and play it.
    Play {
        /// The block's number, counted from 0.
        frame: u64,
        /// When its first sample is to sound.
        due: Instant,
        /// The whole block is silence, because packets are missing.
        silence: bool,
    },
    /// Nothing is played any more, until the next [`Output::OnAir`].
    OffAir {
        /// Why the stream ended.
        reason: EndReason,
    },
}

/// The player for RTP streams from other programs.
#[derive(Debug)]
pub struct ExternalRtp {
    choice: BufferChoice,
    /// The initial buffer length of each stream.
    start: Duration,
    /// The time up to which playout decisions are made. Only a timeout advances it, after all sockets have been read. If this process
    /// stalls, the packets queued in the sockets must be handled before their play times count as passed.
    now: Instant,
    /// The stream that is playing.
    stream: Option<Stream>,
    /// Its successor, until its first packet is due.
    next: Option<Stream>,
    candidates: Probation,
    events: VecDeque<Output>,
    statistics: Statistics,
    /// Blocks played since the start.
    frame: u64,
    finished: bool,
}

impl ExternalRtp {
    /// Creates an idle player. A packet plays one buffer length after its usual arrival time. That length is `default` unless `choice`
    /// fixes it; an adaptive buffer starts there.
    pub fn new(choice: BufferChoice, default: Duration) -> ExternalRtp {
        let start = match choice {
            BufferChoice::Fixed(buffer) => buffer,
            BufferChoice::Station | BufferChoice::Auto { .. } => default,
        };
        ExternalRtp {
            choice,
            start,
            now: Instant::default(),
            stream: None,
            next: None,
            candidates: Probation::default(),
            events: VecDeque::new(),
            statistics: Statistics::default(),
            frame: 0,
            finished: false,
        }
    }

    /// Whether a source has been accepted and has not ended.
    pub fn is_on_air(&self) -> bool {
        self.stream.is_some()
    }

    /// Whether the source has been silent for so long that no blocks are handed out, not even of silence.
    pub fn stands_still(&self) -> bool {
        let stream = self.stream.as_ref();
        stream.is_some_and(|stream| stream.stands_still(self.now))
    }

    /// The newest source's address.
    pub fn from(&self) -> Option<IpAddr> {
        self.newest().map(|stream| stream.from)
    }

    /// The current buffer length: the time from a packet's usual arrival to its playout.
    pub fn buffer(&self) -> Duration {
        self.stream.as_ref().map_or(self.start, Stream::buffer)
    }

    /// Whether the buffer has grown so much that the device runs dry before the next block.
    pub fn has_gap(&self) -> bool {
        let stream = self.stream.as_ref();
        stream.is_some_and(|stream| stream.has_gap(self.now))
    }

    /// How much sound waits to be played.
    pub fn held(&self) -> Duration {
        let streams = self.stream.iter().chain(&self.next);
        streams.map(Stream::held).sum()
    }

    /// Interarrival jitter in microseconds (RFC 3550 section 6.4.1).
    pub fn jitter_us(&self) -> u64 {
        self.newest().map_or(0, Stream::jitter_us)
    }

    /// The totals so far. The module documentation says what they count.
    pub fn statistics(&self) -> &Statistics {
        &self.statistics
    }

    /// How many blocks were played so far.
    pub fn frames(&self) -> u64 {
        self.frame
    }

    /// Handles a packet. `arrived` is its arrival time (the kernel's timestamp, if available), and `now` is when it was read.
    ///
    /// # Errors
    /// Returns why the packet was rejected, which has already been counted. The packet may still be played later: three consecutive packets
    /// make their source the successor once the current source has fallen silent.
    pub fn handle_packet(
        &mut self,
        packet: &ForeignPacket<'_>,
        from: IpAddr,
        arrived: Instant,
        now: Instant,
    ) -> Result<(), ExternalRejection> {
        if self.finished {
            return Ok(());
        }
        let now = now.max(self.now);
        let arrived = arrived.min(now);
        let source = packet.source;
        let seq = packet.seq.0;
        let of_source = |stream: &&mut Stream| stream.source == source;
        let newest = self.next.as_mut().or(self.stream.as_mut());
        let rejection = match newest.filter(of_source) {
            None => self
                .stream
                .as_ref()
                .map(|_| ExternalRejection::OtherSource(source)),
            Some(stream) => {
                match stream.handle_packet(packet, arrived, now, &mut self.statistics) {
                    Ok(()) => return Ok(()),
                    Err(Misfit::Full) => return self.reject(ExternalRejection::Full(source, seq)),
                    Err(Misfit::Jump) => Some(ExternalRejection::Jump(source, seq)),
                    Err(Misfit::Old) => Some(ExternalRejection::TooOld(source, seq)),
                    Err(Misfit::Missed | Misfit::Duplicate) => return Ok(()), // counted as late and duplicate
                    Err(Misfit::Late) => None,
                }
            }
        };
        let dropped = self.candidates.add(packet, from, arrived);
        if self.stream.is_none() {
            for _ in 0..dropped {
                self.statistics.reject("foreign");
            }
        }
        if self.may_be_succeeded(arrived)
            && let Some(candidate) = self.candidates.take(source)
        {
            self.accept(candidate, now);
            return Ok(());
        }
        rejection.map_or(Ok(()), |rejection| self.reject(rejection))
    }

    fn reject(&mut self, rejection: ExternalRejection) -> Result<(), ExternalRejection> {
        self.statistics.reject(rejection.reason());
        Err(rejection)
    }

    /// Handles an RTCP BYE for `sources` from the address `from`. Only the host that sends a stream can end it.
    pub fn handle_goodbyes(&mut self, sources: &[StationId], from: IpAddr) {
        for source in sources {
            let streams = self.stream.iter_mut().chain(&mut self.next);
            streams
                .filter(|stream| (stream.source, stream.from) == (*source, from))
                .for_each(Stream::handle_goodbye);
            let dropped = self.candidates.forget(*source);
            if self.stream.is_none() {
                for _ in 0..dropped {
                    self.statistics.reject("foreign");
                }
            }
        }
    }

    /// Advances the time, so that `poll_output` returns what is due. Call it after all sockets have been read.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.now = self.now.max(now);
        if let Some(next) = &mut self.next {
            next.settle(self.now);
        }
    }

    /// Stops the player. One more block is emitted early, so that the sound can fade out in it.
    pub fn handle_finish(&mut self) {
        self.finished = true;
        self.next = None;
        if let Some(stream) = &mut self.stream {
            stream.handle_finish(self.now, &mut self.statistics);
        }
    }

    /// Reports that the payload of the last [`Output::Decode`] failed to decode. The following outputs conceal it.
    pub fn undecodable(&mut self) {
        if let Some(stream) = &mut self.stream {
            stream.undecodable(&mut self.statistics);
        }
    }

    /// When to call `handle_timeout` next, unless a packet arrives first.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let stream = self.stream.as_ref().filter(|_| !self.finished)?;
        let next = self.next.as_ref().and_then(Stream::begins_at);
        let ends = if self.next.is_some() || !stream.is_drained() {
            None // the next block comes first
        } else if stream.has_said_goodbye() {
            Some(self.now)
        } else {
            Some(stream.lost_at())
        };
        let times = [stream.poll_timeout(self.now), next, ends];
        times.into_iter().flatten().min()
    }

    /// The next action or event; `None` if there is nothing to do yet.
    pub fn poll_output(&mut self) -> Option<Output> {
        loop {
            if let Some(event) = self.events.pop_front() {
                return Some(event);
            }
            let stream = self.stream.as_mut()?;
            if let Some(step) = stream.poll(self.now, &mut self.statistics) {
                return Some(self.output(step));
            }
            if self.finished || !self.switch_or_end() {
                return None;
            }
        }
    }

    fn output(&mut self, step: Step) -> Output {
        match step {
            Step::Begin => Output::TunedIn { frame: self.frame },
            Step::Decode {
                payload,
                samples,
                skip,
            } => Output::Decode {
                payload,
                samples,
                skip,
            },
            Step::Conceal {
                samples,
                concealment,
            } => Output::Conceal {
                samples,
                concealment,
            },
            Step::Pad { samples } => Output::Pad { samples },
            Step::Block { due, silence } => {
                let frame = self.frame;
                self.frame += 1;
                Output::Play {
                    frame,
                    due,
                    silence,
                }
            }
        }
    }

    /// Switches to the successor or ends the stream, if either is due. Returns whether anything changed.
    fn switch_or_end(&mut self) -> bool {
        let Some(stream) = &mut self.stream else {
            return false;
        };
        let begins = self.next.as_ref().and_then(Stream::begins_at);
        if begins.is_some_and(|at| at <= self.now) {
            if stream.is_drained() {
                stream.handle_finish(self.now, &mut self.statistics);
                self.stream = self.next.take();
            } else {
                stream.handle_replaced();
            }
            return true;
        }
        let reason = if !stream.is_drained() || self.next.is_some() {
            return false;
        } else if stream.has_said_goodbye() {
            EndReason::Ended
        } else if stream.lost_at() <= self.now {
            EndReason::SourceLost
        } else {
            return false;
        };
        stream.handle_finish(self.now, &mut self.statistics);
        self.stream = None;
        self.events.push_back(Output::OffAir { reason });
        true
    }

    fn newest(&self) -> Option<&Stream> {
        self.next.as_ref().or(self.stream.as_ref())
    }

    /// Whether a source whose packet `arrived` at that time may replace the current one.
    fn may_be_succeeded(&self, arrived: Instant) -> bool {
        self.newest()
            .is_none_or(|stream| arrived.since(stream.heard_at) >= TAKEOVER_AFTER)
    }

    /// Starts a stream for a source that has passed probation, with the packets that it sent since the previous source was last heard.
    fn accept(&mut self, candidate: Candidate, now: Instant) {
        let source = candidate.source;
        let from = candidate.from;
        let before = self.newest();
        let since = before.map_or(Instant::default(), |stream| stream.heard_at);
        let is_new = before.is_none_or(|stream| stream.source != source);
        let mut stream: Option<Stream> = None;
        for kept in candidate.kept.iter().filter(|kept| kept.arrived >= since) {
            let packet = kept.packet(source);
            let stream = stream.get_or_insert_with(|| {
                let adaptive = self.choice.adaptive(self.start);
                Stream::new(&packet, from, self.start, adaptive, kept.arrived, now)
            });
            // The packets are consecutive, so none is rejected.
            let _ = stream.handle_packet(&packet, kept.arrived, now, &mut self.statistics);
        }
        if is_new && stream.is_some() {
            self.events.push_back(Output::OnAir { source, from });
        }
        if self.stream.is_none() {
            self.stream = stream;
        } else {
            self.next = stream;
        }
    }
}
