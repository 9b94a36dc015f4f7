//! The inputs and outputs of a room's bell state machine.

use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use super::entry::{Bell, Entry};
use super::record::Disk;
use crate::clock::SiteTime;
use crate::rule::{Action, Rule};
use crate::table::Timetable;
use lanradio_wire::site::SpeakerId;
use lanradio_wire::time::ClockMap;

/// A bell that would start later than this is missed.
pub const MAX_LATE: Duration = Duration::from_secs(30);

/// The state of a node, which it passes in with every call.
#[derive(Clone, Copy)]
pub struct View<'a> {
    /// The timetable. A different `Arc` is treated as a changed timetable.
    pub table: &'a Arc<Timetable>,
    /// The site's time, trusted or not.
    pub time: Option<SiteTime>,
    /// How rules address this room.
    pub room: Room<'a>,
    /// The room plays this much later than the others.
    pub delay_us: i64,
    /// The output needs a sound this long before it is heard.
    pub lead: Duration,
    /// The room is muted, or its volume is 0.
    pub is_muted: bool,
    /// The room's output can play now.
    pub has_device: bool,
    /// Looks up a sound's length in frames by its name. Returns `None` if the node does not hold the sound.
    pub frames: &'a dyn Fn(&str) -> Option<u32>,
}

/// A speaker, as rules address it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Room<'a> {
    /// The name of its room.
    pub name: &'a str,
    /// Its id.
    pub id: SpeakerId,
    /// Its station; `None` if it is off.
    pub station: Option<&'a str>,
}

/// Something that the node has to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Work for a resident's disk.
    Disk(Disk),
    /// Open the sound device, or keep it open.
    Prepare,
    /// Lower the music for a bell that is about to start. The bell itself is not audible yet, and may still be withdrawn.
    Duck {
        /// The clip's sequence number within this process.
        number: u64,
        /// A clock that reads 0 at the bell's start.
        clock: ClockMap,
    },
    /// Play a bell's sound from its beginning.
    Ring {
        /// The clip's sequence number within this process.
        number: u64,
        /// The bell.
        bell: Bell,
        /// A clock that gives the playback position in the sound.
        clock: ClockMap,
    },
    /// The site's time has been refined, so a sound that is playing has a slightly different clock.
    Follow {
        /// The number from the sound's [`Output::Ring`].
        number: u64,
        /// The new clock.
        clock: ClockMap,
        /// The length of the sound.
        frames: u32,
    },
    /// Report a bell's outcome.
    Logged(Entry),
}

impl Room<'_> {
    /// Whether a rule rings here.
    pub(super) fn hears(&self, rule: &Rule) -> bool {
        is_bell(rule) && rule.addresses(self.name, self.id, self.station)
    }
}

pub(super) fn is_bell(rule: &Rule) -> bool {
    rule.is_enabled && matches!(rule.action, Action::Announce(_))
}

/// Adds `us` microseconds to `time`, saturating at the ends of the range.
pub(super) fn shifted(time: Timestamp, us: i64) -> Timestamp {
    let end = if us < 0 {
        Timestamp::MIN
    } else {
        Timestamp::MAX
    };
    Timestamp::from_microsecond(time.as_microsecond().saturating_add(us)).unwrap_or(end)
}

pub(super) const fn micros(duration: Duration) -> i64 {
    duration.as_micros() as i64
}
