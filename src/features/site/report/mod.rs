//! The document of `GET /api/v1/site` and `lanradio rooms --json`. `docs/openapi.json` lists its fields.

pub mod now_playing;
pub mod timetable;

use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};

use super::settings::SettingFields;
use crate::api::endpoint::UNNAMED;
use crate::api::page_url;
use crate::features::library::service::SiteLibrary;
use crate::network::transport::{Platform, Transport};
use crate::reporting::monitor::problem::Problem;
use lanradio_core::site::room_settings::ROOM_SETTINGS;
use lanradio_core::site::{self, Change, Document, Kind, Site, Sleep, SpeakerView, View};
use lanradio_core::station::directory::Directory;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::at_port;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::Playback;
use lanradio_wire::time::Instant;
use now_playing::NowPlaying;
use timetable::{Hours, Summary};

/// The site as one node sees it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "Site"))]
#[serde(default)]
pub struct Report {
    /// The site's id. `None` while the node starts, and if the site has a passphrase but no resident.
    pub id: Option<String>,
    /// The `.local` name under which a running computer serves the web page on port 7777; `None` without an id.
    pub host_name: Option<String>,
    /// The ids that the site had before it was restored or joined another. Their `.local` names are still answered.
    pub former_ids: Vec<String>,
    /// Changes with every change of a setting, a playlist, a radio or the timetable. An edit can carry it, to overwrite nothing unseen.
    pub revision: u64,
    /// The site's name.
    pub name: Option<String>,
    /// The limit for rooms that have none of their own.
    pub max_volume_percent: Option<u16>,
    /// Whether the site has a passphrase.
    pub key: bool,
    /// How many resident nodes are running.
    pub residents: usize,
    /// The rooms, sorted by name.
    pub rooms: Vec<Room>,
    /// The stations, sorted by name. The main station is first.
    pub stations: Vec<Station>,
    /// The site's music.
    pub library: Library,
    /// The saved playlists, sorted by name.
    pub playlists: Vec<Playlist>,
    /// The saved radios, sorted by name.
    pub radios: Vec<Radio>,
    /// Whether clients that are not staff are limited to searching and wishing.
    pub guests: bool,
    /// Whether guests may also upload songs. While there are no guests, it keeps its last value, which is false at first.
    pub guest_uploads: bool,
    /// How many wishes of one guest can wait in a queue.
    pub wish_limit: u16,
    /// The further networks whose clients are at most guests, such as `10.88.0.0/24`.
    pub guest_networks: Vec<String>,
    /// The ids of the web page's last 100 sign-ins that were signed out. A page that finds its own here forgets the password.
    pub signed_out: Vec<String>,
    /// Whether new stations send their music only by unicast.
    pub unicast: bool,
    /// By how much songs overlap; 0 if they do not.
    pub crossfade_ms: u64,
    /// The state of the timetable and the alarm.
    pub timetable: Summary,
    /// What is wrong in the site, the worst first.
    pub problems: Vec<Problem>,
}

/// The state of the library.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "LibraryState"))]
#[serde(default)]
pub struct Library {
    /// The number of songs.
    pub songs: usize,
    /// Whether any computer is scanning its folders.
    pub scanning: bool,
    /// Changes whenever the songs do.
    pub revision: u64,
}

/// A saved playlist.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "PlaylistState"))]
#[serde(default)]
pub struct Playlist {
    /// Its id, which a rename does not change. Every route takes it in place of the name.
    pub id: String,
    /// The playlist's name.
    pub name: String,
    /// The number of songs.
    pub songs: usize,
    /// Changes whenever the songs do.
    pub revision: u64,
}

/// A saved radio. Its address is left out, because it may contain a password.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "RadioName"))]
#[serde(default)]
pub struct Radio {
    /// The radio's name.
    pub name: String,
}

/// A room. Its settings are those of its first speaker that is online.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct Room {
    /// The id of its first speaker. Unlike the ids of `GET /api/v1/rooms`, it survives a restart.
    pub id: String,
    /// The room's name.
    pub name: String,
    /// Whether at least one of its speakers is running.
    pub online: bool,
    /// Its station; `None` if that is the main station, or the room is off.
    pub station: Option<String>,
    /// The station that it is tuned to, or returns to when it is turned on; `None` for the main station.
    pub last_station: Option<String>,
    /// Whether it is tuned to no station.
    pub off: bool,
    /// Whether it has been moved temporarily, and will return by itself.
    pub temporary: bool,
    /// The station that it belongs to, which differs from `station` while it is away; `-` is the main station, and `None` is off.
    pub home: Option<String>,
    /// When it returns at the latest, in RFC 3339 with the site's offset; `None` if it is not away, or the time is unknown.
    pub returns_at: Option<String>,
    /// Whether `lanradio tune` can move it.
    pub movable: bool,
    /// Its volume.
    pub volume_percent: Option<u16>,
    /// Whether it is muted.
    pub muted: bool,
    /// The minutes until its sleep timer ends, rounded up; `None` if no timer is running.
    pub sleep_minutes: Option<u64>,
    /// Whether its sleep timer has ended, so that it plays no music.
    pub asleep: bool,
    /// True while an announcement to chosen rooms is playing or waiting in it. Otherwise it is left out.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub announcement: bool,
    /// Its speakers, sorted by id.
    pub speakers: Vec<Speaker>,
}

/// One output of one computer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct Speaker {
    /// The speaker's id.
    pub id: String,
    /// Whether it is running.
    pub online: bool,
    /// Whether it is resident, and so stays listed while it is offline.
    pub resident: bool,
    /// Always false. A computer with another protocol is not listed as a speaker, but as the problem `other_protocol`.
    pub outdated: bool,
    /// Its version of lanradio; `None` while it is offline.
    pub version: Option<String>,
    /// The address of its computer; `None` if it is offline.
    pub address: Option<IpAddr>,
    /// The web page and API of its computer; `None` if it is offline, or other computers cannot reach it.
    pub page: Option<String>,
    /// The id with which a page from another address may use `page`, as the parameter `node`; `None` if it is offline.
    pub node: Option<String>,
    /// Its volume.
    pub volume_percent: Option<u16>,
    /// Whether it is muted.
    pub muted: bool,
    /// The limit for its volume.
    pub max_volume_percent: u16,
    /// Its room settings, such as `delay_ms` and `channel`.
    #[serde(flatten)]
    pub settings: SettingFields,
    /// Which of `name`, `station`, `delay`, `channel`, `bass`, `treble` and `device` its own flags determine. `device` is listed only for a
    /// resident.
    pub fixed: Vec<String>,
    /// The ids of the speakers whose place it has taken, oldest first.
    pub replaces: Vec<String>,
}

/// A station, on air or not.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct Station {
    /// The station's name; `None` for the main station.
    pub name: Option<String>,
    /// Whether it has a leader.
    pub on_air: bool,
    /// Whether it is paused.
    pub paused: bool,
    /// The title of the current song; may be empty.
    pub title: String,
    /// The artist of the current song; may be empty.
    pub artist: String,
    /// What it is playing or has paused; `None` if that is nothing.
    pub now_playing: Option<NowPlaying>,
    /// The web page of one of its nodes; null if none can be reached.
    pub page: Option<String>,
    /// Whether the node that made this report is tuned to it.
    pub is_here: bool,
    /// Its opening hours; `None` if it has none, or no clock can be trusted.
    pub hours: Option<Hours>,
}

impl Report {
    /// The report of a node whose web page is at `page`, without the timetable's part, the ids and the problems.
    pub(crate) fn new(
        view: &View,
        site: &Site,
        transport: &Transport<impl Platform>,
        library: &SiteLibrary,
        page: SocketAddr,
    ) -> Report {
        let directory = &transport.directory;
        let own_station = site.presence().station.as_deref();
        // A station's listing may arrive before the beacons of its nodes.
        let listed = directory
            .names()
            .into_iter()
            .filter(|name| view.station(name).is_none());
        let listed: Vec<_> = listed
            .map(|name| site::Station {
                name: name.into(),
                playback: Playback::Waiting,
                node: None,
            })
            .collect();
        let stations = view.stations.iter().chain(&listed).map(|station| Station {
            is_here: own_station.is_some_and(|own| is_same_name(own, &station.name)),
            ..Station::new(station, site, directory, page)
        });
        let mut report = Report {
            revision: Change::revision(site.document()),
            name: view.name.as_deref().map(sanitize),
            max_volume_percent: view.max_volume,
            key: transport.has_passphrase(),
            signed_out: site::signed_out(site.document()).map(sanitize).collect(),
            residents: view.residents,
            rooms: view
                .rooms
                .iter()
                .map(|room| Room::new(room, page))
                .collect(),
            stations: stations.collect(),
            ..Report::default()
        };
        report.add_last_stations(view, site.document());
        report.with_music(site, library)
    }

    /// Adds the library, the playlists, the radios and the settings for guests.
    #[must_use]
    fn with_music(self, site: &Site, library: &SiteLibrary) -> Report {
        let saved = site.saved();
        let guests = site.guests();
        let playlists = saved.playlists.iter().map(|playlist| Playlist {
            id: playlist.id.clone(),
            name: playlist.name.clone(),
            songs: playlist.songs.len(),
            revision: playlist.revision,
        });
        let radios = saved.radios.iter().map(|radio| Radio {
            name: radio.name.clone(),
        });
        Report {
            library: Library {
                songs: library.catalog().len(),
                scanning: library.is_scanning(),
                revision: library.revision(),
            },
            playlists: playlists.collect(),
            radios: radios.collect(),
            guests: guests.is_on,
            guest_uploads: site::Guests::has_allowed_uploads(site.document()),
            wish_limit: guests.wish_limit,
            guest_networks: Vec::from_iter(site.guest_networks().iter().map(ToString::to_string)),
            unicast: site.is_unicast(),
            crossfade_ms: site.crossfade().as_millis() as u64,
            ..self
        }
    }

    /// Adds the stations that the rooms remember while they are off. `view` is the one that this report was made from.
    fn add_last_stations(&mut self, view: &View, document: &Document) {
        for (room, last) in self.rooms.iter_mut().zip(view.last_stations(document)) {
            room.last_station = last.as_deref().and_then(named);
        }
    }

    /// The report with the positions of its songs at `now`.
    #[must_use]
    pub(crate) fn at(mut self, now: Instant) -> Report {
        let songs = self
            .stations
            .iter_mut()
            .filter_map(|station| station.now_playing.as_mut());
        for song in songs {
            song.advance(now);
        }
        self
    }

    /// Adds the stations' opening hours.
    pub(crate) fn add_hours(&mut self, hours_of: impl Fn(&str) -> Option<Hours>) {
        for station in &mut self.stations {
            let hours = hours_of(station.name.as_deref().unwrap_or_default());
            station.hours = hours.map(|hours| Hours {
                playing: hours.playing && station.now_playing.is_some(),
                ..hours
            });
        }
    }

    /// The room called `station`, unless some room is on a station of that name.
    pub(crate) fn room_mistaken_for(&self, station: &str) -> Option<&Room> {
        let mut rooms = self.rooms.iter();
        let is_used = rooms.clone().any(|room| room.is_on(Some(station)));
        rooms.find(|room| !is_used && is_same_name(&room.name, station))
    }
}

impl Room {
    /// Whether it is tuned to this station; `None` is the main station.
    pub(crate) fn is_on(&self, station: Option<&str>) -> bool {
        !self.off
            && is_same_name(
                self.station.as_deref().unwrap_or_default(),
                station.unwrap_or_default(),
            )
    }

    /// Whether `text` is its name, or the id of one of its speakers.
    pub(crate) fn is_called(&self, text: &str) -> bool {
        let mut ids = self.speakers.iter().map(|speaker| &speaker.id);
        is_same_name(&self.name, text) || ids.any(|id| site::has_id(id, text))
    }

    fn new(room: &site::Room, own_page: SocketAddr) -> Room {
        let main = room.main();
        Room {
            id: room.id().to_string(),
            name: sanitize(room.name()),
            online: main.is_online(),
            station: main.station.as_deref().and_then(named),
            last_station: None,
            off: main.station.is_none(),
            temporary: false,
            home: main
                .home
                .as_deref()
                .map(|home| named(home).unwrap_or(UNNAMED.into())),
            returns_at: None,
            movable: room
                .speakers
                .iter()
                .all(|speaker| !speaker.info.fixed.station),
            volume_percent: Some(main.info.volume.percent),
            muted: main.info.volume.is_muted,
            sleep_minutes: match main.sleep {
                Sleep::After(left) => Some(left.as_secs().div_ceil(60)),
                Sleep::Awake | Sleep::Fading | Sleep::Asleep => None,
            },
            asleep: main.sleep.is_asleep(),
            announcement: room.speakers.iter().any(|speaker| speaker.has_announcement),
            speakers: room
                .speakers
                .iter()
                .map(|speaker| Speaker::new(speaker, own_page))
                .collect(),
        }
    }
}

impl Speaker {
    fn new(speaker: &SpeakerView, own_page: SocketAddr) -> Speaker {
        let info = speaker.info;
        let fixed = speaker.info.fixed;
        let settings = ROOM_SETTINGS
            .iter()
            .map(|setting| (setting.name(), speaker.fixed.get(setting).is_some()));
        let fixed = [("name", fixed.name), ("station", fixed.station)]
            .into_iter()
            .chain(settings);
        Speaker {
            id: info.id.to_string(),
            online: speaker.is_online(),
            resident: speaker.kind == Kind::Resident,
            outdated: false,
            version: speaker.version.as_deref().map(sanitize),
            address: speaker.node.map(|node| node.addr.unwrap_or(own_page).ip()),
            page: speaker.node.and_then(|node| page_of(node, own_page)),
            node: speaker.node.map(|node| node.process.to_string()),
            volume_percent: Some(info.volume.percent),
            muted: info.volume.is_muted,
            max_volume_percent: info.max_volume,
            settings: SettingFields(speaker.values.clone()),
            replaces: speaker.replaces.iter().map(ToString::to_string).collect(),
            fixed: fixed
                .filter(|(_, is_fixed)| *is_fixed)
                .map(|(name, _)| name.into())
                .collect(),
        }
    }
}

impl Station {
    fn new(
        station: &site::Station,
        site: &Site,
        directory: &Directory,
        own_page: SocketAddr,
    ) -> Station {
        let listed = directory.get_by_name(&station.name);
        let name = Some(station.name.as_str()).filter(|name| !name.is_empty());
        // The view names whichever other node it has heard last, which would change the report with every beacon.
        let page = station.node.and_then(|node| {
            let leader = node.addr.and(leader_api(&station.name, site, directory));
            leader.map_or_else(|| page_of(node, own_page), page_url::page)
        });
        let now_playing = listed.and_then(|listed| NowPlaying::of(name, listed));
        let NowPlaying { title, artist, .. } = now_playing.clone().unwrap_or_default();
        Station {
            name: named(&station.name),
            on_air: listed.is_some() || station.playback != Playback::Waiting,
            paused: station.playback == Playback::Paused,
            title,
            artist,
            now_playing,
            page,
            is_here: false,
            hours: None,
        }
    }
}

/// The address of the API of a station's leader, if that is another node of the site and can be reached.
fn leader_api(station: &str, site: &Site, directory: &Directory) -> Option<SocketAddr> {
    let leader = directory.get_by_name(station)?.leader();
    let node = site.neighbours().find(|node| node.addr == leader)?;
    let port = node.presence.http_port;
    (port != 0).then(|| at_port(leader, port))
}

/// The URL of a node's web page. Of other nodes, only the port of the API is known, which serves the page too.
fn page_of(node: site::Running, own_page: SocketAddr) -> Option<String> {
    let addr = node.addr.map(|addr| at_port(addr, node.http_port));
    page_url::page(addr.unwrap_or(own_page))
}

fn named(station: &str) -> Option<String> {
    (!station.is_empty()).then(|| sanitize(station))
}
