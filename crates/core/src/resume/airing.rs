//! A node's record of the station that it takes part in: which broadcast that is, and whether the site says that it has ended.

use std::time::Duration;

use super::contest::Contest;
use super::history::{Broadcast, Ending, History};
use crate::station::Node;
use crate::station::queue::is_idle_number;
use lanradio_wire::control::EndReason;
use lanradio_wire::site::resume::Version;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId};

/// How long a follower leaves it to its leader to act on an end that the site reports. A released leader never does.
const LEADER_ACTS_WITHIN: Duration = Duration::from_secs(3);
/// The pause before a node repeats a `started` field that another has overwritten. It doubles, so that two stations of one name do not
/// wear out the disks.
const REPEAT_AFTER: Duration = Duration::from_secs(2);
const REPEAT_AT_LEAST: Duration = Duration::from_secs(3_600);

/// What a node knows when it looks at its station.
#[derive(Clone, Copy, Debug)]
pub(super) struct Circumstances {
    pub(super) history: History,
    /// It is a resident, and has heard the site.
    pub(super) may_name: bool,
    /// The highest generation that it has stored or played.
    pub(super) generation: u64,
    pub(super) now: Instant,
}

/// The station that a node follows or leads.
#[derive(Debug)]
pub(super) struct Airing {
    pub(super) station: StationId,
    /// None until a resident has named it.
    pub(super) broadcast: Option<Broadcast>,
    /// The state from which this node has resumed it, and when.
    pub(super) origin: Option<(Version, Instant)>,
    pub(super) contest: Option<Contest>,
    has_songs: bool,
    has_played: bool,
    /// Until then a follower waits for the leader to name the broadcast.
    names_at: Instant,
    repeats_at: Instant,
    repeat_after: Duration,
    /// Since when the site has said that this queue has ended.
    ended_since: Option<Instant>,
}

impl Airing {
    pub(super) fn new(
        station: StationId,
        broadcast: Option<Broadcast>,
        names_at: Instant,
    ) -> Airing {
        Airing {
            station,
            broadcast,
            origin: None,
            contest: None,
            has_songs: false,
            has_played: false,
            names_at,
            repeats_at: Instant::default(),
            repeat_after: REPEAT_AFTER,
            ended_since: None,
        }
    }

    /// Names the broadcast, and stops it if it should not be on air. Returns it if the site has to be told.
    pub(super) fn advance(
        &mut self,
        node: &mut Node,
        circumstances: Circumstances,
    ) -> Option<Broadcast> {
        let Circumstances {
            history,
            may_name,
            generation,
            now,
        } = circumstances;
        self.has_songs |= !node.plan().queue().is_empty();
        self.has_played |= node.play_position() > FrameIndex(0);
        let leads = node.term().is_some();
        let is_turn = leads || now >= self.names_at;
        let recorded = (history.started).filter(|started| started.station == self.station);
        self.broadcast = self.broadcast.max(recorded);
        if self.broadcast.is_none() && may_name && self.has_songs && is_turn {
            self.broadcast = Some(history.next_broadcast(self.station, generation));
        }
        let broadcast = self.broadcast?;
        if !history.has_ended(broadcast.lineage) {
            self.ended_since = None;
        } else if is_obsolete(node, broadcast, history, now)
            && node.handle_stop(EndReason::Stopped, now)
        {
            return None;
        } else if leads
            || may_name && now >= *self.ended_since.get_or_insert(now) + LEADER_ACTS_WITHIN
        {
            self.broadcast = Some(history.next_broadcast(self.station, generation));
            self.repeats_at = self.repeats_at.min(now + REPEAT_AFTER);
        }
        if recorded == self.broadcast || !(leads || may_name && is_turn) || now < self.repeats_at {
            return None;
        }
        self.repeats_at = now + self.repeat_after;
        self.repeat_after = (2 * self.repeat_after).min(REPEAT_AT_LEAST);
        self.broadcast
    }

    /// Whether an end for this reason leaves nothing of the queue to play now. The end of an announcement, for example, does not.
    pub(super) fn ends_queue(&self, reason: EndReason) -> bool {
        match reason {
            EndReason::Left => false,
            EndReason::Stopped => true,
            EndReason::Ended | EndReason::SourceLost => self.has_songs || self.broadcast.is_some(),
        }
    }

    /// What to tell the site of such an end. Nothing if a resumed station has played nothing, because another resident may have more.
    pub(super) fn ending(
        &self,
        reason: EndReason,
        history: History,
        generation: u64,
    ) -> Option<Ending> {
        let broadcast =
            (self.broadcast).unwrap_or_else(|| history.next_broadcast(self.station, generation));
        let was_stopped = reason == EndReason::Stopped;
        (was_stopped || self.has_played || broadcast.restarts == 0).then_some(Ending {
            broadcast,
            was_stopped,
        })
    }
}

/// Whether a broadcast whose queue has ended elsewhere should end here too. It continues if somebody evidently wants it.
fn is_obsolete(node: &Node, broadcast: Broadcast, history: History, now: Instant) -> bool {
    let (plan, queue) = (node.plan(), node.plan().queue());
    let is_present = |owner| owner == node.config().node || node.roster().is_alive(owner, now);
    let was_stopped = (history.ended)
        .is_some_and(|ending| ending.was_stopped && ending.broadcast.station == broadcast.station);
    // Whichever node is there adopts the picks, so they do not show that anybody wants the music.
    let listed = || queue.encoded().filter(|entry| !entry.is_pick());
    let is_sender = |owner: &_| {
        queue.pick_owners().all(|other| other != *owner)
            || listed().any(|entry| entry.owner == *owner)
    };
    // A resumed queue begins without receipts and packets, so a song that its owner has encoded was added since.
    let is_untouched = broadcast.restarts > 0
        && (queue.state().commands.iter()).all(|(number, _)| is_idle_number(*number))
        && listed().all(|entry| !entry.is_encoded_by(entry.owner));
    (was_stopped || is_untouched)
        && !plan.timeline.is_live()
        && !plan
            .owners(node.play_position())
            .into_iter()
            .filter(is_sender)
            .any(is_present)
}
