//! Tracking of connections that have not authenticated yet.
//!
//! It keeps a server reachable for members while strangers hold connections open. At capacity, a new connection is still accepted, and the
//! address with the most pending connections loses its oldest one.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::task::{JoinHandle, spawn_local};

/// The connections that have not authenticated yet, oldest first.
pub(super) struct PendingConnections {
    /// The most pending connections; `None` for no limit.
    pub(super) capacity: Option<usize>,
    waiting: Vec<(IpAddr, PendingHandle, JoinHandle<()>)>,
}

/// A connection's handle to its entry in `PendingConnections`.
#[derive(Clone, Default)]
pub(super) struct PendingHandle(Arc<AtomicBool>);

impl PendingHandle {
    /// Marks the connection as admitted, so that it is never evicted.
    pub(super) fn mark_admitted(&self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

impl PendingConnections {
    /// Allows a quarter of a server's `connections` to be pending. A server without a key evicts nobody.
    pub(super) fn new(connections: usize, has_key: bool) -> PendingConnections {
        let capacity = has_key.then_some(connections / 4);
        PendingConnections {
            capacity,
            waiting: Vec::new(),
        }
    }

    /// Evicts one connection if the list is full, and waits until its resources are released.
    pub(super) async fn evict_if_full(&mut self) {
        self.waiting
            .retain(|(_, handle, task)| !handle.0.load(Ordering::Relaxed) && !task.is_finished());
        if self
            .capacity
            .is_none_or(|capacity| self.waiting.len() < capacity)
        {
            return;
        }
        let mut counts: HashMap<IpAddr, usize> = HashMap::new();
        for (from, ..) in &self.waiting {
            *counts.entry(*from).or_default() += 1;
        }
        let most = counts.values().max();
        if let Some(at) = self
            .waiting
            .iter()
            .position(|(from, ..)| counts.get(from) == most)
        {
            let (.., task) = self.waiting.remove(at);
            task.abort();
            // The task was aborted, so its result is of no interest.
            let _ = task.await;
        }
    }

    /// Spawns the task of a new connection on this thread, and lists it as pending.
    pub(super) fn serve<F: Future<Output = ()> + 'static>(
        &mut self,
        from: IpAddr,
        connection: impl FnOnce(PendingHandle) -> F,
    ) {
        let handle = PendingHandle::default();
        self.waiting
            .push((from, handle.clone(), spawn_local(connection(handle))));
    }
}
