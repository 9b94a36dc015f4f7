//! How a command reaches a node.

pub(crate) mod find;
pub(crate) mod leader;
pub(crate) mod site;
