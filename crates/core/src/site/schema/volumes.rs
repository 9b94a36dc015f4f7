//! The columns that hold a speaker's volume, before any limit.

use super::{LAST_VOLUME, MUTED, Row, VOLUME, VOLUME_FOR, WEIGHT, number, process_value, text};
use crate::site::document::Changes;
use lanradio_wire::NodeId;
use lanradio_wire::room::Volume;
use lanradio_wire::site::{Stamp, Value};

/// The value of `muted` for [`Mute::WithAll`].
const WITH_ALL: &str = "all";

/// Whether a speaker is muted, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::site) enum Mute {
    Off,
    /// Its own switch is on.
    Own,
    /// Its own switch is off, but all rooms have been muted.
    WithAll,
}

impl Mute {
    /// The state of a speaker's own switch.
    pub(in crate::site) fn own(is_muted: bool) -> Mute {
        if is_muted { Mute::Own } else { Mute::Off }
    }

    pub(in crate::site) fn column(self) -> (&'static str, Option<Value>) {
        let value = match self {
            Mute::Off => Value::Flag(false),
            Mute::Own => Value::Flag(true),
            Mute::WithAll => text(WITH_ALL),
        };
        (MUTED, Some(value))
    }
}

impl Row<'_> {
    /// The volume that the row specifies. Unset columns keep their value from `current`.
    pub(in crate::site) fn volume(&self, current: Volume) -> Volume {
        Volume {
            percent: self.percent(VOLUME).unwrap_or(current.percent),
            is_muted: self
                .mute()
                .map_or(current.is_muted, |mute| mute != Mute::Off),
        }
    }

    pub(in crate::site) fn mute(&self) -> Option<Mute> {
        match self.text(MUTED) {
            Some(WITH_ALL) => Some(Mute::WithAll),
            _ => self.flag(MUTED).map(Mute::own),
        }
    }

    /// The speaker's weight, if its volume was last set together with that of other rooms.
    pub(in crate::site) fn weight(&self) -> Option<u16> {
        self.percent(WEIGHT)
            .filter(|_| self.stamp(WEIGHT) == self.stamp(VOLUME))
    }

    /// The stamp of the volume, if a person has set it. Every such edit writes the weight too, which a rule never does.
    pub(in crate::site) fn volume_edit(&self) -> Option<Stamp> {
        // A change of all rooms leaves a silent room at 0. A rule may have silenced it, so that does not count as a person's choice.
        self.value(VOLUME).filter(|_| self.weight() != Some(0))?;
        self.stamp(VOLUME)
            .filter(|stamp| self.stamp(WEIGHT) == Some(*stamp))
    }

    /// Its volume before it was last turned to 0 on its own.
    pub(in crate::site) fn last_volume(&self) -> Option<u16> {
        self.percent(LAST_VOLUME)
    }

    /// Whether the volume was last set while the speaker ran as `process`.
    pub(in crate::site) fn has_volume_for(&self, process: NodeId) -> bool {
        self.value(VOLUME_FOR) == Some(&process_value(process))
    }

    /// The changes that record a volume. A speaker that stays muted keeps the reason.
    pub(in crate::site) fn record_volume(&self, volume: Volume) -> Changes {
        let mute = match self.mute() {
            Some(Mute::WithAll) if volume.is_muted => Mute::WithAll,
            _ => Mute::own(volume.is_muted),
        };
        self.differences([(VOLUME, Some(number(volume.percent))), mute.column()])
    }
}
