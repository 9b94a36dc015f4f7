//! Founding a station from a stored queue, and supplying songs from disk. [`crate::resume`] decides when.

use std::time::Duration;

use super::founder::Hold;
use super::roles::Role;
use super::{Node, NodeContext};
use crate::station::plan::Origin;
use crate::station::queue::{Entry, EntryId, Place, Presence, Queue, SharedEntry};
use crate::station::stopped::StoppedStations;
use crate::station::supplier::Recording;
use lanradio_wire::control::EndReason;
use lanradio_wire::time::Instant;
use lanradio_wire::{StationId, TrackId};

/// The end of a station, as this node has announced or heard it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StationEnd {
    pub(crate) station: StationId,
    pub(crate) reason: EndReason,
    /// The rooms that were still heard, including this one.
    pub(crate) rooms: u16,
}

/// What a node remembers of stations that have ended.
#[derive(Debug, Default)]
pub(super) struct PastStations {
    /// The last end of a station, until it is polled.
    last_end: Option<StationEnd>,
    stopped: StoppedStations,
    /// When the last station ended, if a user had stopped it or cleared its queue.
    stopped_at: Option<Instant>,
}

impl Node {
    /// Sets whether this node is held back from founding a station with an empty queue. It still joins any station that it hears.
    pub(crate) fn hold_founding(&mut self, is_held: bool, now: Instant) {
        if is_held == (self.ctx.founding_hold != Hold::Free) {
            return;
        }
        self.ctx.now = self.ctx.now.max(now);
        let hold = if is_held { Hold::Held } else { Hold::Free };
        if std::mem::replace(&mut self.ctx.founding_hold, hold) == Hold::Overdue
            && self.is_founding()
        {
            self.become_founding(self.ctx.now);
        }
        self.decide_songs();
    }

    /// Whether this node could found a station from a stored queue now.
    pub(crate) fn can_resume(&self) -> bool {
        let is_free = matches!(self.role, Role::Waiting(_) | Role::Founding(_));
        is_free
            && self.ctx.config.standby
            && !self.ctx.departure.is_requested
            && !self.ctx.session.is_resumed
    }

    /// Whether this node's station has no songs and no other sound, like that of a live sender whose input is silent.
    pub(crate) fn is_vacant(&self) -> bool {
        let plan = &self.ctx.session.plan;
        let mut coming = plan.timeline.spans_from(self.play_position());
        plan.has_whole_queue() && plan.queue().is_empty() && coming.next().is_none()
    }

    /// Ends this leader's [vacant](Node::is_vacant) station and starts founding again, so that a resident can resume its queue first.
    /// Returns false if this node does not lead, or is about to play something or to hand over.
    pub(crate) fn make_way_for_resume(&mut self) -> bool {
        let has_sound = self.has_live() || self.ctx.supplier.is_adding();
        let is_idle = matches!(&self.role, Role::Leading(leader)
            if leader.is_idle() && leader.leaving.is_none());
        if !is_idle || has_sound || !self.ctx.expects_sound || self.ctx.departure.is_requested {
            return false;
        }

        self.become_waiting(None);
        self.found_station(self.ctx.now);
        true
    }

    /// Founds a station with a [stranded](Queue::strand) queue, if it [can](Node::can_resume). A sender uses its own buffer and quorum.
    pub(crate) fn resume(&mut self, queue: Queue, buffer: Duration, quorum: u16, now: Instant) {
        if !self.can_resume() {
            return;
        }
        self.ctx.now = self.ctx.now.max(now);
        self.become_waiting(None);
        let station = StationId(self.ctx.random.bits() as u32);
        self.enter_station(station, self.ctx.config.first_frame);
        self.ctx.session.plan.install_queue(queue, Origin::Complete);
        self.ctx.session.is_resumed = true;
        if !self.ctx.config.sends {
            self.ctx.session.buffer = buffer;
            self.ctx.session.quorum = quorum;
        }
        self.ctx.founding_hold = Hold::Free;
        self.become_founding(self.ctx.now);
        self.decide_songs();
    }

    /// Whether this node is founding a station from a stored queue, and is not on air yet.
    pub fn is_resuming(&self) -> bool {
        self.ctx.session.is_resumed && (self.is_founding() || self.is_candidate_founder())
    }

    /// When this node's last station ended, if a user had stopped it or cleared its queue.
    pub fn stopped_at(&self) -> Option<Instant> {
        self.ctx.past.stopped_at
    }

    /// The station whose end this node has announced or heard since the last call.
    pub(crate) fn poll_end(&mut self) -> Option<StationEnd> {
        self.ctx.past.last_end.take()
    }

    /// The stations that this node does not rejoin at once.
    pub(crate) fn stopped_stations(&mut self) -> &mut StoppedStations {
        &mut self.ctx.past.stopped
    }

    /// Proposes the edits that a stored queue has and the leader's lacks.
    pub(crate) fn rescue_stored(
        &mut self,
        additions: Vec<(SharedEntry, Place)>,
        removals: Vec<EntryId>,
    ) {
        self.ctx.supplier.rescue_stored(additions, removals);
        self.ctx.timers.is_due = true;
    }

    /// A song of the queue, or one that this node is about to add.
    pub fn song(&self, id: EntryId) -> Option<&SharedEntry> {
        self.ctx.supplier.song(&self.ctx.session.plan, id)
    }

    /// Whether the node from which a song's packets should come is gone, and this node does not supply them either.
    pub fn is_unsupplied(&self, entry: &Entry) -> bool {
        let supplier = entry.supplier();
        let plan = &self.ctx.session.plan;
        let is_known = plan.queue().presence(supplier) == Presence::Gone
            || !self.ctx.session.roster.is_incomplete(self.ctx.now);
        is_known
            && !self.peers().is_present(supplier)
            && !self.ctx.supplier.has_packets_of(entry.id)
    }

    /// Supplies a song from disk; see [`Supplier::supply`](crate::station::supplier::Supplier::supply). Report it as
    /// [`Dropped`](crate::station::supplier::EncoderEvent::Dropped) when its packets leave the memory.
    pub(crate) fn supply(&mut self, song: EntryId, recording: Recording) -> Option<TrackId> {
        self.ctx.timers.is_due = true;
        self.ctx
            .supplier
            .supply(&self.ctx.session.plan, song, recording)
    }

    /// The songs of other owners that this node supplies.
    pub fn loans(&self) -> impl Iterator<Item = &SharedEntry> {
        self.ctx.supplier.loans()
    }
}

impl NodeContext {
    /// Records the end of the station that this node has announced or heard.
    pub(super) fn note_end(&mut self, reason: EndReason) {
        // A room that has missed a hello may be on the other side of a partition.
        let roster = &self.session.roster;
        let heard_since = self.now - roster.hello_every() * 3 / 2;
        let others = roster.peers().filter(|(_, peer)| {
            peer.volume.is_some() && !peer.fell_silent && peer.heard_at >= heard_since
        });
        let rooms = others.count() + usize::from(self.volume.is_some());
        self.past.last_end = Some(StationEnd {
            station: self.config.station,
            reason,
            rooms: u16::try_from(rooms).unwrap_or(u16::MAX),
        });
        let was_stopped = reason == EndReason::Stopped || self.session.plan.is_cleared();
        self.past.stopped_at = was_stopped.then_some(self.now);
        if was_stopped {
            self.refuse_pauses();
        }
    }
}
