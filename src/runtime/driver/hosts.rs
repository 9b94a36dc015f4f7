//! Hosts: nodes without a speaker, which carry the stations that people start from the library.
//!
//! A node belongs to one station, so a process that starts another one runs a further node on a thread. That node shares the process's
//! library, and is an ordinary standby in every other respect. It exits when its station has had no music for a while.

use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, TryRecvError, TrySendError, bounded};

use super::{Driver, NodeConfig, SiteOptions};
use crate::api::error::RequestError;
use crate::api::remotes::{Remotes, ServerAt};
use crate::api::request::Call;
use crate::console::{Console, Status};
use crate::error::AppError;
use crate::library::offer::LibraryOptions;
use crate::library::request::Enqueue;
use crate::network::peers;
use crate::network::session::{CommonConfig, Session};
use crate::network::target::{Station, Target};
use crate::notice::Notice;
use crate::sources::encoder::Encoding;
use crate::station::participant::{Role, Sources};
use lanradio_core::site::OFF;
use lanradio_sys::thread;
use lanradio_sys::wait::Waker;
use lanradio_wire::NodeId;
use lanradio_wire::control::MAX_NAME_BYTES;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Body, Field, Key};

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
    common: CommonConfig,
    target: Target,
    node: NodeConfig,
    encoding: Encoding,
    /// The parent node's id, and its copy of the site's document. The host needs that at once, because the first request may name a
    /// playlist.
    document: (NodeId, Vec<(Key, Field)>),
}

impl Host {
    /// Returns the host's new warnings, and whether it is still running.
    fn poll(&mut self) -> (Vec<String>, bool) {
        let mut warnings = Vec::new();
        loop {
            match self.messages.try_recv() {
                Ok(Message::Started(waker)) => self.waker.insert(waker).wake(),
                Ok(Message::Warning(text)) => warnings.push(text),
                Err(error) => return (warnings, error == TryRecvError::Empty),
            }
        }
    }
}

impl Driver<'_> {
    /// Passes an authorised request to this process's host of `station`, and starts that host if necessary.
    pub(super) fn pass_to_host(&mut self, station: &str, mut call: Call<Enqueue>) {
        self.run_hosts();
        // A host that is leaving takes no requests.
        for host in self
            .hosts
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
        match self.start_host(station, &call.request) {
            Ok(host) => {
                // This fails only if the host has already failed.
                let _ = host.requests.try_send(call);
                self.hosts.0.push(host);
            }
            Err(error) => call.reply.refuse(error),
        }
    }

    /// Reports the hosts' warnings, and forgets those that have exited.
    pub(super) fn run_hosts(&mut self) {
        for mut host in std::mem::take(&mut self.hosts.0) {
            let (warnings, is_running) = host.poll();
            for text in warnings {
                self.report(&Notice::Warning(text));
            }
            self.hosts.0.extend(is_running.then_some(host));
        }
    }

    /// Ends the hosts, and gives them time to hand their stations over.
    pub(super) fn end_hosts(&mut self) {
        self.run_hosts();
        let end = |host: Host| {
            drop(host.requests);
            if let Some(waker) = &host.waker {
                waker.wake();
            }
            host.messages
        };
        let leaving: Vec<_> = self.hosts.0.drain(..).map(end).collect();
        let until = self.now() + LEAVES_WITHIN;
        for messages in leaving {
            while messages.recv_timeout(until.since(self.now())).is_ok() {}
        }
    }

    fn start_host(&self, station: &str, enqueue: &Enqueue) -> Result<Host, RequestError> {
        if matches!(self.config.site.library, LibraryOptions::None) {
            return Err(RequestError::NoLibrary);
        }
        enqueue
            .choice
            .check(&self.library.handle().catalog(), &self.site.saved())?;
        if self.hosts.0.len() >= MAX_HOSTS {
            return Err(RequestError::TooManyStations(MAX_HOSTS));
        }
        let station = checked_name(station)?;
        let config = self.host_config(&station);
        let (requests, inbox) = bounded(MAX_WAITING);
        let (outbox, messages) = bounded(MAX_WAITING);
        let mut console = HostConsole {
            station: station.clone(),
            outbox,
            waker: self.session.waiter.waker(),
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

    fn host_config(&self, station: &str) -> HostConfig {
        let session = &self.session;
        let remotes = &self.config.remotes;
        let fields = self.site.document().fields();
        HostConfig {
            common: CommonConfig {
                name: Some(format!("{} (library)", session.name)),
                events: None,
                http: None,
                quorum: None,
                ..session.config.clone()
            },
            target: Target {
                station: if station.is_empty() {
                    Station::OfGroup
                } else {
                    Station::Named(station.into())
                },
                passphrase: session.target.passphrase.clone(),
            },
            node: NodeConfig {
                cache_bytes: self.config.cache_bytes,
                remotes: Remotes {
                    page: ServerAt::Off,
                    mpd: ServerAt::Off,
                    ..remotes.clone()
                },
                buffer: self.config.buffer,
                player: None,
                site: SiteOptions {
                    library: LibraryOptions::Shared(self.library.handle()),
                    allows_private_addresses: self.config.site.allows_private_addresses,
                    ..SiteOptions::default()
                },
                ..NodeConfig::for_forwarding(true)
            },
            encoding: Encoding {
                levels: remotes.levels,
                ..Encoding::default()
            },
            document: (
                self.site.process(),
                fields
                    .map(|(key, field)| (key.clone(), field.clone()))
                    .collect(),
            ),
        }
    }
}

/// Validates the name of a new station, by the same rules as `tune`.
fn checked_name(name: &str) -> Result<String, RequestError> {
    let name = name.trim();
    let is_valid = name.len() <= MAX_NAME_BYTES
        && !name.contains(char::is_control)
        && !is_same_name(name, OFF);
    if is_valid {
        Ok(name.into())
    } else {
        Err(RequestError::Invalid(format!(
            "a station's name has at most {MAX_NAME_BYTES} bytes of plain text, and cannot be {OFF:?}; choose another name"
        )))
    }
}

/// The body of a host's thread.
fn run(
    config: HostConfig,
    inbox: Receiver<Call<Enqueue>>,
    console: &mut HostConsole,
) -> Result<(), AppError> {
    let Some(session) = Session::await_network(
        &config.common,
        &config.target,
        peers::configured(),
        Some(LEAVES_WITHIN),
        console,
    )?
    else {
        return Ok(());
    };
    console.send(Message::Started(session.waiter.waker()));
    let own = session.sockets.local_addr();
    let (parent, fields) = config.document;
    let mut driver = Driver::start(
        session,
        config.node,
        Role::Library,
        Sources::for_uploads(config.encoding),
        console,
    )?;
    let mut busy_at = driver.now();
    // The parent's own fields cannot be rejected.
    let _ = driver
        .site
        .handle_message(own, parent, Body::Fields(fields), busy_at);
    let mut inbox = Some(inbox);
    while !driver.participant.is_done() {
        let now = driver.now();
        match inbox.as_ref().map(Receiver::try_recv) {
            Some(Ok(call)) => {
                busy_at = now;
                driver.dispatch_own(call);
            }
            Some(Err(TryRecvError::Empty)) if driver.participant.has_music_to_come() => {
                busy_at = now
            }
            Some(Err(TryRecvError::Empty)) if now < busy_at + LINGERS_FOR => {}
            Some(Err(_)) | None => {
                inbox = None;
                driver.participant.handle_stop(now);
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
