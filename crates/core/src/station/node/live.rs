//! Live sound on air.
//!
//! The node with the live input becomes the leader, so the buffer covers the whole path and repair works as usual.
//!
//! A follower with live sound requests the lead, and the leader hands over. If two nodes have live sound, the newer one wins. Live sound
//! cannot be covered, so heirs wait a little longer than usual and then send the interrupted music, as they would plan it if they led.

use std::net::SocketAddr;
use std::time::Duration;

use super::leader::Leaving;
use super::roles::Role;
use super::{Event, Frames, Node};
use crate::station::planner::after_live;
use crate::station::timeline::Timeline;
use lanradio_wire::control::{MAX_TEXT_BYTES, Message};
use lanradio_wire::election::LeadRequest;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, clip};

/// How long a frame waits for its last samples.
const SAMPLE_TIMEOUT: Duration = Duration::from_millis(50);
/// The interval between checks for those samples.
const SAMPLE_POLL_INTERVAL: Duration = Duration::from_millis(2);
/// How long after its due time a live frame is covered. It exceeds [`SAMPLE_TIMEOUT`].
pub(super) const COVERED_AFTER: Duration = Duration::from_millis(60);
/// The interval between requests for the lead.
const REQUEST_INTERVAL: Duration = Duration::from_millis(100);
/// How long a node with live sound waits to copy the music that it interrupts. The next 5 s of a radio stream can never be copied.
const COPY_TIMEOUT: Duration = Duration::from_millis(500);
/// The user is warned if the leader has not handed over within this time.
const WARN_AFTER: Duration = Duration::from_secs(10);

/// The live input of this node.
#[derive(Debug)]
pub(super) struct Live {
    title: String,
    since: Instant,
    ask_at: Instant,
    /// When to warn that the leader does not hand over.
    warn_at: Option<Instant>,
}

impl Node {
    /// Sets whether this node may still produce sound that is not in the queue. While it may, a station that it leads does not end by
    /// itself, and when a station that it follows ends, it founds its own.
    pub fn set_staying(&mut self, stays: bool) {
        self.timers.is_due |= std::mem::replace(&mut self.stays, stays) != stays;
    }

    /// Starts the live input with this title, or stops it with `None`.
    pub fn set_live(&mut self, title: Option<&str>, now: Instant) {
        if self.live.is_some() != title.is_some() {
            self.live = title.map(|title| Live {
                title: clip(title, MAX_TEXT_BYTES).to_owned(),
                since: now,
                ask_at: now,
                warn_at: Some(now + WARN_AFTER),
            });
            self.timers.is_due = true;
        }
    }

    /// Whether this node has live input, on air or not.
    pub fn has_live(&self) -> bool {
        self.live.is_some()
    }

    /// Whether this node has live input, and has had time to copy the music that it interrupts.
    pub(super) fn is_live_ready(&self) -> bool {
        self.live
            .as_ref()
            .is_some_and(|live| self.latest.since(live.since) >= COPY_TIMEOUT)
    }

    /// Asks the leader to hand over. Returns when to ask again.
    pub(super) fn ask_for_lead(&mut self) -> Option<Instant> {
        let now = self.latest;
        let live = self.live.as_mut()?;
        live.warn_at
            .take_if(|_| self.session.plan.timeline.is_live());
        let Role::Following(following) = &self.role else {
            return None;
        };
        if now < live.ask_at {
            return Some(live.ask_at);
        }
        live.ask_at = now + REQUEST_INTERVAL;
        let warns = live.warn_at.take_if(|at| now >= *at).is_some();
        let request = LeadRequest {
            station: self.config.station,
            node: self.config.node,
            plan: self.session.plan.digest(),
            live_for_ms: now.since(live.since).as_millis() as u64,
        };
        if self.session.standing.eligible && following.addr.is_some() {
            self.send_control(following.addr, Message::Lead(request));
        }
        if warns {
            let leader = self.leader_name();
            self.tell(Event::Warning(format!("the live input is waiting because {leader} does not hand over the station: update lanradio on that \
             computer, or run lanradio doctor")));
        }
        Some(now + REQUEST_INTERVAL)
    }

    /// Starts a handover to a node with live sound, unless this node's own is newer.
    pub(super) fn handle_lead_request(&mut self, from: SocketAddr, request: &LeadRequest) {
        let is_known = self
            .session
            .roster
            .get(request.node)
            .is_some_and(|peer| peer.addr == from);
        // The other input must be newer by more than a request's transit time, or two nodes would hand over to each other for ever.
        let theirs = Duration::from_millis(request.live_for_ms).saturating_add(COPY_TIMEOUT);
        let is_newer = self
            .live
            .as_ref()
            .is_none_or(|live| theirs < self.latest.since(live.since));
        let has_same_plan =
            (request.station, request.plan) == (self.config.station, self.session.plan.digest());
        if let Role::Leading(leader) = &mut self.role
            && leader.leaving.is_none()
            && is_known
            && is_newer
            && has_same_plan
        {
            leader.leaving = Some(Leaving {
                makes_way_for: Some(request.node),
                ..Leaving::default()
            });
            self.timers.is_due = true;
        }
    }

    /// Starts or ends live sound on the timeline, to match this node's input.
    pub(super) fn schedule_live(&mut self, frames: &dyn Frames) {
        if self.live.is_some() != self.session.plan.timeline.is_live() {
            let live = self
                .live
                .as_ref()
                .map(|live| (live.title.clone(), self.config.name.clone()));
            let live = live.as_ref().map(|(title, artist)| (&**title, &**artist));
            self.with_planner(frames, |planning| planning.switch_live(live));
        }
    }

    /// Ends the previous leader's live sound, which it sent up to `end`. This term begins at `first`, and the frames between were covered.
    pub(super) fn inherit_live(&mut self, end: FrameIndex, first: FrameIndex) {
        if !self.session.plan.timeline.is_live() {
            return;
        }
        self.session
            .plan
            .timeline
            .end_live(if self.live.is_some() { first } else { end });
        match &self.live {
            Some(live) => self
                .session
                .plan
                .timeline
                .append_live(&live.title, &self.config.name),
            None if self.session.plan.is_exhausted() => {
                if let Some(leader) = self.role.leader_mut() {
                    leader.planner.handle_lost_music();
                }
            }
            None => {}
        }
    }

    /// The timeline with which this follower covers for a leader's live sound; `None` if there is no live sound.
    pub(super) fn timeline_after_live(&self, frames: &dyn Frames) -> Option<Timeline> {
        let Role::Following(following) = &self.role else {
            return None;
        };
        let plan = &self.session.plan;
        let last = following.highest.filter(|_| plan.timeline.is_live())?;
        Some(after_live(plan, last.plus(1), frames))
    }

    /// Whether frame `index` should wait briefly for its samples. Listeners have a buffer, so a late frame is better than silence.
    pub(super) fn awaits_live(&mut self, index: FrameIndex, frames: &dyn Frames) -> bool {
        let Role::Leading(leader) = &mut self.role else {
            return false;
        };
        let since = leader
            .live_awaited
            .take()
            .map_or(self.latest, |(since, _)| since);
        let waits = self.session.plan.timeline.is_live_at(index)
            && frames.is_live_late()
            && self.latest.since(since) < SAMPLE_TIMEOUT;
        leader.live_awaited = waits.then_some((since, self.latest + SAMPLE_POLL_INTERVAL));
        waits
    }
}
