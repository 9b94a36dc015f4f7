//! The commands that import files: `schedule import` and `schedule holidays`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::Serialize;

use super::requests::{discard_sounds, name_of, read, refusal, report, upload_sound, warn_of_edit};
use super::{has_sound, previews, question, report_added, sound_name};
use crate::base::error::AppError;
use crate::features::timetable::imports::{CalendarImport, CalendarQuery, SheetImport, SheetQuery};
use crate::features::timetable::report::Report;
use crate::features::timetable::routes::{HOLIDAYS, IMPORT, PREVIEW_HOLIDAYS, PREVIEW_IMPORT};
use crate::network::client::CommandClient;
use lanradio_media::text::as_text;
use lanradio_sys::clock::zone_name;
use lanradio_sys::signals::Signals;
use lanradio_sys::terminal::stdin_is_terminal;
use lanradio_timetable::spreadsheet::{self, Defaults};
use lanradio_timetable::{Replace, ics};
use lanradio_wire::directory::is_same_name;

/// The import of a spreadsheet.
#[derive(Debug, PartialEq)]
pub(crate) struct Sheet {
    pub(crate) file: PathBuf,
    /// The default sound may be a file.
    pub(crate) defaults: Defaults,
    pub(crate) replace: Replace,
    pub(crate) is_dry_run: bool,
    /// Whether the user has agreed in advance that rules are removed.
    pub(crate) is_confirmed: bool,
    pub(crate) as_json: bool,
}

/// The import of a calendar.
#[derive(Debug, PartialEq)]
pub(crate) struct Calendar {
    pub(crate) file: PathBuf,
    pub(crate) query: CalendarQuery,
    pub(crate) as_json: bool,
}

/// Imports a spreadsheet with its sounds, and returns what the command prints.
pub(super) fn sheet(client: &mut CommandClient<'_>, task: &Sheet) -> Result<String, AppError> {
    let bytes = read(&task.file, spreadsheet::MAX_BYTES)?;
    let before = report(client)?;
    let mut stored = Vec::new();
    let import = send_sheet(client, task, bytes, &before, &mut stored).map_err(|error| {
        discard_sounds(client, stored);
        cannot_import(&task.file, &error)
    })?;
    let summary = previews::sheet_summary(&import.edit);
    if task.is_dry_run {
        client.note(&summary);
        client.warn_of(&import.edit.warnings);
    } else {
        report_added(client, &summary, &before, &import.edit);
    }
    Ok(printed(&import, task.as_json, previews::sheet))
}

/// Imports a calendar, and returns what the command prints.
pub(super) fn calendar(client: &mut CommandClient<'_>, task: Calendar) -> Result<String, AppError> {
    let bytes = read(&task.file, ics::MAX_BYTES)?;
    let mut query = CalendarQuery {
        file: Some(name_of(&task.file)).filter(|name| name != "-"),
        zone: zone_name(),
        ..task.query
    };
    if !query.dry_run && stdin_is_terminal() {
        let asked = ask_questions(client, &mut query, &bytes);
        asked.map_err(|error| cannot_import(&task.file, &error))?;
    }
    let endpoint = if query.dry_run {
        PREVIEW_HOLIDAYS
    } else {
        HOLIDAYS
    };
    let import = client.upload(endpoint, &query, bytes);
    let import = import.map_err(|error| cannot_import(&task.file, &error))?;
    let summary = previews::calendar_summary(&import);
    if query.dry_run {
        client.note(&summary);
        if import.titles.iter().any(|title| title.undecided) {
            client.note("the import asks about the undecided titles, which count as holidays here; --map, --ignore or --type settles them");
        }
        if let Some(event) = &import.unclear_end {
            client.note(&format!(
                "the import asks: {} --ends included or --ends excluded settles that",
                previews::end_question(event)
            ));
        }
        if let Some(event) = &import.missing_end {
            client.note(&format!(
                "the import asks: {} --last-day DATE settles that",
                previews::last_day_question(event)
            ));
        }
        client.warn_of(&import.edit.warnings);
    } else {
        client.note(&format!(
            "{summary}; lanradio schedule day lists the special days"
        ));
        warn_of_edit(client, &import.edit);
    }
    Ok(printed(&import, task.as_json, previews::calendar))
}

/// Asks the user what a calendar leaves open, and adds the answers to `query`. An answer can raise or settle the next question.
fn ask_questions(
    client: &mut CommandClient<'_>,
    query: &mut CalendarQuery,
    bytes: &[u8],
) -> Result<(), AppError> {
    loop {
        let preview = client.upload(PREVIEW_HOLIDAYS, &*query, bytes.to_vec())?;
        let signals = &client.transport.system.signals;
        if preview.titles.iter().any(|title| title.undecided) {
            query.map.extend(ask_choices(&preview, signals)?);
        } else if let Some(event) = &preview.unclear_end {
            let is_included = question::decide(&previews::end_question(event), signals);
            let is_included = is_included.ok_or_else(|| unanswered("--ends"))?;
            query.ends = Some(if is_included { "included" } else { "excluded" }.into());
        } else if let Some(event) = &preview.missing_end {
            let last_day = question::date(&previews::last_day_question(event), signals);
            query.last_day = Some(
                last_day
                    .ok_or_else(|| unanswered("--last-day"))?
                    .to_string(),
            );
        } else {
            return Ok(());
        }
    }
}

/// Asks the user about each undecided title of a calendar, and returns the choices as `TITLE=CHOICE`.
fn ask_choices(preview: &CalendarImport, signals: &Signals) -> Result<Vec<String>, AppError> {
    let undecided = preview.titles.iter().filter(|title| title.undecided);
    let choices = undecided.map(|title| {
        let is_holiday = question::decide(&previews::holiday_question(title), signals)?;
        let choice = if is_holiday { "holiday" } else { "ignore" };
        Some(format!("{}={choice}", title.title))
    });
    let choices = choices.collect::<Option<_>>();
    choices.ok_or_else(|| unanswered("--map \"TITLE=TYPE\", --ignore TITLE or --type TYPE"))
}

fn unanswered(flags: &str) -> AppError {
    refusal(format!(
        "a question was not answered, so nothing has changed; {flags} answers it in advance"
    ))
}

/// Sends the sounds and then the spreadsheet. The sounds that the site did not have are added to `stored`.
fn send_sheet(
    client: &mut CommandClient<'_>,
    task: &Sheet,
    bytes: Vec<u8>,
    site: &Report,
    stored: &mut Vec<String>,
) -> Result<SheetImport, AppError> {
    let mut defaults = task.defaults.clone();
    let mut new_sound = Vec::new();
    if let Some(word) = &mut defaults.sound {
        if task.is_dry_run && Path::new(word).is_file() {
            *word = name_of(Path::new(word));
            new_sound.push(word.clone());
        } else {
            *word = sound_name(client, site, word, stored)?;
        }
    }
    for (name, path) in missing_sounds(&bytes, &task.file, &defaults, site)? {
        if task.is_dry_run {
            new_sound.push(name);
        } else {
            stored.push(upload_sound(client, &path, &name, false)?);
        }
    }
    let query = SheetQuery {
        days: defaults.days,
        announce: defaults.sound,
        room: defaults.rooms,
        zone: zone_name(),
        replace: task.replace == Replace::All,
        replace_types: task.replace == Replace::Types,
        new_sound,
        ..SheetQuery::default()
    };
    if task.is_dry_run {
        return client.upload(PREVIEW_IMPORT, &query, bytes);
    }
    if query.replace && !task.is_confirmed && stdin_is_terminal() {
        confirm_removal(client, &query, &bytes)?;
    }
    client.upload(IMPORT, &query, bytes)
}

/// Asks the user, if the import would remove any rule.
fn confirm_removal(
    client: &mut CommandClient<'_>,
    query: &SheetQuery,
    bytes: &[u8],
) -> Result<(), AppError> {
    let preview = client.upload(PREVIEW_IMPORT, query, bytes.to_vec())?;
    let removed = preview.removed_rules;
    let signals = &client.transport.system.signals;
    if removed.is_empty() || question::confirm(&previews::question(&removed), signals) {
        Ok(())
    } else {
        Err(refusal(
            "the removal was not confirmed, so nothing has changed; to keep those rules, leave out --replace",
        ))
    }
}

/// The sounds that a spreadsheet names and the site lacks, with their files beside it.
fn missing_sounds(
    bytes: &[u8],
    file: &Path,
    defaults: &Defaults,
    site: &Report,
) -> Result<BTreeMap<String, PathBuf>, AppError> {
    let sheet = spreadsheet::read(bytes, as_text, defaults).map_err(refusal)?;
    let mut missing = BTreeMap::new();
    for (line, rule) in &sheet.rules {
        let is_known = |name: &&str| {
            let mut taken = missing.keys().chain(&defaults.sound);
            has_sound(site, name) || taken.any(|other| is_same_name(other, name))
        };
        let Some(name) = rule.sound().filter(|name| !is_known(name)) else {
            continue;
        };
        // A spreadsheet from elsewhere must not make this computer share files from other folders.
        let path = file.with_file_name(name);
        if name_of(Path::new(name)) != name || !path.is_file() {
            return Err(refusal(format!(
                "line {line}: the site has no sound named {name}; put a file with that name beside the spreadsheet, or see lanradio schedule sound"
            )));
        }
        missing.insert(name.into(), path);
    }
    Ok(missing)
}

fn printed<T: Serialize>(import: &T, as_json: bool, as_text: fn(&T) -> String) -> String {
    if as_json {
        serde_json::to_string(import).unwrap_or_default() + "\n"
    } else {
        as_text(import)
    }
}

fn cannot_import(file: &Path, error: &AppError) -> AppError {
    refusal(format!("cannot import {}: {error}", file.display()))
}
