//! What the manual's rules say about a site's state, as one side of a separation knows it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::runtime::tests::Id;
use lanradio_wire::time::Instant;

/// A box resumes its music within this time of its start.
const RESUMES_WITHIN: Duration = Duration::from_secs(5);
/// From this time after their start, boxes count against another side's stop.
const ROOMS_COUNT_AFTER: Duration = Duration::from_secs(20);
/// Until this time after their start, the boxes' music has no more authority than their disks.
const FRESH_FOR: Duration = Duration::from_secs(305);

/// The settings that people edit for the whole site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Setting {
    Name,
    MaxVolume,
    WishLimit,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Music {
    #[default]
    Off,
    Paused,
    Playing,
}

/// One side's knowledge.
#[derive(Clone, Debug, Default)]
pub(super) struct Model {
    /// The value of each setting that was edited, and when.
    pub(super) settings: BTreeMap<Setting, (Instant, u16)>,
    pub(super) radios: BTreeSet<String>,
    /// The ids of the sign-ins that have been signed out.
    pub(super) signed_out: BTreeSet<String>,
    pub(super) music: Music,
    /// When the music was stopped, while it is off.
    pub(super) stopped_at: Option<Instant>,
    /// When the music was last resumed from the disks, unless somebody has used it since.
    pub(super) resumed_at: Option<Instant>,
    /// The raises of the alarm that have not been cleared, by their time, each with the processes that ran then.
    pub(super) raises: BTreeMap<Instant, Vec<Id>>,
    cleared: BTreeSet<Instant>,
}

impl Model {
    /// A clear ends exactly the raises that its author knew.
    pub(super) fn clear_alarm(&mut self) {
        self.cleared
            .extend(std::mem::take(&mut self.raises).into_keys());
    }

    /// Whether the rules leave it open if this side's music survives the stop of a smaller side that it meets `now`.
    ///
    /// A queue that was just resumed stops when it learns of an earlier stop, and its rooms count only after a while.
    pub(super) fn may_follow_stop(&self, other: &Model, now: Instant) -> bool {
        let (Some(resumed_at), Some(stopped_at)) = (self.resumed_at, other.stopped_at) else {
            return false;
        };
        let age = now.since(resumed_at);
        age < ROOMS_COUNT_AFTER || age < FRESH_FOR && stopped_at < resumed_at + RESUMES_WITHIN
    }

    /// Takes in the other side of a separation. The later edit wins, additions survive, and this side keeps its music.
    pub(super) fn merge(&mut self, other: Model) {
        for (setting, edit) in other.settings {
            let known = self.settings.entry(setting).or_insert(edit);
            *known = edit.max(*known);
        }
        self.radios.extend(other.radios);
        self.signed_out.extend(other.signed_out);
        self.cleared.extend(other.cleared);
        self.raises.extend(other.raises);
        self.raises.retain(|at, _| !self.cleared.contains(at));
    }
}
