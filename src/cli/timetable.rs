//! The commands `schedule` and `alarm`: their arguments, and the tasks that they stand for.
//!
//! Their flags have ids and variables of their own. A setting such as `volume` or `replace` is meant for `listen` or `send`, and must not
//! end up in a rule.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use jiff::civil::DateTime;

use super::actions;
use super::args::CommonArgs;
use super::settings::Source;
use super::values;
use crate::timetable::arguments::Arguments;
use crate::timetable::commands::days::Day;
use crate::timetable::commands::{Part, Task, imports};
use crate::timetable::imports::CalendarQuery;
use lanradio_timetable::spreadsheet::Defaults;
use lanradio_timetable::{Choice, Days, Mapping, Replace};

/// `lanradio schedule`.
#[derive(Debug, Args)]
pub struct ScheduleArgs {
    /// What to do; omit it to show the timetable.
    #[arg(value_name = "ACTION")]
    pub what: Option<ScheduleCommand>,
    /// The days and times, the ids of rules, or the file.
    #[arg(value_name = "VALUE")]
    pub values: Vec<OsString>,
    /// Ring this sound file, or the stored or built-in sound (bell, chime, siren) with this name.
    #[arg(
        id = "schedule_announce",
        long = "announce",
        env = "LANRADIO_SCHEDULE_ANNOUNCE",
        value_name = "FILE|NAME"
    )]
    pub announce: Option<String>,
    /// Play this playlist, radio, folder, album, artist, genre, year or song on repeat. To say which, write it as in genre:Jazz.
    #[arg(
        id = "schedule_play",
        long = "play",
        env = "LANRADIO_SCHEDULE_PLAY",
        value_name = "MUSIC"
    )]
    pub play: Option<String>,
    /// With --play: in a new random order each time through.
    #[arg(id = "schedule_shuffle", long = "shuffle", env = "LANRADIO_SCHEDULE_SHUFFLE", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub shuffle: bool,
    /// Set the volume, 0 to 200 percent.
    #[arg(id = "schedule_volume", long = "volume", env = "LANRADIO_SCHEDULE_VOLUME", value_name = "PERCENT", value_parser = values::volume)]
    pub volume: Option<u16>,
    /// Only in this room; repeat the flag for more rooms.
    #[arg(
        id = "schedule_room",
        long = "room",
        env = "LANRADIO_SCHEDULE_ROOM",
        value_name = "NAME"
    )]
    pub rooms: Vec<String>,
    /// A label for the rule, such as "Period 1".
    #[arg(
        id = "schedule_label",
        long = "label",
        env = "LANRADIO_SCHEDULE_LABEL",
        value_name = "TEXT"
    )]
    pub label: Option<String>,
    /// The days of the rows that name none, such as mon-fri or 'short mon-fri'.
    #[arg(
        id = "schedule_days",
        long = "days",
        env = "LANRADIO_SCHEDULE_DAYS",
        value_name = "DAYS"
    )]
    pub days: Option<String>,
    /// Remove all rules that are not in the file. On a terminal, it asks first.
    #[arg(id = "schedule_replace", long = "replace", env = "LANRADIO_SCHEDULE_REPLACE", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub replace: bool,
    /// Remove the rules that are not in the file, but only for the day types that it has.
    #[arg(id = "schedule_replace_types", long = "replace-types", env = "LANRADIO_SCHEDULE_REPLACE_TYPES", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub replace_types: bool,
    /// With --replace: do not ask.
    #[arg(id = "schedule_yes", long = "yes", env = "LANRADIO_SCHEDULE_YES", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub yes: bool,
    /// Show what would change, and change nothing.
    #[arg(id = "schedule_dry_run", long = "dry-run", env = "LANRADIO_SCHEDULE_DRY_RUN", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub dry_run: bool,
    /// The day type of the titles that are not mapped, or ignore (default: as last time, or else holiday).
    #[arg(
        id = "schedule_type",
        long = "type",
        env = "LANRADIO_SCHEDULE_TYPE",
        value_name = "TYPE"
    )]
    pub day_type: Option<String>,
    /// Give the events with this title a day type, now and in later imports.
    ///
    /// 'TITLE=' forgets that. Repeat the flag for more titles.
    #[arg(
        id = "schedule_map",
        long = "map",
        env = "LANRADIO_SCHEDULE_MAP",
        value_name = "TITLE=TYPE"
    )]
    pub mappings: Vec<String>,
    /// Leave out the events with this title, now and in later imports.
    ///
    /// Repeat the flag for more titles.
    #[arg(
        id = "schedule_ignore",
        long = "ignore",
        env = "LANRADIO_SCHEDULE_IGNORE",
        value_name = "TITLE"
    )]
    pub ignored: Vec<String>,
    /// Name the calendar, so that the import replaces the earlier one with this name and no other.
    #[arg(
        id = "schedule_calendar",
        long = "calendar",
        env = "LANRADIO_SCHEDULE_CALENDAR",
        value_name = "NAME"
    )]
    pub calendar: Option<String>,
    /// Let the bells ring again.
    #[arg(id = "schedule_undo", long = "undo", env = "LANRADIO_SCHEDULE_UNDO", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub undo: bool,
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub json: bool,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// What `schedule` does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ScheduleCommand {
    /// Show the timetable, or one day's events.
    #[value(aliases = ["ls", "show"])]
    List,
    /// Add a rule that rings a bell, plays music or sets the volume.
    Add,
    /// Remove rules.
    #[value(aliases = ["delete", "rm"])]
    Remove,
    /// Resume disabled rules.
    Enable,
    /// Suspend rules without removing them.
    Disable,
    /// Carry out a rule now.
    #[value(alias = "test")]
    Try,
    /// Show what rang, where, and what was missed.
    Log,
    /// List or set holidays and other special days.
    #[value(alias = "days")]
    Day,
    /// Import holidays and other special days from a calendar.
    Holidays,
    /// Silence the bells today, tomorrow, or on a date.
    NoBells,
    /// Add the rules of a spreadsheet.
    Import,
    /// Write the rules to a CSV file, or print them.
    Export,
    /// List, add, replace or remove the bells' sounds.
    #[value(alias = "sounds")]
    Sound,
    /// Show or set the timetable's time zone.
    Zone,
    /// Show or set the time that the timetable follows.
    Time,
}

/// `lanradio alarm`.
#[derive(Debug, Args)]
pub struct AlarmArgs {
    /// A sound file, or the name of a stored or built-in sound (siren, bell, chime); omit it to see whether the alarm is on.
    #[arg(value_name = "SOUND")]
    pub sound: Option<String>,
    /// The alarm's volume in every room, in percent (default: 100).
    #[arg(id = "alarm_volume", long = "volume", env = "LANRADIO_ALARM_VOLUME", value_name = "PERCENT", value_parser = values::volume)]
    pub volume: Option<u16>,
    /// End the alarm.
    #[arg(id = "alarm_clear", long = "clear", env = "LANRADIO_ALARM_CLEAR", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub clear: bool,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// Returns the origin of a flag's value, given the flag's id.
type Sources<'a> = &'a dyn Fn(&str) -> Source;

/// Translates the arguments of `schedule` into a task. The error is a usage message.
pub(super) fn schedule_task(args: &ScheduleArgs, source: Sources<'_>) -> Result<Task, String> {
    use ScheduleCommand as What;
    let what = args.what.unwrap_or(What::List);
    check_flags(what, source)?;
    let words = args.values.iter().map(|word| word.to_string_lossy());
    let words: Vec<String> = words.map(Into::into).collect();
    let file = |at: usize| PathBuf::from(&args.values[at]);
    let show = |part| Task::Show(part, args.json);
    let typed: Vec<&str> = words.iter().map(String::as_str).collect();
    Ok(match (what, &typed[..]) {
        (What::List, []) => show(Part::All),
        (What::List, [day]) => Task::ShowDay(day.parse().map_err(|_| usage(what))?, args.json),
        (What::Log, []) => Task::Log(args.json),
        (What::Add, [_, ..]) => add(args, words.join(" "), source)?,
        (What::Remove, [_, ..]) => Task::Rules("remove", words),
        (What::Enable, [_, ..]) => Task::Rules("enable", words),
        (What::Disable, [_, ..]) => Task::Rules("disable", words),
        (What::Try, [id]) => Task::Try((*id).into()),
        (What::Zone, []) => show(Part::Zone),
        (What::Zone, [zone]) => Task::Zone((*zone).into()),
        (What::Time, []) => show(Part::Time),
        (What::Time, ["now"]) => Task::SetTime(None),
        (What::Time, _) => Task::SetTime(Some(time(&words.join(" ")).ok_or_else(|| usage(what))?)),
        (What::Day, [] | ["list"]) => show(Part::Days),
        (What::Day, ["remove" | "delete" | "rm", _, ..]) => Task::UnassignDays(days(&words[1..])?),
        (What::Day, [day_type, _, ..]) => Task::AssignDays {
            day_type: (*day_type).into(),
            days: days(&words[1..])?,
            label: args.label.clone(),
        },
        (What::Holidays, [_]) => holidays(args, file(0))?,
        (What::NoBells, []) => Task::Silence(Day::Today, !args.undo),
        (What::NoBells, [day]) => Task::Silence(day.parse().map_err(|_| usage(what))?, !args.undo),
        (What::Import, [_]) => import(args, file(0)),
        (What::Export, [] | [_]) => Task::Export(args.values.first().map(Into::into)),
        (What::Sound, [] | ["list"]) => show(Part::Sounds),
        (What::Sound, ["add", _]) => Task::StoreSound(file(1), None),
        (What::Sound, ["replace", name, _]) => Task::StoreSound(file(2), Some((*name).into())),
        (What::Sound, ["remove" | "delete" | "rm", name]) => Task::RemoveSound((*name).into()),
        _ => return Err(usage(what)),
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
        Some(_) if is_typed("station") => {
            Err("the alarm sounds in every room, so it takes no --station".into())
        }
        Some(sound) => Ok(Task::Alarm(sound.into(), args.volume)),
        None if args.clear => Ok(Task::ClearAlarm),
        None if is_typed("alarm_volume") => {
            Err("give a sound, as in lanradio alarm siren --volume 80".into())
        }
        None => Ok(Task::Show(Part::Alarm, false)),
    }
}

fn add(args: &ScheduleArgs, when: String, source: Sources<'_>) -> Result<Task, String> {
    // If both a bell and a state (music or volume) are given, the one from the stronger source wins.
    let bell = source("schedule_announce");
    let state = source("schedule_play").max(source("schedule_volume"));
    let arguments = Arguments {
        when: Some(when),
        announce: args.announce.clone().filter(|_| bell >= state),
        play: args.play.clone().filter(|_| state >= bell),
        volume: args.volume.filter(|_| state >= bell),
        shuffle: args.shuffle,
        rooms: args.rooms.clone(),
        // A station from a file or a variable selects what this computer plays, and is not meant for the rule.
        station: args
            .common
            .station
            .clone()
            .filter(|_| source("station") == Source::Typed),
        label: args.label.clone(),
        ..Arguments::default()
    };
    match (&arguments.announce, &arguments.play, arguments.volume) {
        (None, None, None) => return Err(usage(ScheduleCommand::Add)),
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
    let checked = Arguments {
        announce: arguments
            .announce
            .as_ref()
            .map(|file| name(file).unwrap_or_default()),
        ..arguments.clone()
    };
    checked.to_rules().map_err(|error| error.to_string())?;
    Ok(Task::Add(Box::new(arguments)))
}

fn import(args: &ScheduleArgs, file: PathBuf) -> Task {
    Task::Import(imports::Sheet {
        file,
        defaults: Defaults {
            days: args.days.clone(),
            sound: args.announce.clone(),
            rooms: args.rooms.clone(),
        },
        replace: Replace::of(args.replace, args.replace_types),
        is_dry_run: args.dry_run,
        is_confirmed: args.yes,
        as_json: args.json,
    })
}

fn holidays(args: &ScheduleArgs, file: PathBuf) -> Result<Task, String> {
    let ignored = args.ignored.iter();
    let ignored = ignored.map(|title| format!("{title}={}", Choice::Ignore));
    let map = Vec::from_iter(args.mappings.iter().cloned().chain(ignored));
    for text in &map {
        text.parse::<Mapping>().map_err(|error| error.to_string())?;
    }
    Ok(Task::Holidays(imports::Calendar {
        file,
        query: CalendarQuery {
            r#type: args.day_type.clone(),
            map,
            calendar: args.calendar.clone(),
            dry_run: args.dry_run,
            ..CalendarQuery::default()
        },
        as_json: args.json,
    }))
}

/// Refuses a typed flag that the action would ignore.
fn check_flags(what: ScheduleCommand, source: Sources<'_>) -> Result<(), String> {
    let actions = actions::of("schedule");
    let own = what.to_possible_value();
    let is_own = |name: &&str| own.as_ref().is_some_and(|own| own.get_name() == *name);
    let flags = actions.iter().flat_map(|action| action.flags);
    // Every action accepts these two.
    for flag in flags.filter(|flag| !["json", "station"].contains(flag)) {
        let users = actions.iter().filter(|action| action.flags.contains(flag));
        let users = Vec::from_iter(users.map(|action| action.name));
        let id = format!("schedule_{}", flag.replace('-', "_"));
        if source(&id) == Source::Typed && !users.iter().any(is_own) {
            return Err(format!(
                "--{flag} works only with schedule {}",
                users.join(" or ")
            ));
        }
    }
    if what == ScheduleCommand::Import && source("station") == Source::Typed {
        return Err(
            "import takes no --station; use --room, or give the spreadsheet a station column"
                .into(),
        );
    }
    Ok(())
}

fn days(words: &[String]) -> Result<Vec<String>, String> {
    for word in words.iter().filter(|word| word.parse::<Day>().is_err()) {
        word.parse::<Days>().map_err(|error| error.to_string())?;
    }
    Ok(words.to_vec())
}

/// A local date and time. A date alone is refused, and so is an offset, which would be ignored.
fn time(text: &str) -> Option<DateTime> {
    let formats = ["%F %H:%M:%S", "%F %H:%M", "%FT%H:%M:%S", "%FT%H:%M"];
    formats
        .iter()
        .find_map(|format| DateTime::strptime(format, text).ok())
}

fn usage(what: ScheduleCommand) -> String {
    use ScheduleCommand as What;
    let (needs, example) = match what {
        What::List => ("today, tomorrow or one date", "show 2027-03-01"),
        What::Log => ("no more words", "log"),
        What::Add => (
            "the days and times, and --announce, --play or --volume",
            "add 'mon-fri 08:00' --announce bell",
        ),
        What::Remove => ("the ids that lanradio schedule lists", "remove ID"),
        What::Enable => ("the ids that lanradio schedule lists", "enable ID"),
        What::Disable => ("the ids that lanradio schedule lists", "disable ID"),
        What::Try => ("one id that lanradio schedule lists", "try ID"),
        What::Day => (
            "a day type or remove, and the days",
            "day short wed 2027-06-30",
        ),
        What::Holidays => ("one ICS file", "holidays holidays.ics"),
        What::NoBells => ("today, tomorrow or one date", "no-bells 2027-03-01"),
        What::Import => ("one CSV or .xlsx file", "import bells.csv"),
        What::Export => ("at most one file", "export bells.csv"),
        What::Sound => (
            "add FILE, replace NAME FILE or remove NAME",
            "sound add bell.mp3",
        ),
        What::Zone => ("one time zone", "zone America/New_York"),
        What::Time => ("now, or a date and a time", "time '2027-03-01 08:00'"),
    };
    format!("give {needs}, as in: lanradio schedule {example}")
}
