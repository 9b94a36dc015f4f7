//! Reconnection to a radio, at its own address or at a mirror.

use std::sync::Arc;
use std::time::Duration;

use super::answer::{Answer, fetch};
use super::connection::{Connection, Extent, RadioClient};
use super::error::RadioError;
use super::history::History;
use super::mirrors::race;
use crate::base::address::Address;

/// Short enough to try several mirrors with the audio that is still buffered after a stall.
const HEAD_START: Duration = Duration::from_millis(400);
/// The maximum number of entries tried if an address turns out to be a playlist.
const MAX_NESTED: usize = 4;

/// An address at which a stream may be found.
#[derive(Clone)]
pub(super) struct Link {
    pub(super) address: Address,
    /// The name that a playlist gives it.
    pub(super) name: Option<String>,
}

/// How a radio continues.
pub(super) enum Rejoined {
    /// The decoder can read on from this connection.
    Seamless(Box<Connection>),
    /// It needs a new decoder.
    NewDecoder(Answer),
}

/// What the attempts need to know about the stream that broke off.
pub(super) struct Broken {
    pub(super) address: Address,
    pub(super) client: RadioClient,
    /// Its media type.
    pub(super) kind: String,
    /// Its format starts with a header that the decoder cannot take twice.
    pub(super) has_header: bool,
    pub(super) history: History,
    pub(super) stall_timeout: Duration,
}

impl Broken {
    /// Finds the first of `links` that delivers new audio. A server that only repeats its burst does not count.
    pub(super) fn rejoin(self, links: &[Link]) -> Result<(usize, Rejoined), RadioError> {
        let broken = Arc::new(self);
        race(links, HEAD_START, move |link: Link| {
            broken.attempt(&link.address)
        })
    }

    fn attempt(&self, address: &Address) -> Result<Rejoined, RadioError> {
        match fetch(address, &self.client)? {
            Answer::List(entries, client) => {
                let nested = entries.iter().flat_map(|entry| &entry.addresses);
                let mut attempts = nested
                    .take(MAX_NESTED)
                    .map(|nested| self.join(fetch(nested, &client)?, false));
                attempts
                    .find(Result::is_ok)
                    .unwrap_or(Err(RadioError::NotLive))
            }
            answer => self.join(answer, *address == self.address),
        }
    }

    /// Joins a new response to the broken stream. `is_own` is true if it came from the stream's own address, not a mirror.
    fn join(&self, answer: Answer, is_own: bool) -> Result<Rejoined, RadioError> {
        let mut connection = match answer {
            Answer::Audio(connection) => connection,
            Answer::Hls(hls) if hls.is_live => return Ok(Rejoined::NewDecoder(Answer::Hls(hls))),
            Answer::Hls(_) | Answer::List(..) => return Err(RadioError::NotLive),
        };
        match connection.extent {
            // This address is known to lie about its length.
            Extent::Stated {
                is_certain: false, ..
            } if is_own => connection.extent = Extent::Live,
            Extent::Stated { .. } => return Err(RadioError::NotLive),
            Extent::Live | Extent::Chunked => {}
        }
        connection.set_timeout(self.stall_timeout);
        let is_paged = self.history.is_paged();
        let is_alike = connection.kind == self.kind && is_ogg(connection.ahead()) == is_paged;
        if is_alike && !self.has_header {
            let overlaps = self.history.skip_known(&mut connection)?;
            // A mirror with other bytes may have another sample rate or codec. Only Ogg can announce that.
            if overlaps || is_own || is_paged {
                return Ok(Rejoined::Seamless(connection));
            }
        }
        Ok(Rejoined::NewDecoder(Answer::Audio(connection)))
    }
}

pub(super) fn is_ogg(head: &[u8]) -> bool {
    head.starts_with(b"OggS")
}

/// True for WAV, AIFF, FLAC, Matroska, ASF, FLV, AMR and MP4, which cannot be joined in the middle.
pub(super) fn has_header(head: &[u8]) -> bool {
    const MAGIC: [&[u8]; 8] = [
        b"RIFF",
        b"RF64",
        b"FORM",
        b"fLaC",
        b"\x1A\x45\xDF\xA3",
        b"\x30\x26\xB2\x75",
        b"FLV",
        b"#!AMR",
    ];
    MAGIC.iter().any(|magic| head.starts_with(magic)) || head.get(4..8) == Some(b"ftyp")
}
