//! The station's rooms as its leader lists them: how each gets its sound, and the buffer that they need.

use std::net::SocketAddr;
use std::time::Duration;

use serde::Deserialize;

use super::finding::Findings;
use crate::base::console::Console;
use crate::network::client::find::find_leader;
use crate::network::http_client::Job;
use crate::network::transport::Transport;
use crate::reporting::monitor::advice::{Advice, Need};
use lanradio_wire::at_port;
use lanradio_wire::link::Link;

/// How long a leader has to answer a hello.
const HELLO_TIMEOUT: Duration = Duration::from_millis(300);
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);
/// Enough for the status of a thousand rooms.
const MAX_STATUS_BYTES: usize = 4 << 20;

/// The leader's list of rooms. It is empty if no leader answers, and the network checks then report why.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Rooms {
    #[serde(skip)]
    pub(super) leader: Option<SocketAddr>,
    /// The station's buffer.
    buffer_ms: Option<u32>,
    nodes: Vec<Room>,
}

#[derive(Debug, Deserialize)]
struct Room {
    name: String,
    addr: String,
    role: Option<String>,
    listens: Option<bool>,
    /// `multicast` or `unicast`; `None` for the leader.
    delivery: Option<String>,
    needed_buffer_ms: Option<u32>,
}

impl Rooms {
    /// Requests the list from the leader.
    pub(super) fn fetch(transport: &mut Transport, console: &mut dyn Console) -> Rooms {
        let is_up = transport
            .system
            .sockets
            .interface()
            .link(transport.group.ip())
            == Link::There;
        let answer = is_up.then(|| find_leader(transport, HELLO_TIMEOUT, console));
        let Some((beat, leader)) = answer.flatten() else {
            return Rooms::default();
        };
        let job = Job {
            key: 0,
            addr: at_port(leader, beat.succession.http_port),
            path: "/status?limit=0".into(),
            body: None,
            limit_bytes: MAX_STATUS_BYTES,
            timeout: STATUS_TIMEOUT,
        };
        let status = (job.addr.port() != 0).then(|| transport.fetch(&job).ok());
        let rooms = status
            .flatten()
            .and_then(|body| serde_json::from_slice(&body).ok());
        Rooms {
            leader: Some(leader),
            ..rooms.unwrap_or_default()
        }
    }

    /// The nodes that can be pinged even if nothing is heard from them.
    pub(super) fn addresses(&self) -> impl Iterator<Item = SocketAddr> {
        let current = self.nodes.iter().filter(|room| room.delivery.is_some());
        current.filter_map(Room::addr).chain(self.leader)
    }

    /// How the room at this address gets its sound.
    pub(super) fn delivery_at(&self, addr: SocketAddr) -> Option<&str> {
        let is_there = |at: SocketAddr| (at.ip(), at.port()) == (addr.ip(), addr.port());
        let mut rooms = self.nodes.iter();
        let room = rooms.find(|room| room.addr().is_some_and(is_there))?;
        room.delivery.as_deref()
    }

    /// Whether there are rooms besides the leader, and none of them uses multicast.
    pub(super) fn are_all_on_unicast(&self) -> bool {
        let is_room =
            |node: &&Room| node.role.as_deref() != Some("leader") && node.listens != Some(false);
        let mut rooms = self.nodes.iter().filter(is_room).peekable();
        rooms.peek().is_some() && rooms.all(|room| room.delivery.as_deref() == Some("unicast"))
    }

    /// Reports each room's delivery, and the advised buffer. Why a room needs unicast is a finding of the network checks.
    pub(super) fn report(&self, findings: &mut Findings) {
        for room in &self.nodes {
            if let (Some(delivery), Some(addr)) = (&room.delivery, room.addr()) {
                let text = format!("{} ({}) gets its sound by {delivery}", room.name, addr.ip());
                findings.ok("delivery", text);
            }
        }
        let rooms = self.nodes.iter();
        let needs = rooms.map(|room| Need {
            name: &room.name,
            listens: room.listens,
            buffer_ms: room.needed_buffer_ms,
        });
        match Advice::of(needs) {
            // Rooms with gaps are a finding of the site's problems.
            Some(advice) if Some(advice.buffer_ms) > self.buffer_ms => {
                findings.note("playout", advice.text(), &advice.remedy());
            }
            Some(advice) => {
                findings.ok("playout", format!("{}; {}", advice.text(), advice.remedy()));
            }
            None => {}
        }
    }
}

impl Room {
    fn addr(&self) -> Option<SocketAddr> {
        self.addr.parse().ok()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn advised_buffer_is_a_note_only_if_the_station_has_less() {
        for (buffer_ms, level) in [(500, "ok"), (300, "ok"), (250, "note")] {
            let nodes = [("desk", None), ("bar", Some(80)), ("den", Some(300))]
                .map(|(name, ms)| json!({ "name": name, "addr": "", "listens": ms.is_some(), "needed_buffer_ms": ms }));
            let status = json!({ "buffer_ms": buffer_ms, "nodes": nodes });
            let rooms: Rooms = serde_json::from_value(status).unwrap();
            let mut findings = Findings::default();
            rooms.report(&mut findings);
            let text = findings.to_text();
            assert!(text.starts_with(level), "{text}");
            assert!(text.contains("300 ms, set by den"), "{text}");
            assert!(text.contains("lanradio send --buffer 300ms"), "{text}");
        }
    }

    #[test]
    fn only_rooms_decide_whether_multicast_is_unused() {
        let unicast = ("standby", true, Some("unicast"));
        for (other, expected) in [
            (("leader", true, None), true),
            (("standby", false, Some("multicast")), true),
            (("listener", true, Some("multicast")), false),
            (("listener", true, None), false),
        ] {
            let nodes = [unicast, other].map(|(role, listens, delivery)| {
                json!({ "name": "", "addr": "", "role": role, "listens": listens, "delivery": delivery })
            });
            let rooms: Rooms = serde_json::from_value(json!({ "nodes": nodes })).unwrap();
            assert_eq!(rooms.are_all_on_unicast(), expected, "{other:?}");
        }
        assert!(!Rooms::default().are_all_on_unicast());
    }
}
