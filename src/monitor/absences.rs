//! Messages and events for listeners that join, leave or go missing.

use std::time::Duration;

use serde_json::{Value, json};

use super::health_details::clock;
use crate::console::Console;
use crate::node::session::Session;
use lanradio_core::station::attendance::Change;
use lanradio_sys::clock::{Clock, local_time};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::NodeId;
use lanradio_wire::presence::Absence;

/// Tells of a change; of this node's own coming, nobody.
pub(crate) fn tell(change: &Change, session: &mut Session, console: &mut dyn Console) {
    let who =
        |node: &NodeId, name: &str| json!({ "node": node.to_string(), "name": sanitize(name) });
    match change {
        Change::Joined(node, _) if *node == session.node => {}
        Change::Joined(node, name) => {
            console.detail(&format!("{name} started listening"));
            session.events.write("joined", who(node, name));
        }
        Change::Quit(node, name) | Change::Lost(node, name) => {
            console.detail(&format!("{name} stopped listening"));
            let mut fields = who(node, name);
            fields["reason"] = json!(if matches!(change, Change::Quit(..)) {
                "quit"
            } else {
                "lost"
            });
            session.events.write("left", fields);
        }
        Change::Missing(absence) => {
            let fields = to_json(absence, session.clock);
            console.warn(&in_words(&fields));
            session.events.write("missing", fields);
        }
        Change::Back(absence) => {
            let after = clock(Duration::from_secs(absence.for_s.into()));
            console.note(&format!("{} is back after {after}", absence.name));
            session
                .events
                .write("returned", to_json(absence, session.clock));
        }
    }
}

/// As events and `GET /status` have it.
pub(crate) fn to_json(absence: &Absence, clock: Clock) -> Value {
    json!({
        "node": absence.node.to_string(), "name": sanitize(&absence.name),
        "reason": if absence.is_silent { "silent" } else { "lost" },
        "since": clock.wall_before(absence.for_s).to_string(), "for_s": absence.for_s,
    })
}

/// The same for people, by the clock of this computer: the leader may have none.
pub(crate) fn in_words(absence: &Value) -> String {
    let name = sanitize(absence["name"].as_str().unwrap_or_default());
    let for_s = absence["for_s"].as_u64().unwrap_or_default() as u32;
    let since = local_time(Clock::new().wall_before(for_s));
    match absence["reason"] == "silent" {
        true => format!("{name} has been silent since {since}: run lanradio doctor there"),
        false => format!("{name} has been missing since {since}: check its power and network"),
    }
}
