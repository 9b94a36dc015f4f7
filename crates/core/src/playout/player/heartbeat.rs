//! The player's handling of heartbeats, which carry the run, the tracks, the buffer length and the next frame.

use super::*;
use crate::playout::probation::Held;
use lanradio_wire::Slot;
use lanradio_wire::control::{Heartbeat, RunInfo};

/// How many frames a player can have received beyond its leader's next one, because others covered them.
pub(super) const MAX_LEAD: u64 = 50;

/// Whether the leader's next frame is long overdue, so that it is about to skip ahead.
fn is_catching_up(beat: &Heartbeat) -> bool {
    let run = beat.run.filter(|_| beat.state == State::Playing);
    let is_overdue = |run: RunInfo| {
        Slot(run.starts_at.0 + beat.next.plus(MAX_LEAD / 2).since(run.first)).due_us()
            < beat.sent_at_us
    };
    matches!(beat.state, State::Over(_)) || run.is_some_and(is_overdue)
}

impl Player {
    pub(super) fn take_heartbeat(
        &mut self,
        beat: &Heartbeat,
        arrived: Instant,
    ) -> Result<(), Rejection> {
        if beat.station != self.station() {
            return Err(Rejection::OtherStation(beat.station));
        }
        if self.phase == Phase::Finished {
            return Ok(());
        }
        let suspect = self.heartbeat_behind.take();
        let is_behind = self.is_leader_behind(beat, arrived);
        let confirms = |(term, number)| term == beat.term && number < beat.number;
        if is_behind && !suspect.is_some_and(confirms) {
            self.heartbeat_behind = Some((beat.term, beat.number));
            return Err(Rejection::TooOld(beat.next));
        }
        let known = self.heartbeat_term.replace(beat.term);
        self.leader = self.leader.or(Some(beat.term.short()));
        let progress = known != Some(beat.term)
            || self.leader_next.is_none_or(|next| next < beat.next)
            || beat.state != State::Playing;
        if progress {
            self.heard_at = self.now;
        }
        if is_behind {
            self.rewind();
        }
        if let Some(run) = beat.run.filter(|_| known != Some(beat.term)) {
            self.runs.forget_after(run.first);
        }
        self.leader_next = Some(beat.next);
        self.learn(beat, arrived);
        self.handle_announced_cut(beat.term.short(), beat.cut, beat.next);
        if known != Some(beat.term) {
            self.queue.push(Decision::Leader {
                term: beat.term,
                reason: self.reason,
            });
        }
        for held in self.release_probation() {
            let result = self.take(held.head, &held.payload);
            // No caller awaits this packet's result, so a rejection is only counted.
            let _ = self.reject(result);
        }
        Ok(())
    }

    /// Whether a heartbeat says that the leader will send frames again that this player has long received.
    fn is_leader_behind(&self, beat: &Heartbeat, arrived: Instant) -> bool {
        let is_newest =
            self.heartbeat_term != Some(beat.term) || self.leader_next <= Some(beat.next);
        // After a stall, frames can be read before a heartbeat that arrived long before them.
        let is_fresh = self.now.since(arrived) < FRAME * (MAX_LEAD / 2) as u32;
        is_newest && is_fresh && self.high > Some(beat.next.plus(MAX_LEAD)) && !is_catching_up(beat)
    }

    /// Starts over at lower frame indices. This room continued to play in a network partition while the leader's side was paused, so the
    /// indices will be used again.
    fn rewind(&mut self) {
        self.tune_in_anew();
        self.floor = FrameIndex::default();
        self.hushed = Range::default();
        self.cuts.forget();
        self.queue.push(Decision::Rewound);
    }

    /// Takes the packets on probation if a heartbeat has located the station, because they need no further confirmation.
    fn release_probation(&mut self) -> Vec<Held> {
        match self.phase {
            Phase::Joining { low: None, .. } => self.probation.take(),
            _ => Vec::new(),
        }
    }

    fn learn(&mut self, beat: &Heartbeat, arrived: Instant) {
        self.sample(beat.sent_at_us, arrived);
        let buffer = Duration::from_millis(beat.buffer_ms.into());
        self.station_buffer = Some(buffer);
        self.buffering.handle_station(buffer);
        self.state = Some(beat.state);
        self.tracks.learn(&beat.tracks);
        if self.leader_name != beat.name {
            self.leader_name.clone_from(&beat.name);
        }
        if let Some(mut run) = beat.run {
            if beat.state != State::Playing && beat.next >= run.first {
                run.end = run.end.or(Some(beat.next));
            }
            self.runs.learn_announced(run);
            if beat.next == run.first {
                self.awaited = Some(run.first);
            }
        }
        match (self.phase, beat.state) {
            // The programme ended before any of its frames arrived. Its last frames may still arrive or be repaired, so wait until their
            // play time. If it has no last frame, there is nothing to wait for.
            (Phase::Joining { low: None, .. }, State::Over(_))
                if self.final_frame_end().is_some() => {}
            (Phase::Joining { low: None, .. }, State::Over(reason)) => {
                self.queue.push(Decision::OffAir { reason });
                self.phase = Phase::Searching;
            }
            (Phase::Searching, State::Over(_)) => {}
            (Phase::Searching | Phase::Joining { low: None, .. }, _) => {
                self.phase = Phase::Joining {
                    low: None,
                    near: beat.next,
                }
            }
            _ => {}
        }
    }
}
