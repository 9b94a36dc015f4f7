//! Founding a station, and deciding which one continues if another already exists.
//!
//! A founder sends two hellos and listens for 250 ms. Any station that it hears keeps the group. If two founders hear each other's hellos,
//! the one with the higher id listens until the other is on air. Founders that miss each other find out while their stations are *young*,
//! in the first 2 s on air, and one of them yields.

use std::net::SocketAddr;
use std::time::Duration;

use super::picks::WhenOffAir;
use super::resuming::Hold;
use super::roles::{ASK_AGAIN_AFTER, LISTEN, Role};
use super::{Event, MAX_STATION_WARNINGS, Node};
use lanradio_wire::StationId;
use lanradio_wire::control::{EndReason, Heartbeat, Hello, State};
use lanradio_wire::time::Instant;

/// The extra listening time after a hello from a founder with a lower id. It lets that founder's first heartbeat arrive, even if its second
/// hello was lost.
const LISTEN_LONGER: Duration = Duration::from_millis(50);

/// How long a listener waits before it tries again to found a station on a group that is busy.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);
/// Two stations of one site settle their contest within this time, so no warning is given earlier.
const SETTLED_WITHIN: Duration = Duration::from_millis(800);

impl Node {
    /// Repeats the founder's hello, and founds the station if nobody has answered in time.
    pub(super) fn tick_founding(&mut self) {
        let now = self.latest;
        let Role::Founding {
            ask_at,
            until,
            max_until,
            media_heard,
            has_heard_heir,
        } = &mut self.role
        else {
            return;
        };
        if ask_at.is_some_and(|at| now >= at) {
            *ask_at = None;
            // If the hello is late, listen for longer, so that an answer has time to arrive.
            *until = (*until).max(now + (LISTEN - ASK_AGAIN_AFTER));
            self.send_hello();
        } else if now >= *until && self.hold != Hold::Free {
            // A held founder stays silent, because the resuming node would wait for a founder with a lower id.
            *until = now + LISTEN;
            self.hold = Hold::Overdue;
        } else if now >= *until {
            let is_covered = media_heard.is_some_and(|(_, at)| now.since(at) < LISTEN);
            match *media_heard {
                // A leader has just died, and one of its standbys will lead.
                _ if now < *max_until && (is_covered || *has_heard_heir) => {
                    *until = (now + LISTEN).min(*max_until);
                    self.send_hello();
                }
                Some((station, _)) if is_covered => {
                    self.tell(Event::Busy { station });
                    self.give_up_founding();
                    self.timers.found_at = now + RETRY_INTERVAL;
                }
                _ if !self.stays && !self.supplier.is_adding() && !self.session.is_resumed => {
                    self.give_up_founding()
                }
                _ if self.session.quorum > 1 => self.become_candidate_founder(),
                _ => self.become_leading(),
            }
        }
    }

    /// Stops founding. A sender leaves. A listener waits for a station, and tries again later if it has songs.
    fn give_up_founding(&mut self) {
        match self.when_off_air {
            WhenOffAir::Leaves => self.become_gone(),
            WhenOffAir::Listens | WhenOffAir::Joins => {
                self.become_waiting(None);
            }
        }
    }

    /// Founds a station for a waiting listener's songs. If it is too early for that, returns the deadline.
    pub(super) fn found_when_due(&mut self) -> Option<Instant> {
        if self.latest < self.timers.found_at {
            return Some(self.timers.found_at);
        }
        self.found_station(self.latest);
        None
    }

    /// Handles the end of the followed station. If this node has unplayed songs, it founds the next one.
    pub(super) fn handle_station_end(&mut self, reason: EndReason) {
        self.note_end(reason);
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
            // Listeners would miss the new station's first frames if it began before the old one has played out.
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

    /// Starts founding: from `at` on, the node listens for a station that is already on air.
    pub(super) fn become_founding(&mut self, at: Instant) {
        self.role = Role::founding(at);
        self.send_hello();
    }

    /// Reports that this node, so far audible only on its own machine, has joined a network. Its station counts as newly founded there, and
    /// so yields to one that is on air. A resumed station may be the building's, so it contends instead.
    pub(crate) fn handle_network(&mut self, now: Instant) {
        self.latest = self.latest.max(now);
        match &mut self.role {
            Role::Founding { .. } => {
                self.become_founding(self.latest);
            }
            Role::Leading(leader) if !self.session.is_resumed => {
                leader.is_founder = true;
                leader.founded_at = self.latest;
                leader.sighting = None;
            }
            _ => {}
        }
    }

    /// Listens for longer after the hello of a founder with a lower id, whose first heartbeat is due within [`LISTEN`].
    pub(super) fn handle_founder_hello(&mut self, hello: &Hello) {
        if let Role::Founding {
            until, max_until, ..
        } = &mut self.role
            && hello.founding
            && hello.node < self.config.node
        {
            *until = (*until).max((self.latest + LISTEN + LISTEN_LONGER).min(*max_until));
        }
    }

    /// Handles the hello of another station's follower, whose leader is not heard. If it can take over, a founder waits for it to do so.
    pub(super) fn await_heir(&mut self, hello: &Hello) {
        if let Role::Founding { has_heard_heir, .. } = &mut self.role {
            *has_heard_heir |= hello.standing.eligible;
        }
    }

    /// Handles another leader's heartbeat according to this node's role. Returns true if it is accepted; see `handle_control`.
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
                    && (*station == Some(beat.station)
                        || self.when_off_air == WhenOffAir::Joins) =>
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
        // The heartbeat is from another station, or is the one with which this node has just joined.
        false
    }

    fn handle_other_station(&mut self, from: SocketAddr, beat: &Heartbeat, arrived: Instant) {
        self.handle_contact(beat.station);
        let is_unsettled = self
            .heard_other()
            .is_some_and(|other| self.latest >= other.since + SETTLED_WITHIN);
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let is_young = leader.may_yield(self.latest);
        // Of two young stations, the one whose leader has the lower id stays.
        let yields = leader.yields_to == Some(beat.station)
            || is_young && !(beat.young && self.config.node < beat.term.leader);
        if yields {
            if leader.confirm_sighting(beat, arrived) {
                self.give_way(from, beat, arrived);
            }
        } else if is_unsettled && !is_young && !beat.young && !self.session.is_resumed {
            self.warn_of_other_station(from, beat);
        }
    }

    fn warn_of_other_station(&mut self, from: SocketAddr, beat: &Heartbeat) {
        if !self.warned.stations.contains(&beat.station)
            && self.warned.stations.len() < MAX_STATION_WARNINGS
        {
            self.warned.stations.push(beat.station);
            self.tell(Event::Warning(format!(
                "another station ({}) is on air on the same group, sent by {} at {}: each listener hears only one of \
                 the two; stop one, or give it a different --group",
                beat.station, beat.name, from
            )));
        }
    }

    /// Joins another station that is on air.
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
            self.abandon_station();
        }
        self.become_following(from, beat, arrived);
        if !is_new {
            self.supplier.drop_former_loop();
        }
    }
}
