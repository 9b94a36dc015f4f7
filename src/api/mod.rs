//! What every request to a node has in common: its response type, the permission that it needs, and its errors.
//!
//! The requests themselves are defined by their features, which this module does not import. [`http`] has what their routes share.

pub mod access;
pub mod calls;
pub mod code;
pub(crate) mod command;
#[cfg(test)]
pub(crate) mod description;
pub(crate) mod endpoint;
pub mod error;
pub(crate) mod fields;
pub(crate) mod guard;
pub mod handle;
pub mod http;
pub mod json_list;
pub mod local_networks;
pub(crate) mod page_url;
pub mod remotes;
pub mod request;
pub mod role;
#[cfg(test)]
pub(crate) mod schema;
pub(crate) mod volume;
pub(crate) mod warnings;
