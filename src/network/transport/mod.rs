//! A command's presence on the network: its station's group, the passphrase check, the directory and the search.
//!
//! A transport does its I/O through a [`Platform`], which is the operating system except in tests.

mod datagrams;
mod departures;
pub(crate) mod other_protocols;
mod platform;
mod searching;
mod send_failures;
mod site;
mod starting;
mod strangers;
mod system;
mod tuning;

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use super::target::Target;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::network::http_client::{ConnectionLog, FetchError, Home, HttpClient, Job};
use crate::network::search::Search;
use lanradio_core::engine::gate::Gate;
use lanradio_core::station::directory::Directory;
use lanradio_core::station::multicast_health::Link;
use lanradio_core::token_bucket::TokenBucket;
use lanradio_sys::interface::selection::Selection;
use lanradio_sys::random::RandomError;
use lanradio_sys::sockets::Join;
use lanradio_sys::{host, interface};
use lanradio_wire::NodeId;
use lanradio_wire::site::SiteId;
use lanradio_wire::time::Instant;
use other_protocols::OtherProtocols;
pub use platform::{Clocks, Platform, Route};
use searching::Searching;
use site::SiteInbox;
use starting::{Network, Start};
pub(crate) use strangers::Stranger;
use strangers::Strangers;
pub use system::System;
pub use system::{Left, Moved};

/// The settings that every command accepts.
#[derive(Clone, Debug)]
pub struct NetworkConfig {
    /// Multicast group and media port.
    pub group: SocketAddr,
    /// The interface's name or address. `None` selects it by route.
    pub interface: Option<String>,
    /// How many routers a packet may cross.
    pub ttl: u8,
    /// This node's name. `None` selects the host name.
    pub name: Option<String>,
    /// The path of the event log.
    pub events: Option<PathBuf>,
    /// The address of the node API. `None` selects this node's own address, on one of the nodes' ports.
    pub http: Option<SocketAddr>,
    /// How many nodes must agree on a leader, if this node founds the station. `None` means 1.
    pub quorum: Option<u16>,
    /// The names or addresses of computers that are asked for the station by unicast.
    pub(crate) peers: Vec<String>,
}

/// A running command's state on the network.
pub struct Transport<P = System> {
    /// The clocks and sockets.
    pub system: P,
    /// When the process started.
    pub started: Instant,
    /// The interface was down at the start, and the user was warned.
    pub began_down: bool,
    /// This node's id.
    pub node: NodeId,
    /// This node's name.
    pub name: String,
    /// The current multicast group and media port.
    pub group: SocketAddr,
    /// The user chose the loopback interface, so no other computer may reach this node.
    pub is_loopback_only: bool,
    /// The user's network settings.
    pub config: NetworkConfig,
    /// The user's choice of station.
    pub target: Target,
    /// Authenticates all datagrams if there is a passphrase.
    gate: Option<Gate>,
    /// Computers with another passphrase, or none.
    pub strangers: Strangers,
    /// Computers with another protocol.
    pub(crate) other_protocols: OtherProtocols,
    /// The attempts to connect to other nodes.
    pub(crate) connections: ConnectionLog,
    /// The stations of this network.
    pub directory: Directory,
    /// The messages of the site.
    pub(crate) site: SiteInbox,
    /// The stations that this node has just left.
    pub(crate) departures: departures::Departures,
    /// Finds stations without multicast.
    pub(crate) search: Search,
    searching: Searching,
    /// A station's listing has arrived since this flag was last cleared.
    pub has_listings: bool,
    /// Another node has asked for this station's listing.
    pub is_queried: bool,
    /// This node has received its own multicast on the control port, so the local firewall allows it.
    pub hears_itself: bool,
    /// Since the last wait began, something has happened that the engine does not see: a wake-up by another thread or a signal, a
    /// change of the interfaces, or a message of the directory.
    pub(crate) has_news: bool,
    /// Limits the rate of replies to pings.
    pongs: TokenBucket,
    /// Limits the rate of greetings from the node's own socket.
    greetings: TokenBucket,
    /// When a multicast last failed.
    send_failed_at: Option<Instant>,
}

/// The warning for a computer that has no network for this group's IP version.
fn no_network_warning(group: IpAddr) -> String {
    let text = "there is no network: lanradio reaches only this computer until one is available";
    let ipv6 = IpAddr::from([0xff15, 0, 0, 0, 0, 0, 0, 0x77]);
    let has_ipv6 = interface::choose(ipv6, None).is_ok_and(|choice| !choice.interface.loopback);
    if group.is_ipv4() && has_ipv6 {
        format!("{text} (an IPv6-only network needs --group {ipv6} on every computer)")
    } else {
        text.into()
    }
}

/// Returns `config` with the group that is tried first for `target`.
fn with_first_group(config: &NetworkConfig, target: &Target) -> NetworkConfig {
    let named = target
        .station
        .name()
        .map(|name| Directory::new(config.group).group_for(name));
    NetworkConfig {
        group: named.unwrap_or(config.group),
        ..config.clone()
    }
}

impl Transport {
    /// Opens everything. With `-v`, it reports the group and the interface.
    ///
    /// # Errors
    /// If there is no usable interface, or the sockets or the event file cannot be opened.
    pub fn begin(
        config: &NetworkConfig,
        target: &Target,
        join: Join,
        console: &mut dyn Console,
    ) -> Result<Transport, AppError> {
        let start = Start::new(config)?;
        let network = starting::find(&with_first_group(config, target), join)?;
        Transport::on_network(start, network, config, target, console)
    }

    /// Like [`Transport::begin`], but waits up to `timeout` for a network to appear. Returns `None` if the command is stopped meanwhile.
    ///
    /// # Errors
    /// As for [`Transport::begin`], and if no network appears in time.
    pub fn await_network(
        config: &NetworkConfig,
        target: &Target,
        timeout: Option<Duration>,
        console: &mut dyn Console,
    ) -> Result<Option<Transport>, AppError> {
        let mut start = Start::new(config)?;
        let Some(network) = start.await_network(
            &with_first_group(config, target),
            Join::ALL,
            timeout,
            console,
        )?
        else {
            return Ok(None);
        };
        let (interface, address) = (network.0.interface.name.clone(), network.0.source);
        let mut transport = Transport::on_network(start, network, config, target, console)?;
        let passphrase = match transport.gate {
            Some(_) => ", with a passphrase",
            None => "",
        };
        console.note(&format!("running on {interface} ({address}){passphrase}"));
        if transport.system.interface().loopback && config.interface.is_none() {
            transport.warn(console, &no_network_warning(config.group.ip()));
        }
        let clock = transport.system.clock;
        if !clock.is_set() {
            let says = clock.wall_local();
            console.note(&format!("this computer's clock says {says}: playback and the passphrase still work, but the times in logs will be wrong"));
        }
        Ok(Some(transport))
    }

    fn on_network(
        start: Start,
        (choice, sockets): Network,
        config: &NetworkConfig,
        target: &Target,
        console: &mut dyn Console,
    ) -> Result<Transport, AppError> {
        let started = start.started;
        let wanted = config.interface.as_deref();
        let group = with_first_group(config, target).group;
        let selection = Selection::new(group.ip(), wanted, choice.clone());
        let system = System::new(start, sockets, selection);
        let mut transport = Transport::new(system, config, target, &host::name(), started)?;
        transport.began_down = choice.down;
        transport.start_search(&config.peers, console)?;
        transport.look_up(console);
        console.detail(&format!(
            "group {} on {} ({})",
            transport.group, choice.interface.name, choice.source
        ));
        console.detail(&format!(
            "receive buffers: {} KiB",
            transport.system.sockets.receive_buffer_bytes() / 1024
        ));
        if choice.down {
            let interface = &choice.interface.name;
            transport.warn(
                console,
                &format!("{interface} is down; there is no music until it comes up"),
            );
        }
        Ok(transport)
    }

    /// Writes a warning to the console and to the event file.
    pub fn warn(&mut self, console: &mut dyn Console, text: &str) {
        console.warn(text);
        self.system.events.warning(text);
    }

    /// Warns of the computers with another protocol, which a short command cannot reach.
    pub(crate) fn warn_of_other_protocols(&mut self, console: &mut dyn Console) {
        for warning in self.other_protocols.take_warnings() {
            self.warn(console, &warning);
        }
    }

    /// Sends an HTTP request to another node, and waits for the response.
    ///
    /// # Errors
    /// If the request fails. The error names the node, the request and the cause.
    pub fn fetch(&self, job: &Job) -> Result<Vec<u8>, FetchError> {
        self.http_client().fetch(self.home(), job, u32::MAX)
    }

    /// A client for requests to other nodes.
    pub(crate) fn http_client(&self) -> HttpClient {
        HttpClient::new(self.target.passphrase.clone()).with_log(self.connections.clone())
    }

    /// Waits for a datagram, a change of the interfaces, a waker or `until`. Media packets end the wait only if `is_media_urgent`.
    pub fn wait(&mut self, until: Instant, is_media_urgent: bool) {
        self.has_news = self.system.wait(until, is_media_urgent);
    }

    /// Returns the link's state if a check is due. The sockets follow if another interface is now the right one, or the current one was
    /// recreated or has a new address. A node that hears others does not leave them for another network.
    pub fn poll_link(
        &mut self,
        hears_others: bool,
        console: &mut dyn Console,
    ) -> Option<(Link, Option<Moved>)> {
        let checked = self
            .system
            .poll_link(self.group.ip(), hears_others, console);
        self.update_gate();
        checked
    }

    /// Joins the groups again, and returns what has changed about the interface or the address.
    pub fn rejoin(&mut self, console: &mut dyn Console) -> Option<Moved> {
        let moved = self.system.rejoin(console);
        self.update_gate();
        moved
    }

    /// Periodic work, to be called about once a second. It reloads keys, checks the sockets, and warns of strangers and of errors in the
    /// event file.
    pub fn tick(&mut self, console: &mut dyn Console) {
        if let (Some(gate), Some(passphrase)) = (&mut self.gate, &self.target.passphrase)
            && std::mem::replace(&mut gate.keys, passphrase.keys()) != gate.keys
        {
            console.note("the key file has changed; now using the new passphrase");
        }
        if let Some(error) = self
            .target
            .passphrase
            .as_ref()
            .and_then(|passphrase| passphrase.take_trouble())
        {
            self.warn(
                console,
                &format!("{error}. The previous passphrase stays in use until the file is fixed"),
            );
        }
        for stranger in std::mem::take(&mut self.strangers.unreported) {
            self.warn(console, &stranger.sentence());
        }
        self.expire();
        self.system.tick(console);
    }
}

impl<P: Platform> Transport<P> {
    /// Creates the transport of a command whose sockets have joined the first group of `target`. `host` is the computer's name.
    pub(crate) fn new(
        mut system: P,
        config: &NetworkConfig,
        target: &Target,
        host: &str,
        started: Instant,
    ) -> Result<Transport<P>, RandomError> {
        let group = with_first_group(config, target).group;
        let nonce = system.random()?;
        let gate = target.passphrase.as_ref().map(|passphrase| {
            Gate::new(
                passphrase.keys(),
                nonce,
                system.local_addr(),
                group,
                system.now(),
            )
        });
        Ok(Transport {
            started,
            began_down: false,
            node: NodeId(system.random()?),
            name: config
                .name
                .as_deref()
                .map_or_else(|| host.into(), host::node_name),
            group,
            is_loopback_only: system.interface().loopback && config.interface.is_some(),
            config: config.clone(),
            target: target.clone(),
            gate,
            strangers: Strangers::default(),
            connections: ConnectionLog::default(),
            other_protocols: OtherProtocols::new(SiteId::of(config.group)),
            directory: Directory::new(config.group),
            site: SiteInbox::new(config.group),
            departures: departures::Departures::default(),
            search: Search::new(group, system.random()?),
            searching: Searching::default(),
            has_listings: false,
            is_queried: false,
            hears_itself: false,
            has_news: false,
            pongs: TokenBucket::per_second(datagrams::MAX_PONGS_PER_SECOND),
            greetings: TokenBucket::per_second(datagrams::MAX_OWN_GREETINGS_PER_SECOND),
            send_failed_at: None,
            system,
        })
    }

    /// The current time.
    pub fn now(&self) -> Instant {
        self.system.now()
    }

    /// The local end of requests to other nodes.
    pub fn home(&self) -> Home {
        Home {
            addr: self.system.local_addr(),
            media_port: self.group.port(),
        }
    }

    /// The interface's name.
    pub fn interface(&self) -> &str {
        &self.system.interface().name
    }

    /// The computer's hardware addresses, beginning with that of the interface.
    pub(crate) fn hardware_addresses(&self) -> Vec<[u8; 6]> {
        let mut addresses = lanradio_sys::system::interfaces::hardware_addresses();
        addresses.sort_by_key(|(interface, address)| (interface != self.interface(), *address));
        addresses.into_iter().map(|(_, address)| address).collect()
    }

    /// Whether the command has a passphrase.
    pub fn has_passphrase(&self) -> bool {
        self.target.passphrase.is_some()
    }

    /// Forgets the stations and computers that have not been heard for a while.
    pub(crate) fn expire(&mut self) {
        let now = self.now();
        self.strangers.handle_timeout(now);
        self.other_protocols.handle_timeout(now);
        self.directory.handle_timeout(now);
    }

    fn update_gate(&mut self) {
        if let Some(gate) = &mut self.gate {
            gate.handle_move(self.system.local_addr(), self.group);
        }
    }
}
