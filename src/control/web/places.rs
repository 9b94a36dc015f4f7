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

/// Places, by what they are for.
#[derive(Debug)]
struct Pool {
    /// For each connection, whatever it is there for.
    any: Arc<Semaphore>,
    nodes: Arc<Semaphore>,
    pages: Arc<Semaphore>,
    streams: Arc<Semaphore>,
    people: Arc<Semaphore>,
}

impl Pool {
    fn new(limits: Limits, share: impl Fn(usize) -> usize) -> Arc<Pool> {
        let places = |count| Arc::new(Semaphore::new(share(count)));
        Arc::new(Pool {
            any: places(limits.connections),
            nodes: places(limits.nodes),
            pages: places(limits.pages),
            streams: places(limits.streams),
            people: places(limits.people),
        })
    }
}

/// All places of a server.
pub(crate) struct Places {
    limits: Limits,
    all: Arc<Pool>,
    by_address: HashMap<IpAddr, Arc<Pool>>,
}

/// Of those that an address may take, and of all.
pub(super) type Place = (OwnedSemaphorePermit, OwnedSemaphorePermit);

/// A connection that has a place, until this is dropped.
pub(crate) struct Visitor {
    own: Arc<Pool>,
    all: Arc<Pool>,
    _place: Place,
}

impl Places {
    pub(crate) fn new(limits: Limits) -> Places {
        Places {
            limits,
            all: Pool::new(limits, |count| count),
            by_address: HashMap::new(),
        }
    }

    /// Somebody has connected; none if that is one too many.
    pub(crate) fn enter(&mut self, from: IpAddr) -> Option<Visitor> {
        (self.by_address).retain(|_, pool| Arc::strong_count(pool) > 1);
        let half = || Pool::new(self.limits, |count| count.div_ceil(2));
        let own = Arc::clone(self.by_address.entry(from).or_insert_with(half));
        let all = Arc::clone(&self.all);
        let place = take(&own.any, &all.any)?;
        Some(Visitor {
            own,
            all,
            _place: place,
        })
    }
}

impl Visitor {
    /// One of the nodes' places, for whatever a node has signed.
    pub(super) fn place_of_node(&self) -> Option<Place> {
        take(&self.own.nodes, &self.all.nodes)
    }

    /// The place for what is asked for; none if there is none left.
    pub(super) fn place_for(&self, path: &str) -> Option<Place> {
        let (own, all) = (&self.own, &self.all);
        match path {
            "/api/v1/events" => take(&own.pages, &all.pages),
            super::listening::STREAM => take(&own.streams, &all.streams),
            path if is_for_nodes(path) => take(&own.nodes, &all.nodes),
            _ => take(&own.people, &all.people),
        }
    }
}

fn take(own: &Arc<Semaphore>, all: &Arc<Semaphore>) -> Option<Place> {
    let own = Arc::clone(own).try_acquire_owned().ok()?;
    Some((own, Arc::clone(all).try_acquire_owned().ok()?))
}

/// Whether other computers of the station ask for this: to copy music, and to hand theirs over.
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
        let mut places = Places::new(limits);
        let [a, b, c] = [1, 2, 3].map(|last| IpAddr::from([192, 0, 2, last]));
        let (page, frames) = ("/api/v1/events", "/tracks/00?from=7");
        let visitors: Vec<Visitor> = (0..6).map_while(|_| places.enter(a)).collect();
        assert!(visitors.len() == 6 && places.enter(a).is_none());
        let of_a: Vec<Place> = (visitors.iter())
            .filter_map(|visitor| visitor.place_for(page))
            .collect();
        assert_eq!(of_a.len(), 2);
        let (from_b, from_c) = (places.enter(b).unwrap(), places.enter(c).unwrap());
        let of_b = [from_b.place_for(page), from_b.place_for(page)];
        assert!(of_b.iter().all(Option::is_some) && from_c.place_for(page).is_none());
        let others = [frames, "/api/v1/next"].map(|path| from_c.place_for(path));
        assert!(others.iter().all(Option::is_some), "they have their own");
        drop((visitors, of_a));
        assert!(from_c.place_for(page).is_some() && places.enter(a).is_some());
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
