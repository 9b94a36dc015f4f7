//! The HTTP routes of a station.

mod artwork;
pub(crate) mod commands;
mod enqueue;
mod listening;
pub(crate) mod reading;
pub(crate) mod remote;
mod tracks;
pub(crate) mod upload;
mod withdraw;

use axum::Router;

use super::forwarding;
use crate::api::command::{Route, router};
#[cfg(test)]
use crate::api::description::Description;

/// The routes for people and for the station's other nodes.
pub(crate) fn routes() -> Router {
    router(all_commands())
        .merge(artwork::routes())
        .merge(forwarding::routes())
        .merge(listening::routes())
        .merge(reading::routes())
        .merge(remote::routes())
        .merge(tracks::routes())
        .merge(upload::routes())
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    api.commands(all_commands());
    artwork::describe(api);
    listening::describe(api);
    reading::describe(api);
    remote::describe(api);
    tracks::describe(api);
    upload::describe(api);
}

/// Each command has two routes: one for this node's station, and one for any station.
fn all_commands() -> Vec<Route> {
    let own = [commands::table(), enqueue::table(), withdraw::table()].concat();
    let elsewhere = own.iter().map(Route::at_any_station).collect();
    [own, elsewhere].concat()
}
