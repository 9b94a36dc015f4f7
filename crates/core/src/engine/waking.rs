//! The hold on a room's music after sleep, during which the others may have stopped or paused it.
//!
//! Only a leader that was awake meanwhile ends the hold early. A `send` on the same laptop knows no more than the room does.

use std::time::Duration;

use super::Engine;
use lanradio_wire::Term;
use lanradio_wire::control::{Heartbeat, State};
use lanradio_wire::time::Instant;

/// How long a room stays silent unless it hears the others: the time to rejoin a Wi-Fi network.
const HOLD_AFTER_SLEEP: Duration = Duration::from_secs(5);
/// A heartbeat that arrived this shortly before the room woke was sent during its sleep.
const END_OF_SLEEP: Duration = Duration::from_secs(1);
/// A leader that has sent this many heartbeats unheard was awake too.
const MISSED_BEATS: u64 = 10;

/// The evidence of whether the leader has slept too.
#[derive(Debug, Default)]
pub(super) struct Waking {
    /// When the room woke, until it hears a leader that was awake.
    woke_at: Option<Instant>,
    /// The term and number of the last accepted heartbeat.
    last_beat: Option<(Term, u64)>,
}

impl Engine {
    /// Reports that the computer has woken from sleep.
    pub fn handle_wake(&mut self, now: Instant) {
        let has_others = !self.node.config().sends || self.node.roster().peers().next().is_some();
        self.waking.woke_at = Some(now);
        if let Some(player) = self.selector.player_mut() {
            player.handle_wake(now);
            player.hold_until(has_others.then_some(now + HOLD_AFTER_SLEEP));
        }
    }

    /// Ends the hold if this accepted heartbeat shows that the station has played on.
    pub(super) fn release_music(&mut self, beat: &Heartbeat, arrived: Instant) {
        let waking = &mut self.waking;
        let last = waking.last_beat.replace((beat.term, beat.number));
        let last = last.filter(|(term, _)| *term == beat.term);
        let missed = beat
            .number
            .saturating_sub(last.map_or(0, |(_, number)| number));
        // A sender that wakes with the room may be a moment ahead of it.
        let asleep = |woke_at: Instant| woke_at - END_OF_SLEEP..woke_at - END_OF_SLEEP / 2;
        waking
            .woke_at
            .take_if(|at| missed >= MISSED_BEATS || asleep(*at).contains(&arrived));
        if waking.woke_at.is_none()
            && beat.state == State::Playing
            && let Some(player) = self.selector.player_mut()
        {
            player.hold_until(None);
        }
    }
}
