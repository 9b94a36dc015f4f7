//! The documents of the timetable's API. `docs/openapi.json` lists their fields.

use jiff::civil::Date;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use super::problems;
use super::situation::Situation;
pub use crate::features::site::report::timetable::{Alarm, Summary, Trust};
use crate::reporting::monitor::problem::Problem;
use lanradio_core::wording::Wording;
use lanradio_timetable::{self as timetable, Action, BUILT_IN_SOUNDS, Occurrence, Timetable};
use lanradio_wire::ids::FRAME_MICROS;
use lanradio_wire::site::time::Source;

/// The most days in one report.
pub(crate) const MAX_DAYS: u8 = 7;
/// The most events that are listed for one day.
const MAX_EVENTS: usize = 500;
/// How far ahead to search for the next event.
const LOOK_AHEAD: SignedDuration = SignedDuration::from_hours(366 * 24);

/// The document of `GET /api/v1/schedule`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "Schedule"))]
#[serde(default)]
pub(crate) struct Report {
    /// The site's `revision` at which this was read. Send it with an edit of what you have shown.
    pub(crate) revision: u64,
    /// The site's IANA time zone; null until the first rule is added.
    pub(crate) zone: Option<String>,
    /// The site's clock.
    pub(crate) clock: Clock,
    /// The date; null without a trusted time.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::Date>"))]
    pub(crate) today: Option<Date>,
    /// The alarm; null while it is off.
    pub(crate) alarm: Option<Alarm>,
    /// Sentences that name the rooms in which the alarm cannot sound, whether or not it is on.
    pub(crate) alarm_warnings: Vec<String>,
    /// The rules, by time of day.
    pub(crate) rules: Vec<Rule>,
    /// The days that were asked for, up to 7. Without `from` or a trusted time, the list is empty.
    pub(crate) days: Vec<Day>,
    /// The next event; where one rule ends as another starts, the start. It is null if there is none within a year, and without a trusted
    /// time.
    pub(crate) next: Option<Event>,
    /// The days that have a day type.
    pub(crate) special_days: Vec<SpecialDay>,
    /// The dates without bells, from today on.
    #[cfg_attr(test, schemars(with = "Vec<crate::api::schema::Date>"))]
    pub(crate) silent_days: Vec<Date>,
    /// The names of all day types.
    pub(crate) day_types: Vec<String>,
    /// What the imports of calendars do with these titles.
    pub(crate) title_choices: Vec<TitleChoice>,
    /// The sounds that rules can name.
    pub(crate) sounds: Vec<Sound>,
    /// A sentence for each thing that keeps a rule from working.
    pub(crate) warnings: Vec<String>,
    /// The problems of the whole site, including those that `warnings` has.
    pub(crate) problems: Vec<Problem>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Clock {
    #[serde(flatten)]
    pub(crate) trust: Trust,
    /// The site's time.
    pub(crate) now: String,
    /// The same, in milliseconds since 1970.
    pub(crate) unix_ms: i64,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Rule {
    /// Its id.
    pub(crate) id: String,
    /// Its days and times.
    pub(crate) when: String,
    /// Its sound, if it is a bell. A bell has neither `play` nor `volume`.
    pub(crate) announce: Option<String>,
    /// Its music.
    pub(crate) play: Option<String>,
    /// What `play` names, if that is known: `playlist`, `radio`, `folder`, `album`, `artist`, `genre`, `year` or `song`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) play_kind: Option<String>,
    /// Its volume, in per cent: alone, or for its music.
    pub(crate) volume: Option<u16>,
    /// How long its music takes to rise from silence, or its volume to arrive, as in `45s` or `2m`; left out if it has no ramp.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) ramp: Option<String>,
    /// Whether the music plays in random order.
    pub(crate) shuffle: bool,
    /// The rooms that it addresses; empty for all.
    pub(crate) rooms: Vec<String>,
    /// Its station, which is empty for the main station; null if it names none.
    pub(crate) station: Option<String>,
    /// What people call it.
    pub(crate) label: String,
    /// Whether it is in force.
    pub(crate) enabled: bool,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Day {
    /// The date.
    #[cfg_attr(test, schemars(with = "crate::api::schema::Date"))]
    pub(crate) date: Date,
    /// Its day type.
    pub(crate) r#type: String,
    /// What people call it.
    pub(crate) label: String,
    /// Whether it has no bells.
    pub(crate) silent: bool,
    /// Its first 500 events.
    pub(crate) events: Vec<Event>,
    /// How many more events it has.
    pub(crate) more: usize,
}

#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "RuleEvent"))]
pub(crate) struct Event {
    /// When it is due.
    pub(crate) at: String,
    /// The id of its rule.
    pub(crate) rule: String,
    /// `start`, or `end` when a span of music or volume ends.
    pub(crate) edge: Edge,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub(crate) enum Edge {
    Start,
    End,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct SpecialDay {
    /// Its id, which stays when its days change.
    pub(crate) id: String,
    /// A weekday, a date or a range: `wed`, `2027-03-01` or `2027-03-01..2027-03-05`.
    pub(crate) days: String,
    /// Its day type.
    pub(crate) r#type: String,
    /// What people call it.
    pub(crate) label: String,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct TitleChoice {
    /// The title of a calendar's events.
    pub(crate) title: String,
    /// A day type, or `ignore`.
    pub(crate) r#type: String,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Sound {
    /// Its name.
    pub(crate) name: String,
    /// Whether it comes with lanradio.
    pub(crate) built_in: bool,
    /// The length of a stored sound.
    pub(crate) duration_ms: Option<u64>,
}

/// The response to a command.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(
    test,
    derive(schemars::JsonSchema),
    schemars(rename = "ScheduleEdited")
)]
#[serde(default)]
pub(crate) struct Done {
    /// True, except in a preview.
    pub(crate) done: bool,
    /// Whether the running rooms have the change.
    pub(crate) applied: bool,
    /// Whether a disk has it. Only the alarm is confirmed without that.
    pub(crate) stored: bool,
    /// The id by which `POST /api/v1/site/undo` takes the change back.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub(crate) change: Option<lanradio_core::site::ChangeId>,
    /// True if the change has replaced or removed something.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) replaced: bool,
    /// Sentences about what will not work, such as the rooms in which the alarm cannot sound.
    #[serde(flatten, with = "crate::api::warnings")]
    #[cfg_attr(test, schemars(with = "crate::api::warnings::Warnings"))]
    pub(crate) warnings: Vec<Wording>,
    /// The ids of the added or changed rules, including those that the timetable had already.
    pub(crate) rules: Vec<String>,
    /// How many rules or special days are new.
    pub(crate) added: usize,
    /// How many an import or `remove` has removed.
    pub(crate) removed: usize,
    /// The number of rules in the timetable that are not among `rules`.
    pub(crate) others: usize,
    /// The site's time zone.
    pub(crate) zone: Option<String>,
    /// The next event of any of `rules`.
    pub(crate) next: Option<Event>,
    /// The rooms that a bell reached when it was tried out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) rooms: Vec<String>,
}

impl Report {
    /// The report with the events of `days` days, from the date `from` or else from today.
    pub(crate) fn new(situation: &Situation, from: Option<Date>, days: u8) -> Report {
        let table = &*situation.table;
        let zone = situation.zone();
        let today = situation
            .trusted_time()
            .map(|now| zone.to_datetime(now).date());
        let dates = std::iter::successors(from.or(today), |date| date.tomorrow().ok());
        let choices = table.title_choices.iter().map(|one| TitleChoice {
            title: one.title.clone(),
            r#type: one.choice.to_string(),
        });
        Report {
            revision: situation.revision,
            zone: table.zone_name.clone(),
            clock: Clock {
                trust: Trust::of(situation.source),
                now: rfc_3339(situation.now, &zone),
                unix_ms: situation.now.as_millisecond(),
            },
            today,
            alarm: Alarm::of(table),
            alarm_warnings: table
                .held_alarm
                .iter()
                .map(|alarm| problems::of_held_alarm(alarm).warning().plain().into())
                .chain(problems::of_alarm(&situation.view))
                .collect(),
            rules: table.rules.iter().map(Rule::new).collect(),
            days: dates
                .take(days.min(MAX_DAYS).into())
                .map(|date| Day::new(table, date, &zone))
                .collect(),
            next: Event::next(situation, |_| true),
            special_days: SpecialDay::list(&table.calendar.special, table),
            silent_days: table
                .calendar
                .silent
                .iter()
                .copied()
                .filter(|date| today.is_none_or(|today| *date >= today))
                .collect(),
            day_types: day_types(table),
            title_choices: choices.collect(),
            sounds: sounds(table),
            warnings: problems::of_timetable(situation)
                .iter()
                .map(|condition| condition.warning().to_string())
                .collect(),
            problems: Vec::new(),
        }
    }
}

impl Summary {
    /// The summary of a timetable that has this digest.
    pub(crate) fn new(table: &Timetable, digest: u64, source: Source) -> Summary {
        Summary {
            // JavaScript's numbers cannot hold all 64 bits.
            revision: (digest ^ (digest >> 32)) as u32,
            rules: table.rules.len(),
            alarm: Alarm::of(table),
            clock: Trust::of(source),
        }
    }
}

impl Trust {
    fn of(source: Source) -> Trust {
        Trust {
            trusted: source != Source::Untrusted,
            source,
        }
    }
}

impl Alarm {
    fn of(table: &Timetable) -> Option<Alarm> {
        table.alarm.as_ref().map(|alarm| Alarm {
            sound: alarm.sound.clone(),
            volume: alarm.volume,
        })
    }
}

impl Rule {
    pub(crate) fn new(rule: &timetable::Rule) -> Rule {
        let mut shown = Rule {
            id: rule.id.to_string(),
            when: rule.when.to_string(),
            volume: rule.volume(),
            ramp: rule.ramp.map(|ramp| ramp.to_string()),
            rooms: rule.rooms.clone(),
            station: rule.station.clone(),
            label: rule.label.clone(),
            enabled: rule.is_enabled,
            ..Rule::default()
        };
        match &rule.action {
            Action::Announce(sound) => shown.announce = Some(sound.clone()),
            Action::Play { music, shuffle } => {
                shown.play = Some(music.clone());
                shown.play_kind = rule.music_kind.map(|kind| kind.to_string());
                shown.shuffle = *shuffle;
            }
            Action::Volume(_) => {}
        }
        shown
    }
}

impl SpecialDay {
    /// Some of the special days of `table`.
    pub(crate) fn list(days: &[timetable::SpecialDay], table: &Timetable) -> Vec<SpecialDay> {
        let id_of = |days| table.day_ids.get(&days).map(ToString::to_string);
        let show = |day: &timetable::SpecialDay| SpecialDay {
            id: id_of(day.days).unwrap_or_default(),
            days: day.days.to_string(),
            r#type: day.day_type.to_string(),
            label: day.label.clone(),
        };
        days.iter().map(show).collect()
    }
}

impl Day {
    fn new(table: &Timetable, date: Date, zone: &TimeZone) -> Day {
        let (day_type, special) = table.calendar.day(date);
        let listed = table.day_iter(date).take(MAX_EVENTS);
        Day {
            date,
            r#type: day_type.to_string(),
            label: special.map(|day| day.label.clone()).unwrap_or_default(),
            silent: table.calendar.is_silent(date),
            events: listed.map(|one| Event::new(&one, zone)).collect(),
            more: table.day_count(date).saturating_sub(MAX_EVENTS),
        }
    }
}

impl Event {
    /// The next event of the rules that `keep` accepts, if the time is trusted. If one rule ends as another starts, the start is returned.
    pub(crate) fn next(
        situation: &Situation,
        keep: impl Fn(&timetable::Rule) -> bool,
    ) -> Option<Event> {
        let now = situation.trusted_time()?;
        let until = now.checked_add(LOOK_AHEAD).ok()?;
        let mut events = situation.table.between(now, until, keep);
        let first = events.next()?;
        let successor = events
            .take_while(|event| first.edge == timetable::Edge::End && event.at == first.at)
            .find(|event| event.edge == timetable::Edge::Start && event.rule.id != first.rule.id);
        Some(Event::new(&successor.unwrap_or(first), &situation.zone()))
    }

    fn new(occurrence: &Occurrence<'_>, zone: &TimeZone) -> Event {
        Event {
            at: rfc_3339(occurrence.at, zone),
            rule: occurrence.rule.id.to_string(),
            edge: match occurrence.edge {
                timetable::Edge::Start => Edge::Start,
                timetable::Edge::End => Edge::End,
            },
        }
    }
}

fn rfc_3339(time: Timestamp, zone: &TimeZone) -> String {
    format!("{:.0}", time.display_with_offset(zone.to_offset(time)))
}

fn day_types(table: &Timetable) -> Vec<String> {
    table.day_types().iter().map(ToString::to_string).collect()
}

/// Lists the sounds. A stored sound hides a built-in one with the same name.
fn sounds(table: &Timetable) -> Vec<Sound> {
    let built_in = BUILT_IN_SOUNDS.into_iter();
    let built_in = built_in
        .filter(|name| table.sound(name).is_none())
        .map(|name| Sound {
            name: name.into(),
            built_in: true,
            duration_ms: None,
        });
    let stored = table.sounds.iter().map(|sound| Sound {
        name: sound.name.clone(),
        built_in: false,
        duration_ms: Some(u64::from(sound.frames) * FRAME_MICROS / 1_000),
    });
    built_in.chain(stored).collect()
}

/// The document of `GET /api/v1/schedule/log`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "BellLog"))]
#[serde(default)]
pub struct Log {
    /// The bells, the newest first.
    pub(crate) bells: Vec<Bell>,
    /// Sentences that name the rooms whose logs are missing.
    #[serde(flatten, with = "crate::api::warnings")]
    #[cfg_attr(test, schemars(with = "crate::api::warnings::Warnings"))]
    pub(crate) warnings: Vec<Wording>,
}

/// A bell that was due, and its outcome in each room.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Bell {
    /// When it was due.
    pub(crate) at: String,
    /// Its rule's label.
    pub(crate) label: String,
    /// Its outcome in each room.
    pub(crate) rooms: Vec<Outcome>,
    /// Its rule's id.
    pub(crate) rule: String,
    /// Its sound.
    pub(crate) sound: String,
}

/// The outcome of a bell in one room.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "BellOutcome"))]
#[serde(default)]
pub(crate) struct Outcome {
    /// The room's name.
    pub(crate) name: String,
    /// What happened to the bell there.
    #[cfg_attr(test, schemars(with = "crate::api::schema::BellOutcome"))]
    pub(crate) outcome: String,
    /// The reason in words; `None` if it rang.
    pub(crate) reason: Option<String>,
}
