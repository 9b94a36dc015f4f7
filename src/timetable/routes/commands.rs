//! The commands of the timetable and the alarm, with their arguments as a JSON body.

use axum::body::Body;
use axum::extract::Path;
use axum::http::HeaderMap;
use jiff::Timestamp;
use serde::Serialize;

use super::work;
#[cfg(test)]
use crate::api::description::Description;
#[cfg(test)]
use crate::api::endpoint::Endpoint;
use crate::api::error::RequestError;
use crate::api::http::body::arguments;
use crate::api::http::body::command_number;
use crate::api::http::client::Client;
use crate::api::http::response::{HttpResult, json};
use crate::api::request::Done;
use crate::network::neighbours::is_own;
use crate::timetable::arguments::{Arguments, Words, first_zone, invalid, unadopted_zone, zone};
#[cfg(test)]
use crate::timetable::report;
use crate::timetable::request::{GetTimetable, SetTime, Trial, TryRule};
use crate::timetable::{abbreviations, warnings};
use lanradio_timetable::{Alarm, DayType, Edit, Rule, RuleId, SpecialDay};

/// The longest body: enough for the ids of all rules.
const MAX_BYTES: usize = 64 << 10;
const COMMANDS: &str = "add, change, remove, enable, disable, try, zone, day, remove-day, silence, remove-sound, time, import, holidays, sounds";
const ALARM_SOUND: &str = "siren";
const ALARM_VOLUME: u16 = 100;

/// The response to `try` for a bell.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct BellTried {
    /// Always true.
    applied: bool,
    /// Always true.
    done: bool,
    /// The rooms in which the bell rings.
    rooms: Vec<String>,
    /// Always false.
    stored: bool,
    /// Sentences about the addressed rooms in which it does not ring.
    warnings: Vec<String>,
}

/// `POST /api/v1/schedule/{command}`.
pub(super) async fn command(
    client: Client,
    Path(name): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let mut given: Arguments = arguments(&client, &headers, body, MAX_BYTES).await?;
    if name == "silence" && given.date.is_none() {
        given.date = work::table(&client).await?.1;
    }
    match name.as_str() {
        "try" => try_rule(&client, &given).await,
        "time" => set_time(&client, &given).await,
        command => {
            let edit = edit(command, &given)?;
            let notes = review(&client, &edit, given.zone.as_deref()).await?;
            work::edit(&client, given.id.as_deref(), edit, notes).await
        }
    }
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description, endpoint: &Endpoint<Arguments, report::Done>) {
    let rule = [
        "announce",
        "play",
        "play_kind",
        "volume",
        "shuffle",
        "rooms",
        "station",
        "label",
        "enabled",
    ];
    api.command(endpoint, "add", "Add a rule")
        .details("Give `announce`, `play` or `volume`. The last two together make two rules.")
        .required(&["when"])
        .optional(&rule)
        .optional(&["zone"]);
    api.command(endpoint, "change", "Replace a rule")
        .required(&["rule", "when"])
        .optional(&rule);
    api.command(endpoint, "remove", "Remove rules")
        .required(&["rules"]);
    api.command(endpoint, "enable", "Enable rules")
        .required(&["rules"]);
    api.command(endpoint, "disable", "Disable rules")
        .required(&["rules"]);
    api.command(endpoint, "try", "Carry out a rule now")
        .required(&["rule"])
        .json::<BellTried>()
        .or_json::<crate::library::request::Added>()
        .or_json::<Done>();
    api.command(endpoint, "zone", "Set the site's time zone")
        .required(&["zone"]);
    api.command(endpoint, "day", "Assign a day type to days")
        .required(&["days", "type"])
        .optional(&["label"]);
    api.command(endpoint, "remove-day", "Remove a special day")
        .required(&["days"]);
    api.command(endpoint, "silence", "Turn a day's bells off or on")
        .required(&["on"])
        .optional(&["date"]);
    api.command(endpoint, "remove-sound", "Remove a stored sound")
        .required(&["name"]);
    api.command(endpoint, "time", "Set the site's time")
        .required(&["unix_ms"])
        .json::<crate::timetable::request::TimeSet>();
}

/// `POST /api/v1/alarm`.
pub(super) async fn alarm(client: Client, headers: HeaderMap, body: Body) -> HttpResult {
    let given: Arguments = arguments(&client, &headers, body, MAX_BYTES).await?;
    let alarm = Edit::Alarm(Some(Alarm {
        sound: given.sound.unwrap_or_else(|| ALARM_SOUND.into()),
        volume: given.volume.unwrap_or(ALARM_VOLUME),
        start_us: 0,
    }));
    work::edit(&client, given.id.as_deref(), alarm, Vec::new()).await
}

/// `POST /api/v1/alarm/clear`.
pub(super) async fn clear_alarm(client: Client, headers: HeaderMap, body: Body) -> HttpResult {
    let given: Arguments = arguments(&client, &headers, body, MAX_BYTES).await?;
    work::edit(&client, given.id.as_deref(), Edit::Alarm(None), Vec::new()).await
}

async fn try_rule(client: &Client, given: &Arguments) -> HttpResult {
    let request = TryRule {
        number: command_number(given.id.as_deref())?,
        rule: rule_id("try", given)?,
    };
    Ok(match client.call(request).await? {
        Trial::Bell { rooms, warnings } => json(&BellTried {
            applied: true,
            done: true,
            rooms,
            stored: false,
            warnings,
        }),
        Trial::Music(added) => json(&added),
        Trial::Volume => json(&Done::PLAIN),
    })
}

async fn set_time(client: &Client, given: &Arguments) -> HttpResult {
    let time = given
        .unix_ms
        .and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let time = needs("time", "unix_ms: milliseconds since 1970", time)?;
    let from = client.from.ip().to_canonical();
    let request = SetTime {
        time,
        client: (!is_own(from)).then_some(from),
    };
    client.call_for_json(request).await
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
            let (table, now) = client.call(GetTimetable).await?;
            let warning = now.and_then(|now| warnings::of_ended_rules(&table, now, ids));
            Ok(Vec::from_iter(warning))
        }
        Edit::Zone(zone) => {
            let condition = zone.iana_name().and_then(abbreviations::condition);
            Ok(Vec::from_iter(condition.map(|one| one.warning())))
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
