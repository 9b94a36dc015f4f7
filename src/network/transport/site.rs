//! Sending and receiving of the site's datagrams.
//!
//! They share the directory's sockets and its seal, which does not depend on the station.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{IpAddr, SocketAddr};

use super::strangers::{Mismatch, Stranger};
use super::{Platform, Route, Transport};
use crate::network::search::Destination;
use lanradio_core::engine::Datagram;
use lanradio_core::site::{Output, Site};
use lanradio_wire::control::ControlError;
use lanradio_wire::directory::directory_of;
use lanradio_wire::site::{Body, Packet, SiteId};
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, NodeId, seal};

/// The most messages that are queued for the command. Short-lived commands never take them, so the oldest are dropped.
const MAX_WAITING: usize = 1_024;
/// The most strangers that are remembered.
const MAX_STRANGERS: usize = 16;

/// A message of this site that has passed the passphrase check.
#[derive(Debug)]
pub(crate) struct SiteMessage {
    pub(crate) from: SocketAddr,
    pub(crate) process: NodeId,
    pub(crate) body: Body,
    pub(crate) arrived: Instant,
}

/// The queue of messages received from the site.
#[derive(Debug)]
pub(crate) struct SiteInbox {
    id: SiteId,
    messages: VecDeque<SiteMessage>,
    /// Running nodes whose passphrase differs, each with its station. None of that is authenticated.
    pub(crate) strangers: BTreeMap<Stranger, Option<String>>,
    /// A command with a different passphrase has queried the site.
    pub(crate) is_asked_by_stranger: bool,
}

impl SiteInbox {
    /// Creates the inbox for the site whose unnamed station is on the group `home`.
    pub(super) fn new(home: SocketAddr) -> SiteInbox {
        SiteInbox {
            id: SiteId::of(home),
            messages: VecDeque::new(),
            strangers: BTreeMap::new(),
            is_asked_by_stranger: false,
        }
    }

    /// The oldest waiting message.
    pub(crate) fn poll(&mut self) -> Option<SiteMessage> {
        self.messages.pop_front()
    }

    /// Takes a datagram that was admitted. The error is the reason for rejecting it.
    pub(super) fn handle_datagram(&mut self, datagram: &Datagram<'_>) -> Result<(), &'static str> {
        if seal::unchecked(datagram.bytes).is_some() {
            self.handle_mismatch(datagram, Mismatch::HasKey);
            return Ok(());
        }
        let packet = Packet::parse(datagram.bytes).map_err(|error| match error {
            ControlError::Unknown(_) => error.reason(),
            _ => "site_malformed",
        })?;
        if packet.site == self.id {
            if self.messages.len() >= MAX_WAITING {
                self.messages.pop_front();
            }
            self.messages.push_back(SiteMessage {
                from: datagram.from,
                process: packet.from,
                body: packet.body,
                arrived: datagram.arrived,
            });
        }
        Ok(())
    }

    /// Notes a datagram whose sender has another passphrase, or none.
    pub(super) fn handle_mismatch(&mut self, datagram: &Datagram<'_>, mismatch: Mismatch) {
        let packet = Packet::parse(seal::unchecked(datagram.bytes).unwrap_or(datagram.bytes));
        match packet
            .ok()
            .filter(|packet| packet.site == self.id)
            .map(|packet| packet.body)
        {
            Some(Body::Query) => self.is_asked_by_stranger = true,
            Some(Body::Beacon(beacon)) if self.strangers.len() < MAX_STRANGERS => {
                let at = datagram.from.ip();
                self.strangers
                    .insert(Stranger { at, mismatch }, beacon.presence.station);
            }
            _ => {}
        }
    }
}

/// Whether a datagram, sealed or not, claims to be of a site.
pub(super) fn is_of_site(bytes: &[u8]) -> bool {
    Packet::is_one(seal::unchecked(bytes).unwrap_or(bytes))
}

impl<P: Platform> Transport<P> {
    /// Sends the datagrams that `site` has queued, up to its next output of another kind, and returns that.
    pub(crate) fn send_for_site(&mut self, site: &mut Site) -> Option<Output> {
        loop {
            match site.poll_output()? {
                Output::ToNode(to, body) if !self.system.is_cut_off() => {
                    let sealed = self.seal_for_site(site.process(), body);
                    // Errors are ignored, because the site repeats its messages.
                    let _ = self.system.send(Route::To(to), &sealed);
                }
                Output::ToNode(..) => {}
                Output::ToGroup { body, searches } => {
                    let sealed = self.seal_for_site(site.process(), body);
                    self.send_to_site(&sealed);
                    if searches {
                        self.send_to_hosts(
                            &sealed,
                            &site.all_neighbours().map(|node| node.addr.ip()).collect(),
                        );
                    }
                }
                other => return Some(other),
            }
        }
    }

    /// Asks every node of the site for its beacon.
    pub(crate) fn query_site(&mut self) {
        let sealed = self.seal_for_site(self.node, Body::Query);
        self.send_to_site(&sealed);
        self.send_to_hosts(&sealed, &BTreeSet::new());
    }

    fn send_to_site(&self, sealed: &[u8]) {
        // Errors are ignored, because the site repeats its messages.
        let _ = self
            .system
            .send(Route::To(directory_of(self.group)), sealed);
        self.send_search(Destination::Broadcast, sealed);
    }

    /// Sends to the peers, the remembered computers and those of the station, unless they are `known`.
    fn send_to_hosts(&self, sealed: &[u8], known: &BTreeSet<IpAddr>) {
        for host in self.search.hosts.all().difference(known) {
            self.send_search(Destination::Host(*host), sealed);
        }
    }

    fn seal_for_site(&mut self, from: NodeId, body: Body) -> Vec<u8> {
        let site = self.site.id;
        self.seal(
            Channel::Directory,
            None,
            Packet { site, from, body }.to_bytes(),
        )
    }
}
