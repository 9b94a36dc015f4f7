//! A follower's handling of its leader's messages.
//!
//! Only progress is a sign of life: a leader that repeats itself is none (trace 3). What is followed is what the leader itself said: its
//! newest packet, with the plan that it named, is the *base* from which covers are counted.

use std::net::SocketAddr;
use std::time::Duration;

use super::roles::Role;
use super::succession::Relation;
use super::{Event, Node, Output, Verdict};
use crate::station::election::Election;
use crate::station::flaws::Flaw;
use crate::station::rejections::Doubt;
use lanradio_wire::control::{Heartbeat, Message, State};
use lanradio_wire::election::{CLAIM_AFTER, GRACE, MAX_HEIRS, Offer};
use lanradio_wire::ids::Slot;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, Term, at_port};

/// So many cover horizons may a leader that is known, or a packet, be ahead of what was heard.
const HORIZONS: u64 = 8;

/// Solo packets are a last resort, for those that hear no leader.
const SOLO: Verdict = Verdict::Refused("solo");

impl Node {
    /// This node's place among the heirs of the leader that it follows; [`MAX_HEIRS`] if it has none.
    pub(super) fn rank(&self) -> usize {
        let heirs = self.session.roster.heirs();
        let rank = heirs.iter().position(|heir| *heir == self.config.node);
        rank.unwrap_or(MAX_HEIRS)
    }

    /// A packet of this station was heard by a follower or a leader.
    pub(super) fn handle_station_media(
        &mut self,
        packet: &MediaPacket<'_>,
        arrived: Instant,
    ) -> Verdict {
        let element = packet.element;
        let index = self.session.numbering.index(element.index_high, packet.seq);
        let solo = element.flags.has(Flags::SOLO);
        let cover = element.flags.has(Flags::COVER);
        let unbelieved = self.compare(element.term, element.plan);
        match &self.role {
            Role::Following(_) => {}
            Role::Leading(_) => {
                self.handle_media_as_leader(element.term, index, solo || cover);
                return if solo { SOLO } else { unbelieved };
            }
            _ => return Verdict::Unknown,
        }
        let stands_in = solo || cover;
        if !self.can_be(index, HORIZONS, arrived)
            || stands_in && self.is_cover_early(index, arrived)
        {
            self.refuse(Doubt::Frame, None);
            return if solo { SOLO } else { unbelieved };
        }
        // Any packet of a frame suppresses covers of it (trace 11).
        let Role::Following(following) = &mut self.role else {
            return Verdict::Unknown;
        };
        if solo {
            if arrived.since(following.heard_at) < CLAIM_AFTER {
                return SOLO;
            }
            self.session.history.count(index, packet.payload.len());
            return Verdict::Followed;
        }
        match self.classify_term(element.term, !cover, arrived) {
            Relation::Stale => return unbelieved,
            Relation::Rival => {
                if !self.is_cover_early(index, arrived) {
                    self.session.history.count(index, packet.payload.len());
                }
                return unbelieved;
            }
            Relation::Adopt => {
                let leader = NodeId(u64::from(element.term.leader) << 32);
                let counter = element.term.counter;
                self.adopt(Term { counter, leader }, arrived);
            }
            Relation::Followed => {}
        }
        if cover {
            self.session.history.count(index, packet.payload.len());
            if self.has(Flaw::CoverIsLife) {
                self.sign_of_life(arrived);
            }
            return Verdict::Followed;
        }
        let Role::Following(following) = &self.role else {
            return Verdict::Unknown;
        };
        let idle = following.idle_frames;
        let slot = (self
            .session
            .numbering
            .slot(Slot(index.0 + idle), packet.timestamp))
        .filter(|slot| slot.0 < index.0 + idle + (1 << 20));
        let digest = self.session.plan.digest();
        if slot.is_some_and(|slot| self.is_early(index, slot, arrived)) {
            self.refuse(Doubt::Frame, None);
            return Verdict::Unknown;
        }
        self.session.history.count(index, packet.payload.len());
        let Role::Following(following) = &mut self.role else {
            return Verdict::Unknown;
        };
        if following.highest.is_some_and(|highest| index <= highest) {
            return Verdict::Followed; // a repetition, or reordered: no progress
        }
        following.highest = Some(index);
        following.newest = Some((index, element.plan));
        following.is_idle = false;
        if element.plan == digest {
            following.base = following.newest;
        }
        if let Some(slot) = slot {
            following.frame_arrivals.handle_arrival(slot, arrived);
        }
        self.sign_of_life(arrived);
        Verdict::Followed
    }

    /// A heartbeat of this station was heard by a follower. Answers whether it is the newest of the leader that is followed.
    pub(super) fn handle_heartbeat_as_follower(
        &mut self,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) -> bool {
        let last = beat.next.0.checked_sub(1).map(FrameIndex);
        // What a leader says first is judged by nothing that it said before: its frames go on where others were heard.
        let is_first = !self.has_heard_beats_of(beat.term);
        let horizons = if is_first { 1 } else { HORIZONS };
        if let Some(last) = last.filter(|last| !self.can_be(*last, horizons, arrived))
            && !self.agrees_on_far(last, beat)
        {
            self.refuse(Doubt::Frame, Some(from));
            self.abandon_leader();
            return false;
        }
        match self.classify_term(beat.term.short(), true, arrived) {
            Relation::Stale => {
                self.tell_stale(from, beat, arrived);
                self.abandon_leader();
                return false;
            }
            Relation::Rival => return false,
            Relation::Adopt => self.adopt(beat.term, arrived),
            Relation::Followed => {}
        }
        let (digest, me, eligible) = (
            self.session.plan.digest(),
            self.config.node,
            self.session.standing.eligible,
        );
        if !self.check_heartbeat(from, beat, arrived) {
            return false; // trace 6
        }
        let Role::Following(following) = &mut self.role else {
            return false;
        };
        following.term = beat.term;
        let succession = &beat.succession;
        let http_port = Some(succession.http_port).filter(|port| *port != 0);
        following.addr = Some(from);
        following.http = http_port.map(|port| at_port(from, port));
        let what = |offer: Option<Offer>| offer.map(|offer| (offer.successor, offer.first));
        if what(following.offer) != what(succession.offer) {
            following.offered_at = Some(arrived);
        }
        following.offer = succession.offer;
        let is_named = succession.offer.is_some_and(|offer| offer.successor == me);
        following.has_accepted = is_named && (eligible || following.has_accepted);
        if let Some(run) = beat.run {
            following.idle_frames = run.starts_at.0.saturating_sub(run.first.0);
        }
        following.quorum = succession.quorum;
        following.edition = succession.version;
        following.is_bridged = succession.is_bridged();
        following.buffer = Duration::from_millis(u64::from(beat.buffer_ms));
        following.is_idle = beat.state != State::Playing;
        following
            .heartbeat_arrivals
            .handle_sample(beat.sent_at_us, arrived);
        if beat.state == State::Idle {
            // Clocks drift apart in a long pause, and no packet says by how much.
            following.frame_arrivals.reset();
        }
        let progress = last > following.highest;
        following.highest = following.highest.max(last);
        if progress || following.newest.is_none() || following.is_idle {
            let index = last
                .unwrap_or(FrameIndex(0))
                .max(following.highest.unwrap_or_default());
            following.newest = Some((index, beat.plan));
            if beat.plan == digest {
                following.base = following.newest;
            }
        } else if let Some((_, plan)) = following
            .newest
            .as_mut()
            .filter(|(index, _)| Some(*index) == last)
        {
            *plan = beat.plan; // the plan has changed since that packet
        }
        // Frames beyond what covers can explain come from a part of the network that played on while this leader's part was paused.
        if let Some(highest) = following.highest
            && (is_first
                || self.session.history.top() > Some(highest.plus(2 * super::CUSHION_FRAMES)))
        {
            self.session.history.forget_after(highest);
        }
        self.session.roster.set_heirs(&succession.heirs);
        self.session.roster.handle_leader(beat, from, self.latest);
        if let Some(last) = last {
            self.session.history.insert(last);
        }
        if let State::Over(reason) = beat.state {
            self.tell(Event::OffAir { reason });
            self.handle_station_end(reason);
            return true;
        }
        if progress || beat.state == State::Idle {
            self.sign_of_life(arrived);
        }
        self.confirm(from, beat);
        true
    }

    /// The leader is alive: nobody covers, nobody claims.
    fn sign_of_life(&mut self, arrived: Instant) {
        self.stop_covering();
        let Role::Following(following) = &mut self.role else {
            return;
        };
        following.heard_at = following.heard_at.max(arrived);
        following.election = Election::default();
        self.session.sync.set_candidate(None);
        following
            .rival
            .take_if(|rival| arrived.since(rival.since) > GRACE * 5);
    }

    /// Sends a control message to one node or to the group.
    pub(super) fn send_control(&mut self, to: Option<SocketAddr>, message: Message) {
        self.outputs.push_back(Output::Control { to, message });
    }
}
