//! The school days that lose their bells when the special days change.

use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::{Date, Weekday};

use crate::calendar::{SpecialDay, deciding};
use crate::days::{DayType, Days};
use crate::origins::Assignment;
use crate::table::Timetable;

/// The dates that lose their bells for the same reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Silenced {
    /// The label of the special days that decide these dates.
    pub label: String,
    /// The type that the dates get.
    pub day_type: DayType,
    /// The dates, in order.
    pub dates: Vec<Date>,
}

/// The dates from `today` on that have bells in `table`, and have none with the assignments `after`.
pub(super) fn silenced(table: &Timetable, after: &[Assignment], today: Date) -> Vec<Silenced> {
    let old = BTreeSet::from_iter(&table.calendar.special);
    let new = BTreeSet::from_iter(after.iter().map(|one| &one.day));
    let changed = old
        .symmetric_difference(&new)
        .flat_map(|day| day.days.dates());
    let dates = BTreeSet::from_iter(changed.filter(|date| *date >= today));
    let before = deciding(old.into_iter(), dates.clone());
    let after = deciding(new.into_iter(), dates.clone());
    let bells = Bells::of(table);
    let mut groups = BTreeMap::<_, Vec<Date>>::new();
    for date in dates {
        let day = after.get(&date).copied();
        if bells.ring(date, before.get(&date).copied()) && !bells.ring(date, day) {
            let label = day.map(|day| day.label.clone()).unwrap_or_default();
            groups.entry((label, type_of(day))).or_default().push(date);
        }
    }
    let groups = groups
        .into_iter()
        .map(|((label, day_type), dates)| Silenced {
            label,
            day_type,
            dates,
        });
    let mut groups = Vec::from_iter(groups);
    groups.sort_by_key(|group| group.dates.first().copied());
    groups
}

/// The days of the bells of each day type. A bell that rings whatever the type does not make a school day.
struct Bells<'a>(BTreeMap<&'a DayType, BTreeSet<Days>>);

impl<'a> Bells<'a> {
    fn of(table: &'a Timetable) -> Bells<'a> {
        let mut types = BTreeMap::<_, BTreeSet<Days>>::new();
        let rules = table.rules.iter();
        for rule in rules.filter(|rule| rule.is_enabled && rule.sound().is_some()) {
            if let Some(day_type) = rule.when.day_type() {
                types.entry(day_type).or_default().insert(rule.when.days());
            }
        }
        Bells(types)
    }

    /// Whether a date has bells, if `special` decides its type.
    fn ring(&self, date: Date, special: Option<&SpecialDay>) -> bool {
        let day_type = type_of(special);
        if self.0.is_empty() {
            // The calendar may be imported before the bells.
            let is_weekend = matches!(date.weekday(), Weekday::Saturday | Weekday::Sunday);
            return !day_type.is_holiday() && !is_weekend;
        }
        let mut days = self.0.get(&day_type).into_iter().flatten();
        days.any(|days| days.contains(date))
    }
}

fn type_of(special: Option<&SpecialDay>) -> DayType {
    special.map_or_else(DayType::normal, |day| day.day_type.clone())
}
