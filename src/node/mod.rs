//! A running node: the program behind `send`, `listen`, `relay` and `bridge`.
//!
//! A `participant` is the state machine of such a command. It is built on a `member`, which holds the protocol engine and the
//! encoded frames. The `driver` connects a participant to the world: to the clock and sockets of a [`session`], the servers, the
//! loudspeaker and the console.

pub(crate) mod driver;
pub mod http_client;
pub mod listen;
pub(crate) mod member;
pub(crate) mod participant;
pub mod send;
pub mod session;
pub mod target;
#[cfg(test)]
mod tests;
