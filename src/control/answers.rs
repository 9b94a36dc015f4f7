//! A node's answers to the requests that need no other node.
//!
//! The HTTP server defines the routes; this module runs on the node's thread.

use std::net::SocketAddr;

use serde_json::{Value, json};

use super::error::RequestError;
use super::publisher;
use super::view::NodeView;
use crate::control::news::ms_of;
use crate::control::request::{Answer, RequestKind};
use crate::monitor::absences;
use crate::monitor::listener_health::report_json;
use lanradio_core::station::Frames;
use lanradio_core::station::hints::Hints;
use lanradio_core::station::playlist::{ListedTrack, MAX_TRACKS};
use lanradio_sys::clock::Clock;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::apart::{BEGINNING, ENDING, pieces_of};
use lanradio_wire::control::EndReason;
use lanradio_wire::report::Report;
use lanradio_wire::room::Volume;
use lanradio_wire::{NodeId, TrackId};

/// Bytes of frames in one answer: 16 s at 128 kbit/s.
pub(crate) const PIECE_BYTES: usize = 256 << 10;
const JSON: &str = "application/json";

/// Answers a request that the client is allowed to make.
pub(crate) fn answer(view: &mut NodeView<'_>, kind: &RequestKind) -> Answer {
    let now = view.now;
    match kind {
        RequestKind::Status => status(view),
        RequestKind::Dismiss(name) => dismiss(view, name.as_deref()),
        RequestKind::Programme => content(programme(view)),
        RequestKind::Queue => queue(view),
        RequestKind::Rooms => content(json!(publisher::rooms(&view.engine.node, view.page))),
        RequestKind::Cover(song) => cover(view, *song),
        RequestKind::Change { .. }
        | RequestKind::Volume { .. }
        | RequestKind::Upload(_)
        | RequestKind::OnAir(_)
        | RequestKind::Metrics => {
            Answer::Refused(RequestError::Internal("the request was not dispatched"))
        }
        RequestKind::PlanVolumes { number, change } => {
            let commands = view
                .engine
                .node
                .plan_all_rooms(*number, *change)
                .into_iter();
            Answer::Volumes(
                commands
                    .map(|one| (one.room, one.number, one.change))
                    .collect(),
            )
        }
        RequestKind::MayUpload => may_upload(view),
        RequestKind::MayAnnounce => content(json!({})),
        RequestKind::Plan(digest) => match view.engine.node.plan_bytes(*digest) {
            Some(bytes) => Answer::Content {
                kind: "application/octet-stream",
                bytes,
            },
            None => Answer::Refused(RequestError::NoSuchPlan(*digest)),
        },
        RequestKind::Frames { track, from } => frames(view, *track, *from),
        RequestKind::File(track) => file(view, *track),
        RequestKind::Stop => {
            if view.engine.node.handle_stop(EndReason::Stopped, now) {
                content(json!({ "stopped": true }))
            } else {
                Answer::Refused(RequestError::NotLeader)
            }
        }
        RequestKind::Append(bytes) => match view.engine.node.handle_submission(bytes, now) {
            Ok(()) => content(json!({ "accepted": true })),
            Err(error) => Answer::Refused(error.into()),
        },
    }
}

fn dismiss(view: &mut NodeView<'_>, name: Option<&str>) -> Answer {
    if view.engine.node.term().is_none() {
        return Answer::Refused(RequestError::NotLeader);
    }
    match view.engine.attendance.dismiss(name) {
        names if names.is_empty() && name.is_some() => Answer::Refused(RequestError::NotMissing),
        names => content(json!({ "dismissed": names })),
    }
}

/// Before somebody sends all of a song.
fn may_upload(view: &NodeView<'_>) -> Answer {
    let songs = view.engine.node.programme().list().tracks().len();
    if songs >= MAX_TRACKS {
        Answer::Refused(RequestError::QueueFull(MAX_TRACKS))
    } else {
        content(json!({}))
    }
}

pub(crate) fn content(value: Value) -> Answer {
    Answer::Content {
        kind: JSON,
        bytes: value.to_string().into_bytes(),
    }
}

fn frames(view: &NodeView<'_>, track: TrackId, from: u64) -> Answer {
    let library = view.library;
    let listed = view.engine.node.programme().listed(track);
    if listed.is_none() && library.end(track).max(library.held_from(track, from)) == 0 {
        return Answer::Refused(RequestError::NoSuchTrack(track));
    }
    // A track as a file has its pieces, too.
    let held = match listed {
        Some(_) if from >= ENDING => pieces_of(track),
        _ => track,
    };
    let (bytes, next) = library.blocks(held, from, PIECE_BYTES);
    let length = listed.and_then(|listed| listed.frames);
    Answer::Frames {
        bytes,
        next,
        complete: length.is_some_and(|length| next >= length),
    }
}

fn file(view: &NodeView<'_>, track: TrackId) -> Answer {
    let Some(listed) = view.engine.node.programme().listed(track) else {
        return Answer::Refused(RequestError::NoSuchTrack(track));
    };
    let held = view.library.held_from(track, 0);
    let Some(frames) = listed.frames.filter(|frames| held >= *frames) else {
        return Answer::Refused(RequestError::Incomplete { track, held });
    };
    // As it sounds alone.
    let alone = |from| from..from + view.library.held_from(pieces_of(track), from);
    let (beginning, ending) = (alone(BEGINNING), alone(ENDING));
    let replaced = (beginning.end - beginning.start).min(frames);
    let parts = [beginning, replaced..frames, ending].into_iter();
    Answer::File {
        title: listed.title.clone(),
        artist: listed.artist.clone(),
        parts: parts.filter(|part| !part.is_empty()).collect(),
    }
}

/// `GET /programme`.
fn programme(view: &NodeView<'_>) -> Value {
    let programme = view.engine.node.programme();
    let played = view.engine.node.play_position();
    let entries = programme.songs_from(played).map(|entry| {
        json!({
            "track": entry.track.to_string(), "title": entry.title, "artist": entry.artist,
            "first_frame": entry.first.0, "frames": entry.frames,
        })
    });
    let waiting = programme.list().waiting().map(|track| {
        json!({
            "track": track.id.to_string(), "title": track.title, "artist": track.artist,
            "first_frame": null, "frames": track.frames,
        })
    });
    json!({
        "version": programme.version(), "looped": programme.list().is_looped(),
        "tracks": entries.chain(waiting).collect::<Vec<_>>(),
    })
}

fn cover(view: &NodeView<'_>, song: TrackId) -> Answer {
    let listed = view.engine.node.programme().listed(song);
    let cover = listed.and_then(|song| song.hints.cover);
    match cover.and_then(|cover| view.library.picture(cover)) {
        Some(picture) => Answer::Picture(picture),
        None => Answer::Refused(RequestError::NoArtwork(song)),
    }
}

/// `GET /api/v1/queue`: the songs in their order, with those that were played and can be played again.
fn queue(view: &NodeView<'_>) -> Answer {
    let node = &view.engine.node;
    if node.followed_term().is_none() {
        return Answer::Refused(RequestError::NoStation);
    }
    if node.term().is_none() && !node.config().standby {
        return Answer::Refused(RequestError::NoQueueCopy);
    }
    content(json!(publisher::queue(view)))
}

/// `GET /status`, which `status --json` prints as it is: what is on air, and how each node fares.
fn status(view: &NodeView<'_>) -> Answer {
    let (own, now) = (view.addr, view.now);
    let node = &view.engine.node;
    let station = (
        node.followed_term(),
        node.station_quorum(),
        node.station_buffer(),
    );
    let (Some(term), Some(quorum), Some(buffer)) = station else {
        return Answer::Refused(RequestError::NoStation);
    };
    let position = node.play_position();
    let programme = node.programme();
    let mut planned = programme.songs_from(position);
    let paused = programme.wishes().paused;
    let entry = if paused && !programme.is_live() {
        None
    } else {
        planned.next()
    };
    let current = node.current_song();
    let listed = current.and_then(|(song, frames)| Some((programme.listed(song)?, frames)));
    let playing = match (listed, &entry) {
        (Some((track, frames)), _) => Some((
            &*track.title,
            &*track.artist,
            frames,
            track.expected_frames(),
        )),
        // Of the first release's plans, and of songs that have left the list.
        (None, Some(entry)) => {
            let frames = position.since(entry.first);
            Some((&*entry.title, &*entry.artist, frames, entry.frames))
        }
        (None, None) => None,
    };
    let playing = playing.map(|(title, artist, frames, length)| {
        let song = json!({
            "title": sanitize(title), "artist": sanitize(artist),
            "position_ms": ms_of(frames), "duration_ms": length.map(ms_of),
        });
        view.artwork
            .label(listed.map(|(track, _)| &track.hints), song)
    });
    let coming = |hints: Option<&Hints>, title: &str, artist: &str, frames: Option<u64>| {
        let duration = frames.map(ms_of);
        let song = json!({ "title": sanitize(title), "artist": sanitize(artist), "duration_ms": duration });
        view.artwork.label(hints, song)
    };
    let planned = planned.map(|entry| {
        let listed = programme.listed(entry.track);
        let length = entry
            .frames
            .or(listed.and_then(ListedTrack::expected_frames));
        coming(
            listed.map(|listed| &listed.hints),
            &entry.title,
            &entry.artist,
            length,
        )
    });
    let waiting = programme
        .list()
        .waiting()
        .skip(usize::from(paused && current.is_some()));
    let waiting = waiting.map(|track| {
        coming(
            Some(&track.hints),
            &track.title,
            &track.artist,
            track.expected_frames(),
        )
    });
    let queue = planned.chain(waiting);
    let me = node.config();
    let heirs = node.roster().heirs();
    let role = |id: NodeId, standby: bool| match (id == term.leader, standby) {
        (true, _) => "leader",
        (_, true) => "standby",
        (_, false) => "listener",
    };
    let rank = |id: NodeId| heirs.iter().position(|heir| *heir == id);
    let describe = |(id, name, addr): (NodeId, &str, SocketAddr),
                    standby,
                    report: Option<(Report, f64)>| {
        let (report, age_s) = report.unzip();
        let mut value = json!({
            "id": id.to_string(), "name": sanitize(name), "addr": addr.to_string(), "role": role(id, standby), "rank": rank(id),
        });
        if let (Some(value), Value::Object(fares)) =
            (value.as_object_mut(), report_json(report.as_ref(), age_s))
        {
            value.extend(fares);
        }
        value
    };
    let with_volume = |mut value: Value, volume: Option<Volume>| {
        value["volume_percent"] = json!(volume.map(|volume| volume.percent));
        value["muted"] = json!(volume.map(|volume| volume.is_muted));
        value
    };
    let own = describe(
        (me.node, &me.name, own),
        me.standby,
        Some((node.report(), 0.0)),
    );
    let own = with_volume(own, node.volume());
    let leads = node.term().is_some();
    let others = node.roster().peers().filter(|(_, peer)| !peer.fell_silent);
    let others = others.map(|(id, peer)| {
        // Reports are for the leader: what another one heard when it led is old.
        let report = peer.report.filter(|_| leads);
        let report = report.map(|(report, at)| (report, now.since(at).as_secs_f64()));
        let value = describe((id, &peer.name, peer.addr), peer.standing.standby, report);
        with_volume(value, peer.volume)
    });
    let missing = view
        .engine
        .attendance
        .missing(now)
        .map(|absence| absences::to_json(&absence, Clock::new()));
    content(json!({
        "station": me.station.to_string(), "name": node.leader_name(),
        "term": crate::monitor::events::term_json(term), "leader": term.leader.to_string(), "quorum": quorum,
        "buffer_ms": buffer.as_millis() as u64, "playing": playing, "paused": paused, "live": programme.is_live_at(position),
        "announcements": programme.overlay().voices_from(position).count(), "queue": queue.collect::<Vec<_>>(),
        "nodes": std::iter::once(own).chain(others).collect::<Vec<_>>(), "missing": missing.collect::<Vec<_>>(),
    }))
}
