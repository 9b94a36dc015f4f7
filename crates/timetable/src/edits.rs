//! The edits that people make to the timetable, and their translation into changes of the site's document.

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use crate::calendar::{Days, SpecialDay};
use crate::refusal::Refusal;
use crate::rule::{Rule, RuleId};
use crate::table::{Alarm, Sound, Timetable};
use lanradio_core::site::{Changes, Document};

/// A change of the timetable. It is made as a whole, or refused as a whole.
#[derive(Clone, Debug, PartialEq)]
pub enum Edit {
    /// Adds rules, except those that the timetable has already.
    AddRules {
        /// Their ids and `since` are ignored.
        rules: Vec<Rule>,
        /// All other rules are removed.
        replaces: bool,
        /// Becomes the site's zone if that has none.
        zone: Option<TimeZone>,
    },
    /// Replaces the rule that has this one's id.
    ChangeRule(Rule),
    /// Removes rules.
    RemoveRules(Vec<RuleId>),
    /// Enables or disables rules.
    EnableRules(Vec<RuleId>, bool),
    /// Makes the rules that address the first room name address the second.
    RenameRoom(String, String),
    /// Sets the site's time zone.
    Zone(TimeZone),
    /// Assigns day types, in place of those of the same days.
    AssignDays(Vec<SpecialDay>),
    /// Removes the assignment for these days.
    UnassignDays(Days),
    /// Silences the bells on a date, or ends that.
    Silence(Date, bool),
    /// Lists a sound, in place of any that has its name.
    PutSound(Sound),
    /// Removes a sound that no rule and no alarm uses.
    RemoveSound(String),
    /// Starts the alarm, or ends it.
    Alarm(Option<Alarm>),
}

/// The effect of an edit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Effect {
    /// What has to be written to the document.
    pub changes: Changes,
    /// The ids of the rules of an [`Edit::AddRules`], in its order, including those that existed.
    pub rules: Vec<RuleId>,
    /// How many rules are new.
    pub added: usize,
    /// How many rules are removed.
    pub removed: usize,
}

impl Edit {
    /// Works out what this edit changes in `document`, whose timetable is `table`. `now` is the site's time, and `seed` chooses new ids.
    ///
    /// # Errors
    /// If the edit is invalid, or exceeds a limit.
    pub fn effect(
        self,
        _table: &Timetable,
        _document: &Document,
        _now: Option<Timestamp>,
        _seed: u64,
    ) -> Result<Effect, Refusal> {
        todo!()
    }
}
