//! The routes by which the web page plays in sync: it fetches packets ahead of time, and reads the station clock.

use std::time::Duration;

use axum::Router;
use axum::extract::Query;
use axum::response::IntoResponse;
use axum::routing::get;
use serde::{Deserialize, Serialize};

#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::http::client::RouteClient;
use crate::api::http::response::{BLOCKS, HttpResult, NO_STORE, content, json};
use crate::features::station::request::GetOnAir;
use lanradio_wire::{Slot, StationId};

pub(super) fn routes() -> Router {
    Router::new()
        .route("/api/v1/time", get(time))
        .route("/api/v1/sound", get(sound))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    api.get("/api/v1/time", "The station's clock")
        .json::<StationTime>();
    api.get("/api/v1/sound", "Up to 10 s of upcoming audio")
.details("All numbers are big-endian: the station (u32), the plan (u32), the first slot (u64), and then for each slot a length (u16) \
             and an Opus packet.").query::<SoundQuery>().content(&[BLOCKS]);
}

/// A reading of the station's clock.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct StationTime {
    /// A slot is heard when this equals 20,000 times its number.
    heard_us: i64,
    /// The station's id.
    station: String,
}

/// `GET /api/v1/time`.
async fn time(client: RouteClient) -> HttpResult {
    let on_air = client
        .call(GetOnAir::default())
        .await?
        .ok_or(RequestError::NoStation)?;
    let time = StationTime {
        heard_us: on_air.heard_us,
        station: on_air.station.to_string(),
    };
    Ok((NO_STORE, json(&time)).into_response())
}

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct SoundQuery {
    /// The station's id, as `GET /api/v1/time` gives it.
    station: Option<String>,
    /// The first slot to send, if that station is still on air.
    from: Option<u64>,
    /// How long the client takes to play changed sound. For the next few seconds, a skip leaves it that time, up to the station's buffer.
    notice_ms: Option<u32>,
}

/// `GET /api/v1/sound?station=ID&from=SLOT`. The response is big-endian: station (u32), plan (u32), first slot (u64), and then each packet
/// prefixed with its length (u16).
async fn sound(client: RouteClient, Query(query): Query<SoundQuery>) -> HttpResult {
    let station = query
        .station
        .and_then(|id| u32::from_str_radix(&id, 16).ok())
        .map(StationId);
    let request = GetOnAir {
        from: station.zip(query.from.map(Slot)),
        ahead: u64::MAX,
        notice: Duration::from_millis(query.notice_ms.unwrap_or(0).into()),
    };
    let on_air = client.call(request).await?.ok_or(RequestError::NoStation)?;
    let mut bytes = Vec::from(on_air.station.0.to_be_bytes());
    bytes.extend(on_air.plan.0.to_be_bytes());
    bytes.extend(on_air.first.0.to_be_bytes());
    for packet in on_air.packets {
        bytes.extend((packet.len() as u16).to_be_bytes());
        bytes.extend(packet);
    }
    Ok((NO_STORE, content(BLOCKS, bytes)).into_response())
}
