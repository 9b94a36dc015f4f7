//! The operating system as lanradio uses it: clock, sockets, network interfaces, threads, terminal, and file operations with a timeout.
//!
//! Nothing here knows the protocol's rules, and only [`system`] knows which operating system this is.

mod adapter;
pub mod clock;
mod datagram;
pub mod host;
pub mod interface;
pub mod interface_watch;
pub mod lines;
pub mod locale;
pub mod process;
pub mod querier;
pub mod random;
pub mod shares;
pub mod signals;
pub mod sockets;
pub mod sound;
pub mod standard_error;
pub mod system;
pub mod terminal;
pub mod thread;
pub mod wait;
pub mod watchdog;

pub use system::keys;

/// The result of writing to an output whose reader may leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Written {
    /// All bytes were written.
    Done,
    /// The reader has gone (`EPIPE`), so the program should exit quietly.
    Closed,
    /// The bytes were dropped, for a reason that was reported earlier.
    Lost,
}
