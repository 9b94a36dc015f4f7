//! The stations on air, and the group that each name belongs to.
//!
//! Each name maps to several candidate groups. A station that is on air uses the group in its listing, and a new one takes the first
//! candidate that no other station uses. Senders and listeners apply the same rule, so they meet without a server that assigns addresses.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use lanradio_wire::StationId;
use lanradio_wire::directory::{Listing, groups_of, is_same_name};
use lanradio_wire::time::Instant;

/// The interval between a leader's unsolicited listings.
pub const LIST_EVERY: Duration = Duration::from_secs(5);
/// A station is forgotten after this time, in which three of its listings were due.
const LISTING_TIMEOUT: Duration = Duration::from_secs(16);
/// The maximum number of known stations. Beyond that, the least recently heard one is evicted.
const MAX_STATIONS: usize = 256;

/// The stations that have been listed recently.
#[derive(Debug)]
pub struct Directory {
    /// The group of the unnamed station.
    home: SocketAddr,
    listed: BTreeMap<(SocketAddr, StationId), (Listing, Instant)>,
}

impl Directory {
    /// An empty directory. `home` is the group of the unnamed station.
    pub fn new(home: SocketAddr) -> Directory {
        Directory {
            home,
            listed: BTreeMap::new(),
        }
    }

    /// Records a leader's listing, or removes the station if the listing says that it has ended.
    pub fn handle_listing(&mut self, mut listing: Listing, now: Instant) {
        let key = (listing.group, listing.station);
        // An heir that joined with `--group` may not know the station's name, so keep the previous one.
        if let Some((before, _)) = self.listed.remove(&key).filter(|_| listing.name.is_empty()) {
            listing.name = before.name;
        }
        if listing.is_over {
            return;
        }
        if self.listed.len() >= MAX_STATIONS {
            let oldest = self.listed.values().map(|(_, at)| *at).min();
            self.listed.retain(|_, (_, at)| Some(*at) != oldest);
        }
        self.listed.insert(key, (listing, now));
    }

    /// Forgets the stations whose listings have expired.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.listed
            .retain(|_, (_, at)| now.since(*at) < LISTING_TIMEOUT);
    }

    /// The listings of all known stations, ordered by group.
    pub fn on_air(&self) -> impl Iterator<Item = &Listing> {
        self.listed.values().map(|(listing, _)| listing)
    }

    /// The name under which this station is listed.
    pub fn name_of(&self, group: SocketAddr, station: StationId) -> Option<&str> {
        self.listed
            .get(&(group, station))
            .map(|(listing, _)| listing.name.as_str())
    }

    /// The group on which the station called `name` is on air.
    pub fn find(&self, name: &str) -> Option<SocketAddr> {
        groups_of(name, self.home).find(|group| {
            self.on_group(*group)
                .any(|listing| is_same_name(&listing.name, name))
        })
    }

    /// The group on which the station called `name` is on air, or else the one that it would take.
    pub fn group_for(&self, name: &str) -> SocketAddr {
        let least_used =
            || groups_of(name, self.home).min_by_key(|group| self.on_group(*group).count());
        self.find(name).or_else(least_used).unwrap_or(self.home)
    }

    /// The listing of the station with this name. An empty name means the unnamed station.
    pub fn listing_of(&self, name: &str) -> Option<&Listing> {
        match name {
            "" => self.on_group(self.home).next(),
            name => self
                .on_group(self.find(name)?)
                .find(|listing| is_same_name(&listing.name, name)),
        }
    }

    /// The station names to offer a user who has not chosen one. It is empty if the unnamed station is on air.
    pub fn choices(&self) -> Vec<&str> {
        match self.listing_of("") {
            Some(_) => Vec::new(),
            None => self.names(),
        }
    }

    /// The names of the stations that can be found by name, because they are on one of that name's candidate groups.
    pub fn names(&self) -> Vec<&str> {
        let is_found = |listing: &&Listing| {
            groups_of(&listing.name, self.home).any(|group| group == listing.group)
        };
        let mut names: Vec<&str> = self
            .on_air()
            .filter(is_found)
            .map(|listing| listing.name.as_str())
            .collect();
        names.sort_by_cached_key(|name| name.to_lowercase());
        names.dedup_by(|one, other| is_same_name(one, other));
        names
    }

    fn on_group(&self, group: SocketAddr) -> impl Iterator<Item = &Listing> {
        let listings = self
            .listed
            .range((group, StationId(0))..=(group, StationId(u32::MAX)));
        listings.map(|(_, (listing, _))| listing)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn home() -> SocketAddr {
        ([239, 255, 77, 77], 5_004).into()
    }

    fn list(directory: &mut Directory, name: &str, group: SocketAddr, station: u32, second: u64) {
        let listing = Listing {
            name: name.into(),
            group,
            station: StationId(station),
            leader: String::new(),
            title: String::new(),
            artist: String::new(),
            listeners: 0,
            has_key: false,
            is_over: false,
        };
        let now = Instant::from_micros(second * 1_000_000);
        directory.handle_listing(listing, now);
        directory.handle_timeout(now);
    }

    #[test]
    fn end_of_an_unknown_station_evicts_nothing_from_a_full_directory() {
        let mut directory = Directory::new(home());
        for station in 1..=MAX_STATIONS as u32 {
            list(&mut directory, "bar", home(), station, 0);
        }
        let ended = Listing {
            station: StationId(0),
            is_over: true,
            ..directory.on_air().next().unwrap().clone()
        };
        directory.handle_listing(ended, Instant::from_micros(0));
        assert_eq!(directory.on_air().count(), MAX_STATIONS);
    }

    #[test]
    fn name_avoids_a_taken_group_and_keeps_its_new_one() {
        let groups: Vec<_> = groups_of("bar", home()).collect();
        let mut directory = Directory::new(home());
        assert_eq!(directory.group_for("Bar"), groups[0]);
        list(&mut directory, "other", groups[0], 1, 0);
        assert_eq!(directory.group_for("bar"), groups[1]);
        list(&mut directory, "BAR", groups[1], 2, 10);
        list(&mut directory, "", groups[1], 2, 20);
        assert_eq!(directory.on_air().count(), 1);
        assert_eq!(directory.group_for("bar"), groups[1]);
    }

    #[test]
    fn a_name_is_offered_once_even_if_another_is_listed_between_its_stations() {
        let mut directory = Directory::new(home());
        for (name, station) in [("bar", 1), ("hall", 2), ("Bar", 3)] {
            let group = directory.group_for(name);
            list(&mut directory, name, group, station, 0);
        }
        assert_eq!(directory.choices(), ["bar", "hall"]);
    }

    #[test]
    fn choices_are_names_at_their_own_groups_while_the_home_group_is_silent() {
        let mut directory = Directory::new(home());
        for (name, station) in [("hall", 1), ("bar", 2), ("bar", 3)] {
            let group = directory.group_for(name);
            list(&mut directory, name, group, station, 0);
        }
        list(
            &mut directory,
            "elsewhere",
            ([239, 1, 1, 1], 5_004).into(),
            4,
            0,
        );
        assert_eq!(directory.choices(), ["bar", "hall"]);
        for station in 5..2_000 {
            list(&mut directory, "", home(), station, 1);
        }
        assert!(directory.choices().is_empty() && directory.listed.len() <= MAX_STATIONS);
    }
}
