//! The services of a running node, and the wiring between them.
//!
//! Each service has private state, takes input through `handle_*` and returns what it needs from `poll_output`. This module only decides in
//! which order they run, and passes each output to its receiver. It reaches clocks and sockets through a [`Platform`], and leaves all other
//! I/O to its caller, so tests run it in virtual time. One turn is:
//!
//! 1. [`Services::receive`], and then [`Services::handle_short_turn`], which often ends the turn;
//! 2. [`Services::catch_up`];
//! 3. the other `handle_*` methods, for each input from another thread;
//! 4. [`Services::handle_timeout`];
//! 5. [`Services::poll_output`] until it returns `None`.

mod awake;
mod dispatch;
mod health;
mod interface;
mod lifecycle;
mod rooms;
mod routing;
mod sound;

use std::collections::VecDeque;

use super::config::NodeConfig;
use crate::features::announce::service::AnnounceService;
use crate::features::library::link::LibraryLink;
use crate::features::library::service::SiteLibrary;
use crate::features::problems::ProblemService;
use crate::features::resident::holdings::Holdings;
use crate::features::resident::service::ResidentService;
use crate::features::site::forwarder::Forwarder;
use crate::features::site::report::Report;
use crate::features::site::service::SiteService;
use crate::features::site::sleep::Waker;
use crate::features::site::temporary_stations::TemporaryStations;
use crate::features::station::loudspeaker::Loudspeaker;
use crate::features::station::member::Network;
use crate::features::station::participant::Participant;
use crate::features::station::picks::Picks;
use crate::features::station::room;
use crate::features::station::tuner::Tuner;
use crate::features::timetable::service::TimetableService;
use crate::network::http_client::Fetched;
use crate::network::target::Station;
use crate::network::transport::{Moved, Platform, Transport};
use crate::reporting::notice::Notice;
use crate::server::discovery::advertiser::{self, Advertiser};
use crate::server::discovery::site_id::Membership;
use crate::sources::encoder::Encoding;
pub(crate) use interface::{Output, Parts, Purpose, ServerState};
use lanradio_core::site::{Activity, Site};
use lanradio_sys::host;
use lanradio_wire::site::Playback;
use lanradio_wire::time::Instant;
pub(crate) use lifecycle::label;

/// All state machines of one node. The participant is replaced when the room moves to another station, and the rest outlasts it.
pub(crate) struct Services<P> {
    pub(crate) transport: Transport<P>,
    pub(crate) participant: Participant,
    pub(crate) loudspeaker: Loudspeaker,
    /// The replicated document, and who is running. All services share it.
    site: Site,
    site_service: SiteService,
    forwarder: Forwarder,
    temporary_stations: TemporaryStations,
    waker: Waker,
    timetable: TimetableService,
    announce: AnnounceService,
    resident: ResidentService,
    library: LibraryLink,
    problems: ProblemService,
    tuner: Tuner,
    picks: Picks,
    advertiser: Advertiser,
    config: NodeConfig,
    servers: ServerState,
    /// The participant has missed its turn or was given work after it, so the next turn is due at once.
    needs_turn: bool,
    outputs: VecDeque<Output>,
}

impl<P: Platform> Services<P> {
    /// Reads all datagrams that have arrived. A node that has stalled thus catches up before it sends anything.
    pub(crate) fn receive(&mut self) {
        let participant = &mut self.participant;
        self.transport.drain_at(|datagram, now| match datagram {
            Ok(datagram) => participant.handle_datagram(&datagram, now),
            Err(reason) => participant.member.engine.refuse(reason),
        });
    }

    /// Tries the fast path for a steady stream. Returns false if a full turn is needed.
    pub(crate) fn handle_short_turn(&mut self) -> bool {
        let now = self.now();
        let is_enough = !self.transport.has_news
            && self.transport.system.is_on_time(now)
            && now < self.own_timeout()
            && self.participant.handle_short_turn(now);
        if is_enough {
            self.flush_participant();
        }
        is_enough
    }

    /// Begins a full turn: takes what the search, the disk, the library and the sources have produced.
    pub(crate) fn catch_up(&mut self, servers: ServerState, is_stopping: bool) {
        self.needs_turn = false;
        self.servers = servers;
        if std::mem::take(&mut self.transport.has_listings) {
            self.with_tuner(|tuner, cx| tuner.handle_listings(cx));
        }
        advertiser::pass_contacts(&mut self.transport, &mut self.participant.member.engine);
        self.refresh();
        // This precedes the sources, because Ctrl-C also ends a recording program, and that must not count as a failure.
        if is_stopping || self.loudspeaker.is_closed() || self.temporary_stations.has_host_ended() {
            self.participant.handle_stop(self.now());
        }
        self.run_resumer();
        self.run_songs();
        self.picks.update_radios(&mut self.participant, &self.site);
        self.participant.handle_sources(self.now());
    }

    /// Takes the result of an [`Output::Fetch`].
    pub(crate) fn handle_fetched(&mut self, purpose: Purpose, fetched: Fetched) {
        let now = self.now();
        match purpose {
            Purpose::Copy | Purpose::Plan => self.participant.member.handle_fetched(fetched, now),
            Purpose::Forward => self.forwarder.handle_fetched(fetched),
            Purpose::Sound => self.timetable.handle_fetched(&fetched, now),
        }
    }

    /// Follows the sockets, which were checked or have joined their groups again, and may have `moved` to another interface or address.
    pub(crate) fn handle_rejoined(&mut self, moved: Option<Moved>, servers: ServerState) {
        self.servers = servers;
        self.refresh();
        let Some(moved) = moved else {
            return;
        };
        let now = self.now();
        self.site.handle_network(now);
        let member = &mut self.participant.member;
        member.handle_moved(&moved, now);
        member.engine.set_http_port(self.servers.api_port);
        if moved.left.is_some_and(|left| left.was_loopback) {
            self.transport.search.handle_network(now);
            self.transport.flush_search();
        }
        self.needs_turn = true;
    }

    /// Ends a full turn: handles the site's messages and all deadlines, and sends what is due.
    pub(crate) fn handle_timeout(&mut self) {
        self.receive_site_messages();
        let now = self.now();
        let leader = room::leader_in_site(self.participant.member.engine.node());
        self.site_service.handle_leader(leader, &mut self.site, now);
        self.site_service.handle_timeout(&mut self.site, now);
        self.flush_services();

        let now = self.now();
        let engine = &mut self.participant.member.engine;
        engine.set_unicast_default(self.site.is_unicast());
        engine.set_crossfade(self.site.crossfade());
        self.flush_participant();
        self.follow_start();
        self.participant.watch_listeners(&self.site, now);
        if self.transport.system.is_behind() {
            self.needs_turn = true;
        } else {
            self.participant.handle_timeout(now);
        }
        self.flush_station();
        self.follow_start();
        self.with_forwarder(Forwarder::review);

        // The clock's messages carry timestamps, so they cannot wait for the rest of the timetable.
        self.with_timetable(TimetableService::handle_clock_timeout);
        self.flush_services();
        self.with_timetable(TimetableService::handle_timeout);
        self.flush_services();
        self.run_fades();
        self.flush_services();
        self.run_clips();
        self.run_amplifier();
    }

    /// Does the periodic work. Call it for each [`Output::Tick`].
    pub(crate) fn handle_tick(&mut self) {
        let now = self.now();
        self.transport.expire();
        for warning in self.transport.other_protocols.take_warnings() {
            self.report(Notice::Warning(warning));
        }
        self.participant.give_hints(&self.site);
        if let Some(failure) = self
            .loudspeaker
            .speaker()
            .and_then(|one| one.poll_failure())
        {
            self.report(Notice::Warning(failure));
        }
        self.with_tuner(|tuner, cx| {
            tuner.handle_listings(cx);
            tuner.ask_for_stations(cx);
        });
        let member = &self.participant.member;
        let (node, artwork) = (member.engine.node(), &member.artwork);
        self.advertiser
            .handle_tick(&mut self.transport, node, artwork, &self.site);
        self.schedule_amplifier();
        self.run_amplifier();
        self.check_health();
        self.update_activity();
        self.site_service.handle_tick(&mut self.site, now);
        if let Some(passphrase) = &self.transport.target.passphrase {
            self.site.set_keys(passphrase.keys());
        }
        self.site.record_origin(now);
        self.watch_temporary_stations();
        self.review_problems();
        while let Some(warning) = self.site_service.keeper.poll_warning() {
            self.report(Notice::Warning(warning));
        }
        self.apply_control();
        self.flush_services();
        self.flush_station();
    }

    /// The next action for the caller.
    pub(crate) fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// When the next turn is due, unless input arrives first.
    pub(crate) fn poll_timeout(&self) -> Instant {
        self.participant
            .poll_timeout(self.now())
            .min(self.own_timeout())
    }

    pub(crate) fn site(&self) -> &Site {
        &self.site
    }

    pub(crate) fn library(&self) -> &SiteLibrary {
        self.library.handle()
    }

    pub(crate) fn config(&self) -> &NodeConfig {
        &self.config
    }

    /// The site as this node sees it.
    pub(crate) fn site_report(&self) -> Report {
        let (site, now) = (&self.site, self.now());
        let view = site.view();
        let library = self.library.handle();
        let mut report = Report::new(&view, site, &self.transport, library, self.servers.page);
        self.timetable
            .complete_report(&mut report, &view, site, now);
        Membership::of(&self.transport).complete_report(&mut report, site, now);
        report.problems = self.problems.list();
        report
    }

    /// A number that changes with [`Services::site_report`], except for its problems and what it takes from the listings themselves.
    pub(crate) fn site_revision(&self) -> u64 {
        let revisions = [
            self.library.handle().revision(),
            self.timetable.revision(),
            self.transport.directory.revision(),
        ];
        revisions
            .into_iter()
            .fold(self.site.revision(), u64::wrapping_add)
    }

    fn now(&self) -> Instant {
        self.transport.now()
    }

    fn report(&mut self, notice: Notice) {
        self.outputs.push_back(Output::Notice(notice));
    }

    /// The next deadline that is not the participant's.
    fn own_timeout(&self) -> Instant {
        let deadlines = [
            self.needs_turn.then(Instant::default),
            self.tuner.poll_timeout(),
            self.resident
                .poll_timeout()
                .filter(|_| !self.tuner.is_moving()),
            self.announce.poll_timeout(),
            self.timetable.poll_timeout(),
            self.loudspeaker.poll_timeout(),
        ];
        deadlines
            .into_iter()
            .flatten()
            .fold(self.site.poll_timeout(), Instant::min)
    }

    /// Updates the participant's view of the network and the loudspeaker.
    fn refresh(&mut self) {
        self.participant.member.network = network(&self.transport, &self.servers);
        self.participant.has_site_peers = self.site.neighbours().next().is_some();
        self.participant.speaker = self.loudspeaker.state();
    }

    /// Tells the site what this node's services are doing.
    fn update_activity(&mut self) {
        let node = self.participant.member.engine.node();
        let picked = self.transport.target.station.name().map(host::node_name);
        self.site.set_activity(Activity {
            http_port: node.config().http_port,
            picked: picked.unwrap_or_default(),
            playback: if self.tuner.is_moving() {
                Playback::Waiting
            } else {
                room::playback(node)
            },
            library: self.library.digest(),
            is_host: self.config.site.is_host,
            clock: self.timetable.clock_offer(),
            sounds: self.timetable.sounds_digest(),
            faults: self.problems.own_faults(&self.site),
            has_announcement: self.announce.has_incoming_clip(),
            is_streaming: self.participant.is_streaming(self.now()),
            expects_leader: node.is_founding() || self.transport.strangers.on_air.is_some(),
        });
    }

    /// Records the station, or resumes it. A node that moves must not resume the station that it leaves.
    fn run_resumer(&mut self) {
        if self.tuner.is_moving() {
            return;
        }
        let transport = &self.transport;
        let is_home = transport.group == transport.config.group;
        let station = transport.target.station.name().or(is_home.then_some(""));
        let engine = &mut self.participant.member.engine;
        self.resident
            .handle_timeout(station, engine, &mut self.site, transport.now());
    }

    /// Exchanges songs with the resident's disk, and updates with the library's thread.
    fn run_songs(&mut self) {
        let now = self.now();
        let member = &mut self.participant.member;
        if self.config.standby && self.resident.has_disk() {
            let kept_bytes = member.kept_bytes();
            let engine = &mut member.engine;
            self.resident.exchange_songs(
                &mut member.song_cache,
                engine,
                &mut member.frames,
                kept_bytes,
                now,
            );
        }
        let holdings = Holdings {
            node: member.engine.node(),
            store: &member.frames,
            cache: member.song_cache.as_ref(),
        };
        self.library
            .handle_timeout(&mut self.site, self.transport.home(), &holdings, now);
    }

    /// Runs the mixer and the clip protocol, after the turn's music and the timetable's sounds.
    fn run_clips(&mut self) {
        let now = self.now();
        let member = &mut self.participant.member;
        if let Some(speaker) = self.loudspeaker.speaker() {
            speaker.fill(now);
            member.bells = Some(self.timetable.bell_counts());
        }
        let encoding = Encoding {
            config: member.mixer.get_mut().config,
            levels: self.config.remotes.levels,
            has_fallback: false,
        };
        self.with_announce(|announce, cx| announce.handle_timeout(encoding, cx));
        self.flush_clips();
    }
}

/// A snapshot of this node's addresses and network state.
fn network(transport: &Transport<impl Platform>, servers: &ServerState) -> Network {
    let interface = transport.system.interface();
    Network {
        station: transport.target.station.name().map(Into::into),
        group: transport.group,
        addr: transport.system.local_addr(),
        page: servers.page,
        interface: interface.name.clone(),
        is_wireless: interface.wireless,
        is_loopback: interface.loopback,
        is_cut_off: transport.system.is_cut_off(),
        has_passphrase: transport.has_passphrase(),
        stranger: transport.strangers.on_air,
        must_choose: transport.target.station == Station::Any
            && transport.directory.choices().len() > 1,
        refusals: servers.refusals.clone(),
    }
}
