//! The routes that read this node's station, and those by which its nodes share the queue.

use std::sync::atomic::Ordering;

use axum::Router;
use axum::body::Body;
use axum::extract::{Path, Query};
use axum::http::Uri;
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};

use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::error::RequestError;
use crate::api::http::arguments::{check_request, fields_of};
use crate::api::http::body::{self, Unread};
use crate::api::http::client::RouteClient;
use crate::api::http::response::json;
use crate::api::http::response::{BLOCKS, HttpResult, content, long_json};
use crate::features::site::at_station::AtStation;
use crate::features::site::request::GetSite;
use crate::features::station::news::{Queue, Rooms};
use crate::features::station::request::{
    Dismiss, GetMetrics, GetPlan, GetProgramme, GetQueue, GetRooms, GetStatus, ListQueue, Propose,
    Stop,
};
use crate::features::station::songs::Selection;
use crate::reporting::monitor::metrics;
use crate::reporting::monitor::status::STATUS;
use crate::reporting::monitor::status::StatusQuery;
use lanradio_core::station::replication::PlanRequest;
use lanradio_wire::PlanDigest;

/// Ends the music in every room.
pub(crate) const STOP: Endpoint<(), Stopped> =
    Endpoint::new(Form::Post, "/stop", Timeout::Ordinary);
/// Takes listeners off the list of missing ones.
pub(crate) const DISMISS: Endpoint<DismissQuery, Dismissed> =
    Endpoint::new(Form::Post, "/dismiss", Timeout::Ordinary);
/// The queue of the node's own station.
pub(crate) const QUEUE: Endpoint<Selection, Queue> =
    Endpoint::new(Form::Get, "/api/v1/queue", Timeout::Ordinary);
/// The station's computers.
pub(crate) const ROOMS: Endpoint<(), Rooms> =
    Endpoint::new(Form::Get, "/api/v1/rooms", Timeout::Ordinary);

pub(super) fn routes() -> Router {
    Router::new()
        .route(&STATUS.path, get(status))
        .route("/metrics", get(metrics))
        .route(&STOP.path, post(stop))
        .route(&DISMISS.path, post(dismiss))
        .route("/programme", get(programme))
        .route("/queue", post(propose))
        .route("/plan/{digest}", get(plan))
        .route(&QUEUE.path, get(queue))
        .route(&ROOMS.path, get(rooms))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    use crate::features::station::listing::{Programme, Track};

    api.endpoint(&STATUS, "What is on air, and the health of each node");
    api.get("/metrics", "Statistics for Prometheus")
        .details("The password of `lanradio key metrics` is accepted too.")
        .content(&[metrics::KIND]);
    api.endpoint(&STOP, "End the music in every room of the station")
        .request::<Stop>();
    api.endpoint(&DISMISS, "Take listeners off the list of missing ones")
        .request::<Dismiss>();
    api.get("/programme", "When each song plays")
        .json_list::<Programme, Track>("tracks");
    api.endpoint(&QUEUE, "This station's queue");
    api.endpoint(&ROOMS, "This station's computers");
}

/// The query of `POST /dismiss`.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct DismissQuery {
    /// The listener to remove; by default, all.
    pub(crate) name: Option<String>,
}

#[derive(Deserialize)]
struct PlanQuery {
    queue: Option<String>,
}

/// The response to `POST /stop`.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Stopped {
    /// Whether the music was stopped.
    stopped: bool,
}

/// The response to `POST /dismiss`.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Dismissed {
    /// The listeners that were taken off the list.
    dismissed: Vec<String>,
}

/// The response to a proposal.
#[derive(Serialize)]
struct Accepted {
    accepted: bool,
}

/// `GET /status`.
async fn status(
    client: RouteClient,
    Query(StatusQuery { limit }): Query<StatusQuery>,
) -> HttpResult {
    Ok(long_json(client.call(GetStatus { limit }).await?).await)
}

/// `GET /programme`.
async fn programme(client: RouteClient) -> HttpResult {
    Ok(long_json(client.call(GetProgramme).await?).await)
}

/// `GET /api/v1/queue`. A node that lacks a part of the queue asks its leader.
async fn queue(client: RouteClient, Query(selection): Query<Selection>) -> HttpResult {
    let list = match client.call(GetQueue).await {
        Err(RequestError::NoQueueCopy) => {
            let (station, request) = (None, ListQueue(selection));
            client.call(AtStation { station, request }).await?
        }
        queue => queue.map(|queue| queue.to_json(&selection, queue.at))?,
    };
    Ok(long_json(list).await)
}

/// `GET /api/v1/rooms`.
async fn rooms(client: RouteClient) -> HttpResult {
    client.call_for_json(GetRooms).await
}

/// `GET /metrics`.
async fn metrics(client: RouteClient) -> HttpResult {
    let of_station = client.call(GetMetrics).await?;
    let of_site = metrics::problems(&client.call(GetSite).await?.problems);
    Ok(content(metrics::KIND, of_station + &of_site))
}

/// `POST /stop`.
async fn stop(client: RouteClient, uri: Uri, body: Body) -> HttpResult {
    check_request(&uri, &unexpected(&client, body).await, &[], &[])?;
    client.call(Stop).await?;
    Ok(json(&Stopped { stopped: true }))
}

/// `POST /dismiss`.
async fn dismiss(
    client: RouteClient,
    Query(query): Query<DismissQuery>,
    uri: Uri,
    body: Body,
) -> HttpResult {
    let body = unexpected(&client, body).await;
    check_request(&uri, &body, fields_of::<DismissQuery>(), &[])?;
    let names = client.call(Dismiss(query.name)).await?;
    Ok(json(&Dismissed { dismissed: names }))
}

/// The body of a request that should have none. It counts as empty if it cannot be read.
async fn unexpected(client: &RouteClient, given: Body) -> Vec<u8> {
    let limits = client.shared.limits;
    let bytes = body::read(given, limits.body_bytes, limits.idle).await;
    bytes.unwrap_or_default()
}

/// `GET /plan/{digest}`.
async fn plan(
    client: RouteClient,
    Path(digest): Path<String>,
    Query(query): Query<PlanQuery>,
) -> HttpResult {
    let Ok(digest @ ..0x100_0000) = u32::from_str_radix(&digest, 16) else {
        return Err(RequestError::new(
            ErrorCode::NoSuchPlan,
            "a plan digest has six hexadecimal digits",
        ));
    };
    let request = PlanRequest::parse(PlanDigest(digest), &query.queue.unwrap_or_default());
    let request = request.ok_or_else(|| {
        RequestError::Invalid("queue must be 0, AUTHOR.NUMBER or AUTHOR.NUMBER.FIRST".into())
    })?;
    Ok(content(BLOCKS, client.call(GetPlan(request)).await?))
}

/// `POST /queue`.
async fn propose(client: RouteClient, body: Body) -> HttpResult {
    let limits = client.shared.limits;
    let error = match body::read(body, limits.body_bytes, limits.idle).await {
        Ok(bytes) => {
            client.call(Propose { bytes }).await?;
            return Ok(json(&Accepted { accepted: true }));
        }
        Err(Unread::TooLong) => {
            let most = limits.body_bytes;
            RequestError::new(
                ErrorCode::TooLarge,
                format!("the request body exceeds {most} bytes; send less per request"),
            )
        }
        Err(Unread::Broken) => RequestError::Invalid(
            "the request body does not match its headers; send it with a correct content-length"
                .into(),
        ),
        Err(Unread::Stalled) => RequestError::new(
            ErrorCode::RequestTimeout,
            "timed out waiting for the request body; send all of it at once",
        ),
    };
    client
        .shared
        .refusals
        .bodies
        .fetch_add(1, Ordering::Relaxed);
    Err(error)
}
