//! The timetable, as the site's document holds it.

mod day_rows;
pub(crate) mod raises;
mod rows;
mod rule_rows;
mod sound_rows;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use crate::as_text::serde_as_text;
use crate::calendar::{Calendar, DayId, WhichDay};
use crate::days::{BUILT_IN_DAY_TYPES, DayType, Days, parse_date};
use crate::origins::{Assignment, TitleChoice, title_key};
use crate::refusal::{Refusal, quoted};
use crate::rule::{Rule, RuleId, check_sound_name};
pub(crate) use day_rows::{DayRows, title_rows};
use day_rows::{read_day, read_title};
use lanradio_core::site::{self, Change, Document, RENAMES, TIMETABLE_TABLES};
use lanradio_core::wording::Wording;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::room::MAX_VOLUME;
use lanradio_wire::site::{Key, Value};
use raises::Provenance;
use rows::Rows;
pub(crate) use rule_rows::{ENABLED, RuleRows};
pub(crate) use sound_rows::{SoundRows, numbered};

/// The maximum number of rules.
pub const MAX_RULES: usize = 2_500;
/// The maximum number of assignments of day types. Past ones are dropped to make room for new ones.
pub const MAX_SPECIAL_DAYS: usize = 1_000;
/// The maximum number of calendar titles with a remembered choice.
pub const MAX_TITLES: usize = 500;
/// The maximum number of stored sounds.
pub const MAX_SOUNDS: usize = 64;
/// The maximum total size of the sounds' files. Every node holds them in memory.
pub const MAX_SOUNDS_BYTES: u64 = 24 << 20;
/// The sounds that every node can synthesise.
pub const BUILT_IN_SOUNDS: [&str; 3] = ["bell", "chime", "siren"];

pub(crate) const RULES: Rows = Rows {
    table: "rules",
    column: "rule",
    size: 2 * MAX_RULES,
};
pub(crate) const DAYS: Rows = Rows {
    table: "days",
    column: "day",
    size: 2 * MAX_SPECIAL_DAYS,
};
pub(crate) const TITLES: Rows = Rows {
    table: "calendars",
    column: "title",
    size: 2 * MAX_TITLES,
};
pub(crate) const SOUNDS: Rows = Rows {
    table: "sounds",
    column: "sound",
    size: 4 * MAX_SOUNDS,
};
/// The table that holds the time zone and the dates without bells.
const TIMETABLE: &str = "timetable";
const SILENT: &str = "silent";

/// A snapshot of the timetable.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Timetable {
    /// The IANA name of the site's time zone.
    pub zone_name: Option<String>,
    /// The time zone. `None` if the site has none or this computer does not know it, in which case nothing is due.
    pub zone: Option<TimeZone>,
    /// The rules, sorted by time of day.
    pub rules: Vec<Rule>,
    /// The special days.
    pub calendar: Calendar,
    /// The special days with their origins, sorted by days. Several calendars can have the same days.
    pub assignments: Vec<Assignment>,
    /// The id of each special day, by its days.
    pub day_ids: BTreeMap<Days, DayId>,
    /// What imports do with the events of these titles, sorted by title.
    pub title_choices: Vec<TitleChoice>,
    /// The stored sounds, sorted by name.
    pub sounds: Vec<Sound>,
    /// `None` unless the alarm is on.
    pub alarm: Option<Alarm>,
    /// An alarm that some computer restored from its disk. It is not sounded, because the others have been running without it.
    pub held_alarm: Option<Alarm>,
}

/// The hash of a sound's file. It is displayed as 32 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SoundId(pub [u8; 16]);

/// A sound that rules can ring.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sound {
    /// Usually the name of the file that it came from.
    pub name: String,
    /// Identifies its contents.
    pub id: SoundId,
    /// Its length, in frames of 20 ms.
    pub frames: u32,
    /// The size of its file.
    pub bytes: u32,
}

/// The alarm, while it is on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Alarm {
    /// The name of its sound.
    pub sound: String,
    /// Its volume, in per cent.
    pub volume: u16,
    /// The site time at which its sound first begins, in microseconds since 1970. Repeats count from then, so the clock need not be
    /// correct.
    pub start_us: u64,
}

impl Timetable {
    /// Reads the timetable from the document, skipping invalid values. `find_zone` looks up an IANA name.
    pub fn of(document: &Document, find_zone: impl Fn(&str) -> Option<TimeZone>) -> Timetable {
        let text = |key: &Key| as_text(document.field(key)?.value.as_ref()?);
        let rows = RuleRows::of(document);
        let (mut rules, _) = rows.rules();
        rules.sort_by_key(|rule| (rule.when.times().start(), rule.id));
        let days = DayRows::of(document).valid;
        let mut day_ids = BTreeMap::new();
        day_ids.extend(days.iter().map(|(row, one)| (one.day.days, DayId(*row))));
        let mut assignments = Vec::from_iter(days.into_iter().map(|(_, one)| one));
        let special = latest(
            assignments
                .iter()
                .map(|one| (one.day.days, one.day.clone())),
        );
        assignments.sort();
        let titles = title_rows(document).map(|(_, one)| (title_key(&one.title), one));
        let silent = document
            .keys(TIMETABLE)
            .filter_map(|key| read_silent(key, text(key)?));
        let zone_name = text(&zone_key()).filter(|name| is_zone_name(name));
        let raises = raises::listed(document);
        let held = raises
            .iter()
            .rfind(|raise| raise.provenance == Provenance::Held);
        Timetable {
            zone_name: zone_name.map(Into::into),
            zone: zone_name.and_then(find_zone),
            rules,
            calendar: Calendar {
                special,
                silent: Vec::from_iter(BTreeSet::from_iter(silent)),
            },
            assignments,
            day_ids,
            title_choices: latest(titles),
            sounds: rows.sounds.into_sounds(),
            alarm: raises::current(&raises).cloned(),
            held_alarm: held.map(|raise| raise.alarm.clone()),
        }
    }

    /// A cheap checksum of the timetable's part of a document. It is 0 if the document has never had a timetable.
    pub fn digest(document: &Document) -> u64 {
        // Renames matter only to rules.
        let renames = (document.table_digest(RULES.table) != 0).then_some(&RENAMES);
        let tables = TIMETABLE_TABLES
            .iter()
            .chain(&[raises::TABLE])
            .chain(renames);
        tables.fold(0, |digest, table| digest ^ document.table_digest(table))
    }

    /// The values for a backup of the site, in which the rules have the present names of their rooms and playlists.
    pub fn backup(document: &Document) -> Vec<(Key, Value)> {
        let rules = Timetable::of(document, |_| None).rules;
        let has_rule = |station: &str| {
            let mut named = rules.iter().filter_map(|rule| rule.station.as_deref());
            named.any(|name| lanradio_wire::directory::is_same_name(name, station))
        };
        let mut values = site::backup_with_stations(document, has_rule);
        RuleRows::of(document).export(&mut values);
        values
    }

    /// Makes the rules of a backup refer to the rooms and playlists that have their names in `document`.
    pub fn bind_backup(document: &Document, values: &mut [(Key, Value)]) {
        RuleRows::of(document).import(values);
    }

    /// The sounds that an undo could bring back, the latest first.
    pub fn former_sounds(document: &Document) -> impl Iterator<Item = Sound> {
        Change::former_values(document, SOUNDS.table)
            .filter_map(|value| read_sound(as_text(&value)?))
    }

    /// True if a value from a backup is valid for this key of the timetable's tables.
    pub fn is_valid(key: &Key, value: &Value) -> bool {
        as_text(value).is_some_and(|text| {
            RULES.row_of(key).is_some() && Rule::from_stored(RuleId(0), text, |_| None).is_some()
                || DAYS.row_of(key).is_some() && read_day(text).is_some()
                || TITLES.row_of(key).is_some() && read_title(text).is_some()
                || SOUNDS.row_of(key).is_some() && read_sound(text).is_some()
                || *key == zone_key() && is_zone_name(text)
                || read_silent(key, text).is_some()
        })
    }

    /// Checks that the values of a backup fit beside those of the document.
    ///
    /// # Errors
    /// If merging them would exceed a limit. Edits on both sides of a partition can take a site past a limit, and such a site's own
    /// backup is still accepted, up to the size of the table.
    pub fn check_backup(document: &Document, values: &[(Key, Value)]) -> Result<(), Refusal> {
        for (rows, limit, what) in [
            (RULES, MAX_RULES, "rules"),
            (DAYS, MAX_SPECIAL_DAYS, "special days"),
            (TITLES, MAX_TITLES, "remembered titles"),
            (SOUNDS, MAX_SOUNDS, "sounds"),
        ] {
            let present = BTreeSet::from_iter(rows.texts(document).into_iter().map(|(row, _)| row));
            let restored =
                BTreeSet::from_iter(values.iter().filter_map(|(key, _)| rows.row_of(key)));
            let total = present.union(&restored).count();
            if total > limit.max(present.len()).max(restored.len().min(rows.size)) {
                return Err(Refusal::full(format!(
                    "a site can have {limit} {what}, and this backup would make {total}; remove some first"
                )));
            }
        }
        Ok(())
    }

    /// The rule with this id.
    pub fn rule(&self, id: RuleId) -> Option<&Rule> {
        self.rules.iter().find(|rule| rule.id == id)
    }

    /// The present days of a special day.
    pub(crate) fn days_of(&self, which: WhichDay) -> Result<Days, Refusal> {
        match which {
            WhichDay::Days(days) if self.day_ids.contains_key(&days) => Ok(days),
            WhichDay::Days(days) => Err(Refusal::not_found(Wording::with_command(
                format!("no day type is assigned to exactly {days}"),
                "; lanradio schedule day lists the special days",
            ))),
            WhichDay::Id(id) => self
                .day_ids
                .iter()
                .find_map(|(days, other)| (*other == id).then_some(*days))
                .ok_or_else(|| Refusal::not_found("that special day has been removed")),
        }
    }

    /// The stored sound with this name, ignoring case.
    pub fn sound(&self, name: &str) -> Option<&Sound> {
        self.sounds
            .iter()
            .find(|sound| is_same_name(&sound.name, name))
    }

    /// Whether a sound is stored or built in.
    pub fn has_sound(&self, name: &str) -> bool {
        self.sound(name).is_some() || BUILT_IN_SOUNDS.iter().any(|own| is_same_name(own, name))
    }

    /// The built-in day types, followed by those that a special day or a rule uses.
    pub fn day_types(&self) -> Vec<DayType> {
        let assigned = self.calendar.special.iter().map(|day| &day.day_type);
        let used = assigned.chain(self.rules.iter().filter_map(|rule| rule.when.day_type()));
        let own =
            BTreeSet::from_iter(used.filter(|used| !BUILT_IN_DAY_TYPES.contains(&used.as_str())));
        let built_in = BUILT_IN_DAY_TYPES
            .iter()
            .filter_map(|name| name.parse().ok());
        built_in.chain(own.into_iter().cloned()).collect()
    }

    /// Checks that a typed rule's day type exists. A mistyped weekday would otherwise be taken for a new day type.
    ///
    /// # Errors
    /// If its type is not one of [`Timetable::day_types`].
    pub fn check_day_type(&self, rule: &Rule) -> Result<(), Refusal> {
        let known = self.day_types();
        match rule.when.day_type().filter(|own| !known.contains(own)) {
            None => Ok(()),
            Some(own) => Err(Refusal::invalid(Wording::with_command(
                format!(
                    "\"{own}\" is neither a weekday nor a day type ({})",
                    Vec::from_iter(known.iter().take(12).map(DayType::as_str)).join(", ")
                ),
                format!("; to create the type, first run lanradio schedule day {own} DAYS"),
            ))),
        }
    }

    /// Checks that a sound is stored or built in.
    ///
    /// # Errors
    /// If there is no such sound.
    pub fn check_sound(&self, name: &str) -> Result<(), Refusal> {
        if self.has_sound(name) {
            Ok(())
        } else {
            Err(no_such_sound(name))
        }
    }
}

serde_as_text!(SoundId);

impl FromStr for SoundId {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<SoundId, Refusal> {
        let is_hex = text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        match u128::from_str_radix(text, 16) {
            Ok(number) if is_hex => Ok(SoundId(number.to_be_bytes())),
            _ => Err(Refusal::invalid(format!(
                "{} is not the id of a sound; use 32 hexadecimal digits",
                quoted(text)
            ))),
        }
    }
}

impl fmt::Display for SoundId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:032x}", u128::from_be_bytes(self.0))
    }
}

impl Sound {
    pub(crate) fn check(&self) -> Result<(), Refusal> {
        check_sound_name(&self.name)?;
        if u64::from(self.bytes) <= MAX_SOUNDS_BYTES {
            Ok(())
        } else {
            Err(Refusal::invalid(
                "this sound is too large; use a shorter one",
            ))
        }
    }
}

impl Alarm {
    pub(crate) fn check(&self) -> Result<(), Refusal> {
        if !(1..=MAX_VOLUME).contains(&self.volume) {
            return Err(Refusal::invalid(format!(
                "give the alarm a volume from 1 to {MAX_VOLUME}"
            )));
        }
        check_sound_name(&self.sound)
    }
}

pub(crate) fn no_such_sound(name: &str) -> Refusal {
    Refusal::not_found(Wording::with_command(
        format!(
            "the site has no sound named {}; choose another, or add it",
            quoted(name)
        ),
        ": lanradio schedule sound lists them, and lanradio schedule sound add FILE stores one",
    ))
}

pub(crate) fn zone_key() -> Key {
    Key::new(TIMETABLE, "site", "zone")
}

/// The key that silences a date. Each day of the year has one field, so past dates never fill the table.
pub(crate) fn silent_key(date: Date) -> Key {
    Key::new(
        TIMETABLE,
        SILENT,
        &format!("{:02}-{:02}", date.month(), date.day()),
    )
}

/// The last value for each key, in the order of the keys.
fn latest<K: Ord, V>(values: impl Iterator<Item = (K, V)>) -> Vec<V> {
    let mut latest = BTreeMap::new();
    latest.extend(values);
    latest.into_values().collect()
}

fn as_text(value: &Value) -> Option<&str> {
    match value {
        Value::Text(text) => Some(text),
        _ => None,
    }
}

fn is_zone_name(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"/_+-".contains(&byte);
    (1..=64).contains(&name.len()) && name.bytes().all(is_allowed)
}

fn read_sound(text: &str) -> Option<Sound> {
    serde_json::from_str::<Sound>(text)
        .ok()
        .filter(|sound| sound.check().is_ok())
}

fn read_silent(key: &Key, text: &str) -> Option<Date> {
    parse_date(text)
        .ok()
        .filter(|date| *key == silent_key(*date))
}
