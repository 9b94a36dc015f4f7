//! The reception of other nodes' proposals for the queue.

use super::Node;
use super::roles::Role;
use crate::station::planner::TimetableRequests;
use crate::station::queue::{Op, Place, Proposal, ProposalError};
use lanradio_wire::time::Instant;

impl Node {
    /// Accepts operations that another node proposes. They are applied in the next turn.
    ///
    /// # Errors
    /// Returns the reason why the proposal is refused.
    pub fn handle_proposal(&mut self, bytes: &[u8], now: Instant) -> Result<(), ProposalError> {
        self.ctx.now = self.ctx.now.max(now);
        let result = self.accept_proposal(bytes);
        match result {
            Err(ProposalError::Malformed(_)) => self.count_rejected("submission_malformed"),
            Err(ProposalError::Full | ProposalError::Busy) => {
                self.count_rejected("submission_full")
            }
            Err(ProposalError::Stranger) => self.count_rejected("submission_stranger"),
            Err(ProposalError::NotLeading) => {}
            Ok(()) => self.ctx.timers.is_due = true,
        }
        result
    }

    /// The timetable's requests, whose songs this node shuffles and trims while it leads.
    pub fn timetable_requests(&self) -> TimetableRequests {
        self.ctx.timetable
    }

    /// Sets [`Node::timetable_requests`].
    pub(crate) fn set_timetable_requests(&mut self, requests: TimetableRequests) {
        self.ctx.timetable = requests;
    }

    /// Sets by how much songs overlap while this node leads.
    pub(crate) fn set_crossfade(&mut self, overlap: std::time::Duration) {
        self.ctx.crossfade = overlap;
    }

    fn accept_proposal(&mut self, bytes: &[u8]) -> Result<(), ProposalError> {
        let queue = self.ctx.session.plan.queue();
        let peers = self.peers();
        let proposal = Proposal::from_bytes(bytes)?;
        if proposal.node == self.ctx.config.node {
            return Err(ProposalError::Malformed(bytes.len()));
        }
        let is_stranger = !peers.is_present(proposal.node);
        let only_adds = !proposal.ops.is_empty()
            && proposal.ops.iter().all(
                |op| matches!(op, Op::Add(_, place) if !matches!(place, Place::Instead { .. })),
            );
        let is_full = only_adds && queue.is_full();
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
            Role::Leading(leader) => {
                leader.announce_change(); // the proposer waits until its queue shows the result
                leader.planner.handle_proposal(proposal)
            }
            _ => Err(ProposalError::NotLeading),
        }
    }
}
