//! The commands of the timetable and the alarm, with their arguments as a JSON body.

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
use jiff::Timestamp;

use super::super::commands::{json_body, number};
use super::super::{Client, RequestKind, refused};
use super::work;
use crate::control::error::RequestError;
use crate::control::timetable::arguments::{
    Arguments, Words, first_zone, invalid, unadopted_zone, zone,
};
use crate::control::timetable::request::TimetableRequest;
use crate::control::timetable::warnings;
use lanradio_timetable::{Alarm, DayType, Edit, Rule, RuleId, SpecialDay};

/// The longest body: enough for the ids of all rules.
const MAX_BYTES: usize = 64 << 10;
const COMMANDS: &str = "add, change, remove, enable, disable, try, zone, day, remove-day, silence, remove-sound, time, import, holidays, sounds";
const ALARM_SOUND: &str = "siren";
const ALARM_VOLUME: u16 = 100;

/// `POST /api/v1/schedule/{command}`.
pub(super) async fn command(
    State(client): State<Client>,
    Path(name): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Response> {
    let given = arguments(&client, &headers, body).await?;
    Ok(carry_out(&client, &name, given).await.into_response())
}

/// `POST /api/v1/alarm`.
pub(super) async fn alarm(
    State(client): State<Client>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Response> {
    let given = arguments(&client, &headers, body).await?;
    let alarm = Edit::Alarm(Some(Alarm {
        sound: given.sound.unwrap_or_else(|| ALARM_SOUND.into()),
        volume: given.volume.unwrap_or(ALARM_VOLUME),
        start_us: 0,
    }));
    let done = work::edit(&client, given.id.as_deref(), alarm, Vec::new()).await;
    Ok(done.into_response())
}

/// `POST /api/v1/alarm/clear`.
pub(super) async fn clear_alarm(
    State(client): State<Client>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Response> {
    let given = arguments(&client, &headers, body).await?;
    let done = work::edit(&client, given.id.as_deref(), Edit::Alarm(None), Vec::new()).await;
    Ok(done.into_response())
}

async fn arguments(
    client: &Client,
    headers: &HeaderMap,
    body: Body,
) -> Result<Arguments, Response> {
    match json_body(client, headers, body, MAX_BYTES).await {
        Ok(bytes) if bytes.is_empty() => Ok(Arguments::default()),
        Ok(bytes) => {
            serde_json::from_slice(&bytes).map_err(|error| refused(400, &error.to_string()))
        }
        Err((status, why)) => Err(refused(status, &why)),
    }
}

async fn carry_out(
    client: &Client,
    command: &str,
    mut given: Arguments,
) -> Result<Response, RequestError> {
    if command == "silence" && given.date.is_none() {
        given.date = work::table(client).await?.1;
    }
    let request = match command {
        "try" => TimetableRequest::Try {
            number: number(given.id.as_deref()).map_err(invalid)?,
            rule: rule_id(command, &given)?,
        },
        "time" => {
            let time = given.unix_ms.map(Timestamp::from_millisecond);
            let time = time.and_then(Result::ok);
            TimetableRequest::SetTime(needs(command, "unix_ms: milliseconds since 1970", time)?)
        }
        _ => {
            let edit = edit(command, &given)?;
            let notes = review(client, &edit, given.zone.as_deref()).await?;
            return work::edit(client, given.id.as_deref(), edit, notes).await;
        }
    };
    Ok(client.content(RequestKind::Timetable(request)).await)
}

/// Checks an edit against the current timetable, and returns the warnings.
async fn review(
    client: &Client,
    edit: &Edit,
    client_zone: Option<&str>,
) -> Result<Vec<String>, RequestError> {
    match edit {
        // Only an import may introduce a day type. Here, an unknown one is a typo.
        Edit::AddRules { rules, .. } => {
            let (table, _) = work::table(client).await?;
            rules
                .iter()
                .try_for_each(|rule| table.check_day_type(rule))?;
            Ok(Vec::from_iter(unadopted_zone(&table, client_zone)))
        }
        Edit::RemoveRules(ids) | Edit::EnableRules(ids, false) => {
            let (table, now) = work::table_at(client).await?;
            let warning = now.and_then(|now| warnings::of_ended_rules(&table, now, ids));
            Ok(Vec::from_iter(warning))
        }
        _ => Ok(Vec::new()),
    }
}

fn edit(command: &str, given: &Arguments) -> Result<Edit, RequestError> {
    let ids = || {
        let ids = (!given.rules.is_empty()).then_some(&given.rules);
        let ids = needs(command, "rules: a list of ids", ids)?.iter();
        ids.map(|id| Ok(id.parse()?))
            .collect::<Result<Vec<RuleId>, RequestError>>()
    };
    let days = given.days.as_ref().map_or(&[][..], Words::as_slice);
    Ok(match command {
        "add" => Edit::AddRules {
            rules: given.to_rules()?,
            replaces: false,
            zone: Some(first_zone(given.zone.as_deref())),
        },
        "change" => match <[Rule; 1]>::try_from(given.to_rules()?) {
            Ok([rule]) => Edit::ChangeRule(Rule {
                id: rule_id(command, given)?,
                ..rule
            }),
            Err(_) => {
                return Err(invalid(
                    "a rule has either play or volume; add a second rule",
                ));
            }
        },
        "remove" => Edit::RemoveRules(ids()?),
        "enable" | "disable" => Edit::EnableRules(ids()?, command == "enable"),
        "zone" => Edit::Zone(zone(needs(command, "a zone", given.zone.as_deref())?)?),
        "day" => {
            let day_type: DayType = needs(command, "a type", given.r#type.as_ref())?.parse()?;
            needs(command, "days", days.first())?;
            let assigned = days.iter().map(|days| {
                Ok(SpecialDay {
                    days: days.parse()?,
                    day_type: day_type.clone(),
                    label: given.label.as_deref().unwrap_or_default().trim().into(),
                })
            });
            Edit::AssignDays(assigned.collect::<Result<_, RequestError>>()?)
        }
        "remove-day" => {
            let only = days.first().filter(|_| days.len() == 1);
            Edit::UnassignDays(needs(command, "the days of one special day", only)?.parse()?)
        }
        "silence" => Edit::Silence(
            needs(
                command,
                "a date, because no clock can be trusted",
                given.date,
            )?,
            needs(command, "on: true or false", given.on)?,
        ),
        "remove-sound" => Edit::RemoveSound(needs(command, "a name", given.name.clone())?),
        _ => {
            return Err(invalid(format!(
                "unknown command; the commands are {COMMANDS}"
            )));
        }
    })
}

fn rule_id(command: &str, given: &Arguments) -> Result<RuleId, RequestError> {
    let id = needs(
        command,
        "rule: an id from GET /api/v1/schedule",
        given.rule.as_ref(),
    )?;
    Ok(id.parse()?)
}

fn needs<T>(command: &str, what: &str, value: Option<T>) -> Result<T, RequestError> {
    value.ok_or_else(|| invalid(format!("{command} needs {what}")))
}
