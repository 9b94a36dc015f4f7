//! A short command's requests to the site, through whichever node answers.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use serde_json::Value;

use crate::api::json_list::MAX_LIST_BYTES;
use crate::error::AppError;
use crate::network::http_client::{FetchError, Job};
use crate::network::session::Session;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::at_port;
use lanradio_wire::site::Body;

/// The most times that the query is sent. It is repeated because datagrams get lost.
const MAX_QUERIES: u32 = 6;
/// The interval between queries.
const QUERY_INTERVAL: Duration = Duration::from_millis(100);
/// How long to wait for other nodes after the first answer.
const STRAGGLER_TIMEOUT: Duration = Duration::from_millis(20);
/// A node that has been running this long knows all the others, and its document is up to date.
const SETTLED_MS: u64 = 2_000;
/// The most nodes that a request is tried on.
const MAX_TRIED: usize = 4;
/// The timeout for a request. An edit may wait 1.5 s for other nodes.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(4);

/// The HTTP addresses of some running nodes of the site, the best first.
pub(crate) fn find_nodes(session: &mut Session) -> Vec<SocketAddr> {
    let own = session.sockets.local_addr().ip();
    let mut found = BTreeMap::new();
    let mut has_enough = false;
    for _ in 0..MAX_QUERIES {
        // A node on this computer can answer before the call that sends the query has returned.
        let asked_at = session.clock.now();
        session.query_site();
        let mut until = session.clock.now() + QUERY_INTERVAL;
        while session.clock.now() < until && !session.signals.stop_asked() {
            session.sockets.wait(&session.waiter, Some(until));
            session.drain(|_| {});
            while let Some(message) = session.site.poll() {
                // Beacons that arrived before the query may come from nodes that have exited since.
                if let Body::Beacon(beacon) = message.body
                    && beacon.presence.http_port != 0
                    && message.arrived >= asked_at
                {
                    let presence = beacon.presence;
                    let at = message.from;
                    // A node on this computer trusts its clients, and a speaker is less likely to exit than `add`.
                    let rank = (
                        !presence.is_host,
                        beacon.age_ms >= SETTLED_MS,
                        at.ip() == own,
                        presence.speaker.is_some(),
                        beacon.age_ms,
                    );
                    found.insert(at_port(at, presence.http_port), rank);
                    // A host cannot answer everything, and the node that started it is about to reply too.
                    if !presence.is_host {
                        has_enough = true;
                        until = until.min(message.arrived + STRAGGLER_TIMEOUT);
                    }
                }
            }
        }
        if has_enough || session.signals.stop_asked() {
            break;
        }
    }
    let mut nodes: Vec<_> = found.into_iter().collect();
    nodes.sort_by_key(|(_, rank)| Reverse(*rank));
    nodes
        .into_iter()
        .map(|(addr, _)| addr)
        .take(MAX_TRIED)
        .collect()
}

/// Sends a GET request, or a POST request with this body, to a node of the site. `None` if no node is running.
///
/// # Errors
/// If the request is refused, or none of the nodes answers it.
pub(crate) fn ask(
    session: &mut Session,
    path: &str,
    body: Option<Value>,
) -> Result<Option<Vec<u8>>, AppError> {
    let body = body.map(|body| body.to_string().into_bytes());
    let mut nodes = find_nodes(session);
    ask_among(session, &mut nodes, path, body, REQUEST_TIMEOUT)
}

/// Sends a request to each of `nodes` in turn, allowing `timeout` for each. The node that answers moves to the front. Returns `None` if
/// `nodes` is empty.
///
/// # Errors
/// If the request is refused, or none of the nodes answers it.
pub(crate) fn ask_among(
    session: &Session,
    nodes: &mut [SocketAddr],
    path: &str,
    body: Option<Vec<u8>>,
    timeout: Duration,
) -> Result<Option<Vec<u8>>, AppError> {
    let mut failure = None;
    for at in 0..nodes.len() {
        let addr = nodes[at];
        let job = Job {
            key: 0,
            addr,
            path: path.into(),
            body: body.clone(),
            limit_bytes: MAX_LIST_BYTES,
            timeout,
        };
        match session.fetch(&job) {
            Ok(bytes) => {
                nodes.swap(0, at);
                return Ok(Some(bytes));
            }
            // That node is busy, or is a command that holds no library.
            Err(FetchError::Refused {
                status: 503, why, ..
            }) => failure = Some(why),
            Err(FetchError::Refused { why, .. }) => return Err(AppError::Refused(sanitize(&why))),
            Err(error) => {
                failure = Some(format!(
                    "{error} (does a firewall there block TCP port {}?)",
                    addr.port()
                ))
            }
        }
    }
    failure.map_or(Ok(None), |text| Err(AppError::Refused(sanitize(&text))))
}

/// The error of a command that has found no node.
pub(crate) fn no_node(session: &Session) -> AppError {
    match session.site.strangers.keys().next() {
        Some(stranger) => AppError::Refused(stranger.sentence()),
        None => AppError::Refused(format!(
            "no lanradio answers on {}; run lanradio listen in a room, or update the computers that run it (see --interface)",
            session.interface()
        )),
    }
}

/// Asks any node of the site, and parses its answer.
///
/// # Errors
/// If no node is running, the request is refused, or the answer cannot be parsed.
pub(crate) fn ask_and_parse<T: serde::de::DeserializeOwned>(
    session: &mut Session,
    path: &str,
    body: Option<Value>,
) -> Result<T, AppError> {
    let bytes = ask(session, path, body)?.ok_or_else(|| {
        AppError::Refused(
            "no computer runs lanradio here; start one with lanradio listen --library FOLDER"
                .into(),
        )
    })?;
    serde_json::from_slice(&bytes).map_err(|error| {
        AppError::Refused(format!(
            "the answer cannot be read ({error}); update lanradio on all computers"
        ))
    })
}
