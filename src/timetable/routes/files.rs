//! Import and export of the timetable's CSV and ICS files.

use axum::body::Body;
use axum::extract::Query;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::IntoResponse;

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

/// The query of a request, in which a name may be repeated.
struct Parameters(Vec<(String, String)>);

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
    add_rules(&client, file, &Parameters(parameters)).await
}

/// `POST /api/v1/schedule/holidays`.
pub(super) async fn holidays(
    client: Client,
    Query(parameters): Query<Vec<(String, String)>>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let file = receive(&client, &headers, body, ics::MAX_BYTES).await?;
    assign_days(&client, file, &Parameters(parameters)).await
}

async fn add_rules(client: &Client, file: Vec<u8>, given: &Parameters) -> HttpResult {
    let defaults = Defaults {
        days: given.get("days").map(Into::into),
        sound: given.get("announce").map(Into::into),
        rooms: given.all("room").map(Into::into).collect(),
    };
    let (table, _) = work::table(client).await?;
    let zone_warning = unadopted_zone(&table, given.get("zone"));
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
        replaces: given.is_on("replace"),
        zone: Some(first_zone(given.get("zone"))),
    };
    work::edit(client, given.get("id"), edit, sheet.warnings).await
}

async fn assign_days(client: &Client, file: Vec<u8>, given: &Parameters) -> HttpResult {
    let day_type: DayType = given.get("type").unwrap_or("holiday").parse()?;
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
    work::edit(client, given.get("id"), edit, read.warnings).await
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

impl Parameters {
    fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        let named = self.0.iter().filter(move |(key, _)| key == name);
        named
            .map(|(_, value)| value.as_str())
            .filter(|value| !value.is_empty())
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.all(name).next()
    }

    /// Whether a switch is present, and not set to a word for off.
    fn is_on(&self, name: &str) -> bool {
        self.0
            .iter()
            .any(|(key, value)| key == name && is_on(Some(value)))
    }
}
