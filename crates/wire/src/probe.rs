//! Clock probes, with which a node asks its leader for the time.
//!
//! An exchange yields four timestamps, as in NTP (RFC 5905 section 8). The follower notes when it sent the probe and when the answer
//! arrived. The answer says when the probe arrived and when the answer left, both on the station clock. The probe's number is random, so
//! only a node that has seen the probe can answer it.

use minicbor::{Decode, Encode};

use super::ids::{NodeId, StationId, Term};

/// A request for the station clock's time, sent to the leader by unicast.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Probe {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The probing node.
    #[n(1)]
    pub node: NodeId,
    /// A random number that identifies this probe.
    #[n(2)]
    pub number: u64,
    /// How far the last answer was ahead of the range that the sender's earlier estimate allows, in microseconds. It is set when one of the
    /// two clocks has jumped. If that is the leader's, most probing nodes report it at the same time.
    #[n(3)]
    pub apart_us: Option<i64>,
}

/// The answer to a probe, sent by unicast.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Time {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The term of the leader whose clock this is.
    #[n(1)]
    pub term: Term,
    /// The number of the probe that this answers.
    #[n(2)]
    pub number: u64,
    /// When the probe arrived, in microseconds on the station clock.
    #[n(3)]
    pub received_us: u64,
    /// How many microseconds later this answer left.
    #[n(4)]
    pub waited_us: u32,
    /// The leader's uncertainty about the station clock's rate, as a standard deviation in parts per billion. It is 0 for a founder, whose
    /// own clock is the station clock.
    #[n(5)]
    pub rate_sigma_ppb: u32,
    /// Most probing nodes report that this clock has jumped, so it must not be followed.
    #[n(6)]
    pub doubted: bool,
}
