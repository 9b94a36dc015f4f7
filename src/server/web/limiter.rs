//! Connection limits for each kind of client.
//!
//! Nodes that copy music, web pages that hold a connection open and one-off requests have separate pools, so none can starve the others.
//! The kind is known as soon as the request arrives. One address gets at most half of a pool: it may be one misbehaving computer, or a
//! router with many clients behind it.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};

use axum::Extension;
use axum::extract::Request;
use axum::middleware::Next;
use axum::response::Response;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::auth::{Access, is_for_nodes};
use crate::api::code::ErrorCode;
use crate::api::http::client::RouteClient;
use crate::api::http::limits::Limits;
use crate::api::http::response::refused;
use crate::features::outlets::routes::STREAM;
use crate::server::pending::PendingHandle;
use lanradio_wire::signature::Signer;

/// The explanation for a client that exceeds a limit.
pub(super) const TOO_MANY: &str = "too many open connections; close some, or try again later";

/// A connection's share of the limits. The connection owns it, so its permit lasts until the whole response is sent.
pub(super) struct Slot {
    admission: Admission,
    pending: PendingHandle,
    permit: OnceLock<Permit>,
}

impl Slot {
    pub(super) fn new(admission: Admission, pending: PendingHandle) -> Slot {
        Slot {
            admission,
            pending,
            permit: OnceLock::new(),
        }
    }
}

/// The layer that takes a permit from the pool for this kind of request, and refuses the request if that pool is exhausted.
pub(super) async fn limit(
    client: RouteClient,
    Extension(access): Extension<Access>,
    request: Request,
    next: Next,
) -> Response {
    let Some(slot) = request.extensions().get::<Arc<Slot>>() else {
        return next.run(request).await;
    };
    let permit = match access {
        Access::Refused | Access::Public => return next.run(request).await,
        Access::Signed(signed) if signed.by == Signer::Node => slot.admission.node_permit(),
        _ => slot.admission.permit_for(request.uri().path()),
    };
    let Some(permit) = permit else {
        client
            .shared
            .refusals
            .connections
            .fetch_add(1, Ordering::Relaxed);
        return refused(ErrorCode::Busy, TOO_MANY);
    };
    slot.permit.get_or_init(|| permit);
    slot.pending.mark_admitted();
    next.run(request).await
}

/// One semaphore for each kind of client.
#[derive(Debug)]
struct Pools {
    /// Counts every connection, whatever its kind.
    any: Arc<Semaphore>,
    nodes: Arc<Semaphore>,
    /// The event streams of web pages.
    pages: Arc<Semaphore>,
    /// Audio streams.
    streams: Arc<Semaphore>,
    /// All other requests.
    people: Arc<Semaphore>,
}

impl Pools {
    fn new(limits: Limits, share: impl Fn(usize) -> usize) -> Arc<Pools> {
        let semaphore = |count| Arc::new(Semaphore::new(share(count)));
        Arc::new(Pools {
            any: semaphore(limits.connections),
            nodes: semaphore(limits.nodes),
            pages: semaphore(limits.pages),
            streams: semaphore(limits.streams),
            people: semaphore(limits.people),
        })
    }
}

/// The connection limits of one server: in total, and for each address.
pub(in crate::server) struct ConnectionLimiter {
    limits: Limits,
    all: Arc<Pools>,
    by_address: HashMap<IpAddr, Arc<Pools>>,
}

/// A permit from the pool of the client's address, and one from the server's pool.
type Permit = (OwnedSemaphorePermit, OwnedSemaphorePermit);

/// An admitted connection. It counts against the connection limit until it is dropped.
pub(in crate::server) struct Admission {
    own: Arc<Pools>,
    all: Arc<Pools>,
    _permit: Permit,
}

impl ConnectionLimiter {
    pub(in crate::server) fn new(limits: Limits) -> ConnectionLimiter {
        ConnectionLimiter {
            limits,
            all: Pools::new(limits, |count| count),
            by_address: HashMap::new(),
        }
    }

    /// Admits a new connection; `None` if the server or the address is at its limit.
    pub(in crate::server) fn admit(&mut self, from: IpAddr) -> Option<Admission> {
        self.by_address
            .retain(|_, pool| Arc::strong_count(pool) > 1);
        let half = || Pools::new(self.limits, |count| count.div_ceil(2));
        let own = Arc::clone(self.by_address.entry(from).or_insert_with(half));
        let all = Arc::clone(&self.all);
        let permit = take(&own.any, &all.any)?;
        Some(Admission {
            own,
            all,
            _permit: permit,
        })
    }
}

impl Admission {
    /// A permit from the nodes' pool, for any request that a node has signed.
    fn node_permit(&self) -> Option<Permit> {
        take(&self.own.nodes, &self.all.nodes)
    }

    /// A permit from the pool that serves `path`; `None` if that pool is exhausted.
    fn permit_for(&self, path: &str) -> Option<Permit> {
        let (own, all) = (&self.own, &self.all);
        match path {
            "/api/v1/events" => take(&own.pages, &all.pages),
            STREAM => take(&own.streams, &all.streams),
            path if is_for_nodes(path) => take(&own.nodes, &all.nodes),
            _ => take(&own.people, &all.people),
        }
    }
}

fn take(own: &Arc<Semaphore>, all: &Arc<Semaphore>) -> Option<Permit> {
    let own = Arc::clone(own).try_acquire_owned().ok()?;
    Some((own, Arc::clone(all).try_acquire_owned().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_have_their_own_limit_and_one_address_gets_at_most_half() {
        let limits = Limits {
            connections: 12,
            nodes: 2,
            pages: 4,
            people: 2,
            ..Limits::default()
        };
        let mut limiter = ConnectionLimiter::new(limits);
        let [a, b, c] = [1, 2, 3].map(|last| IpAddr::from([192, 0, 2, last]));
        let page = "/api/v1/events";
        let frames = "/tracks/00?from=7";
        let visitors: Vec<Admission> = (0..6).map_while(|_| limiter.admit(a)).collect();
        assert!(visitors.len() == 6 && limiter.admit(a).is_none());
        let of_a: Vec<Permit> = visitors
            .iter()
            .filter_map(|visitor| visitor.permit_for(page))
            .collect();
        assert_eq!(of_a.len(), 2);
        let (from_b, from_c) = (limiter.admit(b).unwrap(), limiter.admit(c).unwrap());
        let of_b = [from_b.permit_for(page), from_b.permit_for(page)];
        assert!(of_b.iter().all(Option::is_some) && from_c.permit_for(page).is_none());
        let others = [frames, "/api/v1/next"].map(|path| from_c.permit_for(path));
        assert!(others.iter().all(Option::is_some), "they have their own");
        drop((visitors, of_a));
        assert!(from_c.permit_for(page).is_some() && limiter.admit(a).is_some());
    }
}
