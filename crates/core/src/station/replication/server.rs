//! Responses to requests for the plan.

use std::time::Duration;

use super::update::{CatchUp, Page, PlanRequest, Update, Want};
use crate::station::plan::Plan;
use crate::station::plan_error::MAX_PLAN_BYTES;
use crate::station::queue::{Op, Queue, Snapshot, Stamp};
use lanradio_wire::time::Instant;

/// The items or operations in one response: about 150 kB, which leaves room for copying music in between.
const PAGE_ITEMS: usize = 1_000;
/// A snapshot that no node has read for this long is dropped. On a slow link, one page takes several seconds.
const SNAPSHOT_KEPT: Duration = Duration::from_secs(30);

/// Serves this node's plan.
#[derive(Debug, Default)]
pub struct PlanServer {
    /// The snapshot that followers are loading, and when one last read from it.
    snapshot: Option<(Snapshot, Instant)>,
}

impl PlanServer {
    /// The response, or `None` if this node does not hold the plan.
    pub fn respond(&mut self, plan: &Plan, request: PlanRequest, now: Instant) -> Option<Vec<u8>> {
        let has_it = request.digest == plan.digest();
        let queue = plan.queue();
        let update = |queue| Update {
            timeline: has_it.then(|| (plan.name(), plan.timeline.clone())),
            stamp: plan.queue().stamp(),
            queue,
            jump: plan.jump,
        };
        let wanted = match request.want {
            // A voter may have a newer timeline than the candidate. Send that, but no partial queue, which would be taken for a whole one.
            Want::Since(stamp) if has_it && !plan.has_whole_queue() => {
                return Some(update(CatchUp::Ops(stamp, Vec::new())).to_bytes());
            }
            Want::Page(..) if !plan.has_whole_queue() => return None,
            Want::Page(stamp, first) => Some((stamp, first)),
            _ if !has_it => return None,
            Want::State => {
                return Some(update(CatchUp::State(Box::new(queue.state().clone()))).to_bytes());
            }
            Want::Since(stamp) => {
                let bytes = ops_since(queue, stamp).map(|ops| update(ops).to_bytes());
                if bytes
                    .as_ref()
                    .is_some_and(|bytes| bytes.len() <= MAX_PLAN_BYTES)
                {
                    return bytes;
                }
                None
            }
        };
        Some(update(self.page(queue, wanted, now)).to_bytes())
    }

    /// Drops a snapshot that is not being read.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.snapshot
            .take_if(|(_, read_at)| now.since(*read_at) > SNAPSHOT_KEPT);
    }

    /// The page that is wanted, or the first one if that snapshot is gone. Followers that load at the same time share one snapshot.
    fn page(&mut self, queue: &Queue, wanted: Option<(Stamp, usize)>, now: Instant) -> CatchUp {
        let is_useful = |snapshot: &Snapshot| {
            snapshot.items.len() > PAGE_ITEMS && queue.ops_since(snapshot.stamp).is_some()
        };
        let kept = self.snapshot.take().map(|(snapshot, _)| snapshot);
        let is_wanted =
            |snapshot: &Snapshot| wanted.is_some_and(|(stamp, _)| stamp == snapshot.stamp);
        let kept = kept.filter(|snapshot| is_wanted(snapshot) || is_useful(snapshot));
        let (snapshot, _) = self
            .snapshot
            .insert((kept.unwrap_or_else(|| queue.snapshot()), now));
        let first = wanted
            .filter(|_| is_wanted(snapshot))
            .map_or(0, |(_, first)| first);
        CatchUp::Page(Box::new(Page {
            stamp: snapshot.stamp,
            state: (first == 0).then(|| snapshot.state.clone()),
            first,
            total: snapshot.items.len(),
            items: snapshot
                .items
                .iter()
                .skip(first)
                .take(PAGE_ITEMS)
                .cloned()
                .collect(),
        }))
    }
}

/// The next page of operations. It never ends within a command, whose receipt must not be separated from its effect.
fn ops_since(queue: &Queue, stamp: Stamp) -> Option<CatchUp> {
    let mut ops = Vec::new();
    let mut weight = 0;
    for (author, op) in queue.ops_since(stamp)? {
        ops.push((*author, op.clone()));
        weight += op.weight();
        if weight >= PAGE_ITEMS && matches!(op, Op::Add(..) | Op::Update(_) | Op::Receipt(..)) {
            break;
        }
    }
    Some(CatchUp::Ops(stamp, ops))
}
