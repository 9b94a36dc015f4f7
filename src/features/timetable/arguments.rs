//! Rules and time zones, as the API takes them and the command line sends them.

use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use super::abbreviations;
use crate::api::error::{RequestError, invalid};
use lanradio_core::wording::Wording;
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::Timetable;
use lanradio_timetable::states::MusicKind;
use lanradio_timetable::{Action, Rule, When};

/// The fields that describe a rule.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct RuleFields {
    /// The rule's days and times.
    #[cfg_attr(test, schemars(example = &"mon-fri 08:00"))]
    pub(crate) when: String,
    /// The sound that the rule plays.
    pub(crate) announce: Option<String>,
    /// The name of the music that the rule plays. Without `play_kind`, it may begin with a kind, as in `album:Green Door`.
    pub(crate) play: Option<String>,
    /// What `play` names: `playlist`, `radio`, `folder`, `album`, `artist`, `genre`, `year` or `song`. By default, the node works that out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) play_kind: Option<String>,
    /// The volume, in per cent: alone, or for the rule's music.
    pub(crate) volume: Option<u16>,
    /// How long the music takes to rise from silence, or a volume alone to arrive: up to an hour, as in `45s` or `2m`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) ramp: Option<String>,
    /// Whether the music plays in random order.
    #[serde(default)]
    pub(crate) shuffle: bool,
    /// The rooms that the rule addresses; empty for all.
    #[serde(default)]
    pub(crate) rooms: Vec<String>,
    /// The rule's station; empty for the main station.
    pub(crate) station: Option<String>,
    /// What people call the rule.
    pub(crate) label: Option<String>,
    /// Whether the rule is in force.
    pub(crate) enabled: Option<bool>,
}

impl RuleFields {
    /// Builds the rule that these fields describe.
    ///
    /// # Errors
    /// If they describe no valid rule.
    pub(crate) fn to_rule(&self) -> Result<Rule, RequestError> {
        let when: When = self.when.parse()?;
        let station = self.station.as_deref().map(|name| match name.trim() {
            "-" | "–" => "",
            name => name,
        });
        let ramp = self.ramp.as_deref().map(str::parse).transpose()?;
        let rule = |action, station: Option<&str>| Rule {
            ramp,
            rooms: self.rooms.iter().map(|room| room.trim().into()).collect(),
            station: station.map(Into::into),
            label: self.label.as_deref().unwrap_or_default().trim().into(),
            is_enabled: self.enabled.unwrap_or(true),
            ..Rule::new(when.clone(), action)
        };
        let kind: Option<MusicKind> = self.play_kind.as_deref().map(str::parse).transpose()?;
        let play = |music: &str| {
            let action = Action::Play {
                music: music.trim().into(),
                shuffle: self.shuffle,
            };
            match kind {
                Some(_) => Rule {
                    music_kind: kind,
                    ..rule(action, station)
                },
                None => rule(action, station).with_typed_kind(),
            }
        };
        let rule = match (&self.announce, &self.play, self.volume) {
            (Some(sound), None, None) => rule(Action::Announce(sound.trim().into()), station),
            (None, Some(music), music_volume) => Rule {
                music_volume,
                ..play(music)
            },
            (None, None, Some(percent)) => rule(Action::Volume(percent), station),
            (None, None, None) => {
                return Err(invalid("a rule needs one of announce, play and volume"));
            }
            (Some(_), ..) => {
                return Err(invalid(
                    "a rule with announce cannot have play or volume; add a second rule for that",
                ));
            }
        };
        rule.check()?;
        Ok(rule)
    }
}

/// The time zone with this IANA name.
///
/// # Errors
/// If there is none.
pub(crate) fn zone(name: &str) -> Result<TimeZone, RequestError> {
    let zone = crate::features::timetable::find_zone(name.trim());
    zone.filter(|zone| zone.iana_name().is_some())
        .ok_or_else(|| {
            let example =
                abbreviations::likely_zone(name).unwrap_or("Europe/Berlin or America/New_York");
            invalid(format!(
                "there is no time zone named {name}; use a name such as {example}"
            ))
        })
}

/// The zone that a site without one adopts: the client's if that is known here, or else this computer's.
pub(crate) fn first_zone(client: Option<&str>) -> TimeZone {
    let known = |name: &str| zone(name).ok();
    let own = || known(&lanradio_sys::clock::zone_name()?);
    client.and_then(known).or_else(own).unwrap_or(TimeZone::UTC)
}

/// The warning for a client whose zone a site without one cannot adopt.
pub(crate) fn unadopted_zone(table: &Timetable, client: Option<&str>) -> Option<Wording> {
    let name = client.filter(|name| table.zone_name.is_none() && zone(name).is_err())?;
    let name = sanitize(name);
    let adopted = first_zone(None);
    let adopted = adopted.iana_name().unwrap_or("UTC");
    Some(Wording::with_command(
        format!(
            "your time zone, {name}, is unknown here, so the timetable uses {adopted}; choose the right one on the Timetable tab"
        ),
        ", or with lanradio schedule zone",
    ))
}
