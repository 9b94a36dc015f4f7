//! The order of two leaders that meet, as when a partition heals.
//!
//! Both describe their side of the network in their heartbeats, and one comparison decides. If they lead the same station, the loser steps
//! down. If they lead two stations with one name, the loser ends its station and joins the other.

use std::cmp::Ordering;
use std::time::Duration;

use lanradio_wire::side::{Command, Side, Version};
use lanradio_wire::{NodeId, StationId, Term};

/// A room counts towards its side only after this time, because it may have just come over from the other side.
pub(crate) const COUNTS_IN_CONTEST: Duration = Duration::from_secs(3);

/// The part of a leader's side that comes from the site, and not from the station's own protocol.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Background {
    /// The hash of the station's name; `None` outside a site.
    pub(crate) name: Option<u64>,
    pub(crate) command: Option<Command>,
    pub(crate) version: Version,
}

/// The leader of another station with the same name.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Namesake {
    pub(crate) station: StationId,
    pub(crate) leader: NodeId,
    pub(crate) side: Side,
}

/// The strength of a leader. The fields are compared in this order, and the stronger leader wins.
#[derive(Clone, Copy, Debug)]
pub(super) struct Strength {
    /// A leader beyond a bridge cannot hear its rival, so it could never step down.
    pub(super) is_bridged: bool,
    /// It counts only if both leaders know theirs.
    pub(super) side: Option<Side>,
    pub(super) supporters: u16,
    pub(super) recency: Recency,
    pub(super) term: Term,
}

/// How new a leader's music is. Two leaders always compare the same variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Recency {
    /// Within one station: the edition of the plan.
    Edition(u64),
    /// Between two stations: the version of the queue.
    Version(Version),
}

impl Strength {
    /// The strength of a leader against another station. Both leaders act on the result, so only what is fixed may count.
    pub(super) fn between_stations(leader: NodeId, side: Side) -> Strength {
        Strength {
            is_bridged: false,
            side: Some(side),
            supporters: 0,
            recency: Recency::Version(side.version),
            term: Term { counter: 0, leader },
        }
    }

    pub(super) fn beats(&self, other: &Strength) -> bool {
        let sides = self.side.zip(other.side);
        let by_side = sides.map_or(Ordering::Equal, |(one, other)| compare(&one, &other));
        let rest = |of: &Strength| (of.supporters, of.recency, of.term);
        let order = self.is_bridged.cmp(&other.is_bridged).then(by_side);
        order.then(rest(self).cmp(&rest(other))).is_gt()
    }
}

/// Orders two sides by their number of rooms, and then by the time of their last command.
pub(crate) fn compare(one: &Side, other: &Side) -> Ordering {
    // Two nodes see the same command at slightly different times.
    let commands = one
        .command
        .zip(other.command)
        .filter(|(one, other)| one.number != other.number);
    let by_command = commands.map_or(Ordering::Equal, |(one, other)| one.at_ms.cmp(&other.at_ms));
    one.rooms.cmp(&other.rooms).then(by_command)
}

#[cfg(test)]
mod tests {
    use super::*;
    use lanradio_wire::FrameIndex;

    fn side(rooms: u16, (number, at_ms): (u64, u64), frame: u64) -> Side {
        Side {
            rooms,
            command: Some(Command { number, at_ms }),
            version: Version {
                frame: FrameIndex(frame),
                ..Version::default()
            },
        }
    }

    /// The strength with these fields, in the order in which they count.
    fn strength([bridged, rooms, command, supporters, edition, counter]: [u16; 6]) -> Strength {
        Strength {
            is_bridged: bridged > 1,
            side: Some(side(rooms, (command.into(), command.into()), 0)),
            supporters,
            recency: Recency::Edition(edition.into()),
            term: Term {
                counter: counter.into(),
                leader: NodeId(1),
            },
        }
    }

    #[test]
    fn each_field_outweighs_all_later_ones() {
        for field in 0..6 {
            let (mut stronger, mut weaker) = ([1; 6], [1; 6]);
            stronger[field] = 2;
            weaker[field + 1..].fill(9);
            let (stronger, weaker) = (strength(stronger), strength(weaker));
            assert!(stronger.beats(&weaker), "{field}");
            assert!(!weaker.beats(&stronger), "{field}");
        }
    }

    #[test]
    fn supporters_decide_if_either_side_is_unknown() {
        let many_rooms = strength([1, 9, 9, 1, 1, 1]);
        let new_leader = Strength {
            side: None,
            ..strength([1, 1, 1, 2, 1, 1])
        };
        assert!(new_leader.beats(&many_rooms) && !many_rooms.beats(&new_leader));
    }

    #[test]
    fn newer_version_wins_between_stations_that_saw_the_same_command() {
        let newer = Strength::between_stations(NodeId(1), side(2, (7, 100), 51));
        let older = Strength::between_stations(NodeId(2), side(2, (7, 103), 50));
        assert!(newer.beats(&older) && !older.beats(&newer));
    }
}
