//! The commands that run a node.

pub mod bridge;
pub mod listen;
pub mod relay;
pub mod send;
