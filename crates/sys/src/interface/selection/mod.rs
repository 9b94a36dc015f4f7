//! Reselection of the network interface while a command runs.
//!
//! [`decide`] makes the first choice. It is asked again after every change, because computers get their address seconds after programs
//! start, laptops are undocked, and addresses change. Three things differ from the first choice:
//!
//! * Ambiguity is not an error. If several interfaces are suitable, any of them is better than silence.
//! * An interface that stops working is left at once, but not for `lo`, which reaches nobody. An interface often lacks an address briefly.
//! * A working interface is left for a better one only after that one has been up for a while, so that a loose cable does not cause
//!   flapping. It is not left at all while other nodes are heard on it and the better one seems to lead to a different network.

use std::net::IpAddr;
use std::time::Duration;

use super::{Choice, Interface, InterfaceError, Route, decide, is_link_local, link_of};
use lanradio_wire::link::Link;
use lanradio_wire::time::Instant;

/// How long a better interface must stay up before it is used. The time doubles whenever an interface fails soon after a switch.
const MIN_HOLD_DOWN: Duration = Duration::from_secs(3);
/// The limit of that doubling.
const MAX_HOLD_DOWN: Duration = Duration::from_secs(300);
/// An interface that has been in use for this long counts as stable, which resets the hold-down time.
const STABLE_AFTER: Duration = Duration::from_secs(60);
/// How long a node waits without a network before it falls back to `lo`. This is shorter than the playout buffer, so listeners on the
/// sender's own machine hear no gap.
const LOOPBACK_AFTER: Duration = Duration::from_millis(400);

/// The interface in use, and the state that decides when to switch to another.
#[derive(Clone, Debug)]
pub struct Selection {
    group: IpAddr,
    /// What the user asked for: a name or an address.
    wanted: Option<String>,
    current: Choice,
    /// The index of another interface that the rule prefers, and the time since which it has been preferred.
    better: Option<(u32, Instant)>,
    /// When to reconsider switching to a better interface.
    move_at: Option<Instant>,
    /// How long a better interface must currently stay up before it is used.
    hold_down: Duration,
    moved_at: Option<Instant>,
}

impl Selection {
    /// Starts from `current`, the choice that was made at startup.
    pub fn new(group: IpAddr, wanted: Option<&str>, current: Choice) -> Selection {
        Selection {
            group,
            wanted: wanted.map(str::to_owned),
            current,
            better: None,
            move_at: None,
            hold_down: MIN_HOLD_DOWN,
            moved_at: None,
        }
    }

    /// The interface and source address to use.
    pub fn current(&self) -> &Choice {
        &self.current
    }

    /// When to review the choice again even if nothing changes.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.move_at
    }

    /// Reviews the choice against the current interfaces, and returns the link state of the one to use now. `hears_others` says whether
    /// other nodes are heard on the interface in use. An interface that is gone or has no address stays [`Selection::current`] until there
    /// is another.
    pub fn review(
        &mut self,
        interfaces: &[Interface],
        route: Option<Route>,
        hears_others: bool,
        now: Instant,
    ) -> Link {
        let link = link_of(interfaces, &self.current.interface.name, self.group);
        let Some(next) = self.next(interfaces, route, link, hears_others, now) else {
            return link;
        };
        if next.interface.name != self.current.interface.name {
            self.note_move(link, now);
        }
        self.current = self.with_stable_source(next);
        self.current.interface.link(self.group)
    }

    fn next(
        &mut self,
        interfaces: &[Interface],
        route: Option<Route>,
        link: Link,
        hears_others: bool,
        now: Instant,
    ) -> Option<Choice> {
        let named = |name: &str| decide(interfaces, None, self.group, Some(name)).ok();
        let same = named(&self.current.interface.name);
        if let Some(wanted) = &self.wanted {
            // If no interface has the requested address any more, keep the one that had it.
            return named(wanted).or(same);
        }
        let best = match decide(interfaces, route, self.group, None) {
            Err(InterfaceError::Several { candidates, .. }) => {
                let is_same = |one: &&Interface| one.name == self.current.interface.name;
                let candidates = &candidates.0;
                let kept = candidates.iter().find(is_same).or(candidates.first());
                kept.and_then(|one| named(&one.name))
            }
            best => best.ok(),
        };
        let best = best.filter(|best| best.interface.name != self.current.interface.name);
        let Some(best) = best else {
            self.better = None;
            self.move_at = None;
            return same;
        };
        let is_working = link == Link::There && !self.current.interface.loopback;
        if is_working && hears_others && !is_same_network(best.source, self.current.source) {
            self.better = None;
            self.move_at = Some(now + self.hold_down);
            return same;
        }
        let delay = match (is_working, best.interface.loopback) {
            (true, _) => self.hold_down,
            (false, true) => LOOPBACK_AFTER,
            (false, false) => Duration::ZERO,
        };
        let index = best.interface.index;
        let known = self.better.filter(|(better, _)| *better == index);
        let (_, since) = *self.better.insert(known.unwrap_or((index, now)));
        if now < since + delay {
            self.move_at = Some(since + delay);
            return same;
        }
        self.better = None;
        self.move_at = None;
        Some(best)
    }

    /// Records a switch. If the interface being left failed soon after it was chosen, the hold-down time doubles.
    fn note_move(&mut self, link: Link, now: Instant) {
        let lasted = self.moved_at.is_none_or(|at| now.since(at) >= STABLE_AFTER);
        self.hold_down = match link {
            _ if lasted => MIN_HOLD_DOWN,
            Link::There => self.hold_down,
            _ => (self.hold_down * 2).min(MAX_HOLD_DOWN),
        };
        self.moved_at = Some(now);
    }

    /// Keeps the current source address while the interface still has it, because other nodes know this node by it. A self-assigned
    /// link-local address is given up as soon as there is another.
    fn with_stable_source(&self, next: Choice) -> Choice {
        let own = self.current.source;
        let is_asked_for = |wanted: &str| wanted.parse() == Ok(next.source);
        let stays = next.interface.name == self.current.interface.name
            && next.interface.addresses.contains(&own)
            && (!is_link_local(&own) || is_link_local(&next.source))
            && !self.wanted.as_deref().is_some_and(is_asked_for);
        let source = if stays { own } else { next.source };
        Choice { source, ..next }
    }
}

/// Whether two addresses seem to be on the same network: they share the first 24 bits (IPv4) or 64 bits (IPv6).
fn is_same_network(one: IpAddr, other: IpAddr) -> bool {
    match (one, other) {
        (IpAddr::V4(one), IpAddr::V4(other)) => one.octets()[..3] == other.octets()[..3],
        // Link-local addresses have the same prefix on every network.
        (IpAddr::V6(one), IpAddr::V6(other)) => {
            one.octets()[..8] == other.octets()[..8] && !is_link_local(&one.into())
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests;
