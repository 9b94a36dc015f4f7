//! Use of an encoder on the computer that has a song's file, so that only Opus crosses the network.
//!
//! That computer runs an ordinary encoder (see `hosting`), and this thread relays its messages and the answers to them. Seeks, joints and
//! levels are therefore the same as for a local file. One encoder continues for as long as its computer has the next song.

use std::io;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, SendError, Sender, bounded};
use serde::{Deserialize, Serialize};

use super::{Encoded, Encoding, Next, name};
use crate::sources::item::{Host, Item};
use lanradio_catalog::SongId;
use lanradio_sys::{random, terminal, thread};
use lanradio_wire::TrackId;

/// The interval of [`Order::Keep`]. A paused station takes no packets, and its encoder must outlast the pause.
const KEEP_EVERY: Duration = Duration::from_secs(15);

/// The body of a request to a hosted encoder.
#[derive(Serialize, Deserialize)]
pub(super) struct Request {
    /// Counts from 1. A request with the same number as the previous one gets the same response, so a lost response loses no packets.
    pub(super) number: u64,
    pub(super) order: Order,
}

/// The encoder's next messages, which may be none yet. `None` if its thread has panicked.
pub(super) type Response = Option<Vec<Encoded>>;

/// What a hosted encoder is to do.
#[derive(Serialize, Deserialize)]
pub(super) enum Order {
    Start {
        song: Song,
        bitrate_kbps: u32,
        complexity: u8,
        levels: bool,
    },
    More,
    /// This and the next two are the variants of [`Next`].
    File(Song),
    Lap(Song),
    End,
    /// The encoder is still wanted. This and `Close` have no number, and an empty response.
    Keep,
    Close,
}

/// An [`Item`] of the library, with its track.
#[derive(Serialize, Deserialize)]
pub(super) struct Song {
    pub(super) track: TrackId,
    pub(super) file: SongId,
    pub(super) first_frame: u64,
    pub(super) is_in_album: bool,
    pub(super) may_be_in_album: bool,
    pub(super) opening_gain_cdb: Option<i16>,
}

/// Has `host` encode its `file` of an item, and then the songs that follow.
pub(super) fn relay(
    (host, file): (Box<dyn Host>, SongId),
    (track, mut item): (TrackId, Item),
    encoding: Encoding,
    next: &Receiver<Next>,
    to: &Sender<Encoded>,
) -> Result<(), SendError<Encoded>> {
    let lost = |item: &Item, error: io::Error| {
        let why = terminal::sanitize(&error.to_string());
        Encoded::Lost(format!("{}: {why}", name(&item.path)))
    };
    let mut session = match Session::new(host) {
        Ok(session) => session,
        Err(error) => return to.send(lost(&item, error)),
    };
    let mut order = Order::Start {
        song: Song::new(track, file, &item),
        bitrate_kbps: encoding.config.bitrate_kbps,
        complexity: encoding.config.complexity,
        levels: encoding.levels,
    };
    // The last message if the host fails. Until a track has begun there is none, because a new encoder would only fail again.
    let mut on_failure = None;
    let mut end = Encoded::End;
    loop {
        let messages = match session.request(std::mem::replace(&mut order, Order::More)) {
            Ok(Some(messages)) => messages,
            Ok(None) => return Ok(()),
            Err(error) => return to.send(on_failure.unwrap_or_else(|| lost(&item, error))),
        };
        if messages.is_empty() {
            to.send(Encoded::Waiting)?;
        }
        for mut message in messages {
            match &mut message {
                Encoded::Track { artwork, .. } => {
                    *artwork = item.lookup.as_ref().and_then(|lookup| lookup.0.artwork());
                    on_failure = Some(Encoded::Interrupted);
                }
                Encoded::TrackEnd => on_failure = Some(Encoded::Declined),
                Encoded::Unopened(text) | Encoded::Lost(text) | Encoded::Problem { text, .. } => {
                    *text = terminal::sanitize(text);
                }
                Encoded::End => return to.send(end),
                _ => {}
            }
            let is_read = matches!(message, Encoded::Read);
            to.send(message)?;
            if !is_read {
                continue;
            }
            order = match next.recv().unwrap_or(Next::End) {
                Next::File(track, following) => match session.song(track, &following) {
                    Some(song) => {
                        item = following;
                        Order::File(song)
                    }
                    None => {
                        end = Encoded::Declined;
                        Order::End
                    }
                },
                Next::Lap(track, first) => {
                    session.song(track, &first).map_or(Order::End, Order::Lap)
                }
                Next::End => Order::End,
            };
        }
    }
}

/// One encoder on a host. Dropping this closes it.
struct Session {
    host: Box<dyn Host>,
    id: u64,
    requests: u64,
    /// Its disconnection ends the thread that keeps the encoder alive.
    _is_open: Sender<()>,
}

impl Session {
    fn new(host: Box<dyn Host>) -> io::Result<Session> {
        let id = random::seed().map_err(io::Error::other)?;
        let (is_open, closed) = bounded(0);
        let mut keeper = host.another();
        let keep = move || {
            let mut notify = |order| {
                let body = postcard::to_vec(&Request { number: 0, order });
                keeper.notify(id, body.unwrap_or_default());
            };
            while closed.recv_timeout(KEEP_EVERY) == Err(RecvTimeoutError::Timeout) {
                notify(Order::Keep);
            }
            notify(Order::Close);
        };
        thread::spawn("encoder keeper", keep).map_err(io::Error::other)?;
        Ok(Session {
            host,
            id,
            requests: 0,
            _is_open: is_open,
        })
    }

    fn request(&mut self, order: Order) -> io::Result<Response> {
        self.requests += 1;
        let number = self.requests;
        let body = postcard::to_vec(&Request { number, order }).map_err(io::Error::other)?;
        postcard::from_bytes(&self.host.request(self.id, &body)?).map_err(io::Error::other)
    }

    /// `None` unless the host can read the item's file.
    fn song(&mut self, track: TrackId, item: &Item) -> Option<Song> {
        let file = self.host.file_of(item.lookup.as_ref()?.0.song())?;
        Some(Song::new(track, file, item))
    }
}

impl Song {
    fn new(track: TrackId, file: SongId, item: &Item) -> Song {
        Song {
            track,
            file,
            first_frame: item.first_frame,
            is_in_album: item.is_in_album,
            may_be_in_album: item.may_be_in_album,
            opening_gain_cdb: item.opening_gain_cdb,
        }
    }
}
