//! A follower's side of replicating the plan.
//!
//! It normally gets the timeline and a few operations in one small response. If its queue is too old or from another history, it loads a
//! snapshot page by page. Meanwhile it works with the first page, so it can cover, copy and even lead.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use super::update::{CatchUp, Page, PlanRequest, Response, Update, Want};
use crate::station::plan::{Origin, Plan};
use crate::station::queue::{EntryId, Op, Queue, Snapshot, Stamp, Turn};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, PlanDigest, Term};

/// The pause before a plan is requested again. It is short at first, because a standby cannot cover without the timeline.
const PLAN_RETRY_DELAY: Duration = Duration::from_millis(200);
/// The number of attempts with that pause. Each further pause is twice as long as the one before.
const PLAN_QUICK_TRIES: u32 = 3;
/// The longest pause, which spares a leader whose responses never arrive or are rejected.
const MAX_PLAN_RETRY_DELAY: Duration = Duration::from_secs(2);

/// What a follower knows of its leader's plan.
#[derive(Clone, Copy, Debug)]
pub struct Leader {
    /// Its term.
    pub term: Term,
    /// Its node API.
    pub api: SocketAddr,
    /// The digest that it named last.
    pub digest: PlanDigest,
    /// The [edition](Plan::edition) in its last heartbeat.
    pub edition: u64,
}

/// A queue that another has replaced. It may hold edits that the new one lacks.
#[derive(Debug)]
pub struct Displaced {
    /// The old queue.
    pub queue: Queue,
    /// Its songs that were scheduled and not over.
    pub on_air: BTreeSet<EntryId>,
}

/// Keeps a follower's plan up to date.
#[derive(Debug, Default)]
pub struct PlanSync {
    requests: Option<Requests>,
    /// The term in which this node's queue was last confirmed to be the leader's, or an earlier state of it.
    verified: Option<Term>,
    /// The queue is older than the timeline.
    is_behind: bool,
    /// The snapshot that is being loaded, and its number of items.
    loading: Option<(Snapshot, usize)>,
    /// The last whole queue, until it has been compared with the next one.
    displaced: Option<Displaced>,
    /// A voter's newer plan. It must not be used for covering, so it is kept aside until this node has won (trace 7).
    candidate: Option<Response>,
}

/// The repetitions of one request, none of which has succeeded yet.
#[derive(Clone, Copy, Debug)]
struct Requests {
    to: SocketAddr,
    request: PlanRequest,
    count: u32,
    last_at: Instant,
}

impl Requests {
    fn retry_at(self) -> Instant {
        let factor = 2_u32.saturating_pow(self.count.saturating_sub(PLAN_QUICK_TRIES));
        self.last_at
            + PLAN_RETRY_DELAY
                .saturating_mul(factor)
                .min(MAX_PLAN_RETRY_DELAY)
    }
}

impl PlanSync {
    /// The request to send to the leader now, if any. Without `wants_queue`, the node only follows the timeline.
    pub fn poll_request(
        &mut self,
        plan: &Plan,
        leader: Leader,
        wants_queue: bool,
        now: Instant,
    ) -> Option<PlanRequest> {
        let has_queue = self.has_edition(plan, leader.term, leader.edition);
        let is_up_to_date = plan.digest() == leader.digest && (has_queue || !wants_queue);
        if is_up_to_date {
            self.requests = None;
            return None;
        }
        let to = leader.api;
        let mut request = self.request(plan, leader.digest);
        if !wants_queue {
            request.want = Want::State;
        }
        let failed = self
            .requests
            .filter(|sent| (sent.to, sent.request) == (to, request));
        if failed.is_some_and(|failed| now < failed.retry_at()) {
            return None;
        }
        let count = failed.map_or(1, |failed| failed.count.saturating_add(1));
        self.requests = Some(Requests {
            to,
            request,
            count,
            last_at: now,
        });
        Some(request)
    }

    /// When an unanswered request is repeated.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.requests.map(Requests::retry_at)
    }

    /// The request for the plan `digest`.
    pub fn request(&self, plan: &Plan, digest: PlanDigest) -> PlanRequest {
        let want = match &self.loading {
            Some((snapshot, _)) => Want::Page(snapshot.stamp, snapshot.items.len()),
            None => Want::Since(plan.queue().stamp()),
        };
        PlanRequest { digest, want }
    }

    /// Whether this node holds a whole queue that is the leader's, or an earlier state of it. Only then may it propose operations.
    pub fn is_in_step(&self, plan: &Plan, term: Term) -> bool {
        self.verified == Some(term) && plan.has_whole_queue()
    }

    /// Whether this node's queue has every change up to the `edition` that the leader of `term` has named.
    pub fn has_edition(&self, plan: &Plan, term: Term, edition: u64) -> bool {
        self.is_in_step(plan, term) && !self.is_behind && plan.edition() >= edition
    }

    /// The digest to confirm. The leader takes it to mean that this node has its edits, so the timeline alone is not enough.
    pub fn confirmed(&self, plan: &Plan) -> PlanDigest {
        if plan.has_whole_queue() && !self.is_behind {
            plan.digest()
        } else {
            PlanDigest::default()
        }
    }

    /// Whether it is loading a snapshot.
    pub fn is_loading(&self) -> bool {
        self.loading.is_some()
    }

    /// Installs a response about the plan that the leader of `term` has named. `position` is the frame that goes on air next.
    pub fn handle_response(
        &mut self,
        plan: &mut Plan,
        response: Response,
        term: Term,
        position: FrameIndex,
    ) {
        if self.install_update(plan, *response.0, position) {
            self.requests = None;
            self.verified = Some(term);
        }
    }

    /// The last whole queue, once the plan has another whole one to compare it with.
    pub fn poll_displaced(&mut self, plan: &Plan) -> Option<Displaced> {
        self.displaced.take_if(|_| plan.has_whole_queue())
    }

    /// Keeps a voter's plan aside, or drops it.
    pub fn set_candidate(&mut self, response: Option<Response>) {
        self.candidate = response;
    }

    /// The version and digest with which this node stands for election.
    pub fn candidacy(&self, plan: &Plan) -> (u64, PlanDigest) {
        let newer = self.candidate.as_ref().and_then(Response::name);
        newer
            .filter(|(version, _)| *version > plan.version())
            .unwrap_or((plan.version(), plan.digest()))
    }

    /// Makes this node the leader from `position` on, with the newest plan that it has. It numbers its operations as `author`.
    pub fn take_over(&mut self, plan: &mut Plan, author: u64, position: FrameIndex) {
        let is_newer = self.candidacy(plan).0 > plan.version();
        if let Some(response) = self.candidate.take().filter(|_| is_newer) {
            self.install_update(plan, *response.0, position);
        }
        plan.take_over(author);
        self.requests = None;
        self.verified = None;
        self.loading = None;
        // If the queue is behind the timeline, move its cursor past the scheduled songs, or they would be scheduled again.
        let scheduled = plan
            .scheduled(position)
            .filter(|entry| entry.turn != Turn::Fallback);
        if let Some(last) = scheduled
            .last()
            .map(|entry| entry.id)
            .filter(|_| self.is_behind)
        {
            plan.apply(author, Op::Cue(last, 0));
            plan.apply(author, Op::Pass(last));
        }
        self.is_behind = false;
    }

    /// Applies an update. Returns false if it does not continue from this node's state, for example because it is a duplicate.
    fn install_update(&mut self, plan: &mut Plan, update: Update, position: FrameIndex) -> bool {
        match update.queue {
            CatchUp::Ops(from, ops)
                if from == plan.queue().stamp() && *plan.origin() == Origin::Complete =>
            {
                for (author, op) in ops {
                    plan.apply(author, op);
                }
            }
            CatchUp::State(state) if *plan.origin() != Origin::Complete => {
                let snapshot = Snapshot {
                    stamp: Stamp::default(),
                    state: *state,
                    items: Vec::new(),
                };
                plan.install_queue(Queue::restore(snapshot), Origin::Partial);
            }
            CatchUp::Ops(..) | CatchUp::State(_) => return false,
            CatchUp::Page(page) => {
                if !self.install_page(plan, *page, position) {
                    return false;
                }
            }
        }
        let stamp = self
            .loading
            .as_ref()
            .map_or(plan.queue().stamp(), |(snapshot, _)| snapshot.stamp);
        self.is_behind = stamp != update.stamp;
        plan.jump = update.jump;
        if let Some((name, timeline)) = update.timeline {
            plan.install_timeline(name, timeline);
        }
        true
    }

    fn install_page(&mut self, plan: &mut Plan, page: Page, position: FrameIndex) -> bool {
        let Page {
            stamp,
            state,
            first,
            total,
            items,
        } = page;
        let is_valid = total <= Snapshot::MAX_ITEMS && (!items.is_empty() || first == total);
        match (&mut self.loading, state) {
            _ if !is_valid => return false,
            (Some((snapshot, _)), _)
                if snapshot.stamp == stamp && stamp.author != 0 || first > 0 =>
            {
                if (snapshot.stamp, snapshot.items.len()) != (stamp, first) {
                    return false;
                }
                snapshot.items.extend(items);
            }
            (loading, Some(state)) if first == 0 => {
                let (snapshot, _) = loading.insert((
                    Snapshot {
                        stamp,
                        state,
                        items,
                    },
                    total,
                ));
                if snapshot.items.len() < total {
                    let stamp = Stamp { author: 0, ..stamp };
                    let partial = Queue::restore(Snapshot {
                        stamp,
                        ..snapshot.clone()
                    });
                    self.replace_queue(plan, partial, Origin::Partial, position);
                }
            }
            _ => return false,
        }
        if let Some((snapshot, _)) = self
            .loading
            .take_if(|(snapshot, total)| snapshot.items.len() >= *total)
        {
            self.replace_queue(plan, Queue::restore(snapshot), Origin::Complete, position);
        }
        true
    }

    fn replace_queue(
        &mut self,
        plan: &mut Plan,
        queue: Queue,
        origin: Origin,
        position: FrameIndex,
    ) {
        let on_air = plan.scheduled(position).map(|entry| entry.id).collect();
        let was_whole = plan.has_whole_queue();
        let queue = plan.install_queue(queue, origin);
        if was_whole {
            self.displaced = Some(Displaced { queue, on_air });
        }
    }
}
