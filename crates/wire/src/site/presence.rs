//! What a running node says about itself and its loudspeaker.

use std::str::FromStr;

use minicbor::{Decode, Decoder, Encode, Encoder, decode, encode};
use serde::{Deserialize, Serialize};

use super::time::ClockOffer;
use super::{Fault, Identity, MAX_FAULTS, StationSet, Value};
use crate::cbor;
use crate::control::MAX_NAME_BYTES;
use crate::ids::SpeakerId;
use crate::room::{MAX_VOLUME, Volume};

/// The largest delay of a speaker, in either direction.
pub const MAX_DELAY_US: i64 = 5_000_000;
/// The size limit of [`Presence::settings`] when it is encoded. With that many bytes, the longest beacon still fits one datagram.
pub const MAX_SETTINGS_BYTES: usize = 200;

/// A node, as the other nodes of its site see it.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Presence {
    /// Its name, which is also that of its room.
    #[n(0)]
    pub name: String,
    /// The TCP port of its API; 0 if other computers cannot reach it.
    #[n(1)]
    pub http_port: u16,
    /// It runs with `--resident`.
    #[n(2)]
    pub is_resident: bool,
    /// The station that it is tuned to: empty for the unnamed one, and `None` if it is off.
    #[n(3)]
    pub station: Option<String>,
    /// What that station is doing.
    #[n(4)]
    pub playback: Playback,
    /// Its loudspeaker; `None` if it plays no sound.
    #[n(5)]
    pub speaker: Option<Speaker>,
    /// The digest of what it offers to the library; 0 if that is nothing.
    #[n(6)]
    pub library: u64,
    /// It exists only to carry a station that was started from the library, which no room plays unless it is tuned to it.
    #[n(7)]
    pub is_host: bool,
    /// Its clock.
    #[n(8)]
    pub clock: ClockOffer,
    /// The digest of the timetable's sounds that it holds; 0 if it holds none.
    #[n(9)]
    pub sounds: u64,
    /// Its version of lanradio.
    #[n(10)]
    pub version: String,
    /// The site that it belongs to; `None` until the node has met one that stores a site.
    #[n(11)]
    pub identity: Option<Identity>,
    /// What is wrong at the node.
    #[n(12)]
    pub faults: Vec<Fault>,
    /// The numbered settings of its loudspeaker that are fixed, or not at their default.
    #[n(13)]
    pub settings: Vec<NumberedSetting>,
    /// The highest number of a setting that its release has.
    #[n(14)]
    pub last_setting: u8,
    /// Its site has rules, playlists or radios.
    #[n(15)]
    pub has_saved: bool,
    /// The digest of the rooms that it knows. Only an answer to a query has one.
    #[n(16)]
    pub rooms_digest: Option<u64>,
    /// The id of the site that a user has just told it to leave. The other nodes of that site follow it.
    #[n(17)]
    pub left: Option<u64>,
    /// True while its room has an announcement to chosen rooms. It is `None` otherwise, which keeps the usual beacon short.
    #[n(18)]
    pub has_announcement: Option<bool>,
    /// True while it founds its station, or hears a leader of it that has another passphrase. It is `None` otherwise.
    #[n(19)]
    pub expects_leader: Option<bool>,
    /// The stations that may be on air, as far as it knows. Only a settled node's answer to a query has them.
    #[n(20)]
    pub active_stations: Option<StationSet>,
    /// True while a browser or a player gets the station's sound from it by HTTP. It is `None` otherwise.
    #[n(21)]
    pub is_streaming: Option<bool>,
    /// The number of other nodes that it hears. Only a settled node's answer to a query has it, and only if the number fits.
    #[n(22)]
    pub neighbours: Option<u8>,
}

/// A setting that is in force at a loudspeaker. Its number has no fixed meaning at this level, so a new setting needs no new format.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct NumberedSetting {
    /// Which setting it is. A name would make every beacon a tenth longer.
    #[n(0)]
    pub number: u8,
    /// Its value, as the document would store it.
    #[n(1)]
    pub value: Value,
    /// The speaker's own flag determines it.
    #[n(2)]
    pub is_fixed: bool,
}

/// What a node's station is doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[cbor(index_only)]
pub enum Playback {
    /// It is not on air.
    #[default]
    #[n(0)]
    Waiting,
    /// It is on air, and not known to be paused.
    #[n(1)]
    Playing,
    /// It is paused.
    #[n(2)]
    Paused,
}

/// A node's loudspeaker and its settings. Further ones are in [`Presence::settings`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Speaker {
    /// Its id, which stays the same across restarts.
    #[n(0)]
    pub id: SpeakerId,
    /// Its id was stored on hardware that may be another computer, so it gives way to any speaker with the same id.
    #[n(1)]
    pub is_id_doubtful: bool,
    /// Somebody chose its name; otherwise it has that of its host.
    #[n(2)]
    pub is_named: bool,
    /// Its volume.
    #[n(3)]
    pub volume: Volume,
    /// The highest volume that it may be set to, in per cent.
    #[n(4)]
    pub max_volume: u16,
    /// It plays this much later than the others.
    #[n(5)]
    pub delay_us: i64,
    /// The part of the stereo signal that it plays.
    #[n(6)]
    pub channel: Channel,
    /// The settings that its own flags determine.
    #[n(7)]
    pub fixed: Fixed,
}

/// The settings of a speaker that the site cannot change.
/// Every beacon has them, so they are sent as the bits of one number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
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

/// The part of the stereo signal that a speaker plays.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[serde(rename_all = "lowercase")]
#[cbor(index_only)]
pub enum Channel {
    /// Both channels, each on its own side.
    #[default]
    #[n(0)]
    Stereo,
    /// The mean of both, on both sides.
    #[n(1)]
    Mono,
    /// The left channel, on both sides.
    #[n(2)]
    Left,
    /// The right channel, on both sides.
    #[n(3)]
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
            && cbor::encode(&self.settings, Vec::new()).len() <= MAX_SETTINGS_BYTES
    }
}

impl<C> Encode<C> for Fixed {
    fn encode<W: encode::Write>(
        &self,
        out: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), encode::Error<W::Error>> {
        let flags = [self.channel, self.delay, self.station, self.name];
        out.u8(flags
            .into_iter()
            .fold(0, |bits, flag| bits << 1 | u8::from(flag)))?
            .ok()
    }
}

impl<C> Decode<'_, C> for Fixed {
    fn decode(decoder: &mut Decoder<'_>, _: &mut C) -> Result<Fixed, decode::Error> {
        let bits = decoder.u64()?;
        let [name, station, delay, channel] = [0, 1, 2, 3].map(|bit| bits >> bit & 1 == 1);
        Ok(Fixed {
            name,
            station,
            delay,
            channel,
        })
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
