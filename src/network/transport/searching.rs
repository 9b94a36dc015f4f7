//! The I/O of the search for stations without multicast: its datagrams, the peers, and the remembered computers.
//!
//! Nothing is searched for on the loopback interface, where multicast always works and no other computer can be reached.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};

use super::{Platform, Route, Transport};
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::network::peers::Peers;
use crate::network::remembered::Remembered;
use crate::network::search::{Destination, Hosts, Transmit};
use lanradio_core::engine::Datagram;
use lanradio_core::station::roster::MAX_NODES;
use lanradio_sys::interface;
use lanradio_sys::system::advice::argument;
use lanradio_wire::Channel;
use lanradio_wire::control::{Hello, Message};
use lanradio_wire::directory::song::Current;
use lanradio_wire::directory::{Listing, Notice};
use lanradio_wire::search::SearchMessage;

/// The most queriers that are queued for the runtime. The engine would not remember more.
const MAX_ASKERS: usize = 16;

/// The sources of [`Hosts`], and what the search has learnt for its callers.
#[derive(Debug, Default)]
pub(super) struct Searching {
    peers: Peers,
    /// The remembered computers, with the subnet that they belong to.
    remembered: Option<((IpAddr, IpAddr), Remembered)>,
    askers: BTreeSet<IpAddr>,
    responders: BTreeSet<SocketAddr>,
}

impl<P: Platform> Transport<P> {
    /// Sends `hello`, which names no station, to the group's leaders without using multicast.
    pub(crate) fn greet_leaders(&mut self, hello: &Hello) {
        self.search.handle_own_hello(hello, self.system.now());
        self.flush_search();
    }

    /// Sends what the search has queued. All of it is repeated, so failures are not reported.
    pub(crate) fn flush_search(&mut self) {
        while let Some(transmit) = self.search.poll_transmit() {
            match transmit {
                Transmit::Search(to, message) => self.send_search(to, &message.to_bytes()),
                Transmit::Hello(to, hello) => self.send_to(to, &Message::Hello(hello)),
            }
        }
    }

    /// Sends a listing by broadcast or unicast. Its seal is the same as on the directory's group.
    pub(crate) fn send_listing(&mut self, to: Destination, listing: &Listing, current: &Current) {
        let plain = Notice::Listing(listing.clone(), current.clone()).to_bytes();
        let sealed = self.seal(Channel::Directory, None, plain);
        self.send_search(to, &sealed);
    }

    /// Sends a datagram of the search, unless no other computer can be reached.
    pub(crate) fn send_search(&self, to: Destination, bytes: &[u8]) {
        if self.system.interface().loopback || self.system.is_cut_off() {
            return;
        }
        // Errors are ignored, because the search repeats its datagrams.
        let _ = match to {
            Destination::Broadcast => self.system.send(Route::Broadcast, bytes),
            Destination::Host(host) => self.system.send(Route::Host(host), bytes),
            Destination::Node(node) => self.system.send(Route::To(node), bytes),
        };
    }

    /// The next computer that has sent a query.
    pub(crate) fn poll_asker(&mut self) -> Option<IpAddr> {
        self.searching.askers.pop_first()
    }

    /// The nodes on this group that have answered a query with a referral.
    pub(crate) fn responders(&self) -> &BTreeSet<SocketAddr> {
        &self.searching.responders
    }

    /// Handles a datagram of the search; the error is the reason for rejecting it.
    pub(super) fn handle_search(&mut self, datagram: &Datagram<'_>) -> Result<(), &'static str> {
        let message = SearchMessage::parse(datagram.bytes).map_err(|error| error.reason())?;
        let from = datagram.from;
        let searching = &mut self.searching;
        match message {
            SearchMessage::Query { .. } if searching.askers.len() < MAX_ASKERS => {
                searching.askers.insert(from.ip());
            }
            SearchMessage::Referral { group, .. }
                if group == self.group && searching.responders.len() < MAX_NODES =>
            {
                searching.responders.insert(from);
            }
            _ => {}
        }
        self.search.handle_message(from, &message, datagram.arrived);
        Ok(())
    }
}

// These use files, name lookups and the routing table.
impl Transport {
    /// Updates the computers that the search addresses. `members` are those of this node's station.
    pub(crate) fn update_hosts(
        &mut self,
        mut members: BTreeSet<IpAddr>,
        console: &mut dyn Console,
    ) {
        let own = self.system.local_addr().ip();
        members.remove(&own);
        let wall_seconds = self.system.clock.wall_seconds();
        let remembered = self.remembered().map(|remembered| {
            remembered.update(&members, wall_seconds);
            remembered.hosts()
        });
        let peers = self.searching.peers.addresses();
        while let Some(warning) = self.searching.peers.poll_warning() {
            self.warn(console, &warning);
        }
        for peer in &peers {
            if !self.search.hosts.peers.contains(peer) {
                self.check_route(*peer, console);
            }
        }
        self.search.hosts = Hosts {
            own: Some(own),
            peers,
            remembered: remembered.unwrap_or_default(),
            members,
            waiting_with: std::mem::take(&mut self.search.hosts.waiting_with),
        };
    }

    /// Looks up `peers` and reads the remembered computers.
    pub(super) fn start_search(
        &mut self,
        peers: &[String],
        console: &mut dyn Console,
    ) -> Result<(), AppError> {
        if !self.is_loopback_only {
            self.searching.peers = Peers::start(peers, self.group.ip(), self.system.clock)?;
        } else if !peers.is_empty() {
            let text = "--peer has no effect on the loopback interface; choose another --interface";
            self.warn(console, text);
        }
        if let Some(remembered) = self.remembered() {
            remembered.await_file();
        }
        self.update_hosts(BTreeSet::new(), console);
        Ok(())
    }

    /// The remembered computers of the network that the sockets are on.
    fn remembered(&mut self) -> Option<&mut Remembered> {
        let subnet = self.system.sockets.subnet()?;
        let known = &mut self.searching.remembered;
        known.take_if(|(network, _)| *network != subnet);
        Some(
            &mut known
                .get_or_insert_with(|| (subnet, Remembered::of(subnet)))
                .1,
        )
    }

    /// Warns if the route to `peer` uses another interface. A VPN is never chosen automatically, and drops packets from other addresses.
    fn check_route(&mut self, peer: IpAddr, console: &mut dyn Console) {
        let Some(route) = interface::route_to(peer).filter(|route| route.source != peer) else {
            return;
        };
        let interfaces = interface::list().unwrap_or_default();
        let mut interfaces = interfaces.iter();
        if let Some(other) = interfaces.find(|one| one.addresses.contains(&route.source))
            && other.name != self.interface()
        {
            let other = &other.name;
            let used = self.interface();
            let text = format!(
                "the route to the peer {peer} leads through {other}, but lanradio uses {used}; if no station is found, add --interface {}",
                argument(other)
            );
            self.warn(console, &text);
        }
    }
}
