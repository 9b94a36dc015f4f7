//! The songs that are encoded on this node: their progress, the next one to encode, and those that can be dropped.
//!
//! A list may last for weeks, so its songs are encoded one by one, shortly before they play, in the order of the leader's queue. An
//! encoding that is dropped is never repeated under the same id, because a second run of the encoder can give other packets.

use std::collections::BTreeSet;
use std::num::NonZeroU16;

use super::Supplier;
use super::partial::is_settled_part;
use crate::station::plan::{Origin, Plan};
use crate::station::queue::{Entry, EntryId, Finished, Gains, Label, Packets, SharedEntry, Turn};
use crate::station::timeline::KEPT_FRAMES;
use lanradio_wire::artwork::ArtworkRef;
use lanradio_wire::frames::Frames;
use lanradio_wire::{FrameIndex, TrackId};

/// In a loop, the packets of a song that is at least this many frames away can be dropped and encoded again later: 40 minutes.
const DROPPABLE_DISTANCE: u64 = 40 * 60 * 50;
/// The maximum number of picks that a leaving node skips in search of other songs to encode. This bounds the cost in a long queue.
const MAX_PASSED_PICKS: usize = 1_000;

/// A song to encode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Job {
    /// The song.
    pub entry: EntryId,
    /// The number of this node's frames that are ready before it.
    pub ready: u64,
    /// The number of this node's songs that play before it.
    pub songs_before: usize,
}

/// What an encoder reports about an encoding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EncoderEvent {
    /// The song has this title and artist from now on.
    Titled(String, String),
    /// The song has this album, if that is not empty, and this artwork.
    Labelled(String, Option<ArtworkRef>),
    /// It continues this other encoding without a gap, and both have the joints that they need in order to play apart.
    Follows(TrackId),
    /// It is the last song of a loop. It has an ending, and a lap joint of this many frames into this other encoding (none if that is 0).
    Laps(TrackId, u16),
    /// It has these gains, and its file has this album gain tag, in hundredths of a dB.
    Levelled(Gains, Option<i16>),
    /// It records a radio.
    Endless,
    /// It is complete.
    Finished(Finished),
    /// Its packets are not held here any more. The song is encoded afresh if its turn comes again.
    Dropped,
}

/// The encoding state of one of this node's songs.
enum Progress {
    Unencoded,
    Growing(TrackId),
    Ready(u64),
    Skipped,
}

impl Supplier {
    /// Starts an encoding of one of this node's songs at its frame `first`, and returns its id. A repeated encoding gets a new id, unless
    /// `keeps_id` is set.
    pub fn begin(
        &mut self,
        plan: &Plan,
        id: EntryId,
        first: u64,
        keeps_id: bool,
    ) -> Option<TrackId> {
        let mut entry = Entry::clone(self.song(plan, id).filter(|entry| entry.owner == self.me)?);
        let is_first = entry.encoding == id.into() && self.encodings.mark_used(id);
        let is_repeated = !is_first && !keeps_id;
        if is_repeated || first > 0 {
            entry.encoding = TrackId(self.random_id().0);
        }
        entry.packets = Some(Box::new(Packets {
            first,
            ..Packets::begun_by(self.me)
        }));
        entry.is_missing = false;
        entry.loss = None;
        let encoding = entry.encoding;
        self.encodings.insert(entry.into());
        self.station.resets.remove(&id);
        self.station.settled = None;
        Some(encoding)
    }

    /// Records the progress of an encoding.
    pub fn handle_encoder(&mut self, plan: &Plan, encoding: TrackId, event: EncoderEvent) {
        self.station.settled = None;
        match event {
            EncoderEvent::Titled(title, artist) => self.change(encoding, |label, _| {
                label.title = title.into();
                label.artist = artist.into();
            }),
            EncoderEvent::Labelled(album, artwork) => self.change(encoding, |label, _| {
                label.album = if album.is_empty() {
                    label.album.clone()
                } else {
                    album.into()
                };
                label.artwork = artwork.or(label.artwork);
            }),
            EncoderEvent::Follows(before) => {
                self.change(encoding, |_, packets| packets.follows = Some(before));
                self.change(before, |_, packets| packets.has_ending = true);
            }
            EncoderEvent::Laps(first, frames) => self.change(encoding, |_, packets| {
                packets.has_ending = true;
                packets.lap = NonZeroU16::new(frames).map(|frames| (first, frames));
            }),
            EncoderEvent::Levelled(gains, tagged_cdb) => self.change(encoding, |label, packets| {
                packets.gains = Some(gains);
                if let Some(place) = &mut label.album_place {
                    place.album_gain_cdb = tagged_cdb;
                }
            }),
            EncoderEvent::Endless => self.change(encoding, |_, packets| packets.is_radio = true),
            EncoderEvent::Finished(Finished { frames: 0, .. }) => {
                if let Some(id) = self.encoded(encoding).map(|entry| entry.id) {
                    self.withdraw(id);
                }
            }
            EncoderEvent::Finished(finished) => {
                self.change(encoding, |_, packets| packets.finished = Some(finished))
            }
            EncoderEvent::Dropped => {
                self.station
                    .loans
                    .retain(|_, loan| loan.encoding != encoding);
                let adopted = || {
                    plan.queue().by_encoding(encoding).filter(|entry| {
                        entry.owner == self.me && !self.encodings.contains(entry.id)
                    })
                };
                if let Some(id) = self
                    .encoded(encoding)
                    .or_else(adopted)
                    .map(|entry| entry.id)
                {
                    self.encodings.remove(id);
                    self.station.resets.insert(id, false);
                }
            }
        }
    }

    /// This node's version of the song with this encoding.
    pub fn encoded(&self, encoding: TrackId) -> Option<&SharedEntry> {
        self.encodings.by_encoding(encoding)
    }

    /// This node's versions of the songs that it has encoded.
    pub fn encodings(&self) -> impl Iterator<Item = &SharedEntry> {
        self.encodings.iter()
    }

    /// Sets whether all upcoming songs are indispensable. Other nodes drop their copies of a song that is dropped here.
    pub fn keep_upcoming(&mut self, keeps: bool) {
        self.encodings.keep_upcoming(keeps);
    }

    /// Whether [`Supplier::stop_encoding`] has been called.
    pub fn has_stopped_encoding(&self) -> bool {
        self.encodings.has_stopped()
    }

    /// Stops encoding further songs. The remaining ones become unavailable when this node has left.
    pub fn stop_encoding(&mut self) {
        self.encodings.stop();
    }

    /// The next song of the queue, or of the `fallback`, to encode. `None` while an earlier one is still growing, because the next is
    /// encoded as its continuation. `is_read` names the encodings whose files have been read to the end.
    pub fn next_job(
        &self,
        view: (&Plan, FrameIndex, &dyn Frames),
        fallback: bool,
        is_read: impl Fn(TrackId) -> bool,
    ) -> Option<Job> {
        // A song that a user has chosen does not wait for the one that it cuts short.
        let queue = view.0.queue();
        let mut awaited = view.0.awaited_songs().filter(|_| !fallback);
        if let Some(job) = awaited.find_map(|song| self.urgent_job(view.0, song)) {
            return Some(job);
        }
        let cued = queue.cued().and_then(|(id, _)| queue.get(id));
        let is_urgent = cued.is_some_and(|cued| {
            !fallback && cued.owner == self.me && matches!(self.progress(cued), Progress::Unencoded)
        });
        let mut passed = 0;
        for (songs_before, (entry, ready)) in self
            .coming(view, fallback)
            .take_while(|_| !self.encodings.has_stopped())
            .enumerate()
        {
            match self.progress(entry) {
                Progress::Unencoded if self.encodings.is_left_to_adopter(entry) => {
                    passed += 1;
                    if passed == MAX_PASSED_PICKS {
                        break;
                    }
                }
                Progress::Unencoded => {
                    return Some(Job {
                        entry: entry.id,
                        ready,
                        songs_before,
                    });
                }
                Progress::Growing(encoding) if !is_read(encoding) && !is_urgent => return None,
                _ => {}
            }
        }
        None
    }

    /// The job for a song that is to play at once, if it is this node's and has yet to be encoded.
    fn urgent_job(&self, plan: &Plan, id: EntryId) -> Option<Job> {
        let entry = self.song(plan, id).filter(|entry| entry.owner == self.me)?;
        let is_due =
            matches!(self.progress(entry), Progress::Unencoded) && !self.encodings.has_stopped();
        is_due.then_some(Job {
            entry: id,
            ready: 0,
            songs_before: 0,
        })
    }

    /// The number of this node's frames that are ready, from the next one on air to the last held frame of this encoding. `None` if the
    /// encoding is no longer needed.
    pub fn ready_to(
        &self,
        view: (&Plan, FrameIndex, &dyn Frames),
        encoding: TrackId,
    ) -> Option<u64> {
        let (plan, position, frames) = view;
        let song = self.encoded(encoding)?;
        let is_queued = plan.queue().get(song.id).is_some();
        if !(plan.is_to_come(song.id, position)
            || *plan.origin() == Origin::Partial
            || !is_queued && self.supplies(plan, song.id))
        {
            return None;
        }
        let mut before = 0;
        for (entry, ready) in self.coming(view, song.turn == Turn::Fallback) {
            before = ready;
            if entry.id == song.id || matches!(self.progress(entry), Progress::Unencoded) {
                break;
            }
        }
        let on_air = plan.timeline.span_at(position);
        let is_for_next_lap = on_air.is_some_and(|span| is_settled_part(view, span));
        let current = plan
            .current(position, position)
            .filter(|(what, _)| what.song() == Some(song.id) && !is_for_next_lap);
        Some(
            before
                + frames
                    .end(encoding)
                    .saturating_sub(current.map_or(0, |(_, played)| played)),
        )
    }

    /// How many of this node's frames in the queue are ready without a gap, from the next one on air.
    pub fn ready_ahead(&self, view: (&Plan, FrameIndex, &dyn Frames)) -> u64 {
        let mut total = 0;
        for (entry, ready) in self.coming(view, false) {
            match self.progress(entry) {
                Progress::Ready(frames) => total = total.max(ready + frames),
                Progress::Growing(encoding) => {
                    return self.ready_to(view, encoding).unwrap_or(ready);
                }
                Progress::Unencoded => return ready,
                Progress::Skipped => {}
            }
        }
        total
    }

    /// Whether one of this node's songs is still to be encoded, or is being encoded.
    pub fn has_to_encode(&self, plan: &Plan, position: FrameIndex) -> bool {
        let is_open = |entry: &SharedEntry| {
            matches!(
                self.progress(entry),
                Progress::Unencoded | Progress::Growing(_)
            )
        };
        let own = self.own_ahead(plan, position).chain(self.own_additions());
        let mut open = own.filter(|entry| is_open(entry)).take(MAX_PASSED_PICKS);
        !self.encodings.has_stopped()
            && (!self.undecided.is_empty()
                || open.any(|entry| !self.encodings.is_left_to_adopter(entry)))
    }

    /// The first song of the loop and its encoding, if `last` is the loop's final song and this node has encoded the first.
    pub fn lap_after(&self, plan: &Plan, last: TrackId) -> Option<(EntryId, TrackId)> {
        let [first, end] = plan.queue().lap_ends()?;
        let first = self
            .encodings
            .get(first.id)
            .filter(|_| self.encoded(last).is_some_and(|last| last.id == end.id))?;
        Some((first.id, first.encoding))
    }

    /// The encodings that this node can do without, in the order in which to drop them: those that have been played, and then those of
    /// its own that come late and that it `can_encode` again.
    pub fn dispensable(
        &self,
        plan: &Plan,
        position: FrameIndex,
        can_encode: impl Fn(EntryId) -> bool,
    ) -> Vec<TrackId> {
        let queue = plan.queue();
        let recent: BTreeSet<EntryId> = plan
            .scheduled(position.minus(KEPT_FRAMES))
            .map(|entry| entry.id)
            .collect();
        let played = queue.encoded().filter(|entry| !queue.is_upcoming(entry.id));
        // What a loop has just played comes again only after the songs that are not encoded yet.
        let first_gap = [false, true].map(|fallback| {
            let gap = queue
                .playable_of(self.me, fallback)
                .find(|entry| matches!(self.progress(entry), Progress::Unencoded));
            gap.and_then(|entry| queue.rank(entry.id))
        });
        let mut ahead = [0; 2];
        let late = queue
            .encoded_ahead()
            .filter(|entry| entry.owner == self.me && !self.encodings.keeps_upcoming())
            .filter(|entry| {
                let lane = usize::from(entry.turn == Turn::Fallback);
                let is_late = ahead[lane] >= DROPPABLE_DISTANCE
                    || first_gap[lane].is_some_and(|gap| queue.rank(entry.id) > Some(gap));
                ahead[lane] += entry.frames().unwrap_or(0);
                is_late && can_encode(entry.id)
            });
        let finished = played
            .chain(late)
            .filter(|entry| entry.frames().is_some() && !recent.contains(&entry.id));
        finished.map(|entry| entry.encoding).collect()
    }

    pub(super) fn random_id(&mut self) -> EntryId {
        EntryId(
            (u128::from(self.random.bits()) << 64 | u128::from(self.random.bits())).to_be_bytes(),
        )
    }

    fn change(&mut self, encoding: TrackId, change: impl FnOnce(&mut Label, &mut Packets)) {
        let Some(mut entry) = self.encoded(encoding).map(|entry| Entry::clone(entry)) else {
            return;
        };
        if let Some(packets) = &mut entry.packets {
            change(&mut entry.label, packets);
            entry.label = entry.label.clipped();
            self.encodings.insert(entry.into());
        }
    }

    /// The encoding state of an entry. This node's own records take precedence, because the leader's queue lags behind them.
    fn progress(&self, entry: &Entry) -> Progress {
        match (
            self.encodings.get(entry.id),
            self.station.resets.get(&entry.id),
        ) {
            (Some(own), _) => own
                .frames()
                .map_or(Progress::Growing(own.encoding), Progress::Ready),
            (None, Some(true)) => Progress::Skipped,
            _ if self.station.removals.contains(&entry.id) => Progress::Skipped,
            (None, None) if entry.is_missing => Progress::Skipped,
            (None, None) if entry.packets.is_some() && !entry.is_encoded_by(self.me) => {
                Progress::Ready(entry.frames().unwrap_or(0))
            }
            (None, _) => Progress::Unencoded,
        }
    }

    /// This node's songs of the queue or the `fallback` in play order, each with the number of its frames that are ready before it.
    fn coming<'a>(
        &'a self,
        (plan, position, frames): (&'a Plan, FrameIndex, &'a dyn Frames),
        fallback: bool,
    ) -> impl Iterator<Item = (&'a SharedEntry, u64)> {
        let is_own = move |entry: &&SharedEntry| {
            entry.owner == self.me && (entry.turn == Turn::Fallback) == fallback
        };
        let scheduled = plan.timeline.spans_from(position).filter_map(move |span| {
            let entry = plan.queue().get(span.entry()?).filter(is_own)?;
            let (asset, next) = span.packet_at(position)?;
            let held = || asset.held_end(frames).saturating_sub(next);
            // Such a span is ready, whatever has become of its song's encoding.
            let is_settled = is_settled_part((plan, position, frames), span);
            Some((
                (!is_settled).then_some(entry),
                span.end()
                    .map_or_else(held, |end| end.since(position.max(span.first))),
            ))
        });
        let unqueued = self
            .additions()
            .filter(is_own)
            .filter(|entry| !plan.queue().knows(entry.id));
        let later = plan
            .queue()
            .playable_of(self.me, fallback)
            .chain(unqueued)
            .map(move |entry| {
                let ready = match self.progress(entry) {
                    Progress::Ready(frames) => frames,
                    Progress::Growing(encoding) => frames.end(encoding),
                    Progress::Unencoded | Progress::Skipped => 0,
                };
                (Some(entry), ready)
            });
        let mut ahead = 0;
        scheduled.chain(later).filter_map(move |(entry, ready)| {
            ahead += ready;
            Some((entry?, ahead - ready))
        })
    }
}
