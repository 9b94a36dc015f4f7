//! Live sound on air.
//!
//! The node with the live input becomes the leader, so the buffer covers the whole path and repair works as usual.
//!
//! A follower with live sound asks for the lead, and is handed it; of two, the newer one has it. Nobody can cover live sound. So heirs wait
//! a little longer than usual, and then send what was interrupted, as they would plan it if they led.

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

/// For so long a frame waits for its last samples.
const WAITS: Duration = Duration::from_millis(50);
/// How soon it is looked whether they have come.
const LOOK_AGAIN: Duration = Duration::from_millis(2);
/// So long after it was due, a live frame is covered: longer than it [`WAITS`].
pub(super) const COVERED_AFTER: Duration = Duration::from_millis(60);
/// How soon the lead is asked for again.
const ASK_AGAIN: Duration = Duration::from_millis(100);
/// What has not been copied by then is not waited for: of a radio, nobody holds the next 5 s.
const COPIES_WITHIN: Duration = Duration::from_millis(500);
/// A leader that has not handed over by then is told of.
const UNHEEDED_AFTER: Duration = Duration::from_secs(10);

/// Sound that comes in at this node.
#[derive(Debug)]
pub(super) struct Live {
    title: String,
    since: Instant,
    ask_at: Instant,
    /// When it is told that the leader does not hand over.
    warn_at: Option<Instant>,
}

impl Node {
    /// Whether something may still come from here that is in no list. Until then a station that this node leads does not end by itself, and
    /// after one that it follows it founds its own.
    pub fn set_staying(&mut self, stays: bool) {
        self.timers.is_due |= std::mem::replace(&mut self.stays, stays) != stays;
    }

    /// Live sound with this title comes in here; or none.
    pub fn set_live(&mut self, title: Option<&str>, now: Instant) {
        if self.live.is_some() != title.is_some() {
            self.live = title.map(|title| Live {
                title: clip(title, MAX_TEXT_BYTES).to_owned(),
                since: now,
                ask_at: now,
                warn_at: Some(now + UNHEEDED_AFTER),
            });
            self.timers.is_due = true;
        }
    }

    /// Whether live sound comes in here, on air or not.
    pub fn has_live(&self) -> bool {
        self.live.is_some()
    }

    /// Whether this node has live sound, and has had the time to copy what that interrupts.
    pub(super) fn is_live_ready(&self) -> bool {
        self.live
            .as_ref()
            .is_some_and(|live| self.latest.since(live.since) >= COPIES_WITHIN)
    }

    /// Asks the leader to hand over; answers when to ask again.
    pub(super) fn ask_for_lead(&mut self) -> Option<Instant> {
        let (now, live) = (self.latest, self.live.as_mut()?);
        live.warn_at
            .take_if(|_| self.session.plan.timeline.is_live());
        let Role::Following(following) = &self.role else {
            return None;
        };
        if now < live.ask_at {
            return Some(live.ask_at);
        }
        live.ask_at = now + ASK_AGAIN;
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
        Some(now + ASK_AGAIN)
    }

    /// Another node has live sound.
    pub(super) fn handle_lead_request(&mut self, from: SocketAddr, request: &LeadRequest) {
        let is_known = self
            .session
            .roster
            .get(request.node)
            .is_some_and(|peer| peer.addr == from);
        // By more than a request may have been on its way, or two would hand over to each other for ever.
        let theirs = Duration::from_millis(request.live_for_ms).saturating_add(COPIES_WITHIN);
        let is_newer = self
            .live
            .as_ref()
            .is_none_or(|live| theirs < self.latest.since(live.since));
        let can_go_on =
            (request.station, request.plan) == (self.config.station, self.session.plan.digest());
        if let Role::Leading(leader) = &mut self.role
            && leader.leaving.is_none()
            && is_known
            && is_newer
            && can_go_on
        {
            leader.leaving = Some(Leaving {
                makes_way_for: Some(request.node),
                ..Leaving::default()
            });
            self.timers.is_due = true;
        }
    }

    /// Begins or ends live sound on the timeline, as it does here.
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

    /// The leader before this one has sent live sound up to `end`, and the term begins with `first`. What lies between was covered.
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
                self.role
                    .leader_mut()
                    .into_iter()
                    .for_each(|leader| leader.planner.handle_lost_music());
            }
            None => {}
        }
    }

    /// The timeline by which this follower covers live sound; none if there is no such sound.
    pub(super) fn timeline_after_live(&self, frames: &dyn Frames) -> Option<Timeline> {
        let (Role::Following(following), plan) = (&self.role, &self.session.plan) else {
            return None;
        };
        let last = following.highest.filter(|_| plan.timeline.is_live())?;
        Some(after_live(plan, last.plus(1), frames))
    }

    /// Whether frame `index` waits a moment for its samples. Listeners have a buffer: late is better than silent.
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
            && self.latest.since(since) < WAITS;
        leader.live_awaited = waits.then_some((since, self.latest + LOOK_AGAIN));
        waits
    }
}
