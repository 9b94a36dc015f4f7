//! Rules for whether an end in the site's document applies to a queue that is on air or stored here.
//!
//! Either side may be the one that was cut off. An end from an isolated node must not silence the building, but a queue on an isolated node
//! should end with the building's.

use std::cmp::Ordering;

use super::history::{Broadcast, Ending, History};
use super::usage::last_command;
use crate::station::Node;
use crate::station::contest::compare;
use lanradio_wire::site::resume::Side;
use lanradio_wire::site::{Key, Value};
use lanradio_wire::time::Instant;

/// A broadcast that is on air, as one of its nodes sees it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Running {
    pub(super) broadcast: Broadcast,
    pub(super) side: Side,
    /// The broadcast was resumed recently, from a stored state to which this end may apply.
    pub(super) is_fresh: bool,
}

impl History {
    /// The field that keeps residents from resuming the latest queue of the station called `name`; `None` if no queue is left.
    ///
    /// This end is no stop, so a broadcast that is in use on another side continues.
    pub fn abandon(&self, name: &str) -> Option<(Key, Value)> {
        let ending = Ending {
            broadcast: self.started?,
            was_stopped: false,
            side: None,
        };
        (!self.has_ended(ending.broadcast.lineage)).then(|| ending.field(name))
    }
}

/// Whether a broadcast whose queue has ended elsewhere should end here too.
pub(super) fn is_obsolete(node: &Node, running: Running, ending: Ending) -> bool {
    let own = running.broadcast;
    let theirs = ending.broadcast;
    if node.plan().timeline.is_live() {
        return false;
    }
    let is_untouched = own.restarts > 0 && is_untouched(node);
    let Some(side) = ending.side else {
        let was_stopped = ending.was_stopped && theirs.station == own.station;
        return (was_stopped || is_untouched) && !has_sender(node);
    };
    let is_same_queue = theirs.lineage == own.lineage;
    let was_resumed_since = is_same_queue && own.restarts > theirs.restarts;
    if own.restarts > 0 && theirs.station != own.station && has_sender(node) {
        return false;
    }
    if is_untouched && theirs.station != own.station {
        return was_resumed_since && running.is_fresh || running.side.rooms <= side.rooms;
    }
    let has_lost = match compare(&running.side, &side) {
        Ordering::Equal => !was_resumed_since,
        order => order.is_lt(),
    };
    is_same_queue && ending.was_stopped && has_lost
}

/// Whether the station on air on the `own` side should end because it was stopped on the `other`.
pub(super) fn yields_to_stop(node: &Node, own: &Side, other: &Side, now: Instant) -> bool {
    // A side without a quorum of its own leads only by the votes of the stopped nodes.
    let roster = node.roster();
    let nodes = 1 + roster
        .peers()
        .filter(|(id, _)| roster.is_alive(*id, now))
        .count();
    let lacks_quorum = node
        .station_quorum()
        .is_some_and(|quorum| nodes < quorum.into());
    !node.plan().timeline.is_live() && (lacks_quorum || compare(own, other).is_le())
}

/// Whether a stored state comes from a side that had more rooms and continued to play after the end.
pub(super) fn outlives(stored: &Side, ending: Ending) -> bool {
    ending.side.is_some_and(|ended| {
        stored.version.lineage == ending.broadcast.lineage
            && stored.version > ended.version
            && stored.rooms > ended.rooms
    })
}

/// Whether nobody has used a resumed station. Its queue starts without receipts or packets, so any song that its owner has encoded was
/// added after the resume.
pub(super) fn is_untouched(node: &Node) -> bool {
    let mut listed = node
        .plan()
        .queue()
        .encoded()
        .filter(|entry| !entry.is_pick());
    last_command(node).is_none() && listed.all(|entry| !entry.is_encoded_by(entry.owner))
}

/// Whether a node that sends songs is present. Picks do not count: any node adopts them, so they do not show that anybody wants the music.
fn has_sender(node: &Node) -> bool {
    let plan = node.plan();
    let queue = plan.queue();
    let is_sender = |owner: &_| {
        queue.pick_owners().all(|other| other != *owner)
            || queue
                .encoded()
                .any(|entry| !entry.is_pick() && entry.owner == *owner)
    };
    let owners = plan.owners(node.play_position()).into_iter();
    owners.filter(is_sender).any(|owner| node.is_present(owner))
}
