//! Requests to other nodes for plans and frames, and reports on the progress of copying.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::stall::{StallDetector, StalledCopy};
use super::{Member, MemberOutput};
use crate::network::http_client::{FetchError, Fetched, Job, Stage};
use crate::reporting::notice::Notice;
use lanradio_core::station::Frames;
use lanradio_core::station::node::Fetch;
use lanradio_core::station::plan_error::MAX_PLAN_BYTES;
use lanradio_core::station::queue::{Entry, SharedEntry};
use lanradio_core::station::replication::MAX_PIECE_BYTES;
use lanradio_media::frame_store::Kept;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::asset::Asset;
use lanradio_wire::block::Block;
use lanradio_wire::time::Instant;
use lanradio_wire::{PlanDigest, TrackId};

/// The longest response with frames: the largest piece, and the block that crosses its end.
const MAX_FRAMES_BYTES: usize = MAX_PIECE_BYTES + (128 << 10);
/// How long a request may make no progress before another node is asked.
const STALL_TIMEOUT: Duration = Duration::from_secs(1);
/// The default bitrate. A proposal drains from the socket's buffer unseen, so its timeout allows for a link that is this slow.
const MUSIC_BYTES_PER_SECOND: u32 = 16_000;
/// A warning is shown after this many consecutive refusals of a proposal (1.5 s). The first few are normal, until the leader has heard of
/// this node.
const REFUSALS_BEFORE_WARNING: u32 = 3;

/// The state of copying.
#[derive(Default)]
pub(super) struct Copies {
    /// The requests in flight, by the key of their job.
    pending: BTreeMap<u64, (Purpose, Job)>,
    next_key: u64,
    stalls: StallDetector,
    /// The frames held and the length that the last `replica` event gave for each encoding.
    reported: BTreeMap<TrackId, (u64, Option<u64>)>,
    reported_full: bool,
    /// How many proposals in a row the leader has refused.
    refusals: u32,
    reported_refusal: bool,
}

impl Copies {
    /// Numbers its requests from `key` on, so that answers to an earlier node of this process match none of them.
    pub(super) fn starting_at(key: u64) -> Copies {
        Copies {
            next_key: key,
            ..Copies::default()
        }
    }
}

#[derive(Clone, Copy)]
enum Purpose {
    Plan(PlanDigest),
    Frames(Asset),
    Proposal,
}

impl Member {
    /// Handles the result of a [`MemberOutput::Fetch`].
    pub(crate) fn handle_fetched(&mut self, fetched: Fetched, now: Instant) {
        let Some((purpose, job)) = self.copies.pending.remove(&fetched.key) else {
            return;
        };
        let from = job.addr;
        if let Err(error) = &fetched.result {
            if let FetchError::TooLong { .. } = error {
                self.engine.count_rejected("http_too_long");
            }
            self.detail(error.to_string());
        }
        match (purpose, fetched.result) {
            (Purpose::Plan(digest), Ok(bytes)) => {
                self.copies.stalls.handle_plan();
                if let Err(error) = self.engine.handle_plan(digest, &bytes, now) {
                    self.detail(error.to_string());
                }
            }
            (Purpose::Plan(_), Err(error)) => self.count_failure(purpose, from, &error, now),
            (Purpose::Frames(asset), result) => {
                let has_new_frames = self.handle_piece(asset, from, result, now);
                self.engine
                    .handle_frames(has_new_frames, fetched.transfer, now);
            }
            (Purpose::Proposal, Ok(_)) => self.copies.refusals = 0,
            (Purpose::Proposal, Err(error)) => self.count_refusal(&error),
        }
    }

    /// For how long this node has been requesting music without any copy growing. `None` if it need not hold the music.
    pub(crate) fn stalled_copy(&self, now: Instant) -> Option<StalledCopy> {
        let node = self.engine.node();
        let needs_music = node.config().standby || node.term().is_some();
        self.copies.stalls.stalled_copy(now).filter(|_| needs_music)
    }

    pub(super) fn fetch(&mut self, fetch: Fetch) {
        match fetch {
            Fetch::Plan { from, request } => {
                self.request(Purpose::Plan(request.digest), from, request.target(), None)
            }
            Fetch::Frames {
                from,
                asset,
                first,
                bytes,
            } => {
                // A node that has started afresh awaits only its newest request.
                self.copies
                    .pending
                    .retain(|_, (purpose, _)| !matches!(purpose, Purpose::Frames(_)));
                let (id, kind) = (asset.id(), asset.kind());
                let path = format!("/tracks/{id}?kind={kind}&from={first}&bytes={bytes}&once");
                self.request(Purpose::Frames(asset), from, path, None);
            }
        }
    }

    pub(super) fn propose(&mut self, leader: SocketAddr, bytes: Vec<u8>) {
        self.request(Purpose::Proposal, leader, "/queue".into(), Some(bytes));
    }

    /// Reports the progress of a standby's copies. Other nodes keep none worth reporting.
    pub(super) fn report_copies(&mut self) {
        let me = self.engine.node().config();
        let queue = self.engine.node().plan().queue();
        let copied = queue
            .encoded()
            .filter(|entry| me.standby && !entry.is_encoded_by(me.node));
        let copied: Vec<SharedEntry> = copied.cloned().collect();
        self.copies.reported.retain(|encoding, _| {
            queue
                .by_encoding(*encoding)
                .is_some_and(|entry| entry.packets.is_some())
        });
        for entry in copied {
            self.report_copy(&entry);
        }
    }

    fn request(&mut self, purpose: Purpose, addr: SocketAddr, path: String, body: Option<Vec<u8>>) {
        // The node repeats requests for plans and proposals on a timer. On a slow link, the repetitions would pile up.
        let mut pending = self.copies.pending.values();
        if pending.any(|(_, job)| job.addr == addr && job.path == path && job.body == body) {
            return;
        }
        let sent_bytes = body.as_ref().map_or(0, Vec::len) as u64;
        let timeout = STALL_TIMEOUT + Duration::from_secs(sent_bytes) / MUSIC_BYTES_PER_SECOND;
        self.copies.next_key += 1;
        let job = Job {
            key: self.copies.next_key,
            addr,
            path,
            body,
            limit_bytes: match purpose {
                Purpose::Plan(_) => MAX_PLAN_BYTES,
                Purpose::Frames(_) => MAX_FRAMES_BYTES,
                Purpose::Proposal => 1 << 10,
            },
            timeout,
        };
        self.copies.pending.insert(job.key, (purpose, job.clone()));
        self.emit(match purpose {
            Purpose::Frames(_) => MemberOutput::FetchFrames(job),
            Purpose::Plan(_) | Purpose::Proposal => MemberOutput::Fetch(job),
        });
    }

    /// Keeps what has arrived of a piece, even if the rest has not. Returns whether any frame was new.
    fn handle_piece(
        &mut self,
        asset: Asset,
        from: SocketAddr,
        result: Result<Vec<u8>, FetchError>,
        now: Instant,
    ) -> bool {
        let blocks = match &result {
            Ok(bytes) => bytes,
            Err(FetchError::Failed {
                stage: Stage::Receiving(bytes),
                ..
            }) => whole_blocks(bytes),
            Err(_) => &[][..],
        };
        let has_new_frames = self.keep_blocks(asset, blocks);
        if has_new_frames {
            self.copies.stalls.handle_growth();
        } else if let Err(error) = &result {
            self.count_failure(Purpose::Frames(asset), from, error, now);
        } else if !blocks.is_empty() && !self.frames.is_full() {
            // The link is so slow that the frames were on air before they arrived.
            self.copies.stalls.handle_failure(from, true, now);
        }
        has_new_frames
    }

    /// Counts a request that has failed in the network. A refusal shows that the network works.
    fn count_failure(
        &mut self,
        purpose: Purpose,
        from: SocketAddr,
        error: &FetchError,
        now: Instant,
    ) {
        let FetchError::Failed { stage, .. } = error else {
            return;
        };
        let for_frames = matches!(purpose, Purpose::Frames(_));
        let stalls = &mut self.copies.stalls;
        match stage {
            Stage::Unsent => {}
            Stage::Connecting => stalls.handle_no_connection(from, for_frames, now),
            Stage::Connected | Stage::Receiving(_) => stalls.handle_failure(from, for_frames, now),
        }
    }

    fn count_refusal(&mut self, error: &FetchError) {
        let copies = &mut self.copies;
        copies.refusals = copies.refusals.saturating_add(1);
        if copies.refusals == REFUSALS_BEFORE_WARNING
            && !std::mem::replace(&mut copies.reported_refusal, true)
        {
            self.warn(format!(
                "cannot add your music to the queue yet: {}. Retrying; at the latest, it plays when the current music ends",
                sanitize(error.why())
            ));
        }
    }

    /// Stores the frames of a response. Returns whether any of them was new.
    fn keep_blocks(&mut self, asset: Asset, bytes: &[u8]) -> bool {
        let mut rest = bytes;
        let mut has_new_frames = false;
        while !rest.is_empty() {
            let block = match Block::parse(rest) {
                Ok((block, after)) if block.asset == asset => {
                    rest = after;
                    block
                }
                Ok(_) => {
                    self.engine.count_rejected("block_of_another_track");
                    return has_new_frames;
                }
                Err(error) => {
                    self.engine.count_rejected(error.reason());
                    self.detail(error.to_string());
                    return has_new_frames;
                }
            };
            for (k, packet) in (block.first..).zip(&block.packets) {
                match self.frames.keep(asset, k, packet) {
                    Kept::New => has_new_frames = true,
                    Kept::Full => {
                        self.report_full();
                        return has_new_frames;
                    }
                    Kept::Known | Kept::Refused(_) => {}
                }
            }
        }
        has_new_frames
    }

    fn report_full(&mut self) {
        if !std::mem::replace(&mut self.copies.reported_full, true) {
            let text = format!(
                "the cache is full at {} MiB: this computer cannot copy the rest of the music, or play it if the sender \
                 drops out (raise --cache)",
                self.frames.budget_bytes() >> 20
            );
            self.warn(text);
        }
    }

    /// Reports a copy that has grown. A complete copy is first checked against its hash, however its frames arrived.
    fn report_copy(&mut self, entry: &Entry) {
        let encoding = entry.encoding;
        let frames = entry.frames();
        let held = self.frames.held(encoding);
        if self.copies.reported.get(&encoding) == Some(&(held, frames)) {
            return;
        }
        let holds = |frames: u64| entry.first_frame() + held >= frames;
        let complete = frames.is_some_and(holds);
        if let Some(finished) = entry.finished().filter(|finished| holds(finished.frames))
            && !self.frames.verify(
                encoding,
                entry.first_frame()..finished.frames,
                finished.hash,
            )
        {
            self.engine.count_rejected("track_digest");
            return self.warn("the copy of a song is damaged; copying it again");
        }
        self.copies.reported.insert(encoding, (held, frames));
        self.notify(Notice::Replica {
            track: entry.id.into(),
            held,
            total: frames.unwrap_or(self.frames.end(encoding)),
            complete,
            bytes: self.frames.bytes(encoding),
        });
    }

    /// The percentage of the upcoming encoded music that this node holds. Its own encodings count as held.
    pub(crate) fn replica_percent(&self) -> u8 {
        let node = self.engine.node();
        let plan = self.engine.node().plan();
        let mut held = 0;
        let mut total = 0;
        for entry in plan
            .queue()
            .encoded()
            .filter(|entry| plan.is_to_come(entry.id, node.play_position()))
        {
            let frames = entry
                .frames()
                .unwrap_or_else(|| self.frames.end(entry.encoding))
                .max(1);
            total += frames;
            held += if entry.is_encoded_by(node.config().node) {
                frames
            } else {
                self.frames.held(entry.encoding).min(frames)
            };
        }
        (held * 100)
            .checked_div(total)
            .map_or(0, |percent| percent as u8)
    }
}

/// The complete blocks at the start of a response that has broken off.
fn whole_blocks(bytes: &[u8]) -> &[u8] {
    let mut rest = bytes;
    while let Ok((_, after)) = Block::parse(rest) {
        rest = after;
    }
    &bytes[..bytes.len() - rest.len()]
}
