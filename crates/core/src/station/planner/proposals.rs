//! The effect of proposals on the plan, whether they come from another node or from the leader itself.

use std::time::Duration;

use super::losses::ADOPTION_TIMEOUT;
use super::{Notice, PLANNED_FRAMES, Planning};
use crate::station::queue::{Entry, Op, Place, Presence, Proposal, RequestId, SharedEntry, Turn};
use lanradio_wire::NodeId;

/// How long a sender counts as waiting to leave after it has said so: three of its proposal intervals.
const LEAVING_TIMEOUT: Duration = Duration::from_millis(1_500);

impl Planning<'_> {
    /// Carries out the proposals that are waiting.
    pub fn take_proposals(&mut self) {
        while let Some(proposal) = self.planner.proposals.pop_front() {
            self.take_proposal(proposal);
        }
        if let Some(owner) = self.planner.replaced_by.take().filter(|_| !self.air.leaves) {
            self.replace_with(owner);
        }
    }

    fn take_proposal(&mut self, proposal: Proposal) {
        let Proposal {
            node,
            number,
            ops,
            is_adding,
            leaves,
            replaces,
        } = proposal;
        let request = number.map(|number| RequestId::Proposal(node, number));
        if request.is_some_and(|request| self.plan.queue().receipt(request).is_some()) {
            return;
        }
        let horizon = self.horizon();
        let stamp_before = self.plan.queue().stamp();
        let revision_before = self.plan.timeline.revision();
        if is_adding {
            self.record_presence(node, Presence::Adding);
        }
        for op in ops {
            match op {
                Op::Add(
                    entries,
                    Place::Instead {
                        command,
                        keeps_wishes,
                        fades,
                        is_of_rule,
                    },
                ) => {
                    let is_repeated = self
                        .plan
                        .queue()
                        .receipt(RequestId::Command(command))
                        .is_some();
                    if !is_of_rule && !is_repeated {
                        self.report_start();
                    }
                    self.replace(entries, command, keeps_wishes, fades);
                }
                Op::Add(ref entries, _)
                    if entries
                        .iter()
                        .all(|entry| self.plan.queue().knows(entry.id)) => {}
                Op::Add(_, place) => {
                    if self.has_run_out() {
                        self.report_start();
                    }
                    match place {
                        Place::End => self.apply(op),
                        _ => self.reorder(op),
                    }
                }
                Op::Update(entry) => self.update(node, entry),
                Op::Remove(id) if self.plan.queue().get(id).is_some() => self.remove(id),
                Op::Remove(id) if !self.plan.queue().knows(id) => self.apply(op),
                _ => {}
            }
        }
        if !is_adding {
            self.record_presence(node, Presence::Present);
        }
        if self.plan.timeline.revision() != revision_before {
            self.finish_edit(horizon);
        }
        if let Some(request) = request.filter(|_| self.plan.queue().stamp() != stamp_before) {
            self.apply(Op::Receipt(request, Ok(())));
        }
        if leaves {
            self.planner.sender_leaving_until = Some(self.peers.now + LEAVING_TIMEOUT);
        }
        if replaces {
            self.planner.replaced_by = Some(node);
        }
    }

    /// Whether a song that is added now would play at once.
    fn has_run_out(&self) -> bool {
        let queue = self.plan.queue();
        let current = self.coming_song().and_then(|song| queue.get(song));
        !self.plan.timeline.is_live()
            && current.is_none_or(|song| song.turn == Turn::Fallback)
            && queue.upcoming().next().is_none()
    }

    fn record_presence(&mut self, node: NodeId, presence: Presence) {
        if self.plan.queue().presence(node) != presence {
            self.apply(Op::Owner(node, presence));
        }
    }

    /// Only its owner may change an entry. Another node may adopt the entries of an owner that is gone, and a resident may lend their
    /// packets.
    fn update(&mut self, node: NodeId, entry: SharedEntry) {
        let Some(known) = self
            .plan
            .queue()
            .get(entry.id)
            .filter(|known| !known.agrees_with(&entry))
        else {
            return;
        };
        let is_allowed = if entry.owner != node {
            self.is_loan(node, known, &entry)
        } else {
            let is_orphaned_pick = known.is_pick() && self.peers.has_dropped_out(known.owner);
            is_orphaned_pick || known.owner == node || !self.peers.is_present(known.owner)
        };
        if !is_allowed {
            return;
        }
        self.planner.has_lost_music &= known.owner == node; // a restarted sender continues its list
        if known.owner != entry.owner
            && let Some(until) = self.planner.awaits_adoption_until.get_mut(&known.owner)
        {
            *until = self.peers.now + ADOPTION_TIMEOUT; // a long list takes many proposals
        }
        let mut scheduled = self.plan.scheduled(self.horizon());
        let is_outdated = known.source != entry.source && scheduled.any(|song| song.id == entry.id);
        drop(scheduled);
        let is_relevelled = known.is_encoded_by(node)
            && (entry.packets.is_none() || entry.encoding != known.encoding)
            && self.plan.queue().begins_with_step(known);
        let (old, new) = (&known.label, &entry.label);
        if (&old.title, &old.artist) != (&new.title, &new.artist) {
            self.plan
                .timeline
                .retitle(entry.id, &new.title, &new.artist);
            self.planner.notices.push_back(Notice::Retitled(entry.id));
        }
        if is_outdated || is_relevelled {
            self.unschedule(); // the timeline would play the old packets
        }
        self.apply(Op::Update(entry));
    }

    /// Whether `node` supplies finished packets for a song that has no supplier, or takes its own back.
    fn is_loan(&self, node: NodeId, known: &Entry, new: &Entry) -> bool {
        let is_lender = known.is_encoded_by(node);
        let is_offer = new.is_encoded_by(node) && new.finished().is_some();
        (new.owner, new.source) == (known.owner, known.source)
            && match new.packets {
                Some(_) => is_offer && (is_lender || !self.peers.is_present(known.supplier())),
                None => is_lender,
            }
    }

    /// Removes the songs of senders that are gone, as soon as one of `owner`'s can play in their place.
    fn replace_with(&mut self, owner: NodeId) {
        let horizon = self.horizon();
        let mut gone = self.plan.owners(self.air.unsent);
        gone.retain(|other| !self.peers.is_present(*other));
        let can_begin = |entry: &Entry| {
            let enough = entry.frames().unwrap_or(u64::MAX).min(PLANNED_FRAMES);
            entry.owner == owner && enough > 0 && self.frames.held_from(entry.encoding, 0) >= enough
        };
        let mut encoded = self
            .plan
            .scheduled(horizon)
            .chain(self.plan.queue().encoded_ahead());
        if gone.is_empty() || !encoded.any(|entry| can_begin(entry)) {
            return;
        }
        drop(encoded);
        let is_gone = |id| {
            self.plan
                .queue()
                .get(id)
                .is_some_and(|entry| gone.contains(&entry.owner))
        };
        let first = self
            .plan
            .timeline
            .spans_from(horizon)
            .find(|span| span.entry().is_some_and(is_gone));
        if let Some(first) = first.map(|span| span.first.max(horizon)) {
            self.cut(first);
        }

        for owner in gone {
            self.apply(Op::Evict(owner));
        }
        self.finish_edit(horizon);
    }
}
