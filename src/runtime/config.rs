//! The settings of a running command.

use std::time::Duration;

use crate::api::remotes::Remotes;
use crate::features::library::offer::LibraryOptions;
use crate::features::station::demands::Demand;
use crate::output::amplifier::AmplifierConfig;
use lanradio_core::playout::player;
use lanradio_core::site::room_settings::RoomValues;
use lanradio_sys::host;
use lanradio_wire::room::Volume;
use lanradio_wire::site::time::Source;

/// The buffer of a station that a node without `--buffer` founds.
pub(crate) const DEFAULT_BUFFER: Duration = Duration::from_millis(500);

/// The settings that differ from command to command.
#[derive(Clone)]
pub(crate) struct NodeConfig {
    /// The node keeps a copy of the music, and takes over if it has to.
    pub(crate) standby: bool,
    /// Its takeover priority among equally ready standbys; higher goes first.
    pub(crate) priority: i16,
    /// Memory for encoded frames.
    pub(crate) cache_bytes: u64,
    /// The `--bitrate` of a listener, which otherwise encodes like its station.
    pub(crate) bitrate_kbps: Option<u32>,
    pub(crate) remotes: Remotes,
    /// The station's buffer, if this node founds it.
    pub(crate) buffer: Duration,
    /// The longest buffer that the user allows; `None` if the station decides.
    pub(crate) max_buffer: Option<Duration>,
    /// The station puts no media on multicast.
    pub(crate) is_unicast_only: bool,
    /// The flags that concern the whole station.
    pub(crate) demands: Vec<Demand>,
    /// The node's songs replace those of senders that have left.
    pub(crate) replaces: bool,
    /// `None` if the node does not receive the stream.
    pub(crate) player: Option<player::Config>,
    pub(crate) site: SiteOptions,
    /// `None` if the node plays no sound.
    pub(crate) speaker: Option<SpeakerOptions>,
}

impl NodeConfig {
    /// A node that receives and repairs the stream in order to pass it on.
    pub(crate) fn for_forwarding(standby: bool) -> NodeConfig {
        NodeConfig {
            standby,
            priority: 0,
            cache_bytes: host::cache_mib() << 20,
            bitrate_kbps: None,
            remotes: Remotes::default(),
            buffer: DEFAULT_BUFFER,
            max_buffer: None,
            is_unicast_only: false,
            demands: Vec::new(),
            replaces: false,
            player: Some(player::Config::default()),
            site: SiteOptions::default(),
            speaker: None,
        }
    }
}

/// How a command takes part in its site.
#[derive(Clone, Debug, Default)]
pub(crate) struct SiteOptions {
    /// `--resident`.
    pub(crate) is_resident: bool,
    /// `--disk-cache`.
    pub(crate) disk_cache_bytes: Option<u64>,
    /// How far `--clock` trusts the system clock; `None` leaves it to detection.
    pub(crate) clock: Option<Source>,
    /// `--max-volume`, if it was given.
    pub(crate) max_volume: Option<u16>,
    /// The flags of the room settings, such as `--delay`.
    pub(crate) room: RoomValues,
    /// What it offers to the library.
    pub(crate) library: LibraryOptions,
    /// `--allow-private-addresses`.
    pub(crate) allows_private_addresses: bool,
    /// Another node of this process has started this one, to carry a station.
    pub(crate) is_host: bool,
}

impl SiteOptions {
    /// Whether the command holds a library, or uses that of another node.
    pub(crate) fn has_library(&self) -> bool {
        !matches!(self.library, LibraryOptions::None)
    }

    /// Whether the command has `--library`.
    pub(crate) fn offers_folders(&self) -> bool {
        matches!(&self.library, LibraryOptions::Own(offer) if !offer.folders.is_empty())
    }
}

/// A command's loudspeaker.
#[derive(Clone, Debug)]
pub(crate) struct SpeakerOptions {
    /// Distinguishes the output from the others on this computer.
    pub(crate) output: String,
    pub(crate) volume: Volume,
    /// `--volume` was given.
    pub(crate) is_volume_fixed: bool,
    /// `None` without `--amplifier`.
    pub(crate) amplifier: Option<AmplifierConfig>,
}
