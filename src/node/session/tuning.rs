//! Lookup of a station's multicast group in the directory.
//!
//! With a passphrase, listings pass through the gate like all other packets, so an outsider cannot redirect a listener.

use std::net::SocketAddr;
use std::time::Duration;

use super::Session;
use crate::console::Console;
use lanradio_core::engine::Datagram;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::directory::{Notice, directory_of};
use lanradio_wire::{Channel, seal};

/// The directory is asked so often, and so long after each other: questions and answers get lost.
const QUERIES: u32 = 4;
const ASK_AGAIN: Duration = Duration::from_millis(60);

impl Session {
    /// Asks what is on air, until `is_enough` or for a quarter of a second. What else comes meanwhile goes to `take`.
    pub fn survey(
        &mut self,
        is_enough: impl Fn(&Session) -> bool,
        mut take: impl FnMut(Datagram<'_>),
    ) {
        for _ in 0..QUERIES {
            self.send_notice(&Notice::Query);
            let until = self.clock.now() + ASK_AGAIN;
            while self.clock.now() < until {
                self.sockets.wait(&self.waiter, Some(until));
                self.drain(|datagram| datagram.into_iter().for_each(&mut take));
                if is_enough(self) || self.signals.stop_asked() {
                    return;
                }
            }
        }
    }

    /// Says something on the directory's group; a query also goes out without multicast. It is all said again, so a failure is not told.
    pub fn send_notice(&mut self, notice: &Notice) {
        let bytes = match notice {
            Notice::Query => notice.to_bytes(),
            Notice::Listing(_) => self.seal(Channel::Directory, None, notice.to_bytes()),
        };
        let _unheard = self.sockets.send_to(directory_of(self.group), &bytes);
        if *notice == Notice::Query {
            self.search.ask(self.clock.now());
            self.flush_search();
        }
    }

    /// Goes over to another group.
    pub fn tune(&mut self, group: SocketAddr) {
        for (_, here) in self.search.leaders_of_group() {
            (self.departures).handle_leave(here.station, here.group, self.clock.now());
        }
        self.departures.handle_arrival(group);
        self.sockets.move_to(group);
        self.group = group;
        self.search.set_group(group);
        self.strangers = super::Strangers::default();
        self.tell_gate();
    }

    /// A sentence on the stations with other names, if there are some.
    pub fn other_stations(&self) -> Option<String> {
        let names = self.directory.choices();
        let text = format!(
            "named stations are on air: {}; choose one with --station NAME",
            names.join(", ")
        );
        (!names.is_empty()).then(|| sanitize(&text))
    }

    /// Goes to the station of the name that was chosen, if one was.
    pub(super) fn look_up(&mut self, console: &mut dyn Console) {
        let Some(name) = self.target.station.name().map(str::to_owned) else {
            return;
        };
        self.survey(|session| session.directory.find(&name).is_some(), |_| {});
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

    pub(super) fn hear_listing(&mut self, datagram: &Datagram<'_>) {
        let bytes = seal::unchecked(datagram.bytes).unwrap_or(datagram.bytes);
        if let Ok(Notice::Listing(listing)) = Notice::parse(bytes) {
            if listing.is_over {
                self.search.forget_leader(datagram.from);
            }
            self.directory.handle_listing(listing, datagram.arrived);
            self.has_listings = true;
        }
    }
}
