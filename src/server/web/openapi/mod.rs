//! The OpenAPI description of the API.
//!
//! The server sends the committed file. A test generates it from the routes' types, and fails if the two differ.

use axum::Router;
use axum::routing::get;

#[cfg(test)]
use crate::api::description::Description;
use crate::api::http::response::{JSON, content};

const PATH: &str = "/api/v1/openapi.json";
/// The committed description.
pub(super) const DOCUMENT: &str = include_str!("../../../../docs/openapi.json");

/// The route of the description.
pub(super) fn routes() -> Router {
    Router::new().route(PATH, get(async || content(JSON, DOCUMENT)))
}

#[cfg(test)]
fn describe(api: &mut Description) {
    api.get(PATH, "This description").content(&[JSON]);
}

#[cfg(test)]
mod tests;
