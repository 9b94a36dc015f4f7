//! The commands for the timetable's days, clock and sounds, and for the alarm.

use jiff::Timestamp;
use jiff::civil::Date;
use serde::{Deserialize, Serialize};

use super::work::{self, TIMETABLE, edit};
use crate::api::command::{Command, Context, Ignored, commands};
use crate::api::error::invalid;
use crate::api::http::response::HttpResult;
use crate::features::timetable::abbreviations;
use crate::features::timetable::arguments::zone;
use crate::features::timetable::report::Done;
use crate::features::timetable::request::{EditTimetable, SetTime, TimeSet};
use crate::network::neighbours::is_own;
use lanradio_timetable::{Alarm, DayType, Edit, SpecialDay};

const ALARM_SOUND: &str = "siren";
const ALARM_VOLUME: u16 = 100;

commands! {
    TIMETABLE;
    "/api/v1/schedule/day" => AssignDays,
    "/api/v1/schedule/remove-day" => UnassignDays,
    "/api/v1/schedule/silence" => Silence,
    "/api/v1/schedule/zone" => SetZone,
    "/api/v1/schedule/time" => SetClock,
    "/api/v1/schedule/remove-sound" => RemoveSound,
    "/api/v1/alarm" => StartAlarm,
    "/api/v1/alarm/clear" => ClearAlarm,
}

/// A single string, or a list of strings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(untagged, expecting = "days must be a text, or a list of texts")]
pub(crate) enum Words {
    One(String),
    Many(Vec<String>),
}

impl Words {
    fn as_slice(&self) -> &[String] {
        match self {
            Words::One(word) => std::slice::from_ref(word),
            Words::Many(words) => words,
        }
    }
}

/// Assign a day type to days.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct AssignDays {
    /// A weekday, a date or a range such as `2027-03-01..2027-03-05`, or a list of them.
    pub(crate) days: Words,
    /// A day type, such as `holiday`.
    pub(crate) r#type: String,
    /// What people call the days.
    pub(crate) label: Option<String>,
    /// The special day that this one replaces: its `id`, which this one keeps, or its days as the timetable lists them.
    pub(crate) instead_of: Option<String>,
}

impl Command for AssignDays {
    type Request = EditTimetable;
    type Response = Done;

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        let day_type: DayType = self.r#type.parse()?;
        let mut assigned = Vec::new();
        for days in self.days.as_slice() {
            assigned.push(SpecialDay {
                days: days.parse()?,
                day_type: day_type.clone(),
                label: self.label.as_deref().unwrap_or_default().trim().into(),
            });
        }
        if assigned.is_empty() {
            return Err(invalid("day needs days"));
        }
        let change = match self.instead_of {
            Some(former) => Edit::ChangeDay(former.parse()?, assigned),
            None => Edit::AssignDays(assigned),
        };
        edit(&cx, change, None).await
    }
}

/// Remove a special day.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct UnassignDays {
    /// Its `id`, or its weekday, date or range as the timetable lists it.
    pub(crate) days: Words,
}

impl Command for UnassignDays {
    type Request = EditTimetable;
    type Response = Done;
    const IGNORED: &[Ignored] = &[Ignored::Any(&["type", "label"])];

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        let [days] = self.days.as_slice() else {
            return Err(invalid("remove-day needs the days of one special day"));
        };
        edit(&cx, Edit::UnassignDays(days.parse()?), None).await
    }
}

/// Turn a day's bells off or on.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Silence {
    /// Whether the day is silent, in all rooms.
    pub(crate) on: bool,
    /// The day; by default, today.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::Date>"))]
    pub(crate) date: Option<Date>,
}

impl Command for Silence {
    type Request = EditTimetable;
    type Response = Done;

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        let (_, today) = work::table(&cx.client).await?;
        let Some(date) = self.date.or(today) else {
            return Err(invalid(
                "silence needs a date, because no clock can be trusted",
            ));
        };
        edit(&cx, Edit::Silence(date, self.on), None).await
    }
}

/// Set the site's time zone.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetZone {
    /// An IANA time zone.
    pub(crate) zone: String,
}

impl Command for SetZone {
    type Request = EditTimetable;
    type Response = Done;
    const IGNORED: &[Ignored] = &[Ignored::Any(&["label"])];

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        let zone = zone(&self.zone)?;
        let condition = zone.iana_name().and_then(abbreviations::condition);
        edit(&cx, Edit::Zone(zone), condition.map(|one| one.warning())).await
    }
}

/// Set the site's time.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetClock {
    /// The time, in milliseconds since 1970.
    pub(crate) unix_ms: i64,
}

impl Command for SetClock {
    type Request = SetTime;
    type Response = TimeSet;
    const IGNORED: &[Ignored] = &[Ignored::Any(&["label"])];

    async fn handle(self, cx: Context<SetTime>) -> HttpResult<TimeSet> {
        let time = Timestamp::from_millisecond(self.unix_ms)
            .map_err(|_| invalid("time needs unix_ms: milliseconds since 1970"))?;
        let from = cx.client.caller().device().to_canonical();
        let client = (!is_own(from)).then_some(from);
        cx.send(SetTime { time, client }).await
    }
}

/// Remove a stored sound.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct RemoveSound {
    /// The sound's name.
    pub(crate) name: String,
}

impl Command for RemoveSound {
    type Request = EditTimetable;
    type Response = Done;
    const IGNORED: &[Ignored] = &[Ignored::Any(&["label"])];

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        edit(&cx, Edit::RemoveSound(self.name), None).await
    }
}

/// Start the alarm.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct StartAlarm {
    /// The alarm's sound; by default, `siren`.
    pub(crate) sound: Option<String>,
    /// Its volume in every room, in per cent.
    pub(crate) volume: Option<u16>,
}

impl Command for StartAlarm {
    type Request = EditTimetable;
    type Response = Done;
    const IGNORED: &[Ignored] = &[
        Ignored::Any(&["label"]),
        Ignored::If("enabled", true),
        Ignored::If("on", true),
    ];

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        let alarm = Alarm {
            sound: self.sound.unwrap_or_else(|| ALARM_SOUND.into()),
            volume: self.volume.unwrap_or(ALARM_VOLUME),
            start_us: 0,
        };
        edit(&cx, Edit::Alarm(Some(alarm)), None).await
    }
}

/// End the alarm.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ClearAlarm {}

impl Command for ClearAlarm {
    type Request = EditTimetable;
    type Response = Done;
    const IGNORED: &[Ignored] = &[
        Ignored::Any(&["label", "sound", "volume"]),
        Ignored::If("enabled", false),
        Ignored::If("on", false),
    ];

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        edit(&cx, Edit::Alarm(None), None).await
    }
}
