//! How a command reaches a node.

pub(crate) mod site;
