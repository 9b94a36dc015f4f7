//! What a running node says about itself and its loudspeaker.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::time::ClockOffer;
use super::{Fault, Identity, MAX_FAULTS, Value};
use crate::appended;
use crate::control::MAX_NAME_BYTES;
use crate::room::{MAX_VOLUME, Volume};

/// The largest delay of a speaker, in either direction.
pub const MAX_DELAY_US: i64 = 5_000_000;
/// The size limit of [`Presence::settings`] when it is encoded. With that many bytes, the longest beacon still fits one datagram.
pub const MAX_SETTINGS_BYTES: usize = 200;

/// A node, as the other nodes of its site see it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Presence {
    /// Its name, which is also that of its room.
    pub name: String,
    /// The TCP port of its API; 0 if other computers cannot reach it.
    pub http_port: u16,
    /// It runs with `--resident`.
    pub is_resident: bool,
    /// The station that it is tuned to: empty for the unnamed one, and `None` if it is off.
    pub station: Option<String>,
    /// What that station is doing.
    pub playback: Playback,
    /// Its loudspeaker; `None` if it plays no sound.
    pub speaker: Option<Speaker>,
    /// The digest of what it offers to the library; 0 if that is nothing.
    pub library: u64,
    /// It exists only to carry a station that was started from the library, which no room plays unless it is tuned to it.
    pub is_host: bool,
    /// Its clock.
    pub clock: ClockOffer,
    /// The digest of the timetable's sounds that it holds; 0 if it holds none.
    pub sounds: u64,
    /// Its version of lanradio; empty for release 0.1.2, whose beacons end before this field.
    #[serde(deserialize_with = "appended")]
    pub version: String,
    /// The site that it belongs to; `None` for release 0.1.2, and until the node has met a resident.
    #[serde(deserialize_with = "appended")]
    pub identity: Option<Identity>,
    /// What is wrong at the node; empty for release 0.1.2.
    #[serde(deserialize_with = "appended")]
    pub faults: Vec<Fault>,
    /// The settings of its loudspeaker that [`Speaker`] has no field for. A missing one is at its default if a higher number is
    /// listed, and otherwise unknown to its release.
    #[serde(deserialize_with = "appended")]
    pub settings: Vec<NumberedSetting>,
    /// The digest of the rooms that it knows. Only an answer to a query has one, and none of 0.1.4 or earlier. It takes no space in
    /// other beacons, but must be written always once another field follows it.
    #[serde(deserialize_with = "appended", skip_serializing_if = "Option::is_none")]
    pub rooms_digest: Option<u64>,
}

/// A setting that is in force at a loudspeaker. Its number has no fixed meaning at this level, so a new setting needs no new format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NumberedSetting {
    /// Which setting it is. A name would make every beacon a tenth longer.
    pub number: u8,
    /// Its value, as the document would store it.
    pub value: Value,
    /// The speaker's own flag determines it.
    pub is_fixed: bool,
}

/// What a node's station is doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Playback {
    /// It is not on air.
    #[default]
    Waiting,
    /// It is on air, and not known to be paused.
    Playing,
    /// It is paused.
    Paused,
}

/// A node's loudspeaker and its settings. This is a released format that cannot gain a field; see [`Presence::settings`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Speaker {
    /// Its id, which stays the same across restarts.
    pub id: SpeakerId,
    /// Its id was stored on hardware that may be another computer, so it gives way to any speaker with the same id.
    pub is_id_doubtful: bool,
    /// Somebody chose its name; otherwise it has that of its host.
    pub is_named: bool,
    /// Its volume.
    pub volume: Volume,
    /// The highest volume that it may be set to, in per cent.
    pub max_volume: u16,
    /// It plays this much later than the others.
    pub delay_us: i64,
    /// The part of the stereo signal that it plays.
    pub channel: Channel,
    /// The settings that its own flags determine.
    pub fixed: Fixed,
}

/// The settings of a speaker that the site cannot change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fixed {
    /// The name is fixed by `--name`.
    pub name: bool,
    /// The station is fixed by `--station` or `--group`, or because the node is a sender.
    pub station: bool,
    /// The delay is fixed by `--delay`.
    pub delay: bool,
    /// The channel is fixed by `--channel`.
    pub channel: bool,
}

/// The permanent id of a loudspeaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SpeakerId(pub u64);

/// The part of the stereo signal that a speaker plays.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Channel {
    /// Both channels, each on its own side.
    #[default]
    Stereo,
    /// The mean of both, on both sides.
    Mono,
    /// The left channel, on both sides.
    Left,
    /// The right channel, on both sides.
    Right,
}

/// Whether `text` is short enough to name a node or a station.
pub fn is_name(text: &str) -> bool {
    text.len() <= MAX_NAME_BYTES
}

impl Presence {
    pub(super) fn is_valid(&self) -> bool {
        let is_in_range = |speaker: Speaker| {
            speaker.volume.percent.max(speaker.max_volume) <= MAX_VOLUME
                && (-MAX_DELAY_US..=MAX_DELAY_US).contains(&speaker.delay_us)
        };
        is_name(&self.name)
            && is_name(&self.version)
            && self.station.as_deref().is_none_or(is_name)
            && self.speaker.is_none_or(is_in_range)
            && self.clock.is_valid()
            && self.faults.len() <= MAX_FAULTS
            && self.faults.iter().all(|fault| is_name(&fault.subject))
            && postcard::to_slice(&self.settings, &mut [0; MAX_SETTINGS_BYTES]).is_ok()
    }
}

impl fmt::Display for SpeakerId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:016x}", self.0)
    }
}

impl FromStr for SpeakerId {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<SpeakerId, Self::Err> {
        u64::from_str_radix(text, 16).map(SpeakerId)
    }
}

impl Channel {
    /// Its name on the command line and in JSON.
    pub const fn as_str(self) -> &'static str {
        match self {
            Channel::Stereo => "stereo",
            Channel::Mono => "mono",
            Channel::Left => "left",
            Channel::Right => "right",
        }
    }
}

impl FromStr for Channel {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Channel, Self::Err> {
        [
            Channel::Stereo,
            Channel::Mono,
            Channel::Left,
            Channel::Right,
        ]
        .into_iter()
        .find(|channel| channel.as_str().eq_ignore_ascii_case(text))
        .ok_or("use stereo, mono, left or right")
    }
}
