//! A snapshot of a node's timetable and its context.
//!
//! The snapshot is cheap, so it is all that the node's thread makes. Other threads derive the reports and warnings from it.

use std::sync::Arc;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::reporting::monitor::problem::Condition;
use lanradio_core::site::{Confirmation, View};
use lanradio_core::wording::Wording;
use lanradio_timetable::{RuleId, Timetable};
use lanradio_wire::site::time::Source;

/// The timetable, with the state that determines whether it works.
#[derive(Clone, Debug, Default)]
pub struct Situation {
    /// The rules, days and sounds.
    pub table: Arc<Timetable>,
    /// The site's revision at which they were read.
    pub revision: u64,
    /// The site's time, trusted or not.
    pub now: Timestamp,
    /// The source of that time.
    pub source: Source,
    /// The rooms and stations.
    pub view: View,
    /// Whether the site has a passphrase.
    pub has_passphrase: bool,
    /// The problems of the clocks, the sounds and the music.
    pub conditions: Vec<Condition>,
}

/// The effect of an edit.
#[derive(Clone, Debug, Default)]
pub struct Edited {
    /// The ids of the rules that were added or changed.
    pub rules: Vec<RuleId>,
    /// The number of new rules.
    pub added: usize,
    /// The number of removed rules.
    pub removed: usize,
    /// Warnings about the edit's music, and about rules that it has enabled.
    pub warnings: Vec<Wording>,
}

/// An edit that the site has confirmed.
#[derive(Clone, Debug)]
pub struct Confirmed {
    /// The edit's effect.
    pub edited: Arc<Edited>,
    /// Whether the rooms have applied the edit, and a disk has stored it.
    pub confirmation: Confirmation,
    /// The timetable after the edit.
    pub situation: Situation,
}

impl Situation {
    /// The site's time, if bells may ring by it.
    pub(crate) fn trusted_time(&self) -> Option<Timestamp> {
        (self.source != Source::Untrusted).then_some(self.now)
    }

    /// The zone in which times are shown.
    pub(crate) fn zone(&self) -> TimeZone {
        zone_of(&self.table)
    }
}

/// The site's zone, or this computer's until the site has one.
pub(crate) fn zone_of(table: &Timetable) -> TimeZone {
    table.zone.clone().unwrap_or_else(TimeZone::system)
}
