//! Resolution of an HTTP address into streams: a file, a radio station, or a playlist of them.
//!
//! A remote playlist can lead only to other addresses, never to local files. [`Reach`] keeps an address that has arrived over the network
//! away from this computer and its network.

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

pub(crate) use error::RadioError;
pub use reach::Reach;
pub(crate) use stream::{Label, Listener, StreamEvent};
pub(crate) use tuner::{Tuned, Tuner};

#[cfg(test)]
mod tests;
