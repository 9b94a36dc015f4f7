//! The table of room settings.
//!
//! A row is all that a setting needs to get a flag of `listen`, an action of `lanradio rooms`, a command of the API, a field in the site's
//! report, its columns in the document, and an entry in the beacon.
//!
//! A room's name, station, volume and volume limit are not rows, because each has rules of its own: names group speakers, for example.

use std::collections::BTreeMap;

use lanradio_wire::site::{Channel, MAX_DELAY_US, NumberedSetting, Presence, Speaker, Value};

/// All room settings, in the order of the help.
pub const ROOM_SETTINGS: &[&RoomSetting] = &[&DELAY, &CHANNEL, &BASS, &TREBLE, &DEVICE];

/// The value of [`DEVICE`] that stands for the system's default device.
pub const DEFAULT_DEVICE: &str = "default";
/// The longest id of a sound device.
const MAX_DEVICE_BYTES: usize = 256;

/// How much later a speaker plays than the others.
pub const DELAY: RoomSetting = RoomSetting {
    name: "delay",
    flag: "--delay",
    field: "delay_ms",
    column: "delay_us",
    kind: SettingKind::Offset {
        max_us: MAX_DELAY_US,
    },
    flag_help: "Play up to 5s later than the other rooms (30ms), or earlier (-20ms)",
    is_in_short_help: true,
    action_help: "Play later than the other rooms (30ms), or earlier (-20ms)",
    example: "30ms",
    in_beacon: InBeacon::Speaker(|speaker| (Value::Number(speaker.delay_us), speaker.fixed.delay)),
};

/// The part of the stereo signal that a speaker plays.
pub const CHANNEL: RoomSetting = RoomSetting {
    name: "channel",
    flag: "--channel",
    field: "channel",
    column: "channel",
    kind: SettingKind::Choice {
        words: &["stereo", "mono", "left", "right"],
        for_one_speaker: &["left", "right"],
    },
    flag_help: "Play stereo, mono, or the left or right of a pair",
    is_in_short_help: false,
    action_help: "Play stereo, mono, left or right",
    example: "left",
    in_beacon: InBeacon::Speaker(|speaker| {
        (
            Value::Text(speaker.channel.as_str().into()),
            speaker.fixed.channel,
        )
    }),
};

/// The boost or cut of a speaker's low frequencies.
pub const BASS: RoomSetting = RoomSetting {
    name: "bass",
    flag: "--bass",
    field: "bass_db",
    column: "bass_db",
    kind: SettingKind::Decibels { max_db: 10 },
    flag_help: "Turn the bass up or down, from -10 to 10 dB",
    is_in_short_help: false,
    action_help: "Turn the bass up or down, from -10 to 10 dB",
    example: "-6",
    in_beacon: InBeacon::Numbered(1),
};

/// The boost or cut of a speaker's high frequencies.
pub const TREBLE: RoomSetting = RoomSetting {
    name: "treble",
    flag: "--treble",
    field: "treble_db",
    column: "treble_db",
    kind: SettingKind::Decibels { max_db: 10 },
    flag_help: "Turn the treble up or down, from -10 to 10 dB",
    is_in_short_help: false,
    action_help: "Turn the treble up or down, from -10 to 10 dB",
    example: "3",
    in_beacon: InBeacon::Numbered(2),
};

/// The sound device that a speaker plays on.
pub const DEVICE: RoomSetting = RoomSetting {
    name: "device",
    flag: "--output",
    field: "device",
    column: "device",
    kind: SettingKind::Device,
    flag_help: "",
    is_in_short_help: false,
    action_help: "Play on another sound device of the room's computer, or on its default one",
    example: DEFAULT_DEVICE,
    in_beacon: InBeacon::No,
};

/// A setting that each speaker has. The site can change it, unless the speaker's own flag has fixed it.
#[derive(Debug)]
pub struct RoomSetting {
    name: &'static str,
    /// The flag of `listen` that fixes it.
    pub flag: &'static str,
    /// The name of the value in JSON.
    pub field: &'static str,
    /// Its column in the speaker's row.
    pub(super) column: &'static str,
    /// The values that it takes.
    pub kind: SettingKind,
    /// The flag's help.
    pub flag_help: &'static str,
    /// Whether `listen -h` shows the flag.
    pub is_in_short_help: bool,
    /// The help of its action in `lanradio rooms`.
    pub action_help: &'static str,
    /// A value, as a user would type it.
    pub example: &'static str,
    /// How other nodes learn the value that is in force.
    pub(super) in_beacon: InBeacon,
}

/// Where a speaker's beacon has a setting.
#[derive(Clone, Copy, Debug)]
pub(super) enum InBeacon {
    /// In the list of numbered settings. A new setting takes the next number, and a released number never changes.
    Numbered(u8),
    /// In fields of `Speaker`. The function reads the value, and whether a flag has fixed it.
    Speaker(fn(&Speaker) -> (Value, bool)),
    /// Nowhere, because the value may be too long. Other nodes read it from the document.
    No,
}

/// The type and the range of a setting.
#[derive(Clone, Copy, Debug)]
pub enum SettingKind {
    /// A signed time, stored in microseconds. The default is zero.
    Offset {
        /// The limit in either direction.
        max_us: i64,
    },
    /// A boost or a cut, in whole decibels. The default is zero.
    Decibels {
        /// The limit in either direction.
        max_db: i64,
    },
    /// One of a few words.
    Choice {
        /// The words, in lower case. The first is the default.
        words: &'static [&'static str],
        /// The words that make no sense for all speakers of a room together.
        for_one_speaker: &'static [&'static str],
    },
    /// The id of a sound device, or [`DEFAULT_DEVICE`]. Only the speaker's own computer knows which ids are valid.
    ///
    /// `listen` declares the flag itself, because that also takes files and pipes.
    Device,
}

/// Values for some or all room settings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RoomValues(BTreeMap<&'static str, Value>);

impl RoomSetting {
    /// The setting with this name.
    pub fn named(name: &str) -> Option<&'static RoomSetting> {
        ROOM_SETTINGS
            .iter()
            .copied()
            .find(|setting| setting.name() == name)
    }

    /// Its name in `lanradio rooms` and in the API.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// The value in its usual spelling; `None` if it has the wrong type or is out of range.
    pub fn accept(&self, value: &Value) -> Option<Value> {
        match (self.kind, value) {
            (
                SettingKind::Offset { max_us: max } | SettingKind::Decibels { max_db: max },
                Value::Number(number),
            ) => (-max..=max).contains(number).then(|| value.clone()),
            (SettingKind::Choice { words, .. }, Value::Text(text)) => {
                let word = words.iter().find(|word| word.eq_ignore_ascii_case(text))?;
                Some(Value::Text((*word).into()))
            }
            (SettingKind::Device, Value::Text(id)) => {
                let is_id =
                    (1..=MAX_DEVICE_BYTES).contains(&id.len()) && !id.contains(char::is_control);
                is_id.then(|| value.clone())
            }
            _ => None,
        }
    }

    /// The valid values, in words.
    pub fn range(&self) -> String {
        match self.kind {
            SettingKind::Offset { max_us } => {
                let max_s = max_us as f64 / 1e6;
                format!("a {} from -{max_s} s to {max_s} s", self.name())
            }
            SettingKind::Decibels { max_db } => {
                format!("a whole number of decibels from -{max_db} to {max_db}")
            }
            SettingKind::Choice { words, .. } => match words {
                [others @ .., last] if !others.is_empty() => {
                    format!("{} or {last}", others.join(", "))
                }
                _ => words.concat(),
            },
            SettingKind::Device => format!("the id of a sound device, or {DEFAULT_DEVICE}"),
        }
    }

    /// Whether `value` can be given to only one speaker at a time.
    pub(super) fn is_for_one_speaker(&self, value: &Value) -> bool {
        match (self.kind, value) {
            (
                SettingKind::Choice {
                    for_one_speaker, ..
                },
                Value::Text(word),
            ) => for_one_speaker.contains(&word.as_str()),
            (SettingKind::Device, _) => true,
            _ => false,
        }
    }

    /// The value in a speaker's beacon, and whether a flag has fixed it; `None` if the beacon has no valid one.
    pub(super) fn read(&self, speaker: &Speaker, presence: &Presence) -> Option<(Value, bool)> {
        match self.in_beacon {
            InBeacon::Numbered(number) => {
                let mut listed = presence.settings.iter();
                let Some(entry) = listed.find(|entry| entry.number == number) else {
                    let is_known = number <= presence.last_setting;
                    return is_known.then(|| (self.default_value(), false));
                };
                Some((self.accept(&entry.value)?, entry.is_fixed))
            }
            InBeacon::Speaker(read) => Some(read(speaker)),
            InBeacon::No => None,
        }
    }

    /// The column in which a resident speaker records its flag, so that it can be shown while it is offline.
    pub(super) fn fixed_column(&self) -> String {
        format!("fixed_{}", self.column)
    }

    fn default_value(&self) -> Value {
        match self.kind {
            SettingKind::Offset { .. } | SettingKind::Decibels { .. } => Value::Number(0),
            SettingKind::Choice { words, .. } => Value::Text(words[0].into()),
            SettingKind::Device => Value::Text(DEFAULT_DEVICE.into()),
        }
    }
}

/// The highest number of a setting in a beacon.
pub(super) fn last_number() -> u8 {
    let numbers = ROOM_SETTINGS
        .iter()
        .filter_map(|setting| match setting.in_beacon {
            InBeacon::Numbered(number) => Some(number),
            InBeacon::Speaker(_) | InBeacon::No => None,
        });
    numbers.max().unwrap_or_default()
}

impl PartialEq for RoomSetting {
    fn eq(&self, other: &RoomSetting) -> bool {
        self.flag == other.flag
    }
}

impl Eq for RoomSetting {}

impl RoomValues {
    /// The values that `value_of` has for the settings of the table.
    pub fn from_fn(mut value_of: impl FnMut(&'static RoomSetting) -> Option<Value>) -> RoomValues {
        let values = ROOM_SETTINGS
            .iter()
            .filter_map(|setting| Some((setting.flag, value_of(setting)?)));
        RoomValues(values.collect())
    }

    /// These values, and one more.
    #[must_use]
    pub fn with(mut self, setting: &RoomSetting, value: Value) -> RoomValues {
        self.0.insert(setting.flag, value);
        self
    }

    /// The setting's value, if there is one.
    pub fn get(&self, setting: &RoomSetting) -> Option<&Value> {
        self.0.get(setting.flag)
    }

    /// The setting's value, or else its default.
    pub fn or_default(&self, setting: &RoomSetting) -> Value {
        self.get(setting)
            .cloned()
            .unwrap_or_else(|| setting.default_value())
    }

    /// Whether all settings have the same values in both, where a missing one counts as its default.
    pub fn is_equivalent(&self, other: &RoomValues) -> bool {
        ROOM_SETTINGS
            .iter()
            .all(|setting| self.or_default(setting) == other.or_default(setting))
    }

    /// The value of a setting that is a number.
    pub fn number(&self, setting: &RoomSetting) -> i64 {
        match self.get(setting) {
            Some(Value::Number(number)) => *number,
            _ => 0,
        }
    }

    /// The value of [`DELAY`].
    pub fn delay_us(&self) -> i64 {
        self.number(&DELAY)
    }

    /// The value of [`CHANNEL`].
    pub fn channel(&self) -> Channel {
        match self.get(&CHANNEL) {
            Some(Value::Text(word)) => word.parse().unwrap_or_default(),
            _ => Channel::default(),
        }
    }

    /// The value of [`DEVICE`]; `None` for the default device.
    pub fn device(&self) -> Option<&str> {
        match self.get(&DEVICE) {
            Some(Value::Text(id)) if id != DEFAULT_DEVICE => Some(id),
            _ => None,
        }
    }

    /// The numbered settings in the beacon of a speaker that has these values, and these `flags` of its own. Those at their default are
    /// left out, unless they are fixed.
    pub(super) fn for_beacon(&self, flags: &RoomValues) -> Vec<NumberedSetting> {
        let mut listed = Vec::new();
        for setting in ROOM_SETTINGS {
            let InBeacon::Numbered(number) = setting.in_beacon else {
                continue;
            };
            let value = self.or_default(setting);
            let is_fixed = flags.get(setting).is_some();
            if is_fixed || value != setting.default_value() {
                listed.push(NumberedSetting {
                    number,
                    value,
                    is_fixed,
                });
            }
        }
        listed
    }
}

#[cfg(test)]
mod tests {
    use lanradio_wire::cbor;
    use lanradio_wire::site::MAX_SETTINGS_BYTES;

    use super::*;

    /// Other nodes would reject a beacon whose settings are too long.
    #[test]
    fn numbered_settings_have_distinct_numbers_and_fit_the_beacon() {
        let longest = RoomValues::from_fn(|setting| {
            Some(match setting.kind {
                SettingKind::Offset { max_us: max } | SettingKind::Decibels { max_db: max } => {
                    Value::Number(max)
                }
                SettingKind::Choice { words, .. } => {
                    Value::Text((*words.iter().max_by_key(|word| word.len())?).into())
                }
                SettingKind::Device => Value::Text("x".repeat(MAX_DEVICE_BYTES)),
            })
        });
        let listed = longest.for_beacon(&longest);
        assert!(listed.is_sorted_by(|one, next| one.number < next.number));
        assert!(cbor::encode(&listed, Vec::new()).len() <= MAX_SETTINGS_BYTES);
    }

    #[test]
    fn released_settings_keep_their_columns_and_ranges() {
        assert_eq!(
            [DELAY.fixed_column(), CHANNEL.fixed_column()],
            ["fixed_delay_us", "fixed_channel"]
        );
        assert_eq!(DELAY.range(), "a delay from -5 s to 5 s");
        assert_eq!(CHANNEL.range(), "stereo, mono, left or right");
        assert_eq!(DELAY.accept(&Value::Number(MAX_DELAY_US + 1)), None);
        assert_eq!(CHANNEL.accept(&Value::Number(0)), None);
        for channel in [
            Channel::Stereo,
            Channel::Mono,
            Channel::Left,
            Channel::Right,
        ] {
            let value = CHANNEL
                .accept(&Value::Text(channel.as_str().to_uppercase()))
                .unwrap();
            assert_eq!(
                RoomValues::default().with(&CHANNEL, value).channel(),
                channel
            );
        }
    }
}
