//! The engine's entry points for HTTP requests from clients and other nodes. Each one forwards to the station's node.

use crate::engine::Engine;
use crate::station::plan_error::PlanError;
use crate::station::queue::ProposalError;
use crate::station::replication::{PlanRequest, Transfer};
use lanradio_wire::PlanDigest;
use lanradio_wire::command::Change;
use lanradio_wire::control::EndReason;
use lanradio_wire::time::Instant;

impl Engine {
    /// Submits a local user's change to the queue. `number` is the command's random id.
    ///
    /// Returns false if too many commands are waiting.
    pub fn handle_command(&mut self, number: u64, change: Change, now: Instant) -> bool {
        self.node.handle_command(number, change, now)
    }

    /// Ends the station for all nodes. Returns false if this node is neither the leader nor the lone survivor.
    pub fn handle_stop(&mut self, reason: EndReason, now: Instant) -> bool {
        self.node.handle_stop(reason, now)
    }

    /// Accepts operations that another node proposes.
    pub fn handle_proposal(&mut self, bytes: &[u8], now: Instant) -> Result<(), ProposalError> {
        self.node.handle_proposal(bytes, now)
    }

    /// The response to another node's request for a plan; `None` if this node holds a different plan.
    pub fn plan_bytes(&mut self, request: PlanRequest, now: Instant) -> Option<Vec<u8>> {
        self.node.plan_bytes(request, now)
    }

    /// Handles the response to this node's request for the plan `digest`.
    pub fn handle_plan(
        &mut self,
        digest: PlanDigest,
        bytes: &[u8],
        now: Instant,
    ) -> Result<(), PlanError> {
        self.node.handle_plan(digest, bytes, now)
    }

    /// Reports that a request for packets has completed or failed. `has_new` is true if it brought any new packet.
    pub fn handle_frames(&mut self, has_new: bool, transfer: Option<Transfer>, now: Instant) {
        self.node.handle_frames(has_new, transfer, now);
    }

    /// Counts a rejection that happened outside this state machine.
    pub fn count_rejected(&mut self, reason: &'static str) {
        self.node.count_rejected(reason);
    }
}
