//! The timetable's part of the site's report. The timetable fills it in.

use serde::{Deserialize, Serialize};

use lanradio_wire::site::time::Source;

/// The timetable's part of the site's report.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(
    test,
    derive(schemars::JsonSchema),
    schemars(rename = "TimetableState")
)]
#[serde(default)]
pub struct Summary {
    /// Changes whenever the timetable does.
    pub revision: u32,
    /// The number of rules.
    pub rules: usize,
    /// The alarm; `None` unless it is on.
    pub alarm: Option<Alarm>,
    /// The state of the site's clock.
    pub clock: Trust,
}

impl Summary {
    /// Whether the site has rules, or the alarm is on.
    pub(crate) fn is_in_use(&self) -> bool {
        self.rules > 0 || self.alarm.is_some()
    }
}

/// The state of the site's clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "ClockState"))]
#[serde(default)]
pub struct Trust {
    /// Whether the time is reliable enough for bells to ring.
    pub trusted: bool,
    /// Where the time comes from.
    #[cfg_attr(test, schemars(with = "crate::api::schema::TimeSource"))]
    pub source: Source,
}

/// The alarm, while it is on.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct Alarm {
    /// The name of its sound.
    pub sound: String,
    /// Its volume, in per cent.
    pub volume: u16,
}

/// The opening hours of a station at this moment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "OpeningHours"))]
#[serde(default)]
pub struct Hours {
    /// The id of the rule whose music holds now; `None` outside the opening hours.
    pub rule: Option<String>,
    /// The name of that rule's music.
    pub music: Option<String>,
    /// Whether the station has that music. It is false while it has other music, or none.
    pub playing: bool,
    /// When a rule next starts or ends on the station, in RFC 3339 with the site's offset; `None` if none does for weeks.
    pub until: Option<String>,
}
