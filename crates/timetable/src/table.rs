//! The timetable, as the site's document holds it.

use jiff::tz::TimeZone;

use crate::calendar::Calendar;
use crate::rule::{Rule, RuleId};
use lanradio_core::site::Document;

/// The most rules.
pub const MAX_RULES: usize = 2_500;
/// The sounds that every node can make by itself.
pub const BUILT_IN_SOUNDS: [&str; 3] = ["bell", "chime", "siren"];

/// A snapshot of the timetable.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Timetable {
    /// The IANA name of the site's time zone.
    pub zone_name: Option<String>,
    /// That zone; `None` if the site has none, or this computer does not know it. Nothing is due then.
    pub zone: Option<TimeZone>,
    /// The rules, by time of day.
    pub rules: Vec<Rule>,
    /// The special days.
    pub calendar: Calendar,
    /// The stored sounds, by name.
    pub sounds: Vec<Sound>,
    /// `None` unless the alarm is on.
    pub alarm: Option<Alarm>,
}

/// The hash of a sound's file. It has `FromStr` and `Display`, as 32 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SoundId(pub [u8; 16]);

/// A sound that rules can ring.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sound {
    /// Usually the name of the file that it came from.
    pub name: String,
    /// Identifies its contents.
    pub id: SoundId,
    /// Its length, in frames of 20 ms.
    pub frames: u32,
    /// The size of its file.
    pub bytes: u32,
}

/// The alarm, while it is on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Alarm {
    /// The name of its sound.
    pub sound: String,
    /// Its volume, in per cent.
    pub volume: u16,
}

impl Timetable {
    /// Reads the timetable. `find_zone` looks up an IANA name.
    pub fn of(_document: &Document, _find_zone: impl Fn(&str) -> Option<TimeZone>) -> Timetable {
        Timetable::default()
    }

    /// A checksum of the timetable's part of a document, which is cheap to compute.
    pub fn digest(_document: &Document) -> u64 {
        0
    }

    /// The rule with this id.
    pub fn rule(&self, id: RuleId) -> Option<&Rule> {
        self.rules.iter().find(|rule| rule.id == id)
    }

    /// The stored sound with this name, in any case.
    pub fn sound(&self, name: &str) -> Option<&Sound> {
        (self.sounds.iter()).find(|sound| lanradio_wire::directory::is_same_name(&sound.name, name))
    }
}
