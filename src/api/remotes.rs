//! Settings for remote control: the web page, MPD and access rights.

use std::net::SocketAddr;

/// The settings for remote control. The default opens no server for the web page or MPD.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Remotes {
    /// Where the web page is served, in addition to the address of the node API.
    pub page: ServerAt,
    /// Further names under which browsers may request the page, besides this computer's address and host name.
    pub names: Vec<String>,
    /// Where MPD clients are served.
    pub mpd: ServerAt,
    /// The permissions of clients that are not members.
    pub control: Control,
    /// Whether uploaded songs are normalised to the same loudness.
    pub levels: bool,
}

/// The permissions of non-members: clients without the key or, at a station without a passphrase, clients that are not on one of its
/// computers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Control {
    /// No access if there is a passphrase; otherwise full access.
    #[default]
    Key,
    /// They may view the station and add songs.
    Guests,
    /// They may do everything that the web page offers.
    Everyone,
}

/// Where a server for the web page or MPD listens.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ServerAt {
    /// The server is not started.
    #[default]
    Off,
    /// On its default port. The web page gets no port of its own if the node API has an explicit address.
    OwnPort,
    /// On this address.
    Address(SocketAddr),
}
