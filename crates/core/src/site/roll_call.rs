//! A short command's check that it has heard of all rooms, which saves it the wait until the site has settled.
//!
//! A node that has been on the network for a while knows the rooms. It answers a query with a digest of them, and the command compares
//! that with the digest of its own view. A room whose answer is late or lost makes the two differ.
//!
//! The same answer says which stations may be on air, which saves a command the wait for a leader that does not exist. It also
//! counts the nodes, so that a search for them can end with the last answer.

use std::time::Duration;

use super::{SETTLES_AFTER, Site, SpeakerView, hash};
use lanradio_wire::site::{Cause, Playback, Presence, StationSet};
use lanradio_wire::time::Instant;

/// The shortest wait. It lets a room answer that the other nodes do not know.
const STRAGGLER_TIMEOUT: Duration = Duration::from_millis(20);
/// A process that is younger than this may be about to found or resume its station.
const STARTS_WITHIN: Duration = Duration::from_secs(2);

impl Site {
    /// Whether this node's view has the same rooms as that of each node that has answered its query with a digest. False without such an
    /// answer, and before [`Site::roll_call_at`].
    pub fn has_heard_all_rooms(&self, now: Instant) -> bool {
        if now < self.roll_call_at() {
            return false;
        }
        let own = self.rooms_digest();
        let mut digests = self
            .neighbours()
            .filter_map(|node| node.rooms_digest)
            .peekable();
        digests.peek().is_some() && digests.all(|digest| digest == own)
    }

    /// The earliest time at which [`Site::has_heard_all_rooms`] can be true.
    pub fn roll_call_at(&self) -> Instant {
        self.started + STRAGGLER_TIMEOUT
    }

    /// The digest for an answer to a query; `None` while this node is itself new on its network.
    pub(super) fn settled_rooms_digest(&self) -> Option<u64> {
        self.knows_network().then(|| self.rooms_digest())
    }

    /// The number of other nodes, for an answer to a query; `None` while this node is itself new on its network, or if there are very many.
    pub(super) fn settled_neighbours(&self) -> Option<u8> {
        let count = u8::try_from(self.all_neighbours().count()).ok();
        count.filter(|_| self.knows_network())
    }

    /// The stations that are on air or may soon be, for an answer to a query. `None` if this node cannot tell.
    pub(super) fn active_stations(&self) -> Option<StationSet> {
        let mut causes = self.presence.faults.iter().map(|fault| fault.cause);
        let hears_other_protocol =
            causes.any(|cause| matches!(cause, Cause::OlderProtocol | Cause::NewerProtocol));
        if hears_other_protocol || !self.knows_network() {
            return None;
        }
        // Followers report their station as playing throughout a takeover.
        let is_active = |(node, age): &(&Presence, Duration)| {
            node.playback != Playback::Waiting
                || node.expects_leader == Some(true)
                || *age < STARTS_WITHIN
        };
        let others = self.all_neighbours();
        let others = others.map(|node| (&node.presence, node.age(self.now)));
        let nodes = others.chain([(&self.presence, self.now.since(self.started))]);
        let active = nodes.filter(is_active);
        Some(StationSet::of(
            active.filter_map(|(node, _)| node.station.as_deref()),
        ))
    }

    fn knows_network(&self) -> bool {
        self.is_settled(self.now) && self.now >= self.beacons.joined_at() + SETTLES_AFTER
    }

    /// Covers everything that decides which speakers a room's name, or "everywhere", stands for.
    fn rooms_digest(&self) -> u64 {
        let view = self.view();
        let entry = |speaker: &SpeakerView| {
            let process = speaker.node.map(|node| node.process);
            let is_on = speaker.station.is_some();
            let name = (speaker.name.clone(), speaker.info.is_named);
            (speaker.info.id, process, name, is_on)
        };
        hash(&view.speakers().map(entry).collect::<Vec<_>>())
    }
}
