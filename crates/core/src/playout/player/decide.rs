//! The player's timed decisions: where to start, whether to play or conceal each frame, and when to end.

use super::*;

/// How much sound is decided at a time, where possible: enough to last from one heartbeat to the next.
const BATCH: Duration = Duration::from_millis(100);
/// The part of the buffer that is reserved for repairs. A loss may go unnoticed until the next batch.
const REPAIR_TIME: Duration = Duration::from_millis(150);
/// How long a computer may take to rejoin its network after sleep.
const RECONNECT: Duration = Duration::from_secs(15);

impl Player {
    /// Decides every frame whose play time has come, and those that have arrived and play within the next batch. Call it after all sockets have been read.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.tick(now);
        self.rest();
        self.advance();
    }

    /// Notes that the computer has woken from sleep. The frames that it has missed are concealed, but do not count as lost.
    pub fn handle_wake(&mut self, now: Instant) {
        self.woke_at = Some(now);
    }

    /// Whether frames that were missed during sleep may still be concealed.
    pub fn is_waking(&self) -> bool {
        self.woke_at.is_some()
    }

    /// Stops the player. One more frame is decided early, so that the sound can fade out in it. All missing frames count as lost.
    pub fn handle_finish(&mut self) {
        if let Phase::Playing { next } = self.phase
            && self.play_time(next).is_some()
            && !self.stands_still(next)
        {
            self.decide(next);
        }
        self.statistics.lost += self.missing.len() as u64;
        self.missing.clear();
        self.phase = Phase::Finished;
    }

    /// When to call `handle_timeout` next, unless a packet arrives first; `None` if only a packet can change the state.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let gives_up = self.missing.front().map(|(_, at)| *at);
        match self.phase {
            Phase::Joining { low: Some(low), .. } => self.begins_at(low),
            Phase::Joining { low: None, .. } => {
                let over_at = self.final_frame_end().map(|(at, _)| at);
                Some(over_at.unwrap_or(self.heard_at + SOURCE_LOST_AFTER))
            }
            Phase::Playing { next } => {
                let ends_at = self
                    .over_at(next)
                    .map_or_else(|| self.source_lost_at(next), |(at, _)| at);
                let mut next_at = self.decided_at(next).filter(|_| !self.stands_still(next));
                if self.is_hurried() && self.frames.contains(next) {
                    let in_time = next_at.filter(|at| *at < self.source_lost_at(next));
                    next_at = in_time.map(|at| at - self.batch()).or(next_at);
                }
                Some(next_at.map_or(ends_at, |at| at.min(ends_at)))
            }
            Phase::Searching | Phase::OffAir { .. } | Phase::Finished => gives_up,
        }
    }

    /// Whether the next frame has arrived. If so, no other frame is needed until it has been played.
    pub fn has_next(&self) -> bool {
        matches!(self.phase, Phase::Playing { next } if self.frames.contains(next))
    }

    /// Whether playout is suspended until more arrives: between two runs, or while no further frame is known to exist.
    pub fn is_resting(&self) -> bool {
        match self.phase {
            Phase::Playing { next } => self.play_time(next).is_none() || self.stands_still(next),
            _ => false,
        }
    }

    /// Advances the time. It never goes backwards.
    pub(super) fn tick(&mut self, now: Instant) {
        self.now = self.now.max(now);
    }

    /// When frame `index` is passed to the device, if known. It is heard after the device's latency.
    pub fn play_time(&self, index: FrameIndex) -> Option<Instant> {
        self.plays_at(self.runs.slot(index)?.due_us())
    }

    /// When the first sample of frame `index` is to be heard.
    pub fn sounds_at(&self, index: FrameIndex) -> Option<Instant> {
        let due_us = self.runs.slot(index)?.due_us();
        self.later(due_us, self.wait() + self.config.output_latency)
    }

    /// The local play time of a frame that is due at `due_us` on the station clock.
    fn plays_at(&self, due_us: u64) -> Option<Instant> {
        self.later(due_us, self.wait())
    }

    /// The local time at which the station clock shows `due_us` plus `by`.
    fn later(&self, due_us: u64, by: Duration) -> Option<Instant> {
        let by_us = u64::try_from(by.as_micros()).unwrap_or(u64::MAX);
        self.clock.local(due_us.saturating_add(by_us))
    }

    /// Makes all decisions that are due.
    pub(super) fn advance(&mut self) {
        loop {
            match self.phase {
                Phase::Joining { low: Some(low), .. } if self.is_due(self.begins_at(low)) => {
                    self.begin(low)
                }
                Phase::Joining { low: None, .. } => match self.final_frame_end() {
                    Some((at, reason)) if at <= self.now => {
                        self.queue.push(Decision::OffAir { reason });
                        self.phase = Phase::Searching;
                    }
                    None if self.now >= self.heard_at + SOURCE_LOST_AFTER => {
                        self.lose_source();
                        self.phase = Phase::Searching;
                    }
                    _ => break,
                },
                Phase::Playing { next } => {
                    let source_lost_at = self.source_lost_at(next);
                    let until = if self.frames.contains(next) {
                        self.now + self.batch()
                    } else {
                        self.now
                    };
                    let next_at = self
                        .decided_at(next)
                        .filter(|at| *at <= until && *at < source_lost_at)
                        .filter(|_| !self.stands_still(next));
                    if next_at.is_some_and(|at| self.now.since(at) > FRAME * MAX_GAP as u32)
                        && self.next_held(next).is_none()
                    {
                        self.tune_in_anew();
                    } else if next_at.is_some() {
                        self.decide(next);
                    } else if let Some(reason) = self.ending(next, source_lost_at) {
                        self.become_off_air(next, reason);
                    } else {
                        break;
                    }
                }
                _ => break,
            }
        }
        self.give_up_missing();
    }

    /// How long before its play time a frame that has arrived may be decided.
    pub(super) fn batch(&self) -> Duration {
        let wait = self.wait();
        if !self.config.batches {
            Duration::ZERO
        } else if self.is_hurried() {
            wait
        } else {
            BATCH.min(wait.saturating_sub(REPAIR_TIME))
        }
    }

    /// Whether the buffer is so short that the device has next to no slack. A frame is then passed on as soon as it arrives.
    fn is_hurried(&self) -> bool {
        self.wait() < LEAST_WAIT
    }

    fn is_due(&self, at: Option<Instant>) -> bool {
        at.is_some_and(|at| at <= self.now)
    }

    /// The frame to play first when `low` is the lowest one that was heard. See [`PREROLL`].
    fn start(&self, low: FrameIndex) -> FrameIndex {
        let recent = |awaited: &FrameIndex| {
            (self.floor..=low).contains(awaited) && low.since(*awaited) <= PREROLL
        };
        if let Some(awaited) = self.awaited.filter(recent) {
            return awaited;
        }
        let after_preroll = low.plus(PREROLL);
        let exact = (low.0..after_preroll.0)
            .map(FrameIndex)
            .find(|index| self.runs.starts_at(*index))
            .unwrap_or(after_preroll);
        self.fetched_start(low)
            .map_or(exact, |start| start.max(exact))
    }

    /// When playout begins, or when the run ends if that is earlier.
    fn begins_at(&self, low: FrameIndex) -> Option<Instant> {
        let start = self.start(low);
        let slot = self
            .runs
            .slot(start)
            .or_else(|| self.runs.slot_past_end(start))?;
        self.plays_at(slot.due_us())
    }

    /// Begins playout, once the first frame's play time has come.
    fn begin(&mut self, low: FrameIndex) {
        let start = self.start(low);
        if self.runs.slot_past_end(start).is_some() {
            // The run has fewer frames left than the pre-roll needs, so there is nothing to play before the next run.
            self.announce = true;
            self.phase = Phase::Playing {
                next: self.runs.end().unwrap_or(start).max(self.floor),
            };
            return;
        }
        self.queue.push(Decision::TunedIn { first: start });
        self.statistics.loss_bursts.handle_tuned_in();
        self.prime_decoder(low.max(start.minus(PREROLL)), start);
        self.announce = false;
        self.phase = Phase::Playing { next: start };
    }

    /// Primes the decoder for frame `start` with the frames from `near` on, but with none from before the start of the run.
    pub(super) fn prime_decoder(&mut self, near: FrameIndex, start: FrameIndex) {
        let from = (near.0..=start.0)
            .rev()
            .map(FrameIndex)
            .find(|index| self.runs.starts_at(*index))
            .unwrap_or(near);
        self.queue.push(Decision::Reset);
        for index in (from.0..start.0).map(FrameIndex) {
            self.queue.push(Decision::Preroll { index });
        }
    }

    /// Plays or conceals frame `index`, the next one.
    pub(super) fn decide(&mut self, index: FrameIndex) {
        if self.cuts.is_counted(index) {
            return self.decide_again(index);
        }
        let info = self.frames.info(index);
        let held = info.is_some();
        let anew = held && std::mem::take(&mut self.announce);
        if anew {
            self.queue.push(Decision::TunedIn { first: index });
        }
        self.announce_track(index);
        if anew {
            self.queue.push(Decision::Reset);
        }
        let came = info.is_some_and(|info| info.streamed);
        let is_slept_through = self.is_slept_through(index, came);
        if !is_slept_through {
            self.statistics.loss_bursts.handle_frame(came);
        }
        if let Some(info) = info {
            self.queue.push(Decision::Play { index });
            self.statistics.count_received(info.via);
            self.buffering.handle_played();
            self.hole = 0;
        } else if is_slept_through {
            self.queue.push_concealed(index, self.hole);
            self.statistics.concealed += 1;
            self.hole += 1;
        } else {
            self.queue.push_concealed(index, self.hole);
            if self.hole == 0 {
                self.measure_hole(index);
            }
            self.statistics.concealed += 1;
            self.hole += 1;
            let due = self.play_time(index).unwrap_or(self.now).min(self.now);
            self.missing.push_back((index, due + LOST_AFTER));
            if self.missing.len() > MISSING_LIMIT {
                self.missing.pop_front();
                self.statistics.lost += 1;
            }
        }
        self.phase = Phase::Playing {
            next: index.plus(1),
        };
    }

    /// Whether frame `index` was missed during sleep or while reconnecting. That time ends with the first new frame that `came`.
    fn is_slept_through(&mut self, index: FrameIndex, came: bool) -> bool {
        let Some(woke_at) = self.woke_at else {
            return false;
        };
        let sent_at = self.play_time(index).unwrap_or(self.now) - self.wait();
        if came && sent_at >= woke_at || sent_at >= woke_at + RECONNECT {
            self.woke_at = None;
        }
        self.woke_at.is_some() && !came
    }

    /// Announces the track of frame `index`, if it is new.
    pub(super) fn announce_track(&mut self, index: FrameIndex) {
        let same = |track: &TrackInfo, other: &TrackInfo| {
            (track.first, &track.title, &track.artist) == (other.first, &other.title, &other.artist)
        };
        if let Some(track) = self.tracks.at(index)
            && !self
                .announced_track
                .as_ref()
                .is_some_and(|announced| same(track, announced))
        {
            self.queue.push(Decision::Track(track.clone()));
            self.announced_track = Some(track.clone());
        }
    }

    /// Whether playout is suspended in a silence that may never end: the concealment has faded out, the station is silent, and frame `next`
    /// is not known to exist. If that frame or a later one arrives, the skipped frames are overdue. Otherwise the programme ended here.
    fn stands_still(&self, next: FrameIndex) -> bool {
        let is_known = |last: Option<FrameIndex>| last.is_some_and(|last| last >= next);
        let last_sent = self
            .leader_next
            .and_then(|leader_next| leader_next.0.checked_sub(1))
            .map(FrameIndex);
        let ends_later = matches!(self.state, Some(State::Over(_)))
            && self.runs.end().is_some_and(|end| end > next);
        self.hole >= lanradio_wire::fade::SILENT_AFTER
            && self.now.since(self.heard_at) >= STILL_AFTER
            && !is_known(self.high)
            && !is_known(last_sent)
            && !ends_later
    }

    /// When the source counts as lost, unless it is heard again. Buffered frames are played out first, and a programme that is over is
    /// played to its end.
    fn source_lost_at(&self, next: FrameIndex) -> Instant {
        let source_lost_at = self.heard_at + SOURCE_LOST_AFTER;
        let last = match (self.state, self.runs.end()) {
            (Some(State::Over(_)), Some(end)) if end > next => Some(end.minus(1)),
            _ => self
                .high
                .filter(|high| *high >= next && self.frames.contains(*high)),
        };
        let played_at = last
            .and_then(|last| self.play_time(last))
            .map_or(source_lost_at, |at| at + FRAME);
        // Frames are sent when they are due, so no genuine frame can play later than this limit.
        source_lost_at.max(played_at.min(source_lost_at + self.wait()))
    }

    /// When the programme is over and why, if `next` lies past the end of the last run.
    fn over_at(&self, next: FrameIndex) -> Option<(Instant, EndReason)> {
        let end = self.plays_at(self.runs.slot_past_end(next)?.due_us())?;
        match self.state {
            Some(State::Over(reason)) => Some((end, reason)),
            Some(State::Idle) => None,
            Some(State::Playing) | None => {
                Some((end.max(self.heard_at) + END_GRACE, EndReason::Ended))
            }
        }
    }

    /// If the leader has declared the programme over: when its last frame finishes playing, and why it ended.
    pub(super) fn final_frame_end(&self) -> Option<(Instant, EndReason)> {
        let is_over = matches!(self.state, Some(State::Over(_)));
        let end = self.runs.end().filter(|_| is_over)?;
        // A run that ended before its first frame has no last one.
        self.runs.slot(end.minus(1))?;
        self.over_at(end)
    }

    fn ending(&self, next: FrameIndex, source_lost_at: Instant) -> Option<EndReason> {
        match self.over_at(next) {
            Some((at, reason)) => (at <= self.now).then_some(reason),
            None => (source_lost_at <= self.now).then_some(EndReason::SourceLost),
        }
    }

    fn become_off_air(&mut self, next: FrameIndex, reason: EndReason) {
        match reason {
            EndReason::SourceLost => self.lose_source(),
            _ => self.queue.push(Decision::OffAir { reason }),
        }
        self.phase = Phase::OffAir { next };
    }

    /// Reports the loss of the source and forgets its leader, so that the next one is reported as the first.
    fn lose_source(&mut self) {
        self.queue.push(Decision::OffAir {
            reason: EndReason::SourceLost,
        });
        self.leader = None;
        self.reason = LeaderChange::First;
        self.heartbeat_term = None;
    }

    /// Counts missing frames as lost once their deadline has passed.
    fn give_up_missing(&mut self) {
        while self.missing.front().is_some_and(|(_, at)| *at <= self.now) {
            self.missing.pop_front();
            self.statistics.lost += 1;
        }
    }
}
