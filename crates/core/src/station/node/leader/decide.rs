//! The leader's decision at each wake-up: which frames to skip, which to send, and where the run ends.
//!
//! A *run* is a stretch of frames in consecutive slots. Normally one frame is due and ready, and the run simply continues. Three things
//! complicate that:
//!
//! * **The leader has stalled.** Frames that are too late for the listeners' buffer are skipped.
//! * **The source is slow.** The run ends before the first frame that is not ready, and a new run starts with that frame later.
//! * **Heirs cover for a silent leader,** up to a *horizon* of [`HORIZON_FRAMES`], from the last plan that they have heard. So the end of
//!   a run is announced a horizon ahead, and what they have covered is not sent again, except for the newest frame and live sound.
//!
//! Nothing here changes any state. `transmit` and `runs` carry the decisions out.

use std::ops::Range;

use crate::station::flaws::{Flaw, Flaws};
use crate::station::node::{HORIZON_FRAMES, PLANNED_FRAMES};
use lanradio_wire::FrameIndex;

/// The state of a run at a wake-up.
#[derive(Clone, Debug)]
pub(super) struct Run {
    /// The first frame that has been neither sent nor skipped.
    pub(super) next: FrameIndex,
    /// The frames that are due, and can still reach the listeners in time. After a stall, they start later than `next`.
    pub(super) due: Range<FrameIndex>,
    /// The end of the run, if it has been announced.
    pub(super) end: Option<FrameIndex>,
    /// The highest frame that any node has sent.
    pub(super) highest_sent: Option<FrameIndex>,
    pub(super) has_heirs: bool,
    pub(super) flaws: Flaws,
}

/// What the leader knows about the frames of its timeline.
pub(super) trait Supply {
    /// The first frame from `from` on that is not ready to be sent. The search may stop after `limit` frames.
    fn ready_end(&self, from: FrameIndex, limit: u64) -> FrameIndex;
    /// Where all the music ends, if that is known.
    fn music_end(&self) -> Option<FrameIndex>;
    /// Whether a frame that is not ready may still be encoded, copied or scheduled.
    fn may_arrive(&self, index: FrameIndex) -> bool;
    /// Whether a frame belongs to a song, or to other sound that is on the timeline.
    fn is_scheduled(&self, index: FrameIndex) -> bool;
    /// Whether a frame is missing, although later ones of its song are here.
    fn is_hole(&self, index: FrameIndex) -> bool;
    /// Whether the listeners already have a frame, because an heir has sent it.
    fn is_covered(&self, index: FrameIndex) -> bool;

    /// Whether a frame can be sent now.
    fn is_ready(&self, index: FrameIndex) -> bool {
        self.ready_end(index, 1) > index
    }
}

/// What to do at one wake-up, in this order.
#[derive(Debug, PartialEq)]
pub(super) struct Decision {
    /// The frames that are too late. The steps continue at the end of this range, even if it is empty.
    pub(super) skip: Range<FrameIndex>,
    /// The end of the run after the skip.
    pub(super) run_end: Option<FrameIndex>,
    /// One step for each of the following frames. The leader may stop after any step, and decide again later.
    pub(super) steps: Vec<Step>,
}

/// What to do about one frame.
#[derive(Debug, PartialEq)]
pub(super) struct Step {
    /// The end of the run, to be announced before this frame.
    pub(super) run_end: Option<FrameIndex>,
    pub(super) action: Action,
}

/// What becomes of a frame that is due.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Action {
    Send,
    /// An heir has sent the frame already.
    Omit,
    /// The run ends before this frame.
    Stop,
}

/// Decides what to do with the frames that are due.
pub(super) fn decide(run: &Run, supply: &impl Supply) -> Decision {
    let first = first_after_skip(run, supply);
    let mut run_end = end_after_skip(run, first, supply);
    let mut decision = Decision {
        skip: run.next..first,
        run_end,
        steps: Vec::new(),
    };
    let mut index = first;
    while index < run.due.end && is_before(index, run_end) {
        run_end = end_to_announce(run, index, run_end, supply);
        // The newest frame is always sent, or a leader that runs slightly late would never be heard again. See trace 3 in
        // `docs/spec/protocol.md`.
        let is_newest = index.plus(1) == run.due.end && !run.flaws.has(Flaw::CoveredLeaderIsSilent);
        let action = if !is_before(index, run_end) {
            Action::Stop
        } else if supply.is_covered(index) && !is_newest {
            Action::Omit
        } else {
            Action::Send
        };
        decision.steps.push(Step { run_end, action });
        index = index.plus(1);
    }
    decision
}

/// Whether a new run can start at frame `first`.
pub(super) fn can_start_run(first: FrameIndex, supply: &impl Supply) -> bool {
    let ready_end = supply.ready_end(first, PLANNED_FRAMES);
    let is_all_music = supply.music_end().is_some_and(|end| ready_end >= end);
    match ready_end.since(first) {
        // A frame that nobody has is left out, as it would be within a run.
        0 => supply.is_hole(first) && !supply.may_arrive(first),
        PLANNED_FRAMES.. => true,
        // The last scheduled song is complete, and its end can be announced in time.
        HORIZON_FRAMES.. if !supply.is_scheduled(ready_end) => true,
        _ => is_all_music || !supply.may_arrive(ready_end),
    }
}

/// The end of the run to announce before frame `index` is sent. So far, `announced` has been announced.
pub(super) fn end_to_announce(
    run: &Run,
    index: FrameIndex,
    announced: Option<FrameIndex>,
    supply: &impl Supply,
) -> Option<FrameIndex> {
    let horizon = if run.flaws.has(Flaw::ChangeFromNow) {
        index
    } else {
        index.plus(HORIZON_FRAMES)
    };
    let ready_end = supply.ready_end(index, HORIZON_FRAMES + 1);
    // A run does not end for a frame that will never arrive. That frame is left out.
    let runs_dry = ready_end <= horizon && supply.may_arrive(ready_end);
    let music_end = supply.music_end();
    let can_continue_at =
        |end| music_end != Some(end) && end >= run.due.end && supply.is_ready(end);
    match announced {
        None if music_end.is_some_and(|end| ready_end >= end.min(horizon)) => music_end,
        None if runs_dry => Some(ready_end),
        // An end beyond the horizon can still be brought forward, and one that is not within it can be withdrawn.
        Some(end) if end > horizon && runs_dry => Some(ready_end),
        Some(end) if end >= horizon && can_continue_at(end) => None,
        unchanged => unchanged,
    }
}

/// The frame with which the run continues. Overdue frames are skipped if the first due one is ready. They are also skipped if the end of
/// the music is known, but never past that end. Otherwise the source has fallen behind too, and continues where it is.
fn first_after_skip(run: &Run, supply: &impl Supply) -> FrameIndex {
    if supply.is_ready(run.due.start) {
        return run.due.start;
    }
    match supply.music_end() {
        Some(end) => end.clamp(run.next, run.due.start),
        None => run.next,
    }
}

/// The end of a run that continues at frame `first`. It comes early if the source has fallen behind.
fn end_after_skip(run: &Run, first: FrameIndex, supply: &impl Supply) -> Option<FrameIndex> {
    let music_end = supply.music_end();
    if music_end == Some(first) {
        return music_end;
    }
    let is_source_behind = first < run.due.start;
    if !is_source_behind {
        return run.end;
    }
    if music_end.is_none() && !run.has_heirs {
        return Some(first);
    }
    // Heirs may have covered up to a horizon as part of this run, and the next run must not repeat those frames. The rest of the backlog
    // is left to the next run, because sending it at once would flood the network.
    let unsent = run
        .highest_sent
        .map_or(first, |sent| first.max(sent.plus(1)));
    let horizon = unsent.plus(HORIZON_FRAMES);
    if horizon < run.due.end && is_before(horizon, run.end) {
        Some(horizon)
    } else {
        run.end
    }
}

/// Whether a frame belongs to a run with this end.
fn is_before(index: FrameIndex, run_end: Option<FrameIndex>) -> bool {
    run_end.is_none_or(|end| index < end)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A source and a run. By default frame 100 is due, and the music is ready far beyond it.
    #[derive(Clone)]
    struct Case {
        due: Range<u64>,
        announced: Option<u64>,
        has_heirs: bool,
        covered: Range<u64>,
        /// The frames that are not ready.
        missing: Range<u64>,
        may_arrive: bool,
        scheduled_end: u64,
        music_end: Option<u64>,
    }

    const NEXT: u64 = 100;
    const FAR: u64 = 10_000;
    const USUAL: Case = Case {
        due: 100..101,
        announced: None,
        has_heirs: true,
        covered: 0..0,
        missing: FAR..FAR,
        may_arrive: true,
        scheduled_end: FAR,
        music_end: None,
    };

    impl Supply for Case {
        fn ready_end(&self, from: FrameIndex, _: u64) -> FrameIndex {
            let end = self.music_end.unwrap_or(self.scheduled_end);
            let gap = (from.0 < self.missing.end).then_some(self.missing.start);
            FrameIndex(gap.unwrap_or(end).min(end)).max(from)
        }
        fn music_end(&self) -> Option<FrameIndex> {
            self.music_end.map(FrameIndex)
        }
        fn may_arrive(&self, index: FrameIndex) -> bool {
            self.may_arrive && self.music_end.is_none_or(|end| index.0 < end)
        }
        fn is_scheduled(&self, index: FrameIndex) -> bool {
            index.0 < self.music_end.unwrap_or(self.scheduled_end)
        }
        fn is_hole(&self, index: FrameIndex) -> bool {
            self.missing.contains(&index.0) && self.missing.end < FAR
        }
        fn is_covered(&self, index: FrameIndex) -> bool {
            self.covered.contains(&index.0)
        }
    }

    /// The number of skipped frames, the frames that are sent, and the end of the run afterwards.
    fn outcome(case: &Case) -> (u64, Vec<u64>, Option<u64>) {
        let run = Run {
            next: FrameIndex(NEXT),
            due: FrameIndex(case.due.start)..FrameIndex(case.due.end),
            end: case.announced.map(FrameIndex),
            highest_sent: Some(FrameIndex(case.covered.end.max(NEXT) - 1)),
            has_heirs: case.has_heirs,
            flaws: Flaws::default(),
        };
        let decision = decide(&run, case);
        let steps = (decision.skip.end.0..).zip(&decision.steps);
        let sent = steps.filter(|(_, step)| step.action == Action::Send);
        let run_end = decision
            .steps
            .last()
            .map_or(decision.run_end, |step| step.run_end);
        (
            decision.skip.end.since(decision.skip.start),
            sent.map(|(index, _)| index).collect(),
            run_end.map(|end| end.0),
        )
    }

    #[test]
    fn due_frames_are_skipped_sent_or_left_to_the_next_run() {
        // A stall of two seconds, with a buffer of 25 frames.
        const STALLED: Case = Case {
            due: 175..200,
            ..USUAL
        };
        // The situation, and then how many frames are skipped, which are sent, and where the run ends.
        #[rustfmt::skip]
        let table = [
            ("on time",                       USUAL,                                                          0, 100..101, None),
            ("late, within the buffer",       Case { due: 100..105, ..USUAL },                                0, 100..105, None),
            ("some frames covered",           Case { due: 100..105, covered: 100..103, ..USUAL },             0, 103..105, None),
            ("all frames covered",            Case { due: 100..105, covered: 100..105, ..USUAL },             0, 104..105, None),

            ("music ends far ahead",          Case { music_end: Some(900), ..USUAL },                         0, 100..101, Some(900)),
            ("music ends among due frames",   Case { due: 100..105, music_end: Some(103), ..USUAL },          0, 100..103, Some(103)),
            ("gap beyond the horizon",        Case { missing: 126..FAR, ..USUAL },                            0, 100..101, None),
            ("gap at the horizon",            Case { missing: 125..FAR, ..USUAL },                            0, 100..101, Some(125)),
            ("gap enters the horizon",        Case { due: 100..105, missing: 128..FAR, ..USUAL },             0, 100..105, Some(128)),
            ("gap at the due frame",          Case { missing: 100..FAR, ..USUAL },                            0, 0..0,     Some(100)),
            ("gap that stays is left out",    Case { missing: 110..111, may_arrive: false, ..USUAL },         0, 100..101, None),
            ("gap before the music's end",    Case { missing: 110..FAR, music_end: Some(900), ..USUAL },      0, 100..101, Some(110)),

            ("gap before the announced end",  Case { announced: Some(900), missing: 125..FAR, ..USUAL },      0, 100..101, Some(125)),
            ("end within horizon is fixed",   Case { announced: Some(120), missing: 110..FAR, ..USUAL },      0, 100..101, Some(120)),
            ("source recovers in time",       Case { announced: Some(125), ..USUAL },                         0, 100..101, None),
            ("source recovers too late",      Case { announced: Some(124), ..USUAL },                         0, 100..101, Some(124)),
            ("overdue end is not withdrawn",  Case { due: 100..140, announced: Some(130), ..USUAL },          0, 100..130, Some(130)),
            ("announced end is reached",      Case { announced: Some(100), ..USUAL },                         0, 0..0,     Some(100)),

            ("stall",                         STALLED,                                                       75, 175..200, None),
            ("stall past the music's end",    Case { music_end: Some(150), ..STALLED },                      50, 0..0,     Some(150)),
            ("stall, and a copy is late",     Case { missing: 160..FAR, music_end: Some(900), ..STALLED },   75, 0..0,     Some(175)),
            ("source stalled, no heirs",      Case { missing: 160..FAR, has_heirs: false, ..STALLED },        0, 0..0,     Some(100)),
            ("source stalled, heirs",         Case { missing: 160..FAR, ..STALLED },                          0, 100..125, Some(125)),
            ("source stalled, heirs covered", Case { missing: 160..FAR, covered: 100..110, ..STALLED },       0, 110..135, Some(135)),
            ("source stalled, end is near",   Case { missing: 110..FAR, announced: Some(110), ..STALLED },    0, 100..110, Some(110)),
        ];
        for (name, case, skipped, sent, run_end) in table {
            assert_eq!(outcome(&case), (skipped, sent.collect(), run_end), "{name}");
        }
    }

    #[test]
    fn run_starts_with_enough_frames_or_with_all_that_will_come() {
        #[rustfmt::skip]
        let table = [
            ("two horizons are ready",     Case { missing: 150..FAR, ..USUAL },                    true),
            ("one frame less",             Case { missing: 149..FAR, ..USUAL },                    false),
            ("the rest will never come",   Case { missing: 110..FAR, may_arrive: false, ..USUAL }, true),
            ("a whole song of a horizon",  Case { scheduled_end: 125, ..USUAL },                   true),
            ("a shorter song, more later", Case { scheduled_end: 124, ..USUAL },                   false),
            ("a short last song",          Case { music_end: Some(101), ..USUAL },                 true),
            ("the music is over",          Case { music_end: Some(100), ..USUAL },                 false),
            ("a hole that may be filled",  Case { missing: 100..101, ..USUAL },                    false),
            ("a hole that stays",          Case { missing: 100..101, may_arrive: false, ..USUAL }, true),
        ];
        for (name, case, can_start) in table {
            assert_eq!(can_start_run(FrameIndex(NEXT), &case), can_start, "{name}");
        }
    }
}
