//! Handling of owners that are gone, and of packets that no node can supply.
//!
//! Nothing is removed for these reasons. The entries are marked and skipped, and play again when their owner or their packets return.
//! Packets are given up only when the horizon forces it, because a node may still turn up with them. If a sender is waiting to leave, they
//! are given up at once: they would hold back every watermark, and the sender would never learn that its own songs are safe.

use std::time::Duration;

use super::schedule::is_held;
use super::{HORIZON_FRAMES, Notice, PLANNED_FRAMES, Planning, known_end};
use crate::station::queue::{Entry, Loss, MAX_PLAYED, Op, Presence, SharedEntry, Turn};
use crate::station::replication::ELIGIBLE_FRAMES;
use crate::station::timeline::Span;
use lanradio_wire::asset::Asset;
use lanradio_wire::{FrameIndex, NodeId};

/// A resident reads and verifies a song within this time, even from an SD card.
const LOAN_TIMEOUT: Duration = Duration::from_secs(3);
/// A follower offers to adopt picks within this time after the leader notices that their owner is gone.
pub(super) const ADOPTION_TIMEOUT: Duration = Duration::from_millis(2_500);

impl Planning<'_> {
    /// Restores the songs whose packets have returned, and gives up on lost ones if a sender is waiting to leave.
    pub fn review_losses(&mut self) {
        for entry in self
            .plan
            .queue()
            .encoded_ahead()
            .cloned()
            .collect::<Vec<_>>()
        {
            let held = self.frames.held_from(entry.encoding, 0);
            if !entry.is_whole()
                && entry
                    .finished()
                    .is_some_and(|finished| held >= finished.frames && held > 0)
            {
                self.apply(Op::Lose(entry.id, None));
            } else if self.is_sender_leaving() && entry.loss.is_none() {
                let held_end = |asset: Asset| {
                    let first = entry.first_packet(asset);
                    first + asset.held_from(first, self.frames)
                };
                let is_lost = |(asset, length): &(Asset, Option<u64>)| {
                    length.is_none_or(|length| held_end(*asset) < length)
                        && !self.may_arrive(&entry, *asset)
                };
                match entry.assets().find(is_lost) {
                    Some((audio @ Asset::Audio(_), _)) => self.lose(&entry, held_end(audio)),
                    Some(_) => self.apply(Op::Lose(entry.id, Some(Loss::Joints))),
                    None => {}
                }
            }
        }
    }

    /// Records which of the owners are gone, and which are back.
    pub(super) fn review_owners(&mut self) {
        self.review_pick_owners();
        let queue = self.plan.queue();
        let peers = self.peers;
        let back = queue
            .state()
            .gone
            .iter()
            .copied()
            .find(|owner| peers.is_present(*owner));
        let gone = queue
            .awaited_owners()
            .filter(|owner| !self.planner.awaits_adopter_of(*owner, peers.now))
            .find(|owner| !peers.is_present(*owner))
            .filter(|_| !peers.roster.is_incomplete(peers.now))
            .filter(|_| peers.now >= self.planner.awaits_loan_until);
        if let Some(owner) = back {
            self.apply(Op::Owner(owner, Presence::Present));
        }
        let Some(owner) = gone else { return };
        let was_adding = self.plan.queue().presence(owner) == Presence::Adding;
        let before = self.plan.queue().count_unavailable();
        self.apply(Op::Owner(owner, Presence::Gone));
        let count = self
            .plan
            .queue()
            .count_unavailable()
            .sender_gone
            .saturating_sub(before.sender_gone);
        self.planner.has_lost_music |= was_adding;
        let warning = match count {
            // No warning: a resident has withdrawn a song that it will lend again in time.
            _ if self.has_lender(owner) => return,
            0 => return,
            1 => {
                "1 song is unavailable until its sender returns: nobody has a copy of it".to_owned()
            }
            _ => format!(
                "{count} songs are unavailable until their sender returns: nobody has a copy of them"
            ),
        };
        self.planner.notices.push_back(Notice::Warning(warning));
    }

    /// Starts the wait for an adopter when the owner of picks is gone.
    fn review_pick_owners(&mut self) {
        let peers = self.peers;
        let known = &self.planner.awaits_adoption_until;
        let owners = self.plan.queue().pick_owners();
        let deadline = |owner: NodeId| match known.get(&owner) {
            Some(until) if !peers.is_present(owner) => (owner, *until),
            _ => (owner, peers.now + ADOPTION_TIMEOUT),
        };
        let absent = owners.filter(|owner| peers.has_dropped_out(*owner));
        self.planner.awaits_adoption_until = absent.map(deadline).collect();
    }

    /// Makes the queue wait briefly for a loan, if the song's owner is absent and a resident may have it on disk. Returns true if it waits.
    pub(super) fn await_loan(&mut self, entry: &Entry) -> bool {
        let may_be_lent = entry.packets.is_none()
            && !self.peers.is_present(entry.owner)
            && self.has_lender(entry.owner);
        if may_be_lent {
            self.planner.awaits_loan_until = self.peers.now + LOAN_TIMEOUT;
            self.apply(Op::Owner(entry.owner, Presence::Present));
        }
        may_be_lent
    }

    /// Whether a present node supplies songs of this absent owner.
    fn has_lender(&self, owner: NodeId) -> bool {
        let mut encoded = self.plan.queue().encoded();
        encoded.any(|entry| entry.owner == owner && self.peers.is_present(entry.supplier()))
    }

    /// Whether a present node supplies this song in place of its owner.
    fn is_lent(&self, entry: &Entry) -> bool {
        entry.supplier() != entry.owner && self.peers.is_present(entry.supplier())
    }

    /// Moves a played song that a resident lends to the cursor, if a resumed station has nothing else to play.
    pub(super) fn repeat_lent(&mut self) {
        let queue = self.plan.queue();
        let is_stranded = self.plan.timeline.spans().is_empty()
            && queue.next().or_else(|| queue.next_fallback()).is_none();
        let Some((cued, _)) = queue.cued().filter(|_| is_stranded) else {
            return;
        };
        let lent = queue
            .passed()
            .take(MAX_PLAYED)
            .find(|entry| self.is_lent(entry));
        if let Some(id) = lent.map(|entry| entry.id) {
            self.apply(Op::Move(id, Some(cued)));
            self.apply(Op::Cue(id, 0));
        }
    }

    /// Skips the `next` song of the queue or the fallback if its frames will never arrive. Returns whether the queue has changed.
    pub(super) fn skip_lost(&mut self, next: Option<(SharedEntry, u64)>) -> bool {
        let Some((entry, from)) = next else {
            return self.resume_abandoned();
        };
        if entry.frames().is_some_and(|frames| from >= frames) {
            self.apply(Op::Pass(entry.id)); // it is shorter than it seemed when it was cued
            return true;
        }
        if from < entry.first_frame() {
            if self.can_restart(&entry) {
                return false;
            }
            if from > 0 && self.is_lent(&entry) {
                // The stored position can be older than the seek, or be rewound by the buffer.
                self.apply(Op::Cue(entry.id, entry.first_frame()));
            } else {
                self.forget_packets(&entry); // a resident may lend the whole song
            }
            return true;
        }
        // The fallback gives way only once enough of the song is held. If the remainder is shorter, it must be marked as ending there.
        let awaits_more = entry.turn != Turn::Fallback
            && self.plan.ends_in_fallback()
            && !self.plan.can_queue_play(self.frames);
        let is_lost = entry.packets.is_some()
            && (awaits_more || !is_held(&entry, from, self.frames))
            && !self.may_arrive(&entry, Asset::Audio(entry.encoding));
        if is_lost {
            let held = from + self.frames.held_from(entry.encoding, from);
            self.lose(&entry, held.min(self.frames.end(entry.encoding)));
        }
        is_lost
    }

    /// Gives up on the next seconds of music during a pause, if they cannot arrive. The horizon does not force this while paused, but no
    /// standby would be eligible as long as it waited for them.
    pub(super) fn review_cued(&mut self) {
        let Some((entry, from)) = self.next_song().or_else(|| self.next_fallback()) else {
            return;
        };
        let held = from + self.frames.held_from(entry.encoding, from);
        let needed = entry
            .frames()
            .unwrap_or(u64::MAX)
            .min(from + ELIGIBLE_FRAMES);
        if entry.packets.is_some()
            && (entry.first_frame()..needed).contains(&held)
            && !self.may_arrive(&entry, Asset::Audio(entry.encoding))
        {
            self.lose(&entry, held.min(self.frames.end(entry.encoding)));
        }
    }

    /// Resumes the previous song if a user has jumped to one that is now unavailable, and nothing follows it. Returns whether it did.
    fn resume_abandoned(&mut self) -> bool {
        let plan = &*self.plan;
        let queue = self.plan.queue();
        let end = queue.cued().and_then(|_| known_end(plan, self.air.stays));
        let last = end.and_then(|end| plan.timeline.spans().back()?.position_at(end));
        let can_resume = |(id, frame): &(_, u64)| {
            queue.get(*id).is_some_and(|entry| {
                queue.unavailable(entry).is_none()
                    && is_held(entry, *frame, self.frames)
                    && entry.frames().is_none_or(|end| *frame < end)
            })
        };
        let Some((id, frame)) = last.filter(can_resume) else {
            return false;
        };
        self.apply(Op::Cue(id, frame));
        true
    }

    /// Closes the last span if its length is known, or if the rest of it is lost. Returns false if it stays open.
    pub(super) fn close_last_span(&mut self, next: FrameIndex) -> bool {
        let Some(span) = self
            .plan
            .timeline
            .spans()
            .back()
            .filter(|last| last.frames.is_none())
            .cloned()
        else {
            return true;
        };
        let Some((asset, from)) = span.packet_at(span.first) else {
            self.plan.timeline.cut(span.first.max(self.horizon()));
            return true;
        };
        let known = self.plan.entry_of(asset).and_then(|entry| entry.frames());
        // Frames that have been on air stay in place, even if the owner now reports a shorter song.
        let played = from + next.since(span.first);
        let sent = from + self.air.next.since(span.first);
        let length = known.map_or(asset.held_end(self.frames).max(played), |length| {
            length.max(sent)
        });
        if known.is_none()
            && (length > played.saturating_add(self.give_up_distance()) || self.may_continue(&span))
        {
            return false;
        }
        let end = span.first.plus(length.saturating_sub(from));
        self.plan.timeline.cut(end);
        if known.is_none() {
            self.give_up(&span, end);
        }
        true
    }

    /// Cuts a scheduled song short if its remaining frames are due soon and no node can supply them.
    pub(super) fn cut_lost(&mut self, next: FrameIndex) {
        let ahead = self.give_up_distance();
        let ready = self.plan.ready_end(next, ahead, self.frames);
        let Some(span) = self
            .plan
            .timeline
            .span_at(ready)
            .filter(|_| ready < next.plus(ahead))
        else {
            return;
        };
        let Some(((asset, from), span_end)) = span.packet_at(span.first).zip(span.end()) else {
            return;
        };
        // A short hole is played through. A long one would be a silence, so the song ends there, unless this node can encode it again.
        let hole = from + ready.since(span.first);
        let is_short =
            (hole..hole + PLANNED_FRAMES).any(|k| asset.packet(k, self.frames).is_some());
        let is_own = self
            .plan
            .entry_of(asset)
            .is_some_and(|entry| entry.is_encoded_by(self.peers.me));
        let held = if is_short || is_own {
            span.first
                .plus(asset.held_end(self.frames).saturating_sub(from))
        } else {
            ready
        };
        let run = self.plan.timeline.last_run();
        let is_announced =
            self.air.is_announced && run.is_some_and(|run| run.end.is_none_or(|end| ready < end));
        let earliest = next.max(self.air.unsent).plus(HORIZON_FRAMES);
        let end = if is_announced {
            held.max(earliest)
        } else {
            held
        };
        if end < span_end && !self.may_continue(span) {
            let span = span.clone();
            self.cut(end);
            self.give_up(&span, end);
            self.update_run_end(end);
        }
    }

    fn may_continue(&self, span: &Span) -> bool {
        let entry = span.asset().and_then(|asset| self.plan.entry_of(asset));
        self.copier.may_continue(self.plan, self.peers, span)
            || entry.is_some_and(|entry| self.planner.awaits_adoption(entry, self.peers.now))
    }

    pub(super) fn may_arrive(&self, entry: &Entry, asset: Asset) -> bool {
        self.copier.may_arrive(self.plan, self.peers, entry, asset)
            || self.planner.awaits_adoption(entry, self.peers.now)
    }

    /// Records the loss after a span has been cut at `end` for lack of packets. If the song is being encoded again, it resumes from there.
    fn give_up(&mut self, span: &Span, end: FrameIndex) {
        let (Some(audio @ Asset::Audio(_)), Some((id, frame))) =
            (span.asset(), span.position_at(end))
        else {
            return;
        };
        if let Some(entry) = self.plan.entry_of(audio).cloned() {
            self.lose(&entry, frame);
        }
        let queue = self.plan.queue();
        if self.plan.entry_of(audio).is_none()
            && let Some(entry) = queue
                .get(id)
                .filter(|entry| queue.unavailable(entry).is_none())
        {
            let frame = if entry.is_radio() {
                self.start_of(entry)
            } else {
                frame
            };
            self.apply(Op::Cue(id, frame));
        }
    }

    /// Records that no node can supply the frames of an entry from `end` on.
    fn lose(&mut self, entry: &Entry, end: u64) {
        // Another node has adopted it, and can encode it again.
        if !entry.is_encoded_by(entry.owner) && self.peers.is_present(entry.owner) {
            return self.forget_packets(entry);
        }
        self.apply(Op::Lose(entry.id, Some(Loss::From(end))));
        self.planner.has_lost_music |= end > 0;
        let rest = if end > 0 { "the rest of " } else { "" };
        let title = &entry.label.title;
        self.planner.notices.push_back(Notice::Warning(format!(
            "{rest}\"{title}\" is lost: its sender is gone or cannot be reached, and nobody has a copy"
        )));
    }

    /// Marks a song as unencoded.
    fn forget_packets(&mut self, entry: &Entry) {
        let unencoded = Entry {
            packets: None,
            ..entry.clone()
        };
        self.apply(Op::Update(unencoded.into()));
    }

    /// Whether the leader or another sender is waiting to leave.
    fn is_sender_leaving(&self) -> bool {
        self.air.leaves
            || self
                .planner
                .sender_leaving_until
                .is_some_and(|until| self.peers.now < until)
    }

    /// How many frames ahead lost packets are given up.
    fn give_up_distance(&self) -> u64 {
        if self.is_sender_leaving() {
            u64::MAX
        } else {
            PLANNED_FRAMES
        }
    }
}
