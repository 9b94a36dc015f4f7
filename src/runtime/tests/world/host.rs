//! One process on a virtual computer, and the record of what it has put out.

use std::cell::{RefCell, RefMut};
use std::collections::VecDeque;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use crossbeam_channel::Receiver;
use serde_json::Value;

use super::speaker::{MockOutput, Played, RecordingSpeaker, SilentSounds};
use super::system::{GROUP, Sent, System};
use crate::api::calls::Envelope;
use crate::api::http::limits::Limits;
use crate::api::request::Call;
use crate::base::error::AppError;
use crate::base::storage::Storage;
use crate::features::library::link::LibraryLink;
use crate::features::library::request::Enqueue;
use crate::features::library::service::SiteLibrary;
use crate::features::site::keeping::SiteDisk;
use crate::features::station::member::Member;
use crate::features::station::participant::{Participant, Role, Sources};
use crate::network::http_client::{Fetched, Job};
use crate::network::target::{Station, Target};
use crate::network::transport::{Clocks, NetworkConfig, Platform, Transport};
use crate::output::speaker::Speaker;
use crate::reporting::notice::{Line, Notice};
use crate::runtime::services::{Output, Parts, Purpose, ServerState, Services};
use crate::runtime::tests::command_flags::Flags;
use crate::runtime::tests::disk::Frame;
use crate::runtime::tests::storage::Controller;
use crate::server::backend::Backend;
use crate::server::web::service::HttpService;
use lanradio_core::site::Residence;
use lanradio_core::site::room_settings::RoomValues;
use lanradio_sys::clock::Clock;
use lanradio_sys::wait::Waker;
use lanradio_wire::Channel;
use lanradio_wire::time::Instant;

/// The state of the connections to a computer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in super::super) enum Tcp {
    Open,
    /// Its firewall drops them.
    Blocked,
    /// The requests arrive, but the responses do not.
    Stalled,
}

/// A process, and what it has put out.
pub(in super::super) struct Host {
    pub(in super::super) addr: SocketAddr,
    /// Computers reach each other if this number is the same.
    pub(in super::super) network: usize,
    /// How long each of its HTTP requests takes to reach the server.
    pub(in super::super) fetch_delay: Duration,
    /// What becomes of the connections that other computers make to it.
    pub(in super::super) tcp: Tcp,
    pub(in super::super) exit: Option<Result<(), AppError>>,
    /// Its events, as they appear in the file.
    pub(in super::super) events: Vec<Value>,
    /// Its console, with `-v`.
    pub(in super::super) lines: Vec<String>,
    /// Its console without `-v`, and without warnings.
    pub(in super::super) notes: Vec<String>,
    /// The last live line: title and leader.
    pub(in super::super) status: (String, String),
    /// The same line shows a pause.
    pub(in super::super) shows_pause: bool,
    /// The same line's song length and next title.
    pub(in super::super) outlook: (Option<Duration>, String),
    /// The frames that it has played; `None` is concealment or a mix.
    pub(in super::super) heard: Vec<Option<Frame>>,
    /// When each bell or clip began to play.
    pub(in super::super) clips: Vec<Instant>,
    pub(in super::super) is_stopping: bool,
    /// It gets no turn.
    pub(in super::super) is_asleep: bool,
    /// Datagrams on these channels do not reach it.
    pub(in super::super) blocked: &'static [Channel],
    /// Its new requests to other nodes.
    pub(super) fetches: Vec<(Purpose, Job)>,
    /// Its new requests for a host, each with its station.
    pub(super) for_hosts: Vec<(String, Call<Enqueue>)>,
    /// `None` once it has exited or was killed.
    process: Option<Process>,
    played: Rc<RefCell<Played>>,
    /// Its next deadline, or the arrival of a datagram that wakes it.
    due_at: Instant,
}

struct Process {
    services: Services<System>,
    servers: ServerState,
    http: HttpService,
    requests: Receiver<Envelope>,
    inputs: VecDeque<Input>,
    disk: Controller,
}

/// What another thread would pass to the node.
pub(super) enum Input {
    Call(Envelope),
    Fetched(Purpose, Fetched),
}

impl Host {
    pub(super) fn start(
        name: &str,
        flags: &Flags,
        role: Role,
        sources: Sources,
        mut system: System,
        waker: Waker,
    ) -> Host {
        let now = system.now();
        let addr = system.local_addr();
        let listens = matches!(role, Role::Listen { .. });
        let config = flags.node_config(listens);
        let played = Rc::default();
        let seed = system.random().unwrap();
        let disk = Controller::new(
            flags.card.clone().unwrap_or_default(),
            Rc::clone(&system.ether),
            seed,
        );
        let storage = Storage::new(disk.clone());
        let residence = flags
            .card
            .as_ref()
            .map_or(Residence::WithoutFile, |_| Residence::Resident);
        let servers = ServerState {
            api_port: if flags.hides_api { 0 } else { addr.port() },
            page: addr,
            refusals: Default::default(),
        };
        let (mut backend, requests) = Backend::new(waker);
        backend.library = SiteLibrary::for_test();
        let local = super::system::LOCAL_NETWORKS.clone();
        backend.node = backend.node.with_local_networks(local);
        let hardware = flags
            .card
            .as_ref()
            .map_or(seed, |card| card.serial_number(seed));
        let parts = Parts {
            host: name.into(),
            // The first byte marks the address as one from a factory.
            hardware_addresses: vec![std::array::from_fn(|at| (hardware << 8).to_le_bytes()[at])],
            speaker: listens
                .then(|| Box::new(RecordingSpeaker(Rc::clone(&played))) as Box<dyn Speaker>),
            storage: flags.card.as_ref().map(|_| storage.clone()),
            site_disk: Some(SiteDisk { storage, residence }),
            library: LibraryLink::to(backend.library.clone()),
            sound_encoder: Box::new(SilentSounds::new()),
            servers: servers.clone(),
        };
        let network_config = NetworkConfig {
            group: GROUP,
            interface: None,
            ttl: 1,
            name: None,
            events: None,
            http: None,
            quorum: flags.quorum,
            peers: Vec::new(),
        };
        let target = Target {
            station: match flags.station {
                Some(name) => Station::Named(name.into()),
                None if listens => Station::Any,
                None => Station::OfGroup,
            },
            passphrase: flags.passphrase.clone(),
        };
        let mut transport = Transport::new(system, &network_config, &target, name, now).unwrap();
        transport.system.move_to(transport.group);
        let mut services = Services::new(transport, config, role, sources, parts).unwrap();
        services.begin();
        let mut host = Host {
            addr,
            network: flags.network,
            fetch_delay: Duration::ZERO,
            tcp: Tcp::Open,
            exit: None,
            events: Vec::new(),
            lines: Vec::new(),
            notes: Vec::new(),
            status: Default::default(),
            shows_pause: false,
            outlook: Default::default(),
            heard: Vec::new(),
            clips: Vec::new(),
            is_stopping: false,
            is_asleep: false,
            blocked: &[],
            fetches: Vec::new(),
            for_hosts: Vec::new(),
            process: None,
            played,
            due_at: now,
        };
        host.end_turn(Process {
            services,
            servers,
            http: HttpService::new(backend, Limits::default()).unwrap(),
            requests,
            inputs: VecDeque::new(),
            disk,
        });
        host
    }

    pub(in super::super) fn is_running(&self) -> bool {
        self.process.is_some()
    }

    pub(in super::super) fn sounds_alarm(&self) -> bool {
        self.is_running() && self.played.borrow().sounds_alarm
    }

    pub(in super::super) fn output(&self) -> RefMut<'_, MockOutput> {
        RefMut::map(self.played.borrow_mut(), |played| &mut played.output)
    }

    /// Unplugs its sound device, or plugs it in again.
    pub(in super::super) fn set_unplugged(&mut self, is_unplugged: bool) {
        self.played.borrow_mut().is_unplugged = is_unplugged;
    }

    /// The sound device that its speaker was given; `None` for the default one.
    pub(in super::super) fn device(&self) -> Option<String> {
        self.room().device().map(Into::into)
    }

    /// The room settings that its speaker was given.
    pub(in super::super) fn room(&self) -> RoomValues {
        self.played.borrow().room.clone()
    }

    #[track_caller]
    pub(in super::super) fn services(&mut self) -> &mut Services<System> {
        &mut self.process.as_mut().expect("it has exited").services
    }

    #[track_caller]
    pub(in super::super) fn participant(&mut self) -> &mut Participant {
        &mut self.services().participant
    }

    #[track_caller]
    pub(in super::super) fn member(&mut self) -> &mut Member {
        &mut self.participant().member
    }

    pub(super) fn http(&self) -> Option<HttpService> {
        Some(self.process.as_ref()?.http.clone())
    }

    pub(super) fn deliver(&mut self, input: Input) {
        if let Some(process) = &mut self.process {
            process.inputs.push_back(input);
        }
    }

    /// Whether a datagram is for this computer.
    pub(super) fn is_addressed(&self, sent: &Sent) -> bool {
        let process = self.process.as_ref();
        process.is_some_and(|process| process.services.transport.system.channel_of(sent).is_some())
    }

    /// Queues a datagram, if it is for this computer. As on a real one, media wakes the process only while it is urgent.
    pub(super) fn receive(&mut self, sent: &Sent, arrived: Instant) {
        let Some(Process { services, .. }) = &mut self.process else {
            return;
        };
        let system = &mut services.transport.system;
        if let Some(channel) = system
            .channel_of(sent)
            .filter(|channel| !self.blocked.contains(channel))
        {
            system.push(channel, sent, arrived);
            if channel != Channel::Media || services.participant.is_media_urgent() {
                self.due_at = self.due_at.min(arrived);
            }
        }
    }

    /// When its next turn is due; `None` if it is not running.
    pub(super) fn wakes_at(&self) -> Option<Instant> {
        let process = self.process.as_ref().filter(|_| !self.is_asleep)?;
        if process.has_input() {
            return Some(Instant::default());
        }
        let disk = process.disk.poll_timeout();
        Some(disk.map_or(self.due_at, |at| at.min(self.due_at)))
    }

    pub(super) fn cut_power(&mut self) {
        if let Some(process) = self.process.take() {
            process.disk.cut_power();
        }
    }

    /// One turn, in the order that [`Services`] prescribes.
    pub(super) fn turn(&mut self) {
        let mut process = self.process.take().unwrap();
        let has_written = process.disk.run_due_jobs();
        let is_woken = has_written || self.is_stopping || process.has_input();
        let services = &mut process.services;
        services.transport.has_news = is_woken;
        services.receive();
        if !services.handle_short_turn() {
            services.catch_up(process.servers.clone(), self.is_stopping);
            for input in process
                .inputs
                .drain(..)
                .chain(process.requests.try_iter().map(Input::Call))
            {
                match input {
                    Input::Call(envelope) => services.handle_call(envelope),
                    Input::Fetched(purpose, fetched) => services.handle_fetched(purpose, fetched),
                }
            }
            services.handle_timeout();
            // No client watches the queue.
            services.participant.member.engine.set_watched(false);
        }
        self.end_turn(process);
    }

    fn end_turn(&mut self, mut process: Process) {
        let services = &mut process.services;
        self.flush(services);
        services.complete_move(self.is_stopping).unwrap();
        self.flush(services);
        if services.participant.is_done() {
            services.leave_station();
            self.flush(services);
            services.leave_site();
            self.flush(services);
            self.exit = Some(process.services.participant.into_outcome());
        } else {
            self.due_at = services.poll_timeout();
            self.process = Some(process);
        }
    }

    fn flush(&mut self, services: &mut Services<System>) {
        while let Some(output) = services.poll_output() {
            match output {
                Output::Notice(notice) => self.record(&notice),
                Output::Respond(response) => response.send(),
                Output::Fetch(purpose, job) => self.fetches.push((purpose, job)),
                Output::Host(station, call) => self.for_hosts.push((station, call)),
                Output::Interrupt => self.is_stopping = true,
                Output::Tick => {
                    services.participant.show_status(|status| {
                        self.status = (status.title.into(), status.leader.into());
                        self.shows_pause = status.is_paused;
                        self.outlook = (status.length, status.next.into());
                    });
                    services.handle_tick();
                }
                Output::Gather(_)
                | Output::AdmitsGuests(_)
                | Output::ReleasePorts
                | Output::Rejoin
                | Output::Renew
                | Output::Moved
                | Output::ToggleStatistics
                | Output::Bridged(_) => {}
            }
        }
        let mut played = self.played.borrow_mut();
        self.heard.append(&mut played.frames);
        self.clips.append(&mut played.clips);
    }

    fn record(&mut self, notice: &Notice) {
        if let Some(Line::Note(text)) = notice.line(Clock::new()) {
            self.notes.push(text);
        }
        if let Some(Line::Detail(text) | Line::Note(text) | Line::Warning(text)) =
            notice.line(Clock::new())
        {
            self.lines.push(text);
        }
        if let Some((name, mut fields)) = notice.event(Clock::new()) {
            fields["event"] = name.into();
            self.events.push(fields);
        }
    }
}

impl Process {
    fn has_input(&self) -> bool {
        !self.inputs.is_empty() || !self.requests.is_empty()
    }
}
