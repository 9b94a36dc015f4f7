//! A node's answers to the requests that need no other node.
//!
//! The HTTP server defines the routes; this module runs on the node's thread.

use serde_json::{Value, json};

use super::error::RequestError;
use super::publisher;
use super::status::status;
use super::view::NodeView;
use crate::control::request::{Answer, RequestKind};
use lanradio_core::station::Frames;
use lanradio_core::station::playlist::MAX_TRACKS;
use lanradio_wire::TrackId;
use lanradio_wire::apart::{BEGINNING, ENDING, pieces_of};
use lanradio_wire::control::EndReason;

/// Bytes of frames in one answer: 16 s at 128 kbit/s.
pub(crate) const PIECE_BYTES: usize = 256 << 10;
const JSON: &str = "application/json";

/// Answers a request that the client is allowed to make.
pub(crate) fn answer(view: &mut NodeView<'_>, kind: &RequestKind) -> Answer {
    let now = view.now;
    match kind {
        RequestKind::Status { limit } => {
            status(view, *limit).map_or_else(Answer::Refused, Answer::List)
        }
        RequestKind::Dismiss(name) => dismiss(view, name.as_deref()),
        RequestKind::Programme => content(programme(view)),
        RequestKind::Queue(selection) => with_queue(view, || {
            Answer::List(publisher::queue(view).to_json(selection, now))
        }),
        RequestKind::Announcements => with_queue(view, || {
            Answer::Announcements(publisher::announcements(&view.engine.node).collect())
        }),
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

/// Calls `answer` if this node knows the queue.
fn with_queue(view: &NodeView<'_>, answer: impl FnOnce() -> Answer) -> Answer {
    let node = &view.engine.node;
    if node.followed_term().is_none() {
        return Answer::Refused(RequestError::NoStation);
    }
    if node.term().is_none() && !node.config().standby {
        return Answer::Refused(RequestError::NoQueueCopy);
    }
    answer()
}
