//! A node's answers to the requests that need no other node.
//!
//! The HTTP server defines the routes; this module runs on the node's thread.

use serde_json::{Value, json};

use super::error::RequestError;
use super::status::status;
use super::view::NodeView;
use super::{listing, publisher};
use crate::control::request::{Answer, RequestKind};
use lanradio_core::station::plan::Origin;
use lanradio_core::station::queue::MAX_ENTRIES;
use lanradio_core::station::{Frames, Node};
use lanradio_wire::TrackId;
use lanradio_wire::asset::{Asset, Joint};
use lanradio_wire::control::EndReason;

/// The most bytes of frames in one answer: 16 s at 128 kbit/s.
pub(crate) const PIECE_BYTES: usize = 256 << 10;
pub(crate) const JSON: &str = "application/json";

/// Answers a request that the client is allowed to make.
pub(crate) fn answer(view: &mut NodeView<'_>, kind: &RequestKind) -> Answer {
    let now = view.now;
    match kind {
        RequestKind::Status { limit } => {
            status(view, *limit).map_or_else(Answer::Refused, Answer::List)
        }
        RequestKind::Dismiss(name) => dismiss(view, name.as_deref()),
        RequestKind::Programme => Answer::List(listing::programme(&view.engine.node)),
        RequestKind::Queue(_) | RequestKind::Announcements
            if view.engine.node.followed_term().is_none() =>
        {
            Answer::Refused(RequestError::NoStation)
        }
        RequestKind::Queue(_)
            if view.engine.node.term().is_none()
                && !view.engine.node.config().standby
                && !view.engine.node.plan().has_whole_queue() =>
        {
            Answer::Refused(RequestError::NoQueueCopy)
        }
        RequestKind::Queue(selection) => Answer::List(listing::queue(view).to_json(selection, now)),
        RequestKind::Announcements => announcements(&view.engine.node),
        RequestKind::Rooms => content(json!(publisher::rooms(&view.engine.node, view.page))),
        RequestKind::Cover(song) => cover(view, *song),
        RequestKind::Change { .. }
        | RequestKind::Volume { .. }
        | RequestKind::Upload(_)
        | RequestKind::Clip(..)
        | RequestKind::CancelClips(_)
        | RequestKind::Site(_)
        | RequestKind::Timetable(_)
        | RequestKind::Enqueue(_)
        | RequestKind::Undo { .. }
        | RequestKind::Saved
        | RequestKind::Role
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
        RequestKind::Plan(request) => match view.engine.node.plan_bytes(*request, now) {
            Some(bytes) => Answer::Content {
                kind: "application/octet-stream",
                bytes,
            },
            None => Answer::Refused(RequestError::NoSuchPlan(request.digest)),
        },
        RequestKind::Frames {
            track,
            from,
            is_exact,
        } => frames(view, *track, *from, *is_exact),
        RequestKind::File(track) => file(view, *track),
        RequestKind::Stop => {
            if view.engine.node.handle_stop(EndReason::Stopped, now) {
                content(json!({ "stopped": true }))
            } else {
                Answer::Refused(RequestError::NotLeader)
            }
        }
        RequestKind::Append(format, bytes) => {
            match view.engine.node.handle_proposal(*format, bytes, now) {
                Ok(()) => content(json!({ "accepted": true })),
                Err(error) => Answer::Refused(error.into()),
            }
        }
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

/// Checks that the queue has room, before the client uploads a whole song.
fn may_upload(view: &NodeView<'_>) -> Answer {
    let songs = view.engine.node.plan().queue().len();
    if songs >= MAX_ENTRIES {
        Answer::Refused(RequestError::QueueFull(MAX_ENTRIES))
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

fn announcements(node: &Node) -> Answer {
    if node.term().is_none() && *node.plan().origin() == Origin::Empty {
        return Answer::Refused(RequestError::NoQueueCopy);
    }
    Answer::Announcements(listing::announcements(node).collect())
}

fn frames(view: &NodeView<'_>, track: TrackId, from: u64, is_exact: bool) -> Answer {
    let library = view.library;
    let queue = view.engine.node.plan().queue();
    let entry = if is_exact {
        queue.by_encoding(track)
    } else {
        queue.resolve(track)
    };
    if entry.is_none() && library.end(track).max(library.held_from(track, from)) == 0 {
        return Answer::Refused(RequestError::NoSuchTrack(track));
    }
    let (bytes, next) = library.blocks(
        entry.map_or(track, |entry| entry.encoding),
        from,
        PIECE_BYTES,
    );
    let length = entry.and_then(|entry| entry.frames());
    Answer::Frames {
        bytes,
        next,
        complete: length.is_some_and(|length| next >= length),
    }
}

/// The packets of a song as it sounds alone: its joints replace the frames that it shares with its neighbours.
fn file(view: &NodeView<'_>, track: TrackId) -> Answer {
    let Some(entry) = view.engine.node.plan().queue().resolve(track) else {
        return Answer::Refused(RequestError::NoSuchTrack(track));
    };
    let held = view.library.held_from(entry.encoding, 0);
    let Some(frames) = entry
        .frames()
        .filter(|frames| held >= *frames && *frames > 0)
    else {
        return Answer::Refused(RequestError::Incomplete { track, held });
    };
    let joint = |joint| {
        let (id, first) = Asset::Joint(entry.encoding, joint).address(0);
        (id, first..first + view.library.held_from(id, first))
    };
    let beginning = joint(Joint::Beginning);
    let replaced = (beginning.1.end - beginning.1.start).min(frames);
    let parts = [
        beginning,
        (entry.encoding, replaced..frames),
        joint(Joint::Ending),
    ]
    .into_iter();
    Answer::File {
        title: entry.label.title.to_string(),
        artist: entry.label.artist.to_string(),
        parts: parts.filter(|(_, frames)| !frames.is_empty()).collect(),
    }
}

fn cover(view: &NodeView<'_>, song: TrackId) -> Answer {
    let entry = view.engine.node.plan().queue().resolve(song);
    match entry.and_then(|entry| view.library.picture(entry.label.cover?)) {
        Some(picture) => Answer::Picture(picture),
        None => Answer::Refused(RequestError::NoArtwork(song)),
    }
}
