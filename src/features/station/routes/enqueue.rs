//! The command that plays from the library, or from the internet.

use super::remote::at_station;
use crate::api::code::ErrorCode;
use crate::api::command::{Command, Context, Group, commands};
use crate::api::endpoint::Timeout;
use crate::api::error::RequestError;
use crate::api::http::response::HttpResult;
use crate::features::library::request::{Added, Choice, Enqueue, EnqueueBody, Enqueued, When};
use crate::features::station::songs::track_id;
use lanradio_core::station::queue::EntryId;

/// The body may list many songs, and the response may wait for an address to open.
const ENQUEUE: Group = Group {
    timeout: Timeout::Slow,
    max_bytes: None,
    ignored: &[],
};

commands! {
    ENQUEUE;
    "/api/v1/enqueue" => EnqueueBody,
}

impl Command for EnqueueBody {
    type Request = Enqueue;
    type Response = Added;

    async fn handle(self, cx: Context<Enqueue>) -> HttpResult<Added> {
        let enqueue = to_request(self, cx.number)?;
        let opens_address = enqueue.opens_address();
        let change = (enqueue.when == When::Replace).then(|| cx.number.into());
        match add(&cx, enqueue).await {
            Err(error) if error.code() == ErrorCode::Timeout && opens_address => {
                Err(RequestError::new(
                    ErrorCode::Timeout,
                    "this address is slow to answer; the music plays on, and changes only if it answers within half a minute",
                ))
            }
            result => result.map(|songs| {
                let mut added = Added::from(songs);
                added.change = change;
                added
            }),
        }
    }
}

/// Adds music at the station that the path names, or else at this node's. The node limits the wait for a list, which may be long.
async fn add(cx: &Context<Enqueue>, enqueue: Enqueue) -> HttpResult<Enqueued> {
    let request = at_station(cx, enqueue);
    if request.request.is_from_library() {
        cx.client.call_for_transfer(request).await
    } else {
        cx.client.call(request).await
    }
}

fn to_request(given: EnqueueBody, number: u64) -> HttpResult<Enqueue> {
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
        start_copy: given.start_copy.unwrap_or(0),
        when,
        keep_wishes: given.keep_wishes && when == When::Replace,
        fade: given.fade && when == When::Replace,
        shuffle: given.shuffle,
        repeat: given.repeat,
        interlude: given.interlude,
        guest: given.guest,
        ..Enqueue::new(number, choice)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::http::body::command_number;
    use crate::features::site::at_station::Forwardable;
    use lanradio_catalog::{AlbumId, SongId};

    fn parse(body: &[u8]) -> Result<Enqueue, String> {
        let given = serde_json::from_slice(body).map_err(|error| error.to_string())?;
        let fields: serde_json::Value = serde_json::from_slice(body).unwrap();
        let number = command_number(fields["id"].as_str()).unwrap();
        to_request(given, number).map_err(|error| error.to_string())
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
                let body = enqueue.to_http().1.unwrap();
                assert_eq!(serde_json::from_slice(&body).ok(), Some(enqueue));
            }
        }
    }

    #[test]
    fn wishes_are_kept_only_by_a_replacement() {
        let replaced = parse(br#"{"find":"a","when":"replace","keep_wishes":true}"#).unwrap();
        assert!(replaced.keep_wishes);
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
