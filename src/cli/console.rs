//! Console on standard error: messages and a status line on a terminal, timestamped lines in a log.

use std::io::Write;

use anstream::adapter::strip_str;
use anstream::{AutoStream, ColorChoice};
use anstyle::{AnsiColor, Style};
use unicode_width::UnicodeWidthStr;

use super::args::Color;
use super::live_line::{self, Log};
use super::screen::Screen;
use super::wrap::wrap;
use crate::base::console::{Audience, Console, Status};
use lanradio_sys::clock::Clock;
use lanradio_sys::lines::{Lines, Mark, Marker};
use lanradio_sys::system::{console, files};
use lanradio_sys::thread::ThreadError;
use lanradio_sys::{standard_error, terminal};

/// The width that is assumed if the terminal does not report one.
const COLUMNS: usize = 80;
const NOTE: Style = AnsiColor::Cyan.on_default();
const WARNING: Style = AnsiColor::Yellow.on_default();

/// The `Console` of the command line, which writes to standard error.
pub struct StderrConsole {
    lines: Lines,
    /// The position of the latest status line in the output queue.
    live: Option<Mark>,
    kind: Kind,
    quiet: bool,
    verbose: bool,
    /// The status line has statistics, because of `-v` or the key `v`.
    shows_statistics: bool,
}

/// Where standard error goes.
enum Kind {
    /// A terminal, with a status line that is redrawn in place.
    Terminal { screen: Screen, knows_utf8: bool },
    /// A file or a pipe. `clock` is set if lines need a timestamp, which the journal would add by itself.
    Log { log: Log, clock: Option<Clock> },
}

impl StderrConsole {
    /// Creates the console. In a log, the lines of a command that `runs_long` get timestamps.
    ///
    /// # Errors
    /// If the writer thread cannot be spawned.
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
            // A failure to write to standard error cannot be reported anywhere.
            let _ = out.write_all(plain.as_deref().unwrap_or(text).as_bytes());
        })?;
        Ok(StderrConsole {
            lines,
            live: None,
            kind,
            quiet,
            verbose,
            shows_statistics: verbose,
        })
    }

    /// Prints the error that ends the command.
    pub fn fail(&mut self, why: &str) {
        self.line(Style::new(), "lanradio: ", why);
    }

    /// Returns a function with which any thread can print a line. Like the console, it never waits for the reader.
    pub(super) fn printer(&self) -> impl Fn(&str) + Clone + Send + Sync + use<> {
        let lines = self.lines.clone();
        let (screen, knows_utf8, clock) = match self.kind {
            Kind::Terminal { screen, knows_utf8 } => (Some(screen), knows_utf8, None),
            Kind::Log { clock, .. } => (None, true, clock),
        };
        move |text| {
            let before = match screen {
                Some(screen) => screen.clear_any(columns()),
                None => timestamp(clock.as_ref()),
            };
            let text = for_terminal(terminal::sanitize(text), knows_utf8);
            let line = format!("{before}lanradio: {text}\n");
            lines.clone().write(line, None, dropped_notice);
        }
    }

    /// Erases the status line, and prints a message.
    fn line(&mut self, style: Style, label: &str, text: &str) {
        let text = files::with_plain_paths(terminal::sanitize(text));
        let labelled = |text| format!("{style}{label}{style:#}{text}\n");
        let output = match &mut self.kind {
            Kind::Terminal { screen, knows_utf8 } => {
                let message = labelled(for_terminal(text, *knows_utf8));
                screen.clear(columns()) + &wrap(&message, terminal::stderr_columns())
            }
            Kind::Log { clock, .. } => timestamp(clock.as_ref()) + &labelled(text),
        };
        self.write(output);
    }

    fn write(&mut self, text: String) {
        self.lines.write(text, None, dropped_notice);
    }
}

impl Drop for StderrConsole {
    fn drop(&mut self) {
        self.lines.finish(dropped_notice);
    }
}

/// The message that replaces dropped lines.
fn dropped_notice(count: u64) -> String {
    format!(
        "lanradio: {count} lines are missing here because standard error was not read in time\n"
    )
}

/// The terminal's current width.
fn columns() -> usize {
    terminal::stderr_columns().unwrap_or(COLUMNS)
}

/// The timestamp that prefixes a log line. It is empty without a clock.
fn timestamp(clock: Option<&Clock>) -> String {
    clock.map_or_else(String::new, |clock| format!("{} ", clock.wall_local()))
}

/// Transliterates `text` to ASCII if the terminal lacks UTF-8.
fn for_terminal(text: String, knows_utf8: bool) -> String {
    if knows_utf8 {
        text
    } else {
        standard_error::in_ascii(&text)
    }
}

/// The status line for an ASCII-only terminal. Titles and names are transliterated before they are truncated, because that changes their
/// width: 音 takes 2 columns, and Yin 3.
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
                // Skip this update while the previous one is still queued, so that stale lines do not pile up.
                if self.live.as_ref().is_some_and(|live| !live.is_reached()) {
                    return;
                }
                // The last column stays empty, because some terminals wrap the line as soon as it is filled.
                let columns = columns();
                let render = if *knows_utf8 {
                    live_line::line
                } else {
                    line_in_ascii
                };
                let line = render(status, self.shows_statistics, columns.saturating_sub(1));
                // A second Ctrl-C is likely during a wait, and ends the process before it can erase the line.
                let text = if status.is_waiting {
                    screen.show_above(&line, line.width(), columns)
                } else {
                    screen.show(&line, line.width(), columns)
                };
                self.write(text);
                self.live = self.lines.marker().mark();
            }
            Kind::Log { log, clock } => {
                if log.is_due(status) {
                    let line = live_line::line(status, self.shows_statistics, usize::MAX);
                    let text = format!("{}lanradio: {line}\n", timestamp(clock.as_ref()));
                    self.write(text);
                }
            }
        }
    }

    fn toggle_statistics(&mut self) {
        self.shows_statistics = !self.shows_statistics;
        if let Kind::Log { log, .. } = &mut self.kind {
            log.make_due();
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
    use crate::base::console;

    #[test]
    fn printer_strips_escapes_and_drops_lines_instead_of_waiting() {
        let (written, read) = crossbeam_channel::bounded(0);
        let write = move |line: &str| drop(written.send(line.to_owned()));
        let console = StderrConsole {
            lines: Lines::start("stderr", write).unwrap(),
            live: None,
            kind: Kind::Log {
                log: Log::default(),
                clock: None,
            },
            quiet: false,
            verbose: false,
            shows_statistics: false,
        };
        let print = console.printer();
        for _ in 0..5_000 {
            print("a\u{1b}[2J\nb");
        }
        for line in read.iter().take(900) {
            assert!(!line.trim_end().contains(char::is_control), "{line:?}");
        }
        print("last");
        let rest = Vec::from_iter(read.iter().take_while(|line| line != "lanradio: last\n"));
        assert!(rest.len() < 200, "{}", rest.len());
        assert!(rest.last().unwrap().contains("lines are missing"));
    }

    #[test]
    fn titles_that_grow_in_ascii_do_not_push_the_rest_off_the_line() {
        let status = Status {
            title: &"音楽".repeat(9),
            is_paused: false,
            is_waiting: false,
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
