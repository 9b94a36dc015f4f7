//! The routes that browse the library. They read its latest catalog, and ask the node's thread only for roles and saved names.

pub(crate) mod artwork;
mod away;
mod nodes;
mod selection;
#[cfg(test)]
mod tests;
mod uploads;

use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{FromRequestParts, Path, Query};
use axum::http::Uri;
use axum::http::request::Parts;
use axum::response::Response;
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};

use super::documents::{
    Album, AlbumContents, AlbumPage, Artist, ArtistPage, Folder, FolderContents, Found,
    FoundPlaylist, FoundRadio, Genre, GenrePage, Song, SongPage, Source, Summary, Year, YearPage,
};
use super::playlists::Playlist;
use super::request::GetSaved;
use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::error::RequestError;
use crate::api::http::arguments::{check_request, fields_of};
use crate::api::http::body;
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, json, refused};
use crate::api::request::Done;
#[cfg(test)]
use crate::api::schema::ShortId;
use crate::features::library::service::manifest::State as IndexState;
use crate::features::library::service::{Input, SiteLibrary};
use selection::Selection;

/// The length of a page without `limit`.
const DEFAULT_LIMIT: usize = 100;
/// The longest page.
const MAX_LIMIT: usize = 1_000;
/// The most matches of each kind other than songs on the first page of a search.
const SEARCH_GROUPS: usize = 12;
/// The timeout for reading a file for another node.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

const NO_SONG: &str =
    "the library has no song with this id; GET /api/v1/library/search finds songs";

/// The state of the library.
pub(crate) const SUMMARY: Endpoint<(), Summary> =
    Endpoint::new(Form::Get, "/api/v1/library", Timeout::Ordinary);
/// Searches the library.
pub(crate) const SEARCH: Endpoint<SearchQuery, Found> =
    Endpoint::new(Form::Get, "/api/v1/library/search", Timeout::Ordinary);
/// The genres.
pub(crate) const GENRES: Endpoint<Paging, GenrePage> =
    Endpoint::new(Form::Get, "/api/v1/library/genres", Timeout::Ordinary);
/// The years that have songs.
pub(crate) const YEARS: Endpoint<Paging, YearPage> =
    Endpoint::new(Form::Get, "/api/v1/library/years", Timeout::Ordinary);
/// Makes all nodes rescan their folders.
pub(crate) const RESCAN: Endpoint<Rescan, Done> =
    Endpoint::new(Form::Json, "/api/v1/library/rescan", Timeout::Ordinary);

/// The query of [`SEARCH`].
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SearchQuery {
    /// The words to search for.
    #[serde(default)]
    pub(crate) q: String,
    /// The number of items to skip.
    pub(crate) offset: Option<usize>,
    /// The most items to list: 100 by default, and at most 1,000.
    pub(crate) limit: Option<usize>,
}

/// The part of a list that a client wants.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Paging {
    /// The number of items to skip.
    pub(crate) offset: Option<usize>,
    /// The most items to list: 100 by default, and at most 1,000.
    pub(crate) limit: Option<usize>,
}

/// Extracts the library, and refuses the request if this process holds none.
struct LocalLibrary(SiteLibrary);

/// The routes for people and for other nodes.
pub(crate) fn routes() -> Router {
    Router::new()
        .route(&SUMMARY.path, get(summary))
        .route(&SEARCH.path, get(search))
        .route("/api/v1/library/songs", get(songs))
        .route("/api/v1/library/songs/{id}", get(song))
        .route("/api/v1/library/songs/{id}/cover", get(artwork::get))
        .route("/api/v1/library/albums", get(albums))
        .route("/api/v1/library/albums/{id}", get(album))
        .route("/api/v1/library/artists", get(artists))
        .route(&GENRES.path, get(genres))
        .route(&YEARS.path, get(years))
        .route("/api/v1/library/folders", get(folders))
        .route(away::PATH, get(away::get))
        .route(&RESCAN.path, post(rescan))
        .merge(nodes::routes())
        .merge(uploads::routes())
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    api.endpoint(&SUMMARY, "The size and the sources of the library");
    api.endpoint(&SEARCH, "Search the library");
    api.get("/api/v1/library/songs", "The songs, by path")
        .query::<Paging>()
        .query::<Selection>()
        .json::<SongPage>();
    api.get("/api/v1/library/songs/{id}", "One song")
        .segment::<ShortId>("id", "The song's id in the library.")
        .json::<Song>();
    api.get("/api/v1/library/songs/{id}/cover", "A song's artwork")
        .segment::<ShortId>("id", "The song's id in the library.")
        .query::<artwork::ArtworkQuery>()
        .content(&["image/jpeg", "image/png", "image/webp"])
        .revalidated();
    api.get("/api/v1/library/albums", "The albums, by artist and title")
        .query::<Paging>()
        .query::<Selection>()
        .json::<AlbumPage>();
    api.get("/api/v1/library/albums/{id}", "An album and its songs")
        .segment::<ShortId>("id", "The album's id.")
        .query::<Paging>()
        .json::<AlbumContents>();
    api.get("/api/v1/library/artists", "The artists, by name")
        .query::<Paging>()
        .json::<ArtistPage>();
    api.endpoint(&GENRES, "The genres, by name");
    api.endpoint(&YEARS, "The years that have songs");
    api.get("/api/v1/library/folders", "The contents of a folder")
        .query::<Paging>()
        .query::<FolderQuery>()
        .json::<FolderContents>();
    api.get(
        away::PATH,
        "The folders that are away, and the songs that only they have",
    )
    .permission(crate::api::access::Permission::Control)
    .query::<Paging>()
    .query::<away::AwayQuery>()
    .json::<away::AwayFolders>();
    api.endpoint(&RESCAN, "Make every computer check its folders");
    uploads::describe(api);
}

impl Paging {
    pub(crate) fn offset(self) -> usize {
        self.offset.unwrap_or(0)
    }

    pub(crate) fn limit(self) -> usize {
        self.limit.unwrap_or(DEFAULT_LIMIT).min(MAX_LIMIT)
    }

    /// The items of this page.
    pub(crate) fn select<T>(self, items: impl Iterator<Item = T>) -> impl Iterator<Item = T> {
        items.skip(self.offset()).take(self.limit())
    }

    /// The length of a list, and the documents of this page of it.
    fn page<T, D: From<T>>(self, items: impl ExactSizeIterator<Item = T>) -> (usize, Vec<D>) {
        (items.len(), self.select(items).map(D::from).collect())
    }
}

impl FromRequestParts<()> for LocalLibrary {
    type Rejection = RequestError;

    async fn from_request_parts(parts: &mut Parts, _: &()) -> HttpResult<LocalLibrary> {
        let library = parts
            .extensions
            .get::<SiteLibrary>()
            .filter(|library| library.exists());
        library
            .cloned()
            .map(LocalLibrary)
            .ok_or(RequestError::NoLibrary)
    }
}

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct FolderQuery {
    /// The folder's path; by default, the top level.
    #[serde(default)]
    path: String,
}

/// The body of [`RESCAN`].
#[derive(Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Rescan {
    /// Whether the folders that are away leave the library.
    #[serde(default)]
    pub(crate) forget: bool,
    /// With `forget`: only those of the computer with this name, and nothing is rescanned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) computer: Option<String>,
}

/// Only staff see where the folders are on their computers.
async fn summary(LocalLibrary(library): LocalLibrary, client: RouteClient) -> Response {
    let is_staff = client.is_staff().await.unwrap_or(false);
    let snapshot = library.snapshot();
    let mut indexes: Vec<_> = snapshot.indexes.values().collect();
    indexes.sort_by_key(|(listing, _)| (&listing.computer, &listing.folder));
    let left_out = |id| {
        let omissions = snapshot.omissions.get(&id).cloned().unwrap_or_default();
        let mut paths = if is_staff { usize::MAX } else { 0 };
        omissions.within(&mut paths).iter().cloned().collect()
    };
    let sources = indexes.into_iter().map(|(listing, index)| Source {
        available: listing.is_offered(),
        computer: listing.computer.clone(),
        folder: if is_staff {
            listing.folder.clone()
        } else {
            String::new()
        },
        left_out: left_out(listing.id),
        scanning: listing.state == IndexState::Scanning,
        songs: index.len(),
    });
    json(&Summary {
        albums: snapshot.catalog.albums().len(),
        artists: snapshot.catalog.artists().len(),
        genres: snapshot.catalog.genres().len(),
        scanning: snapshot.is_scanning,
        songs: snapshot.catalog.len(),
        sources: sources.collect(),
        unavailable: snapshot.unavailable,
        years: snapshot.catalog.years().len(),
    })
}

async fn search(
    LocalLibrary(library): LocalLibrary,
    client: RouteClient,
    Query(query): Query<SearchQuery>,
) -> Response {
    let paging = Paging {
        offset: query.offset,
        limit: query.limit,
    };
    let catalog = library.catalog();
    let matches = catalog.search(&query.q);
    let (total, songs) = paging.page(matches.songs.iter().copied());
    let page = Found {
        offset: paging.offset(),
        songs,
        total,
        ..Found::default()
    };
    if page.offset > 0 {
        return json(&page);
    }
    // The library can be searched even while the node is too busy to answer.
    let saved = client.call(GetSaved).await.unwrap_or_default();
    let playlists = matches.among(Playlist::all(&catalog, &saved), |one| one.name(&saved));
    let radios = matches.among(saved.radios.iter(), |radio| radio.name.as_str());
    json(&Found {
        albums: first(matches.albums, Album::from),
        artists: first(matches.artists, Artist::from),
        folders: first(matches.folders, Folder::from),
        genres: first(matches.genres, Genre::from),
        playlists: first(playlists, |one| FoundPlaylist {
            name: one.name(&saved).into(),
            songs: one.song_count(),
        }),
        radios: first(radios, |radio| FoundRadio {
            name: radio.name.clone(),
        }),
        years: first(matches.years, |(year, songs)| Year { songs, year }),
        ..page
    })
}

async fn songs(
    LocalLibrary(library): LocalLibrary,
    Query(paging): Query<Paging>,
    Query(selection): Query<Selection>,
) -> HttpResult {
    let catalog = library.catalog();
    let (total, songs) = match selection.songs(&catalog)? {
        Some(selected) => paging.page(selected.into_iter()),
        None => paging.page(catalog.songs()),
    };
    let offset = paging.offset();
    Ok(json(&SongPage {
        offset,
        songs,
        total,
    }))
}

async fn song(LocalLibrary(library): LocalLibrary, Path(id): Path<String>) -> Response {
    let catalog = library.catalog();
    let song = id.parse().ok().and_then(|id| catalog.song(id));
    song.map_or_else(
        || refused(ErrorCode::NotInLibrary, NO_SONG),
        |song| json(&Song::from(song)),
    )
}

async fn albums(
    LocalLibrary(library): LocalLibrary,
    Query(paging): Query<Paging>,
    Query(selection): Query<Selection>,
) -> HttpResult {
    let catalog = library.catalog();
    let (total, albums) = match selection.albums(&catalog)? {
        Some(selected) => paging.page(selected.into_iter()),
        None => paging.page(catalog.albums()),
    };
    let offset = paging.offset();
    Ok(json(&AlbumPage {
        albums,
        offset,
        total,
    }))
}

async fn album(
    LocalLibrary(library): LocalLibrary,
    Path(id): Path<String>,
    Query(paging): Query<Paging>,
) -> Response {
    let catalog = library.catalog();
    let Some(album) = id.parse().ok().and_then(|id| catalog.album(id)) else {
        let why = "the library has no album with this id; GET /api/v1/library/albums lists them";
        return refused(ErrorCode::NotInLibrary, why);
    };
    json(&AlbumContents {
        offset: paging.offset(),
        total: album.songs().len(),
        songs: paging.select(album.songs()).map(Song::from).collect(),
        album: Album::from(album),
    })
}

async fn artists(LocalLibrary(library): LocalLibrary, Query(paging): Query<Paging>) -> Response {
    let catalog = library.catalog();
    json(&ArtistPage {
        offset: paging.offset(),
        total: catalog.artists().len(),
        artists: paging.select(catalog.artists()).map(Artist::from).collect(),
    })
}

async fn genres(LocalLibrary(library): LocalLibrary, Query(paging): Query<Paging>) -> Response {
    let catalog = library.catalog();
    json(&GenrePage {
        offset: paging.offset(),
        total: catalog.genres().len(),
        genres: paging.select(catalog.genres()).map(Genre::from).collect(),
    })
}

async fn years(LocalLibrary(library): LocalLibrary, Query(paging): Query<Paging>) -> Response {
    let catalog = library.catalog();
    let years = paging.select(catalog.years());
    json(&YearPage {
        offset: paging.offset(),
        total: catalog.years().len(),
        years: years.map(|(year, songs)| Year { songs, year }).collect(),
    })
}

/// The subfolders and the songs are one list, which is paged as a whole.
async fn folders(
    LocalLibrary(library): LocalLibrary,
    Query(paging): Query<Paging>,
    query: Query<FolderQuery>,
) -> Response {
    let catalog = library.catalog();
    let Some(folder) = catalog.folder(&query.path) else {
        let why = "the library has no such folder; GET /api/v1/library/folders lists the top level";
        return refused(ErrorCode::NotInLibrary, why);
    };
    let folders = folder.folders().len();
    let songs = folder.songs().len();
    let shown = folders.saturating_sub(paging.offset()).min(paging.limit());
    let rest = folder.songs().skip(paging.offset().saturating_sub(folders));
    json(&FolderContents {
        offset: paging.offset(),
        total: folders + songs,
        folders: paging.select(folder.folders()).map(Folder::from).collect(),
        songs: rest.take(paging.limit() - shown).map(Song::from).collect(),
    })
}

async fn rescan(
    LocalLibrary(library): LocalLibrary,
    client: RouteClient,
    uri: Uri,
    body: Body,
) -> HttpResult {
    let limits = client.shared.limits;
    let read = body::read(body, limits.body_bytes, limits.idle).await;
    let (arguments, bytes) = match read {
        Ok(bytes) if bytes.trim_ascii().is_empty() => (Some(Rescan::default()), bytes),
        Ok(bytes) => (serde_json::from_slice(&bytes).ok(), bytes),
        Err(_) => (None, Vec::new()),
    };
    check_request(&uri, &bytes, &[], fields_of::<Rescan>())?;
    let Some(Rescan { forget, computer }) = arguments else {
        return Err(RequestError::Invalid(
            r#"send no body, or {"forget": true}"#.into(),
        ));
    };
    client
        .require_staff(
            "only staff can rescan the library; sign in with the password, or run lanradio on a computer that sends or listens",
        )
        .await?;
    match computer {
        Some(computer) if forget => Ok(start(&library, Input::Forget(computer))),
        Some(_) => Err(RequestError::Invalid(
            r#"computer needs "forget": true; a rescan checks all computers"#.into(),
        )),
        None => Ok(start_rescan(&library, forget, true)),
    }
}

fn start_rescan(library: &SiteLibrary, forgets: bool, spreads: bool) -> Response {
    start(library, Input::Rescan { forgets, spreads })
}

fn start(library: &SiteLibrary, input: Input) -> Response {
    if library.send(input) {
        json(&Done::PLAIN)
    } else {
        refused(ErrorCode::Busy, "the library is busy; try again")
    }
}

/// The documents of a search's best matches of one kind.
fn first<T, D>(items: Vec<T>, document: impl Fn(T) -> D) -> Vec<D> {
    items
        .into_iter()
        .take(SEARCH_GROUPS)
        .map(document)
        .collect()
}
