//! The node's part in the search for stations without multicast: it passes found leaders to the engine, and announces its own station.

use super::Driver;
use crate::network::neighbours::is_neighbour;
use crate::network::search::Activity;
use lanradio_wire::control::State;
use lanradio_wire::search::{Here, SearchMessage};

impl Driver<'_> {
    /// Tells the engine which leaders were found, and which computers on this network have asked for one.
    pub(super) fn take_contacts(&mut self) {
        let engine = &mut self.participant.member.engine;
        let now = self.session.clock.now();
        while let Some((leader, station)) = self.session.search.poll_contact() {
            engine.handle_contact(leader, station, now);
        }
        while let Some(asker) = self.session.poll_asker() {
            // Only the leader handles requests to stop the music, so other nodes skip this check and its system call.
            if engine.node.term().is_some() && is_neighbour(asker) {
                engine.note_asker(asker, now);
            }
        }
    }

    /// Sends this leader's announcements, each with a listing.
    pub(super) fn announce(&mut self) {
        let activity = self.search_activity();
        let now = self.now();
        self.session.search.set_activity(activity, now);
        while let Some((to, here)) = self.session.search.poll_announcement() {
            let listing = self.listing();
            self.session
                .send_search(to, &SearchMessage::Here(here).to_bytes());
            self.session.send_listing(to, &listing);
        }
    }

    /// Remembers the station's computers, and repeats queries and announcements. Call it once a second.
    pub(super) fn keep_searching(&mut self) {
        let roster = self.participant.member.engine.node.roster();
        let members = roster.peers().map(|(_, peer)| peer.addr.ip()).collect();
        self.session.update_hosts(members, self.console);
        let now = self.now();
        if self
            .participant
            .member
            .engine
            .node
            .followed_term()
            .is_none()
        {
            let heard = self
                .site
                .neighbours()
                .filter(|node| node.is_heard_on_group(now));
            self.session.search.hosts.waiting_with = heard.map(|node| node.addr.ip()).collect();
        }
        self.session.search.handle_tick(now);
        self.session.flush_search();
    }

    fn search_activity(&self) -> Activity {
        let engine = &self.participant.member.engine;
        let node = &engine.node;
        let awaits_quorum = node.awaits_quorum();
        if awaits_quorum || matches!(node.state(), Some(State::Playing | State::Idle)) {
            return Activity::Leading {
                here: Here {
                    group: self.session.group,
                    station: node.config().station,
                    is_unicast_only: engine.is_unicast_only(),
                },
                doubts_multicast: awaits_quorum || engine.uses_unicast(),
            };
        }
        match node.leader().filter(|_| !node.is_leader_overdue()) {
            // A bridge passes on its leader's id, but does not answer queries.
            Some((id, at)) => {
                Activity::Following((id.is_current() && !node.is_behind_bridge()).then_some(at))
            }
            None if self.tuner.is_off() => Activity::Following(None),
            None => Activity::Waiting,
        }
    }
}
