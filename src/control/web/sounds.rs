//! The routes of the timetable's sounds: uploads by people, and copies for other nodes.

use std::time::Duration;

use axum::Router;
use axum::body::{Body, BodyDataStream};
use axum::extract::{Path, Query, State};
use axum::http::HeaderMap;
use axum::response::Response;
use axum::routing::{get, post};
use serde::Deserialize;

use super::upload::{Refusal, is_on, name_of, refuse};
use super::{Answer, Client, RequestKind, refused, respond};
use crate::control::timetable::request::{MAX_SOUND_FILE_BYTES, TimetableRequest};

/// The timeout for storing a sound. It allows a small computer to encode a minute of sound, and another node to copy it.
const STORE_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Default, Deserialize)]
#[serde(default)]
struct SoundQuery {
    name: String,
    replace: Option<String>,
}

pub(super) fn routes() -> Router<Client> {
    Router::new()
        .route("/api/v1/schedule/sounds", post(upload).put(upload))
        .route("/api/v1/schedule/sounds/{id}", get(copy))
}

async fn upload(
    State(client): State<Client>,
    Query(query): Query<SoundQuery>,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let mut pieces = body.into_data_stream();
    match store(&client, &query, &headers, &mut pieces).await {
        Ok(answer) => respond(answer).await,
        Err(refusal) => refuse(refusal, &headers, pieces).await,
    }
}

async fn store(
    client: &Client,
    query: &SoundQuery,
    headers: &HeaderMap,
    pieces: &mut BodyDataStream,
) -> Result<Answer, Refusal> {
    let name = name_of(&query.name);
    if name.is_empty() {
        return Err((400, "give the sound a name, as in ?name=bell.mp3".into()));
    }
    let may_add = RequestKind::Timetable(TimetableRequest::MayAddSound);
    let (file, _permit) = client
        .spool(may_add, MAX_SOUND_FILE_BYTES as u64, headers, pieces)
        .await?;
    let kind = RequestKind::Timetable(TimetableRequest::AddSound {
        file: Box::new(file),
        name,
        replaces: is_on(query.replace.as_deref()),
    });
    let node = client.shared.node.for_client(client.has_key);
    Ok(node.ask(kind, client.from, STORE_TIMEOUT).await)
}

async fn copy(State(client): State<Client>, Path(id): Path<String>) -> Response {
    let Ok(id) = id.parse() else {
        return refused(404, "a sound's id has 32 hexadecimal digits");
    };
    let kind = RequestKind::Timetable(TimetableRequest::Sound(id));
    client.content(kind).await
}
