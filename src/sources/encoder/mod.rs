//! Encoder threads, which turn files into frames ahead of real time.
//!
//! Each thread encodes one continuous sound. Consecutive files are encoded as if they were one, so that there is no gap between them: at
//! the end of a file the encoder asks what comes next, and only then finishes the track. It also produces the frames that two adjacent
//! tracks need if one is played without the other (see `wire::apart`), and the frames that join the last track of a loop to the first.
//!
//! Packets pass through a bounded channel one at a time. A full channel blocks the encoder, so the owner of the tracks decides how far
//! ahead it runs.
//!
//! A song of the library is encoded on the computer that has its file: `remote` requests that, and `hosting` serves the request.

pub(crate) mod album_level;
pub(crate) mod hosting;
mod opening;
mod radio;
mod remote;
mod surveys;

use std::path::Path;

use crossbeam_channel::{Receiver, SendError, Sender, TryRecvError, bounded};
use serde::{Deserialize, Serialize};

use crate::base::address::{address_of, shown};
use crate::sources::album::centi_db;
use crate::sources::files::names::text_of;
use crate::sources::item::{Item, Located};
use lanradio_core::station::queue::{Gains, Label};
use lanradio_media::opus::EncoderConfig;
use lanradio_media::picture::Picture;
use lanradio_media::source::Source;
use lanradio_media::source_error::SourceError;
use lanradio_media::track_encoder::TrackEncoder;
use lanradio_sys::shares::WatchedFile;
use lanradio_sys::{terminal, thread};
use lanradio_wire::apart::Apart;
use lanradio_wire::control::MAX_TEXT_BYTES;
use lanradio_wire::{TrackId, clip};
use opening::Opened;
pub(crate) use opening::{can_open, open, open_item, open_whole};

/// The capacity of an encoder's channel: 20 s, so that a sender that wakes every 20 ms never stalls the encoder.
const CHANNEL_PACKETS: usize = 1_000;

/// Encoder settings.
#[derive(Clone, Copy, Debug, Default)]
pub struct Encoding {
    /// Bitrate and effort.
    pub config: EncoderConfig,
    /// Whether to normalise the loudness of all tracks.
    pub levels: bool,
    /// Whether fallback music can play meanwhile, so that an unreachable server is waited for.
    pub has_fallback: bool,
}

/// The title that a radio plays, starting at one frame of its track.
#[derive(Debug)]
pub struct Title {
    pub(crate) track: TrackId,
    pub(crate) frame: u64,
    pub(crate) title: String,
    pub(crate) artist: String,
}

/// The answer to `Encoded::Read`: what to encode after the current file.
#[derive(Debug)]
pub enum Next {
    /// Continue with this track and item.
    File(TrackId, Item),
    /// The loop restarts with this track, which was encoded from this item.
    Lap(TrackId, Item),
    /// Nothing follows.
    End,
}

/// A message from an encoder thread.
///
/// A hosted encoder's messages cross the network, so the order of the variants and their fields is part of the library's protocol. The
/// variants that are never sent must come last.
#[derive(Debug, Serialize, Deserialize)]
pub enum Encoded {
    /// A new track begins.
    Track {
        /// The track's id.
        id: TrackId,
        /// Its title, or else the file's name.
        title: String,
        /// Its artist, which may be empty.
        artist: String,
        /// Its album, which may be empty.
        album: String,
        /// Its artwork.
        #[serde(skip)]
        artwork: Option<Picture>,
    },
    /// The next frame of the current track.
    Packet(Box<[u8]>),
    /// The frames that the previous track and this one need if either is played without the other.
    Apart([TrackId; 2], Apart),
    /// The frames that join this track, the last of a loop, to the first.
    Lap([TrackId; 2], Apart),
    /// The current track has these gains, and its file has this album gain tag, in hundredths of a dB.
    Levelled(Gains, Option<i16>),
    /// The file has been read to its end, and the encoder waits for [`Next`].
    Read,
    /// The track has no more frames.
    TrackEnd,
    /// A file cannot be opened, for this reason. It may become available later.
    Unopened(String),
    /// The rest of a file did not arrive from its computer or its share, for this reason. It may become available later.
    Lost(String),
    /// A file was not played, or not to its end.
    Problem {
        /// The message for the user: the file, the problem and a remedy.
        text: String,
        /// True if none of the file was played.
        skipped: bool,
    },
    /// The encoder has finished. This is its last message.
    End,
    /// The next song is on another computer than the last one, and needs a new encoder. This is the last message.
    #[serde(skip)]
    Declined,
    /// The computer that was encoding the current track has failed, so the song needs a new encoder. This is the last message.
    #[serde(skip)]
    Interrupted,
    /// The track's title has changed.
    #[serde(skip)]
    Title(Title),
    /// The track is a radio, so nothing should wait for its end.
    #[serde(skip)]
    Endless,
    /// There is no audio for now. Sending this lets the encoder notice that its receiver is gone.
    #[serde(skip)]
    Waiting,
}

/// The handle of an encoder thread. The thread ends when the handle is dropped.
#[derive(Debug)]
pub struct Encoder {
    encoded: Receiver<Encoded>,
    next: Sender<Next>,
    /// The message that [`Encoder::poll_opened`] has looked at.
    peeked: Option<Encoded>,
    /// The content of the latest [`Encoded::Levelled`], until it is taken.
    pub(crate) levelled: Option<(Gains, Option<i16>)>,
}

impl Encoder {
    /// Starts encoding a file or an address. `-` is standard input.
    ///
    /// # Errors
    /// If the thread cannot be started.
    pub fn start(
        track: TrackId,
        item: Item,
        encoding: Encoding,
    ) -> Result<Encoder, thread::ThreadError> {
        let (to, encoded) = bounded(CHANNEL_PACKETS);
        let (next, answers) = bounded(1);
        thread::spawn("encoder", move || {
            // A send fails only when the handle has been dropped, and then nothing is left to do.
            let _: Result<(), SendError<Encoded>> = match address_of(&item.path) {
                Some(_) => radio::encode(track, &item, encoding, &to),
                None => encode(track, item, encoding, &answers, &to),
            };
        })?;
        Ok(Encoder::from_channels(encoded, next))
    }

    /// The handle of an encoder that is at the other end of these channels.
    pub(crate) fn from_channels(encoded: Receiver<Encoded>, next: Sender<Next>) -> Encoder {
        Encoder {
            encoded,
            next,
            peeked: None,
            levelled: None,
        }
    }

    /// The encoder's messages. If the channel is closed before a last message, such as [`Encoded::End`], the thread has panicked.
    pub fn encoded(&self) -> &Receiver<Encoded> {
        &self.encoded
    }

    /// Takes the next message, if there is one.
    pub(crate) fn try_recv(&mut self) -> Result<Encoded, TryRecvError> {
        let encoded = self
            .peeked
            .take()
            .map_or_else(|| self.encoded.try_recv(), Ok)?;
        if let Encoded::Levelled(gains, tagged_cdb) = encoded {
            self.levelled = Some((gains, tagged_cdb));
        }
        Ok(encoded)
    }

    /// Whether a new encoder has opened its address, or why it cannot; `None` while it is trying. This consumes no sound.
    pub(crate) fn poll_opened(&mut self) -> Option<Result<(), String>> {
        match self.try_recv().ok()? {
            Encoded::Waiting | Encoded::Problem { skipped: false, .. } => None,
            Encoded::Problem { text, .. } | Encoded::Unopened(text) => Some(Err(text)),
            first => {
                self.peeked = Some(first);
                Some(Ok(()))
            }
        }
    }

    /// Answers [`Encoded::Read`].
    pub fn resume(&self, next: Next) {
        drop(self.next.try_send(next)); // the thread is waiting for this, unless it has panicked
    }
}

fn encode(
    mut track: TrackId,
    mut item: Item,
    encoding: Encoding,
    next: &Receiver<Next>,
    to: &Sender<Encoded>,
) -> Result<(), SendError<Encoded>> {
    let mut sound: Option<Sound> = None;
    loop {
        let skipped = |why: String| Encoded::Problem {
            text: format!("{}: {why}", name(&item.path)),
            skipped: true,
        };
        let opened = match opening::locate(&item) {
            Ok(Located::Remote(host, file)) => {
                let Some(sound) = sound else {
                    return remote::relay((host, file), (track, item), encoding, next, to);
                };
                sound.finish(to)?;
                return to.send(Encoded::Declined);
            }
            located => located.and_then(|located| encoding.open_located(located, &item)),
        };
        match (opened, &mut sound) {
            (Err(why), _) => to.send(Encoded::Unopened(format!("{}: {why}", name(&item.path))))?,
            (Ok(opened), Some(sound)) => {
                sound.append(Track::new(track, &item, &opened), opened.source, to)?
            }
            (Ok(opened), empty) => {
                let track = Track::new(track, &item, &opened);
                match TrackEncoder::new(opened.source, encoding.config) {
                    Ok(mut encoder) => {
                        if item.first_frame > 0 {
                            encoder.begin_with_silence();
                        }
                        let sound = empty.insert(Sound {
                            encoder,
                            track,
                            before: None,
                        });
                        sound.encode(to)?;
                    }
                    Err(error) => to.send(skipped(error.to_string()))?,
                }
            }
        }
        to.send(Encoded::Read)?;
        match (next.recv().unwrap_or(Next::End), sound.take()) {
            (Next::File(id, next), current) => {
                track = id;
                item = next;
                sound = current;
            }
            (Next::Lap(first, item), Some(sound)) => {
                let source = encoding.open(&item).ok().map(|opened| opened.source);
                sound.finish_lap(source, first, to)?;
                break;
            }
            (Next::End, Some(sound)) => {
                sound.finish(to)?;
                break;
            }
            (_, None) => break,
        }
    }
    to.send(Encoded::End)
}

/// The continuous sound of consecutive files.
struct Sound {
    encoder: TrackEncoder,
    track: Track,
    /// The previous track, unless it had no frames.
    before: Option<TrackId>,
}

struct Track {
    /// The name of its file in messages.
    name: String,
    id: TrackId,
    title: String,
    artist: String,
    album: String,
    artwork: Option<Picture>,
    file: Option<WatchedFile>,
    first_gain_cdb: Option<i16>,
    /// The number of packets sent so far.
    frames: u64,
}

impl Track {
    fn new(id: TrackId, item: &Item, opened: &Opened) -> Track {
        let label = label_of(item, &item.path, &opened.source);
        let listed_album = item.lookup.as_ref().and_then(|lookup| lookup.0.album());
        Track {
            name: name(&item.path),
            id,
            title: label.title.into(),
            artist: label.artist.into(),
            album: listed_album.unwrap_or_else(|| label.album.into()),
            artwork: opening::artwork_of(item, &opened.source),
            file: opened.file.clone(),
            first_gain_cdb: opened.source.gain_db().map(centi_db),
            frames: 0,
        }
    }

    /// The message for a file whose disk or share has failed while it was read. The decoder's error would blame the file.
    fn loss(&self) -> Option<Encoded> {
        let is_lost = self.file.as_ref().is_some_and(WatchedFile::is_lost);
        let why = "its computer, disk or share does not respond";
        is_lost.then(|| Encoded::Lost(format!("{}: {why}", self.name)))
    }

    /// A problem that does not keep the track from playing.
    fn problem(&self, why: &str) -> Encoded {
        Encoded::Problem {
            text: format!("{}: {why}", self.name),
            skipped: false,
        }
    }
}

impl Sound {
    fn append(
        &mut self,
        track: Track,
        source: Source,
        to: &Sender<Encoded>,
    ) -> Result<(), SendError<Encoded>> {
        to.send(Encoded::TrackEnd)?;
        self.encoder.follow(source);
        let before = std::mem::replace(&mut self.track, track);
        self.before = (before.frames > 0).then_some(before.id);
        self.encode(to)
    }

    /// Encodes all frames that do not depend on what follows this file.
    fn encode(&mut self, to: &Sender<Encoded>) -> Result<(), SendError<Encoded>> {
        while self.send(TrackEncoder::next_full_packet, to)? {}
        let source = self.encoder.source();
        let last_cdb = source.gain_db().map(centi_db);
        let Some((first_cdb, last_cdb)) = self.track.first_gain_cdb.zip(last_cdb) else {
            return Ok(());
        };
        let tagged_cdb = source.album_gain_db().map(centi_db);
        to.send(Encoded::Levelled(
            Gains {
                first_cdb,
                last_cdb,
            },
            tagged_cdb,
        ))
    }

    /// Ends the last track of a loop, and joins it to the `first` track, whose audio is `source`.
    fn finish_lap(
        self,
        source: Option<Source>,
        first: TrackId,
        to: &Sender<Encoded>,
    ) -> Result<(), SendError<Encoded>> {
        let Some(source) = source.filter(|_| self.track.frames > 0) else {
            return self.finish(to);
        };
        match self.encoder.lap(source) {
            Ok(lap) => to.send(Encoded::Lap([self.track.id, first], lap))?,
            Err(error) => to.send(self.track.problem(&error.to_string()))?,
        }
        to.send(Encoded::TrackEnd)
    }

    /// Flushes the encoder and ends the track, because nothing follows this file.
    fn finish(mut self, to: &Sender<Encoded>) -> Result<(), SendError<Encoded>> {
        while self.send(TrackEncoder::next_packet, to)? {}
        to.send(Encoded::TrackEnd)
    }

    /// Sends the next packet. Returns false at the end.
    fn send(
        &mut self,
        next: fn(&mut TrackEncoder) -> Result<Option<&[u8]>, SourceError>,
        to: &Sender<Encoded>,
    ) -> Result<bool, SendError<Encoded>> {
        let track = &mut self.track;
        crate::base::debug::encoded(track.frames);
        match next(&mut self.encoder) {
            Ok(Some(packet)) => {
                if track.frames == 0 {
                    to.send(Encoded::Track {
                        id: track.id,
                        title: track.title.clone(),
                        artist: track.artist.clone(),
                        album: track.album.clone(),
                        artwork: track.artwork.take(),
                    })?;
                }
                track.frames += 1;
                to.send(Encoded::Packet(packet.into()))?;
                match (self.encoder.take_apart(), self.before) {
                    (Ok(Some(apart)), Some(before)) => {
                        to.send(Encoded::Apart([before, track.id], apart))?;
                    }
                    (Ok(_), _) => {}
                    (Err(error), _) => to.send(track.problem(&error.to_string()))?,
                }
            }
            // A decoder may take a failed read for the end of its file.
            Ok(None) => {
                track.loss().map(|loss| to.send(loss)).transpose()?;
                return Ok(false);
            }
            Err(error) => {
                let damage = || track.problem(&format!("{error}; it will play up to that point"));
                to.send(track.loss().unwrap_or_else(damage))?
            }
        }
        Ok(true)
    }
}

/// The title, artist and album of an item, from its tags and its list. Without either, the title comes from `file_name`.
pub(super) fn label_of(item: &Item, file_name: &Path, source: &Source) -> Label {
    let tags = source.all_tags();
    let choose = |tagged: &Option<String>, listed: Option<&str>| {
        let (tagged, listed) = (tagged.clone(), listed.map(terminal::sanitize));
        // A cue sheet or the library knows the title of a track, whereas the tags may describe a whole album.
        if item.part.is_some() || item.lookup.is_some() {
            listed.or(tagged)
        } else {
            tagged.or(listed)
        }
    };
    let title = choose(&tags.names.title, item.title.as_deref());
    let artist = choose(&tags.names.artist, item.artist.as_deref());
    let album = item.part.as_ref().and_then(|part| part.album.as_deref());
    Label {
        album: choose(&tags.album, album).unwrap_or_default().into(),
        ..Label::new(
            &title.unwrap_or_else(|| stem(file_name)),
            &artist.unwrap_or_default(),
        )
    }
}

pub(crate) fn is_stdin(file: &Path) -> bool {
    file == Path::new("-")
}

/// The name of a file or address in messages.
pub(crate) fn name(file: &Path) -> String {
    if is_stdin(file) {
        "stdin".into()
    } else {
        address_of(file).map_or_else(|| terminal::sanitize(&text_of(file)), shown)
    }
}

/// The title of music without tags: the file's name without its extension.
pub(super) fn stem(file: &Path) -> String {
    if is_stdin(file) {
        return "stream".into();
    }
    let name = text_of(file.file_name().unwrap_or_default());
    let stem = Path::new(&name).file_stem().unwrap_or_default();
    let clean = terminal::sanitize(&stem.to_string_lossy());
    clip(&clean, MAX_TEXT_BYTES).to_owned()
}
