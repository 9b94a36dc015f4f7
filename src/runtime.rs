//! A running node: the program behind `send`, `listen`, `relay` and `bridge`.

pub mod commands;
pub(crate) mod driver;
#[cfg(test)]
mod tests;
