//! The commands for special days: `schedule day` and `schedule no-bells`.

use std::collections::BTreeSet;
use std::str::FromStr;

use jiff::civil::Date;

use super::requests::{edit, refusal, report};
use super::tables;
use crate::base::error::AppError;
use crate::features::site::commands::note_replacement;
use crate::features::timetable::routes::commands::{AssignDays, Silence, UnassignDays, Words};
use crate::network::client::CommandClient;
use lanradio_timetable::{Days, Refusal, parse_date};

/// A day, by the site's clock.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Day {
    Today,
    Tomorrow,
    On(Date),
}

impl FromStr for Day {
    type Err = Refusal;

    fn from_str(word: &str) -> Result<Day, Refusal> {
        match word.to_lowercase().as_str() {
            "today" => Ok(Day::Today),
            "tomorrow" => Ok(Day::Tomorrow),
            _ => parse_date(word).map(Day::On),
        }
    }
}

/// Gives days a type. Each of `days` is a [`Day`], a range of dates, or weekdays.
pub(super) fn assign(
    client: &mut CommandClient<'_>,
    day_type: String,
    days: Vec<String>,
    label: Option<String>,
) -> Result<(), AppError> {
    let days = with_dates(client, days)?;
    let note = format!("assigned the day type {day_type} to {}", days.join(", "));
    let command = AssignDays {
        instead_of: None,
        r#type: day_type,
        days: Words::Many(days),
        label,
    };
    let done = edit(client, &command)?;
    client.note(&note);
    note_replacement(done.replaced, "the type that they had", client);
    Ok(())
}

/// Undoes [`assign`]. Nothing changes unless all of the days have a type.
pub(super) fn unassign(client: &mut CommandClient<'_>, all: Vec<String>) -> Result<(), AppError> {
    let special = report(client)?.special_days;
    let mut assigned = BTreeSet::new();
    for word in with_dates(client, all)? {
        let days = word.parse::<Days>().map_err(refusal)?.to_string();
        if !special.iter().any(|day| day.days == days) {
            return Err(refusal(format!(
                "no day type is assigned to exactly {days}; lanradio schedule day lists the special days"
            )));
        }
        assigned.insert(days);
    }
    for days in assigned {
        let note = format!("removed the day type of {days}");
        let days = Words::One(days);
        edit(client, &UnassignDays { days })?;
        client.note(&note);
    }
    Ok(())
}

/// Silences the bells of a day, or restores them if `is_on` is false.
pub(super) fn silence(
    client: &mut CommandClient<'_>,
    day: Day,
    is_on: bool,
) -> Result<(), AppError> {
    let date = date_of(client, day)?;
    let command = Silence {
        date: Some(date),
        on: is_on,
    };
    edit(client, &command)?;
    let date = tables::date(date);
    let note = if is_on {
        format!("no bells ring on {date}; --undo restores them")
    } else {
        format!("the bells ring as usual on {date}")
    };
    client.note(&note);
    Ok(())
}

/// Replaces "today" and "tomorrow" with their dates.
fn with_dates(client: &mut CommandClient<'_>, words: Vec<String>) -> Result<Vec<String>, AppError> {
    let with_date = |word: String| match word.parse() {
        Ok(day) => date_of(client, day).map(|date| date.to_string()),
        Err(_) => Ok(word),
    };
    words.into_iter().map(with_date).collect()
}

/// The date of a day, by the site's clock.
pub(super) fn date_of(client: &mut CommandClient<'_>, day: Day) -> Result<Date, AppError> {
    let date = match day {
        Day::Today => report(client)?.today,
        Day::Tomorrow => report(client)?.today.and_then(|date| date.tomorrow().ok()),
        Day::On(date) => Some(date),
    };
    date.ok_or_else(|| {
        refusal("no clock can be trusted, so the site does not know today's date; give a date, or see lanradio schedule time")
    })
}
