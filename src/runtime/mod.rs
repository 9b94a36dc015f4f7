//! A running node: the program behind `send`, `listen`, `relay` and `bridge`.
//!
//! `services` wires the features' state machines together, and `driver` connects them to the operating system.

pub(crate) mod commands;
pub(crate) mod config;
mod driver;
mod services;
#[cfg(test)]
mod tests;
