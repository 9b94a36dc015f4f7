//! A running node: the loop behind `send` and `listen`.
//!
//! A [`session`] owns the clock and the sockets. A [`member`] adds the protocol engine, the stored frames and the servers. A
//! `participant` is the loop that drives a member, feeds it from the sources and plays its output.

pub mod http_client;
pub mod listen;
pub mod member;
pub(crate) mod participant;
pub mod send;
pub(crate) mod sender;
pub mod session;
pub mod target;
pub(crate) mod waiting;
