//! Resolution of an HTTP address into streams: a file, a radio station, or a playlist of them.
//!
//! A remote playlist can lead only to other addresses, never to local files. [`Reach`] keeps an address that has arrived over the network
//! away from this computer and its network.

mod address;
mod answer;
mod connection;
mod cookies;
mod error;
mod history;
mod http;
mod icy;
mod mirrors;
mod proxy;
mod reach;
mod rejoin;
mod socket;
mod stream;
pub(crate) mod title;
mod tuner;

use address::Address;
pub use address::address_of;
pub(crate) use error::RadioError;
use lanradio_sys::system::console;
use lanradio_sys::terminal::sanitize;
pub use reach::Reach;
pub(crate) use stream::{Label, Listener, StreamEvent};
pub(crate) use tuner::{Tuned, Tuner};

/// An address as others may see it: without password and query.
pub fn shown(address: &str) -> String {
    if let Some(address) = Address::parse(address) {
        return address.shown();
    }
    // An unescaped `/`, `?` or `#` in the password makes an address invalid, so only the last `@` is sure to end the password.
    let rest = address.split_once("://").map_or(address, |(_, rest)| rest);
    let rest = rest.rsplit('@').next().unwrap_or_default();
    sanitize(rest.split(['?', '#']).next().unwrap_or_default())
}

/// A shell command that plays an address through ffmpeg.
pub(crate) fn pipe_of(address: &str) -> String {
    let quoted = console::quoted(address);
    format!("ffmpeg -nostdin -v error -i {quoted} -f wav - | lanradio send -")
}

#[cfg(test)]
mod tests;
