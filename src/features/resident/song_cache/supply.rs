//! Loading of stored songs into the frame store, their removal from it, and the registration of this node as their supplier.

use super::catalogue;
use super::index::Index;
use super::wear;
use crate::features::resident::song_files::{Loaded, SongKey, SongName};
use lanradio_core::engine::Engine;
use lanradio_core::resume::stored_song::JOINTS;
use lanradio_core::station::queue::{EntryId, MAX_PLAYED, SharedEntry};
use lanradio_core::station::supplier::{EncoderEvent, Recording};
use lanradio_core::station::timeline::KEPT_FRAMES;
use lanradio_core::station::{Frames, Node};
use lanradio_media::frame_store::FrameStore;
use lanradio_wire::TrackId;

/// The memory limit of the window, unless that exceeds half of the frame store's budget.
const WINDOW_BYTES: u64 = 32 << 20;

/// The window's limit in bytes for this frame store.
pub(super) fn window_bytes(store: &FrameStore) -> u64 {
    WINDOW_BYTES.min(store.budget_bytes() / 2)
}

/// Whether some song has no supplier, or is supplied by this node in its owner's place. Otherwise there is nothing to lend.
pub(super) fn is_needed(node: &Node) -> bool {
    let queue = node.plan().queue();
    let next = queue.next().map(|(entry, _)| entry);
    !queue.state().gone.is_empty()
        || node.loans().next().is_some()
        || queue
            .encoded()
            .chain(next)
            .any(|entry| node.is_unsupplied(entry))
}

/// The stored song to play again if a resumed station has no other. That is only for a list that is too long to be stored ahead; any
/// other waits for its sender.
pub(super) fn substitute(node: &Node, index: &Index) -> Option<SharedEntry> {
    let plan = node.plan();
    let queue = plan.queue();
    if !plan.timeline.spans().is_empty() || queue.next().is_some() {
        return None;
    }
    let is_substitute = |entry: &&SharedEntry| {
        let file = index.whole(SongKey::of(entry));
        file.is_some_and(|(_, bytes)| wear::list_exceeds(index.limit_bytes(), queue, entry, bytes))
    };
    let mut played = queue.passed().take(MAX_PLAYED);
    played.find(is_substitute).cloned()
}

/// Supplies the window's songs that are in memory, up to the first one that must be read from disk. Returns that song and its file.
pub(super) fn lend(
    window: &[SharedEntry],
    index: &Index,
    engine: &mut Engine,
    store: &FrameStore,
) -> Option<(EntryId, SongName)> {
    let scheduled = catalogue::scheduled(engine.node());
    for entry in window {
        let file = index.get(SongKey::of(entry));
        // A part of a song only serves to resume it.
        let takes_part =
            entry.packets.is_none() && engine.node().plan().queue().is_cued_midway(entry.id);
        let Some((name, _)) = file.filter(|(name, bytes)| {
            *bytes <= store.budget_bytes()
                && engine.node().is_unsupplied(entry)
                && (name.first_frame == 0 || takes_part)
        }) else {
            continue;
        };
        match entry.packets.as_deref() {
            Some(packets) if entry.is_held_by(store) => {
                let recording = Recording {
                    encoding: entry.encoding,
                    packets: packets.clone(),
                    artwork: None,
                };
                engine.supply(entry.id, recording);
            }
            // The song is scheduled with a different encoding from the stored one, so only that encoding's holders can supply it.
            Some(_)
                if scheduled.contains(&entry.id)
                    && entry.finished().map(SongName::hash_of) != Some(name.hash) => {}
            _ => return Some((entry.id, name)),
        }
    }
    None
}

/// Puts a song that was read into the frame store.
pub(super) fn keep(
    id: EntryId,
    key: SongKey,
    loaded: Loaded,
    engine: &mut Engine,
    store: &mut FrameStore,
) {
    let Some(entry) = engine
        .node()
        .song(id)
        .filter(|entry| SongKey::of(entry) == key)
    else {
        return;
    };
    let recording = Recording {
        artwork: loaded
            .picture
            .and_then(|picture| store.keep_picture(&picture)),
        ..loaded.song.recording_for(entry)
    };
    let Some(encoding) = engine.supply(id, recording) else {
        return;
    };
    store.keep_whole(encoding, loaded.track);
    for (joint, packets) in JOINTS.into_iter().zip(&loaded.song.joints) {
        store.keep_joint(encoding, joint, packets.iter());
    }
}

/// Drops stored songs outside the window from memory, the latest first, until at most `kept_bytes` are held. Unless `drops_copies` is set,
/// only loans are dropped, because the node would fetch its copies of other songs again.
pub(super) fn make_room(
    window: &[SharedEntry],
    kept_bytes: u64,
    drops_copies: bool,
    index: &Index,
    engine: &mut Engine,
    store: &mut FrameStore,
) {
    if store.bytes_held() <= kept_bytes {
        return;
    }
    let plan = engine.node().plan();
    let me = engine.node().config().node;
    let recent = plan.scheduled(engine.node().play_position().minus(KEPT_FRAMES));
    let needed: Vec<EntryId> = recent.chain(window).map(|entry| entry.id).collect();
    let is_spare = |entry: &&SharedEntry| {
        !needed.contains(&entry.id)
            && (drops_copies || entry.is_encoded_by(me) && entry.owner != me)
            && index.whole(SongKey::of(entry)).is_some()
    };
    let mut spare: Vec<TrackId> = plan
        .queue()
        .encoded_ahead()
        .filter(is_spare)
        .map(|entry| entry.encoding)
        .collect();
    spare.reverse();
    for encoding in store.drop_tracks(spare, kept_bytes) {
        engine.handle_encoder(encoding, EncoderEvent::Dropped);
    }
}

/// Stops supplying the songs that have left the memory in whole or in part. They are read again before their next turn.
pub(super) fn take_back(index: &Index, engine: &mut Engine, store: &FrameStore) {
    let me = engine.node().config().node;
    let scheduled = catalogue::scheduled(engine.node());
    let queue = engine.node().plan().queue();
    let own = queue.encoded().filter(|entry| {
        entry.owner == me && entry.is_encoded_by(me) && index.whole(SongKey::of(entry)).is_some()
    });
    let is_gone = |entry: &&SharedEntry| {
        let first = entry.first_frame();
        let lacks_frames = |frames| first + store.held_from(entry.encoding, first) < frames;
        entry
            .finished()
            .is_some_and(|finished| lacks_frames(finished.frames))
            && !scheduled.contains(&entry.id)
    };
    let gone: Vec<TrackId> = own
        .chain(engine.node().loans())
        .filter(is_gone)
        .map(|entry| entry.encoding)
        .collect();
    for encoding in gone {
        engine.handle_encoder(encoding, EncoderEvent::Dropped);
    }
}
