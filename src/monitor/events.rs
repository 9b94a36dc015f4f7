//! The event stream for scripts: one JSON object per line.
//!
//! The format is the same for every command (`docs/events-and-api.md`). Lines are written by a separate thread, so a slow reader never
//! blocks the node.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use crossbeam_channel::{Receiver, bounded};
use serde_json::{Map, Value, json};

use crate::monitor::event_log::{EventLog, EventLogError};
use crate::monitor::status::Counters;
use lanradio_core::playout::statistics::Statistics;
use lanradio_sys::Written;
use lanradio_sys::clock::Clock;
use lanradio_sys::lines::{Lines, Marker};
use lanradio_sys::thread::ThreadError;
use lanradio_wire::Term;
use lanradio_wire::report::Lately;

/// Writes events, or nothing if nobody asked for them.
pub struct Events {
    lines: Option<Lines>,
    clock: Clock,
    /// What people are told of the same comes first.
    said: Option<Marker>,
    closed: Arc<AtomicBool>,
    /// The first failure to write.
    trouble: Receiver<EventLogError>,
}

/// There can be no events.
#[derive(Debug, thiserror::Error)]
pub enum EventsError {
    /// Their file cannot be opened.
    #[error(transparent)]
    Log(#[from] EventLogError),
    /// The system gives no thread that writes them.
    #[error(transparent)]
    Thread(#[from] ThreadError),
}

impl Events {
    /// Opens the file (or standard output, for `-`).
    ///
    /// # Errors
    /// If it cannot be opened for appending, or the system gives no thread.
    pub fn open(path: Option<&Path>, clock: Clock) -> Result<Events, EventsError> {
        let closed = Arc::new(AtomicBool::new(false));
        let (reporter, trouble) = bounded(1);
        let lines = match path.map(EventLog::open).transpose()? {
            Some(mut log) => {
                let closed = Arc::clone(&closed);
                Some(Lines::start("events", move |line| {
                    match log.write_line(line) {
                        Ok(Written::Closed) => closed.store(true, Ordering::Relaxed),
                        Ok(Written::Done | Written::Lost) => {}
                        Err(error) => _ = reporter.try_send(error),
                    }
                })?)
            }
            None => None,
        };
        Ok(Events {
            lines,
            clock,
            said: None,
            closed,
            trouble,
        })
    }

    /// From now on events are written after what was said before them: whoever acts on one finds it said.
    pub fn follow(&mut self, said: Option<Marker>) {
        self.said = said;
    }

    /// Whether the reader of standard output has gone.
    pub fn is_closed(&self) -> bool {
        self.closed.load(Ordering::Relaxed)
    }

    /// The first failure to write, once.
    pub fn take_trouble(&mut self) -> Option<EventLogError> {
        self.trouble.try_recv().ok()
    }

    /// Writes one event: `fields` must be a JSON object.
    pub fn write(&mut self, event: &str, fields: Value) {
        let Some(lines) = &mut self.lines else { return };
        let after = self.said.as_ref().and_then(Marker::mark);
        let line = line(self.clock, event, fields);
        lines.write(line, after, |count| missed(self.clock, count));
    }

    /// `warning`.
    pub fn warning(&mut self, text: &str) {
        self.write("warning", json!({ "text": text }));
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        if let Some(lines) = &mut self.lines {
            lines.finish(|count| missed(self.clock, count));
        }
    }
}

fn line(clock: Clock, event: &str, fields: Value) -> String {
    let mut object = Map::new();
    object.insert(
        "t_us".into(),
        (clock.since_boot().as_micros() as u64).into(),
    );
    object.insert("at".into(), clock.wall_rfc3339().into());
    object.insert("event".into(), event.into());
    if let Value::Object(fields) = fields {
        object.extend(fields);
    }
    Value::Object(object).to_string()
}

/// What stands in the place of events that were dropped.
fn missed(clock: Clock, count: u64) -> String {
    let text = format!("{count} events were dropped because they were not read in time");
    line(clock, "warning", json!({ "text": text }))
}

/// The once-a-second `stats`: totals since start, the state of the buffer, and who leads.
pub fn stats_json(statistics: &Statistics, state: StatsState) -> Value {
    let mut stats = json!(Counters::of(
        &statistics.report(Lately::default()),
        statistics.cuts
    ));
    let more = json!({
        "rejected_by": statistics.rejected,
        "buffer_ms": state.buffer_ms,
        "jitter_ms": state.jitter_ms,
        "drift_ppm": state.drift_ppm.map(|ppm| (ppm * 100.0).round() / 100.0),
        "sync_us": state.sync_us.map(f64::round),
        "leader": state.term.map(|term| term.leader.to_string()),
        "term": state.term.map(term_json),
    });
    if let (Value::Object(stats), Value::Object(more)) = (&mut stats, more) {
        stats.extend(more);
    }
    stats
}

/// What `stats` says beside the counters.
#[derive(Clone, Copy, Debug, Default)]
pub struct StatsState {
    /// Play-out delay in milliseconds.
    pub buffer_ms: u64,
    /// Inter-arrival jitter (RFC 3550 section 6.4.1) in milliseconds.
    pub jitter_ms: f64,
    /// Rate of the station's clock against the sound device's (without one, against this machine's), in parts per million; none while
    /// nothing plays.
    pub drift_ppm: Option<f64>,
    /// How much later than they should samples leave the device, in microseconds; none while nothing plays.
    pub sync_us: Option<f64>,
    /// The term that is followed.
    pub term: Option<Term>,
}

/// A term as every event writes it.
pub fn term_json(term: Term) -> Value {
    json!({ "counter": term.counter, "leader": term.leader.to_string() })
}
