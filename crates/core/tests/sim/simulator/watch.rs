//! Independent observations of each host, so that invariants need not trust the code under test.

use std::collections::BTreeMap;

use lanradio_core::station::multicast_health::HealthEvent;
use lanradio_core::station::queue::Stamp;
use lanradio_wire::ids::ShortTerm;
use lanradio_wire::{FrameIndex, PlanDigest, StationId};

/// Gaps shorter than this do not end a stretch of progress.
const STRETCH_GAP_US: u64 = 100_000;

/// Observations of one process since it started. All times are true times.
#[derive(Default)]
pub(crate) struct Watch {
    /// The highest term that it followed or led in, by station.
    pub(crate) terms: BTreeMap<StationId, ShortTerm>,
    /// The media received from the leader itself.
    pub(crate) progress: Option<Progress>,
    /// Media of a term above the followed one, sent by that term's leader: the term, first arrival, packet count and last arrival.
    pub(crate) ignored: Option<(ShortTerm, u64, u32, u64)>,
    /// When the host resumed after a suspension that was long enough to notice.
    pub(crate) resumed_at: Option<u64>,
    /// When the host was last suspended, or its clock was stepped.
    pub(crate) disturbed_at: Option<u64>,
    /// Its latest pre-vote and vote requests: attempt and time.
    pub(crate) pre_vote: Option<(u32, u64)>,
    pub(crate) vote: Option<(u32, u64)>,
    /// Voters that must refuse its attempt: attempt and voter.
    pub(crate) must_refuse: Vec<(u32, usize)>,
    /// The refusals from those voters that were delivered: attempt and time.
    pub(crate) refused: Vec<(u32, u64)>,
    /// The digest of its plan after its last turn, and the state of its queue.
    pub(crate) plan: Option<(PlanDigest, u64, Stamp)>,
    /// Its player has reported a rewind, and has not tuned in since.
    pub(crate) has_rewound: bool,
    /// The host is playing solo.
    pub(crate) is_solo: bool,
    pub(crate) crashed_at: Option<u64>,
    pub(crate) stepped_down_at: Option<u64>,
    pub(crate) has_taken_over: bool,
    /// It has left for good.
    pub(crate) is_done: bool,
    /// The last frame that it sent to the media port as the leader of a term.
    pub(crate) sent: BTreeMap<(StationId, ShortTerm), FrameIndex>,
    /// When it last sent media as leader, or began to play as one.
    pub(crate) own_media_at: u64,
    /// While it leads: since when, and when its next broadcast is due.
    pub(crate) beacons: Option<(u64, u64)>,
    /// What it has reported about its multicast.
    pub(crate) told: Vec<HealthEvent>,
}

/// The latest stretch of frames received from a leader without a long gap.
#[derive(Clone, Copy)]
pub(crate) struct Progress {
    pub(crate) term: ShortTerm,
    pub(crate) top: FrameIndex,
    pub(crate) at_us: u64,
    pub(crate) since_us: u64,
}

impl Watch {
    /// The leader's own packet was delivered and read.
    pub(crate) fn hear_leader(&mut self, term: ShortTerm, index: FrameIndex, now_us: u64) {
        let fresh = Progress {
            term,
            top: index,
            at_us: now_us,
            since_us: now_us,
        };
        match &mut self.progress {
            Some(known) if known.term == term => {
                if index > known.top {
                    if now_us - known.at_us > STRETCH_GAP_US {
                        known.since_us = now_us;
                    }
                    (known.top, known.at_us) = (index, now_us);
                }
            }
            Some(known) if known.term > term => {}
            known => *known = Some(fresh),
        }
    }

    /// Whether the host has heard the leader of `term` without a break for the last `for_us`.
    pub(crate) fn has_heard(&self, term: ShortTerm, for_us: u64, now_us: u64) -> bool {
        self.progress.is_some_and(|known| {
            known.term == term
                && known.at_us + STRETCH_GAP_US >= now_us
                && known.since_us + for_us <= now_us
        })
    }
}
