//! Handover: a leader leaves without a gap.
//!
//! It names its successor and the frame from which that one leads, ten frames ahead, and says so every 20 ms; the plan is frozen
//! until then. It sends up to that frame and not further, and stays for a moment as the first to cover. If the successor has
//! not confirmed by then, the leader goes on and tries the next heir.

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

/// How many frames ahead the change is named.
const NOTICE_FRAMES: u64 = 10;
/// The old leader goes when it has heard this many frames of its successor.
const HEARD_FRAMES: u64 = 10;
/// It goes after this time in any case.
const STAY: Duration = Duration::from_secs(1);

/// A leader that has handed over.
#[derive(Clone, Copy, Debug)]
pub(super) struct Relieved {
    offer: Offer,
    until: Instant,
}

impl Node {
    /// The user wants this leader to leave.
    pub(super) fn leave(&mut self) {
        let has_standby = self.has_standby();
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        if leader.leaving.is_some() && !leader.leaves() {
            self.departs = true; // as a follower, in a moment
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

    /// Whether this leader waits for an heir that could go on, or this follower until what it sends is safe.
    pub fn is_leaving(&self) -> bool {
        let departs = self.departs && matches!(self.role, Role::Following(_));
        departs || self.role.leader().is_some_and(|leader| leader.leaves())
    }

    /// Whether somebody is here who would take over.
    fn has_standby(&self) -> bool {
        (self.session.roster.peers()).any(|(id, peer)| {
            peer.standing.standby && self.session.roster.is_alive(id, self.latest)
        })
    }

    /// Whether another node holds enough to lead without this one.
    pub(super) fn could_go_on(&self, heir: NodeId) -> bool {
        let Some(peer) = self.session.roster.get(heir) else {
            return false;
        };
        let queue = self.session.plan.queue();
        let has_only_picks_to_adopt =
            queue.encoded().next().is_none() && queue.pick_owners().next().is_some();
        let holds_enough = peer.standing.complete
            || (self.session.holdings).holds_enough(heir, &self.session.plan, self.peers())
            || has_only_picks_to_adopt;
        // Who has only made way for live sound needs nothing from here.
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

    /// Whether this node led, and stays for a moment as the first to cover for its successor.
    pub fn is_relieved(&self) -> bool {
        self.relieved.is_some()
    }

    /// Whether this leader has named a successor.
    pub fn is_handing_over(&self) -> bool {
        self.offer().is_some()
    }

    /// What the heartbeats say of it.
    pub(super) fn offer(&self) -> Option<Offer> {
        let leaving = self.role.leader()?.leaving.as_ref()?;
        let (offer, at) = leaving.offer?;
        Some(if self.is_accepted(offer, at) {
            self.offer_lease(offer)
        } else {
            offer
        })
    }

    /// Whether the successor has said that it leads from there on.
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

    /// Names a successor as soon as there is one, and goes when its time has come. Called before frame `next` is sent; `false`:
    /// it is not to be sent by this node.
    pub(super) fn keep_leaving(&mut self, next: FrameIndex) -> bool {
        if self
            .role
            .leader()
            .is_none_or(|leader| leader.leaving.is_none())
        {
            return true;
        }
        self.publish();
        self.notice_queue();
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
        let (term, idle) = (leader.term, leader.is_idle());
        match leaving.offer {
            None => {
                let able = |id: &NodeId| {
                    let confirmed = |peer: &Peer| {
                        let last = peer
                            .confirmed
                            .filter(|last| last.term == term && last.plan == plan);
                        last.is_some_and(|last| now.since(last.at) < Duration::from_millis(500))
                            && self.could_go_on(*id)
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

    /// The successor leads from here on; this node covers for it for a moment.
    pub(super) fn become_relieved(&mut self, offer: Offer) {
        let now = self.latest;
        let Role::Leading(leader) = &self.role else {
            return;
        };
        let (last, leaves) = (offer.first.minus(1), leader.leaves());
        let mut following = Follower::new(leader.term, now);
        following.relieve(
            leader.clock,
            (last, self.session.plan.digest()),
            offer,
            self.session.buffer,
        );
        following.quorum = self.session.quorum;
        self.role = Role::Following(Box::new(following));
        // The promises to this node are the successor's now, and its own is one of them.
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

    /// Whether a relieved leader can go; answers when to look again.
    pub(super) fn keep_relieved(&mut self) -> Option<Instant> {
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

    /// The leader has named this node: it leads from the frame that was agreed on; answers when that is.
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
            // The old leader knows that this node has accepted: it will not go on.
            (_, Some(until_us)) => following.clock()?.local_us(until_us),
            (_, None) => return None,
        };
        let due = match self.session.plan.timeline.slot(offer.first) {
            Some(slot) => following.clock()?.local(slot),
            // Idle: when the old leader goes.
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
