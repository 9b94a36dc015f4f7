//! The commands `schedule` and `alarm`.
//!
//! Their flags have ids and variables of their own. A setting such as `volume` or `replace` is meant for `listen` or `send`, and must not
//! end up in a rule.

use std::ffi::OsString;

use clap::{Args, ValueEnum};

use super::common::CommonArgs;
use crate::cli::values;

pub(super) const SCHEDULE_EXAMPLES: &str = "\
Examples:
  lanradio schedule                        the rules, today's events, and what comes next
  lanradio schedule add 'mon-fri 08:00' --announce bell.mp3 --room Upstairs
  lanradio schedule add 'daily 08:00-23:00' --play Jazz --shuffle --station bar
  lanradio schedule add 'daily 22:00' --volume 30
  lanradio schedule add 'sat 10:00-18:00 every 20m' --announce offer.mp3
  lanradio schedule day holiday 2027-12-23..2028-01-06 --label Christmas
  lanradio schedule import bells.csv       add the rules of a spreadsheet
  lanradio schedule log                    what rang, where, and what was missed
";
pub(super) const ALARM_EXAMPLES: &str = "\
Examples:
  lanradio alarm siren                     repeat the built-in siren in every room
  lanradio alarm lockdown.mp3 --volume 80  repeat a recording
  lanradio alarm --clear                   end the alarm
";

/// `lanradio schedule`.
#[derive(Debug, Args)]
pub struct ScheduleArgs {
    /// What to do; omit it to show the timetable.
    #[arg(value_name = "WHAT")]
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
    /// Play this playlist or radio, or the library's best match for these words, on repeat.
    #[arg(
        id = "schedule_play",
        long = "play",
        env = "LANRADIO_SCHEDULE_PLAY",
        value_name = "MUSIC"
    )]
    pub play: Option<String>,
    /// With --play: in random order.
    #[arg(id = "schedule_shuffle", long = "shuffle", env = "LANRADIO_SCHEDULE_SHUFFLE", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub shuffle: bool,
    /// Set the volume, 0 to 200 percent.
    #[arg(id = "schedule_volume", long = "volume", env = "LANRADIO_SCHEDULE_VOLUME", value_name = "PERCENT", value_parser = values::volume)]
    pub volume: Option<u16>,
    /// Only in this room, instead of all rooms or those on --station. Repeat the flag for more rooms.
    #[arg(
        id = "schedule_room",
        long = "room",
        env = "LANRADIO_SCHEDULE_ROOM",
        value_name = "NAME"
    )]
    pub rooms: Vec<String>,
    /// What the rule or special day is called, such as "Period 1".
    #[arg(
        id = "schedule_label",
        long = "label",
        env = "LANRADIO_SCHEDULE_LABEL",
        value_name = "TEXT"
    )]
    pub label: Option<String>,
    /// With import: the days of the rows that name none, such as mon-fri or 'short mon-fri'.
    #[arg(
        id = "schedule_days",
        long = "days",
        env = "LANRADIO_SCHEDULE_DAYS",
        value_name = "DAYS"
    )]
    pub days: Option<String>,
    /// With import: remove all rules that are not in the file.
    #[arg(id = "schedule_replace", long = "replace", env = "LANRADIO_SCHEDULE_REPLACE", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub replace: bool,
    /// With holidays: the day type of the calendar's events (default: holiday).
    #[arg(
        id = "schedule_type",
        long = "type",
        env = "LANRADIO_SCHEDULE_TYPE",
        value_name = "TYPE"
    )]
    pub day_type: Option<String>,
    /// With no-bells: let the bells ring again.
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
    /// Show the rules, today's events, and what comes next.
    #[value(aliases = ["ls", "show"])]
    List,
    /// Add a rule for '[DAY TYPE] [WEEKDAYS|DATES] TIMES', with --announce, --play or --volume.
    Add,
    /// Remove the rules with these ids.
    #[value(aliases = ["delete", "rm"])]
    Remove,
    /// Put disabled rules in force again.
    Enable,
    /// Keep rules, but do not carry them out.
    Disable,
    /// Carry out a rule now.
    #[value(alias = "test")]
    Try,
    /// Show what rang, where, and what was missed.
    Log,
    /// List the special days; day TYPE DAYS... assigns a day type, and day remove DAYS... ends that.
    #[value(alias = "days")]
    Day,
    /// Make holidays of the all-day events in a calendar (ICS) file.
    Holidays,
    /// Silence the bells today, tomorrow, or on a date.
    NoBells,
    /// Add the rules of a spreadsheet (CSV) file, and the sounds beside it that it names.
    Import,
    /// Write the rules to a CSV file, or print them.
    Export,
    /// List the sounds; or sound add FILE, sound replace NAME FILE, sound remove NAME.
    #[value(alias = "sounds")]
    Sound,
    /// Show or set the site's time zone, such as Europe/Berlin.
    Zone,
    /// Show the site's time; or set it to this computer's (now), or to a time such as '2027-03-01 08:00'.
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
