//! The commands `schedule` and `alarm`: the tasks that their arguments stand for.

use std::path::Path;

use clap::Args;
use jiff::civil::DateTime;

use super::args::CommonArgs;
use super::args::schedule::{
    CalendarArgs, DayArgs, RuleArgs, ScheduleAction, ScheduleArgs, SheetArgs, SoundAction,
};
use super::settings::{Source, Sources};
use super::values;
use crate::features::timetable::arguments::RuleFields;
use crate::features::timetable::commands::days::Day;
use crate::features::timetable::commands::{Part, Task, imports};
use crate::features::timetable::imports::CalendarQuery;
use lanradio_timetable::spreadsheet::Defaults;
use lanradio_timetable::{Choice, Days, Mapping, Replace};

/// `lanradio alarm`. Its flags have ids of their own, so that the `volume` setting of `listen` does not reach it.
#[derive(Debug, Args)]
pub struct AlarmArgs {
    /// A sound file, or the name of a stored or built-in sound (siren, bell, chime); omit it to see whether the alarm is on.
    #[arg(value_name = "SOUND")]
    pub sound: Option<String>,
    /// The alarm's volume in every room, in percent (default: 100).
    #[arg(id = "alarm_volume", long = "volume", env = "LANRADIO_ALARM_VOLUME", value_name = "PERCENT", value_parser = values::volume)]
    pub volume: Option<u16>,
    /// End the alarm.
    #[arg(id = "alarm_clear", long = "clear", env = "LANRADIO_ALARM_CLEAR")]
    pub clear: bool,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// Translates the arguments of `schedule` into a task. The error is a usage message.
pub(super) fn schedule_task(args: &ScheduleArgs, source: Sources<'_>) -> Result<Task, String> {
    let Some(action) = &args.action else {
        return Ok(Task::Show(Part::All, args.format.json));
    };
    Ok(match action {
        ScheduleAction::List { date, format } => match date {
            None => Task::Show(Part::All, format.json),
            Some(day) => Task::ShowDay(*day, format.json),
        },
        ScheduleAction::Add(rule) => add(rule, &args.common, source)?,
        ScheduleAction::Remove(rules) => Task::Remove(rules.ids.clone()),
        ScheduleAction::Disable(rules) => Task::Disable(rules.ids.clone()),
        ScheduleAction::Enable(rules) => Task::Enable(rules.ids.clone()),
        ScheduleAction::Try { id } => Task::Try(id.clone()),
        ScheduleAction::Log(format) => Task::Log(format.json),
        ScheduleAction::Day(args) => day(args)?,
        ScheduleAction::NoBells { date, undo } => Task::Silence(*date, !undo),
        ScheduleAction::Import(sheet) => import(sheet),
        ScheduleAction::Export { file } => Task::Export(file.clone()),
        ScheduleAction::Holidays(calendar) => holidays(calendar)?,
        ScheduleAction::Sound { action, format } => match action {
            None => Task::Show(Part::Sounds, format.json),
            Some(SoundAction::List(format)) => Task::Show(Part::Sounds, format.json),
            Some(SoundAction::Add { file }) => Task::StoreSound(file.clone(), None),
            Some(SoundAction::Replace { sound, file }) => {
                Task::StoreSound(file.clone(), Some(sound.clone()))
            }
            Some(SoundAction::Remove { sound }) => Task::RemoveSound(sound.clone()),
        },
        ScheduleAction::Zone { zone, format } => match zone {
            None => Task::Show(Part::Zone, format.json),
            Some(zone) => Task::Zone(zone.clone()),
        },
        ScheduleAction::Time { time, format } => match &time[..] {
            [] => Task::Show(Part::Time, format.json),
            [word] if word == "now" => Task::SetTime(None),
            words => Task::SetTime(Some(local_time(&words.join(" "))?)),
        },
    })
}

/// Translates the arguments of `alarm` into a task. The error is a usage message.
pub(super) fn alarm_task(args: &AlarmArgs, source: Sources<'_>) -> Result<Task, String> {
    let is_typed = |flag| source(flag) == Source::Typed;
    match args.sound.as_deref() {
        Some(_) if is_typed("alarm_clear") => Err("give either a sound or --clear".into()),
        Some("clear" | "off" | "stop" | "end") => {
            Err("to end the alarm, run lanradio alarm --clear".into())
        }
        Some(sound) => Ok(Task::Alarm(sound.into(), args.volume)),
        None if is_typed("alarm_volume") && !is_typed("alarm_clear") => {
            Err("give a sound, as in lanradio alarm siren --volume 80".into())
        }
        None if args.clear => Ok(Task::ClearAlarm),
        None => Ok(Task::Show(Part::Alarm, false)),
    }
}

fn add(args: &RuleArgs, common: &CommonArgs, source: Sources<'_>) -> Result<Task, String> {
    // If both a bell and a state (music or volume) are given, the one from the stronger source wins.
    let bell = source("schedule_announce");
    let state = source("schedule_play").max(source("schedule_volume"));
    let arguments = RuleFields {
        when: args.when.join(" "),
        announce: args.announce.clone().filter(|_| bell >= state),
        play: args.play.clone().filter(|_| state >= bell),
        volume: args.volume.filter(|_| state >= bell),
        ramp: args.ramp.clone(),
        shuffle: args.shuffle,
        rooms: args.rooms.clone(),
        // A station from a file or a variable selects what this computer plays, and is not meant for the rule.
        station: common
            .station
            .clone()
            .filter(|_| source("station") == Source::Typed),
        label: args.label.clone(),
        ..RuleFields::default()
    };
    match (&arguments.announce, &arguments.play, arguments.volume) {
        (None, None, None) => {
            return Err("give --announce, --play or --volume, as in: lanradio schedule add \"mon-fri 08:00\" --announce bell".into());
        }
        (_, None, _) if source("schedule_shuffle") == Source::Typed => {
            return Err("--shuffle needs --play".into());
        }
        _ if arguments.station.is_some() && !arguments.rooms.is_empty() => {
            return Err(
                "give either --room or --station; a named room is addressed on any station".into(),
            );
        }
        _ => {}
    }
    // Validate the rule before its sound is uploaded. The rule holds only the file's name, not its path.
    let name = |file: &String| Some(Path::new(file).file_name()?.to_string_lossy().into());
    let checked = RuleFields {
        announce: arguments
            .announce
            .as_ref()
            .map(|file| name(file).unwrap_or_default()),
        ..arguments.clone()
    };
    checked.to_rule().map_err(|error| error.to_string())?;
    Ok(Task::Add(Box::new(arguments)))
}

fn import(args: &SheetArgs) -> Task {
    Task::Import(imports::Sheet {
        file: args.file.clone(),
        defaults: Defaults {
            days: args.days.clone(),
            sound: args.announce.clone(),
            rooms: args.rooms.clone(),
            ignores_unknown: false,
        },
        replace: Replace::of(args.replace, args.replace_types),
        is_dry_run: args.dry_run,
        is_confirmed: args.yes,
        as_json: args.format.json,
    })
}

fn holidays(args: &CalendarArgs) -> Result<Task, String> {
    let ignored = args.ignored.iter();
    let ignored = ignored.map(|title| format!("{title}={}", Choice::Ignore));
    let map = Vec::from_iter(args.mappings.iter().cloned().chain(ignored));
    for text in &map {
        text.parse::<Mapping>().map_err(|error| error.to_string())?;
    }
    Ok(Task::Holidays(imports::Calendar {
        file: args.file.clone(),
        query: CalendarQuery {
            r#type: args.day_type.clone(),
            map,
            ends: args.ends.clone(),
            last_day: args.last_day.clone(),
            calendar: args.calendar.clone(),
            dry_run: args.dry_run,
            ..CalendarQuery::default()
        },
        as_json: args.format.json,
    }))
}

fn day(args: &DayArgs) -> Result<Task, String> {
    const USAGE: &str = "give a day type or remove, and the days, as in: lanradio schedule day short wed 2027-06-30";
    Ok(match (args.day_type.as_deref(), &args.days[..]) {
        (None, _) | (Some("list"), []) => Task::Show(Part::Days, args.format.json),
        (Some(_), []) => return Err(USAGE.into()),
        (Some("remove" | "delete" | "rm"), words) => Task::UnassignDays(days(words)?),
        (Some(day_type), words) => Task::AssignDays {
            day_type: day_type.into(),
            days: days(words)?,
            label: args.label.clone(),
        },
    })
}

fn days(words: &[String]) -> Result<Vec<String>, String> {
    for word in words.iter().filter(|word| word.parse::<Day>().is_err()) {
        word.parse::<Days>().map_err(|error| error.to_string())?;
    }
    Ok(words.to_vec())
}

/// A local date and time. A date alone is refused, and so is an offset, which would be ignored.
fn local_time(text: &str) -> Result<DateTime, &'static str> {
    let formats = ["%F %H:%M:%S", "%F %H:%M", "%FT%H:%M:%S", "%FT%H:%M"];
    formats
        .iter()
        .find_map(|format| DateTime::strptime(format, text).ok())
        .ok_or("give now, or a date and a time, as in: lanradio schedule time \"2027-03-01 08:00\"")
}
