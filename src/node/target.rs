//! The station and passphrase that a command addresses.
//!
//! The default is the open station on the configured group.

use crate::key::passphrase::Passphrase;

/// See the module.
#[derive(Clone, Debug, Default)]
pub struct Target {
    /// Which station.
    pub station: Station,
    /// Its keys; none if it is open.
    pub passphrase: Option<Passphrase>,
}

/// How a station is chosen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Station {
    /// Whatever is on the configured group.
    #[default]
    OfGroup,
    /// By its name, wherever that is.
    Named(String),
    /// For a listener: that of the group, or else the only one with a name. It stays with the first that it hears.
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
