//! Messages on the control port.
//!
//! A datagram is the [header](super::protocol) followed by one message in [CBOR](super::cbor), at most [`MAX_BYTES`] in all. Unknown
//! messages are counted and dropped, so that a newer node on the same network cannot disturb an older one.

use minicbor::{Decode, Encode};

use super::cbor;
use super::command::{Change, Command, Done, Hush};
pub use super::control_error::ControlError;
use super::cut::Cut;
use super::election::{
    Confirm, LeadRequest, MAX_HEIRS, MAX_QUORUM, Stale, Succession, TakeoverReadiness, VoteRequest,
    VoteResponse,
};
use super::ids::{FRAME_MICROS, FrameIndex, NodeId, PlanDigest, Slot, StationId, Term, TrackId};
use super::presence::{Goodbye, MAX_ABSENCES, Missing, Ping, Pong};
use super::probe::{Probe, Time};
use super::protocol::Family;
use super::relay::{MAX_TARGET_BYTES, Relaying};
use super::repair::{MAX_REPAIR_BYTES, Nack, Repair};
pub use super::report::BUFFER_MS;
use super::report::NodeReport;
use super::room::{Loudness, MAX_VOLUME};
use super::subscription::{Forwarded, Subscribe, Subscription};

/// The size limit of a control datagram, which fits every MTU without fragmentation. One that carries a media packet may be up to
/// [`MAX_REPAIR_BYTES`] long.
pub const MAX_BYTES: usize = 1_200;
/// The longest node name, in bytes.
pub const MAX_NAME_BYTES: usize = 64;
/// The longest title or artist, in bytes.
pub const MAX_TEXT_BYTES: usize = 128;

/// A control message.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Message {
    /// The leader's heartbeat. It is multicast every 100 ms, and sent by unicast in answer to a hello.
    #[n(0)]
    Heartbeat(#[n(0)] Box<Heartbeat>),
    /// A node announces itself, and asks which station is on air.
    #[n(1)]
    Hello(#[n(0)] Hello),
    /// An heir confirms that it hears its leader.
    #[n(2)]
    Confirm(#[n(0)] Confirm),
    /// A candidate asks for votes.
    #[n(3)]
    Ask(#[n(0)] VoteRequest),
    /// A voter answers.
    #[n(4)]
    Reply(#[n(0)] VoteResponse),
    /// Tells a leader that its term is over.
    #[n(5)]
    Stale(#[n(0)] Stale),
    /// A request for missed frames.
    #[n(6)]
    Nack(#[n(0)] Nack),
    /// A frame that is resent in answer to a NACK.
    #[n(7)]
    Repair(#[n(0)] Repair),
    /// A node's health report, to the leader.
    #[n(8)]
    Report(#[n(0)] Box<NodeReport>),
    /// A clock probe, to the leader.
    #[n(9)]
    Probe(#[n(0)] Probe),
    /// The answer to a clock probe.
    #[n(10)]
    Time(#[n(0)] Time),
    /// A request to change the queue, to the leader.
    #[n(11)]
    Command(#[n(0)] Command),
    /// The result of a command.
    #[n(12)]
    Done(#[n(0)] Done),
    /// Tells listeners to mute a range of frames.
    #[n(13)]
    Hush(#[n(0)] Hush),
    /// A room reports its volume.
    #[n(15)]
    Loudness(#[n(0)] Loudness),
    /// Tells the owner of some tracks how many of them the sender holds.
    #[n(16)]
    Held(#[n(0)] Held),
    /// The sender is leaving on purpose.
    #[n(17)]
    Goodbye(#[n(0)] Goodbye),
    /// The leader lists the listeners that are missing.
    #[n(18)]
    Missing(#[n(0)] Missing),
    /// A reachability test.
    #[n(19)]
    Ping(#[n(0)] Ping),
    /// The answer to a ping.
    #[n(20)]
    Pong(#[n(0)] Pong),
    /// A request to take over as leader.
    #[n(21)]
    Lead(#[n(0)] LeadRequest),
    /// The sender is relaying the station to a server.
    #[n(22)]
    Relaying(#[n(0)] Relaying),
    /// A request for delivery by unicast.
    #[n(23)]
    Subscribe(#[n(0)] Subscribe),
    /// The answer to a subscription request.
    #[n(24)]
    Subscription(#[n(0)] Subscription),
    /// A media packet, sent to a subscriber.
    #[n(25)]
    Frame(#[n(0)] Repair),
    /// Group messages of other nodes, passed on by the leader.
    #[n(26)]
    Forwarded(#[n(0)] Forwarded),
}

/// How far a node has copied one owner's tracks. It is sent when that is further than the node's hello reports for all tracks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Held {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The node that holds the tracks.
    #[n(1)]
    pub node: NodeId,
    /// The node holds all of the owner's tracks in the playlist, up to and including this one.
    #[n(2)]
    pub to: TrackId,
}

/// A leader's periodic sign of life, with everything that a joining node needs.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Heartbeat {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The leader's term.
    #[n(1)]
    pub term: Term,
    /// Rises with every heartbeat of the term. A heartbeat older than the newest one seen is ignored.
    #[n(2)]
    pub number: u64,
    /// When it was sent, in microseconds on the station clock.
    #[n(3)]
    pub sent_at_us: u64,
    /// The station was founded less than 2 s ago, so it yields to an older one.
    #[n(4)]
    pub young: bool,
    /// Whether the station is playing, idle or over.
    #[n(5)]
    pub state: State,
    /// The next frame that the leader will send.
    #[n(6)]
    pub next: FrameIndex,
    /// The station's playout buffer in milliseconds.
    #[n(7)]
    pub buffer_ms: u32,
    /// The digest of the current plan.
    #[n(8)]
    pub plan: PlanDigest,
    /// The current or most recent run; `None` before the first.
    #[n(9)]
    pub run: Option<RunInfo>,
    /// The track that `next` belongs to, and the one after it as soon as it is planned.
    #[n(10)]
    pub tracks: [Option<TrackInfo>; 2],
    /// The leader's name.
    #[n(11)]
    pub name: String,
    /// Information for the nodes that may take over.
    #[n(12)]
    pub succession: Succession,
    /// The latest cut.
    #[n(13)]
    pub cut: Cut,
}

/// What a station is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum State {
    /// Frames are on air.
    #[n(0)]
    Playing,
    /// The station is waiting for its source, and frame indices do not advance.
    #[n(1)]
    Idle,
    /// The programme is over. The station ends with it, unless somebody starts another one.
    #[n(2)]
    Over(#[n(0)] EndReason),
}

/// Why a programme is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum EndReason {
    /// It was played to its end.
    #[n(0)]
    Ended,
    /// Somebody stopped it.
    #[n(1)]
    Stopped,
    /// The leader left and nobody could take over.
    #[n(2)]
    Left,
    /// Its source is gone, and everything that had been copied from it has been played.
    #[n(3)]
    SourceLost,
}

impl EndReason {
    /// The reason's name in the `off_air` event.
    pub const fn as_str(self) -> &'static str {
        match self {
            EndReason::Ended => "ended",
            EndReason::Stopped => "stopped",
            EndReason::Left => "left",
            EndReason::SourceLost => "source_lost",
        }
    }
}

/// A stretch of frames without a pause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct RunInfo {
    /// Its first frame.
    #[n(0)]
    pub first: FrameIndex,
    /// When that frame is due.
    #[n(1)]
    pub starts_at: Slot,
    /// One past its last frame, as soon as that is known.
    #[n(2)]
    pub end: Option<FrameIndex>,
}

/// A track on the timeline.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct TrackInfo {
    /// The index of its first frame.
    #[n(0)]
    pub first: FrameIndex,
    /// Its length, as soon as that is known.
    #[n(1)]
    pub frames: Option<u64>,
    /// Its title, or the file's name if it has none.
    #[n(2)]
    pub title: String,
    /// Its artist, which may be empty.
    #[n(3)]
    pub artist: String,
}

/// Announces a node, and asks which station is on air. If the node follows no station, a leader answers with a unicast heartbeat.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Hello {
    /// The sending node.
    #[n(0)]
    pub node: NodeId,
    /// Its name.
    #[n(1)]
    pub name: String,
    /// It will found a station if nobody answers. Among founders that hear each other, the lowest id goes first.
    #[n(2)]
    pub founding: bool,
    /// The station that it follows.
    #[n(3)]
    pub station: Option<StationId>,
    /// The node's readiness to take over.
    #[n(4)]
    pub standing: TakeoverReadiness,
    /// The last track of the playlist up to which the node holds everything still to be played; `None` if it lacks even the first. Nodes
    /// copy in play order, so one id describes a playlist of any length, even to a node whose own list has been pruned or has grown.
    #[n(5)]
    pub held_to: Option<TrackId>,
}

impl Message {
    /// How many variants this release knows.
    const VARIANTS: u32 = 27;
    /// The variants that carry a media packet, and so may be longer than the others.
    const WITH_MEDIA: [u32; 2] = [7, 25];

    /// Parses a datagram from the control port.
    ///
    /// # Errors
    /// If it is not a valid message of this release. It never panics.
    pub fn parse(datagram: &[u8]) -> Result<Message, ControlError> {
        let body = Family::Control.strip_header(datagram)?;
        if datagram.len() > MAX_REPAIR_BYTES {
            return Err(ControlError::TooLong(datagram.len()));
        }
        let malformed = || ControlError::Malformed(datagram.len());
        let variant = cbor::message_number(body).ok_or_else(malformed)?;
        if variant >= Message::VARIANTS {
            return Err(ControlError::Unknown(variant));
        }
        if datagram.len() > MAX_BYTES && !Message::WITH_MEDIA.contains(&variant) {
            return Err(ControlError::TooLong(datagram.len()));
        }
        let message: Message = cbor::decode(body).ok_or_else(malformed)?;
        // Accept only half the range, which leaves headroom for a node that counts on from a received value.
        message.check(FrameIndex::LIMIT / 2)?;
        Ok(message)
    }

    /// Encodes the message as a datagram.
    pub fn to_bytes(&self) -> Vec<u8> {
        debug_assert_eq!(self.check(FrameIndex::LIMIT), Ok(()));
        cbor::encode(self, Family::Control.header().into())
    }

    /// Checks that every field is in range. Frame indices and slots must be below `limit`.
    fn check(&self, limit: u64) -> Result<(), ControlError> {
        let within = |ok: bool, what| {
            if ok {
                Ok(())
            } else {
                Err(ControlError::Range(what))
            }
        };
        match self {
            Message::Hello(hello) => within(hello.name.len() <= MAX_NAME_BYTES, "name"),
            Message::Report(message) => message.report.check().map_err(ControlError::Range),
            Message::Confirm(confirm) => within(confirm.plan.0 < 1 << 24, "plan"),
            Message::Ask(ask) => {
                within(ask.plan.0 < 1 << 24, "plan")?;
                within(usize::from(ask.rank) <= MAX_HEIRS, "rank")?;
                within((1..=MAX_QUORUM).contains(&ask.quorum), "quorum")
            }
            Message::Reply(reply) => within(reply.plan.0 < 1 << 24, "plan"),
            Message::Stale(_) | Message::Repair(_) | Message::Probe(_) | Message::Done(_) => Ok(()),
            Message::Held(_) | Message::Goodbye(_) | Message::Ping(_) | Message::Lead(_) => Ok(()),
            Message::Subscribe(_) | Message::Subscription(_) => Ok(()),
            Message::Frame(_) | Message::Forwarded(_) => Ok(()),
            Message::Relaying(relaying) => {
                within(relaying.target.len() <= MAX_TARGET_BYTES, "target")
            }
            Message::Pong(pong) => within(
                pong.name.len().max(pong.version.len()) <= MAX_NAME_BYTES,
                "name",
            ),
            Message::Missing(Missing { absences, .. }) => {
                within(absences.len() <= MAX_ABSENCES, "absences")?;
                within(
                    absences
                        .iter()
                        .all(|absence| absence.name.len() <= MAX_NAME_BYTES),
                    "name",
                )
            }
            Message::Loudness(loudness) => within(loudness.volume.percent <= MAX_VOLUME, "volume"),
            Message::Hush(hush) => {
                within(hush.from.0.max(hush.until.0) <= limit, "frames")?;
                within(hush.cut.is_valid(limit), "cut")
            }
            Message::Command(command) => match command.change {
                Change::Seek(frame) | Change::SeekIn(_, frame) => within(frame < limit, "seek"),
                Change::SeekBy(frames) => within(frames.unsigned_abs() < limit, "seek"),
                Change::Buffer(ms) => within(BUFFER_MS.contains(&ms), "buffer"),
                _ => Ok(()),
            },
            Message::Time(time) => within(time.received_us < limit * FRAME_MICROS, "clock"),
            Message::Nack(nack) => within(nack.first.0 < limit, "first"),
            Message::Heartbeat(beat) => {
                within(beat.name.len() <= MAX_NAME_BYTES, "name")?;
                within(beat.next.0 < limit, "next")?;
                within(beat.sent_at_us < limit * FRAME_MICROS, "clock")?;
                within(BUFFER_MS.contains(&beat.buffer_ms), "buffer")?;
                within(beat.plan.0 < 1 << 24, "plan")?;
                within(beat.cut.is_valid(limit), "cut")?;
                let succession = &beat.succession;
                within(succession.heirs.len() <= MAX_HEIRS, "heirs")?;
                within((1..=MAX_QUORUM).contains(&succession.quorum), "quorum")?;
                let offered = succession.offer.map_or(0, |offer| offer.first.0);
                let lease_us = succession.offer.and_then(|offer| offer.lease_until_us);
                within(lease_us.is_none_or(|lease_us| lease_us < 1 << 60), "lease")?;
                within(succession.first.0.max(offered) < limit, "first")?;
                if let Some(run) = beat.run {
                    let ends = run.first.0..=limit;
                    let in_order = run.first.0 <= run.starts_at.0
                        && run.end.is_none_or(|end| ends.contains(&end.0));
                    within(in_order && run.starts_at.0 < limit, "run")?;
                }
                beat.tracks.iter().flatten().try_for_each(|track| {
                    within(track.title.len() <= MAX_TEXT_BYTES, "title")?;
                    within(track.artist.len() <= MAX_TEXT_BYTES, "artist")?;
                    let frames = track.frames.unwrap_or_default();
                    let in_range = track.first.0 < limit && frames <= limit;
                    within(in_range, "track")
                })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::election::Contender;
    use crate::side::{self, Lineage, Side, Version};
    const LARGEST: u64 = FrameIndex::LIMIT / 2 - 1;
    use crate::election::Offer;
    use proptest::prelude::*;

    fn heartbeat() -> Heartbeat {
        Heartbeat {
            station: StationId(9),
            term: Term {
                counter: 1,
                leader: NodeId(7),
            },
            number: 3,
            sent_at_us: 400_000,
            young: true,
            state: State::Playing,
            next: FrameIndex(20),
            buffer_ms: 500,
            plan: PlanDigest(0x00ab_cdef),
            run: Some(RunInfo {
                first: FrameIndex(0),
                starts_at: Slot(0),
                end: None,
            }),
            tracks: [Some(track("title")), None],
            name: "kitchen".into(),
            succession: Succession::default(),
            cut: Default::default(),
        }
    }

    fn track(title: &str) -> TrackInfo {
        TrackInfo {
            first: FrameIndex(0),
            frames: Some(100),
            title: title.into(),
            artist: String::new(),
        }
    }

    /// Serialises a message without validating it, since `to_bytes` would not build an invalid one.
    fn unchecked(message: &Message) -> Vec<u8> {
        cbor::encode(message, Family::Control.header().into())
    }

    fn beat_with(change: impl FnOnce(&mut Heartbeat)) -> Vec<u8> {
        let mut beat = heartbeat();
        change(&mut beat);
        unchecked(&Message::Heartbeat(Box::new(beat)))
    }

    #[test]
    fn the_largest_heartbeat_fits_in_a_datagram() {
        let largest = TrackInfo {
            first: FrameIndex(LARGEST),
            frames: Some(LARGEST),
            title: "t".repeat(MAX_TEXT_BYTES),
            artist: "a".repeat(MAX_TEXT_BYTES),
        };
        let run = RunInfo {
            first: FrameIndex(LARGEST),
            starts_at: Slot(LARGEST),
            end: Some(FrameIndex(LARGEST)),
        };
        let term = Term {
            counter: u32::MAX,
            leader: NodeId(u64::MAX),
        };
        let message = Message::Heartbeat(Box::new(Heartbeat {
            station: StationId(u32::MAX),
            term,
            number: u64::MAX,
            sent_at_us: LARGEST * FRAME_MICROS,
            young: true,
            state: State::Over(EndReason::Left),
            next: FrameIndex(LARGEST),
            buffer_ms: 5_000,
            plan: PlanDigest(0x00ff_ffff),
            run: Some(run),
            tracks: [Some(largest.clone()), Some(largest)],
            name: "n".repeat(MAX_NAME_BYTES),
            succession: Succession {
                first: FrameIndex(LARGEST),
                version: u64::MAX,
                heirs: vec![NodeId(u64::MAX); MAX_HEIRS],
                offer: Some(Offer {
                    successor: NodeId(u64::MAX),
                    first: FrameIndex(LARGEST),
                    lease_until_us: Some((1 << 60) - 1),
                }),
                quorum: MAX_QUORUM,
                supporters: u16::MAX,
                over: Some(term),
                http_port: u16::MAX,
                held_to: Some(TrackId([0xff; 16])),
                is_bridged: true,
                contender: Some(Contender {
                    name: Some(u64::MAX),
                    side: Some(Side {
                        rooms: u16::MAX,
                        command: Some(side::Command {
                            number: u64::MAX,
                            at_ms: u64::MAX,
                        }),
                        version: Version {
                            lineage: Lineage {
                                generation: u64::MAX,
                                first_station: StationId(u32::MAX),
                            },
                            restarts: u32::MAX,
                            frame: FrameIndex(LARGEST),
                            operations: u64::MAX,
                        },
                    }),
                }),
            },
            cut: Default::default(),
        }));
        let bytes = message.to_bytes();
        assert!(bytes.len() <= MAX_BYTES, "{} bytes", bytes.len());
        assert_eq!(Message::parse(&bytes), Ok(message));
    }

    #[test]
    fn fields_of_a_later_release_are_skipped() {
        let known = Message::Goodbye(Goodbye { node: NodeId(7) });
        // Message 17, whose body has a text and a nested array after its one known field.
        let later = (17, (7, "reason", [[1, 2], [3, 4]]));
        assert_eq!(
            Message::parse(&cbor::encode(&later, Family::Control.header().into())),
            Ok(known)
        );
    }

    #[test]
    fn each_kind_of_invalid_input_has_its_own_error() {
        let good = unchecked(&Message::Heartbeat(Box::new(heartbeat())));
        assert!(Message::parse(&good).is_ok());
        let hello = Message::Hello(Hello {
            node: NodeId(1),
            name: "n".repeat(MAX_NAME_BYTES + 1),
            founding: false,
            station: None,
            standing: TakeoverReadiness::default(),
            held_to: None,
        });
        let run = |first, starts_at, end: Option<u64>| {
            beat_with(|beat| {
                let run = RunInfo {
                    first: FrameIndex(first),
                    starts_at: Slot(starts_at),
                    end: end.map(FrameIndex),
                };
                beat.run = Some(run);
            })
        };
        let loud = Message::Loudness(Loudness {
            station: StationId(9),
            node: NodeId(1),
            speaker: None,
            volume: crate::room::Volume {
                percent: MAX_VOLUME + 1,
                is_muted: false,
            },
            suffers: false,
        });
        let long_text = "t".repeat(MAX_TEXT_BYTES + 1);
        let table = [
            ("empty", vec![], ControlError::Empty),
            ("volume", unchecked(&loud), ControlError::Range("volume")),
            ("protocol 4", b"LRC\x04".into(), ControlError::Protocol(4)),
            (
                "too long",
                [good.clone(), vec![0; MAX_BYTES]].concat(),
                ControlError::TooLong(good.len() + MAX_BYTES),
            ),
            (
                "variant 99",
                b"LRC\x03\x81\x18\x63".into(),
                ControlError::Unknown(99),
            ),
            (
                "variant of two bytes",
                b"LRC\x03\x81\x19\x01\x2c".into(),
                ControlError::Unknown(300),
            ),
            (
                "no variant",
                Family::Control.header().into(),
                ControlError::Malformed(4),
            ),
            (
                "cut short",
                good[..good.len() - 1].to_vec(),
                ControlError::Malformed(good.len() - 1),
            ),
            (
                "a byte too many",
                [&good[..], &[0]].concat(),
                ControlError::Malformed(good.len() + 1),
            ),
            (
                "name of a hello",
                unchecked(&hello),
                ControlError::Range("name"),
            ),
            (
                "name",
                beat_with(|beat| beat.name = "n".repeat(MAX_NAME_BYTES + 1)),
                ControlError::Range("name"),
            ),
            (
                "next",
                beat_with(|beat| beat.next.0 = FrameIndex::LIMIT),
                ControlError::Range("next"),
            ),
            (
                "clock",
                beat_with(|beat| beat.sent_at_us = 1 << 60),
                ControlError::Range("clock"),
            ),
            (
                "too short a buffer",
                beat_with(|beat| beat.buffer_ms = 19),
                ControlError::Range("buffer"),
            ),
            (
                "too long a buffer",
                beat_with(|beat| beat.buffer_ms = 5_001),
                ControlError::Range("buffer"),
            ),
            (
                "plan",
                beat_with(|beat| beat.plan.0 = 1 << 24),
                ControlError::Range("plan"),
            ),
            (
                "run before its index",
                run(5, 4, None),
                ControlError::Range("run"),
            ),
            (
                "run that ends before it starts",
                run(5, 5, Some(4)),
                ControlError::Range("run"),
            ),
            (
                "run that ends beyond time",
                run(5, 5, Some(FrameIndex::LIMIT + 1)),
                ControlError::Range("run"),
            ),
            (
                "run beyond time",
                run(5, FrameIndex::LIMIT, None),
                ControlError::Range("run"),
            ),
            (
                "title",
                beat_with(|beat| beat.tracks[0] = Some(track(&long_text))),
                ControlError::Range("title"),
            ),
            (
                "artist",
                beat_with(|beat| {
                    beat.tracks[1] = Some(TrackInfo {
                        artist: long_text.clone(),
                        ..track("")
                    })
                }),
                ControlError::Range("artist"),
            ),
            (
                "track",
                beat_with(|beat| {
                    beat.tracks[1] = Some(TrackInfo {
                        first: FrameIndex(FrameIndex::LIMIT),
                        ..track("")
                    });
                }),
                ControlError::Range("track"),
            ),
            (
                "track longer than time",
                beat_with(|beat| {
                    beat.tracks[0] = Some(TrackInfo {
                        frames: Some(FrameIndex::LIMIT + 1),
                        ..track("")
                    });
                }),
                ControlError::Range("track"),
            ),
        ];
        for (name, bytes, error) in table {
            assert_eq!(Message::parse(&bytes), Err(error), "{name}");
        }
    }

    prop_compose! {
        fn any_track()(
            first in 0..LARGEST, frames in prop::option::of(0..=LARGEST), title in "\\PC{0,32}", artist in "\\PC{0,32}",
        ) -> TrackInfo {
            TrackInfo { first: FrameIndex(first), frames, title, artist }
        }
    }

    prop_compose! {
        fn any_run()(first in 0u64..1 << 38, idle in 0u64..1 << 38, frames: Option<u32>) -> RunInfo {
            let end = frames.map(|frames| FrameIndex(first + u64::from(frames)));
            RunInfo { first: FrameIndex(first), starts_at: Slot(first + idle), end }
        }
    }

    fn any_state() -> impl Strategy<Value = State> {
        prop::sample::select(vec![
            State::Playing,
            State::Idle,
            State::Over(EndReason::Ended),
            State::Over(EndReason::Stopped),
            State::Over(EndReason::Left),
        ])
    }

    fn any_message() -> impl Strategy<Value = Message> {
        let hello =
            (any::<u64>(), "\\PC{0,16}", any::<bool>()).prop_map(|(node, name, founding)| {
                Message::Hello(Hello {
                    node: NodeId(node),
                    name,
                    founding,
                    station: founding.then_some(StationId(node as u32)),
                    standing: TakeoverReadiness {
                        age_s: node as u32,
                        standby: founding,
                        ..TakeoverReadiness::default()
                    },
                    held_to: founding.then_some(TrackId([node as u8; 16])),
                })
            });
        let numbers = (
            any::<(u32, u32, u64, u64, bool)>(),
            0u64..LARGEST * FRAME_MICROS,
            0..LARGEST,
            0u32..1 << 24,
        );
        let rest = (
            any_state(),
            BUFFER_MS,
            prop::option::of(any_run()),
            [prop::option::of(any_track()), prop::option::of(any_track())],
            "\\PC{0,16}",
        );
        let beat = (numbers, rest).prop_map(|(numbers, (state, buffer_ms, run, tracks, name))| {
            let ((station, counter, leader, number, young), sent_at_us, next, plan) = numbers;
            Message::Heartbeat(Box::new(Heartbeat {
                station: StationId(station),
                term: Term {
                    counter,
                    leader: NodeId(leader),
                },
                number,
                sent_at_us,
                young,
                state,
                next: FrameIndex(next),
                buffer_ms,
                plan: PlanDigest(plan),
                run,
                tracks,
                name,
                succession: Succession::default(),
                cut: Default::default(),
            }))
        });
        prop_oneof![1 => hello, 4 => beat]
    }

    proptest! {
        #[test]
        fn writing_and_parsing_round_trip(message in any_message()) {
            prop_assert_eq!(Message::parse(&message.to_bytes()), Ok(message));
        }

        #[test]
        fn a_damaged_message_never_panics(message in any_message(), at: prop::sample::Index, value: u8) {
            let mut bytes = message.to_bytes();
            let at = at.index(bytes.len());
            bytes[at] = value;
            let _ = Message::parse(&bytes);
        }

        #[test]
        fn garbage_never_panics(mut bytes in prop::collection::vec(any::<u8>(), 0..300), ours: bool) {
            if ours {
                bytes.splice(..0, Family::Control.header());
            }
            let _ = Message::parse(&bytes);
        }
    }
}
