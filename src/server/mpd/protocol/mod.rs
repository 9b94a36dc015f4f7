//! Parser for the Music Player Daemon (MPD) protocol.
//!
//! The protocol is line-based text. The server sends a greeting, and the client sends one command per line. Each response is `key: value`
//! lines followed by `OK`, or an error line that begins with `ACK`. [`Conversation`] splits a connection's bytes into commands, [`Command`]
//! parses them, and [`Filter`] selects songs. The responses are built elsewhere.
//!
//! <https://mpd.readthedocs.io/en/stable/protocol.html>

mod arguments;
mod command;
mod conversation;
mod expression;
mod filter;
mod grammar;
mod query;
mod subsystem;
mod tag;

use std::fmt;

pub use arguments::{Place, Songs};
pub use command::{Add, Command, Listing, Lookup, Order, Source, Stored, TagTypes};
pub use conversation::{Conversation, ProtocolError, Turn};
pub use filter::Filter;
pub use query::{Query, Sort};
pub use subsystem::{Changes, Subsystem};
pub use tag::{Field, Tag, Tagged};

/// The server's greeting. Clients choose their commands by the version: with 0.24 they would send unsupported ones, and below 0.23.5 some
/// show a warning.
pub const GREETING: &str = "OK MPD 0.23.5\n";

/// The last line of a successful response.
pub const OK: &str = "OK\n";

/// An error response to a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ack {
    /// The machine-readable error code.
    pub code: AckCode,
    /// The message for the user, including the remedy.
    pub text: String,
}

/// MPD's error codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AckCode {
    /// The arguments are invalid.
    Argument = 2,
    /// The password is wrong.
    Password = 3,
    /// The client lacks permission.
    Permission = 4,
    /// There is no such command.
    Unknown = 5,
    /// The command names something that does not exist.
    NotThere = 50,
    /// The server failed to carry out the command.
    System = 52,
    /// The command needs a current song, or conflicts with the player's state.
    NothingPlays = 55,
    /// The item already exists.
    Exists = 56,
}

impl Ack {
    /// Creates an error response.
    pub fn new(code: AckCode, text: impl Into<String>) -> Ack {
        let text = text.into();
        Ack { code, text }
    }

    /// Creates the error for invalid arguments.
    pub fn argument(text: impl Into<String>) -> Ack {
        Ack::new(AckCode::Argument, text)
    }

    /// Creates the error for a command that names something that does not exist.
    pub fn not_there(text: impl Into<String>) -> Ack {
        Ack::new(AckCode::NotThere, text)
    }

    /// Formats the `ACK` line for `command`, which has the zero-based `index` in its command list.
    pub fn line(&self, index: usize, command: &str) -> String {
        let code = self.code as u8;
        let text = OneLine(&self.text);
        format!("ACK [{code}@{index}] {{{command}}} {text}\n")
    }
}

/// Displays untrusted text as part of one line: without control characters, and short enough for all clients.
#[derive(Clone, Copy, Debug)]
pub struct OneLine<'a>(pub &'a str);

/// The longest text in a line. libmpdclient limits a whole line to 4,096 bytes.
const MAX_TEXT_BYTES: usize = 2_000;

impl fmt::Display for OneLine<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        for piece in lanradio_wire::clip(self.0, MAX_TEXT_BYTES).split(char::is_control) {
            out.write_str(piece)?;
        }
        Ok(())
    }
}

/// The most words in a line. MPD has the same limit.
const MAX_WORDS: usize = 70;

/// Splits a line into words, which are separated by white space or enclosed in quotation marks.
fn words(line: &str) -> Result<Vec<String>, Ack> {
    let mut words = Vec::new();
    let mut rest = line.trim_ascii();
    while !rest.is_empty() {
        if words.len() == MAX_WORDS {
            return Err(Ack::argument(format!(
                "the command has more than {MAX_WORDS} words"
            )));
        }
        let word = match rest.strip_prefix('"') {
            Some(quoted) => take_quoted(quoted, '"').map(|(word, after)| {
                rest = after;
                word
            })?,
            None => {
                let end = rest.find(|c: char| c.is_ascii_whitespace());
                let (word, after) = rest.split_at(end.unwrap_or(rest.len()));
                rest = after;
                word.to_owned()
            }
        };
        if !rest.is_empty() && !rest.starts_with(|c: char| c.is_ascii_whitespace()) {
            return Err(Ack::argument(
                "a closing quotation mark must be followed by a space",
            ));
        }
        rest = rest.trim_ascii_start();
        words.push(word);
    }
    Ok(words)
}

/// Returns the unescaped text up to the closing `mark`, and the rest after it. A backslash escapes the next character.
fn take_quoted(text: &str, mark: char) -> Result<(String, &str), Ack> {
    let mut word = String::new();
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' => word.extend(characters.next()),
            end if end == mark => return Ok((word, characters.as_str())),
            other => word.push(other),
        }
    }
    Err(Ack::argument(format!(
        "the closing quotation mark {mark} is missing"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_is_split_into_words_and_quotes_keep_spaces() {
        let table: [(&str, &[&str]); 8] = [
            ("status", &["status"]),
            ("play 3", &["play", "3"]),
            (r#"play "3" "#, &["play", "3"]),
            ("  seek\t3   41.5", &["seek", "3", "41.5"]),
            (
                r#"find title "So \"what\" \\ ü""#,
                &["find", "title", r#"So "what" \ ü"#],
            ),
            (r#"list album """#, &["list", "album", ""]),
            (
                r#"find "(title == \"a b\")""#,
                &["find", r#"(title == "a b")"#],
            ),
            ("", &[]),
        ];
        for (line, expected) in table {
            assert_eq!(words(line).unwrap(), expected, "{line}");
        }
        for line in [
            r#"play "3"#,
            r#"play "3\"#,
            r#"play "3"4"#,
            &"a ".repeat(71),
        ] {
            assert_eq!(words(line).unwrap_err().code, AckCode::Argument, "{line}");
        }
    }

    #[test]
    fn ack_names_the_command_and_is_a_single_line() {
        let ack = Ack::new(AckCode::NotThere, "no song\nOK\n");
        assert_eq!(ack.line(3, "playid"), "ACK [50@3] {playid} no songOK\n");
        let long = "ü".repeat(5_000);
        assert!(OneLine(&long).to_string().len() <= MAX_TEXT_BYTES);
    }
}
