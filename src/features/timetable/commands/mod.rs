//! The commands `schedule` and `alarm`.

pub(crate) mod days;
pub(crate) mod imports;
mod previews;
mod question;
mod requests;
mod silence;
pub(crate) mod status;
mod tables;

use std::path::{Path, PathBuf};

use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use super::arguments::{RuleFields, zone};
use super::report::{Done, Report};
use super::routes::commands::{ClearAlarm, RemoveSound, SetClock, SetZone, StartAlarm};
use super::routes::rules::{AddRule, DisableRules, EnableRules, RemoveRules, TryNow};
use super::routes::{EXPORT, LOG, Period, SCHEDULE};
use crate::api::command::Command;
use crate::base::error::AppError;
use crate::base::export_file::{self, Readers};
use crate::base::file_kind::FileKind;
use crate::network::client::CommandClient;
use crate::reporting::monitor::problem::Problem;
use days::Day;
use lanradio_media::text::as_text;
use lanradio_sys::clock::zone_name;
use lanradio_timetable::spreadsheet;
use lanradio_wire::directory::is_same_name;
use requests::{discard_sounds, edit, name_of, now, refusal, report, upload_sound, warn_of_edit};

const EXPORTED: FileKind = FileKind {
    name: "an exported timetable",
    matches: |head| spreadsheet::is_export(&as_text(head)),
};

/// What a command line asks for.
#[derive(Debug, PartialEq)]
pub(crate) enum Task {
    /// Prints a part of the timetable, or with `true` all of it as JSON.
    Show(Part, bool),
    /// Prints the events of a day, or with `true` the timetable with that day as JSON.
    ShowDay(Day, bool),
    /// Prints the log, with `true` as JSON.
    Log(bool),
    /// Adds a rule. Its `announce` may be a file.
    Add(Box<RuleFields>),
    /// Removes the rules with these ids.
    Remove(Vec<String>),
    Enable(Vec<String>),
    Disable(Vec<String>),
    /// Carries out the rule with this id now.
    Try(String),
    /// Sets the site's time zone.
    Zone(String),
    /// Sets the site's time to a local time, or else to the time of this computer.
    SetTime(Option<DateTime>),
    AssignDays {
        day_type: String,
        days: Vec<String>,
        label: Option<String>,
    },
    UnassignDays(Vec<String>),
    Holidays(imports::Calendar),
    /// Silences the bells of a day, or with `false` restores them.
    Silence(Day, bool),
    Import(imports::Sheet),
    Export(Option<PathBuf>),
    /// Stores a file as a sound, optionally replacing the sound with this name.
    StoreSound(PathBuf, Option<String>),
    RemoveSound(String),
    /// Starts the alarm with a sound or a file, at this volume.
    Alarm(String, Option<u16>),
    ClearAlarm,
}

impl Task {
    /// Whether its output is JSON or CSV.
    pub(crate) fn prints_data(&self) -> bool {
        match self {
            Task::Show(_, as_json) | Task::ShowDay(_, as_json) | Task::Log(as_json) => *as_json,
            Task::Holidays(calendar) => calendar.as_json,
            Task::Import(sheet) => sheet.as_json,
            Task::Export(_) => true,
            _ => false,
        }
    }
}

/// The parts of the timetable that can be shown.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Part {
    All,
    Zone,
    Time,
    Days,
    Sounds,
    Alarm,
}

/// Carries out a task, and returns what it prints.
///
/// # Errors
/// If no node answers, a file cannot be used, or the request is refused.
pub(crate) fn run(task: Task, client: &mut CommandClient<'_>) -> Result<String, AppError> {
    match task {
        Task::Show(part, as_json) => return show(client, part, as_json),
        Task::ShowDay(day, as_json) => return show_day(client, day, as_json),
        Task::Log(as_json) => return log(client, as_json),
        Task::Export(file) => return export(client, file.as_deref()),
        Task::Import(sheet) => return imports::sheet(client, &sheet),
        Task::Holidays(calendar) => return imports::calendar(client, calendar),
        Task::Add(fields) => add(client, *fields)?,
        Task::Remove(ids) => edit_rules(client, "removed", ids, |rules| RemoveRules { rules })?,
        Task::Enable(ids) => edit_rules(client, "enabled", ids, |rules| EnableRules { rules })?,
        Task::Disable(ids) => edit_rules(client, "disabled", ids, |rules| DisableRules { rules })?,
        Task::Try(id) => {
            // `Done` has the fields of all three responses that matter here.
            let endpoint = TryNow::endpoint().responding::<Done>();
            let done = client.call(
                endpoint,
                &TryNow {
                    rule: id.clone(),
                    keep_wishes: false,
                },
            )?;
            client.note(&match done.rooms.join(", ") {
                rooms if rooms.is_empty() => format!("carried out rule {id}"),
                rooms => format!("sent the bell of rule {id} to {rooms}"),
            });
            client.warn_of(&done.warnings);
        }
        Task::Zone(zone) => {
            edit(client, &SetZone { zone })?;
            client.note("changed the timetable's time zone");
            return Ok(tables::time(&report(client)?));
        }
        Task::SetTime(time) => return set_time(client, time),
        Task::AssignDays {
            day_type,
            days,
            label,
        } => days::assign(client, day_type, days, label)?,
        Task::UnassignDays(all) => days::unassign(client, all)?,
        Task::Silence(day, is_on) => days::silence(client, day, is_on)?,
        Task::StoreSound(file, replaced) => store_sound(client, &file, replaced)?,
        Task::RemoveSound(name) => {
            let line = format!("removed the sound {name}");
            edit(client, &RemoveSound { name })?;
            client.note(&line);
        }
        Task::Alarm(sound, volume) => alarm(client, &sound, volume)?,
        Task::ClearAlarm => {
            let done = client.command(&ClearAlarm {});
            let done = done.map_err(|error| refusal(format!("cannot end the alarm: {error}")))?;
            client.note("the alarm is off");
            warn_of_edit(client, &done);
        }
    }
    Ok(String::new())
}

/// Sends the command that `command` makes of the rules' ids, and confirms it with `verb`.
fn edit_rules<C: Command<Response = Done>>(
    client: &mut CommandClient<'_>,
    verb: &str,
    ids: Vec<String>,
    command: fn(Vec<String>) -> C,
) -> Result<(), AppError> {
    let noun = if ids.len() == 1 { "rule" } else { "rules" };
    let line = format!("{verb} {noun} {}", ids.join(", "));
    edit(client, &command(ids))?;
    client.note(&line);
    Ok(())
}

fn show(client: &mut CommandClient<'_>, part: Part, as_json: bool) -> Result<String, AppError> {
    let response = client.ask_site(SCHEDULE, &Period::default())?;
    let report = response.parse()?;
    if as_json {
        return Ok(response.verbatim());
    }
    if matches!(part, Part::All | Part::Time | Part::Sounds) {
        client.warn_of(&report.warnings);
    }
    if part == Part::All {
        let others = report
            .problems
            .iter()
            .filter(|one| !one.code.is_of_timetable());
        client.warn_of(&Vec::from_iter(others.map(Problem::in_words)));
    }
    if part == Part::Alarm || part == Part::All && report.alarm.is_some() {
        client.warn_of(&report.alarm_warnings);
    }
    Ok(match part {
        Part::All => tables::timetable(&report),
        Part::Zone => tables::zone(&report),
        Part::Time => tables::time(&report),
        Part::Days => tables::special_days(&report),
        Part::Sounds => tables::sounds(&report),
        Part::Alarm => tables::alarm(report.alarm.as_ref()),
    })
}

fn show_day(client: &mut CommandClient<'_>, day: Day, as_json: bool) -> Result<String, AppError> {
    let period = Period {
        from: Some(days::date_of(client, day)?),
        days: None,
    };
    let response = client.ask_site(SCHEDULE, &period)?;
    let report = response.parse()?;
    if as_json {
        return Ok(response.verbatim());
    }
    client.warn_of(&report.warnings);
    Ok(tables::day(&report))
}

fn log(client: &mut CommandClient<'_>, as_json: bool) -> Result<String, AppError> {
    let response = client.ask_site(LOG, &())?;
    let log = response.parse()?;
    if as_json {
        return Ok(response.verbatim());
    }
    client.warn_of(&log.warnings);
    Ok(tables::log(&log))
}

fn add(client: &mut CommandClient<'_>, mut fields: RuleFields) -> Result<(), AppError> {
    let before = report(client)?;
    let mut stored = Vec::new();
    if let Some(word) = &fields.announce {
        fields.announce = Some(sound_name(client, &before, word, &mut stored)?);
    }
    let zone = zone_name();
    let done = client.command(&AddRule { fields, zone });
    let done = done.inspect_err(|_| discard_sounds(client, stored))?;
    let id = done.rules.concat();
    let what = match done.added {
        0 => format!("the timetable already has this, as {id}"),
        _ => format!("added rule {id}"),
    };
    report_added(client, &what, &before, &done);
    Ok(())
}

/// Reports what was added, when it is next due, and in which zone.
fn report_added(client: &mut CommandClient<'_>, what: &str, before: &Report, done: &Done) {
    let next = done.next.as_ref().map(tables::due);
    client.note(&format!("{what}{}", next.unwrap_or_default()));
    let Some(name) = &done.zone else {
        return warn_of_edit(client, done);
    };
    let now = now(client);
    let offset = |name: &str| zone(name).ok().map(|zone| zone.to_offset(now));
    match zone_name() {
        Some(own) if offset(&own) != offset(name) => client.warn_of(&[format!(
            "the timetable's times are in the zone {name}, but this computer is in {own}; lanradio schedule zone changes the site's zone"
        )]),
        _ if before.zone.is_none() => client.note(&format!(
            "the site's time zone is now {name}; lanradio schedule zone changes it"
        )),
        _ => {}
    }
    warn_of_edit(client, done);
}

fn export(client: &mut CommandClient<'_>, file: Option<&Path>) -> Result<String, AppError> {
    let bytes = client.ask_site(EXPORT, &())?.into_bytes();
    let Some(file) = file.filter(|file| file.as_os_str() != "-") else {
        return Ok(String::from_utf8_lossy(&bytes).into_owned());
    };
    export_file::write(file, &bytes, EXPORTED, Readers::Default).map_err(|error| {
        let file = file.display();
        refusal(format!("cannot write {file}: {error}; choose another file"))
    })?;
    Ok(String::new())
}

fn set_time(client: &mut CommandClient<'_>, local: Option<DateTime>) -> Result<String, AppError> {
    // This also waits for a node that has just started, which would make the time late.
    let site_zone = report(client)?.zone.and_then(|name| zone(&name).ok());
    let time = match local {
        Some(local) => site_zone
            .unwrap_or_else(TimeZone::system)
            .to_timestamp(local)
            .map_err(|_| refusal("that time is out of range; give the current date and time"))?,
        None => now(client),
    };
    let unix_ms = time.as_millisecond();
    let set = client.command(&SetClock { unix_ms })?;
    if local.is_none() && set.client_clock_untrusted {
        client.console.warn(
            "this computer's clock cannot be trusted, but the bells now follow its time; compare that with a watch, and if it is wrong, \
             set the time on the web page or as in: lanradio schedule time \"2027-03-01 08:00\"",
        );
    }
    show(client, Part::Time, false)
}

fn store_sound(
    client: &mut CommandClient<'_>,
    file: &Path,
    replaced: Option<String>,
) -> Result<(), AppError> {
    if let Some(name) = &replaced
        && !has_sound(&report(client)?, name)
    {
        return Err(refusal(format!(
            "the site has no sound named {name}; lanradio schedule sound lists the sounds"
        )));
    }
    let replaces = replaced.is_some();
    let name = upload_sound(
        client,
        file,
        &replaced.unwrap_or_else(|| name_of(file)),
        replaces,
    )?;
    client.note(&format!("stored the sound {name}"));
    Ok(())
}

fn alarm(client: &mut CommandClient<'_>, word: &str, volume: Option<u16>) -> Result<(), AppError> {
    let sound = match Path::new(word) {
        file if file.is_file() => {
            upload_sound(client, file, &name_of(file), false).map_err(|error| {
                refusal(format!(
                    "the alarm is NOT on (lanradio alarm siren needs no file): {error}"
                ))
            })?
        }
        _ => word.into(),
    };
    let sound = Some(sound);
    let done = client.command(&StartAlarm { sound, volume });
    let done = done.map_err(|error| refusal(format!("cannot start the alarm: {error}")))?;
    client.note("the alarm is on; end it with lanradio alarm --clear");
    warn_of_edit(client, &done);
    Ok(())
}

/// The name of the sound that `word` means. A file is stored first, and is added to `stored` if the site did not have it.
fn sound_name(
    client: &mut CommandClient<'_>,
    site: &Report,
    word: &str,
    stored: &mut Vec<String>,
) -> Result<String, AppError> {
    let file = Path::new(word);
    if !file.is_file() {
        return has_sound(site, word).then(|| word.into()).ok_or_else(|| {
            refusal(format!(
                "{word} is neither a file nor a sound of the site; lanradio schedule sound lists the sounds"
            ))
        });
    }
    let wanted = name_of(file);
    let name = upload_sound(client, file, &name_of(file), false)?;
    if !has_sound(site, &name) {
        stored.push(name.clone());
    }
    if !is_same_name(&wanted, &name) {
        client.note(&format!("the site stores {wanted} as {name}"));
    }
    Ok(name)
}

fn has_sound(site: &Report, name: &str) -> bool {
    site.sounds
        .iter()
        .any(|sound| is_same_name(&sound.name, name))
}
