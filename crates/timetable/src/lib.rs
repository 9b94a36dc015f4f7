//! The timetable: bells, opening hours and the alarm, with no controller that can fail.
//!
//! The rules are part of the site's document, so every node has them. Each room works out by itself what is due, on a clock that the nodes
//! agree on. This crate is pure: time, bytes and seeds are arguments. `docs/spec/timetable-protocol.md` describes the protocol.
//!
//! * [`Timetable`], [`Rule`], [`When`], [`Calendar`] and [`Edit`]: the data, and the changes that people make
//! * [`clock`]: the site's time; [`bells`]: when a room rings, and its record of that; [`states`]: music and volume
//! * [`sounds`]: the copies of the sounds; [`alarm`]: the alarm in one room
//! * [`spreadsheet`] and [`ics`]: the files that schools keep their times in; [`calendar_import`]: what a calendar changes

pub mod alarm;
mod as_text;
pub mod bells;
mod calendar;
pub mod calendar_import;
pub mod clock;
mod days;
mod edits;
pub mod ics;
mod length;
mod occurrences;
mod origins;
mod precedence;
mod refusal;
mod rule;
pub mod sounds;
pub mod spreadsheet;
pub mod states;
mod table;
mod when;

pub use calendar::{Calendar, DayId, SpecialDay, WhichDay};
pub use days::{BUILT_IN_DAY_TYPES, DayType, Days, Weekdays, parse_date};
pub use edits::{DayChanges, Edit, Effect, Replace, RuleChanges};
pub use length::Length;
pub use occurrences::{Edge, Occurrence};
pub use origins::{Assignment, Choice, Mapping, Origin, Source, TitleChoice};
pub use refusal::Refusal;
pub use rule::{
    Action, MAX_LABEL_BYTES, MAX_SOUND_NAME_BYTES, MusicKind, Rule, RuleId, check_sound_name,
};
pub use table::{
    Alarm, BUILT_IN_SOUNDS, MAX_RULES, MAX_SOUNDS, MAX_SOUNDS_BYTES, MAX_SPECIAL_DAYS, MAX_TITLES,
    Sound, SoundId, Timetable,
};
pub use when::{Times, When, format_time, parse_time};
