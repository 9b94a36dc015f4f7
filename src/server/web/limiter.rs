//! Connection limits for each kind of client.
//!
//! Nodes that copy music, pages that hold a connection open and one-off requests have separate pools, so none can starve the others.
//! The kind is known as soon as the request arrives. One address gets at most half of a pool: it may be one misbehaving computer, or a
//! router with many clients behind it.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::Limits;

/// One semaphore for each kind of client.
#[derive(Debug)]
struct Pool {
    /// Counts every connection, whatever its kind.
    any: Arc<Semaphore>,
    nodes: Arc<Semaphore>,
    pages: Arc<Semaphore>,
    streams: Arc<Semaphore>,
    people: Arc<Semaphore>,
}

impl Pool {
    fn new(limits: Limits, share: impl Fn(usize) -> usize) -> Arc<Pool> {
        let semaphore = |count| Arc::new(Semaphore::new(share(count)));
        Arc::new(Pool {
            any: semaphore(limits.connections),
            nodes: semaphore(limits.nodes),
            pages: semaphore(limits.pages),
            streams: semaphore(limits.streams),
            people: semaphore(limits.people),
        })
    }
}

/// The connection limits of one server: in total, and for each address.
pub(crate) struct ConnectionLimiter {
    limits: Limits,
    all: Arc<Pool>,
    by_address: HashMap<IpAddr, Arc<Pool>>,
}

/// A permit from the pool of the client's address, and one from the server's pool.
pub(super) type Permit = (OwnedSemaphorePermit, OwnedSemaphorePermit);

/// An admitted connection. It counts against the connection limit until it is dropped.
pub(crate) struct Admission {
    own: Arc<Pool>,
    all: Arc<Pool>,
    _permit: Permit,
}

impl ConnectionLimiter {
    pub(crate) fn new(limits: Limits) -> ConnectionLimiter {
        ConnectionLimiter {
            limits,
            all: Pool::new(limits, |count| count),
            by_address: HashMap::new(),
        }
    }

    /// Admits a new connection; `None` if the server or the address is at its limit.
    pub(crate) fn admit(&mut self, from: IpAddr) -> Option<Admission> {
        self.by_address
            .retain(|_, pool| Arc::strong_count(pool) > 1);
        let half = || Pool::new(self.limits, |count| count.div_ceil(2));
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
    pub(super) fn node_permit(&self) -> Option<Permit> {
        take(&self.own.nodes, &self.all.nodes)
    }

    /// A permit from the pool that serves `path`; `None` if that pool is exhausted.
    pub(super) fn permit_for(&self, path: &str) -> Option<Permit> {
        let (own, all) = (&self.own, &self.all);
        match path {
            "/api/v1/events" => take(&own.pages, &all.pages),
            crate::station::routes::listening::STREAM => take(&own.streams, &all.streams),
            path if is_for_nodes(path) => take(&own.nodes, &all.nodes),
            _ => take(&own.people, &all.people),
        }
    }
}

fn take(own: &Arc<Semaphore>, all: &Arc<Semaphore>) -> Option<Permit> {
    let own = Arc::clone(own).try_acquire_owned().ok()?;
    Some((own, Arc::clone(all).try_acquire_owned().ok()?))
}

/// Whether this is a path that other nodes use to copy music or to hand theirs over.
pub(super) fn is_for_nodes(path: &str) -> bool {
    let is_frames = path.starts_with("/tracks/") && !path.ends_with(".opus");
    is_frames
        || path.starts_with("/plan/")
        || path.starts_with("/library/")
        || path.starts_with("/api/v1/schedule/sounds/")
        || ["/programme", "/queue"].contains(&path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_take_no_place_of_others_and_one_address_at_most_half() {
        let limits = Limits {
            connections: 12,
            nodes: 2,
            pages: 4,
            people: 2,
            ..Limits::default()
        };
        let mut limiter = ConnectionLimiter::new(limits);
        let [a, b, c] = [1, 2, 3].map(|last| IpAddr::from([192, 0, 2, last]));
        let (page, frames) = ("/api/v1/events", "/tracks/00?from=7");
        let visitors: Vec<Admission> = (0..6).map_while(|_| limiter.admit(a)).collect();
        assert!(visitors.len() == 6 && limiter.admit(a).is_none());
        let of_a: Vec<Permit> = (visitors.iter())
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

    #[test]
    fn what_other_computers_ask_for_is_known_by_its_path() {
        for path in ["/tracks/00", "/plan/00abcd", "/programme", "/queue"] {
            assert!(is_for_nodes(path), "{path}");
        }
        for path in ["/", "/status", "/tracks/00.opus", "/api/v1/queue"] {
            assert!(!is_for_nodes(path), "{path}");
        }
    }
}
