//! Opening of an item's audio and artwork, wherever its file is.

use std::io::Cursor;
use std::path::Path;
use std::time::Duration;

use super::surveys::{SURVEYS, Subject};
use super::{Encoding, album_level, is_stdin};
use crate::sources::album::place_of_file;
use crate::sources::ffmpeg::{self, OpenError, Trust};
use crate::sources::files::artwork;
use crate::sources::item::{Item, Located, Part};
use lanradio_media::picture::{MAX_PICTURE_BYTES, Picture};
use lanradio_media::source::{Source, Survey};
use lanradio_media::source_error::SourceError;
use lanradio_sys::shares::WatchedFile;
use lanradio_sys::system::files;
use lanradio_sys::terminal;
use lanradio_wire::FRAME;
use lanradio_wire::artwork::MAX_ARTWORK_BYTES;

/// An item that is ready to be encoded.
pub(super) struct Opened {
    pub(super) source: Source,
    /// Its file, if that is on this computer.
    pub(super) file: Option<WatchedFile>,
}

impl Encoding {
    /// Opens the part of an item that is to be played, at the right level. The error says why it cannot be played.
    pub(super) fn open(self, item: &Item) -> Result<Opened, String> {
        self.open_located(locate(item)?, item)
    }

    /// Like [`Encoding::open`], for an item that has been found.
    pub(super) fn open_located(self, located: Located, item: &Item) -> Result<Opened, String> {
        match located {
            Located::File(found) => {
                let file = WatchedFile::new(&found.path);
                Ok(Opened {
                    source: self.open_file(&file, &found, item)?,
                    file: (!is_stdin(&found.path)).then_some(file),
                })
            }
            Located::Copy(bytes) => {
                let copy = Source::from_seekable(Cursor::new(bytes), "copy.opus");
                let mut source = with_sound(copy.map_err(OpenError::from))?;
                if let Some(part) = part_to_play(None, item) {
                    source.limit_to(part.start, part.end);
                }
                Ok(Opened { source, file: None })
            }
            Located::Remote(..) => Err("its file is on another computer".into()),
        }
    }

    /// Opens the `file` of an `item` that has been found for the `queued` one.
    fn open_file(self, file: &WatchedFile, item: &Item, queued: &Item) -> Result<Source, String> {
        let part = part_to_play(item.part.as_deref(), queued);
        let start = part.as_ref().map(|part| part.start);
        let mut source = open_from(file, trust_in(item), start.unwrap_or_default())?;
        let reopen = || (!is_stdin(&item.path)).then(|| open_whole(file, item).ok())?;
        if self.levels {
            level(&mut source, queued, item, || reopen()?.surveyed());
        }
        if let Some(part) = part {
            source.limit_to(part.start, part.end);
        }
        // The survey and the seek hide read errors, and the share may have failed meanwhile.
        match file.loss() {
            Some(loss) => Err(SourceError::Unreadable(loss).to_string()),
            None => Ok(source),
        }
    }
}

/// Normalises the `source` of a queued item. `survey` measures the file that was `found` for it, which holds a whole album if the item is
/// a part.
fn level(source: &mut Source, item: &Item, found: &Item, survey: impl FnOnce() -> Option<Survey>) {
    let is_part = found.part.is_some();
    let is_in_album = item.is_in_album || item.may_be_in_album && source.album_gain_db().is_some();
    let album = source.all_tags().album.clone();
    let place = place_of_file(&item.path, source);
    let max_tracks = album_level::max_tracks(source);
    let open_track = |file: &Path| {
        let track = open(file, Trust::Named).ok()?;
        // A song without evidence of its own is in an album because of a cue sheet.
        let is_related =
            place.is_mastered_with(place_of_file(file, &track)) || !place.is_mastered_with(place);
        (track.all_tags().album == album && is_related).then_some(track)
    };
    let survey_album = || match &item.lookup {
        _ if !is_in_album || item.is_upload => None,
        Some(_) if is_part => None,
        Some(lookup) => lookup.0.survey_album(max_tracks),
        None => album_level::survey_folder(&item.path, max_tracks, open_track),
    };
    let is_album = is_in_album || is_part;
    let subject = Subject {
        file: found.path.clone(),
        is_album,
    };
    let measure = || survey_album().or_else(survey);
    source.even_out_by(is_album, || {
        SURVEYS.of(subject, item.first_frame > 0, measure)
    });
    if let Some(gain_cdb) = item.opening_gain_cdb.filter(|_| item.first_frame == 0) {
        source.begin_at_gain(f64::from(gain_cdb) / 100.0);
    }
}

/// Whether an item can be played now, here or from another computer.
pub(crate) fn can_open(item: &Item) -> bool {
    match locate(item) {
        Ok(Located::File(found)) => open_item(&found).is_ok(),
        other => other.is_ok(),
    }
}

/// Opens the whole file of an item on this computer; see [`open`].
pub(crate) fn open_item(item: &Item) -> Result<Source, String> {
    open_whole(&WatchedFile::new(&item.path), item)
}

/// Opens all of `file`, which is that of `item`.
pub(crate) fn open_whole(file: &WatchedFile, item: &Item) -> Result<Source, String> {
    open_from(file, trust_in(item), Duration::ZERO)
}

/// Opens a file, or standard input for `-`. The error says why it cannot be played. A file without sound is an error too.
pub(crate) fn open(file: &Path, trust: Trust) -> Result<Source, String> {
    open_from(&WatchedFile::new(file), trust, Duration::ZERO)
}

/// The artwork that travels with an item's song. A picture that is too large for that is left to the library, or else shrunk.
pub(super) fn artwork_of(item: &Item, source: &Source) -> Option<Picture> {
    let is_pipe = is_stdin(&item.path);
    let shrinks = item.is_unlisted || is_pipe;
    let max_bytes = if shrinks {
        MAX_PICTURE_BYTES
    } else {
        MAX_ARTWORK_BYTES
    };
    let beside = || match &item.lookup {
        Some(lookup) => lookup.0.artwork(),
        None if item.is_upload || is_pipe => None,
        None => artwork::read(
            &artwork::path_beside(&item.path, None, max_bytes)?,
            max_bytes,
        ),
    };
    let embedded = source
        .artwork()
        .and_then(|picture| picture.up_to(max_bytes));
    let picture = embedded.or_else(beside)?;
    let small = picture.clone().up_to(MAX_ARTWORK_BYTES);
    small.or_else(|| ffmpeg::shrink(picture))
}

/// What to decode of an item's file, unless that is all of it. `song` is the part that the whole song takes up. A partial encoding begins
/// with a frame of silence, which takes the place of the song's frame.
fn part_to_play(song: Option<&Part>, item: &Item) -> Option<Part> {
    if item.first_frame == 0 {
        return song.cloned();
    }
    let mut part = song.cloned().unwrap_or_default();
    part.start += FRAME * u32::try_from(item.first_frame.saturating_add(1)).unwrap_or(u32::MAX);
    Some(part)
}

/// Finds the file of an item. The error says why there is none.
pub(super) fn locate(item: &Item) -> Result<Located, String> {
    match &item.lookup {
        Some(lookup) => lookup
            .0
            .find()
            .map_err(|error| terminal::sanitize(&error.to_string())),
        None => Ok(Located::File(item.clone())),
    }
}

fn trust_in(item: &Item) -> Trust {
    if item.is_upload {
        Trust::Uploaded
    } else {
        Trust::Named
    }
}

fn open_from(file: &WatchedFile, trust: Trust, start: Duration) -> Result<Source, String> {
    if !is_stdin(file.path()) {
        return match ffmpeg::open_watched(file, trust, start) {
            // The usual remedies are commands, and an upload may come from a phone.
            Err(OpenError::NeedsFfmpeg { what }) if trust == Trust::Uploaded => Err(format!(
                "is in a format that needs ffmpeg ({what}): convert it to MP3 or FLAC, or install ffmpeg on this computer"
            )),
            Err(OpenError::Source(SourceError::NotAudio { what } | SourceError::Codec(what)))
                if trust == Trust::Uploaded =>
            {
                Err(format!(
                    "is not audio that this computer can play ({what}): convert it to MP3 or FLAC"
                ))
            }
            opened => with_sound(opened),
        };
    }
    // Standard input's lock cannot cross threads, and its buffer is of no use here: read the descriptor itself.
    let descriptor = files::file_of(std::io::stdin()).map_err(|error| error.to_string())?;
    match ffmpeg::open_stream(Box::new(descriptor), "stdin") {
        Err(OpenError::Source(SourceError::Empty)) => Err(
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
