//! The requests that reach any station, and the route by which nodes pass them to each other.
//!
//! A node carries out what arrives on that route itself, so no request travels twice.

use axum::Router;
use axum::body::Body;
use axum::extract::Path;
use axum::http::HeaderMap;
use axum::routing::post;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::music_source::wishes::is_on_air;
use super::request::{ChangeQueue, ListQueue, MAX_SEEK_MS};
use super::room::leader_in_site;
use crate::api::calls::AnyCall;
use crate::api::code::ErrorCode;
use crate::api::error::{RequestError, invalid};
use crate::api::http::body::json_body;
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, json, long_json};
use crate::api::request::Call;
use crate::api::volume::VolumeFields;
use crate::features::library::request::{Enqueue, Undo, Withdraw};
use crate::features::site::at_station::{Answerer, Forwardable, from_json};
use crate::features::site::forwarder::Standing;
use crate::features::site::request::ChangeVolume;
use lanradio_core::station::Node;
use lanradio_wire::command::Change;
use lanradio_wire::ids::FRAME_MICROS;

/// Makes requests forwardable. A row has the request's name in the path, and the function that gives its answerer.
macro_rules! forwardable {
    ($($request:ty: $name:literal, $answerer:expr;)+) => {
        $(impl Forwardable for $request {
            fn to_http(&self) -> (String, Option<Vec<u8>>) {
                (concat!("/station/", $name).into(), Some(to_json(self)))
            }

            fn parse(document: Vec<u8>) -> Result<Self::Response, RequestError> {
                from_json(&document)
            }

            fn answerer(&self) -> Answerer {
                $answerer(self)
            }

            fn local(call: Call<Self>) -> Option<AnyCall> {
                Some(call.into())
            }
        })+
    };
}

forwardable! {
    ChangeQueue: "change", member;
    ChangeVolume: "volume", member;
    Enqueue: "enqueue", adder;
    Undo: "undo", replica;
    Withdraw: "withdraw", replica;
}

impl Forwardable for ListQueue {
    fn to_http(&self) -> (String, Option<Vec<u8>>) {
        ("/station/list".into(), Some(to_json(self)))
    }

    /// The list may be long, so it is passed on as it is.
    fn parse(document: Vec<u8>) -> Result<Self::Response, RequestError> {
        Ok(document.into())
    }

    fn answerer(&self) -> Answerer {
        Answerer::Replica
    }

    fn local(call: Call<Self>) -> Option<AnyCall> {
        Some(call.into())
    }
}

/// The route for other nodes.
pub(super) fn routes() -> Router {
    Router::new().route("/station/{request}", post(carry_out))
}

/// A node's part in its station, as the forwarder needs to know it.
pub(crate) fn standing(node: &Node, is_moving: bool) -> Standing {
    if is_moving {
        Standing::Moving
    } else if !is_on_air(node) {
        Standing::OffAir
    } else if node.term().is_some() {
        Standing::Leading
    } else {
        Standing::Following {
            leader: leader_in_site(node),
            has_latest_queue: node.has_latest_queue(),
        }
    }
}

/// `POST /station/{request}`. Each request needs its own permission, and has the same limits as on its route for people.
async fn carry_out(
    client: RouteClient,
    Path(name): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let body = json_body(&client, &headers, body, client.shared.limits.body_bytes).await?;
    match name.as_str() {
        "list" => Ok(long_json(client.call(read::<ListQueue>(&body)?).await?).await),
        "change" => {
            let request: ChangeQueue = read(&body)?;
            check_seek(request.change)?;
            client.call_for_json(request).await
        }
        "volume" => {
            let request: ChangeVolume = read(&body)?;
            VolumeFields::from(request.change).change()?;
            client.call_for_json(request).await
        }
        "enqueue" => match read::<Enqueue>(&body)? {
            songs if songs.is_from_library() => Ok(json(&client.call_for_transfer(songs).await?)),
            address => client.call_for_json(address).await,
        },
        "undo" => client.call_for_json(read::<Undo>(&body)?).await,
        "withdraw" => client.call_for_json(read::<Withdraw>(&body)?).await,
        _ => Err(RequestError::new(
            ErrorCode::NoSuchPath,
            "this computer does not know that request; update lanradio on it",
        )),
    }
}

fn check_seek(change: Change) -> HttpResult<()> {
    let frames = match change {
        Change::Seek(frame) | Change::SeekIn(_, frame) => frame,
        Change::SeekBy(frames) => frames.unsigned_abs(),
        _ => 0,
    };
    (frames <= MAX_SEEK_MS * 1_000 / FRAME_MICROS)
        .then_some(())
        .ok_or_else(|| invalid("no song is longer than a year"))
}

fn member<R>(_: &R) -> Answerer {
    Answerer::Member
}

fn replica<R>(_: &R) -> Answerer {
    Answerer::Replica
}

/// A choice from the library may be too long for one proposal, so the leader adds it. An address is one entry, which any node can propose.
fn adder(enqueue: &Enqueue) -> Answerer {
    if enqueue.is_from_library() {
        Answerer::Leader
    } else {
        Answerer::Member
    }
}

fn to_json(request: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(request).unwrap_or_default()
}

fn read<R: DeserializeOwned>(body: &[u8]) -> HttpResult<R> {
    serde_json::from_slice(body).map_err(|error| invalid(error.to_string()))
}
