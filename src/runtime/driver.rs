//! The run loop, which connects a [`Participant`] to the clock, the sockets, the servers, the loudspeaker and the console.
//!
//! One thread owns all of this. It sleeps until a deadline or until input arrives, and then handles everything in one turn. The
//! other threads reach it through channels and a waker.

mod access;
mod advertiser;
mod clips;
mod config;
mod dispatch;
mod forwarding;
mod hosts;
mod library;
mod outputs;
mod picks;
mod relays;
mod resident;
mod searching;
mod servers;
mod site;
mod site_requests;
mod timetable;
mod tuning;

use crossbeam_channel::Receiver;

use crate::api::remotes::Control;
use crate::console::Console;
use crate::error::AppError;
use crate::network::http_client::{Client, Fetched, Fetcher};
use crate::network::session::{Moved, Session};
use crate::notice::{Line, Notice};
use crate::output::loudspeaker::Loudspeaker;
use crate::station::participant::{Participant, Role, Sources, SpeakerState};
use crate::station::publisher::Publisher;
pub(crate) use config::{DEFAULT_BUFFER, NodeConfig, SiteOptions, SpeakerOptions};
use config::{network, new_member};
use lanradio_core::site::Site;
use lanradio_core::station::outlet::Crossing;
use lanradio_sys::keys::Keys;
use lanradio_wire::time::Instant;
use servers::Servers;

/// Copying uses at most a third of a 100 Mbit/s network.
const COPY_BYTES_PER_SECOND: u32 = 4 << 20;

/// A running command with all of its I/O.
pub(crate) struct Driver<'a> {
    pub(crate) participant: Participant,
    pub(crate) session: Session,
    pub(crate) speaker: Option<Loudspeaker>,
    /// The output of the last turn for the other side of a bridge.
    pub(crate) crossings: Vec<Crossing>,
    console: &'a mut dyn Console,
    servers: Servers,
    publisher: Publisher,
    fetcher: Fetcher,
    fetched: Receiver<Fetched>,
    keys: Option<Keys>,
    relays: relays::Connections,
    advertiser: advertiser::Advertiser,
    config: NodeConfig,
    /// The site and the parts below outlast the participant, which is replaced when the room moves to another station.
    site: Site,
    link: site::SiteLink,
    requests: site_requests::SiteRequests,
    tuner: tuning::Tuner,
    residence: resident::Residence,
    clips: clips::Clips,
    library: library::LibraryLink,
    picks: picks::Picks,
    forwarder: forwarding::Forwarder,
    hosts: hosts::Hosts,
    timetable: timetable::Timekeeping,
    send_failed_at: Option<Instant>,
}

impl<'a> Driver<'a> {
    /// Starts the servers and the node.
    ///
    /// # Errors
    /// If a server's address is not available, or the system has no threads or random numbers.
    pub(crate) fn start(
        session: Session,
        config: NodeConfig,
        role: Role,
        sources: Sources,
        console: &'a mut dyn Console,
    ) -> Result<Driver<'a>, AppError> {
        let client = Client::new(session.target.passphrase.clone());
        let (fetcher, fetched) =
            Fetcher::start(client, session.waiter.waker(), COPY_BYTES_PER_SECOND)?;
        let (site, link) = site::join(&session, &config.site, config.speaker.as_ref(), &role)?;
        let library =
            library::LibraryLink::start(&session, &config.site.library, link.storage.as_ref())?;
        let servers = Servers::start(&session, &config.remotes, library.handle())?;
        let residence =
            resident::Residence::new(link.storage.clone(), config.site.disk_cache_bytes)?;
        let timetable = timetable::Timekeeping::start(&session, link.storage.as_ref(), &config)?;
        let member = new_member(&session, &servers, &config, role.sends())?;
        let now = session.clock.now();
        let mut driver = Driver {
            participant: Participant::new(member, role, sources, session.started, now),
            tuner: tuning::Tuner::new(session.target.station.clone()),
            session,
            speaker: None,
            crossings: Vec::new(),
            console,
            servers,
            publisher: Publisher::default(),
            fetcher,
            fetched,
            keys: None,
            relays: relays::Connections::new(),
            advertiser: advertiser::Advertiser::default(),
            config,
            site,
            link,
            requests: site_requests::SiteRequests::default(),
            residence,
            clips: clips::Clips::default(),
            library,
            picks: picks::Picks::default(),
            forwarder: forwarding::Forwarder::default(),
            hosts: hosts::Hosts::default(),
            timetable,
            send_failed_at: None,
        };
        driver.link.announces_guests =
            !driver.config.site.is_host() && driver.config.remotes.control == Control::Guests;
        driver.follow_guests();
        driver.update_activity();
        driver.report_servers();
        driver.read_keyboard();
        Ok(driver)
    }

    /// Runs the command to its end.
    ///
    /// # Errors
    /// Those of [`Participant::into_outcome`], and if a recording is incomplete.
    pub(crate) fn run(mut self) -> Result<(), AppError> {
        // A resident room may have been tuned to another station, and must not play a frame of this one.
        self.flush_site();
        self.carry_out_all();
        loop {
            self.complete_move()?;
            if self.participant.is_done() {
                break;
            }
            self.sleep();
            self.turn();
        }
        self.finish()
    }

    /// Sleeps until there is something to do.
    pub(crate) fn sleep(&mut self) {
        let until = self
            .participant
            .poll_timeout(self.now())
            .min(self.own_timeout());
        self.session.wait(until, self.participant.is_media_urgent());
    }

    /// Handles all input, then the deadlines, then all output. A node that has stalled thus catches up before it sends anything.
    pub(crate) fn turn(&mut self) {
        self.receive();
        if !self.session.has_news && self.short_turn() {
            return;
        }
        if std::mem::take(&mut self.session.has_listings) {
            self.retune();
        }
        self.take_contacts();
        self.refresh();
        // This precedes the sources, because Ctrl-C also ends a recording program, and that must not count as a failure.
        if self.is_asked_to_stop() {
            self.participant.handle_stop(self.now());
        }
        self.run_residence();
        self.run_library();
        self.run_picks();
        self.participant.handle_sources(self.now());
        if let Err(error) = self.run_relays() {
            self.participant.end(Err(error));
        }
        self.take_from_threads();
        self.watch_link();
        self.run_site();
        self.run_hosts();
        let now = self.now();
        self.participant
            .watch_listeners(|| site::has_tuned_room(&self.site), now);
        if !self.session.sockets.is_behind(now) {
            self.participant.handle_timeout(now);
        }
        self.flush();
        self.run_timetable();
        self.run_clips();
        self.flush_site();
        self.publish_site();
        let view = &mut self.participant.member.view(self.session.clock.now());
        self.publisher.publish(view, &self.servers.handle.news);
    }

    /// Shows a notice on the console and writes it to the event file, in this order.
    pub(crate) fn report(&mut self, notice: &Notice) {
        match notice.line(self.session.clock) {
            Some(Line::Detail(text)) => self.console.detail(&text),
            Some(Line::Note(text)) => self.console.note(&text),
            Some(Line::Warning(text)) => self.console.warn(&text),
            None => {}
        }
        if let Some((name, fields)) = notice.event(self.session.clock) {
            self.session.events.write(name, fields);
        }
    }

    /// Fades the sound out, reports the final counters, and waits for the output's writer.
    pub(crate) fn finish(mut self) -> Result<(), AppError> {
        self.end_relays();
        self.leave_station(true);
        self.end_hosts();
        self.leave_library();
        self.leave_site();
        self.console.finish();
        let finished = self.speaker.take().map(|speaker| speaker.output.finish());
        let (has_failed, warning) = finished.unwrap_or_default();
        if let Some(text) = warning {
            self.report(&Notice::Warning(text));
        }
        self.participant.into_outcome()?;
        if has_failed {
            Err(AppError::Files(
                "the recording is incomplete, see above".into(),
            ))
        } else {
            Ok(())
        }
    }

    /// Says goodbye to the station, and fades the sound out.
    fn leave_station(&mut self, is_exiting: bool) {
        self.leave_residence(is_exiting);
        if !is_exiting {
            self.participant.end(Ok(()));
        }
        self.participant.handle_exit(self.now());
        if let Some(speaker) = &mut self.speaker {
            speaker.leave();
        }
        self.flush();
    }

    /// The next deadline that is not the participant's.
    fn own_timeout(&self) -> Instant {
        let deadlines = [
            self.tuner.poll_timeout(),
            self.residence
                .poll_timeout()
                .filter(|_| !self.tuner.is_moving()),
            self.clips.poll_timeout(),
            self.timetable.poll_timeout(),
        ];
        deadlines
            .into_iter()
            .flatten()
            .fold(self.site.poll_timeout(), Instant::min)
    }

    /// Publishes the effect of a command before it is answered, so that the client sees its own change.
    fn publish_now(&mut self) {
        self.publish_site();
        let view = &mut self.participant.member.view(self.session.clock.now());
        self.publisher.publish_now(view, &self.servers.handle.news);
    }

    fn now(&self) -> Instant {
        self.session.clock.now()
    }

    fn receive(&mut self) {
        let participant = &mut self.participant;
        let clock = self.session.clock;
        self.session.drain(|datagram| match datagram {
            Ok(datagram) => participant.handle_datagram(&datagram, clock.now()),
            Err(reason) => participant.member.engine.refuse(reason),
        });
    }

    /// Tries the fast path for a steady stream. Returns false if a full turn is needed.
    fn short_turn(&mut self) -> bool {
        let now = self.now();
        let is_enough = self.session.sockets.is_on_time(now)
            && now < self.own_timeout()
            && self.participant.handle_short_turn(now);
        if is_enough {
            self.carry_out_all();
        }
        is_enough
    }

    fn take_from_threads(&mut self) {
        let participant = &mut self.participant;
        let clock = self.session.clock;
        while let Some(key) = self.keys.as_ref().and_then(Keys::typed) {
            participant.handle_key(key, clock.now());
        }
        for fetched in self.fetched.try_iter() {
            participant.member.handle_fetched(fetched, clock.now());
        }
        while let Ok(envelope) = self.servers.requests.try_recv() {
            self.dispatch(envelope);
        }
        self.take_forwarded();
    }

    /// Updates the participant's view of the network and the loudspeaker.
    fn refresh(&mut self) {
        self.participant.member.network = network(&self.session, &self.servers);
        self.participant.has_site_peers = self.site.neighbours().next().is_some();
        self.participant.speaker = self.speaker.as_ref().map(|speaker| SpeakerState {
            underruns: speaker.output.underruns(),
            cuts: speaker.output.cuts(),
            in_step: speaker.output.in_step(),
            is_silent: speaker.output.is_silent(),
        });
    }

    /// Whether to stop. A closed pipe for the events or the audio stops the command, as Ctrl-C does.
    fn is_asked_to_stop(&self) -> bool {
        self.session.signals.stop_asked()
            || self.session.events.is_closed()
            || self
                .speaker
                .as_ref()
                .is_some_and(|speaker| speaker.output.is_closed())
    }

    fn carry_out_all(&mut self) {
        while let Some(output) = self.participant.poll_output() {
            self.carry_out(output);
        }
    }

    fn flush(&mut self) {
        self.carry_out_all();
        self.advertise();
        self.announce();
        if let Some(speaker) = &mut self.speaker {
            speaker.follow(&mut self.participant.member.engine.selector);
        }
        while let Some(notice) = self.speaker.as_mut().and_then(Loudspeaker::poll_notice) {
            self.report(&notice);
        }
    }

    fn tick(&mut self) {
        self.session.tick(self.console);
        self.offer_services();
        if let Some(speaker) = &mut self.speaker {
            let player = self.participant.member.engine.selector.player();
            for text in speaker.output.poll_warnings(player) {
                self.report(&Notice::Warning(text));
            }
        }
        self.participant
            .show_status(|status| self.console.status(status));
        self.retune();
        self.ask_for_stations();
        self.keep_searching();
        self.check_listing();
        self.tick_site();
        self.follow_guests();
    }

    fn watch_link(&mut self) {
        let multicast = &self.participant.member.engine.multicast;
        let hears_others = multicast.hears_others(self.now());
        if let Some((link, moved)) = self.session.poll_link(hears_others, self.console) {
            self.handle_moved(moved);
            let now = self.now();
            self.participant.member.engine.multicast.set_link(link, now);
        }
    }

    /// Follows the sockets to another interface or address, if they have moved.
    fn handle_moved(&mut self, moved: Option<Moved>) {
        if moved.is_some()
            && let Err(error) = self.servers.move_api(&self.session)
        {
            self.report(&Notice::Detail(error.to_string()));
        }
        self.refresh();
        if let Some(moved) = moved {
            self.site.handle_network(self.session.clock.now());
            let member = &mut self.participant.member;
            let now = self.session.clock.now();
            member.handle_moved(&moved, now);
            if moved.left.is_some_and(|left| left.was_loopback) {
                self.session.search.handle_network(now);
                self.session.flush_search();
            }
            member
                .engine
                .node
                .set_http_port(self.servers.api_port(member.network.addr.ip()));
        }
    }

    fn read_keyboard(&mut self) {
        if !self.participant.takes_keys() {
            return;
        }
        match Keys::start(&self.session.signals, self.session.waiter.waker()) {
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
