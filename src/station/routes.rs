//! The HTTP routes of a station.

pub(crate) mod commands;
mod cover;
pub(crate) mod enqueue;
mod listening;
pub(crate) mod reading;
pub(crate) mod remote;
mod tracks;
pub(crate) mod upload;

use axum::Router;

/// The routes for people and for the station's other nodes.
pub(crate) fn routes() -> Router {
    Router::new()
        .merge(commands::routes())
        .merge(cover::routes())
        .merge(enqueue::routes())
        .merge(listening::routes())
        .merge(reading::routes())
        .merge(remote::routes())
        .merge(tracks::routes())
        .merge(upload::routes())
}
