//! The planner: the leader's part in turning the queue into a timeline.
//!
//! It is the only writer of the plan. Commands, proposals and its own decisions all end in [`Planning::apply`], so the followers can repeat
//! them. A change takes effect no earlier than the horizon, because standbys may already have covered that far (trace 12).
//!
//! * `commands`: what users ask for; `quick_cut`: the exception that makes a skip fast; `seeking`: jumps that wait for their target
//! * `edits`: removing, clearing, replacing, and their undo
//! * `proposals`: what the owners of songs ask for
//! * `schedule`: appending the next song, and taking songs back
//! * `laps`: a new order for each lap of a shuffled loop
//! * `trimming`: the joint between two songs; `audible`: where their sound begins and ends; `fades`: ending a song gently
//! * `lead_in`: time for sound devices to open after a long silence
//! * `losses`: owners that are gone, and packets that nobody can copy
//! * `voices`: announcements

mod audible;
mod commands;
mod edits;
mod fades;
mod laps;
mod lead_in;
mod losses;
mod proposals;
mod quick_cut;
mod schedule;
mod seeking;
mod trimming;
mod voices;

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use super::plan::Plan;
use super::queue::{Entry, EntryId, Op, Proposal, ProposalError, Queue};
use super::random::Random;
use super::replication::{Copier, Peers};
use audible::Edges;
pub use commands::{first_to_hush, heard_song};
use lanradio_wire::frames::Frames;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId};
use lead_in::LeadIn;
pub use lead_in::{CLOSE_AFTER, KEEP_IN_PAUSE};
pub use quick_cut::LATEST_CUT_FRAMES;
pub use schedule::after_live;

/// The distance from a standby's base to its horizon, in frames.
pub const HORIZON_FRAMES: u64 = 25;
/// How far ahead the timeline is scheduled: twice the horizon, so that a change is announced a horizon before it takes effect. As much
/// must be ready before a run starts, so that an unsteady source does not end it at once.
pub const PLANNED_FRAMES: u64 = 2 * HORIZON_FRAMES;
/// The maximum number of proposals that wait to be carried out.
const MAX_WAITING: usize = 64;

/// The planner's state, which lasts for one term.
#[derive(Clone, Debug)]
pub struct Planner {
    /// Marks this term's operations; never 0.
    author: u64,
    random: Random,
    proposals: VecDeque<Proposal>,
    /// A song or a list was cut short, because its sender was gone or could not be reached.
    has_lost_music: bool,
    /// A sender counts as waiting to leave until this time.
    sender_leaving_until: Option<Instant>,
    /// The deadline for a resident to read a chosen song from its disk. No owner is recorded as gone before then.
    awaits_loan_until: Instant,
    /// For each owner of picks that has dropped out, the deadline for another node to adopt them.
    awaits_adoption_until: BTreeMap<NodeId, Instant>,
    /// The node whose songs are to replace those of senders that are gone.
    replaced_by: Option<NodeId>,
    /// The song that began last, while the station may have a shuffled loop.
    begun: Option<EntryId>,
    /// When a user last removed a song.
    deleted_at: Option<Instant>,
    /// The song of the pending jump with the number of its frames that are here, and since when that has not changed.
    chosen: Option<((EntryId, u64), Instant)>,
    edges: Edges,
    /// The first index of the latest span whose joint with the next song has been trimmed, or is to be played in full.
    trimmed: Option<FrameIndex>,
    /// The song whose inaudible beginning was skipped last, and the frame with which it starts.
    late_start: Option<(EntryId, u64)>,
    /// The latest replacement of the queue is the timetable's.
    fades_outgoing: bool,
    lead_in: LeadIn,
    notices: VecDeque<Notice>,
}

/// What the planner's node has to do or report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// Listeners must not play these frames, and must learn of the latest cut.
    Hush(Range<FrameIndex>),
    /// Somebody has started or resumed music.
    Started(Start),
    /// A user has skipped this node's live sound.
    LiveSkipped,
    /// This song has a new title.
    Retitled(EntryId),
    /// A warning for the user.
    Warning(String),
}

/// How somebody has started music. The timetable's starts do not count, because it also restores music after an outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Start {
    /// The station had music, which may have been paused.
    Change,
    /// It had none.
    First,
}

/// The state of the leader's transmission.
#[derive(Clone, Debug)]
pub struct Air {
    /// The next frame that the leader sends.
    pub next: FrameIndex,
    /// The first frame that no node has sent.
    pub unsent: FrameIndex,
    /// The first frame that every room can still change.
    pub changeable: FrameIndex,
    /// The frame that users are hearing.
    pub heard: FrameIndex,
    /// The frames that listeners have been told not to play.
    pub hushed: Range<FrameIndex>,
    /// No run is on air.
    pub is_idle: bool,
    /// No room has to open its sound device or switch its amplifier on.
    pub are_rooms_awake: bool,
    /// The number of slots since the last frame was due.
    pub silent_slots: u64,
    /// The followers have had a heartbeat in this term, and may be using this plan to cover.
    pub is_announced: bool,
    /// The leader is waiting to leave.
    pub leaves: bool,
    /// Live sound or an announcement may still come from this node, so the station must not end.
    pub stays: bool,
    /// This node has live sound.
    pub has_live: bool,
    /// The timetable's requests for this station.
    pub timetable: TimetableRequests,
    /// The number of frames by which songs overlap.
    pub crossfade_frames: u64,
}

/// The numbers of the requests by which the timetable has put music on a station.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TimetableRequests {
    /// The latest request for opening hours, and the latest by which somebody has gone back to that music.
    pub playing: [Option<u64>; 2],
    /// The request whose songs are shuffled again in every lap.
    pub shuffled: Option<u64>,
}

/// The planner together with the state that it borrows for one step.
pub struct Planning<'a> {
    planner: &'a mut Planner,
    plan: &'a mut Plan,
    copier: &'a Copier,
    peers: Peers<'a>,
    frames: &'a dyn Frames,
    air: Air,
}

impl Planner {
    /// The planner of a new term.
    pub fn new(seed: u64) -> Planner {
        let mut random = Random::new(seed);
        Planner {
            author: random.bits() | 1,
            random,
            proposals: VecDeque::new(),
            has_lost_music: false,
            sender_leaving_until: None,
            awaits_loan_until: Instant::default(),
            awaits_adoption_until: BTreeMap::new(),
            replaced_by: None,
            begun: None,
            deleted_at: None,
            chosen: None,
            edges: Edges::default(),
            trimmed: None,
            late_start: None,
            fades_outgoing: false,
            lead_in: LeadIn::default(),
            notices: VecDeque::new(),
        }
    }

    /// The number that marks this term's operations.
    pub fn author(&self) -> u64 {
        self.author
    }

    /// Whether some music was not played, because its sender was gone or could not be reached.
    pub fn has_lost_music(&self, queue: &Queue) -> bool {
        let left = queue.count_unavailable();
        self.has_lost_music || left.sender_gone + left.no_copy > 0
    }

    /// Whether the rooms have their sound devices open after this many silent slots.
    pub fn are_devices_open(&self, silent_slots: u64) -> bool {
        self.lead_in.are_devices_open(silent_slots)
    }

    /// Records that some music was not played.
    pub fn handle_lost_music(&mut self) {
        self.has_lost_music = true;
    }

    /// Whether this is a pick whose owner has only just dropped out, so that another node may be about to adopt it.
    pub fn awaits_adoption(&self, entry: &Entry, now: Instant) -> bool {
        entry.is_pick() && self.awaits_adopter_of(entry.owner, now)
    }

    fn awaits_adopter_of(&self, owner: NodeId, now: Instant) -> bool {
        self.awaits_adoption_until
            .get(&owner)
            .is_some_and(|until| now < *until)
    }

    /// Keeps a proposal for [`Planning::take_proposals`].
    ///
    /// # Errors
    /// If too many are waiting.
    pub fn handle_proposal(&mut self, proposal: Proposal) -> Result<(), ProposalError> {
        if self.proposals.len() >= MAX_WAITING {
            return Err(ProposalError::Busy);
        }
        self.proposals.push_back(proposal);
        Ok(())
    }

    /// The next thing for the node to do or report.
    pub fn poll_notice(&mut self) -> Option<Notice> {
        self.notices.pop_front()
    }

    /// Starts a step of work on `plan`.
    pub fn work<'a>(
        &'a mut self,
        plan: &'a mut Plan,
        (copier, peers): (&'a Copier, Peers<'a>),
        frames: &'a dyn Frames,
        air: Air,
    ) -> Planning<'a> {
        Planning {
            planner: self,
            plan,
            copier,
            peers,
            frames,
            air,
        }
    }
}

impl Planning<'_> {
    /// Applies an operation to the queue, under the next number.
    pub fn apply(&mut self, op: Op) {
        self.plan.apply(self.planner.author, op);
    }

    /// Reports that somebody is starting music. Call it before the plan changes.
    fn report_start(&mut self) {
        let has_music = self.plan.timeline.is_live()
            || self.coming_song().is_some()
            || self.plan.queue().upcoming().next().is_some();
        let start = if has_music {
            Start::Change
        } else {
            Start::First
        };
        self.planner.notices.push_back(Notice::Started(start));
    }

    /// The first frame that may be changed. Nothing after the end of a run has been announced.
    fn horizon(&self) -> FrameIndex {
        let unsent = self.air.unsent;
        if self.air.is_idle {
            return unsent;
        }
        let run_end = self.plan.timeline.last_run().and_then(|run| run.end);
        let horizon = unsent.plus(HORIZON_FRAMES);
        run_end.map_or(horizon, |end| end.min(horizon)).max(unsent)
    }

    /// Updates the run after the timeline has changed from `index` on. A run that was to end after `index` now ends with the timeline.
    fn update_run_end(&mut self, index: FrameIndex) {
        let run_end = self.plan.timeline.last_run().and_then(|run| run.end);
        if run_end.is_some_and(|end| end > index) {
            let end = known_end(self.plan, self.air.stays);
            self.plan.timeline.set_run_end(end);
        }
    }

    /// Schedules what is needed after an edit that was made at `horizon`.
    fn finish_edit(&mut self, horizon: FrameIndex) {
        self.extend(self.air.next);
        if !self.plan.queue().is_paused() {
            self.update_run_end(horizon);
        }
    }
}

/// Where the station ends, if that is known. It does not end while its leader `stays`.
pub fn known_end(plan: &Plan, stays: bool) -> Option<FrameIndex> {
    plan.timeline
        .closed_end()
        .filter(|_| !stays && plan.is_exhausted())
}
