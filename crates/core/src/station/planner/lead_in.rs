//! The lead-in: a leader's wait before it ends a silence in which rooms have closed their sound devices.
//!
//! A room reopens its device when the plan of an idle station changes. A slow loudspeaker leaves too little of the buffer for that, so
//! the leader stays idle for a moment longer.

use std::time::Duration;

use super::Air;
use crate::station::plan::Plan;
use lanradio_wire::ids::FRAME_MICROS;

/// A room closes its sound device after this long with nothing to play.
pub const CLOSE_AFTER: Duration = Duration::from_secs(10);
/// In a pause, it keeps the device for this long, so that most resumes need no lead-in.
pub const KEEP_IN_PAUSE: Duration = Duration::from_secs(300);
/// The time for the next heartbeat, and for a device to open.
const TIME_TO_OPEN: Duration = Duration::from_millis(500);

/// A leader's state in the current silence.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum LeadIn {
    /// The leader has not run out of songs.
    #[default]
    Needless,
    /// It has none, and the rooms keep their devices open for this long after the last frame.
    Silent { open_for: Duration },
    /// It has one again, and lets the devices open until the silence has this length.
    Opening { until: Duration },
}

impl LeadIn {
    /// Whether the leader has run out of songs so recently that the rooms still have their devices open.
    pub(super) fn are_devices_open(self, silent_slots: u64) -> bool {
        matches!(self, LeadIn::Silent { open_for } if length_of(silent_slots) < open_for)
    }

    /// Follows the leader's plan. Returns true while no song may be scheduled.
    pub(super) fn holds_back(&mut self, plan: &Plan, air: &Air) -> bool {
        let silence = length_of(air.silent_slots);
        // Live sound and announcements are scheduled already. The former cannot wait, and the latter have their own lead-in.
        let is_scheduled = plan.timeline.span_at(air.next).is_some();
        let has_song = || !is_scheduled && plan.queue().next().is_some();
        *self = match *self {
            _ if !air.is_idle => LeadIn::Needless,
            _ if plan.queue().is_paused() => LeadIn::Silent {
                open_for: KEEP_IN_PAUSE,
            },
            silent @ LeadIn::Silent { .. } if is_scheduled => silent,
            _ if !has_song() => LeadIn::Silent {
                open_for: CLOSE_AFTER,
            },
            LeadIn::Silent { open_for } if silence >= open_for => LeadIn::Opening {
                until: silence + TIME_TO_OPEN,
            },
            unchanged => unchanged,
        };
        matches!(*self, LeadIn::Opening { until } if silence < until)
    }
}

fn length_of(slots: u64) -> Duration {
    Duration::from_micros(slots.saturating_mul(FRAME_MICROS))
}
