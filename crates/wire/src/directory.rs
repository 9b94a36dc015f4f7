//! The station directory: leaders list their stations on one well-known group.

use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};

use super::StationId;
use super::control::{ControlError, MAX_NAME_BYTES, MAX_TEXT_BYTES};

/// The first byte of every notice.
const VERSION: u8 = b'D';
/// Among the ports that firewalls let in for the default group.
const PORT: u16 = 5_007;
/// Groups that a name can have.
const CHOICES: u8 = 8;

/// What is said on the directory's group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Notice {
    /// "What is on air?"
    Query,
    /// "This is."
    Listing(Listing),
}

/// A station, as its leader describes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listing {
    /// What it is called; empty if it has no name.
    pub name: String,
    /// Its group and media port.
    pub group: SocketAddr,
    /// Its SSRC.
    pub station: StationId,
    /// The leader's name.
    pub leader: String,
    /// What plays; may be empty.
    pub title: String,
    /// Who plays; may be empty.
    pub artist: String,
    /// How many nodes listen.
    pub listeners: u16,
    /// It has a passphrase.
    pub has_key: bool,
    /// It has just ended.
    pub is_over: bool,
}

impl Notice {
    /// The datagram.
    pub fn to_bytes(&self) -> Vec<u8> {
        postcard::to_extend(self, vec![VERSION]).unwrap_or_default()
    }

    /// Reads a datagram. What follows the known fields is skipped: later releases may add some.
    ///
    /// # Errors
    /// If it is no notice, or has a value out of range.
    pub fn parse(datagram: &[u8]) -> Result<Notice, ControlError> {
        let notice = datagram
            .strip_prefix(&[VERSION])
            .and_then(|body| postcard::from_bytes(body).ok());
        let notice = notice.ok_or(ControlError::Malformed(datagram.len()))?;
        if let Notice::Listing(listing) = &notice
            && (listing.name.len().max(listing.leader.len()) > MAX_NAME_BYTES
                || listing.title.len().max(listing.artist.len()) > MAX_TEXT_BYTES
                || !listing.group.ip().is_multicast())
        {
            return Err(ControlError::Range("listing"));
        }
        Ok(notice)
    }
}

/// The directory that lists `group`: one for IPv4, and one for each scope of IPv6.
pub fn directory_of(group: SocketAddr) -> SocketAddr {
    SocketAddr::new(like(group, *b"lr"), PORT)
}

/// Whether two names mean one station.
pub fn is_same_name(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

/// The groups of the station called `name`, in the order in which they are tried. All have the port of `home`, the group without a name, so
/// a second station needs no second hole in the firewalls.
pub fn groups_of(name: &str, home: SocketAddr) -> impl Iterator<Item = SocketAddr> + Clone + use<> {
    let hash = blake3::derive_key(
        "lanradio 2026 groups of a name",
        name.to_lowercase().as_bytes(),
    );
    (0..usize::from(CHOICES)).map(move |choice| {
        // Clear of the default group and the directory below, and of what RFC 2365 reserves above.
        let last = [128 + hash[2 * choice] % 127, hash[2 * choice + 1]];
        SocketAddr::new(like(home, last), home.port())
    })
}

/// An address of the family and scope of `group` that ends in these bytes.
fn like(group: SocketAddr, last: [u8; 2]) -> IpAddr {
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
