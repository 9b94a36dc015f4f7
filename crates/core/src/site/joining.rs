//! Founding, joining and visiting a site.
//!
//! This applies the rules in `membership` to a [`Site`]. A resident that joins another site gives its own up. Any other node only visits:
//! it puts aside what it has stored, and returns to that once the residents are gone.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::document::{Document, HISTORY, PLAYLISTS, RADIOS, RENAMES, RULES, is_kept};
use super::journal::Journal;
use super::membership::{self, BOOTED_WITHIN, MERGES_WITHIN, RunningSite};
use super::merges::Replacement;
use super::schema::{SPEAKERS, STATIONS};
use super::{Neighbour, Output, Refusal, SETTLES_AFTER, Site, hash, origins};
use lanradio_wire::site::{Field, Identity, Key};
use lanradio_wire::time::Instant;

/// How long a node that was told to join another site calls the rest of its own to follow.
const CALLS_FOR: Duration = Duration::from_secs(15);

/// The stored site of a node that is visiting another.
#[derive(Debug)]
pub(super) struct Home {
    identity: Identity,
    document: Document,
    journal: Journal,
}

/// What a node knows of its meetings with other sites.
#[derive(Debug, Default)]
pub(super) struct Meeting {
    /// Since when nodes of another site have been running beside this one.
    since: Option<Instant>,
    /// When this process founded a site, if it has.
    founded_at: Option<Instant>,
    /// When [`Presence::left`](lanradio_wire::site::Presence::left) ends.
    calls_until: Instant,
    /// The site that this node was in before it followed the present one.
    came_from: Option<u64>,
    /// When its site last had a running resident.
    had_resident_at: Instant,
}

impl Site {
    /// Makes this node, and the running nodes of its site, join the other site on this network.
    ///
    /// # Errors
    /// If there is none.
    pub fn join_other_site(&mut self, now: Instant) -> Result<(), Refusal> {
        self.now = self.now.max(now);
        let (own, others) = self.running_sites();
        let (own, other) = own.zip(best(&others)).ok_or(Refusal::NoOtherSite)?;
        self.presence.left = Some(own.identity.id);
        self.meeting.calls_until = self.now + CALLS_FOR;
        self.give_up(&own, &other);
        Ok(())
    }

    /// The nodes that keep another site apart from this one: its residents, or all of its nodes if neither site has ever had one.
    pub fn nodes_apart(&self) -> impl Iterator<Item = &Neighbour> {
        let own = self.presence.identity;
        let is_lasting = self
            .meeting
            .since
            .is_some_and(|since| self.now >= since + MERGES_WITHIN);
        let is_plain = |site: Option<Identity>| site.is_some_and(|site| site.residents == 0);
        let others = self
            .neighbours
            .iter()
            .filter(move |node| is_lasting && !node.is_of_site(own));
        others.filter(move |node| {
            node.presence.is_resident || is_plain(own) && is_plain(node.presence.identity)
        })
    }

    /// Whether this node's site seems to have been carried into the building of another, whose music it must leave alone.
    pub fn is_newcomer(&self) -> bool {
        let (Some(own), others) = self.running_sites() else {
            return false;
        };
        let seniority = |site: &RunningSite| {
            let nodes = self.neighbours.iter().filter(|node| {
                node.presence
                    .identity
                    .is_some_and(|its| its.id == site.identity.id)
            });
            let own_age =
                (site.identity.id == own.identity.id).then(|| self.now.since(self.started));
            let age = nodes.map(|node| node.age(self.now)).chain(own_age).max();
            (site.running, !site.may_be_stray(), age)
        };
        others
            .values()
            .any(|other| other.running > 0 && seniority(other) > seniority(&own))
    }

    /// Joins or visits the site that the rules prefer, or founds one if there is none.
    pub(super) fn review_identity(&mut self) {
        if self.now >= self.meeting.calls_until {
            self.presence.left = None;
        }
        let (own, others) = self.running_sites();
        let is_settled = self.is_settled(self.now);
        match (own, best(&others)) {
            (Some(_), _) if self.is_reading() => {}
            (Some(mut own), _) => {
                own.identity = membership::updated(own.identity, &self.document, self.time_us());
                self.set_identity(own.identity);
                // A node that has not settled may not know its own site's current rank yet.
                if is_settled {
                    self.meet(&own, &others);
                }
            }
            // A laptop has come with the site of a building whose residents are not here.
            (None, Some(site))
                if site.running == 0
                    && site.identity.residents > 0
                    && self.now >= self.started + MERGES_WITHIN =>
            {
                self.set_identity(self.new_identity(0));
            }
            (None, Some(site)) => self.set_identity(site.identity),
            (None, None) if is_settled && self.presence.is_resident => {
                self.meeting.founded_at = Some(self.now);
                self.set_identity(self.new_identity(1));
            }
            (None, None) => {}
        }
    }

    pub(super) fn set_identity(&mut self, identity: Identity) {
        if let Some(journal) = &mut self.journal {
            journal.set_identity(identity);
        }
        let before = self.presence.identity.replace(identity);
        // A change in the number of residents triggers no early beacon. All nodes see it at the same moment, so their beacons would be
        // synchronised from then on.
        let residents = identity.residents;
        let before = before.map(|before| Identity {
            residents,
            ..before
        });
        if before != Some(identity) {
            self.beacons.handle_news();
            self.revision += 1;
        }
    }

    /// The identity of a new site. Nodes that have heard each other choose the same id, so they are one site even if the network
    /// splits before they have exchanged ids.
    pub(super) fn new_identity(&self, residents: u16) -> Identity {
        let founder = self
            .neighbours()
            .filter(|node| node.presence.identity.is_none())
            .map(|node| node.process)
            .fold(self.process, Ord::min);
        membership::found(hash(&founder), residents)
    }

    /// Changes to another site, and returns the document of the present one.
    pub(super) fn replace_document(&mut self, document: Document, identity: Identity) -> Document {
        let former = std::mem::replace(&mut self.document, document);
        self.saved.take();
        self.meeting.since = None;
        self.set_identity(identity);
        self.handle_change();
        former
    }

    /// This node's site, and the others by their ids.
    fn running_sites(&self) -> (Option<RunningSite>, BTreeMap<u64, RunningSite>) {
        let others = self.neighbours.iter().map(|node| &node.presence);
        let mut sites = RunningSite::of(others.chain([&self.presence]));
        (
            self.presence.identity.and_then(|own| sites.remove(&own.id)),
            sites,
        )
    }

    fn meet(&mut self, own: &RunningSite, others: &BTreeMap<u64, RunningSite>) {
        if others.is_empty() {
            self.meeting.since = None;
        } else {
            self.meeting.since.get_or_insert(self.now);
        }
        if own.running > 0 {
            self.meeting.had_resident_at = self.now;
        }
        let is_at_rest = self.journal.as_ref().is_none_or(Journal::is_at_rest);
        if self.pending.needs_disk() || !self.presence.is_resident && !is_at_rest {
            return;
        }
        let called_to = self
            .neighbours
            .iter()
            .filter(|node| node.presence.left == Some(own.identity.id))
            .find_map(|node| others.get(&node.presence.identity?.id));
        let heard_for = self.now.since(self.meeting.since.unwrap_or(self.now));
        match (called_to, best(others)) {
            (Some(other), _) => self.give_up(own, other),
            (None, Some(other)) if self.presence.is_resident => {
                self.join_if_overruled(own, &other, heard_for)
            }
            (None, _) if own.running == 0 => self.visit(own, others, heard_for),
            (None, _) => {}
        }
    }

    /// Lets a node whose site has no running resident follow another site that has one, or return to its own.
    fn visit(
        &mut self,
        own: &RunningSite,
        others: &BTreeMap<u64, RunningSite>,
        heard_for: Duration,
    ) {
        let awaits_adoption =
            |other: &RunningSite| other.adopts(own, self.time_us()) && heard_for < MERGES_WITHIN;
        let former = self.meeting.came_from.and_then(|id| others.get(&id));
        let followed = others
            .values()
            .filter(|other| own.follows(other) && !awaits_adoption(other));
        let host = followed.max_by_key(|other| other.precedence()).or(former);
        let is_over = self.neighbours().all(|node| node.presence.is_host)
            || self.now >= self.meeting.had_resident_at + BOOTED_WITHIN;
        let is_due =
            |home: &mut Home| host.map_or(is_over, |host| host.identity.id == home.identity.id);
        if let Some(home) = self.home.take_if(is_due) {
            self.meeting.came_from = None;
            self.journal = Some(home.journal);
            self.replace_document(home.document, home.identity);
        } else if let Some(host) = host {
            self.meeting.came_from = (host.running > 0).then_some(own.identity.id);
            self.meeting.had_resident_at = self.now;
            let journal = self.journal.take();
            let document = self.replace_document(Document::default(), host.identity);
            if let Some(journal) = journal {
                let identity = own.identity;
                self.home = Some(Home {
                    identity,
                    document,
                    journal,
                });
            }
        }
    }

    fn join_if_overruled(&mut self, own: &RunningSite, other: &RunningSite, heard_for: Duration) {
        let time_us = self.time_us();
        // Computers that were set up elsewhere may be meant to replace some here, whichever site yields.
        if own.identity.since_min >= other.identity.since_min
            || membership::is_new(own.identity, time_us)
        {
            self.arrived_at = Some(self.now);
        }
        if own.yields_to(other, heard_for, time_us) {
            self.give_up(own, other);
        }
    }

    /// Joins the other site for good.
    fn give_up(&mut self, own: &RunningSite, other: &RunningSite) {
        // A single box of a larger site leaves its other rooms behind, unless it is all that is left of a building that gets new boxes.
        let brings_all = !own.has_saved && (!own.may_be_stray() || other.is_blank());
        let is_established = brings_all && own.is_established(other, self.time_us());
        // Nodes that start together may each found a site before they meet. Nobody has seen the addresses of those that yield at once.
        let is_fleeting = self
            .meeting
            .founded_at
            .is_some_and(|at| self.now < at + SETTLES_AFTER);
        let addresses = self
            .origins()
            .into_iter()
            .filter(|_| is_established && !is_fleeting);
        let addresses = addresses
            .map(|origin| origins::addition(origin, other.identity))
            .collect();
        let nodes = self
            .all_neighbours()
            .map(|node| &node.presence)
            .chain([&self.presence]);
        let running =
            BTreeSet::from_iter(nodes.filter_map(|node| Some(node.speaker?.id.to_string())));
        let is_brought = |key: &Key| match key.table.as_str() {
            SPEAKERS if running.contains(&key.row) => true,
            SPEAKERS | STATIONS | "sounds" => brings_all,
            // These have only tombstones and renames, which would apply to the other site's things of the same names.
            HISTORY | PLAYLISTS | RADIOS | RULES | RENAMES => false,
            _ => brings_all && (!other.has_saved || membership::is_site_wide(key)),
        };
        let is_lost = |(key, field): (&Key, &Field)| {
            is_kept(&key.table) && field.value.is_some() && !is_brought(key)
        };
        let needs_backup = !own.is_blank() || self.document.fields().any(is_lost);
        let mut brought = Document::default();
        for (key, field) in self.document.fields() {
            let kept = is_brought(key).then_some(field);
            match kept.and_then(|field| membership::remnant(key, field, is_established)) {
                Some(remnant) => _ = brought.merge(key, &remnant),
                None if membership::is_site_wide(key) && field.value.is_some() => {
                    let replacement = Replacement {
                        key: key.clone(),
                        before: field.value.clone(),
                        after: None,
                    };
                    self.outputs.push_back(Output::Replaced(replacement));
                }
                None => {}
            }
        }
        let former = self.replace_document(brought, other.identity);
        self.assume(addresses);
        if self.journal.is_some() && needs_backup {
            self.outputs
                .push_back(Output::GivenUp(Box::new(former), own.identity));
        }
    }
}

fn best(sites: &BTreeMap<u64, RunningSite>) -> Option<RunningSite> {
    sites.values().copied().max_by_key(RunningSite::precedence)
}
