//! The routes of the timetable's sounds: uploads by people, and copies for other nodes.

use std::time::Duration;

use axum::Router;
use axum::body::{Body, BodyDataStream};
use axum::extract::{Path, Query};
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};

use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::error::RequestError;
use crate::api::http::arguments::{check_query, fields_of};
use crate::api::http::body::command_number;
use crate::api::http::client::RouteClient;
use crate::api::http::response::{BLOCKS, HttpResult, content, json};
#[cfg(test)]
use crate::api::schema::LongId;
use crate::features::station::routes::upload::is_on;
use crate::features::timetable::request::{
    AddSound, AddedSound, GetSound, MAX_SOUND_FILE_BYTES, MayAddSound,
};
use crate::sources::upload::receiving::{name_of, refuse};
use lanradio_core::site::Guard;

/// The timeout for storing a sound. It allows a small computer to encode a minute of sound, and another node to copy it.
const STORE_TIMEOUT: Duration = Duration::from_secs(60);

/// Stores a sound.
pub(crate) const SOUNDS: Endpoint<SoundQuery, AddedSound> =
    Endpoint::new(Form::Upload, "/api/v1/schedule/sounds", Timeout::Upload);

/// The query of [`SOUNDS`].
#[derive(Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(!default))]
#[serde(default)]
pub(crate) struct SoundQuery {
    /// The sound's name, such as `bell.mp3`.
    pub(crate) name: String,
    /// Replaces the sound of this name, unless it is `0`, `false`, `no` or `off`.
    pub(crate) replace: Option<String>,
    /// The site's `revision` when the client chose the sound to replace. If that has been changed since, the answer is `stale_revision`.
    pub(crate) revision: Option<u64>,
}

pub(super) fn routes() -> Router {
    Router::new()
        .route(&SOUNDS.path, post(upload).put(upload))
        .route("/api/v1/schedule/sounds/{id}", get(copy))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    api.endpoint(&SOUNDS, "Store a sound for the timetable")
        .also_put();
    api.get(
        "/api/v1/schedule/sounds/{id}",
        "A stored sound, for other nodes",
    )
    .details("With a passphrase, the request must be signed by a node.")
    .permission(crate::api::access::Permission::Propose)
    .segment::<LongId>("id", "The sound's id.")
    .content(&[BLOCKS]);
}

async fn upload(
    client: RouteClient,
    Query(query): Query<SoundQuery>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let mut pieces = body.into_data_stream();
    if let Err(error) = check_query(&uri, fields_of::<SoundQuery>(), &[]) {
        return refuse(error, &headers, pieces).await;
    }
    match store(&client, &query, &headers, &mut pieces).await {
        Ok(sound) => json(&sound),
        Err(error) => refuse(error, &headers, pieces).await,
    }
}

async fn store(
    client: &RouteClient,
    query: &SoundQuery,
    headers: &HeaderMap,
    pieces: &mut BodyDataStream,
) -> HttpResult<AddedSound> {
    let name = name_of(&query.name);
    if name.is_empty() {
        return Err(RequestError::Invalid(
            "give the sound a name, as in ?name=bell.mp3".into(),
        ));
    }
    let may_add = client.call(MayAddSound);
    let (file, _permit) = client
        .spool(may_add, MAX_SOUND_FILE_BYTES as u64, headers, pieces)
        .await?;
    let request = AddSound {
        file: Box::new(file),
        name,
        replaces: is_on(query.replace.as_deref()),
        guard: Guard {
            revision: query.revision,
            asks_first: false,
            command: Some(command_number(None)?),
        },
    };
    client
        .node()
        .call(request, client.from, STORE_TIMEOUT)
        .await
}

async fn copy(client: RouteClient, Path(id): Path<String>) -> HttpResult {
    let id = id.parse().map_err(|_| {
        RequestError::new(
            ErrorCode::NotFound,
            "a sound's id has 32 hexadecimal digits",
        )
    })?;
    Ok(content(BLOCKS, client.call(GetSound(id)).await?))
}
