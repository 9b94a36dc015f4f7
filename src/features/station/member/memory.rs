//! Cache eviction policy for encoded music.
//!
//! A node keeps all upcoming music that fits. Of the music that has played, which a long loop repeats only much later, it
//! keeps the last few songs so that people can go back to them.

use super::{Member, library_song};
use crate::features::resident::song_files::Levelling;
use lanradio_core::station::Frames;
use lanradio_core::station::queue::EntryId;
use lanradio_core::station::supplier::EncoderEvent;
use lanradio_core::station::timeline;
use lanradio_wire::TrackId;
use lanradio_wire::asset::Asset;

/// Up to this size, nothing that may be requested again is evicted. It holds about 50 minutes at 128 kbit/s.
const KEPT_BYTES: u64 = 48 << 20;
/// At least this many played frames of the current song are kept: ten minutes.
const KEPT_FRAMES: u64 = 10 * 60 * 50;

impl Member {
    /// Starts an encoding of one of this node's songs at its frame `first`, and returns its id. `None` if the song is gone.
    pub(crate) fn begin_encoding(&mut self, song: EntryId, first: u64) -> Option<TrackId> {
        let encoding = self.engine.begin_encoding(song, first)?;
        self.frames.drop_tracks([encoding], 0);
        self.frames.begin_at(encoding, first);
        self.encodings.insert(encoding);
        self.stepped.remove(&song);
        let levelling = self.levelling(song);
        if let Some(cache) = &mut self.song_cache {
            cache.handle_encoding(encoding, levelling, &self.frames);
        }
        Some(encoding)
    }

    /// Drops the packets of an encoding. Its song is encoded afresh if its turn comes again.
    pub(crate) fn drop_encoding(&mut self, encoding: TrackId) {
        self.frames.drop_tracks([encoding], 0);
        self.encodings.remove(&encoding);
        self.engine.handle_encoder(encoding, EncoderEvent::Dropped);
    }

    /// Gives up the encodings that cannot deliver the frame that is needed next, or that do not meet the preceding track of their album, so
    /// that their songs are encoded again. Their packets are kept until the timeline no longer needs them.
    pub(crate) fn give_up_unsuitable(&mut self) {
        for (song, encoding) in self.engine.node().unsuitable_encodings(&self.frames) {
            if self.can_encode(song) {
                self.engine.handle_encoder(encoding, EncoderEvent::Dropped);
            }
        }
        for (song, encoding) in self.engine.node().stepped_encodings() {
            if self.can_encode(song) {
                self.stepped.insert(song);
                self.engine.handle_encoder(encoding, EncoderEvent::Dropped);
            }
        }
    }

    /// Requests one of this node's songs from the disk cache. `ready` is the number of frames that can play before it. Returns true if the
    /// caller should wait for the disk instead of encoding the song.
    pub(crate) fn recall(&mut self, song: EntryId, ready: u64) -> bool {
        let wanted = self.levelling(song);
        let cached = self.song_cache.as_mut().zip(self.engine.node().song(song));
        let cached = cached.filter(|_| !self.stepped.contains(&song));
        cached.is_some_and(|(cache, entry)| cache.recall(entry, wanted, ready, &self.frames))
    }

    /// Handles a song whose file cannot be read. Returns true if it was to be levelled anew, and now plays from the disk cache after all.
    pub(crate) fn falls_back_to_cache(&mut self, song: EntryId) -> bool {
        let wanted = self.levelling(song);
        let cached = self.song_cache.as_mut().zip(self.engine.node().song(song));
        cached.is_some_and(|(cache, entry)| cache.tolerate(entry, wanted))
    }

    /// How a new encoding of a song would be levelled. `None` if there is no disk cache to ask, or if the song's file is known to be away.
    fn levelling(&self, song: EntryId) -> Option<Levelling> {
        self.song_cache.as_ref()?;
        let item = self.item(song)?;
        if item.lookup.is_some() {
            let catalog = self.site_library.catalog();
            let found = library_song(&catalog, self.engine.node().song(song)?)?;
            if !self.site_library.has_file(found.id()) {
                return None;
            }
        }
        Some(if item.is_in_album || item.may_be_in_album {
            Levelling::Album
        } else {
            Levelling::Song
        })
    }

    /// The cache size up to which nothing that may be needed again is evicted.
    pub(crate) fn kept_bytes(&self) -> u64 {
        KEPT_BYTES.min(self.frames.budget_bytes() / 10 * 9)
    }

    /// Whether another frame fits.
    pub(crate) fn has_room(&mut self) -> bool {
        if self.frames.is_full() {
            self.evict();
        }
        !self.frames.is_full()
    }

    /// Drops an encoding whose beginning was evicted, as soon as its remainder is off air, so that its song is encoded afresh.
    pub(crate) fn drop_truncated(&mut self) {
        let timeline = &self.engine.node().plan().timeline;
        let position = self.engine.node().play_position();
        let is_on_air = |(encoding, first_held): (TrackId, u64)| {
            let next = timeline
                .spans_from(position)
                .next()
                .and_then(|span| span.packet_at(position));
            let outgoing = timeline.overlay().outgoing(position);
            next.is_some_and(|(asset, k)| asset == Asset::Audio(encoding) && k >= first_held)
                || outgoing.is_some_and(|outgoing| outgoing.track == encoding)
        };
        if let Some((encoding, _)) = self.truncated.take_if(|truncated| !is_on_air(*truncated)) {
            self.drop_encoding(encoding);
        }
    }

    /// Drops the packets and file names that are no longer needed.
    pub(super) fn free_memory(&mut self) {
        self.evict();
        self.forget_played();
        self.forget_files();
        self.stepped
            .retain(|song| self.engine.node().supplies(*song));
        if let Some(mut needed) = self.engine.node().needed_encodings() {
            needed.extend(self.engine.node().removed_encodings());
            self.frames
                .drop_tracks(self.encodings.difference(&needed).copied(), 0);
            self.encodings.retain(|encoding| needed.contains(encoding));
            self.frames.retain(|track| needed.contains(&track));
        }
    }

    /// A follower that is not a standby copies only while multicast fails, and keeps only what may still be requested.
    fn forget_played(&mut self) {
        let node = self.engine.node();
        if node.config().standby || node.term().is_some() {
            return;
        }
        let from = node.play_position().minus(timeline::KEPT_FRAMES);
        let scheduled = node
            .plan()
            .timeline
            .spans_from(from)
            .filter_map(|span| span.asset());
        let scheduled: Vec<TrackId> = scheduled.map(Asset::id).collect();
        self.frames.retain(|track| scheduled.contains(&track));
        if let Some((Asset::Audio(track), frame)) = node.plan().timeline.packet_at(from)
            && !self.encodings.contains(&track)
        {
            self.frames.forget_before(track, frame);
        }
    }

    /// Evicts the least needed encodings until the cache is within its target size.
    fn evict(&mut self) {
        let kept = self.kept_bytes();
        if self.frames.bytes_held() <= kept {
            return;
        }
        let node = self.engine.node();
        if node.removed_encodings().next().is_some()
            && let Some(needed) = node.needed_encodings()
        {
            // Removed songs are kept only in case of an undo, so they go first.
            let removed = node
                .removed_encodings()
                .filter(|track| !needed.contains(track));
            for encoding in self.frames.drop_tracks(removed, kept) {
                self.encodings.remove(&encoding);
            }
        }
        let mut spare = node.dispensable(|song| self.can_encode(song));
        // A song whose beginning is gone cannot be replayed anyway, so it precedes the others.
        spare.sort_by_key(|track| self.frames.held_from(*track, 0) > 0);
        for encoding in self.frames.drop_tracks(spare, kept) {
            let song = self.engine.node().plan().queue().by_encoding(encoding);
            if song.is_some_and(|song| self.has_file(song.id)) {
                self.drop_encoding(encoding);
            }
        }
        if self.frames.bytes_held() > kept {
            self.forget_played_part();
        }
        if self.frames.is_full() {
            let early = self.engine.node().copied_too_early(&self.frames);
            self.frames.drop_tracks(early, kept);
        }
    }

    /// Evicts the played part of the current song, which may be a pipe that never ends.
    fn forget_played_part(&mut self) {
        let plan = self.engine.node().plan();
        let position = self.engine.node().play_position();
        let Some(span) = plan.timeline.spans_from(position).next() else {
            return;
        };
        let is_half_full = self.frames.bytes_held() > self.frames.budget_bytes() / 2;
        // A resident can store only a whole encoding.
        let is_spare = !plan.queue().is_looped() && (self.song_cache.is_none() || is_half_full);
        if (is_spare || span.end().is_none() && is_half_full)
            && let Some((Asset::Audio(encoding), played)) =
                span.packet_at(position.minus(KEPT_FRAMES))
        {
            self.frames.forget_before(encoding, played);
            let has_file = span.entry().is_some_and(|song| self.has_file(song));
            if has_file
                && self.encodings.contains(&encoding)
                && self
                    .frames
                    .held_from(encoding, self.frames.first_frame(encoding))
                    == 0
            {
                self.truncated = Some((encoding, played));
            }
        }
    }
}
