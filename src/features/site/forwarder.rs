//! Requests for other stations and speakers, which this node passes on to one of their nodes.
//!
//! The site lists a dead node for some seconds, so a request that gets no answer goes to the next node. The request's id keeps it from
//! being executed twice.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::report::leader_api;
use super::request::{Devices, ForwardCall, GetDevices};
use crate::api::code::ErrorCode;
use crate::api::error::{ErrorClass, RequestError};
use crate::api::json_list::MAX_LIST_BYTES;
use crate::api::request::{Call, Reply};
use crate::features::library::request::{Added, Enqueue, EnqueueAt};
use crate::network::http_client::{FetchError, Fetched, Job, MAX_JOBS};
use lanradio_core::site::{Refusal, Site};
use lanradio_core::station::directory::Directory;
use lanradio_core::station::random::Random;
use lanradio_media::picture::MAX_PICTURE_BYTES;
use lanradio_wire::at_port;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Playback, Presence};

/// How long a node of another station has to answer.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(2);
/// The same if it has to open an address first. A running node reports a timeout of its own before that.
const OPENING_TIMEOUT: Duration = Duration::from_secs(7);
/// The most nodes that are tried.
const MAX_TRIED: usize = 3;

/// What the forwarder needs from the rest of the node.
pub(crate) enum Output {
    /// Make this request, and pass the result to [`Forwarder::handle_fetched`].
    Fetch(Job),
    /// The same for a picture, which must not delay other requests.
    FetchArtwork(Job),
    /// The same for a request that waits for an address, which must not delay others either.
    FetchOpening(Job),
    /// Add these songs to this node's own station.
    Enqueue(Call<Enqueue>),
    /// Pass these songs to this process's host of the named station, because no node of that station has answered.
    Host(String, Call<Enqueue>),
    /// Respond with the sound devices of this node's own speaker.
    Devices(Reply<Devices>),
}

/// The requests that wait for other nodes.
pub(crate) struct Forwarder {
    /// The requests by key, each with the nodes that remain to be tried, the best last.
    waiting: BTreeMap<u64, (ForwardCall, Vec<SocketAddr>)>,
    random: Random,
    outputs: VecDeque<Output>,
}

impl Forwarder {
    pub(crate) fn new(seed: u64) -> Forwarder {
        Forwarder {
            waiting: BTreeMap::new(),
            random: Random::new(seed),
            outputs: VecDeque::new(),
        }
    }

    /// Forwards a request to a node of its station, unless it is for songs that this node adds itself. `own` is this node's address, or
    /// `None` while it is moving to another station.
    pub(crate) fn handle_call(
        &mut self,
        mut call: ForwardCall,
        site: &Site,
        directory: &Directory,
        own: Option<SocketAddr>,
    ) {
        let nodes = match &mut call {
            ForwardCall::ForwardQuery(call) => nodes_of(&call.request.station, site, own, false),
            ForwardCall::ForwardCommand(call) => {
                give_id(&mut call.request.body, self.random.bits());
                nodes_of(&call.request.station, site, own, false)
            }
            ForwardCall::ForwardArtwork(call) => {
                leader_first(&call.request.station, site, directory)
            }
            ForwardCall::EnqueueAt(call) => nodes_of(&call.request.station, site, None, true),
            ForwardCall::GetDevices(asked) => match locate(&mut asked.request, site) {
                Ok(node) => Vec::from_iter(node),
                Err(error) => return call.refuse(error),
            },
        };
        match call {
            ForwardCall::EnqueueAt(call)
                if own.is_some() && adds_to(&call.request.station, site.presence()) =>
            {
                self.outputs
                    .push_back(Output::Enqueue(without_station(call)));
            }
            ForwardCall::GetDevices(call) if nodes.is_empty() => {
                self.outputs.push_back(Output::Devices(call.reply));
            }
            call => {
                let otherwise = RequestError::nothing_on_air(station_of(&call));
                self.forward(call, nodes, otherwise);
            }
        }
    }

    /// Passes the answer of another station to the waiting client, or tries the next node.
    pub(crate) fn handle_fetched(&mut self, fetched: Fetched) {
        let Some((call, others)) = self.waiting.remove(&fetched.key) else {
            return;
        };
        match fetched.result {
            Ok(bytes) => respond(call, bytes),
            Err(FetchError::Refused {
                status, code, why, ..
            }) => {
                let error = RequestError::forwarded(status, code, why);
                match error.class() {
                    // That node is still opening the address, and another would be no faster.
                    _ if code == Some(ErrorCode::Timeout) && opens_address(&call) => {
                        call.refuse(error)
                    }
                    ErrorClass::Unavailable => self.forward(call, others, error),
                    _ => call.refuse(error),
                }
            }
            Err(error) => self.forward(
                call,
                others,
                RequestError::System(format!("{error}; try again")),
            ),
        }
    }

    pub(crate) fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Sends a request to the last of `nodes`. If there is none, a host takes it, or it fails with `otherwise`.
    fn forward(&mut self, call: ForwardCall, mut nodes: Vec<SocketAddr>, otherwise: RequestError) {
        let Some(addr) = nodes.pop() else {
            return match call {
                ForwardCall::EnqueueAt(call) => {
                    let station = call.request.station.clone();
                    self.outputs
                        .push_back(Output::Host(station, without_station(call)));
                }
                call => call.refuse(otherwise),
            };
        };
        if self.waiting.len() >= MAX_JOBS {
            return call.refuse(RequestError::TooManyRequests);
        }
        let (path, body) = path_and_body(&call);
        let key = self.random.bits();
        let job = Job {
            key,
            addr,
            path,
            body,
            limit_bytes: MAX_LIST_BYTES,
            timeout: FORWARD_TIMEOUT,
        };
        self.outputs.push_back(match call {
            ForwardCall::ForwardArtwork(_) => Output::FetchArtwork(Job {
                limit_bytes: MAX_PICTURE_BYTES,
                ..job
            }),
            _ if opens_address(&call) => Output::FetchOpening(Job {
                timeout: OPENING_TIMEOUT,
                ..job
            }),
            _ => Output::Fetch(job),
        });
        self.waiting.insert(key, (call, nodes));
    }
}

/// Whether this node adds songs to `station` itself. A room lets a host start a named station, because the room may be tuned away later.
fn adds_to(station: &str, own: &Presence) -> bool {
    is_tuned_to(station, own) && (station.is_empty() || !is_idle_room(own))
}

fn opens_address(call: &ForwardCall) -> bool {
    matches!(call, ForwardCall::EnqueueAt(call) if call.request.enqueue.opens_address())
}

fn is_tuned_to(station: &str, node: &Presence) -> bool {
    node.station
        .as_deref()
        .is_some_and(|name| is_same_name(name, station))
}

fn is_idle_room(node: &Presence) -> bool {
    node.playback == Playback::Waiting && node.speaker.is_some()
}

/// The nodes to try for a station, the best last. This node is one of them if it has the address `own`. A node that is off air still
/// qualifies: it can undo, and a host can restart the station.
fn nodes_of(
    station: &str,
    site: &Site,
    own: Option<SocketAddr>,
    is_for_songs: bool,
) -> Vec<SocketAddr> {
    let own = own.map(|addr| (addr, site.presence()));
    let others = site.neighbours().map(|node| (node.addr, &node.presence));
    let can_answer = |(_, node): &(_, &Presence)| {
        is_tuned_to(station, node) && node.http_port != 0 && !(is_for_songs && is_idle_room(node))
    };
    let mut nodes: Vec<_> = own.into_iter().chain(others).filter(can_answer).collect();
    nodes.sort_by_key(|(_, node)| rank(node));
    let best = nodes.into_iter().take(MAX_TRIED).rev();
    best.map(|(addr, node)| at_port(addr, node.http_port))
        .collect()
}

/// The other nodes to try for a station's artwork, the best last. That is the leader, because only it and its standbys hold the pictures.
fn leader_first(station: &str, site: &Site, directory: &Directory) -> Vec<SocketAddr> {
    let leader = leader_api(station, site, directory);
    let mut nodes = nodes_of(station, site, None, false);
    nodes.retain(|node| Some(*node) != leader);
    nodes.extend(leader);
    nodes
}

/// Orders the nodes of a station, the best first: those on air, then those without a speaker.
fn rank(node: &Presence) -> Option<bool> {
    (node.playback == Playback::Waiting).then_some(node.speaker.is_some())
}

/// The address of the node that has the speaker; `None` if this node has. The request is changed to name the speaker by its id.
fn locate(
    GetDevices(room): &mut GetDevices,
    site: &Site,
) -> Result<Option<SocketAddr>, RequestError> {
    let view = site.view();
    let speakers = view.find(room)?;
    let [speaker] = speakers[..] else {
        let ids = speakers.iter().map(|one| one.info.id.to_string()).collect();
        let name = room.clone();
        return Err(Refusal::Ambiguous { name, ids }.into());
    };
    let name = &speaker.name;
    let Some(node) = speaker.node else {
        let why = format!("{name} is offline; switch its computer on, and try again");
        return Err(RequestError::new(ErrorCode::Conflict, why));
    };
    if node.addr.is_some() && node.http_port == 0 {
        let why = format!(
            "other computers cannot reach the API of {name}; ask on its own computer, or remove its --http"
        );
        return Err(RequestError::new(ErrorCode::Conflict, why));
    }
    *room = speaker.info.id.to_string();
    Ok(node.addr.map(|addr| at_port(addr, node.http_port)))
}

fn without_station(Call { request, reply }: Call<EnqueueAt>) -> Call<Enqueue> {
    Call {
        request: request.enqueue,
        reply: reply.map(Added::from),
    }
}

fn station_of(call: &ForwardCall) -> Option<&str> {
    match call {
        ForwardCall::ForwardQuery(call) => Some(&call.request.station),
        ForwardCall::ForwardArtwork(call) => Some(&call.request.station),
        ForwardCall::ForwardCommand(call) => Some(&call.request.station),
        ForwardCall::EnqueueAt(call) => Some(&call.request.station),
        ForwardCall::GetDevices(_) => None,
    }
}

fn path_and_body(call: &ForwardCall) -> (String, Option<Vec<u8>>) {
    match call {
        ForwardCall::ForwardQuery(call) => (call.request.path.clone(), None),
        ForwardCall::ForwardArtwork(call) => (call.request.path.clone(), None),
        ForwardCall::ForwardCommand(call) => {
            (call.request.path.clone(), Some(call.request.body.clone()))
        }
        ForwardCall::EnqueueAt(call) => {
            let body = call.request.enqueue.to_json().to_string();
            ("/api/v1/enqueue".into(), Some(body.into_bytes()))
        }
        ForwardCall::GetDevices(call) => (
            format!("/api/v1/site/devices?room={}", call.request.0),
            None,
        ),
    }
}

/// Passes the other node's response to the client.
fn respond(call: ForwardCall, document: Vec<u8>) {
    match call {
        ForwardCall::ForwardQuery(Call { reply, .. })
        | ForwardCall::ForwardArtwork(Call { reply, .. })
        | ForwardCall::ForwardCommand(Call { reply, .. }) => reply.send(Ok(document)),
        ForwardCall::EnqueueAt(call) => call.reply.send(parse(&document)),
        ForwardCall::GetDevices(call) => call.reply.send(parse(&document)),
    }
}

fn parse<T: DeserializeOwned>(document: &[u8]) -> Result<T, RequestError> {
    serde_json::from_slice(document)
        .map_err(|_| RequestError::Internal("the other computer's response cannot be read"))
}

/// Gives a command's JSON body an `id`, unless it has one. A malformed body is left for the other node to refuse.
fn give_id(body: &mut Vec<u8>, number: u64) {
    let text = if body.is_empty() {
        &b"{}"[..]
    } else {
        &body[..]
    };
    if let Ok(mut command @ Value::Object(_)) = serde_json::from_slice(text)
        && command["id"].is_null()
    {
        command["id"] = format!("{number:x}").into();
        *body = command.to_string().into_bytes();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forwarded_command_always_has_an_id() {
        for (given, sent) in [
            ("", r#"{"id":"1f"}"#),
            (r#"{"by_ms":5}"#, r#"{"by_ms":5,"id":"1f"}"#),
            (r#"{"id":"7"}"#, r#"{"id":"7"}"#),
            ("[", "["),
        ] {
            let mut body = given.as_bytes().to_vec();
            give_id(&mut body, 31);
            assert_eq!(body, sent.as_bytes());
        }
    }
}
