//! The routes with which staff manage the uploads that last.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, BodyDataStream};
use axum::extract::Query;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};

use super::{LocalLibrary, Paging};
use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::fields::ms_of;
use crate::api::http::arguments::{check_query, check_request, fields_of};
use crate::api::http::body::{self, MAX_COMMAND_BYTES};
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, json};
use crate::api::request::Done;
use crate::features::library::documents::Song;
use crate::features::library::scan;
use crate::features::library::service::{SiteLibrary, lasting};
use crate::features::library::upload_folder::{LISTED_IN, library_path};
use crate::sources::encoder::open_item;
use crate::sources::item::Item;
use crate::sources::upload::receiving::{name_of, refuse};
use crate::sources::upload::spool::Spool;
use crate::sources::upload::uploads::Damage;
use lanradio_catalog::{Record, SongId};

const LIST: &str = "/api/v1/library/uploads";
const ADD: &str = "/api/v1/library/uploads/add";
const REMOVE: &str = "/api/v1/library/uploads/remove";

const STAFF_ONLY: &str = "only staff can manage the uploads; sign in with the password, or run lanradio on a computer that sends or listens";

pub(super) fn routes() -> Router {
    Router::new()
        .route(LIST, get(list))
        .route(ADD, post(add))
        .route(REMOVE, post(remove))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    api.get(
        LIST,
        "The lasting uploads, and this computer's space for them",
    )
    .permission(crate::api::access::Permission::Control)
    .query::<Paging>()
    .json::<UploadPage>();
    api.post(ADD, "Keep a song on this computer, without queueing it")
        .query::<AddQuery>()
        .file()
        .json::<KeptUpload>();
    api.post(REMOVE, "Delete a lasting upload on every computer")
        .body::<RemoveBody>()
        .json::<Done>();
}

/// The answering computer's space for uploads, and one page of the lasting uploads of the whole site.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct UploadPage {
    /// The answering computer.
    computer: String,
    /// Whether it keeps uploads.
    lasting: bool,
    /// Why it does not, and the remedy.
    warning: Option<String>,
    /// How much its uploads may take.
    quota_bytes: u64,
    /// How much they take.
    used_bytes: u64,
    /// What is left of the quota.
    free_bytes: u64,
    /// The number of items that were skipped.
    offset: usize,
    /// The lasting uploads.
    songs: Vec<Song>,
    /// The length of the whole list.
    total: usize,
}

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct AddQuery {
    /// The file's name, which becomes the title of a song that has none.
    #[serde(default)]
    name: String,
}

/// A song that is now on the computer's disk.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct KeptUpload {
    /// Always true.
    done: bool,
    /// Its id in the library.
    #[cfg_attr(test, schemars(with = "crate::api::schema::ShortId"))]
    id: SongId,
    /// Its title.
    title: String,
    /// Its artist; may be empty.
    artist: String,
    /// Present if the file has less sound than it states, because it is damaged.
    #[serde(skip_serializing_if = "Option::is_none")]
    damage: Option<Damage>,
}

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct RemoveBody {
    /// The song's id in the library.
    #[cfg_attr(test, schemars(with = "crate::api::schema::ShortId"))]
    song: SongId,
}

/// A disk that fails must not hide the songs, since most of them may be on other computers.
async fn list(
    LocalLibrary(library): LocalLibrary,
    client: RouteClient,
    Query(paging): Query<Paging>,
) -> HttpResult {
    client.require_staff(STAFF_ONLY).await?;
    let space = lasting::space(&library).await;
    let refusal = lasting::check(&library).and(space.clone()).err();
    let space = space.unwrap_or_default();
    let catalog = library.catalog();
    let listed = catalog.folder(LISTED_IN).map(|folder| folder.songs());
    let listed = listed.into_iter().flatten();
    let songs = Vec::from_iter(listed.filter(|song| song.is_uploaded()));
    Ok(json(&UploadPage {
        computer: library.computer(),
        lasting: refusal.is_none(),
        warning: refusal.map(|refusal| refusal.wording().plain().into()),
        quota_bytes: space.quota_bytes,
        used_bytes: space.used_bytes,
        free_bytes: space.free_bytes(),
        offset: paging.offset(),
        total: songs.len(),
        songs: paging.select(songs.into_iter()).map(Song::from).collect(),
    }))
}

async fn add(
    LocalLibrary(library): LocalLibrary,
    client: RouteClient,
    Query(query): Query<AddQuery>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let name = name_of(&query.name);
    let mut pieces = body.into_data_stream();
    if let Err(error) = check_query(&uri, fields_of::<AddQuery>(), &[]) {
        return refuse(error, &headers, pieces).await;
    }
    match accept(&library, &client, name, &headers, &mut pieces).await {
        Ok(kept) => json(&kept),
        Err(error) => refuse(error, &headers, pieces).await,
    }
}

async fn accept(
    library: &SiteLibrary,
    client: &RouteClient,
    name: String,
    headers: &HeaderMap,
    pieces: &mut BodyDataStream,
) -> HttpResult<KeptUpload> {
    let may_add = async {
        client.require_staff(STAFF_ONLY).await?;
        lasting::check(library)
    };
    let (file, _permit) = client.spool(may_add, u64::MAX, headers, pieces).await?;
    let file = Arc::new(file);
    let id = SongId(file.digest());
    let (Record { title, artist, .. }, damage) = examine(Arc::clone(&file), name.clone()).await?;
    lasting::add(library, file, name).await?;
    Ok(KeptUpload {
        done: true,
        id,
        title,
        artist,
        damage,
    })
}

/// Reads a file's tags, and refuses it unless it can be played. One that ends early is accepted with its damage.
async fn examine(file: Arc<Spool>, name: String) -> HttpResult<(Record, Option<Damage>)> {
    let read = move || {
        let item = Item::of_upload(file.path());
        let record = open_item(&item).and_then(|source| {
            let record = scan::record_of(&item, &library_path(&name));
            let record = record.ok_or("cannot read the file; send it again")?;
            let damage = scan::damage_of(source, Duration::from_millis(ms_of(record.frames)));
            let damage = damage.map(|(played, why)| Damage {
                text: format!("{name}: {why}"),
                duration_ms: u64::try_from(played.as_millis()).ok(),
            });
            Ok((record, damage))
        });
        record.map_err(|why| RequestError::new(ErrorCode::UploadRefused, format!("{name}: {why}")))
    };
    let read = tokio::task::spawn_blocking(read).await;
    read.map_err(|_| RequestError::Internal("reading the file has failed"))?
}

async fn remove(
    LocalLibrary(library): LocalLibrary,
    client: RouteClient,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let bytes = body::json_body(&client, &headers, body, MAX_COMMAND_BYTES).await?;
    check_request(&uri, &bytes, &[], fields_of::<RemoveBody>())?;
    client.require_staff(STAFF_ONLY).await?;
    let RemoveBody { song } = serde_json::from_slice(&bytes).map_err(|error| {
        RequestError::Invalid(format!(
            r#"{error}; send {{"song": ID}}, with an id from GET {LIST}"#
        ))
    })?;
    lasting::remove(&library, song).await?;
    Ok(json(&Done::PLAIN))
}
