//! The commands `send` and `listen`, and their configuration.

pub mod console;
pub mod listen;
pub mod send;
pub mod session;

#[doc(inline)]
pub use crate::{base::error, output::writer as output};
