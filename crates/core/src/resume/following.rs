//! A [`Resumer`] whose station is on air: it records the queue, defends a newer queue on its disk, and contends with other leaders.

use std::time::Duration;

use super::history::{Broadcast, Ending};
use super::jobs::{Job, Purpose};
use super::journal::Merge;
use super::recorder::{Recorder, Write};
use super::{LOAD_TIMEOUT, Output, Resumer, SiteView, Stop, Stored};
use crate::station::Node;
use lanradio_wire::site::resume::Message;

/// The interval between claims, and the delay of the first. Leaders that hear each other's heartbeats have exchanged their sides by then.
const CLAIM_EVERY: Duration = Duration::from_millis(250);

impl Resumer {
    pub(super) fn follow(&mut self, node: &mut Node, site: SiteView) {
        let now = self.latest;
        if self.resuming.take().is_some() && node.term().is_some() {
            self.outputs.push_back(Output::Resumed);
        }
        if let Stored::Ready { since, .. } = &mut self.stored {
            *since = now;
        }
        // Without multicast, the stopped rooms find only a leader, and they report their stop only to a station that they hear.
        if site.stop == Some(Stop::ByHand(node.config().station)) {
            node.lead_if_alone();
        }
        let context = self.context(site);
        let Some(current) = &mut self.current else {
            return;
        };
        if let Some((key, value)) = current
            .advance(node, context)
            .map(|started| started.field(&self.name))
        {
            self.outputs.push_back(Output::Write(key, value));
        }
        if let Some(broadcast) = current.broadcast {
            self.generation = self.generation.max(broadcast.lineage.generation);
            let can_record =
                self.is_resident && node.config().standby && node.plan().has_whole_queue();
            if can_record && !self.defend_file(node, broadcast, site) {
                self.record(node, broadcast);
            }
        } else if current.is_vacant(node) {
            self.prefer_stored_queue(node, site);
        }
        self.contend(node);
    }

    /// Keeps a station that has nothing to play from blocking a stored queue. Residents continue to offer theirs, and the leader makes way.
    fn prefer_stored_queue(&mut self, node: &mut Node, site: SiteView) {
        let now = self.latest;
        let may_offer = site.is_settled && node.config().standby;
        let offers = may_offer && self.offer_stored(site.history).is_some();
        let is_offered = offers || self.rival(now).is_some();
        if is_offered && now >= self.makes_way_at && node.make_way_for_resume() {
            self.makes_way_at = now + self.make_way_delay.advance();
            // The resident's time to resume begins only now.
            if let Some(rival) = &mut self.rival {
                rival.since = now;
            }
        }
    }

    /// Returns whether the file holds a newer queue than `broadcast`, which was resumed by a node that missed the newer one. If so,
    /// `broadcast` is reported as ended, so that its leader stops it and the newer queue resumes.
    fn defend_file(&mut self, node: &Node, broadcast: Broadcast, site: SiteView) -> bool {
        let (stored, rooms) = match &self.stored {
            Stored::Loading { since } => return self.latest < *since + LOAD_TIMEOUT,
            Stored::Ready { saved, .. } => (saved.version().lineage, saved.side().rooms),
            Stored::Unread | Stored::Nothing => return false,
        };
        if stored.generation <= broadcast.lineage.generation || site.history.has_ended(stored) {
            return false;
        }
        if !site.is_settled || site.history.has_ended(broadcast.lineage) {
            return true;
        }
        // A queue that fewer than half as many rooms played comes from a stray node. Files of release 0.1.2 have no room count.
        let is_stray = rooms > 0 && node.rooms(Duration::ZERO) > rooms.saturating_mul(2);
        let is_stale = !is_stray
            && self
                .current
                .as_ref()
                .is_some_and(|current| current.is_fresh(node, self.latest));
        if is_stale {
            let ending = Ending {
                broadcast,
                was_stopped: false,
                side: None,
            };
            self.ending
                .get_or_insert((ending, self.latest + self.follower_delay()));
        }
        is_stale
    }

    /// Gives the node the site's part of a contest, and carries the sides between leaders that do not hear each other's heartbeats.
    fn contend(&mut self, node: &mut Node) {
        let now = self.latest;
        let Some(current) = &mut self.current else {
            return;
        };
        node.set_background(current.background(node, self.name_hash, now));
        if let Some(claim) = self.claim.take() {
            node.handle_claim(claim);
        }
        let Some(side) = node.side_to_claim() else {
            current.claims_at = None;
            return;
        };
        if now >= *current.claims_at.get_or_insert(now + CLAIM_EVERY) {
            current.claims_at = Some(now + CLAIM_EVERY);
            self.outputs.push_back(Output::Send(Message::Claim {
                station: self.name.clone(),
                id: current.station,
                leader: node.config().node,
                side,
            }));
        }
    }

    fn record(&mut self, node: &Node, broadcast: Broadcast) {
        let now = self.latest;
        if self.recorder.is_none() {
            self.set_stored(Stored::Unread);
            self.has_recorded = false;
        }
        let Some(current) = &self.current else {
            return;
        };
        let side = current.side(node, Duration::ZERO);
        let recorder = self
            .recorder
            .get_or_insert_with(|| Recorder::new(node, broadcast, side, now));
        recorder.observe(node, broadcast, side, now);
        if !self.jobs.is_empty() {
            return;
        }
        let job = match recorder.poll_write(node.plan(), now) {
            None => return,
            Some(Write::Append(record)) => Job::Append(record.into()),
            Some(Write::Replace(snapshot, position)) => {
                let merge = if self.has_written || !current.is_fresh(node, now) {
                    Merge::AfterPartition
                } else {
                    Merge::AfterPowerCut
                };
                let merges = !self.has_recorded;
                self.has_recorded = true;
                self.has_written = true;
                Job::Replace {
                    snapshot,
                    position,
                    merge: merges.then_some(merge),
                }
            }
        };
        self.submit(Purpose::Record(broadcast.station), job);
    }
}
