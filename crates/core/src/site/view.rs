//! The site as people see it: rooms and stations, from the document and from the nodes that are running.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use super::document::Document;
use super::refusal::Refusal;
use super::room_settings::{InBeacon, RoomSetting, RoomValues};
use super::schema::{self, RoomTunings, Row, Sleep, Tuning};
use lanradio_wire::NodeId;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::room::Volume;
use lanradio_wire::site::{Cause, Playback, Presence, Speaker, SpeakerId, Value};

/// The shortest prefix that may stand for an id.
const SHORT_ID: usize = 4;
pub(super) const FULL_VOLUME: Volume = Volume {
    percent: 100,
    is_muted: false,
};

/// A snapshot of the site.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct View {
    /// The site's name, if it has one.
    pub name: Option<String>,
    /// The highest volume of rooms that have no limit of their own; `None` if it has been lifted.
    pub max_volume: Option<u16>,
    /// The rooms, sorted by name.
    pub rooms: Vec<Room>,
    /// The stations, sorted by name, so the unnamed one is first.
    pub stations: Vec<Station>,
    /// How many resident nodes are running.
    pub residents: usize,
}

/// One speaker, or several that were given the same name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Room {
    /// Its speakers, sorted by id; never empty.
    pub speakers: Vec<SpeakerView>,
}

/// A speaker of a room.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SpeakerView {
    /// Its name.
    pub name: String,
    /// Its id and settings.
    pub info: Speaker,
    /// Its room settings.
    pub values: RoomValues,
    /// The room settings that its own flags have fixed.
    pub fixed: RoomValues,
    /// Its station: empty for the unnamed one, and `None` if it is off.
    pub station: Option<String>,
    /// The station that it belongs to. That is its own, unless it is away.
    pub home: Option<String>,
    /// It has been moved temporarily.
    pub is_away: bool,
    /// A music rule for its room has moved it to the rule's station.
    pub is_lent: bool,
    /// Its sleep timer.
    pub sleep: Sleep,
    /// What kind of node it is.
    pub kind: Kind,
    /// Its running node; `None` if it is offline.
    pub node: Option<Running>,
    /// Its version of lanradio; `None` if it is offline.
    pub version: Option<String>,
    /// It reports that its sound device is missing or broken.
    pub lacks_device: bool,
    /// It is playing an announcement to chosen rooms, or is about to.
    pub has_announcement: bool,
    /// The speakers whose place it has taken, oldest first.
    pub replaces: Vec<SpeakerId>,
}

/// The kinds of speaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// It stays listed while it is offline.
    Resident,
    /// It is listed while it runs.
    Visitor,
}

/// A running node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Running {
    /// Its process.
    pub process: NodeId,
    /// Its UDP address; `None` for this node.
    pub addr: Option<SocketAddr>,
    /// The TCP port of its API; 0 if it has none for other computers.
    pub http_port: u16,
}

/// A station that is listed in the document, or that some node is tuned to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Station {
    /// Empty for the unnamed one.
    pub name: String,
    /// What it is doing.
    pub playback: Playback,
    /// A node that takes part in it and has an API; this one if possible.
    pub node: Option<Running>,
}

impl View {
    /// Builds the view from the document and the running `nodes`. If two nodes have the same speaker, the later one counts.
    pub(super) fn new(document: &Document, nodes: &[(Running, &Presence)]) -> View {
        let tunings = RoomTunings::of(document);
        let offline = Row::residents(document).map(|row| SpeakerView::offline(&row, &tunings));
        let running = nodes.iter().filter_map(|(node, presence)| {
            SpeakerView::running(*node, presence, document, &tunings)
        });
        let speakers: BTreeMap<SpeakerId, SpeakerView> = offline
            .chain(running)
            .map(|speaker| (speaker.info.id, speaker))
            .collect();
        View {
            name: schema::site_name(document).map(Into::into),
            max_volume: schema::site_max_volume(document),
            stations: stations(document, nodes, speakers.values()),
            rooms: rooms(speakers.into_values()),
            residents: nodes
                .iter()
                .filter(|(_, presence)| presence.is_resident)
                .count(),
        }
    }

    /// The speakers of the room with this name, or the one speaker with this id.
    ///
    /// # Errors
    /// If there is no such room, or there are several.
    pub fn find(&self, text: &str) -> Result<Vec<&SpeakerView>, Refusal> {
        let room = self.find_room(text)?;
        let is_meant =
            |speaker: &&SpeakerView| is_same_name(room.name(), text) || speaker.has_id(text);
        Ok(room.speakers.iter().filter(is_meant).collect())
    }

    /// The room with this name, or with a speaker of this id.
    ///
    /// # Errors
    /// If there is no such room, or there are several.
    pub fn find_room(&self, text: &str) -> Result<&Room, Refusal> {
        let rooms = self.find_rooms(text)?;
        match rooms[..] {
            [room] => Ok(room),
            _ => Err(Refusal::Ambiguous {
                name: text.into(),
                ids: rooms.iter().map(|room| room.id().to_string()).collect(),
            }),
        }
    }

    /// The rooms that match `text`. Chosen names take precedence over host names, and host names over ids.
    ///
    /// # Errors
    /// If there is none.
    pub fn find_rooms(&self, text: &str) -> Result<Vec<&Room>, Refusal> {
        let tests: [&dyn Fn(&SpeakerView) -> bool; 3] = [
            &|speaker| speaker.info.is_named && is_same_name(&speaker.name, text),
            &|speaker| is_same_name(&speaker.name, text),
            &|speaker| speaker.has_id(text),
        ];
        let mut matches = tests.into_iter().map(|test| {
            let rooms = self.rooms.iter();
            rooms
                .filter(|room| room.speakers.iter().any(test))
                .collect::<Vec<_>>()
        });
        matches
            .find(|rooms| !rooms.is_empty())
            .ok_or_else(|| Refusal::NoSuchRoom {
                name: text.into(),
                rooms: self.rooms.iter().map(|room| room.name().into()).collect(),
            })
    }

    /// The speakers of all rooms.
    pub fn speakers(&self) -> impl Iterator<Item = &SpeakerView> {
        self.rooms.iter().flat_map(|room| &room.speakers)
    }

    /// The running rooms that are tuned to this station.
    pub fn rooms_on(&self, station: &str) -> impl Iterator<Item = &Room> {
        let is_listening =
            move |room: &&Room| room.main().is_online() && room.main().is_on(station);
        self.rooms.iter().filter(is_listening)
    }

    /// The station with this name.
    pub fn station(&self, name: &str) -> Option<&Station> {
        self.stations
            .iter()
            .find(|station| is_same_name(&station.name, name))
    }
}

impl Room {
    /// The id of its first speaker.
    pub fn id(&self) -> SpeakerId {
        self.speakers[0].info.id
    }

    /// Its name.
    pub fn name(&self) -> &str {
        &self.speakers[0].name
    }

    /// The speaker whose settings stand for the room: the first that is online.
    pub fn main(&self) -> &SpeakerView {
        let online = self.speakers.iter().find(|speaker| speaker.is_online());
        online.unwrap_or(&self.speakers[0])
    }
}

impl SpeakerView {
    /// Whether it is running.
    pub fn is_online(&self) -> bool {
        self.node.is_some()
    }

    /// Whether it is tuned to this station.
    pub fn is_on(&self, station: &str) -> bool {
        self.station
            .as_deref()
            .is_some_and(|own| is_same_name(own, station))
    }

    /// Whether it is tuned to this station, or will return to it.
    pub fn needs(&self, station: &str) -> bool {
        let is_home = |home: &str| is_same_name(home, station);
        self.is_on(station) || self.home.as_deref().is_some_and(is_home)
    }

    /// Whether it is running a release that does not have this setting.
    pub(super) fn lacks(&self, setting: &RoomSetting) -> bool {
        self.is_online()
            && matches!(setting.in_beacon, InBeacon::Numbered(_))
            && self.values.get(setting).is_none()
    }

    fn has_id(&self, text: &str) -> bool {
        has_id(&self.info.id.to_string(), text)
    }

    /// The name of its room, if somebody has chosen that.
    pub(super) fn chosen_name(&self) -> Option<&str> {
        self.info.is_named.then_some(&self.name)
    }

    fn running(
        node: Running,
        presence: &Presence,
        document: &Document,
        tunings: &RoomTunings,
    ) -> Option<SpeakerView> {
        let speaker = presence.speaker?;
        let row = Row::of_running(document, node.process, presence)?;
        let (values, fixed) = room_values(|setting| match setting.in_beacon {
            InBeacon::Numbered(_) | InBeacon::Speaker(_) => setting.read(&speaker, presence),
            InBeacon::No => {
                let fixed = row.fixed(setting).map(|value| (value, true));
                fixed.or_else(|| Some((row.chosen(setting)?, false)))
            }
        });
        let view = SpeakerView {
            name: presence.name.clone(),
            info: speaker,
            values,
            fixed,
            station: presence.station.clone(),
            home: presence.station.clone(),
            is_away: false,
            is_lent: false,
            sleep: Sleep::Awake,
            kind: if presence.is_resident {
                Kind::Resident
            } else {
                Kind::Visitor
            },
            node: Some(node),
            version: Some(presence.version.clone()),
            has_announcement: presence.has_announcement == Some(true),
            lacks_device: presence
                .faults
                .iter()
                .any(|fault| matches!(fault.cause, Cause::NoDevice | Cause::DeviceRecorded)),
            replaces: row.replaces(),
        };
        Some(view.with_overrides(&row, tunings))
    }

    fn offline(row: &Row<'_>, tunings: &RoomTunings) -> SpeakerView {
        let flags = row.flags();
        let settings = row.settings(&flags, row.volume(FULL_VOLUME), None, tunings);
        let station = settings.tuning.station().map(String::from);
        let view = SpeakerView {
            name: settings.name,
            info: settings.speaker,
            values: settings.room,
            fixed: flags.room,
            home: station.clone(),
            station,
            is_away: false,
            is_lent: false,
            sleep: Sleep::Awake,
            kind: Kind::Resident,
            node: None,
            version: None,
            lacks_device: false,
            has_announcement: false,
            replaces: row.replaces(),
        };
        view.with_overrides(row, tunings)
    }

    /// Takes the overrides from the document, because the speaker's beacon may be behind the latest move.
    fn with_overrides(mut self, row: &Row<'_>, tunings: &RoomTunings) -> SpeakerView {
        let process = self.node.map(|node| node.process);
        let playing = row
            .overrides(self.chosen_name(), tunings, process)
            .playing();
        self.sleep = playing.sleep;
        if self.info.fixed.station {
            return self;
        }
        self.is_away = playing.is_away;
        self.is_lent = playing.loan.is_some();
        // A speaker that picks its station itself is at home wherever it is.
        if self.is_lent || playing.usual != Tuning::Automatic {
            self.home = playing.usual.station().map(Into::into);
        }
        self
    }
}

/// Whether `text` is `id`, or a long enough prefix of it.
pub fn has_id(id: &str, text: &str) -> bool {
    text.len() >= SHORT_ID && id.starts_with(&text.to_lowercase())
}

/// A speaker's `values` and `fixed`. `read` gives a setting's value, and whether it is fixed.
fn room_values(read: impl Fn(&RoomSetting) -> Option<(Value, bool)>) -> (RoomValues, RoomValues) {
    let values = RoomValues::from_fn(|setting| read(setting).map(|(value, _)| value));
    let fixed = RoomValues::from_fn(|setting| {
        read(setting).and_then(|(value, is_fixed)| is_fixed.then_some(value))
    });
    (values, fixed)
}

fn rooms(speakers: impl Iterator<Item = SpeakerView>) -> Vec<Room> {
    let mut rooms: BTreeMap<_, Vec<SpeakerView>> = BTreeMap::new();
    for speaker in speakers {
        let apart = (!speaker.info.is_named).then_some(speaker.info.id);
        rooms
            .entry((speaker.name.to_lowercase(), apart))
            .or_default()
            .push(speaker);
    }
    rooms
        .into_values()
        .map(|speakers| Room { speakers })
        .collect()
}

fn stations<'a>(
    document: &'a Document,
    nodes: &'a [(Running, &Presence)],
    speakers: impl Iterator<Item = &'a SpeakerView>,
) -> Vec<Station> {
    let of_nodes = nodes
        .iter()
        .filter_map(|(_, presence)| presence.station.as_deref());
    let of_rooms = speakers.filter_map(|speaker| speaker.station.as_deref());
    let mut stations = BTreeMap::new();
    for name in [""]
        .into_iter()
        .chain(schema::stations(document))
        .chain(of_nodes)
        .chain(of_rooms)
    {
        stations
            .entry(name.to_lowercase())
            .or_insert_with(|| Station {
                name: name.into(),
                playback: Playback::Waiting,
                node: None,
            });
    }
    for (node, presence) in nodes {
        let name = presence.station.as_deref().map(str::to_lowercase);
        if let Some(station) = name.and_then(|name| stations.get_mut(&name)) {
            station.playback = station.playback.max(presence.playback);
            if presence.playback != Playback::Waiting && node.http_port != 0 {
                station.node = Some(*node);
            }
        }
    }
    stations.into_values().collect()
}
