//! Messages that deliver a clip: an announcement that the addressed rooms mix into their own sound.
//!
//! `docs/spec/clip-protocol.md` has the rules.

use minicbor::{Decode, Encode};

use crate::media::MAX_PAYLOAD_BYTES;
use crate::{NodeId, TrackId, cbor};

/// The longest clip, in frames of 20 ms: ten minutes of speech, a chime and a margin.
pub const MAX_FRAMES: u32 = 30_500;
/// A room accepts this many frames beyond those that it holds without a gap.
pub const WINDOW: u32 = u64::BITS;
/// The most ids in one [`Message::Cancelled`].
pub const MAX_CANCELLED: usize = 32;
/// The largest plausible difference between the rates of two clocks, in parts per billion.
pub const MAX_SKEW_PPB: i32 = 1_000_000;

/// One message about clips. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Message {
    /// From the announcer to a room, repeated until the room has finished.
    #[n(0)]
    Offer(#[n(0)] Offer),
    /// The room's answer to each offer.
    #[n(1)]
    Status(#[n(0)] Status),
    /// Consecutive Opus packets of a clip that the room has accepted.
    #[n(2)]
    Packets {
        /// The clip.
        #[n(0)]
        clip: TrackId,
        /// The number of the first packet.
        #[n(1)]
        first: u32,
        /// One packet for each frame.
        #[cbor(n(2), with = "cbor::byte_strings")]
        packets: Vec<Vec<u8>>,
    },
    /// From any node to all: stop announcing and playing.
    #[n(3)]
    Cancel {
        /// Identifies the request across repetitions.
        #[n(0)]
        number: u64,
        /// One clip, or `None` for all.
        #[n(1)]
        only: Option<TrackId>,
    },
    /// The answer to [`Message::Cancel`], from a node that has stopped something.
    #[n(4)]
    Cancelled {
        /// The number of the request.
        #[n(0)]
        number: u64,
        /// The clips that were stopped.
        #[n(1)]
        clips: Vec<TrackId>,
    },
}

/// The announcer's state of a clip. It also probes the room's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Offer {
    /// The clip.
    #[n(0)]
    pub clip: TrackId,
    /// The addressed process. Another process may have taken over its port.
    #[n(1)]
    pub to: NodeId,
    /// Counts the offers of this clip to this room.
    #[n(2)]
    pub round: u32,
    /// When it was sent, on the announcer's clock.
    #[n(3)]
    pub sent_us: u64,
    /// The clip's place in the order of clips: the highest ticket that any room has given it.
    #[n(4)]
    pub ticket: u32,
    /// The clip's length; `None` while somebody speaks into a microphone.
    #[n(5)]
    pub frames: Option<u32>,
    /// What the room is to do.
    #[n(6)]
    pub plan: Plan,
}

/// What a room is to do with a clip.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Plan {
    /// Collect the packets.
    #[n(0)]
    Wait,
    /// Play the clip at this time.
    #[n(1)]
    Play {
        /// An instant on the room's clock.
        #[n(0)]
        at_us: u64,
        /// The clip's position at that instant; negative before its start.
        #[n(1)]
        position_us: i64,
        /// How much faster the clip runs than the room's clock, in parts per billion.
        #[n(2)]
        skew_ppb: i32,
    },
    /// The clip is cancelled.
    #[n(2)]
    Stop,
}

/// A room's state of a clip.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Status {
    /// The clip.
    #[n(0)]
    pub clip: TrackId,
    /// The round of the offer that this answers.
    #[n(1)]
    pub round: u32,
    /// When that offer was sent, on the announcer's clock.
    #[n(2)]
    pub offered_us: u64,
    /// When it arrived, on the room's clock.
    #[n(3)]
    pub arrived_us: u64,
    /// When this answer was sent, on the room's clock.
    #[n(4)]
    pub sent_us: u64,
    /// The room's progress with the clip.
    #[n(5)]
    pub state: State,
}

/// A room's progress with a clip.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum State {
    /// The clip is waiting or playing.
    #[n(0)]
    Open(#[n(0)] Progress),
    /// The room has finished with it.
    #[n(1)]
    Closed(#[n(0)] Outcome),
}

/// What a room has of a clip that is waiting or playing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Progress {
    /// The clip's ticket in this room.
    #[n(0)]
    pub ticket: u32,
    /// The room holds all frames before this one.
    #[n(1)]
    pub held: u32,
    /// Bit `n` is set if it also holds frame `held + n`.
    #[n(2)]
    pub ahead: u64,
    /// The state of its output.
    #[n(3)]
    pub sound: Sound,
    /// The earliest start, on the room's clock; `None` while it is another clip's turn.
    #[n(4)]
    pub earliest_us: Option<u64>,
    /// The room knows when the clip starts.
    #[n(5)]
    pub is_scheduled: bool,
}

/// Whether a room's output can play.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum Sound {
    /// The output is ready to play.
    #[default]
    #[n(0)]
    Ready,
    /// Its sound device is being opened, which is worth waiting for.
    #[n(1)]
    Opening,
    /// It does not work. The room still takes part, in case it recovers.
    #[n(2)]
    Missing,
}

/// How a clip ended in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum Outcome {
    /// It was played to its end.
    #[n(0)]
    Played,
    /// Somebody cancelled it.
    #[n(1)]
    Cancelled,
    /// Its packets or its start did not arrive in time, so all or part of it is missing.
    #[n(2)]
    Incomplete,
    /// The room had too many clips, or was playing another one.
    #[n(3)]
    Busy,
    /// The room's output does not work.
    #[n(4)]
    NoSound,
}

impl Outcome {
    /// Its name in events.
    pub const fn as_str(self) -> &'static str {
        match self {
            Outcome::Played => "played",
            Outcome::Cancelled => "cancelled",
            Outcome::Incomplete => "incomplete",
            Outcome::Busy => "busy",
            Outcome::NoSound => "no_sound",
        }
    }
}

impl Message {
    pub(super) fn is_valid(&self) -> bool {
        match self {
            Message::Offer(offer) => {
                let is_plausible = match offer.plan {
                    Plan::Play { skew_ppb, .. } => {
                        (-MAX_SKEW_PPB..=MAX_SKEW_PPB).contains(&skew_ppb)
                    }
                    Plan::Wait | Plan::Stop => true,
                };
                is_plausible && offer.frames.is_none_or(|frames| frames <= MAX_FRAMES)
            }
            Message::Status(status) => match status.state {
                State::Open(progress) => progress.held <= MAX_FRAMES,
                State::Closed(_) => true,
            },
            Message::Packets { first, packets, .. } => {
                let has_valid_size =
                    |packet: &Vec<u8>| (1..=MAX_PAYLOAD_BYTES).contains(&packet.len());
                packets.len() <= WINDOW as usize
                    && first.saturating_add(packets.len() as u32) <= MAX_FRAMES
                    && packets.iter().all(has_valid_size)
            }
            Message::Cancel { .. } => true,
            Message::Cancelled { clips, .. } => clips.len() <= MAX_CANCELLED,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_out_of_range_are_rejected() {
        let clip = TrackId([1; 16]);
        let packets = |first, count, bytes| Message::Packets {
            clip,
            first,
            packets: vec![vec![0; bytes]; count],
        };
        let offer = |frames, skew_ppb| {
            Message::Offer(Offer {
                clip,
                to: NodeId(1),
                round: 1,
                sent_us: 0,
                ticket: 0,
                frames: Some(frames),
                plan: Plan::Play {
                    at_us: 0,
                    position_us: 0,
                    skew_ppb,
                },
            })
        };
        assert!(packets(MAX_FRAMES - 1, 1, MAX_PAYLOAD_BYTES).is_valid());
        assert!(offer(MAX_FRAMES, -MAX_SKEW_PPB).is_valid());
        for message in [
            packets(MAX_FRAMES, 1, 1),
            packets(u32::MAX, 2, 1),
            packets(0, 1, 0),
            packets(0, 1, MAX_PAYLOAD_BYTES + 1),
            packets(0, WINDOW as usize + 1, 1),
            offer(MAX_FRAMES + 1, 0),
            offer(1, i32::MIN),
        ] {
            assert!(!message.is_valid(), "{message:?}");
        }
    }
}
