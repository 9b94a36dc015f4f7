//! A rule of the timetable: what happens, when and where.

mod music_kind;
mod pairs;

use std::borrow::Cow;
use std::fmt;
use std::mem::discriminant;
use std::str::FromStr;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::as_text::serde_as_text;
use crate::length::Length;
use crate::refusal::{Refusal, quoted};
use crate::when::{Times, When};
use lanradio_core::site::{MIN_ID_DIGITS, has_id, hash};
use lanradio_core::wording::{Wording, check_line};
use lanradio_wire::control::MAX_NAME_BYTES;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::room::MAX_VOLUME;
use lanradio_wire::site::{MAX_VALUE_BYTES, SpeakerId};
pub use music_kind::MusicKind;
pub(crate) use pairs::join_pairs;

/// The longest label of a rule or a special day.
pub const MAX_LABEL_BYTES: usize = 100;
/// The longest name of a sound.
pub const MAX_SOUND_NAME_BYTES: usize = 64;
const MAX_MUSIC_BYTES: usize = 300;
const MAX_RAMP: Length = Length(Duration::from_secs(3600));
/// Ends the name of the station of rules for chosen rooms, which must differ from the stations that people start for those rooms.
const OWN_STATION: &str = " (timetable)";

/// Identifies a rule for as long as it exists. It is displayed as six hexadecimal digits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RuleId(pub u32);

/// One rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rule {
    /// Assigned when the rule is added.
    pub id: RuleId,
    /// Its days and times.
    pub when: When,
    /// What it does.
    pub action: Action,
    /// What its music names, if that is known. It is not part of the action, whose hash must be the same as in release 0.1.2.
    pub music_kind: Option<MusicKind>,
    /// The volume of the rooms that play its music, in per cent. Like the kind, it is not part of the action.
    pub music_volume: Option<u16>,
    /// How long its music takes to rise from silence, or its volume to arrive.
    pub ramp: Option<Length>,
    /// The names or IDs of the rooms that it addresses. If empty, it addresses the rooms on `station`, or else all rooms.
    pub rooms: Vec<String>,
    /// The station that it addresses. An empty name means the unnamed station, which is also where music plays if this is `None`.
    pub station: Option<String>,
    /// A name for people, such as "Period 1". It may be empty.
    pub label: String,
    /// A disabled rule does nothing.
    pub is_enabled: bool,
    /// When it was last changed, if the site's time was known then.
    pub since: Option<Timestamp>,
    /// Since when it has been enabled with these times and rooms. Set only if a later change affected just its music, volume or sound.
    pub scheduled_since: Option<Timestamp>,
}

/// What a rule does.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    /// Rings the sound with this name.
    Announce(String),
    /// Plays music on repeat.
    Play {
        /// The name of a playlist, a radio, or something in the library.
        music: String,
        /// In random order.
        shuffle: bool,
    },
    /// Sets the volume, in per cent.
    Volume(u16),
}

/// A rule as the JSON in its field. The id is the field's row.
#[derive(Serialize, Deserialize)]
struct Stored {
    when: When,
    #[serde(rename = "do")]
    action: Action,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    rooms: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    station: Option<String>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    label: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    disabled: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    since_us: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    scheduled_us: Option<i64>,
    /// The row of the rule's sound. It takes precedence over the name, which two sounds may share.
    #[serde(skip_serializing_if = "Option::is_none")]
    sound_row: Option<u32>,
    /// The kind of the rule's music. It is text, so that a kind of a later release does not make the rule unreadable.
    #[serde(skip_serializing_if = "Option::is_none")]
    kind: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ramp: Option<Length>,
    /// The volume of the rule's music.
    #[serde(skip_serializing_if = "Option::is_none")]
    volume: Option<u16>,
    /// Marks a volume rule that is not half of a pair, however much it resembles a music rule.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    separate: bool,
}

impl Rule {
    /// An enabled rule for all rooms, which has no id yet.
    pub fn new(when: When, action: Action) -> Rule {
        Rule {
            id: RuleId::default(),
            when,
            action,
            music_kind: None,
            music_volume: None,
            ramp: None,
            rooms: Vec::new(),
            station: None,
            label: String::new(),
            is_enabled: true,
            since: None,
            scheduled_since: None,
        }
    }

    /// Checks that the rule's parts are consistent, and that it fits into a field of the document.
    ///
    /// # Errors
    /// If the rule is invalid or too long.
    pub fn check(&self) -> Result<(), Refusal> {
        self.check_parts()?;
        // It must still fit when it is disabled or gets another time.
        let longest = Rule {
            is_enabled: false,
            since: Some(Timestamp::MIN),
            scheduled_since: Some(Timestamp::MIN),
            ..self.clone()
        };
        if longest.to_stored(None).len() <= MAX_VALUE_BYTES {
            Ok(())
        } else {
            Err(Refusal::rule_too_long())
        }
    }

    /// True if the rule addresses a speaker in the room `name` that is tuned to `station`. `None` means that the speaker is off.
    pub fn addresses(&self, name: &str, id: SpeakerId, station: Option<&str>) -> bool {
        let is_tuned_to = |wanted: &str| station.is_some_and(|own| is_same_name(own, wanted));
        match (&self.rooms[..], &self.station, &self.action) {
            ([_, ..], ..) => self.rooms.iter().any(|room| Rule::names(room, name, id)),
            ([], Some(wanted), _) => is_tuned_to(wanted),
            ([], None, Action::Announce(_)) => station.is_some(),
            ([], None, Action::Play { .. }) => is_tuned_to(""),
            ([], None, Action::Volume(_)) => true,
        }
    }

    /// True if `room`, an entry in a rule's rooms, refers to the speaker with this name and ID.
    pub fn names(room: &str, name: &str, id: SpeakerId) -> bool {
        let may_be_id =
            room.len() >= MIN_ID_DIGITS && room.bytes().all(|byte| byte.is_ascii_hexdigit());
        is_same_name(room, name) || may_be_id && has_id(&id.to_string(), room)
    }

    /// The name of the sound that it rings, if it is a bell.
    pub fn sound(&self) -> Option<&str> {
        match &self.action {
            Action::Announce(sound) => Some(sound),
            _ => None,
        }
    }

    /// The name of the music that it plays, if it does.
    pub fn music(&self) -> Option<&str> {
        match &self.action {
            Action::Play { music, .. } => Some(music),
            _ => None,
        }
    }

    /// The station on which it plays music, if it does. Rules for the same chosen rooms share a station of their own.
    pub fn music_station(&self) -> Option<Cow<'_, str>> {
        self.music()?;
        if self.rooms.is_empty() {
            return Some(self.station.as_deref().unwrap_or_default().into());
        }
        let mut rooms = self.rooms.clone();
        rooms.sort_by_key(|room| room.to_lowercase());
        let mut name = rooms.join(", ");
        if name.len() + OWN_STATION.len() > MAX_NAME_BYTES {
            name = format!("Rooms {:08x}", hash(&name.to_lowercase()) as u32);
        }
        Some((name + OWN_STATION).into())
    }

    /// Its music as people type it: `album:Green Door`, or only the name if the kind is unknown.
    pub fn typed_music(&self) -> Option<String> {
        let music = self.music()?;
        Some(match self.music_kind {
            Some(kind) => format!("{kind}:{music}"),
            None => music.into(),
        })
    }

    /// Takes the kind off the front of music that was [typed](Rule::typed_music) with one.
    #[must_use]
    pub fn with_typed_kind(mut self) -> Rule {
        if let Action::Play { music, .. } = &mut self.action
            && let Some((kind, name)) = music.split_once(':')
            && let Ok(kind) = kind.parse()
        {
            self.music_kind = Some(kind);
            *music = name.trim().into();
        }
        self
    }

    /// The volume that it sets, alone or with its music.
    pub fn volume(&self) -> Option<u16> {
        match self.action {
            Action::Volume(percent) => Some(percent),
            _ => self.music_volume,
        }
    }

    /// The parts that determine the rule's effect: its times, action, volume, ramp, rooms and station.
    pub(crate) fn meaning(&self) -> impl Ord {
        (
            &self.when,
            &self.action,
            self.music_volume,
            self.ramp,
            &self.rooms,
            &self.station,
        )
    }

    /// Returns `new` with the timestamps that it gets by replacing this rule at `now`.
    pub(crate) fn changed_to(&self, new: Rule, now: Option<Timestamp>) -> Rule {
        let keeps_schedule = (&self.when, &self.rooms, &self.station)
            == (&new.when, &new.rooms, &new.station)
            && self.is_enabled == new.is_enabled
            && discriminant(&self.action) == discriminant(&new.action);
        let keeps_kind = self.music_kind.is_none() || self.music_kind == new.music_kind;
        let (since, scheduled_since) = if !keeps_schedule {
            (now, None)
        } else if self.action == new.action && keeps_kind {
            (self.since, self.scheduled_since)
        } else {
            (now, self.scheduled_since.or(self.since))
        };
        Rule {
            since,
            scheduled_since,
            ..new
        }
    }

    pub(crate) fn to_stored(&self, sound_row: Option<u32>) -> String {
        let rule = self.clone();
        let mut stored = Stored {
            when: rule.when,
            action: rule.action,
            rooms: rule.rooms,
            station: rule.station,
            label: rule.label,
            disabled: !rule.is_enabled,
            since_us: rule.since.map(Timestamp::as_microsecond),
            scheduled_us: rule.scheduled_since.map(Timestamp::as_microsecond),
            sound_row,
            ramp: rule.ramp,
            kind: rule.music_kind.map(|kind| kind.as_str().into()),
            volume: rule.music_volume,
            separate: matches!(self.action, Action::Volume(_)),
        };
        let text = serde_json::to_string(&stored).unwrap_or_default();
        // A rule that an earlier release has stored may leave no room for these.
        if text.len() > MAX_VALUE_BYTES {
            stored.sound_row = None;
            stored.separate = false;
            return serde_json::to_string(&stored).unwrap_or_default();
        }
        text
    }

    pub(crate) fn from_stored(
        id: RuleId,
        text: &str,
        sound_in: impl Fn(u32) -> Option<String>,
    ) -> Option<Rule> {
        let mut stored: Stored = serde_json::from_str(text).ok()?;
        if let Action::Announce(name) = &mut stored.action
            && let Some(sound) = stored.sound_row.and_then(sound_in)
            && !is_same_name(name, &sound)
        {
            *name = sound;
        }
        let time = |us| Timestamp::from_microsecond(us).ok();
        let kind = stored.kind.and_then(|kind| kind.parse().ok());
        let rule = Rule {
            id,
            when: stored.when,
            music_kind: kind.filter(|_| matches!(stored.action, Action::Play { .. })),
            action: stored.action,
            music_volume: stored.volume,
            ramp: stored.ramp,
            rooms: stored.rooms,
            station: stored.station,
            label: stored.label,
            is_enabled: !stored.disabled,
            since: stored.since_us.and_then(time),
            scheduled_since: stored.scheduled_us.and_then(time),
        };
        rule.check_parts().is_ok().then_some(rule)
    }

    /// Whether a stored rule is known not to be half of a pair.
    pub(crate) fn is_stored_as_separate(text: &str) -> bool {
        serde_json::from_str(text).is_ok_and(|stored: Stored| stored.separate)
    }

    pub(crate) fn check_parts(&self) -> Result<(), Refusal> {
        let invalid = |message: &str| Err(Refusal::invalid(message));
        match (&self.action, self.when.times()) {
            (Action::Announce(_), Times::Span(..)) => {
                return invalid(
                    "a sound cannot last for a span; give one time, or an interval as in 10:00-18:00 every 20m",
                );
            }
            (Action::Announce(sound), _) => check_sound_name(sound)?,
            (_, Times::Every(..)) => {
                return invalid(
                    "only a sound can repeat with \"every\"; give music or a volume one time, or a span such as 08:00-23:00",
                );
            }
            (Action::Play { .. }, _)
                if !self.rooms.is_empty()
                    && self.station.as_ref().is_some_and(|name| !name.is_empty()) =>
            {
                return invalid(
                    "music plays either in chosen rooms or on a station; leave out one of them",
                );
            }
            (Action::Play { music, .. }, _) => check_name("the music", music, MAX_MUSIC_BYTES)?,
            (Action::Volume(percent), _) => check_volume(*percent)?,
        }
        if self.music_volume.is_some() && self.music().is_none() {
            return invalid("only a rule that plays music can have a volume for its music");
        }
        self.music_volume.map_or(Ok(()), check_volume)?;
        if self.ramp.is_some() && self.sound().is_some() {
            return invalid("a sound cannot have a ramp; only music or a volume can");
        }
        if self.ramp > Some(MAX_RAMP) {
            return invalid(&format!("use a ramp of at most {MAX_RAMP}"));
        }
        let span_s =
            matches!(self.when.times(), Times::Span(..)).then(|| self.when.times().length_s());
        if self
            .ramp
            .zip(span_s)
            .is_some_and(|(ramp, span_s)| ramp.0.as_secs() > span_s as u64)
        {
            return invalid(
                "the ramp is longer than the rule lasts; shorten it, or give the rule a later end",
            );
        }
        for room in &self.rooms {
            check_name("a room's name", room, MAX_NAME_BYTES)?;
        }
        let station = self.station.as_deref().unwrap_or_default();
        check_text("a station's name", station, MAX_NAME_BYTES)?;
        check_label(&self.label)
    }
}

serde_as_text!(RuleId);

impl FromStr for RuleId {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<RuleId, Refusal> {
        let id = u32::from_str_radix(text.trim(), 16).map(RuleId);
        id.map_err(|_| {
            Refusal::invalid(Wording::with_command(
                format!("{} is not the id of a rule", quoted(text)),
                "; lanradio schedule lists them",
            ))
        })
    }
}

impl fmt::Display for RuleId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(&format!("{:06x}", self.0))
    }
}

/// Checks that a sound can have this name.
///
/// # Errors
/// If it is empty or too long, or has control characters.
pub fn check_sound_name(name: &str) -> Result<(), Refusal> {
    check_name("a sound's name", name, MAX_SOUND_NAME_BYTES)
}

/// Whether this is the station of rules for chosen rooms.
pub(crate) fn is_station_of_rooms(station: &str) -> bool {
    station.ends_with(OWN_STATION)
}

pub(crate) fn check_label(label: &str) -> Result<(), Refusal> {
    check_text("a label", label, MAX_LABEL_BYTES)
}

fn check_volume(percent: u16) -> Result<(), Refusal> {
    if percent <= MAX_VOLUME {
        Ok(())
    } else {
        Err(Refusal::invalid(format!(
            "use a volume from 0 to {MAX_VOLUME}"
        )))
    }
}

fn check_name(what: &str, text: &str, max_bytes: usize) -> Result<(), Refusal> {
    if text.trim().is_empty() {
        Err(Refusal::invalid(format!("{what} cannot be empty")))
    } else {
        check_text(what, text, max_bytes)
    }
}

fn check_text(what: &str, text: &str, max_bytes: usize) -> Result<(), Refusal> {
    check_line(what, text, max_bytes).map_err(Refusal::invalid)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typed(music: &str) -> Rule {
        let action = Action::Play {
            music: music.into(),
            shuffle: true,
        };
        Rule::new("08:00-17:00".parse().unwrap(), action).with_typed_kind()
    }

    #[test]
    fn typed_music_has_a_kind_only_after_its_exact_word() {
        for (text, kind, name) in [
            ("album:Green Door", Some(MusicKind::Album), "Green Door"),
            ("year: 1980s", Some(MusicKind::Year), "1980s"),
            ("folder:radio:1", Some(MusicKind::Folder), "radio:1"),
            ("Radio: The Hits", None, "Radio: The Hits"),
            ("live: 1999", None, "live: 1999"),
        ] {
            let rule = typed(text);
            assert_eq!((rule.music_kind, rule.music()), (kind, Some(name)));
            assert_eq!(typed(&rule.typed_music().unwrap()), rule);
        }
        assert!(typed("genre:").check().is_err());
    }

    #[test]
    fn rules_for_the_same_rooms_share_a_station_whose_name_fits() {
        let station = |rooms: &[&str]| {
            let rooms = rooms.iter().map(|room| room.to_string()).collect();
            Rule {
                rooms,
                ..typed("Jazz")
            }
            .music_station()
            .unwrap()
            .into_owned()
        };
        assert_eq!(station(&[]), "");
        assert_eq!(station(&["Bed", "attic"]), "attic, Bed (timetable)");
        let long = "é".repeat(30);
        assert!(station(&[&long]).len() <= MAX_NAME_BYTES);
        assert_ne!(station(&[&long]), station(&[&long, "Bed"]));
    }

    #[test]
    fn ramp_is_stored_and_must_fit_its_rule() {
        let rule = |when: &str, ramp: &str| Rule {
            when: when.parse().unwrap(),
            ramp: ramp.parse().ok(),
            ..typed("Jazz")
        };
        let good = rule("07:00-07:30", "2m");
        let stored = good.to_stored(None);
        assert_eq!(Rule::from_stored(good.id, &stored, |_| None), Some(good));
        let action = Action::Announce("bell".into());
        for (rule, reason) in [
            (rule("07:00", "61m"), "at most 60m"),
            (rule("07:00-07:10", "11m"), "longer than the rule"),
            (
                Rule {
                    action,
                    ..rule("07:00", "2m")
                },
                "cannot have a ramp",
            ),
        ] {
            assert!(rule.check().unwrap_err().to_string().contains(reason));
        }
    }

    #[test]
    fn kind_is_stored_beside_the_fields_of_0_1_2_and_an_unknown_one_is_ignored() {
        let rule = typed("genre:Jazz");
        let stored = rule.to_stored(None);
        let without = stored.replace(r#","kind":"genre""#, "");
        assert_eq!(without, typed("Jazz").to_stored(None));
        let read = |text: &str| Rule::from_stored(rule.id, text, |_| None).unwrap();
        assert_eq!(read(&stored), rule);
        assert_eq!(read(&stored.replace("genre", "mood")), typed("Jazz"));
    }
}
