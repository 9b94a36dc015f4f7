//! A sender, a network and an output in virtual time. Every output sample can be traced to its packet.

mod adapting;
mod endings;
mod restarts;
mod sound;

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use super::*;
use lanradio_wire::ids::{RtpTimestamp, Seq};

/// When the first packet is sent, in microseconds of the listener's clock.
const BEGIN_US: u64 = 1_000_000_000;
const BUFFER: Duration = Duration::from_millis(500);
pub(super) const HOST: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 0, 0, 1));

/// A packet in flight.
#[derive(Clone, Debug)]
struct Sent {
    source: u32,
    seq: u16,
    timestamp: u32,
    samples: u32,
    /// Microseconds after [`BEGIN_US`].
    arrives_us: u64,
    /// Identifies the packet in the output.
    id: u32,
}

/// Packets of `samples` samples each, sent in real time.
#[derive(Clone, Copy)]
struct Sender {
    source: u32,
    seq: u16,
    timestamp: u32,
    samples: u32,
    /// The time of the first packet.
    from_us: u64,
    /// The id of the first packet.
    id: u32,
}

impl Default for Sender {
    fn default() -> Sender {
        Sender {
            source: 7,
            seq: 65_000,
            timestamp: 0xffff_0000,
            samples: 960,
            from_us: 0,
            id: 0,
        }
    }
}

impl Sender {
    /// The sender's packets for `ms` milliseconds.
    fn packets(self, ms: u64) -> Vec<Sent> {
        let count = ms * 48 / u64::from(self.samples);
        let packet = |k: u64| Sent {
            source: self.source,
            seq: self.seq.wrapping_add(k as u16),
            timestamp: self
                .timestamp
                .wrapping_add((k * u64::from(self.samples)) as u32),
            samples: self.samples,
            arrives_us: self.from_us + k * u64::from(self.samples) * 125 / 6,
            id: self.id + k as u32,
        };
        (0..count).map(packet).collect()
    }
}

/// The origin of a run of output samples.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Sound {
    /// Decoded audio: the packet's id, and the number of samples skipped at its start.
    Packet(u32, u64),
    Concealed,
    Padding,
}

/// A listener with a perfect decoder.
struct World {
    foreign: ExternalRtp,
    now: Instant,
    /// The output so far, as runs with their lengths in samples.
    sound: Vec<(Sound, u64)>,
    appended: u64,
    /// When each block was played.
    played_at: Vec<Instant>,
    events: Vec<Output>,
    /// When each of `events` was emitted.
    event_times: Vec<Instant>,
    /// Packets that do not decode.
    damaged: Vec<u32>,
}

impl World {
    fn new() -> World {
        World::with_buffer(BUFFER)
    }

    fn with_buffer(buffer: Duration) -> World {
        World::with(BufferChoice::Fixed(buffer))
    }

    fn with(choice: BufferChoice) -> World {
        World {
            foreign: ExternalRtp::new(choice, BUFFER),
            now: Instant::from_micros(BEGIN_US),
            sound: Vec::new(),
            appended: 0,
            played_at: Vec::new(),
            events: Vec::new(),
            event_times: Vec::new(),
            damaged: Vec::new(),
        }
    }

    /// Delivers the packets in order of arrival, and handles every timeout exactly when it is due.
    fn deliver(&mut self, mut packets: Vec<Sent>) {
        packets.sort_by_key(|sent| sent.arrives_us);
        for sent in packets {
            self.run_before(sent.arrives_us);
            let _ = self.receive(&sent);
        }
    }

    fn receive(&mut self, sent: &Sent) -> Result<(), ExternalRejection> {
        self.read(sent, self.now)
    }

    /// Reads packets that waited in the socket while the listener was suspended.
    fn read_late(&mut self, packets: &[Sent]) {
        for sent in packets {
            let _ = self.read(sent, Instant::from_micros(BEGIN_US + sent.arrives_us));
        }
    }

    fn read(&mut self, sent: &Sent, arrived: Instant) -> Result<(), ExternalRejection> {
        let payload = sent.id.to_be_bytes();
        let packet = ForeignPacket {
            source: StationId(sent.source),
            seq: Seq(sent.seq),
            timestamp: RtpTimestamp(sent.timestamp),
            samples: sent.samples,
            payload: &payload,
        };
        let result = self.foreign.handle_packet(&packet, HOST, arrived, self.now);
        self.drain();
        result
    }

    fn goodbye(&mut self, source: u32) {
        self.foreign.handle_goodbyes(&[StationId(source)], HOST);
        self.drain();
    }

    /// Advances time to `us` microseconds after the start.
    fn run_to(&mut self, us: u64) {
        self.run_before(us);
        self.foreign.handle_timeout(self.now);
        self.drain();
    }

    /// Like `run_to`, but leaves a timeout at exactly that time pending, so that a simultaneous packet is handled first.
    fn run_before(&mut self, us: u64) {
        let until = Instant::from_micros(BEGIN_US + us);
        let mut idle = 0;
        while let Some(at) = self.foreign.poll_timeout().filter(|at| *at < until) {
            idle = if at <= self.now { idle + 1 } else { 0 };
            assert!(idle < 3, "a deadline that never passes: {at}");
            self.now = self.now.max(at);
            self.foreign.handle_timeout(self.now);
            self.drain();
        }
        self.now = self.now.max(until);
    }

    fn drain(&mut self) {
        while let Some(output) = self.foreign.poll_output() {
            match output {
                Output::Decode {
                    payload,
                    samples,
                    skip,
                } => {
                    let id = u32::from_be_bytes(payload.try_into().unwrap());
                    if self.damaged.contains(&id) {
                        self.foreign.undecodable();
                    } else {
                        let skip = u64::from(skip);
                        self.append(Sound::Packet(id, skip), u64::from(samples) - skip);
                    }
                }
                Output::Conceal { samples, .. } => self.append(Sound::Concealed, samples.into()),
                Output::Pad { samples } => self.append(Sound::Padding, samples.into()),
                Output::Play { frame, .. } => {
                    assert_eq!(frame, self.played_at.len() as u64);
                    self.played_at.push(self.now);
                    assert!(self.appended >= 960 * self.played_at.len() as u64);
                }
                other => {
                    self.events.push(other);
                    self.event_times.push(self.now);
                }
            }
        }
        let statistics = self.foreign.statistics();
        assert_eq!(statistics.played(), self.played_at.len() as u64);
        assert_eq!(statistics.played(), self.foreign.frames());
    }

    fn append(&mut self, sound: Sound, samples: u64) {
        self.appended += samples;
        self.sound.push((sound, samples));
    }

    /// Each played packet's id, and the output position of its first sample, even if that sample was skipped.
    fn places(&self) -> Vec<(u32, i64)> {
        let mut at = 0;
        let mut places = Vec::new();
        for (sound, samples) in &self.sound {
            if let Sound::Packet(id, skip) = sound {
                places.push((*id, at - *skip as i64));
            }
            at += *samples as i64;
        }
        places
    }

    /// The number of concealed samples.
    fn concealed_samples(&self) -> u64 {
        let concealed_samples = self
            .sound
            .iter()
            .filter(|(sound, _)| *sound == Sound::Concealed);
        concealed_samples.map(|(_, samples)| samples).sum()
    }

    /// For each played packet, the milliseconds from its planned arrival until the block with its first sample was played.
    fn latencies_ms(&self, packets: &[Sent]) -> Vec<u64> {
        let places: BTreeMap<u32, i64> = self.places().into_iter().collect();
        let of = |sent: &Sent| {
            let at = *places.get(&sent.id)?;
            let played_at = *self.played_at.get(at.max(0) as usize / 960)?;
            let arrived = Instant::from_micros(BEGIN_US + sent.arrives_us);
            Some(played_at.since(arrived).as_millis() as u64)
        };
        packets.iter().filter_map(of).collect()
    }

    fn statistics(&self) -> &Statistics {
        self.foreign.statistics()
    }

    fn rejected(&self, reason: &str) -> u64 {
        self.statistics().rejected.get(reason).copied().unwrap_or(0)
    }
}

/// Each packet's id, and its expected output position if nothing is lost.
fn whole(packets: &[Sent]) -> Vec<(u32, i64)> {
    let mut at = 0;
    let mut places = Vec::new();
    for sent in packets {
        places.push((sent.id, at));
        at += i64::from(sent.samples);
    }
    places
}
