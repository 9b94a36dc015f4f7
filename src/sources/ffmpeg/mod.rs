//! Opening of files and streams, with an installed ffmpeg for whatever our own decoders refuse.
//!
//! Our decoders come first, because they need no process and join tracks to the sample. ffmpeg runs as a child (`child`) that may read only
//! the input it is given (`command`). It writes WAV to a pipe, and reports tags and length in its log (`log`). A stream cannot be read
//! twice, so the bytes that our decoders have tried are kept for ffmpeg (`replay`).

mod child;
mod command;
mod error;
mod excerpts;
mod log;
mod replay;

use std::io::{self, Cursor, ErrorKind, Read};
use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use crate::sources::upload::spool::Spool;
use child::Ffmpeg;
pub use command::Trust;
use command::{Container, Invocation};
pub use error::{Failure, OpenError};
use lanradio_media::format_hints::{self, HEAD_BYTES};
use lanradio_media::outer_tags::OuterTags;
use lanradio_media::picture::{MAX_PICTURE_BYTES, Picture};
use lanradio_media::source::{Source, SourceError};
use lanradio_sys::shares::WatchedFile;
use lanradio_wire::artwork::MAX_ARTWORK_BYTES;
use log::Header;
use replay::{Input, Replay};

/// The longest stream that is stored in order to seek in it: 37 hours at 128 kbit/s.
const MAX_SPOOLED_BYTES: u64 = 2 << 30;

/// Opens a file.
///
/// # Errors
/// If neither our decoders nor ffmpeg can decode it, or if it needs ffmpeg and that is not installed.
pub fn open_file(path: &Path, trust: Trust) -> Result<Source, OpenError> {
    open_file_for(path, trust, Duration::ZERO)
}

/// Opens a file to be played from `start`. ffmpeg seeks to just before that point; [`Source::limit_to`] makes the exact cut.
///
/// # Errors
/// As [`open_file`].
pub fn open_file_for(path: &Path, trust: Trust, start: Duration) -> Result<Source, OpenError> {
    open_watched(&WatchedFile::new(path), trust, start)
}

/// Like [`open_file_for`], for a caller that asks `file` whether its share has failed while it was read.
pub(super) fn open_watched(
    file: &WatchedFile,
    trust: Trust,
    start: Duration,
) -> Result<Source, OpenError> {
    let stored = Stored {
        file: file.clone(),
        trust,
        _spool: None,
    };
    // A whole second is a whole number of samples at any rate.
    let opened = stored.open(Duration::from_secs(start.as_secs()));
    match file.loss() {
        Some(loss) => Err(SourceError::Unreadable(loss).into()),
        None => opened,
    }
}

/// Opens a stream, and waits for its first sound. `name` may end in an extension that helps to guess the format.
///
/// A stream in a format that requires seeking is first copied to a temporary file. If ffmpeg decodes, `reader` moves to another thread.
///
/// # Errors
/// As [`open_file`]. An error of `reader` is passed on in [`SourceError::Unreadable`].
pub fn open_stream(reader: Input, name: &str) -> Result<Source, OpenError> {
    let (replay, tap) = Replay::new(reader);
    let refusal = match Source::from_reader(Box::new(tap), name) {
        Ok(source) => return accept_stream(source, replay),
        Err(refusal) => refusal,
    };
    let (beginning, rest) = replay.take().map_err(SourceError::Unreadable)?;
    let outer = OuterTags::read(Cursor::new(&beginning)).map_err(SourceError::Unreadable)?;
    if format_hints::needs_seeking(&beginning[outer.content.start as usize..]) {
        return Stored::spool(Cursor::new(beginning).chain(rest))?.open(Duration::ZERO);
    }
    let Some(what) = error::format_of(&refusal, &beginning)? else {
        return Err(refusal.into());
    };
    // ffmpeg would need up to ten seconds of bare AAC to recognise it.
    let is_refused_codec = matches!(refusal, SourceError::Codec(_));
    let container = if is_refused_codec && format_hints::first_adts_frame(&beginning).is_some() {
        Container::Adts
    } else {
        Container::Any
    };
    Ffmpeg::start(command::stream(container))
        .and_then(|ffmpeg| decode_stream(ffmpeg, container, beginning, rest))
        .map_err(|failure| OpenError::new(refusal, what, failure))
}

/// Opens an HLS stream, which ffmpeg fetches by HTTP or HTTPS. `proxy` is the `http://` address of a proxy.
///
/// # Errors
/// If ffmpeg is not installed, or cannot fetch or decode the stream. No message contains the address.
pub fn open_hls(address: &str, proxy: Option<&str>) -> Result<Source, OpenError> {
    let open = |is_secret| {
        let (invocation, playlist) = command::hls(address, is_secret, proxy, hls_options()?);
        let mut ffmpeg = Ffmpeg::start(invocation)?;
        ffmpeg.feed(Box::new(Cursor::new(playlist)))?;
        let mut header = ffmpeg.wait_for_sound()?;
        // The tags describe only the first segment, and ffmpeg reports no changes.
        header.description.tags.clear();
        source_of(ffmpeg, header)
    };
    let authority = address.split(['/', '?']).nth(2).unwrap_or_default();
    let has_password = authority.contains('@');
    let has_token = address.contains('?');
    match open(has_password || has_token) {
        // Some servers exchange a token for a cookie, which ffmpeg keeps only from the address in its arguments.
        Err(Failure::Reported(_)) if has_token && !has_password => open(false),
        opened => opened,
    }
    .map_err(|failure| OpenError::of_format("HLS".into(), failure))
}

/// A smaller version of a picture, which can travel with its song. `None` if ffmpeg is not installed, or fails.
pub(super) fn shrink(picture: Picture) -> Option<Picture> {
    let mut ffmpeg = Ffmpeg::start(command::shrink(picture.media_type())).ok()?;
    ffmpeg.feed(Box::new(Cursor::new(picture))).ok()?;
    Picture::from_vec(ffmpeg.output(MAX_ARTWORK_BYTES + 1).ok()?)?.up_to(MAX_ARTWORK_BYTES)
}

/// The help text of ffmpeg's HLS reader. Its options differ between versions, and an unknown one is an error.
fn hls_options() -> Result<&'static str, Failure> {
    static HELP: OnceLock<String> = OnceLock::new();
    if let Some(help) = HELP.get() {
        return Ok(help);
    }
    let help = Ffmpeg::start(command::hls_help())?.output(64 << 10)?;
    Ok(HELP.get_or_init(|| String::from_utf8_lossy(&help).into_owned()))
}

/// Plays a stream that our decoders have opened, unless ffmpeg is installed and may do better.
fn accept_stream(mut source: Source, replay: Replay) -> Result<Source, OpenError> {
    let container = if source.is_bare_aac() {
        Container::Adts
    } else {
        Container::Any
    };
    if source.is_approximate()
        && let Ok(ffmpeg) = Ffmpeg::start(command::stream(container))
    {
        let (beginning, rest) = replay.take().map_err(SourceError::Unreadable)?;
        return decode_stream(ffmpeg, container, beginning, rest)
            .map_err(|failure| OpenError::of_format("its audio track".into(), failure));
    }
    replay.stop_recording(source.is_bare_aac());
    if source.is_bare_aac() {
        source.set_successor(move |_| {
            let ffmpeg = Ffmpeg::start(command::stream(container)).ok()?;
            let (_, rest) = replay.take().ok()?;
            decode_stream(ffmpeg, container, Vec::new(), rest).ok()
        });
    }
    Ok(source)
}

fn decode_stream(
    mut ffmpeg: Ffmpeg,
    container: Container,
    mut beginning: Vec<u8>,
    rest: Input,
) -> Result<Source, Failure> {
    let outer = OuterTags::read(Cursor::new(&beginning)).map_err(Failure::Input)?;
    beginning.drain(..outer.content.start as usize);
    if container == Container::Adts {
        beginning.drain(..format_hints::first_adts_frame(&beginning).unwrap_or(0));
    }
    ffmpeg.feed(Box::new(Cursor::new(beginning).chain(rest)))?;
    let header = ffmpeg.wait_for_sound()?;
    let mut source = source_of(ffmpeg, header)?;
    source.add_tags(outer.tags);
    Ok(source)
}

fn source_of(ffmpeg: Ffmpeg, header: Header) -> Result<Source, Failure> {
    Source::from_decoder(Box::new(ffmpeg), header.description).map_err(|_| Failure::BadOutput)
}

/// A file that can be opened more than once.
#[derive(Clone)]
struct Stored {
    file: WatchedFile,
    trust: Trust,
    /// Keeps the temporary file, if any, from being deleted.
    _spool: Option<Arc<Spool>>,
}

impl Stored {
    /// Copies a stream to a temporary file.
    fn spool(mut stream: impl Read) -> Result<Stored, OpenError> {
        let mut spool = Spool::new(None, MAX_SPOOLED_BYTES)?;
        let mut block = vec![0; 64 << 10];
        loop {
            match stream.read(&mut block) {
                Ok(0) => break,
                Ok(count) => spool.write(&block[..count])?,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(SourceError::Unreadable(error).into()),
            }
        }
        Ok(Stored {
            file: WatchedFile::new(spool.path()),
            trust: Trust::Uploaded,
            _spool: Some(Arc::new(spool)),
        })
    }

    fn open(self, start: Duration) -> Result<Source, OpenError> {
        let file = &self.file;
        let refusal = match Source::open_with(file.path(), file.metadata(), || file.open()) {
            Ok(source) => return Ok(self.accept(source, start)),
            Err(refusal) => refusal,
        };
        let Some(what) = error::format_of(&refusal, &self.head().unwrap_or_default())? else {
            return Err(refusal.into());
        };
        self.decode_towards(start)
            .map_err(|failure| OpenError::new(refusal, what, failure))
    }

    /// Plays a file that our decoders have opened, unless ffmpeg is installed and may do better.
    fn accept(self, mut source: Source, start: Duration) -> Source {
        if source.is_approximate()
            && let Ok(better) = self.decode_towards(start)
        {
            return better;
        }
        if source.is_bare_aac() {
            source.set_successor(move |played| self.decode(played).ok());
        }
        source
    }

    /// The first bytes of a regular file. Any other file yields none, because opening it could block.
    fn head(&self) -> io::Result<Vec<u8>> {
        let mut head = Vec::new();
        if self.file.metadata()?.is_file() {
            let file = self.file.open()?;
            file.take(HEAD_BYTES as u64).read_to_end(&mut head)?;
        }
        Ok(head)
    }

    /// Like [`Stored::decode`], but from the beginning if there is no sound at `start`. A seek beyond the end is no fault of the file.
    fn decode_towards(&self, start: Duration) -> Result<Source, Failure> {
        let mut decoded = self.decode(start);
        let has_sound = |source: &mut Source| source.has_sound().unwrap_or(false);
        if start.is_zero() || decoded.as_mut().is_ok_and(has_sound) {
            return decoded;
        }
        self.decode(Duration::ZERO)
    }

    /// Decodes the file with ffmpeg, starting at `start`.
    fn decode(&self, start: Duration) -> Result<Source, Failure> {
        let outer = self.file.open().and_then(OuterTags::read);
        let OuterTags { content, tags } = outer.map_err(Failure::Input)?;
        let mut ffmpeg = self.run(|file, trust| command::file(file, &content, trust, start))?;
        let mut header = ffmpeg.wait_for_sound()?;
        header.description.start = start;
        let picture = header.picture;
        let format = std::mem::take(&mut header.format);
        let length = header.description.length;
        let mut source = source_of(ffmpeg, header)?;
        source.add_tags(tags);
        if let (Some(length), Ok(metadata)) = (length, self.file.metadata()) {
            let (file, content, bytes) = (self.clone(), content.clone(), metadata.len());
            source.set_sampler(bytes, move |starts, excerpt| match &*format {
                "wv" => file.wavpack_excerpts(starts, bytes as f64 / length.as_secs_f64()),
                format if excerpts::has_index(format) => file.excerpts(&content, starts, excerpt),
                _ => None,
            });
        }
        if let Some(stream) = picture {
            let file = self.clone();
            source.set_artwork(move || file.artwork(&content, stream));
        }
        Ok(source)
    }

    fn excerpts(
        &self,
        content: &Range<u64>,
        starts: &[Duration],
        length: Duration,
    ) -> Option<Source> {
        let mut ffmpeg = self
            .run(|file, trust| command::excerpts(file, content, trust, starts, length))
            .ok()?;
        ffmpeg.wait_for_sound().ok()?;
        source_of(ffmpeg, Header::default()).ok()
    }

    fn wavpack_excerpts(&self, starts: &[Duration], bytes_per_second: f64) -> Option<Source> {
        let offsets = starts
            .iter()
            .map(|start| (start.as_secs_f64() * bytes_per_second) as u64);
        let blocks = excerpts::wavpack_blocks(self.file.open().ok()?, offsets).ok()?;
        let ffmpeg = Ffmpeg::start(command::stream(Container::Any)).ok()?;
        decode_stream(ffmpeg, Container::Any, blocks, Box::new(io::empty())).ok()
    }

    fn artwork(&self, content: &Range<u64>, stream: u32) -> Option<Picture> {
        let ffmpeg = self.run(|file, trust| command::artwork(file, content, trust, stream));
        Picture::from_vec(ffmpeg.ok()?.output(MAX_PICTURE_BYTES + 1).ok()?)
    }

    fn run(
        &self,
        invocation: impl FnOnce(&WatchedFile, Trust) -> io::Result<Invocation>,
    ) -> Result<Ffmpeg, Failure> {
        let invocation = invocation(&self.file, self.trust).map_err(Failure::Input)?;
        Ok(Ffmpeg::start(invocation)?.watching(self.file.clone()))
    }
}
