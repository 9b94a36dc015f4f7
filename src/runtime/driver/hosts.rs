//! Hosts: nodes without a speaker, which carry the stations that people start from the library.
//!
//! A node belongs to one station, so a process that starts another one runs a further node on a thread. That node shares the process's
//! library, and is an ordinary standby in every other respect. It exits when its station has had no music for a while.

use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, TryRecvError, TrySendError, bounded};

use super::Driver;
use crate::api::error::RequestError;
use crate::api::remotes::{Remotes, ServerAt};
use crate::api::request::Call;
use crate::base::console::{Console, Status};
use crate::base::error::AppError;
use crate::features::library::offer::LibraryOptions;
use crate::features::library::request::Enqueue;
use crate::features::station::participant::{Role, Sources};
use crate::network::target::{Station, Target};
use crate::network::transport::{NetworkConfig, System, Transport};
use crate::runtime::config::{NodeConfig, SiteOptions};
use crate::runtime::services::Services;
use crate::sources::encoder::Encoding;
use lanradio_core::site::{Document, OFF};
use lanradio_core::wording::check_line;
use lanradio_sys::clock::Clock;
use lanradio_sys::thread;
use lanradio_sys::wait::Waker;

use lanradio_wire::control::MAX_NAME_BYTES;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::Identity;

/// The most stations that one process hosts. Each takes threads, ports and memory for music.
const MAX_HOSTS: usize = 8;
/// The most requests that wait for a host, and the most warnings that wait for the console.
const MAX_WAITING: usize = 64;
/// How long a host stays after its music has ended, so that a `clear` can still be undone.
const LINGERS_FOR: Duration = Duration::from_secs(60);
/// How long an exiting process waits for a host to hand over.
const LEAVES_WITHIN: Duration = Duration::from_secs(3);

/// The hosts of this process.
#[derive(Default)]
pub(super) struct Hosts(Vec<Host>);

struct Host {
    station: String,
    /// The host leaves when this is dropped.
    requests: Sender<Call<Enqueue>>,
    /// `None` until it has started.
    waker: Option<Waker>,
    /// Disconnected once the host has exited.
    messages: Receiver<Message>,
}

/// What a host reports to the node that started it.
enum Message {
    Started(Waker),
    Warning(String),
}

/// Everything that a host needs to start.
struct HostConfig {
    network: NetworkConfig,
    target: Target,
    node: NodeConfig,
    encoding: Encoding,
    /// The parent node's copy of the site.
    site: (Document, Option<Identity>),
}

impl Host {
    /// Appends the host's new warnings, and returns whether it is still running.
    fn poll(&mut self, warnings: &mut Vec<String>) -> bool {
        loop {
            match self.messages.try_recv() {
                Ok(Message::Started(waker)) => self.waker.insert(waker).wake(),
                Ok(Message::Warning(text)) => warnings.push(text),
                Err(error) => return error == TryRecvError::Empty,
            }
        }
    }
}

impl Hosts {
    /// Passes an authorised request to this process's host of `station`, and starts that host if necessary.
    pub(super) fn handle_call(
        &mut self,
        station: &str,
        mut call: Call<Enqueue>,
        parent: &Services<System>,
    ) {
        // A host that is leaving takes no requests.
        for host in self
            .0
            .iter()
            .filter(|host| is_same_name(&host.station, station))
        {
            match host.requests.try_send(call) {
                Ok(()) => {
                    if let Some(waker) = &host.waker {
                        waker.wake();
                    }
                    return;
                }
                Err(TrySendError::Full(call)) => {
                    return call.reply.refuse(RequestError::TooManyRequests);
                }
                Err(TrySendError::Disconnected(returned)) => call = returned,
            }
        }
        match self.start(station, &call.request, parent) {
            Ok(host) => {
                // This fails only if the host has already failed.
                let _ = host.requests.try_send(call);
                self.0.push(host);
            }
            Err(error) => call.reply.refuse(error),
        }
    }

    /// Returns the hosts' new warnings, and forgets the hosts that have exited.
    pub(super) fn poll_warnings(&mut self) -> Vec<String> {
        let mut warnings = Vec::new();
        self.0.retain_mut(|host| host.poll(&mut warnings));
        warnings
    }

    /// Ends the hosts, and gives them time to hand their stations over.
    pub(super) fn end(&mut self, clock: Clock) {
        let end = |host: Host| {
            drop(host.requests);
            if let Some(waker) = &host.waker {
                waker.wake();
            }
            host.messages
        };
        let leaving: Vec<_> = self.0.drain(..).map(end).collect();
        let until = clock.now() + LEAVES_WITHIN;
        for messages in leaving {
            while messages.recv_timeout(until.since(clock.now())).is_ok() {}
        }
    }

    fn start(
        &self,
        station: &str,
        enqueue: &Enqueue,
        parent: &Services<System>,
    ) -> Result<Host, RequestError> {
        if !parent.config().site.has_library() {
            return Err(RequestError::NoLibrary);
        }
        enqueue
            .choice
            .check(&parent.library().catalog(), &parent.site().saved())?;
        if self.0.len() >= MAX_HOSTS {
            return Err(RequestError::TooManyStations(MAX_HOSTS));
        }
        let station = checked_name(station)?;
        let config = host_config(&station, parent);
        let (requests, inbox) = bounded(MAX_WAITING);
        let (outbox, messages) = bounded(MAX_WAITING);
        let mut console = HostConsole {
            station: station.clone(),
            outbox,
            waker: parent.transport.system.waiter.waker(),
        };
        let started = thread::spawn("host", move || {
            if let Err(error) = run(config, inbox, &mut console) {
                console.warn(&error.to_string());
            }
        });
        started.map_err(|error| RequestError::System(error.to_string()))?;
        Ok(Host {
            station,
            requests,
            waker: None,
            messages,
        })
    }
}

fn host_config(station: &str, parent: &Services<System>) -> HostConfig {
    let transport = &parent.transport;
    let remotes = &parent.config().remotes;

    HostConfig {
        network: NetworkConfig {
            name: Some(format!("{} (library)", transport.name)),
            events: None,
            http: None,
            quorum: None,
            ..transport.config.clone()
        },
        target: Target {
            station: if station.is_empty() {
                Station::OfGroup
            } else {
                Station::Named(station.into())
            },
            passphrase: transport.target.passphrase.clone(),
        },
        node: NodeConfig {
            cache_bytes: parent.config().cache_bytes,
            bitrate_kbps: parent.config().bitrate_kbps,
            remotes: Remotes {
                page: ServerAt::Off,
                mpd: ServerAt::Off,
                ..remotes.clone()
            },
            buffer: parent.config().buffer,
            player: None,
            site: SiteOptions {
                library: LibraryOptions::Shared(parent.library().clone()),
                is_host: true,
                allows_private_addresses: parent.config().site.allows_private_addresses,
                ..SiteOptions::default()
            },
            ..NodeConfig::for_forwarding(true)
        },
        encoding: Encoding {
            levels: remotes.levels,
            ..Encoding::default()
        },
        site: (
            parent.site().document().clone(),
            parent.site().presence().identity,
        ),
    }
}

/// Validates the name of a new station, by the same rules as `tune`.
fn checked_name(name: &str) -> Result<String, RequestError> {
    let name = name.trim();
    check_line("the station's name", name, MAX_NAME_BYTES).map_err(RequestError::Invalid)?;
    if is_same_name(name, OFF) {
        let why = format!("a station cannot be named {OFF:?}; choose another name");
        return Err(RequestError::Invalid(why));
    }
    Ok(name.into())
}

/// The body of a host's thread.
fn run(
    config: HostConfig,
    inbox: Receiver<Call<Enqueue>>,
    console: &mut HostConsole,
) -> Result<(), AppError> {
    let Some(transport) = Transport::await_network(
        &config.network,
        &config.target,
        Some(LEAVES_WITHIN),
        console,
    )?
    else {
        return Ok(());
    };
    console.send(Message::Started(transport.system.waiter.waker()));
    let (document, identity) = config.site;
    let mut driver = Driver::start(
        transport,
        config.node,
        Role::Library,
        Sources::for_uploads(config.encoding),
        None,
        console,
    )?;
    driver.services.inherit(&document, identity);
    drop(document);
    driver.begin();
    let mut busy_at = driver.now();
    let mut inbox = Some(inbox);
    while !driver.services.participant.is_done() {
        let now = driver.now();
        match inbox.as_ref().map(Receiver::try_recv) {
            Some(Ok(call)) => {
                busy_at = now;
                driver.services.handle_own_call(call.into());
            }
            Some(Err(TryRecvError::Empty)) if driver.services.participant.has_music_to_come() => {
                busy_at = now
            }
            Some(Err(TryRecvError::Empty)) if now < busy_at + LINGERS_FOR => {}
            Some(Err(_)) | None => {
                inbox = None;
                driver.services.participant.handle_stop(now);
            }
        }
        driver.sleep();
        driver.turn();
    }
    drop(inbox);
    driver.finish()
}

/// A host's console, which passes only its warnings on.
struct HostConsole {
    station: String,
    outbox: Sender<Message>,
    waker: Waker,
}

impl HostConsole {
    fn send(&self, message: Message) {
        // The message is dropped if the channel is full.
        let _ = self.outbox.try_send(message);
        self.waker.wake();
    }
}

impl Console for HostConsole {
    fn note(&mut self, _: &str) {}

    fn detail(&mut self, _: &str) {}

    fn warn(&mut self, text: &str) {
        self.send(Message::Warning(match self.station.as_str() {
            "" => text.into(),
            station => format!("station {station}: {text}"),
        }));
    }

    fn status(&mut self, _: &Status<'_>) {}

    fn finish(&mut self) {}
}
