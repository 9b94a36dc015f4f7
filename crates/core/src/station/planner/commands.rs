//! The effect of each command on the plan.
//!
//! A command takes effect at the horizon, or at a quick cut. Listeners are told at once not to play the frames before that, and fade out
//! together. A command refers to the song that users hear, which was on air one buffer length ago.

use std::ops::Range;
use std::time::Duration;

use super::schedule::is_queued;
use super::{HORIZON_FRAMES, LATEST_CUT_FRAMES, Notice, Planning};
use crate::station::plan::{OnAir, Plan};
use crate::station::queue::{Entry, EntryId, Op, Pause, RequestId, SharedEntry, Turn};
use lanradio_wire::asset::Asset;
use lanradio_wire::command::{Change, Outcome, Refusal, Repeat};
use lanradio_wire::{FRAME, FrameIndex, TrackId};

/// The frames that sound devices have already been given, and that cannot be hushed.
const UNHUSHABLE_FRAMES: u64 = 6;
/// How far behind its newest frame a chosen radio starts: 4 s, which gives its sender time to reconnect.
const RADIO_RESERVE: u64 = 200;

/// What users hear at frame `heard`, and how many of its frames are over. After a skip or in a pause, it is what they will hear next.
pub fn heard_song(
    plan: &Plan,
    heard: FrameIndex,
    hushed: &Range<FrameIndex>,
    next: FrameIndex,
) -> Option<(OnAir, u64)> {
    if plan.timeline.is_live() {
        return Some((OnAir::Live, 0));
    }
    let heard = if is_silenced(hushed, heard) {
        hushed.end
    } else {
        heard
    };
    let (song, frames) = plan
        .awaited(next.plus(HORIZON_FRAMES))
        .or_else(|| plan.music_at(heard))?;
    Some((OnAir::Song(song), frames))
}

/// Where a new Hush begins while users hear frame `heard`. It continues an earlier one that they are hearing.
pub fn first_to_hush(hushed: &Range<FrameIndex>, heard: FrameIndex) -> FrameIndex {
    if is_silenced(hushed, heard) {
        hushed.start
    } else {
        heard.plus(UNHUSHABLE_FRAMES)
    }
}

/// Whether users hear the silence of a Hush at frame `heard`, or are about to.
fn is_silenced(hushed: &Range<FrameIndex>, heard: FrameIndex) -> bool {
    heard.plus(UNHUSHABLE_FRAMES) >= hushed.start && heard < hushed.end
}

impl Planning<'_> {
    /// Carries out the command with this number, and records its outcome in the queue.
    pub fn carry_out(&mut self, number: u64, change: Change) -> Outcome {
        let horizon = self.horizon();
        let outcome = self.change(number, change);
        self.finish_command(horizon);
        // These can be repeated without harm, and the receipts are to show only what users have done.
        if !matches!(
            change,
            Change::Idle(_) | Change::Confirm(_) | Change::Buffer(_) | Change::Unicast
        ) {
            self.apply(Op::Receipt(RequestId::Command(number), outcome));
        }
        outcome
    }

    /// Schedules what follows a command that was carried out at `horizon`.
    pub(super) fn finish_command(&mut self, horizon: FrameIndex) {
        let cut = self.hasten_cut().unwrap_or(horizon);
        self.finish_edit(cut);
    }

    fn change(&mut self, number: u64, change: Change) -> Outcome {
        let pause = self.plan.queue().state().pause;
        let is_paused = pause.is_some();
        let is_live = self.plan.timeline.is_live();
        let is_live_id = |id: TrackId| id == OnAir::Live.id();
        // These are relative to the current song, which for users is the chosen one.
        if matches!(change, Change::Clear | Change::Shuffle) {
            self.start_chosen();
        }
        if matches!(change, Change::Pause | Change::Resume | Change::Toggle) {
            self.finish_slow_pause();
        }
        if change == Change::Resume || change == Change::Toggle && is_paused && !is_live {
            self.report_start();
        }
        match change {
            Change::Announce {
                voice,
                owner,
                frames,
            } => self.announce(voice, owner, frames)?,
            Change::Remove(voice) if self.plan.timeline.overlay().voice(voice).is_some() => {
                self.cancel_voice(voice)
            }
            Change::Next(Some(id)) | Change::Remove(id) if is_live_id(id) => self.skip_live(),
            Change::Next(None) if is_live => self.skip_live(),
            Change::Previous
            | Change::Play(_)
            | Change::Seek(_)
            | Change::SeekIn(..)
            | Change::SeekBy(_)
            | Change::Pause
            | Change::FadeOut
            | Change::Toggle
            | Change::Idle(true)
                if is_live =>
            {
                return Err(Refusal::Live);
            }
            Change::Next(None) => self.skip_when_ready(self.heard()?.0),
            Change::Next(Some(id)) => {
                // If the song is gone, another user has already skipped it.
                if let Some(song) = self.plan.queue().resolve(id).map(|entry| entry.id) {
                    self.skip_when_ready(song);
                }
            }
            // The song that users hear belongs to the old queue, and the first new one is about to begin.
            Change::Previous if self.plan.queue().incoming().is_some() => {}
            Change::Previous => {
                let (song, _) = self.heard()?;
                let before = self
                    .plan
                    .queue()
                    .before(song)
                    .map_or(song, |before| before.id);
                self.play(before.into())?;
            }
            Change::Play(id) => self.play(id)?,
            Change::Seek(frame) => self.seek(|_| frame)?,
            Change::SeekIn(id, frame) => {
                // The song may have ended since the user saw it, and the position means nothing in the next one.
                let song = self.plan.queue().resolve(id).map(|entry| entry.id);
                if self.heard().is_ok_and(|(heard, _)| Some(heard) == song) {
                    self.seek(|_| frame)?;
                }
            }
            Change::SeekBy(by) => self.seek(|at| at.saturating_add_signed(by))?,
            Change::Pause | Change::Toggle if !is_paused => self.pause(Pause::User),
            Change::FadeOut if !is_paused => self.pause_slowly(),
            Change::Pause | Change::FadeOut if pause == Some(Pause::Idle) => {
                self.apply(Op::Pause(Some(Pause::User)))
            }
            Change::Idle(true) if !is_paused => self.pause(Pause::Idle),
            Change::Idle(false) if pause == Some(Pause::Idle) => self.apply(Op::Pause(None)),
            Change::Resume | Change::Toggle if is_paused => self.apply(Op::Pause(None)),
            Change::Pause | Change::FadeOut | Change::Resume | Change::Toggle | Change::Idle(_) => {
            }
            Change::Remove(id) => self.delete(self.song(id)?.id, number),
            Change::Undo { target, in_library } => self.undo(target, in_library, number)?,
            Change::Confirm(request) => {
                self.plan.expire_name();
                if let Some(request) = request {
                    let receipt = self.plan.queue().receipt(RequestId::Command(request));
                    receipt.unwrap_or(Err(Refusal::NoAnswer))?;
                }
            }
            Change::Buffer(ms) => self.resend_unheard(Duration::from_millis(ms.into())),
            Change::Unicast => {}
            Change::Move { song, before } => {
                let before = before.map(|before| self.song(before)).transpose()?;
                self.reorder(Op::Move(
                    self.song(song)?.id,
                    before.map(|before| before.id),
                ));
                self.apply(Op::Rearranged);
            }
            Change::Clear => self.reorder(Op::Clear {
                kept: self.coming_song(),
                command: number,
            }),
            Change::Shuffle => {
                let seed = self.planner.random.bits();
                self.reorder(Op::Shuffle {
                    seed,
                    by_user: true,
                });
                self.apply(Op::Rearranged);
            }
            Change::Repeat(repeat) => {
                // Asking for the loop again begins a new one, in which the song that a `clear` has left repeats.
                let queue = self.plan.queue();
                if repeat == Repeat::All && queue.is_last_lap() && queue.lap_ends().is_some() {
                    self.reorder(Op::Repeat(Repeat::Off));
                }
                self.reorder(Op::Repeat(repeat));
            }
        }
        Ok(())
    }

    /// Seeks to what users hear, if a new `buffer` is so short that they would skip music. A longer one only makes them wait.
    fn resend_unheard(&mut self, buffer: Duration) {
        let unheard = self.air.next.since(self.air.heard);
        let is_playing = !self.air.is_idle && !self.plan.queue().is_paused();
        if is_playing && unheard > buffer.div_duration_f64(FRAME) as u64 + 1 {
            // The new buffer leaves no time for frames that are overdue.
            self.air.changeable = self.air.unsent.plus(LATEST_CUT_FRAMES);
            // Live sound cannot be sent again, and is skipped.
            let _ = self.seek(|heard| heard);
        }
    }

    /// Applies an operation that may change what comes after the current song.
    pub(super) fn reorder(&mut self, op: Op) {
        self.unschedule();
        self.apply(op);
    }

    /// Removes a song that its owner has withdrawn. If it ends before the horizon, it plays to its end.
    pub(super) fn remove(&mut self, song: EntryId) {
        if self.coming_song() == Some(song) {
            self.skip(song);
        }
        self.reorder(Op::Remove(song));
    }

    fn song(&self, id: TrackId) -> Result<SharedEntry, Refusal> {
        self.plan
            .queue()
            .resolve(id)
            .filter(is_queued)
            .cloned()
            .ok_or(Refusal::NoSuchSong)
    }

    /// The song that a command refers to, and the position in it.
    pub(super) fn heard(&self) -> Result<(EntryId, u64), Refusal> {
        if let Some(chosen) = self.plan.chosen() {
            return Ok(chosen);
        }
        let heard = heard_song(self.plan, self.air.heard, &self.air.hushed, self.air.next);
        heard
            .and_then(|(what, frames)| Some((what.song()?, frames)))
            .ok_or(Refusal::NothingPlays)
    }

    /// The song that plays at the horizon, or that will play after the current fade, pause or live sound.
    pub(super) fn coming_song(&self) -> Option<EntryId> {
        let awaited = if self.plan.timeline.is_live() {
            self.plan.queue().cued()
        } else {
            self.plan.awaited(self.air.next.plus(HORIZON_FRAMES))
        };
        let horizon = self.horizon();
        let shown = || self.plan.on_air_after_cuts(horizon)?.0.song();
        let playing = || Some(self.plan.music_at(horizon)?.0);
        awaited
            .map(|(song, _)| song)
            .or_else(shown)
            .or_else(playing)
    }

    /// Stops what is playing: it is hushed up to the horizon, and cut there.
    pub(super) fn stop_song(&mut self) {
        if self.plan.timeline.is_live() {
            return;
        }
        let until = self.horizon();
        let from = first_to_hush(&self.air.hushed, self.air.heard).min(until);
        // Hushing would also silence an announcement that is mixed into these frames.
        if !self.air.is_idle && from != until && !self.speaks_in(from..until) {
            self.hush(from..until);
        }
        self.cut(until);
    }

    /// Skips a song, unless it is over before it could be cut. Two users who skip the same song therefore skip only one.
    pub(super) fn skip(&mut self, song: EntryId) {
        if self.coming_song() != Some(song) && !self.can_cut_short(song) {
            return;
        }
        // A song that somebody has chosen meanwhile still comes next.
        if self.plan.chosen().is_some() && !self.is_chosen(song) {
            self.start_chosen();
            if self.plan.jump.is_none() {
                return;
            }
        }
        self.stop_song();
        self.plan.jump = None;
        self.apply(Op::Pass(song));
        let queue = self.plan.queue();
        if queue
            .get(song)
            .is_none_or(|entry| entry.turn == Turn::Fallback)
        {
            return;
        }
        // Cue the next song if a pause or repeat mode needs to know it, or if it has to be waited for, so that users can skip it too.
        let is_cued = |next: &&SharedEntry| {
            let is_awaited = self.frames.end(next.encoding) == 0;
            queue.is_paused() || queue.state().repeats_one || is_awaited || next.is_radio()
        };
        let next = queue
            .playable()
            .find(|next| next.id != song)
            .or_else(|| queue.playable().next())
            .filter(is_cued);
        if let Some(next) = next.cloned() {
            self.cue_next(&next);
        }
    }

    /// Cues the next playable song at its start.
    pub(super) fn cue_next(&mut self, next: &Entry) {
        self.apply(Op::Pass(next.id)); // keeps unavailable entries ahead of the cursor
        self.apply(Op::Cue(next.id, self.start_of(next)));
    }

    /// The frame at which a chosen song starts. A radio starts live.
    pub(super) fn start_of(&self, entry: &Entry) -> u64 {
        if entry.is_radio() && entry.loss.is_none() {
            self.frames
                .end(entry.encoding)
                .saturating_sub(RADIO_RESERVE)
        } else {
            0
        }
    }

    fn skip_live(&mut self) {
        if std::mem::take(&mut self.air.has_live) {
            self.switch_live(None);
            self.planner.notices.push_back(Notice::LiveSkipped);
        }
    }

    fn play(&mut self, id: TrackId) -> Outcome {
        let song = self.song(id)?;
        self.choose(&song, None)?;
        self.report_start();
        if self.plan.queue().is_paused() {
            self.apply(Op::Pause(None));
        }
        Ok(())
    }

    /// Jumps to this frame of a song, unless no node can supply it. If the frame is not here yet, the station waits for it in silence.
    pub(super) fn jump(&mut self, entry: &Entry, frame: u64) -> Outcome {
        if !self.can_supply(entry, frame) && !self.await_loan(entry) {
            return Err(Refusal::NotHeld);
        }
        self.stop_song();
        self.plan.jump = None;
        self.apply(Op::Cue(entry.id, frame));
        Ok(())
    }

    /// Whether this frame of a song is here, or may still be encoded or copied.
    pub(super) fn can_supply(&self, entry: &Entry, frame: u64) -> bool {
        let is_held = entry.packets.is_some() && self.frames.held_from(entry.encoding, frame) > 0;
        let is_out_of_reach = match &entry.packets {
            Some(_) => {
                entry.is_encoded_by(self.peers.me) && frame < self.frames.end(entry.encoding)
            }
            None => self
                .peers
                .roster
                .get(entry.owner)
                .is_some_and(|owner| owner.fell_silent),
        };
        let may_arrive = if frame < entry.first_frame() {
            self.can_restart(entry)
        } else {
            !is_out_of_reach && self.may_arrive(entry, Asset::Audio(entry.encoding))
        };
        is_held || may_arrive
    }

    /// Ends the run at the horizon. The song resumes with the first frame that was not heard.
    pub(super) fn pause(&mut self, pause: Pause) {
        let horizon = self.horizon();
        let hushed = &self.air.hushed;
        // An earlier run has been heard to its end, even if this one began less than a buffer ago.
        let began = self
            .plan
            .timeline
            .last_run()
            .map_or(FrameIndex(0), |run| run.first);
        let unheard = self.air.heard.plus(UNHUSHABLE_FRAMES).max(began);
        let unheard = if is_silenced(hushed, self.air.heard) {
            hushed.end.max(began)
        } else {
            unheard
        };
        let unheard = unheard.min(horizon);
        if let Some((song, frame)) = self
            .plan
            .queue()
            .cued()
            .or_else(|| self.plan.music_at(unheard))
        {
            self.stop_song();
            let sent = self
                .plan
                .timeline
                .spans_from(unheard)
                .filter(|span| span.first > unheard);
            self.rewind(sent.cloned().collect::<Vec<_>>().iter());
            self.apply(Op::Cue(song, frame));
        }
        self.end_run(horizon);
        self.apply(Op::Pause(Some(pause)));
    }

    /// Ends the run for a pause, no later than at `horizon`.
    pub(super) fn end_run(&mut self, horizon: FrameIndex) {
        if !self.air.is_idle {
            let end = self
                .plan
                .timeline
                .closed_end()
                .map_or(horizon, |end| end.min(horizon));
            self.plan.timeline.set_run_end(Some(end));
        }
    }
}
