//! A byte stream that continues across reconnections.
//!
//! A file resumes at the byte where it broke off, and a radio wherever [`rejoin`](super::rejoin) finds it. A stated length may be false,
//! so a supposed file becomes a radio if it runs far past that length, or if it has different content when it is requested again.

use std::io::{self, Cursor, Read};
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::Sender;

use super::answer::Answer;
use super::connection::{Connection, Extent};
use super::error::RadioError;
use super::history::{HISTORY_BYTES, History};
use super::rejoin::{Broken, Link, Rejoined, has_header, is_ogg};
use lanradio_media::tags::Tags;
use lanradio_sys::clock::Clock;
use lanradio_sys::thread;
use lanradio_wire::time::Instant;

/// A connection has stalled after this time without a byte. Some servers send seconds of audio at once, so the time is doubled whenever a
/// connection delivers only one such lump.
const STALL_TIMEOUT: Duration = Duration::from_secs(2);
const MAX_STALL_TIMEOUT: Duration = Duration::from_secs(16);
/// Data that arrives within this time counts as one lump. This is also the minimum interval between requests to a radio that delivers
/// audio.
const LUMP: Duration = Duration::from_secs(1);
/// A connection that delivered this much resets the count of attempts.
const GOOD_BYTES: u64 = 8 << 10;
/// The number of consecutive failed attempts after which the stream is given up, with 8 s of waiting in all.
const MAX_TRIES: u32 = 6;
/// The length of the prefix by which a file is recognised. It is long, because a radio may start every connection with the same header.
const BEGINNING_BYTES: usize = 64 << 10;
/// A body that runs past its stated length is a radio once it has lasted this long. A file ends sooner.
const OVERRUN: Duration = Duration::from_secs(5);

/// An event of a stream.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum StreamEvent {
    /// The label of the audio that follows.
    Label(Label),
    /// The supposed file is a radio.
    Live,
    /// The connection broke for this reason, and this many attempts have failed since.
    Broken(String, u32),
}

/// What a stream is called, and what it plays.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Label {
    /// Its name in a playlist, or else the name that the station sends, or else its address.
    pub(crate) name: String,
    /// The song in its ICY metadata.
    pub(crate) song: Tags,
}

/// Receives the events of a stream, on any thread. It returns false if the stream is no longer wanted.
pub(crate) type Listener = Arc<dyn Fn(StreamEvent) -> bool + Send + Sync>;

/// The current address of a stream, and its mirrors.
#[derive(Clone)]
pub(super) struct Route {
    /// The address that answered.
    pub(super) link: Link,
    pub(super) mirrors: Vec<Link>,
    /// The number of consecutive attempts that have delivered little or nothing.
    pub(super) tries: u32,
}

/// The bytes of a file or a radio.
pub(crate) struct Stream {
    route: Route,
    connection: Box<Connection>,
    listener: Listener,
    /// If a radio can continue only with a new decoder, the new response is sent here, and this stream ends.
    successor: Sender<(Route, Answer)>,
    extent: Extent,
    beginning: Vec<u8>,
    history: History,
    has_header: bool,
    /// The last piece, while the decoder reads it.
    piece: Cursor<Vec<u8>>,
    /// The number of bytes delivered so far.
    position: u64,
    /// The position at the last broken connection.
    broken_at: u64,
    /// When the connection delivered its first piece, or else when it was requested.
    began: Instant,
    stall_timeout: Duration,
    song: Tags,
    reported: Option<Label>,
    has_ended: bool,
}

impl Stream {
    pub(super) fn new(
        route: Route,
        mut connection: Box<Connection>,
        listener: Listener,
        successor: Sender<(Route, Answer)>,
    ) -> Stream {
        connection.set_timeout(STALL_TIMEOUT);
        let head = connection.ahead();
        let extent = connection.extent;
        let is_paged = is_ogg(head) && !matches!(extent, Extent::Stated { .. });
        Stream {
            route,
            listener,
            successor,
            extent,
            beginning: Vec::new(),
            history: History::new(is_paged),
            has_header: has_header(head) || is_ogg(head) && !is_paged,
            connection,
            piece: Cursor::default(),
            position: 0,
            broken_at: 0,
            began: Clock::new().now(),
            stall_timeout: STALL_TIMEOUT,
            song: Tags::default(),
            reported: None,
            has_ended: false,
        }
    }

    /// True if its length is unknown.
    pub(crate) fn is_endless(&self) -> bool {
        !matches!(self.extent, Extent::Stated { .. })
    }

    /// True for a radio, which ends only if the connection breaks.
    pub(crate) fn is_radio(&self) -> bool {
        self.extent == Extent::Live
    }

    /// The name to show for the stream; see [`Label::name`].
    pub(crate) fn name(&self) -> String {
        let Link { address, name } = &self.route.link;
        let name = name.as_ref().or(self.connection.name.as_ref());
        name.cloned().unwrap_or_else(|| address.shown())
    }

    /// The next bytes, from whichever connection has them. They are empty at the end.
    fn next_piece(&mut self) -> Result<Vec<u8>, RadioError> {
        let mut result = self.read_piece();
        let clock = Clock::new();
        while let Err(why) = result {
            let age = clock.now().since(self.began);
            let wait = self.count_break(&why, age);
            let is_hopeless = self.route.tries > MAX_TRIES || matches!(why, RadioError::Changed);
            if is_hopeless
                || !(self.listener)(StreamEvent::Broken(why.to_string(), self.route.tries))
            {
                return Err(why);
            }
            thread::rest(wait);
            self.began = clock.now();
            let reconnected = if self.is_endless() {
                self.rejoin()
            } else {
                self.resume()
            };
            result = reconnected
                .and_then(|()| self.read_piece())
                .inspect(|_| self.began = clock.now());
        }
        result
    }

    /// The next bytes of the current connection. They are empty only at the proper end.
    fn read_piece(&mut self) -> Result<Vec<u8>, RadioError> {
        let (limit, is_complete) = match self.extent {
            _ if self.has_ended => return Ok(Vec::new()),
            Extent::Stated {
                bytes,
                is_certain: true,
            } => (bytes.saturating_sub(self.position), self.position >= bytes),
            Extent::Stated { bytes, .. } => (u64::MAX, self.position >= bytes),
            Extent::Live | Extent::Chunked => (u64::MAX, false),
        };
        match self
            .history
            .read_piece(&mut (&mut self.connection).take(limit))
        {
            Ok(piece) if !piece.is_empty() || self.extent == Extent::Chunked => Ok(piece),
            _ if is_complete => Ok(Vec::new()),
            Ok(_) => Err(RadioError::Closed),
            Err(error) => Err(error.into()),
        }
    }

    /// Accounts for a connection that broke at this `age`. Returns how long to wait before the next attempt.
    fn count_break(&mut self, why: &RadioError, age: Duration) -> Duration {
        let delivered = self.position - std::mem::replace(&mut self.broken_at, self.position);
        if delivered >= HISTORY_BYTES as u64 {
            self.stall_timeout = STALL_TIMEOUT;
        } else if why.is_timeout() && age < LUMP + self.stall_timeout {
            self.stall_timeout = MAX_STALL_TIMEOUT.min(2 * self.stall_timeout);
        }
        self.route.tries = if delivered >= GOOD_BYTES {
            0
        } else {
            self.route.tries + 1
        };
        match self.route.tries {
            0 if self.is_endless() => LUMP.saturating_sub(age),
            tries => Duration::from_millis(62) * ((1 << tries.min(MAX_TRIES)) - 1),
        }
    }

    /// Reconnects to a radio. Its own address comes first, unless that has just failed.
    fn rejoin(&mut self) -> Result<(), RadioError> {
        let route = &mut self.route;
        let mut links = route.mirrors.clone();
        links.insert(
            if route.tries == 0 { 0 } else { links.len() },
            route.link.clone(),
        );
        let broken = Broken {
            address: route.link.address.clone(),
            client: self.connection.client.clone(),
            kind: self.connection.kind.clone(),
            has_header: self.has_header,
            history: self.history.clone(),
            stall_timeout: self.stall_timeout,
        };
        let (winner, rejoined) = broken.rejoin(&links)?;
        links.rotate_left(winner);
        let link = links.remove(0);
        if link.address != route.link.address {
            self.song = Tags::default();
        }
        route.link = link;
        route.mirrors = links;
        match rejoined {
            Rejoined::Seamless(connection) => self.connection = connection,
            Rejoined::NewDecoder(answer) => {
                drop(self.successor.try_send((route.clone(), answer))); // the tuner may be gone
                self.has_ended = true;
            }
        }
        Ok(())
    }

    /// Reconnects to a file, and skips what is known if the server ignores the range.
    fn resume(&mut self) -> Result<(), RadioError> {
        let open = |from| Connection::open(&self.route.link.address, from, &self.connection.client);
        let mut connection = match open(self.position) {
            Err(RadioError::Rejected {
                status: 400 | 416, ..
            }) => open(0)?,
            opened => opened?,
        };
        // The response is not our file. It may be a login page that goes away, so the caller tries again.
        if connection.kind != self.connection.kind || connection.offset > self.position {
            return Err(RadioError::Closed);
        }
        let is_file = self.extent.is_stored_file();
        let mut skipped = connection.offset;
        if skipped == 0 {
            match (starts_with(&mut connection, &self.beginning)?, is_file) {
                (true, _) => skipped = self.beginning.len() as u64,
                (false, true) => return Err(RadioError::Changed),
                (false, false) => {
                    drop(connection); // a small server may have room for only one listener
                    self.become_live();
                    return self.rejoin();
                }
            }
        }
        let known = self.position - skipped;
        if io::copy(&mut (&mut connection).take(known), &mut io::sink())? < known {
            return Err(RadioError::Closed);
        }
        let is_replayed = connection.offset == 0;
        let next = self.history.read_piece(&mut connection)?;
        // A transcoding server only estimates the length. The file ends where it has ended three times.
        self.has_ended = next.is_empty() && is_replayed && !is_file && self.route.tries > 0;
        connection.unread(&next);
        connection.set_timeout(self.stall_timeout);
        *self.connection = connection;
        Ok(())
    }

    fn become_live(&mut self) {
        self.extent = Extent::Live;
        (self.listener)(StreamEvent::Live);
    }

    /// Records a piece that goes to the decoder, and reports a change of label.
    fn record(&mut self, piece: &[u8]) {
        self.position += piece.len() as u64;
        self.history.push(piece);
        let room = BEGINNING_BYTES - self.beginning.len();
        self.beginning.extend(piece.iter().take(room));
        if let Extent::Stated { bytes, .. } = self.extent
            && self.position.saturating_sub(bytes) > GOOD_BYTES
            && Clock::new().now().since(self.began) > OVERRUN
        {
            self.become_live();
        }
        if let Some(song) = self.connection.take_song() {
            self.song = song;
        }
        let label = Label {
            name: self.name(),
            song: self.song.clone(),
        };
        if self.reported.as_ref() != Some(&label) {
            (self.listener)(StreamEvent::Label(self.reported.insert(label).clone()));
        }
    }
}

impl Read for Stream {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.piece.position() == self.piece.get_ref().len() as u64 {
            let piece = self.next_piece().map_err(io::Error::other)?;
            self.has_ended = piece.is_empty();
            if !self.has_ended {
                self.record(&piece);
            }
            self.piece = Cursor::new(piece);
        }
        self.piece.read(out)
    }
}

/// Compares the start of a body with `known`. Stops at the first difference.
fn starts_with(body: &mut impl Read, known: &[u8]) -> io::Result<bool> {
    let mut found = [0; 512];
    for expected in known.chunks(found.len()) {
        let found = &mut found[..expected.len()];
        body.read_exact(found)?;
        if found != expected {
            return Ok(false);
        }
    }
    Ok(true)
}
