//! A byte stream that continues across reconnections.
//!
//! A file resumes at the byte where it broke off. A radio server starts each connection with its last few seconds; the bytes that were
//! already received are found in a history buffer and skipped, so the decoder sees no break.

use std::io::{self, Cursor, ErrorKind, Read};
use std::time::Duration;

use super::connection::{Connection, is_timeout};
use super::{Listener, News};
use lanradio_sys::clock::Clock;
use lanradio_sys::thread;
use lanradio_wire::time::Instant;

/// A connection has stalled after this time without a byte. It is doubled for one that has only brought a lump: some servers send seconds
/// at once.
pub(super) const STALLED: Duration = Duration::from_secs(2);
const MOST_STALLED: Duration = Duration::from_secs(16);
/// What comes within this time is one lump.
const LUMP: Duration = Duration::from_secs(1);
/// One that has brought so many bytes was a good one.
const GOOD_BYTES: u64 = 8 << 10;
/// Tries in a row before the stream is given up: 8 s of waiting.
const TRIES: u32 = 6;
/// Bytes of history, at least: a minute at 128 kbit/s.
const HISTORY: usize = 1 << 20;
/// So many bytes are looked for in it.
const SOUGHT: usize = 1_024;
/// What was heard before and takes longer than this to come is no burst: the server has begun anew.
const BURST: Duration = Duration::from_millis(1_500);
/// The header of an Ogg page, up to its table of segments (RFC 3533 section 6).
const PAGE_HEAD: usize = 27;

/// The bytes of a file or a radio.
pub struct Stream {
    address: String,
    connection: Connection,
    listener: Listener,
    /// Its first bytes, by which its format is known.
    head: Vec<u8>,
    unread: Cursor<Vec<u8>>,
    /// Bytes so far, and when the connection began.
    position: u64,
    connected_at: u64,
    /// When the connection brought its first piece, or else was asked for.
    began: Instant,
    history: Vec<u8>,
    /// That of the last Ogg page.
    serial: Vec<u8>,
    tries: u32,
    stalled: Duration,
}

impl Stream {
    /// Of `connection`, the `head` was read already.
    pub(super) fn new(
        address: String,
        mut connection: Connection,
        head: Vec<u8>,
        listener: Listener,
    ) -> Stream {
        connection.body = Box::new(Cursor::new(head.clone()).chain(connection.body));
        Stream {
            address,
            connection,
            listener,
            head,
            unread: Cursor::default(),
            position: 0,
            connected_at: 0,
            began: Clock::new().now(),
            history: Vec::new(),
            serial: Vec::new(),
            tries: 0,
            stalled: STALLED,
        }
    }

    /// Whether nothing says that it will end.
    pub fn is_endless(&self) -> bool {
        self.connection.is_radio || !self.connection.has_length
    }

    /// Whether its end is always an accident.
    pub fn is_radio(&self) -> bool {
        self.connection.is_radio || !self.connection.has_length && !self.connection.is_chunked
    }

    /// Whether it is a page for browsers.
    pub fn is_page(&self) -> bool {
        self.connection.kind.starts_with("text/html")
    }

    /// What the station calls itself, or else where it is.
    pub fn name(&self) -> String {
        self.connection
            .name
            .clone()
            .unwrap_or_else(|| super::shown(&self.address))
    }

    fn is_paged(&self) -> bool {
        self.is_endless() && self.head.starts_with(b"OggS")
    }

    /// What comes next on the connection; of Ogg, a whole page. Empty at the end.
    fn piece(&mut self) -> io::Result<Vec<u8>> {
        let is_paged = self.is_paged();
        let (body, mut piece) = (
            &mut self.connection.body,
            vec![0; if is_paged { 1 } else { 4_096 }],
        );
        let read = body.read(&mut piece)?;
        piece.truncate(read);
        let mut more = |count: usize| {
            let from = piece.len();
            piece.resize(from + count, 0);
            body.read_exact(&mut piece[from..]).map(|()| {
                piece[from..]
                    .iter()
                    .map(|byte| usize::from(*byte))
                    .sum::<usize>()
            })
        };
        if is_paged && read > 0 {
            more(PAGE_HEAD - 2)?;
            let segments = more(1)?;
            let bytes = more(segments)?;
            more(bytes)?;
        }
        Ok(piece)
    }

    fn next_piece(&mut self) -> io::Result<Vec<u8>> {
        let (mut piece, clock) = (self.piece(), Clock::new());
        loop {
            let why = match piece {
                Ok(piece) if !piece.is_empty() || !self.is_radio() => return Ok(piece),
                Ok(_) => io::Error::other("the server closed the connection"),
                Err(error) => error,
            };
            let brought = self.position - std::mem::replace(&mut self.connected_at, self.position);
            self.tries = if brought >= GOOD_BYTES {
                0
            } else {
                self.tries + 1
            };
            if brought >= HISTORY as u64 {
                self.stalled = STALLED;
            } else if is_timeout(&why) && clock.now().since(self.began) < LUMP + self.stalled {
                self.stalled = MOST_STALLED.min(2 * self.stalled);
            }
            // These begin with a header, and their decoder has to begin anew.
            let needs_header = [b"RIFF", b"fLaC", b"\x1A\x45\xDF\xA3"]
                .iter()
                .any(|magic| self.head.starts_with(*magic));
            if self.tries > TRIES
                || self.is_endless() && needs_header
                || !(self.listener)(News::Broken(why.to_string(), self.tries))
            {
                return Err(io::Error::other(why));
            }
            thread::rest(Duration::from_millis(62) * ((1 << self.tries) - 1));
            self.began = clock.now();
            piece = self.reconnect().inspect(|_| self.began = clock.now());
        }
    }

    /// Connects again; the first piece that is new.
    fn reconnect(&mut self) -> io::Result<Vec<u8>> {
        let from = if self.is_endless() { 0 } else { self.position };
        let again = Connection::open(&self.address, from, self.stalled, &self.listener)
            .map_err(io::Error::other)?;
        if again.kind != self.connection.kind {
            self.tries = TRIES;
            return Err(io::Error::other(
                "the server changed the stream's content type",
            ));
        }
        self.connection.body = again.body;
        if !self.is_endless() {
            let known = if again.is_partial { 0 } else { from };
            io::copy(
                &mut (&mut self.connection.body).take(known),
                &mut io::sink(),
            )?;
            return self.piece();
        }
        let clock = Clock::new();
        let until = clock.now() + BURST;
        let (mut new, mut at) = (Vec::new(), None);
        loop {
            match self.piece()? {
                piece if piece.is_empty() => return Err(ErrorKind::UnexpectedEof.into()),
                piece => new.extend(piece),
            }
            if self.is_paged() {
                // Headers have no granule position.
                let is_header = new[14..18] == self.serial
                    && [[0; 8], [0xFF; 8]].iter().any(|none| new[6..14] == *none);
                if is_header || self.find(&new[..PAGE_HEAD]).is_some() && clock.now() < until {
                    new.clear();
                }
            } else if at.is_none() && new.len() < SOUGHT {
                continue;
            } else if let Some(from) = at
                .or_else(|| self.find(&new[..SOUGHT]))
                .filter(|_| clock.now() < until)
            {
                let same = new
                    .iter()
                    .zip(&self.history[from..])
                    .take_while(|(new, old)| new == old)
                    .count();
                new.drain(..same);
                at = Some(from + same);
            }
            if !new.is_empty() {
                return Ok(new);
            }
        }
    }

    fn find(&self, bytes: &[u8]) -> Option<usize> {
        self.history
            .windows(bytes.len())
            .rposition(|old| old == bytes)
    }
}

impl Read for Stream {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.unread.position() == self.unread.get_ref().len() as u64 {
            let piece = self.next_piece()?;
            self.position += piece.len() as u64;
            if self.history.len() + piece.len() > 2 * HISTORY {
                self.history.drain(..self.history.len() - HISTORY);
            }
            self.history.extend(&piece);
            self.serial = piece.get(14..18).unwrap_or_default().to_vec();
            self.unread = Cursor::new(piece);
        }
        self.unread.read(out)
    }
}
