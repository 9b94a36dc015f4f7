//! The commands that run a node.

pub(crate) mod bridge;
pub(crate) mod listen;
pub(crate) mod relay;
pub(crate) mod send;
