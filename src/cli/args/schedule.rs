//! The actions of `schedule`, and their arguments.
//!
//! The flags have ids and variables of their own. A setting such as `volume` or `replace` is meant for `listen` or `send`, and must not end
//! up in a rule.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::common::{CommonArgs, Format};
use crate::cli::examples::examples;
use crate::cli::values;
use crate::features::timetable::commands::days::Day;

/// `lanradio schedule`.
#[derive(Debug, Args)]
pub struct ScheduleArgs {
    #[command(subcommand)]
    pub(in crate::cli) action: Option<ScheduleAction>,
    #[command(flatten)]
    pub(in crate::cli) format: Format,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// The actions of `schedule`.
#[derive(Debug, Subcommand)]
pub(in crate::cli) enum ScheduleAction {
    /// Show the timetable, or one day's events.
    #[command(visible_aliases = ["ls", "show"], before_help = examples(&[
        ("schedule list", "the rules, and what comes next"),
        ("schedule list 2027-03-01", "that day's events, or why none rings"),
    ]))]
    List {
        /// today, tomorrow or a date; omit it to show the whole timetable.
        #[arg(value_parser = day)]
        date: Option<Day>,
        #[command(flatten)]
        format: Format,
    },
    /// Add a rule that rings a bell, plays music or sets the volume.
    ///
    /// A rule's days are written as fri, mon-fri, sat,sun, daily, 2027-12-24 or 2027-12-01..2027-12-24. Its times are written as 08:00,
    /// as a span (08:00-23:00), or as 10:00-18:00 every 20m.
    ///
    /// A rule runs on normal days, unless it has a date or begins with a day type, as in "short 08:00" or "any daily 08:00". `lanradio
    /// schedule day` gives days their types.
    #[command(before_help = examples(&[
        (r#"schedule add "fri 15:00" --announce bell"#, "a bell on Fridays"),
        (r#"schedule add "daily 08:00-23:00" --play Jazz"#, "opening hours"),
        (r#"schedule add "daily 20:00-23:00" --volume 30"#, "quiet evenings"),
        ("schedule add 07:00-07:30 --play Wake --room Attic --ramp 2m", ""),
        (r#"schedule add "mon-fri 08:00" --announce gong.mp3 --room Upstairs"#, ""),
        (r#"schedule add "sat 10:00-18:00 every 20m" --announce offer.mp3"#, ""),
    ]))]
    Add(RuleArgs),
    /// Remove rules.
    #[command(visible_aliases = ["delete", "rm"], before_help = examples(&[("schedule remove ID", "lanradio schedule lists the ids")]))]
    Remove(RuleIds),
    /// Suspend rules without removing them.
    #[command(before_help = examples(&[("schedule disable ID", "lanradio schedule lists the ids")]))]
    Disable(RuleIds),
    /// Resume disabled rules.
    #[command(before_help = examples(&[("schedule enable ID", "lanradio schedule lists the ids")]))]
    Enable(RuleIds),
    /// Carry out a rule now.
    #[command(visible_alias = "test", before_help = examples(&[("schedule try ID", "the log does not record this")]))]
    Try {
        /// The rule's id, as `lanradio schedule` lists it.
        id: String,
    },
    /// Show what rang, where, and what was missed.
    #[command(before_help = examples(&[("schedule log", "")]))]
    Log(Format),
    /// List or set holidays and other special days.
    ///
    /// A single date beats a range, a shorter range beats a longer one, and any date beats a weekday.
    #[command(visible_alias = "days", before_help = examples(&[
        ("schedule day", "list the special days"),
        ("schedule day short wed", "every Wednesday is a short day"),
        ("schedule day remove wed", "Wednesdays are normal again"),
        ("schedule day holiday 2027-12-23..2028-01-06 --label Christmas", ""),
    ]))]
    Day(DayArgs),
    /// Silence the bells today, tomorrow, or on a date.
    #[command(before_help = examples(&[
        ("schedule no-bells", "no more bells today"),
        ("schedule no-bells 2027-03-01", "none on that day"),
        ("schedule no-bells --undo", "today's bells ring again"),
    ]))]
    NoBells {
        /// today, tomorrow or a date.
        #[arg(value_parser = day, default_value = "today")]
        date: Day,
        /// Let the bells ring again.
        #[arg(id = "schedule_undo", long = "undo", env = "LANRADIO_SCHEDULE_UNDO")]
        undo: bool,
    },
    /// Add the rules of a spreadsheet.
    ///
    /// Sound files that the spreadsheet names are taken from its folder.
    #[command(before_help = examples(&[
        ("schedule import bells.xlsx --dry-run", "see what would change"),
        ("schedule import bells.xlsx", "add its rules"),
        (r#"schedule import short.csv --days "short mon-fri" --replace-types"#, ""),
    ]))]
    Import(SheetArgs),
    /// Write the rules to a CSV file, or print them.
    #[command(before_help = examples(&[("schedule export timetable.csv", "")]))]
    Export {
        /// The CSV file to write; omit it to print the rules.
        file: Option<PathBuf>,
    },
    /// Import holidays and other special days from a calendar.
    #[command(before_help = examples(&[
        ("schedule holidays district.ics --dry-run", "see what would change"),
        ("schedule holidays district.ics", "asks which are holidays"),
        (r#"schedule holidays district.ics --map "Early Dismissal=short""#, ""),
    ]))]
    Holidays(CalendarArgs),
    /// List, add, replace or remove the bells' sounds.
    #[command(visible_alias = "sounds", before_help = examples(&[
        ("schedule sound", "list the sounds"),
        ("schedule sound add gong.mp3", "store a sound"),
        ("schedule sound replace gong new.mp3", "change it in all its rules"),
        ("schedule sound remove gong", "if no rule uses it"),
    ]))]
    Sound {
        #[command(subcommand)]
        action: Option<SoundAction>,
        #[command(flatten)]
        format: Format,
    },
    /// Show or set the timetable's time zone.
    ///
    /// Name a city, not an abbreviation: EST and GMT are zones without summer time.
    #[command(before_help = examples(&[("schedule zone Europe/Berlin", "")]))]
    Zone {
        /// A time zone; omit it to show the current one.
        zone: Option<String>,
        #[command(flatten)]
        format: Format,
    },
    /// Show or set the time that the timetable follows.
    #[command(before_help = examples(&[
        ("schedule time", "the time, and where it comes from"),
        ("schedule time now", "set it from this computer's clock"),
        (r#"schedule time "2027-03-01 08:00""#, "set it manually"),
    ]))]
    Time {
        /// now, or a date and a time in the timetable's zone; omit it to show the time.
        time: Vec<String>,
        #[command(flatten)]
        format: Format,
    },
}

/// The actions of `schedule sound`.
#[derive(Debug, Subcommand)]
pub(in crate::cli) enum SoundAction {
    /// List the sounds.
    #[command(before_help = examples(&[("schedule sound list", "")]))]
    List(Format),
    /// Store a sound.
    #[command(before_help = examples(&[("schedule sound add gong.mp3", "")]))]
    Add {
        /// A sound file.
        file: PathBuf,
    },
    /// Change a stored sound in all its rules.
    #[command(before_help = examples(&[("schedule sound replace gong new.mp3", "")]))]
    Replace {
        /// The stored sound's name.
        sound: String,
        /// A sound file.
        file: PathBuf,
    },
    /// Remove a sound that no rule uses.
    #[command(visible_aliases = ["delete", "rm"], before_help = examples(&[("schedule sound remove gong", "")]))]
    Remove {
        /// The stored sound's name.
        sound: String,
    },
}

/// `lanradio schedule add`.
#[derive(Debug, Args)]
pub(in crate::cli) struct RuleArgs {
    #[arg(
        required = true,
        help = "The days and times: [DAY TYPE] [WEEKDAYS|DATES] TIMES"
    )]
    pub when: Vec<String>,
    /// Ring this sound file, or the stored or built-in sound (bell, chime, siren) with this name.
    #[arg(
        id = "schedule_announce",
        long = "announce",
        env = "LANRADIO_SCHEDULE_ANNOUNCE",
        value_name = "FILE|NAME"
    )]
    pub announce: Option<String>,
    /// Repeat this playlist, radio, folder, album, artist, genre, year or song, such as Jazz or genre:Jazz.
    #[arg(
        id = "schedule_play",
        long = "play",
        env = "LANRADIO_SCHEDULE_PLAY",
        value_name = "MUSIC"
    )]
    pub play: Option<String>,
    /// With --play: in a new random order each time through.
    #[arg(
        id = "schedule_shuffle",
        long = "shuffle",
        env = "LANRADIO_SCHEDULE_SHUFFLE"
    )]
    pub shuffle: bool,
    /// Set the volume, 0 to 200 percent.
    #[arg(id = "schedule_volume", long = "volume", env = "LANRADIO_SCHEDULE_VOLUME", value_name = "PERCENT", value_parser = values::volume)]
    pub volume: Option<u16>,
    /// Raise the music from silence, or reach a volume alone, over this time, such as 2m.
    #[arg(
        id = "schedule_ramp",
        long = "ramp",
        env = "LANRADIO_SCHEDULE_RAMP",
        value_name = "TIME"
    )]
    pub ramp: Option<String>,
    /// Only in this room; can be repeated.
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
}

/// `lanradio schedule remove`, `disable` and `enable`.
#[derive(Debug, Args)]
pub(in crate::cli) struct RuleIds {
    /// The rules' ids, as `lanradio schedule` lists them.
    #[arg(value_name = "ID", required = true)]
    pub ids: Vec<String>,
}

/// `lanradio schedule day`.
#[derive(Debug, Args)]
pub(in crate::cli) struct DayArgs {
    /// A day type, such as holiday or short; remove takes the days' type away; omit it to list the special days.
    #[arg(value_name = "TYPE|remove")]
    pub day_type: Option<String>,
    /// Weekdays, dates, ranges of dates, today or tomorrow.
    pub days: Vec<String>,
    /// A label for these days, such as "Easter holidays".
    #[arg(
        id = "schedule_label",
        long = "label",
        env = "LANRADIO_SCHEDULE_LABEL",
        value_name = "TEXT"
    )]
    pub label: Option<String>,
    #[command(flatten)]
    pub format: Format,
}

/// `lanradio schedule import`.
#[derive(Debug, Args)]
pub(in crate::cli) struct SheetArgs {
    /// A CSV or .xlsx file.
    pub file: PathBuf,
    /// Show what would change, and change nothing.
    #[arg(
        id = "schedule_dry_run",
        long = "dry-run",
        env = "LANRADIO_SCHEDULE_DRY_RUN"
    )]
    pub dry_run: bool,
    /// The days of the rows that name none, such as mon-fri or "short mon-fri".
    #[arg(
        id = "schedule_days",
        long = "days",
        env = "LANRADIO_SCHEDULE_DAYS",
        value_name = "DAYS"
    )]
    pub days: Option<String>,
    /// The sound of the rows that name none.
    #[arg(
        id = "schedule_announce",
        long = "announce",
        env = "LANRADIO_SCHEDULE_ANNOUNCE",
        value_name = "FILE|NAME"
    )]
    pub announce: Option<String>,
    /// The room of the rows that name none; can be repeated.
    #[arg(
        id = "schedule_room",
        long = "room",
        env = "LANRADIO_SCHEDULE_ROOM",
        value_name = "NAME"
    )]
    pub rooms: Vec<String>,
    /// Remove all rules that are not in the file; a terminal asks first.
    #[arg(
        id = "schedule_replace",
        long = "replace",
        env = "LANRADIO_SCHEDULE_REPLACE"
    )]
    pub replace: bool,
    /// Remove the rules that are not in the file, but only for the day types that it has.
    #[arg(
        id = "schedule_replace_types",
        long = "replace-types",
        env = "LANRADIO_SCHEDULE_REPLACE_TYPES"
    )]
    pub replace_types: bool,
    /// With --replace: do not ask.
    #[arg(id = "schedule_yes", long = "yes", env = "LANRADIO_SCHEDULE_YES")]
    pub yes: bool,
    #[command(flatten)]
    pub format: Format,
}

/// `lanradio schedule holidays`.
#[derive(Debug, Args)]
pub(in crate::cli) struct CalendarArgs {
    /// A calendar (ICS) file.
    pub file: PathBuf,
    /// Show what would change, and change nothing.
    #[arg(
        id = "schedule_dry_run",
        long = "dry-run",
        env = "LANRADIO_SCHEDULE_DRY_RUN"
    )]
    pub dry_run: bool,
    /// The day type of all other titles, or ignore; without it, a terminal asks and a script fails.
    #[arg(
        id = "schedule_type",
        long = "type",
        env = "LANRADIO_SCHEDULE_TYPE",
        value_name = "TYPE"
    )]
    pub day_type: Option<String>,
    /// Give events with this title a day type, in later imports too; "TITLE=" forgets it; can be repeated.
    #[arg(
        id = "schedule_map",
        long = "map",
        env = "LANRADIO_SCHEDULE_MAP",
        value_name = "TITLE=TYPE"
    )]
    pub mappings: Vec<String>,
    /// Leave out events with this title, in later imports too; can be repeated.
    #[arg(
        id = "schedule_ignore",
        long = "ignore",
        env = "LANRADIO_SCHEDULE_IGNORE",
        value_name = "TITLE"
    )]
    pub ignored: Vec<String>,
    /// Whether the events' end dates are included or excluded (default: the file decides).
    #[arg(id = "schedule_ends", long = "ends", env = "LANRADIO_SCHEDULE_ENDS", value_name = "MEANING", value_parser = ["included", "excluded"], hide_possible_values = true)]
    pub ends: Option<String>,
    /// The last day of the file's last event, if that has only a start.
    #[arg(
        id = "schedule_last_day",
        long = "last-day",
        env = "LANRADIO_SCHEDULE_LAST_DAY",
        value_name = "DATE"
    )]
    pub last_day: Option<String>,
    /// Name the calendar, so that the import replaces the earlier one with this name and no other.
    #[arg(
        id = "schedule_calendar",
        long = "calendar",
        env = "LANRADIO_SCHEDULE_CALENDAR",
        value_name = "NAME"
    )]
    pub calendar: Option<String>,
    #[command(flatten)]
    pub format: Format,
}

fn day(text: &str) -> Result<Day, &'static str> {
    text.parse()
        .map_err(|_| "give today, tomorrow or one date, such as 2027-03-01")
}
