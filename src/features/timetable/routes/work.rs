//! Helpers for the timetable's routes: requests to the node, and work that is too slow for the server's thread.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::response::Response;
use jiff::civil::Date;
use serde::Serialize;
use tokio::sync::Semaphore;

use crate::api::command::{Context, Group, Ignored};
use crate::api::endpoint::Timeout;
use crate::api::error::RequestError;
use crate::api::http::client::RouteClient;
use crate::api::http::response::json;
use crate::features::timetable::report::{Done, Event};
use crate::features::timetable::request::{EditTimetable, GetTimetable};
use crate::features::timetable::situation::{Confirmed, zone_of};
use crate::features::timetable::{problems, warnings};
use crate::reporting::monitor::problem::Condition;
use lanradio_core::site::Guard;
use lanradio_core::wording::Wording;
use lanradio_timetable::{Edit, Rule, Timetable};

/// The values of the timetable's commands that could select no rule, day or room.
pub(super) const VALUES: Ignored = Ignored::Any(&["shuffle", "play_kind", "volume", "zone"]);

/// What the timetable's commands share. A body may hold the ids of all rules.
pub(super) const TIMETABLE: Group = Group {
    timeout: Timeout::Slow,
    max_bytes: Some(64 << 10),
    ignored: &[VALUES],
};

/// Limits the blocking threads that work for clients at a time. Further requests wait.
static WORKERS: Semaphore = Semaphore::const_new(2);

/// The kind of an edit, which determines the warnings that apply to it.
pub(super) enum Concern {
    Rules,
    Days(Option<lanradio_timetable::DayType>),
    Alarm,
    Nothing,
}

/// The timetable, and today's date if the time is trusted.
pub(super) async fn table(
    client: &RouteClient,
) -> Result<(Arc<Timetable>, Option<Date>), RequestError> {
    let (table, now) = client.call(GetTimetable).await?;
    let today = now.map(|now| zone_of(&table).to_datetime(now).date());
    Ok((table, today))
}

/// Makes a command's edit, with a warning of its own.
pub(super) async fn edit(
    cx: &Context<EditTimetable>,
    edit: Edit,
    warning: Option<Wording>,
) -> Result<Done, RequestError> {
    apply(
        &cx.client,
        cx.number,
        cx.guard,
        edit,
        Vec::from_iter(warning),
    )
    .await
}

/// Makes the edit with this `number`, once, and answers when the site has confirmed it. `notes` come before the other warnings.
pub(super) async fn apply(
    client: &RouteClient,
    number: u64,
    guard: Guard,
    edit: Edit,
    notes: Vec<Wording>,
) -> Result<Done, RequestError> {
    let concern = Concern::of(&edit);
    let edit = Box::new(edit);
    let confirmed = client
        .call(EditTimetable {
            number,
            edit,
            guard,
        })
        .await?;
    let is_quick = matches!(concern, Concern::Alarm | Concern::Nothing);
    let answer = move || {
        let mut done = done(&confirmed, &concern);
        done.warnings.splice(..0, notes);
        done
    };
    if is_quick {
        // The alarm's answer must not wait behind other clients.
        Ok(answer())
    } else {
        off_thread(answer).await
    }
}

/// Runs `work` on a blocking thread, as soon as `WORKERS` has a permit.
pub(super) async fn off_thread<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, RequestError> {
    let permit = WORKERS.acquire().await;
    let done = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        work()
    });
    done.await
        .map_err(|_| RequestError::Internal("a thread has failed"))
}

pub(super) async fn json_off_thread<T: Serialize>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<Response, RequestError> {
    off_thread(move || json(&work())).await
}

impl Concern {
    fn of(edit: &Edit) -> Concern {
        match edit {
            Edit::AddRules { .. } | Edit::ReplaceTypes { .. } | Edit::ChangeRule(_) => {
                Concern::Rules
            }
            Edit::AssignDays(days) | Edit::ChangeDay(_, days) => {
                Concern::Days(days.first().map(|day| day.day_type.clone()))
            }
            Edit::ChangeDays(_) => Concern::Days(None),
            Edit::Alarm(Some(_)) => Concern::Alarm,
            _ => Concern::Nothing,
        }
    }
}

fn done(confirmed: &Confirmed, concern: &Concern) -> Done {
    let edited = &confirmed.edited;
    let situation = &confirmed.situation;
    let table = &situation.table;
    let ids = BTreeSet::from_iter(&edited.rules);
    let is_edited = |rule: &Rule| ids.contains(&rule.id);
    let rules: Vec<_> = table.rules.iter().filter(|rule| is_edited(rule)).collect();
    let mut done = Done {
        done: true,
        applied: confirmed.confirmation.is_applied,
        stored: confirmed.confirmation.is_stored,
        change: confirmed.confirmation.change,
        replaced: confirmed.confirmation.has_replaced,
        warnings: edited.warnings.clone(),
        rules: edited.rules.iter().map(ToString::to_string).collect(),
        added: edited.added,
        removed: edited.removed,
        others: table.rules.len() - rules.len(),
        zone: table.zone_name.clone(),
        ..Done::default()
    };

    match concern {
        Concern::Rules => {
            done.next = Event::next(situation, is_edited);
            let is_due = done.next.is_some() || !rules.iter().any(|rule| rule.is_enabled);
            let never = (!is_due && situation.trusted_time().is_some())
                .then(|| warnings::of_idle_rules(&rules));
            let open = (!situation.has_passphrase).then(|| {
                Wording::with_command("the site has no passphrase, so anybody on this network can change the timetable", "; create one with lanradio key")
            });
            if let [rule] | [rule, _] = rules[..] {
                done.warnings.extend(warnings::of_new_rule(situation, rule));
                done.warnings.extend(warnings::of_special_days(table, rule));
            }
            let conditions = problems::of_rules(situation, &rules);
            done.warnings
                .extend(conditions.iter().map(Condition::warning));
            done.warnings.extend([never, open].into_iter().flatten());
        }
        Concern::Days(day_type) => {
            let silent = day_type
                .as_ref()
                .and_then(|name| warnings::of_day_type(table, name));
            done.warnings.extend(silent);
        }
        Concern::Alarm => done.warnings.extend(
            problems::of_alarm(&situation.view)
                .into_iter()
                .map(Wording::from),
        ),
        Concern::Nothing => {}
    }
    done
}
