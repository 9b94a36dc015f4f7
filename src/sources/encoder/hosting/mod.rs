//! Encoders that run on this computer for other nodes; see `remote`.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded};

use super::remote::{Order, Request, Response, Song};
use super::{Encoder, Encoding, Next};
use crate::sources::item::Item;
use lanradio_catalog::SongId;
use lanradio_media::opus::EncoderConfig;
use lanradio_sys::thread;

/// The most encoders for other nodes. A station usually needs one.
const MAX_HOSTED: usize = 64;
/// An encoder ends if its node has been silent for this long.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// The most messages in a response: 5 s of sound.
const MAX_MESSAGES: usize = 250;
/// How long a request waits for the first message.
const POLL_TIMEOUT: Duration = Duration::from_millis(500);
/// How long it then waits for more, so that a slow encoder does not cost a request for each packet.
const GATHER_FOR: Duration = Duration::from_millis(100);
/// That wait starts short and grows by this much with each request, because the rooms may be waiting for the first packets.
const GATHER_STEP: Duration = Duration::from_millis(4);
/// The most requests that wait for one encoder.
const MAX_WAITING: usize = 4;

/// A request, and the channel for its response.
type Exchange = (Request, Sender<Vec<u8>>);

/// The hosted encoders, by the ids that their nodes have chosen. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Hosted(Arc<Mutex<BTreeMap<u64, Sender<Exchange>>>>);

impl Hosted {
    /// Responds to a request for an encoder, within about a second. `item_of` finds this computer's file of a song.
    pub(crate) fn respond(
        &self,
        id: u64,
        body: &[u8],
        item_of: impl Fn(SongId) -> Option<Item> + Send + 'static,
    ) -> io::Result<Vec<u8>> {
        let request: Request = postcard::from_bytes(body).map_err(io::Error::other)?;
        let ended = || io::Error::other("the encoder has ended");
        let mut encoders = self.encoders();
        if matches!(request.order, Order::Start { .. }) && !encoders.contains_key(&id) {
            if encoders.len() >= MAX_HOSTED {
                return Err(io::Error::other("its computer is encoding too many songs"));
            }
            let (to, requests) = bounded(MAX_WAITING);
            let hosted = self.clone();
            let host = move || {
                serve(&requests, item_of);
                hosted.encoders().remove(&id);
            };
            thread::spawn("encoder host", host).map_err(io::Error::other)?;
            encoders.insert(id, to);
        }
        let (to, response) = bounded(1);
        let encoder = encoders.get(&id).ok_or_else(ended)?;
        encoder.try_send((request, to)).map_err(|_| ended())?;
        drop(encoders);
        response.recv().map_err(|_| ended())
    }

    fn encoders(&self) -> MutexGuard<'_, BTreeMap<u64, Sender<Exchange>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs one encoder until it is closed or abandoned, or an order cannot be obeyed.
fn serve(requests: &Receiver<Exchange>, item_of: impl Fn(SongId) -> Option<Item>) -> Option<()> {
    let item = |song: &Song| {
        Some(Item {
            first_frame: song.first_frame,
            is_in_album: song.is_in_album,
            may_be_in_album: song.may_be_in_album,
            opening_gain_cdb: song.opening_gain_cdb,
            ..item_of(song.file)?
        })
    };
    let mut encoder = None;
    let mut gather_for = Duration::ZERO;
    let (mut answered, mut response) = (0, Vec::new());
    loop {
        let (Request { number, order }, to) = requests.recv_timeout(IDLE_TIMEOUT).ok()?;
        match order {
            Order::Close => return to.send(Vec::new()).ok(),
            Order::Keep => {
                let _ = to.send(Vec::new());
                continue;
            }
            _ if number <= answered => {}
            Order::Start {
                song,
                bitrate_kbps,
                complexity,
                levels,
            } => {
                let encoding = Encoding {
                    config: EncoderConfig {
                        bitrate_kbps,
                        complexity,
                    },
                    levels,
                    has_fallback: false,
                };
                encoder = Encoder::start(song.track, item(&song)?, encoding).ok();
            }
            Order::More => {}
            Order::File(song) => encoder
                .as_ref()?
                .resume(Next::File(song.track, item(&song)?)),
            Order::Lap(song) => encoder
                .as_ref()?
                .resume(Next::Lap(song.track, item(&song)?)),
            Order::End => encoder.as_ref()?.resume(Next::End),
        }
        if number > answered {
            answered = number;
            gather_for = GATHER_FOR.min(gather_for + GATHER_STEP);
            response = postcard::to_vec(&gather(encoder.as_ref()?, gather_for)).ok()?;
        }
        // The node repeats a request that it has given up.
        let _ = to.send(response.clone());
    }
}

fn gather(encoder: &Encoder, gather_for: Duration) -> Response {
    let encoded = encoder.encoded();
    let mut messages = match encoded.recv_timeout(POLL_TIMEOUT) {
        Ok(first) => vec![first],
        Err(RecvTimeoutError::Timeout) => return Some(Vec::new()),
        Err(RecvTimeoutError::Disconnected) => return None,
    };
    if encoded.len() < MAX_MESSAGES {
        thread::rest(gather_for);
    }
    messages.extend(encoded.try_iter().take(MAX_MESSAGES - 1));
    Some(messages)
}

#[cfg(test)]
mod tests;
