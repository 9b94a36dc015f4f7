//! Proposals: the operations that a node asks the leader to apply.

use minicbor::{Decode, Encode};
use thiserror::Error;

use super::op::Op;
use lanradio_wire::{NodeId, cbor};

/// The most entries that a node puts into one proposal.
pub const MAX_PROPOSED: usize = 500;

/// A batch of operations from one node.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Proposal {
    /// The node that proposes them.
    #[n(0)]
    pub node: NodeId,
    /// The sequence number, which keeps a late proposal from undoing a newer one. The leader may leave it out of its own.
    #[n(1)]
    pub number: Option<u64>,
    /// The operations, which may only be [`Op::Add`], [`Op::Update`] and [`Op::Remove`].
    #[n(2)]
    pub ops: Vec<Op>,
    /// The node will add more.
    #[n(3)]
    pub is_adding: bool,
    /// The node is waiting to leave until others hold its songs.
    #[n(4)]
    pub leaves: bool,
    /// Its songs replace those of senders that are gone.
    #[n(5)]
    pub replaces: bool,
}

/// Why a proposal is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum ProposalError {
    /// It cannot be parsed, is out of range, or has operations that only the leader may use.
    #[error("malformed submission of {0} bytes")]
    Malformed(usize),
    /// This node does not lead, or is about to leave.
    #[error("another computer leads the station, or is about to take over")]
    NotLeading,
    /// The leader has had no Hello from the node, so it could not copy from it.
    #[error("the leader has not heard from the sending computer yet")]
    Stranger,
    /// Too many proposals are waiting.
    #[error("the leader is busy with other songs")]
    Busy,
    /// The queue has no room for the new entries.
    #[error("the queue is full: it has {} songs", super::MAX_ENTRIES)]
    Full,
}

impl Proposal {
    /// The body of `POST /queue`.
    pub fn to_bytes(&self) -> Vec<u8> {
        cbor::encode(self, Vec::new())
    }

    /// Parses the body of `POST /queue`.
    ///
    /// # Errors
    /// If it is malformed.
    pub fn from_bytes(bytes: &[u8]) -> Result<Proposal, ProposalError> {
        let is_allowed = |op: &Op| matches!(op, Op::Add(..) | Op::Update(_) | Op::Remove(_));
        let proposal = cbor::decode::<Proposal>(bytes).filter(|proposal| {
            proposal.ops.iter().all(is_allowed)
                && proposal.ops.iter().map(Op::weight).sum::<usize>() <= MAX_PROPOSED
        });
        proposal.ok_or(ProposalError::Malformed(bytes.len()))
    }
}
