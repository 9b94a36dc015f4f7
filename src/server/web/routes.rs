//! The table of HTTP routes.

use std::sync::LazyLock;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, header};
use axum::middleware::map_response;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post, put};
use hyper::service::Service;
use hyper_util::service::TowerToHyperService;

use super::{Client, JSON, content, events, guard, page, refused};
use crate::api::code::ErrorCode;
use crate::api::http::response::error_json;
use crate::library::routes as library;
use crate::site::routes::{self as site, saved};
use crate::station::routes::{
    commands, cover, enqueue, listening, reading as station, tracks, upload,
};
use crate::timetable::routes::{self as timetable, sounds};
use lanradio_core::station::node::ProposalFormat;

/// The longest error message from axum that is passed on.
const MAX_REASON_BYTES: usize = 1_024;

/// Built for the first request, and shared by all servers.
static ROUTER: LazyLock<Router> = LazyLock::new(router);

/// Responds to an authenticated request.
pub(super) async fn route(client: Client, mut request: Request<Body>) -> Response {
    let response = match guard::check(&request, &client.shared.node.names) {
        Ok(()) => {
            request.extensions_mut().insert(client);
            let Ok(response) = TowerToHyperService::new(ROUTER.clone()).call(request).await;
            response
        }
        Err(error) => error.into_response(),
    };
    guard::with_security_headers(response)
}

fn router() -> Router {
    Router::new()
        .route("/", get(page::page))
        .route("/qr.svg", get(page::qr_code))
        .route("/opus-decoder.js", get(page::decoder))
        .route("/status", get(station::status))
        .route("/metrics", get(station::metrics))
        .route("/stop", post(station::stop))
        .route("/dismiss", post(station::dismiss))
        .route(
            "/programme",
            get(station::programme)
                .post(|client, body| station::propose(client, ProposalFormat::Released, body)),
        )
        .route(
            "/queue",
            post(|client, body| station::propose(client, ProposalFormat::Current, body)),
        )
        .route("/plan/{digest}", get(station::plan))
        .route("/tracks/{id}", get(tracks::track))
        .route(listening::STREAM, get(listening::stream))
        .route("/api/v1/queue", get(station::queue))
        .route("/api/v1/rooms", get(station::rooms))
        .route("/api/v1/time", get(listening::time))
        .route("/api/v1/sound", get(listening::sound))
        .route(
            "/api/v1/announce",
            post(upload::announce).put(upload::announce),
        )
        .route("/api/v1/announce/cancel", post(commands::cancel))
        .route("/api/v1/events", get(events::events))
        .route("/api/v1/songs", post(upload::upload))
        .route("/api/v1/songs/{name}", put(upload::upload))
        .route("/{name}", put(upload::upload).fallback(no_such_path))
        .route("/api/v1/songs/{id}/cover", get(cover::cover))
        .route("/api/v1/me", get(site::me))
        .route("/api/v1/site", get(site::show))
        .route("/api/v1/site/export", get(site::export))
        .route("/api/v1/site/import", post(site::import))
        .route("/api/v1/site/{command}", post(site::command))
        .route("/api/v1/stations/{station}/queue", get(site::queue))
        .route(
            "/api/v1/stations/{station}/{command}",
            post(site::station_command),
        )
        .route(
            "/api/v1/stations/{station}/enqueue",
            post(enqueue::at_station),
        )
        .route(
            "/api/v1/stations/{station}/undo",
            post(enqueue::undo_at_station),
        )
        .route("/api/v1/enqueue", post(enqueue::here))
        .route("/api/v1/undo", post(enqueue::undo))
        .route("/api/v1/{command}", post(commands::command))
        .merge(library::routes())
        .merge(saved::routes())
        .merge(timetable::routes())
        .merge(sounds::routes())
        .merge(page::routes())
        .fallback(no_such_path)
        .method_not_allowed_fallback(wrong_method)
        .layer(map_response(errors_as_json))
}

/// Released command-line clients look for the first three words of this message.
async fn no_such_path() -> Response {
    refused(
        ErrorCode::NoSuchPath,
        "no such path; see GET /status, /programme, /api/v1/queue, /tracks/{id} and /tracks/{id}.opus",
    )
}

async fn wrong_method() -> Response {
    refused(
        ErrorCode::MethodNotAllowed,
        "method not allowed: use GET to read, and POST for changes (/programme, /stop and /api/v1/{command})",
    )
}

/// Converts axum's own plain-text error responses to JSON.
async fn errors_as_json(response: Response) -> Response {
    let status = response.status();
    let headers = response.headers();
    let is_error = status.is_client_error() || status.is_server_error();
    let is_json = headers
        .get(header::CONTENT_TYPE)
        .is_some_and(|kind| kind == JSON);
    if !is_error || is_json {
        return response;
    }
    let message = axum::body::to_bytes(response.into_body(), MAX_REASON_BYTES).await;
    let message = message.unwrap_or_default();
    let body = error_json(
        ErrorCode::of_status(status.as_u16()),
        &String::from_utf8_lossy(&message),
    );
    (status, content(JSON, body)).into_response()
}
