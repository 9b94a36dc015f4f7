//! Fuzz target for input from MPD clients.
//!
//! Lines are found however the input is split, each command is parsed or rejected with a one-line error, and song filters can be evaluated.
#![no_main]

// The parser belongs to the program's crate, which would take minutes to build with coverage.
#[path = "../../src/server/mpd"]
#[allow(dead_code, unused_imports, reason = "the rest is used by the server")]
mod mpd {
    pub mod protocol;
}

use std::borrow::Cow;

use libfuzzer_sys::fuzz_target;
use mpd::protocol::{Command, Conversation, Field, Lookup, Tagged, Turn};

fuzz_target!(|input: &[u8]| {
    let Some((size, bytes)) = input.split_first() else {
        return;
    };
    let hear = |size: usize| {
        let mut conversation = Conversation::default();
        let mut turns = Vec::new();
        for piece in bytes.chunks(size) {
            conversation.handle_bytes(piece);
            loop {
                match conversation.poll() {
                    Ok(Some(turn)) => turns.push(turn),
                    Ok(None) => break,
                    Err(violation) => return (turns, Some(violation)),
                }
            }
        }
        (turns, None)
    };
    let (turns, violation) = hear(bytes.len().max(1));
    assert_eq!(hear(usize::from(*size).max(1)), (turns.clone(), violation));
    for turn in turns {
        if let Turn::Commands { lines, .. } = turn {
            lines.iter().for_each(|line| read(line));
        }
    }
});

struct Song;

impl Tagged for Song {
    fn field(&self, _: Field) -> Cow<'_, str> {
        "Édith/So What".into()
    }

    fn modified_s(&self) -> Option<i64> {
        Some(0)
    }
}

fn read(line: &str) {
    match Command::read(line) {
        (name, Err(ack)) => {
            let line = ack.line(0, name);
            assert!(line.starts_with("ACK [") && line.find('\n') == Some(line.len() - 1));
        }
        (_, Ok(Command::Lookup(Lookup::Songs(query)) | Command::Find(query))) => {
            query.filter.has(&Song);
        }
        (_, Ok(_)) => {}
    }
}
