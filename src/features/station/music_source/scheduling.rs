//! The choice of the next song to encode, and the pace of each encoder.
//!
//! Songs are encoded up to half an hour or 100 songs ahead of playback, and slowly once enough is ready. Consecutive songs go to the
//! same encoder, which joins them without a gap.

use super::MusicSource;
use super::radio::{CONNECTS_AHEAD, Freshness, has_turn_soon};
use crate::base::address::address_of;
use crate::base::error::AppError;
use crate::features::station::member::{Member, library_song};
use crate::sources::encoder::{Encoder, Encoding, Next, Title, name};
use crate::sources::item::Item;
use lanradio_core::station::queue::EntryId;
use lanradio_core::station::supplier::{EncoderEvent, Job};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::TrackId;

/// One minute in frames, the unit of all lengths in this module.
pub(super) const MINUTE: u64 = 60 * 50;
/// Encoding of a song starts when less than this is ready before it.
const READY: u64 = 30 * MINUTE;
/// It also waits while this many songs are ready, however short they are. Copying a song takes several round trips, and a leaving node
/// waits for all of them.
const READY_SONGS: usize = 100;
/// A song that has been started is encoded to its end, unless this much is ready.
const MOST_READY: u64 = 90 * MINUTE;
/// With this much ready, encoding slows to the background pace.
const ENOUGH: u64 = 2 * MINUTE;
/// This much of the song on air is encoded at full speed, so that it plays to its end if this computer dies.
const WHOLE_SONG: u64 = 10 * MINUTE;
/// A song that ends this soon is finished without waiting to learn what follows it.
const AT_ONCE: u64 = 75;
/// The maximum number of packets taken from an encoder in one turn. It is more than an encoder produces between two turns.
pub(super) const FULL_SPEED: u64 = 1_000;
/// One encoder works on what comes next, and the others on what users have chosen meanwhile. For a song that is due at once, twice as many
/// may run. One upload may exceed the limit too.
const MAX_ENCODERS: usize = 4;
/// The most songs that are skipped in one turn because their files are known to be away.
const MAX_SKIPPED: usize = 100;

/// An encoder, and what it is working on.
pub(super) struct ActiveEncoder {
    pub(super) encoder: Encoder,
    /// The song that it was given, until the first packet of that song arrives.
    pub(super) next: Option<EntryId>,
    /// The frame at which the encoding of the `next` song begins.
    pub(super) first_frame: u64,
    /// The song that its packets belong to, and their encoding id.
    pub(super) current: Option<(EntryId, TrackId)>,
    /// The encoding before that one.
    pub(super) previous: Option<TrackId>,
    /// The frames of a radio that went into its earlier encodings. The encoder counts them in the positions of titles.
    pub(super) earlier_frames: u64,
    /// Titles that came before the first packet.
    pub(super) titles: Vec<Title>,
    /// True if it has read its file, and is waiting to be told what comes next.
    pub(super) is_read: bool,
    pub(super) is_endless: bool,
    pub(super) freshness: Freshness,
    is_fallback: bool,
}

impl ActiveEncoder {
    pub(super) fn song(&self) -> Option<EntryId> {
        self.next.or(self.current.map(|(song, _)| song))
    }

    pub(super) fn encoding(&self) -> Option<TrackId> {
        self.current.map(|(_, encoding)| encoding)
    }

    fn resume(&mut self, next: Next) {
        self.is_read = false;
        self.encoder.resume(next);
    }
}

impl MusicSource {
    pub(super) fn schedule(&mut self, member: &mut Member) -> Result<(), AppError> {
        for active in self.encoders.iter_mut().filter(|active| active.is_read) {
            // While there is a `next` song, the current encoding is not that of the file that has been read.
            let encoding = active.encoding().filter(|_| active.next.is_none());
            if let Some(((gains, tagged_cdb), encoding)) =
                active.encoder.levelled.take().zip(encoding)
            {
                member
                    .engine
                    .handle_encoder(encoding, EncoderEvent::Levelled(gains, tagged_cdb));
            }
            // An upload does not wait for the next song, because only a finished encoding can be reported as safely copied.
            if active
                .song()
                .is_some_and(|song| self.uploads.name_of(song).is_some())
            {
                active.resume(Next::End);
            }
        }
        self.proven_radios
            .retain(|radio| member.files.contains_key(radio));
        self.schedule_list(member, false)?;
        if self.encoding.has_fallback {
            self.schedule_list(member, true)?;
        }
        let mut songs = self.encoders.iter().filter_map(ActiveEncoder::song);
        if !songs.any(|song| self.uploads.is_awaited(song))
            && let Some(song) = self.uploads.next_to_encode()
            && let Some(item) = member.files.get(&song)
        {
            self.start_encoder(song, item.clone(), false)?;
        }
        Ok(())
    }

    pub(super) fn start_encoder(
        &mut self,
        song: EntryId,
        item: Item,
        is_fallback: bool,
    ) -> Result<(), AppError> {
        let encoding = Encoding {
            has_fallback: self.encoding.has_fallback || self.proven_radios.contains(&song),
            ..self.encoding
        };
        let first_frame = item.first_frame;
        let encoder = match self.requests.take_encoder(song) {
            Some(encoder) => encoder,
            None => self.workers.encode(song.into(), item, encoding)?,
        };
        self.encoders.push(ActiveEncoder {
            encoder,
            next: Some(song),
            first_frame,
            current: None,
            previous: None,
            earlier_frames: 0,
            titles: Vec::new(),
            is_read: false,
            is_endless: false,
            freshness: Freshness::default(),
            is_fallback,
        });
        Ok(())
    }

    /// How many packets to take from an encoder in this turn, given the `background` allowance. `None` if they are no longer wanted.
    pub(super) fn pace_of(
        &self,
        active: &ActiveEncoder,
        background: u64,
        member: &Member,
    ) -> Option<u64> {
        let node = member.engine.node();
        let (song, encoding) = match (active.next, active.current) {
            (Some(next), _)
                if self
                    .listing
                    .as_ref()
                    .is_none_or(|listing| listing.pipe != Some(next))
                    && !node.supplies(next)
                    && active.current.is_none() =>
            {
                return None;
            }
            (None, Some(current)) => current,
            _ => return Some(FULL_SPEED),
        };
        let is_on_air = || {
            node.current_song()
                .is_some_and(|(on_air, _)| on_air.song() == Some(song))
        };
        Some(match node.ready_to(encoding, &member.frames)? {
            _ if self.is_urgent || self.uploads.is_awaited(song) => FULL_SPEED,
            _ if node.plan().awaited_songs().any(|awaited| awaited == song) => FULL_SPEED,
            ..WHOLE_SONG if is_on_air() => FULL_SPEED,
            MOST_READY.. => 0,
            ENOUGH.. => background,
            _ => FULL_SPEED,
        })
    }

    /// Assigns an encoder to the next song of the queue, or of the `fallback`, that is not known to be away.
    fn schedule_list(&mut self, member: &mut Member, fallback: bool) -> Result<(), AppError> {
        for _ in 0..MAX_SKIPPED {
            let marks = self.missing.marks();
            self.schedule_song(member, fallback)?;
            if self.missing.marks() == marks {
                break;
            }
        }
        Ok(())
    }

    /// Assigns an encoder to the next song, or marks it as missing.
    fn schedule_song(&mut self, member: &mut Member, fallback: bool) -> Result<(), AppError> {
        let is_read = |id: TrackId| {
            self.encoders
                .iter()
                .any(|active| active.is_read && active.encoding() == Some(id))
        };
        let node = member.engine.node();
        let job = node.next_to_encode(&member.frames, fallback, is_read);
        let job = job.filter(|job| {
            self.encoders
                .iter()
                .all(|active| active.next != Some(job.entry))
        });
        let waiting = self
            .encoders
            .iter()
            .position(|active| active.is_read && active.is_fallback == fallback);
        let Some(Job {
            entry,
            ready,
            songs_before,
        }) = job
        else {
            if let Some(at) = waiting {
                self.finish(at, member);
            }
            return Ok(());
        };
        let has_enough = ready >= READY || songs_before >= READY_SONGS;
        if self.is_leaving && is_left_to_adopter(entry, has_enough, member) {
            member.engine.leave_picks();
            if let Some(at) = waiting {
                self.finish(at, member);
            }
            return Ok(());
        }
        if has_enough && !self.is_urgent {
            // A song cannot end while its encoder waits, and one that was put in early would stop the music before this job is due.
            let is_early = |at: &usize| {
                let encoding = self.encoders[*at].encoding();
                let end = encoding.and_then(|encoding| node.ready_to(encoding, &member.frames));
                end.is_some_and(|end| end < ready / 2)
            };
            if let Some(at) = waiting.filter(is_early) {
                self.finish(at, member);
            }
            return Ok(());
        }
        // What an address serves may have changed since it was stored.
        let is_address = member
            .given_item(entry)
            .is_some_and(|item| address_of(&item.path).is_some());
        if !is_address && member.recall(entry, ready) {
            // The frames that join a loop's last song to its first can be encoded only once the first song is available here.
            let lap_ends = member.engine.node().plan().queue().lap_ends();
            if let Some(at) =
                waiting.filter(|_| lap_ends.is_none_or(|[first, _]| first.id != entry))
            {
                self.finish(at, member);
            }
            return Ok(());
        }
        let Some(mut item) = member.item(entry) else {
            match member
                .engine
                .node()
                .song(entry)
                .filter(|song| song.source.is_some())
            {
                Some(song) => {
                    let why = format!(
                        "{}: its computer or disk is away",
                        sanitize(&song.label.title)
                    );
                    self.missing.mark(entry, &why, member);
                    self.pending.handle_failure(entry, &why);
                    self.review.handle_missing();
                }
                // A pipe cannot be encoded again.
                None => member.engine.withdraw_song(entry),
            }
            return Ok(());
        };
        let is_named_file = !is_address && !item.is_upload && item.lookup.is_none();
        if is_named_file && self.workers.hangs(&item.path) {
            if member.falls_back_to_cache(entry) {
                return Ok(());
            }
            let why = format!("{}: its disk or share does not respond", name(&item.path));
            self.missing.insert(entry, &why, member);
            return Ok(());
        }
        let node = member.engine.node();
        if !is_address {
            item.first_frame = node.first_frame_to_encode(entry, &member.frames);
        }
        let can_follow = !is_address && item.first_frame == 0;
        // A radio that is on air has been adopted, and its listeners are using up the reserve.
        let is_on_air = || {
            node.plan()
                .scheduled(node.play_position())
                .any(|song| song.id == entry)
        };
        let is_awaited = node.plan().awaited_songs().any(|song| song == entry);
        let is_due = || {
            ready < CONNECTS_AHEAD && (fallback || is_awaited || has_turn_soon(node) || is_on_air())
        };
        let max_encoders = if ready < AT_ONCE {
            2 * MAX_ENCODERS
        } else {
            MAX_ENCODERS
        };
        let may_start = self.encoders.len() < max_encoders;
        match waiting.and_then(|at| self.encoders.get_mut(at)) {
            // A file that is shorter than a frame has no packet until its encoder ends.
            Some(active) if !can_follow || active.next.is_some() => active.resume(Next::End),
            Some(active) => {
                active.next = Some(entry);
                active.first_frame = 0;
                active.resume(Next::File(entry.into(), item));
            }
            None if is_address && !is_due() && !self.is_urgent => {}
            None if may_start => {
                self.start_encoder(entry, item, fallback)?;
            }
            None => {}
        }
        Ok(())
    }

    /// Ends an encoder that has read its file, or joins it to the start of the loop, unless the scan may yet find the next song.
    fn finish(&mut self, at: usize, member: &Member) {
        let node = member.engine.node();
        let last = self.encoders[at].encoding();
        let may_follow = self
            .listing
            .as_ref()
            .is_some_and(|listing| listing.is_scanning() && listing.pipe.is_none());
        if may_follow && last.and_then(|last| node.ready_to(last, &member.frames)) >= Some(AT_ONCE)
        {
            return;
        }
        let lap = last.and_then(|last| node.lap_after(last));
        let lap = lap.and_then(|(first, encoding)| Some(Next::Lap(encoding, member.item(first)?)));
        self.encoders[at].resume(lap.unwrap_or(Next::End));
    }
}

/// Whether a leaving node can skip encoding this song. Another node can adopt a pick. One whose file leaves with this node is encoded
/// unless the node `has_enough` music ready before it.
fn is_left_to_adopter(song: EntryId, has_enough: bool, member: &Member) -> bool {
    let library = &member.site_library;
    let catalog = member.site_library.catalog();
    let Some(pick) = member
        .engine
        .node()
        .song(song)
        .filter(|song| song.is_pick())
    else {
        return false;
    };
    match member.given_item(song) {
        Some(item) => address_of(&item.path).is_some(),
        None => {
            has_enough
                || library_song(&catalog, pick)
                    .is_none_or(|song| !library.is_offered_here(song.id()))
        }
    }
}
