//! The flags with which tests start commands.

use std::net::IpAddr;
use std::time::Duration;

use super::site_library::FOLDER;
use super::storage::Card;
use super::world::WallClock;
use crate::api::remotes::{Control, Remotes};
use crate::base::key::passphrase::Passphrase;
use crate::features::library::offer::{LibraryOptions, Offer};
use crate::features::station::demands::{Demand, Flag};
use crate::runtime::config::{NodeConfig, SiteOptions, SpeakerOptions};
use crate::sources::encoder::Encoding;
use lanradio_core::playout::player::{self, BufferChoice};
use lanradio_core::site::room_settings::RoomValues;
use lanradio_wire::room::Volume;

/// The flags of a command.
pub(super) struct Flags {
    pub(super) standby: bool,
    pub(super) looped: bool,
    /// The buffer of any station that the node founds.
    pub(super) buffer: Duration,
    pub(super) listener_buffer: BufferChoice,
    pub(super) quorum: Option<u16>,
    pub(super) control: Control,
    pub(super) cache_bytes: u64,
    pub(super) encoding: Encoding,
    /// Other computers cannot reach the node API.
    pub(super) hides_api: bool,
    pub(super) priority: i16,
    /// The disk of a resident.
    pub(super) card: Option<Card>,
    pub(super) disk_cache_bytes: Option<u64>,
    /// True for `--library`.
    pub(super) keeps_running: bool,
    pub(super) passphrase: Option<Passphrase>,
    /// The system clock of the node's computer.
    pub(super) clock: WallClock,
    /// The network that the node's computer is plugged into.
    pub(super) network: usize,
    /// The address of a computer that is running already, if the node is to start there.
    pub(super) computer: Option<IpAddr>,
    /// `--station`.
    pub(super) station: Option<&'static str>,
    /// The flags of the room settings, such as `--output`.
    pub(super) room: RoomValues,
    /// The node is a host, which another process has started to carry a station.
    pub(super) is_host: bool,
    /// `--replace`.
    pub(super) replaces: bool,
    /// The flags that concern the whole station, besides a `quorum` from a setting.
    pub(super) demands: Vec<Demand>,
}

impl Flags {
    /// The settings of a node with these flags, which has a loudspeaker if it `listens`.
    pub(super) fn node_config(&self, listens: bool) -> NodeConfig {
        let quorum = self
            .quorum
            .map(|quorum| Demand::new(Flag::Quorum(quorum), false));
        NodeConfig {
            standby: self.standby,
            priority: self.priority,
            cache_bytes: self.cache_bytes,
            bitrate_kbps: None,
            remotes: Remotes {
                control: self.control,
                levels: self.encoding.levels,
                ..Remotes::default()
            },
            buffer: self.buffer,
            max_buffer: None,
            is_unicast_only: false,
            demands: quorum.into_iter().chain(self.demands.clone()).collect(),
            replaces: self.replaces,
            player: listens.then(|| player::Config {
                buffer: self.listener_buffer,
                ..player::Config::default()
            }),
            site: SiteOptions {
                is_resident: self.card.is_some(),
                disk_cache_bytes: self.disk_cache_bytes,
                library: LibraryOptions::Own(Offer {
                    folders: Vec::from_iter(self.keeps_running.then(|| FOLDER.into())),
                    ..Offer::default()
                }),
                room: self.room.clone(),
                is_host: self.is_host,
                ..SiteOptions::default()
            },
            speaker: listens.then(|| SpeakerOptions {
                output: "default".into(),
                volume: Volume {
                    percent: 100,
                    is_muted: false,
                },
                is_volume_fixed: false,
                amplifier: None,
            }),
        }
    }
}

impl Default for Flags {
    fn default() -> Flags {
        Flags {
            standby: true,
            looped: false,
            buffer: Duration::from_millis(500),
            listener_buffer: BufferChoice::Station,
            quorum: None,
            control: Control::Key,
            cache_bytes: 64 << 20,
            encoding: Encoding::default(),
            hides_api: false,
            priority: 0,
            card: None,
            disk_cache_bytes: None,
            keeps_running: false,
            passphrase: None,
            clock: WallClock::NTP,
            network: 0,
            computer: None,
            station: None,
            room: RoomValues::default(),
            is_host: false,
            replaces: false,
            demands: Vec::new(),
        }
    }
}
