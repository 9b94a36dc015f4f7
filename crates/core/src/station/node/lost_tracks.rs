//! Handling of tracks whose remaining frames no node holds.
//!
//! Its owner is gone, or cannot be reached by HTTP, and whoever could have copied it has been asked. What is held of it is played, and then what comes after it,
//! or the programme ends as *source lost*. Nothing is given up before it matters: an owner that was only cut off may come back,
//! and somebody may join who has it. So a track is cut no sooner than its end has to be announced, and as every change
//! of plan a cover horizon ahead. If a sender waits to leave, it matters at once: nodes say up to which track they hold everything,
//! so that what nobody can hold would hide everything after it.

use std::collections::BTreeSet;

use super::roles::Role;
use super::{CUSHION_FRAMES, Event, Frames, Node, PLANNED_FRAMES};
use crate::station::frames::parts;
use crate::station::playlist::{ListedTrack, MAX_TRACKS, PlayList};
use lanradio_wire::{FrameIndex, NodeId, TrackId};

impl Node {
    /// Whether a track may still get longer, or come here at all: somebody encodes it, or may have more of it.
    pub(super) fn may_grow(&self, track: TrackId) -> bool {
        let Some(listed) = self.session.programme.listed_entry(track) else {
            return false;
        };
        if listed.owner == self.config.node {
            return listed.frames.is_none();
        }
        let is_here = self.session.roster.is_alive(listed.owner, self.latest);
        if listed.hints.is_unencoded {
            return is_here; // nobody else can have anything of it
        }
        // Who still encodes may be slow; who has it all and does not give it cannot be reached.
        let gives = listed.frames.is_none() || !self.is_mute(track, listed.owner);
        is_here && gives || self.may_be_had(track, listed.owner)
    }

    /// Nodes that are gone add nothing more to the list, and what they have not encoded yet does not come. One that was only cut off
    /// sends it again. What was taken out of the list is remembered for them, as long as there is enough room.
    pub(super) fn give_up_lost_owners(&mut self, frames: &dyn Frames) {
        let me = self.config.node;
        let is_gone =
            |owner: NodeId| owner != me && !self.session.roster.is_alive(owner, self.latest);
        let list = self.session.programme.list();
        let open = list.open_owners().iter().copied();
        let gone: Vec<NodeId> = open.filter(|owner| is_gone(*owner)).collect();
        let is_crowded = list.tracks().len() > MAX_TRACKS / 2;
        let is_left = |track: &&ListedTrack| {
            let is_useless = match track.is_removed() {
                true => is_crowded,
                false => track.hints.is_unencoded,
            };
            is_useless && is_gone(track.owner)
        };
        let left = list.tracks().iter().filter(is_left);
        let left: BTreeSet<TrackId> = left.map(|track| track.id).collect();
        if gone.is_empty() && left.is_empty() {
            return;
        }
        let to_come = list.to_come().map(|track| track.id);
        let to_come: BTreeSet<TrackId> = to_come.filter(|id| left.contains(id)).collect();
        let lost: Vec<TrackId> = to_come.into_iter().collect();
        if !gone.is_empty() || !lost.is_empty() {
            self.lose();
        }
        self.tell_lost(&lost);
        let was_chosen = self.session.programme.wishes().next.is_some();
        self.session.programme.change_list(|list| {
            let closed = gone.iter().filter(|owner| list.close(**owner)).count() > 0;
            list.forget(|track| left.contains(&track)) || closed
        });
        if was_chosen {
            self.resume_interrupted(frames);
        }
    }

    /// Passes over the next track of the list if nobody has anything of it, nor ever will.
    pub(super) fn pass_over_lost(&mut self, frames: &dyn Frames) -> bool {
        let next = self.session.programme.list().waiting().next();
        let Some((track, owner, is_known)) =
            next.map(|track| (track.id, track.owner, track.is_lost()))
        else {
            return false;
        };
        let from = self
            .session
            .programme
            .wishes()
            .next
            .map_or(0, |(_, from)| from);
        // A loop asks nobody again in each lap: what somebody brings meanwhile is here then.
        let is_given_up = is_known && !self.session.roster.is_alive(owner, self.latest);
        let lost = frames.end(track) <= from && (is_given_up || !self.may_grow(track));
        if lost {
            self.lose();
            let was_chosen = self.session.programme.wishes().next.is_some();
            self.session.programme.change_list(PlayList::pass_over);
            if was_chosen {
                self.resume_interrupted(frames);
            }
            if !is_known {
                self.tell_lost(&[track]); // in a loop once, not in every lap
            }
        }
        lost
    }

    /// Somebody has jumped over all that is held, to a song that is lost now. What played before goes on, rather than nothing.
    fn resume_interrupted(&mut self, frames: &dyn Frames) {
        let end = self.known_end();
        if let Some((song, last)) = end.and_then(|end| self.session.programme.song_at(end.minus(1)))
            && frames.held_from(song, last + 1) > 0
        {
            self.session
                .programme
                .change_list(|list| list.want(song, last + 1));
        }
    }

    /// How many frames ahead what is lost is given up.
    fn gives_up_ahead(&self) -> u64 {
        let leader = self.role.leader();
        let is_awaited = leader.is_some_and(|leader| {
            let awaited = leader
                .awaited_until
                .is_some_and(|until| self.latest < until);
            awaited || leader.leaves()
        });
        if is_awaited { u64::MAX } else { PLANNED_FRAMES }
    }

    /// Of the tracks that are not planned yet, gives up what nobody has, if somebody waits for that: their rest, or what they need to
    /// sound right alone.
    pub(super) fn give_up_waiting(&mut self, frames: &dyn Frames) {
        if self.gives_up_ahead() == PLANNED_FRAMES || self.offer().is_some() {
            return;
        }
        let is_lost = |(name, first, end): &(TrackId, u64, Option<u64>)| {
            let held = first + frames.held_from(*name, *first);
            end.is_none_or(|end| held < end) && !self.may_grow(*name)
        };
        let lost = self.session.programme.list().to_come().flat_map(|track| {
            let lost = parts(track).filter(is_lost);
            lost.map(move |(name, ..)| (track.id, name == track.id))
        });
        let mut shortened = Vec::new();
        for (track, is_rest) in lost.collect::<Vec<_>>() {
            let held = frames.held_from(track, 0);
            let changed = self.session.programme.change_list(|list| match is_rest {
                true => list.shorten_track(track, held),
                false => list.forget_pieces(track),
            });
            if changed && is_rest {
                self.lose();
                shortened.push(track);
            }
        }
        self.tell_lost(&shortened);
    }

    /// The programme is not what it would have been.
    pub(super) fn lose(&mut self) {
        if let Role::Leading(leader) = &mut self.role {
            leader.lost = true;
        }
    }

    /// How long a track of unknown length is, that plays last and of which `played` frames were played: as long as what is held
    /// of it, if its end is near and nobody has more.
    pub(super) fn length_of_lost(
        &mut self,
        track: TrackId,
        played: u64,
        frames: &dyn Frames,
    ) -> Option<u64> {
        let length = frames.end(track).max(played);
        let near = played.saturating_add(self.gives_up_ahead());
        if length > near || self.may_grow(track) {
            return None;
        }
        self.lose();
        self.session
            .programme
            .change_list(|list| list.shorten_track(track, length));
        self.tell_lost(&[track]);
        Some(length)
    }

    /// Cuts planned tracks whose rest would soon be due and is nowhere.
    pub(super) fn cut_lost(&mut self, next: FrameIndex, frames: &dyn Frames) {
        while let Some(end) = self.end_of_lost(next, frames) {
            let track = self
                .session
                .programme
                .track_at(end)
                .map(|entry| entry.track);
            self.session.programme.shorten(end);
            self.lose();
            self.mend_run(end);
            self.tell_lost(track.as_slice());
        }
    }

    /// Whether nobody has frame `next`, but others of its track are here: it is left out, as it would be within a run.
    pub(super) fn is_hole(&self, next: FrameIndex, frames: &dyn Frames) -> bool {
        self.session.programme.track_at(next).is_some_and(|entry| {
            let k = entry.from + next.since(entry.first);
            let is_missing = frames.held_from(entry.track, k) == 0;
            is_missing && frames.end(entry.track) > k && !self.may_grow(entry.track)
        })
    }

    /// The plan has changed from `index` on: a run that was to end after it ends with the plan.
    pub(super) fn mend_run(&mut self, index: FrameIndex) {
        let run_end = self.session.programme.last_run().and_then(|run| run.end);
        if run_end.is_some_and(|run_end| run_end > index) {
            match self.known_end() {
                Some(known) => self.session.programme.end_run(known),
                None => self.session.programme.reopen_run(),
            }
        }
    }

    /// Where the next track ends that is to be cut.
    fn end_of_lost(&self, next: FrameIndex, frames: &dyn Frames) -> Option<FrameIndex> {
        let ahead = self.gives_up_ahead();
        let ready = self.ready_end(next, ahead, frames);
        let entry = self.session.programme.track_at(ready)?;
        let end = entry.end()?; // unknown: see `length_of_lost`
        let is_own = |listed: &ListedTrack| listed.owner == self.config.node;
        let listed = self.session.programme.listed_entry(entry.track);
        if ready >= next.plus(ahead) || listed.is_some_and(is_own) {
            return None;
        }
        // Past a hole there may be more.
        let held = frames.end(entry.track).saturating_sub(entry.from);
        let held = entry.first.plus(held).max(ready);
        let run = self.session.programme.last_run();
        // Of a plan that nobody has heard of in this term nothing was announced.
        let is_told = matches!(
            &self.role,
            Role::Leading(leader) if !leader.is_idle() && leader.number > 0
        );
        let announced = is_told && run.is_some_and(|run| run.end.is_none_or(|end| ready < end));
        let earliest = next.max(self.first_to_lead()).plus(CUSHION_FRAMES);
        let stays = if announced { held.max(earliest) } else { held };
        (stays < end && !self.may_grow(entry.track)).then_some(stays)
    }

    /// Tells that nobody has these tracks, or their rest.
    pub(super) fn tell_lost(&mut self, tracks: &[TrackId]) {
        let mut listed = tracks
            .iter()
            .filter_map(|id| self.session.programme.listed(*id));
        let Some(first) = listed.next() else {
            return;
        };
        let is_whole = first.frames == Some(0) || first.hints.is_unencoded;
        let rest = if is_whole { "" } else { "the rest of " };
        let (title, others) = (&first.title, listed.count());
        let what = match others {
            0 => format!("{rest}\"{title}\" is lost: its"),
            1 => format!("\"{title}\" and another song are lost: their"),
            _ => format!("\"{title}\" and {others} other songs are lost: their"),
        };
        self.tell(Event::Warning(format!(
            "{what} sender is gone or cannot be reached, and nobody has a copy"
        )));
    }
}
