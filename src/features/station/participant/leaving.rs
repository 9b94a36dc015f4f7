//! How a node leaves its station: on request, after its own music, or because the station is locked.

use super::copy_wait::{CopyWait, Stall};
use super::{Participant, Phase, Role, SECOND};
use crate::base::debug::{Flaw, has_flaw};
use crate::base::error::AppError;
use lanradio_core::station::node::CopyProgress;

impl Participant {
    /// Leaves at the user's request, and explains the wait if there is one.
    pub(super) fn leave_on_request(&mut self) {
        let was_leaving = matches!(self.phase, Phase::Leaving { .. });
        self.leave();
        let node = self.member.engine.node();
        if was_leaving || !node.is_leaving() {
            return;
        }
        let leads = node.term().is_some();
        self.member
            .note("will exit once the music is copied; to exit now, press Ctrl-C");
        if leads {
            self.member
                .note("to end the music in all rooms of the station, run lanradio stop");
        }
    }

    /// Starts to leave the station, which may have to wait for other nodes.
    pub(super) fn leave(&mut self) {
        if matches!(self.phase, Phase::Leaving { .. } | Phase::Done(_)) {
            return;
        }
        let engine = &mut self.member.engine;
        let leads = engine.node().term().is_some();
        engine.handle_leave(self.now);
        self.phase = Phase::Leaving {
            was_follower: engine.node().is_leaving() && !leads,
        };
    }

    /// Follows the copying that this node waits for. If it stalls, a leaving node gives up, while `add` stays to play its songs. Call it
    /// once a second.
    pub(super) fn watch_copying(&mut self) {
        let node = self.member.engine.node();
        let is_leaving = node.is_leaving();
        let is_adding = matches!(self.role, Role::Add(_))
            && node.roster().peers().any(|(id, peer)| {
                peer.readiness.standby || node.leader().is_some_and(|(leader, _)| leader == id)
            });
        if self.is_done() || !is_leaving && !is_adding {
            self.copy_wait = None;
            return;
        }
        let member = &mut self.member;
        let wait = self
            .copy_wait
            .get_or_insert_with(|| CopyWait::start(member, self.now));
        let bitrate_kbps = self.sources.music.encoding.config.bitrate_kbps;
        if let Some(stall) = wait.handle_tick(member, bitrate_kbps, self.now)
            && is_leaving
        {
            let loss = loss_in_words(member.engine.node().copy_progress());
            let cause = match stall {
                Stall::Stopped => {
                    "nothing has been copied for a minute; lanradio status shows whether the other computers can reach this one, and a larger --cache there holds more music"
                }
                Stall::TooSlow => {
                    "copying is no faster than playback: the network is too slow, or the other computers' caches are full (raise --cache there)"
                }
            };
            member.warn(format!("leaving{loss}, because {cause}"));
            member.engine.stop_waiting();
            self.has_given_up = true;
        }
    }

    /// Warns of the songs that this node takes with it, unless it has done so when it gave up.
    pub(super) fn report_left_behind(&mut self) {
        let progress = self.member.engine.node().left_behind();
        if let Some(progress) = progress.filter(|_| !self.has_given_up) {
            self.member.warn(format!(
                "leaving{}, because no computer is left that could copy them; send them again to play the rest",
                loss_in_words(progress)
            ));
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

/// The words that follow "leaving"; none if all songs are copied.
fn loss_in_words(CopyProgress { copied, songs, .. }: CopyProgress) -> String {
    if copied < songs {
        format!(" with {copied} of {songs} songs copied")
    } else {
        String::new()
    }
}
