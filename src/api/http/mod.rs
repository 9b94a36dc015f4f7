//! What the HTTP routes of all features share: their client, request bodies and responses.

pub(crate) mod arguments;
pub(crate) mod body;
pub(crate) mod client;
pub mod limits;
pub(crate) mod response;
