//! The next proposal: the difference between what this node knows of its songs and what the queue shows.

use std::time::Duration;

use super::Supplier;
use crate::station::plan::Plan;
use crate::station::queue::{
    Entry, EntryId, MAX_PROPOSED, Op, Place, Presence, Proposal, RequestId, SharedEntry,
};
use crate::station::replication::Peers;
use lanradio_wire::FrameIndex;
use lanradio_wire::time::Instant;

/// How long the leader has to get a proposal into this node's queue before it is repeated.
const PROPOSAL_TIMEOUT: Duration = Duration::from_millis(500);

/// The state of the node whose songs are proposed.
#[derive(Clone, Copy, Debug)]
pub struct Situation<'a> {
    /// Its plan. The queue must be whole, and be the leader's or an earlier state of it.
    pub plan: &'a Plan,
    /// The frame that goes on air next.
    pub position: FrameIndex,
    /// The other nodes.
    pub peers: Peers<'a>,
    /// The node is the leader.
    pub leads: bool,
    /// The node is waiting to leave.
    pub leaves: bool,
}

impl Supplier {
    /// The proposal to make now, if any.
    pub fn poll_proposal(&mut self, situation: Situation<'_>) -> Option<Proposal> {
        let Situation {
            plan,
            peers,
            leads,
            leaves,
            ..
        } = situation;
        let queue = plan.queue();
        let now = peers.now;
        // A new leader repeats its unconfirmed proposal at once. Without it the queue may look finished, and the station would end.
        if leads && self.station.repeat_at.is_some() {
            self.station.settled = None;
        }
        if self
            .station
            .settled
            .is_some_and(|(stamp, until)| stamp == queue.stamp() && now < until)
        {
            return None;
        }
        self.review_deferred(situation);
        self.forget_done(situation);
        self.review_loans(situation);
        self.decide(situation);
        let is_done = leads
            || queue
                .receipt(RequestId::Proposal(self.me, self.proposal_number))
                .is_some();
        self.station.repeat_at.take_if(|at| is_done || now >= *at);
        self.station.settled = Some((
            queue.stamp(),
            self.station.repeat_at.unwrap_or(now + PROPOSAL_TIMEOUT),
        ));
        if self.station.repeat_at.is_some() {
            return None;
        }
        // A replacement makes its own room, and has the proposal to itself so that as much of it as possible takes effect at once.
        let (mut ops, room) = match self.station.additions.front() {
            Some((_, Place::Instead { .. })) => (Vec::new(), MAX_PROPOSED),
            _ => {
                let ops = self.updates(situation);
                let room = (MAX_PROPOSED - ops.len()).min(plan.room());
                (ops, room)
            }
        };
        let added = self.push_additions(&mut ops, room);
        let is_adding = self.list.is_growing()
            || !self.undecided.is_empty()
            || self
                .station
                .additions
                .iter()
                .skip(added)
                .any(|(entry, _)| entry.owner == self.me);
        let replaces = self.is_replacing(situation);
        if ops.is_empty()
            && is_adding == (queue.presence(self.me) == Presence::Adding)
            && !leaves
            && !replaces
        {
            return None;
        }
        self.proposal_number += 1;
        self.station.repeat_at = (!leads).then_some(now + PROPOSAL_TIMEOUT);
        let number = (!leads).then_some(self.proposal_number);
        Some(Proposal {
            node: self.me,
            number,
            ops,
            is_adding,
            leaves,
            replaces,
        })
    }

    /// When an unconfirmed proposal is repeated.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.station.repeat_at
    }

    /// Drops the records that the queue has caught up with.
    fn forget_done(&mut self, Situation { plan, .. }: Situation<'_>) {
        let queue = plan.queue();
        let is_added = |(entry, place): &(SharedEntry, Place)| match *place {
            Place::Instead { command, .. } => queue.receipt(RequestId::Command(command)).is_some(),
            _ => queue.knows(entry.id),
        };
        while self.station.additions.front().is_some_and(is_added) {
            self.station.additions.pop_front();
        }
        let is_removed = |id: &EntryId| queue.has_dropped(*id);
        while self.station.removals.first().is_some_and(is_removed) {
            self.station.removals.pop_first();
        }
        self.encodings.prune_used(queue);
        let was_adopted = |id| {
            queue
                .get(id)
                .is_some_and(|entry| entry.is_pick() && entry.owner != self.me)
        };
        let ids: Vec<EntryId> = self
            .encodings
            .iter()
            .map(|entry| entry.id)
            .filter(|id| !self.supplies(plan, *id) || was_adopted(*id))
            .collect();
        for id in ids {
            self.encodings.remove(id);
        }
    }

    /// The removals and updates that the queue lacks, most urgent first.
    fn updates(&mut self, situation: Situation<'_>) -> Vec<Op> {
        let plan = situation.plan;
        let me = self.me;
        let queue = plan.queue();
        let is_news = |own: &SharedEntry| {
            queue
                .get(own.id)
                .is_some_and(|known| known.owner == me && !known.agrees_with(own))
        };
        let without_packets = |entry: &Entry, is_missing| {
            SharedEntry::from(Entry {
                packets: None,
                is_missing,
                loss: None,
                ..entry.clone()
            })
        };
        let removals = self
            .station
            .removals
            .iter()
            .take(MAX_PROPOSED)
            .filter(|id| !queue.has_dropped(**id));
        let mut ops: Vec<Op> = removals.map(|id| Op::Remove(*id)).collect();
        // The queue may have gone back to a state from before an encoding was dropped.
        let stale = queue.encoded().filter(|entry| {
            entry.is_encoded_by(me)
                && !self.encodings.contains(entry.id)
                && !self.station.resets.contains_key(&entry.id)
        });
        let own = self
            .encodings
            .iter()
            .cloned()
            .chain(stale.map(|entry| without_packets(entry, false)));
        ops.extend(
            own.filter(is_news)
                .take(MAX_PROPOSED - ops.len())
                .map(Op::Update),
        );
        let loans = self.loan_updates(plan).take(MAX_PROPOSED - ops.len());
        ops.extend(loans.map(Op::Update));
        let renewed = self.renewed_songs(queue, MAX_PROPOSED - ops.len());
        ops.extend(renewed.into_iter().map(Op::Update));
        let mut done = Vec::new();
        for (id, is_missing) in &self.station.resets {
            match queue
                .get(*id)
                .map(|entry| without_packets(entry, *is_missing))
            {
                _ if ops.len() == MAX_PROPOSED => break,
                _ if self.station.renewals.contains_key(id) => {}
                Some(entry) if is_news(&entry) => ops.push(Op::Update(entry)),
                None if !queue.knows(*id) && self.is_adding() => {}
                _ => done.push(*id),
            }
        }
        for id in &done {
            self.station.resets.remove(id);
        }
        let adoptions = self.adoptions(situation, MAX_PROPOSED - ops.len());
        ops.extend(adoptions.into_iter().map(Op::Update));
        let picks = self.adopted_picks(situation, MAX_PROPOSED - ops.len());
        ops.extend(picks.into_iter().map(Op::Update));
        ops
    }

    /// Appends up to `room` of the waiting entries, and returns how many.
    fn push_additions(&self, ops: &mut Vec<Op>, room: usize) -> usize {
        let mut last: Option<(EntryId, Place)> = None;
        for (at, (entry, place)) in self.station.additions.iter().enumerate().take(room) {
            if at > 0 && matches!(place, Place::Instead { .. }) {
                return at;
            }
            let entry = match self.encodings.get(entry.id) {
                Some(own) => Entry {
                    list: entry.list,
                    ..Entry::clone(own)
                }
                .into(),
                None if entry.is_encoded_by(self.me) => Entry {
                    packets: None,
                    ..Entry::clone(entry)
                }
                .into(),
                None => entry.clone(),
            };
            // Several songs that are each to play next end up in the reverse order, so those are not batched.
            let continues = last.is_some_and(|(id, same)| {
                [Place::After(id), Place::Continuing(id)].contains(place)
                    || *place == same && matches!(same, Place::End | Place::Before(_))
            });
            last = Some((entry.id, *place));
            match ops.last_mut() {
                Some(Op::Add(entries, _)) if continues => entries.push(entry),
                _ => ops.push(Op::Add(vec![entry], *place)),
            }
        }
        room.min(self.station.additions.len())
    }
}
