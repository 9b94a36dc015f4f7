//! The interface through which a running command reports to its user.

use std::time::Duration;

use crate::base::console;
#[doc(inline)]
pub use crate::base::console::{Audience, Kind, Severity, Trouble};
use lanradio_sys::lines::Marker;

/// The destination of messages for the user.
pub trait Console {
    /// Shows an informational message, such as the current song or the interface in use.
    fn note(&mut self, text: &str);
    /// Shows a message only with `-v`.
    fn detail(&mut self, text: &str);
    /// Shows a problem that does not end the command. It appears even with `-q`.
    fn warn(&mut self, text: &str);
    /// Updates the status line. It is called once a second, and the console decides how often to show it.
    fn status(&mut self, status: &Status<'_>);
    /// Removes the status line, because the command is ending.
    fn finish(&mut self);
    /// A marker for the queued messages, with which an event can be ordered after its console message. `None` if the console does not queue
    /// its output.
    fn marker(&self) -> Option<Marker> {
        None
    }
}

/// The contents of the status line, on a terminal or in a log.
#[derive(Clone, Debug)]
pub struct Status<'a> {
    /// `title – artist`, or what the command is waiting for.
    pub title: &'a str,
    /// The position in the track.
    pub position: Duration,
    /// The track's length, if known.
    pub length: Option<Duration>,
    /// The leader's name; empty if there is none or it is unknown.
    pub leader: &'a str,
    /// The title of the next track; empty if there is none.
    pub next: &'a str,
    /// The problem with this room's sound, if any.
    pub trouble: Option<Trouble>,
    /// The station's listeners, if this node is the leader.
    pub audience: Option<Audience>,
    /// The command-specific part.
    pub kind: Kind<'a>,
}

/// The caller's console, as the program uses it.
pub(super) struct Adapter<'a>(pub(super) &'a mut dyn Console);

impl console::Console for Adapter<'_> {
    fn note(&mut self, text: &str) {
        self.0.note(text);
    }

    fn detail(&mut self, text: &str) {
        self.0.detail(text);
    }

    fn warn(&mut self, text: &str) {
        self.0.warn(text);
    }

    fn status(&mut self, status: &console::Status<'_>) {
        // This status has no field for the pause.
        let prefix = if status.is_paused { "paused: " } else { "" };
        self.0.status(&Status {
            title: &format!("{prefix}{}", status.title),
            position: status.position,
            length: status.length,
            leader: status.leader,
            next: status.next,
            trouble: status.trouble.clone(),
            audience: status.audience.clone(),
            kind: status.kind.clone(),
        });
    }

    fn finish(&mut self) {
        self.0.finish();
    }

    fn marker(&self) -> Option<Marker> {
        self.0.marker()
    }
}
