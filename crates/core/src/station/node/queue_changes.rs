//! The effect of each command on the plan.
//!
//! All of them take effect a cover horizon after the frame that goes on air next. What was sent before is not to be heard any more:
//! listeners are told so at once, and fade out together.
//!
//! People speak of what they hear, which was on air a buffer ago. Who skips a song that is nearly over has what he wants.

use std::net::SocketAddr;
use std::time::Duration;

use super::roles::Role;
use super::{CUSHION_FRAMES, Frames, Node, Output, PLANNED_FRAMES};
use crate::station::mix::LIVE;
use crate::station::playlist::ListedTrack;
use lanradio_wire::command::{Change, Hush, Outcome, Refusal, Repeat};
use lanradio_wire::control::Message;
use lanradio_wire::{FRAME, FrameIndex, TrackId};

/// So many frames later than what is heard, sound stops that is not wanted any more: loudspeakers have got what is before.
const HUSHES_AFTER: u64 = 6;
/// How often that is said, and how soon again: it may be lost.
const HUSHES: u32 = 3;
const HUSH_AGAIN: Duration = Duration::from_millis(10);
/// So far beyond what is encoded one can seek, in frames: the encoder takes some seconds for these 15 minutes, and nothing plays meanwhile.
const SEEKS_AHEAD: u64 = 45_000;

impl Node {
    /// The first frame that can be another one. What comes after the end of a run was announced to nobody.
    pub(super) fn changes_from(&self) -> FrameIndex {
        let next = self.next().max(self.first_to_lead());
        if self.role.leader().is_some_and(|leader| leader.is_idle()) {
            return next;
        }
        let from = next.plus(CUSHION_FRAMES);
        let run_end = self.session.programme.last_run().and_then(|run| run.end);
        run_end.map_or(from, |end| end.min(from)).max(next)
    }

    /// The frame that people hear.
    fn heard(&self) -> FrameIndex {
        let buffer = self.station_buffer().unwrap_or(self.session.buffer);
        let frames = buffer.as_micros() / FRAME.as_micros();
        let first = self.session.programme.tracks_from(FrameIndex(0)).next();
        let first = first.map_or(FrameIndex(0), |entry| entry.first);
        self.play_position().minus(frames as u64 + 1).max(first)
    }

    /// The first frame that can still be kept from being heard; where others are already, the first one after these.
    fn heard_next(&self) -> FrameIndex {
        let next = self.heard().plus(HUSHES_AFTER);
        match self.session.hushed.contains(&next) {
            true => self.session.hushed.end,
            false => next,
        }
    }

    /// The song that they hear, and how many of its frames are over; in a pause, the one with which it ends.
    pub(super) fn heard_song(&self) -> Option<(TrackId, u64)> {
        if self.session.programme.is_live() {
            return Some((LIVE, 0));
        }
        let wanted = self.wanted();
        // Who has just asked for another one speaks of that, though it is not heard yet.
        let heard = self.heard();
        let is_chosen = heard.plus(HUSHES_AFTER) >= self.session.hushed.start
            && heard < self.session.hushed.end;
        let heard = if is_chosen {
            self.session.hushed.end
        } else {
            heard
        };
        wanted.or_else(|| self.session.programme.music_at(heard))
    }

    /// What was sent and is not heard yet is not wanted any more.
    fn hush(&mut self, until: FrameIndex) {
        // What another command has hushed is not to be heard again.
        let from = match self.heard().plus(HUSHES_AFTER) {
            from if self.session.hushed.contains(&from) => self.session.hushed.start,
            from => from.min(until),
        };
        let Role::Leading(leader) = &self.role else {
            return;
        };
        // A voice is in the same frames.
        let speaks = self
            .session
            .programme
            .overlay()
            .voices_from(from)
            .any(|voice| voice.first.is_some_and(|first| first < until));
        if leader.is_idle() || from == until || speaks {
            return;
        }
        let message = Message::Hush(Hush {
            station: self.config.station,
            term: leader.term,
            from,
            until,
        });
        self.session.hushed = from..until;
        for n in 0..HUSHES {
            let (to, message) = (None, message.clone());
            self.say_later(HUSH_AGAIN * n, Output::Control { to, message });
        }
    }

    /// Whether it is the leader that is followed who does not want frames to be heard.
    pub(super) fn hear_hush(&mut self, from: SocketAddr, hush: &Hush) -> bool {
        let Role::Following(following) = &self.role else {
            return false;
        };
        let leader = (following.addr, following.term, self.config.station);
        let is_leaders = leader == (Some(from), hush.term, hush.station);
        // It may be ahead of what was heard of it, but never by more than it plans.
        let latest = self.play_position().plus(2 * PLANNED_FRAMES);
        let is_leaders = is_leaders && hush.until <= latest;
        if is_leaders {
            self.session.hushed = hush.from..hush.until;
        }
        is_leaders
    }

    /// Does what a command says.
    pub(super) fn carry_out(&mut self, change: Change, frames: &dyn Frames) -> Outcome {
        let from = self.changes_from();
        let (paused, is_live) = (
            self.session.programme.wishes().paused,
            self.session.programme.is_live(),
        );
        match change {
            Change::Announce {
                voice,
                owner,
                frames,
            } => self.announce(voice, owner, frames)?,
            Change::Next(Some(LIVE)) | Change::Remove(LIVE) => self.skip_live(),
            Change::Next(None) if is_live => self.skip_live(),
            Change::Previous
            | Change::Play(_)
            | Change::Seek(_)
            | Change::SeekBy(_)
            | Change::Pause
            | Change::Toggle
                if is_live =>
            {
                return Err(Refusal::Live);
            }
            Change::Next(song) => self.skip_song(song, from, frames)?,
            Change::Previous => {
                let (song, _) = self.heard_song().ok_or(Refusal::NothingPlays)?;
                let before = self.session.programme.list().before(song).unwrap_or(song);
                self.play(before, from, frames)?;
            }
            Change::Play(song) => self.play(song, from, frames)?,
            Change::Seek(frame) => self.seek(|_| frame, from, frames)?,
            Change::SeekBy(by) => self.seek(|at| at.saturating_add_signed(by), from, frames)?,
            Change::Pause => self.pause(from),
            Change::Resume => self.set_paused(false),
            Change::Toggle if paused => self.set_paused(false),
            Change::Toggle => self.pause(from),
            Change::Remove(song) => self.remove(song, from, frames)?,
            Change::Move { song, before } => {
                self.unplan(from);
                let programme = &mut self.session.programme;
                if !programme.change_list(|list| list.move_before(song, before)) {
                    return Err(Refusal::NoSuchSong);
                }
            }
            Change::Clear => {
                self.unplan(from);
                let kept = self.coming_song(from);
                self.session.programme.change_list(|list| {
                    list.clear(kept);
                    true
                });
            }
            Change::Shuffle => {
                self.unplan(from);
                let random = &mut self.random;
                self.session.programme.change_list(|list| {
                    list.shuffle(random);
                    true
                });
            }
            Change::Repeat(repeat) => {
                self.unplan(from);
                let song = self.coming_song(from);
                self.session.programme.change_list(|list| {
                    list.wishes.repeated = song.filter(|_| repeat == Repeat::One);
                    match repeat {
                        Repeat::All if !list.is_looped() => list.repeat_all(),
                        Repeat::Off => list.set_looped(false),
                        Repeat::All | Repeat::One => {}
                    }
                    true
                });
            }
        }
        self.plan(self.next(), frames);
        if !self.session.programme.wishes().paused {
            self.mend_run(from);
        }
        self.timers.is_due = true;
        Ok(())
    }

    /// Takes back what is planned after the song that plays at `from`. The list goes on behind that one, also if its next lap had begun.
    fn unplan(&mut self, from: FrameIndex) {
        self.session.programme.unplan(from);
        if let Some(song) = self.coming_song(from) {
            self.session
                .programme
                .change_list(|list| list.go_on_after(song));
        }
    }

    /// The song that plays at `from`, or with which a pause ends.
    fn coming_song(&self, from: FrameIndex) -> Option<TrackId> {
        let wanted = match self.session.programme.is_live() {
            true => self.session.programme.wishes().next,
            false => self.wanted(),
        };
        let song = wanted.or_else(|| self.session.programme.music_at(from));
        song.map(|(song, _)| song)
    }

    /// Something else plays from there on: this song from one of its frames on, or what comes next in the list.
    fn turn_to(&mut self, song: Option<(TrackId, u64)>, from: FrameIndex) {
        if !self.session.programme.is_live() {
            self.hush(from);
            self.session.programme.unplan(from);
            self.session.programme.cut(from);
        }
        self.session.programme.change_list(|list| {
            list.wishes.next = None;
            let Some((song, frame)) = song else {
                return true;
            };
            let repeated = list.wishes.repeated.is_some();
            list.wishes.repeated = repeated.then_some(song);
            list.want(song, frame)
        });
    }

    fn skip_song(
        &mut self,
        song: Option<TrackId>,
        from: FrameIndex,
        frames: &dyn Frames,
    ) -> Outcome {
        let heard = self.heard_song().map(|(song, _)| song);
        let song = song.or(heard).ok_or(Refusal::NothingPlays)?;
        if self.coming_song(from) == Some(song) {
            self.session.programme.unplan(from);
            if self
                .session
                .programme
                .listed(song)
                .is_some_and(ListedTrack::is_fallback)
            {
                self.turn_to(self.session.programme.wishes().next, from);
                self.session.programme.change_list(|list| {
                    list.pass_fallback(song);
                    true
                });
                return Ok(());
            }
            let list = self.session.programme.list();
            let next = list.waiting().find(|next| next.id != song);
            // If one song is repeated, the next one is not that; and a pause has to know with which one it ends. One of which nothing is
            // there is waited for by its name, so that it can be skipped, too.
            let is_named = list.wishes.paused || list.wishes.repeated.is_some();
            let next = next.filter(|next| is_named || frames.end(next.id) == 0);
            let next = next.map(|next| (next.id, 0));
            self.turn_to(next, from);
        }
        Ok(())
    }

    fn play(&mut self, song: TrackId, from: FrameIndex, frames: &dyn Frames) -> Outcome {
        let listed = self.session.programme.listed(song);
        if !listed.is_some_and(ListedTrack::is_shown) {
            return Err(Refusal::NoSuchSong);
        }
        self.turn_to_held((song, 0), from, frames)?;
        self.set_paused(false);
        Ok(())
    }

    /// Turns to this frame of a song, unless nobody has it. What is still to be copied can be waited for.
    fn turn_to_held(
        &mut self,
        (song, frame): (TrackId, u64),
        from: FrameIndex,
        frames: &dyn Frames,
    ) -> Outcome {
        let may_come = |listed: &ListedTrack| match self.session.roster.get(listed.owner) {
            _ if listed.owner == self.config.node => frame >= frames.end(song),
            Some(owner) if owner.fell_silent => !listed.hints.is_unencoded,
            _ => true,
        };
        let may_come =
            self.session.programme.listed(song).is_some_and(may_come) && self.may_grow(song);
        if frames.held_from(song, frame) == 0 && !may_come {
            return Err(Refusal::NotHeld);
        }
        self.turn_to(Some((song, frame)), from);
        Ok(())
    }

    fn seek(&mut self, to: impl Fn(u64) -> u64, from: FrameIndex, frames: &dyn Frames) -> Outcome {
        let (song, played) = self.heard_song().ok_or(Refusal::NothingPlays)?;
        let listed = self
            .session
            .programme
            .listed(song)
            .ok_or(Refusal::NoSuchSong)?;
        let made = frames.end(song).saturating_sub(PLANNED_FRAMES);
        let (to, length) = match listed.expected_frames() {
            Some(length) => (to(played), listed.frames.unwrap_or(length.max(made))),
            None => (to(played).min(made), u64::MAX), // a pipe cannot hurry
        };
        if to >= length {
            return self.skip_song(Some(song), from, frames);
        }
        if listed.frames.is_none() && to > made + SEEKS_AHEAD {
            return Err(Refusal::NotReady);
        }
        self.turn_to_held((song, to), from, frames)
    }

    fn pause(&mut self, from: FrameIndex) {
        if self.session.programme.wishes().paused {
            return;
        }
        // It goes on with what was not heard of it.
        let hushed = self.heard_next().min(from);
        let song = (self.session.programme.wishes().next)
            .or_else(|| self.session.programme.music_at(hushed));
        if song.is_some() {
            self.turn_to(song, from);
        }
        if self.role.leader().is_some_and(|leader| !leader.is_idle()) {
            let planned = self.session.programme.planned_end();
            self.session
                .programme
                .end_run(planned.map_or(from, |end| end.min(from)));
        }
        self.set_paused(true);
    }

    fn set_paused(&mut self, paused: bool) {
        self.session
            .programme
            .change_list(|list| std::mem::replace(&mut list.wishes.paused, paused) != paused);
    }

    fn remove(&mut self, song: TrackId, from: FrameIndex, frames: &dyn Frames) -> Outcome {
        if self.coming_song(from) == Some(song) {
            self.skip_song(Some(song), from, frames)?;
        } else {
            self.session.programme.unplan(from);
        }
        match self.session.programme.change_list(|list| list.remove(song)) {
            true => Ok(()),
            false => Err(Refusal::NoSuchSong),
        }
    }
}
