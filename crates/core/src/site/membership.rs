//! The site that a node belongs to, and which of two sites gives way when they meet.
//!
//! A node that was set up on a desk, or in another building, has rules and settings that were never meant for this building. Stamps cannot
//! detect that, so each site has an id, and no field passes between different ids. A site with rules, playlists or radios never gives
//! way. Where it is in doubt which site is the building, the two stay apart until somebody decides.
//!
//! A site's rank only rises, and travels with its id. So two sites never both give way, whichever of their nodes are running.
//!
//! A single box of a larger site is either the first of its building to boot, or has been brought from another building. Neither side
//! gives way until the rest of its site has had time to boot.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use super::document::{Document, RULES};
use super::saved;
use super::schema::{self, Row};
use lanradio_wire::NodeId;
use lanradio_wire::site::{Field, Identity, Key, Presence, Stamp};

/// A site counts as established if it is this many minutes older than the other, because it was then in use before the other was set up.
const ESTABLISHED_MIN: u32 = 24 * 60;
const MINUTE_US: u64 = 60_000_000;
/// The computers of one building boot within this time of each other.
pub(super) const BOOTED_WITHIN: Duration = Duration::from_secs(120);

/// The running nodes of two sites have heard each other within this time.
pub(super) const MERGES_WITHIN: Duration = Duration::from_secs(5);

/// A site that has running nodes on this network.
#[derive(Clone, Copy, Debug)]
pub(super) struct RunningSite {
    pub(super) identity: Identity,
    /// How many of its residents are running.
    pub(super) running: u16,
    /// It has rules, playlists or radios.
    pub(super) has_saved: bool,
    /// How many of its running nodes have a speaker.
    pub(super) speakers: usize,
}

impl RunningSite {
    /// The sites of these nodes, by their ids.
    pub(super) fn of<'a>(nodes: impl Iterator<Item = &'a Presence>) -> BTreeMap<u64, RunningSite> {
        let mut sites = BTreeMap::new();
        for node in nodes {
            let Some(identity) = node.identity else {
                continue;
            };
            let site = sites.entry(identity.id).or_insert(RunningSite {
                identity,
                running: 0,
                has_saved: false,
                speakers: 0,
            });
            site.has_saved |= node.has_saved;
            site.speakers += usize::from(node.speaker.is_some());
            site.running = site.running.saturating_add(node.is_resident.into());
            let known = &mut site.identity;
            known.residents = known.residents.max(identity.residents).max(site.running);
            known.has_settings |= identity.has_settings;
            known.since_min = known.since_min.min(identity.since_min);
        }
        sites
    }

    /// Whether this site's residents have to join `other`, which they have been hearing for `heard_for`.
    pub(super) fn yields_to(
        &self,
        other: &RunningSite,
        heard_for: Duration,
        time_us: Option<u64>,
    ) -> bool {
        if self.has_saved || other.running == 0 {
            return self.adopts(other, time_us);
        }
        // The rest of the other site may be about to be heard.
        let is_new_box = self.is_blank() && self.identity.residents == 1;
        if other.may_be_stray() && !is_new_box && heard_for < MERGES_WITHIN {
            return false;
        }
        // Computers that have just booted may not have the time yet, on which the age of a site depends.
        let needs_time = self.identity.since_min != u32::MAX
            && (other.has_saved
                || self.is_established(other, Some(0)) != self.is_established(other, None));
        if time_us.is_none() && needs_time && heard_for < BOOTED_WITHIN {
            return false;
        }
        let is_old = is_old(self.identity, time_us);
        let has_settings = self.identity.has_settings;
        let is_in_use = has_settings || is_old || !self.is_lone_box();
        let may_be_host = other.may_be_stray() && is_in_use || has_settings && is_old;
        let is_from_desk = !has_settings || self.identity.since_min > other.identity.since_min;
        if other.has_saved {
            !may_be_host && (is_from_desk || other.overrules(self, heard_for))
        } else {
            let is_kept = !has_settings || self.is_established(other, time_us);
            let would_lose = may_be_host && !is_kept && other.identity.has_settings;
            !would_lose && other.overrules(self, heard_for)
        }
    }

    /// Whether this site is a new box, which becomes the first resident of `other`.
    pub(super) fn adopts(&self, other: &RunningSite, time_us: Option<u64>) -> bool {
        let is_new_box =
            self.is_blank() && self.identity.residents == 1 && !is_old(self.identity, time_us);
        is_new_box && other.identity.residents == 0 && !other.is_blank()
    }

    /// Whether the nodes of this site, which has no running resident, have to follow `other`.
    pub(super) fn follows(&self, other: &RunningSite) -> bool {
        let never_had_resident = self.identity.residents == 0;
        if other.running > 0 {
            // Several rooms with rules of their own are a building, not a visitor.
            return !(never_had_resident && self.has_saved && self.speakers > 1);
        }
        let order = |site: &RunningSite| (!site.is_blank(), site.identity.id);
        never_had_resident
            && other.identity.residents == 0
            && self.is_blank()
            && order(other) > order(self)
    }

    /// Whether it has neither settings nor anything saved.
    pub(super) fn is_blank(&self) -> bool {
        !self.has_saved && !self.identity.has_settings
    }

    /// Whether this site, which yields to `other`, is the building itself, so that its choices and its address must last. An example is a
    /// café with one node, which is joined by two new nodes that were set up together.
    pub(super) fn is_established(&self, other: &RunningSite, time_us: Option<u64>) -> bool {
        let older_by_min = other
            .identity
            .since_min
            .checked_sub(self.identity.since_min);
        let is_older = |by_min| by_min > ESTABLISHED_MIN || is_new(other.identity, time_us);
        other.running == 0
            || other.may_be_stray() && other.is_blank()
            || !other.has_saved && older_by_min.is_some_and(is_older)
    }

    /// Whether it is a single box of a larger site.
    pub(super) fn may_be_stray(&self) -> bool {
        self.is_lone_box() && self.identity.residents > 1
    }

    /// Whether this site ranks before `own`, which has been hearing it for `heard_for`.
    fn overrules(&self, own: &RunningSite, heard_for: Duration) -> bool {
        if heard_for >= BOOTED_WITHIN {
            return self.precedence() > own.precedence();
        }
        let is_at_stake = !(self.is_blank() && own.is_blank());
        let may_be_stray = is_at_stake && self.is_lone_box() && own.identity.residents > 1;
        !may_be_stray && rank(&self.identity) > rank(&own.identity)
    }

    /// Orders sites whose computers have all had time to boot. Several running boxes beat a single one of any rank.
    pub(super) fn precedence(&self) -> impl Ord + use<> {
        (self.running > 0, !self.is_lone_box(), rank(&self.identity))
    }

    fn is_lone_box(&self) -> bool {
        self.running <= 1
    }
}

/// Whether a document has rules, playlists or radios.
pub(super) fn has_saved(document: &Document) -> bool {
    document.column(RULES, "rule").next().is_some() || saved::has_any(document)
}

/// Whether a field is a setting of the whole site.
pub(super) fn is_site_wide(key: &Key) -> bool {
    key.row == schema::SITE && [schema::SETTINGS, schema::TIMETABLE].contains(&key.table.as_str())
}

/// The identity of a new site.
pub(super) fn found(id: u64, residents: u16) -> Identity {
    Identity {
        id,
        residents,
        has_settings: false,
        since_min: u32::MAX,
    }
}

/// The identity of a site that release 0.1.2 has stored; `None` if it has no residents. All such sites share one id, because their files
/// cannot distinguish another building from a spare node that has missed some changes.
pub(super) fn inherit(stored: &Document) -> Option<Identity> {
    let residents = Row::residents(stored).count();
    (residents > 0).then(|| Identity {
        residents: u16::try_from(residents).unwrap_or(u16::MAX),
        since_min: 0,
        ..found(0, 0)
    })
}

/// `own`, with what this node's document and clock add to it.
pub(super) fn updated(mut own: Identity, document: &Document, time_us: Option<u64>) -> Identity {
    let keys = [schema::SETTINGS, schema::TIMETABLE]
        .into_iter()
        .flat_map(|table| document.keys(table));
    let mut settings = keys
        .filter(|key| is_site_wide(key))
        .filter_map(|key| document.field(key));
    own.has_settings = own.has_settings || settings.any(|field| field.stamp.counter > 0);
    if let Some(now_min) = time_us.and_then(|us| u32::try_from(us / MINUTE_US).ok()) {
        own.since_min = own.since_min.min(now_min);
    }
    own
}

/// The site with the greater rank keeps its settings.
fn rank(site: &Identity) -> impl Ord + use<> {
    (
        site.residents,
        site.has_settings,
        Reverse(site.since_min),
        site.id,
    )
}

/// Whether a site is known to be under a day old.
pub(super) fn is_new(site: Identity, time_us: Option<u64>) -> bool {
    let age_min = |now_us: u64| (now_us / MINUTE_US).saturating_sub(site.since_min.into());
    time_us.is_some_and(|now_us| age_min(now_us) < ESTABLISHED_MIN.into())
}

/// Whether a site is known to be over a day old.
fn is_old(site: Identity, time_us: Option<u64>) -> bool {
    time_us.is_some() && !is_new(site, time_us)
}

/// What remains of a field that a site brings to another. A site-wide setting becomes a default, or is dropped like the queues.
///
/// The name and the time zone remain, because they do no harm as defaults. All settings of an established site remain too.
pub(super) fn remnant(key: &Key, field: &Field, is_established: bool) -> Option<Field> {
    if !is_site_wide(key) {
        return (key.table != schema::QUEUES).then(|| field.clone());
    }
    let remains = is_established || key.column == schema::NAME || key.table == schema::TIMETABLE;
    let value = field.value.clone().filter(|_| remains)?;
    // An established site's explicit choice beats a default. Any other remnant loses to every other stamp.
    let stamp = Stamp {
        counter: (is_established && field.stamp.counter > 0).into(),
        author: NodeId(0),
    };
    Some(Field {
        stamp,
        value: Some(value),
    })
}
