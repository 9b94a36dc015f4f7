//! The end of temporary stations that nothing needs any more.
//!
//! A station with a running host is left to that host, because only it knows who listens to its stream. Every other node watches the rest.
//! The node takes an unused station off the list, and records its queue as ended so that no resident resumes it; a host also exits. None of
//! this silences a station that is in use on the other side of a partition: a move to it beats the removal, and the recorded end is not a
//! stop.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::time::Duration;

use lanradio_core::resume::History;
use lanradio_core::site::{Site, View, temporary_stations};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::time::Instant;

/// How long a temporary station stays without a use. That is enough to undo a move, or to tick other rooms.
const UNUSED_FOR: Duration = Duration::from_secs(30);

/// The temporary stations that this node watches.
#[derive(Default)]
pub(super) struct UnusedStations {
    /// When each was last needed.
    needed_at: BTreeMap<String, Instant>,
    has_host_ended: bool,
}

impl UnusedStations {
    /// Ends the stations that have been unused for long enough. `has_rule` says whether the timetable names a station. Call it once a second.
    pub(super) fn handle_tick(
        &mut self,
        site: &mut Site,
        has_rule: impl Fn(&str) -> bool,
        now: Instant,
    ) {
        self.watch(site, now);
        let view = LazyCell::new(|| site.view());
        let mut unused = Vec::new();
        for (name, needed_at) in &mut self.needed_at {
            if has_node(name, site) || has_rule(name) || has_room(name, &view) {
                *needed_at = now;
            } else if now >= *needed_at + UNUSED_FOR {
                unused.push(name.clone());
            }
        }
        for name in unused {
            self.has_host_ended = site.presence().is_host;
            remove(&name, site);
        }
    }

    /// Notes that a client has added music to this node's station, or listens to its stream.
    pub(super) fn handle_use(&mut self, site: &Site, now: Instant) {
        for (name, needed_at) in &mut self.needed_at {
            if is_hosted_here(name, site) {
                *needed_at = now;
            }
        }
    }

    /// Whether this node is a host whose station has ended.
    pub(super) fn has_host_ended(&self) -> bool {
        self.has_host_ended
    }

    /// Updates the stations to watch. A host keeps watching its own, which nodes that could not reach it may have removed.
    fn watch(&mut self, site: &Site, now: Instant) {
        let is_host = site.presence().is_host;
        let listed = temporary_stations(site.document()).map(|(name, _)| name);
        let listed = Vec::from_iter(listed.filter(|name| !is_host || is_hosted_here(name, site)));
        self.needed_at
            .retain(|name, _| is_host || listed.contains(&name.as_str()));
        for name in listed {
            self.needed_at.entry(name.into()).or_insert(now);
        }
    }
}

fn is_hosted_here(station: &str, site: &Site) -> bool {
    let own = site.presence();
    own.is_host
        && own
            .station
            .as_deref()
            .is_some_and(|own| is_same_name(own, station))
}

/// Whether a running node is on the station. For a host, neither itself nor another host counts.
fn has_node(station: &str, site: &Site) -> bool {
    let is_host = site.presence().is_host;
    let nodes = site
        .neighbours()
        .map(|node| &node.presence)
        .chain([site.presence()]);
    nodes
        .filter(|node| !(is_host && node.is_host))
        .filter_map(|node| node.station.as_deref())
        .any(|own| is_same_name(own, station))
}

/// Whether any room is tuned to the station or will return to it, even one that is offline.
fn has_room(station: &str, view: &View) -> bool {
    let mut speakers = view.rooms.iter().flat_map(|room| &room.speakers);
    speakers.any(|speaker| speaker.needs(station))
}

fn remove(station: &str, site: &mut Site) {
    let document = site.document();
    let listings = temporary_stations(document).filter(|(name, _)| is_same_name(name, station));
    let listings = listings.map(|(_, key)| (key, None)).collect();
    let history = History::read(station, |key| document.field(key)?.value.as_ref());
    site.amend(listings);
    if let Some((key, value)) = history.abandon(station) {
        // This fails only if the document is full.
        let _ = site.write(vec![(key, Some(value))]);
    }
}
