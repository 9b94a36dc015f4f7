//! The HTTP routes of a station.

pub(crate) mod commands;
mod cover;
pub(crate) mod enqueue;
mod listening;
pub(crate) mod reading;
pub(crate) mod remote;
mod tracks;
pub(crate) mod upload;
mod withdraw;

use axum::Router;

#[cfg(test)]
use crate::api::description::Description;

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
        .merge(withdraw::routes())
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    commands::describe(api, &commands::COMMAND);
    cover::describe(api);
    enqueue::describe(api);
    listening::describe(api);
    reading::describe(api);
    remote::describe(api);
    tracks::describe(api);
    upload::describe(api);
    withdraw::describe(api);
}
