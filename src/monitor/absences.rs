//! Messages and events for listeners that join, leave or go missing.

use serde_json::{Value, json};

use lanradio_sys::clock::{Clock, local_time};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::presence::Absence;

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
