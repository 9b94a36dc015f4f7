//! The end of temporary stations: those that nothing needs are removed, and the rooms of those that have gone off air return.

mod ended;
mod unused;

use ended::{EndedStations, MainStation};
use lanradio_core::site::Site;
use lanradio_core::station::Node;
use lanradio_core::station::directory::Directory;
use lanradio_wire::time::Instant;
use unused::UnusedStations;

/// The temporary stations that this node watches.
#[derive(Default)]
pub(crate) struct TemporaryStations {
    unused: UnusedStations,
    ended: EndedStations,
}

impl TemporaryStations {
    /// Removes the stations and moves the rooms that are due. `node` is this process on its own station, and `has_rule` says whether the
    /// timetable names a station. Call it once a second.
    pub(crate) fn handle_tick(
        &mut self,
        site: &mut Site,
        node: &Node,
        directory: &Directory,
        has_rule: impl Fn(&str) -> bool,
        now: Instant,
    ) {
        self.unused.handle_tick(site, &has_rule, now);
        let is_on_main = site.presence().station.as_deref() == Some("");
        let main = MainStation {
            directory,
            leader: (is_on_main && node.term().is_some()).then_some(node),
        };
        self.ended.handle_tick(site, &main, has_rule, now);
    }

    /// Notes that a client has added music to this node's station, or listens to its stream.
    pub(crate) fn handle_use(&mut self, site: &Site, now: Instant) {
        self.unused.handle_use(site, now);
    }

    /// Whether this node is a host whose station has ended.
    pub(crate) fn has_host_ended(&self) -> bool {
        self.unused.has_host_ended()
    }
}
