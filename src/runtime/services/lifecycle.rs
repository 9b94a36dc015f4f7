//! The start of a node, its move to another station, and its exit.

use std::collections::VecDeque;

use super::{Output, Parts, ServerState, Services, network};
use crate::base::error::AppError;
use crate::base::storage::identity::{Identity, Label};
use crate::features::announce::service::AnnounceService;
use crate::features::library::service::SiteLibrary;
use crate::features::problems::ProblemService;
use crate::features::resident::service::ResidentService;
use crate::features::site::forwarder::Forwarder;
use crate::features::site::keeping::Keeper;
use crate::features::site::service::SiteService;
use crate::features::site::temporary_stations::TemporaryStations;
use crate::features::station::loudspeaker::Loudspeaker;
use crate::features::station::member::{Member, MemberConfig};
use crate::features::station::participant::{Participant, Role, Sources};
use crate::features::station::picks::Picks;
use crate::features::station::tuner::Tuner;
use crate::features::timetable::service::{self as timetable, TimetableService};
use crate::network::transport::{Platform, Transport};
use crate::output::amplifier::Amplifier;
use crate::runtime::config::NodeConfig;
use crate::server::discovery::advertiser::Advertiser;
use crate::sources::radio::Reach;
use lanradio_core::engine;
use lanradio_core::site::{self, Document, Flags, Residence, Site, SpeakerConfig};
use lanradio_core::station::node;
use lanradio_sys::host;
use lanradio_wire::NodeId;
use lanradio_wire::site::SpeakerId;

impl<P: Platform> Services<P> {
    /// Creates the services. A resident reads the site's file first. Call [`Services::begin`] before the first turn.
    ///
    /// # Errors
    /// If the system has no threads or random numbers.
    pub(crate) fn new(
        mut transport: Transport<P>,
        config: NodeConfig,
        role: Role,
        sources: Sources,
        parts: Parts,
    ) -> Result<Services<P>, AppError> {
        let options = &config.site;
        let storage = parts.storage.as_ref();
        let library = parts.library.handle();
        let label = label(&transport, &config, &role);
        let identity = Identity::derive(label, options.is_resident, parts.hardware_addresses);
        let residence = parts
            .site_disk
            .as_ref()
            .map_or(Residence::Diskless, |disk| disk.residence);
        let mut site = new_site(
            &mut transport,
            &config,
            &role,
            (parts.host, identity.speaker),
            residence,
        )?;
        let keeper = Keeper::start(parts.site_disk, identity, &mut site, transport.now())?;
        let control = config.remotes.control;
        let site_service =
            SiteService::start(&mut site, keeper, control, options.is_host, transport.now());
        let timetable = timetable::Config {
            is_host: options.is_host,
            has_library: options.has_library(),
            has_passphrase: transport.has_passphrase(),
            restores_volume: config
                .speaker
                .as_ref()
                .is_some_and(|speaker| !speaker.is_volume_fixed),
            max_volume: options.max_volume,
            clock: options.clock,
            started: transport.started,
            seed: transport.system.random()?,
        };
        let reach =
            Reach::from_network(options.allows_private_addresses, transport.has_passphrase());
        let mut member = new_member(
            &mut transport,
            &parts.servers,
            library,
            &config,
            role.sends(),
        )?;
        let speaker = config.speaker.as_ref();
        if let Some(speaker) = speaker {
            member.engine.set_volume(speaker.volume);
        }
        let amplifier = speaker.and_then(|speaker| speaker.amplifier.clone());
        let now = transport.now();
        Ok(Services {
            site,
            site_service,
            forwarder: Forwarder::new(transport.system.random()?),
            waker: Default::default(),
            temporary_stations: TemporaryStations::default(),
            timetable: TimetableService::new(
                timetable,
                storage,
                library.clone(),
                parts.sound_encoder,
                now,
            ),
            announce: AnnounceService::new(
                sources.music.workers.clone(),
                transport.system.random()?,
            ),
            resident: ResidentService::start(storage, options.disk_cache_bytes)?,
            problems: ProblemService::default(),
            tuner: Tuner::new(transport.target.station.clone()),
            picks: Picks::new(options.has_library(), reach),
            advertiser: Advertiser::default(),
            participant: Participant::new(
                member,
                role,
                sources.with_bitrate(config.bitrate_kbps),
                config.max_buffer,
                transport.started,
                now,
            ),
            library: parts.library,
            loudspeaker: Loudspeaker::new(
                parts.speaker,
                amplifier.map(|config| Amplifier::new(config, now)),
            ),
            servers: parts.servers,
            needs_turn: false,
            outputs: VecDeque::new(),
            transport,
            config,
        })
    }

    /// Gives a host the document of the node that has started it. The host needs that at once, because its first request may name a
    /// playlist.
    pub(crate) fn inherit(
        &mut self,
        document: &Document,
        identity: Option<lanradio_wire::site::Identity>,
    ) {
        self.site.inherit(document, identity);
    }

    /// Applies the stored settings. A resident room may have been tuned to another station, and must not play a frame of this one.
    pub(crate) fn begin(&mut self) {
        self.apply_control();
        self.update_activity();
        self.flush_services();
        self.flush_participant();
    }

    /// Replaces the participant if it has left its station for another one. Call it between turns.
    ///
    /// # Errors
    /// If the system has no random numbers.
    pub(crate) fn complete_move(&mut self, is_stopping: bool) -> Result<(), AppError> {
        let due = self.tuner.poll_move(self.participant.is_done(), self.now());
        let is_ending =
            || is_stopping || self.loudspeaker.is_closed() || self.participant.has_failed();
        let Some(station) = due.filter(|_| !is_ending()) else {
            return Ok(());
        };
        self.record_departure();
        self.participant.end(Ok(()));
        self.say_goodbye();
        self.outputs.push_back(Output::Moved);
        self.advertiser.forget_station();
        let left = self.participant.member.engine.node().config().station;
        self.transport.node = NodeId(self.transport.system.random()?);
        self.tuner.arrive(left, station, &mut self.transport);

        let mut config = self.config.clone();
        config.player.take_if(|_| self.tuner.is_off());
        let library = self.library.handle();
        let mut member = new_member(&mut self.transport, &self.servers, library, &config, false)?;
        member.song_cache = self.participant.member.song_cache.take();
        member
            .engine
            .inherit_stops(&mut self.participant.member.engine);
        self.participant.restart(member, self.now());
        if let Some(speaker) = self.loudspeaker.speaker() {
            speaker.restart()?;
        }
        self.refresh();
        if let Some(settings) = self.loudspeaker.settings().cloned() {
            self.apply_settings(settings);
        }
        self.update_activity();
        Ok(())
    }

    /// Begins the exit: stores the position, says goodbye to the station, and fades the sound out.
    pub(crate) fn leave_station(&mut self) {
        self.record_departure();
        self.resident.finish_writes(self.now());
        self.say_goodbye();
    }

    /// Stores the last changes, and says goodbye to the site.
    pub(crate) fn leave_site(&mut self) {
        self.library.finish_writes();
        let now = self.now();
        // The first wait is for a running write, and the second for what has changed meanwhile.
        for _ in 0..2 {
            self.site.handle_exit(now);
            self.flush_services();
            self.site_service.keeper.finish_writes(&mut self.site, now);
        }
        self.timetable.handle_exit(self.now());
    }

    /// Waits for the output's writer, and then switches the amplifier off.
    ///
    /// # Errors
    /// If a recording is incomplete.
    pub(crate) fn close_speaker(&mut self) -> Result<(), AppError> {
        let closed = self.loudspeaker.close();
        self.flush_loudspeaker();
        closed
    }

    fn record_departure(&mut self) {
        let now = self.now();
        let engine = &mut self.participant.member.engine;
        self.resident.handle_leave(engine, &mut self.site, now);
    }

    fn say_goodbye(&mut self) {
        self.participant.handle_exit(self.now());
        if let Some(speaker) = self.loudspeaker.speaker() {
            speaker.leave();
        }
        self.flush_station();
    }
}

/// What distinguishes this node from the others on its computer.
pub(crate) fn label<P>(transport: &Transport<P>, config: &NodeConfig, role: &Role) -> Label {
    let (command, name) = if role.sends() {
        ("send", transport.target.station.name())
    } else {
        ("listen", transport.config.name.as_deref())
    };
    let output = config
        .speaker
        .as_ref()
        .map(|speaker| speaker.output.clone());
    Label {
        command: command.into(),
        output: output.unwrap_or_default(),
        name: name.map(Into::into),
    }
}

fn new_site(
    transport: &mut Transport<impl Platform>,
    config: &NodeConfig,
    role: &Role,
    (host, id): (String, SpeakerId),
    residence: Residence,
) -> Result<Site, AppError> {
    let options = &config.site;
    let can_move = config.speaker.is_some() && !role.sends();
    let station = transport
        .target
        .station
        .name()
        .or((!can_move).then_some(""));
    let config = site::Config {
        process: transport.node,
        version: crate::base::version::VERSION,
        residence,
        flags: Flags {
            host,
            name: transport.config.name.as_deref().map(host::node_name),
            station: station.map(host::node_name),
            room: options.room.clone(),
            max_volume: options.max_volume,
        },
        speaker: config.speaker.as_ref().map(|speaker| SpeakerConfig {
            id,
            volume: speaker.volume,
            is_volume_fixed: speaker.is_volume_fixed,
        }),
        seed: transport.system.random()?,
    };
    let mut site = Site::new(config, transport.now());
    if let Some(passphrase) = &transport.target.passphrase {
        site.set_keys(passphrase.keys());
    }
    Ok(site)
}

/// Creates a member that has yet to find its station. `sends` is true if the command brings audio of its own.
fn new_member(
    transport: &mut Transport<impl Platform>,
    servers: &ServerState,
    library: &SiteLibrary,
    config: &NodeConfig,
    sends: bool,
) -> Result<Member, AppError> {
    let (station, first_frame) = crate::base::debug::new_station(|| transport.system.random())?;
    let node = node::Config {
        node: transport.node,
        name: transport.name.clone(),
        station,
        sends,
        standby: config.standby,
        priority: config.priority,
        quorum: transport.config.quorum.unwrap_or(1),
        http_port: servers.api_port,
        seed: transport.system.random()?,
        buffer: config.buffer,
        first_frame,
    };
    let member = MemberConfig {
        engine: engine::Config {
            node,
            player: config.player,
            seed: transport.system.random()?,
            is_down: transport.began_down,
        },
        cache_bytes: config.cache_bytes,
        site_library: library.clone(),
        keeps_running: config.site.offers_folders(),
        is_unicast_only: config.is_unicast_only,
        replaces: config.replaces,
        control: config.remotes.control,
        demands: config.demands.clone(),
        seed: transport.system.random()?,
    };
    let mut member = Member::new(member, network(transport, servers), transport.now());
    if let Some(every) = crate::base::debug::renewal() {
        member.engine.multicast_mut().set_renewal(every);
    }
    Ok(member)
}
