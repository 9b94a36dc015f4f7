//! The commands for the timetable's rules.

use serde::{Deserialize, Serialize};

use super::work::{self, TIMETABLE, VALUES, edit};
use crate::api::command::{Command, Context, Group, Ignored, commands};
use crate::api::error::invalid;
use crate::api::http::arguments::fields_of;
use crate::api::http::response::HttpResult;
use crate::api::request;
use crate::features::library::request::Added;
use crate::features::timetable::arguments::{RuleFields, first_zone, unadopted_zone};
use crate::features::timetable::report::Done;
use crate::features::timetable::request::{EditTimetable, Trial, TryRule};

use lanradio_core::wording::Wording;
use lanradio_timetable::{Edit, Rule, RuleId};

/// These commands name their rules by id, so a rule's label or music selects nothing.
const RULES: Group = Group {
    ignored: &[VALUES, Ignored::Any(&["label", "announce", "play"])],
    ..TIMETABLE
};

commands! {
    RULES;
    "/api/v1/schedule/add" => AddRule,
    "/api/v1/schedule/change" => ChangeRule,
    "/api/v1/schedule/remove" => RemoveRules,
    "/api/v1/schedule/enable" => EnableRules,
    "/api/v1/schedule/disable" => DisableRules,
    "/api/v1/schedule/try" => TryNow,
}

/// Add a rule.
///
/// Give `announce`, `play` or `volume`. With `play`, a `volume` is that of the music.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct AddRule {
    #[serde(flatten)]
    pub(crate) fields: RuleFields,
    /// An IANA time zone, which a site without one adopts; by default, the node's own.
    pub(crate) zone: Option<String>,
}

impl Command for AddRule {
    type Request = EditTimetable;
    type Response = Done;

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        let rule = self.fields.to_rule()?;
        let (table, _) = work::table(&cx.client).await?;
        if !rule.rooms.is_empty() && rule.station.as_ref().is_some_and(|name| !name.is_empty()) {
            return Err(invalid(
                "give either rooms or station; a named room is addressed on any station",
            ));
        }
        // Only an import may introduce a day type. Here, an unknown one is a typo.
        table.check_day_type(&rule)?;
        let zone = self.zone.as_deref();
        let addition = Edit::AddRules {
            rules: vec![rule],
            replaces: false,
            zone: Some(first_zone(zone)),
        };
        edit(&cx, addition, unadopted_zone(&table, zone)).await
    }

    fn fields() -> Vec<&'static str> {
        [fields_of::<RuleFields>(), &["zone"]].concat()
    }
}

/// Replace a rule.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ChangeRule {
    /// The rule's id.
    rule: String,
    #[serde(flatten)]
    fields: RuleFields,
}

impl Command for ChangeRule {
    type Request = EditTimetable;
    type Response = Done;

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        let rule = self.fields.to_rule()?;
        let id = self.rule.parse()?;
        edit(&cx, Edit::ChangeRule(Rule { id, ..rule }), None).await
    }

    fn fields() -> Vec<&'static str> {
        [&["rule"], fields_of::<RuleFields>()].concat()
    }
}

/// Remove rules.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct RemoveRules {
    /// The ids of rules.
    pub(crate) rules: Vec<String>,
}

impl Command for RemoveRules {
    type Request = EditTimetable;
    type Response = Done;

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        let ids = parse_ids(&self.rules)?;
        edit(&cx, Edit::RemoveRules(ids), None).await
    }
}

/// Enable rules.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct EnableRules {
    /// The ids of rules.
    pub(crate) rules: Vec<String>,
}

impl Command for EnableRules {
    type Request = EditTimetable;
    type Response = Done;
    const IGNORED: &[Ignored] = &[Ignored::If("enabled", true), Ignored::If("on", true)];

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        edit(&cx, Edit::EnableRules(parse_ids(&self.rules)?, true), None).await
    }
}

/// Disable rules.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct DisableRules {
    /// The ids of rules.
    pub(crate) rules: Vec<String>,
}

impl Command for DisableRules {
    type Request = EditTimetable;
    type Response = Done;
    const IGNORED: &[Ignored] = &[Ignored::If("enabled", false), Ignored::If("on", false)];

    async fn handle(self, cx: Context<EditTimetable>) -> HttpResult<Done> {
        let ids = parse_ids(&self.rules)?;
        edit(&cx, Edit::EnableRules(ids, false), None).await
    }
}

/// Carry out a rule now.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct TryNow {
    /// A rule's id.
    pub(crate) rule: String,
    /// For music: whether the waiting wishes stay, and play after the first song.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) keep_wishes: bool,
}

/// The response to [`TryNow`], for each kind of rule.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(inline))]
#[serde(untagged)]
pub(crate) enum Tried {
    Bell(BellTried),
    Music(Added),
    Volume(request::Done),
}

/// The response to `try` for a bell.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct BellTried {
    /// Always true.
    applied: bool,
    /// Always true.
    done: bool,
    /// The rooms in which the bell rings.
    rooms: Vec<String>,
    /// Always false.
    stored: bool,
    /// Sentences about the addressed rooms in which it does not ring.
    #[serde(flatten, with = "crate::api::warnings")]
    #[cfg_attr(test, schemars(with = "crate::api::warnings::Warnings"))]
    warnings: Vec<Wording>,
}

impl Command for TryNow {
    type Request = TryRule;
    type Response = Tried;
    const REFUSED: &[&str] = &["volume", "announce", "play"];

    async fn handle(self, cx: Context<TryRule>) -> HttpResult<Tried> {
        let request = TryRule {
            keep_wishes: self.keep_wishes,
            number: cx.number,
            rule: self.rule.parse()?,
        };
        Ok(match cx.send(request).await? {
            Trial::Bell { rooms, warnings } => Tried::Bell(BellTried {
                applied: true,
                done: true,
                rooms,
                stored: false,
                warnings,
            }),
            Trial::Music(added) => Tried::Music(added),
            Trial::Volume => Tried::Volume(request::Done::PLAIN),
        })
    }
}

fn parse_ids(ids: &[String]) -> HttpResult<Vec<RuleId>> {
    if ids.is_empty() {
        return Err(invalid(
            "rules is empty; give ids from GET /api/v1/schedule",
        ));
    }
    ids.iter().map(|id| Ok(id.parse()?)).collect()
}
