//! A node's answer to `GET /status`.

use std::net::SocketAddr;

use super::error::RequestError;
use super::json_list::JsonList;
use super::news::ms_of;
use super::publisher;
use super::view::NodeView;
use crate::monitor::listener_health::health;
use crate::monitor::status::{
    Missing, NodeStatus, Playing, Role, SongSummary, StationStatus, TermStatus,
};
use lanradio_core::station::playlist::ListedTrack;
use lanradio_sys::clock::Clock;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::NodeId;
use lanradio_wire::room::Volume;

/// The station's status, with at most `limit` upcoming songs.
pub(super) fn status(view: &NodeView<'_>, limit: Option<usize>) -> Result<JsonList, RequestError> {
    let node = &view.engine.node;
    let station = (
        node.followed_term(),
        node.station_quorum(),
        node.station_buffer(),
    );
    let (Some(term), Some(quorum), Some(buffer)) = station else {
        return Err(RequestError::NoStation);
    };
    let (programme, position) = (node.programme(), node.play_position());
    let (playing, upcoming) = songs(view);
    let missing = view.engine.attendance.missing(view.now);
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
        paused: programme.wishes().paused,
        live: programme.is_live_at(position),
        announcements: publisher::announcements(node).count(),
        queue: Vec::new(),
        waiting: Some(upcoming.len()),
        unavailable: publisher::unavailable(node),
        nodes: nodes(view, term.leader),
        missing: missing
            .map(|absence| Missing::of(&absence, Clock::new()))
            .collect(),
    };
    let upcoming = upcoming.into_iter().take(limit.unwrap_or(usize::MAX));
    Ok(JsonList::new(&status, "queue", upcoming.map(Some)))
}

/// The current song and the upcoming ones.
fn songs(view: &NodeView<'_>) -> (Option<Playing>, Vec<SongSummary>) {
    let node = &view.engine.node;
    let (programme, position) = (node.programme(), node.play_position());
    let summary = |listed: Option<&ListedTrack>, title: &str, artist: &str, frames: Option<u64>| {
        let (album, cover) = listed
            .map(|track| view.artwork.labels(&track.hints))
            .unwrap_or_default();
        let frames = frames.or(listed.and_then(ListedTrack::expected_frames));
        SongSummary {
            title: sanitize(title),
            artist: sanitize(artist),
            album,
            cover,
            duration_ms: frames.map(ms_of),
        }
    };
    let of_track = |track: &ListedTrack| summary(Some(track), &track.title, &track.artist, None);
    let mut planned = programme.songs_from(position);
    let paused = programme.wishes().paused;
    let entry = (!paused || programme.is_live())
        .then(|| planned.next())
        .flatten();
    let current = node.current_song();
    let listed =
        current.and_then(|(song, frames)| Some((of_track(programme.listed(song)?), frames)));
    // The first release's plans list no songs, and a song may have left the list.
    let playing = listed.or(entry.map(|entry| {
        (
            summary(None, &entry.title, &entry.artist, entry.frames),
            position.since(entry.first),
        )
    }));
    let planned = planned.map(|entry| {
        summary(
            programme.listed(entry.track),
            &entry.title,
            &entry.artist,
            entry.frames,
        )
    });
    let waiting = programme
        .list()
        .waiting()
        .skip(usize::from(paused && current.is_some()));
    (
        playing.map(|(song, frames)| Playing {
            song,
            position_ms: ms_of(frames),
        }),
        planned.chain(waiting.map(of_track)).collect(),
    )
}

/// This node, followed by the others that it knows.
fn nodes(view: &NodeView<'_>, leader: NodeId) -> Vec<NodeStatus> {
    let node = &view.engine.node;
    let heirs = node.roster().heirs();
    let describe =
        |id: NodeId, name: &str, addr: SocketAddr, standby, volume: Option<Volume>, health| {
            NodeStatus {
                id: id.to_string(),
                name: sanitize(name),
                addr: addr.to_string(),
                role: Role::of(id == leader, standby),
                rank: heirs.iter().position(|heir| *heir == id),
                volume_percent: volume.map(|volume| volume.percent),
                muted: volume.map(|volume| volume.is_muted),
                health,
            }
        };
    let (me, own_health) = (node.config(), health(Some((&node.report(), 0.0))));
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
        let health = health(report.map(|(report, at)| (report, view.now.since(*at).as_secs_f64())));
        describe(
            id,
            &peer.name,
            peer.addr,
            peer.standing.standby,
            peer.volume,
            health,
        )
    });
    std::iter::once(own).chain(others).collect()
}
