//! What every request to a node has in common: its response type, the permission that it needs, and its errors.
//!
//! The requests themselves are defined by their features, and `api::calls` lists them all. This module imports no other part of the
//! program.

pub mod access;
pub mod calls;
pub mod code;
pub mod error;
pub mod handle;
pub mod http;
pub mod json_list;
pub(crate) mod page_url;
pub mod remotes;
pub mod request;
