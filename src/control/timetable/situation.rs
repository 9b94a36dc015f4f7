//! What a node knows about its timetable at one moment.
//!
//! It is cheap to make, so the node's thread only takes this snapshot. Reports and warnings are worked out from it on other threads.

use std::sync::Arc;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use lanradio_core::site::{Confirmation, View};
use lanradio_timetable::{RuleId, Timetable};
use lanradio_wire::site::time::Source;

/// The timetable, with all that decides whether it works.
#[derive(Clone, Debug, Default)]
pub struct Situation {
    /// The rules, days and sounds.
    pub table: Arc<Timetable>,
    /// The site's time, trusted or not.
    pub now: Timestamp,
    /// Where that comes from.
    pub source: Source,
    /// The rooms and stations.
    pub view: View,
    /// The site has a passphrase.
    pub has_passphrase: bool,
    /// Sentences about the clocks.
    pub clock_warnings: Vec<String>,
    /// Sentences about the sounds and the music.
    pub warnings: Vec<String>,
}

/// What an edit has done.
#[derive(Clone, Debug, Default)]
pub struct Edited {
    /// The ids of the rules that it has added or changed.
    pub rules: Vec<RuleId>,
    /// How many rules are new.
    pub added: usize,
    /// How many rules are removed.
    pub removed: usize,
    /// Sentences about its music, and about rules that it has enabled.
    pub warnings: Vec<String>,
}

/// An edit that the site has confirmed.
#[derive(Clone, Debug)]
pub struct Confirmed {
    /// What it has done.
    pub edited: Arc<Edited>,
    /// How far it has spread.
    pub confirmation: Confirmation,
    /// The timetable after it.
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
