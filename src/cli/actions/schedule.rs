//! The actions of `schedule`.

use super::Action;

pub(super) fn actions() -> Vec<Action> {
    [rules(), days(), files(), settings()].concat()
}

fn rules() -> Vec<Action> {
    let of_rules = |name| {
        Action::new(name)
            .argument(
                "<ID>...",
                "The rules' ids, as `lanradio schedule` lists them",
            )
            .example("ID", "")
    };
    vec![
        Action::bare().flags(&["json"]),
        Action::new("list")
            .argument("[DATE]", "today, tomorrow or a date; omit it to show the whole timetable")
            .flags(&["json"])
            .example("", "the rules, and what comes next")
            .example("2027-03-01", "that day's events, or why none rings"),
        Action::new("add")
            .details(
                "A rule's days are written as fri, mon-fri, sat,sun, daily, 2027-12-24 or 2027-12-01..2027-12-24. Its times are written as \
                 08:00, as a span (08:00-23:00), or as 10:00-18:00 every 20m.\n\n\
                 A rule runs on normal days, unless it has a date or begins with a day type, as in 'short 08:00' or 'any daily 08:00'. \
                 `lanradio schedule day` gives days their types.",
            )
            .argument("<WHEN>...", "The days and times: [DAY TYPE] [WEEKDAYS|DATES] TIMES")
            .flags(&["announce", "play", "shuffle", "volume", "room", "station", "label"])
            .flag_help(&[("station", "Only in the rooms of this station")])
            .example("'fri 15:00' --announce bell", "a bell on Fridays")
            .example("'daily 08:00-23:00' --play Jazz", "opening hours")
            .example("'daily 20:00-23:00' --volume 30", "quiet evenings")
            .example("'mon-fri 08:00' --announce gong.mp3 --room Upstairs", "")
            .example("'sat 10:00-18:00 every 20m' --announce offer.mp3", ""),
        of_rules("remove"),
        of_rules("disable"),
        of_rules("enable"),
        Action::new("try")
            .argument("<ID>", "The rule's id, as `lanradio schedule` lists it")
            .example("ID", "the log does not record this"),
        Action::new("log").flags(&["json"]).example("", ""),
    ]
}

fn days() -> Vec<Action> {
    vec![
        Action::new("day")
            .details("A single date beats a range, a shorter range beats a longer one, and any date beats a weekday.")
            .argument(
                "[TYPE|remove]",
                "A day type, such as holiday or short; remove takes the days' type away; omit it to list the special days",
            )
            .argument("[DAYS]...", "Weekdays, dates, ranges of dates, today or tomorrow")
            .flags(&["label", "json"])
            .flag_help(&[("label", "A label for these days, such as \"Easter holidays\"")])
            .example("", "list the special days")
            .example("short wed", "every Wednesday is a short day")
            .example("remove wed", "Wednesdays are normal again")
            .example("holiday 2027-12-23..2028-01-06 --label Christmas", ""),
        Action::new("no-bells")
            .argument("[DATE]", "today, tomorrow or a date; omit it for today")
            .flags(&["undo"])
            .example("", "no more bells today")
            .example("2027-03-01", "none on that day")
            .example("--undo", "today's bells ring again"),
    ]
}

fn files() -> Vec<Action> {
    vec![
        Action::new("import")
            .details("Sound files that the spreadsheet names are taken from its folder.")
            .argument("<FILE>", "A CSV or .xlsx file")
            .flags(&[
                "dry-run",
                "days",
                "announce",
                "room",
                "replace",
                "replace-types",
                "yes",
                "json",
            ])
            .flag_help(&[
                ("announce", "The sound of the rows that name none"),
                (
                    "room",
                    "The room of the rows that name none; repeat the flag for more rooms",
                ),
            ])
            .example("bells.xlsx --dry-run", "see what would change")
            .example("bells.xlsx", "add its rules")
            .example("short.csv --days 'short mon-fri' --replace-types", ""),
        Action::new("export")
            .argument(
                "[FILE]",
                "The CSV file to write; omit it to print the rules",
            )
            .example("bells.csv", ""),
        Action::new("holidays")
            .argument("<FILE>", "A calendar (ICS) file")
            .flags(&["dry-run", "type", "map", "ignore", "calendar", "json"])
            .example("district.ics --dry-run", "see what would change")
            .example("district.ics", "import its events")
            .example("district.ics --map 'Early Dismissal=short'", ""),
    ]
}

fn settings() -> Vec<Action> {
    vec![
        Action::new("sound")
            .argument(
                "[add|replace|remove]",
                "What to do; omit it to list the sounds",
            )
            .argument("[NAME]", "With replace or remove: the stored sound's name")
            .argument("[FILE]", "With add or replace: a sound file")
            .flags(&["json"])
            .example("", "list the sounds")
            .example("add gong.mp3", "store a sound")
            .example("replace gong new.mp3", "change it in all its rules")
            .example("remove gong", "if no rule uses it"),
        Action::new("zone")
            .details("Name a city, not an abbreviation: EST and GMT are zones without summer time.")
            .argument("[ZONE]", "A time zone; omit it to show the current one")
            .flags(&["json"])
            .example("Europe/Berlin", ""),
        Action::new("time")
            .argument(
                "[TIME]...",
                "now, or a date and a time in the timetable's zone; omit it to show the time",
            )
            .flags(&["json"])
            .example("", "the time, and where it comes from")
            .example("now", "set it from this computer's clock")
            .example("'2027-03-01 08:00'", "set it manually"),
    ]
}
