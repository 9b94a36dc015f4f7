//! Change detection for clients that watch the station.
//!
//! The plan's digest, the artwork and the start of the current song show whether the queue has changed, at the cost of one
//! comparison per turn. There are few rooms, so they are compared ten times a second.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::artwork::Artwork;
use super::news::{News, NewsBoard, Queue, Room, Rooms, ms_of};
use super::songs::{Song, SongState};
use super::view::NodeView;
use crate::monitor::status::{Role, Unavailable};
use lanradio_core::station::Node;
use lanradio_core::station::mix::LIVE;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::command::Repeat;
use lanradio_wire::room::Volume;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, PlanDigest, TrackId, at_port};

/// How soon a change of the rooms is seen.
const ROOMS_EVERY: Duration = Duration::from_millis(100);

/// Publishes the queue and the rooms on a [`NewsBoard`] when they change.
#[derive(Debug, Default)]
pub(crate) struct Publisher {
    queue: Option<Edition>,
    rooms_at: Instant,
}

/// A queue reads the same as long as this is the same.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Edition {
    is_on_air: bool,
    plan: PlanDigest,
    artwork: Artwork,
    announcements: usize,
    /// What plays, and where it began.
    playing: Option<(TrackId, FrameIndex)>,
}

impl Edition {
    fn of(view: &NodeView<'_>) -> Edition {
        let node = &view.engine.node;
        let began = |(song, frames)| (song, node.play_position().minus(frames));
        Edition {
            is_on_air: node.followed_term().is_some(),
            plan: node.programme().digest(),
            artwork: view.artwork.clone(),
            announcements: announcements(node).count(),
            playing: node.current_song().map(began),
        }
    }
}

impl Publisher {
    /// Publishes the effect of a command. Call it before answering the command, so that the client sees its own change.
    pub(crate) fn publish_now(&mut self, view: &mut NodeView<'_>, board: &NewsBoard) {
        self.rooms_at = Instant::default();
        self.publish(view, board);
    }

    /// Publishes what has changed. Call it on every turn.
    pub(crate) fn publish(&mut self, view: &mut NodeView<'_>, board: &NewsBoard) {
        let known = board.latest();
        view.engine.node.set_watched(board.is_watched());
        if !board.is_watched() {
            return;
        }
        let now = view.now;
        let edition = Some(Edition::of(view));
        let queue = match &known {
            Some(known) if self.queue == edition => Arc::clone(&known.queue),
            _ => Arc::new(queue(view)),
        };
        let is_time = now.since(self.rooms_at) >= ROOMS_EVERY;
        let rooms = match &known {
            Some(known) if !is_time => Arc::clone(&known.rooms),
            _ => {
                self.rooms_at = now;
                let page = view.page;
                let rooms = rooms(&view.engine.node, page);
                let same = known.as_ref().filter(|known| *known.rooms == rooms);
                same.map_or_else(|| Arc::new(rooms), |same| Arc::clone(&same.rooms))
            }
        };
        let is_known =
            |known: &News| Arc::ptr_eq(&known.queue, &queue) && Arc::ptr_eq(&known.rooms, &rooms);
        if !known.as_ref().is_some_and(is_known) {
            self.queue = edition;
            board.write(News { queue, rooms });
        }
    }
}

/// The songs in their order, with those that were played and can be played again; none while nothing is on air.
pub(crate) fn queue(view: &NodeView<'_>) -> Queue {
    let now = view.now;
    let node = &view.engine.node;
    if node.followed_term().is_none() {
        return Queue {
            at: now,
            ..Queue::default()
        };
    }
    let (programme, playing) = (node.programme(), node.current_song());
    let (list, wishes) = (programme.list(), programme.wishes());
    let coming: BTreeSet<TrackId> = list.waiting().map(|track| track.id).collect();
    let planned = programme.tracks_from(node.play_position());
    let planned: BTreeSet<TrackId> = planned.map(|entry| entry.track).collect();
    // Of the fallback, people see what plays.
    let fallback = playing
        .and_then(|(song, _)| list.track(song))
        .filter(|song| song.is_fallback());
    let songs = list
        .tracks()
        .iter()
        .filter(|track| track.is_shown())
        .chain(fallback);
    let live = programme
        .track_at(node.play_position())
        .filter(|_| playing.is_some_and(|(song, _)| song == LIVE));
    let live = live.map(|live| Song {
        id: LIVE,
        title: sanitize(&live.title),
        artist: sanitize(&live.artist),
        album: None,
        cover: None,
        duration_ms: None,
        state: SongState::Playing,
        unavailable: None,
    });
    let songs = songs.map(|track| {
        let (album, cover) = view.artwork.labels(&track.hints);
        Song {
            id: track.id,
            title: sanitize(&track.title),
            artist: sanitize(&track.artist),
            album,
            cover,
            duration_ms: track.expected_frames().map(ms_of),
            unavailable: None,
            state: match track.id {
                id if playing.is_some_and(|(playing, _)| playing == id) => SongState::Playing,
                id if coming.contains(&id) || planned.contains(&id) => SongState::Waiting,
                _ => SongState::Played,
            },
        }
    });
    let mut songs: Vec<_> = songs.collect();
    let played = songs
        .iter()
        .take_while(|song| matches!(song.state, SongState::Played))
        .count();
    songs.splice(played..played, live);
    Queue {
        songs: songs.into(),
        position_ms: playing.map(|(_, frames)| ms_of(frames)),
        paused: wishes.paused && !programme.is_live(),
        repeat: match (wishes.repeated.is_some(), list.is_looped()) {
            (true, _) => Repeat::One,
            (false, true) => Repeat::All,
            (false, false) => Repeat::Off,
        },
        announcements: announcements(node).count(),
        unavailable: unavailable(node),
        extent: None,
        at: now,
    }
}

/// The announcements that are playing or waiting, in order.
pub(super) fn announcements(node: &Node) -> impl Iterator<Item = TrackId> {
    let voices = node.programme().overlay().voices_from(node.play_position());
    voices.map(|voice| voice.id)
}

/// The number of songs that cannot play. Such songs leave the playlist.
pub(crate) fn unavailable(_: &Node) -> Unavailable {
    Unavailable::default()
}

/// This node, with its page at `page_here`, and all that it knows.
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
    };
    let me = node.config();
    let (volume, suffers) = (node.volume(), node.report().suffers());
    let here = room(me.node, &me.name, me.standby, page_here, volume, suffers);
    let others = node.roster().peers().filter(|(_, peer)| !peer.fell_silent);
    let others = others.map(|(id, peer)| {
        let at = at_port(peer.addr, peer.standing.http_port);
        let standby = peer.standing.standby;
        room(id, &peer.name, standby, at, peer.volume, peer.suffers)
    });
    Rooms {
        rooms: std::iter::once(here).chain(others).collect(),
    }
}

/// The address of the page at a node; none if it has no port for others, or one that only means something on this machine.
pub(crate) fn page(at: SocketAddr) -> Option<String> {
    let is_local = matches!(at, SocketAddr::V6(at) if at.scope_id() != 0);
    (at.port() != 0 && !is_local).then(|| format!("http://{at}/"))
}
