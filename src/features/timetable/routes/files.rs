//! The import of spreadsheets and calendars, their previews, and the export of the rules.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::Query;
use axum::http::{HeaderMap, HeaderValue, Uri, header};
use axum::response::IntoResponse;
use serde::de::DeserializeOwned;

use super::work::{self, json_off_thread, off_thread};
use crate::api::code::ErrorCode;
use crate::api::error::{RequestError, invalid};
use crate::api::http::arguments::{check_query, fields_of};
use crate::api::http::body::{Unread, read};
use crate::api::http::body::{check_upload, command_number};
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, content};
use crate::features::station::routes::upload::is_on;
use crate::features::timetable::arguments::{first_zone, unadopted_zone};
use crate::features::timetable::imports::{CalendarImport, CalendarQuery, SheetImport, SheetQuery};
use crate::features::timetable::report::{self, Done};
use crate::features::timetable::request::{CheckMusic, GetSituation, GetTimetable};
use crate::features::timetable::{find_zone, problems, warnings};
use crate::reporting::monitor::problem::Condition;
use lanradio_core::site::Guard;
use lanradio_core::wording::Wording;
use lanradio_media::text::as_text;
use lanradio_timetable::calendar_import::{Options, Plan};
use lanradio_timetable::spreadsheet::{self, Defaults};
use lanradio_timetable::{
    Action, BUILT_IN_SOUNDS, Edit, Replace, Rule, RuleChanges, Timetable, ics, parse_date,
};
use lanradio_wire::directory::is_same_name;

/// The query of a request, in which a name may be repeated. Empty values count as absent, except for switches.
struct Parameters(Vec<(String, String)>);

/// `GET /api/v1/schedule/export`.
pub(super) async fn export(client: RouteClient) -> HttpResult {
    let (table, _) = work::table(&client).await?;
    let file = off_thread(move || spreadsheet::write(&table.rules)).await?;
    let name = HeaderValue::from_static("attachment; filename=\"timetable.csv\"");
    let file = content("text/csv; charset=utf-8", file);
    Ok(([(header::CONTENT_DISPOSITION, name)], file).into_response())
}

/// `POST /api/v1/schedule/import`.
pub(super) async fn import(
    client: RouteClient,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let file = receive(&client, &headers, body, spreadsheet::MAX_BYTES).await;
    let given = Parameters::of::<SheetQuery>(&uri)?.sheet()?;
    add_rules(&client, file?, given).await
}

/// `POST /api/v1/schedule/import/preview`.
pub(super) async fn preview_import(
    client: RouteClient,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let file = receive(&client, &headers, body, spreadsheet::MAX_BYTES).await;
    let given = Parameters::of::<SheetQuery>(&uri)?.sheet()?;
    let given = SheetQuery {
        dry_run: true,
        ..given
    };
    add_rules(&client, file?, given).await
}

/// `POST /api/v1/schedule/holidays`.
pub(super) async fn holidays(
    client: RouteClient,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let file = receive(&client, &headers, body, ics::MAX_BYTES).await;
    let given = Parameters::of::<CalendarQuery>(&uri)?.calendar()?;
    assign_days(&client, file?, given).await
}

/// `POST /api/v1/schedule/holidays/preview`.
pub(super) async fn preview_holidays(
    client: RouteClient,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let file = receive(&client, &headers, body, ics::MAX_BYTES).await;
    let given = Parameters::of::<CalendarQuery>(&uri)?.calendar()?;
    let given = CalendarQuery {
        dry_run: true,
        ..given
    };
    assign_days(&client, file?, given).await
}

async fn add_rules(client: &RouteClient, file: Vec<u8>, given: SheetQuery) -> HttpResult {
    let (table, _) = work::table(client).await?;
    let query = given.clone();
    let (rules, mut import) = off_thread(move || compare_sheet(&file, &query, &table)).await??;
    if given.dry_run {
        import.edit.warnings.extend(review(client, rules).await?);
    } else {
        let zone = Some(first_zone(given.zone.as_deref()));
        let edit = match Replace::of(given.replace, given.replace_types) {
            Replace::Types => Edit::ReplaceTypes { rules, zone },
            Replace::Nothing | Replace::All => Edit::AddRules {
                rules,
                replaces: given.replace,
                zone,
            },
        };
        let number = command_number(given.id.as_deref())?;
        let guard = Guard {
            revision: given.revision,
            asks_first: given.ask_first,
            command: None,
        };
        import.edit = work::apply(client, number, guard, edit, import.edit.warnings).await?;
    }
    json_off_thread(move || import).await
}

/// Reads a spreadsheet, and returns its rules with what they would change in `table`.
fn compare_sheet(
    file: &[u8],
    given: &SheetQuery,
    table: &Timetable,
) -> Result<(Vec<Rule>, SheetImport), RequestError> {
    let defaults = Defaults {
        days: given.days.clone(),
        sound: given.announce.clone(),
        rooms: given.room.clone(),
        ignores_unknown: given.ignore_unknown,
    };
    let sheet = spreadsheet::read(file, as_text, &defaults)?;
    let is_coming = |name: &str| given.new_sound.iter().any(|new| is_same_name(new, name));
    for (line, rule) in &sheet.rules {
        if let Some(name) = rule.sound().filter(|name| !is_coming(name)) {
            let checked = table.check_sound(name);
            checked.map_err(|error| {
                let why = RequestError::from(error).wording();
                RequestError::new(
                    ErrorCode::InvalidRequest,
                    why.map(|why| format!("line {line}: {why}")),
                )
            })?;
        }
    }
    let mut warnings = Vec::from_iter(sheet.warnings.into_iter().map(Wording::from));
    warnings.extend(unadopted_zone(table, given.zone.as_deref()));
    let rules = Vec::from_iter(sheet.rules.into_iter().map(|(_, rule)| rule));
    let replace = Replace::of(given.replace, given.replace_types);
    let changes = RuleChanges::new(table, &rules, replace)?;
    let side_effects = changes.side_effects();
    let RuleChanges {
        added,
        existing,
        removed,
    } = changes;
    let without_id = |rule| report::Rule {
        id: String::new(),
        ..report::Rule::new(rule)
    };
    let import = SheetImport {
        edit: Done {
            warnings,
            rules: existing.iter().map(|(old, _)| old.id.to_string()).collect(),
            added: added.len(),
            removed: removed.len(),
            others: table.rules.len() - existing.len() - removed.len(),
            zone: table.zone_name.clone(),
            ..Done::default()
        },
        side_effects,
        added_rules: added.into_iter().map(without_id).collect(),
        removed_rules: removed.into_iter().map(report::Rule::new).collect(),
        unknown_columns: sheet.unknown_columns,
    };
    Ok((rules, import))
}

/// The warnings about the music, the rooms and the stations of rules that are not added yet.
async fn review(client: &RouteClient, mut rules: Vec<Rule>) -> Result<Vec<Wording>, RequestError> {
    let of_music = client.call(CheckMusic(rules.clone())).await?;
    let mut warnings = Vec::from_iter(of_music.into_iter().map(Wording::from));
    let situation = client.call(GetSituation).await?;
    off_thread(move || {
        for rule in &mut rules {
            // The client may have yet to store the sound, which is no problem.
            if let Action::Announce(sound) = &mut rule.action {
                *sound = BUILT_IN_SOUNDS[0].into();
            }
        }
        let conditions = problems::of_rules(&situation, &Vec::from_iter(&rules));
        warnings.extend(conditions.iter().map(Condition::warning));
        warnings
    })
    .await
}

async fn assign_days(client: &RouteClient, file: Vec<u8>, given: CalendarQuery) -> HttpResult {
    let mappings = given.map.iter().map(|text| text.parse());
    let options = Options {
        name: given.calendar,
        file_name: given.file,
        default: given.r#type.as_deref().map(str::parse).transpose()?,
        mappings: mappings.collect::<Result<_, _>>()?,
    };
    let answers = ics::Answers {
        ends: given.ends.as_deref().map(str::parse).transpose()?,
        last_day: given.last_day.as_deref().map(parse_date).transpose()?,
    };
    let (table, now) = client.call(GetTimetable).await?;
    let zone = table.zone.clone();
    let zone = zone.unwrap_or_else(|| first_zone(given.zone.as_deref()));
    let place = ics::Place {
        today: now.map(|now| zone.to_datetime(now).date()),
        zone,
        find_zone,
    };
    let before = Arc::clone(&table);
    let planned = off_thread(move || {
        let contents = ics::read(&file, as_text, &place, answers);
        contents.map(|contents| Plan::new(&before, &contents, options, place.today))
    });
    let plan = planned.await??;
    let types = plan.day_types().into_iter();
    let mut notes = Vec::from_iter(plan.warnings.iter().cloned().map(Wording::from));
    notes.extend(types.filter_map(|day_type| warnings::of_day_type(&table, day_type)));
    let edit = if given.dry_run {
        Done {
            warnings: notes,
            added: plan.changes.count_new(&table),
            others: table.rules.len(),
            zone: table.zone_name.clone(),
            ..Done::default()
        }
    } else {
        plan.check()?;
        let edit = Edit::ChangeDays(plan.changes.clone());
        let number = command_number(given.id.as_deref())?;
        let guard = Guard {
            revision: given.revision,
            asks_first: given.ask_first,
            command: None,
        };
        work::apply(client, number, guard, edit, notes).await?
    };
    json_off_thread(move || CalendarImport::new(plan, &table, edit)).await
}

/// Reads a file of up to `limit_bytes`. Refuses clients that are not staff, and requests that a plain HTML form could have sent.
async fn receive(
    client: &RouteClient,
    headers: &HeaderMap,
    body: Body,
    limit_bytes: usize,
) -> HttpResult<Vec<u8>> {
    let file = read(body, limit_bytes, client.shared.limits.idle).await;
    check_upload(headers)?;
    match file {
        Ok(file) => {
            // The node checks the edit too, but refusing here avoids parsing a guest's file.
            client.require_staff("only staff can change the timetable; sign in with the password, or run lanradio on a computer that sends or listens").await?;
            Ok(file)
        }
        Err(Unread::TooLong) => {
            let most = limit_bytes >> 20;
            Err(RequestError::new(
                ErrorCode::TooLarge,
                format!("the file exceeds {most} MiB; split it"),
            ))
        }
        Err(Unread::Broken | Unread::Stalled) => {
            Err(invalid("the upload is incomplete; send the file again"))
        }
    }
}

impl Parameters {
    /// Reads the query of a route that takes the fields of `T`.
    fn of<T: DeserializeOwned>(uri: &Uri) -> HttpResult<Parameters> {
        check_query(uri, fields_of::<T>(), &[])?;
        let Query(pairs) = Query::try_from_uri(uri).map_err(|error| invalid(error.body_text()))?;
        Ok(Parameters(pairs))
    }

    fn sheet(&self) -> HttpResult<SheetQuery> {
        Ok(SheetQuery {
            id: self.one("id")?,
            days: self.one("days")?,
            announce: self.one("announce")?,
            room: self.filled("room").collect(),
            zone: self.one("zone")?,
            replace: self.is_on("replace"),
            replace_types: self.is_on("replace_types"),
            ignore_unknown: self.is_on("ignore_unknown"),
            dry_run: self.is_on("dry_run"),
            revision: self.revision()?,
            ask_first: self.is_on("ask_first"),
            new_sound: self.filled("new_sound").collect(),
        })
    }

    fn calendar(&self) -> HttpResult<CalendarQuery> {
        Ok(CalendarQuery {
            id: self.one("id")?,
            r#type: self.one("type")?,
            map: self.filled("map").collect(),
            ends: self.one("ends")?,
            last_day: self.one("last_day")?,
            calendar: self.one("calendar")?,
            file: self.one("file")?,
            zone: self.one("zone")?,
            dry_run: self.is_on("dry_run"),
            revision: self.revision()?,
            ask_first: self.is_on("ask_first"),
        })
    }

    fn revision(&self) -> HttpResult<Option<u64>> {
        let revision = self.one("revision")?.map(|text| text.parse()).transpose();
        revision.map_err(|_| invalid("revision must be the number from /api/v1/site"))
    }

    fn one(&self, name: &'static str) -> HttpResult<Option<String>> {
        let first = self.filled(name).next();
        if self.filled(name).any(|value| Some(value) != first) {
            return Err(invalid(format!("give {name} only once")));
        }
        Ok(first)
    }

    fn filled(&self, name: &'static str) -> impl Iterator<Item = String> {
        self.all(name).filter(|value| !value.is_empty()).cloned()
    }

    fn is_on(&self, name: &'static str) -> bool {
        self.all(name).any(|value| is_on(Some(value)))
    }

    fn all(&self, name: &'static str) -> impl Iterator<Item = &String> {
        let named = self.0.iter().filter(move |(key, _)| key == name);
        named.map(|(_, value)| value)
    }
}
