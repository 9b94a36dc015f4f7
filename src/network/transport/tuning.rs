//! Lookup of a station's multicast group in the directory.
//!
//! With a passphrase, listings pass through the gate like all other packets, so an outsider cannot redirect a listener.

use std::net::SocketAddr;
use std::time::Duration;

use super::{Clocks, Platform, Route, Transport};
use crate::base::console::Console;
use lanradio_core::engine::Datagram;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::directory::song::Current;
use lanradio_wire::directory::{Listing, Notice, directory_of};
use lanradio_wire::{Channel, seal};

/// The number of queries in a survey. Queries and answers may be lost.
const QUERIES: u32 = 4;
/// The interval between those queries.
const QUERY_INTERVAL: Duration = Duration::from_millis(60);

impl<P: Platform> Transport<P> {
    /// Sends a notice to the directory's group. A query also goes out without multicast. Errors are ignored, because notices are repeated.
    pub fn send_notice(&mut self, notice: &Notice) {
        let bytes = match notice {
            Notice::Query => notice.to_bytes(),
            Notice::Listing(..) => self.seal(Channel::Directory, None, notice.to_bytes()),
        };
        let _ = self
            .system
            .send(Route::To(directory_of(self.group)), &bytes);
        if *notice == Notice::Query {
            self.search.ask(self.system.now());
            self.flush_search();
        }
    }

    /// Lists this node's station on the directory's group, and in its own directory. Errors are ignored, because listings are repeated.
    pub(crate) fn publish_listing(&mut self, listing: &Listing, current: Current) {
        self.send_notice(&Notice::Listing(listing.clone(), current.clone()));
        let (own, now) = (self.system.local_addr(), self.system.now());
        self.directory
            .handle_listing(listing.clone(), current, own, now);
    }

    /// Moves the transport to another group.
    pub fn tune(&mut self, group: SocketAddr) {
        for (_, here) in self.search.leaders_of_group() {
            self.departures
                .handle_leave(here.station, here.group, self.system.now());
        }
        self.departures.handle_arrival(group);
        self.system.move_to(group);
        self.group = group;
        self.search.set_group(group);
        self.strangers = super::Strangers::default();
        self.update_gate();
    }

    /// A message that lists the named stations on air, if there are any.
    pub fn other_stations(&self) -> Option<String> {
        let names = self.directory.choices();
        let text = format!(
            "named stations are on air: {}; choose one with --station NAME",
            names.join(", ")
        );
        (!names.is_empty()).then(|| sanitize(&text))
    }

    /// Handles a notice. The error is the reason for rejecting it.
    pub(super) fn handle_listing(&mut self, datagram: &Datagram<'_>) -> Result<(), &'static str> {
        let bytes = seal::unchecked(datagram.bytes).unwrap_or(datagram.bytes);
        let notice = Notice::parse(bytes).map_err(|error| error.reason())?;
        if let Notice::Listing(listing, current) = notice {
            if listing.is_over {
                self.search.forget_leader(datagram.from);
            }
            self.directory
                .handle_listing(listing, current, datagram.from, datagram.arrived);
            self.has_listings = true;
        }
        Ok(())
    }
}

// These block.
impl Transport {
    /// Queries the directory until `is_enough` returns true, for at most a quarter of a second. Other datagrams go to `take`.
    pub fn survey(
        &mut self,
        is_enough: impl Fn(&Transport) -> bool,
        mut take: impl FnMut(Datagram<'_>),
    ) {
        for _ in 0..QUERIES {
            self.send_notice(&Notice::Query);
            let until = self.system.now() + QUERY_INTERVAL;
            while self.system.now() < until {
                self.system.sockets.wait(&self.system.waiter, Some(until));
                self.drain(|datagram| {
                    if let Ok(datagram) = datagram {
                        take(datagram);
                    }
                });
                if is_enough(self) || self.system.signals.stop_asked() {
                    return;
                }
            }
        }
    }

    /// Looks up the chosen station's name, if there is one, and tunes to its group.
    pub(super) fn look_up(&mut self, console: &mut dyn Console) {
        let Some(name) = self.target.station.name().map(str::to_owned) else {
            return;
        };
        self.survey(
            |transport| transport.directory.find(&name).is_some(),
            |_| {},
        );
        let group = self.directory.group_for(&name);
        if group != self.group {
            if self.directory.find(&name).is_none() {
                console.note(&format!(
                    "another station uses the group {}, so {name} uses the next one",
                    self.group
                ));
            }
            self.tune(group);
        }
    }
}
