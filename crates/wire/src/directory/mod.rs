//! The station directory: leaders list their stations on one well-known group.

#[doc(hidden)]
pub mod song;

use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};

use super::StationId;
use super::control::{ControlError, MAX_NAME_BYTES, MAX_TEXT_BYTES};
use song::Current;

/// The first byte of every notice.
const VERSION: u8 = b'D';
/// The directory's port. It lies in the range that firewalls already allow for the default group.
const PORT: u16 = 5_007;
/// The number of candidate groups for each station name.
const CHOICES: u8 = 8;

/// A message on the directory's group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Notice {
    /// Asks which stations are on air.
    Query,
    /// Describes a station that is on air.
    Listing(Listing),
}

/// A station, as its leader describes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listing {
    /// The station's name; empty if it has none.
    pub name: String,
    /// Its group and media port.
    pub group: SocketAddr,
    /// Its SSRC.
    pub station: StationId,
    /// The leader's name.
    pub leader: String,
    /// The title of the current song, which may be empty.
    pub title: String,
    /// The artist of the current song, which may be empty.
    pub artist: String,
    /// The number of listening nodes.
    pub listeners: u16,
    /// It has a passphrase.
    pub has_key: bool,
    /// It has just ended.
    pub is_over: bool,
}

impl Notice {
    /// Encodes the notice as a datagram.
    pub fn to_bytes(&self) -> Vec<u8> {
        postcard::to_extend(self, vec![VERSION]).unwrap_or_default()
    }

    /// Parses a datagram. Bytes after the known fields are skipped, so later releases may add fields.
    ///
    /// # Errors
    /// If it is not a notice, or has a value out of range.
    pub fn parse(datagram: &[u8]) -> Result<Notice, ControlError> {
        Notice::parse_with_current(datagram).map(|(notice, _)| notice)
    }

    /// Parses a datagram, with the current song that follows a listing.
    ///
    /// # Errors
    /// As for [`Notice::parse`].
    #[doc(hidden)]
    pub fn parse_with_current(datagram: &[u8]) -> Result<(Notice, Current), ControlError> {
        let parsed = datagram
            .strip_prefix(&[VERSION])
            .and_then(|body| postcard::take_from_bytes(body).ok());
        let (notice, rest) = parsed.ok_or(ControlError::Malformed(datagram.len()))?;
        let current = match notice {
            Notice::Query => Current::Unknown,
            Notice::Listing(_) => postcard::from_bytes(rest).unwrap_or_default(),
        };
        if let Notice::Listing(listing) = &notice
            && (listing.name.len().max(listing.leader.len()) > MAX_NAME_BYTES
                || listing.title.len().max(listing.artist.len()) > MAX_TEXT_BYTES
                || !listing.group.ip().is_multicast()
                || !current.is_valid())
        {
            return Err(ControlError::Range("listing"));
        }
        Ok((notice, current))
    }
}

impl Listing {
    /// Encodes the listing as a datagram, followed by the current song.
    #[doc(hidden)]
    pub fn to_bytes_with(&self, current: &Current) -> Vec<u8> {
        let listing = Notice::Listing(self.clone()).to_bytes();
        postcard::to_extend(current, listing).unwrap_or_default()
    }
}

/// The address of the directory that lists `group`. There is one for IPv4, and one for each IPv6 scope.
pub fn directory_of(group: SocketAddr) -> SocketAddr {
    SocketAddr::new(group_ending_in(group, *b"lr"), PORT)
}

/// Whether two names refer to the same station. Case is ignored.
pub fn is_same_name(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

/// The candidate groups of the station called `name`, in the order in which they are tried. All use the port of `home`, the unnamed
/// station's group, so a second station needs no further firewall rule.
pub fn groups_of(name: &str, home: SocketAddr) -> impl Iterator<Item = SocketAddr> + Clone + use<> {
    let hash = blake3::derive_key(
        "lanradio 2026 groups of a name",
        name.to_lowercase().as_bytes(),
    );
    (0..usize::from(CHOICES)).map(move |choice| {
        // Stay above the default group and the directory, and below the range that RFC 2365 reserves.
        let last = [128 + hash[2 * choice] % 127, hash[2 * choice + 1]];
        SocketAddr::new(group_ending_in(home, last), home.port())
    })
}

/// A multicast address with the IP version and scope of `group`, which ends in the bytes `last`.
fn group_ending_in(group: SocketAddr, last: [u8; 2]) -> IpAddr {
    match group.ip() {
        IpAddr::V4(_) => [239, 255, last[0], last[1]].into(),
        IpAddr::V6(ip) => [
            ip.segments()[0],
            0,
            0,
            0,
            0,
            0,
            0xcc53,
            u16::from_be_bytes(last),
        ]
        .into(),
    }
}

#[cfg(test)]
mod tests {
    use super::song::{MAX_SONG_MS, Song};
    use super::*;
    use crate::TrackId;

    fn longest() -> (Listing, Song) {
        let (name, text) = ("n".repeat(MAX_NAME_BYTES), "t".repeat(MAX_TEXT_BYTES));
        let listing = Listing {
            name: name.clone(),
            group: "[ff15::77]:65535".parse().unwrap(),
            station: StationId(u32::MAX),
            leader: name,
            title: text.clone(),
            artist: text.clone(),
            listeners: u16::MAX,
            has_key: true,
            is_over: false,
        };
        let song = Song {
            title: text.clone(),
            artist: text.clone(),
            album: text,
            artwork: Some(TrackId([7; 16])),
            position_ms: MAX_SONG_MS,
            is_advancing: true,
            duration_ms: Some(MAX_SONG_MS),
        };
        (listing, song)
    }

    #[test]
    fn song_follows_the_released_listing_and_leaves_room_for_a_seal() {
        let (listing, song) = longest();
        let current = Current::Song(song);
        let bytes = listing.to_bytes_with(&current);
        assert!(bytes.len() <= 1_000, "{}", bytes.len());
        let notice = Notice::Listing(listing);
        let released = notice.to_bytes();
        assert!(bytes.starts_with(&released));
        let later = [&bytes[..], b"later"].concat();
        assert_eq!(
            Notice::parse_with_current(&later),
            Ok((notice.clone(), current))
        );
        assert_eq!(
            Notice::parse_with_current(&released),
            Ok((notice, Current::Unknown))
        );
    }

    #[test]
    fn song_with_a_value_out_of_range_is_rejected() {
        let changes: [fn(&mut Song); 5] = [
            |song| song.title.push('x'),
            |song| song.artist.push('x'),
            |song| song.album.push('x'),
            |song| song.position_ms += 1,
            |song| song.duration_ms = Some(MAX_SONG_MS + 1),
        ];
        for change in changes {
            let (listing, mut song) = longest();
            change(&mut song);
            let bytes = listing.to_bytes_with(&Current::Song(song));
            assert_eq!(Notice::parse(&bytes), Err(ControlError::Range("listing")));
        }
    }
}
