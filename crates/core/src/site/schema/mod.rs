//! The tables and columns of the document, and how a speaker's settings follow from them and from its own flags.
//!
//! Any node may have written a value, so one of the wrong type or out of range counts as not set.

mod loans;
mod overrides;
mod sleep;
mod stations;
mod tunings;
mod volumes;

use super::document::{Changes, Document};
use super::networks::{self, Network};
use super::refusal::Refusal;
use super::room_settings::{CHANNEL, DELAY, ROOM_SETTINGS, RoomSetting, RoomValues};
use crate::wording::check_line;
use lanradio_wire::NodeId;
use lanradio_wire::control::MAX_NAME_BYTES;
use lanradio_wire::room::{MAX_VOLUME, Volume};
use lanradio_wire::site::{self, Field, Fixed, Key, Presence, Speaker, SpeakerId, Stamp, Value};
pub use loans::Loan;
pub(super) use loans::StoredLoan;
pub(super) use overrides::Override;
pub use overrides::{Occasion, Overrides, Playing, TemporaryMove, temporary_moves};
pub use sleep::{MAX_SLEEP_TIMER, Sleep};
pub use stations::temporary_stations;
pub(super) use stations::{
    is_listed_for_good, is_removed_station, is_temporary_station, record_station,
    record_temporary_station, station_key, stations,
};
pub(super) use tunings::RoomTunings;
pub use tunings::WayBack;
pub(super) use volumes::Mute;

/// One row for each speaker, by its id.
pub(super) const SPEAKERS: &str = "speakers";
/// One row for each named station, by its name in lower case.
pub(super) const STATIONS: &str = "stations";
/// The site-wide settings, in the single row [`SITE`].
pub(super) const SETTINGS: &str = "settings";
/// One row for each station; [`crate::resume`] reads it.
pub(crate) const QUEUES: &str = "queues";
/// The timetable's settings. Its row [`SITE`] has the time zone.
pub(super) const TIMETABLE: &str = "timetable";
pub(super) const SITE: &str = "site";

pub(super) const NAME: &str = "name";
pub(super) const STATION: &str = "station";
/// The [`WayBack`] of a temporary move. It is valid while it has the same stamp as the station.
pub(super) const WAY_BACK: &str = "way_back";
/// The station of a room before it was turned off, or moved to a temporary station. It is valid while it has the same stamp as the station.
pub(super) const LAST_STATION: &str = "last_station";
/// The speaker's [`Loan`] to the station of a rule.
pub(super) const LOAN: &str = "loan";
/// The speaker's [`Sleep`].
pub(super) const SLEEP: &str = "sleep";
/// Marks a station that ends once nothing needs it. It is valid while it has the same stamp as the name.
const TEMPORARY: &str = "temporary";
pub(super) const VOLUME: &str = "volume";
pub(super) const MUTED: &str = "muted";
/// The speaker's weight in the balance between rooms. It is valid while it has the same stamp as the volume.
pub(super) const WEIGHT: &str = "weight";
/// The volume of a room before it was turned to 0 on its own.
pub(super) const LAST_VOLUME: &str = "last_volume";
pub(super) const MAX: &str = "max_volume";
pub(super) const GUESTS: &str = "guests";
pub(super) const GUEST_UPLOADS: &str = "guest_uploads";
pub(super) const GUEST_NETWORKS: &str = "guest_networks";
pub(super) const WISH_LIMIT: &str = "wish_limit";
/// By how many milliseconds songs overlap.
pub(super) const CROSSFADE: &str = "crossfade_ms";
/// New stations put no media on multicast.
pub(super) const UNICAST: &str = "unicast";
/// The process to which the row of a non-resident speaker applies. Every plain `listen` therefore starts afresh.
pub(super) const PROCESS: &str = "process";
/// The process of a resident speaker that was running when its volume was last set.
pub(super) const VOLUME_FOR: &str = "volume_for";
/// The ids of the speakers whose place this one has taken, oldest first.
pub(super) const REPLACES: &str = "replaces";

// A resident speaker writes these itself, so that it can be shown while it is offline.
pub(super) const RESIDENT: &str = "resident";
const HOST: &str = "host";
const FIXED_NAME: &str = "fixed_name";
const FIXED_STATION: &str = "fixed_station";
const FIXED_MAX: &str = "fixed_max_volume";

/// The value of the column `station` for a room that is off.
pub const OFF: &str = "off";

/// The highest value of the limit on one guest's requests.
pub const MAX_WISH_LIMIT: u16 = 100;

/// The longest crossfade. Nodes keep a song for this long after its span on the timeline.
pub const MAX_CROSSFADE_MS: u16 = 10_000;

/// The volume limit of a site that has not chosen one. More than that amplifies the music.
pub(super) const DEFAULT_MAX_VOLUME: u16 = 100;

/// A node's own flags and settings, which override the site's.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Flags {
    /// The host name, which is the speaker's name until somebody chooses one.
    pub host: String,
    /// `--name`.
    pub name: Option<String>,
    /// `--station`, or the station of a sender; empty for the unnamed one.
    pub station: Option<String>,
    /// The flags of the room settings, such as `--delay`.
    pub room: RoomValues,
    /// `--max-volume`.
    pub max_volume: Option<u16>,
}

/// What a room is to play.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Tuning {
    /// Nobody has chosen: the unnamed station, or the only one that is on air.
    #[default]
    Automatic,
    /// This station; empty for the unnamed one.
    Station(String),
    /// Nothing: the room is off.
    Off,
}

impl Tuning {
    /// The station's name, which is empty for the unnamed one; `None` if the room is off.
    pub fn station(&self) -> Option<&str> {
        match self {
            Tuning::Automatic => Some(""),
            Tuning::Station(name) => Some(name),
            Tuning::Off => None,
        }
    }
}

/// The settings that are in force for one speaker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// Its name.
    pub name: String,
    /// What it plays.
    pub tuning: Tuning,
    /// Its id, volume, delay and channel.
    pub speaker: Speaker,
    /// Its room settings, including those that `speaker` has no field for.
    pub room: RoomValues,
}

/// A speaker's row. If `row` is `None`, the speaker has no row yet and every column is unset.
pub(super) struct Row<'a> {
    document: &'a Document,
    id: SpeakerId,
    row: Option<String>,
}

impl<'a> Row<'a> {
    /// The row of a resident speaker.
    pub(super) fn of_resident(document: &'a Document, id: SpeakerId) -> Row<'a> {
        let row = Some(id.to_string());
        Row { document, id, row }
    }

    /// The row of a speaker that is not resident, which runs as `process`.
    pub(super) fn of_visitor(document: &'a Document, id: SpeakerId, process: NodeId) -> Row<'a> {
        let process = Some(process_value(process));
        let mut rows = document.column(SPEAKERS, PROCESS);
        let row = rows.find_map(|(row, field)| (field.value == process).then(|| row.into()));
        Row { document, id, row }
    }

    /// The row of a running node's speaker.
    pub(super) fn of_running(
        document: &'a Document,
        process: NodeId,
        node: &Presence,
    ) -> Option<Row<'a>> {
        let id = node.speaker?.id;
        Some(if node.is_resident {
            Row::of_resident(document, id)
        } else {
            Row::of_visitor(document, id, process)
        })
    }

    /// The rows of all resident speakers.
    pub(super) fn residents(document: &'a Document) -> impl Iterator<Item = Row<'a>> {
        Row::having(document, RESIDENT).filter(Row::is_resident)
    }

    /// The rows that have a value in `column`.
    pub(super) fn having(document: &'a Document, column: &'a str) -> impl Iterator<Item = Row<'a>> {
        let rows = document.column(SPEAKERS, column);
        rows.filter_map(|(row, _)| Some(Row::of_resident(document, row.parse().ok()?)))
    }

    pub(super) fn id(&self) -> SpeakerId {
        self.id
    }

    /// The key of a column; `None` for a visitor that has no row yet.
    pub(super) fn key(&self, column: &str) -> Option<Key> {
        Some(Key::new(SPEAKERS, self.row.as_ref()?, column))
    }

    /// Whether somebody has removed or replaced this resident speaker.
    pub(super) fn is_removed(&self) -> bool {
        self.stamp(RESIDENT).is_some() && !self.is_resident()
    }

    /// The speakers whose place this one has taken, oldest first.
    pub(super) fn replaces(&self) -> Vec<SpeakerId> {
        let ids = self.text(REPLACES).unwrap_or_default().split(' ');
        ids.filter_map(|id| id.parse().ok()).collect()
    }

    /// The settings of a speaker with these flags and this volume. Its `--volume`, if it has one, raises the default limit.
    pub(super) fn settings(
        &self,
        flags: &Flags,
        volume: Volume,
        given_volume: Option<u16>,
        rooms: &RoomTunings,
    ) -> Settings {
        let name = flags.name.as_deref().or(self.chosen_name());
        let max_volume = flags
            .max_volume
            .or(as_percent(self.document.get(SETTINGS, SITE, MAX)))
            .unwrap_or(DEFAULT_MAX_VOLUME.max(given_volume.unwrap_or(0)));
        let tuning = match &flags.station {
            Some(station) => Tuning::Station(station.clone()),
            None => self.overrides(name, rooms, None).playing().tuning,
        };
        let room = RoomValues::from_fn(|setting| {
            flags
                .room
                .get(setting)
                .cloned()
                .or_else(|| self.chosen(setting))
        });
        let speaker = Speaker {
            id: self.id,
            is_id_doubtful: false,
            is_named: name.is_some(),
            volume: Volume {
                percent: volume.percent.min(max_volume),
                ..volume
            },
            max_volume,
            delay_us: room.delay_us(),
            channel: room.channel(),
            fixed: Fixed {
                name: flags.name.is_some(),
                station: flags.station.is_some(),
                delay: flags.room.get(&DELAY).is_some(),
                channel: flags.room.get(&CHANNEL).is_some(),
            },
        };
        Settings {
            name: name.unwrap_or(&flags.host).into(),
            tuning,
            speaker,
            room,
        }
    }

    pub(super) fn stamp(&self, column: &str) -> Option<Stamp> {
        Some(self.document.field(&self.key(column)?)?.stamp)
    }

    /// The flags that a resident speaker has recorded.
    pub(super) fn flags(&self) -> Flags {
        Flags {
            host: self.name(HOST).unwrap_or_default().into(),
            name: self.name(FIXED_NAME).map(Into::into),
            station: self.name(FIXED_STATION).map(Into::into),
            room: RoomValues::from_fn(|setting| self.fixed(setting)),
            max_volume: self.percent(FIXED_MAX),
        }
    }

    /// The changes that record a resident speaker's flags.
    pub(super) fn record_flags(&self, flags: &Flags) -> Changes {
        let mut changes = self.differences([
            (RESIDENT, Some(Value::Flag(true))),
            (HOST, Some(text(&flags.host))),
            (FIXED_NAME, flags.name.as_deref().map(text)),
            (FIXED_STATION, flags.station.as_deref().map(text)),
        ]);
        for setting in ROOM_SETTINGS {
            changes.extend(
                self.differences([(&setting.fixed_column(), flags.room.get(setting).cloned())]),
            );
        }
        changes.extend(self.differences([(FIXED_MAX, flags.max_volume.map(number))]));
        changes
    }

    /// The value that the site has chosen for a room setting.
    pub(super) fn chosen(&self, setting: &RoomSetting) -> Option<Value> {
        setting.accept(self.value(setting.column)?)
    }

    /// The flag that a resident speaker has recorded for a room setting.
    pub(super) fn fixed(&self, setting: &RoomSetting) -> Option<Value> {
        setting.accept(self.value(&setting.fixed_column())?)
    }

    /// The changes that delete all of the row.
    pub(super) fn clear(&self) -> Changes {
        let rows = self.row.iter();
        rows.flat_map(|row| self.document.clearing(SPEAKERS, row))
            .collect()
    }

    fn differences<const N: usize>(&self, wanted: [(&str, Option<Value>); N]) -> Changes {
        wanted
            .into_iter()
            .filter(|(column, value)| self.value(column) != value.as_ref())
            .filter_map(|(column, value)| Some((self.key(column)?, value)))
            .collect()
    }

    pub(super) fn is_resident(&self) -> bool {
        self.flag(RESIDENT) == Some(true)
    }

    pub(super) fn chosen_name(&self) -> Option<&'a str> {
        self.name(NAME).filter(|name| !name.trim().is_empty())
    }

    fn name(&self, column: &str) -> Option<&'a str> {
        self.text(column).filter(|text| is_name(text))
    }

    fn percent(&self, column: &str) -> Option<u16> {
        as_percent(self.value(column))
    }

    fn flag(&self, column: &str) -> Option<bool> {
        match self.value(column)? {
            Value::Flag(flag) => Some(*flag),
            _ => None,
        }
    }

    fn text(&self, column: &str) -> Option<&'a str> {
        as_text(self.value(column))
    }

    pub(super) fn value(&self, column: &str) -> Option<&'a Value> {
        self.document.get(SPEAKERS, self.row.as_ref()?, column)
    }
}

/// Whether `value` is one that this release accepts for `key`. Unknown columns may hold anything.
pub(super) fn is_valid(key: &Key, value: &Value) -> bool {
    let value = Some(value);
    let is_valid = match key.column.as_str() {
        NAME | STATION | HOST | FIXED_NAME | FIXED_STATION => as_text(value).is_some_and(is_name),
        VOLUME | WEIGHT | MAX | FIXED_MAX => as_percent(value).is_some(),
        GUEST_NETWORKS => networks::from_value(value).is_some(),
        WISH_LIMIT => as_wish_limit(value).is_some(),
        CROSSFADE => as_crossfade_ms(value).is_some(),
        MUTED | RESIDENT | GUESTS | GUEST_UPLOADS | UNICAST => {
            matches!(value, Some(Value::Flag(_)))
        }
        column => ROOM_SETTINGS
            .iter()
            .filter(|setting| column == setting.column || column == setting.fixed_column())
            .all(|setting| value.and_then(|value| setting.accept(value)).is_some()),
    };
    let is_speaker_id = |row: &str| {
        row.parse::<SpeakerId>()
            .is_ok_and(|id| id.to_string() == row)
    };
    is_valid && (key.table != SPEAKERS || is_speaker_id(&key.row))
}

/// Whether this field counts only while it has the stamp of another. A backup has no stamps, so it cannot hold such a field.
pub(super) fn depends_on_stamp(key: &Key) -> bool {
    [
        (SPEAKERS, WAY_BACK),
        (SPEAKERS, LAST_STATION),
        (SPEAKERS, LOAN),
        (STATIONS, TEMPORARY),
    ]
    .contains(&(&key.table, &key.column))
}

pub(super) fn site_name(document: &Document) -> Option<&str> {
    as_text(document.get(SETTINGS, SITE, NAME)).filter(|name| is_name(name))
}

/// The site's volume limit; `None` if it has been lifted.
pub(super) fn site_max_volume(document: &Document) -> Option<u16> {
    let limit = as_percent(document.get(SETTINGS, SITE, MAX)).unwrap_or(DEFAULT_MAX_VOLUME);
    (limit < MAX_VOLUME).then_some(limit)
}

/// Lifts the limit in a document from before there was a default, if somebody had removed a limit or a room is louder than the default.
pub(super) fn keep_loud_rooms(document: &mut Document) {
    let key = Key::new(SETTINGS, SITE, MAX);
    let is_loud = |row: Row<'_>| {
        row.percent(FIXED_MAX).is_none() && row.percent(VOLUME) > Some(DEFAULT_MAX_VOLUME)
    };
    let stamp = match document.field(&key) {
        Some(field) if field.value.is_none() => field.stamp,
        None if Row::residents(document).any(is_loud) => Stamp {
            counter: 0,
            author: NodeId(0),
        },
        _ => return,
    };
    let value = Some(number(MAX_VOLUME));
    document.merge(&key, &Field { stamp, value });
}

pub(super) fn guest_networks(document: &Document) -> Vec<Network> {
    networks::from_value(document.get(SETTINGS, SITE, GUEST_NETWORKS)).unwrap_or_default()
}

pub(super) fn is_unicast(document: &Document) -> bool {
    document.get(SETTINGS, SITE, UNICAST) == Some(&Value::Flag(true))
}

pub(super) fn process_value(process: NodeId) -> Value {
    Value::Text(format!("{:016x}", process.0))
}

/// Whether `text` can be shown as a name.
pub(super) fn is_name(text: &str) -> bool {
    site::is_name(text) && !text.contains(char::is_control)
}

/// Validates a name that a user has chosen, and trims it.
pub(super) fn checked_name(name: &str) -> Result<&str, Refusal> {
    let name = name.trim();
    if name.is_empty() {
        return Err(Refusal::Invalid("the name is empty; enter one".into()));
    }
    check_line("the name", name, MAX_NAME_BYTES).map_err(Refusal::Invalid)?;
    Ok(name)
}

pub(super) fn text(text: &str) -> Value {
    Value::Text(text.into())
}

pub(super) fn number(percent: u16) -> Value {
    Value::Number(percent.into())
}

pub(super) fn as_text(value: Option<&Value>) -> Option<&str> {
    match value? {
        Value::Text(text) => Some(text),
        _ => None,
    }
}

pub(super) fn as_number(value: Option<&Value>) -> Option<i64> {
    match value? {
        Value::Number(number) => Some(*number),
        _ => None,
    }
}

fn as_percent(value: Option<&Value>) -> Option<u16> {
    u16::try_from(as_number(value)?)
        .ok()
        .filter(|percent| *percent <= MAX_VOLUME)
}

pub(super) fn as_crossfade_ms(value: Option<&Value>) -> Option<u16> {
    let ms = u16::try_from(as_number(value)?).ok();
    ms.filter(|ms| *ms <= MAX_CROSSFADE_MS)
}

pub(super) fn as_wish_limit(value: Option<&Value>) -> Option<u16> {
    let limit = u16::try_from(as_number(value)?).ok();
    limit.filter(|limit| (1..=MAX_WISH_LIMIT).contains(limit))
}
