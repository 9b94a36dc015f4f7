//! The station directory: leaders list their stations on one well-known group.

#[doc(hidden)]
pub mod song;

use std::net::{IpAddr, SocketAddr};

use minicbor::{Decode, Encode};

use super::control::{ControlError, MAX_NAME_BYTES, MAX_TEXT_BYTES};
use super::protocol::Family;
use super::{StationId, cbor};
use song::Current;

/// The directory's port. It lies in the range that firewalls already allow for the default group.
const PORT: u16 = 5_007;
/// The number of candidate groups for each station name.
const CHOICES: u8 = 8;

/// A message on the directory's group.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
#[expect(
    clippy::large_enum_variant,
    reason = "nearly every notice is a listing"
)]
pub enum Notice {
    /// Asks which stations are on air.
    #[n(0)]
    Query,
    /// Describes a station that is on air, and its current song.
    #[n(1)]
    Listing(#[n(0)] Listing, #[n(1)] Current),
}

/// A station, as its leader describes it.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Listing {
    /// The station's name; empty if it has none.
    #[n(0)]
    pub name: String,
    /// Its group and media port.
    #[n(1)]
    pub group: SocketAddr,
    /// Its SSRC.
    #[n(2)]
    pub station: StationId,
    /// The leader's name.
    #[n(3)]
    pub leader: String,
    /// The title of the current song, which may be empty.
    #[n(4)]
    pub title: String,
    /// The artist of the current song, which may be empty.
    #[n(5)]
    pub artist: String,
    /// The number of listening nodes.
    #[n(6)]
    pub listeners: u16,
    /// It has a passphrase.
    #[n(7)]
    pub has_key: bool,
    /// It has just ended.
    #[n(8)]
    pub is_over: bool,
}

impl Notice {
    /// Encodes the notice as a datagram.
    pub fn to_bytes(&self) -> Vec<u8> {
        cbor::encode(self, Family::Directory.header().into())
    }

    /// Parses a datagram.
    ///
    /// # Errors
    /// If it is not a notice, or has a value out of range.
    pub fn parse(datagram: &[u8]) -> Result<Notice, ControlError> {
        let notice = cbor::decode_message(Family::Directory.strip_header(datagram)?)?;
        if let Notice::Listing(listing, current) = &notice
            && (listing.name.len().max(listing.leader.len()) > MAX_NAME_BYTES
                || listing.title.len().max(listing.artist.len()) > MAX_TEXT_BYTES
                || !listing.group.ip().is_multicast()
                || !current.is_valid())
        {
            return Err(ControlError::Range("listing"));
        }
        Ok(notice)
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
            id: Some(TrackId([7; 16])),
        };
        (listing, song)
    }

    #[test]
    fn longest_listing_leaves_room_for_a_seal() {
        let (listing, song) = longest();
        let notice = Notice::Listing(listing, Current::Song(song));
        let bytes = notice.to_bytes();
        assert!(bytes.len() <= 1_000, "{}", bytes.len());
        assert_eq!(Notice::parse(&bytes), Ok(notice));
    }

    #[test]
    fn unknown_fields_are_skipped_and_unknown_notices_are_named() {
        let (listing, _) = longest();
        let header = || Family::Directory.header().into();
        let later = cbor::encode(&(1, &listing, (0, "later"), [1, 2]), header());
        let known = Notice::Listing(listing, Current::Nothing);
        assert_eq!(Notice::parse(&later), Ok(known));
        let unknown = cbor::encode(&(2, "later"), header());
        assert_eq!(Notice::parse(&unknown), Err(ControlError::Unknown(2)));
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
            let bytes = Notice::Listing(listing, Current::Song(song)).to_bytes();
            assert_eq!(Notice::parse(&bytes), Err(ControlError::Range("listing")));
        }
    }
}
