//! A rule of the timetable: what happens, when and where.

use jiff::Timestamp;

use crate::refusal::Refusal;
use crate::when::When;

/// Names a rule for as long as it exists. It has `FromStr`, `Display` (a few characters) and serde (as that text).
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
    /// The names or ids of the rooms that it addresses. Without any, it addresses those on `station`, or else all.
    pub rooms: Vec<String>,
    /// A station; empty for the unnamed one, which is also where music plays if this is `None`.
    pub station: Option<String>,
    /// What people call it, such as "Period 1"; may be empty.
    pub label: String,
    /// A disabled rule does nothing.
    pub is_enabled: bool,
    /// When it was last changed, if the site's time was known then.
    pub since: Option<Timestamp>,
}

/// What a rule does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Rings the sound with this name.
    Announce(String),
    /// Plays music on repeat.
    Play {
        /// A playlist, a radio, or words to find in the library.
        music: String,
        /// In random order.
        shuffle: bool,
    },
    /// Sets the volume, in per cent.
    Volume(u16),
}

impl Rule {
    /// An enabled rule for all rooms, which has no id yet.
    pub fn new(when: When, action: Action) -> Rule {
        Rule {
            id: RuleId::default(),
            when,
            action,
            rooms: Vec::new(),
            station: None,
            label: String::new(),
            is_enabled: true,
            since: None,
        }
    }

    /// Checks that its parts fit together, and that it fits a field of the document.
    ///
    /// # Errors
    /// If they do not.
    pub fn check(&self) -> Result<(), Refusal> {
        todo!()
    }

    /// Whether it addresses a speaker in the room `name`, which is tuned to `station`, or is off.
    pub fn addresses(
        &self,
        _name: &str,
        _id: lanradio_wire::site::SpeakerId,
        _station: Option<&str>,
    ) -> bool {
        todo!()
    }
}

impl std::fmt::Display for RuleId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:x}", self.0)
    }
}
