//! Settings for remote control: the web page, MPD and access rights.

use std::net::SocketAddr;

/// See the module. A program that sets nothing opens nothing for people.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Remotes {
    /// Where browsers find the page. Wherever the node API is, it is too.
    pub page: ServerAt,
    /// By which names they may ask for it, besides its address and its host name.
    pub names: Vec<String>,
    /// Where apps for MPD find the station.
    pub mpd: ServerAt,
    /// Who may do what.
    pub control: Control,
    /// What they send is brought to the same loudness.
    pub levels: bool,
}

/// What people may do who are no members: who have no key, or at an open station are not at one of its computers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Control {
    /// Nothing, if there is a passphrase; else everything.
    #[default]
    Key,
    /// Look, and add songs.
    Guests,
    /// Everything that the page can.
    Everyone,
}

/// Where people reach this computer for something.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ServerAt {
    /// Nowhere.
    #[default]
    Off,
    /// On the port that it always has. The page has none if the node API has an address that somebody has chosen.
    OwnPort,
    /// There.
    Address(SocketAddr),
}
