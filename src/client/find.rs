//! The search for a node that a short command can ask.

use std::net::SocketAddr;
use std::time::Duration;

use crate::console::Console;
use crate::network::session::Session;
use lanradio_wire::control::{Heartbeat, Hello, Message, State};
use lanradio_wire::directory::Notice;
use lanradio_wire::election::TakeoverReadiness;

/// The interval at which the query is repeated, in case it was lost.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// Queries sent by multicast. Where multicast works, the regular heartbeats make more unnecessary. Unicast is repeated until the timeout.
const MULTICAST_TRIES: u32 = 2;

/// Queries the leader. Returns its heartbeat and its address, or `None` if no leader answers within `timeout`.
pub(crate) fn find_leader(
    session: &mut Session,
    timeout: Duration,
    console: &mut dyn Console,
) -> Option<(Heartbeat, SocketAddr)> {
    let hello = Hello {
        node: session.node,
        name: session.name.clone(),
        founding: false,
        station: None,
        standing: TakeoverReadiness::default(),
        held_to: None,
    };
    let start = session.clock.now();
    let end = start + timeout;
    let mut retry_at = start;
    let mut tries = 0;
    // Discard datagrams that have queued since the last query, because they may come from a leader that is gone.
    session.sockets.wait(&session.waiter, Some(start));
    session.drain(|_| {});
    let mut answer = None;
    while answer.is_none() && session.clock.now() < end && !session.signals.stop_asked() {
        if session.clock.now() >= retry_at {
            retry_at = session.clock.now() + RETRY_INTERVAL;
            tries += 1;
            if tries == MULTICAST_TRIES {
                session.send_notice(&Notice::Query); // the user may mean another station
            }
            if tries > MULTICAST_TRIES {
                session.greet_leaders(&hello);
            } else if let Err(error) = session.send_control(&Message::Hello(hello.clone())) {
                console.warn(&format!(
                    "cannot query the station on {}: {error}",
                    session.interface()
                ));
            }
        }
        session
            .sockets
            .wait(&session.waiter, Some(retry_at.min(end)));
        session.drain(|datagram| {
            if let Ok(datagram) = datagram
                && let Ok(Message::Heartbeat(beat)) = Message::parse(datagram.bytes)
                && !matches!(beat.state, State::Over(_))
            {
                answer.get_or_insert((*beat, datagram.from));
            }
        });
    }
    answer
}
