//! The router: the routes of all features, behind the layers that every request passes.

use std::sync::LazyLock;

use axum::Router;
use axum::http::header;
use axum::middleware::{from_fn, map_response};
use axum::response::{IntoResponse, Response};

use super::{auth, events, guard, limiter, openapi, page, protocol, proxy, visitors};
use crate::api::code::ErrorCode;
use crate::api::http::response::{JSON, content, error_json, no_such_path, refused};
use crate::features::{announce, backup, library, outlets, saved, site, station, timetable};

/// The longest error message from axum that is passed on.
const MAX_REASON_BYTES: usize = 1_024;

/// Built for the first request, and shared by all servers. It holds no state, which travels in each request's extensions.
pub(super) static ROUTER: LazyLock<Router> = LazyLock::new(router);

fn router() -> Router {
    // A request passes them in this order.
    let layers = (
        from_fn(auth::identify),
        from_fn(limiter::limit),
        from_fn(protocol::check),
        from_fn(visitors::allow),
        from_fn(auth::enforce),
        from_fn(guard::protect),
        from_fn(auth::admit),
        map_response(proxy::unbuffer_streams),
        map_response(errors_as_json),
    );
    Router::new()
        .merge(announce::routes::routes())
        .merge(library::routes::routes())
        .merge(outlets::routes::routes())
        .merge(saved::routes::routes())
        .merge(site::routes::routes())
        .merge(backup::routes::routes())
        .merge(station::routes::routes())
        .merge(timetable::routes::routes())
        .merge(events::routes())
        .merge(openapi::routes())
        .merge(page::routes())
        .fallback(no_such_path)
        .method_not_allowed_fallback(wrong_method)
        .layer(layers)
}

async fn wrong_method() -> Response {
    refused(
        ErrorCode::MethodNotAllowed,
        "method not allowed: use GET to read, and POST for changes (/stop and /api/v1/{command})",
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
        String::from_utf8_lossy(&message).into_owned(),
    );
    (status, content(JSON, body)).into_response()
}
