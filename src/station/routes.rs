//! The HTTP routes of a station.

mod commands;
mod cover;
mod enqueue;
mod listening;
mod reading;
mod remote;
mod tracks;
pub(crate) mod upload;

use axum::Router;
use axum::routing::{get, post, put};

use crate::api::http::response::no_such_path;
use lanradio_core::station::node::ProposalFormat;

/// The routes for people and for the station's other nodes.
pub(crate) fn routes() -> Router {
    Router::new()
        .route("/status", get(reading::status))
        .route("/metrics", get(reading::metrics))
        .route("/stop", post(reading::stop))
        .route("/dismiss", post(reading::dismiss))
        .route(
            "/programme",
            get(reading::programme)
                .post(|client, body| reading::propose(client, ProposalFormat::Released, body)),
        )
        .route(
            "/queue",
            post(|client, body| reading::propose(client, ProposalFormat::Current, body)),
        )
        .route("/plan/{digest}", get(reading::plan))
        .route("/tracks/{id}", get(tracks::track))
        .route("/api/v1/queue", get(reading::queue))
        .route("/api/v1/rooms", get(reading::rooms))
        .route("/api/v1/time", get(listening::time))
        .route("/api/v1/sound", get(listening::sound))
        .route("/api/v1/songs", post(upload::upload))
        .route("/api/v1/songs/{name}", put(upload::upload))
        .route("/{name}", put(upload::upload).fallback(no_such_path))
        .route("/api/v1/songs/{id}/cover", get(cover::cover))
        .route("/api/v1/enqueue", post(enqueue::here))
        .route("/api/v1/undo", post(enqueue::undo))
        .route("/api/v1/{command}", post(commands::command))
        .route("/api/v1/stations/{station}/queue", get(remote::queue))
        .route(
            "/api/v1/stations/{station}/enqueue",
            post(enqueue::at_station),
        )
        .route(
            "/api/v1/stations/{station}/undo",
            post(enqueue::undo_at_station),
        )
        .route(
            "/api/v1/stations/{station}/{command}",
            post(remote::command),
        )
}
