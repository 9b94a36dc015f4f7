//! The recent bytes of a stream, for joining a new connection to them.
//!
//! A radio server starts each connection with a burst of its last few seconds. The part of the burst that was already received is
//! skipped, so the decoder sees no break.

use std::io::{self, Read};
use std::time::Duration;

use super::connection::Connection;
use super::error::RadioError;
use lanradio_sys::clock::Clock;

/// The minimum number of bytes that are kept: a minute at 128 kbit/s.
pub(super) const HISTORY_BYTES: usize = 1 << 20;
/// The number of bytes from a new connection that are searched for in the history.
const SOUGHT_BYTES: usize = 1_024;
/// Known bytes that take longer than this to arrive are not a burst, but show that the server has restarted its stream.
const BURST: Duration = Duration::from_millis(1_500);
const PIECE_BYTES: usize = 4_096;
/// The header of an Ogg page, up to its segment table (RFC 3533, section 6).
const PAGE_HEAD_BYTES: usize = 27;

#[derive(Clone)]
pub(super) struct History {
    /// The stream is Ogg, and is handled in whole pages.
    is_paged: bool,
    bytes: Vec<u8>,
    /// The serial number of the last Ogg page.
    serial: Vec<u8>,
}

impl History {
    pub(super) fn new(is_paged: bool) -> History {
        History {
            is_paged,
            bytes: Vec::new(),
            serial: Vec::new(),
        }
    }

    pub(super) fn is_paged(&self) -> bool {
        self.is_paged
    }

    /// Reads what has arrived, or a whole Ogg page. The result is empty at the end of the body.
    pub(super) fn read_piece(&self, body: &mut impl Read) -> io::Result<Vec<u8>> {
        let mut piece = vec![0; if self.is_paged { 1 } else { PIECE_BYTES }];
        let read = body.read(&mut piece)?;
        piece.truncate(read);
        // Appends `count` bytes and returns their sum.
        let mut more = |count: usize| -> io::Result<usize> {
            let from = piece.len();
            piece.resize(from + count, 0);
            body.read_exact(&mut piece[from..])?;
            Ok(piece[from..].iter().map(|byte| usize::from(*byte)).sum())
        };
        if self.is_paged && read > 0 {
            more(PAGE_HEAD_BYTES - 2)?;
            let segments = more(1)?;
            let bytes = more(segments)?;
            more(bytes)?;
        }
        Ok(piece)
    }

    /// Records a piece that goes to the decoder.
    pub(super) fn push(&mut self, piece: &[u8]) {
        if self.bytes.len() + piece.len() > 2 * HISTORY_BYTES {
            self.bytes.drain(..self.bytes.len() - HISTORY_BYTES);
        }
        self.bytes.extend(piece);
        self.serial = piece.get(14..18).unwrap_or_default().to_vec();
    }

    /// Advances a new connection to its first new byte, and waits for that byte. Returns whether any was skipped.
    pub(super) fn skip_known(&self, connection: &mut Connection) -> Result<bool, RadioError> {
        let clock = Clock::new();
        let deadline = clock.now() + BURST;
        let mut new = Vec::new();
        let mut at = None;
        let mut has_skipped = false;
        loop {
            match self.read_piece(connection)? {
                piece if piece.is_empty() => return Err(RadioError::Closed),
                piece => new.extend(piece),
            }
            let is_burst = clock.now() < deadline;
            let known = if self.is_paged {
                // Header pages have no granule position.
                let is_header = new[14..18] == self.serial
                    && [[0; 8], [0xFF; 8]].iter().any(|none| new[6..14] == *none);
                let is_known =
                    is_header || is_burst && self.find(&new[..PAGE_HEAD_BYTES]).is_some();
                if is_known { new.len() } else { 0 }
            } else if at.is_none() && new.len() < SOUGHT_BYTES {
                continue;
            } else if is_burst && let Some(from) = at.or_else(|| self.find(&new[..SOUGHT_BYTES])) {
                let pairs = new.iter().zip(&self.bytes[from..]);
                let same = pairs.take_while(|(new, old)| new == old).count();
                at = Some(from + same);
                same
            } else {
                0
            };
            new.drain(..known);
            has_skipped |= known > 0;
            if !new.is_empty() {
                connection.unread(&new);
                return Ok(has_skipped);
            }
        }
    }

    fn find(&self, bytes: &[u8]) -> Option<usize> {
        self.bytes
            .windows(bytes.len())
            .rposition(|old| old == bytes)
    }
}
