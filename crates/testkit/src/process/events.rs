//! Reading the JSON lines that `--events` writes.

use serde_json::Value;

/// The events parsed so far. Tests poll often, so each line is parsed only once.
#[derive(Debug, Default)]
pub(super) struct EventLog {
    parsed_bytes: usize,
    events: Vec<Value>,
}

impl EventLog {
    /// Parses what is new in `bytes`, and returns all events. Each must have the three fields that every event has.
    pub(super) fn update(&mut self, bytes: &[u8]) -> &[Value] {
        let new = complete_lines(&bytes[self.parsed_bytes..]);
        for event in parse_events(new) {
            assert!(
                event["t_us"].is_i64() && event["at"].is_string() && event["event"].is_string(),
                "an event without `t_us`, `at` or `event`: {event}"
            );
            self.events.push(event);
        }
        self.parsed_bytes += new.len();
        &self.events
    }
}

/// Parses the complete lines of `bytes`. Panics at a line that is not JSON.
pub fn parse_events(bytes: &[u8]) -> Vec<Value> {
    let parse = |line: &str| {
        serde_json::from_str(line).unwrap_or_else(|error| panic!("not an event: {line:?}: {error}"))
    };
    let text = String::from_utf8_lossy(complete_lines(bytes));
    text.lines().map(parse).collect()
}

/// The events called `name`, in order.
pub fn named(events: &[Value], name: &str) -> Vec<Value> {
    let events = events.iter().filter(|event| event["event"] == name);
    events.cloned().collect()
}

fn complete_lines(bytes: &[u8]) -> &[u8] {
    let last = bytes.iter().rposition(|byte| *byte == b'\n');
    &bytes[..last.map_or(0, |at| at + 1)]
}
