//! Requests for other stations, which this node passes on to one of their nodes.
//!
//! The site lists a dead node for some seconds, so a request that gets no answer goes to the next one. Its number keeps it from being
//! carried out twice.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use crossbeam_channel::Receiver;

use super::Driver;
use crate::control::answers::JSON;
use crate::control::error::RequestError;
use crate::control::json_list::MAX_LIST_BYTES;
use crate::control::request::{Answer, Request, RequestKind, SiteRequest};
use crate::node::http_client::{Client, FetchError, Fetched, Fetcher, Job};
use lanradio_wire::at_port;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::Playback;

/// How long a node of another station has to answer.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(2);
/// The most nodes that are tried.
const MAX_TRIED: usize = 3;

/// The requests that wait for other nodes.
#[derive(Default)]
pub(super) struct Forwarder {
    /// By ticket, each with the nodes that are still to be tried, the best last. The fetcher limits how many there are.
    waiting: BTreeMap<u64, (Request, Vec<SocketAddr>)>,
    next_ticket: u64,
    /// Started for the first request.
    fetcher: Option<(Fetcher, Receiver<Fetched>)>,
}

impl Driver<'_> {
    /// Passes on a request that names a station. Returns all others, and songs that this node is to add itself.
    pub(super) fn take_station_request(&mut self, request: Request) -> Option<Request> {
        let station = match &request.kind {
            RequestKind::Site(SiteRequest::Forward { station, .. }) => station,
            RequestKind::Enqueue(enqueue) => match &enqueue.station {
                Some(station) if !self.adds_to(station) => station,
                _ => return Some(request),
            },
            _ => return Some(request),
        };
        let nodes = self.nodes_of(station);
        self.forward(request, nodes, RequestError::NothingOnAir);
        None
    }

    /// Passes on the answers of other stations.
    pub(super) fn take_forwarded(&mut self) {
        while let Some(fetched) =
            (self.forwarder.fetcher.as_ref()).and_then(|(_, answers)| answers.try_recv().ok())
        {
            let Some((request, others)) = self.forwarder.waiting.remove(&fetched.key) else {
                continue;
            };
            match fetched.result {
                Ok(bytes) => request.answer(Answer::Content { kind: JSON, bytes }),
                Err(FetchError::Refused {
                    status: 503, why, ..
                }) if !others.is_empty() => {
                    self.forward(request, others, RequestError::System(why));
                }
                Err(FetchError::Refused { status, why, .. }) => {
                    request.answer(Answer::Refused(RequestError::Forwarded { status, why }));
                }
                Err(error) => self.forward(
                    request,
                    others,
                    RequestError::System(format!("{error}; try again")),
                ),
            }
        }
    }

    /// Whether this node adds songs to `station` itself. A room leaves the start of a named station to a host, which outlasts its moves.
    fn adds_to(&self, station: &str) -> bool {
        let own = self.site.presence();
        self.is_tuned_to(station)
            && (station.is_empty() || own.playback != Playback::Waiting || own.speaker.is_none())
    }

    fn is_tuned_to(&self, station: &str) -> bool {
        let own = self.site.presence().station.as_deref();
        own.is_some_and(|own| is_same_name(own, station)) && !self.tuner.is_moving()
    }

    /// Some nodes that can answer for a station, the best last.
    fn nodes_of(&self, station: &str) -> Vec<SocketAddr> {
        let others = self.site.neighbours().filter(|node| {
            let presence = &node.presence;
            let is_tuned =
                (presence.station.as_deref()).is_some_and(|name| is_same_name(name, station));
            is_tuned && presence.playback != Playback::Waiting && presence.http_port != 0
        });
        let others = others.map(|node| at_port(node.addr, node.presence.http_port));
        let (own, port) = (
            self.session.sockets.local_addr(),
            self.site.presence().http_port,
        );
        let is_on_air = self.site.presence().playback != Playback::Waiting;
        // A node remembers what there is to undo even after its station has ended.
        let own = (self.is_tuned_to(station) && port != 0).then(|| at_port(own, port));
        let (first, last) = if is_on_air { (own, None) } else { (None, own) };
        let mut nodes: Vec<_> = first
            .into_iter()
            .chain(others)
            .chain(last)
            .take(MAX_TRIED)
            .collect();
        nodes.reverse();
        nodes
    }

    /// Sends a request to the last of `nodes`. If there is none, a host takes it, or it fails with `otherwise`.
    fn forward(&mut self, request: Request, mut nodes: Vec<SocketAddr>, otherwise: RequestError) {
        let own = self.session.sockets.local_addr();
        let own = at_port(own, self.site.presence().http_port);
        let (path, body) = match &request.kind {
            RequestKind::Site(SiteRequest::Forward { path, body, .. }) => {
                (path.clone(), body.clone())
            }
            RequestKind::Enqueue(enqueue) => {
                nodes.retain(|node| *node != own);
                if nodes.is_empty() {
                    return self.pass_to_host(request);
                }
                (
                    "/api/v1/enqueue".into(),
                    Some(enqueue.to_json().to_string().into_bytes()),
                )
            }
            _ => return request.answer(Answer::Refused(otherwise)),
        };
        let Some(addr) = nodes.pop() else {
            return request.answer(Answer::Refused(otherwise));
        };
        self.forwarder.next_ticket += 1;
        let key = self.forwarder.next_ticket;
        match self.submit(Job {
            key,
            addr,
            path,
            body,
            limit_bytes: MAX_LIST_BYTES,
            patience: FORWARD_TIMEOUT,
        }) {
            Ok(()) => drop(self.forwarder.waiting.insert(key, (request, nodes))),
            Err(error) => request.answer(Answer::Refused(error)),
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
        (fetcher.submit(session.home(), job)).map_err(|_| RequestError::TooManyRequests)
    }
}
