//! What a site remembers of its calendar imports: where each special day comes from, and what each title stands for.
//!
//! An origin is part of its day's field, so the two are never separated by a merge or a backup.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::as_text::serde_as_text;
use crate::calendar::SpecialDay;
use crate::days::DayType;
use crate::refusal::Refusal;
use crate::rule::MAX_LABEL_BYTES;

/// The word for [`Choice::Ignore`].
const IGNORE: &str = "ignore";

/// A special day with its origin.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Assignment {
    /// The days, their type and their label.
    #[serde(flatten)]
    pub day: SpecialDay,
    /// Who made it.
    pub origin: Origin,
}

/// Who made a special day.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// An earlier release, which does not say whether it has imported the day.
    #[default]
    Unknown,
    /// A person.
    Hand,
    /// The import of a calendar.
    Calendar(Source),
}

/// The calendar and the event that a special day comes from.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Source {
    /// Identifies the calendar. Two calendars can have the same name.
    pub id: u32,
    /// The calendar's name, which may be empty.
    pub name: String,
    /// What the calendar's titles stand for, unless they have a [`TitleChoice`].
    pub default: Choice,
    /// A hash of the event's `UID`, if it has one.
    pub uid: Option<u32>,
}

/// What an import does with an event. It is parsed from and displayed as a day type, or `ignore`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Choice {
    /// Its days get this type.
    Type(DayType),
    /// Its days stay as they are.
    Ignore,
}

/// What all imports do with the events that have a title.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TitleChoice {
    /// The title. Its case does not matter.
    pub title: String,
    /// What it stands for.
    #[serde(rename = "type")]
    pub choice: Choice,
}

/// A change of a title's choice. It is parsed from `TITLE=CHOICE`, or from `TITLE=` to forget the choice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mapping {
    /// The title, as a valid label.
    pub title: String,
    /// Its new choice.
    pub choice: Option<Choice>,
}

impl Assignment {
    /// The calendar that it comes from, if it was imported.
    pub fn source(&self) -> Option<&Source> {
        match &self.origin {
            Origin::Calendar(source) => Some(source),
            Origin::Unknown | Origin::Hand => None,
        }
    }

    /// The id of the calendar that it comes from.
    pub(crate) fn calendar(&self) -> Option<u32> {
        self.source().map(|source| source.id)
    }
}

serde_as_text!(Choice);

impl FromStr for Choice {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<Choice, Refusal> {
        if text.trim().eq_ignore_ascii_case(IGNORE) {
            Ok(Choice::Ignore)
        } else {
            text.parse().map(Choice::Type)
        }
    }
}

impl fmt::Display for Choice {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Choice::Type(day_type) => day_type.fmt(out),
            Choice::Ignore => out.pad(IGNORE),
        }
    }
}

impl FromStr for Mapping {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<Mapping, Refusal> {
        let (title, choice) = text.rsplit_once('=').ok_or_else(|| {
            Refusal::invalid("map a title as TITLE=TYPE, as in \"Early dismissal=short\"")
        })?;
        let choice = (!choice.trim().is_empty()).then(|| choice.parse());
        Ok(Mapping {
            title: to_label(title),
            choice: choice.transpose()?,
        })
    }
}

/// Makes a valid label of any text.
pub(crate) fn to_label(text: &str) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control());
    let text = Vec::from_iter(words.filter(|word| !word.is_empty())).join(" ");
    lanradio_wire::clip(&text, MAX_LABEL_BYTES)
        .trim_end()
        .into()
}

/// The key by which two titles count as the same.
pub(crate) fn title_key(title: &str) -> String {
    title.to_lowercase()
}
