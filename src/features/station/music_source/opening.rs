//! Opening of an address before its request changes the queue.
//!
//! A radio that is down must not end the music that it was to replace. So its encoder starts first, and the request waits for the result.
//! The song then keeps that encoder, because a second connection would double the wait, and some links work only once.

use std::time::Duration;

use crate::api::error::RequestError;
use crate::sources::encoder::{Encoder, Encoding, name};
use crate::sources::item::Item;
use crate::sources::workers::Workers;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{EditKind, EntryId};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::control::{EndReason, State};
use lanradio_wire::time::Instant;

/// How long an address may take to deliver sound, including its redirects, playlists and mirrors.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The encoder of an address that is not in the queue yet.
pub(super) struct Opening {
    /// The id that it will have there.
    song: EntryId,
    item: Item,
    encoder: Encoder,
    began: Instant,
    was_paused: bool,
    /// The latest replacement of the queue when it began.
    replacement: Option<u64>,
}

impl Opening {
    /// Starts to open `item`.
    ///
    /// # Errors
    /// If the encoder's thread cannot be started.
    pub(super) fn start(
        song: EntryId,
        item: Item,
        encoding: Encoding,
        workers: &dyn Workers,
        node: &Node,
        now: Instant,
    ) -> Result<Opening, RequestError> {
        // With a fallback, the encoder would wait for a radio that is down.
        let encoding = Encoding {
            has_fallback: false,
            ..encoding
        };
        let encoder = workers.encode(song.into(), item.clone(), encoding);
        Ok(Opening {
            song,
            item,
            encoder: encoder.map_err(|error| RequestError::System(error.to_string()))?,
            began: now,
            was_paused: node.plan().queue().is_paused(),
            replacement: latest_replacement(node),
        })
    }

    pub(super) fn song(&self) -> EntryId {
        self.song
    }

    /// Whether somebody has since stopped, paused or replaced the music. A slow address must not undo that.
    pub(super) fn is_overtaken(&self, node: &Node) -> bool {
        let queue = node.plan().queue();
        let is_paused = queue.is_paused_by_user() && !self.was_paused;
        let replacement = latest_replacement(node);
        // Another node may have had the same request.
        let is_replaced =
            replacement.is_some() && replacement != self.replacement && !queue.knows(self.song);
        is_paused
            || is_replaced
            || node.state() == Some(State::Over(EndReason::Stopped))
            || node.stopped_at() > Some(self.began)
    }

    /// Whether the address has opened, or why it has not; `None` while it may yet.
    pub(super) fn poll_result(&mut self, now: Instant) -> Option<Result<(), String>> {
        let timed_out = || {
            Err(format!(
                "{}: no sound has arrived; check the address in a browser",
                name(&self.item.path)
            ))
        };
        let result = self
            .encoder
            .poll_opened()
            .or_else(|| (now >= self.began + TIMEOUT).then(timed_out))?;
        Some(result.map_err(|why| match &self.item.title {
            Some(title) => format!("cannot play {}: {why}", sanitize(title)),
            None => why,
        }))
    }

    pub(super) fn into_encoder(self) -> Encoder {
        self.encoder
    }
}

fn latest_replacement(node: &Node) -> Option<u64> {
    let latest = node.history().latest()?;
    matches!(latest.kind, EditKind::Replace(..)).then_some(latest.command)
}
