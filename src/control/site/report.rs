//! The document of `GET /api/v1/site` and `lanradio rooms --json`. `docs/api.md` describes its fields.

use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};

use crate::control::timetable::report::Summary;
use crate::version::EARLY_RELEASES;
use lanradio_core::site::{self, Kind, Member, Site, View};
use lanradio_core::station::directory::Directory;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::at_port;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Channel, Playback};

/// The site as one node sees it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// The site's name.
    pub name: Option<String>,
    /// The limit for rooms that have none of their own.
    pub max_volume_percent: Option<u16>,
    /// It has a passphrase.
    pub key: bool,
    /// How many resident nodes are running.
    pub residents: usize,
    /// By name.
    pub rooms: Vec<Room>,
    /// By name; the unnamed one is first.
    pub stations: Vec<Station>,
    /// The site's music.
    pub library: Library,
    /// By name.
    pub playlists: Vec<Playlist>,
    /// By name.
    pub radios: Vec<Radio>,
    /// Clients that are not staff can only search and wish.
    pub guests: bool,
    /// How many wishes of one guest can wait in a queue.
    pub wish_limit: u16,
    /// The state of the timetable and the alarm.
    pub timetable: Summary,
}

/// The state of the library.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Library {
    /// How many songs it has.
    pub songs: usize,
    /// A computer is reading its folders.
    pub scanning: bool,
    /// It changes whenever the songs do.
    pub revision: u64,
}

/// A saved playlist.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Playlist {
    /// Its name.
    pub name: String,
    /// How many songs it has.
    pub songs: usize,
    /// It changes whenever the songs do.
    pub revision: u64,
}

/// A saved radio. Its address is left out, because it may contain a password.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Radio {
    /// Its name.
    pub name: String,
}

/// A room. Its settings are those of its first speaker that is online.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Room {
    /// The id of its first speaker.
    pub id: String,
    /// Its name.
    pub name: String,
    /// At least one of its speakers is running.
    pub online: bool,
    /// Its station; `None` for the unnamed one, and if it is off.
    pub station: Option<String>,
    /// It plays no station.
    pub off: bool,
    /// `lanradio tune` can move it.
    pub movable: bool,
    /// `None` for a room of the first release.
    pub volume_percent: Option<u16>,
    /// It is muted.
    pub muted: bool,
    /// By id.
    pub speakers: Vec<Speaker>,
}

/// One output of one computer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Speaker {
    /// Its id.
    pub id: String,
    /// It is running.
    pub online: bool,
    /// It stays listed while it is offline.
    pub resident: bool,
    /// It runs an earlier release, which knows nothing of the site.
    pub outdated: bool,
    /// Its version of lanradio; `None` while it is offline.
    pub version: Option<String>,
    /// Its computer, unless it is offline or outdated.
    pub address: Option<IpAddr>,
    /// `None` for the first release.
    pub volume_percent: Option<u16>,
    /// It is muted.
    pub muted: bool,
    /// The limit for its volume.
    pub max_volume_percent: u16,
    /// It plays this much later than the others.
    pub delay_ms: f64,
    /// The part of the stereo signal that it plays.
    pub channel: Channel,
    /// The settings that its own flags determine.
    pub fixed: Vec<String>,
}

/// A station, on air or not.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Station {
    /// `None` for the unnamed one.
    pub name: Option<String>,
    /// It has a leader.
    pub on_air: bool,
    /// It is paused.
    pub paused: bool,
    /// What plays; may be empty.
    pub title: String,
    /// Who plays; may be empty.
    pub artist: String,
    /// The web page of one of its nodes.
    pub page: Option<String>,
    /// The node that made this report is tuned to it.
    pub is_here: bool,
}

impl Report {
    /// The report of a node whose web page is at `page`, and that is tuned to `own_station`.
    pub(crate) fn new(
        view: &View,
        directory: &Directory,
        (page, own_station): (SocketAddr, Option<&str>),
        key: bool,
    ) -> Report {
        // A station of released nodes is known only from its listing.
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
            ..Station::new(station, directory, page)
        });
        Report {
            name: view.name.as_deref().map(sanitize),
            max_volume_percent: view.max_volume,
            key,
            residents: view.residents,
            rooms: view
                .rooms
                .iter()
                .map(|room| Room::new(room, page.ip()))
                .collect(),
            stations: stations.collect(),
            ..Report::default()
        }
    }

    /// Adds the library, the playlists, the radios and the settings for guests.
    #[must_use]
    pub(crate) fn with_music(self, site: &Site, library: Library) -> Report {
        let (saved, guests) = (site.saved(), site.guests());
        let playlists = saved.playlists.iter().map(|playlist| Playlist {
            name: playlist.name.clone(),
            songs: playlist.songs.len(),
            revision: playlist.revision,
        });
        let radios = saved.radios.iter().map(|radio| Radio {
            name: radio.name.clone(),
        });
        Report {
            library,
            playlists: playlists.collect(),
            radios: radios.collect(),
            guests: guests.is_on,
            wish_limit: guests.wish_limit,
            ..self
        }
    }

    /// Whether this station is on air without any node of the site, so that none of them knows its rooms.
    pub(crate) fn is_left_to_releases(&self, station: Option<&str>) -> bool {
        let is_it = |known: &&Station| {
            let name = known.name.as_deref().unwrap_or_default();
            is_same_name(name, station.unwrap_or_default())
        };
        let mut listed = self.stations.iter().filter(is_it);
        listed.any(|known| known.on_air && known.page.is_none())
            && !(self.rooms.iter()).any(|room| room.online && room.is_on(station))
    }
}

impl Room {
    /// Whether it is tuned to this station; `None` is the unnamed one.
    pub(crate) fn is_on(&self, station: Option<&str>) -> bool {
        !self.off
            && is_same_name(
                self.station.as_deref().unwrap_or_default(),
                station.unwrap_or_default(),
            )
    }

    fn new(room: &site::Room, own: IpAddr) -> Room {
        let main = room.main();
        Room {
            id: room.id().to_string(),
            name: sanitize(room.name()),
            online: main.is_online(),
            station: main.station.as_deref().and_then(named),
            off: main.station.is_none(),
            movable: room
                .members
                .iter()
                .all(|member| !member.speaker.fixed.station),
            volume_percent: percent(main),
            muted: main.speaker.volume.is_muted,
            speakers: room
                .members
                .iter()
                .map(|member| Speaker::new(member, own))
                .collect(),
        }
    }
}

impl Speaker {
    fn new(member: &Member, own: IpAddr) -> Speaker {
        let (speaker, fixed) = (member.speaker, member.speaker.fixed);
        let fixed = [
            ("name", fixed.name),
            ("station", fixed.station),
            ("delay", fixed.delay),
            ("channel", fixed.channel),
        ];
        Speaker {
            id: speaker.id.to_string(),
            online: member.is_online(),
            resident: member.kind == Kind::Resident,
            outdated: member.is_released(),
            version: member
                .is_online()
                .then(|| sanitize(member.version.as_deref().unwrap_or(EARLY_RELEASES))),
            address: member
                .node
                .map(|node| node.addr.map_or(own, |addr| addr.ip())),
            volume_percent: percent(member),
            muted: speaker.volume.is_muted,
            max_volume_percent: speaker.max_volume,
            delay_ms: speaker.delay_us as f64 / 1e3,
            channel: speaker.channel,
            fixed: fixed
                .into_iter()
                .filter(|(_, is_fixed)| *is_fixed)
                .map(|(name, _)| name.into())
                .collect(),
        }
    }
}

impl Station {
    fn new(station: &site::Station, directory: &Directory, own_page: SocketAddr) -> Station {
        let listing = directory.listing_of(&station.name);
        let page = station.node.map(|node| {
            node.addr
                .map_or(own_page, |addr| at_port(addr, node.http_port))
        });
        Station {
            name: named(&station.name),
            on_air: listing.is_some() || station.playback != Playback::Waiting,
            paused: station.playback == Playback::Paused,
            title: listing
                .map(|listing| sanitize(&listing.title))
                .unwrap_or_default(),
            artist: listing
                .map(|listing| sanitize(&listing.artist))
                .unwrap_or_default(),
            page: page.and_then(crate::control::page_url::page),
            is_here: false,
        }
    }
}

fn named(station: &str) -> Option<String> {
    (!station.is_empty()).then(|| sanitize(station))
}

fn percent(member: &Member) -> Option<u16> {
    (member.kind != Kind::Released { has_volume: false }).then_some(member.speaker.volume.percent)
}
