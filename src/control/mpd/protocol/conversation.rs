//! Framing of an MPD connection: single commands, command lists and `idle`.
//!
//! A command list runs as a unit. An idle client may send only `noidle`. A client that breaks these rules speaks another protocol (for
//! example, a browser sent here by some web page) and is disconnected.

use thiserror::Error;

/// Bytes of a line.
const MAX_LINE_BYTES: usize = 64 << 10;
/// Bytes of a list of commands, with what it takes to hold them.
const MAX_LIST_BYTES: usize = 2 << 20;
/// What a line in a list costs beyond its text.
const LINE_COST: usize = size_of::<String>();

/// What the server is to do next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Turn {
    /// Do these commands, one after the other, up to the first that fails.
    Commands {
        /// As they were sent.
        lines: Vec<String>,
        /// Whether each is answered with `list_OK`.
        tells_each: bool,
    },
    /// Say what has changed, as soon as something has. What it was asked about is in the line.
    Wait(String),
    /// It no longer waits.
    WaitNoMore,
}

/// Why a connection is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum Rudeness {
    /// All commands begin with a small letter.
    #[error("this is not the MPD protocol")]
    OtherProtocol,
    /// It would fill the memory.
    #[error("a line exceeds {MAX_LINE_BYTES} bytes")]
    LongLine,
    /// So would this.
    #[error("a command list exceeds {MAX_LIST_BYTES} bytes")]
    LongList,
    /// Only `noidle` can be said then.
    #[error("the client sent a command other than noidle while idle")]
    WhileWaiting,
    /// Nothing can be waited for in a list.
    #[error("the client sent idle or noidle inside a command list")]
    WaitInList,
}

/// What a client has said and nobody has done yet.
#[derive(Debug, Default)]
pub struct Conversation {
    unread: Vec<u8>,
    /// In so many of these no line ends.
    searched: usize,
    list: Option<List>,
    is_waiting: bool,
}

#[derive(Debug, Default)]
struct List {
    lines: Vec<String>,
    tells_each: bool,
    bytes: usize,
}

impl Conversation {
    /// More bytes have come. Ask [`Conversation::poll`] afterwards, until it has nothing.
    pub fn handle_bytes(&mut self, bytes: &[u8]) {
        self.unread.extend_from_slice(bytes);
    }

    /// The client has been told what it was waiting for.
    pub fn end_wait(&mut self) {
        self.is_waiting = false;
    }

    /// What is to be done next.
    ///
    /// # Errors
    /// If the connection is to be closed.
    pub fn poll(&mut self) -> Result<Option<Turn>, Rudeness> {
        while let Some(line) = self.line()? {
            if let Some(turn) = self.hear(line)? {
                return Ok(Some(turn));
            }
        }
        Ok(None)
    }

    fn line(&mut self) -> Result<Option<String>, Rudeness> {
        match self.unread.first() {
            Some(b'a'..=b'z') => {}
            Some(_) => return Err(Rudeness::OtherProtocol),
            None => return Ok(None),
        }
        let mut new = self.unread[self.searched..].iter();
        let end = new.position(|byte| *byte == b'\n');
        let end = end.map(|end| self.searched + end);
        if end.unwrap_or(self.unread.len()) > MAX_LINE_BYTES {
            return Err(Rudeness::LongLine);
        }
        self.searched = end.map_or(self.unread.len(), |_| 0);
        let Some(end) = end else { return Ok(None) };
        let line = String::from_utf8_lossy(&self.unread[..end]);
        let line = line.trim_ascii_end().to_owned();
        self.unread.drain(..=end);
        Ok(Some(line))
    }

    fn hear(&mut self, line: String) -> Result<Option<Turn>, Rudeness> {
        let waits = line == "idle" || line.starts_with("idle ");
        if line == "noidle" {
            // What it was waiting for may have been on its way to it: then it has its answer.
            let was_waiting = std::mem::take(&mut self.is_waiting);
            return match self.list {
                Some(_) => Err(Rudeness::WaitInList),
                None => Ok(was_waiting.then_some(Turn::WaitNoMore)),
            };
        }
        if self.is_waiting {
            return Err(Rudeness::WhileWaiting);
        }
        match &mut self.list {
            Some(_) if waits => Err(Rudeness::WaitInList),
            Some(list) if line == "command_list_end" => {
                let List {
                    lines, tells_each, ..
                } = std::mem::take(list);
                self.list = None;
                Ok(Some(Turn::Commands { lines, tells_each }))
            }
            Some(list) => {
                list.bytes += line.len() + LINE_COST;
                list.lines.push(line);
                match list.bytes > MAX_LIST_BYTES {
                    true => Err(Rudeness::LongList),
                    false => Ok(None),
                }
            }
            None if waits => {
                self.is_waiting = true;
                Ok(Some(Turn::Wait(line)))
            }
            None if ["command_list_begin", "command_list_ok_begin"].contains(&&*line) => {
                self.list = Some(List {
                    tells_each: line == "command_list_ok_begin",
                    ..List::default()
                });
                Ok(None)
            }
            None => Ok(Some(Turn::Commands {
                lines: vec![line],
                tells_each: false,
            })),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// All that comes of these bytes, however they are cut.
    fn hear(bytes: &[u8]) -> Result<Vec<Turn>, Rudeness> {
        let cut = |size: usize| {
            let (mut conversation, mut turns) = (Conversation::default(), Vec::new());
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

    fn commands(lines: &[&str], tells_each: bool) -> Turn {
        let lines = lines.iter().map(ToString::to_string).collect();
        Turn::Commands { lines, tells_each }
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
    fn only_who_waits_can_wait_no_more() {
        let wait = |line: &str| Turn::Wait(line.into());
        let turns = vec![wait("idle player"), Turn::WaitNoMore, wait("idle")];
        let said = b"noidle\nidle player\nnoidle\nnoidle\nidle\n";
        assert_eq!(hear(said), Ok(turns));
        // The news and "noidle" have met on their way.
        let mut conversation = Conversation::default();
        conversation.handle_bytes(b"idle\n");
        assert_eq!(conversation.poll(), Ok(Some(wait("idle"))));
        conversation.end_wait();
        conversation.handle_bytes(b"noidle\nstatus\n");
        let next = Some(commands(&["status"], false));
        assert_eq!(conversation.poll(), Ok(next));
    }

    #[test]
    fn who_speaks_otherwise_is_hung_up_on() {
        let long = [&[b'a'; MAX_LINE_BYTES + 1][..], b"\n"].concat();
        let many = [&b"command_list_begin\n"[..], &b"ping\n".repeat(80_000)].concat();
        for (said, rudeness) in [
            (&b"GET / HTTP/1.1\r\n"[..], Rudeness::OtherProtocol),
            (b"P", Rudeness::OtherProtocol),
            (b"ping\n\n", Rudeness::OtherProtocol),
            (b"\xff", Rudeness::OtherProtocol),
            (b"idle\nstatus\n", Rudeness::WhileWaiting),
            (b"command_list_begin\nidle\n", Rudeness::WaitInList),
            (b"command_list_begin\nnoidle\n", Rudeness::WaitInList),
            (&long, Rudeness::LongLine),
            (&many, Rudeness::LongList),
        ] {
            assert_eq!(hear(said), Err(rudeness));
        }
    }
}
