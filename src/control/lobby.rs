//! Waiting area for connections that have not authenticated yet.
//!
//! It keeps a server reachable for members while strangers hold connections open. When the lobby is full, a new connection is still
//! accepted, and the address with the most connections in the lobby loses its oldest one.

use std::cell::Cell;
use std::collections::HashMap;
use std::net::IpAddr;
use std::rc::Rc;

use tokio::task::{JoinHandle, spawn_local};

/// The connections that have not shown the key, the oldest first.
pub(crate) struct Lobby {
    /// None: as many as come.
    pub(crate) seats: Option<usize>,
    waiting: Vec<(IpAddr, Seat, JoinHandle<()>)>,
}

/// A connection's place in the lobby.
#[derive(Clone, Default)]
pub(crate) struct Seat(Rc<Cell<bool>>);

impl Seat {
    /// It has been let in, and will not be hung up on.
    pub(crate) fn leave(&self) {
        self.0.set(true);
    }
}

impl Lobby {
    /// For a server with so many `connections`. Where nobody has to show a key, nobody is hung up on.
    pub(crate) fn new(connections: usize, has_key: bool) -> Lobby {
        let seats = has_key.then_some(connections / 4);
        Lobby {
            seats,
            waiting: Vec::new(),
        }
    }

    /// Frees a seat if there is none, and with it whatever that connection held.
    pub(crate) async fn make_room(&mut self) {
        self.waiting
            .retain(|(_, seat, task)| !seat.0.get() && !task.is_finished());
        if self.seats.is_none_or(|seats| self.waiting.len() < seats) {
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
            let _cancelled = task.await;
        }
    }

    /// Serves a connection, on this thread.
    pub(crate) fn serve<F: Future<Output = ()> + 'static>(
        &mut self,
        from: IpAddr,
        connection: impl FnOnce(Seat) -> F,
    ) {
        let seat = Seat::default();
        self.waiting
            .push((from, seat.clone(), spawn_local(connection(seat))));
    }
}
