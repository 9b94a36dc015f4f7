//! The syntax of settings files, and edits that leave all other lines as they are.
//!
//! This module knows no flags. `cli::settings` checks the names and the values.

use std::fmt;

/// A line of a settings file, without its comment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Line<'a> {
    Empty,
    /// A heading, with the name of the command that the following settings apply to.
    Section(&'a str),
    /// A key as it is written, and its value if it has one.
    Setting(&'a str, Option<&'a str>),
}

/// The lines of a settings file, as one command reads them.
#[derive(Clone, Debug)]
pub(crate) struct SettingsText {
    lines: Vec<String>,
    command: &'static str,
}

/// A value that would not be read back as it was written.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Unwritable;

impl<'a> Line<'a> {
    pub(crate) fn parse(line: &'a str) -> Line<'a> {
        let line = without_comment(line);
        if let Some(name) = line.strip_prefix('[') {
            Line::Section(name.trim_end_matches(']').trim())
        } else if line.is_empty() {
            Line::Empty
        } else {
            let (key, value) = split(line);
            Line::Setting(key, value)
        }
    }
}

/// The long name of the flag that `key` sets. `Max_Volume`, `--max-volume` and `LANRADIO_MAX_VOLUME` are equivalent.
pub(crate) fn flag_name(key: &str) -> String {
    let name = key.to_lowercase().replace('_', "-");
    let name = name.trim_start_matches('-').trim_start_matches("lanradio-");
    name.into()
}

impl SettingsText {
    pub(crate) fn new(text: &str, command: &'static str) -> SettingsText {
        SettingsText {
            lines: text.lines().map(Into::into).collect(),
            command,
        }
    }

    /// The value that the command gets for `flag`; `None` if that is its built-in default.
    pub(crate) fn value(&self, flag: &str) -> Option<&str> {
        let (_, value) = self.settings_of(flag).pop()?;
        value.filter(|value| !value.is_empty())
    }

    /// Changes the line that decides `flag`, or adds one.
    ///
    /// A new line goes above the sections. A section at the end would also capture the lines that the user appends later.
    ///
    /// # Errors
    /// If no quoting preserves `value`. Nothing has changed then.
    pub(crate) fn set(&mut self, flag: &str, value: &str) -> Result<(), Unwritable> {
        let deciding = self.settings_of(flag).pop().map(|(at, _)| at);
        let comment = deciding.map_or("", |at| comment_of(&self.lines[at]));
        let line = ["", "\""]
            .map(|quote| format!("{flag} = {quote}{value}{quote}{comment}"))
            .into_iter()
            .find(|line| Line::parse(line) == Line::Setting(flag, Some(value)))
            .filter(|_| !value.contains(char::is_control))
            .ok_or(Unwritable)?;
        match deciding {
            Some(at) => self.lines[at] = line,
            None => self.lines.insert(self.end_of_shared_settings(), line),
        }
        Ok(())
    }

    /// Turns every line that sets `flag` for the command into a comment.
    pub(crate) fn comment_out(&mut self, flag: &str) {
        let found = self.settings_of(flag).into_iter();
        for at in Vec::from_iter(found.map(|(at, _)| at)) {
            self.lines[at].insert_str(0, "# ");
        }
    }

    /// The index and the value of each line that sets `flag` for the command.
    fn settings_of(&self, flag: &str) -> Vec<(usize, Option<&str>)> {
        let mut applies = true;
        let mut found = Vec::new();
        for (at, line) in self.lines.iter().enumerate() {
            match Line::parse(line) {
                Line::Section(name) => applies = name.eq_ignore_ascii_case(self.command),
                Line::Setting(key, value) if applies && flag_name(key) == flag => {
                    found.push((at, value));
                }
                _ => {}
            }
        }
        found
    }

    /// The index for a new setting of all commands. The comments directly above the first heading stay with that heading.
    fn end_of_shared_settings(&self) -> usize {
        let is_heading = |line: &String| matches!(Line::parse(line), Line::Section(_));
        let Some(heading) = self.lines.iter().position(is_heading) else {
            return self.lines.len();
        };
        let is_setting = |line: &String| Line::parse(line) != Line::Empty;
        let last = self.lines[..heading].iter().rposition(is_setting);
        last.map_or(0, |at| at + 1)
    }
}

impl fmt::Display for SettingsText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.lines.iter().try_for_each(|line| writeln!(f, "{line}"))
    }
}

/// The comment at the end of a line, with the space before it.
fn comment_of(line: &str) -> &str {
    &line.trim()[without_comment(line).len()..]
}

/// Strips a comment. After a value, the comment's `#` or `;` must follow a space, lie outside quotes, and not precede a digit: `Room #2` is
/// a name.
fn without_comment(line: &str) -> &str {
    let line = line.trim();
    let begins_comment = |at: &usize| {
        let before = &line[..*at];
        let after = &line[at + 1..];
        let stands_alone = before.ends_with(char::is_whitespace)
            && !after.starts_with(|c: char| c.is_ascii_digit());
        before.is_empty() || stands_alone && before.matches('"').count().is_multiple_of(2)
    };
    let mut marks = line.match_indices(['#', ';']).map(|(at, _)| at);
    marks
        .find(begins_comment)
        .map_or(line, |at| line[..at].trim_end())
}

/// Splits a line into key and value. `name = "Bar"`, `name: Bar` and `--name Bar` are equivalent, and the value is optional.
fn split(line: &str) -> (&str, Option<&str>) {
    let Some(end) = line.find(|c: char| matches!(c, '=' | ':') || c.is_whitespace()) else {
        return (line, None);
    };
    let rest = line[end..].trim_start();
    let value = rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_start();
    let within = |(open, close)| value.strip_prefix(open)?.strip_suffix(close);
    let mut quotes = [('"', '"'), ('\'', '\''), ('“', '”')].into_iter();
    (&line[..end], Some(quotes.find_map(within).unwrap_or(value)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_listen(text: &str) -> SettingsText {
        SettingsText::new(text, "listen")
    }

    #[test]
    fn last_line_that_applies_to_the_command_decides() {
        for (text, value) in [
            ("name = Bar # upstairs", Some("Bar")),
            ("name = Bar\n[Listen]\n--Name Hall", Some("Hall")),
            ("name = Bar\n[send]\nname = Hall", Some("Bar")),
            ("name = Bar\n[listen]\nname =", None),
            ("# name = Bar\nhttp-name = bar", None),
        ] {
            assert_eq!(of_listen(text).value("name"), value, "{text}");
        }
    }

    #[test]
    fn setting_a_value_keeps_all_other_lines_and_comments() {
        for (before, after) in [
            ("", "library = /new\n"),
            ("# bar\nttl = 2", "# bar\nttl = 2\nlibrary = /new\n"),
            (
                "ttl = 2\n\n# apps\n[listen]\nmpd\n",
                "ttl = 2\nlibrary = /new\n\n# apps\n[listen]\nmpd\n",
            ),
            (
                "[send]\nlibrary = /own\n",
                "library = /new\n[send]\nlibrary = /own\n",
            ),
            (
                "library = /all\n[listen]\n Library: /old  # stick\n",
                "library = /all\n[listen]\nlibrary = /new  # stick\n",
            ),
        ] {
            let mut text = of_listen(before);
            text.set("library", "/new").unwrap();
            assert_eq!(text.to_string(), after);
        }
    }

    #[test]
    fn value_is_quoted_if_necessary_and_refused_if_that_does_not_help() {
        let mut text = of_listen("");
        for value in ["/srv/a # b", "/srv/Ann's ", "/srv/12\" singles"] {
            text.set("library", value).unwrap();
            assert_eq!(of_listen(&text.to_string()).value("library"), Some(value));
        }
        let before = text.to_string();
        for value in ["/srv/a\nno-key", "/srv/a # b\" # c"] {
            assert_eq!(text.set("library", value), Err(Unwritable), "{value}");
        }
        assert_eq!(text.to_string(), before);
    }

    #[test]
    fn commenting_out_leaves_the_sections_of_other_commands_alone() {
        let mut text = of_listen("name = A\n[send]\nname = B\n[listen]\nname = C # why\n");
        text.comment_out("name");
        let expected = "# name = A\n[send]\nname = B\n[listen]\n# name = C # why\n";
        assert_eq!(text.to_string(), expected);
    }
}
