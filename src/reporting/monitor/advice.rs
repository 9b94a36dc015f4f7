//! The advised buffer of a station, as `status -v` and `doctor` word it.

use std::cmp::Reverse;

use lanradio_sys::terminal::sanitize;

/// What a node has reported about the buffer that it needs.
pub(crate) struct Need<'a> {
    pub(crate) name: &'a str,
    pub(crate) listens: Option<bool>,
    pub(crate) buffer_ms: Option<u32>,
}

/// The shortest buffer that suits every room, and the room that needs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Advice<'a> {
    pub(crate) buffer_ms: u32,
    room: &'a str,
}

impl<'a> Advice<'a> {
    /// The advice for a station with these nodes; `None` until every room has measured its need.
    pub(crate) fn of(nodes: impl Iterator<Item = Need<'a>>) -> Option<Advice<'a>> {
        let rooms = nodes.filter(|node| node.listens == Some(true));
        let needs = rooms.map(|room| Some((room.buffer_ms?, Reverse(room.name))));
        let (buffer_ms, Reverse(room)) = needs.collect::<Option<Vec<_>>>()?.into_iter().max()?;
        Some(Advice { buffer_ms, room })
    }

    /// The buffer and its room, in words.
    pub(crate) fn text(&self) -> String {
        format!(
            "shortest buffer without gaps in the last 10 minutes: {} ms, set by {}",
            self.buffer_ms,
            sanitize(self.room)
        )
    }

    /// How to follow the advice.
    pub(crate) fn remedy(&self) -> String {
        format!(
            "to use it, add it to your command, as in lanradio send --buffer {}ms song.wav",
            self.buffer_ms
        )
    }
}
