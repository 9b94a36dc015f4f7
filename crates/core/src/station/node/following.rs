//! A follower's handling of its leader's messages.
//!
//! Only progress counts as a sign of life, so a leader that repeats itself counts as silent (trace 3). Only the leader's own packets
//! advance a follower's state. The newest of them, with the plan that it names, is the *base* from which the cover horizon is counted.

use std::net::SocketAddr;
use std::time::Duration;

use super::roles::Role;
use super::succession::Relation;
use super::{Event, Node, Output, Verdict};
use crate::station::election::Election;
use crate::station::flaws::Flaw;
use crate::station::rejections::Rejection;
use lanradio_wire::control::{Heartbeat, Message, State};
use lanradio_wire::election::{CLAIM_AFTER, GRACE, MAX_HEIRS, Offer};
use lanradio_wire::ids::Slot;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, Term, at_port};

/// By how many cover horizons a packet, or a known leader's heartbeat, may be ahead of the newest frame heard.
const HORIZONS: u64 = 8;

/// The verdict on solo packets, which are a last resort for nodes that hear no leader.
const SOLO: Verdict = Verdict::Refused("solo");

impl Node {
    /// This node's rank among its leader's heirs; [`MAX_HEIRS`] if it is not an heir.
    pub(super) fn rank(&self) -> usize {
        let heirs = self.session.roster.heirs();
        let rank = heirs.iter().position(|heir| *heir == self.config.node);
        rank.unwrap_or(MAX_HEIRS)
    }

    /// Handles a media packet of this station, as a follower or as a leader.
    pub(super) fn handle_station_media(
        &mut self,
        packet: &MediaPacket<'_>,
        arrived: Instant,
    ) -> Verdict {
        let element = packet.element;
        let index = self.session.numbering.index(element.index_high, packet.seq);
        let solo = element.flags.has(Flags::SOLO);
        let cover = element.flags.has(Flags::COVER);
        let by_term = self.compare(element.term, element.plan);
        match &self.role {
            Role::Following(_) => {}
            Role::Leading(_) => {
                self.handle_media_as_leader(element.term, index, solo || cover);
                return if solo { SOLO } else { by_term };
            }
            _ => return Verdict::Unknown,
        }
        let stands_in = solo || cover;
        if !self.is_plausible_index(index, HORIZONS, arrived)
            || stands_in && self.is_cover_early(index, arrived)
        {
            self.refuse(Rejection::Frame, None);
            return if solo { SOLO } else { by_term };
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
            Relation::Stale => return by_term,
            Relation::Rival => {
                if !self.is_cover_early(index, arrived) {
                    self.session.history.count(index, packet.payload.len());
                }
                return by_term;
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
        let slot = self
            .session
            .numbering
            .slot(Slot(index.0 + idle), packet.timestamp)
            .filter(|slot| slot.0 < index.0 + idle + (1 << 20));
        let digest = self.session.plan.digest();
        if slot.is_some_and(|slot| self.is_early(index, slot, arrived)) {
            self.refuse(Rejection::Frame, None);
            return Verdict::Unknown;
        }
        self.session.history.count(index, packet.payload.len());
        let Role::Following(following) = &mut self.role else {
            return Verdict::Unknown;
        };
        if following.highest.is_some_and(|highest| index <= highest) {
            return Verdict::Followed; // a duplicate or a reordered packet is not progress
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

    /// Handles a heartbeat of this station, as a follower. Returns true if it is the followed leader's newest.
    pub(super) fn handle_heartbeat_as_follower(
        &mut self,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) -> bool {
        let last = beat.next.0.checked_sub(1).map(FrameIndex);
        // A leader's first heartbeat has no earlier one to be checked against, so it must continue closely from the frames already heard.
        let is_first = !self.has_heartbeat_of(beat.term);
        let horizons = if is_first { 1 } else { HORIZONS };
        if let Some(last) = last.filter(|last| !self.is_plausible_index(*last, horizons, arrived))
            && !self.confirms_far_heartbeat(last, beat)
        {
            self.refuse(Rejection::Frame, Some(from));
            self.abandon_leader();
            return false;
        }
        match self.classify_term(beat.term.short(), true, arrived) {
            Relation::Stale => {
                self.send_stale(from, beat, arrived);
                self.abandon_leader();
                return false;
            }
            Relation::Rival => return false,
            Relation::Adopt => self.adopt(beat.term, arrived),
            Relation::Followed => {}
        }
        let digest = self.session.plan.digest();
        let me = self.config.node;
        let eligible = self.session.standing.eligible;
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
        let identity = |offer: Option<Offer>| offer.map(|offer| (offer.successor, offer.first));
        if identity(following.offer) != identity(succession.offer) {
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
            // Clocks drift apart during a long pause, and there are no frames to measure the drift.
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

    /// Records that the leader is alive, which ends covering and any candidacy.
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
