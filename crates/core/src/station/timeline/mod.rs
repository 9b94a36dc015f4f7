//! The timeline: which frame of which song plays at each index, and when it is due.
//!
//! *Spans* lay the songs end to end on the frame indices, and *runs* lay the indices on the station clock. The timeline reaches from ten
//! seconds ago to the end of the next song, so it stays small however long the queue is. It is all that a standby needs in order to cover.
//!
//! The caller must not change frames within the horizon, because standbys may already have sent them, unless it numbers the
//! change as a [`Cut`].

#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use minicbor::{Decode, Encode};

use super::mix::Overlay;
use super::queue::{EntryId, MAX_FRAMES};
use lanradio_wire::asset::{Asset, Joint};
use lanradio_wire::control::{MAX_TEXT_BYTES, RunInfo};
use lanradio_wire::cut::Cut;
use lanradio_wire::frames::{Recipe, Sound};
use lanradio_wire::{FrameIndex, Slot, TrackId};

/// The id of live sound, in a plan and in commands.
pub const LIVE: TrackId = TrackId(*b"lanradio: live  ");
/// The id of the silence that carries an announcement when there is no music.
pub const SILENCE: TrackId = TrackId(*b"lanradio: silent");
/// How long a span or a run is kept after its end: 10 s of frames, twice the largest buffer.
pub const KEPT_FRAMES: u64 = 500;
/// The maximum number of spans, and of runs, in a received timeline. Each has at least one frame.
const MAX_PARTS: usize = 2 * KEPT_FRAMES as usize;
/// The nominal length of live sound that has not ended: 248 days.
const ENDLESS: u64 = 1 << 30;

/// What a span plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Source {
    /// A part of a song: its audio, or a joint that belongs to it.
    #[n(0)]
    Song {
        /// The song.
        #[n(0)]
        entry: EntryId,
        /// The packets. A joint plays from its first packet, and audio from packet `position`.
        #[n(1)]
        asset: Asset,
        /// The number of the song's frames that come before this span.
        #[n(2)]
        position: u64,
        /// The packets are the audio of a partial encoding. The song's entry may have another encoding by now.
        #[n(3)]
        is_partial: bool,
    },
    /// The leader's live input.
    #[n(1)]
    Live,
    /// Nothing but announcements.
    #[n(2)]
    Silence,
}

/// Consecutive frames of one source.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Span {
    /// What plays.
    #[n(0)]
    pub source: Source,
    /// The index of its first frame.
    #[n(1)]
    pub first: FrameIndex,
    /// Its length. Only the last span may be *open*, without one.
    #[n(2)]
    pub frames: Option<u64>,
    /// The title to show.
    #[n(3)]
    pub title: String,
    /// The artist to show; may be empty.
    #[n(4)]
    pub artist: String,
}

impl Span {
    /// One past its last frame, once that is known.
    pub fn end(&self) -> Option<FrameIndex> {
        self.frames.map(|frames| self.first.plus(frames))
    }

    /// The song that it belongs to.
    pub fn entry(&self) -> Option<EntryId> {
        self.position_at(self.first).map(|(entry, _)| entry)
    }

    /// The packets that it plays.
    pub fn asset(&self) -> Option<Asset> {
        self.packet_at(self.first).map(|(asset, _)| asset)
    }

    /// The kind of joint that it is, if it is one.
    pub fn joint(&self) -> Option<Joint> {
        match self.asset()? {
            Asset::Joint(_, joint) => Some(joint),
            _ => None,
        }
    }

    /// The packet at `index`, or the span's first packet if `index` is before the span.
    pub fn packet_at(&self, index: FrameIndex) -> Option<(Asset, u64)> {
        let Source::Song {
            asset, position, ..
        } = self.source
        else {
            return None;
        };
        let skipped = if matches!(asset, Asset::Audio(_)) {
            position
        } else {
            0
        };
        Some((asset, skipped + index.since(self.first)))
    }

    /// The song, and the number of its frames that are over at `index`.
    pub fn position_at(&self, index: FrameIndex) -> Option<(EntryId, u64)> {
        let Source::Song {
            entry, position, ..
        } = self.source
        else {
            return None;
        };
        Some((entry, position + index.since(self.first)))
    }

    /// Whether a song, live sound or silence begins with it.
    pub fn is_beginning(&self) -> bool {
        self.position_at(self.first)
            .is_none_or(|(_, position)| position == 0)
    }

    /// Whether it ends at or before `index`.
    pub fn is_over(&self, index: FrameIndex) -> bool {
        self.end().is_some_and(|end| end <= index)
    }

    fn is_endless(&self) -> bool {
        self.source == Source::Live && self.frames == Some(ENDLESS)
    }
}

/// The timeline of one station.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Timeline {
    #[n(0)]
    runs: VecDeque<RunInfo>,
    #[n(1)]
    spans: VecDeque<Span>,
    /// Where the next span begins, or the last one while it is open.
    #[n(2)]
    end: FrameIndex,
    #[n(3)]
    overlay: Overlay,
    #[n(4)]
    last_cut: Cut,
    /// Counts the changes made on this node.
    #[cbor(skip)]
    revision: u64,
}

impl Timeline {
    /// An empty timeline that begins at `first`.
    pub fn new(first: FrameIndex) -> Timeline {
        Timeline {
            end: first,
            ..Timeline::default()
        }
    }

    /// A counter that rises with every change.
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// All runs, oldest first.
    pub fn runs(&self) -> &VecDeque<RunInfo> {
        &self.runs
    }

    /// All spans, oldest first.
    pub fn spans(&self) -> &VecDeque<Span> {
        &self.spans
    }

    /// The announcements and fades that are mixed over the spans.
    pub fn overlay(&self) -> &Overlay {
        &self.overlay
    }

    /// The last change within the horizon.
    pub fn last_cut(&self) -> Cut {
        self.last_cut
    }

    /// The run that plays, or played last.
    pub fn last_run(&self) -> Option<RunInfo> {
        self.runs.back().copied()
    }

    /// The run that `index` belongs to.
    pub fn run_at(&self, index: FrameIndex) -> Option<RunInfo> {
        let after = self.runs.partition_point(|run| run.first <= index);
        let run = self.runs.get(after.checked_sub(1)?)?;
        run.end.is_none_or(|end| index < end).then_some(*run)
    }

    /// The slot in which frame `index` is due, if it belongs to a run.
    pub fn slot(&self, index: FrameIndex) -> Option<Slot> {
        let run = self.run_at(index)?;
        Some(Slot(run.starts_at.0 + index.since(run.first)))
    }

    /// The frame that is due in `slot`; `None` while the station is idle.
    pub fn index_in(&self, slot: Slot) -> Option<FrameIndex> {
        let run = self.runs.iter().rfind(|run| run.starts_at <= slot)?;
        Some(run.first.plus(slot.0 - run.starts_at.0))
            .filter(|index| run.end.is_none_or(|end| *index < end))
    }

    /// The span that `index` belongs to.
    pub fn span_at(&self, index: FrameIndex) -> Option<&Span> {
        self.spans_from(index)
            .next()
            .filter(|span| span.first <= index)
    }

    /// The spans that are not over at `index`.
    pub fn spans_from(&self, index: FrameIndex) -> impl DoubleEndedIterator<Item = &Span> + Clone {
        self.spans
            .range(self.spans.partition_point(|span| span.is_over(index))..)
    }

    /// The packet that plays at `index`.
    pub fn packet_at(&self, index: FrameIndex) -> Option<(Asset, u64)> {
        self.span_at(index)?.packet_at(index)
    }

    /// What frame `index` is made of. A frame that is not scheduled is silent.
    pub fn recipe(&self, index: FrameIndex) -> Recipe {
        let span = self.span_at(index);
        let live = span.filter(|span| span.source == Source::Live);
        let other = live.map_or(Sound::Silence, |live| Sound::Live(index.since(live.first)));
        Recipe {
            music: self
                .packet_at(index)
                .map_or(other, |(asset, k)| Sound::Stored(asset, k)),
            outgoing: self.overlay.outgoing(index),
            gain: self.overlay.gain(index),
            voice: self.overlay.spoken_at(index),
        }
    }

    /// Where the next span begins, or the last one if it is open.
    pub fn end(&self) -> FrameIndex {
        self.end
    }

    /// One past the last scheduled frame; `None` while the last span is open.
    pub fn closed_end(&self) -> Option<FrameIndex> {
        self.spans.back().map_or(Some(self.end), Span::end)
    }

    /// Whether it ends in live sound that continues.
    pub fn is_live(&self) -> bool {
        self.spans.back().is_some_and(Span::is_endless)
    }

    /// Whether frame `index` is live sound.
    pub fn is_live_at(&self, index: FrameIndex) -> bool {
        self.span_at(index)
            .is_some_and(|span| span.source == Source::Live)
    }

    /// Appends a span. The last one must be closed, and the new one must not be empty.
    pub fn append(&mut self, source: Source, frames: Option<u64>, title: &str, artist: &str) {
        debug_assert!(self.closed_end().is_some() && frames != Some(0));
        let first = self.end;
        self.spans.push_back(Span {
            source,
            first,
            frames,
            title: title.to_owned(),
            artist: artist.to_owned(),
        });
        self.end = first.plus(frames.unwrap_or(0));
        self.revision += 1;
    }

    /// Appends live sound without an end.
    pub fn append_live(&mut self, title: &str, artist: &str) {
        self.append(Source::Live, Some(ENDLESS), title, artist);
    }

    /// Makes ongoing live sound last beyond frame `index`, by appending further spans.
    pub fn prolong_live(&mut self, index: FrameIndex) {
        while self.is_live()
            && self.end <= index
            && let Some(last) = self.spans.back().cloned()
        {
            self.append_live(&last.title, &last.artist);
            self.prune(last.first);
        }
    }

    /// Ends ongoing live sound at `index`, or removes it if it has not begun by then.
    pub fn end_live(&mut self, index: FrameIndex) {
        let ongoing = self.spans.iter().rev().take_while(|span| span.is_endless());
        if let Some(live) = ongoing.last() {
            // A span that kept its nominal length would still count as ongoing.
            let length = index.min(self.end).since(live.first);
            let is_nominal = length > 0 && length.is_multiple_of(ENDLESS);
            self.cut(live.first.plus(length + u64::from(is_nominal)));
        }
    }

    /// Appends silence up to `end`, if the timeline ends before that.
    pub fn append_silence(&mut self, end: FrameIndex) {
        let frames = self.closed_end().map_or(0, |closed| end.since(closed));
        match self.spans.back() {
            _ if frames == 0 => {}
            Some(last) if last.source == Source::Silence => self.close(end.since(last.first)),
            _ => self.append(Source::Silence, Some(frames), "Announcement", ""),
        }
    }

    /// Sets the length of the last span.
    pub fn close(&mut self, frames: u64) {
        if let Some(last) = self.spans.back_mut() {
            last.frames = Some(frames);
            self.end = last.first.plus(frames);
            self.revision += 1;
        }
    }

    /// Removes everything from `index` on, and returns the spans that began there or later.
    pub fn cut(&mut self, index: FrameIndex) -> VecDeque<Span> {
        self.overlay.cut(index);
        let removed = self
            .spans
            .split_off(self.spans.partition_point(|span| span.first < index));
        match self.spans.back() {
            Some(last) => self.close(last.frames.unwrap_or(u64::MAX).min(index.since(last.first))),
            None => self.end = index,
        }
        self.revision += 1;
        removed
    }

    /// Records a change within the horizon, from frame `at` on. The frames before `due` are overdue.
    pub fn number_cut(&mut self, at: FrameIndex, due: FrameIndex) {
        self.last_cut = self.last_cut.next(at, due);
        self.revision += 1;
    }

    /// Gives the spans of a song another title.
    pub fn retitle(&mut self, entry: EntryId, title: &str, artist: &str) {
        for span in self
            .spans
            .iter_mut()
            .filter(|span| span.entry() == Some(entry))
        {
            if (&*span.title, &*span.artist) != (title, artist) {
                span.title = title.to_owned();
                span.artist = artist.to_owned();
                self.revision += 1;
            }
        }
    }

    /// Changes the overlay. `change` returns whether it changed anything.
    pub fn change_overlay(&mut self, change: impl FnOnce(&mut Overlay) -> bool) {
        self.revision += u64::from(change(&mut self.overlay));
    }

    /// Starts a run whose frame `first` is due at `starts_at`.
    pub fn start_run(&mut self, first: FrameIndex, starts_at: Slot) {
        debug_assert!(first.0 <= starts_at.0);
        debug_assert!(
            self.last_run()
                .is_none_or(|run| run.end.is_some_and(|end| end <= first))
        );
        self.runs.push_back(RunInfo {
            first,
            starts_at,
            end: None,
        });
        self.revision += 1;
    }

    /// Sets the end of the last run, or lets it continue.
    pub fn set_run_end(&mut self, end: Option<FrameIndex>) {
        if let Some(run) = self.runs.back_mut().filter(|run| run.end != end) {
            debug_assert!(end.is_none_or(|end| end >= run.first));
            run.end = end;
            self.revision += 1;
        }
    }

    /// Forgets what ended more than [`KEPT_FRAMES`] before `next`. The last run and the last span stay.
    pub fn prune(&mut self, next: FrameIndex) {
        let is_old = |end: Option<FrameIndex>| end.is_some_and(|end| end < next.minus(KEPT_FRAMES));
        while self.spans.len() > 1 && is_old(self.spans[0].end()) {
            self.spans.pop_front();
            self.revision += 1;
        }
        while self.runs.len() > 1 && is_old(self.runs[0].end) {
            self.runs.pop_front();
            self.revision += 1;
        }
    }

    /// Checks a timeline that came from the network, and cuts its overlay to size.
    ///
    /// # Errors
    /// Names the part that is out of order or out of range.
    pub fn check(&mut self) -> Result<(), &'static str> {
        // Half of the possible range, so that the next leader has room to continue.
        const LIMIT: u64 = FrameIndex::LIMIT / 2;
        let require = |holds: bool, part| if holds { Ok(()) } else { Err(part) };
        self.overlay.bound();
        require(self.last_cut.is_valid(LIMIT), "cut")?;
        require(self.spans.len().max(self.runs.len()) <= MAX_PARTS, "size")?;
        let mut end = self.spans.front().map_or(self.end, |span| span.first);
        for (at, span) in self.spans.iter().enumerate() {
            let has_length = span
                .frames
                .map_or(at + 1 == self.spans.len(), |frames| frames > 0);
            let position = span.position_at(span.first).map(|(_, position)| position);
            require(
                has_length && span.first == end && position <= Some(MAX_FRAMES),
                "entry",
            )?;
            require(
                span.title.len().max(span.artist.len()) <= MAX_TEXT_BYTES,
                "title",
            )?;
            end = span.end().unwrap_or(end);
            require(end.0 < LIMIT, "entry")?;
        }
        require(end == self.end && end.0 < LIMIT, "end")?;
        let mut end = FrameIndex(0);
        let mut slot_end = Slot(0);
        for (at, run) in self.runs.iter().enumerate() {
            let in_range = |end: FrameIndex| end >= run.first && end.0 < LIMIT;
            require(run.first >= end && run.starts_at >= slot_end, "run")?;
            require(
                run.first.0 <= run.starts_at.0 && run.starts_at.0 < LIMIT,
                "run",
            )?;
            require(run.end.map_or(at + 1 == self.runs.len(), in_range), "run")?;
            end = run.end.unwrap_or(run.first);
            slot_end = Slot(run.starts_at.0 + end.since(run.first));
        }
        Ok(())
    }
}
