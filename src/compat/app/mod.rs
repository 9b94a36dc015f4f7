//! The commands and their configuration.

pub mod bridge;
pub mod console;
pub mod control;
pub mod describe;
pub mod doctor;
pub mod key;
pub mod listen;
pub mod page_address;
pub mod queue;
pub mod relay;
pub mod rooms;
pub mod send;
pub mod session;
pub mod stations;

#[doc(inline)]
pub use crate::{
    admin::doctor::devices, api::remotes, base::error, network::target, output::writer as output,
};
