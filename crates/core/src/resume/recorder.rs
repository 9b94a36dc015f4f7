//! The schedule by which a resident writes the station that is on air.
//!
//! Users' edits are written at once. The leader's own operations wait for the next position, because every write costs an SD card a whole
//! block.

use std::time::Duration;

use super::history::Broadcast;
use super::journal::{Position, Record};
use crate::doubling_delay::DoublingDelay;
use crate::station::Node;
use crate::station::plan::Plan;
use crate::station::queue::{EntryId, Op, RequestId, Snapshot, Stamp};
use lanradio_wire::FRAME;
use lanradio_wire::site::resume::Side;
use lanradio_wire::time::Instant;

/// The longest time between two positions on disk. Even with a slow write, a resume is less than a minute behind.
const POSITION_EVERY: Duration = Duration::from_secs(50);
/// A new song is written at once if the last write is this old.
const SONG_EVERY: Duration = Duration::from_secs(30);
/// The shortest time between two writes.
const EDIT_EVERY: Duration = Duration::from_millis(200);
/// How often the position is sampled, so that a recent one is at hand when the station disappears.
const NOTE_EVERY: Duration = Duration::from_secs(1);
/// A position that has advanced by more frames than this between two samples is the result of a seek: 10 s.
const SEEK_FRAMES: u64 = 500;
/// The file is rewritten when its records carry this many operations, plus two for each entry of the queue.
const COMPACT_AFTER: usize = 20_000;
/// The delay after a failed write. It doubles with each further failure, up to [`MAX_RETRY_DELAY`].
const RETRY_AFTER: Duration = Duration::from_secs(5);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(1_200);

/// What to write.
#[derive(Debug)]
pub(super) enum Write {
    Replace(Box<Snapshot>, Position),
    Append(Record),
}

/// Follows a queue, and decides what to write when.
#[derive(Debug)]
pub(super) struct Recorder {
    /// The state of the queue in the file, and the last position there. None if the file has to be replaced.
    file: Option<(Stamp, Position)>,
    /// The operations from that state to `seen`. None if they are not known.
    ops: Option<Vec<(u64, Op)>>,
    seen: Stamp,
    /// The weight of the file's records and of `ops`.
    weight: usize,
    has_edit: bool,
    position: Position,
    noted_at: Instant,
    written_at: Instant,
    /// Nothing is written before this time.
    next_write_at: Instant,
    retry_delay: DoublingDelay,
}

impl Recorder {
    pub(super) fn new(node: &Node, broadcast: Broadcast, side: Side, now: Instant) -> Recorder {
        Recorder {
            file: None,
            ops: None,
            seen: node.plan().queue().stamp(),
            weight: 0,
            has_edit: false,
            position: position_of(node, broadcast, side),
            noted_at: now,
            written_at: now,
            next_write_at: now,
            retry_delay: DoublingDelay::new(RETRY_AFTER, MAX_RETRY_DELAY),
        }
    }

    /// Records what has changed. The node must hold the whole queue.
    pub(super) fn observe(&mut self, node: &Node, broadcast: Broadcast, side: Side, now: Instant) {
        let queue = node.plan().queue();
        let has_changed = queue.stamp() != self.seen;
        if has_changed {
            let is_short = self.weight < COMPACT_AFTER + 2 * queue.len();
            match (
                &mut self.ops,
                queue.ops_since(self.seen).filter(|_| is_short),
            ) {
                (Some(ops), Some(new)) => {
                    for (author, op) in new {
                        self.weight += op.weight();
                        self.has_edit |= is_edit(op);
                        ops.push((*author, op.clone()));
                    }
                }
                _ => self.ops = None,
            }
            self.seen = queue.stamp();
        }
        if has_changed || now >= self.noted_at + NOTE_EVERY || broadcast != self.position.broadcast
        {
            let old = std::mem::replace(&mut self.position, position_of(node, broadcast, side));
            self.has_edit |= (old.broadcast, old.is_paused) != (broadcast, self.position.is_paused);
            self.has_edit |= is_forward_seek(&old, &self.position);
            self.noted_at = now;
        }
    }

    /// The write that is due. Call it directly after [`Recorder::observe`], and only when the previous write has ended.
    pub(super) fn poll_write(&mut self, plan: &Plan, now: Instant) -> Option<Write> {
        if now < self.next_write_at {
            return None;
        }
        let write = match &self.file {
            Some((_, written)) if self.ops.is_some() => {
                let song = |position: &Position| position.cues.first().map(|(id, _)| *id);
                let every = if song(written) == song(&self.position) {
                    POSITION_EVERY
                } else {
                    SONG_EVERY
                };
                if !self.has_edit && now < self.written_at + every {
                    return None;
                }
                Write::Append(self.take_record()?)
            }
            _ => {
                self.file = Some((self.seen, self.position.clone()));
                self.ops = Some(Vec::new());
                self.weight = 0;
                self.has_edit = false;
                Write::Replace(plan.queue().snapshot().into(), self.position.clone())
            }
        };
        self.written_at = now;
        self.next_write_at = now + EDIT_EVERY;
        Some(write)
    }

    /// Forgets the scheduled songs once they have been played, so that a resume does not repeat them.
    pub(super) fn clear_cues(&mut self) {
        self.position.cues.clear();
    }

    /// A record of everything that the file lacks; `None` if nothing is missing or the file has to be replaced.
    pub(super) fn take_record(&mut self) -> Option<Record> {
        self.has_edit = false;
        let (stamp, written) = self.file.as_mut()?;
        let ops = self.ops.as_mut().map(std::mem::take).unwrap_or_default();
        // A change in the number of rooms alone is not worth a write. Rooms come and go even during a pause.
        written.rooms = self.position.rooms;
        if ops.is_empty() && *written == self.position {
            return None;
        }
        let from = *stamp;
        let position = self.position.clone();
        if !ops.is_empty() {
            *stamp = self.seen;
        }
        *written = position.clone();
        self.weight += 1;
        Some(Record {
            from,
            ops,
            position,
        })
    }

    /// Handles the end of a write. After a failure the file may end in half a record, so the next write replaces it.
    pub(super) fn handle_written(&mut self, has_succeeded: bool, now: Instant) {
        if has_succeeded {
            self.retry_delay.reset();
            return;
        }
        self.file = None;
        self.ops = None;
        self.next_write_at = now + self.retry_delay.advance();
    }

    /// When a pending edit can be written. Positions need no wake-up of their own.
    pub(super) fn poll_timeout(&self, now: Instant) -> Option<Instant> {
        let is_waiting = self.has_edit || self.ops.is_none();
        Some(self.next_write_at).filter(|at| is_waiting && *at > now)
    }
}

fn is_edit(op: &Op) -> bool {
    !matches!(
        op,
        Op::Update(_)
            | Op::Cue(..)
            | Op::Pass(_)
            | Op::Retire(_)
            | Op::Lose(..)
            | Op::Owner(..)
            | Op::Dismiss
            | Op::Expire(_)
            | Op::Receipt(RequestId::Proposal(..), _)
    )
}

/// A far seek takes effect some time after its command, and the song may be stored only from its target on.
fn is_forward_seek(old: &Position, new: &Position) -> bool {
    let cues = old.cues.first().zip(new.cues.first());
    cues.is_some_and(|((old_song, from), (song, to))| song == old_song && *to > from + SEEK_FRAMES)
}

fn position_of(node: &Node, broadcast: Broadcast, side: Side) -> Position {
    let buffer = node.station_buffer().unwrap_or(node.config().buffer);
    Position {
        broadcast,
        frame: node.play_position(),
        cues: cues_of(node, (buffer.as_micros() / FRAME.as_micros()) as u64),
        is_paused: node.plan().queue().is_paused(),
        buffer_ms: buffer.as_millis().try_into().unwrap_or(u32::MAX),
        quorum: node.station_quorum().unwrap_or(1),
        rooms: side.rooms,
        command: side.command,
    }
}

/// The songs to cue on a resume, because the queue's cursor has already passed them. The current song is rewound by the `unheard` frames
/// that are still in the listeners' buffers.
fn cues_of(node: &Node, unheard: u64) -> Vec<(EntryId, u64)> {
    let plan = node.plan();
    let Some((current, frame)) = node
        .current_song()
        .and_then(|(what, frame)| Some((what.song()?, frame)))
    else {
        return Vec::new();
    };
    if plan.queue().is_paused() || plan.queue().cued() == Some((current, frame)) {
        return vec![(current, frame)];
    }
    let spans = plan.timeline.spans_from(node.play_position());
    let spans = spans.skip_while(|span| span.entry() != Some(current));
    let mut cues = vec![(current, frame.saturating_sub(unheard))];
    for (song, frame) in spans.filter_map(|span| span.position_at(span.first)) {
        if cues.iter().all(|(known, _)| *known != song) {
            cues.push((song, frame));
        }
    }
    cues
}
