//! The search for the other boxes, which also checks a passphrase.
//!
//! A beacon passes the transport's gate only if its sender has the transport's passphrase and has answered a fresh greeting. The words
//! themselves never leave this computer.

use super::machine::Boxes;
use crate::base::console::NoConsole;
use crate::base::error::AppError;
use crate::network::client::find::find_beacons;
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use lanradio_sys::sockets::Join;

/// The queries of a search, which last three seconds. A box answers one that lacks its passphrase only by multicast, which is easily lost.
const QUERIES: u32 = 30;

/// Opens a transport on the service's network.
///
/// # Errors
/// If there is no usable interface, or the sockets cannot be opened.
pub(super) fn open_transport(
    network: &NetworkConfig,
    target: &Target,
) -> Result<Transport, AppError> {
    Transport::begin(network, target, Join::CONTROL, &mut NoConsole)
}

/// Queries the network. This computer's own nodes do not count, because its service may be running already.
pub(super) fn find(mut transport: Transport) -> Boxes {
    let own = transport.home().addr.ip();
    // Without a passphrase, the search must also find the boxes that have one, which answer later.
    let has_passphrase = transport.has_passphrase();
    let beacons = find_beacons(&mut transport, QUERIES, |at, _| has_passphrase && at != own);
    let strangers = transport.site.strangers.keys();
    let locked = strangers.filter(|stranger| stranger.has_passphrase());
    Boxes {
        matching: beacons.keys().map(|at| at.ip()).find(|at| *at != own),
        locked: locked.map(|stranger| stranger.at).find(|at| *at != own),
    }
}
