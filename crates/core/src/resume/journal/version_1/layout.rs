//! The types of version 1, and their conversions. Postcard stores neither names nor lengths, so these must never change.
//!
//! They share only ids and small enums with today's queue. The stored files in `tests/fixtures` guard those.

use std::collections::{BTreeSet, VecDeque};
use std::num::NonZeroU16;

use serde::Deserialize;

use super::marks::intent_of;
use crate::resume::history::Broadcast;
use crate::resume::journal;
use crate::station::queue::{
    self, Cause, Cursor, EntryId, Finished, Laps, ListId, Loss, Pause, Presence, RequestId,
    SharedEntry, SourceId, Stamp, Turn,
};
use lanradio_wire::artwork::ArtworkRef;
use lanradio_wire::command::{Outcome, Repeat};
use lanradio_wire::site::resume::Command;
use lanradio_wire::{FrameIndex, NodeId, TrackId, appended};

#[derive(Deserialize)]
pub(super) struct State {
    cursor: Cursor,
    fallback_cursor: Cursor,
    is_paused: bool,
    repeats_one: bool,
    laps: Option<Laps>,
    spent: BTreeSet<EntryId>,
    last_one_off: Option<EntryId>,
    adding: BTreeSet<NodeId>,
    cleared: BTreeSet<NodeId>,
    gone: BTreeSet<NodeId>,
    commands: VecDeque<(u64, Outcome)>,
    proposals: VecDeque<(NodeId, u64)>,
}

#[derive(Deserialize)]
pub(super) enum Item {
    Entry(Entry),
    Front(Entry),
    Gone {
        id: EntryId,
        list: Option<ListId>,
        source: Option<SourceId>,
        turn: Turn,
        was_removed: bool,
    },
}

#[derive(Deserialize)]
pub(super) struct Record {
    from: Stamp,
    ops: Vec<(u64, Op)>,
    broadcast: Broadcast,
    frame: FrameIndex,
    cues: Vec<(EntryId, u64)>,
    is_paused: bool,
    buffer_ms: u32,
    quorum: u16,
    /// The records of release 0.1.2 end before this field.
    #[serde(deserialize_with = "appended")]
    rooms: u16,
    #[serde(deserialize_with = "appended")]
    command: Option<Command>,
}

#[derive(Deserialize)]
pub(super) struct Entry {
    id: EntryId,
    owner: NodeId,
    list: Option<ListId>,
    source: Option<SourceId>,
    turn: Turn,
    title: Box<str>,
    artist: Box<str>,
    album: Box<str>,
    artwork: Option<ArtworkRef>,
    expected_frames: u64,
    encoding: TrackId,
    packets: Option<Box<Packets>>,
    is_missing: bool,
    loss: Option<Loss>,
    added: u64,
}

#[derive(Deserialize)]
struct Packets {
    encoder: NodeId,
    finished: Option<Finished>,
    follows: Option<TrackId>,
    has_ending: bool,
    lap: Option<(TrackId, NonZeroU16)>,
    is_radio: bool,
}

#[derive(Deserialize)]
enum Op {
    Add(Vec<Entry>, Place),
    Update(Entry),
    Remove(EntryId),
    Clear(Option<EntryId>),
    Evict(NodeId),
    Move(EntryId, Option<EntryId>),
    Shuffle(u64),
    Repeat(Repeat),
    Pause(bool),
    Cue(EntryId, u64),
    Pass(EntryId),
    Retire(EntryId),
    Lose(EntryId, Option<Loss>),
    Owner(NodeId, Presence),
    Receipt(RequestId, Outcome),
}

#[derive(Deserialize)]
enum Place {
    End,
    Next,
    Before(EntryId),
    After(EntryId),
    Played,
}

impl From<State> for queue::State {
    fn from(old: State) -> queue::State {
        queue::State {
            cursor: old.cursor,
            fallback_cursor: old.fallback_cursor,
            pause: old.is_paused.then_some(Pause::User),
            repeats_one: old.repeats_one,
            laps: old.laps,
            spent: old.spent,
            last_one_off: old.last_one_off,
            adding: old.adding,
            cleared: old.cleared,
            gone: old.gone,
            commands: old.commands,
            proposals: old.proposals,
            ..queue::State::default()
        }
    }
}

impl From<Item> for queue::Item {
    fn from(old: Item) -> queue::Item {
        match old {
            Item::Entry(entry) => queue::Item::Entry(entry.into()),
            Item::Front(entry) => queue::Item::Front(entry.into()),
            Item::Gone {
                id,
                list,
                source,
                turn,
                was_removed,
            } => {
                let cause = if was_removed {
                    Cause::Removed
                } else {
                    Cause::Played
                };
                queue::Item::Gone(queue::Tombstone {
                    id,
                    list,
                    source,
                    turn,
                    cause,
                })
            }
        }
    }
}

impl From<Record> for journal::Record {
    fn from(old: Record) -> journal::Record {
        let ops = old.ops.into_iter();
        journal::Record {
            from: old.from,
            ops: ops.map(|(author, op)| (author, op.into())).collect(),
            position: journal::Position {
                broadcast: old.broadcast,
                frame: old.frame,
                cues: old.cues,
                is_paused: old.is_paused,
                buffer_ms: old.buffer_ms,
                quorum: old.quorum,
                rooms: old.rooms,
                command: old.command,
            },
        }
    }
}

impl From<Entry> for SharedEntry {
    fn from(old: Entry) -> SharedEntry {
        let label = queue::Label {
            title: old.title,
            artist: old.artist,
            album: old.album,
            artwork: old.artwork,
            expected_frames: old.expected_frames,
            album_place: None,
        };
        let packets = old.packets.map(|packets| queue::Packets {
            finished: packets.finished,
            follows: packets.follows,
            has_ending: packets.has_ending,
            lap: packets.lap,
            is_radio: packets.is_radio,
            gains: None,
            ..queue::Packets::begun_by(packets.encoder)
        });
        SharedEntry::from(queue::Entry {
            list: old.list,
            source: old.source,
            encoding: old.encoding,
            packets: packets.map(Box::new),
            is_missing: old.is_missing,
            loss: old.loss,
            added: old.added,
            intent: intent_of(old.id),
            ..queue::Entry::new(old.id, old.owner, old.turn, &label)
        })
    }
}

impl From<Op> for queue::Op {
    fn from(old: Op) -> queue::Op {
        match old {
            Op::Add(entries, place) => {
                queue::Op::Add(entries.into_iter().map(Into::into).collect(), place.into())
            }
            Op::Update(entry) => queue::Op::Update(entry.into()),
            Op::Remove(id) => queue::Op::Remove(id),
            Op::Clear(kept) => queue::Op::Clear { kept, command: 0 },
            Op::Evict(owner) => queue::Op::Evict(owner),
            Op::Move(id, before) => queue::Op::Move(id, before),
            Op::Shuffle(seed) => queue::Op::PlainShuffle {
                seed,
                by_user: false,
            },
            Op::Repeat(repeat) => queue::Op::Repeat(repeat),
            Op::Pause(is_paused) => queue::Op::Pause(is_paused.then_some(Pause::User)),
            Op::Cue(id, frame) => queue::Op::Cue(id, frame),
            Op::Pass(id) => queue::Op::Pass(id),
            Op::Retire(id) => queue::Op::Retire(id),
            Op::Lose(id, loss) => queue::Op::Lose(id, loss),
            Op::Owner(owner, presence) => queue::Op::Owner(owner, presence),
            Op::Receipt(request, outcome) => queue::Op::Receipt(request, outcome),
        }
    }
}

impl From<Place> for queue::Place {
    fn from(old: Place) -> queue::Place {
        match old {
            Place::End => queue::Place::End,
            Place::Next => queue::Place::Next,
            Place::Before(id) => queue::Place::Before(id),
            Place::After(id) => queue::Place::After(id),
            Place::Played => queue::Place::Played,
        }
    }
}
