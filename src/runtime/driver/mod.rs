//! The run loop, which connects a node's [`Services`] to the operating system: to its servers, threads, signals, keyboard and console.
//!
//! One thread owns all of this. It sleeps until a deadline or until input arrives, and then handles everything in one turn. The
//! other threads reach it through channels and a waker.

mod fetchers;
mod hosts;
mod mdns;
mod servers;

use std::sync::Arc;

use super::config::NodeConfig;
use super::services::{self, Output, Parts, Services};
use crate::api::local_networks::Named;
use crate::api::remotes::ServerAt;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::base::storage::identity::Label;
use crate::base::storage::threads::{DiskThreads, OnDemand};
use crate::base::storage::{Folder, Storage, plain, slots};
use crate::features::library::link::LibraryLink;
use crate::features::outlets::icecast::Mount;
use crate::features::outlets::relays::Relays;
use crate::features::site::keeping::SiteDisk;
use crate::features::station::participant::{Role, Sources};
use crate::features::station::publisher::Publisher;
use crate::features::timetable::service::EncoderThreads;
use crate::network::transport::{Moved, System, Transport};
use crate::output::local_playback::LocalPlayback;
use crate::output::speaker::Speaker;
use crate::reporting::notice::{Line, Notice};
use lanradio_core::site::{Residence, hash};
use lanradio_core::station::outlet::Bridged;
use lanradio_sys::keys::Keys;
use lanradio_sys::system::files::state_folder;
use lanradio_sys::system::power::{self, WakeLock};
use lanradio_sys::wait::Waker;
use lanradio_sys::watchdog::Watchdog;
use lanradio_sys::{host, shares, signals};
use lanradio_wire::site::SiteId;
use lanradio_wire::time::Instant;
use servers::Servers;

/// A running command with all of its I/O.
pub(crate) struct Driver<'a> {
    pub(crate) services: Services<System>,
    /// The output of the last turn for the other side of a bridge.
    pub(crate) bridged: Vec<Bridged>,
    console: &'a mut dyn Console,
    servers: Servers,
    publisher: Publisher,
    /// The revision of the site's report that was last published. `None` forces a new report.
    published: Option<u64>,
    fetchers: fetchers::Fetchers,
    hosts: hosts::Hosts,
    advertisement: mdns::Advertisement,
    relays: Relays,
    keys: Option<Keys>,
    wake_lock: Option<WakeLock>,
}

impl<'a> Driver<'a> {
    /// Starts the servers and the node.
    ///
    /// # Errors
    /// If a server's address is not available, or the system has no threads or random numbers.
    pub(crate) fn start(
        mut transport: Transport,
        config: NodeConfig,
        role: Role,
        sources: Sources,
        speaker: Option<LocalPlayback>,
        console: &'a mut dyn Console,
    ) -> Result<Driver<'a>, AppError> {
        // Any node may come to lead, and then this thread sends the frames. A sound device has raised its priority already.
        if !speaker.as_ref().is_some_and(|one| one.output.is_device()) {
            power::raise_sending_priority();
        }
        let waker = transport.system.waiter.waker();
        let label = services::label(&transport, &config, &role);
        let group = hash(&SiteId::of(transport.config.group));
        let start_disk = || DiskThreads::start(move || claim_folder(&label, group), waker.clone());
        let disk = config.site.is_resident.then(start_disk).transpose()?;
        let library = LibraryLink::start(
            &transport,
            &config.site.library,
            disk.as_ref().map(DiskThreads::folder),
        )?;
        if let ServerAt::Address(page) = config.remotes.page {
            transport.system.set_also_local(Named::Address(page.ip()));
        }
        transport.system.read_local_networks();
        let servers = Servers::start(&transport, &config.remotes, library.handle().clone())?;
        let notices = servers.notices(&transport, config.standby);
        let storage = disk.map(Storage::new);
        let site_disk = match storage.clone() {
            Some(storage) => Some(SiteDisk {
                storage,
                residence: Residence::Resident,
            }),
            None => (!config.site.is_host).then(|| plain_disk(group, waker.clone())),
        };
        let parts = Parts {
            host: host::name(),
            hardware_addresses: transport.hardware_addresses(),
            speaker: speaker.map(|speaker| Box::new(speaker) as Box<dyn Speaker>),
            storage,
            site_disk,
            library,
            sound_encoder: Box::new(EncoderThreads::new(config.remotes.levels, waker)),
            servers: servers.state(&transport),
        };
        let mut driver = Driver {
            services: Services::new(transport, config, role, sources, parts)?,
            bridged: Vec::new(),
            console,
            publisher: Publisher::default(),
            published: None,
            fetchers: fetchers::Fetchers::default(),
            hosts: hosts::Hosts::default(),
            advertisement: mdns::Advertisement::default(),
            relays: Relays::new(servers.event_loop.clone(), servers.handle.node.clone()),
            keys: None,
            wake_lock: None,
            servers,
        };
        for notice in &notices {
            driver.report(notice);
        }
        driver.read_keyboard();
        Ok(driver)
    }

    /// Starts to relay the station to `mount`.
    ///
    /// # Errors
    /// If the address is too long for the message that passes it to the standbys.
    pub(crate) fn begin_relay(&mut self, mount: &Mount) -> Result<(), AppError> {
        self.relays
            .begin(mount, &self.services.transport, self.console)
    }

    /// Runs the command to its end.
    ///
    /// # Errors
    /// Those of the participant, and if a recording is incomplete.
    pub(crate) fn run(mut self) -> Result<(), AppError> {
        self.begin();
        let mut watchdog = Watchdog::take_over();
        loop {
            // Even an idle node ticks once a second, so the watchdog needs no deadline of its own.
            watchdog.handle_turn(self.now());
            if let Err(error) = self.services.complete_move(self.is_asked_to_stop()) {
                return self.finish().and(Err(error));
            }
            self.flush();
            if self.services.participant.is_done() {
                return self.finish();
            }
            self.sleep();
            self.turn();
        }
    }

    /// Prepares the first turn.
    pub(crate) fn begin(&mut self) {
        self.services.begin();
        self.flush();
        self.update_wake_lock();
    }

    /// Sleeps until there is something to do.
    pub(crate) fn sleep(&mut self) {
        let until = self.services.poll_timeout();
        let is_media_urgent = self.services.participant.is_media_urgent();
        self.services.transport.wait(until, is_media_urgent);
    }

    /// Handles all input, then the deadlines, then all output.
    pub(crate) fn turn(&mut self) {
        self.services.receive();
        if self.services.handle_short_turn() {
            return self.flush();
        }
        let servers = self.servers.state(&self.services.transport);
        let is_stopping = self.is_asked_to_stop();
        if is_stopping {
            shares::hurry();
        }
        self.services.catch_up(servers, is_stopping);
        let participant = &mut self.services.participant;
        if let Err(error) = self
            .relays
            .handle_timeout(&self.services.transport, &mut participant.member)
        {
            participant.end(Err(error));
        }
        self.take_from_threads();
        self.watch_link();
        self.services.handle_timeout();
        self.flush();
        self.publish_site();
        let now = self.now();
        let view = &mut self.services.participant.member.view(now);
        self.publisher.publish(view, &self.servers.handle.news);
    }

    /// Shows a notice on the console and writes it to the event file, in this order.
    pub(crate) fn report(&mut self, notice: &Notice) {
        let system = &mut self.services.transport.system;
        match notice.line(system.clock) {
            Some(Line::Detail(text)) => self.console.detail(&text),
            Some(Line::Note(text)) => self.console.note(&text),
            Some(Line::Warning(text)) => self.console.warn(&text),
            None => {}
        }
        if let Some((name, fields)) = notice.event(system.clock) {
            system.events.write(name, fields);
        }
    }

    /// Fades the sound out, reports the final counters, and waits for the disk and the output's writer.
    pub(crate) fn finish(mut self) -> Result<(), AppError> {
        let services = &mut self.services;
        self.relays.end(
            &mut services.transport,
            &services.participant.member,
            self.console,
        );
        self.services.leave_station();
        self.flush();
        self.report_hosts();
        self.hosts.end(self.services.transport.system.clock);
        self.services.leave_site();
        self.flush();
        self.console.finish();
        let closed = self.services.close_speaker();
        self.report_unsaved();
        self.flush();
        self.services.participant.into_outcome().and(closed)
    }

    fn now(&self) -> Instant {
        self.services.transport.now()
    }

    /// Whether to stop. A closed pipe for the events stops the command, as Ctrl-C does.
    fn is_asked_to_stop(&self) -> bool {
        let system = &self.services.transport.system;
        system.signals.stop_asked() || system.events.is_closed()
    }

    fn take_from_threads(&mut self) {
        while let Some(key) = self.keys.as_ref().and_then(Keys::typed) {
            self.services.handle_key(key);
        }
        while let Some((purpose, fetched)) = self.fetchers.poll() {
            self.services.handle_fetched(purpose, fetched);
        }
        while let Ok(envelope) = self.servers.requests.try_recv() {
            self.services.handle_call(envelope);
        }
        self.report_hosts();
    }

    fn report_hosts(&mut self) {
        for text in self.hosts.poll_warnings() {
            self.report(&Notice::Warning(text));
        }
    }

    fn report_unsaved(&mut self) {
        for text in crate::base::unsaved::poll_warnings() {
            // A resident gives one warning for its whole disk.
            if !self.services.has_disk_failure() {
                self.report(&Notice::Warning(text));
            }
        }
    }

    /// Carries out what the services ask for.
    fn flush(&mut self) {
        while let Some(output) = self.services.poll_output() {
            let transport = &mut self.services.transport;
            match output {
                Output::Notice(notice) => self.report(&notice),
                Output::Respond(response) => {
                    self.publish_now();
                    response.send();
                }
                Output::Fetch(purpose, job) => self.fetchers.submit(purpose, job, transport),
                Output::Gather(gathering) => {
                    gathering.start(transport.home(), transport.http_client())
                }
                Output::Host(station, call) => {
                    self.hosts.handle_call(&station, call, &self.services)
                }
                Output::AdmitsGuests(admits) => self.servers.handle.node.set_admits_guests(admits),
                Output::ReleasePorts => self.servers.release_ports(),
                Output::Rejoin => {
                    let moved = transport.rejoin(self.console);
                    self.follow_sockets(moved);
                }
                Output::Renew => transport.system.sockets.renew(),
                Output::Moved => self.relays.clear(),
                Output::Bridged(bridged) => self.bridged.push(bridged),
                Output::Interrupt => signals::interrupt(),
                Output::ToggleStatistics => {
                    self.console.toggle_statistics();
                    let participant = &self.services.participant;
                    participant.show_status(|status| self.console.status(status));
                }
                Output::Tick => self.tick(),
            }
        }
    }

    fn tick(&mut self) {
        self.services.transport.tick(self.console);
        self.advertisement
            .handle_tick(&self.services, &self.servers, self.console);
        let transport = &mut self.services.transport;
        let participant = &mut self.services.participant;
        let node = participant.member.engine.node();
        let members = node.roster().peers().map(|(_, peer)| peer.addr.ip());
        transport.update_hosts(members.collect(), self.console);
        participant.show_status(|status| self.console.status(status));
        // The report's song titles and problems have no revision.
        self.published = None;
        self.services.handle_tick();
        self.report_unsaved();
        self.update_wake_lock();
    }

    fn update_wake_lock(&mut self) {
        let duties = self.services.duties(self.is_asked_to_stop());
        if duties.keep_awake(power::is_on_battery()) {
            self.wake_lock.get_or_insert_with(WakeLock::acquire);
        } else {
            self.wake_lock = None;
        }
    }

    /// Publishes the effect of a command before it is answered, so that the client sees its own change.
    fn publish_now(&mut self) {
        self.publish_site();
        let now = self.now();
        let view = &mut self.services.participant.member.view(now);
        self.publisher.publish_now(view, &self.servers.handle.news);
    }

    /// Renews the site's report for the clients that watch it.
    fn publish_site(&mut self) {
        let is_watched = self.servers.handle.news.is_watched();
        let revision = is_watched.then(|| self.services.site_revision());
        if std::mem::replace(&mut self.published, revision) != revision && is_watched {
            let report = self.services.site_report();
            if report != *self.publisher.site {
                self.publisher.site = Arc::new(report);
            }
        }
    }

    fn watch_link(&mut self) {
        let multicast = self.services.participant.member.engine.multicast();
        let hears_others = multicast.hears_others(self.now());
        if let Some((link, moved)) = self
            .services
            .transport
            .poll_link(hears_others, self.console)
        {
            self.follow_sockets(moved);
            let now = self.now();
            self.services
                .participant
                .member
                .engine
                .multicast_mut()
                .set_link(link, now);
        }
    }

    /// Lets the API and the services follow the sockets to another interface or address, if they have moved.
    fn follow_sockets(&mut self, moved: Option<Moved>) {
        if moved.is_some()
            && let Err(error) = self.servers.move_api(&self.services.transport)
        {
            self.report(&Notice::Detail(error.to_string()));
        }
        let servers = self.servers.state(&self.services.transport);
        self.services.handle_rejoined(moved, servers);
    }

    fn read_keyboard(&mut self) {
        if !self.services.participant.takes_keys() {
            return;
        }
        let system = &self.services.transport.system;
        match Keys::start(&system.signals, system.waiter.waker()) {
            Ok(None) => {}
            Ok(keys) => {
                self.keys = keys;
                self.console.note("press ? for keyboard shortcuts");
            }
            Err(error) => self
                .console
                .detail(&format!("keyboard shortcuts are unavailable: {error}")),
        }
    }
}

/// Finds and locks the folder of the resident with this label. A new one adopts the site that this computer has stored for its `group`. It blocks.
fn claim_folder(label: &Label, group: u64) -> Folder {
    let Some(state) = state_folder() else {
        return Folder::missing();
    };
    let folder = slots::claim(&state, label);
    if let Ok(path) = folder.path("") {
        plain::hand_over(&state, group, &path);
    }
    folder
}

/// Where a node that is not resident stores its site if it has to.
fn plain_disk(group: u64, waker: Waker) -> SiteDisk {
    let look = |state: std::path::PathBuf| {
        shares::glance(&state, move |state| Ok(plain::has_site(state, group))).ok()
    };
    let has_site = state_folder().and_then(look).unwrap_or(false);
    let open = move || {
        state_folder().map_or_else(Folder::missing, |state| {
            plain::claim(&state, group, has_site)
        })
    };
    SiteDisk {
        storage: Storage::new(OnDemand { open, waker }),
        residence: if has_site {
            Residence::WithFile
        } else {
            Residence::WithoutFile
        },
    }
}
