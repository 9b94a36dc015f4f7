//! The messages by which the nodes of a site agree on the time of day. `docs/spec/clock-protocol.md` has the rules.

use std::ops::Range;

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// The times that a correct clock can show, in microseconds since 1970. They range from 2026, when this program was written, to 2200.
pub const PLAUSIBLE_US: Range<u64> = 1_767_225_600_000_000..7_258_118_400_000_000;
/// The largest plausible difference between the rates of two clocks, in parts per billion.
pub const MAX_SKEW_PPB: i32 = 1_000_000;
/// The limit of a local clock's reading, which is 285 years and still exact in an `f64`.
const MAX_LOCAL_US: u64 = 1 << 53;

/// The source of a time, from the least to the most trusted.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    Encode,
    Decode,
)]
#[serde(rename_all = "lowercase")]
#[cbor(index_only)]
pub enum Source {
    /// A clock that was never set, or was restored from a file.
    #[default]
    #[n(0)]
    Untrusted,
    /// A clock that runs while the computer is off.
    #[n(1)]
    Battery,
    /// Somebody has set the site's time.
    #[n(2)]
    Staff,
    /// A time server.
    #[n(3)]
    Ntp,
}

/// What a node's beacon says about its clock. It changes rarely, because each change costs a beacon.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct ClockOffer {
    /// Where the site's time comes from, as this node knows it.
    #[n(0)]
    pub source: Source,
    /// The node has the site's time, and others may follow it.
    #[n(1)]
    pub has_time: bool,
    /// Rises when staff sets the time, and when battery clocks take over from a better source; 0 until then.
    #[n(2)]
    pub generation: u64,
    /// Changes when the node steps its time, so that its followers ask again.
    #[n(3)]
    pub steps: u8,
    /// How far its system clock can be trusted; never [`Source::Staff`].
    #[n(4)]
    pub own: Source,
    /// When its process started, by its system clock as that runs now, in milliseconds since 1970; 0 if that clock is untrusted. With the
    /// beacon's age, this gives the clock to within a second.
    #[n(5)]
    pub started_ms: u64,
}

/// A message about the time.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Message {
    /// Asks for the receiver's clocks.
    #[n(0)]
    Probe {
        /// The sender's local clock.
        #[n(0)]
        sent_us: u64,
        /// Zeros that pad the probe, so that a forged source address gains little amplification.
        #[cbor(n(1), with = "minicbor::bytes")]
        padding: [u8; 32],
    },
    /// The answer to a probe.
    #[n(1)]
    Reply(#[n(0)] Reply),
}

/// A node's clocks, all read at the same moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Reply {
    /// Copied from the probe.
    #[n(0)]
    pub sent_us: u64,
    /// When the probe arrived, on the replier's local clock, which never steps.
    #[n(1)]
    pub received_us: u64,
    /// The moment of the reply, on the same clock.
    #[n(2)]
    pub replied_us: u64,
    /// Its system clock, in microseconds since 1970.
    #[n(3)]
    pub system_us: u64,
    /// What its next beacon will say.
    #[n(4)]
    pub offer: ClockOffer,
    /// The site's time in microseconds since 1970, if the offer has one.
    #[n(5)]
    pub site_us: u64,
    /// How much faster the site's time runs than the replier's local clock, in parts per billion.
    #[n(6)]
    pub skew_ppb: i32,
    /// The site's time when a trusted clock or staff last confirmed it.
    #[n(7)]
    pub confirmed_us: u64,
    /// The replier may be about to step its time.
    #[n(8)]
    pub is_in_doubt: bool,
}

impl ClockOffer {
    pub(super) fn is_valid(&self) -> bool {
        self.own != Source::Staff && self.started_ms < PLAUSIBLE_US.end / 1_000
    }
}

impl Message {
    /// Whether all values are in range.
    pub fn is_valid(&self) -> bool {
        match self {
            Message::Probe { sent_us, .. } => *sent_us < MAX_LOCAL_US,
            Message::Reply(reply) => reply.is_valid(),
        }
    }
}

impl Reply {
    fn is_valid(&self) -> bool {
        let fits = |us: u64, is_trusted: bool| {
            if is_trusted {
                PLAUSIBLE_US.contains(&us)
            } else {
                us < PLAUSIBLE_US.end
            }
        };
        let offer = self.offer;
        offer.is_valid()
            && self.sent_us.max(self.replied_us) < MAX_LOCAL_US
            && self.received_us <= self.replied_us
            && fits(self.system_us, offer.own != Source::Untrusted)
            && fits(
                self.site_us,
                offer.has_time && offer.source != Source::Untrusted,
            )
            && fits(self.confirmed_us, false)
            && (-MAX_SKEW_PPB..=MAX_SKEW_PPB).contains(&self.skew_ppb)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reply_with_a_value_out_of_range_is_invalid() {
        let good = Reply {
            sent_us: 1,
            received_us: 2,
            replied_us: 3,
            system_us: 0,
            offer: ClockOffer {
                source: Source::Ntp,
                has_time: true,
                ..ClockOffer::default()
            },
            site_us: PLAUSIBLE_US.start,
            skew_ppb: 0,
            confirmed_us: 0,
            is_in_doubt: false,
        };
        assert!(good.is_valid());
        let flaws: [fn(&mut Reply); 9] = [
            |reply| reply.received_us = 4,
            |reply| reply.replied_us = u64::MAX,
            |reply| reply.site_us -= 1,
            |reply| reply.site_us = PLAUSIBLE_US.end,
            |reply| reply.skew_ppb = i32::MIN,
            |reply| reply.confirmed_us = u64::MAX,
            |reply| reply.offer.own = Source::Battery,
            |reply| reply.offer.own = Source::Staff,
            |reply| reply.offer.started_ms = u64::MAX,
        ];
        for flaw in flaws {
            let mut reply = good;
            flaw(&mut reply);
            assert!(!reply.is_valid(), "{reply:?}");
        }
    }
}
