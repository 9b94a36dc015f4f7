//! Conversion of a cue sheet into tracks to play.

use std::path::{Path, PathBuf};

use super::budget::Budget;
use super::locator::Locator;
use crate::base::error::music::MusicError;
use crate::sources::files::cue::{self, Sheet, Track};
use crate::sources::files::embedded_cue;
use crate::sources::files::names::is_music;
use crate::sources::item::{Item, Part};
use lanradio_sys::shares::{self, WatchedFile};

/// A sheet often names the WAV file of the rip, which has since been compressed into one of these.
const IMAGES: [&str; 10] = [
    "flac", "ape", "wv", "tta", "tak", "wav", "m4a", "mp3", "ogg", "opus",
];

/// The names and values of tags, for [`AllTags::named`](lanradio_media::tags::AllTags::named).
pub(crate) type SheetTags = Vec<(&'static str, String)>;

/// A file that a cue sheet describes.
pub(super) struct Image {
    /// It is not empty.
    pub(super) tracks: Vec<Item>,
    /// What the sheet says about all of them.
    pub(super) tags: SheetTags,
}

/// The result of reading a cue sheet.
#[derive(Default)]
pub(super) struct Album {
    pub(super) images: Vec<Image>,
    /// One for each file that was not found.
    pub(super) problems: Vec<MusicError>,
}

/// Reads a sheet and finds its files.
pub(super) fn read(
    path: &Path,
    budget: &mut Budget,
    locator: &mut Locator,
) -> Result<Album, MusicError> {
    budget.spend_list()?;
    let sheet = cue::parse(&budget.read(path)?).map_err(|source| MusicError::CueSheet {
        path: path.to_owned(),
        source,
    })?;
    let mut album = Album::default();
    for file in &sheet.files {
        budget.spend_entries(file.tracks.len())?;
        let candidates = candidates(path, &file.name, sheet.files.len() == 1, locator);
        match &candidates[..] {
            [] => album.problems.push(MusicError::NoImage {
                sheet: path.to_owned(),
                file: file.name.clone(),
            }),
            [path] => album.images.push(image(&sheet, &file.tracks, path)),
            _ => album.problems.push(MusicError::Ambiguous {
                entry: file.name.clone(),
                candidates,
            }),
        }
    }
    Ok(album)
}

/// A FLAC file as the sheet inside it divides it, if there is one.
pub(super) fn embedded(path: &Path, budget: &mut Budget) -> Result<Option<Image>, MusicError> {
    let Some(sheet) = WatchedFile::new(path)
        .open()
        .ok()
        .and_then(embedded_cue::read)
    else {
        return Ok(None);
    };
    let tracks = &sheet.files[0].tracks;
    budget.spend_entries(tracks.len())?;
    Ok(Some(image(&sheet, tracks, path)))
}

/// The files that a `FILE` line may mean: as written, beside the sheet, in another format, or named after the sheet.
fn candidates(
    sheet: &Path,
    written: &str,
    is_only_file: bool,
    locator: &mut Locator,
) -> Vec<PathBuf> {
    let folder = sheet.parent().unwrap_or(Path::new(""));
    if shares::metadata(&folder.join(written)).is_ok_and(|found| found.is_file()) && written != "-"
    {
        return vec![folder.join(written)];
    }
    let name = written.rsplit(['/', '\\']).next().unwrap_or(written);
    let mut names = vec![written.to_owned(), name.to_owned()];
    let mut stems = vec![name.rsplit_once('.').map_or(name, |(stem, _)| stem)];
    if let Some(own) = sheet.file_stem().and_then(|stem| stem.to_str())
        && is_only_file
    {
        // Sheets are called `Album.cue` or `Album.flac.cue`.
        if is_music(Path::new(own)) {
            names.push(own.to_owned());
        } else {
            stems.push(own);
        }
    }
    let converted = stems.into_iter().flat_map(|stem| {
        IMAGES
            .iter()
            .map(move |extension| format!("{stem}.{extension}"))
    });
    let names = names.into_iter().chain(converted);
    let mut found = names.map(|name| locator.follow(folder, &name));
    found.find(|files| !files.is_empty()).unwrap_or_default()
}

fn image(sheet: &Sheet, tracks: &[Track], path: &Path) -> Image {
    let mut tags = SheetTags::from_iter(sheet.remarks.clone());
    tags.extend(sheet.title.clone().map(|title| ("ALBUM", title)));
    if let [only] = tracks {
        tags.push(("TRACKNUMBER", only.number.to_string()));
    }
    let tracks = tracks
        .iter()
        .map(|track| item(sheet, track, path))
        .collect();
    Image { tracks, tags }
}

fn item(sheet: &Sheet, track: &Track, image: &Path) -> Item {
    let is_whole_file = track.start.is_zero() && track.end.is_none();
    let part = (!is_whole_file).then(|| Part {
        start: track.start,
        end: track.end,
        album: sheet.title.as_deref().map(Box::from),
    });
    // Without this, all parts would show the title of the whole file.
    let numbered = || (!is_whole_file).then(|| format!("Track {}", track.number));
    let performer = track.performer.as_ref().or(sheet.performer.as_ref());
    Item {
        title: track.title.clone().or_else(numbered).map(Box::from),
        artist: performer.map(|name| name.as_str().into()),
        part: part.map(Box::new),
        is_in_album: sheet.files.len() > 1,
        ..Item::from(image.to_owned())
    }
}
