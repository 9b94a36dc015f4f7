//! Encoding of an HTTP address as a single track, across playlists, reconnections and title changes.
//!
//! The entries of a playlist play in order, so each entry is also a fallback for the one before it. A radio stream that has played once is
//! retried forever.

use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::{Receiver, SendError, Sender, bounded};

use super::{Encoded, Encoding};
use crate::sources::radio::{self, Listener, News, RadioError, Stream, Tuner};
use lanradio_media::source::{Source, SourceError, Tags};
use lanradio_media::track_encoder::TrackEncoder;
use lanradio_sys::clock::Clock;
use lanradio_sys::thread;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, TrackId};

/// Frames that are gathered at first, and whenever they have run out: 4 s, in which a stall is noticed and mended.
const CUSHION: u64 = 200;
/// How soon a radio is tried again from its first address.
const RETRY: Duration = Duration::from_secs(1);
/// A connection that could not be made again at so many tries is told of.
const TOLD_AFTER: u32 = 4;

type Sent = Result<(), SendError<Encoded>>;

/// Why a stream was not played, or not to its end.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error(transparent)]
    Radio(#[from] RadioError),
    #[error(
        "this is a web page, not a stream; look on the page for a link to the stream, or to an M3U or PLS playlist"
    )]
    WebPage,
    #[error(transparent)]
    Source(#[from] SourceError),
}

impl Failure {
    /// True if the server could not be reached, and is worth waiting for.
    fn is_transient(&self) -> bool {
        match self {
            Failure::Radio(error) => error.is_transient(),
            // The connection broke before the format was known, and could not be made again.
            Failure::Source(SourceError::Unreadable(error)) => {
                RadioError::behind(error).is_some_and(RadioError::is_transient)
            }
            Failure::WebPage | Failure::Source(_) => false,
        }
    }
}

struct Reception<'a> {
    track: TrackId,
    encoding: Encoding,
    to: &'a Sender<Encoded>,
    titles: Receiver<(String, String)>,
    encoder: Option<TrackEncoder>,
    /// The cushion, until it is full.
    held: Vec<Encoded>,
    cushion: Cushion,
    frames: u64,
}

/// Says when frames are handed over. Without a new cushion, each small delay after an outage would be a gap.
#[derive(Default)]
struct Cushion {
    gathered: u64,
    /// When those that were handed over have been played, at the earliest.
    lasts_until: Instant,
}

impl Cushion {
    /// A frame has come: whether it is handed over, with all before it.
    fn handle_frame(&mut self, now: Instant) -> bool {
        self.gathered += 1;
        let is_enough = now < self.lasts_until || self.gathered >= CUSHION;
        if is_enough {
            let frames = std::mem::take(&mut self.gathered);
            self.lasts_until = self.lasts_until.max(now) + FRAME * frames as u32;
        }
        is_enough
    }
}

pub(super) fn encode(
    track: TrackId,
    address: &str,
    encoding: Encoding,
    to: &Sender<Encoded>,
) -> Sent {
    let name = radio::shown(address);
    let problem = move |why: &str, skipped| Encoded::Problem {
        text: format!("{name}: {why}"),
        skipped,
    };
    let ((title_to, titles), teller, broken) = (bounded(1), to.clone(), problem.clone());
    let untaken = titles.clone();
    let listener: Listener = Arc::new(move |news| match news {
        News::Title(title, artist) => {
            // A new connection begins with seconds that were heard, and with their titles.
            let _outdated = untaken.try_recv();
            title_to.try_send((title, artist)).is_ok()
        }
        News::Broken(why, TOLD_AFTER) => teller
            .send(broken(&format!("{why}; trying again"), false))
            .is_ok(),
        News::Broken(..) => teller.send(Encoded::Waiting).is_ok(),
    });
    let begins = Encoded::Track {
        id: track,
        title: String::new(),
        artist: String::new(),
        album: String::new(),
        cover: None,
    };
    let mut reception = Reception {
        track,
        encoding,
        to,
        titles,
        encoder: None,
        held: vec![begins],
        cushion: Cushion::default(),
        frames: 0,
    };
    let (mut is_radio, mut is_told, mut failure) = (false, false, None);
    loop {
        for stream in Tuner::new(address, Arc::clone(&listener)) {
            let kind = stream.as_ref().map_or((false, false), |stream| {
                (stream.is_endless(), stream.is_radio())
            });
            let before = reception.frames;
            let why = match stream.map_err(Failure::from).and_then(open) {
                Ok((source, name)) => reception.receive(source, name, kind.0)?,
                Err(why) => Some(why),
            };
            is_radio |= reception.frames > before && (kind.1 || kind.0 && why.is_some());
            failure = why.or(failure);
            to.send(Encoded::Waiting)?;
        }
        // After a power cut, the router takes longer than this computer.
        let is_awaited = encoding.has_fallback && reception.frames == 0;
        match failure.take_if(|why| is_awaited && why.is_transient()) {
            Some(why) if !std::mem::replace(&mut is_told, true) => {
                to.send(Encoded::Endless)?;
                to.send(problem(&format!("{why}; trying again"), false))?;
            }
            None if !is_radio => break,
            _ => {}
        }
        thread::rest(RETRY);
        to.send(Encoded::Waiting)?;
    }
    reception.finish()?;
    match (reception.frames, failure) {
        (frames, Some(why)) => to.send(problem(&why.to_string(), frames == 0))?,
        (0, None) => to.send(problem("no audio found at this address", true))?,
        (_, None) => {}
    }
    to.send(Encoded::End)
}

fn open(stream: Stream) -> Result<(Source, String), Failure> {
    let (name, is_page) = (stream.name(), stream.is_page());
    match Source::from_reader(Box::new(stream), &name) {
        Ok(source) => Ok((source, name)),
        Err(_) if is_page => Err(Failure::WebPage),
        Err(error) => Err(error.into()),
    }
}

impl Reception<'_> {
    /// Encodes a stream to its end; says why that came early, if it did.
    fn receive(
        &mut self,
        mut source: Source,
        name: String,
        is_endless: bool,
    ) -> Result<Option<Failure>, SendError<Encoded>> {
        if is_endless {
            self.to.send(Encoded::Endless)?;
        }
        if self.encoding.levels {
            source.even_out(|| None);
        }
        let mut encoder = match self.encoder.take() {
            Some(mut encoder) => {
                encoder.follow(source);
                encoder
            }
            None => match TrackEncoder::new(source, self.encoding.config) {
                Ok(encoder) => encoder,
                Err(error) => return Ok(Some(error.into())),
            },
        };
        let mut told = None;
        let end = loop {
            let tagged = (told.as_ref() != Some(encoder.tags()))
                .then(|| told.insert(encoder.tags().clone()).clone());
            let tagged = tagged.map(|Tags { title, artist }| {
                (
                    title.unwrap_or_else(|| name.clone()),
                    artist.unwrap_or_default(),
                )
            });
            if let Some((title, artist)) = self.titles.try_iter().last().or(tagged) {
                self.to.send(Encoded::Title(super::Title {
                    track: self.track,
                    frame: self.frames,
                    title,
                    artist,
                }))?;
            }
            match encoder.next_full_packet() {
                Ok(Some(packet)) => self.send(packet)?,
                end => break end.err().map(Failure::from),
            }
        };
        self.encoder = Some(encoder);
        Ok(end)
    }

    fn send(&mut self, packet: &[u8]) -> Sent {
        self.frames += 1;
        self.held.push(Encoded::Packet(packet.into()));
        if self.cushion.handle_frame(Clock::new().now()) {
            self.held.drain(..).try_for_each(|held| self.to.send(held))
        } else {
            Ok(())
        }
    }

    fn finish(&mut self) -> Sent {
        let mut encoder = self.encoder.take();
        while let Some(Ok(Some(packet))) = encoder.as_mut().map(TrackEncoder::next_packet) {
            self.send(packet)?;
        }
        if self.frames == 0 {
            Ok(())
        } else {
            self.held
                .drain(..)
                .chain([Encoded::TrackEnd])
                .try_for_each(|held| self.to.send(held))
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;

    #[test]
    fn only_an_unreachable_server_is_waited_for_whatever_the_message_says() {
        let refused = || RadioError::from(io::Error::from(io::ErrorKind::ConnectionRefused));
        // As a stream reports it when its last attempt to reconnect has failed.
        let unreadable =
            |cause: io::Error| Failure::from(SourceError::Unreadable(io::Error::other(cause)));
        assert!(Failure::from(refused()).is_transient());
        assert!(unreadable(io::Error::other(refused())).is_transient());
        for lasting in [
            Failure::from(RadioError::Rejected(404)),
            Failure::from(RadioError::BadPlaylist(refused().to_string())),
            Failure::from(SourceError::Empty),
            Failure::WebPage,
            unreadable(io::Error::other(RadioError::Rejected(403))),
            unreadable(io::Error::other(refused().to_string())),
        ] {
            assert!(!lasting.is_transient(), "{lasting:?}");
        }
    }

    #[test]
    fn the_cushion_is_gathered_again_only_when_it_has_run_out() {
        let mut cushion = Cushion::default();
        let mut held_of = |slots: std::ops::Range<u32>| {
            slots
                .filter(|slot| !cushion.handle_frame(Instant::default() + FRAME * *slot))
                .count()
        };
        // Outages of 3 s and of 2 s, which the server does not make up for.
        let held = [0..1_000, 1_150..2_000, 2_100..3_000].map(&mut held_of);
        assert_eq!(held, [199, 0, 199]);
    }
}
