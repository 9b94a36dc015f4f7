//! The routes that reach any station through this node.

use axum::Router;
use axum::body::Body;
use axum::extract::{Path, RawQuery};
use axum::http::HeaderMap;
use axum::routing::{get, post};

use super::commands::{self, CommandBody};
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::error::RequestError;
use crate::api::http::body::{MAX_COMMAND_BYTES, json_body};
use crate::api::http::client::Client;
use crate::api::http::response::{HttpResult, JSON, content};
use crate::api::request::Done;
use crate::site::request::{ForwardCommand, ForwardQuery};
use crate::site::routes::station_name;
use crate::station::news::Queue;
use crate::station::songs::Selection;

/// The queue of any station.
pub(crate) const QUEUE_AT: Endpoint<Selection, Queue> = Endpoint::new(
    Form::Get,
    "/api/v1/stations/{station}/queue",
    Timeout::Ordinary,
);
/// Changes the queue or a volume of any station.
const COMMAND_AT: Endpoint<CommandBody, Done> = Endpoint::new(
    Form::Command,
    "/api/v1/stations/{station}/{command}",
    Timeout::Ordinary,
);

pub(super) fn routes() -> Router {
    Router::new()
        .route(&QUEUE_AT.path, get(queue))
        .route(&COMMAND_AT.path, post(command))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    api.endpoint(&QUEUE_AT, "Any station's queue");
    commands::describe(api, &COMMAND_AT);
}

/// `GET /api/v1/stations/{station}/queue`.
async fn queue(
    client: Client,
    Path(station): Path<String>,
    RawQuery(query): RawQuery,
) -> HttpResult {
    let request = ForwardQuery {
        station: station_name(station),
        path: format!("/api/v1/queue?{}", query.unwrap_or_default()),
    };
    Ok(content(JSON, client.call(request).await?))
}

/// `POST /api/v1/stations/{station}/{command}`.
async fn command(
    client: Client,
    Path((station, name)): Path<(String, String)>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    // The other node trusts this one as a member, so only these commands may be forwarded.
    if !commands::COMMANDS.split(", ").any(|known| known == name) {
        return Err(RequestError::Invalid(format!(
            "unknown command; the commands are {}",
            commands::COMMANDS
        )));
    }
    forward_command(&client, station, &name, &headers, body).await
}

/// Passes a command to a node of the station that the path names.
pub(super) async fn forward_command(
    client: &Client,
    station: String,
    command: &str,
    headers: &HeaderMap,
    body: Body,
) -> HttpResult {
    let request = ForwardCommand {
        station: station_name(station),
        path: format!("/api/v1/{command}"),
        body: json_body(client, headers, body, MAX_COMMAND_BYTES).await?,
    };
    Ok(content(JSON, client.call(request).await?))
}
