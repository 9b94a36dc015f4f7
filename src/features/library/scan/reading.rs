//! Reading of a file's tags, length and artwork for the library.

use std::fs::{self, Metadata};
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use super::length;
use crate::features::library::omissions::Reason;
use crate::sources::ffmpeg::{self, OpenError, Trust};
use crate::sources::files::music_files::SheetTags;
use crate::sources::files::origin::Origins;
use crate::sources::files::{artwork, summary};
use crate::sources::item::Item;
use lanradio_catalog::{Record, SongId};
use lanradio_media::picture::Picture;
use lanradio_media::source::SourceError;
use lanradio_media::summary::Summary;
use lanradio_media::tags::{AllTags, clean};
use lanradio_media::text::country;
use lanradio_sys::system::files::change_time;

const FRAME: Duration = Duration::from_millis(20);
/// Part of every stamp. Raise it when a release reads more from the same files, so that stored indexes are corrected by their next scan.
const READER_VERSION: u64 = 3;

/// Why a file is not listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    /// It is not music, or may not be read. Trying again is pointless until it changes.
    Refused(Reason),
    /// The disk has failed, perhaps only this once.
    Disk,
}

impl Failure {
    pub(super) fn of(error: &io::Error) -> Failure {
        match error.kind() {
            ErrorKind::PermissionDenied => Failure::Refused(Reason::NoPermission),
            ErrorKind::InvalidFilename => Failure::Refused(Reason::PathTooLong),
            _ => Failure::Disk,
        }
    }

    pub(super) fn reason(self) -> Reason {
        match self {
            Failure::Refused(reason) => reason,
            Failure::Disk => Reason::DiskError,
        }
    }
}

/// Describes a single file, such as an upload, with `name` as its path in the library. `None` if it is not music. It blocks.
pub fn record_of(item: &Item, name: &str) -> Option<Record> {
    let real = fs::canonicalize(&item.path).unwrap_or_else(|_| item.path.clone());
    let file = fs::metadata(&item.path).ok()?;
    let mut record = identify(&Origins::new(), item, &real, &file)?;
    record.path = name.to_owned();
    record.has_artwork_file = !item.is_upload && artwork::beside(&item.path).is_some();
    Some(describe(
        record,
        item,
        &sheet_tags(item, None),
        &summary_of(item).ok()?,
    ))
}

/// The artwork in a file that the user has named or uploaded, or else beside it. It blocks.
///
/// It follows links anywhere. For a song of an offered folder, use [`Root::artwork`](super::Root::artwork).
pub fn artwork_of(item: &Item) -> Option<Picture> {
    let beside = || artwork::beside((!item.is_upload).then_some(&item.path)?);
    embedded_artwork(item).or_else(beside)
}

pub(super) fn embedded_artwork(item: &Item) -> Option<Picture> {
    summary_of(item).ok()?.tags.cover
}

/// A record with only the fields that are known without reading the file. `None` for anything but a regular file.
pub(super) fn identify(
    origins: &Origins,
    item: &Item,
    real: &Path,
    file: &Metadata,
) -> Option<Record> {
    let (id, source) = origins.of_first(item, real, file)?;
    let modified_s = match file.modified().ok()?.duration_since(UNIX_EPOCH) {
        Ok(after) => i64::try_from(after.as_secs()),
        Err(before) => i64::try_from(before.duration().as_secs()).map(|seconds| -seconds),
    };
    Some(Record {
        id: SongId(id),
        source: source.0,
        modified_s: modified_s.unwrap_or(0),
        bytes: file.len(),
        stamp: stamp_of(file),
        ..Record::default()
    })
}

/// A hash of a file's size and times, and of the country that its tags are read for. It is never 0, and does not change at a restart.
///
/// It includes the change time, which the system sets even if a tag editor keeps the size and restores the modification time. It leaves out
/// the numbers of the device and the inode, because those can differ with every mount of a FAT disk or a share.
pub(super) fn stamp_of(file: &Metadata) -> u32 {
    let modified = file
        .modified()
        .ok()
        .and_then(|at| at.duration_since(UNIX_EPOCH).ok());
    let modified_ns = modified.unwrap_or_default().as_nanos() as u64;
    let state = [file.len(), modified_ns, change_time(file), READER_VERSION].map(u64::to_be_bytes);
    stamp_from(&[state.as_flattened(), &country()].concat())
}

/// The stamp of a song, from that of its file and what its cue sheet says.
pub(super) fn stamp_with(file_stamp: u32, sheet: &SheetTags) -> u32 {
    sheet.iter().fold(file_stamp, |stamp, (name, value)| {
        stamp_from(format!("{stamp} {name} {value}").as_bytes())
    })
}

fn stamp_from(state: &[u8]) -> u32 {
    let hash = blake3::hash(state);
    u32::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at])).max(1)
}

/// Reads only the headers where that is enough. Other files are opened as for playing, which may run ffmpeg.
pub(super) fn summary_of(item: &Item) -> Result<Summary, Failure> {
    let trust = if item.is_upload {
        Trust::Uploaded
    } else {
        Trust::Named
    };
    match summary::read(&item.path) {
        Ok(summary) => Ok(summary),
        Err(SourceError::Unreadable(error)) => Err(Failure::of(&error)),
        Err(_) => match ffmpeg::open_file(&item.path, trust) {
            Ok(source) => Ok(Summary::of(&source)),
            Err(OpenError::NeedsFfmpeg { .. }) => Err(Failure::Refused(Reason::NeedsFfmpeg)),
            Err(OpenError::Source(SourceError::Protected)) => {
                Err(Failure::Refused(Reason::Protected))
            }
            Err(OpenError::Source(SourceError::Unreadable(error))) => Err(Failure::of(&error)),
            Err(_) => Err(Failure::Refused(Reason::Damaged)),
        },
    }
}

/// Completes a record with the tags of its file and its cue `sheet`. It blocks to check the length of an upload.
pub(super) fn describe(
    mut record: Record,
    item: &Item,
    sheet: &SheetTags,
    summary: &Summary,
) -> Record {
    let (own, sheet) = (summary.tags.clone(), AllTags::named(sheet));
    // The tags of a file that is divided describe the whole album.
    let tags = match item.part {
        Some(_) => sheet.or(own),
        None => own.or(sheet),
    };
    let text = |tag: &Option<String>| tag.clone().unwrap_or_default();
    let number = |tag: Option<u32>| u16::try_from(tag?).ok();
    record.title = tags
        .names
        .title
        .clone()
        .unwrap_or_else(|| title_of(&record.path));
    record.artist = text(&tags.names.artist);
    record.artists.clone_from(&tags.artists);
    record.album_artist = text(&tags.album_artist);
    record.album_artists.clone_from(&tags.album_artists);
    record.is_compilation = tags.is_compilation;
    record.album = text(&tags.album);
    record.genre = text(&tags.genre);
    record.genres.clone_from(&tags.genres);
    record.date = text(&tags.date);
    record.disc = number(tags.disc);
    record.has_embedded_artwork = tags.cover.is_some();
    let mut length = summary.length;
    if item.is_upload {
        length = length.map(|stated| length::of_upload(&item.path, stated));
    }
    match &item.part {
        None => record.track = number(tags.track),
        Some(part) => {
            length = part
                .end
                .or(length)
                .map(|end| end.saturating_sub(part.start));
        }
    }
    let frames = length.map_or(0, |length| length.as_nanos().div_ceil(FRAME.as_nanos()));
    record.frames = u64::try_from(frames).unwrap_or(0);
    record
}

/// The title of a song that has none: its file's name.
pub(super) fn title_of(path: &str) -> String {
    let stem = Path::new(path).file_stem();
    stem.and_then(|stem| clean(&stem.to_string_lossy()))
        .unwrap_or_default()
}

/// What a cue sheet says about an item: its own names, and what the sheet says `of_file`. The names from a playlist do not count.
pub(super) fn sheet_tags(item: &Item, of_file: Option<&SheetTags>) -> SheetTags {
    if item.part.is_none() && of_file.is_none() {
        return SheetTags::new();
    }
    let album = item.part.as_ref().and_then(|part| part.album.as_deref());
    let names = [
        ("TITLE", item.title.as_deref()),
        ("ARTIST", item.artist.as_deref()),
        ("ALBUM", album),
    ];
    let names = names
        .into_iter()
        .filter_map(|(name, value)| Some((name, value?.to_owned())));
    names
        .chain(of_file.into_iter().flatten().cloned())
        .collect()
}
