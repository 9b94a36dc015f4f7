//! Import and export of the timetable's CSV and ICS files.

use axum::body::Body;
use axum::extract::Query;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::IntoResponse;
use serde::Serialize;

use super::work::{self, off_thread};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::http::body::check_upload;
use crate::api::http::body::{Unread, read};
use crate::api::http::client::Client;
use crate::api::http::response::{HttpResult, content};
use crate::station::routes::upload::is_on;
use crate::timetable::arguments::{first_zone, invalid, unadopted_zone};
use crate::timetable::warnings;
use lanradio_media::text::as_text;
use lanradio_timetable::spreadsheet::{self, Defaults};
use lanradio_timetable::{DayType, Edit, SpecialDay, ics};

/// The query of an import. A spreadsheet's rules get `days`, `announce` and `room` where they have none of their own.
#[derive(Default, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(default))]
pub(crate) struct FileQuery {
    /// A random number of up to 16 hexadecimal digits. A command that is repeated with the same id is carried out once.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::CommandId>"))]
    pub(crate) id: Option<String>,
    /// The days of the rules that name none.
    pub(crate) days: Option<String>,
    /// The sound of the rules that name none.
    pub(crate) announce: Option<String>,
    /// The rooms of the rules that name none. This parameter may be repeated.
    pub(crate) room: Vec<String>,
    /// The client's time zone.
    pub(crate) zone: Option<String>,
    /// Whether to remove the rules that the spreadsheet lacks.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) replace: bool,
    /// The day type for the events of an ICS file.
    pub(crate) r#type: Option<String>,
}

/// `GET /api/v1/schedule/export`.
pub(super) async fn export(client: Client) -> HttpResult {
    let (table, _) = work::table(&client).await?;
    let file = off_thread(move || spreadsheet::write(&table.rules)).await?;
    let name = HeaderValue::from_static("attachment; filename=\"timetable.csv\"");
    let file = content("text/csv; charset=utf-8", file);
    Ok(([(header::CONTENT_DISPOSITION, name)], file).into_response())
}

/// `POST /api/v1/schedule/import`.
pub(super) async fn import(
    client: Client,
    Query(parameters): Query<Vec<(String, String)>>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let file = receive(&client, &headers, body, spreadsheet::MAX_BYTES).await?;
    add_rules(&client, file, &FileQuery::of(&parameters)).await
}

/// `POST /api/v1/schedule/holidays`.
pub(super) async fn holidays(
    client: Client,
    Query(parameters): Query<Vec<(String, String)>>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let file = receive(&client, &headers, body, ics::MAX_BYTES).await?;
    assign_days(&client, file, &FileQuery::of(&parameters)).await
}

async fn add_rules(client: &Client, file: Vec<u8>, given: &FileQuery) -> HttpResult {
    let defaults = Defaults {
        days: given.days.clone(),
        sound: given.announce.clone(),
        rooms: given.room.clone(),
    };
    let (table, _) = work::table(client).await?;
    let zone_warning = unadopted_zone(&table, given.zone.as_deref());
    let sheet = off_thread(move || {
        let sheet = spreadsheet::read(&file, as_text, &defaults)?;
        for (line, rule) in &sheet.rules {
            let checked = rule.sound().map_or(Ok(()), |name| table.check_sound(name));
            checked.map_err(|error| invalid(format!("line {line}: {error}")))?;
        }
        Ok::<_, RequestError>(sheet)
    });
    let mut sheet = sheet.await??;
    sheet.warnings.extend(zone_warning);
    let edit = Edit::AddRules {
        rules: sheet.rules.into_iter().map(|(_, rule)| rule).collect(),
        replaces: given.replace,
        zone: Some(first_zone(given.zone.as_deref())),
    };
    work::edit(client, given.id.as_deref(), edit, sheet.warnings).await
}

async fn assign_days(client: &Client, file: Vec<u8>, given: &FileQuery) -> HttpResult {
    let day_type: DayType = given.r#type.as_deref().unwrap_or("holiday").parse()?;
    let (table, today) = work::table(client).await?;
    let mut read = off_thread(move || ics::read(&file, as_text, &day_type, today)).await??;
    // Somebody may have corrected these days since the last import.
    let has_other_type = |new: &mut SpecialDay| {
        table
            .calendar
            .special
            .iter()
            .any(|old| old.days == new.days && old.day_type != new.day_type)
    };
    let kept = Vec::from_iter(read.days.extract_if(.., has_other_type));
    read.warnings.extend(warnings::of_kept_days(&kept));
    let edit = Edit::AssignDays(read.days);
    work::edit(client, given.id.as_deref(), edit, read.warnings).await
}

/// Reads a file of up to `limit_bytes`. Refuses clients that are not staff, and requests that a plain HTML form could have sent.
async fn receive(
    client: &Client,
    headers: &HeaderMap,
    body: Body,
    limit_bytes: usize,
) -> HttpResult<Vec<u8>> {
    let file = tokio::time::timeout(client.shared.limits.idle, read(body, limit_bytes)).await;
    check_upload(headers)?;
    match file {
        Ok(Ok(file)) => {
            // The node checks the edit too, but refusing here avoids parsing a guest's file.
            client.require_staff("only staff can change the timetable; do this on a computer that sends or listens").await?;
            Ok(file)
        }
        Ok(Err(Unread::TooLong)) => {
            let most = limit_bytes >> 20;
            Err(RequestError::new(
                ErrorCode::TooLarge,
                format!("the file exceeds {most} MiB; split it"),
            ))
        }
        Ok(Err(Unread::Broken)) | Err(_) => {
            Err(invalid("the upload is incomplete; send the file again"))
        }
    }
}

impl FileQuery {
    /// Reads the parameters of a request. Empty ones count as absent, except for the switch `replace`.
    fn of(parameters: &[(String, String)]) -> FileQuery {
        let all = |name: &'static str| {
            let named = parameters.iter().filter(move |(key, _)| key == name);
            named.map(|(_, value)| value)
        };
        let filled = |name| all(name).filter(|value| !value.is_empty()).cloned();
        FileQuery {
            id: filled("id").next(),
            days: filled("days").next(),
            announce: filled("announce").next(),
            room: filled("room").collect(),
            zone: filled("zone").next(),
            replace: all("replace").any(|value| is_on(Some(value))),
            r#type: filled("type").next(),
        }
    }
}
