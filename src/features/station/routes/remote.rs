//! The routes that reach any station through this node.

use axum::Router;
use axum::extract::{Path, RawQuery};
use axum::routing::get;

use crate::api::command::{Received, Route};
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, JSON, content};
use crate::features::site::request::{ForwardCommand, ForwardQuery};
use crate::features::site::routes::station_name;
use crate::features::station::news::Queue;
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
    RawQuery(query): RawQuery,
) -> HttpResult {
    let request = ForwardQuery {
        station: station_name(station),
        path: format!("/api/v1/queue?{}", query.unwrap_or_default()),
    };
    Ok(content(JSON, client.call(request).await?))
}

/// The route that passes a command on to a node of the station that the path names. That node trusts this one as a member.
pub(super) fn forwarded(command: &Route) -> Route {
    let path = command.path.clone();
    command
        .at_any_station()
        .handled_by(move |received| forward(path.clone(), received))
}

async fn forward(path: String, received: Received) -> HttpResult {
    let request = ForwardCommand {
        station: station_name(received.station.unwrap_or_default()),
        path,
        body: received.body,
    };
    Ok(content(JSON, received.client.call(request).await?))
}
