//! Founding a station, and deciding which one continues if another already exists.
//!
//! Who founds asks twice and listens for 250 ms; whoever is heard keeps the group. Of two founders that hear each other ask, the
//! higher id listens on until the other one is on air. Those that did not find out in time do so while *young*, in the first 2 s on
//! air: one of them yields.

use std::net::SocketAddr;
use std::time::Duration;

use super::picks::Afterwards;
use super::resuming::Hold;
use super::roles::{ASK_AGAIN_AFTER, LISTEN, Role};
use super::{Event, MAX_WARNED_OF, Node};
use lanradio_wire::StationId;
use lanradio_wire::control::{EndReason, Heartbeat, Hello, State};
use lanradio_wire::time::Instant;

/// How much longer it listens after a founder with a lower id has asked: for that one's first heartbeat to arrive, even if
/// its second question was lost.
const LISTEN_LONGER: Duration = Duration::from_millis(50);

/// How long a listener waits before it tries again to found a station on a group that is busy.
const FOUND_AGAIN: Duration = Duration::from_secs(5);
/// Two stations of one site settle their contest within this time, so no warning is given earlier.
const SETTLED_WITHIN: Duration = Duration::from_millis(800);

impl Node {
    /// Asks again, and founds the station when nobody has answered.
    pub(super) fn go_on_founding(&mut self) {
        let now = self.latest;
        let Role::Founding {
            ask_at,
            until,
            until_at_most,
            media_heard,
            has_heard_heir,
        } = &mut self.role
        else {
            return;
        };
        if ask_at.is_some_and(|at| now >= at) {
            *ask_at = None;
            // Asked late, listens late: the answer needs its time.
            *until = (*until).max(now + (LISTEN - ASK_AGAIN_AFTER));
            self.say_hello();
        } else if now >= *until && self.hold != Hold::Released {
            // It stays silent, because the node that resumes would wait for a founder with a lower id.
            (*until, self.hold) = (now + LISTEN, Hold::Overdue);
        } else if now >= *until {
            let is_covered = media_heard.is_some_and(|(_, at)| now.since(at) < LISTEN);
            match *media_heard {
                // A leader has just died, and one of its standbys will lead.
                _ if now < *until_at_most && (is_covered || *has_heard_heir) => {
                    *until = (now + LISTEN).min(*until_at_most);
                    self.say_hello();
                }
                Some((station, _)) if is_covered => {
                    self.tell(Event::Busy { station });
                    self.give_up_founding();
                    self.timers.found_at = now + FOUND_AGAIN;
                }
                _ if !self.stays && !self.supplier.is_adding() && !self.session.is_resumed => {
                    self.give_up_founding()
                }
                _ if self.session.quorum > 1 => self.become_candidate_founder(),
                _ => self.become_leading(),
            }
        }
    }

    /// A sender is done then. A listener waits for a station again, and tries again later if it has songs.
    fn give_up_founding(&mut self) {
        match self.afterwards {
            Afterwards::Leaves => self.become_gone(),
            Afterwards::Listens | Afterwards::Joins => _ = self.become_waiting(None),
        }
    }

    /// A waiting listener has songs to play, so it founds a station. Returns when it will, if that is later.
    pub(super) fn found_when_due(&mut self) -> Option<Instant> {
        if self.latest < self.timers.found_at {
            return Some(self.timers.found_at);
        }
        self.found_station(self.latest);
        None
    }

    /// The followed station is over. If this node has songs that were not played, it founds the next one.
    pub(super) fn handle_station_end(&mut self, reason: EndReason) {
        self.last_end = Some((self.config.station, reason));
        let played_at = self.latest + self.station_buffer().unwrap_or_default();
        if reason == EndReason::Ended {
            self.supplier.handle_played_out(&self.session.plan);
        }
        self.become_waiting_after_end(reason, played_at);
        if reason == EndReason::Stopped {
            self.supplier.handle_stop();
        } else if (self.stays || self.supplier.is_adding())
            && !self.departs
            && self.relieved.is_none()
        {
            // If it began before the old station has been heard to its end, its first frames would be missed.
            self.found_station(played_at);
        }
    }

    /// Founds a station with a new identity, listening from `at` on.
    pub(super) fn found_station(&mut self, at: Instant) {
        let station = StationId(self.random.bits() as u32);
        self.enter_station(station, self.config.first_frame);
        self.become_founding(at);
        self.decide_songs();
    }

    /// It listens from `at` on whether a station is there.
    pub(super) fn become_founding(&mut self, at: Instant) {
        self.role = Role::founding(at);
        self.say_hello();
    }

    /// Until now nobody but this machine could hear this node, and now it comes to a network: there its station is as good as founded
    /// now, and yields to one that is on air. A resumed station may be the building's, so it contends instead.
    pub fn handle_network(&mut self, now: Instant) {
        self.latest = self.latest.max(now);
        match &mut self.role {
            Role::Founding { .. } => {
                self.become_founding(self.latest);
            }
            Role::Leading(leader) if !self.session.is_resumed => {
                (leader.is_founder, leader.founded_at, leader.sighting) = (true, self.latest, None);
            }
            _ => {}
        }
    }

    /// Somebody else asks: if it is about to found with a lower id, its first heartbeat comes [`LISTEN`] from now at the latest.
    pub(super) fn handle_founder_hello(&mut self, hello: &Hello) {
        if let Role::Founding {
            until,
            until_at_most,
            ..
        } = &mut self.role
            && hello.founding
            && hello.node < self.config.node
        {
            *until = (*until).max((self.latest + LISTEN + LISTEN_LONGER).min(*until_at_most));
        }
    }

    /// A follower of another station was heard, but not its leader. If it can take over, a founder waits for that.
    pub(super) fn await_heir(&mut self, hello: &Hello) {
        if let Role::Founding { has_heard_heir, .. } = &mut self.role {
            *has_heard_heir |= hello.standing.eligible;
        }
    }

    /// Another leader was heard: who stays?
    pub(super) fn handle_heartbeat(
        &mut self,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) -> bool {
        let over = matches!(beat.state, State::Over(_));
        let founds = self.is_candidate_founder();
        match &mut self.role {
            Role::Founding { media_heard, .. } if over => {
                media_heard.take_if(|(station, _)| *station == beat.station);
            }
            Role::Founding { .. } => self.give_way(from, beat, arrived),
            Role::Waiting { station, .. }
                if !over
                    && (*station == Some(beat.station) || self.afterwards == Afterwards::Joins) =>
            {
                self.become_following(from, beat, arrived);
            }
            Role::Following(_) if beat.station == self.config.station => {
                return self.handle_heartbeat_as_follower(from, beat, arrived);
            }
            Role::Following(_) if !over && founds => {
                self.give_way(from, beat, arrived);
            }
            Role::Leading(_) if beat.station == self.config.station => {
                self.handle_heartbeat_as_leader(from, beat, arrived);
                return true;
            }
            Role::Leading(_) if !over => self.handle_other_station(from, beat, arrived),
            _ => {}
        }
        // Of another station, or of the first leader of all.
        false
    }

    fn handle_other_station(&mut self, from: SocketAddr, beat: &Heartbeat, arrived: Instant) {
        self.handle_contact(beat.station);
        let is_unsettled =
            (self.heard_other()).is_some_and(|other| self.latest >= other.since + SETTLED_WITHIN);
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let is_young = leader.may_yield(self.latest);
        // Of two young stations, the one whose leader has the lower id stays.
        let yields = leader.yields_to == Some(beat.station)
            || is_young && !(beat.young && self.config.node < beat.term.leader);
        if yields {
            if leader.is_there(beat, arrived) {
                self.give_way(from, beat, arrived);
            }
        } else if is_unsettled && !is_young && !beat.young && !self.session.is_resumed {
            self.warn_of(from, beat);
        }
    }

    fn warn_of(&mut self, from: SocketAddr, beat: &Heartbeat) {
        if !self.told.stations.contains(&beat.station) && self.told.stations.len() < MAX_WARNED_OF {
            self.told.stations.push(beat.station);
            self.tell(Event::Warning(format!(
                "another station ({}) is on air on the same group, sent by {} at {}: each listener hears only one of \
                 the two; stop one, or give it a different --group",
                beat.station, beat.name, from
            )));
        }
    }

    /// Another station is on air: this node takes part in it.
    fn give_way(&mut self, from: SocketAddr, beat: &Heartbeat, arrived: Instant) {
        let track = beat.tracks.iter().flatten().next();
        let joined = Event::Joined {
            name: beat.name.clone(),
            title: track.map(|track| track.title.clone()).unwrap_or_default(),
            artist: track.map(|track| track.artist.clone()).unwrap_or_default(),
            station: beat.station,
            addr: from,
        };
        self.tell(joined);
        let is_new = !self.session.is_resumed
            && matches!(&self.role, Role::Leading(leader) if leader.yields_to.is_none());
        if let Role::Leading(_) = self.role {
            self.say_goodbye();
        }
        self.become_following(from, beat, arrived);
        if !is_new {
            self.supplier.drop_former_loop();
        }
    }
}
