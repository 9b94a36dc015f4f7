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

/// How long a better interface has to be there; twice as long each time it has disappointed.
const STEADY: Duration = Duration::from_secs(3);
/// The longest that this gets.
const STEADY_AT_MOST: Duration = Duration::from_secs(300);
/// One that was used for so long has not disappointed.
const CALM: Duration = Duration::from_secs(60);
/// How long a node is without a network before it is content with `lo`: less than a buffer, so that who listens on the sender's own
/// machine hears nothing of it.
const ALONE_AFTER: Duration = Duration::from_millis(400);

/// The interface in use, and what it is held against.
#[derive(Clone, Debug)]
pub struct Selection {
    group: IpAddr,
    /// What the user asked for: a name or an address.
    wanted: Option<String>,
    current: Choice,
    /// Another one that the rule prefers, and since when.
    better: Option<(u32, Instant)>,
    /// When that is enough to go there.
    move_at: Option<Instant>,
    steady: Duration,
    moved_at: Option<Instant>,
}

impl Selection {
    /// `current` is what was chosen at the start.
    pub fn new(group: IpAddr, wanted: Option<&str>, current: Choice) -> Selection {
        Selection {
            group,
            wanted: wanted.map(str::to_owned),
            current,
            better: None,
            move_at: None,
            steady: STEADY,
            moved_at: None,
        }
    }

    /// What is to be used.
    pub fn current(&self) -> &Choice {
        &self.current
    }

    /// When to look again, though nothing changes.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.move_at
    }

    /// Takes note of what there is, and whether others are heard on the interface in use; says how the one is that is to be used now. One
    /// that is gone or has no address stays [`Selection::current`] until there is another.
    pub fn review(
        &mut self,
        interfaces: &[Interface],
        route: Option<Route>,
        hears_others: bool,
        now: Instant,
    ) -> Link {
        let link = link_of(interfaces, &self.current.interface.name, self.group);
        let Some(next) = self.next(interfaces, route, (link, hears_others), now) else {
            return link;
        };
        if next.interface.name != self.current.interface.name {
            self.note_move(link, now);
        }
        self.current = self.settled(next);
        self.current.interface.link(self.group)
    }

    fn next(
        &mut self,
        interfaces: &[Interface],
        route: Option<Route>,
        (link, hears_others): (Link, bool),
        now: Instant,
    ) -> Option<Choice> {
        let named = |name: &str| decide(interfaces, None, self.group, Some(name)).ok();
        let same = named(&self.current.interface.name);
        if let Some(wanted) = &self.wanted {
            // An address that nobody has any more stands for the interface that had it.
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
            (self.better, self.move_at) = (None, None);
            return same;
        };
        let serves = link == Link::There && !self.current.interface.loopback;
        if serves && hears_others && !is_near(best.source, self.current.source) {
            (self.better, self.move_at) = (None, Some(now + self.steady));
            return same;
        }
        let patience = match (serves, best.interface.loopback) {
            (true, _) => self.steady,
            (false, true) => ALONE_AFTER,
            (false, false) => Duration::ZERO,
        };
        let index = best.interface.index;
        let known = self.better.filter(|(better, _)| *better == index);
        let (_, since) = *self.better.insert(known.unwrap_or((index, now)));
        if now < since + patience {
            self.move_at = Some(since + patience);
            return same;
        }
        (self.better, self.move_at) = (None, None);
        Some(best)
    }

    /// An interface that was preferred, and did not last, has to be there for longer the next time.
    fn note_move(&mut self, link: Link, now: Instant) {
        let lasted = self.moved_at.is_none_or(|at| now.since(at) >= CALM);
        self.steady = match link {
            _ if lasted => STEADY,
            Link::There => self.steady,
            _ => (self.steady * 2).min(STEADY_AT_MOST),
        };
        self.moved_at = Some(now);
    }

    /// The address stays as long as the interface has it: others know this node by it. One that the machine gave itself for want of
    /// another does not.
    fn settled(&self, next: Choice) -> Choice {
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

/// Whether two addresses look like those of one network: the first 24 bits of IPv4, or 64 of IPv6, are the same.
fn is_near(one: IpAddr, other: IpAddr) -> bool {
    match (one, other) {
        (IpAddr::V4(one), IpAddr::V4(other)) => one.octets()[..3] == other.octets()[..3],
        // (Those of a link all begin alike.)
        (IpAddr::V6(one), IpAddr::V6(other)) => {
            one.octets()[..8] == other.octets()[..8] && !is_link_local(&one.into())
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests;
