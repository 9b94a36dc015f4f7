//! Submission of a node's tracks to another node's queue.
//!
//! A node that follows submits its own tracks to the leader, again and again until the leader's plan has them: the leader may die
//! in between, and its successor may never have heard of them. A submission can come twice; a track is known by its id. The
//! leader appends what it did not know, and copies the frames from their owner. A leader that cannot be asked is named to the
//! user. If the station ends before it has heard of them, their owner founds one of its own: nothing is silently not played.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::own_track::{Fate, OwnTrack};
use super::roles::Role;
use super::{Event, Node, Output};
use crate::station::hints::{self, Hints, Turns};
use crate::station::playlist::{ListedTrack, MAX_TRACKS, PlayList};
use crate::station::programme::Programme;
use lanradio_wire::control::{EndReason, MAX_TEXT_BYTES};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, StationId, TrackId};

/// How long the leader has to put it into its plan, before it is asked again.
const SUBMIT_AGAIN: Duration = Duration::from_millis(500);
/// Tracks that are submitted at a time, at most.
const MAX_SUBMITTED: usize = 500;
/// A leader that could not be asked for this long is told of.
const UNHEEDED_AFTER: Duration = Duration::from_secs(2);

/// What a node wants to be played.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submission {
    /// Who encodes it.
    pub owner: NodeId,
    /// Its tracks, in play order.
    pub tracks: Vec<ListedTrack>,
    /// More will come.
    pub open: bool,
    /// Its owner waits to leave until others hold all of it.
    #[serde(skip)]
    pub leaves: bool,
    /// It takes the place of what goes on without its sender.
    #[serde(skip)]
    pub replaces: bool,
}

impl Submission {
    /// As it travels: what nodes of every release know, then the hints as a string of bytes, then further fields in order. Who
    /// does not know one skips it and what follows; one that is missing has its default.
    pub fn to_bytes(&self) -> Vec<u8> {
        let known = postcard::to_stdvec(self).unwrap_or_default();
        let hints: Vec<&Hints> = self.tracks.iter().map(|track| &track.hints).collect();
        let hints = hints::append_labels(hints::append(Vec::new(), &hints), &hints);
        let fields = (hints, self.leaves, self.replaces);
        postcard::to_extend(&fields, known).unwrap_or_default()
    }

    /// Reads one.
    ///
    /// # Errors
    /// If it is no postcard.
    pub fn from_bytes(bytes: &[u8]) -> Result<Submission, SubmissionError> {
        let malformed = |_| SubmissionError::Malformed(bytes.len());
        let (mut submission, rest): (Submission, _) =
            postcard::take_from_bytes(bytes).map_err(malformed)?;
        let (hints, rest): (Vec<u8>, _) = postcard::take_from_bytes(rest).unwrap_or_default();
        let mut all: Vec<&mut Hints> = (submission.tracks.iter_mut())
            .map(|track| &mut track.hints)
            .collect();
        let labels = hints::read(&hints, &mut all);
        hints::read_labels(labels, &mut all);
        let (leaves, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
        submission.leaves = leaves;
        submission.replaces = postcard::from_bytes(rest).unwrap_or_default();
        Ok(submission)
    }
}

/// Why a submission is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum SubmissionError {
    /// No postcard, or tracks of others, or out of range.
    #[error("malformed submission of {0} bytes")]
    Malformed(usize),
    /// This node does not lead, or is about to leave.
    #[error("another computer leads the station, or is about to take over")]
    NotLeading,
    /// Its owner has not said hello to this node yet: nothing could be copied from it.
    #[error("the leader has not heard from the sending computer yet")]
    Stranger,
    /// The list has no place for all of it.
    #[error("the queue is full: it has {MAX_TRACKS} tracks")]
    Full,
}

impl Node {
    /// The list of a station that this node founds.
    pub(super) fn begin_list(&mut self) {
        let (owner, looped) = (self.config.node, self.config.looped);
        self.session.programme.change_list(|list| {
            list.set_looped(looped);
            list.open(owner)
        });
    }

    /// The followed station is over. What this node came to send and nobody has planned, it plays itself.
    pub(super) fn handle_station_end(&mut self, reason: EndReason) {
        self.note_planned();
        let Role::Following(following) = &self.role else {
            return;
        };
        let played_at = self.latest + following.buffer;
        let founds = self.has_unheeded() && reason != EndReason::Stopped;
        self.become_waiting_after_end(reason, played_at);
        if founds && !self.departs && self.relieved.is_none() {
            self.become_founding_again(played_at);
        }
    }

    /// The next station is one of its own, with a new identity: it has nothing in common with the one that ended. It begins when
    /// that one has been heard to its end, or its first frames would be missed.
    fn become_founding_again(&mut self, played_at: Instant) {
        debug_assert!(matches!(self.role, Role::Waiting { .. }));
        tracing::debug!("founding again: what is sent from here was in no plan");
        let station = StationId(self.random.bits() as u32);
        self.enter_station(station);
        self.session.programme = Programme::new(self.config.first_frame);
        self.begin_list();
        for own in &mut self.own.tracks {
            own.fate = Fate::default();
        }
        self.submit_to_self();
        self.become_founding(played_at);
    }

    /// Whether this node came to send something that no plan has: not even in its list, or passed over there.
    fn has_unheeded(&self) -> bool {
        let list = self.session.programme.list();
        let unheeded = |own: &OwnTrack| {
            let listed = list.track(own.listed().id);
            let is_empty = own.track.frames == Some(0);
            let comes = listed.is_some_and(|listed| listed.frames != Some(0));
            own.planned.is_none() && !is_empty && !comes
        };
        let comes = self.own.is_open && !list.open_owners().contains(&self.config.node);
        self.stays || self.own.tracks.iter().any(unheeded) || self.own.tracks.is_empty() && comes
    }

    /// Whether the leader has passed over something that is here: it could not copy it.
    fn is_passed_over(&self) -> bool {
        let me = self.config.node;
        let tracks = self.session.programme.list().tracks().iter();
        let mut given_up = tracks.filter(|track| track.owner == me && track.frames == Some(0));
        given_up.any(|track| {
            let is_here = |own: &OwnTrack| own.track.id == track.id && own.track.frames != Some(0);
            self.own
                .tracks
                .iter()
                .any(|own| is_here(own) && own.planned.is_none())
        })
    }

    /// Tells of a leader that cannot be asked, or cannot copy, once; answers when that would be.
    fn keep_asking(&mut self) -> Option<Instant> {
        let now = self.latest;
        let Role::Following(following) = &self.role else {
            return None;
        };
        let (api, asks) = (following.http, following.base.is_some());
        let is_bridged = following.is_bridged;
        let has_port = !self.is_passed_over();
        if api.is_some() && asks && has_port || self.own.unheeded.told || !self.has_unheeded() {
            self.own.unheeded.since = None;
            return None;
        }
        let at = *self.own.unheeded.since.get_or_insert(now) + UNHEEDED_AFTER;
        if now < at {
            return Some(at);
        }
        self.own.unheeded.told = true;
        let leader = self.leader_name();
        let why = if !has_port {
            let port = self.config.http_port;
            format!(
                "{leader} cannot copy it. To play it sooner, open TCP port {port} in this computer's firewall and send it again"
            )
        } else if is_bridged {
            "that station reaches this network through a bridge. To play it sooner, send it on the other network"
                .into()
        } else if let Some(api) = api {
            format!(
                "this computer cannot reach {leader} to add it. To play it sooner, open TCP port {} in that computer's firewall",
                api.port()
            )
        } else {
            format!(
                "this computer cannot reach {leader} to add it. To play it sooner, start {leader} without --http"
            )
        };
        self.tell(Event::Warning(format!(
            "your music waits until the music from {leader} ends, because {why}"
        )));
        None
    }

    /// Submits what the leader does not know yet; answers when to look again.
    pub(super) fn submit(&mut self) -> Option<Instant> {
        let now = self.latest;
        if !self.config.sends {
            return None;
        }
        let unheeded = self.keep_asking();
        let Role::Following(following) = &self.role else {
            return None;
        };
        let Some(to) = following.http.filter(|_| following.base.is_some()) else {
            return unheeded;
        };
        self.note_planned();
        let knows_at = self.find_own();
        let programme = &self.session.programme;
        let unknown = |own: &&OwnTrack| match programme.listed(own.track.id) {
            // (If it is shorter there, its rest was given up while this node was away.)
            Some(listed) if own.track.hints.is_unencoded => listed.frames.is_some(),
            Some(listed) => {
                let ends = listed.frames.is_none() && own.track.frames.is_some();
                ends || listed.hints.is_unencoded
                    || (&listed.title, &listed.artist) != (&own.track.title, &own.track.artist)
            }
            None => own.planned.is_none(),
        };
        let place = MAX_TRACKS.saturating_sub(programme.list().tracks().len());
        let sent = self.own.tracks.iter().filter(|own| own.is_sent());
        let tracks: Vec<ListedTrack> = (sent.filter(unknown))
            .map(|own| own.track.clone())
            .take(place.clamp(1, MAX_SUBMITTED))
            .collect();
        let me = self.config.node;
        let told_open = programme.list().open_owners().contains(&me);
        let (leaves, replaces) = (self.is_leaving(), self.is_replacing());
        if tracks.is_empty() && told_open == self.own.is_open && !leaves && !replaces {
            return knows_at;
        }
        if let Some(at) = self.timers.submit_at.filter(|at| now < *at) {
            return Some(at);
        }
        let submission = Submission {
            owner: me,
            tracks,
            open: self.own.is_open,
            leaves,
            replaces,
        };
        let bytes = submission.to_bytes();
        self.outputs.push_back(Output::Submit { to, bytes });
        self.timers.submit_at = Some(now + SUBMIT_AGAIN);
        self.timers.submit_at
    }

    /// Notes which of this node's own tracks have a place in the plan, and forgets those that are over: whoever leads then,
    /// they are not to be played again.
    pub(super) fn note_planned(&mut self) {
        let programme = &self.session.programme;
        for own in &mut self.own.tracks {
            let mut entries = programme.tracks_from(FrameIndex(0));
            let id = own.listed().id;
            let entry = entries.find(|entry| entry.track == id);
            own.planned = own.planned.or(entry.map(|entry| entry.first));
        }
        self.miss_own();
        let next = self.first_to_lead();
        let comes: BTreeSet<TrackId> = self.not_over().collect();
        let over = |own: &OwnTrack| {
            let track = own.listed();
            if track.frames == Some(0) {
                // There was nothing in it: that is all that the list has to know.
                let listed = self.session.programme.listed(track.id);
                return listed.is_none_or(|listed| listed.frames.is_some());
            }
            let (Some(first), Some(frames)) = (own.planned, track.frames) else {
                return false;
            };
            // A leader of the first release repeats in its loop what was to be played once.
            let was_heard = own.track.hints.turns == Turns::Once && next >= first.plus(frames);
            was_heard || !comes.contains(&track.id)
        };
        let listed = self.session.programme.list().tracks().iter();
        let removed = listed.filter(|track| track.is_removed());
        let removed: BTreeSet<TrackId> = removed.map(|track| track.id).collect();
        self.own
            .tracks
            .retain(|own| !over(own) && !removed.contains(&own.listed().id));
    }

    /// Whether this node came to send something that is in nobody's plan.
    pub(super) fn has_unplanned(&self) -> bool {
        self.own.tracks.iter().any(|own| own.planned.is_none())
    }

    /// Whether another node leads, and has played all that this one came to send.
    pub fn has_followed_to_own_end(&self) -> bool {
        matches!(self.role, Role::Following(_))
            && !self.stays
            && !self.own.is_open
            && self.own.tracks.is_empty()
    }

    /// Whether this node leads, all that it came to send is over, and what others added could go on without it.
    pub fn has_led_to_own_end(&mut self) -> bool {
        if self.stays || self.own.is_open || !matches!(self.role, Role::Leading(_)) {
            return false;
        }
        self.note_planned();
        let mut heirs =
            (self.session.roster.heirs().iter()).filter_map(|heir| self.session.roster.get(*heir));
        self.own.tracks.is_empty() && heirs.any(|heir| self.could_go_on(heir))
    }

    /// Another node wants its tracks to be played: after those that are there.
    ///
    /// # Errors
    /// Says why not.
    pub fn handle_submission(&mut self, bytes: &[u8], now: Instant) -> Result<(), SubmissionError> {
        self.latest = self.latest.max(now);
        let result = self.take_submission(bytes);
        match result {
            Err(SubmissionError::Malformed(_)) => self.count_rejected("submission_malformed"),
            Err(SubmissionError::Full) => self.count_rejected("submission_full"),
            Err(SubmissionError::Stranger) => self.count_rejected("submission_stranger"),
            Err(SubmissionError::NotLeading) | Ok(()) => {}
        }
        result
    }

    fn take_submission(&mut self, bytes: &[u8]) -> Result<(), SubmissionError> {
        let malformed = SubmissionError::Malformed(bytes.len());
        let Submission {
            owner,
            tracks,
            open,
            leaves,
            replaces,
        } = Submission::from_bytes(bytes)?;
        let sound = |track: &ListedTrack| {
            track.owner == owner
                && track.title.len().max(track.artist.len()) <= MAX_TEXT_BYTES
                && track.frames.is_none_or(|frames| frames <= 1 << 32)
        };
        // Whoever encodes a track says how long it is, and nobody else.
        let is_others = |track: &ListedTrack| {
            let listed = self.session.programme.listed(track.id);
            listed.is_some_and(|listed| listed.owner != owner)
        };
        if tracks.len() > MAX_TRACKS
            || !tracks.iter().all(sound)
            || owner == self.config.node
            || tracks.iter().any(is_others)
        {
            return Err(malformed);
        }
        if !matches!(self.role, Role::Leading(_)) || self.is_leaving() || self.is_handing_over() {
            return Err(SubmissionError::NotLeading);
        }
        if !self.session.roster.is_alive(owner, self.latest) {
            return Err(SubmissionError::Stranger);
        }
        let place = MAX_TRACKS - self.session.programme.list().tracks().len();
        let new = tracks
            .iter()
            .filter(|track| self.session.programme.listed(track.id).is_none());
        if new.count() > place {
            return Err(SubmissionError::Full);
        }
        for track in &tracks {
            self.retitle(track.id, &track.title, &track.artist);
        }
        let unencoded = self.session.programme.list().unencoded();
        let places = self.session.programme.list().places();
        self.session.programme.change_list(|list| {
            let mut changed = append(list, tracks);
            changed |= if open {
                list.open(owner)
            } else {
                list.close(owner)
            };
            changed
        });
        if let Role::Leading(leader) = &mut self.role {
            let until = self.latest + SUBMIT_AGAIN * 3;
            leader.awaited_until = leaves.then_some(until).or(leader.awaited_until);
            leader.replaced_by = replaces.then_some(owner).or(leader.replaced_by);
        }
        self.notice_begun(&unencoded);
        if self.session.programme.list().is_reordered(&places) {
            self.forget_copies();
        }
        self.timers.is_due = true;
        self.session.copying.look_at_once();
        Ok(())
    }

    /// What this node has to send is part of the plan that it makes itself.
    pub(super) fn submit_to_self(&mut self) {
        self.find_own();
        let (me, open) = (self.config.node, self.will_add());
        let to_send = |own: &&OwnTrack| own.planned.is_none() && own.is_sent();
        let tracks: Vec<ListedTrack> = (self.own.tracks.iter().filter(to_send))
            .map(|own| own.track.clone())
            .collect();
        self.session.programme.change_list(|list| {
            let changed = append(list, tracks);
            changed | if open { list.open(me) } else { list.close(me) }
        });
    }
}

fn append(list: &mut PlayList, tracks: Vec<ListedTrack>) -> bool {
    let mut changed = false;
    for track in tracks {
        let (id, frames, digest) = (track.id, track.frames, track.digest);
        let (after, ends_elsewhere) = (track.hints.after, track.hints.ends_elsewhere);
        let (first, lap) = (track.hints.lap).map_or((id, 0), |(first, lap)| (first, lap.get()));
        let is_unencoded = track.hints.is_unencoded;
        changed |= list.label(id, &track.hints);
        changed |= list.add(track);
        changed |= match is_unencoded {
            true => list.drop_track(id),
            false => list.begin_track(id),
        };
        changed |= after.is_some_and(|before| list.part(before, id));
        changed |= ends_elsewhere && list.join_laps(id, first, lap);
        if let Some(frames) = frames {
            changed |= list.finish_track(id, frames, digest);
        }
    }
    changed
}
