//! The routes that play from the library, and undo removals.

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::HeaderMap;
use axum::response::Response;
use serde::Deserialize;

use super::commands::{MAX_BYTES, arguments, json_body, number};
use super::site::station_name;
use super::{Client, RequestKind, refused, track_id};
use crate::control::request::SiteRequest;
use crate::library::request::{Choice, Enqueue, When};
use lanradio_catalog::{AlbumId, SongId};
use lanradio_core::station::queue::EntryId;

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Arguments {
    id: Option<String>,
    songs: Option<Vec<SongId>>,
    album: Option<AlbumId>,
    artist: Option<String>,
    folder: Option<String>,
    find: Option<String>,
    playlist: Option<String>,
    radio: Option<String>,
    address: Option<String>,
    when: Option<When>,
    before: Option<String>,
    shuffle: bool,
    repeat: bool,
    /// Set by a node that passes on a guest's wish. A guest's own value is replaced.
    guest: Option<u32>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct UndoArguments {
    id: Option<String>,
}

/// `POST /api/v1/enqueue`.
pub(super) async fn here(State(client): State<Client>, headers: HeaderMap, body: Body) -> Response {
    enqueue(&client, None, &headers, body).await
}

/// `POST /api/v1/stations/{station}/enqueue`.
pub(super) async fn at_station(
    State(client): State<Client>,
    Path(station): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Response {
    enqueue(&client, Some(station_name(station)), &headers, body).await
}

/// `POST /api/v1/undo`.
pub(super) async fn undo(State(client): State<Client>, headers: HeaderMap, body: Body) -> Response {
    let given = arguments::<UndoArguments>(&client, &headers, body).await;
    match given.and_then(|given| number(given.id.as_deref()).map_err(|why| (400, why))) {
        Ok(number) => client.content(RequestKind::Undo { number }).await,
        Err((status, why)) => refused(status, &why),
    }
}

/// `POST /api/v1/stations/{station}/undo`.
pub(super) async fn undo_at_station(
    State(client): State<Client>,
    Path(station): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Response {
    match json_body(&client, &headers, body, MAX_BYTES).await {
        Ok(bytes) => {
            let forward = SiteRequest::Forward {
                station: station_name(station),
                path: "/api/v1/undo".into(),
                body: Some(bytes),
            };
            client.content(RequestKind::Site(forward)).await
        }
        Err((status, why)) => refused(status, &why),
    }
}

async fn enqueue(
    client: &Client,
    station: Option<String>,
    headers: &HeaderMap,
    body: Body,
) -> Response {
    match json_body(client, headers, body, client.shared.limits.body_bytes)
        .await
        .map(|bytes| parse(&bytes))
    {
        Ok(Ok(enqueue)) => {
            client
                .content(RequestKind::Enqueue(Box::new(Enqueue {
                    station,
                    ..enqueue
                })))
                .await
        }
        Ok(Err(why)) => refused(400, &why),
        Err((status, why)) => refused(status, &why),
    }
}

fn parse(body: &[u8]) -> Result<Enqueue, String> {
    let given: Arguments = match body {
        [] => Arguments::default(),
        body => serde_json::from_slice(body).map_err(|error| error.to_string())?,
    };
    let choices = [
        given.songs.map(Choice::Songs),
        given.album.map(Choice::Album),
        given.artist.map(Choice::Artist),
        given.folder.map(Choice::Folder),
        given.find.map(Choice::Find),
        given.playlist.map(Choice::Playlist),
        given.radio.map(Choice::Radio),
        given.address.map(Choice::Address),
    ];
    let mut choices = choices.into_iter().flatten();
    let (Some(choice), None) = (choices.next(), choices.next()) else {
        return Err(
            "give exactly one of songs, album, artist, folder, find, playlist, radio and address"
                .into(),
        );
    };
    let when = match (given.when, given.before.as_deref().map(track_id)) {
        (when, None) => when.unwrap_or_default(),
        (None, Some(Some(song))) => When::Before(EntryId(song.0)),
        (None, Some(None)) => return Err("before must be a song id from GET /api/v1/queue".into()),
        (Some(_), Some(_)) => return Err("give either when or before, not both".into()),
    };
    Ok(Enqueue {
        when,
        shuffle: given.shuffle,
        repeat: given.repeat,
        guest: given.guest,
        ..Enqueue::new(number(given.id.as_deref())?, choice)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forwarded_request_arrives_unchanged() {
        let choices = [
            Choice::Songs(vec![SongId(u64::MAX)]),
            Choice::Album(AlbumId(7)),
            Choice::Find("édith".into()),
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
    fn unclear_requests_are_refused() {
        for (body, why) in [
            ("", "exactly one"),
            (r#"{"find":"a","artist":"b"}"#, "exactly one"),
            (r#"{"find":"a","when":"soon"}"#, "unknown variant"),
            (r#"{"find":"a","before":"x"}"#, "a song id"),
            (r#"{"find":"a","when":"now","before":"x"}"#, "not both"),
        ] {
            assert!(parse(body.as_bytes()).unwrap_err().contains(why), "{body}");
        }
    }
}
