//! Validation and placement of incoming packets.

use super::*;
use crate::playout::probation::{Head, Held};
use crate::playout::runs::Fit;
use crate::playout::store::{CAPACITY, FrameInfo, Via};
use lanradio_wire::Slot;
use lanradio_wire::control::Heartbeat;
use lanradio_wire::ids::PlanDigest;
use lanradio_wire::media::{Flags, MediaPacket};

/// The window: frames are accepted from the next one to be decided up to this many after it.
const WINDOW: u64 = CAPACITY as u64;
/// Frames are sent when they are due, so one that would be due more than this long after its arrival is invalid.
const MAX_EARLY: Duration = Duration::from_secs(1);
/// For this long after the station was last heard, packets that contradict it are rejected, however many of them agree.
const TRUST_PERIOD: Duration = Duration::from_secs(1);

impl Player {
    /// Handles a media packet. `arrived` is its arrival time (the kernel's timestamp, if available), and `now` is when it was read.
    ///
    /// # Errors
    /// Returns why the packet was rejected, which has already been counted. Packets rejected as `too_far` or `timestamp` go on probation,
    /// and are played after all if three in a row agree.
    pub fn handle_media(
        &mut self,
        packet: &MediaPacket<'_>,
        arrived: Instant,
        now: Instant,
    ) -> Result<(), Rejection> {
        self.tick(now);
        let result = self
            .place(packet, arrived.min(self.now))
            .and_then(|head| self.take(head, packet.payload));
        self.reject(result)
    }

    /// Handles a heartbeat.
    ///
    /// # Errors
    /// Returns why the heartbeat was rejected, which has already been counted.
    pub fn handle_heartbeat(
        &mut self,
        beat: &Heartbeat,
        arrived: Instant,
        now: Instant,
    ) -> Result<(), Rejection> {
        self.tick(now);
        let result = self.take_heartbeat(beat, arrived.min(self.now));
        self.reject(result)
    }

    /// Derives the packet's frame index and slot from its header.
    pub(super) fn place(
        &self,
        packet: &MediaPacket<'_>,
        arrived: Instant,
    ) -> Result<Head, Rejection> {
        if packet.station != self.station() {
            return Err(Rejection::OtherStation(packet.station));
        }
        let element = packet.element;
        let index = self.numbering.index(element.index_high, packet.seq);
        // A timestamp gives the slot only modulo 15 days. Extend it from the previous run's idle time, if the result is plausible.
        let idle = self.runs.idle_before(index).unwrap_or_default();
        let slot_from = |idle| self.numbering.slot(Slot(index.0 + idle), packet.timestamp);
        let slot = slot_from(idle)
            .filter(|slot| !self.is_early(*slot, arrived))
            .or_else(|| slot_from(0))
            .ok_or(Rejection::Timestamp(index))?;
        let idle = slot.0 - index.0;
        Ok(Head {
            index,
            idle,
            marker: packet.marker,
            term: element.term,
            plan: element.plan,
            flags: element.flags,
            cut: element.cut,
            arrived,
            via: Via::Stream,
        })
    }

    /// Accepts a packet if it fits the known stream. Otherwise the packet goes on probation until others confirm it.
    pub(super) fn take(&mut self, head: Head, payload: &[u8]) -> Result<(), Rejection> {
        if self.phase == Phase::Finished {
            return Ok(());
        }
        self.cuts.handle_packet(&head);
        let Err(misfit) = self.fits(&head) else {
            // A backlog comes in one burst, whose frames may overtake the one that starts their run.
            let is_backlog = self.cuts.may_be_overdue(&head);
            let overtakers = is_backlog.then(|| self.probation.take());
            let result = self.keep(head, payload);
            for held in overtakers.into_iter().flatten() {
                // Its rejection has been counted already.
                let _ = self.take(held.head, &held.payload);
            }
            return result;
        };
        let searching = self.phase == Phase::Searching;
        let undecided = self.next().unwrap_or(self.floor);
        if head.index < undecided {
            return Err(misfit); // a decided frame is final, however many packets agree
        }
        self.probation.forget_before(undecided);
        if self.is_contradicted(&head) {
            return Err(misfit);
        }
        match self.probation.add(head, payload) {
            Some(agreeing) => {
                self.resynchronise(&agreeing);
                agreeing
                    .into_iter()
                    .try_for_each(|held| self.keep(held.head, &held.payload))
            }
            None if searching => Ok(()),
            None => Err(misfit),
        }
    }

    /// Whether a packet lies in the window and in its run.
    fn fits(&mut self, head: &Head) -> Result<(), Rejection> {
        let index = head.index;
        if index < self.floor {
            return Err(Rejection::TooOld(index));
        }
        if self.phase == Phase::Searching {
            return Err(Rejection::Timestamp(index)); // no run is known yet
        }
        if let Phase::Joining { low: Some(_), .. } = self.phase
            && !self.in_window(index)
        {
            // If the process was suspended while joining, its first frames are overdue. Deciding them moves the window.
            self.advance();
        }
        let fit = self.runs.fit(index, head.idle, head.marker);
        if fit == Fit::Known && self.is_early(head.slot(), head.arrived) {
            // If all frames of the run arrive early, the playout clock is wrong, so give it the sample.
            self.sample(head.slot().due_us(), head.arrived);
            if self.is_early(head.slot(), head.arrived) {
                return Err(Rejection::TooFar(index));
            }
        }
        let fits =
            fit == Fit::Known || fit == Fit::Starts && !self.is_early(head.slot(), head.arrived);
        let has_place = self.in_window(index) || fits && self.make_room(index);
        if !has_place {
            return Err(Rejection::TooFar(index));
        }
        if fits {
            Ok(())
        } else {
            Err(Rejection::Timestamp(index))
        }
    }

    /// Whether a frame comes long before it is due.
    pub(super) fn is_early(&self, slot: Slot, arrived: Instant) -> bool {
        let due = self.clock.local(slot.due_us());
        due.is_some_and(|due| due > arrived + MAX_EARLY)
    }

    /// Whether a packet contradicts a recently heard station, by arriving long before its due time or by reducing the idle time.
    fn is_contradicted(&self, head: &Head) -> bool {
        let is_heard = self.now.since(self.heard_at) < TRUST_PERIOD;
        let idle = self.runs.idle_before(head.index);
        is_heard
            && (self.is_early(head.slot(), head.arrived)
                || idle.is_some_and(|idle| head.idle < idle))
    }

    /// The next frame to be decided, once playing has begun.
    pub(super) fn next(&self) -> Option<FrameIndex> {
        match self.phase {
            Phase::Playing { next } | Phase::OffAir { next } => Some(next),
            _ => None,
        }
    }

    /// Whether the frame is not too far ahead for the ring. A frame before the window passes, and is handled as old.
    pub(super) fn in_window(&self, index: FrameIndex) -> bool {
        match self.phase {
            Phase::Searching | Phase::Finished => true,
            Phase::Joining { low: None, near } => index.0.abs_diff(near.0) < WINDOW,
            Phase::Joining { low: Some(low), .. } => {
                let high = self.high.map_or(low, |high| high.max(low));
                high.max(index).since(low.min(index)) < WINDOW
            }
            Phase::Playing { next } | Phase::OffAir { next } => index.since(next) < WINDOW,
        }
    }

    /// Makes room for a frame beyond the window, if all frames that would leave the window are overdue. A listener that was suspended can
    /// thus read the whole backlog in its sockets without loss.
    fn make_room(&mut self, index: FrameIndex) -> bool {
        let leaves = index.minus(WINDOW);
        let Some(next) = self.next() else {
            return false;
        };
        if self.play_time(leaves).is_none_or(|at| at > self.now) {
            return false;
        }
        let last_held = self.high.filter(|high| *high >= next).unwrap_or(next);
        if leaves.since(last_held) > MAX_GAP {
            return false;
        }
        self.decide_until(next, leaves.plus(1));
        true
    }

    /// The first frame that is held from `next` on.
    pub(super) fn next_held(&self, next: FrameIndex) -> Option<FrameIndex> {
        (next.0..next.0 + WINDOW)
            .map(FrameIndex)
            .find(|index| self.frames.contains(*index))
    }

    /// Decides every frame from `next` to before `until`, at once.
    fn decide_until(&mut self, next: FrameIndex, until: FrameIndex) {
        if let Phase::OffAir { .. } = self.phase {
            self.announce = true;
        }
        for index in next.0..until.0 {
            self.decide(FrameIndex(index));
        }
    }

    /// Resynchronises to three packets that agree with each other but not with the player's state.
    fn resynchronise(&mut self, agreeing: &[Held]) {
        let (Some(lowest), Some(highest)) = (agreeing.first(), agreeing.last()) else {
            return;
        };
        let low = lowest.head;
        let high = highest.head.index;
        let near = low.index;
        match self.phase {
            Phase::Searching => self.phase = Phase::Joining { low: None, near },
            Phase::Joining { .. } if self.in_window(low.index) && self.in_window(high) => {}
            Phase::Playing { next } | Phase::OffAir { next }
                if low.index.since(next) <= MAX_GAP =>
            {
                if high.since(next) >= WINDOW {
                    self.decide_until(next, low.index);
                    self.clock.reset();
                }
            }
            _ => {
                self.tune_in_anew();
                self.phase = Phase::Joining { low: None, near };
            }
        }
        self.runs.learn(low.index, low.idle, low.marker);
    }

    /// Plays out the held frames and starts searching again, because the station's position has jumped.
    pub(super) fn tune_in_anew(&mut self) {
        if let (Some(next), Some(high)) = (self.next(), self.high) {
            self.decide_until(next, high.plus(1).min(next.plus(WINDOW)));
        }
        self.floor = self.next().unwrap_or(self.floor);
        self.statistics.lost += self.missing.len() as u64;
        self.missing.clear();
        for index in Vec::from_iter(self.frames.indices()) {
            self.save_if_queued(index);
        }
        self.frames.clear();
        self.runs.clear();
        self.clock.reset();
        self.high = None;
        self.leader_next = None;
        self.awaited = None;
        self.phase = Phase::Searching;
    }

    /// Switches to the leader of `term`, which continues from frame `first` with `plan`. Held frames from `first` onwards that belong to
    /// another plan are dropped. `reason` says why it replaced the previous leader, if there was one.
    pub fn handle_leader(
        &mut self,
        term: ShortTerm,
        (first, plan): (FrameIndex, PlanDigest),
        reason: LeaderChange,
    ) {
        let before = self.leader.replace(term);
        if before.is_some_and(|before| before != term) {
            self.reason = reason;
            self.heartbeat_term = None;
            self.drop_contradicted(first, plan);
        }
    }

    fn drop_contradicted(&mut self, first: FrameIndex, plan: PlanDigest) {
        let from = first.max(self.next().unwrap_or_default());
        for index in (from.0..from.0 + WINDOW).map(FrameIndex) {
            if self
                .frames
                .info(index)
                .is_some_and(|info| info.plan != plan)
            {
                self.frames.remove(index);
            }
        }
    }

    /// Stores a frame, or counts it as a duplicate or as late.
    pub(super) fn keep(&mut self, head: Head, payload: &[u8]) -> Result<(), Rejection> {
        let index = head.index;
        let streamed = head.via == Via::Stream;
        if streamed {
            self.probation.clear();
            self.streamed_at = self.streamed_at.max(head.arrived);
        }
        if self.cuts.replaces(&head) {
            // The leader's own packets are often still in the socket when its Hush is read.
            let is_expected = streamed && !head.flags.stands_in();
            return if is_expected {
                Ok(())
            } else {
                Err(Rejection::Replaced(index))
            };
        }
        self.measure_wait(&head);
        if index < self.next().unwrap_or(self.floor) {
            return self.keep_old(&head, payload);
        }
        let info = self.info_of(&head);
        let held = self.frames.info(index);
        // A late original with live sound replaces the frame that another node sent as cover.
        let is_original = head.flags.has(Flags::MIXED) && !head.flags.stands_in();
        let gives_way =
            |held: &FrameInfo| is_original && held.flags.stands_in() && held.term == head.term;
        if held.is_some_and(|held| {
            (held.term >= head.term || held.plan == head.plan) && !gives_way(&held)
        }) {
            self.count_duplicate(head.via);
            if streamed {
                self.frames.note_streamed(index);
            }
            return Ok(());
        }
        if let Some(displaced) = self
            .frames
            .displaced_by(index)
            .filter(|displaced| self.queue.needs(*displaced))
        {
            if self.queue.is_full() {
                return Err(Rejection::Full(index));
            }
            let saved = self.frames.get(displaced).unwrap_or_default();
            self.queue.save(displaced, saved);
        }
        self.frames.insert(index, info, payload);
        if streamed && !self.cuts.may_be_overdue(&head) {
            self.sample(head.slot().due_us(), head.arrived);
        }
        if held.is_none() {
            self.measure(&head);
        }
        if head.marker && self.runs.fit(index, head.idle, true) == Fit::Starts {
            self.runs.learn(index, head.idle, true);
        }
        self.runs.stretch(index);
        self.count_order(&head, held.is_none());
        match self.phase {
            Phase::Joining { low, near } => {
                self.phase = Phase::Joining {
                    low: Some(low.map_or(index, |low| low.min(index))),
                    near,
                };
            }
            Phase::OffAir { next } => {
                // Heard again: what was missed meanwhile is overdue and concealed at once.
                self.announce = true;
                self.phase = Phase::Playing { next };
            }
            _ => {}
        }
        Ok(())
    }

    /// What to store with a frame. The backlog of a cut was never in the stream, so it counts neither as lost there nor as repaired.
    fn info_of(&self, head: &Head) -> FrameInfo {
        let is_backlog = self.cuts.is_backlog(head.index);
        let via = if is_backlog { Via::Stream } else { head.via };
        FrameInfo {
            flags: head.flags,
            term: head.term,
            plan: head.plan,
            cut: head.cut,
            via,
            streamed: via == Via::Stream,
        }
    }

    /// Saves the payload of a frame that is about to be dropped, if its decision has not been polled yet.
    pub(super) fn save_if_queued(&mut self, index: FrameIndex) {
        if self.queue.needs(index) {
            let payload = self.frames.get(index).unwrap_or_default();
            self.queue.save(index, payload);
        }
    }

    /// Counts a duplicate from the stream or a unicast repair. Multicast repairs also reach listeners that miss nothing, which is common in
    /// a large audience. Counting those would hide the duplicates that matter (two senders, or a network loop). Frames from this node's own
    /// copy do not count either.
    fn count_duplicate(&mut self, via: Via) {
        if matches!(via, Via::Stream | Via::Unicast) {
            self.statistics.duplicate += 1;
        }
    }

    fn count_order(&mut self, head: &Head, first_copy: bool) {
        let index = head.index;
        if head.via.is_local() {
            return; // a local frame is no sign of the station
        }
        if first_copy && head.via == Via::Stream && self.high.is_some_and(|high| high > index) {
            self.statistics.reordered += 1;
        }
        // Only a new highest index shows that the station is alive. Copies of older frames can come from anywhere.
        if self.high.is_none_or(|high| high < index) {
            self.high = Some(index);
            self.heard_at = self.now;
        }
    }

    /// Handles a frame that has already been decided. It is still stored, so that it can repair other listeners.
    fn keep_old(&mut self, head: &Head, payload: &[u8]) -> Result<(), Rejection> {
        if self.frames.contains(head.index) || self.queue.saved(head.index).is_some() {
            self.count_duplicate(head.via);
            return Ok(());
        }
        let missed = self
            .missing
            .binary_search_by_key(&head.index, |(index, _)| *index);
        // If even the newest frames are late, the network delay has grown.
        let newest = self.high.is_none_or(|high| high < head.index);
        if newest && head.via == Via::Stream && !self.cuts.may_be_overdue(head) {
            self.sample(head.slot().due_us(), head.arrived);
        }
        if newest || missed.is_ok() {
            self.measure(head);
        }
        let Ok(at) = missed else {
            return Err(Rejection::TooOld(head.index));
        };
        self.count_order(head, true);
        if self
            .missing
            .remove(at)
            .is_some_and(|(_, gives_up_at)| head.arrived < gives_up_at)
        {
            self.statistics.late += 1;
        } else {
            self.statistics.lost += 1;
        }
        let info = self.info_of(head);
        self.frames.insert(head.index, info, payload);
        Ok(())
    }
}
