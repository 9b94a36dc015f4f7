//! The plan for importing a calendar: what becomes of each title, and which days change.
//!
//! A preview and the import itself use the same plan, so they cannot disagree. `docs/timetable/imports.md` describes the rules.

mod recognition;
mod school_days;

use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::Date;

use crate::calendar::SpecialDay;
use crate::days::{DayType, Days, listed};
use crate::edits::DayChanges;
use crate::ics::{Contents, Doubt, State};
use crate::origins::{Assignment, Choice, Mapping, Origin, Source, title_key};
use crate::precedence::combine;
use crate::refusal::{Refusal, quoted};
use crate::spreadsheet;
use crate::table::Timetable;
use lanradio_core::wording::Wording;
use recognition::{Identity, uid_hash};
pub use school_days::Silenced;

/// The most undecided titles that a refusal names.
const MAX_NAMED_TITLES: usize = 8;

/// What the user says about a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// The calendar's name. If it is given, it alone decides which earlier import is replaced.
    pub name: Option<String>,
    /// The file's name, which serves for a calendar that has no other.
    pub file_name: Option<String>,
    /// What the titles without a choice stand for, unless they name a day type. By default, what they did at the calendar's last import, unless that is a holiday.
    pub default: Option<Choice>,
    /// New choices for titles.
    pub mappings: Vec<Mapping>,
}

/// What an import does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The name under which the site knows the calendar.
    pub name: String,
    /// Whether it replaces an earlier import.
    pub is_known: bool,
    /// What the titles without a choice stand for.
    pub default: Choice,
    /// The titles of the events that are not over, by their first date.
    pub titles: Vec<Title>,
    /// An event whose end date may or may not be its last day. The plan then fails [`Plan::check`].
    pub unclear_end: Option<Doubt>,
    /// An event that may have only a start. The plan then fails [`Plan::check`].
    pub missing_end: Option<Doubt>,
    /// The days that have bells now, and will have none.
    pub silenced: Vec<Silenced>,
    /// The special days of the earlier import that the site will no longer have.
    pub removed: Vec<SpecialDay>,
    /// Sentences about what is left out, or may surprise.
    pub warnings: Vec<String>,
    /// The changes for [`Edit::ChangeDays`](crate::Edit::ChangeDays).
    pub changes: DayChanges,
}

/// The events that have the same title.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Title {
    /// The title, as its first event spells it.
    pub title: String,
    /// What it stands for.
    pub choice: Choice,
    /// Whether somebody has chosen that for this title.
    pub is_chosen: bool,
    /// Whether the user has yet to choose. The plan then shows what a holiday would do, and fails [`Plan::check`].
    pub is_undecided: bool,
    /// The whole days of its events. It has none if they are all faulty, cancelled or too short.
    pub days: BTreeSet<Days>,
}

impl Plan {
    /// Plans the import of `file` into `table`. Days that end before `today` stay as they are.
    pub fn new(table: &Timetable, file: &Contents, options: Options, today: Option<Date>) -> Plan {
        let today = today.unwrap_or(Date::MIN);
        let identity = Identity::of(table, file, &options, today);
        // A holiday that was the default last time says nothing about a new event, which may be a term.
        let is_guess = options.default.is_none()
            && matches!(&identity.default, Choice::Type(day_type) if day_type.is_holiday());
        let titles = titles(table, file, &options.mappings, &identity.default, is_guess);
        let earlier = Earlier::new(file, &titles, &identity, today);
        let (replaced, staying): (Vec<_>, Vec<_>) = table
            .assignments
            .iter()
            .cloned()
            .partition(|old| earlier.is_replaced(old));
        let mut warnings = file.warnings.clone();
        warnings.extend(unused_mappings(file, &options.mappings));
        warnings.extend(earlier.leftovers(&staying));
        let combined = combine(staying, assignments(file, &titles, &identity));
        let after = combined.assignments;
        let removed = removed(replaced, &after);
        warnings.extend(combined.warnings);
        warnings.extend(gaps(&removed, &after, identity.id));
        let changes = DayChanges::between(&table.assignments, &after, options.mappings);
        let is_past = |date: Date| date.tomorrow().is_ok_and(|next| next < today);
        if let Err(refusal) = changes.evicted(table, is_past) {
            // A preview still lists the titles, so that the user can ignore some.
            warnings.push(format!("this calendar does not fit: {refusal}"));
        }
        let unclear_end = first_that_matters(&file.doubts.unclear_ends, &titles);
        let missing_end = first_that_matters(&file.doubts.missing_ends, &titles);
        let mut titles = Vec::from_iter(titles.into_values());
        settle_stored_holidays(&mut titles, table);
        titles.sort_by_key(|title| (title.days.is_empty(), title.days.first().copied()));
        Plan {
            is_known: !identity.earlier.is_empty(),
            name: identity.name,
            default: identity.default,
            titles,
            unclear_end,
            missing_end,
            silenced: school_days::silenced(table, &after, today),
            removed,
            warnings,
            changes,
        }
    }

    /// Checks that the import may be carried out. Only the user makes a day silent.
    ///
    /// # Errors
    /// If a title is undecided, or the last day of an event is in doubt.
    pub fn check(&self) -> Result<(), Refusal> {
        self.check_titles()?;
        if let Some(Doubt { title, date }) = &self.unclear_end {
            return Err(Refusal::invalid(Wording::with_command(
                format!(
                    "choose whether this calendar's end dates belong to their events, as {date} to {}",
                    quoted(title)
                ),
                "; give --ends included if they do and \
                 --ends excluded if they are the day after (in the API: ends=included or ends=excluded)",
            )));
        }
        if let Some(Doubt { title, date }) = &self.missing_end {
            return Err(Refusal::invalid(Wording::with_command(
                format!(
                    "{} begins on {date} and has no end, so enter its last day",
                    quoted(title)
                ),
                "; give --last-day DATE (in the API: last_day=DATE)",
            )));
        }
        Ok(())
    }

    fn check_titles(&self) -> Result<(), Refusal> {
        let undecided = Vec::from_iter(self.titles.iter().filter(|title| title.is_undecided));
        if undecided.is_empty() {
            return Ok(());
        }
        let (named, more) = undecided.split_at(undecided.len().min(MAX_NAMED_TITLES));
        let mut titles = listed(named.iter().map(|one| quoted(&one.title)));
        if !more.is_empty() {
            titles += &format!(" and {} more, which a dry run lists", more.len());
        }
        Err(Refusal::invalid(Wording::with_command(
            format!("choose whether these events are holidays: {titles}"),
            "; give each --map \"TITLE=holiday\" or --ignore TITLE, or make them all \
             holidays with --type holiday (in the API: map=TITLE=holiday, map=TITLE=ignore or type=holiday)",
        )))
    }

    /// The day types that the calendar's days get.
    pub fn day_types(&self) -> BTreeSet<&DayType> {
        let titles = self.titles.iter().filter(|title| !title.days.is_empty());
        titles.filter_map(Title::day_type).collect()
    }
}

impl Title {
    fn day_type(&self) -> Option<&DayType> {
        match &self.choice {
            Choice::Type(day_type) => Some(day_type),
            Choice::Ignore => None,
        }
    }
}

/// The titles, by their [`title_key`].
type Titles = BTreeMap<String, Title>;

/// Finds the assignments that earlier imports of the calendar have made.
struct Earlier<'a> {
    titles: &'a Titles,
    calendars: &'a BTreeSet<u32>,
    /// The hashed `UID`s that only faulty events have.
    faulty: BTreeSet<u32>,
    today: Date,
}

impl<'a> Earlier<'a> {
    fn new(file: &Contents, titles: &'a Titles, identity: &'a Identity, today: Date) -> Self {
        let faulty = file.items.iter().filter(|item| item.state == State::Faulty);
        let with_days = file.items.iter().filter(|item| !item.days.is_empty());
        let readable = BTreeSet::from_iter(with_days.filter_map(uid_hash));
        Earlier {
            titles,
            calendars: &identity.earlier,
            faulty: faulty
                .filter_map(uid_hash)
                .filter(|uid| !readable.contains(uid))
                .collect(),
            today,
        }
    }

    fn is_replaced(&self, old: &Assignment) -> bool {
        let day = &old.day;
        let is_own = match &old.origin {
            // An event that has become unreadable has not been deleted.
            Origin::Calendar(source) => {
                self.calendars.contains(&source.id)
                    && source.uid.is_none_or(|uid| !self.faulty.contains(&uid))
            }
            // With any other type, somebody has corrected the day.
            Origin::Unknown => self.title_of(day).is_some_and(|title| {
                title.days.contains(&day.days)
                    && (day.day_type.is_holiday() || title.day_type() == Some(&day.day_type))
            }),
            Origin::Hand => false,
        };
        is_own && self.is_current(day)
    }

    /// Names the days that an earlier release may have imported from events that have moved since.
    fn leftovers(&self, staying: &[Assignment]) -> Option<String> {
        let unknown = staying.iter().filter(|old| old.origin == Origin::Unknown);
        let has_moved = |day: &&SpecialDay| {
            let title = self.title_of(day);
            self.is_current(day) && title.is_some_and(|title| !title.days.contains(&day.days))
        };
        let days = listed(
            unknown
                .map(|old| &old.day)
                .filter(has_moved)
                .map(|day| day.days),
        );
        (!days.is_empty()).then(|| {
            format!("these days were stored by an older lanradio, and have a title that the calendar has on other dates: {days}; if they have moved, remove those special days")
        })
    }

    fn title_of(&self, day: &SpecialDay) -> Option<&Title> {
        let title = self.titles.get(&title_key(&day.label));
        title.filter(|_| !day.label.is_empty())
    }

    fn is_current(&self, day: &SpecialDay) -> bool {
        day.days.last().is_some_and(|last| last >= self.today)
    }
}

fn titles(
    table: &Timetable,
    file: &Contents,
    mappings: &[Mapping],
    default: &Choice,
    is_guess: bool,
) -> Titles {
    let day_types = meaningful_types(table);
    let remembered = table.title_choices.iter();
    let remembered = remembered.map(|one| (title_key(&one.title), Some(&one.choice)));
    let mut choices = BTreeMap::from_iter(remembered);
    for one in mappings {
        choices.insert(title_key(&one.title), one.choice.as_ref());
    }
    let mut titles = Titles::new();
    for item in file.items.iter().filter(|item| item.state != State::Past) {
        let key = title_key(&item.title);
        let chosen = choices.get(&key).copied().flatten();
        let named = day_types.get(&spreadsheet::day_type(&item.title));
        let title = titles.entry(key).or_insert_with(|| Title {
            title: item.title.clone(),
            choice: chosen.or(named).unwrap_or(default).clone(),
            is_chosen: chosen.is_some(),
            is_undecided: is_guess && chosen.or(named).is_none(),
            days: BTreeSet::new(),
        });
        title.days.extend(&item.days);
    }
    titles
}

/// The day types that a title can name. A built-in type that the site does not use has no bells, and would silence a day unasked.
fn meaningful_types(table: &Timetable) -> BTreeMap<String, Choice> {
    let assigned = table.calendar.special.iter().map(|day| &day.day_type);
    let used = assigned.chain(table.rules.iter().filter_map(|rule| rule.when.day_type()));
    let all = used.cloned().chain([DayType::normal(), DayType::holiday()]);
    all.map(|one| (one.to_string(), Choice::Type(one)))
        .collect()
}

/// The first of these events that is not ignored.
fn first_that_matters(doubts: &[Doubt], titles: &Titles) -> Option<Doubt> {
    let matters = |doubt: &&Doubt| {
        let title = titles.get(&title_key(&doubt.title));
        title.is_none_or(|title| title.choice != Choice::Ignore)
    };
    doubts.iter().find(matters).cloned()
}

/// Settles the undecided titles whose days are all holidays with that title already.
fn settle_stored_holidays(titles: &mut [Title], table: &Timetable) {
    let stored = table.assignments.iter().map(|one| &one.day);
    let holidays = stored.filter(|day| day.day_type.is_holiday());
    let holidays = BTreeSet::from_iter(holidays.map(|day| (title_key(&day.label), day.days)));
    for title in titles.iter_mut().filter(|title| title.is_undecided) {
        let key = title_key(&title.title);
        let is_new = |days: &Days| !holidays.contains(&(key.clone(), *days));
        title.is_undecided = title.days.iter().any(is_new);
    }
}

/// The file's special days. Those of rarer titles come first, so that an early dismissal beats the A day on the same date.
fn assignments(file: &Contents, titles: &Titles, identity: &Identity) -> Vec<Assignment> {
    let items = file.items.iter();
    let items = items.filter_map(|item| Some((item, titles.get(&title_key(&item.title))?)));
    let mut items = Vec::from_iter(items);
    items.sort_by_key(|(_, title)| title.days.len());
    let mut all = Vec::new();
    for (item, title) in items {
        let Some(day_type) = title.day_type() else {
            continue;
        };
        let origin = Origin::Calendar(Source {
            id: identity.id,
            name: identity.name.clone(),
            default: identity.default.clone(),
            uid: uid_hash(item),
        });
        all.extend(item.days.iter().map(|days| Assignment {
            day: SpecialDay {
                days: *days,
                day_type: day_type.clone(),
                label: item.title.clone(),
            },
            origin: origin.clone(),
        }));
    }
    all
}

/// The replaced special days that nothing continues.
fn removed(replaced: Vec<Assignment>, after: &[Assignment]) -> Vec<SpecialDay> {
    let staying = BTreeSet::from_iter(after.iter().map(|one| one.day.days));
    let days = replaced.into_iter().map(|old| old.day);
    days.filter(|day| !staying.contains(&day.days)).collect()
}

/// Warns of titles that may be mistyped.
fn unused_mappings(file: &Contents, mappings: &[Mapping]) -> Option<String> {
    let known = BTreeSet::from_iter(file.items.iter().map(|item| title_key(&item.title)));
    let chosen = mappings.iter().filter(|one| one.choice.is_some());
    let unused = chosen.filter(|one| !known.contains(&title_key(&one.title)));
    let titles = listed(unused.map(|one| quoted(&one.title)));
    (!titles.is_empty()).then(|| {
        format!("the calendar has no event with these titles: {titles}; check the spelling, and give the whole title")
    })
}

/// Names the other calendars whose days may have been left out of a holiday that is now removed.
fn gaps(removed: &[SpecialDay], after: &[Assignment], own: u32) -> Option<String> {
    let others = after.iter().filter(|one| !one.day.day_type.is_holiday());
    let others = others.filter_map(Assignment::source);
    let names = others.filter(|source| source.id != own);
    let names = listed(BTreeSet::from_iter(
        names.map(|source| quoted(&source.name)),
    ));
    let frees_dates = removed.iter().any(|day| day.day_type.is_holiday());
    (frees_dates && !names.is_empty()).then(|| {
        format!(
            "if these calendars have dates in a holiday that is removed, import them again: {names}"
        )
    })
}
