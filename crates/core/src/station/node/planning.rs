//! The node's side of `station::planner`: it supplies the state of the transmission, and carries out the planner's notices.

use std::net::SocketAddr;
use std::ops::Range;
use std::time::Duration;

use super::roles::Role;
use super::{Event, Frames, Node, Output, ProposalFormat};
use crate::station::flaws::Flaw;
use crate::station::planner::{self, Air, Notice, PLANNED_FRAMES, Planning};
use crate::station::queue::{MAX_ENTRIES, Op, ProposalError};
use crate::station::replication::Peers;
use lanradio_wire::command::Hush;
use lanradio_wire::control::Message;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, Slot};

/// How many copies of a Hush are sent, since any of them can be lost.
const HUSH_COPIES: u32 = 3;
/// The interval between those copies.
const HUSH_INTERVAL: Duration = Duration::from_millis(10);

impl Node {
    /// Accepts operations that another node proposes. They are applied in the next turn.
    ///
    /// # Errors
    /// Returns the reason why the proposal is refused.
    pub fn handle_proposal(
        &mut self,
        format: ProposalFormat,
        bytes: &[u8],
        now: Instant,
    ) -> Result<(), ProposalError> {
        self.latest = self.latest.max(now);
        let result = self.accept_proposal(format, bytes);
        match result {
            Err(ProposalError::Malformed(_)) => self.count_rejected("submission_malformed"),
            Err(ProposalError::Full | ProposalError::Busy) => {
                self.count_rejected("submission_full")
            }
            Err(ProposalError::Stranger) => self.count_rejected("submission_stranger"),
            Err(ProposalError::NotLeading) => {}
            Ok(()) => self.timers.is_due = true,
        }
        result
    }

    /// The number of the request whose songs this node shuffles again in every lap while it leads.
    pub fn shuffled_request(&self) -> Option<u64> {
        self.shuffled_request
    }

    /// Sets [`Node::shuffled_request`]. The request must have asked for a shuffled loop.
    pub(crate) fn set_shuffled_request(&mut self, number: Option<u64>) {
        self.shuffled_request = number;
    }

    fn accept_proposal(
        &mut self,
        format: ProposalFormat,
        bytes: &[u8],
    ) -> Result<(), ProposalError> {
        let queue = self.session.plan.queue();
        let peers = self.peers();
        let proposal = format.decode(bytes, queue, |node| peers.is_present(node))?;
        if proposal.node == self.config.node {
            return Err(ProposalError::Malformed(bytes.len()));
        }
        let is_stranger = !peers.is_present(proposal.node);
        let only_adds =
            !proposal.ops.is_empty() && proposal.ops.iter().all(|op| matches!(op, Op::Add(..)));
        let is_full = only_adds && queue.len() >= MAX_ENTRIES;
        // A leader that waits to leave may need its heir to hold a growing song, so the encoder must be able to finish it. A sender
        // that is leaving too needs its songs in the queue, or nobody would copy them.
        let is_awaited = || {
            proposal.leaves
                || queue
                    .encoded()
                    .any(|entry| entry.is_encoded_by(proposal.node))
        };
        let is_frozen = self.is_handing_over() || self.is_leaving() && !is_awaited();
        match &mut self.role {
            Role::Leading(_) if is_frozen => Err(ProposalError::NotLeading),
            Role::Leading(_) if is_stranger => Err(ProposalError::Stranger),
            Role::Leading(_) if is_full => Err(ProposalError::Full),
            Role::Leading(leader) => leader.planner.handle_proposal(proposal),
            _ => Err(ProposalError::NotLeading),
        }
    }

    /// Runs one step of the planner. Returns `None` if this node does not lead, or if the plan is frozen for a handover.
    pub(super) fn with_planner<T>(
        &mut self,
        frames: &dyn Frames,
        step: impl FnOnce(&mut Planning<'_>) -> T,
    ) -> Option<T> {
        let air = self.air().filter(|_| !self.is_handing_over())?;
        let Role::Leading(leader) = &mut self.role else {
            return None;
        };
        let session = &mut self.session;
        let peers = Peers {
            me: self.config.node,
            roster: &session.roster,
            leader_api: None,
            now: self.latest,
        };
        let mut planning =
            leader
                .planner
                .work(&mut session.plan, (&session.copier, peers), frames, air);
        let result = step(&mut planning);
        if self.flaws.has(Flaw::DropsUnavailableSongs) {
            let author = leader.planner.author();
            let gone = session.plan.queue().state().gone.clone();
            for owner in gone {
                session.plan.apply(author, Op::Evict(owner));
            }
        }
        while let Some(notice) = self
            .role
            .leader_mut()
            .and_then(|leader| leader.planner.poll_notice())
        {
            self.handle_planner_notice(notice);
        }
        Some(result)
    }

    /// Gives the leader's plan a new digest if it has changed.
    pub(super) fn publish(&mut self) {
        if self.role.leader().is_some() {
            self.session.plan.publish();
            #[cfg(debug_assertions)]
            if self.has(Flaw::VersionNotDigest) {
                self.session.plan.name_by_version();
            }
        }
    }

    /// Where the station ends, if that is known.
    pub(super) fn known_end(&self) -> Option<FrameIndex> {
        planner::known_end(&self.session.plan, self.stays)
    }

    /// The frame that users are hearing.
    pub(super) fn heard(&self) -> FrameIndex {
        let buffer = self.station_buffer().unwrap_or(self.session.buffer);
        let frames = buffer.as_micros() / FRAME.as_micros();
        let first = self
            .session
            .plan
            .timeline
            .spans()
            .front()
            .map(|span| span.first);
        self.play_position()
            .minus(frames as u64 + 1)
            .max(first.unwrap_or_default())
    }

    /// Returns whether the Hush comes from the followed leader, and is therefore to be obeyed.
    pub(super) fn handle_hush(&mut self, from: SocketAddr, hush: &Hush) -> bool {
        let Role::Following(following) = &self.role else {
            return false;
        };
        let is_from_leader = (following.addr, following.term, self.config.station)
            == (Some(from), hush.term, hush.station);
        // The leader may be ahead of the frames heard from it, but never by more than it schedules.
        let is_plausible =
            is_from_leader && hush.until <= self.play_position().plus(2 * PLANNED_FRAMES);
        if is_plausible {
            self.session.hushed = hush.from..hush.until;
        }
        is_plausible
    }

    fn air(&self) -> Option<Air> {
        let Role::Leading(leader) = &self.role else {
            return None;
        };
        let next = leader.next();
        let last_slot = self
            .session
            .plan
            .timeline
            .slot(next.minus(1))
            .unwrap_or(Slot(next.0));
        Some(Air {
            next,
            unsent: next.max(self.first_to_lead()),
            heard: self.heard(),
            hushed: self.session.hushed.clone(),
            is_idle: leader.is_idle(),
            silent_slots: leader.clock.slot(self.latest).0.saturating_sub(last_slot.0),
            is_announced: !leader.is_idle() && leader.number > 0,
            leaves: leader.leaves(),
            stays: self.stays,
            has_live: self.live.is_some(),
            shuffled_request: self.shuffled_request,
        })
    }

    fn handle_planner_notice(&mut self, notice: Notice) {
        match notice {
            Notice::Hush(frames) => self.send_hush(frames),
            Notice::LiveSkipped => {
                self.live = None;
                self.tell(Event::LiveSkipped);
            }
            Notice::Retitled(song) => {
                if self
                    .current_song()
                    .is_some_and(|(current, _)| current.song() == Some(song))
                {
                    self.session.reported_track = None;
                }
            }
            Notice::Warning(text) => self.tell(Event::Warning(text)),
        }
    }

    fn send_hush(&mut self, frames: Range<FrameIndex>) {
        let Some(term) = self.term() else { return };
        let message = Message::Hush(Hush {
            station: self.config.station,
            term,
            from: frames.start,
            until: frames.end,
        });
        self.session.hushed = frames;
        for n in 0..HUSH_COPIES {
            let copy = Output::Control {
                to: None,
                message: message.clone(),
            };
            self.send_later(HUSH_INTERVAL * n, copy);
        }
    }
}
