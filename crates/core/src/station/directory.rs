//! The stations on air, and the group that each name belongs to.
//!
//! Each name maps to several candidate groups. A station that is on air uses the group in its listing, and a new one takes the first
//! candidate that no other station uses. Senders and listeners apply the same rule, so they meet without a server that assigns addresses.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use lanradio_wire::StationId;
use lanradio_wire::directory::song::{Current, Song};
use lanradio_wire::directory::{Listing, groups_of, is_same_name};
use lanradio_wire::time::Instant;

/// The interval between a leader's unsolicited listings.
pub const LIST_EVERY: Duration = Duration::from_secs(5);
/// A station is forgotten after this time, in which three of its listings were due.
const LISTING_TIMEOUT: Duration = Duration::from_secs(16);
/// The maximum number of known stations. Beyond that, the least recently heard one is evicted.
const MAX_STATIONS: usize = 256;
/// A position this close to the expected one is not a seek. Wi-Fi can hold multicast back for some hundred milliseconds.
const POSITION_TOLERANCE_MS: u64 = 750;

/// The stations that have been listed recently.
#[derive(Debug)]
pub struct Directory {
    /// The group of the unnamed station.
    home: SocketAddr,
    listed: BTreeMap<(SocketAddr, StationId), Listed>,
    revision: u64,
}

/// A station that has been listed.
#[derive(Debug)]
pub struct Listed {
    listing: Listing,
    leader: SocketAddr,
    heard_at: Instant,
    current: Current,
    /// When `current` was heard. A listing that only confirms it changes neither.
    current_at: Instant,
}

impl Listed {
    /// The latest listing.
    pub fn listing(&self) -> &Listing {
        &self.listing
    }

    /// The UDP address that the listing came from.
    pub fn leader(&self) -> SocketAddr {
        self.leader
    }

    /// The current song, and the time of its position.
    pub fn current(&self) -> (&Current, Instant) {
        (&self.current, self.current_at)
    }

    /// Whether `current` is what follows from the known song by the mere passing of time.
    pub fn predicts(&self, current: &Current, now: Instant) -> bool {
        let (Current::Song(known), Current::Song(song)) = (&self.current, current) else {
            return self.current == *current;
        };
        let is_at_expected_position = if known.is_advancing {
            let expected_ms = known.position_ms + now.since(self.current_at).as_millis() as u64;
            expected_ms.abs_diff(song.position_ms) <= POSITION_TOLERANCE_MS
        } else {
            known.position_ms == song.position_ms
        };
        let moved = Song {
            position_ms: song.position_ms,
            ..known.clone()
        };
        is_at_expected_position && moved == *song
    }
}

impl Directory {
    /// An empty directory. `home` is the group of the unnamed station.
    pub fn new(home: SocketAddr) -> Directory {
        Directory {
            home,
            listed: BTreeMap::new(),
            revision: 0,
        }
    }

    /// Records the listing of the leader at this address, or removes the station if the listing says that it has ended.
    pub fn handle_listing(
        &mut self,
        mut listing: Listing,
        current: Current,
        leader: SocketAddr,
        now: Instant,
    ) {
        let key = (listing.group, listing.station);
        let before = self.listed.remove(&key);
        // An heir that joined with `--group` may not know the station's name, so keep the previous one.
        if let Some(before) = before.as_ref().filter(|_| listing.name.is_empty()) {
            listing.name.clone_from(&before.listing.name);
        }
        let confirmed = before.filter(|before| !listing.is_over && before.predicts(&current, now));
        if confirmed.is_none() {
            self.revision += 1;
        }
        if listing.is_over {
            return;
        }
        if self.listed.len() >= MAX_STATIONS {
            let oldest = self.listed.values().map(|listed| listed.heard_at).min();
            self.listed
                .retain(|_, listed| Some(listed.heard_at) != oldest);
        }
        let (current, current_at) =
            confirmed.map_or((current, now), |known| (known.current, known.current_at));
        let listed = Listed {
            listing,
            leader,
            heard_at: now,
            current,
            current_at,
        };
        self.listed.insert(key, listed);
    }

    /// A number that changes when a listing brings news of a station's current song.
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// Forgets the stations whose listings have expired.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.listed
            .retain(|_, listed| now.since(listed.heard_at) < LISTING_TIMEOUT);
    }

    /// The listings of all known stations, ordered by group.
    pub fn on_air(&self) -> impl Iterator<Item = &Listing> {
        self.listed.values().map(Listed::listing)
    }

    /// What is known of this station.
    pub fn get(&self, group: SocketAddr, station: StationId) -> Option<&Listed> {
        self.listed.get(&(group, station))
    }

    /// What is known of the station with this name. An empty name means the unnamed station.
    pub fn get_by_name(&self, name: &str) -> Option<&Listed> {
        let listing = self.listing_of(name)?;
        self.get(listing.group, listing.station)
    }

    /// The name under which this station is listed.
    pub fn name_of(&self, group: SocketAddr, station: StationId) -> Option<&str> {
        Some(&self.get(group, station)?.listing.name)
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
        listings.map(|(_, listed)| &listed.listing)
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
        directory.handle_listing(listing, Current::Nothing, home(), now);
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
        directory.handle_listing(ended, Current::Nothing, home(), Instant::from_micros(0));
        assert_eq!(directory.on_air().count(), MAX_STATIONS);
    }

    #[test]
    fn only_a_song_that_differs_from_the_prediction_is_news() {
        let mut directory = Directory::new(home());
        list(&mut directory, "", home(), 1, 0);
        let listing = directory.listing_of("").unwrap().clone();
        for (second, title, position_ms, is_advancing, is_news) in [
            (1, "a", 0, true, true),
            (6, "a", 5_300, true, false),
            (11, "a", 10_600, true, false),
            // Small errors do not add up.
            (16, "a", 15_900, true, true),
            (17, "a", 3_000, true, true),
            (18, "b", 4_000, true, true),
            (19, "b", 5_000, false, true),
            (24, "b", 5_000, false, false),
            (25, "b", 5_100, false, true),
        ] {
            let current = Current::Song(Song {
                title: title.into(),
                position_ms,
                is_advancing,
                ..Song::default()
            });
            let now = Instant::from_micros(second * 1_000_000);
            let revision = directory.revision();
            directory.handle_listing(listing.clone(), current.clone(), home(), now);
            assert_eq!(directory.revision() != revision, is_news, "{second}");
            let known = directory.get_by_name("").unwrap().current();
            assert_eq!(known == (&current, now), is_news, "{second}");
        }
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
