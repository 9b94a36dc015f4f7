//! The routes with which a guest takes a wish back.

use axum::Router;
use axum::body::Body;
use axum::extract::Path;
use axum::http::HeaderMap;
use axum::routing::post;

use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::http::body::{MAX_COMMAND_BYTES, arguments, command_number};
use crate::api::http::client::Client;
use crate::api::http::response::{HttpResult, JSON, content};
use crate::library::request::{WITHDRAW_PATH, Withdraw, WithdrawAt, WithdrawBody};
use crate::site::routes::station_name;
use crate::station::songs::track_id;
use lanradio_core::station::queue::EntryId;

const AT_STATION: &str = "/api/v1/stations/{station}/withdraw";

pub(super) fn routes() -> Router {
    Router::new()
        .route(WITHDRAW_PATH, post(here))
        .route(AT_STATION, post(at_station))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    for (path, summary) in [
        (WITHDRAW_PATH, "Withdraw a wish from this station's queue"),
        (AT_STATION, "Withdraw a wish from any station's queue"),
    ] {
        api.post(path, summary)
            .details("The wish must still be waiting. A guest can withdraw only own wishes.")
            .body::<WithdrawBody>()
            .json::<crate::api::request::Done>();
    }
}

/// `POST /api/v1/withdraw`.
async fn here(client: Client, headers: HeaderMap, body: Body) -> HttpResult {
    let given = arguments(&client, &headers, body, MAX_COMMAND_BYTES).await?;
    client.call_for_json(to_request(&given)?).await
}

/// `POST /api/v1/stations/{station}/withdraw`.
async fn at_station(
    client: Client,
    Path(station): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let given = arguments(&client, &headers, body, MAX_COMMAND_BYTES).await?;
    let request = WithdrawAt {
        station: station_name(station),
        withdraw: to_request(&given)?,
    };
    match client.call(request).await {
        Err(RequestError::InvalidAtOlderNode(_)) => Err(RequestError::new(
            ErrorCode::OutdatedNode,
            "that station's computer runs an older lanradio that cannot withdraw wishes; ask the staff to remove the song",
        )),
        response => Ok(content(JSON, response?)),
    }
}

fn to_request(given: &WithdrawBody) -> HttpResult<Withdraw> {
    // A repeated withdrawal changes nothing, so its id only has to be well-formed.
    command_number(given.id.as_deref())?;
    let song = given.song.as_deref().and_then(track_id).ok_or_else(|| {
        RequestError::Invalid(
            "withdraw needs a wish: set song to its id from GET /api/v1/queue".into(),
        )
    })?;
    Ok(Withdraw {
        song: EntryId(song.0),
        guest: given.guest,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(body: &str) -> HttpResult<Withdraw> {
        to_request(&serde_json::from_str(body).unwrap())
    }

    #[test]
    fn forwarded_withdrawal_arrives_unchanged_and_needs_a_song() {
        let withdraw = Withdraw {
            song: EntryId([9; 16]).wished_by(3),
            guest: Some(3),
        };
        assert_eq!(parse(&withdraw.to_json().to_string()), Ok(withdraw));
        for body in ["{}", r#"{"song":"9"}"#] {
            let why = parse(body).unwrap_err().to_string();
            assert!(why.contains("needs a wish"), "{why}");
        }
    }
}
