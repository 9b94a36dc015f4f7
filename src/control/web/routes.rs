//! The HTTP routes, and the request that each one makes to the node.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::Router;
use axum::body::Body;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Path, Query, State};
use axum::http::header;
use axum::middleware;
use axum::response::Response;
use axum::routing::{get, post, put};

use super::body::{self, Unread};
use super::{
    Client, JSON, RequestKind, commands, cover, enqueue, events, guard, library, listening, page,
    refused, saved, site, sounds, timetable, track_id, upload,
};
use lanradio_core::station::node::ProposalFormat;
use lanradio_core::station::replication::PlanRequest;
use lanradio_wire::PlanDigest;

/// The longest error message from axum that is passed on.
const MAX_REASON_BYTES: usize = 1_024;

/// The routes, for one client.
pub(super) fn router(client: Client) -> Router {
    Router::new()
        .route("/", get(page::page))
        .route("/qr.svg", get(page::qr_code))
        .route(
            "/status",
            get(|client, Query(Limit { limit })| ask(client, RequestKind::Status { limit })),
        )
        .route(
            "/stop",
            post(|client| ask(client, RequestKind::Stop)),
        )
        .route(
            "/programme",
            get(|client| ask(client, RequestKind::Programme))
            .post(|client, body| propose(client, ProposalFormat::Released, body)),
        )
        .route("/queue", post(|client, body| propose(client, ProposalFormat::Current, body)))
        .route(
            "/api/v1/queue",
            get(|client, Query(selection)| ask(client, RequestKind::Queue(selection))),
        )
        .route(
            "/api/v1/rooms",
            get(|client| ask(client, RequestKind::Rooms)),
        )
        .route("/metrics", get(|client| ask(client, RequestKind::Metrics)))
        .route("/dismiss", post(dismiss))
        .route("/opus-decoder.js", get(page::decoder))
        .route(listening::STREAM, get(listening::stream))
        .route("/api/v1/time", get(listening::time))
        .route("/api/v1/sound", get(listening::sound))
        .route("/api/v1/announce", post(upload::announce).put(upload::announce))
        .route("/api/v1/announce/cancel", post(commands::cancel))
        .route("/api/v1/events", get(events::events))
        .route("/api/v1/songs", post(upload::upload))
        .route("/api/v1/songs/{name}", put(upload::upload))
        .route("/{name}", put(upload::upload).fallback(no_such_path))
        .route("/api/v1/songs/{id}/cover", get(cover::cover))
        .route("/api/v1/site", get(site::show))
        .route("/api/v1/site/export", get(site::export))
        .route("/api/v1/site/import", post(site::import))
        .route("/api/v1/site/{command}", post(site::command))
        .route("/api/v1/stations/{station}/queue", get(site::queue))
        .route("/api/v1/stations/{station}/{command}", post(site::station_command))
        .route("/api/v1/stations/{station}/enqueue", post(enqueue::at_station))
        .route("/api/v1/stations/{station}/undo", post(enqueue::undo_at_station))
        .route("/api/v1/enqueue", post(enqueue::here))
        .route("/api/v1/undo", post(enqueue::undo))
        .route("/api/v1/me", get(|client| ask(client, RequestKind::Role)))
        .merge(library::routes())
        .merge(saved::routes())
        .merge(timetable::routes())
        .merge(sounds::routes())
        .merge(page::routes())
        .route("/api/v1/{command}", post(commands::command))
        .route("/plan/{digest}", get(plan))
        .route("/tracks/{id}", get(track))
        .fallback(no_such_path)
        .method_not_allowed_fallback(|| async {
            refused(
                405,
                "method not allowed: use GET to read, and POST for changes (/programme, /stop and /api/v1/{command})",
            )
        })
        .layer(middleware::from_fn_with_state(
            Arc::clone(&client.shared),
            guard::guard,
        ))
        .layer(middleware::map_response(errors_as_json))
        .with_state(client)
}

async fn ask(State(client): State<Client>, kind: RequestKind) -> Response {
    client.content(kind).await
}

#[derive(serde::Deserialize)]
struct Limit {
    limit: Option<usize>,
}

#[derive(serde::Deserialize)]
struct DismissQuery {
    name: Option<String>,
}

async fn dismiss(client: State<Client>, Query(query): Query<DismissQuery>) -> Response {
    ask(client, RequestKind::Dismiss(query.name)).await
}

/// Released command-line clients look for the first three words of this message.
async fn no_such_path() -> Response {
    refused(
        404,
        "no such path; see GET /status, /programme, /api/v1/queue, /tracks/{id} and /tracks/{id}.opus",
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
    refused(status.as_u16(), &String::from_utf8_lossy(&message))
}

async fn propose(State(client): State<Client>, format: ProposalFormat, body: Body) -> Response {
    let limits = client.shared.limits;
    let refusal = match tokio::time::timeout(limits.idle, body::read(body, limits.body_bytes)).await
    {
        Ok(Ok(bytes)) => return client.content(RequestKind::Append(format, bytes)).await,
        Ok(Err(Unread::TooLong)) => {
            let most = limits.body_bytes;
            refused(
                413,
                &format!("the request body exceeds {most} bytes; send less per request"),
            )
        }
        Ok(Err(Unread::Broken)) => refused(
            400,
            "the request body does not match its headers; send it with a correct content-length",
        ),
        Err(_) => refused(
            408,
            "timed out waiting for the request body; send all of it at once",
        ),
    };
    client
        .shared
        .refusals
        .bodies
        .fetch_add(1, Ordering::Relaxed);
    refusal
}

#[derive(serde::Deserialize)]
struct PlanQuery {
    queue: Option<String>,
}

async fn plan(
    State(client): State<Client>,
    Path(digest): Path<String>,
    Query(query): Query<PlanQuery>,
) -> Response {
    let Ok(digest @ ..0x100_0000) = u32::from_str_radix(&digest, 16) else {
        return refused(404, "a plan digest has six hexadecimal digits");
    };
    match PlanRequest::parse(PlanDigest(digest), query.queue.as_deref()) {
        Some(request) => client.content(RequestKind::Plan(request)).await,
        None => refused(400, "queue must be 0, AUTHOR.NUMBER or AUTHOR.NUMBER.FIRST"),
    }
}

#[derive(serde::Deserialize)]
struct Piece {
    #[serde(default)]
    from: u64,
    /// If present, only the frames that exist now are sent, without waiting for more.
    once: Option<String>,
}

async fn track(
    State(client): State<Client>,
    Path(name): Path<String>,
    piece: Result<Query<Piece>, QueryRejection>,
) -> Response {
    let Ok(Query(piece)) = piece else {
        return refused(400, "from must be a frame number, as in ?from=250");
    };
    let (id, file) = match name.strip_suffix(".opus") {
        Some(id) => (id, true),
        None => (&*name, false),
    };
    let Some(track) = track_id(id) else {
        return refused(
            404,
            "a track id has 32 hexadecimal digits; GET /programme lists the ids",
        );
    };
    if file {
        return client.file(track).await;
    }
    client.frames(track, piece.from, piece.once.is_some()).await
}
