//! Handover: a leader leaves without a gap.
//!
//! The leader names its successor and that node's first frame, ten frames ahead, and repeats this offer every 20 ms. The plan is frozen
//! meanwhile. The leader stops sending at that frame, and stays briefly as the first heir to cover. If the successor has not accepted by
//! then, the leader continues and tries the next heir.

use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::{Leader, Leaving};
use crate::station::node::flow::{Flow, Transition};
use crate::station::node::{NOTICE_FRAMES, NodeContext};
use lanradio_wire::control::EndReason;
use lanradio_wire::election::Offer;
use lanradio_wire::ids::ShortTerm;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, NodeId};

/// A successor must have confirmed the current plan within this time.
const CONFIRMED_WITHIN: Duration = Duration::from_millis(500);

impl Leader {
    /// Makes this leader hand over and leave. It ends the station instead if no standby is present or awaited, or on a second call.
    pub(in crate::station::node) fn leave(&mut self, ctx: &mut NodeContext) -> Flow {
        let has_standby = ctx.has_standby() || ctx.awaits_copiers();
        if self.leaving.is_some() && !self.leaves() {
            ctx.departure.is_requested = true; // it is already handing over to live sound, and will leave as a follower
            return Continue(());
        }
        let now = ctx.now;
        if !has_standby || self.leaving.is_some() {
            return Break(Transition::End(EndReason::Left));
        }
        self.leaving = Some(Leaving::default());
        self.beat_due = self.clock.slot(now);
        ctx.timers.is_due = true;
        Continue(())
    }

    /// Whether another node holds enough to lead without this one.
    pub(in crate::station::node) fn could_take_over(
        &self,
        ctx: &NodeContext,
        heir: NodeId,
    ) -> bool {
        let Some(peer) = ctx.session.roster.get(heir) else {
            return false;
        };
        let queue = ctx.session.plan.queue();
        let has_only_picks_to_adopt =
            queue.encoded().next().is_none() && queue.pick_owners().next().is_some();
        let holds_enough = peer.readiness.complete
            || ctx
                .session
                .holdings
                .holds_enough(heir, &ctx.session.plan, ctx.peers(None))
            || has_only_picks_to_adopt;
        // A predecessor that only handed over for live sound needs nothing from this node.
        let predecessor = self.predecessor.and_then(|id| ctx.session.roster.get(id));
        let has_led = !ctx
            .supplier
            .has_songs_to_come(&ctx.session.plan, self.next())
            && predecessor.is_some_and(|before| before.addr == peer.addr);
        peer.readiness.eligible && (holds_enough || has_led || ctx.departure.has_stopped_waiting)
    }

    /// Whether a successor has been named.
    pub(in crate::station::node) fn is_handing_over(&self) -> bool {
        self.leaving
            .as_ref()
            .is_some_and(|leaving| leaving.offer.is_some())
    }

    /// The handover offer for the heartbeats. Once it is accepted, it carries the end of the lease, which the successor inherits.
    pub(super) fn offer(&self, ctx: &NodeContext) -> Option<Offer> {
        let (offer, at) = self.leaving.as_ref()?.offer?;
        let lease_until = self
            .lease_until(ctx)
            .filter(|_| self.is_accepted(ctx, offer, at));
        Some(Offer {
            lease_until_us: lease_until.map(|until| self.clock.station_us(until)),
            ..offer
        })
    }

    /// The offer that was made to the leader of this term.
    pub(super) fn offer_to(&self, ctx: &NodeContext, term: ShortTerm) -> Option<Offer> {
        self.offer(ctx)
            .filter(|offer| offer.successor.short() == term.leader)
    }

    /// Names a successor as soon as there is one, and steps down at the agreed frame. Call it before frame `next` is sent.
    pub(super) fn tick_handover(&mut self, ctx: &mut NodeContext, next: FrameIndex) -> Flow {
        let Some(mut leaving) = self.leaving.clone() else {
            return Continue(());
        };
        ctx.publish();
        ctx.handle_queue_change();
        let Some((offer, at)) = leaving.offer else {
            return self.make_offer(ctx, leaving, next);
        };
        let is_due = if self.is_idle() {
            ctx.now >= at + FRAME * NOTICE_FRAMES as u32
        } else {
            next >= offer.first
        };
        if is_due {
            if self.is_accepted(ctx, offer, at) {
                return Break(Transition::HandOver(offer));
            }
            leaving.offer = None;
            leaving.tried.push(offer.successor);
            self.leaving = leaving.makes_way_for.is_none().then_some(leaving);
        }
        Continue(())
    }

    fn make_offer(
        &mut self,
        ctx: &mut NodeContext,
        mut leaving: Leaving,
        next: FrameIndex,
    ) -> Flow {
        let has_more_to_send = !ctx.departure.has_stopped_waiting
            && (ctx.supplier.is_adding()
                || ctx.supplier.has_to_encode(&ctx.session.plan, self.next()));
        let heirs = ctx.session.roster.heirs().iter().copied();
        let untried: Vec<_> = heirs.filter(|heir| !leaving.tried.contains(heir)).collect();
        let heir = untried
            .iter()
            .find(|heir| !has_more_to_send && self.can_succeed(ctx, **heir));
        if let Some(successor) = leaving.makes_way_for.or(heir.copied()) {
            let notice = if self.is_idle() { 0 } else { NOTICE_FRAMES + 1 };
            let offer = Offer {
                successor,
                first: next.plus(notice),
                lease_until_us: None,
            };
            leaving.offer = Some((offer, ctx.now));
            self.leaving = Some(leaving);
            self.send_heartbeat(ctx, None);
        } else if !ctx.has_standby() && !ctx.awaits_copiers() {
            return Break(Transition::End(EndReason::Left));
        } else if untried.is_empty() {
            // None of them answered in time: the network may be better now.
            self.leaving = Some(Leaving::default());
        }
        Continue(())
    }

    /// Whether an heir has just confirmed the current plan, and holds enough of its music.
    fn can_succeed(&self, ctx: &NodeContext, heir: NodeId) -> bool {
        let confirmed = ctx.session.roster.get(heir).and_then(|peer| peer.confirmed);
        let is_current = confirmed.is_some_and(|last| {
            (last.term, last.plan) == (self.term, ctx.session.plan.digest())
                && ctx.now.since(last.at) < CONFIRMED_WITHIN
        });
        is_current && self.could_take_over(ctx, heir)
    }

    /// Whether the successor has accepted the offer that was made at `at`.
    fn is_accepted(&self, ctx: &NodeContext, offer: Offer, at: Instant) -> bool {
        let peer = ctx.session.roster.get(offer.successor);
        let last = peer.and_then(|peer| peer.confirmed);
        last.is_some_and(|last| last.accepts && last.term == self.term && last.at >= at)
    }
}
