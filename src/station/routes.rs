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

use super::news::{Queue, Rooms};
use super::songs::Selection;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::http::response::no_such_path;
use crate::api::request::Done;
use crate::library::request::{Added, EnqueueBody};
use crate::monitor::status::STATUS;
pub(crate) use commands::CommandBody;
pub(crate) use enqueue::UndoBody;
use lanradio_core::station::node::ProposalFormat;
pub(crate) use reading::DismissQuery;
use reading::{Dismissed, Stopped};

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
/// Changes the queue or a volume.
pub(crate) const COMMAND: Endpoint<CommandBody, Done> =
    Endpoint::new(Form::Command, "/api/v1/{command}", Timeout::Ordinary);
/// The queue of any station.
pub(crate) const QUEUE_AT: Endpoint<Selection, Queue> = Endpoint::new(
    Form::Get,
    "/api/v1/stations/{station}/queue",
    Timeout::Ordinary,
);
/// Adds music from the library to any station.
pub(crate) const ENQUEUE_AT: Endpoint<EnqueueBody, Added> = Endpoint::new(
    Form::Command,
    "/api/v1/stations/{station}/enqueue",
    Timeout::Ordinary,
);
/// Puts back the songs that any station removed last.
pub(crate) const UNDO_AT: Endpoint<UndoBody, Added> = Endpoint::new(
    Form::Command,
    "/api/v1/stations/{station}/undo",
    Timeout::Ordinary,
);

/// The routes for people and for the station's other nodes.
pub(crate) fn routes() -> Router {
    Router::new()
        .route(&STATUS.path, get(reading::status))
        .route("/metrics", get(reading::metrics))
        .route(&STOP.path, post(reading::stop))
        .route(&DISMISS.path, post(reading::dismiss))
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
        .route(&QUEUE.path, get(reading::queue))
        .route(&ROOMS.path, get(reading::rooms))
        .route("/api/v1/time", get(listening::time))
        .route("/api/v1/sound", get(listening::sound))
        .route("/api/v1/songs", post(upload::upload))
        .route("/api/v1/songs/{name}", put(upload::upload))
        .route("/{name}", put(upload::upload).fallback(no_such_path))
        .route("/api/v1/songs/{id}/cover", get(cover::cover))
        .route("/api/v1/enqueue", post(enqueue::here))
        .route("/api/v1/undo", post(enqueue::undo))
        .route(&COMMAND.path, post(commands::command))
        .route(&QUEUE_AT.path, get(remote::queue))
        .route(&ENQUEUE_AT.path, post(enqueue::at_station))
        .route(&UNDO_AT.path, post(enqueue::undo_at_station))
        .route(
            "/api/v1/stations/{station}/{command}",
            post(remote::command),
        )
}
