//! The roster's record of one other node.

use std::net::SocketAddr;
use std::time::Duration;

use lanradio_wire::election::TakeoverReadiness;
use lanradio_wire::report::Report;
use lanradio_wire::room::Volume;
use lanradio_wire::site::SpeakerId;
use lanradio_wire::time::Instant;
use lanradio_wire::{PlanDigest, Term, TrackId};

/// What is known of another node.
#[derive(Clone, Debug)]
pub struct Peer {
    /// Its address.
    pub addr: SocketAddr,
    /// Its name.
    pub name: String,
    /// Its readiness to take over.
    pub readiness: TakeoverReadiness,
    /// Its latest receiver report and when that arrived. Only a leader receives reports.
    pub report: Option<(Report, Instant)>,
    /// Its volume, if it plays sound.
    pub volume: Option<Volume>,
    /// The id by which the site knows its loudspeaker.
    pub speaker: Option<SpeakerId>,
    /// Its playback is degraded: it has gaps, or no sound.
    pub suffers: bool,
    /// Its watermark: the last track of the queue up to which it holds everything that is still to be played.
    pub held_to: Option<TrackId>,
    /// Its watermark for this node's own tracks only, and when that arrived.
    pub own_held_to: Option<(TrackId, Instant)>,
    /// When it was last heard.
    pub heard_at: Instant,
    /// It fell silent while leading, and has not been heard since.
    pub fell_silent: bool,
    /// Its confirmation of the newest heartbeat.
    pub confirmed: Option<Confirmation>,
    /// When it entered the roster.
    pub known_since: Instant,
    /// When it became an heir, if it is one.
    pub(super) heir_since: Option<Instant>,
    /// It failed to confirm as an heir, and is excluded until this time.
    pub(super) no_heir_until: Option<Instant>,
    /// It has confirmed a heartbeat of this leader, or was an heir of the previous one.
    pub(super) proven: bool,
    /// How many times it was an heir without ever confirming.
    pub(super) failures: u32,
    /// Its timeout when it was last heard. It scheduled its next hello for the number of nodes at that time, which may since have fallen.
    pub(super) timeout: Duration,
}

/// An heir's confirmation of a heartbeat.
#[derive(Clone, Copy, Debug)]
pub struct Confirmation {
    /// The leader's term.
    pub term: Term,
    /// The heartbeat's number.
    pub number: u64,
    /// The plan that the heir held.
    pub plan: PlanDigest,
    /// When the confirmation arrived.
    pub at: Instant,
    /// The heir has accepted the leader's offer to hand over to it.
    pub accepts: bool,
}
