//! The event stream for scripts: one JSON object per line.
//!
//! The format is the same for every command (`docs/reference/events.md`). Lines are written by a separate thread, so a slow reader never
//! blocks the node.

pub mod event_log;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use crossbeam_channel::{Receiver, bounded};
use serde_json::{Map, Value, json};

use crate::base::events::event_log::{EventLog, EventLogError};
use lanradio_sys::Written;
use lanradio_sys::clock::Clock;
use lanradio_sys::lines::{Lines, Marker};
use lanradio_sys::thread::ThreadError;
use lanradio_wire::Term;

/// The event writer. It discards events unless `--events` is set.
pub struct Events {
    lines: Option<Lines>,
    clock: Clock,
    /// The console's queue. An event is written only after the console messages that precede it.
    console: Option<Marker>,
    closed: Arc<AtomicBool>,
    /// The first failure to write.
    trouble: Receiver<EventLogError>,
}

/// The event stream cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum EventsError {
    /// The file cannot be opened.
    #[error(transparent)]
    Log(#[from] EventLogError),
    /// The writer thread cannot be spawned.
    #[error(transparent)]
    Thread(#[from] ThreadError),
}

impl Events {
    /// Opens the file (or standard output, for `-`).
    ///
    /// # Errors
    /// If the file cannot be opened for appending, or the writer thread cannot be spawned.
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
                        Err(error) => {
                            let _ = reporter.try_send(error);
                        }
                    }
                })?)
            }
            None => None,
        };
        Ok(Events {
            lines,
            clock,
            console: None,
            closed,
            trouble,
        })
    }

    /// Orders all further events after the console's earlier messages, so that a script that reacts to an event finds its message already
    /// printed.
    pub fn follow(&mut self, console: Option<Marker>) {
        self.console = console;
    }

    /// Whether the reader of standard output has gone.
    pub fn is_closed(&self) -> bool {
        self.closed.load(Ordering::Relaxed)
    }

    /// Takes the first write error, if there was one.
    pub fn take_trouble(&mut self) -> Option<EventLogError> {
        self.trouble.try_recv().ok()
    }

    /// Writes one event: `fields` must be a JSON object.
    pub fn write(&mut self, event: &str, fields: Value) {
        let Some(lines) = &mut self.lines else { return };
        let after = self.console.as_ref().and_then(Marker::mark);
        let line = line(self.clock, event, fields);
        lines.write(line, after, |count| dropped_notice(self.clock, count));
    }

    /// Writes a `warning` event.
    pub fn warning(&mut self, text: &str) {
        self.write("warning", json!({ "text": text }));
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        if let Some(lines) = &mut self.lines {
            lines.finish(|count| dropped_notice(self.clock, count));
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

/// The warning that replaces dropped events.
fn dropped_notice(clock: Clock, count: u64) -> String {
    let text = format!("{count} events were dropped because they were not read in time");
    line(clock, "warning", json!({ "text": text }))
}

/// A term in the JSON form that all events use.
pub fn term_json(term: Term) -> Value {
    json!({ "counter": term.counter, "leader": term.leader.to_string() })
}
