//! The run loop, which connects a [`Participant`] to the clock, the sockets, the servers, the loudspeaker and the console.
//!
//! One thread owns all of this. It sleeps until a deadline or until input arrives, and then handles everything in one turn. The
//! other threads reach it through channels and a waker.

mod publicity;
mod relays;
mod searching;
mod servers;
mod tuning;

use std::time::Duration;

use crossbeam_channel::Receiver;

use super::http_client::{Client, Fetched, Fetcher};
use super::member::{Member, MemberConfig, Network, Output};
use super::participant::{Participant, Role, Sources, SpeakerState};
use super::session::{Moved, Session};
use super::target::Station;
use crate::console::Console;
use crate::control::neighbours::is_neighbour;
use crate::control::publisher::Publisher;
use crate::control::remotes::Remotes;
use crate::error::AppError;
use crate::notice::{Line, Notice};
use crate::output::loudspeaker::Loudspeaker;
use lanradio_core::engine;
use lanradio_core::playout::player;
use lanradio_core::station::node;
use lanradio_core::station::outlet::Crossing;
use lanradio_sys::keys::Keys;
use lanradio_sys::{host, random, signals};
use lanradio_wire::time::Instant;
use servers::Servers;

/// The buffer of a station that a node without `--buffer` founds for an upload.
pub(crate) const DEFAULT_BUFFER: Duration = Duration::from_millis(500);
/// Copying uses at most a third of a 100 Mbit/s network.
const COPY_BYTES_PER_SECOND: u32 = 4 << 20;
/// A failure to send within this time of the previous one is not reported again.
const SAME_FAILURE: Duration = Duration::from_secs(60);

/// The settings in which the commands' nodes differ.
pub(crate) struct NodeConfig {
    /// The node keeps a copy of the music, and takes over if it has to.
    pub(crate) standby: bool,
    /// Its rank among equally good heirs; higher goes first.
    pub(crate) priority: i16,
    /// Memory for encoded frames.
    pub(crate) cache_bytes: u64,
    pub(crate) remotes: Remotes,
    /// The station's buffer, if this node founds it.
    pub(crate) buffer: Duration,
    /// `None` if the node does not receive the stream.
    pub(crate) player: Option<player::Config>,
}

impl NodeConfig {
    /// A node that receives and repairs the stream in order to pass it on.
    pub(crate) fn passing_on(standby: bool) -> NodeConfig {
        NodeConfig {
            standby,
            priority: 0,
            cache_bytes: host::cache_mib() << 20,
            remotes: Remotes::default(),
            buffer: DEFAULT_BUFFER,
            player: Some(player::Config::default()),
        }
    }
}

/// See the module.
pub(crate) struct Driver<'a> {
    pub(crate) participant: Participant,
    pub(crate) session: Session,
    pub(crate) speaker: Option<Loudspeaker>,
    /// What the last turn has for the other side of a bridge.
    pub(crate) crossings: Vec<Crossing>,
    console: &'a mut dyn Console,
    servers: Servers,
    publisher: Publisher,
    fetcher: Fetcher,
    fetched: Receiver<Fetched>,
    keys: Option<Keys>,
    relays: relays::Connections,
    publicity: publicity::Publicity,
    /// How many stations the user was last asked to choose from.
    reported_choices: usize,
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
        let servers = Servers::start(&session, &config.remotes)?;
        let client = Client::new(session.target.passphrase.clone());
        let (fetcher, fetched) =
            Fetcher::start(client, session.waiter.waker(), COPY_BYTES_PER_SECOND)?;
        let (station, first_frame) = crate::debug::found()?;
        let node = node::Config {
            node: session.node,
            name: session.name.clone(),
            station,
            sends: role.sends(),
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
        let now = session.clock.now();
        let mut member = Member::new(member, network(&session, &servers), now);
        if let Some(every) = crate::debug::renewal() {
            member.engine.multicast.set_renewal(every);
        }
        let mut driver = Driver {
            participant: Participant::new(member, role, sources, session.started, now),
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
            publicity: publicity::Publicity::default(),
            reported_choices: 0,
            send_failed_at: None,
        };
        driver.report_servers();
        driver.read_keyboard();
        Ok(driver)
    }

    /// Runs the command to its end.
    ///
    /// # Errors
    /// Those of [`Participant::into_outcome`], and if a recording is incomplete.
    pub(crate) fn run(mut self) -> Result<(), AppError> {
        while !self.participant.is_done() {
            self.sleep();
            self.turn();
        }
        self.finish()
    }

    /// Sleeps until there is something to do.
    pub(crate) fn sleep(&mut self) {
        let until = self.participant.poll_timeout(self.now());
        self.session.wait(until, self.participant.is_media_urgent());
    }

    /// Handles all input, then the deadlines, then all output. A node that has stalled thus reads what happened before it speaks.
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
        // Before the sources: Ctrl-C also ends a recording program, which is no failure then.
        if self.is_asked_to_stop() {
            self.participant.handle_stop(self.now());
        }
        self.participant.handle_sources(self.now());
        if let Err(error) = self.run_relays() {
            self.participant.end(Err(error));
        }
        self.take_from_threads();
        self.watch_link();
        let now = self.now();
        if !self.session.sockets.is_behind(now) {
            self.participant.handle_timeout(now);
        }
        self.flush();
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
        self.participant.handle_exit(self.now());
        if let Some(speaker) = &mut self.speaker {
            speaker.leave();
        }
        self.flush();
        self.console.finish();
        let finished = self.speaker.take().map(|speaker| speaker.output.finish());
        let (has_failed, warning) = finished.unwrap_or_default();
        if let Some(text) = warning {
            self.report(&Notice::Warning(text));
        }
        self.participant.into_outcome()?;
        match has_failed {
            true => Err(AppError::Files(
                "the recording is incomplete, see above".into(),
            )),
            false => Ok(()),
        }
    }

    fn now(&self) -> Instant {
        self.session.clock.now()
    }

    fn receive(&mut self) {
        let (participant, clock) = (&mut self.participant, self.session.clock);
        self.session.drain(|datagram| match datagram {
            Ok(datagram) => participant.handle_datagram(&datagram, clock.now()),
            Err(reason) => participant.member.engine.refuse(reason),
        });
    }

    /// Returns false if the turn has more to do than the work of a steady stream.
    fn short_turn(&mut self) -> bool {
        let now = self.now();
        let is_enough =
            self.session.sockets.is_on_time(now) && self.participant.handle_short_turn(now);
        if is_enough {
            self.carry_out_all();
        }
        is_enough
    }

    fn take_from_threads(&mut self) {
        let (participant, clock) = (&mut self.participant, self.session.clock);
        while let Some(key) = self.keys.as_ref().and_then(Keys::typed) {
            participant.handle_key(key, clock.now());
        }
        for fetched in self.fetched.try_iter() {
            participant.member.handle_fetched(fetched, clock.now());
        }
        for request in self.servers.requests.try_iter() {
            let from = request.from.ip();
            (participant.member).handle_request(request, || is_neighbour(from), clock.now());
        }
    }

    /// Updates the participant's view of the network and the loudspeaker.
    fn refresh(&mut self) {
        self.participant.member.network = network(&self.session, &self.servers);
        self.participant.speaker = self.speaker.as_ref().map(|speaker| SpeakerState {
            underruns: speaker.output.underruns(),
            in_step: speaker.output.in_step(),
            is_silent: speaker.output.is_silent(),
        });
    }

    /// A reader of the events or the sound that goes away stops the command, as Ctrl-C does.
    fn is_asked_to_stop(&self) -> bool {
        self.session.signals.stop_asked()
            || self.session.events.is_closed()
            || (self.speaker.as_ref()).is_some_and(|speaker| speaker.output.is_closed())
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

    fn carry_out(&mut self, output: Output) {
        let (session, member) = (&mut self.session, &mut self.participant.member);
        let (engine, now) = (&mut member.engine, session.clock.now());
        let mut sent = Ok(());
        match (output, &mut self.speaker) {
            (Output::Media(packet), _) => sent = session.send_media(packet),
            (Output::Rtcp(packet), _) => sent = session.send_rtcp(packet),
            (Output::Control { to, mut message }, _) => {
                engine.node.handle_sending(&mut message, now);
                match to {
                    Some(to) => session.send_to(to, &message),
                    None => sent = session.send_control(&message),
                }
            }
            (Output::Unicast { to, message }, _) => session.send_to_all(&to, &message),
            (Output::Pong(to, ping), _) => {
                session.answer_ping(to, ping, engine.node.config().http_port, engine.plays());
            }
            (Output::Fetch(job), _) => {
                if let Err(refused) = self.fetcher.submit(session.home(), job) {
                    member.handle_fetched(refused, now);
                }
            }
            (Output::Answer(request, answer), _) => {
                (self.publisher).publish_now(&mut member.view(now), &self.servers.handle.news);
                request.answer(answer);
            }
            (Output::ReleasePorts, _) => self.servers.release_ports(),
            (Output::Rejoin, _) => {
                let moved = session.rejoin(self.console);
                self.handle_moved(moved);
            }
            (Output::Renew, _) => session.sockets.renew(),
            (Output::PrepareSpeaker, Some(speaker)) => speaker.output.prepare(),
            (Output::Play(decision), Some(speaker)) => {
                speaker.play(&decision, &mut engine.selector, now)
            }
            (Output::PlayForeign(decision), Some(speaker)) => {
                speaker.play_foreign(decision, &mut engine.selector, now);
            }
            (Output::Volume(volume), Some(speaker)) => speaker.set_volume(volume),
            (
                Output::PrepareSpeaker
                | Output::Play(_)
                | Output::PlayForeign(_)
                | Output::Volume(_),
                None,
            ) => {}
            (Output::Upload(_), _) => {}
            (Output::Crossing(crossing), _) => self.crossings.push(crossing),
            (Output::Interrupt, _) => signals::interrupt(),
            (Output::Notice(notice), _) => self.report(&notice),
            (Output::Tick, _) => self.tick(),
        }
        if let Err(error) = sent
            && (self.send_failed_at.replace(now)).is_none_or(|at| now.since(at) >= SAME_FAILURE)
        {
            self.report(&Notice::Warning(format!(
                "cannot send on {}: {error}; the music resumes when the network is back",
                self.session.interface()
            )));
        }
    }

    fn tick(&mut self) {
        self.session.look_after(self.console);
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
            let (member, now) = (&mut self.participant.member, self.session.clock.now());
            member.handle_moved(&moved, now);
            if moved.left.is_some_and(|left| left.was_loopback) {
                self.session.search.handle_network(now);
                self.session.flush_search();
            }
            (member.engine.node).set_http_port(self.servers.api_port(member.network.addr.ip()));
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
            Err(error) => {
                (self.console).detail(&format!("keyboard shortcuts are unavailable: {error}"))
            }
        }
    }
}

fn network(session: &Session, servers: &Servers) -> Network {
    let (addr, interface) = (session.sockets.local_addr(), session.sockets.interface());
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
