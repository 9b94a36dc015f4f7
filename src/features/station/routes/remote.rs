//! The routes that reach any station through this node.

use axum::Router;
use axum::extract::{Path, Query};
use axum::routing::get;

use crate::api::command::Context;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, long_json};
use crate::features::site::at_station::AtStation;
use crate::features::site::routes::station_name;
use crate::features::station::news::Queue;
use crate::features::station::request::ListQueue;
use crate::features::station::songs::Selection;

/// The queue of any station.
pub(crate) const QUEUE_AT: Endpoint<Selection, Queue> = Endpoint::new(
    Form::Get,
    "/api/v1/stations/{station}/queue",
    Timeout::Ordinary,
);

pub(super) fn routes() -> Router {
    Router::new().route(&QUEUE_AT.path, get(queue))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    api.endpoint(&QUEUE_AT, "Any station's queue");
}

/// `GET /api/v1/stations/{station}/queue`.
async fn queue(
    client: RouteClient,
    Path(station): Path<String>,
    Query(selection): Query<Selection>,
) -> HttpResult {
    let request = AtStation {
        station: Some(station_name(station)),
        request: ListQueue(selection),
    };
    Ok(long_json(client.call(request).await?).await)
}

/// A command's request for the station that its path names, or else for this node's.
pub(super) fn at_station<R>(cx: &Context<R>, request: R) -> AtStation<R> {
    let station = cx.station.clone().map(station_name);
    AtStation { station, request }
}
