//! Resolution of an HTTP address into streams: a file, a radio station, or a playlist of them.
//!
//! Addresses come only from the command line, and a remote playlist can lead only to other addresses, never to local files. Nobody else can
//! make this computer fetch anything.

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
mod rejoin;
mod socket;
mod stream;
pub(crate) mod title;
mod tuner;

use std::path::Path;

use address::Address;
pub(crate) use error::RadioError;
use lanradio_sys::system::console;
use lanradio_sys::terminal::sanitize;
pub(crate) use stream::{Label, Listener, News};
pub(crate) use tuner::{Tuned, Tuner};

/// The word as text, if it is an HTTP or HTTPS address.
pub fn address_of(word: &Path) -> Option<&str> {
    let (scheme, _) = word.to_str()?.split_once("://")?;
    word.to_str().filter(|_| {
        ["http", "https"]
            .iter()
            .any(|ours| ours.eq_ignore_ascii_case(scheme))
    })
}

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
