//! The queries and the responses of the imports of spreadsheets and calendars. `docs/openapi.json` lists their fields.

use jiff::civil::Date;
use serde::{Deserialize, Serialize};

use super::report::{Done, Rule, SpecialDay};
use lanradio_timetable::Timetable;
use lanradio_timetable::calendar_import::Plan;
use lanradio_timetable::ics::Doubt;

/// The query for a spreadsheet. Its rules get `days`, `announce` and `room` where they have none of their own.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(default))]
pub(crate) struct SheetQuery {
    /// A random number of up to 16 hexadecimal digits. A command that is repeated with the same id is carried out once.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::CommandId>"))]
    pub(crate) id: Option<String>,
    /// The days of the rules that name none.
    pub(crate) days: Option<String>,
    /// The sound of the rules that name none.
    pub(crate) announce: Option<String>,
    /// The rooms of the rules that name none. This parameter may be repeated.
    pub(crate) room: Vec<String>,
    /// The client's time zone, which a site without one adopts.
    pub(crate) zone: Option<String>,
    /// Whether to remove the rules that the spreadsheet lacks.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) replace: bool,
    /// Whether to remove only those of them whose day types the spreadsheet has.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) replace_types: bool,
    /// Whether to leave out the columns whose meaning is unknown, instead of refusing the file.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) ignore_unknown: bool,
    /// Whether to answer with a preview, and change nothing.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) dry_run: bool,
    /// The site's `revision` before the preview. If the import would overwrite a later change, the answer is `stale_revision`.
    pub(crate) revision: Option<u64>,
    /// Whether to answer `needs_confirmation` instead of having the `side_effects` that the preview lists.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) ask_first: bool,
    /// For a preview: a sound that the client will store before the import. This parameter may be repeated.
    pub(crate) new_sound: Vec<String>,
}

/// The query for a calendar.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(default))]
pub(crate) struct CalendarQuery {
    /// A random number of up to 16 hexadecimal digits. A command that is repeated with the same id is carried out once.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::CommandId>"))]
    pub(crate) id: Option<String>,
    /// The day type of the titles without a choice, or `ignore`. By default, that of the calendar's last import, unless it is `holiday`.
    /// A title that names a day type of the site gets that type. An import that leaves a title undecided is refused.
    pub(crate) r#type: Option<String>,
    /// A choice to remember: `TITLE=TYPE`, `TITLE=ignore`, or `TITLE=` to forget one. This parameter may be repeated.
    pub(crate) map: Vec<String>,
    /// `included` if the file's end dates are the last days of their events, or `excluded` if they are the days after. By default, the file decides.
    pub(crate) ends: Option<String>,
    /// The last day of the file's last event, if that has only a start.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::Date>"))]
    pub(crate) last_day: Option<String>,
    /// A name for the calendar. The import then replaces the earlier one with this name, and no other.
    pub(crate) calendar: Option<String>,
    /// The file's name, which helps to recognise a calendar that has none of its own.
    pub(crate) file: Option<String>,
    /// The client's time zone, which counts while the site has none.
    pub(crate) zone: Option<String>,
    /// Whether to answer with a preview, and change nothing.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) dry_run: bool,
    /// The site's `revision` before the preview. If the import would overwrite a later change, the answer is `stale_revision`.
    pub(crate) revision: Option<u64>,
    /// Whether to answer `needs_confirmation` instead of having the `side_effects` that the preview lists.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) ask_first: bool,
}

/// The response to the import of a spreadsheet, or to its preview.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct SheetImport {
    #[serde(flatten)]
    pub(crate) edit: Done,
    /// Sentences about what the timetable has already, and the import removes, hides or switches.
    pub(crate) side_effects: Vec<String>,
    /// The new rules, without their ids.
    pub(crate) added_rules: Vec<Rule>,
    /// The rules that the import removes.
    pub(crate) removed_rules: Vec<Rule>,
    /// The columns that `ignore_unknown` leaves out: their headings, or else their letters.
    pub(crate) unknown_columns: Vec<String>,
}

/// The response to the import of a calendar, or to its preview.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct CalendarImport {
    #[serde(flatten)]
    pub(crate) edit: Done,
    /// Sentences about what the timetable has already, and the import removes, hides or switches.
    pub(crate) side_effects: Vec<String>,
    /// The name under which the site knows the calendar.
    pub(crate) calendar: String,
    /// Whether it replaces an earlier import.
    pub(crate) known: bool,
    /// The day type of the titles without a choice, or `ignore`.
    pub(crate) r#type: String,
    /// The titles of its events, without the past ones.
    pub(crate) titles: Vec<CalendarTitle>,
    /// An event whose end date may or may not be its last day. The import is refused until `ends` settles that.
    pub(crate) unclear_end: Option<CalendarDoubt>,
    /// An event that has only a start. The import is refused until `last_day` gives its end.
    pub(crate) missing_end: Option<CalendarDoubt>,
    /// The school days that lose their bells.
    pub(crate) silenced: Vec<SilencedDays>,
    /// The days of the earlier import that are removed.
    pub(crate) removed_days: Vec<SpecialDay>,
}

/// What an import does with the events that have a title.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct CalendarTitle {
    /// The events' title.
    pub(crate) title: String,
    /// A day type, or `ignore`.
    pub(crate) r#type: String,
    /// Whether somebody has chosen that for this title.
    pub(crate) chosen: bool,
    /// Whether the import is refused until `map` or `type` settles this title. The preview shows what a holiday would do.
    pub(crate) undecided: bool,
    /// The dates and ranges of its events. There are none if the events are all faulty, cancelled or too short.
    pub(crate) days: Vec<String>,
}

/// An event whose last day the file leaves in doubt.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct CalendarDoubt {
    /// The event's title.
    pub(crate) title: String,
    /// Its end date in the file.
    #[cfg_attr(test, schemars(with = "crate::api::schema::Date"))]
    pub(crate) date: Date,
}

/// The dates that lose their bells to special days with the same label.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct SilencedDays {
    /// The label that they get.
    pub(crate) label: String,
    /// The day type that they get.
    pub(crate) r#type: String,
    /// The dates.
    #[cfg_attr(test, schemars(with = "Vec<crate::api::schema::Date>"))]
    pub(crate) dates: Vec<Date>,
}

impl CalendarImport {
    /// The response for `plan`, whose edit of `table` has had the result `edit`.
    pub(crate) fn new(plan: Plan, table: &Timetable, edit: Done) -> CalendarImport {
        let titles = plan.titles.into_iter().map(|one| CalendarTitle {
            title: one.title,
            r#type: one.choice.to_string(),
            chosen: one.is_chosen,
            undecided: one.is_undecided,
            days: one.days.iter().map(ToString::to_string).collect(),
        });
        let silenced = plan.silenced.into_iter().map(|one| SilencedDays {
            label: one.label,
            r#type: one.day_type.to_string(),
            dates: one.dates,
        });
        let doubt = |Doubt { title, date }| CalendarDoubt { title, date };
        CalendarImport {
            edit: Done {
                removed: plan.removed.len(),
                ..edit
            },
            side_effects: Vec::from_iter(plan.changes.side_effect(table, None)),
            calendar: plan.name,
            known: plan.is_known,
            r#type: plan.default.to_string(),
            titles: titles.collect(),
            unclear_end: plan.unclear_end.map(doubt),
            missing_end: plan.missing_end.map(doubt),
            silenced: silenced.collect(),
            removed_days: SpecialDay::list(&plan.removed, table),
        }
    }
}
