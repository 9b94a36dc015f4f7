//! The routes that play from the library, and undo removals.

use axum::body::Body;
use axum::extract::Path;
use axum::http::HeaderMap;
use axum::routing::post;
use axum::{Extension, Router};
use serde::{Deserialize, Serialize};

use super::remote::forward_command;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::error::RequestError;
use crate::api::http::body::arguments;
use crate::api::http::body::{MAX_COMMAND_BYTES, command_number};
use crate::api::http::client::Client;
use crate::api::http::response::{HttpResult, json};
use crate::library::request::EnqueueBody;
use crate::library::request::{Added, Choice, Enqueue, EnqueueAt, Undo, When};
use crate::library::service::SiteLibrary;
use crate::site::request::GetSaved;
use crate::site::routes::station_name;
use crate::station::songs::track_id;
use lanradio_core::station::queue::EntryId;

/// Adds music from the library to any station.
pub(crate) const ENQUEUE_AT: Endpoint<EnqueueBody, Added> = Endpoint::new(
    Form::Command,
    "/api/v1/stations/{station}/enqueue",
    Timeout::Ordinary,
);
/// Puts back the songs that any station removed or replaced last.
pub(crate) const UNDO_AT: Endpoint<UndoBody, Added> = Endpoint::new(
    Form::Command,
    "/api/v1/stations/{station}/undo",
    Timeout::Ordinary,
);

pub(super) fn routes() -> Router {
    Router::new()
        .route("/api/v1/enqueue", post(here))
        .route("/api/v1/undo", post(undo))
        .route(&ENQUEUE_AT.path, post(at_station))
        .route(&UNDO_AT.path, post(undo_at_station))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    let choice = "Give exactly one of `songs`, `album`, `artist`, `genre`, `year`, `folder`, `find`, `playlist`, `radio` and `address`.";
    api.post("/api/v1/enqueue", "Add music to this station's queue")
        .details(choice)
        .body::<EnqueueBody>()
        .json::<Added>();
    api.post(
        "/api/v1/undo",
        "Put back the songs that were removed or replaced last",
    )
    .body::<UndoBody>()
    .json::<Added>();
    api.endpoint(&ENQUEUE_AT, "Add music to any station's queue")
        .details(choice);
    api.endpoint(
        &UNDO_AT,
        "Put back the songs that any station removed or replaced last",
    );
}

/// The body of `undo`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default, deny_unknown_fields)]
pub(crate) struct UndoBody {
    /// A random number of up to 16 hexadecimal digits. A command that is repeated with the same id is carried out once.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::CommandId>"))]
    pub(crate) id: Option<String>,
}

/// `POST /api/v1/enqueue`.
async fn here(client: Client, headers: HeaderMap, body: Body) -> HttpResult {
    let given = arguments(&client, &headers, body, client.shared.limits.body_bytes).await?;
    Ok(json(&Added::from(client.call(to_request(given)?).await?)))
}

/// `POST /api/v1/stations/{station}/enqueue`.
async fn at_station(
    client: Client,
    Extension(library): Extension<SiteLibrary>,
    Path(station): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let given = arguments(&client, &headers, body, client.shared.limits.body_bytes).await?;
    let request = EnqueueAt {
        station: station_name(station),
        enqueue: to_request(given)?,
    };
    let response = client.call_for_json(request.clone()).await;
    if let Err(RequestError::InvalidAtOlderNode(_)) = response {
        let saved = client.call(GetSaved).await?;
        if let Some(enqueue) = request.enqueue.for_older_node(&library.catalog(), &saved)? {
            return client.call_for_json(EnqueueAt { enqueue, ..request }).await;
        }
    }
    response
}

/// `POST /api/v1/undo`.
async fn undo(client: Client, headers: HeaderMap, body: Body) -> HttpResult {
    let UndoBody { id } = arguments(&client, &headers, body, MAX_COMMAND_BYTES).await?;
    let number = command_number(id.as_deref())?;
    Ok(json(&Added::from(client.call(Undo { number }).await?)))
}

/// `POST /api/v1/stations/{station}/undo`.
async fn undo_at_station(
    client: Client,
    Path(station): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    forward_command(&client, station, "undo", &headers, body).await
}

fn to_request(given: EnqueueBody) -> HttpResult<Enqueue> {
    let invalid = |why: &str| Err(RequestError::Invalid(why.into()));
    let choices = [
        given.songs.map(Choice::Songs),
        given.album.map(Choice::Album),
        given.artist.map(Choice::Artist),
        given.genre.map(Choice::Genre),
        given.year.map(Choice::Year),
        given.folder.map(Choice::Folder),
        given.find.map(Choice::Find),
        given.playlist.map(Choice::Playlist),
        given.radio.map(Choice::Radio),
        given.address.map(Choice::Address),
    ];
    let mut choices = choices.into_iter().flatten();
    let (Some(choice), None) = (choices.next(), choices.next()) else {
        return invalid(
            "give exactly one of songs, album, artist, genre, year, folder, find, playlist, radio and address",
        );
    };
    let when = match (given.when, given.before.as_deref().map(track_id)) {
        (when, None) => when.unwrap_or_default(),
        (None, Some(Some(song))) => When::Before(EntryId(song.0)),
        (None, Some(None)) => return invalid("before must be a song id from GET /api/v1/queue"),
        (Some(_), Some(_)) => return invalid("give either when or before, not both"),
    };
    if given.start_at.is_some() {
        if matches!(
            choice,
            Choice::Find(_) | Choice::Radio(_) | Choice::Address(_)
        ) {
            return invalid(
                "start_at needs one of songs, album, artist, genre, year, folder and playlist",
            );
        }
        if given.shuffle {
            return invalid("give either start_at or shuffle, not both");
        }
    }
    Ok(Enqueue {
        start_at: given.start_at,
        when,
        keep_wishes: given.keep_wishes && when == When::Replace,
        shuffle: given.shuffle,
        repeat: given.repeat,
        guest: given.guest,
        ..Enqueue::new(command_number(given.id.as_deref())?, choice)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use lanradio_catalog::{AlbumId, SongId};

    fn parse(body: &[u8]) -> Result<Enqueue, String> {
        let given = serde_json::from_slice(body).map_err(|error| error.to_string())?;
        to_request(given).map_err(|error| error.to_string())
    }

    #[test]
    fn forwarded_request_arrives_unchanged() {
        let choices = [
            Choice::Songs(vec![SongId(u64::MAX)]),
            Choice::Album(AlbumId(7)),
            Choice::Find("édith".into()),
            Choice::Genre("Jazz".into()),
            Choice::Year("80s".parse().unwrap()),
            Choice::Folder(String::new()),
        ];
        for choice in choices {
            for when in [
                When::Now,
                When::Next,
                When::End,
                When::Wish,
                When::Before(EntryId([9; 16])),
            ] {
                let enqueue = Enqueue {
                    when,
                    shuffle: true,
                    guest: Some(3),
                    ..Enqueue::new(u64::MAX, choice.clone())
                };
                assert_eq!(parse(enqueue.to_json().to_string().as_bytes()), Ok(enqueue));
            }
        }
    }

    #[test]
    fn new_fields_are_forwarded_only_if_they_are_used() {
        let plain = Enqueue {
            when: When::Replace,
            ..Enqueue::new(1, Choice::Folder(String::new()))
        };
        let body = serde_json::json!({ "id": "1", "folder": "", "when": "replace" });
        assert_eq!(plain.to_json(), body);
        let enqueue = Enqueue {
            start_at: Some(SongId(7)),
            keep_wishes: true,
            ..plain
        };
        assert_eq!(parse(enqueue.to_json().to_string().as_bytes()), Ok(enqueue));
        let appended = parse(br#"{"find":"a","keep_wishes":true}"#).unwrap();
        assert!(!appended.keep_wishes);
    }

    #[test]
    fn unclear_requests_are_refused() {
        for (body, why) in [
            ("{}", "exactly one"),
            (r#"{"find":"a","artist":"b"}"#, "exactly one"),
            (r#"{"genre":"a","year":1985}"#, "exactly one"),
            (r#"{"year":"soon"}"#, "such as 1985"),
            (r#"{"find":"a","when":"soon"}"#, "unknown variant"),
            (r#"{"find":"a","before":"x"}"#, "a song id"),
            (r#"{"find":"a","when":"now","before":"x"}"#, "not both"),
            (
                r#"{"radio":"a","start_at":"0000000000000007"}"#,
                "start_at needs",
            ),
            (
                r#"{"folder":"","start_at":"0000000000000007","shuffle":true}"#,
                "not both",
            ),
        ] {
            assert!(parse(body.as_bytes()).unwrap_err().contains(why), "{body}");
        }
    }
}
