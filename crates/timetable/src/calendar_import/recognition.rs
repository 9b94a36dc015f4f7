//! Recognition of a calendar that the site has imported before.
//!
//! iCalendar has no id for a calendar that programs agree on. Browsers rename files, some feeds make new `UID`s for every download, and next
//! year's file has this year's name and titles. So names, events and dates are all compared.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use jiff::ToSpan;
use jiff::civil::Date;

use super::Options;
use crate::days::{DayType, Days};
use crate::ics::{Contents, Item};
use crate::origins::{Assignment, Choice, Source, title_key, to_label};
use crate::table::Timetable;
use lanradio_core::site::hash;
use lanradio_wire::directory::is_same_name;

/// A file speaks for at least this many days around its events, so that even its only event can move.
const MIN_PERIOD_DAYS: i64 = 365;

/// The calendar that a file belongs to.
pub(super) struct Identity {
    pub(super) id: u32,
    pub(super) name: String,
    /// What its titles without a choice stand for.
    pub(super) default: Choice,
    /// The ids of its earlier imports. There can be several, because both sides of a partition may have imported it.
    pub(super) earlier: BTreeSet<u32>,
}

impl Identity {
    pub(super) fn of(
        table: &Timetable,
        file: &Contents,
        options: &Options,
        today: Date,
    ) -> Identity {
        let evidence = Evidence::new(file, options);
        let mut calendars = BTreeMap::<u32, (&Source, Vec<&Assignment>)>::new();
        for one in &table.assignments {
            if let Some(source) = one.source() {
                let (latest, days) = calendars.entry(source.id).or_insert((source, Vec::new()));
                *latest = source;
                days.push(one);
            }
        }
        let mut new_ids =
            (0_u32..).map(|attempt| hash(&(&evidence.name, &evidence.events, attempt)) as u32);
        let new_id = new_ids.find(|id| !calendars.contains_key(id));
        calendars.retain(|_, (source, days)| {
            // A feed drops its past events, so they count only if there are no others.
            let is_current = |one: &&Assignment| one.day.days.last() >= Some(today);
            if days.iter().any(is_current) {
                days.retain(is_current);
            }
            evidence.is_same(source, days)
        });
        let known = calendars.values().next().map(|(source, _)| *source);
        let default = options
            .default
            .as_ref()
            .or(known.map(|known| &known.default));
        Identity {
            id: known.map(|known| known.id).or(new_id).unwrap_or_default(),
            name: known.map_or(evidence.name, |known| known.name.clone()),
            default: default.map_or(Choice::Type(DayType::holiday()), Choice::clone),
            earlier: calendars.into_keys().collect(),
        }
    }
}

/// The hash by which a site remembers an event, if it has a `UID`.
pub(super) fn uid_hash(item: &Item) -> Option<u32> {
    (!item.uid.is_empty()).then(|| hash(&item.uid) as u32)
}

/// Where a calendar's name comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Naming {
    User,
    Calendar,
    File,
}

/// What a file is recognised by.
struct Evidence {
    name: String,
    naming: Naming,
    /// The hashed `UID` and the title of each event.
    events: BTreeSet<(Option<u32>, String)>,
    uids: BTreeSet<u32>,
    /// The days of each title.
    titles: BTreeMap<String, BTreeSet<Days>>,
    period: RangeInclusive<Date>,
}

impl Evidence {
    fn new(file: &Contents, options: &Options) -> Evidence {
        let (name, naming) = match (&options.name, &file.name) {
            (Some(name), _) => (&**name, Naming::User),
            (None, Some(name)) => (&**name, Naming::Calendar),
            (None, None) => (
                options.file_name.as_deref().unwrap_or_default(),
                Naming::File,
            ),
        };
        let mut titles = BTreeMap::<_, BTreeSet<Days>>::new();
        for item in &file.items {
            titles
                .entry(title_key(&item.title))
                .or_default()
                .extend(&item.days);
        }
        let items = || file.items.iter();
        Evidence {
            // The name shares a field with the label, and would not fit if JSON had to escape both.
            name: to_label(&name.replace(['"', '\\'], "'")),
            naming,
            events: items()
                .map(|item| (uid_hash(item), title_key(&item.title)))
                .collect(),
            uids: items().filter_map(uid_hash).collect(),
            titles,
            period: period(file),
        }
    }

    /// Whether the file is a version of the calendar that has made these assignments.
    fn is_same(&self, calendar: &Source, days: &[&Assignment]) -> bool {
        let has_name = is_same_name(&calendar.name, &self.name);
        let count = |test: fn(&Self, &Assignment) -> bool| {
            days.iter().filter(|one| test(self, one)).count()
        };
        let any = |test| count(test) > 0;
        let most = |test| 2 * count(test) > days.len();
        match self.naming {
            Naming::User => has_name,
            _ if most(Self::has_event) && any(Self::covers) => true,
            _ if has_name && any(Self::has_moved) => true,
            // It is the file for another year.
            _ if !most(Self::covers) => false,
            // Outlook calls every calendar "Calendar", so the name is not enough.
            Naming::Calendar => has_name && (any(Self::has_uid_or_title) || self.events.is_empty()),
            Naming::File if has_name => any(Self::has_uid_or_title),
            Naming::File => 2 * count(Self::has_event) >= days.len() || most(Self::has_days),
        }
    }

    /// Whether the file has an event with the same `UID` and title. Simple programs number their events, so the `UID` is not enough.
    fn has_event(&self, one: &Assignment) -> bool {
        uid_of(one).is_some()
            && self
                .events
                .contains(&(uid_of(one), title_key(&one.day.label)))
    }

    /// Whether the file has the same event on other days of its period.
    fn has_moved(&self, one: &Assignment) -> bool {
        self.has_event(one) && self.covers(one) && !self.has_days(one)
    }

    fn has_uid_or_title(&self, one: &Assignment) -> bool {
        uid_of(one).is_some_and(|uid| self.uids.contains(&uid))
            || self.titles.contains_key(&title_key(&one.day.label))
    }

    /// Whether the file has the same title on the same days.
    fn has_days(&self, one: &Assignment) -> bool {
        let days = self.titles.get(&title_key(&one.day.label));
        days.is_some_and(|days| days.contains(&one.day.days))
    }

    fn covers(&self, one: &Assignment) -> bool {
        let first = one.day.days.dates().next();
        first.is_some_and(|first| self.period.contains(&first))
    }
}

fn uid_of(one: &Assignment) -> Option<u32> {
    one.source()?.uid
}

/// The time that a file speaks for. A file without dates speaks for all time.
fn period(file: &Contents) -> RangeInclusive<Date> {
    let dates = file.items.iter().flat_map(|item| {
        let ends = item.days.iter().filter_map(Days::last);
        ends.chain(item.start)
    });
    let (Some(first), Some(last)) = (dates.clone().min(), dates.max()) else {
        return Date::MIN..=Date::MAX;
    };
    let length_days = last.duration_since(first).as_hours() / 24;
    let margin = ((MIN_PERIOD_DAYS - length_days).max(0) / 2).days();
    first.saturating_sub(margin)..=last.saturating_add(margin)
}
