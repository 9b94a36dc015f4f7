//! The check that spares a command the wait for a leader that does not exist.
//!
//! Silence proves nothing, because a leader may be slow, dead or not yet elected. The site's settled nodes know better, and say so in their
//! answers to a query.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use lanradio_wire::site::{Beacon, Route};
use lanradio_wire::time::Instant;

/// A leader usually answers within this time, and the site is then left alone.
const ASK_AFTER: Duration = Duration::from_millis(10);
/// The interval at which the query is repeated, until a node has answered.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// How long other nodes may contradict the first answer.
const STRAGGLER_TIMEOUT: Duration = Duration::from_millis(20);
/// The same if other stations are on air. The user may have meant one of them, and its listing takes longer.
const LISTING_TIMEOUT: Duration = Duration::from_millis(70);

/// What the site has said about one station.
#[derive(Debug)]
pub(super) struct OffAirCheck {
    station: String,
    /// The computers of `--peer` that have not answered. The site's other nodes may not know them.
    silent_peers: BTreeSet<IpAddr>,
    began: Instant,
    state: State,
}

#[derive(Clone, Copy, Debug)]
enum State {
    /// No node that knows has answered. The next query is due at this time.
    Asking(Instant),
    /// The station is off air, unless a node objects before this time.
    OffAir(Instant),
    MayBeOnAir,
}

impl OffAirCheck {
    /// The name of the unnamed station is empty.
    pub(super) fn new(station: &str, peers: BTreeSet<IpAddr>, now: Instant) -> OffAirCheck {
        OffAirCheck {
            station: station.into(),
            silent_peers: peers,
            began: now,
            state: State::Asking(now + ASK_AFTER),
        }
    }

    /// Takes a beacon. Only answers to this check's queries count.
    pub(super) fn handle_beacon(&mut self, from: IpAddr, beacon: &Beacon, arrived: Instant) {
        if beacon.route == Route::Group || arrived < self.began {
            return;
        }
        self.silent_peers.remove(&from);
        let active = beacon.presence.active_stations;
        self.state = match (active, self.state) {
            (Some(active), State::Asking(_)) if active.is_empty() => {
                State::OffAir(arrived + STRAGGLER_TIMEOUT)
            }
            (Some(active), _) if active.may_contain(&self.station) => State::MayBeOnAir,
            (Some(_), State::Asking(_)) => State::OffAir(arrived + LISTING_TIMEOUT),
            (Some(_), state) => state,
            // A node that has just started may be unknown to the others, and about to found the station.
            (None, _) => State::MayBeOnAir,
        };
    }

    /// Whether to query the site now.
    pub(super) fn poll_query(&mut self, now: Instant) -> bool {
        let is_due = matches!(self.state, State::Asking(at) if at <= now);
        if is_due {
            self.state = State::Asking(now + RETRY_INTERVAL);
        }
        is_due
    }

    /// Whether the command can stop waiting for a leader.
    pub(super) fn is_off_air(&self, now: Instant) -> bool {
        matches!(self.state, State::OffAir(at) if at <= now && self.silent_peers.is_empty())
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        match self.state {
            State::Asking(at) => Some(at),
            State::OffAir(at) => self.silent_peers.is_empty().then_some(at),
            State::MayBeOnAir => None,
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use lanradio_core::site::{Activity, Config, Flags, Output, Residence, Site};
    use lanradio_wire::NodeId;
    use lanradio_wire::site::{Body, Playback};

    pub(crate) const HALL: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(192, 0, 2, 1));

    pub(crate) fn at(ms: u64) -> Instant {
        Instant::default() + Duration::from_millis(ms)
    }

    /// A node that has started at `started_ms`, and does `activity`.
    pub(crate) fn node(process: u64, started_ms: u64, activity: Activity) -> Site {
        let config = Config {
            process: NodeId(process),
            residence: Residence::Diskless,
            flags: Flags::default(),
            speaker: None,
            version: "0",
            seed: process,
        };
        let mut site = Site::new(config, at(started_ms));
        // The first call only moves the node to the station.
        site.set_activity(activity.clone());
        site.set_activity(activity);
        site
    }

    /// Its answer to a query at 10 s.
    pub(crate) fn answer(site: &mut Site) -> Beacon {
        site.handle_message((HALL, 9).into(), NodeId(99), Body::Query, at(10_000))
            .unwrap();
        let answer = std::iter::from_fn(|| site.poll_output()).find_map(|output| match output {
            Output::ToNode(_, Body::Beacon(beacon)) => Some(beacon),
            _ => None,
        });
        answer.unwrap()
    }

    /// The milliseconds after these answers at which `station` is known to be off air.
    fn verdict(station: &str, peers: &[IpAddr], answers: &[Beacon]) -> Option<u64> {
        let mut check = OffAirCheck::new(station, peers.iter().copied().collect(), at(9_990));
        for beacon in answers {
            check.handle_beacon(HALL, beacon, at(10_000));
        }
        (0..1_000).find(|ms| check.is_off_air(at(10_000 + ms)))
    }

    fn playing(station: &str) -> Activity {
        Activity {
            picked: station.into(),
            playback: Playback::Playing,
            ..Activity::default()
        }
    }

    #[test]
    fn settled_node_ends_the_wait_unless_a_peer_is_silent() {
        let idle = [answer(&mut node(1, 0, Activity::default()))];
        assert_eq!(verdict("", &[], &[]), None);
        assert_eq!(verdict("", &[], &idle), Some(20));
        assert_eq!(verdict("jazz", &[HALL], &idle), Some(20));
        assert_eq!(verdict("", &[[192, 0, 2, 2].into()], &idle), None);
    }

    #[test]
    fn only_the_station_that_plays_is_waited_for() {
        let jazz = [answer(&mut node(1, 0, playing("Jazz")))];
        assert_eq!(verdict("jazz", &[], &jazz), None);
        assert_eq!(verdict("", &[], &jazz), Some(70));
    }

    #[test]
    fn takeover_and_founding_are_not_off_air_even_if_only_another_room_answers() {
        let founding = Activity {
            expects_leader: true,
            ..Activity::default()
        };
        for (what, mut other) in [
            ("a follower without a leader", node(2, 0, playing(""))),
            ("a founder", node(2, 0, founding)),
            (
                "a resident that may resume",
                node(2, 8_500, Activity::default()),
            ),
            ("a new sender", node(2, 9_900, Activity::default())),
        ] {
            let mut hall = node(1, 0, Activity::default());
            let (idle, own) = (answer(&mut hall), answer(&mut other));
            let body = Body::Beacon(own.clone());
            hall.handle_message((HALL, 2).into(), NodeId(2), body, at(10_000))
                .unwrap();
            while hall.poll_output().is_some() {}
            assert_eq!(verdict("", &[], &[answer(&mut hall)]), None, "{what}");
            assert_eq!(
                verdict("", &[], &[idle.clone(), own.clone()]),
                None,
                "{what}"
            );
            assert_eq!(verdict("", &[], &[own, idle]), None, "{what}");
        }
    }

    #[test]
    fn site_is_asked_after_the_leader_has_had_its_chance_and_until_it_answers() {
        let mut check = OffAirCheck::new("", BTreeSet::new(), at(0));
        let queries = Vec::from_iter((0..250).filter(|ms| check.poll_query(at(*ms))));
        assert_eq!(queries, [10, 110, 210]);
        let beacon = answer(&mut node(1, 0, playing("")));
        check.handle_beacon(HALL, &beacon, at(250));
        assert_eq!(check.poll_timeout(), None);
    }
}
