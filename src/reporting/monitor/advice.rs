//! The advised buffer of a station, as `status -v` and `doctor` word it.

use std::cmp::Reverse;

use lanradio_sys::terminal::sanitize;

/// The shortest buffer that suits every room, and the room that needs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Advice<'a> {
    pub(crate) buffer_ms: u32,
    room: &'a str,
}

impl<'a> Advice<'a> {
    /// The advice for rooms with these names and needs, in milliseconds; `None` if none has measured its need.
    pub(crate) fn of(rooms: impl Iterator<Item = (&'a str, Option<u32>)>) -> Option<Advice<'a>> {
        let needs = rooms.filter_map(|(room, buffer_ms)| Some((buffer_ms?, Reverse(room))));
        let (buffer_ms, Reverse(room)) = needs.max()?;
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
            "to use it, start the music with lanradio send --buffer {}ms",
            self.buffer_ms
        )
    }
}
