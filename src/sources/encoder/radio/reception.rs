//! Encoding of successive streams into one track, with their titles.
//!
//! A radio without sound is read on, but its frames are dropped. So the station stalls, as it does when the connection breaks.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crossbeam_channel::{Receiver, SendError, Sender};

use super::dead_air::{DEAD_AFTER_S, DeadAir};
use super::reserve::Reserve;
use crate::sources::encoder::{Encoded, Encoding, Title};
use crate::sources::radio::{Label, title};
use lanradio_media::source::{Source, SourceError, Tags};
use lanradio_media::track_encoder::TrackEncoder;
use lanradio_sys::clock::Clock;
use lanradio_wire::TrackId;

/// The track of one address.
pub(super) struct Reception<'a> {
    track: TrackId,
    /// The address, as messages show it.
    address: &'a str,
    encoding: Encoding,
    to: &'a Sender<Encoded>,
    /// The latest label of the current stream.
    labels: Receiver<Label>,
    encoder: Option<TrackEncoder>,
    /// Messages that are held back until the reserve is full.
    held: Vec<Encoded>,
    reserve: Reserve,
    /// The current source feeds it.
    dead_air: Arc<Mutex<DeadAir>>,
    /// True while frames are dropped for lack of sound.
    is_dead: bool,
    frames: u64,
}

/// Chooses the title to show: the latest song from ICY metadata or the tags, or else the stream's name.
struct Titles {
    label: Label,
    tags: Tags,
    song: Tags,
    /// The artist to show with the name.
    artist: String,
    shown: Option<(String, String)>,
}

impl<'a> Reception<'a> {
    pub(super) fn new(
        track: TrackId,
        address: &'a str,
        encoding: Encoding,
        to: &'a Sender<Encoded>,
        labels: Receiver<Label>,
    ) -> Reception<'a> {
        let track_start = Encoded::Track {
            id: track,
            title: String::new(),
            artist: String::new(),
            album: String::new(),
            artwork: None,
        };
        Reception {
            track,
            address,
            encoding,
            to,
            labels,
            encoder: None,
            held: vec![track_start],
            reserve: Reserve::default(),
            dead_air: Arc::default(),
            is_dead: false,
            frames: 0,
        }
    }

    /// The number of frames so far.
    pub(super) fn frames(&self) -> u64 {
        self.frames
    }

    /// Encodes a stream to its end, and returns the error that ended it early. `name` and `artist` are shown while it names no song.
    /// Silence is a failure only while the stream `is_live`.
    pub(super) fn receive(
        &mut self,
        mut source: Source,
        name: String,
        artist: &str,
        is_live: impl Fn() -> bool,
    ) -> Result<Option<SourceError>, SendError<Encoded>> {
        let dead_air = Arc::clone(&self.dead_air);
        source.set_tap(move |samples| lock(&dead_air).handle_samples(samples));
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
                Err(error) => return Ok(Some(error)),
            },
        };
        let mut titles = Titles::new(name, artist);
        let error = loop {
            if let Some((title, artist)) =
                titles.update(encoder.tags(), self.labels.try_recv().ok())
            {
                self.to.send(Encoded::Title(Title {
                    track: self.track,
                    frame: self.frames,
                    title,
                    artist,
                }))?;
            }
            match encoder.next_full_packet() {
                Ok(Some(_)) if is_live() && lock(&self.dead_air).is_dead() => self.drop_frame()?,
                Ok(Some(packet)) => self.send(packet)?,
                end => break end.err(),
            }
        };
        self.encoder = Some(encoder);
        Ok(error)
    }

    /// Sends the rest of the track, if it has any frames.
    pub(super) fn finish(&mut self) -> Result<(), SendError<Encoded>> {
        let mut encoder = self.encoder.take();
        while let Some(Ok(Some(packet))) = encoder.as_mut().map(TrackEncoder::next_packet) {
            self.send(packet)?;
        }
        if self.frames > 0 {
            self.held.push(Encoded::TrackEnd);
            self.release()?;
        }
        Ok(())
    }

    /// Reports dead air once. The later messages fail once the receiver is gone, so that the thread ends.
    fn drop_frame(&mut self) -> Result<(), SendError<Encoded>> {
        if std::mem::replace(&mut self.is_dead, true) {
            return self.to.send(Encoded::Waiting);
        }
        let text = format!(
            "{}: the radio has sent no sound for {DEAD_AFTER_S} s; waiting for it to return",
            self.address
        );
        self.to.send(Encoded::Problem {
            text,
            skipped: false,
        })
    }

    fn send(&mut self, packet: &[u8]) -> Result<(), SendError<Encoded>> {
        self.is_dead = false;
        self.frames += 1;
        self.held.push(Encoded::Packet(packet.into()));
        if self.reserve.handle_frame(Clock::new().now()) {
            self.release()?;
        }
        Ok(())
    }

    fn release(&mut self) -> Result<(), SendError<Encoded>> {
        self.held.drain(..).try_for_each(|held| self.to.send(held))
    }
}

impl Titles {
    fn new(name: String, artist: &str) -> Titles {
        Titles {
            label: Label {
                name,
                song: Tags::default(),
            },
            tags: Tags::default(),
            song: Tags::default(),
            artist: artist.to_owned(),
            shown: None,
        }
    }

    /// Takes the decoder's current tags and any new label. Returns the title and the artist if they have changed.
    fn update(&mut self, tags: &Tags, label: Option<Label>) -> Option<(String, String)> {
        if *tags != self.tags {
            self.tags.clone_from(tags);
            self.song = Tags {
                title: tags.title.as_deref().and_then(title::tidy),
                artist: tags.artist.as_deref().and_then(title::tidy),
            };
        } else if label.is_none() && self.shown.is_some() {
            return None;
        }
        if let Some(label) = label {
            if label.song != self.label.song {
                self.song.clone_from(&label.song);
            }
            self.label = label;
        }
        let shown = match self.song.clone() {
            Tags {
                title: Some(title),
                artist,
            } => (title, artist.unwrap_or_default()),
            Tags {
                title: None,
                artist,
            } => (
                self.label.name.clone(),
                artist.unwrap_or_else(|| self.artist.clone()),
            ),
        };
        (self.shown.as_ref() != Some(&shown)).then(|| self.shown.insert(shown).clone())
    }
}

fn lock(dead_air: &Mutex<DeadAir>) -> MutexGuard<'_, DeadAir> {
    dead_air.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn song(title: &str) -> Tags {
        Tags {
            title: (!title.is_empty()).then(|| title.to_owned()),
            artist: None,
        }
    }

    #[test]
    fn latest_song_is_shown_and_otherwise_the_name() {
        let mut titles = Titles::new("FM".into(), "");
        // Each row has the title in the tags, an optional label, and the new title if it changes.
        for (tag, label, expected) in [
            ("", None, Some("FM")),
            ("", Some(("FM", "")), None),
            ("", Some(("FM", "One")), Some("One")),
            ("", Some(("FM", "")), Some("FM")),
            ("A &amp; B", None, Some("A & B")),
            ("A &amp; B", Some(("Mirror", "")), None),
            ("", None, Some("Mirror")),
            ("Jingle", Some(("Mirror", "Two")), Some("Two")),
            ("Jingle", None, None),
        ] {
            let label = label.map(|(name, title)| Label {
                name: name.into(),
                song: song(title),
            });
            let shown = titles.update(&song(tag), label).map(|(title, _)| title);
            assert_eq!(shown.as_deref(), expected);
        }
    }
}
