//! The routes that export and import a backup.

use axum::body::{Body, Bytes};
use axum::extract::Query;
use axum::http::{HeaderMap, Uri};
use axum::routing::{get, post};
use axum::{Extension, Router};
use serde::{Deserialize, Serialize};
use tokio::sync::{Semaphore, SemaphorePermit};

use super::contents::{Contents, Sounds, refuse_logins};
use super::file::{self, MAX_BACKUP_BYTES};
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::error::RequestError;
use crate::api::http::arguments::{check_query, fields_of};
use crate::api::http::body::{command_number, json_body};
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, JSON, content, json};
use crate::api::request::Done;
use crate::features::library::service::{Input, SiteLibrary};
use crate::features::site::report::Room;
use crate::features::site::request::{EditSite, ExportSite, GetSite};
use crate::features::station::routes::upload::is_on;
use crate::features::timetable::request::{GetRecordings, GetSituation, RestoreSounds};
use crate::reporting::monitor::problem::{Code, list};
use lanradio_core::site::{Edit, Saved};

/// A backup, as the text of its file.
pub(super) const EXPORT: Endpoint<ExportQuery, String> =
    Endpoint::new(Form::Get, "/api/v1/site/export", Timeout::List);
/// Restores a backup.
pub(super) const IMPORT: Endpoint<serde_json::Value, Restored> =
    Endpoint::new(Form::Json, "/api/v1/site/import", Timeout::Upload);

/// Backups are handled one at a time, because each may take 100 MB of memory.
static TURN: Semaphore = Semaphore::const_new(1);

/// The query of [`EXPORT`].
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct ExportQuery {
    /// Leave the radios' logins encrypted with the site's passphrase.
    #[serde(default)]
    pub(super) sealed: bool,
}

/// The query of [`IMPORT`].
#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ImportQuery {
    /// Answers `needs_confirmation` instead of making every phone a guest, unless it is `0`, `false`, `no` or `off`.
    ask_first: Option<String>,
}

/// The response to an import.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Restored {
    #[serde(flatten)]
    pub(super) done: Done,
    /// Sentences about the rooms, songs and sounds that the site still lacks.
    #[serde(default)]
    pub(super) missing: Vec<String>,
}

/// An exported backup, which keeps its turn until it has been sent.
struct Download {
    text: String,
    _turn: SemaphorePermit<'static>,
}

impl AsRef<[u8]> for Download {
    fn as_ref(&self) -> &[u8] {
        self.text.as_bytes()
    }
}

/// The routes of backups.
pub(crate) fn routes() -> Router {
    Router::new()
        .route(&EXPORT.path, get(export))
        .route(&IMPORT.path, post(import))
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    api.get(&EXPORT.path, "A backup of the site")
        .request::<ExportSite>()
        .query::<ExportQuery>()
        .json::<file::Backup>();
    api.post(&IMPORT.path, "Restore a backup")
        .query::<ImportQuery>()
        .body::<file::Backup>()
        .json::<Restored>();
}

async fn export(
    client: RouteClient,
    Query(query): Query<ExportQuery>,
    Extension(library): Extension<SiteLibrary>,
) -> HttpResult {
    let why = "a backup has the radios' addresses, which only staff may see; make it on a computer of the site";
    client.require_staff(why).await?;
    let sounds = sounds_of(&client).await?;
    let values = client
        .call(ExportSite {
            is_sealed: query.sealed,
        })
        .await?;
    let write = move || {
        let mut contents = Contents::new(values, &library.catalog(), sounds);
        if !client.has_key {
            contents.hide_logins();
        }
        file::write(contents)
    };
    let (text, _turn) = off_thread(take_turn().await?, write).await?;
    Ok(content(JSON, Bytes::from_owner(Download { text, _turn })))
}

async fn import(
    client: RouteClient,
    Query(query): Query<ImportQuery>,
    Extension(library): Extension<SiteLibrary>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    check_query(&uri, fields_of::<ImportQuery>(), &[])?;
    // This checks the client's rights before its file is read, and waits until a node that is starting knows its site.
    let has_timetable = sounds_of(&client).await?.is_some();
    let turn = take_turn().await?;
    let bytes = json_body(&client, &headers, body, MAX_BACKUP_BYTES).await?;
    let catalog = library.catalog();
    let read = move || -> HttpResult<_> {
        let mut backup =
            file::parse(&bytes).map_err(|error| RequestError::Invalid(error.to_string()))?;
        backup.find_songs(&catalog);
        Ok((backup.missing_songs(&catalog), backup))
    };
    let (read, _turn) = off_thread(turn, read).await?;
    let (mut missing, mut backup) = read?;
    if !client.has_key {
        missing.extend(refuse_logins(Saved::radios_in_backup(&mut backup.values)));
    }
    if !has_timetable && !backup.sounds.is_empty() {
        return Err(RequestError::NoTimetable);
    }

    // The library only remembers these songs, which does no harm if the edit is refused.
    if !backup.songs.is_empty() && !library.send(Input::Restored(backup.songs)) {
        return Err(RequestError::NoLibrary);
    }
    let mut edit = EditSite::new(command_number(None)?, Edit::Import(backup.values));
    edit.guard.asks_first = is_on(query.ask_first.as_deref());
    let done = client.call(edit).await?;
    if !backup.sounds.is_empty() {
        let unstored = client.call(RestoreSounds(backup.sounds)).await?;
        missing.extend(list(unstored.iter().map(String::as_str)).map(|names| {
            format!("The computer that restored the backup could not store these sounds: {names}. Free some space on its disk before it restarts, or they may be lost.")
        }));
    }
    if has_timetable {
        missing.extend(missing_in_timetable(&client).await?);
    }
    missing.extend(
        client
            .call(GetSite)
            .await?
            .rooms
            .iter()
            .filter_map(missing_computers),
    );
    Ok(json(&Restored { done, missing }))
}

/// `None` on the port of a station's host, which leaves the timetable to the node that started it.
async fn sounds_of(client: &RouteClient) -> HttpResult<Option<Sounds>> {
    match client.call(GetRecordings).await {
        Err(RequestError::NoTimetable) => Ok(None),
        result => result.map(Some),
    }
}

/// Sentences about the sounds and the music that the timetable lacks.
async fn missing_in_timetable(client: &RouteClient) -> HttpResult<Vec<String>> {
    let sounds = client.call(GetRecordings).await?;
    let lacking = sounds.iter().filter(|(_, recording)| recording.is_none());
    let of_sounds = list(lacking.map(|(name, _)| name.as_str())).map(|names| {
        format!("Sounds are missing: {names}. A built-in one rings in their place until you add them again.")
    });
    let conditions = client.call(GetSituation).await?.conditions.into_iter();
    let of_music = conditions.filter(|condition| condition.code == Code::MusicCannotStart);
    Ok(of_sounds
        .into_iter()
        .chain(of_music.map(|condition| condition.sentence()))
        .collect())
}

fn missing_computers(room: &Room) -> Option<String> {
    let name = &room.name;
    match room
        .speakers
        .iter()
        .filter(|speaker| !speaker.online)
        .count()
    {
        0 => None,
        1 => Some(format!(
            "The computer of {name} is offline. Switch it on, or give a new computer that name."
        )),
        count => Some(format!(
            "{count} computers of {name} are offline. Switch them on, or replace them one at a time, as \"A computer has died\" in the manual describes."
        )),
    }
}

async fn take_turn() -> HttpResult<SemaphorePermit<'static>> {
    TURN.acquire()
        .await
        .map_err(|_| RequestError::TooManyRequests)
}

/// Runs `work` on a blocking thread, which keeps the turn even if the client leaves.
async fn off_thread<T: Send + 'static>(
    turn: SemaphorePermit<'static>,
    work: impl FnOnce() -> T + Send + 'static,
) -> HttpResult<(T, SemaphorePermit<'static>)> {
    let done = tokio::task::spawn_blocking(move || (work(), turn)).await;
    done.map_err(|_| RequestError::Internal("a thread has failed"))
}
