//! Change detection for clients that watch the station.
//!
//! An [`Edition`] shows whether the queue has changed, at the cost of one comparison per turn. There are few rooms, so they are compared
//! ten times a second.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::news::{News, NewsBoard, Room, Rooms};
use crate::api::page_url::page;
use crate::features::site::report::Report;
use crate::features::station::artwork::ArtworkIndex;
use crate::features::station::listing;
use crate::features::station::view::NodeView;
use crate::reporting::monitor::status::{Delivery, Role};
use lanradio_core::station::Node;
use lanradio_core::station::plan::OnAir;
use lanradio_core::station::queue::Stamp;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::room::Volume;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, PlanDigest, at_port};

/// The interval at which the rooms are compared, and the shortest one between snapshots of a queue that keeps changing.
const INTERVAL: Duration = Duration::from_millis(100);

/// Publishes the queue and the rooms on a [`NewsBoard`] when they change.
#[derive(Debug, Default)]
pub(crate) struct Publisher {
    /// The site's report, which the driver keeps up to date.
    pub(crate) site: Arc<Report>,
    edition: Option<Edition>,
    queue_due: Instant,
    rooms_due: Instant,
}

/// Everything that a listing of the queue depends on.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Edition {
    is_on_air: bool,
    plan: PlanDigest,
    queue: Stamp,
    has_whole_queue: bool,
    can_undo: bool,
    artwork: ArtworkIndex,
    announcements: usize,
    seek_target: Option<u64>,
    /// The current song, and the frame at which it began.
    playing: Option<(OnAir, FrameIndex)>,
}

impl Edition {
    fn of(view: &NodeView<'_>) -> Edition {
        let node = view.engine.node();
        let began = |(song, frames)| (song, node.play_position().minus(frames));
        Edition {
            is_on_air: node.followed_term().is_some(),
            plan: node.plan().digest(),
            queue: node.plan().queue().stamp(),
            has_whole_queue: node.plan().has_whole_queue(),
            can_undo: node.history().undoable().is_ok(),
            artwork: view.artwork.clone(),
            announcements: listing::announcements(node).count(),
            seek_target: node.seek_target(),
            playing: node.current_song().map(began),
        }
    }
}

impl Publisher {
    /// Publishes the effect of a command. Call it before answering the command, so that the client sees its own change.
    pub(crate) fn publish_now(&mut self, view: &mut NodeView<'_>, board: &NewsBoard) {
        self.queue_due = view.now;
        self.rooms_due = view.now;
        self.publish(view, board);
    }

    /// Publishes what has changed. Call it on every turn.
    pub(crate) fn publish(&mut self, view: &mut NodeView<'_>, board: &NewsBoard) {
        let known = board.latest();
        view.engine.set_watched(board.is_watched());
        if !board.is_watched() {
            return;
        }
        let now = view.now;
        let edition = Some(Edition::of(view));
        let queue = match &known {
            Some(known) if now < self.queue_due || self.edition == edition => {
                Arc::clone(&known.queue)
            }
            _ => {
                self.edition = edition;
                self.queue_due = now + INTERVAL;
                Arc::new(listing::queue(view))
            }
        };
        let rooms = match &known {
            Some(known) if now < self.rooms_due => Arc::clone(&known.rooms),
            _ => {
                self.rooms_due = now + INTERVAL;
                let rooms = rooms(view.engine.node(), view.page);
                let same = known.as_ref().filter(|known| *known.rooms == rooms);
                same.map_or_else(|| Arc::new(rooms), |same| Arc::clone(&same.rooms))
            }
        };
        let site = Arc::clone(&self.site);
        let is_known = |known: &News| {
            Arc::ptr_eq(&known.queue, &queue)
                && Arc::ptr_eq(&known.rooms, &rooms)
                && Arc::ptr_eq(&known.site, &site)
        };
        if !known.as_ref().is_some_and(is_known) {
            board.write(News { queue, rooms, site });
        }
    }
}

/// Lists this node, whose web page is at `page_here`, and all peers that it knows.
pub(crate) fn rooms(node: &Node, page_here: SocketAddr) -> Rooms {
    let leader = node.followed_term().map(|term| term.leader);
    let room = |id: NodeId, name: &str, standby, at, volume: Option<Volume>, suffers| Room {
        id,
        name: sanitize(name),
        page: page(at),
        is_here: id == node.config().node,
        role: Role::of(Some(id) == leader, standby),
        listens: volume.is_some(),
        volume_percent: volume.map(|volume| volume.percent),
        muted: volume.map(|volume| volume.is_muted),
        suffers,
        delivery: Delivery::of(node, id),
    };
    let me = node.config();
    let volume = node.volume();
    let suffers = node.report().suffers();
    let here = room(me.node, &me.name, me.standby, page_here, volume, suffers);
    let others = node.roster().peers().filter(|(_, peer)| !peer.fell_silent);
    let others = others.map(|(id, peer)| {
        let at = at_port(peer.addr, peer.readiness.http_port);
        let standby = peer.readiness.standby;
        room(id, &peer.name, standby, at, peer.volume, peer.suffers)
    });
    Rooms {
        rooms: std::iter::once(here).chain(others).collect(),
    }
}
