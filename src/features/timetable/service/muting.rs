//! Detection of a room that was left muted.
//!
//! Muting a room is no problem in itself. It becomes one when the room stays silent through a bell or an opening time, because nothing
//! ends a mute.

use jiff::Timestamp;

/// Whether this room can be heard.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Muting {
    Audible,
    /// It has been muted or at 0 % since this time.
    SilentSince(Timestamp),
    /// It has missed something, and is still silent.
    Forgotten,
}

impl Muting {
    /// A room that `restores_volume` may have been silent long before its process started.
    pub(super) fn at_start(restores_volume: bool) -> Muting {
        if restores_volume {
            Muting::SilentSince(Timestamp::MIN)
        } else {
            Muting::Audible
        }
    }

    /// The state at `time`. `last_due` gives the time of the latest opening or silent bell.
    pub(super) fn next(
        self,
        is_silent: bool,
        time: Timestamp,
        last_due: impl FnOnce() -> Option<Timestamp>,
    ) -> Muting {
        match self {
            _ if !is_silent => Muting::Audible,
            Muting::Audible => Muting::SilentSince(time),
            Muting::SilentSince(since) if last_due() > Some(since) => Muting::Forgotten,
            unchanged => unchanged,
        }
    }
}
