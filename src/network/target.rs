//! The station and passphrase that a command addresses.
//!
//! The default is the open station on the configured group.

use crate::base::key::passphrase::Passphrase;

/// A station, and the keys for it.
#[derive(Clone, Debug, Default)]
pub struct Target {
    /// How the station is selected.
    pub station: Station,
    /// The station's keys; `None` for an open station.
    pub passphrase: Option<Passphrase>,
}

/// How a station is chosen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Station {
    /// Whatever is on the configured group.
    #[default]
    OfGroup,
    /// The station with this name, on whichever group it uses.
    Named(String),
    /// For a listener: the station on the configured group, or else the only named one. The listener stays with the first that it hears.
    Any,
}

impl Station {
    /// The name, if one was chosen.
    pub fn name(&self) -> Option<&str> {
        match self {
            Station::Named(name) => Some(name),
            Station::OfGroup | Station::Any => None,
        }
    }
}
