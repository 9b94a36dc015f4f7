//! Framing of an MPD connection: single commands, command lists and `idle`.
//!
//! A command list runs as a unit. An idle client may send only `noidle`. A client that breaks these rules speaks another protocol (for
//! example, a browser sent here by some web page) and is disconnected.

use thiserror::Error;

/// The longest line.
const MAX_LINE_BYTES: usize = 64 << 10;
/// The largest command list, including `LINE_COST` for each line.
const MAX_LIST_BYTES: usize = 2 << 20;
/// The memory that a line in a list takes in addition to its text.
const LINE_COST: usize = size_of::<String>();

/// The next thing that the client asks of the server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Turn {
    /// Run these commands in order, up to the first that fails.
    Commands {
        /// The unparsed command lines.
        lines: Vec<String>,
        /// Whether each response ends with `list_OK`.
        acks_each: bool,
    },
    /// `idle`: report changes as soon as there are any. Holds the whole line, which names the subsystems.
    Idle(String),
    /// `noidle`: stop waiting for changes.
    NoIdle,
}

/// A violation of the protocol, which closes the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum ProtocolError {
    /// A line does not begin with a lower-case letter, as all commands do.
    #[error("this is not the MPD protocol")]
    OtherProtocol,
    /// A line exceeds the limit that bounds a connection's memory.
    #[error("a line exceeds {MAX_LINE_BYTES} bytes")]
    LongLine,
    /// A command list exceeds the limit that bounds a connection's memory.
    #[error("a command list exceeds {MAX_LIST_BYTES} bytes")]
    LongList,
    /// An idle client may send only `noidle`.
    #[error("the client sent a command other than noidle while idle")]
    WhileWaiting,
    /// A command list may contain neither `idle` nor `noidle`.
    #[error("the client sent idle or noidle inside a command list")]
    WaitInList,
}

/// The framing state of a connection: its unparsed input, its open command list, and whether it is idle.
#[derive(Debug, Default)]
pub struct Conversation {
    unread: Vec<u8>,
    /// The length of the prefix of `unread` that is known to contain no newline.
    searched: usize,
    list: Option<List>,
    is_waiting: bool,
}

#[derive(Debug, Default)]
struct List {
    lines: Vec<String>,
    acks_each: bool,
    bytes: usize,
}

impl Conversation {
    /// Buffers received bytes. Afterwards, call [`Conversation::poll`] until it returns `None`.
    pub fn handle_bytes(&mut self, bytes: &[u8]) {
        self.unread.extend_from_slice(bytes);
    }

    /// Ends the client's `idle`. Call it once the response has been sent.
    pub fn end_wait(&mut self) {
        self.is_waiting = false;
    }

    /// Returns the next turn, or `None` if more input is needed.
    ///
    /// # Errors
    /// If the client has violated the protocol. The connection must then be closed.
    pub fn poll(&mut self) -> Result<Option<Turn>, ProtocolError> {
        while let Some(line) = self.next_line()? {
            if let Some(turn) = self.handle_line(line)? {
                return Ok(Some(turn));
            }
        }
        Ok(None)
    }

    fn next_line(&mut self) -> Result<Option<String>, ProtocolError> {
        match self.unread.first() {
            Some(b'a'..=b'z') => {}
            Some(_) => return Err(ProtocolError::OtherProtocol),
            None => return Ok(None),
        }
        let mut new = self.unread[self.searched..].iter();
        let end = new.position(|byte| *byte == b'\n');
        let end = end.map(|end| self.searched + end);
        if end.unwrap_or(self.unread.len()) > MAX_LINE_BYTES {
            return Err(ProtocolError::LongLine);
        }
        self.searched = end.map_or(self.unread.len(), |_| 0);
        let Some(end) = end else { return Ok(None) };
        let line = String::from_utf8_lossy(&self.unread[..end]);
        let line = line.trim_ascii_end().to_owned();
        self.unread.drain(..=end);
        Ok(Some(line))
    }

    fn handle_line(&mut self, line: String) -> Result<Option<Turn>, ProtocolError> {
        let waits = line == "idle" || line.starts_with("idle ");
        if line == "noidle" {
            // `noidle` may have crossed the response to `idle` on the wire. It then needs no response of its own.
            let was_waiting = std::mem::take(&mut self.is_waiting);
            return match self.list {
                Some(_) => Err(ProtocolError::WaitInList),
                None => Ok(was_waiting.then_some(Turn::NoIdle)),
            };
        }
        if self.is_waiting {
            return Err(ProtocolError::WhileWaiting);
        }
        match &mut self.list {
            Some(_) if waits => Err(ProtocolError::WaitInList),
            Some(list) if line == "command_list_end" => {
                let List {
                    lines, acks_each, ..
                } = std::mem::take(list);
                self.list = None;
                Ok(Some(Turn::Commands { lines, acks_each }))
            }
            Some(list) => {
                list.bytes += line.len() + LINE_COST;
                list.lines.push(line);
                if list.bytes > MAX_LIST_BYTES {
                    Err(ProtocolError::LongList)
                } else {
                    Ok(None)
                }
            }
            None if waits => {
                self.is_waiting = true;
                Ok(Some(Turn::Idle(line)))
            }
            None if ["command_list_begin", "command_list_ok_begin"].contains(&&*line) => {
                self.list = Some(List {
                    acks_each: line == "command_list_ok_begin",
                    ..List::default()
                });
                Ok(None)
            }
            None => Ok(Some(Turn::Commands {
                lines: vec![line],
                acks_each: false,
            })),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses `bytes` into turns, and checks that the result is the same when they arrive in small pieces.
    fn hear(bytes: &[u8]) -> Result<Vec<Turn>, ProtocolError> {
        let cut = |size: usize| {
            let mut conversation = Conversation::default();
            let mut turns = Vec::new();
            for piece in bytes.chunks(size) {
                conversation.handle_bytes(piece);
                while let Some(turn) = conversation.poll()? {
                    turns.push(turn);
                }
            }
            Ok(turns)
        };
        let whole = cut(4_096);
        assert_eq!(cut(3), whole, "in pieces");
        whole
    }

    fn commands(lines: &[&str], acks_each: bool) -> Turn {
        let lines = lines.iter().map(ToString::to_string).collect();
        Turn::Commands { lines, acks_each }
    }

    #[test]
    fn commands_come_one_by_one_or_in_lists() {
        let said = b"status\r\nplay \"3\"\ncommand_list_begin\nclear\nplay\ncommand_list_end\n\
            command_list_ok_begin\ncommand_list_end\nnext";
        let turns = [
            commands(&["status"], false),
            commands(&["play \"3\""], false),
            commands(&["clear", "play"], false),
            commands(&[], true),
        ];
        assert_eq!(hear(said).unwrap(), turns, "the last one has no end yet");
        assert_eq!(hear(b""), Ok(vec![]));
    }

    #[test]
    fn noidle_is_ignored_unless_the_client_is_idle() {
        let wait = |line: &str| Turn::Idle(line.into());
        let turns = vec![wait("idle player"), Turn::NoIdle, wait("idle")];
        let said = b"noidle\nidle player\nnoidle\nnoidle\nidle\n";
        assert_eq!(hear(said), Ok(turns));
        // A change notification and `noidle` cross in transit.
        let mut conversation = Conversation::default();
        conversation.handle_bytes(b"idle\n");
        assert_eq!(conversation.poll(), Ok(Some(wait("idle"))));
        conversation.end_wait();
        conversation.handle_bytes(b"noidle\nstatus\n");
        let next = Some(commands(&["status"], false));
        assert_eq!(conversation.poll(), Ok(next));
    }

    #[test]
    fn protocol_violations_are_errors() {
        let long = [&[b'a'; MAX_LINE_BYTES + 1][..], b"\n"].concat();
        let many = [&b"command_list_begin\n"[..], &b"ping\n".repeat(80_000)].concat();
        for (said, error) in [
            (&b"GET / HTTP/1.1\r\n"[..], ProtocolError::OtherProtocol),
            (b"P", ProtocolError::OtherProtocol),
            (b"ping\n\n", ProtocolError::OtherProtocol),
            (b"\xff", ProtocolError::OtherProtocol),
            (b"idle\nstatus\n", ProtocolError::WhileWaiting),
            (b"command_list_begin\nidle\n", ProtocolError::WaitInList),
            (b"command_list_begin\nnoidle\n", ProtocolError::WaitInList),
            (&long, ProtocolError::LongLine),
            (&many, ProtocolError::LongList),
        ] {
            assert_eq!(hear(said), Err(error));
        }
    }
}
