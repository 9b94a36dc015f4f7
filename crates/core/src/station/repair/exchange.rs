//! One node's part in repair: whom it asks for a missing frame, and which requests it answers.
//!
//! A missing frame comes from the node's own copy if possible. Otherwise the node asks the leader. While the leader is silent it asks the
//! heirs, so repair continues during an election.
//!
//! Every node that holds a frame (a *holder*) answers with the same packet, and only once the frame has been on air. No node repairs a
//! frame beyond the cover horizon, since the leader may have changed it.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::ops::Range;
use std::time::Duration;

use super::backlog::CutCredit;
use super::nack_scheduler::{NackScheduler, REORDER_WAIT};
use super::retransmission_budget::{Answer, Requester, Retransmitter};
use crate::playout::player::PREROLL;
use crate::playout::store::Missing;
use crate::station::flaws::{Flaw, Flaws};
use crate::station::roster::Roster;
use crate::station::timeline::KEPT_FRAMES;
use lanradio_wire::cut::Cut;
use lanradio_wire::election::SILENT_AFTER;
use lanradio_wire::repair::Nack;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, NodeId, StationId};

/// How many past frames are repaired: 10 s, twice the longest buffer.
pub(in crate::station) const WINDOW: u64 = KEPT_FRAMES;
/// How many holders are asked, besides the leader.
const MAX_HOLDERS: usize = 8;
/// A leader that was heard within this time is alive: it has sent the most recent frame.
const ALIVE_WITHIN: Duration = FRAME.saturating_add(REORDER_WAIT);
/// A leader that has been silent for this long is asked last.
const ASK_LAST_AFTER: Duration = SILENT_AFTER;

/// The requesting and the answering side of repair, for one station.
#[derive(Debug, Default)]
pub(in crate::station) struct Repair {
    requests: NackScheduler,
    answers: Retransmitter,
    cut_credit: CutCredit,
    /// Requests from subscribers, and those that a cut pays for. They are answered by unicast, and do not count against the shared retransmission budget.
    granted: BTreeSet<(FrameIndex, SocketAddr)>,
    ended: Option<Ended>,
}

/// The facts about a node that repair depends on.
#[derive(Clone, Copy, Debug)]
pub(in crate::station) struct View {
    pub(in crate::station) station: StationId,
    pub(in crate::station) node: NodeId,
    pub(in crate::station) stance: Stance,
    /// The newest frame that has been on air.
    pub(in crate::station) top: Option<FrameIndex>,
    /// One past the last frame for which this node's plan is certain.
    pub(in crate::station) settled_end: Option<FrameIndex>,
    /// The last cut in this node's plan.
    pub(in crate::station) cut: Cut,
    pub(in crate::station) buffer: Duration,
    pub(in crate::station) flaws: Flaws,
}

/// The node's role.
#[derive(Clone, Copy, Debug)]
pub(in crate::station) enum Stance {
    Following {
        leader: NodeId,
        addr: Option<SocketAddr>,
        heard_at: Instant,
    },
    Leading,
    /// The node follows no station, but may still be playing the last frames of one that has ended.
    Waiting,
    /// The node requests no repairs.
    Passive,
}

/// What the node has to do after [`Repair::handle_timeout`]. `P` is a media packet.
#[derive(Debug)]
pub(in crate::station) enum Action<P> {
    /// Give this packet from the node's own copy to the player.
    Play(P),
    /// Send this request.
    Request(SocketAddr, Nack),
    /// Send this packet to one node, or to the group.
    Answer(Option<SocketAddr>, P),
}

/// What a repair packet means to the node that received it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repaired {
    /// The packet must not be used: it comes from an unknown node or another station, or was sent to this node without a request.
    Refused,
    /// Other nodes requested it.
    Overheard,
    /// This node requested it.
    Asked {
        /// The time since the first request.
        after: Duration,
    },
}

/// A station that has ended. Its last frames are still being played, and can be lost like any others.
#[derive(Debug)]
struct Ended {
    /// When the last frame is played.
    played_at: Instant,
    /// The nodes to ask, as they were when the station ended.
    holders: Vec<SocketAddr>,
    top: Option<FrameIndex>,
    settled_end: Option<FrameIndex>,
}

impl Repaired {
    /// The time since this node first requested the packet, if it did.
    pub fn after(self) -> Option<Duration> {
        match self {
            Repaired::Asked { after } => Some(after),
            Repaired::Overheard | Repaired::Refused => None,
        }
    }
}

impl Repair {
    /// Records that a packet has arrived from another node, which shows that the network works.
    pub(in crate::station) fn handle_traffic(&mut self, now: Instant) {
        self.requests.handle_heard(now);
    }

    /// Replaces the list of frames that the player is missing.
    pub(in crate::station) fn handle_missing(&mut self, missing: &[Missing], now: Instant) {
        self.requests.handle_missing(missing, now);
    }

    /// Handles a repair packet for frame `index`. `group` is true if it was sent to the group rather than to this node.
    pub(in crate::station) fn handle_repair(
        &mut self,
        (from, index): (SocketAddr, FrameIndex),
        group: bool,
        (view, roster): (&View, &Roster),
        now: Instant,
    ) -> Repaired {
        let is_expected_sender = match view.stance {
            Stance::Following { addr, .. } => addr == Some(from),
            _ => self
                .ended
                .as_ref()
                .is_some_and(|ended| ended.holders.contains(&from)),
        };
        if !is_expected_sender && !roster.peers().any(|(_, peer)| peer.addr == from) {
            return Repaired::Refused;
        }
        self.handle_traffic(now);
        if group {
            self.answers.handle_group_repair(index, now);
        }
        match self.requests.handle_repair(index, from, group, now) {
            Some(after) => Repaired::Asked { after },
            None if group => Repaired::Overheard,
            None => Repaired::Refused,
        }
    }

    /// Queues another node's request.
    pub(in crate::station) fn handle_nack(
        &mut self,
        (from, nack): (SocketAddr, Nack),
        (view, roster): (&View, &Roster),
        now: Instant,
    ) {
        let requester = Requester {
            addr: from,
            is_known: roster.get(nack.node).is_some_and(|peer| peer.addr == from),
        };
        let repairable = self.repairable(view);
        self.cut_credit.handle_cut(view.cut);
        let is_paid =
            |index: &FrameIndex| requester.is_known && self.cut_credit.spend(from, *index);
        let (paid, unpaid): (Vec<_>, Vec<_>) = nack.frames().partition(is_paid);
        self.handle_granted(from, paid.into_iter());
        if !unpaid.is_empty() {
            self.answers
                .handle_nack(requester, unpaid.into_iter(), &repairable, now);
        }
    }

    /// Queues a subscriber's request, which has already been charged to that subscriber's own budget.
    pub(in crate::station) fn handle_granted(
        &mut self,
        from: SocketAddr,
        frames: impl Iterator<Item = FrameIndex>,
    ) {
        self.granted.extend(frames.map(|index| (index, from)));
    }

    /// The station has ended. Repair continues with the current holders until its last frame is played at `played_at`.
    pub(in crate::station) fn handle_end(
        &mut self,
        (view, roster): (&View, &Roster),
        played_at: Instant,
    ) {
        self.ended = Some(Ended {
            played_at,
            holders: self.holders(view, roster, false),
            top: view.top,
            settled_end: view.settled_end,
        });
    }

    /// Returns the requests and answers that are due. `holds` returns whether the node has a frame, and `packet` builds the frame's packet.
    pub(in crate::station) fn handle_timeout<P>(
        &mut self,
        (view, roster): (&View, &Roster),
        holds: impl Fn(FrameIndex) -> bool,
        packet: impl Fn(FrameIndex) -> Option<P>,
        now: Instant,
    ) -> Vec<Action<P>> {
        if let Some(top) = view.top {
            let needed = PREROLL + view.buffer.div_duration_f64(FRAME).ceil() as u64;
            // While the leader is heard, other nodes ask it first, so this node is only a backup.
            let stands_by = view.silence(now).is_some_and(|time| time < ASK_LAST_AFTER);
            self.answers.handle_on_air(top, needed, stands_by, now);
        }
        let mut actions = if self.may_request(view, now) {
            self.request(view, roster, &packet, now)
        } else {
            Vec::new()
        };
        let repairable = self.repairable(view);
        let can_answer = |index| repairable.contains(&index) && holds(index);
        let granted = std::mem::take(&mut self.granted).into_iter();
        let granted = granted
            .filter(|(index, _)| can_answer(*index))
            .map(|(index, to)| Answer {
                index,
                to: Some(to),
            });
        for answer in granted.chain(self.answers.answers(can_answer, now)) {
            actions.extend(packet(answer.index).map(|packet| Action::Answer(answer.to, packet)));
        }
        actions
    }

    /// The number of requests that exceeded the budget since the last call.
    pub(in crate::station) fn take_refused(&mut self) -> u64 {
        self.answers.take_refused()
    }

    /// When the next request or answer is due.
    pub(in crate::station) fn poll_timeout(&self, view: &View, now: Instant) -> Option<Instant> {
        let request = self
            .requests
            .poll_timeout()
            .filter(|_| self.may_request(view, now));
        request.into_iter().chain(self.answers.poll_timeout()).min()
    }

    fn may_request(&self, view: &View, now: Instant) -> bool {
        match view.stance {
            Stance::Following { .. } | Stance::Leading => true,
            Stance::Waiting => self
                .ended
                .as_ref()
                .is_some_and(|ended| now < ended.played_at),
            Stance::Passive => false,
        }
    }

    /// Takes the backlog and the frames that are due from the node's own copy, and requests the rest from one holder.
    fn request<P>(
        &mut self,
        view: &View,
        roster: &Roster,
        packet: impl Fn(FrameIndex) -> Option<P>,
        now: Instant,
    ) -> Vec<Action<P>> {
        let settled_end = self.settled_end(view);
        let mut actions = Vec::new();
        let mut take_own = |requests: &mut NackScheduler, index: FrameIndex| {
            let Some(packet) = (index < settled_end).then(|| packet(index)).flatten() else {
                return false;
            };
            requests.handle_found(index);
            actions.push(Action::Play(packet));
            true
        };
        for index in Vec::from_iter(self.requests.backlog()) {
            take_own(&mut self.requests, index);
        }
        let mut missing = self.requests.due(now);
        missing.retain(|index| !take_own(&mut self.requests, *index));
        if missing.is_empty() {
            return actions;
        }
        let is_silent = view.silence(now).is_some_and(|time| time > ASK_LAST_AFTER);
        let holders = self.holders(view, roster, is_silent);
        let live_leader = match view.stance {
            Stance::Following { addr, heard_at, .. } if now.since(heard_at) < ALIVE_WITHIN => addr,
            _ => None,
        };
        let holder = self.requests.choose(&holders, live_leader, now);
        self.requests.handle_asked(&missing, holder, now);
        if let Some(holder) = holder {
            for nack in Nack::of(view.station, view.node, &missing) {
                actions.push(Action::Request(holder, nack));
            }
        }
        actions
    }

    /// The nodes to ask, best first. The leader comes first, or last if it `is_silent`.
    fn holders(&self, view: &View, roster: &Roster, is_silent: bool) -> Vec<SocketAddr> {
        let Stance::Following { leader, addr, .. } = view.stance else {
            return self
                .ended
                .as_ref()
                .map_or_else(Vec::new, |ended| ended.holders.clone());
        };
        let heirs = roster
            .heirs()
            .iter()
            .filter(|heir| **heir != view.node && **heir != leader)
            .filter_map(|heir| roster.get(*heir));
        let others = roster
            .peers()
            .filter(|(id, peer)| *id != leader && peer.readiness.complete)
            .map(|(_, peer)| peer);
        let mut holders = Vec::new();
        for peer in heirs.chain(others).filter(|peer| !peer.fell_silent) {
            if holders.len() < MAX_HOLDERS && !holders.contains(&peer.addr) {
                holders.push(peer.addr);
            }
        }
        if let Some(leader) = addr {
            holders.insert(if is_silent { holders.len() } else { 0 }, leader);
        }
        holders
    }

    /// The frames that this node repairs for others: those that were recently on air and cannot have changed.
    fn repairable(&self, view: &View) -> Range<FrameIndex> {
        let Some(top) = view.top.or_else(|| self.ended.as_ref()?.top) else {
            return Range::default();
        };
        if view.flaws.has(Flaw::RepairsTheFuture) {
            return top.minus(WINDOW)..top.plus(WINDOW);
        }
        top.minus(WINDOW)..self.settled_end(view).min(top.plus(1))
    }

    fn settled_end(&self, view: &View) -> FrameIndex {
        let end = match (view.stance, &self.ended) {
            (Stance::Waiting, Some(ended)) => ended.settled_end,
            _ => view.settled_end,
        };
        end.unwrap_or_default()
    }
}

impl View {
    /// The time since a follower last heard its leader.
    fn silence(&self, now: Instant) -> Option<Duration> {
        match self.stance {
            Stance::Following { heard_at, .. } => Some(now.since(heard_at)),
            _ => None,
        }
    }
}
