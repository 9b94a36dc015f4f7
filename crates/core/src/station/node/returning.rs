//! Reconciliation of a restarted sender's playlist with the queue.
//!
//! The others go on with the songs of a sender that is gone, so one that was started again finds them in the programme. It knows them
//! by their *origin*: a file on this machine, as it was last changed. (Not by their id: what two processes encode need not be the same
//! bytes.) What goes on is not added again, and counts as its own to the end. Sent anew is a song whose rest was lost with its first
//! sender, or whose file has been changed (in a loop it takes the place of the old one), and one that was played, or whose first sender is
//! still here: then somebody wants to hear it again.
//!
//! A list can also take the place of what goes on without its sender. Nothing of those that are here is touched: they would only send it
//! again. The leader does it when the new list has something to play, and as every change of plan a cover horizon ahead.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::own_track::{Fate, OwnTrack};
use super::roles::Role;
use super::{CUSHION_FRAMES, Event, Frames, Node, PLANNED_FRAMES};
use crate::station::hints::Origin;
use crate::station::playlist::ListedTrack;
use crate::station::programme::{Entry, Programme};
use lanradio_wire::apart::pieces_of;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, TrackId};

/// Who has just joined knows after this time who else is here: as long as a node is missed before it counts as gone.
const KNOWS_OTHERS: Duration = Duration::from_secs(4);
/// A leader that can replace a list has done it by then: it has to find out that the old sender is gone, and to copy a song.
const REPLACES_WITHIN: Duration = Duration::from_secs(10);

/// Tracks by what they are known again, and whether they are repeated.
type Twins<'a> = BTreeMap<(Origin, bool), &'a ListedTrack>;

/// What this node does about lists without a sender.
#[derive(Debug, Default)]
pub(super) struct Returning {
    /// Its own is to take their place.
    replaces: bool,
    /// Since when the leader is asked for that.
    asked_since: Option<Instant>,
    /// When it joined another station than its own.
    joined_at: Option<Instant>,
    /// That songs go on was told.
    is_found_told: bool,
}

impl Node {
    /// What this node sends takes the place of what goes on without its sender.
    pub fn replace_lists(&mut self) {
        self.returning.replaces = true;
    }

    /// Another station is joined: what had a place in the plan of this node's own has none there.
    pub(super) fn submit_anew(&mut self) {
        self.returning.joined_at = Some(self.latest);
        for own in &mut self.own.tracks {
            (own.planned, own.fate) = (None, Fate::Open);
        }
    }

    /// Finds out which tracks of this node's own go on in the programme; answers when to look again, if that is not known yet.
    pub(super) fn find_own(&mut self) -> Option<Instant> {
        let open = self
            .own
            .tracks
            .iter()
            .enumerate()
            .filter(|(_, own)| own.is_open());
        let open: Vec<_> = open.map(|(at, own)| (at, own.track.clone())).collect();
        if open.is_empty() {
            return None;
        }
        let twins = self.twins();
        let fates = open.into_iter();
        let fates: Vec<_> = fates
            .map(|(at, own)| (at, self.fate(&own, &twins)))
            .collect();
        let mut again = None;
        for (at, fate) in fates {
            match fate {
                Ok(fate) => self.own.tracks[at].fate = fate,
                Err(at) => again = Some(at),
            }
        }
        let goes_on = |own: &OwnTrack| matches!(own.fate, Fate::GoesOn(_));
        if !self.returning.is_found_told && self.own.tracks.iter().any(goes_on) {
            self.returning.is_found_told = true;
            self.tell(Event::Found);
        }
        again
    }

    /// The same for a leader, who adds to the list itself what does not go on.
    pub(super) fn add_own(&mut self) {
        let open = |own: &[OwnTrack]| own.iter().filter(|own| own.is_open()).count();
        let before = open(&self.own.tracks);
        let plans = matches!(self.role, Role::Leading(_)) && self.offer().is_none();
        if before > 0 && plans {
            self.find_own();
            if open(&self.own.tracks) < before {
                self.submit_to_self();
            }
        }
    }

    /// Whether this node will add to the list, or may.
    pub(super) fn will_add(&self) -> bool {
        self.own.is_open || self.own.tracks.iter().any(OwnTrack::is_open)
    }

    /// What becomes of a track; when that is known, if it is not now.
    fn fate(&self, own: &ListedTrack, twins: &Twins<'_>) -> Result<Fate, Instant> {
        let repeats = own.hints.turns.recurs();
        let twin = (own.hints.origin).and_then(|origin| twins.get(&(origin, repeats)));
        let Some(twin) = twin.filter(|_| !self.returning.replaces) else {
            return Ok(Fate::Sent);
        };
        let unknown = Some(self.knows_others_at()).filter(|at| self.latest < *at);
        let is_here = self.is_present(twin.owner);
        let is_whole = twin.frames.is_some() && twin.digest.is_some();
        let goes_on = match (repeats, is_here) {
            _ if twin.is_removed() => true,
            // It is in the loop, whoever sent it.
            (true, true) => true,
            (true, false) if is_whole => true,
            (false, true) => false,
            _ => match unknown {
                Some(at) => return Err(at),
                None => is_whole,
            },
        };
        Ok(match goes_on {
            true => Fate::GoesOn(Box::new(ListedTrack::clone(twin))),
            false => Fate::Sent,
        })
    }

    /// The tracks that another process has sent, and that still come or play; of a loop also those that were taken out, and stay so.
    fn twins(&self) -> Twins<'_> {
        let tracks = self.session.programme.list().tracks().iter();
        let mut others = tracks
            .filter(|track| track.owner != self.config.node)
            .peekable();
        if others.peek().is_none() {
            return Twins::new(); // nothing has to be looked up: that would cost the square of a long list
        }
        let comes: BTreeSet<TrackId> = self.not_over().collect();
        let is_looped = self.session.programme.list().is_looped();
        let removed = others
            .clone()
            .filter(|track| is_looped && track.is_removed());
        removed
            .chain(others.filter(|track| comes.contains(&track.id)))
            .filter_map(|track| {
                let repeats = track.hints.turns.recurs() || track.is_removed();
                Some(((track.hints.origin?, repeats), track))
            })
            .collect()
    }

    /// From when on this node knows who else is here.
    fn knows_others_at(&self) -> Instant {
        self.returning.joined_at.unwrap_or(self.born) + KNOWS_OTHERS
    }

    fn is_present(&self, owner: NodeId) -> bool {
        owner == self.config.node || self.session.roster.is_alive(owner, self.latest)
    }

    /// Whether a track goes on without its sender.
    fn is_left(&self, track: &ListedTrack) -> bool {
        track.hints.turns.comes() && !self.is_present(track.owner)
    }

    /// Whether the leader is still to be asked to replace lists. One that cannot is told of.
    pub(super) fn is_replacing(&mut self) -> bool {
        if !self.returning.replaces {
            return false;
        }
        let tracks = self.session.programme.list().tracks();
        let left = |track: &&ListedTrack| self.is_left(track) && !self.is_played(track.id);
        if !tracks.iter().any(|track| left(&track)) {
            // What is left behind later was not there to be replaced.
            self.returning.replaces = self.latest < self.knows_others_at();
            return false;
        }
        let first = self.own.tracks.first().map(|own| own.track.id);
        if first.is_none_or(|first| self.session.programme.listed(first).is_none()) {
            return false; // nothing is there yet that could take its place
        }
        let since = *self.returning.asked_since.get_or_insert(self.latest);
        if self.latest.since(since) >= REPLACES_WITHIN {
            self.returning.replaces = false;
            let leader = self.leader_name().to_owned();
            self.tell(Event::Warning(format!(
                "the old playlist stays in the queue: {leader} runs an older lanradio that cannot replace it; update \
                 lanradio on that computer, or run lanradio stop and send again"
            )));
        }
        self.returning.replaces
    }

    /// Somebody's list is to take the place of those without a sender: done as soon as it has something to play.
    pub(super) fn replace(&mut self, frames: &dyn Frames) {
        let me = self.config.node;
        let own = self.returning.replaces && self.latest >= self.knows_others_at();
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let is_idle = leader.is_idle();
        let owner = leader.replaced_by.take().or(own.then_some(me));
        let Some(owner) = owner.filter(|_| leader.leaving.is_none()) else {
            return;
        };
        let is_ready = |track: &ListedTrack| track.owner == owner && can_begin(track, frames);
        let tracks = self.session.programme.list().tracks();
        let comes: BTreeSet<TrackId> = self.not_over().collect();
        let left = tracks.iter().filter(|track| self.is_left(track));
        let left = left.map(|track| track.id).filter(|id| comes.contains(id));
        let left: BTreeSet<TrackId> = left.collect();
        if left.is_empty() {
            self.returning.replaces &= owner != me;
            return;
        }
        if !self.session.programme.list().to_come().any(is_ready) {
            return;
        }
        let next = self.next().max(self.first_to_lead());
        let from = if is_idle {
            next
        } else {
            next.plus(CUSHION_FRAMES)
        };
        self.take_out(from, &left);
        tracing::debug!(%from, tracks = left.len(), "lists without a sender are replaced");
    }

    /// Takes tracks out of the plan from frame `from` on, and out of the list.
    fn take_out(&mut self, from: FrameIndex, gone: &BTreeSet<TrackId>) {
        let is_gone = |entry: &&Entry| {
            let names = [entry.track, pieces_of(entry.track)];
            names.iter().any(|name| gone.contains(name))
        };
        let next = |plan: &Programme| plan.tracks_from(from).find(is_gone).cloned();
        while let Some(entry) = next(&self.session.programme) {
            let end = entry.first.max(from);
            if entry.frames.is_some() {
                self.session.programme.shorten(end);
            } else {
                self.session.programme.cut(end);
            }
        }
        (self.session.programme).change_list(|list| list.take_out(|track| gone.contains(&track)));
        self.mend_run(from);
        self.timers.is_due = true;
    }

    /// Of a song that goes on without its sender the rest may turn out to be lost; or it was replaced by somebody else, who did not know that
    /// it was found. Then it is sent after all.
    pub(super) fn miss_own(&mut self) {
        let goes_on = |own: &OwnTrack| matches!(own.fate, Fate::GoesOn(_));
        if !self.own.tracks.iter().any(goes_on) {
            return;
        }
        let tracks = self.session.programme.list().tracks().iter();
        let listed: BTreeMap<TrackId, &ListedTrack> =
            tracks.map(|track| (track.id, track)).collect();
        for own in &mut self.own.tracks {
            let Fate::GoesOn(track) = &mut own.fate else {
                continue;
            };
            let repeats = track.hints.turns.recurs();
            let is_missed = match listed.get(&track.id) {
                Some(listed) if listed.is_removed() => false,
                Some(listed) if listed.is_lost() => {
                    !self.session.roster.is_alive(listed.owner, self.latest)
                }
                Some(listed) => repeats && !listed.hints.turns.comes(),
                None => repeats || own.planned.is_none(),
            };
            if is_missed {
                (own.fate, own.planned) = (Fate::Open, None);
            } else if let Some(listed) = listed.get(&track.id) {
                (track.frames, track.digest) = (listed.frames, listed.digest);
            }
        }
    }

    /// A song of a loop that is sent again takes the place of what its first sender left of it, also if its file has been changed since.
    pub(super) fn retire_remains(&mut self, frames: &dyn Frames) {
        let list = self.session.programme.list();
        if !list.is_looped() && list.fallback().next().is_none() {
            return;
        }
        let tracks = list.tracks().iter();
        let tracks = tracks.filter(|track| track.hints.turns.recurs());
        let (sent, left): (Vec<_>, Vec<_>) = tracks.partition(|track| self.is_present(track.owner));
        let sent = sent.into_iter().filter(|track| can_begin(track, frames));
        let file = |track: &ListedTrack| track.hints.origin.map(Origin::place);
        let sent: BTreeSet<u64> = sent.filter_map(file).collect();
        let is_sent = |track: &&ListedTrack| file(track).is_some_and(|file| sent.contains(&file));
        let gone: BTreeSet<TrackId> = (left.into_iter().filter(is_sent))
            .map(|track| track.id)
            .collect();
        (self.session.programme).change_list(|list| list.take_out(|track| gone.contains(&track)));
    }
}

/// Whether enough of a track is here to play it next.
fn can_begin(track: &ListedTrack, frames: &dyn Frames) -> bool {
    let enough = track.frames.unwrap_or(u64::MAX).min(PLANNED_FRAMES);
    enough > 0 && frames.held_from(track.id, 0) >= enough
}
