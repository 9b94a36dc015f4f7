//! Requests to other nodes for plans and frames, and reports on the progress of copying.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use super::{Member, Output};
use crate::control::answers::PIECE_BYTES;
use crate::node::http_client::{FetchError, Fetched, Job};
use crate::notice::Notice;
use lanradio_core::station::Frames;
use lanradio_core::station::node::Fetch;
use lanradio_core::station::playlist::ListedTrack;
use lanradio_core::station::programme::MAX_PLAN_BYTES;
use lanradio_media::library::Kept;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::block::Block;
use lanradio_wire::time::Instant;
use lanradio_wire::{PlanDigest, TrackId};

/// The longest response with frames: one piece, and the block that crosses its end.
const MAX_FRAMES_BYTES: usize = PIECE_BYTES + (128 << 10);
const REQUEST_TIMEOUT: Duration = Duration::from_millis(900);
/// A submission is reported after this many refusals in a row (1.5 s). The first few are normal: the leader has to hear of this node.
const REPORTED_REFUSAL: u32 = 3;

/// The state of copying.
#[derive(Default)]
pub(super) struct Copies {
    /// The requests in flight, by the key of their job.
    pending: BTreeMap<u64, Purpose>,
    next_key: u64,
    /// The frames held and the length that the last `replica` event gave for each track.
    reported: BTreeMap<TrackId, (u64, Option<u64>)>,
    reported_full: bool,
    /// How many submissions in a row the leader has refused.
    refusals: u32,
    reported_refusal: bool,
}

#[derive(Clone, Copy)]
enum Purpose {
    Plan(PlanDigest),
    Frames(TrackId),
    Submission,
}

impl Member {
    /// Handles the result of an [`Output::Fetch`].
    pub(crate) fn handle_fetched(&mut self, fetched: Fetched, now: Instant) {
        let Some(purpose) = self.copies.pending.remove(&fetched.key) else {
            return;
        };
        if let Err(error) = &fetched.result {
            if let FetchError::TooLong { .. } = error {
                self.engine.node.count_rejected("http_too_long");
            }
            self.detail(error.to_string());
        }
        match (purpose, fetched.result) {
            (Purpose::Plan(digest), Ok(bytes)) => {
                if let Err(error) = self.engine.node.handle_plan(digest, &bytes, now) {
                    self.detail(error.to_string());
                }
            }
            (Purpose::Plan(_), Err(_)) => {}
            (Purpose::Frames(track), result) => {
                let came = result.is_ok_and(|bytes| self.keep_blocks(track, &bytes));
                self.engine.node.handle_frames(came, now);
            }
            (Purpose::Submission, Ok(_)) => self.copies.refusals = 0,
            (Purpose::Submission, Err(error)) => self.count_refusal(&error),
        }
    }

    pub(super) fn fetch(&mut self, fetch: Fetch) {
        match fetch {
            Fetch::Plan { from, digest } => {
                let path = format!("/plan/{:06x}", digest.0);
                self.request(Purpose::Plan(digest), from, path, None);
            }
            Fetch::Frames { from, track, first } => {
                let path = format!("/tracks/{track}?from={first}&once");
                self.request(Purpose::Frames(track), from, path, None);
            }
        }
    }

    pub(super) fn submit(&mut self, leader: SocketAddr, bytes: Vec<u8>) {
        self.request(
            Purpose::Submission,
            leader,
            "/programme".into(),
            Some(bytes),
        );
    }

    /// Reports the progress of a standby's copies. Other nodes keep none worth reporting.
    pub(super) fn report_copies(&mut self) {
        let (me, list) = (
            self.engine.node.config(),
            self.engine.node.programme().list(),
        );
        let copied = list
            .tracks()
            .iter()
            .filter(|track| me.standby && track.owner != me.node);
        let copied: Vec<_> = copied.map(|track| (track.id, track.frames)).collect();
        let is_encoded = |id| {
            list.track(id)
                .is_some_and(|track| !track.hints.is_unencoded)
        };
        self.copies.reported.retain(|track, _| is_encoded(*track));
        for (track, frames) in copied {
            self.report_copy(track, frames);
        }
    }

    fn request(&mut self, purpose: Purpose, addr: SocketAddr, path: String, body: Option<Vec<u8>>) {
        self.copies.next_key += 1;
        let key = self.copies.next_key;
        self.copies.pending.insert(key, purpose);
        self.emit(Output::Fetch(Job {
            key,
            addr,
            path,
            body,
            limit_bytes: match purpose {
                Purpose::Plan(_) => MAX_PLAN_BYTES,
                Purpose::Frames(_) => MAX_FRAMES_BYTES,
                Purpose::Submission => 1 << 10,
            },
            patience: REQUEST_TIMEOUT,
        }));
    }

    fn count_refusal(&mut self, error: &FetchError) {
        let copies = &mut self.copies;
        copies.refusals = copies.refusals.saturating_add(1);
        if copies.refusals == REPORTED_REFUSAL
            && !std::mem::replace(&mut copies.reported_refusal, true)
        {
            self.warn(format!(
                "cannot add your music to the queue yet: {}. Retrying; at the latest, it plays when the current music ends",
                sanitize(error.why())
            ));
        }
    }

    /// Keeps the frames of an answer; whether any of them was new.
    fn keep_blocks(&mut self, track: TrackId, bytes: &[u8]) -> bool {
        let (mut rest, mut came) = (bytes, false);
        while !rest.is_empty() {
            let block = match Block::parse(rest) {
                Ok((block, after)) if block.track == track => {
                    rest = after;
                    block
                }
                Ok(_) => {
                    self.engine.node.count_rejected("block_of_another_track");
                    return came;
                }
                Err(error) => {
                    self.engine.node.count_rejected(error.reason());
                    self.detail(error.to_string());
                    return came;
                }
            };
            for (k, packet) in (block.first..).zip(&block.packets) {
                match self.library.keep(track, k, packet) {
                    Kept::New => came = true,
                    Kept::Full => {
                        self.report_full();
                        return came;
                    }
                    Kept::Known | Kept::Refused(_) => {}
                }
            }
        }
        came
    }

    fn report_full(&mut self) {
        if !std::mem::replace(&mut self.copies.reported_full, true) {
            let text = format!(
                "the cache is full at {} MiB: this computer cannot copy the rest of the music, or play it if the sender \
                 drops out (raise --cache)",
                self.library.budget_bytes() >> 20
            );
            self.warn(text);
        }
    }

    /// Says how far a copy is, if that has changed; a whole one is looked at first, however its frames came.
    fn report_copy(&mut self, track: TrackId, frames: Option<u64>) {
        let held = self.library.held(track);
        if self.copies.reported.get(&track) == Some(&(held, frames)) {
            return;
        }
        let complete = frames.is_some_and(|frames| held >= frames);
        if complete && !self.verify(track) {
            return;
        }
        self.copies.reported.insert(track, (held, frames));
        let total = frames.unwrap_or(self.library.end(track));
        let bytes = self.library.bytes(track);
        self.notify(Notice::Replica {
            track,
            held,
            total,
            complete,
            bytes,
        });
    }

    /// Whether a whole copy is what its owner encoded; one that is not is dropped, and copied again.
    fn verify(&mut self, track: TrackId) -> bool {
        let listed = self.engine.node.programme().listed(track);
        let Some((frames, digest)) =
            listed.and_then(|listed| Some((listed.frames?, listed.digest?)))
        else {
            return true;
        };
        let right = self.library.verify(track, frames, digest);
        if !right {
            self.engine.node.count_rejected("track_digest");
            self.warn("the copy of a song is damaged; copying it again");
        }
        right
    }

    /// How much of the programme is held, in per cent. What this node encoded itself is held, also where it was played and dropped.
    pub(crate) fn replica_percent(&self) -> u8 {
        let (node, programme) = (&self.engine.node, self.engine.node.programme());
        let planned = programme.tracks_from(node.play_position());
        let to_come = programme.list().to_come().map(|track| track.id);
        let comes: BTreeSet<TrackId> = planned.map(|entry| entry.track).chain(to_come).collect();
        let tracks = programme.list().tracks().iter();
        let tracks = tracks.filter(|track| comes.contains(&track.id) && !track.hints.is_unencoded);
        let frames = |track: &ListedTrack| {
            let known = track.frames;
            known.unwrap_or_else(|| self.library.end(track.id)).max(1)
        };
        let total: u64 = tracks.clone().map(frames).sum();
        let held: u64 = tracks
            .map(
                |track| match track.owner == self.engine.node.config().node {
                    true => frames(track),
                    false => self.library.held(track.id).min(frames(track)),
                },
            )
            .sum();
        (held * 100)
            .checked_div(total)
            .map_or(0, |percent| percent.min(100) as u8)
    }
}
