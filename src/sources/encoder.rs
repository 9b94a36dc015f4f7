//! Encoder threads, which turn files into frames ahead of real time.
//!
//! Each thread encodes one continuous sound. Consecutive files are encoded as if they were one, so that there is no gap between them: at
//! the end of a file the encoder asks what comes next, and only then finishes the track. It also produces the frames that two adjacent
//! tracks need if one is played without the other (see `station::apart`), and the frames that join the last track of a loop to the first.
//!
//! Packets pass through a bounded channel one at a time. A full channel blocks the encoder, so the owner of the tracks decides how far
//! ahead it runs.

mod radio;
mod remote;

use std::path::Path;
use std::time::Duration;

use crossbeam_channel::{Receiver, SendError, Sender, bounded};

use crate::sources::ffmpeg::{self, OpenError, Trust};
use crate::sources::files::artwork;
use crate::sources::item::{Item, Located, Lookup, Stream};
use crate::sources::radio::{address_of, shown};
use lanradio_core::station::queue::Label;
use lanradio_media::opus::EncoderConfig;
use lanradio_media::picture::Picture;
use lanradio_media::source::Source;
use lanradio_media::source_error::SourceError;
use lanradio_media::track_encoder::TrackEncoder;
use lanradio_sys::system::files;
use lanradio_sys::{terminal, thread};
use lanradio_wire::apart::Apart;
use lanradio_wire::control::MAX_TEXT_BYTES;
use lanradio_wire::{TrackId, clip};

/// Packets between an encoder and the tracks: 20 s, so that a sender that wakes every 20 ms never holds the encoder up.
const CHANNEL_PACKETS: usize = 1_000;

/// How sound is encoded.
#[derive(Clone, Copy, Debug, Default)]
pub struct Encoding {
    /// Bitrate and effort.
    pub config: EncoderConfig,
    /// All is brought to the same loudness.
    pub levels: bool,
    /// Something else can play, so a server that is not reached is waited for.
    pub has_fallback: bool,
}

/// What a radio plays from one of its frames on.
#[derive(Debug)]
pub struct Title {
    pub(crate) track: TrackId,
    pub(crate) frame: u64,
    pub(crate) title: String,
    pub(crate) artist: String,
}

/// What an encoder is to do when it has read a file.
#[derive(Debug)]
pub enum Next {
    /// Continue with this one.
    File(TrackId, Item),
    /// The loop begins again, with this track, which was made from this item.
    Lap(TrackId, Item),
    /// Nothing follows.
    End,
}

/// What an encoder says.
#[derive(Debug)]
pub enum Encoded {
    /// A new track begins.
    Track {
        /// Which.
        id: TrackId,
        /// Its title, else the file's name.
        title: String,
        /// Its artist, may be empty.
        artist: String,
        /// What it is a part of, may be empty.
        album: String,
        /// Its picture.
        cover: Option<Picture>,
    },
    /// Its next frame.
    Packet(Box<[u8]>),
    /// What the track before it and this one need to sound right one without the other.
    Apart([TrackId; 2], Apart),
    /// What leads from this track, the last one of a loop, into the first one.
    Lap([TrackId; 2], Apart),
    /// The track has another title.
    Title(Title),
    /// It is a radio: nobody is to wait for its end.
    Endless,
    /// Nothing comes for now. By saying so an encoder learns whether it is still wanted.
    Waiting,
    /// The file was read: what comes [`Next`]?
    Read,
    /// The track has no more frames.
    TrackEnd,
    /// A file cannot be opened, for this reason. It may be back later.
    Unopened(String),
    /// The rest of a file did not arrive from its computer, for this reason. It may be back later.
    Lost(String),
    /// A file was not played, or not to its end.
    Problem {
        /// What to tell the user: the file, what is wrong, what to do.
        text: String,
        /// Nothing of it was played.
        skipped: bool,
    },
    /// Nothing more will come.
    End,
}

/// A thread that encodes. It ends when this is dropped.
#[derive(Debug)]
pub struct Encoder {
    encoded: Receiver<Encoded>,
    next: Sender<Next>,
}

impl Encoder {
    /// Starts encoding a file, or what is at an address; `-` is standard input.
    ///
    /// # Errors
    /// If the thread cannot be started.
    pub fn start(
        track: TrackId,
        item: Item,
        encoding: Encoding,
    ) -> Result<Encoder, thread::ThreadError> {
        let (to, encoded) = bounded(CHANNEL_PACKETS);
        let (next, asked) = bounded(1);
        thread::spawn("encoder", move || {
            // The receiver is gone when the sender has stopped: nothing is left to do.
            let _: Result<(), SendError<Encoded>> = match address_of(&item.path) {
                Some(_) => radio::encode(track, &item, encoding, &to),
                None => encode((track, item), encoding, &asked, &to),
            };
        })?;
        Ok(Encoder::from_channels(encoded, next))
    }

    /// The handle of an encoder that is at the other end of these channels.
    pub(crate) fn from_channels(encoded: Receiver<Encoded>, next: Sender<Next>) -> Encoder {
        Encoder { encoded, next }
    }

    /// What it has to say. If the channel is closed before [`Encoded::End`], the thread has panicked.
    pub fn encoded(&self) -> &Receiver<Encoded> {
        &self.encoded
    }

    /// Answers [`Encoded::Read`].
    pub fn go_on(&self, next: Next) {
        drop(self.next.try_send(next)); // it waits for that, or has panicked
    }
}

fn encode(
    (mut track, mut item): (TrackId, Item),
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
        match (encoding.open(&item), &mut sound) {
            (Err(why), _) => to.send(Encoded::Unopened(format!("{}: {why}", name(&item.path))))?,
            (Ok(source), Some(sound)) => {
                sound.go_on(Track::new(track, &item, &source), source, to)?
            }
            (Ok(source), none) => {
                let track = Track::new(track, &item, &source);
                match TrackEncoder::new(source, encoding.config) {
                    Ok(encoder) => {
                        let before = None;
                        none.insert(Sound {
                            encoder,
                            track,
                            before,
                        })
                        .encode(to)?;
                    }
                    Err(error) => to.send(skipped(error.to_string()))?,
                }
            }
        }
        to.send(Encoded::Read)?;
        match (next.recv().unwrap_or(Next::End), sound.take()) {
            (Next::File(id, next), still) => (track, item, sound) = (id, next, still),
            (Next::Lap(first, item), Some(sound)) => {
                sound.go_round(encoding.open(&item).ok(), first, to)?;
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

/// Files that follow each other, and the one of them that is being encoded.
struct Sound {
    encoder: TrackEncoder,
    track: Track,
    /// The track before it.
    before: Option<TrackId>,
}

struct Track {
    /// What messages call its file.
    name: String,
    id: TrackId,
    title: String,
    artist: String,
    album: String,
    cover: Option<Picture>,
    lookup: Option<Lookup>,
    /// Packets of it that were sent.
    frames: u64,
}

impl Track {
    fn new(id: TrackId, item: &Item, source: &Source) -> Track {
        let label = label_of(item, &item.path, source);
        let has_folder = !item.is_upload && !is_stdin(&item.path);
        let beside = || match &item.lookup {
            Some(lookup) => lookup.0.cover(),
            None => artwork::beside(Some(&item.path).filter(|_| has_folder)?),
        };
        let listed_album = (item.lookup.as_ref()).and_then(|lookup| lookup.0.album());
        Track {
            name: name(&item.path),
            id,
            title: label.title.into(),
            artist: label.artist.into(),
            album: listed_album.unwrap_or_else(|| label.album.into()),
            cover: source.artwork().or_else(beside),
            lookup: item.lookup.clone(),
            frames: 0,
        }
    }

    /// Something is wrong, and it is played all the same.
    fn problem(&self, why: &str) -> Encoded {
        Encoded::Problem {
            text: format!("{}: {why}", self.name),
            skipped: false,
        }
    }
}

impl Sound {
    fn go_on(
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

    /// All that does not depend on what comes after this file.
    fn encode(&mut self, to: &Sender<Encoded>) -> Result<(), SendError<Encoded>> {
        while self.send(TrackEncoder::next_full_packet, to)? {}
        Ok(())
    }

    /// After this file the list begins again, with `source`.
    fn go_round(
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

    /// Nothing comes after this file.
    fn finish(mut self, to: &Sender<Encoded>) -> Result<(), SendError<Encoded>> {
        while self.send(TrackEncoder::next_packet, to)? {}
        to.send(Encoded::TrackEnd)
    }

    /// Sends the next packet; `false` at the end.
    fn send(
        &mut self,
        next: fn(&mut TrackEncoder) -> Result<Option<&[u8]>, SourceError>,
        to: &Sender<Encoded>,
    ) -> Result<bool, SendError<Encoded>> {
        let track = &mut self.track;
        crate::debug::encoded(track.frames);
        match next(&mut self.encoder) {
            Ok(Some(packet)) => {
                if track.frames == 0 {
                    to.send(Encoded::Track {
                        id: track.id,
                        title: track.title.clone(),
                        artist: track.artist.clone(),
                        album: track.album.clone(),
                        cover: track.cover.take(),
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
            Ok(None) => return Ok(false),
            Err(error) if (track.lookup.as_ref()).is_some_and(|lookup| lookup.0.is_lost()) => {
                to.send(Encoded::Lost(format!("{}: {error}", track.name)))?
            }
            Err(error) => {
                to.send(track.problem(&format!("{error}; it will play up to that point")))?
            }
        }
        Ok(true)
    }
}

impl Encoding {
    fn open(self, item: &Item) -> Result<Source, String> {
        match locate(item)? {
            Located::File(file) => self.open_file(&Item {
                is_in_album: item.is_in_album,
                ..file
            }),
            Located::Stream(stream) => self.open_stream(stream, item),
        }
    }

    fn open_stream(self, stream: Stream, item: &Item) -> Result<Source, String> {
        let mut source = with_sound(remote::open(stream.reader, &stream.name, item))?;
        if let Some(survey) = stream.survey.filter(|_| self.levels) {
            source.even_out_by(item.is_in_album || stream.part.is_some(), survey);
        }
        if let Some(part) = &stream.part {
            source.limit_to(part.start, part.end);
        }
        Ok(source)
    }

    fn open_file(self, item: &Item) -> Result<Source, String> {
        let start = item.part.as_ref().map(|part| part.start);
        let mut source = open_from(&item.path, trust_in(item), start.unwrap_or_default())?;
        let again = || (!is_stdin(&item.path)).then(|| open_item(item).ok())?;
        match self.levels {
            true if item.is_in_album || item.part.is_some() => source.even_out_as_album(again),
            true => source.even_out(again),
            false => {}
        }
        if let Some(part) = &item.part {
            source.limit_to(part.start, part.end);
        }
        Ok(source)
    }
}

/// Opens the whole file of an item; see [`open`].
pub(crate) fn open_item(item: &Item) -> Result<Source, String> {
    match locate(item)? {
        Located::File(file) => open(&file.path, trust_in(&file)),
        Located::Stream(stream) => with_sound(remote::open(stream.reader, &stream.name, item)),
    }
}

fn locate(item: &Item) -> Result<Located, String> {
    match &item.lookup {
        Some(lookup) => (lookup.0.find()).map_err(|error| terminal::sanitize(&error.to_string())),
        None => Ok(Located::File(item.clone())),
    }
}

fn trust_in(item: &Item) -> Trust {
    match item.is_upload {
        true => Trust::Uploaded,
        false => Trust::Named,
    }
}

/// Opens a file, or standard input for `-`. The error says why it cannot be played, also if it has no sound.
pub(crate) fn open(file: &Path, trust: Trust) -> Result<Source, String> {
    open_from(file, trust, Duration::ZERO)
}

fn open_from(file: &Path, trust: Trust, start: Duration) -> Result<Source, String> {
    let source = if is_stdin(file) {
        // Standard input's lock cannot cross threads, and its buffer is of no use here: read the descriptor itself.
        let descriptor = files::file_of(std::io::stdin()).map_err(|error| error.to_string())?;
        ffmpeg::open_stream(Box::new(descriptor), "stdin")
    } else {
        ffmpeg::open_file_for(file, trust, start)
    };
    match source {
        Err(OpenError::Source(SourceError::Empty)) if is_stdin(file) => Err(
            "no data came through the pipe: check the messages of the program that writes to it"
                .into(),
        ),
        source => with_sound(source),
    }
}

fn with_sound(opened: Result<Source, OpenError>) -> Result<Source, String> {
    let mut source = opened.map_err(|error| error.to_string())?;
    match source.has_sound() {
        Ok(true) => Ok(source),
        Ok(false) => Err("contains no audio".into()),
        Err(error) => Err(error.to_string()),
    }
}

/// The title, artist and album of an item, from its tags and its list. Without either, the title comes from `file_name`.
pub(super) fn label_of(item: &Item, file_name: &Path, source: &Source) -> Label {
    let tags = source.all_tags();
    let choose = |tagged: &Option<String>, listed: Option<&str>| {
        let (tagged, listed) = (tagged.clone(), listed.map(terminal::sanitize));
        // The library knows the titles of a cue sheet's tracks.
        match item.part.is_some() || item.lookup.is_some() {
            true => listed.or(tagged),
            false => tagged.or(listed),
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

/// What messages call a file.
pub(crate) fn name(file: &Path) -> String {
    match is_stdin(file) {
        true => "stdin".into(),
        false => {
            address_of(file).map_or_else(|| terminal::sanitize(&file.display().to_string()), shown)
        }
    }
}

/// What is shown of music without tags: its file's name without the ending.
pub(super) fn stem(file: &Path) -> String {
    if is_stdin(file) {
        return "stream".into();
    }
    let stem = file
        .file_stem()
        .map(|stem| stem.to_string_lossy().into_owned())
        .unwrap_or_default();
    let clean = terminal::sanitize(&stem);
    clip(&clean, MAX_TEXT_BYTES).to_owned()
}
