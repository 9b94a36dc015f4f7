//! A node's responses to the requests about its station that need no other node.
//!
//! These functions run on the node's thread, after the client has been authorised.

use super::artwork::library_song_with_artwork;
use super::listing;
use super::request::{
    ArtworkAt, Dismiss, FrameRun, GetArtwork, GetFile, GetFrames, GetPlan, ListQueue, TrackFile,
};
use super::view::NodeView;
use crate::api::error::RequestError;
use crate::api::json_list::JsonList;
use crate::features::station::news::{Queue, Rooms};
use crate::features::station::publisher;
use lanradio_core::station::Frames;
use lanradio_core::station::plan::Origin;
use lanradio_core::station::queue::MAX_ENTRIES;
use lanradio_core::station::replication::MAX_PIECE_BYTES;
use lanradio_wire::TrackId;
use lanradio_wire::asset::{Asset, Joint};

pub(crate) fn programme(view: &NodeView<'_>) -> JsonList {
    listing::programme(view.engine.node())
}

pub(crate) fn queue(view: &NodeView<'_>) -> Result<Queue, RequestError> {
    let node = view.engine.node();
    if node.followed_term().is_none() {
        return Err(RequestError::NoStation);
    }
    if node.term().is_none() && !node.plan().has_whole_queue() {
        return Err(RequestError::NoQueueCopy);
    }
    Ok(listing::queue(view))
}

pub(crate) fn list(
    view: &NodeView<'_>,
    ListQueue(selection): &ListQueue,
) -> Result<JsonList, RequestError> {
    Ok(queue(view)?.to_json(selection, view.now))
}

pub(crate) fn announcements(view: &NodeView<'_>) -> Result<Vec<TrackId>, RequestError> {
    let node = view.engine.node();
    if node.followed_term().is_none() {
        return Err(RequestError::NoStation);
    }
    if node.term().is_none() && *node.plan().origin() == Origin::Empty {
        return Err(RequestError::NoQueueCopy);
    }
    Ok(listing::announcements(node).collect())
}

pub(crate) fn rooms(view: &NodeView<'_>) -> Rooms {
    publisher::rooms(view.engine.node(), view.page)
}

pub(crate) fn artwork(
    view: &NodeView<'_>,
    GetArtwork(id): GetArtwork,
) -> Result<ArtworkAt, RequestError> {
    let node = view.engine.node();
    let with_picture = || Some(node.artwork().find(|(_, artwork)| artwork.id == id)?.0);
    let entry = node.plan().queue().resolve(id).or_else(with_picture);
    let picture = entry.and_then(|entry| view.store.picture(entry.label.artwork?));
    let in_library = || library_song_with_artwork(entry?, &view.site_library.catalog());
    let artwork = picture
        .map(ArtworkAt::Here)
        .or_else(|| in_library().map(ArtworkAt::Library));
    artwork.ok_or(RequestError::NoArtwork(id))
}

pub(crate) fn plan(
    view: &mut NodeView<'_>,
    GetPlan(request): GetPlan,
) -> Result<Vec<u8>, RequestError> {
    let bytes = view.engine.plan_bytes(request, view.now);
    bytes.ok_or(RequestError::NoSuchPlan(request.digest))
}

pub(crate) fn dismiss(
    view: &mut NodeView<'_>,
    Dismiss(name): Dismiss,
) -> Result<Vec<String>, RequestError> {
    if view.engine.node().term().is_none() {
        return Err(RequestError::NotLeader);
    }
    match view.engine.attendance_mut().dismiss(name.as_deref()) {
        names if names.is_empty() && name.is_some() => Err(RequestError::NotMissing),
        names => Ok(names),
    }
}

/// Checks that the queue has room, before the client uploads a whole song.
pub(crate) fn may_upload(view: &NodeView<'_>) -> Result<(), RequestError> {
    if view.engine.node().plan().queue().len() >= MAX_ENTRIES {
        return Err(RequestError::QueueFull(MAX_ENTRIES));
    }
    Ok(())
}

pub(crate) fn frames(
    view: &NodeView<'_>,
    GetFrames {
        asset,
        from,
        is_exact,
        bytes,
    }: GetFrames,
) -> Result<FrameRun, RequestError> {
    let queue = view.engine.node().plan().queue();
    let entry = match asset {
        Asset::Audio(track) if is_exact => queue.by_encoding(track),
        Asset::Audio(track) => queue.resolve(track),
        Asset::Joint(..) | Asset::Artwork(_) => None,
    };
    if entry.is_none()
        && asset
            .held_end(view.store)
            .max(asset.held_from(from, view.store))
            == 0
    {
        return Err(RequestError::NoSuchTrack(asset.id()));
    }
    let asset = entry.map_or(asset, |entry| Asset::Audio(entry.encoding));
    let (bytes, next) = view.store.blocks(asset, from, bytes.min(MAX_PIECE_BYTES));
    let length = entry.and_then(|entry| entry.frames());
    Ok(FrameRun {
        bytes,
        next,
        is_last: length.is_some_and(|length| next >= length),
    })
}

/// The packets of a song as it sounds alone: its joints replace the frames that it shares with its neighbours.
pub(crate) fn file(
    view: &NodeView<'_>,
    GetFile(track): GetFile,
) -> Result<TrackFile, RequestError> {
    let entry = view.engine.node().plan().queue().resolve(track);
    let entry = entry.ok_or(RequestError::NoSuchTrack(track))?;
    let held = view.store.held_from(entry.encoding, 0);
    let frames = entry
        .frames()
        .filter(|frames| held >= *frames && *frames > 0);
    let frames = frames.ok_or(RequestError::Incomplete { track, held })?;
    let joint = |joint| {
        let asset = Asset::Joint(entry.encoding, joint);
        (asset, 0..asset.held_from(0, view.store))
    };
    let beginning = joint(Joint::Beginning);
    let replaced = beginning.1.end.min(frames);
    let parts = [
        beginning,
        (Asset::Audio(entry.encoding), replaced..frames),
        joint(Joint::Ending),
    ]
    .into_iter();
    Ok(TrackFile {
        title: entry.label.title.to_string(),
        artist: entry.label.artist.to_string(),
        parts: parts.filter(|(_, frames)| !frames.is_empty()).collect(),
    })
}
