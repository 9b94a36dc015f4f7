//! The routes that play and cancel announcements, both in a station's stream and in chosen rooms.

use std::net::SocketAddr;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, BodyDataStream};
use axum::extract::Query;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use axum::routing::post;
use futures_util::future::join;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc::Receiver;

use super::request::{AddClip, CancelClips};
use crate::api::code::ErrorCode;
use crate::api::command::{Command, Context, Group, commands, router};
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::handle::NodeHandle;
use crate::api::http::arguments::{check_query, fields_of};
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, json, refused};
use crate::features::station::news::NewsBoard;
use crate::features::station::request::{AddUpload, ChangeQueue, GetAnnouncements, MayAnnounce};
use crate::features::station::routes::upload::is_on;
use crate::features::station::songs::track_id;
use crate::sources::upload::receiving::refuse;
use crate::sources::upload::uploads::{Place, Progress, Upload};
use lanradio_core::clips::Address;
use lanradio_wire::TrackId;
use lanradio_wire::command::{Change, Refusal};

/// How long a node may take to fetch the plan.
const PLAN_TIMEOUT: Duration = Duration::from_secs(2);

commands! {
    Group::ORDINARY;
    "/api/v1/announce/cancel" => CancelBody,
}

/// The routes of announcements.
pub(crate) fn routes() -> Router {
    router(table()).route("/api/v1/announce", post(announce).put(announce))
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    api.post("/api/v1/announce", "Play an announcement of up to 60 s")
        .query::<AnnounceQuery>()
        .parameter::<Vec<String>>(
            "room",
            "Plays it in these rooms, instead of the station's stream.",
        )
        .request::<AddClip>()
        .file()
        .json::<Progress>()
        .also_put();
    api.commands(table());
}

/// The query parameters of an announcement, except `room`.
#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct AnnounceQuery {
    /// Plays a chime first, unless it is `0`, `false`, `no` or `off`.
    chime: Option<String>,
    /// Plays it in all rooms of the site, unless it is `0`, `false`, `no` or `off`.
    everywhere: Option<String>,
}

/// `POST /api/v1/announce`, or `PUT`. Responds as soon as the station or the chosen rooms have the announcement.
async fn announce(
    client: RouteClient,
    Query(query): Query<AnnounceQuery>,
    Query(parameters): Query<Vec<(String, String)>>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let mut pieces = body.into_data_stream();
    let taken = [&["room"], fields_of::<AnnounceQuery>()].concat();
    if let Err(error) = check_query(&uri, &taken, &[]) {
        return refuse(error, &headers, pieces).await;
    }
    match accept(&client, &query, parameters, &headers, &mut pieces).await {
        Ok(mut progress) => match progress.recv().await {
            Some(Progress::Failed { error }) => refused(ErrorCode::UploadRefused, error),
            Some(accepted) => json(&accepted),
            None => refused(
                ErrorCode::Unavailable,
                "the announcement was not played; try again",
            ),
        },
        Err(error) => refuse(error, &headers, pieces).await,
    }
}

/// Receives a recording, and hands it to the node. Returns the receiver of its progress.
async fn accept(
    client: &RouteClient,
    query: &AnnounceQuery,
    parameters: Vec<(String, String)>,
    headers: &HeaderMap,
    pieces: &mut BodyDataStream,
) -> HttpResult<Receiver<Progress>> {
    let address = address_of(query, parameters)?;
    let place = Place::Over {
        chimes: is_on(query.chime.as_deref()),
    };
    let (file, permit) = client
        .spool(client.call(MayAnnounce), u64::MAX, headers, pieces)
        .await?;
    let (upload, progress) = Upload::new(file, ("the announcement".into(), place), permit);
    let upload = Box::new(upload);
    match address {
        Some(address) => client.call(AddClip { upload, address }).await?,
        None => client.call(AddUpload(upload)).await?,
    }
    Ok(progress)
}

/// The chosen rooms; `None` for an announcement in the stream. `room` may be repeated, so it is read from all `parameters`.
fn address_of(
    query: &AnnounceQuery,
    parameters: Vec<(String, String)>,
) -> HttpResult<Option<Address>> {
    let rooms = parameters.into_iter().filter(|(key, _)| key == "room");
    let rooms: Vec<String> = rooms.map(|(_, name)| name).collect();
    match (rooms.is_empty(), is_on(query.everywhere.as_deref())) {
        (true, false) => Ok(None),
        (true, true) => Ok(Some(Address::Everywhere)),
        (false, false) => Ok(Some(Address::Rooms(rooms))),
        (false, true) => Err(RequestError::Invalid(
            "give either room or everywhere, not both".into(),
        )),
    }
}

/// Cancel one announcement, or all.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct CancelBody {
    /// The announcement to cancel; by default, all.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::LongId>"))]
    pub(crate) announcement: Option<String>,
}

/// The response to [`CancelBody`].
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Cancelled {
    /// The number of announcements.
    pub(crate) cancelled: usize,
    /// Always true.
    done: bool,
}

impl Command for CancelBody {
    type Request = CancelClips;
    type Response = Cancelled;

    async fn handle(self, cx: Context<CancelClips>) -> HttpResult<Cancelled> {
        let only = match self.announcement.as_deref().map(track_id) {
            Some(None) => {
                return Err(RequestError::Invalid(
                    "announcement must be an id from POST /api/v1/announce".into(),
                ));
            }
            only => only.flatten(),
        };
        let client = &cx.client;
        let node = client.node();
        let timeout = client.shared.limits.command;
        let in_stream = cancel_in_stream(
            &node,
            cx.extension()?,
            cx.number,
            only,
            client.from,
            timeout,
        );
        let clips = node.call(CancelClips(only), client.from, timeout);
        let cancelled = match join(in_stream, clips).await {
            (Ok(count), Ok(clips)) => count + clips,
            // There was only a clip to cancel.
            (Err(_), Ok(clips)) if clips > 0 => clips,
            (in_stream, _) => in_stream?,
        };
        Ok(Cancelled {
            cancelled,
            done: true,
        })
    }
}

/// Cancels one announcement in the station's stream, or all that are playing or waiting, and returns how many it has cancelled.
///
/// # Errors
/// If the client lacks permission, there is no such announcement, or the leader refuses.
async fn cancel_in_stream(
    node: &NodeHandle,
    news: &NewsBoard,
    number: u64,
    only: Option<TrackId>,
    from: SocketAddr,
    timeout: Duration,
) -> Result<usize, RequestError> {
    let list = || node.call(GetAnnouncements, from, timeout);
    node.call(MayAnnounce, from, timeout).await?;
    // A node that is not a standby fetches the timeline only while it has a subscriber.
    let mut watcher = news.watch();
    let announcements = loop {
        match list().await {
            Err(RequestError::NoQueueCopy)
                if matches!(
                    tokio::time::timeout(PLAN_TIMEOUT, watcher.next()).await,
                    Ok(Some(_))
                ) => {}
            listed => break listed?,
        }
    };
    let mut cancelled = 0;
    // Cancel the last one first, so that none starts to play in between.
    for id in announcements.into_iter().rev() {
        if only.is_some_and(|only| only != id) {
            continue;
        }
        let number = number ^ u128::from_be_bytes(id.0) as u64;
        let change = Change::Remove(id);
        match node
            .call(ChangeQueue { number, change }, from, timeout)
            .await
        {
            Ok(_) => cancelled += 1,
            // The announcement has just ended.
            Err(RequestError::Command(Refusal::NoSuchSong)) => {}
            Err(error) => return Err(error),
        }
    }
    match (cancelled, only) {
        (0, None) => Err(RequestError::NoAnnouncement),
        (0, Some(_)) => Err(RequestError::NoSuchAnnouncement),
        _ => Ok(cancelled),
    }
}
