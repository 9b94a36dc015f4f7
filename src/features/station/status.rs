//! A node's answer to `GET /status`.

use std::net::SocketAddr;

use super::listing::{self, summary};
use super::view::NodeView;
use crate::api::error::RequestError;
use crate::api::fields::ms_of;
use crate::api::json_list::JsonList;
use crate::reporting::monitor::listener_health::health;
use crate::reporting::monitor::status::Unavailable;
use crate::reporting::monitor::status::{
    Delivery, Missing, NodeStatus, Playing, Role, SongSummary, StationStatus, TermStatus,
};
use lanradio_core::station::plan::{OnAir, Song};
use lanradio_sys::clock::Clock;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::NodeId;
use lanradio_wire::room::Volume;

/// The station's status, with at most `limit` upcoming songs.
pub(crate) fn status(view: &NodeView<'_>, limit: Option<usize>) -> Result<JsonList, RequestError> {
    let node = view.engine.node();
    let station = (
        node.followed_term(),
        node.station_quorum(),
        node.station_buffer(),
    );
    let (Some(term), Some(quorum), Some(buffer)) = station else {
        return Err(RequestError::NoStation);
    };
    let plan = node.plan();
    let (playing, scheduled) = scheduled(view);
    // A paused or newly chosen song is still at the cursor.
    let current = node.current_song().and_then(|(what, _)| what.song());
    let cued = plan.chosen().or(plan.queue().cued()).map(|(song, _)| song);
    let cued = cued.filter(|song| Some(*song) == current);
    let mut waiting = listing::available(node).filter(|entry| Some(entry.id) != cued);
    let limit = limit.unwrap_or(usize::MAX);
    let listed: Vec<_> = waiting.by_ref().take(limit).cloned().collect();
    let missing = view.engine.attendance().missing(view.now);
    let status = StationStatus {
        station: node.config().station.to_string(),
        name: node.leader_name().into(),
        term: TermStatus {
            counter: term.counter,
            leader: term.leader.to_string(),
        },
        leader: term.leader.to_string(),
        quorum,
        buffer_ms: buffer.as_millis() as u64,
        playing,
        paused: plan.queue().is_paused(),
        starting: listing::is_starting(node),
        live: plan
            .on_air_at(node.play_position())
            .is_some_and(|(what, _)| what == OnAir::Live),
        announcements: listing::announcements(node).count(),
        queue: Vec::new(),
        waiting: Some(scheduled.len() + listed.len() + waiting.count()),
        unavailable: Unavailable::of(node),
        nodes: nodes(view, term.leader),
        missing: missing
            .map(|absence| Missing::of(&absence, Clock::new()))
            .collect(),
    };
    let artwork = view.artwork.clone();
    let listed = listed
        .into_iter()
        .map(move |entry| summary(&entry, &artwork));
    let upcoming = scheduled.into_iter().chain(listed).take(limit);
    Ok(JsonList::new(&status, "queue", upcoming.map(Some)))
}

/// The current song, and those that the timeline has after it.
fn scheduled(view: &NodeView<'_>) -> (Option<Playing>, Vec<SongSummary>) {
    let node = view.engine.node();
    let Some((current, frames)) = node.current_song() else {
        return (None, Vec::new());
    };
    let of_entry = |what: OnAir| {
        Some(summary(
            node.plan().queue().get(what.song()?)?,
            view.artwork,
        ))
    };
    // Live sound has no entry, and a song may have been removed.
    let of_song = |song: Song<'_>| {
        of_entry(song.what).unwrap_or_else(|| SongSummary {
            title: sanitize(song.title),
            artist: sanitize(song.artist),
            duration_ms: song.frames.map(ms_of),
            ..SongSummary::default()
        })
    };
    let mut songs = node
        .plan()
        .songs_from(node.play_position())
        .skip_while(|song| song.what != current);
    let song = songs.next().map(of_song).or_else(|| of_entry(current));
    let playing = song.map(|song| Playing {
        song,
        position_ms: ms_of(frames),
    });
    (
        playing,
        songs
            .filter(|song| song.what != OnAir::Silence)
            .map(of_song)
            .collect(),
    )
}

/// This node, followed by the others that it knows.
fn nodes(view: &NodeView<'_>, leader: NodeId) -> Vec<NodeStatus> {
    let node = view.engine.node();
    let heirs = node.roster().heirs();
    let describe =
        |id: NodeId, name: &str, addr: SocketAddr, standby, volume: Option<Volume>, health| {
            NodeStatus {
                id: id.to_string(),
                name: sanitize(name),
                addr: addr.to_string(),
                role: Role::of(id == leader, standby),
                rank: heirs.iter().position(|heir| *heir == id),
                delivery: Delivery::of(node, id),
                volume_percent: volume.map(|volume| volume.percent),
                muted: volume.map(|volume| volume.is_muted),
                health,
            }
        };
    let me = node.config();
    let own_health = health(Some((&node.report(), 0.0)));
    let own = describe(
        me.node,
        &me.name,
        view.addr,
        me.standby,
        node.volume(),
        own_health,
    );
    let others = node.roster().peers().filter(|(_, peer)| !peer.fell_silent);
    let others = others.map(|(id, peer)| {
        // Only the leader receives reports. Those of a former leader are stale.
        let report = peer.report.as_ref().filter(|_| node.term().is_some());
        let report = report.map(|(report, at)| (report, view.now.since(*at).as_secs_f64()));
        let health = health(report);
        describe(
            id,
            &peer.name,
            peer.addr,
            peer.readiness.standby,
            peer.volume,
            health,
        )
    });
    std::iter::once(own).chain(others).collect()
}
