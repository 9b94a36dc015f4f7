//! What the manual's rules say about a site's state, as one side of a separation knows it.

use std::collections::{BTreeMap, BTreeSet};

use crate::runtime::tests::Id;
use lanradio_wire::time::Instant;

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
    pub(super) music: Music,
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

    /// Takes in the other side of a separation. The later edit wins, additions survive, and this side keeps its music.
    pub(super) fn merge(&mut self, other: Model) {
        for (setting, edit) in other.settings {
            let known = self.settings.entry(setting).or_insert(edit);
            *known = edit.max(*known);
        }
        self.radios.extend(other.radios);
        self.cleared.extend(other.cleared);
        self.raises.extend(other.raises);
        self.raises.retain(|at, _| !self.cleared.contains(at));
    }
}
