//! The library's routes for other nodes, under `/library/`.
//!
//! With a passphrase, only signed requests get this far. Without one, the client's address must be that of a node of the site.

use std::io::{self, ErrorKind};

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::{FromRequestParts, Path, Query};
use axum::http::request::Parts;
use axum::response::Response;
use axum::routing::{get, post};
use serde::Deserialize;

use super::{LocalLibrary, READ_TIMEOUT, start_rescan};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::http::body;
use crate::api::http::client::RouteClient;
use crate::api::http::response::{BLOCKS, HttpResult, JSON, content, json, refused};
use crate::api::request::Done;
use crate::features::library::service::thumbnails::Size;
use crate::features::library::service::{SiteLibrary, artwork, finding, lasting, serving};
use lanradio_catalog::{FolderIndexId, SongId};

const MEMBERS_ONLY: &str = "only the site's computers can use this path; see GET /api/v1/library";

/// Extracts the library, and refuses the request unless the client is a node of the site.
struct ForMember(SiteLibrary);

/// The query of a request for artwork.
#[derive(Deserialize)]
struct ArtworkLimit {
    /// The largest picture that the node accepts.
    max_bytes: usize,
    size: Option<Size>,
}

/// The query of a request for a survey.
#[derive(Deserialize)]
struct SurveyShare {
    /// The number of tracks that share the cost of one survey.
    among: Option<u32>,
}

pub(super) fn routes() -> Router {
    Router::new()
        .route("/library/manifest", get(manifest))
        .route("/library/volumes/{id}", get(index))
        .route("/library/former", get(former))
        .route("/library/songs/{id}", get(check))
        .route("/library/encoders/{id}", post(encode))
        .route("/library/songs/{id}/survey", get(survey))
        .route("/library/songs/{id}/cover", get(artwork))
        .route("/library/songs/{id}/cover-version", get(artwork_version))
        .route("/library/songs/{id}/copy", get(copy))
        .route("/library/songs/{id}/remove", post(remove))
        .route(
            "/library/rescan",
            post(async |ForMember(library)| start_rescan(&library, false, false)),
        )
        .route(
            "/library/forget",
            post(async |ForMember(library)| start_rescan(&library, true, false)),
        )
}

impl FromRequestParts<()> for ForMember {
    type Rejection = RequestError;

    async fn from_request_parts(parts: &mut Parts, _: &()) -> HttpResult<ForMember> {
        let client = RouteClient::from_request_parts(parts, &()).await?;
        let LocalLibrary(library) = LocalLibrary::from_request_parts(parts, &()).await?;
        if is_member(&client, &library) {
            Ok(ForMember(library))
        } else {
            Err(RequestError::Forbidden(MEMBERS_ONLY))
        }
    }
}

fn is_member(client: &RouteClient, library: &SiteLibrary) -> bool {
    let computer = client.caller().computer();
    client.has_key || computer.is_some_and(|address| library.is_member(address))
}

/// A manifest has the paths of the folders, which only staff may see. A new node that asks before its beacon has arrived is staff unless
/// the site has guests, and otherwise asks again.
async fn manifest(LocalLibrary(library): LocalLibrary, client: RouteClient) -> HttpResult {
    if !is_member(&client, &library) {
        client.require_staff(MEMBERS_ONLY).await?;
    }
    Ok(content(JSON, library.snapshot().manifest.0.clone()))
}

/// Open to all clients, because a folder index reveals no more than the public routes do.
async fn index(LocalLibrary(library): LocalLibrary, Path(id): Path<FolderIndexId>) -> Response {
    serve(library, BLOCKS, move |library| {
        let bytes = library
            .snapshot()
            .indexes
            .get(&id)
            .map(|(_, one)| one.to_bytes());
        bytes.ok_or_else(|| io::Error::other("this computer does not hold the volume"))
    })
    .await
}

async fn former(ForMember(library): ForMember) -> Response {
    serve(library, BLOCKS, |library| Ok(serving::former(library))).await
}

async fn check(ForMember(library): ForMember, Path(id): Path<SongId>) -> Response {
    let read = move |library: &_| serving::readable(library, id).map(|_| Vec::new());
    serve(library, BLOCKS, read).await
}

async fn encode(
    ForMember(library): ForMember,
    client: RouteClient,
    Path(id): Path<u64>,
    request: Body,
) -> Response {
    let limits = client.shared.limits;
    let Ok(request) = body::read(request, limits.body_bytes, limits.idle).await else {
        return refused(ErrorCode::InvalidRequest, "cannot read the request body");
    };
    let respond = move |library: &_| finding::encode(library, id, &request);
    serve(library, BLOCKS, respond).await
}

async fn survey(
    ForMember(library): ForMember,
    Path(id): Path<SongId>,
    Query(share): Query<SurveyShare>,
) -> Response {
    let among = share.among.unwrap_or(1);
    let read = move |library: &_| Ok(serde_json::to_vec(&serving::survey(library, id, among)?)?);
    serve(library, JSON, read).await
}

async fn artwork(
    ForMember(library): ForMember,
    Path(id): Path<SongId>,
    Query(limit): Query<ArtworkLimit>,
) -> Response {
    let load = artwork::load_for_node(&library, id, limit.max_bytes, limit.size);
    let loaded = tokio::time::timeout(artwork::TIMEOUT, load)
        .await
        .ok()
        .flatten();
    respond(BLOCKS, loaded.map(|loaded| loaded.map(Bytes::from_owner)))
}

async fn artwork_version(ForMember(library): ForMember, Path(id): Path<SongId>) -> Response {
    let read = move |library: &_| Ok(serde_json::to_vec(&serving::artwork_version(library, id)?)?);
    serve(library, JSON, read).await
}

async fn copy(ForMember(library): ForMember, Path(id): Path<SongId>) -> Response {
    serve(library, "audio/ogg", move |library| {
        serving::copy(library, id)
    })
    .await
}

async fn remove(ForMember(library): ForMember, Path(id): Path<SongId>) -> HttpResult {
    lasting::remove_here(&library, id).await?;
    Ok(json(&Done::PLAIN))
}

/// Responds with what `read` returns on a thread that may block.
async fn serve(
    library: SiteLibrary,
    kind: &'static str,
    read: impl FnOnce(&SiteLibrary) -> io::Result<Vec<u8>> + Send + 'static,
) -> Response {
    let read = tokio::time::timeout(READ_TIMEOUT, library.serve(read)).await;
    respond(kind, read.ok().flatten())
}

/// Responds with the result of a read, which is `None` if there was none in time.
fn respond(kind: &'static str, read: Option<io::Result<impl Into<Body>>>) -> Response {
    match read {
        Some(Ok(body)) => content(kind, body),
        Some(Err(error)) if error.kind() != ErrorKind::TimedOut => {
            refused(ErrorCode::NotFound, error.to_string())
        }
        Some(Err(_)) | None => refused(
            ErrorCode::Timeout,
            "the disk did not respond in time; try again",
        ),
    }
}
