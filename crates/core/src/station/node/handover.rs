//! Handover: a leader leaves without a gap.
//!
//! The leader names its successor and that node's first frame, ten frames ahead, and repeats this offer every 20 ms. The plan is frozen
//! meanwhile. The leader stops sending at that frame, and stays briefly as the first heir to cover. If the successor has not accepted by
//! then, the leader continues and tries the next heir.

use std::time::Duration;

use super::follower::Follower;
use super::leader::{Lease, Leaving};
use super::roles::Role;
use super::transitions::HANDED_OVER;
use super::{Event, Node};
use crate::station::roster::Peer;
use lanradio_wire::control::EndReason;
use lanradio_wire::election::Offer;
use lanradio_wire::ids::ShortTerm;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, NodeId};

/// How many frames in advance a handover is announced.
const NOTICE_FRAMES: u64 = 10;
/// The old leader leaves once it has heard this many frames from its successor.
const HEARD_FRAMES: u64 = 10;
/// The old leader leaves after this time in any case.
const STAY: Duration = Duration::from_secs(1);

/// A leader that has handed over.
#[derive(Clone, Copy, Debug)]
pub(super) struct Relieved {
    offer: Offer,
    until: Instant,
}

impl Node {
    /// Makes this leader hand over and leave. It ends the station instead if there is no standby, or on a second call.
    pub(super) fn leave(&mut self) {
        let has_standby = self.has_standby();
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        if leader.leaving.is_some() && !leader.leaves() {
            self.departs = true; // it is already handing over to live sound, and will leave as a follower
            return;
        }
        let now = self.latest;
        if !has_standby || leader.leaving.is_some() {
            return self.become_over(EndReason::Left);
        }
        leader.leaving = Some(Leaving::default());
        leader.beat_due = leader.clock.slot(now);
        self.timers.is_due = true;
    }

    /// Whether this node is waiting to leave: as a leader for an heir that can take over, or as a follower until its songs are safe.
    pub fn is_leaving(&self) -> bool {
        let departs = self.departs && matches!(self.role, Role::Following(_));
        departs || self.role.leader().is_some_and(|leader| leader.leaves())
    }

    /// Whether a live standby is present.
    fn has_standby(&self) -> bool {
        self.session.roster.peers().any(|(id, peer)| {
            peer.standing.standby && self.session.roster.is_alive(id, self.latest)
        })
    }

    /// Whether another node holds enough to lead without this one.
    pub(super) fn could_take_over(&self, heir: NodeId) -> bool {
        let Some(peer) = self.session.roster.get(heir) else {
            return false;
        };
        let queue = self.session.plan.queue();
        let has_only_picks_to_adopt =
            queue.encoded().next().is_none() && queue.pick_owners().next().is_some();
        let holds_enough = peer.standing.complete
            || self
                .session
                .holdings
                .holds_enough(heir, &self.session.plan, self.peers())
            || has_only_picks_to_adopt;
        // A predecessor that only handed over for live sound needs nothing from this node.
        let predecessor = self
            .role
            .leader()
            .and_then(|leader| self.session.roster.get(leader.predecessor?));
        let has_led = !self
            .supplier
            .has_songs_to_come(&self.session.plan, self.next())
            && predecessor.is_some_and(|before| before.addr == peer.addr);
        peer.standing.eligible && (holds_enough || has_led)
    }

    /// Whether this node has handed over, and is staying briefly to cover for its successor.
    pub fn is_relieved(&self) -> bool {
        self.relieved.is_some()
    }

    /// Whether this leader has named a successor.
    pub fn is_handing_over(&self) -> bool {
        self.offer().is_some()
    }

    /// The handover offer for the heartbeats. Once it is accepted, it carries the lease.
    pub(super) fn offer(&self) -> Option<Offer> {
        let leaving = self.role.leader()?.leaving.as_ref()?;
        let (offer, at) = leaving.offer?;
        Some(if self.is_accepted(offer, at) {
            self.offer_lease(offer)
        } else {
            offer
        })
    }

    /// Whether the successor has accepted the offer that was made at `at`.
    fn is_accepted(&self, offer: Offer, at: Instant) -> bool {
        let term = self.role.leader().map(|leader| leader.term);
        let peer = self.session.roster.get(offer.successor);
        let last = peer.and_then(|peer| peer.confirmed);
        last.is_some_and(|last| last.accepts && Some(last.term) == term && last.at >= at)
    }

    /// The offer that was made to the leader of this term.
    pub(super) fn offer_to(&self, term: ShortTerm) -> Option<Offer> {
        self.offer()
            .filter(|offer| offer.successor.short() == term.leader)
    }

    /// Advances a handover: names a successor as soon as there is one, and steps down at the agreed frame. Call it before frame `next` is
    /// sent. Returns false if this node must not send that frame.
    pub(super) fn tick_handover(&mut self, next: FrameIndex) -> bool {
        if self
            .role
            .leader()
            .is_none_or(|leader| leader.leaving.is_none())
        {
            return true;
        }
        self.publish();
        self.handle_queue_change();
        let now = self.latest;
        let heirs: Vec<NodeId> = self.session.roster.heirs().to_vec();
        let plan = self.session.plan.digest();
        let source_open = self.supplier.is_adding() || self.has_to_encode();
        let Role::Leading(leader) = &self.role else {
            return true;
        };
        let Some(leaving) = &leader.leaving else {
            return true;
        };
        let term = leader.term;
        let idle = leader.is_idle();
        match leaving.offer {
            None => {
                let able = |id: &NodeId| {
                    let confirmed = |peer: &Peer| {
                        let last = peer
                            .confirmed
                            .filter(|last| last.term == term && last.plan == plan);
                        last.is_some_and(|last| now.since(last.at) < Duration::from_millis(500))
                            && self.could_take_over(*id)
                    };
                    !leaving.tried.contains(id)
                        && self.session.roster.get(*id).is_some_and(confirmed)
                };
                let successor = heirs.iter().copied().find(able).filter(|_| !source_open);
                let successor = leaving.makes_way_for.or(successor);
                let nobody = !self.has_standby();
                let all_tried = heirs.iter().all(|id| leaving.tried.contains(id));
                let first = if idle {
                    next
                } else {
                    next.plus(NOTICE_FRAMES + 1)
                };
                if let Some(successor) = successor {
                    let offer = Offer {
                        successor,
                        first,
                        lease_until_us: None,
                    };
                    self.set_offer(Some((offer, now)));
                    self.send_heartbeat(None);
                } else if nobody {
                    self.become_over(EndReason::Left);
                    return false;
                } else if all_tried && let Role::Leading(leader) = &mut self.role {
                    // None of them answered in time: the network may be better now.
                    leader.leaving = Some(Leaving::default());
                }
                true
            }
            Some((offer, at)) => {
                let due = if idle {
                    now >= at + FRAME * NOTICE_FRAMES as u32
                } else {
                    next >= offer.first
                };
                if !due {
                    return true;
                }
                if self.is_accepted(offer, at) {
                    self.become_relieved(offer);
                    return false;
                }
                self.set_offer(None);
                if let Role::Leading(leader) = &mut self.role
                    && let Some(leaving) = &mut leader.leaving
                {
                    leaving.tried.push(offer.successor);
                    leader
                        .leaving
                        .take_if(|leaving| leaving.makes_way_for.is_some());
                }
                true
            }
        }
    }

    fn set_offer(&mut self, offer: Option<(Offer, Instant)>) {
        if let Role::Leading(leader) = &mut self.role
            && let Some(leaving) = &mut leader.leaving
        {
            leaving.offer = offer;
        }
    }

    /// Steps down after a handover. This node becomes the first heir, so that it can cover for its successor.
    pub(super) fn become_relieved(&mut self, offer: Offer) {
        let now = self.latest;
        let Role::Leading(leader) = &self.role else {
            return;
        };
        let last = offer.first.minus(1);
        let leaves = leader.leaves();
        let mut following = Follower::new(leader.term, now);
        following.relieve(
            leader.clock,
            (last, self.session.plan.digest()),
            offer,
            self.session.buffer,
        );
        following.quorum = self.session.quorum;
        self.role = Role::Following(Box::new(following));
        // The successor inherits the promises made to this node, including this node's own.
        self.voter.handle_confirmed(now);
        if !leaves {
            self.timers.hello_at = now;
        }
        self.relieved = leaves.then_some(Relieved {
            offer,
            until: now + STAY,
        });
        self.session.roster.set_heirs(&[self.config.node]);
        self.tell(Event::HandedOver {
            to: offer.successor,
            frame: offer.first,
        });
    }

    /// Makes a relieved leader leave once its successor is on air. Returns the next deadline.
    pub(super) fn tick_relieved(&mut self) -> Option<Instant> {
        let Relieved { offer, until } = self.relieved?;
        let heard = match &self.role {
            Role::Following(following) => {
                let successor = following.term.leader.short() == offer.successor.short();
                successor && following.highest() >= Some(offer.first.plus(HEARD_FRAMES - 1))
            }
            _ => true,
        };
        let idle = matches!(&self.role, Role::Following(following) if following.is_idle && following.term.leader == offer.successor);
        if heard || idle || self.latest >= until {
            self.relieved = None;
            self.become_gone();
            return None;
        }
        Some(until)
    }

    /// Takes over at the agreed frame, if the leader has named this node as its successor. Returns the next deadline.
    pub(super) fn succeed_by_offer(&mut self) -> Option<Instant> {
        let me = self.config.node;
        let now = self.latest;
        let Role::Following(following) = &self.role else {
            return None;
        };
        let offer = following.offer.filter(|offer| offer.successor == me)?;
        if !self.session.standing.eligible || !following.has_accepted {
            return None;
        }
        let counter = following.term.counter.saturating_add(1);
        let lease = match (following.quorum, offer.lease_until_us) {
            (..=1, _) => now,
            // The offer carries a lease only once the old leader has seen the acceptance, so it is certain to stop.
            (_, Some(until_us)) => following.clock()?.local_us(until_us),
            (_, None) => return None,
        };
        let due = match self.session.plan.timeline.slot(offer.first) {
            Some(slot) => following.clock()?.local(slot),
            // An idle station has no such frame, so take over when the old leader steps down.
            None => following.offered_at? + FRAME * NOTICE_FRAMES as u32,
        };
        if now < due {
            return Some(due);
        }
        let first = offer.first.max(self.first_to_lead());
        self.become_successor(counter, first, HANDED_OVER, Lease::until(lease));
        Some(now)
    }
}
