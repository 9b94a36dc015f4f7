//! The limit on how much a full cache writes.
//!
//! A list that is larger than the cache would replace a song for each one that plays, which is 1.4 GB a day and wears out an SD card. Such
//! replacements share a daily allowance. A list that fits is written only once, and needs none.

use std::time::Duration;

use super::catalogue::{self, Catalogue};
use super::index::Index;
use crate::features::resident::song_files::SongName;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{Cause, Entry, ListId, Queue, SharedEntry, SourceId, Turn};
use lanradio_wire::time::Instant;

/// About ten songs. With the burst, the queue's file and the file system's journal, a day stays below 100 MB.
const BYTES_PER_DAY: u64 = 30_000_000;
const DAY_S: u64 = 24 * 3_600;
/// The allowance of this much time can be used at once.
const BURST: Duration = Duration::from_secs(DAY_S / 2);

/// The daily allowance, as a leaky bucket that admits a song of any size.
#[derive(Debug, Default)]
pub(super) struct Allowance {
    /// When everything that has been written is paid off.
    paid_at: Instant,
}

/// Whether a song is stored.
#[derive(Debug)]
pub(super) enum Admission {
    /// It takes the place of these files, which may be none.
    Replaces(Vec<SongName>),
    /// No file can give way to it at present.
    Waits,
    /// It is not worth the wear.
    Declined,
}

impl Allowance {
    /// Decides whether to store a song of this size.
    pub(super) fn admit(
        &mut self,
        song: &SharedEntry,
        bytes: u64,
        (index, catalogue): (&Index, &Catalogue),
        node: &Node,
        now: Instant,
    ) -> Admission {
        if index.has_room(bytes) {
            return Admission::Replaces(Vec::new());
        }
        let queue = node.plan().queue();
        let upcoming = catalogue.upcoming(node);
        let victims = catalogue::distance(queue, &catalogue::scheduled(node), song)
            .filter(|_| !catalogue.is_searching())
            .and_then(|distance| index.victims(bytes, distance, &upcoming));
        let Some(victims) = victims else {
            return Admission::Waits;
        };
        let evicts_upcoming = victims.iter().any(|name| upcoming.contains_key(&name.key));
        let is_too_long = list_exceeds(index.limit_bytes(), queue, song, bytes);
        let is_allowed = match (is_too_long, evicts_upcoming) {
            (false, false) => true,
            // Its songs are all equally good to resume with.
            (true, true) => false,
            // The queue needs one stored song to resume with, whatever that costs.
            _ => self.take(bytes, now) || catalogue.is_empty(),
        };
        if is_allowed {
            Admission::Replaces(victims)
        } else {
            Admission::Declined
        }
    }

    /// Takes a song of this size out of the allowance. Returns false if that is used up.
    fn take(&mut self, bytes: u64, now: Instant) -> bool {
        if self.paid_at > now + BURST {
            return false;
        }
        let cost = Duration::from_millis(bytes * DAY_S * 1_000 / BYTES_PER_DAY);
        self.paid_at = self.paid_at.max(now) + cost;
        true
    }
}

/// Whether the list of `song` needs more than `limit_bytes`, judging by the `bytes` of that song's file. All picks count as one list. A list
/// that plays once includes its played songs, so that the answer stays the same to its end.
pub(super) fn list_exceeds(limit_bytes: u64, queue: &Queue, song: &Entry, bytes: u64) -> bool {
    let song_frames = song.expected_frames().unwrap_or(0);
    let stored_frames = song_frames.saturating_sub(song.first_frame()).max(1);
    let limit_frames = limit_bytes.saturating_mul(stored_frames) / bytes.max(1);
    let is_of_list = |list: Option<ListId>, source: Option<SourceId>| {
        list == song.list && source.is_some() == song.source.is_some()
    };
    let queued = queue
        .entries_after(None)
        .filter(|entry| is_of_list(entry.list, entry.source))
        .map(|entry| entry.expected_frames().unwrap_or(song_frames));
    let plays_once = !queue.is_looped() && song.turn != Turn::Fallback;
    let played = queue
        .tombstones()
        .take_while(|_| plays_once)
        .filter(|gone| gone.cause == Cause::Played && is_of_list(gone.list, gone.source))
        .map(|_| song_frames);
    let mut total = 0;
    queued.chain(played).any(|frames| {
        total += frames;
        total > limit_frames
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_day_of_new_songs_stores_some_and_stays_below_50_mb() {
        const SONG_BYTES: u64 = 2_900_000;
        let mut allowance = Allowance::default();
        let mut now = Instant::default();
        for _ in 0..7 {
            let mut bytes = 0;
            for _ in 0..DAY_S / 180 {
                now += Duration::from_secs(180);
                bytes += SONG_BYTES * u64::from(allowance.take(SONG_BYTES, now));
            }
            assert!((25_000_000..50_000_000).contains(&bytes), "{bytes}");
        }
    }
}
