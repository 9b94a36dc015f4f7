//! Drawing and erasing of the status line, robust against terminal resizes.
//!
//! The cursor normally rests at the start of the line. A terminal that is made narrower wraps the line, and moves the cursor with the
//! character under it. The cursor therefore still marks the start of the line, and everything below it belongs to the line.

/// The status line's state on a terminal.
#[derive(Clone, Copy, Debug)]
pub(super) struct Screen {
    /// The terminal supports escape sequences, and they are enabled.
    has_escapes: bool,
    /// The width of the line that is on screen, in columns.
    shown: usize,
    /// The cursor rests on the row below the line.
    is_above: bool,
}

/// Returns to the start of the line, and erases to the end of the screen.
const CLEAR: &str = "\r\u{1b}[J";
/// Moves the cursor up by one row.
const UP: &str = "\u{1b}[A";
/// Turns auto-wrap off. Terminals disagree about the width of emoji, so a line that is too wide must be truncated instead of wrapped.
const WRAP_OFF: &str = "\u{1b}[?7l";
const WRAP_ON: &str = "\u{1b}[?7h";

impl Screen {
    pub(super) const fn new(has_escapes: bool) -> Screen {
        Screen {
            has_escapes,
            shown: 0,
            is_above: false,
        }
    }

    /// Returns the output that replaces the current line with `line`, which is `width` columns wide. The terminal has `columns`.
    pub(super) fn show(&mut self, line: &str, width: usize, columns: usize) -> String {
        let clear = self.clear(columns);
        self.shown = width;
        if self.has_escapes {
            format!("{clear}{WRAP_OFF}{line}{WRAP_ON}\r")
        } else {
            format!("{clear}{line}\r")
        }
    }

    /// Like [`Screen::show`], but leaves the cursor on the next row, so that the shell's prompt does not overwrite the line.
    pub(super) fn show_above(&mut self, line: &str, width: usize, columns: usize) -> String {
        let mut text = self.show(line, width, columns);
        if self.has_escapes {
            self.is_above = true;
            text.push('\n');
        }
        text
    }

    /// Returns the output that erases any line, for a thread that does not know what is on screen.
    pub(super) fn clear_any(mut self, columns: usize) -> String {
        self.shown = columns.saturating_sub(1);
        self.clear(columns)
    }

    /// Returns the output that erases the line.
    pub(super) fn clear(&mut self, columns: usize) -> String {
        let is_above = std::mem::take(&mut self.is_above);
        match std::mem::take(&mut self.shown) {
            _ if is_above => format!("{UP}{CLEAR}"),
            0 => String::new(),
            _ if self.has_escapes => CLEAR.into(),
            // Without escapes, overwrite the line with spaces. If a resize has wrapped it, empty rows remain.
            width if width > columns => format!("\r{:width$}\n", ""),
            width => format!("\r{:width$}\r", ""),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursor_rests_at_the_beginning_of_the_line() {
        for has_escapes in [true, false] {
            let mut screen = Screen::new(has_escapes);
            assert_eq!(screen.clear(80), "", "nothing is there yet");
            for text in [
                screen.show("♪ one", 5, 80),
                screen.show("♪ two", 5, 80),
                screen.clear(80),
            ] {
                assert!(text.ends_with('\r') || text.ends_with(CLEAR), "{text:?}");
                assert_eq!(text.contains('\u{1b}'), has_escapes, "{text:?}");
            }
            assert_eq!(screen.clear(80), "", "it is gone");
        }
    }

    #[test]
    fn line_above_the_cursor_is_erased_once() {
        let mut screen = Screen::new(true);
        assert!(screen.show_above("one", 3, 80).ends_with("\r\n"));
        assert!(screen.show("two", 3, 80).starts_with(UP));
        assert_eq!(screen.clear(80), CLEAR);
    }

    /// A minimal terminal: lines of text that wrap at its width.
    struct Terminal {
        columns: usize,
        /// True if the terminal rewraps long lines when it is narrowed, as most do. Otherwise it truncates them.
        folds: bool,
        lines: Vec<Vec<char>>,
        /// Where the cursor is in the last line.
        at: usize,
    }

    impl Terminal {
        fn write(&mut self, text: &str) {
            let mut characters = text.chars();
            while let Some(character) = characters.next() {
                let line = self.lines.last_mut().unwrap();
                match character {
                    '\r' => self.at -= self.at % self.columns,
                    '\n' => {
                        self.lines.push(Vec::new());
                        self.at = 0;
                    }
                    '\u{1b}' => {
                        let is_end = |c: &char| c.is_ascii_alphabetic();
                        if characters.find(is_end) == Some('J') {
                            line.truncate(self.at);
                        }
                    }
                    _ => {
                        line.resize(line.len().max(self.at + 1), ' ');
                        line[self.at] = character;
                        self.at += 1;
                    }
                }
            }
        }

        fn resize(&mut self, columns: usize) {
            self.columns = columns;
            if !self.folds {
                for line in &mut self.lines {
                    line.truncate(columns);
                }
            }
        }

        /// The lines on the screen that are not blank.
        fn shown(&self) -> Vec<String> {
            let lines = self
                .lines
                .iter()
                .map(|line| line.iter().collect::<String>());
            lines
                .map(|line| line.trim().to_owned())
                .filter(|line| !line.is_empty())
                .collect()
        }
    }

    #[test]
    fn nothing_is_left_behind_whatever_the_terminal_is_resized_to() {
        for (has_escapes, folds) in [(true, true), (true, false), (false, false), (false, true)] {
            let mut terminal = Terminal {
                columns: 100,
                folds,
                lines: vec![Vec::new()],
                at: 0,
            };
            let mut screen = Screen::new(has_escapes);
            terminal.write("a note\n");
            for columns in [100, 40, 39, 100, 20, 7, 100] {
                terminal.resize(columns);
                let line = "x".repeat(columns - 1);
                terminal.write(&screen.show(&line, columns - 1, columns));
                assert_eq!(
                    terminal.shown(),
                    ["a note", &line],
                    "{columns}, {has_escapes}, {folds}"
                );
            }
            terminal.resize(30);
            terminal.write(&screen.clear(30));
            terminal.write("another\n");
            assert_eq!(
                terminal.shown(),
                ["a note", "another"],
                "{has_escapes}, {folds}"
            );
        }
    }
}
