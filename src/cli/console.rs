//! Console on standard error: messages and a status line on a terminal, timestamped lines in a log.

use std::io::Write;

use anstream::adapter::strip_str;
use anstream::{AutoStream, ColorChoice};
use anstyle::{AnsiColor, Style};
use unicode_width::UnicodeWidthStr;

use super::args::Color;
use super::live_line::{self, Log};
use super::screen::Screen;
use crate::console::{Audience, Console, Status};
use lanradio_sys::clock::Clock;
use lanradio_sys::lines::{Lines, Mark, Marker};
use lanradio_sys::system::console;
use lanradio_sys::thread::ThreadError;
use lanradio_sys::{standard_error, terminal};

/// Columns of a terminal that does not say how many it has.
const COLUMNS: usize = 80;
const NOTE: Style = AnsiColor::Cyan.on_default();
const WARNING: Style = AnsiColor::Yellow.on_default();

/// Standard error as the commands use it.
pub struct StderrConsole {
    lines: Lines,
    /// The last live line.
    live: Option<Mark>,
    kind: Kind,
    quiet: bool,
    verbose: bool,
}

/// What reads standard error.
enum Kind {
    /// A person, as it happens.
    Terminal { screen: Screen, knows_utf8: bool },
    /// A file or a pipe, to be read later: lines begin with the time if it is kept by nobody else.
    Log { log: Log, clock: Option<Clock> },
}

impl StderrConsole {
    /// Decides what is shown and how. What `runs_long` tells when things happened.
    ///
    /// # Errors
    /// If the system gives no thread.
    pub fn new(
        color: Color,
        quiet: bool,
        verbose: bool,
        runs_long: bool,
    ) -> Result<StderrConsole, ThreadError> {
        let choice = match color {
            Color::Always => ColorChoice::Always,
            Color::Never => ColorChoice::Never,
            Color::Auto => AutoStream::choice(&std::io::stderr()),
        };
        let kind = if terminal::stderr_is_terminal() {
            let is_dumb = !console::obeys_escapes();
            Kind::Terminal {
                screen: Screen::new(choice != ColorChoice::Never && !is_dumb),
                knows_utf8: standard_error::knows_utf8(),
            }
        } else {
            let clock = runs_long && !console::is_journal();
            Kind::Log {
                log: Log::default(),
                clock: clock.then(Clock::new),
            }
        };
        let mut out = AutoStream::new(std::io::stderr(), choice);
        let lines = Lines::start("stderr", move |text| {
            // `out` would strip escapes by writing the pieces between them, and standard output could get in between.
            let plain = (choice == ColorChoice::Never).then(|| strip_str(text).to_string());
            // Nobody can be told that standard error is gone.
            let _ = out.write_all(plain.as_deref().unwrap_or(text).as_bytes());
        })?;
        Ok(StderrConsole {
            lines,
            live: None,
            kind,
            quiet,
            verbose,
        })
    }

    /// Why the command failed: its last line.
    pub fn fail(&mut self, why: &str) {
        self.line(Style::new(), "lanradio: ", why);
    }

    /// A line of its own, after the live line is out of the way.
    fn line(&mut self, style: Style, label: &str, text: &str) {
        let text = terminal::sanitize(text);
        let (before, text) = match &mut self.kind {
            Kind::Terminal { screen, knows_utf8 } => {
                (screen.clear(columns()), shown(text, *knows_utf8))
            }
            Kind::Log { clock, .. } => (time(clock.as_ref()), text),
        };
        self.write(format!("{before}{style}{label}{style:#}{text}\n"));
    }

    fn write(&mut self, text: String) {
        self.lines.write(text, None, missed);
    }
}

impl Drop for StderrConsole {
    fn drop(&mut self) {
        self.lines.finish(missed);
    }
}

/// What stands in the place of lines that were dropped.
fn missed(count: u64) -> String {
    format!(
        "lanradio: {count} lines are missing here because standard error was not read in time\n"
    )
}

/// Columns of the terminal, as wide as it is now.
fn columns() -> usize {
    terminal::stderr_columns().unwrap_or(COLUMNS)
}

/// When it is, as a line of a log begins.
fn time(clock: Option<&Clock>) -> String {
    clock.map_or_else(String::new, |clock| format!("{} ", clock.wall_local()))
}

/// As this terminal can show it.
fn shown(text: String, knows_utf8: bool) -> String {
    if knows_utf8 {
        text
    } else {
        standard_error::in_ascii(&text)
    }
}

/// The live line for a terminal that knows only ASCII. Titles and names become that before they are cut: 音 takes 2 columns, and Yin 3.
fn line_in_ascii(status: &Status<'_>, verbose: bool, columns: usize) -> String {
    let [title, next, leader] =
        [status.title, status.next, status.leader].map(standard_error::in_ascii);
    let audience = status.audience.clone().map(|audience| Audience {
        worst: standard_error::in_ascii(&audience.worst),
        ..audience
    });
    let status = Status {
        title: &title,
        next: &next,
        leader: &leader,
        audience,
        ..status.clone()
    };
    standard_error::in_ascii(&live_line::line(&status, verbose, columns))
}

impl Console for StderrConsole {
    fn note(&mut self, text: &str) {
        if !self.quiet {
            self.line(NOTE, "lanradio: ", text);
        }
    }

    fn detail(&mut self, text: &str) {
        if self.verbose && !self.quiet {
            self.line(Style::new(), "lanradio: ", text);
        }
    }

    fn warn(&mut self, text: &str) {
        self.line(WARNING, "lanradio: warning: ", text);
    }

    fn status(&mut self, status: &Status<'_>) {
        if self.quiet {
            return;
        }
        match &mut self.kind {
            Kind::Terminal { screen, knows_utf8 } => {
                // Nobody wants to see old ones go by.
                if self.live.as_ref().is_some_and(|live| !live.is_reached()) {
                    return;
                }
                // The last column stays free: some terminals fold the line when it is written.
                let columns = columns();
                let line = match *knows_utf8 {
                    true => live_line::line,
                    false => line_in_ascii,
                };
                let line = line(status, self.verbose, columns.saturating_sub(1));
                let text = screen.show(&line, line.width(), columns);
                self.write(text);
                self.live = self.lines.marker().mark();
            }
            Kind::Log { log, clock } => {
                if log.is_due(status) {
                    let line = live_line::line(status, self.verbose, usize::MAX);
                    let text = format!("{}lanradio: {line}\n", time(clock.as_ref()));
                    self.write(text);
                }
            }
        }
    }

    fn finish(&mut self) {
        if let Kind::Terminal { screen, .. } = &mut self.kind {
            let text = screen.clear(columns());
            self.write(text);
        }
    }

    fn marker(&self) -> Option<Marker> {
        Some(self.lines.marker())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::console;

    #[test]
    fn titles_that_grow_in_ascii_do_not_push_the_rest_off_the_line() {
        let status = Status {
            title: &"音楽".repeat(9),
            position: Duration::from_secs(8),
            length: Some(Duration::from_secs(321)),
            leader: "",
            next: "",
            trouble: None,
            audience: None,
            kind: console::Kind::Send {
                sent: 0,
                ahead: Duration::ZERO,
                encoded: true,
                sync_us: None,
            },
        };
        let line = line_in_ascii(&status, false, 39);
        assert!(
            line.starts_with("* Yin") && line.ends_with("~  0:08 / 5:21"),
            "{line}"
        );
        assert!(line.len() <= 39, "{line}");
    }
}
