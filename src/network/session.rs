//! Resources that every command needs.
//!
//! These are a clock, a way to be woken and stopped, the event log, and the station's sockets on the currently chosen
//! network.

mod datagrams;
mod departures;
mod searching;
mod site;
mod starting;
mod strangers;
mod tuning;

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use super::target::Target;
use crate::console::Console;
use crate::error::AppError;
use crate::events::Events;
use crate::network::http_client::{Client, FetchError, Home, Job};
use crate::network::peers;
use crate::network::search::Search;
use lanradio_core::engine::gate::Gate;
use lanradio_core::station::directory::Directory;
use lanradio_core::station::multicast_health::Link;
use lanradio_core::token_bucket::TokenBucket;
use lanradio_sys::clock::Clock;
use lanradio_sys::interface;
use lanradio_sys::interface::selection::Selection;
use lanradio_sys::interface_watch::InterfaceWatch;
use lanradio_sys::signals::Signals;
use lanradio_sys::sockets::{Join, StationSockets};
use lanradio_sys::wait::Waiter;
use lanradio_sys::{host, random};
use lanradio_wire::NodeId;
use lanradio_wire::time::Instant;
use searching::Searching;
use site::SiteInbox;
use starting::{Network, Start};
#[cfg(test)]
pub(crate) use strangers::Mismatch;
pub(crate) use strangers::Stranger;
use strangers::Strangers;

/// The delay before another attempt if listing the interfaces fails.
const LIST_RETRY_DELAY: Duration = Duration::from_secs(1);

/// The settings that every command accepts.
#[derive(Clone, Debug)]
pub struct CommonConfig {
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
}

/// The resources of a running command.
#[doc(hidden)]
pub struct Session {
    /// The only clock.
    pub clock: Clock,
    /// When the process started.
    pub started: Instant,
    /// Sleeps until a packet, a deadline or a signal.
    pub waiter: Waiter,
    /// Ctrl-C and the other signals.
    pub signals: Signals,
    /// The event file.
    pub events: Events,
    /// The station's sockets.
    pub sockets: StationSockets,
    /// Reports when the interfaces may have changed.
    watch: InterfaceWatch,
    /// Chooses the interface.
    selection: Selection,
    /// The state of that interface at the last check.
    link: Link,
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
    pub config: CommonConfig,
    /// The user's choice of station.
    pub target: Target,
    /// Authenticates all datagrams if there is a passphrase.
    gate: Option<Gate>,
    /// Computers with another passphrase, or none.
    pub strangers: Strangers,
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
}

/// A change of the interface on which the groups are joined, or of the source address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moved {
    /// The interface was recreated under the same name.
    pub remade: bool,
    /// The new address and the previous one.
    pub address: Option<(IpAddr, IpAddr)>,
    /// The previous interface, if the node has changed to a different one.
    pub left: Option<Left>,
}

/// The interface that was used before.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Left {
    /// The interface's name.
    pub name: String,
    /// It was the loopback interface, so no other computer has heard this node.
    pub was_loopback: bool,
    /// The state of its link.
    pub link: Link,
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
fn with_first_group(config: &CommonConfig, target: &Target) -> CommonConfig {
    let named = target
        .station
        .name()
        .map(|name| Directory::new(config.group).group_for(name));
    CommonConfig {
        group: named.unwrap_or(config.group),
        ..config.clone()
    }
}

impl Session {
    /// Opens everything, and reports which interface is used.
    ///
    /// # Errors
    /// If there is no usable interface, or the sockets or the event file cannot be opened.
    pub fn begin(
        config: &CommonConfig,
        target: &Target,
        join: Join,
        console: &mut dyn Console,
    ) -> Result<Session, AppError> {
        let start = Start::new(config)?;
        let network = starting::find(&with_first_group(config, target), join)?;
        Session::on_network(start, network, config, target, peers::configured(), console)
    }

    /// Like [`Session::begin`], but waits up to `timeout` for a network to appear. Returns `None` if the command is stopped meanwhile.
    ///
    /// # Errors
    /// As for [`Session::begin`], and if no network appears in time.
    pub fn await_network(
        config: &CommonConfig,
        target: &Target,
        peers: &[String],
        timeout: Option<Duration>,
        console: &mut dyn Console,
    ) -> Result<Option<Session>, AppError> {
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
        let mut session = Session::on_network(start, network, config, target, peers, console)?;
        let interface = session.sockets.interface();
        if interface.loopback && config.interface.is_none() {
            session.warn(console, &no_network_warning(config.group.ip()));
        }
        if !session.clock.is_set() {
            let says = session.clock.wall_local();
            console.note(&format!("this computer's clock says {says}: playback and the passphrase still work, but the times in logs will be wrong"));
        }
        Ok(Some(session))
    }

    fn on_network(
        mut start: Start,
        (choice, sockets): Network,
        config: &CommonConfig,
        target: &Target,
        peers: &[String],
        console: &mut dyn Console,
    ) -> Result<Session, AppError> {
        let name = config
            .name
            .as_deref()
            .map_or_else(host::name, host::node_name);

        let group = with_first_group(config, target).group;
        let wanted = config.interface.as_deref();
        let nonce = random::seed()?;
        let own = sockets.local_addr();
        let keys = target
            .passphrase
            .as_ref()
            .map(|passphrase| passphrase.keys());
        let gate = keys.map(|keys| Gate::new(keys, nonce, own, group, start.clock.now()));
        // Start-up found a usable interface, but did not check its link.
        start.watch.look_again(start.clock.now());
        let mut session = Session {
            clock: start.clock,
            started: start.started,
            waiter: start.waiter,
            signals: start.signals,
            events: start.events,
            sockets,
            watch: start.watch,
            selection: Selection::new(group.ip(), wanted, choice.clone()),
            link: Link::There,
            began_down: choice.down,
            node: NodeId::current(random::node_id()?),
            name,
            group,
            is_loopback_only: choice.interface.loopback && wanted.is_some(),
            config: config.clone(),
            target: target.clone(),
            gate,
            strangers: Strangers::default(),
            directory: Directory::new(config.group),
            site: SiteInbox::new(config.group),
            departures: departures::Departures::default(),
            search: Search::new(group, random::seed()?),
            searching: Searching::default(),
            has_listings: false,
            is_queried: false,
            hears_itself: false,
            has_news: false,
            pongs: TokenBucket::per_second(datagrams::MAX_PONGS_PER_SECOND),
            greetings: TokenBucket::per_second(datagrams::MAX_OWN_GREETINGS_PER_SECOND),
        };
        session.start_search(peers, console)?;
        session.look_up(console);
        let key = if session.gate.is_some() {
            ", with a passphrase"
        } else {
            ""
        };
        console.note(&format!(
            "group {} on {} ({}){key}",
            session.group, choice.interface.name, choice.source
        ));
        console.detail(&format!(
            "receive buffers: {} KiB",
            session.sockets.receive_buffer_bytes() / 1024
        ));
        if choice.down {
            let interface = &choice.interface.name;
            session.warn(
                console,
                &format!("{interface} is down; there is no music until it comes up"),
            );
        }
        Ok(session)
    }

    /// Writes a warning to the console and to the event file.
    pub fn warn(&mut self, console: &mut dyn Console, text: &str) {
        console.warn(text);
        self.events.warning(text);
    }

    /// Sends an HTTP request to another node, and waits for the response.
    ///
    /// # Errors
    /// If the request fails. The error names the node, the request and the cause.
    pub fn fetch(&self, job: &Job) -> Result<Vec<u8>, FetchError> {
        Client::new(self.target.passphrase.clone()).fetch(self.home(), job, u32::MAX)
    }

    /// The local end of requests to other nodes.
    pub fn home(&self) -> Home {
        Home {
            addr: self.sockets.local_addr(),
            media_port: self.group.port(),
        }
    }

    /// The interface's name.
    pub fn interface(&self) -> &str {
        &self.sockets.interface().name
    }

    /// Waits for a datagram, a change of the interfaces, a waker or `until`. Media packets end the wait only if `is_media_urgent`.
    pub fn wait(&mut self, until: Instant, is_media_urgent: bool) {
        let until = self.watch.poll_timeout().map_or(until, |at| until.min(at));
        let interfaces = self.watch.poll_fd();
        let woken = self
            .sockets
            .wait_for(&self.waiter, Some(until), is_media_urgent, interfaces);
        if woken.by_other {
            self.watch.handle_ready(self.clock.now());
        }
        let is_link_due = self
            .watch
            .poll_timeout()
            .is_some_and(|at| at <= self.clock.now());
        self.has_news = woken.by_waker || is_link_due;
    }

    /// Returns the link's state if a check is due. The sockets follow if another interface is now the right one, or the current one was
    /// recreated or has a new address. A node that hears others does not leave them for another network.
    pub fn poll_link(
        &mut self,
        hears_others: bool,
        console: &mut dyn Console,
    ) -> Option<(Link, Option<Moved>)> {
        let now = self.clock.now();
        if !self.watch.is_time(now) {
            return None;
        }
        let interfaces = match interface::list() {
            Ok(interfaces) => interfaces,
            Err(error) => {
                // The kernel reports each change only once.
                self.watch.look_at(now + LIST_RETRY_DELAY);
                console.detail(&error.to_string());
                return None;
            }
        };
        let route = interface::kernel_route(self.group.ip());
        self.link = interface::link_of(&interfaces, self.interface(), self.group.ip());
        let link = self.selection.review(&interfaces, route, hears_others, now);
        if let Some(at) = self.selection.poll_timeout() {
            self.watch.look_at(at);
        }
        let is_usable = !matches!(link, Link::Gone | Link::NoAddress);
        let is_other = !self.sockets.is_on(self.selection.current());
        let joins = is_usable && (is_other || self.sockets.needs_rejoin());
        let moved = joins.then(|| self.rejoin(console)).flatten();
        if is_usable {
            self.sockets.open_search_ports();
        }
        self.link = link;
        Some((link, moved))
    }

    /// True if nothing can be sent, because the cable is out or the interface is down or gone. Unicast must be suppressed then: it would
    /// make the kernel repeat its ARP request only once a second, which delays recovery when the cable is back.
    pub fn is_cut_off(&self) -> bool {
        matches!(self.link, Link::NoCarrier | Link::SwitchedOff | Link::Gone)
    }

    /// Joins the groups again, and returns what has changed about the interface or the address.
    pub fn rejoin(&mut self, console: &mut dyn Console) -> Option<Moved> {
        let before = self.sockets.interface().clone();
        let from = self.sockets.local_addr();
        if let Err(error) = self.sockets.rejoin(self.selection.current()) {
            console.detail(&error.to_string());
        }
        self.update_gate();
        let here = self.sockets.interface();
        let now = self.sockets.local_addr();
        let is_other = here.name != before.name;
        let moved = Moved {
            remade: here.index != before.index && !is_other,
            address: (from.ip() != now.ip() && !is_other).then_some((now.ip(), from.ip())),
            left: is_other.then_some(Left {
                was_loopback: before.loopback,
                link: self.link,
                name: before.name,
            }),
        };
        (moved.remade || moved.address.is_some() || moved.left.is_some()).then_some(moved)
    }

    fn update_gate(&mut self) {
        if let Some(gate) = &mut self.gate {
            gate.handle_move(self.sockets.local_addr(), self.group);
        }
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
        self.strangers.handle_timeout(self.clock.now());
        for stranger in std::mem::take(&mut self.strangers.unreported) {
            self.warn(console, &stranger.sentence());
        }
        self.directory.handle_timeout(self.clock.now());
        if self.sockets.needs_rejoin() {
            self.watch.look_again(self.clock.now());
        }
        if let Some(error) = self.events.take_trouble() {
            console.warn(&error.to_string());
        }
    }
}
