//! The numbered operations that a queue has applied most recently.
//!
//! As in Raft, an operation is identified by its number together with the leader that numbered it. Two queues with the same [`Stamp`] are
//! therefore equal, and a follower whose stamp is in the leader's log needs only the operations after it.

use std::collections::VecDeque;

use minicbor::{Decode, Encode};
use serde::Deserialize;

use super::op::Op;

/// The maximum number of operations in the log. A follower that is further behind loads a snapshot.
const MAX_OPS: usize = 2_048;
/// The maximum number of entries that those operations may carry.
const MAX_WEIGHT: usize = 32_768;

/// Identifies the state of a queue by its last operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Encode, Decode)]
pub struct Stamp {
    /// A random number that a leader draws for its term. It is 0 for a queue that no leader has numbered.
    #[n(0)]
    pub author: u64,
    /// The number of operations since the station was founded.
    #[n(1)]
    pub number: u64,
}

/// The latest operations, each with its author.
#[derive(Clone, Debug, Default)]
pub(super) struct Log {
    /// The state before the first operation.
    base: Stamp,
    ops: VecDeque<(u64, Op)>,
    weight: usize,
}

impl Log {
    pub(super) fn starting_at(base: Stamp) -> Log {
        Log {
            base,
            ..Log::default()
        }
    }

    pub(super) fn stamp(&self) -> Stamp {
        self.stamp_after(self.ops.len())
    }

    pub(super) fn push(&mut self, author: u64, op: Op) {
        self.weight += op.weight();
        self.ops.push_back((author, op));
        while self.ops.len() > MAX_OPS || self.weight > MAX_WEIGHT {
            self.base = self.stamp_after(1);
            self.weight -= self.ops.pop_front().map_or(0, |(_, op)| op.weight());
        }
    }

    /// The operations after `stamp`, or `None` if that stamp is not in this log.
    pub(super) fn since(&self, stamp: Stamp) -> Option<impl Iterator<Item = &(u64, Op)>> {
        let count = usize::try_from(stamp.number.checked_sub(self.base.number)?).ok()?;
        let matches =
            stamp.author != 0 && count <= self.ops.len() && self.stamp_after(count) == stamp;
        matches.then(|| self.ops.range(count..))
    }

    fn stamp_after(&self, count: usize) -> Stamp {
        let last = count.checked_sub(1).and_then(|at| self.ops.get(at));
        Stamp {
            author: last.map_or(self.base.author, |(author, _)| *author),
            number: self.base.number.saturating_add(count as u64),
        }
    }
}
