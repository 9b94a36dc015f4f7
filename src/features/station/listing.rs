//! Snapshots of a node's queue for the API.
//!
//! A snapshot copies one pointer for each entry. Titles are copied and JSON is written later, on the server's thread.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::Serialize;

use super::artwork::ArtworkIndex;
use super::songs::{Song, SongState, Songs};
use super::view::NodeView;
use crate::api::fields::ms_of;
use crate::api::json_list::JsonList;
use crate::features::station::news::{Endless, Queue};
use crate::reporting::monitor::status::{Reason, SongSummary, Unavailable};
use lanradio_catalog::Catalog;
use lanradio_core::station::Node;
use lanradio_core::station::plan::{self, OnAir};
use lanradio_core::station::queue::{self, Entry, EntryId, SharedEntry, Turn};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::command::Repeat;
use lanradio_wire::control::{MAX_TEXT_BYTES, State};
use lanradio_wire::directory::song::{self, Current, MAX_SONG_MS};
use lanradio_wire::{TrackId, clip};

/// The fields of `GET /programme` that come before its tracks.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Programme {
    /// Whether the playlist repeats for ever.
    looped: bool,
    /// Increases with every change.
    version: u64,
}

/// A song of `GET /programme`.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Track {
    /// Its id, for `GET /tracks/{id}.opus`.
    track: String,
    /// The title from the file's tags.
    title: String,
    /// The artist; may be empty.
    artist: String,
    /// The frame at which it starts; `None` until it is scheduled.
    first_frame: Option<u64>,
    /// Its length; `None` until it is encoded.
    frames: Option<u64>,
}

/// `GET /api/v1/queue`. It is empty while nothing is on air.
pub(crate) fn queue(view: &NodeView<'_>) -> Queue {
    let node = view.engine.node();
    let can_undo = node.history().undoable().is_ok();
    if node.followed_term().is_none() {
        return Queue {
            can_undo,
            at: view.now,
            ..Queue::default()
        };
    }
    let plan = node.plan();
    Queue {
        songs: songs(node, view.artwork.clone(), view.site_library.catalog()),
        position_ms: node.current_song().map(|(_, frames)| ms_of(frames)),
        seeking_to_ms: node.seek_target().map(ms_of),
        paused: plan.queue().is_paused() && !plan.timeline.is_live(),
        starting: is_starting(node),
        held_by: held_by(node),
        repeat: plan.queue().repeat(),
        last_lap: plan.queue().is_last_lap(),
        announcements: announcements(node).count(),
        unavailable: Unavailable::of(node),
        can_undo,
        extent: None,
        at: view.now,
    }
}

/// Whether the current song has been chosen, but its sound has not arrived.
pub(crate) fn is_starting(node: &Node) -> bool {
    let queue = node.plan().queue();
    let current = node.current_song().and_then(|(what, _)| what.song());
    let chosen = node.plan().chosen().or(queue.cued());
    !queue.is_paused() && chosen.is_some_and(|(song, _)| Some(song) == current)
}

/// The sound on air, if it never gives way to the next song. The fallback always does.
fn held_by(node: &Node) -> Option<Endless> {
    let queue = node.plan().queue();
    let song = match node.current_song()?.0 {
        OnAir::Song(id) => queue.get(id).filter(|song| song.turn != Turn::Fallback)?,
        OnAir::Live => return Some(Endless::Live),
        OnAir::Silence => return None,
    };
    if song.is_radio() {
        Some(Endless::Radio)
    } else {
        (queue.repeat() == Repeat::One).then_some(Endless::Repeat)
    }
}

/// The current song of the node that is sending, for its listing in the directory.
pub(crate) fn current(node: &Node, artwork: &ArtworkIndex) -> Current {
    let Some((what, frames)) = node.current_song() else {
        return Current::Nothing;
    };
    let plan = node.plan();
    let text = |text: &str| clip(text, MAX_TEXT_BYTES).to_owned();
    let ms = |frames| ms_of(frames).min(MAX_SONG_MS);
    let song = match what {
        OnAir::Song(id) => plan.queue().get(id).map(|entry| song::Song {
            title: text(&entry.label.title),
            artist: text(&entry.label.artist),
            album: text(&entry.label.album),
            artwork: artwork.id_of(entry),
            duration_ms: entry.expected_frames().map(ms),
            id: Some(id.into()),
            ..song::Song::default()
        }),
        OnAir::Live => live_song(node).map(|live| song::Song {
            title: text(live.title),
            artist: text(live.artist),
            ..song::Song::default()
        }),
        OnAir::Silence => None,
    };
    let is_paused = plan.queue().is_paused() && what != OnAir::Live;
    let is_playing = node.state() == Some(State::Playing) || node.is_solo();
    song.map_or(Current::Nothing, |song| {
        Current::Song(song::Song {
            position_ms: ms(frames),
            is_advancing: is_playing && !is_paused && !is_starting(node),
            ..song
        })
    })
}

/// The announcements that are playing or waiting, in order.
pub(crate) fn announcements(node: &Node) -> impl Iterator<Item = TrackId> {
    let voices = node
        .plan()
        .timeline
        .overlay()
        .voices_from(node.play_position());
    voices.map(|voice| voice.id)
}

/// An entry's tags and length.
pub(crate) fn summary(entry: &Entry, artwork: &ArtworkIndex) -> SongSummary {
    let (album, cover) = artwork.labels(entry);
    SongSummary {
        title: sanitize(&entry.label.title),
        artist: sanitize(&entry.label.artist),
        album,
        cover,
        duration_ms: entry.expected_frames().map(ms_of),
    }
}

/// `GET /programme`: the scheduled songs, followed by those that wait and can play.
pub(crate) fn programme(node: &Node) -> JsonList {
    let plan = node.plan();
    let scheduled = plan.songs_from(node.play_position()).map(|song| Track {
        track: song.what.id().to_string(),
        title: song.title.into(),
        artist: song.artist.into(),
        first_frame: Some(song.first.0),
        frames: song.frames,
    });
    let waiting = Vec::from_iter(available(node).cloned())
        .into_iter()
        .map(|entry| Track {
            track: entry.id.to_string(),
            title: entry.label.title.to_string(),
            artist: entry.label.artist.to_string(),
            first_frame: None,
            frames: entry.frames(),
        });
    let head = Programme {
        looped: plan.queue().is_looped(),
        version: plan.edition(),
    };
    let tracks = Vec::from_iter(scheduled).into_iter().chain(waiting);
    JsonList::new(&head, "tracks", tracks.map(Some))
}

/// The entries from the cursor to the end of the list that can play.
pub(crate) fn available(node: &Node) -> impl Iterator<Item = &SharedEntry> {
    let queue = node.plan().queue();
    queue
        .waiting()
        .filter(|entry| queue.unavailable(entry).is_none())
}

/// The entries in their order. Live sound and fallback music are listed only while they play.
fn songs(node: &Node, artwork: ArtworkIndex, catalog: Arc<Catalog>) -> Songs {
    let plan = node.plan();
    let position = node.play_position();
    let queue = plan.queue();
    let on_air = node.current_song().map(|(what, _)| what);
    let current = on_air.and_then(OnAir::song);
    // After a skip, the timeline still has the end of the previous song.
    let scheduled = plan
        .songs_from(position)
        .skip_while(|song| on_air.is_some_and(|what| what != song.what));
    let scheduled: BTreeSet<EntryId> = scheduled.filter_map(|song| song.what.song()).collect();
    let fallback = current
        .and_then(|id| queue.get(id))
        .filter(|entry| entry.turn == Turn::Fallback);
    let chosen = plan.chosen().map(|(song, _)| song);
    let first_waiting = chosen.or_else(|| Some(queue.waiting().next()?.id));
    let mut entries = Vec::with_capacity(queue.len());
    let mut states = Vec::with_capacity(queue.len());
    let mut is_ahead = false;
    for entry in queue.entries().chain(fallback) {
        is_ahead |= Some(entry.id) == first_waiting;
        states.push(match entry.id {
            id if Some(id) == current => SongState::Playing,
            id if is_ahead && !queue.is_spent(id) || scheduled.contains(&id) => SongState::Waiting,
            _ => SongState::Played,
        });
        entries.push((entry.clone(), queue.unavailable(entry).map(reason)));
    }
    if let Some(live) = live_song(node).filter(|_| on_air == Some(OnAir::Live)) {
        let id = EntryId(OnAir::Live.id().0);
        let label = queue::Label::new(live.title, live.artist);
        let at = states
            .iter()
            .take_while(|state| **state == SongState::Played)
            .count();
        entries.insert(
            at,
            (
                Entry::new(id, node.config().node, Turn::Once, &label).into(),
                None,
            ),
        );
        states.insert(at, SongState::Playing);
    }
    Songs::new(states, move |at, state| {
        let (entry, unavailable) = &entries[at];
        let SongSummary {
            title,
            artist,
            album,
            cover,
            duration_ms,
        } = summary(entry, &artwork);
        Song {
            id: entry.id.into(),
            title,
            artist,
            album,
            cover,
            duration_ms,
            state,
            unavailable: *unavailable,
            wish: entry.intent.wisher.is_some(),
            guest_upload: entry.intent.is_guest_upload,
            library_id: entry
                .source
                .and_then(|source| Some(catalog.by_location(source.location())?.id())),
            source: entry.source,
        }
    })
}

/// The live sound that is playing or scheduled.
fn live_song(node: &Node) -> Option<plan::Song<'_>> {
    let mut songs = node.plan().songs_from(node.play_position());
    songs.find(|song| song.what == OnAir::Live)
}

fn reason(why: queue::Unavailable) -> Reason {
    match why {
        queue::Unavailable::SenderGone => Reason::SenderGone,
        queue::Unavailable::FileMissing => Reason::FileMissing,
        queue::Unavailable::NoCopy => Reason::NoCopy,
    }
}
