//! Advertising of the station and of this node's services.
//!
//! The leader lists the station in lanradio's directory and announces it to players by SAP. Every node offers its own ports
//! to phones by mDNS.

use std::net::IpAddr;
use std::time::Duration;

use super::Driver;
use super::servers::port_for_others;
use crate::discovery::mdns::Responder;
use crate::network::search::Destination;
use crate::network::session::Session;
use lanradio_core::station::directory::LIST_EVERY;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::control::{MAX_NAME_BYTES, MAX_TEXT_BYTES, State};
use lanradio_wire::directory::{Listing, Notice, is_same_name};
use lanradio_wire::mdns::Service;
use lanradio_wire::time::Instant;
use lanradio_wire::{clip, sap};

/// The shortest interval between a leader's answers to queries. Each answer reaches all nodes that have asked.
const ANSWER_EVERY: Duration = Duration::from_millis(50);

/// The state of advertising.
#[derive(Default)]
pub(super) struct Advertiser {
    /// The latest listing and when it was sent, while this node leads.
    listed: Option<(Listing, Instant)>,
    announce_at: Instant,
    /// The station has been announced by SAP. A unicast-only station is not, because players cannot receive it.
    is_announced: bool,
    /// The mDNS responder, with the interface index and address that it was started on. The inner `None` means that it failed to start.
    responder: Option<((u32, IpAddr), Option<Responder>)>,
}

impl Advertiser {
    /// Forgets the listing after a move to another station. The successor lists the old station, or it has been withdrawn already.
    pub(super) fn forget_station(&mut self) {
        self.listed = None;
    }
}

impl Driver<'_> {
    /// Requests a new listing if the song has changed, because the web pages of other stations show it. Call it once a second.
    pub(super) fn check_listing(&mut self) {
        if let Some((listed, _)) = &self.advertiser.listed {
            let playing = self.participant.member.engine.node.playing();
            let title = playing
                .as_ref()
                .map_or("", |song| clip(&song.title, MAX_TEXT_BYTES));
            self.session.is_queried |= listed.title != title;
        }
    }

    /// Lists and announces the station when due, if this node leads it. Withdraws the listing when the station ends.
    pub(super) fn advertise(&mut self) {
        let node = &self.participant.member.engine.node;
        let now = self.now();
        if !matches!(node.state(), Some(State::Playing | State::Idle)) {
            // After a handover the station continues, and the successor announces it.
            let has_ended = node.state().is_some() || node.followed_term().is_none();
            if let Some((listing, _)) = self.advertiser.listed.take().filter(|_| has_ended) {
                let listing = Listing {
                    is_over: true,
                    ..listing
                };
                publish(&listing, self.advertiser.is_announced, &mut self.session);
                self.session.send_listing(Destination::Broadcast, &listing);
            }
            return;
        }
        let listed_at = self.advertiser.listed.as_ref().map(|(_, at)| *at);
        let is_due = listed_at.is_none() || now >= self.advertiser.announce_at;
        if is_due || self.session.is_queried && listed_at.is_some_and(|at| now >= at + ANSWER_EVERY)
        {
            let listing = self.listing();
            self.advertiser.is_announced = !self.participant.member.engine.is_unicast_only();
            publish(
                &listing,
                is_due && self.advertiser.is_announced,
                &mut self.session,
            );
            self.advertiser.listed = Some((listing, now));
            self.session.is_queried = false;
        }
        if is_due {
            self.advertiser.announce_at = now + LIST_EVERY;
        }
    }

    /// Advertises this node's services by mDNS. Call it once a second.
    pub(super) fn offer_services(&mut self) {
        let session = &self.session;
        if !self.servers.has_remote_controls() || session.sockets.interface().loopback {
            self.advertiser.responder = None;
            return;
        }
        let interface = session.sockets.interface();
        let address = session.sockets.local_addr().ip();
        let here = (interface.index, address);
        let (instance, services) = self.services();
        self.advertiser.responder.take_if(|(at, _)| *at != here);
        let (_, responder) = self.advertiser.responder.get_or_insert_with(|| {
            let report = |error| {
                self.console.detail(&format!(
                    "phones will not discover this computer automatically: {error}"
                ))
            };
            (
                here,
                Responder::start(&self.servers.event_loop, interface, address)
                    .map_err(report)
                    .ok(),
            )
        });
        if let Some(responder) = responder {
            responder.offer(instance, services);
        }
    }

    /// The station's name; empty for the unnamed station.
    fn station_name(&self) -> &str {
        let session = &self.session;
        let station = self.participant.member.engine.node.config().station;
        let listed = session.directory.name_of(session.group, station);
        // Prefer the founder's spelling, because players would take a different one for another station.
        match (session.target.station.name(), listed) {
            (Some(chosen), Some(listed)) if is_same_name(chosen, listed) => listed,
            (chosen, listed) => chosen.or(listed).unwrap_or_default(),
        }
    }

    pub(super) fn listing(&self) -> Listing {
        let session = &self.session;
        let node = &self.participant.member.engine.node;
        let (title, artist) = node
            .playing()
            .map(|song| (song.title, song.artist))
            .unwrap_or_default();
        Listing {
            name: clip(self.station_name(), MAX_NAME_BYTES).into(),
            group: session.group,
            station: node.config().station,
            leader: session.name.clone(),
            title: clip(&title, MAX_TEXT_BYTES).into(),
            artist: clip(&artist, MAX_TEXT_BYTES).into(),
            listeners: u16::try_from(self.participant.member.engine.listener_count())
                .unwrap_or(u16::MAX),
            has_key: session.target.passphrase.is_some(),
            is_over: false,
        }
    }

    fn services(&self) -> (String, Vec<Service>) {
        let session = &self.session;
        let node = &self.participant.member.engine.node;
        let own = session.sockets.local_addr().ip();
        let name = sanitize(self.station_name());
        let instance = format!(
            "{} on {}",
            if name.is_empty() { "lanradio" } else { &name },
            session.name
        );
        let role = match node.term() {
            Some(_) => "leader",
            None if node.config().standby => "standby",
            None => "listener",
        };
        let about = vec![
            format!("station={name}"),
            format!("group={}", session.group),
            format!("version={}", crate::version::VERSION),
            format!("role={role}"),
            format!("key={}", session.target.passphrase.is_some()),
        ];
        let page = self.servers.page().local_addr();
        // The first service is used to resolve name conflicts, so it must be the one that always exists.
        let all = [
            ("_http._tcp.local", Some(page), vec!["path=/".into()]),
            (
                "_lanradio._tcp.local",
                node.followed_term().map(|_| self.servers.api.local_addr()),
                about,
            ),
            (
                "_mpd._tcp.local",
                self.servers.mpd.as_ref().map(|mpd| mpd.local_addr()),
                Vec::new(),
            ),
        ];
        let reached = all.into_iter().filter_map(|(kind, at, text)| {
            let port = port_for_others(at?, own);
            (port != 0).then_some(Service { kind, port, text })
        });
        (instance, reached.collect())
    }
}

fn publish(listing: &Listing, to_players: bool, session: &mut Session) {
    session.send_notice(&Notice::Listing(listing.clone()));
    session
        .directory
        .handle_listing(listing.clone(), session.clock.now());
    if to_players {
        let announcement = sap::announcement(
            &listing.name,
            listing.group,
            session.config.ttl.into(),
            listing.is_over,
        );
        for to in sap::destinations(listing.group) {
            // If this fails, players get the next announcement.
            let _ = session.sockets.send_to(to, &announcement);
        }
    }
}
