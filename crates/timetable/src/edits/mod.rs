//! The edits that people make to the timetable, and their translation into changes of the site's document.

mod comparisons;
mod days;
mod descriptions;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::Serialize;

use crate::calendar::{SpecialDay, WhichDay};
use crate::days::{Days, parse_date};
use crate::refusal::{Refusal, quoted};
use crate::rule::{Rule, RuleId};
use crate::table::raises;
use crate::table::{
    self, Alarm, ENABLED, MAX_SOUNDS, MAX_SOUNDS_BYTES, RULES, RuleRows, SOUNDS, Sound, Timetable,
};
pub use comparisons::{Replace, RuleChanges};
use comparisons::{check_stations, identity, successors};
pub use days::DayChanges;
use lanradio_core::site::{Changes, Document};
use lanradio_core::wording::Wording;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Key, Value};

/// A change to the timetable. It is applied or refused as a whole.
#[derive(Clone, Debug, PartialEq)]
pub enum Edit {
    /// Adds rules, except those that the timetable has already. Their day types and sounds need not exist.
    AddRules {
        /// The rules to add. Their IDs and `since` are ignored.
        rules: Vec<Rule>,
        /// If true, all other rules are removed. A removed rule passes its ID on to a new rule with the same action, place and start.
        replaces: bool,
        /// The time zone to assume if the site has none.
        zone: Option<TimeZone>,
    },
    /// Adds rules, and removes the others of their day types: see [`Replace::Types`].
    ReplaceTypes {
        /// The rules to add.
        rules: Vec<Rule>,
        /// The time zone to assume if the site has none.
        zone: Option<TimeZone>,
    },
    /// Replaces the rule that has the same ID.
    ChangeRule(Rule),
    /// Removes rules.
    RemoveRules(Vec<RuleId>),
    /// Enables or disables rules.
    EnableRules(Vec<RuleId>, bool),

    /// Sets the site's time zone.
    Zone(TimeZone),
    /// Assigns day types, replacing existing assignments for the same days. Imported days give way to a holiday.
    AssignDays(Vec<SpecialDay>),
    /// Replaces a special day with others, one of which keeps its id.
    ChangeDay(WhichDay, Vec<SpecialDay>),
    /// Carries out the [plan](crate::calendar_import::Plan) for a calendar.
    ChangeDays(DayChanges),
    /// Removes a special day.
    UnassignDays(WhichDay),
    /// Silences the bells on a date, or restores them.
    Silence(Date, bool),
    /// Adds a sound, replacing any with the same name.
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
    /// What the edit does, in the past tense; `None` for the alarm, which is never undone.
    pub what: Option<String>,
    /// Defaults to write along with the changes. They lose to any value that somebody has chosen.
    pub assumed: Changes,
    /// The IDs of the rules of an [`Edit::AddRules`], in the order given, including rules that already existed.
    pub rules: Vec<RuleId>,
    /// How many rules or special days are new.
    pub added: usize,
    /// How many rules are removed.
    pub removed: usize,
    /// The disabled rules that an [`Edit::AddRules`] has enabled by adding them again.
    pub enabled: Vec<RuleId>,
    /// Sentences about the days that an [`Edit::AssignDays`] leaves with another type, or takes from a calendar.
    pub warnings: Vec<String>,
    /// Sentences about the rules and special days that it changes without naming them.
    pub side_effects: Vec<String>,
}

impl Edit {
    /// Works out what this edit changes in `document`, whose timetable is `table`. `now` is the site's time, and `seed` chooses new ids.
    ///
    /// # Errors
    /// If the edit is invalid, or exceeds a limit.
    pub fn effect(
        self,
        table: &Timetable,
        document: &Document,
        now: Option<Timestamp>,
        seed: u64,
    ) -> Result<Effect, Refusal> {
        let rows = RuleRows::of(document);
        let may_have_pairs = table.rules.iter().any(|rule| rule.music_volume.is_some());
        let pairs = may_have_pairs.then(|| rows.rules().1);
        let mut editor = Editor {
            table,
            document,
            now,
            seed,
            rows,
            pairs: pairs.unwrap_or_default(),
            changes: BTreeMap::new(),
            effect: Effect {
                what: self.describe(table),
                ..Effect::default()
            },
        };
        match self {
            Edit::AddRules {
                rules,
                replaces,
                zone,
            } => {
                let replace = Replace::of(replaces, false);
                editor.add_rules(&rules, replace, zone.as_ref())?;
            }
            Edit::ReplaceTypes { rules, zone } => {
                editor.add_rules(&rules, Replace::Types, zone.as_ref())?;
            }
            Edit::ChangeRule(rule) => {
                rule.check()?;
                table.check_day_type(&rule)?;
                check_stations(table.rules.iter().filter(|old| old.id != rule.id), [&rule])?;
                editor.change_rule(editor.rule(rule.id)?, rule, None)?;
            }
            Edit::RemoveRules(ids) => {
                for id in BTreeSet::from_iter(ids) {
                    editor.replace_rule(editor.rule(id)?.id.0, None)?;
                    editor.effect.removed += 1;
                }
            }
            Edit::EnableRules(ids, is_enabled) => {
                for id in BTreeSet::from_iter(ids) {
                    let old = editor.rule(id)?;
                    editor.change_rule(
                        old,
                        Rule {
                            is_enabled,
                            ..old.clone()
                        },
                        Some(ENABLED),
                    )?;
                }
            }

            Edit::Zone(zone) => editor.set_zone(Some(&zone))?,
            Edit::AssignDays(days) => editor.assign_days(days, None)?,
            Edit::ChangeDay(old, days) => editor.assign_days(days, Some(table.days_of(old)?))?,
            Edit::ChangeDays(changes) => editor.change_days(&changes, None)?,
            Edit::UnassignDays(old) => {
                let days = table.days_of(old)?;
                editor.change_days(&DayChanges::unassigning(table, days), Some(days))?;
            }
            Edit::Silence(date, is_on) => editor.silence(date, is_on)?,
            Edit::PutSound(sound) => editor.put_sound(&sound)?,
            Edit::RemoveSound(name) => editor.remove_sound(&name)?,
            Edit::Alarm(alarm) => {
                alarm.iter().try_for_each(Alarm::check)?;
                editor
                    .changes
                    .extend(raises::replace(document, alarm.as_ref(), seed));
            }
        }
        let mut changes = Changes::from_iter(editor.changes);
        // Only the start of a large edit is broadcast, so removals of rules go before additions. An extra bell is worse than a missing one.
        changes.sort_by_key(|(key, value)| (key.table == RULES.table, value.is_some()));
        Ok(Effect {
            changes,
            ..editor.effect
        })
    }
}

struct Editor<'a> {
    table: &'a Timetable,
    document: &'a Document,
    now: Option<Timestamp>,
    seed: u64,
    rows: RuleRows<'a>,
    /// The second row of each rule that is stored as a pair.
    pairs: BTreeMap<u32, u32>,
    changes: BTreeMap<Key, Option<Value>>,
    effect: Effect,
}

impl<'a> Editor<'a> {
    fn add_rules(
        &mut self,
        rules: &[Rule],
        replace: Replace,
        zone: Option<&TimeZone>,
    ) -> Result<(), Refusal> {
        let changes = RuleChanges::new(self.table, rules, replace)?;
        self.effect.side_effects = changes.side_effects();
        let RuleChanges {
            added: mut new,
            existing,
            removed,
        } = changes;
        self.effect.added = new.len();
        self.effect.removed = removed.len();
        let mut ids = BTreeMap::new();
        for (old, rule) in existing {
            ids.insert(identity(rule), old.id);
            let has_new_kind = rule.music_kind.is_some() && rule.music_kind != old.music_kind;
            if old.is_enabled != rule.is_enabled || has_new_kind {
                self.renew_rule(old, rule)?;
            }
        }
        let mut freed = BTreeSet::from_iter(removed.iter().map(|old| old.id.0));
        if replace == Replace::All {
            let rows = RULES.texts(self.document).into_iter().map(|(row, _)| row);
            let mut readable = BTreeSet::from_iter(self.table.rules.iter().map(|old| old.id.0));
            readable.extend(self.pairs.values());
            freed.extend(rows.filter(|row| !readable.contains(row)));
        }
        for (old, rule) in successors(removed, &mut new) {
            freed.remove(&old.id.0);
            ids.insert(identity(rule), old.id);
            self.renew_rule(old, rule)?;
        }
        let freed = Vec::from_iter(freed);
        for row in &freed {
            self.replace_rule(*row, None)?;
        }
        let rows = RULES.take(self.document, new.len(), &freed, self.seed)?;
        for (rule, row) in new.into_iter().zip(rows) {
            ids.insert(identity(rule), RuleId(row));
            let rule = Rule {
                since: self.now,
                scheduled_since: None,
                ..rule.clone()
            };
            self.replace_rule(row, Some(&rule))?;
        }
        let in_order = rules
            .iter()
            .filter_map(|rule| ids.get(&identity(rule)).copied());
        self.effect.rules = in_order.collect();
        if self.table.zone_name.is_none() && !rules.is_empty() {
            self.assume_zone(zone)?;
        }
        Ok(())
    }

    /// Replaces a rule with the added one that continues it.
    fn renew_rule(&mut self, old: &Rule, new: &Rule) -> Result<(), Refusal> {
        if new.is_enabled && !old.is_enabled {
            self.effect.enabled.push(old.id);
        }
        self.change_rule(old, new.clone(), None)
    }

    fn change_rule(&mut self, old: &Rule, new: Rule, meant: Option<&str>) -> Result<(), Refusal> {
        let changed = old.changed_to(new, self.now);
        self.changes.extend(self.rows.change(old, &changed, meant)?);
        self.empty_second_row(old.id.0)
    }

    fn replace_rule(&mut self, row: u32, rule: Option<&Rule>) -> Result<(), Refusal> {
        self.changes.extend(self.rows.replace(row, rule)?);
        self.empty_second_row(row)
    }

    fn empty_second_row(&mut self, row: u32) -> Result<(), Refusal> {
        if let Some(second) = self.pairs.get(&row) {
            self.changes.extend(self.rows.replace(*second, None)?);
        }
        Ok(())
    }

    fn assume_zone(&mut self, zone: Option<&TimeZone>) -> Result<(), Refusal> {
        self.set_zone(zone)?;
        // A default would not replace a tombstone or an invalid name.
        if self.document.field(&table::zone_key()).is_none() {
            self.effect
                .assumed
                .extend(self.changes.remove_entry(&table::zone_key()));
        }
        Ok(())
    }

    fn set_zone(&mut self, zone: Option<&TimeZone>) -> Result<(), Refusal> {
        let name = zone.and_then(TimeZone::iana_name).ok_or_else(|| {
            Refusal::invalid(Wording::with_command(
                "the site needs the name of its time zone",
                "; set it as in lanradio schedule zone Europe/Berlin",
            ))
        })?;
        self.put(table::zone_key(), name.into());
        Ok(())
    }

    fn assign_days(&mut self, days: Vec<SpecialDay>, old: Option<Days>) -> Result<(), Refusal> {
        let (changes, warnings) = DayChanges::assigning(self.table, days, old)?;
        self.effect.warnings = warnings;
        self.change_days(&changes, old)
    }

    /// `named` are the days whose assignment the edit is about.
    fn change_days(&mut self, days: &DayChanges, named: Option<Days>) -> Result<(), Refusal> {
        self.effect.side_effects = Vec::from_iter(days.side_effect(self.table, named));
        let is_past = |date| self.is_past(date);
        let rows = days.rows(self.table, self.document, is_past, self.seed)?;
        self.changes.extend(rows);
        self.effect.added = days.count_new(self.table);
        Ok(())
    }

    fn silence(&mut self, date: Date, is_on: bool) -> Result<(), Refusal> {
        let key = table::silent_key(parse_date(&date.to_string())?);
        let mut others = self
            .table
            .calendar
            .silent
            .iter()
            .filter(|other| **other != date);
        let conflicting = others.find(|other| table::silent_key(**other) == key);
        match (conflicting, is_on) {
            (Some(other), true) if self.now.is_some() && !self.is_past(*other) => {
                return Err(Refusal::invalid(format!(
                    "{other} has no bells, and only one year of a date can be silenced; undo that, or make {date} a holiday"
                )));
            }
            (_, true) => self.put(key, date.to_string()),
            (None, false) => self.remove(key),
            (Some(_), false) => {}
        }
        Ok(())
    }

    fn put_sound(&mut self, sound: &Sound) -> Result<(), Refusal> {
        sound.check()?;
        let others = self
            .table
            .sounds
            .iter()
            .filter(|other| !is_same_name(&other.name, &sound.name));
        let bytes: u64 = others
            .chain([sound])
            .map(|sound| u64::from(sound.bytes))
            .sum();
        let exceeds_limit = match self.table.sound(&sound.name) {
            Some(old) => bytes > MAX_SOUNDS_BYTES && sound.bytes > old.bytes,
            None => bytes > MAX_SOUNDS_BYTES || self.table.sounds.len() >= MAX_SOUNDS,
        };
        if exceeds_limit {
            return Err(Refusal::full(Wording::with_command(
                format!(
                    "a site can have {MAX_SOUNDS} sounds, with {} MiB together; remove one",
                    MAX_SOUNDS_BYTES >> 20
                ),
                " with lanradio schedule sound remove NAME",
            )));
        }
        let row = match self.clear_sound(&sound.name) {
            Some(row) => row,
            None => SOUNDS.take(self.document, 1, &[], self.seed)?[0],
        };
        self.put(SOUNDS.key(row), json(sound));
        Ok(())
    }

    fn remove_sound(&mut self, name: &str) -> Result<(), Refusal> {
        let has_name = |sound: &str| is_same_name(sound, name);
        let in_use = |reason: &str| {
            Err(Refusal::invalid(format!(
                "cannot remove {}: {reason}",
                quoted(name)
            )))
        };
        if self.clear_sound(name).is_none() {
            return if self.table.has_sound(name) {
                in_use("it is built in")
            } else {
                Err(table::no_such_sound(name))
            };
        }
        if let Some(rule) = self
            .table
            .rules
            .iter()
            .find(|rule| rule.sound().is_some_and(has_name))
        {
            return in_use(&format!(
                "the rule for {} rings it; remove that rule first",
                rule.when
            ));
        }
        match &self.table.alarm {
            Some(alarm) if has_name(&alarm.sound) => in_use("the alarm plays it; end that first"),
            _ => Ok(()),
        }
    }

    /// Empties the rows of a sound, and returns the one that rules refer to.
    fn clear_sound(&mut self, name: &str) -> Option<u32> {
        // Store the names of sounds that were numbered after a clash, so that they keep them when the sound with the plain name changes.
        for (row, sound) in self.rows.sounds.renamed() {
            let value = Value::Text(json(sound));
            self.changes.insert(SOUNDS.key(row), Some(value));
        }
        let rows = Vec::from_iter(self.rows.sounds.named(name));
        for row in &rows {
            self.remove(SOUNDS.key(*row));
        }
        rows.first().copied()
    }

    /// Whether a date is before yesterday, whose overnight rules may still be running.
    fn is_past(&self, date: Date) -> bool {
        let zone = self.table.zone.clone().unwrap_or(TimeZone::UTC);
        let yesterday = self
            .now
            .and_then(|now| zone.to_datetime(now).date().yesterday().ok());
        yesterday.is_some_and(|yesterday| date < yesterday)
    }

    fn rule(&self, id: RuleId) -> Result<&'a Rule, Refusal> {
        self.table.rule(id).ok_or_else(|| Refusal::no_such_rule(id))
    }

    fn put(&mut self, key: Key, text: String) {
        self.changes.insert(key, Some(Value::Text(text)));
    }

    fn remove(&mut self, key: Key) {
        self.changes.insert(key, None);
    }
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default()
}
