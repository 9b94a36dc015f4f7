//! The operating system's side of a transport: its clock, signals, event file, and the sockets on the currently chosen network.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use super::platform::{Clocks, Platform, Route};
use super::starting::Start;
use crate::api::local_networks::{LocalNetworks, Named};
use crate::base::console::Console;
use crate::base::events::Events;
use lanradio_core::station::multicast_health::Link;
use lanradio_sys::clock::{Clock, Trust};
use lanradio_sys::interface::selection::Selection;
use lanradio_sys::interface::{self, Interface};
use lanradio_sys::interface_watch::InterfaceWatch;
use lanradio_sys::random::{self, RandomError};
use lanradio_sys::signals::Signals;
use lanradio_sys::sockets::{Received, StationSockets};
use lanradio_sys::system::interfaces::networks;
use lanradio_sys::wait::Waiter;
use lanradio_wire::site::time::Source;
use lanradio_wire::time::Instant;

/// The delay before another attempt if listing the interfaces fails.
const LIST_RETRY_DELAY: Duration = Duration::from_secs(1);

/// The resources that a command has from the operating system.
pub struct System {
    /// The only clock.
    pub clock: Clock,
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
    trust: Trust,
    local_networks: LocalNetworks,
    /// The interfaces that are local although the node does not play on them.
    also_local: Option<Named>,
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

impl System {
    pub(super) fn new(mut start: Start, sockets: StationSockets, selection: Selection) -> System {
        let now = start.clock.now();
        // Start-up found a usable interface, but did not check its link.
        start.watch.look_again(now);
        System {
            clock: start.clock,
            waiter: start.waiter,
            signals: start.signals,
            events: start.events,
            sockets,
            watch: start.watch,
            selection,
            link: Link::There,
            trust: Trust::new(now),
            local_networks: LocalNetworks::default(),
            also_local: None,
        }
    }

    /// Makes the clients of further interfaces local.
    pub(crate) fn set_also_local(&mut self, named: Named) {
        self.also_local = Some(named);
    }

    /// Reads the local networks, which a node needs before its first request. Each check of the link updates them.
    pub(crate) fn read_local_networks(&self) {
        // If the list is missing, the next check of the link reads it again.
        self.update_local_networks(&interface::list().unwrap_or_default());
    }

    fn update_local_networks(&self, interfaces: &[Interface]) {
        let masks = Vec::from_iter(networks());
        let playing = &self.interface().name;
        self.local_networks
            .update(interfaces, &masks, playing, self.also_local.as_ref());
    }

    /// Waits for a datagram, a change of the interfaces, a waker or `until`. Returns whether a waker has fired or the link is due for a
    /// check.
    pub(super) fn wait(&mut self, until: Instant, is_media_urgent: bool) -> bool {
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
        woken.by_waker || is_link_due
    }

    /// Returns the link's state if a check is due, and lets the sockets follow the selected interface.
    pub(super) fn poll_link(
        &mut self,
        group: IpAddr,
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
        let route = interface::kernel_route(group);
        self.link = interface::link_of(&interfaces, &self.interface().name, group);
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
        self.update_local_networks(&interfaces);
        self.link = link;
        Some((link, moved))
    }

    /// Joins the groups again, and returns what has changed about the interface or the address.
    pub(super) fn rejoin(&mut self, console: &mut dyn Console) -> Option<Moved> {
        let before = self.sockets.interface().clone();
        let from = self.sockets.local_addr();
        if let Err(error) = self.sockets.rejoin(self.selection.current()) {
            console.detail(&error.to_string());
        }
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

    /// Checks the sockets and the event file. Call it about once a second.
    pub(super) fn tick(&mut self, console: &mut dyn Console) {
        if self.sockets.needs_rejoin() {
            self.watch.look_again(self.clock.now());
        }
        if let Some(error) = self.events.take_trouble() {
            console.warn(&error.to_string());
        }
    }
}

impl Clocks for System {
    fn now(&self) -> Instant {
        self.clock.now()
    }

    fn now_with_wall_us(&self) -> (Instant, u64) {
        self.clock.now_with_wall_us()
    }

    fn wall_source(&mut self) -> Source {
        self.trust.poll(self.clock, self.clock.now())
    }
}

impl Platform for System {
    fn random(&mut self) -> Result<u64, RandomError> {
        random::seed()
    }

    fn interface(&self) -> &Interface {
        self.sockets.interface()
    }

    fn local_addr(&self) -> SocketAddr {
        self.sockets.local_addr()
    }

    fn local_networks(&self) -> &LocalNetworks {
        &self.local_networks
    }

    fn is_cut_off(&self) -> bool {
        matches!(self.link, Link::NoCarrier | Link::SwitchedOff | Link::Gone)
    }

    fn send(&self, route: Route, bytes: &[u8]) -> io::Result<()> {
        match route {
            Route::Media => self.sockets.send_media(bytes),
            Route::Rtcp => self.sockets.send_rtcp(bytes),
            Route::Control => self.sockets.send_control(bytes),
            Route::To(to) => self.sockets.send_to(to, bytes),
            Route::Aside(to) => self.sockets.send_aside(to, bytes),
            Route::Broadcast => self.sockets.send_broadcast(bytes),
            Route::Host(host) => self.sockets.send_to_host(host, bytes),
        }
    }

    fn receive(&mut self, buffer: &mut [u8]) -> Option<Received> {
        self.sockets.receive(buffer)
    }

    fn is_on_time(&self, now: Instant) -> bool {
        self.sockets.is_on_time(now)
    }

    fn is_behind(&mut self) -> bool {
        self.sockets.is_behind()
    }

    fn move_to(&mut self, group: SocketAddr) {
        self.sockets.move_to(group);
    }
}
