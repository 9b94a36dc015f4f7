//! How a node leaves its station: on request, after its own music, or because the station is locked.

use std::time::Duration;

use super::{Participant, Phase, SECOND};
use crate::base::debug::{Flaw, has_flaw};
use crate::base::error::AppError;

/// How often a node that is waiting to leave reminds the user why.
const REMIND_EVERY: Duration = Duration::from_secs(10);
const HANDING_OVER: &str = "another computer takes over as soon as it has all of the music; press Ctrl-C again to leave now, or run lanradio stop \
 to end the music in all rooms of the station";

impl Participant {
    /// Starts to leave the station, and tells the user if that has to wait for other nodes.
    pub(super) fn leave(&mut self) {
        if matches!(self.phase, Phase::Leaving { .. } | Phase::Done(_)) {
            return;
        }
        let engine = &mut self.member.engine;
        let leads = engine.node().term().is_some();
        engine.handle_leave(self.now);
        let waits = engine.node().is_leaving();
        self.phase = Phase::Leaving {
            was_follower: waits && !leads,
            reminded_at: self.now,
        };
        if waits {
            let reason = self
                .sources
                .still_to_copy(&self.member)
                .map_or_else(String::new, |reason| reason + "; ");
            let remedy = if leads {
                HANDING_OVER
            } else {
                "press Ctrl-C again to leave now"
            };
            self.member.note(format!("{reason}{remedy}"));
        }
    }

    /// Reminds the user why this node has not left yet. Call it once a second.
    pub(super) fn remind_of_leaving(&mut self) {
        if let Phase::Leaving { reminded_at, .. } = &mut self.phase
            && self.now.since(*reminded_at) >= REMIND_EVERY
            && self.member.engine.node().is_leaving()
        {
            *reminded_at = self.now;
            let reason = self.sources.still_to_copy(&self.member);
            let reason = reason
                .as_deref()
                .unwrap_or("the other computers are not ready yet");
            self.member
                .note(format!("{reason}; press Ctrl-C again to leave now"));
        }
    }

    /// Ends a sender without a passphrase if a station with one is on air. The exception is a sender with a site of its own, because the
    /// locked station then belongs to another site. A sender with a passphrase never yields.
    pub(super) fn yield_to_locked_station(&mut self) {
        let network = &self.member.network;
        let is_lone_sender =
            self.role.sends() && !self.has_site_peers && !self.member.keeps_running;
        if let Some(stranger) = network.stranger
            && !network.has_passphrase
            && (is_lone_sender || has_flaw(Flaw::RoomYieldsToNeighbour))
            && self.now >= self.knows_stations_at
            && self.member.engine.node().is_founding()
        {
            self.end(Err(AppError::Busy(stranger.sentence())));
        }
    }

    /// Leaves once this node's own music has been heard to its end and no pick needs its files, while the music of others continues.
    pub(super) fn leave_after_own_music(&mut self) {
        if !self.role.sends()
            || self.outlasts_its_music()
            || self.sources.is_speaking()
            || self.is_looking_for_rooms()
        {
            return;
        }
        let node = self.member.engine.node();
        let leads = node.has_led_to_own_end();
        let is_over = !self.sources.music.is_open()
            && (node.has_followed_to_own_end() || leads)
            && !self.is_needed_by_picks();
        self.own_end = is_over.then(|| self.own_end.unwrap_or(self.now));
        let heard_after = self.member.buffer() + SECOND;
        if self
            .own_end
            .is_some_and(|since| self.now.since(since) >= heard_after)
        {
            if leads {
                self.leave();
            } else {
                self.end(Ok(()));
            }
        }
    }
}
