//! Interface through which a running command reports to its user.
//!
//! It keeps commands independent of the terminal. The command line implements [`Console`].

use std::time::Duration;

use lanradio_core::playout::statistics::Statistics;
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
    /// Shows or hides the statistics in the status line, if the console has any.
    fn toggle_statistics(&mut self) {}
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
    /// The station is paused, and no live input plays instead.
    pub is_paused: bool,
    /// The title says what the command is waiting for, and the other fields are empty.
    pub is_waiting: bool,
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

impl<'a> Status<'a> {
    /// The status of a command that waits for other computers, with its `progress` in words.
    pub(crate) fn waiting(progress: &'a str) -> Status<'a> {
        Status {
            title: progress,
            is_paused: false,
            is_waiting: true,
            position: Duration::ZERO,
            length: None,
            leader: "",
            next: "",
            trouble: None,
            audience: None,
            kind: Kind::Send {
                sent: 0,
                ahead: Duration::ZERO,
                encoded: false,
                sync_us: None,
            },
        }
    }
}

/// The effect of a problem on the listener, from mildest to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Packets are lost, but all are repaired in time.
    Repaired,
    /// There are gaps in the sound.
    Gaps,
    /// There is no sound at all.
    NoSound,
}

/// A problem with this room's sound.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trouble {
    /// The effect on the listener.
    pub severity: Severity,
    /// A short description, including the cause.
    pub words: String,
}

/// The listeners of a station, as its leader knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Audience {
    /// The number of listeners.
    pub listening: usize,
    /// The number of listeners that had gaps or no sound in the last ten seconds.
    pub suffering: usize,
    /// The name of the worst-affected listener; empty if there is none.
    pub worst: String,
    /// That listener has no sound at all.
    pub worst_is_silent: bool,
}

/// The command-specific part of the status.
#[derive(Clone, Debug)]
pub enum Kind<'a> {
    /// `send`: the frames sent, the encoder's lead, and the local sync error.
    Send {
        /// Frames sent.
        sent: u64,
        /// The audio that is encoded but not yet sent.
        ahead: Duration,
        /// The encoder has nothing more to do.
        encoded: bool,
        /// The playback timing error in microseconds; positive means late. `None` if it is unknown, or without `--listen`.
        sync_us: Option<f64>,
    },
    /// `listen`: the buffer level and the counters.
    Listen {
        /// The audio in the buffer.
        held: Duration,
        /// The buffer's target length.
        buffer: Duration,
        /// The length adapts to the network.
        adapts: bool,
        /// The playback timing error in microseconds, if known; positive means late.
        sync_us: Option<f64>,
        /// Counters since start.
        statistics: &'a Statistics,
    },
}

/// Formats `title – artist`, omitting an empty part.
pub(crate) fn title_of(title: &str, artist: &str) -> String {
    match (title, artist) {
        ("", one) | (one, "") => one.to_owned(),
        _ => format!("{title} – {artist}"),
    }
}

/// A console for commands whose notes would be in the way. Their errors are returned.
pub(crate) struct NoConsole;

impl Console for NoConsole {
    fn note(&mut self, _: &str) {}
    fn detail(&mut self, _: &str) {}
    fn warn(&mut self, _: &str) {}
    fn status(&mut self, _: &Status<'_>) {}
    fn finish(&mut self) {}
}
