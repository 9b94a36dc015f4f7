//! Advertising of the station, and this node's part in the search for stations without multicast.
//!
//! The leader lists the station in lanradio's directory, announces it to players by SAP, and answers the nodes that search for it.

use std::time::Duration;

use crate::features::station::artwork::ArtworkIndex;
use crate::features::station::listing::current;
use crate::network::search::{Activity, Destination};
use crate::network::transport::{Platform, Route, Transport};
use lanradio_core::engine::Engine;
use lanradio_core::site::Site;
use lanradio_core::station::Node;
use lanradio_core::station::directory::LIST_EVERY;
use lanradio_wire::control::{MAX_NAME_BYTES, MAX_TEXT_BYTES, State};
use lanradio_wire::directory::song::Current;
use lanradio_wire::directory::{Listing, is_same_name};
use lanradio_wire::search::{Here, SearchMessage};
use lanradio_wire::time::Instant;
use lanradio_wire::{clip, sap};

/// The shortest interval between a leader's answers to queries. Each answer reaches all nodes that have asked.
const ANSWER_EVERY: Duration = Duration::from_millis(50);

/// The state of advertising.
#[derive(Default)]
pub(crate) struct Advertiser {
    /// The latest listing and when it was sent, while this node leads.
    listed: Option<(Listing, Instant)>,
    announce_at: Instant,
    /// The station has been announced by SAP. A unicast-only station is not, because players cannot receive it.
    is_announced: bool,
}

impl Advertiser {
    /// Sends the listings and announcements that are due. `is_off` is true for a room that wants no station.
    pub(crate) fn handle_timeout(
        &mut self,
        transport: &mut Transport<impl Platform>,
        engine: &Engine,
        artwork: &ArtworkIndex,
        is_off: bool,
    ) {
        self.list(transport, engine, artwork);
        let now = transport.now();
        transport
            .search
            .set_activity(activity(transport, engine, is_off), now);
        while let Some((to, here)) = transport.search.poll_announcement() {
            let listing = listing(transport, engine);
            transport.send_search(to, &SearchMessage::Here(here).to_bytes());
            transport.send_listing(to, &listing, &current(engine.node(), artwork));
        }
    }

    /// Repeats the search's queries and announcements, and asks for a new listing if the song has changed, has been paused or has jumped,
    /// because the other computers of the site show that. Call it once a second.
    pub(crate) fn handle_tick(
        &self,
        transport: &mut Transport<impl Platform>,
        node: &Node,
        artwork: &ArtworkIndex,
        site: &Site,
    ) {
        let now = transport.now();
        let is_waiting = node.followed_term().is_none();
        let heard = site
            .all_neighbours()
            .filter(|other| is_waiting && other.is_heard_on_group(now));
        transport.search.hosts.waiting_with = heard.map(|other| other.addr.ip()).collect();
        transport.search.handle_tick(now);
        transport.flush_search();
        if let Some((listed, _)) = &self.listed {
            let playing = node.playing();
            let title = playing
                .as_ref()
                .map_or("", |song| clip(&song.title, MAX_TEXT_BYTES));
            let known = transport.directory.get(listed.group, listed.station);
            let is_known = known.is_some_and(|known| known.predicts(&current(node, artwork), now));
            transport.is_queried |= listed.title != title || !is_known;
        }
    }

    /// Forgets the listing after a move to another station. The successor lists the old station, or it has been withdrawn already.
    pub(crate) fn forget_station(&mut self) {
        self.listed = None;
    }

    /// Lists and announces the station when due, if this node leads it or plays solo. Withdraws the listing when the station ends.
    fn list(
        &mut self,
        transport: &mut Transport<impl Platform>,
        engine: &Engine,
        artwork: &ArtworkIndex,
    ) {
        let node = engine.node();
        let now = transport.now();
        if !matches!(node.state(), Some(State::Playing | State::Idle)) && !node.is_solo() {
            // After a handover the station continues, and the successor announces it.
            let has_ended = node.state().is_some() || node.followed_term().is_none();
            if let Some((listing, _)) = self.listed.take().filter(|_| has_ended) {
                let listing = Listing {
                    is_over: true,
                    ..listing
                };
                publish(&listing, Current::Nothing, self.is_announced, transport);
                transport.send_listing(Destination::Broadcast, &listing, &Current::Nothing);
            }
            return;
        }
        let listed_at = self.listed.as_ref().map(|(_, at)| *at);
        let is_due = listed_at.is_none() || now >= self.announce_at;
        if is_due || transport.is_queried && listed_at.is_some_and(|at| now >= at + ANSWER_EVERY) {
            let listing = listing(transport, engine);
            self.is_announced = !engine.is_unicast_only();
            publish(
                &listing,
                current(node, artwork),
                is_due && self.is_announced,
                transport,
            );
            self.listed = Some((listing, now));
            transport.is_queried = false;
        }
        if is_due {
            self.announce_at = now + LIST_EVERY;
        }
    }
}

/// Tells the engine which leaders were found, and which computers on this network have asked for one.
pub(crate) fn pass_contacts(transport: &mut Transport<impl Platform>, engine: &mut Engine) {
    let now = transport.now();
    while let Some((leader, station)) = transport.search.poll_contact() {
        engine.handle_contact(leader, station, now);
    }
    while let Some(asker) = transport.poll_asker() {
        // Only the leader handles requests to stop the music.
        let local = transport.system.local_networks();
        if engine.node().term().is_some() && local.contains((asker, 0).into()) {
            engine.note_asker(asker, now);
        }
    }
}

/// The station's name; empty for the unnamed station.
pub(crate) fn station_name<'a>(transport: &'a Transport<impl Platform>, node: &Node) -> &'a str {
    let station = node.config().station;
    let listed = transport.directory.name_of(transport.group, station);
    // Prefer the founder's spelling, because players would take a different one for another station.
    match (transport.target.station.name(), listed) {
        (Some(chosen), Some(listed)) if is_same_name(chosen, listed) => listed,
        (chosen, listed) => chosen.or(listed).unwrap_or_default(),
    }
}

fn listing(transport: &Transport<impl Platform>, engine: &Engine) -> Listing {
    let node = engine.node();
    let (title, artist) = node
        .playing()
        .map(|song| (song.title, song.artist))
        .unwrap_or_default();
    Listing {
        name: clip(station_name(transport, node), MAX_NAME_BYTES).into(),
        group: transport.group,
        station: node.config().station,
        leader: transport.name.clone(),
        title: clip(&title, MAX_TEXT_BYTES).into(),
        artist: clip(&artist, MAX_TEXT_BYTES).into(),
        listeners: u16::try_from(engine.listener_count()).unwrap_or(u16::MAX),
        has_key: transport.target.passphrase.is_some(),
        is_over: false,
    }
}

fn activity(transport: &Transport<impl Platform>, engine: &Engine, is_off: bool) -> Activity {
    let node = engine.node();
    let awaits_quorum = node.awaits_quorum();
    if awaits_quorum || matches!(node.state(), Some(State::Playing | State::Idle)) {
        return Activity::Leading {
            here: Here {
                group: transport.group,
                station: node.config().station,
                is_unicast_only: engine.is_unicast_only(),
            },
            doubts_multicast: awaits_quorum || engine.uses_unicast(),
        };
    }
    match node.leader().filter(|_| !node.is_leader_overdue()) {
        // A bridge passes on its leader's id, but does not answer queries.
        Some((_, at)) => Activity::Following((!node.is_behind_bridge()).then_some(at)),
        None if is_off => Activity::Following(None),
        None => Activity::Waiting,
    }
}

fn publish(
    listing: &Listing,
    current: Current,
    to_players: bool,
    transport: &mut Transport<impl Platform>,
) {
    transport.publish_listing(listing, current);
    if to_players {
        let announcement = sap::announcement(
            &listing.name,
            listing.group,
            transport.config.ttl.into(),
            listing.is_over,
        );
        for to in sap::destinations(listing.group) {
            // If this fails, players get the next announcement.
            let _ = transport.system.send(Route::To(to), &announcement);
        }
    }
}
