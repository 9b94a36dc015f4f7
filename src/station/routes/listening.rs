//! The routes by which the web page plays in sync: it fetches packets ahead of time, and reads the station clock.

use axum::Router;
use axum::extract::Query;
use axum::response::IntoResponse;
use axum::routing::get;
use serde::Deserialize;
use serde_json::json;

use crate::api::error::RequestError;
use crate::api::http::client::Client;
use crate::api::http::response::{BLOCKS, HttpResult, NO_STORE, content, json};
use crate::station::request::GetOnAir;
use lanradio_wire::{Slot, StationId};

pub(super) fn routes() -> Router {
    Router::new()
        .route("/api/v1/time", get(time))
        .route("/api/v1/sound", get(sound))
}

/// `GET /api/v1/time`.
async fn time(client: Client) -> HttpResult {
    let on_air = client
        .call(GetOnAir::default())
        .await?
        .ok_or(RequestError::NoStation)?;
    let time = json!({ "station": on_air.station.to_string(), "heard_us": on_air.heard_us });
    Ok((NO_STORE, json(&time)).into_response())
}

#[derive(Deserialize)]
struct SoundQuery {
    station: Option<String>,
    from: Option<u64>,
}

/// `GET /api/v1/sound?station=ID&from=SLOT`. The response is big-endian: station (u32), plan (u32), first slot (u64), and then each packet
/// prefixed with its length (u16).
async fn sound(client: Client, Query(query): Query<SoundQuery>) -> HttpResult {
    let station = query
        .station
        .and_then(|id| u32::from_str_radix(&id, 16).ok())
        .map(StationId);
    let request = GetOnAir {
        from: station.zip(query.from.map(Slot)),
        ahead: u64::MAX,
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
