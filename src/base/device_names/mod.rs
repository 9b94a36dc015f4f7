//! Matching of a name given by the user to a sound device.
//!
//! Users type a name from the device list or its beginning, a word of its description, or one of ALSA's short forms.
//!
//! ALSA lists one output of a card many times with the same description: as raw
//! hardware (`hw:`), with conversions (`plughw:`), shared (`sysdefault:`, `dmix:`), by speaker layout (`front:`, `surround51:`), and by
//! card number as well as card name. To a user these are one device, so entries with the same card and description count as one choice, and
//! the entry that converts formats is used.

mod offer;

use std::fmt;

use lanradio_sys::sound::Card;
pub(crate) use offer::{Offered, offer};

/// An output device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutputDevice {
    /// The system's name for it, such as `default` or `hw:CARD=PCH,DEV=0`.
    pub id: String,
    /// Its human-readable description, which several devices may share.
    pub description: String,
    /// Whether it is the system's default device.
    pub is_default: bool,
    /// The card that its id names; `None` for a sound server or an alias.
    pub card: Option<Card>,
}

/// Devices as a line of text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceList(pub Vec<OutputDevice>);

/// The reason why a name does not identify a device.
#[derive(Debug, thiserror::Error)]
pub enum NameError {
    /// Several devices match the name.
    #[error(
        "several sound devices match `{wanted}`: {matching}; give more of the name (see `lanradio devices`)"
    )]
    Several {
        /// The name that the user gave.
        wanted: String,
        /// The devices that match.
        matching: DeviceList,
    },
    /// No device matches the name.
    #[error(
        "no sound device matches `{wanted}`; available devices: {available} (see `lanradio devices`)"
    )]
    NoneSuch {
        /// The name that the user gave.
        wanted: String,
        /// The devices that exist.
        available: DeviceList,
    },
}

/// Entries that libasound lists as devices although they produce no sound: converters, and bridges to systems that are rarely installed.
/// They can still be selected by their full name.
const PSEUDO_DEVICES: [&str; 10] = [
    "null",
    "lavrate",
    "samplerate",
    "speexrate",
    "speex",
    "upmix",
    "vdownmix",
    "jack",
    "oss",
    "usbstream",
];

/// The start of the id of a sound server's sink.
const SINK_PREFIX: &str = "sink:";
/// The kinds of entry that play stereo on an output and convert formats, the best one first.
const CONVERTING: [&str; 6] = ["plughw", "sysdefault", "default", "front", "dmix", "hdmi"];
/// The ids of cards that no loudspeaker can be connected to.
const VIRTUAL_CARDS: [&str; 3] = ["Loopback", "Dummy", "pcsp"];
/// Words in the descriptions of outputs that a board has whether or not anything is plugged into them.
const BUILT_IN: [&str; 2] = ["bcm2835", "hdmi"];

impl OutputDevice {
    /// A device that is not the default one. If its id names one of `cards`, it belongs to that card.
    pub fn new(id: &str, description: &str, cards: &[Card]) -> OutputDevice {
        let card = Address::parse(id).card;
        let card = card.and_then(|name| cards.iter().find(|card| is_called(card, name)));
        OutputDevice {
            id: id.into(),
            description: description.into(),
            is_default: false,
            card: card.cloned(),
        }
    }

    /// A sink of the desktop's sound server.
    pub(crate) fn of_sink(name: &str, description: &str) -> OutputDevice {
        OutputDevice::new(&format!("{SINK_PREFIX}{name}"), description, &[])
    }

    fn address(&self) -> Address<'_> {
        Address::parse(&self.id)
    }

    /// Whether both entries lead to the same output of a card. Only hardware entries use the hardware's numbers: `hdmi:CARD=PCH,DEV=0` is
    /// `hw:CARD=PCH,DEV=3`. Outputs are therefore distinguished by description, and by number only if two have the same description.
    pub(crate) fn is_same_output(&self, other: &OutputDevice) -> bool {
        let own = self.address();
        let others = other.address();
        let are_hardware = own.is_hardware() && others.is_hardware();
        self.card.is_some()
            && self.card == other.card
            && self.description == other.description
            && (!are_hardware || own.output == others.output)
    }

    /// The best entry of an output has the lowest rank. Raw hardware takes few formats, and a card's number can change.
    fn rank(&self) -> (bool, bool, usize) {
        let address = self.address();
        let converting = CONVERTING.iter().position(|kind| *kind == address.kind);
        let is_numbered = address.card.is_some_and(|card| card.parse::<u32>().is_ok());
        let position = converting.unwrap_or(CONVERTING.len());
        (address.kind == "hw", is_numbered, position)
    }

    fn is_on_real_card(&self) -> bool {
        let is_real = |card: &Card| !VIRTUAL_CARDS.contains(&card.id.as_str());
        self.card.as_ref().is_some_and(is_real)
    }

    fn is_built_in(&self) -> bool {
        let description = self.description.to_lowercase();
        BUILT_IN.iter().any(|word| description.contains(word))
    }
}

/// The sound server's name for the device with this id, if it is a sink.
pub(crate) fn sink_name(id: &str) -> Option<&str> {
    id.strip_prefix(SINK_PREFIX)
}

/// Whether the entry is a real output, rather than a converter or a bridge.
pub fn is_device(device: &OutputDevice) -> bool {
    !PSEUDO_DEVICES.contains(&device.address().kind)
}

/// The device in `all` that `wanted` names. An entry that is not a real output has to be named in full.
///
/// # Errors
/// If several devices match, or none does.
pub fn find<'a>(all: &'a [OutputDevice], wanted: &str) -> Result<&'a OutputDevice, NameError> {
    let exact = |same: fn(&str, &str) -> bool| all.iter().find(|device| same(&device.id, wanted));
    if let Some(device) =
        exact(|id, wanted| id == wanted).or_else(|| exact(str::eq_ignore_ascii_case))
    {
        return Ok(device);
    }
    let devices = || all.iter().filter(|device| is_device(device));
    let matching = RULES
        .iter()
        .map(|matches| outputs(devices().filter(|device| matches(device, wanted))))
        .find(|matching| !matching.is_empty())
        .unwrap_or_default();
    let list = |devices: Vec<&OutputDevice>| DeviceList(devices.into_iter().cloned().collect());
    let wanted = wanted.to_owned();
    match matching[..] {
        [only] => Ok(only),
        [] => Err(NameError::NoneSuch {
            wanted,
            available: list(outputs(devices())),
        }),
        _ => Err(NameError::Several {
            wanted,
            matching: list(matching),
        }),
    }
}

/// The other entries of the same output that convert formats, the best one first.
pub fn alternatives<'a>(all: &'a [OutputDevice], device: &OutputDevice) -> Vec<&'a OutputDevice> {
    let mut others: Vec<_> = all
        .iter()
        .filter(|other| *other != device && other.is_same_output(device))
        .filter(|other| CONVERTING.contains(&other.address().kind))
        .collect();
    others.sort_by_key(|other| other.rank());
    others
}

/// The outputs that can stand in for the default device. Cards that somebody has added come before those that are built in.
pub fn substitutes(all: &[OutputDevice]) -> Vec<&OutputDevice> {
    let on_cards = all
        .iter()
        .filter(|device| is_device(device))
        .filter(|device| device.is_on_real_card());
    let mut substitutes = outputs(on_cards);
    substitutes.sort_by_key(|device| device.is_built_in());
    substitutes
}

/// The ways in which a name can match a device. The first rule that matches any device decides.
const RULES: [fn(&OutputDevice, &str) -> bool; 6] = [
    |device, name| {
        sink_name(&device.id)
            .is_some_and(|sink| sink == name || device.description.eq_ignore_ascii_case(name))
    },
    |device, name| starts_with(&device.id, name) || starts_with(&device.description, name),
    // Windows writes `Speakers (USB Audio)`.
    |device, name| {
        device
            .description
            .split('(')
            .any(|part| starts_with(part, name))
    },
    has_address,
    |device, name| {
        device
            .card
            .as_ref()
            .is_some_and(|card| card.id.eq_ignore_ascii_case(name))
    },
    has_word,
];

/// Whether `name` is ALSA's short form for the device, as `hw:1,0` or `plughw:Headphones` is.
fn has_address(device: &OutputDevice, name: &str) -> bool {
    let own = device.address();
    let wanted = Address::parse(name);
    let is_on_card = |(card, name)| is_called(card, name);
    own.kind.eq_ignore_ascii_case(wanted.kind)
        && own.output == wanted.output
        && device
            .card
            .as_ref()
            .zip(wanted.card)
            .is_some_and(is_on_card)
}

/// Whether `name` is a prefix of the card's id, or matches the description at the start of a word.
fn has_word(device: &OutputDevice, name: &str) -> bool {
    let description = &device.description;
    let separators = description.match_indices(|c: char| !c.is_alphanumeric());
    let rests = separators.map(|(at, separator)| &description[at + separator.len()..]);
    let card_id = device.card.iter().map(|card| card.id.as_str());
    rests.chain(card_id).any(|text| starts_with(text, name))
}

fn starts_with(text: &str, start: &str) -> bool {
    text.get(..start.len())
        .is_some_and(|own| own.eq_ignore_ascii_case(start))
}

fn is_called(card: &Card, name: &str) -> bool {
    card.id.eq_ignore_ascii_case(name) || name.parse() == Ok(card.number)
}

/// The best entry of each output, in the order of the list.
fn outputs<'a>(entries: impl Iterator<Item = &'a OutputDevice>) -> Vec<&'a OutputDevice> {
    let mut best: Vec<&OutputDevice> = Vec::new();
    for entry in entries {
        match best.iter_mut().find(|other| other.is_same_output(entry)) {
            Some(other) if entry.rank() < other.rank() => *other = entry,
            Some(_) => {}
            None => best.push(entry),
        }
    }
    best
}

/// The parts of an ALSA name: `KIND:CARD=card,DEV=output`, or `KIND:card,output`.
#[derive(Clone, Copy)]
struct Address<'a> {
    kind: &'a str,
    card: Option<&'a str>,
    output: &'a str,
}

impl<'a> Address<'a> {
    fn parse(name: &'a str) -> Address<'a> {
        let (kind, arguments) = name.split_once(':').unwrap_or((name, ""));
        let arguments = || arguments.split(',').map(str::trim);
        let argument = |key: &str, position: usize| {
            let named = arguments().find_map(|one| one.strip_prefix(key)?.strip_prefix('='));
            let is_plain = |one: &&str| !one.is_empty() && !one.contains('=');
            named.or_else(|| arguments().nth(position).filter(is_plain))
        };
        Address {
            kind,
            card: argument("CARD", 0),
            output: argument("DEV", 1).unwrap_or("0"),
        }
    }

    fn is_hardware(&self) -> bool {
        matches!(self.kind, "hw" | "plughw")
    }
}

impl fmt::Display for OutputDevice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.id == self.description {
            return f.write_str(&self.id);
        }
        write!(f, "{} ({})", self.id, self.description)
    }
}

impl fmt::Display for DeviceList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<String> = self.0.iter().map(OutputDevice::to_string).collect();
        f.write_str(&if names.is_empty() {
            "none".to_owned()
        } else {
            names.join(", ")
        })
    }
}

#[cfg(test)]
pub(crate) mod tests;
