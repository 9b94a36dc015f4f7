//! Requests for other stations, which this node passes on to one of their nodes.
//!
//! The site lists a dead node for some seconds, so a request that gets no answer goes to the next node. The request's id keeps it from
//! being executed twice.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use crossbeam_channel::Receiver;
use serde_json::Value;

use super::Driver;
use crate::api::error::{ErrorClass, RequestError};
use crate::api::json_list::MAX_LIST_BYTES;
use crate::api::request::Call;
use crate::library::request::{Added, EnqueueAt};
use crate::network::http_client::{Client, FetchError, Fetched, Fetcher, Job};
use crate::site::request::ForwardCall;
use lanradio_wire::at_port;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Playback, Presence};

/// How long a node of another station has to answer.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(2);
/// The most nodes that are tried.
const MAX_TRIED: usize = 3;

/// The requests that wait for other nodes.
#[derive(Default)]
pub(super) struct Forwarder {
    /// The requests by ticket, each with the nodes that remain to be tried, the best last. The fetcher limits how many there are.
    waiting: BTreeMap<u64, (ForwardCall, Vec<SocketAddr>)>,
    next_ticket: u64,
    /// Started for the first request.
    fetcher: Option<(Fetcher, Receiver<Fetched>)>,
}

impl Driver<'_> {
    /// Forwards a request to a node of its station, unless it is for songs that this node adds itself.
    pub(super) fn handle_forward_request(&mut self, mut call: ForwardCall) {
        let nodes = match &mut call {
            ForwardCall::ForwardQuery(call) => self.nodes_of(&call.request.station, false),
            ForwardCall::ForwardCommand(call) => {
                give_id(
                    &mut call.request.body,
                    self.participant.member.command_number(),
                );
                self.nodes_of(&call.request.station, false)
            }
            ForwardCall::EnqueueAt(call) => self.nodes_of(&call.request.station, true),
        };
        match call {
            ForwardCall::EnqueueAt(Call { request, reply }) if self.adds_to(&request.station) => {
                let call = Call {
                    request: request.enqueue,
                    reply: reply.map(Added::from),
                };
                self.handle_pick_request(call.into());
            }
            call => self.forward(call, nodes, RequestError::NothingOnAir),
        }
    }

    /// Passes the answers of other stations to the waiting clients, or tries the next node.
    pub(super) fn take_forwarded(&mut self) {
        while let Some(fetched) = self
            .forwarder
            .fetcher
            .as_ref()
            .and_then(|(_, answers)| answers.try_recv().ok())
        {
            let Some((call, others)) = self.forwarder.waiting.remove(&fetched.key) else {
                continue;
            };
            match fetched.result {
                Ok(bytes) => respond(call, bytes),
                Err(FetchError::Refused {
                    status, code, why, ..
                }) => {
                    let error = RequestError::forwarded(status, code, why);
                    match error.class() {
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
    }

    /// Whether this node adds songs to `station` itself. A room lets a host start a named station, because the room may be tuned away
    /// later.
    fn adds_to(&self, station: &str) -> bool {
        let own = self.site.presence();
        self.is_tuned_to(station)
            && (station.is_empty() || own.playback != Playback::Waiting || own.speaker.is_none())
    }

    fn is_tuned_to(&self, station: &str) -> bool {
        let own = self.site.presence().station.as_deref();
        own.is_some_and(|own| is_same_name(own, station)) && !self.tuner.is_moving()
    }

    /// The nodes to try for a station, the best last. A node that is off air still qualifies: it can undo, and a host can restart the
    /// station.
    fn nodes_of(&self, station: &str, is_for_songs: bool) -> Vec<SocketAddr> {
        let own = (!is_for_songs && !self.tuner.is_moving())
            .then(|| (self.session.sockets.local_addr(), self.site.presence()));
        let others = self
            .site
            .neighbours()
            .map(|node| (node.addr, &node.presence));
        let can_answer = |(_, node): &(_, &Presence)| {
            let is_idle_room = node.playback == Playback::Waiting && node.speaker.is_some();
            node.station
                .as_deref()
                .is_some_and(|name| is_same_name(name, station))
                && node.http_port != 0
                && !(is_for_songs && is_idle_room)
        };
        let mut nodes: Vec<_> = own.into_iter().chain(others).filter(can_answer).collect();
        nodes.sort_by_key(|(_, node)| {
            (node.playback == Playback::Waiting).then_some(node.speaker.is_some())
        });
        let best = nodes.into_iter().take(MAX_TRIED).rev();
        best.map(|(addr, node)| at_port(addr, node.http_port))
            .collect()
    }

    /// Sends a request to the last of `nodes`. If there is none, a host takes it, or it fails with `otherwise`.
    fn forward(&mut self, call: ForwardCall, mut nodes: Vec<SocketAddr>, otherwise: RequestError) {
        let Some(addr) = nodes.pop() else {
            return match call {
                ForwardCall::EnqueueAt(Call {
                    request: EnqueueAt { station, enqueue },
                    reply,
                }) => {
                    self.pass_to_host(
                        &station,
                        Call {
                            request: enqueue,
                            reply: reply.map(Added::from),
                        },
                    );
                }
                call => call.refuse(otherwise),
            };
        };
        let (path, body) = path_and_body(&call);
        self.forwarder.next_ticket += 1;
        let key = self.forwarder.next_ticket;
        match self.submit(Job {
            key,
            addr,
            path,
            body,
            limit_bytes: MAX_LIST_BYTES,
            timeout: FORWARD_TIMEOUT,
        }) {
            Ok(()) => {
                self.forwarder.waiting.insert(key, (call, nodes));
            }
            Err(error) => call.refuse(error),
        }
    }

    fn submit(&mut self, job: Job) -> Result<(), RequestError> {
        let session = &self.session;
        let (fetcher, _) = match &mut self.forwarder.fetcher {
            Some(fetcher) => fetcher,
            none => {
                let client = Client::new(session.target.passphrase.clone());
                let started = Fetcher::start(client, session.waiter.waker(), u32::MAX);
                none.insert(started.map_err(|error| RequestError::System(error.to_string()))?)
            }
        };
        fetcher
            .submit(session.home(), job)
            .map_err(|_| RequestError::TooManyRequests)
    }
}

fn path_and_body(call: &ForwardCall) -> (String, Option<Vec<u8>>) {
    match call {
        ForwardCall::ForwardQuery(call) => (call.request.path.clone(), None),
        ForwardCall::ForwardCommand(call) => {
            (call.request.path.clone(), Some(call.request.body.clone()))
        }
        ForwardCall::EnqueueAt(call) => {
            let body = call.request.enqueue.to_json().to_string();
            ("/api/v1/enqueue".into(), Some(body.into_bytes()))
        }
    }
}

/// Passes the other node's JSON document to the client.
fn respond(call: ForwardCall, document: Vec<u8>) {
    match call {
        ForwardCall::ForwardQuery(Call { reply, .. })
        | ForwardCall::ForwardCommand(Call { reply, .. }) => reply.send(Ok(document)),
        ForwardCall::EnqueueAt(call) => {
            let added = serde_json::from_slice(&document);
            call.reply.send(
                added.map_err(|_| {
                    RequestError::Internal("the other node's response cannot be read")
                }),
            );
        }
    }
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
