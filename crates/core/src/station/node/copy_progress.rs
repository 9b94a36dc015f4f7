//! How far other nodes have got with copying this node's songs.
//!
//! Watermarks move only by whole songs, which take minutes on a slow link, and in a loop they follow the list instead of the order of play.
//! The frames that this node has served fill in the rest. They inform the user, and never make a song count as safe.

use std::collections::{BTreeMap, BTreeSet};

use super::Node;
use crate::station::queue::{Entry, SharedEntry};
use lanradio_wire::TrackId;

/// The state of the copies of this node's songs that are still to be played.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CopyProgress {
    /// The number of those songs.
    pub songs: usize,
    /// How many of them another node has copied.
    pub copied: usize,
    /// The copied frames that are still to be played.
    pub kept_frames: u64,
    /// The frames that are still to be served. A song of unknown length counts as empty.
    pub missing_frames: u64,
    /// The frames served since the start, including those of other nodes' songs. Repeats do not count.
    pub served_frames: u64,
}

/// The frames that other nodes have fetched from this one.
#[derive(Debug, Default)]
pub(super) struct Served {
    /// The end of the furthest response, for each encoding in the queue.
    ends: BTreeMap<TrackId, u64>,
    /// By how many frames those ends have advanced in all.
    total_frames: u64,
    /// The number of live standbys at the last review.
    standbys: usize,
}

impl Node {
    /// The state of the copies. Its cost grows with the length of the queue.
    pub fn copy_progress(&self) -> CopyProgress {
        let served = &self.ctx.departure.served;
        let end_of = |song: &Entry| served.ends.get(&song.encoding).copied().unwrap_or(0);
        let is_held = |song: &Entry| self.ctx.session.holdings.holders(song) > 0;
        let songs = self.songs_to_copy();
        // Nodes copy in the order of play, so once a song has been requested, all earlier ones have been copied.
        let begun = songs
            .iter()
            .take_while(|song| is_held(song) || end_of(song) > 0)
            .count();
        let current = self.current_song();
        let mut progress = CopyProgress {
            songs: songs.len(),
            served_frames: served.total_frames,
            ..CopyProgress::default()
        };
        for (place, song) in songs.into_iter().enumerate() {
            let length = song.expected_frames().unwrap_or(0);
            let played = current
                .filter(|(on_air, _)| on_air.song() == Some(song.id))
                .map_or(0, |(_, played)| played);
            if is_held(song) || place + 1 < begun && end_of(song) >= length {
                progress.copied += 1;
                progress.kept_frames += length.saturating_sub(played);
            } else {
                // A takeover continues as far as the first unfinished copy reaches.
                if place == progress.copied {
                    progress.kept_frames += end_of(song).saturating_sub(played);
                }
                progress.missing_frames += length.saturating_sub(played.max(end_of(song)));
            }
        }
        progress
    }

    /// Records that another node was sent the frames of an encoding up to `end`.
    pub(crate) fn handle_served(&mut self, encoding: TrackId, end: u64) {
        let queue = self.ctx.session.plan.queue();
        let served = &mut self.ctx.departure.served;
        if !served.ends.contains_key(&encoding) {
            let encodings: BTreeSet<_> = queue.encoded().map(|entry| entry.encoding).collect();
            served.ends.retain(|known, _| encodings.contains(known));
        }
        let furthest = served.ends.entry(encoding).or_insert_with(|| {
            queue
                .by_encoding(encoding)
                .map_or(0, |entry| entry.first_frame())
        });
        served.total_frames += end.saturating_sub(*furthest);
        *furthest = end.max(*furthest);
    }

    /// Forgets what was served when a standby has gone, because it may have been the one that had got furthest.
    pub(super) fn review_served(&mut self) {
        let roster = &self.ctx.session.roster;
        let standbys = roster
            .peers()
            .filter(|(id, peer)| peer.readiness.standby && roster.is_alive(*id, self.ctx.now))
            .count();
        let served = &mut self.ctx.departure.served;
        if standbys < std::mem::replace(&mut served.standbys, standbys) {
            served.ends.clear();
        }
    }

    /// This node's songs in the order of play, except for missing files, and for picks that another node can encode.
    fn songs_to_copy(&self) -> Vec<&SharedEntry> {
        let plan = &self.ctx.session.plan;
        let mut seen = BTreeSet::new();
        plan.scheduled(self.play_position())
            .chain(plan.queue().upcoming())
            .filter(|song| song.owner == self.ctx.config.node && !song.is_missing)
            .filter(|song| (!song.is_pick() || song.packets.is_some()) && seen.insert(song.id))
            .collect()
    }
}
