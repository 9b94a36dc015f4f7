//! The settings of a running command, and the construction of its member from them.

use std::time::Duration;

use super::servers::Servers;
use crate::api::remotes::Remotes;
use crate::error::AppError;
use crate::library::offer::LibraryOptions;
use crate::network::session::Session;
use crate::network::target::Station;
use crate::station::member::{Member, MemberConfig, Network};
use lanradio_core::engine;
use lanradio_core::playout::player;
use lanradio_core::site::room_settings::RoomValues;
use lanradio_core::station::node;
use lanradio_sys::{host, random};
use lanradio_wire::room::Volume;
use lanradio_wire::site::time::Source;

/// The buffer of a station that a node without `--buffer` founds for an upload.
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
    pub(crate) remotes: Remotes,
    /// The station's buffer, if this node founds it.
    pub(crate) buffer: Duration,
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
            remotes: Remotes::default(),
            buffer: DEFAULT_BUFFER,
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
}

impl SiteOptions {
    /// Whether another node of this process has started this one, to carry a station.
    pub(super) fn is_host(&self) -> bool {
        matches!(self.library, LibraryOptions::Shared(_))
    }

    /// Whether the command has `--library`.
    pub(crate) fn offers_folders(&self) -> bool {
        matches!(&self.library, LibraryOptions::Own(offer) if !offer.folders.is_empty())
    }
}

/// A command's loudspeaker, as the site sees it.
#[derive(Clone, Debug)]
pub(crate) struct SpeakerOptions {
    /// Distinguishes the output from the others on this computer.
    pub(crate) output: String,
    pub(crate) volume: Volume,
    /// `--volume` was given.
    pub(crate) is_volume_fixed: bool,
}

/// Creates a member that has yet to find its station. `sends` is true if the command brings audio of its own.
pub(super) fn new_member(
    session: &Session,
    servers: &Servers,
    config: &NodeConfig,
    sends: bool,
) -> Result<Member, AppError> {
    let (station, first_frame) = crate::debug::new_station()?;
    let node = node::Config {
        node: session.node,
        name: session.name.clone(),
        station,
        sends,
        standby: config.standby,
        priority: config.priority,
        quorum: session.config.quorum.unwrap_or(1),
        http_port: servers.api_port(session.sockets.local_addr().ip()),
        seed: random::seed()?,
        buffer: config.buffer,
        first_frame,
    };
    let member = MemberConfig {
        engine: engine::Config {
            node,
            player: config.player,
            seed: random::seed()?,
            is_down: session.began_down,
        },
        cache_bytes: config.cache_bytes,
        control: config.remotes.control,
        quorum: session.config.quorum,
        seed: random::seed()?,
    };
    let mut member = Member::new(member, network(session, servers), session.clock.now());
    member.site_library = servers.handle.library.clone();
    member.keeps_running = config.site.offers_folders();
    if let Some(every) = crate::debug::renewal() {
        member.engine.multicast.set_renewal(every);
    }
    Ok(member)
}

/// A snapshot of this node's addresses and network state.
pub(super) fn network(session: &Session, servers: &Servers) -> Network {
    let addr = session.sockets.local_addr();
    let interface = session.sockets.interface();
    Network {
        group: session.group,
        addr,
        page: servers.page_at(addr),
        interface: interface.name.clone(),
        is_wireless: interface.wireless,
        is_loopback: interface.loopback,
        is_cut_off: session.is_cut_off(),
        has_passphrase: session.target.passphrase.is_some(),
        stranger: session.strangers.on_air,
        must_choose: session.target.station == Station::Any
            && session.directory.choices().len() > 1,
        refusals: servers.refusals(),
    }
}
