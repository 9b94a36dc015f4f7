//! The datagrams of a site: all nodes of one building, whichever station they are on.
//!
//! They travel on the directory's group, and by unicast. `docs/spec/site-protocol.md` has the rules.

pub mod clip;
mod fault;
mod field;
mod identity;
mod presence;
pub mod resume;
mod station_set;
pub mod time;

use std::net::SocketAddr;

use minicbor::{Decode, Encode};

use super::control::ControlError;
pub use super::ids::SpeakerId;
use super::keys::address_bytes;
use super::protocol::{Family, Header};
use super::{NodeId, cbor};
pub use fault::{Cause, Fault, MAX_FAULTS};
pub use field::{Field, Key, MAX_KEY_BYTES, MAX_VALUE_BYTES, Stamp, Value};
pub use identity::Identity;
pub use presence::{
    Channel, Fixed, MAX_DELAY_US, MAX_SETTINGS_BYTES, NumberedSetting, Playback, Presence, Speaker,
    is_name,
};
pub use station_set::StationSet;

/// A query is padded to this length, so that a forged source address gains little amplification.
const QUERY_BYTES: usize = 160;
/// The number of buckets into which the document is divided for comparison.
pub const BUCKETS: usize = 64;

/// Distinguishes the sites that share a directory. Nodes with the same `--group` form one site.
///
/// Its serialised form is hashed into the site's public name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
pub struct SiteId([u8; 6]);

impl SiteId {
    /// The site whose unnamed station is on the group `home`.
    pub fn of(home: SocketAddr) -> SiteId {
        let hash = blake3::derive_key("lanradio 2026 site of a group", &address_bytes(home));
        SiteId(std::array::from_fn(|at| hash[at]))
    }

    /// Whether a datagram of any protocol is addressed to this site.
    pub fn is_named_by(self, header: &Header<'_>) -> bool {
        header.family == Family::Site && header.rest.starts_with(&self.0)
    }
}

/// One datagram: the header, six bytes of the site's id, eight of the sender's, and the body in [CBOR](cbor).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Packet {
    /// The sender's site.
    pub site: SiteId,
    /// The id of the sending process. Unlike a node's id within a station, it stays the same when the process changes station.
    pub from: NodeId,
    /// The message.
    pub body: Body,
}

/// A message between the nodes of a site. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Body {
    /// Asks every node for a beacon. The command-line tools send this.
    #[n(0)]
    Query,
    /// The sender is running.
    #[n(1)]
    Beacon(#[n(0)] Beacon),
    /// The sender is exiting.
    #[n(2)]
    Goodbye,
    /// The checksums of the sender's document. The receiver responds with its fields in the buckets that differ.
    #[n(3)]
    Summary {
        /// One for each of the [`BUCKETS`].
        #[n(0)]
        sums: Vec<u64>,
        /// Asks the receiver to send its own summary too.
        #[n(1)]
        wants_reply: bool,
    },
    /// Fields to merge.
    #[n(4)]
    Fields {
        /// The fields.
        #[n(0)]
        fields: Vec<(Key, Field)>,
        /// The id of the sender's [`Identity`], if it has one. A node with another id ignores the fields.
        #[n(1)]
        site: Option<u64>,
    },
    /// Agreement on what to resume after a power cut.
    #[n(5)]
    Resume(#[n(0)] resume::Message),
    /// An announcement to chosen rooms.
    #[n(6)]
    Clip(#[n(0)] clip::Message),
    /// Agreement on the time of day.
    #[n(7)]
    Time(#[n(0)] time::Message),
}

/// A node's periodic sign of life.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Beacon {
    /// How the beacon was sent, and why.
    #[n(0)]
    pub route: Route,
    /// Asks the receiver to respond with its own beacon.
    #[n(1)]
    pub wants_reply: bool,
    /// The next periodic beacon follows within this many seconds.
    #[n(2)]
    pub interval_s: u16,
    /// How long the process has been running.
    #[n(3)]
    pub age_ms: u64,
    /// The checksum of the sender's document.
    #[n(4)]
    pub digest: u64,
    /// Whether the sender has stored that document on disk.
    #[n(5)]
    pub storage: Storage,
    /// The node's description and state.
    #[n(6)]
    pub presence: Presence,
}

/// How a beacon is delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum Route {
    /// To all nodes, by multicast and broadcast.
    #[n(0)]
    Group,
    /// To one node.
    #[n(1)]
    Direct,
    /// To one node that the sender does not hear on the group. This asks the receiver to send all further beacons by unicast.
    #[n(2)]
    DirectOnly,
}

/// The state of a node's stored copy of the document.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum Storage {
    /// The node does not store the document, or its disk is failing.
    #[n(0)]
    None,
    /// The latest changes are being written.
    #[n(1)]
    Pending,
    /// The whole document is on disk.
    #[n(2)]
    Stored,
}

impl Packet {
    /// Whether a datagram claims to be a site packet.
    pub fn is_one(datagram: &[u8]) -> bool {
        datagram.starts_with(&Family::Site.header())
    }

    /// Encodes the packet as a datagram.
    pub fn to_bytes(&self) -> Vec<u8> {
        let head = [
            &Family::Site.header()[..],
            &self.site.0,
            &self.from.0.to_be_bytes(),
        ];
        let mut bytes = cbor::encode(&self.body, head.concat());
        if self.body == Body::Query {
            bytes.resize(QUERY_BYTES, 0);
        }
        bytes
    }

    /// Reads a datagram.
    ///
    /// # Errors
    /// If it is not a site packet, or has a value out of range.
    pub fn parse(datagram: &[u8]) -> Result<Packet, ControlError> {
        let malformed = || ControlError::Malformed(datagram.len());
        let rest = Family::Site.strip_header(datagram)?;
        let (site, rest) = rest.split_first_chunk().ok_or_else(malformed)?;
        let (from, body) = rest.split_first_chunk().ok_or_else(malformed)?;
        let packet = Packet {
            site: SiteId(*site),
            from: NodeId(u64::from_be_bytes(*from)),
            body: cbor::decode_message(body)?,
        };
        let is_valid = match &packet.body {
            Body::Query => datagram.len() >= QUERY_BYTES,
            Body::Beacon(beacon) => beacon.presence.is_valid(),
            Body::Goodbye => true,
            Body::Summary { sums, .. } => sums.len() == BUCKETS,
            Body::Fields { fields, .. } => fields.iter().all(|(key, field)| field.fits(key)),
            Body::Resume(message) => message.is_valid(),
            Body::Clip(message) => message.is_valid(),
            Body::Time(message) => message.is_valid(),
        };
        if !is_valid {
            return Err(ControlError::Range("site"));
        }
        Ok(packet)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::TrackId;
    use crate::control::{MAX_BYTES, MAX_NAME_BYTES};
    use crate::room::{MAX_VOLUME, Volume};

    /// The header, the site's id and the sender's.
    const HEAD_BYTES: usize = 18;

    fn packet(body: Body) -> Packet {
        Packet {
            site: SiteId::of(([239, 255, 77, 77], 5_004).into()),
            from: NodeId(7),
            body,
        }
    }

    fn field(row: &str, text: &str) -> Body {
        let field = Field {
            stamp: Stamp {
                counter: 1,
                author: NodeId(7),
            },
            value: Some(Value::Text(text.into())),
        };
        Body::Fields {
            fields: vec![(Key::new("t", row, "f"), field)],
            site: Some(u64::MAX),
        }
    }

    #[test]
    fn packets_survive_the_wire() {
        let clip = Body::Clip(clip::Message::Packets {
            clip: TrackId([1; 16]),
            first: 0,
            packets: vec![vec![0xfc; 300], vec![0xff]],
        });
        assert!(packet(clip.clone()).to_bytes().len() < 350);
        for body in [Body::Query, Body::Goodbye, field("r", "ü"), clip] {
            let packet = packet(body);
            assert_eq!(Packet::parse(&packet.to_bytes()), Ok(packet));
        }
    }

    /// Parses a packet whose body is this value.
    fn parse_body(body: &impl Encode<()>) -> Result<Body, ControlError> {
        let mut head = packet(Body::Goodbye).to_bytes();
        head.truncate(HEAD_BYTES);
        Packet::parse(&cbor::encode(body, head)).map(|packet| packet.body)
    }

    #[test]
    fn unknown_fields_are_skipped_at_any_depth() {
        assert_eq!(parse_body(&(2, "reason", [1, 2])), Ok(Body::Goodbye));
        let key = ("t", "r", "f", "later");
        let later = ((1, 7, "later"), (2, "ü", "later"), [[1], [2]]);
        assert_eq!(
            parse_body(&(4, [(key, later)], u64::MAX, true)),
            Ok(field("r", "ü"))
        );
        let cancel = Body::Clip(clip::Message::Cancel {
            number: 9,
            only: None,
        });
        assert_eq!(parse_body(&(6, (3, 9, None::<u8>, "later"))), Ok(cancel));
    }

    #[test]
    fn unknown_messages_are_not_malformed() {
        assert_eq!(parse_body(&(99, "later")), Err(ControlError::Unknown(99)));
        for number in 5..=7 {
            let error = ControlError::Unknown(number);
            assert_eq!(parse_body(&(number, (99, "later"))), Err(error));
        }
        assert!(matches!(
            parse_body(&(1, "text")),
            Err(ControlError::Malformed(_))
        ));
    }

    fn presence(version: &str, faults: Vec<Fault>) -> Presence {
        Presence {
            name: "bar".into(),
            http_port: 7_777,
            is_resident: true,
            station: None,
            playback: Playback::Waiting,
            speaker: None,
            library: 3,
            is_host: false,
            clock: time::ClockOffer::default(),
            sounds: 4,
            version: version.into(),
            identity: None,
            faults,
            settings: Vec::new(),
            last_setting: 7,
            has_saved: false,
            rooms_digest: None,
            left: None,
            has_announcement: None,
            is_streaming: None,
            expects_leader: None,
            active_stations: None,
            neighbours: None,
        }
    }

    fn setting(value: Value) -> NumberedSetting {
        NumberedSetting {
            number: 7,
            value,
            is_fixed: true,
        }
    }

    fn beacon(presence: Presence) -> Packet {
        packet(Body::Beacon(Beacon {
            route: Route::Group,
            wants_reply: false,
            interval_s: 3,
            age_ms: 1,
            digest: 2,
            storage: Storage::None,
            presence,
        }))
    }

    fn fault(cause: Cause, subject: &str) -> Fault {
        Fault {
            cause,
            subject: subject.into(),
            began_s: 5,
        }
    }

    #[test]
    fn longest_settings_fit_a_datagram_with_the_most_faults() {
        let name = "x".repeat(MAX_NAME_BYTES);
        let longest = Fault {
            began_s: u32::MAX,
            ..fault(Cause::ListenerLost, &name)
        };
        let speaker = Speaker {
            id: SpeakerId(u64::MAX),
            is_id_doubtful: false,
            is_named: true,
            volume: Volume {
                percent: MAX_VOLUME,
                is_muted: false,
            },
            max_volume: MAX_VOLUME,
            delay_us: MAX_DELAY_US,
            channel: Channel::Left,
            fixed: Fixed::default(),
        };
        let identity = Identity {
            id: u64::MAX,
            residents: u16::MAX,
            has_settings: true,
            since_min: u32::MAX,
        };
        // A list with one text has 8 bytes besides that text.
        let with_settings_of = |bytes: usize| {
            let presence = Presence {
                name: name.clone(),
                station: Some(name.clone()),
                speaker: Some(speaker),
                identity: Some(identity),
                settings: vec![setting(Value::Text("x".repeat(bytes - 8)))],
                rooms_digest: Some(u64::MAX),
                left: Some(u64::MAX),
                expects_leader: Some(true),
                neighbours: Some(u8::MAX),
                active_stations: Some(StationSet::of(["", "a", "b", "c", "d", "e"])),
                ..presence(&name, vec![longest.clone(); MAX_FAULTS])
            };
            beacon(presence).to_bytes()
        };
        let bytes = with_settings_of(MAX_SETTINGS_BYTES);
        assert!(Packet::parse(&bytes).is_ok());
        // The largest ids, digests and times add less than 100 bytes.
        assert!(bytes.len() + 100 <= MAX_BYTES, "{}", bytes.len());
        let bytes = with_settings_of(MAX_SETTINGS_BYTES + 1);
        assert_eq!(Packet::parse(&bytes), Err(ControlError::Range("site")));
    }

    #[test]
    fn fault_of_a_later_release_is_kept_as_unknown() {
        let mut bytes = beacon(presence("9", vec![fault(Cause::NoDevice, "")])).to_bytes();
        let cause_at = bytes.len() - 6;
        bytes.splice(cause_at..=cause_at, [0x18, 99]);
        let expected = presence("9", vec![fault(Cause::Unknown, "")]);
        assert_eq!(Packet::parse(&bytes), Ok(beacon(expected)));
    }

    #[test]
    fn beacon_with_the_most_faults_fits_a_datagram() {
        let name = "x".repeat(MAX_NAME_BYTES);
        let longest = Fault {
            began_s: u32::MAX,
            ..fault(Cause::ListenerLost, &name)
        };
        let mut presence = Presence {
            name: name.clone(),
            station: Some(name.clone()),
            ..presence(&name, vec![longest.clone(); MAX_FAULTS])
        };
        let bytes = beacon(presence.clone()).to_bytes();
        assert!(Packet::parse(&bytes).is_ok());
        // The speaker, the identity and the largest numbers add less than 200 bytes.
        assert!(bytes.len() <= 1_000, "{}", bytes.len());
        presence.faults.push(longest);
        let bytes = beacon(presence).to_bytes();
        assert_eq!(Packet::parse(&bytes), Err(ControlError::Range("site")));
    }

    #[test]
    fn values_out_of_range_are_rejected() {
        let short_summary = Body::Summary {
            sums: vec![0; BUCKETS - 1],
            wants_reply: true,
        };
        let long_key = field(&"r".repeat(MAX_KEY_BYTES), "");
        let long_text = field("r", &"x".repeat(MAX_VALUE_BYTES + 1));
        let mut datagrams = [short_summary, long_key, long_text]
            .map(|body| packet(body).to_bytes())
            .to_vec();
        datagrams.push(packet(Body::Query).to_bytes()[..QUERY_BYTES - 1].to_vec());
        for datagram in datagrams {
            assert_eq!(Packet::parse(&datagram), Err(ControlError::Range("site")));
        }
    }

    #[test]
    fn each_group_and_port_has_its_own_site() {
        let site = |group: &str| SiteId::of(group.parse().unwrap());
        assert_ne!(site("239.1.1.1:5004"), site("239.1.1.2:5004"));
        assert_ne!(site("239.1.1.1:5004"), site("239.1.1.1:6004"));
    }

    proptest! {
        #[test]
        fn anything_that_parses_round_trips(kind in 0..10_u8, rest in prop::collection::vec(0..3_u8, 0..200)) {
            let array = 0x81 + rest.len() as u8 % 4;
            if let Ok(packet) = Packet::parse(&[&Family::Site.header()[..], &[0; 14], &[array, kind], &rest].concat()) {
                prop_assert_eq!(Packet::parse(&packet.to_bytes()), Ok(packet));
            }
        }
    }
}
