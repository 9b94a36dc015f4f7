//! Title, artists, album and artwork from a file's tags, sanitised for display.
//!
//! A file may have several tags, and a tag several artists. The best tag that names any artist is used, and all of its artists are shown.

mod values;

use std::sync::Arc;

use symphonia::core::formats::FormatReader;
use symphonia::core::meta::well_known::{METADATA_ID_APEV1, METADATA_ID_APEV2, METADATA_ID_ID3V1};
use symphonia::core::meta::{
    Metadata, MetadataBuilder, MetadataInfo, MetadataRevision, PerTrackMetadata, RawValue,
    StandardTag, StandardVisualKey, Tag, Visual,
};

use super::edits::Edit;
use super::loudness::gain_tags::GainTags;
use super::picture::Picture;

/// The maximum length of a tag's text, in bytes. It fits a line on a screen, and a part of a 1,200-byte datagram.
pub const MAX_TAG_BYTES: usize = 128;

/// A file's title and artist. Each is non-empty, has no control characters, and is at most [`MAX_TAG_BYTES`] long.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tags {
    /// The track's title.
    pub title: Option<String>,
    /// The track's artists, joined by commas. Falls back to the album's artists.
    pub artist: Option<String>,
}

/// All tags that lanradio reads. [`Tags`] cannot gain fields, because other programs construct it.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct AllTags {
    /// Title and artist.
    pub names: Tags,
    /// Each of the track's artists, if there are several.
    pub artists: Vec<String>,
    /// The album's title.
    pub album: Option<String>,
    /// The album's artists, joined by commas.
    pub album_artist: Option<String>,
    /// Each of them, if there are several.
    pub album_artists: Vec<String>,
    /// True if the album is marked as a compilation.
    pub is_compilation: bool,
    /// The number of its disc in the album. Each side of a record counts as a disc.
    pub disc: Option<u32>,
    /// Its number on that disc.
    pub track: Option<u32>,
    /// Its genres, joined by commas.
    pub genre: Option<String>,
    /// Each of them, if there are several.
    pub genres: Vec<String>,
    /// The date or year of its recording or release, as written.
    pub date: Option<String>,
    /// The front cover, or else another picture.
    pub cover: Option<Picture>,
    /// ReplayGain and R 128 tags.
    pub(crate) gains: GainTags,
}

/// Sanitises text for display or transmission. It removes control characters and bidirectional marks, and truncates to [`MAX_TAG_BYTES`] at
/// a character boundary. Returns `None` if nothing is left.
pub fn clean(text: &str) -> Option<String> {
    let mut kept = String::new();
    for c in text.trim().chars() {
        if c.is_control()
            || matches!(c, '\u{FEFF}' | '\u{200E}'..='\u{200F}' | '\u{2028}'..='\u{202E}' | '\u{2066}'..='\u{2069}')
        {
            continue;
        }
        if kept.len() + c.len_utf8() > MAX_TAG_BYTES {
            break;
        }
        kept.push(c);
    }
    let kept = kept.trim();
    (!kept.is_empty()).then(|| kept.to_owned())
}

impl AllTags {
    /// Collects the fields of one tag.
    pub(super) fn of(fields: impl IntoIterator<Item = (Field, String)>) -> AllTags {
        let mut names = Names::default();
        for (field, text) in fields {
            names.add_text(field, &text);
        }
        names.into_tags(None)
    }

    /// The tags in fields that are named like Vorbis comments: `TITLE`, `ARTIST`, `ALBUM`, `GENRE`, `DATE`, `DISCNUMBER` and `TRACKNUMBER`.
    pub fn named(fields: &[(&str, String)]) -> AllTags {
        let mut names = Names::default();
        for (name, text) in fields {
            names.add_list(name, std::slice::from_ref(text));
            names.add_other(name, text);
        }
        names.into_tags(None)
    }

    /// Fills in the missing values from `others`.
    #[must_use]
    pub fn or(self, others: AllTags) -> AllTags {
        let values = |tag: &Option<String>, own, others| if tag.is_some() { own } else { others };
        AllTags {
            artists: values(&self.names.artist, self.artists, others.artists),
            album_artists: values(&self.album_artist, self.album_artists, others.album_artists),
            genres: values(&self.genre, self.genres, others.genres),
            is_compilation: self.is_compilation || others.is_compilation,
            names: Tags {
                title: self.names.title.or(others.names.title),
                artist: self.names.artist.or(others.names.artist),
            },
            album: self.album.or(others.album),
            album_artist: self.album_artist.or(others.album_artist),
            disc: self.disc.or(others.disc),
            track: self.track.or(others.track),
            genre: self.genre.or(others.genre),
            date: self.date.or(others.date),
            cover: self.cover.or(others.cover),
            gains: self.gains.or(others.gains),
        }
    }
}

/// The fields that are read from a tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Field {
    Title,
    /// The title of the album or video that the track is part of.
    WholeTitle,
    Artist,
    /// The artist of that album or video. In Matroska, ffmpeg writes the track's artist there.
    WholeArtist,
    AlbumArtist,
    Album,
    /// A number, which may be followed by a slash and the total.
    DiscNumber,
    TrackNumber,
    Genre,
    Date,
    Compilation,
    /// Any other, as `NAME=value`.
    Other,
}

/// True if a field of this name is worth passing on as [`Field::Other`].
pub(super) fn is_other_key(name: &str) -> bool {
    let is_named = |known: &&str| name.eq_ignore_ascii_case(known);
    GainTags::is_key(name) || ["ARTISTS", "COMPILATION", "TCMP"].iter().any(is_named)
}

/// Converts the fields that one of our readers found to symphonia's form.
pub(super) fn revision(
    info: MetadataInfo,
    fields: impl IntoIterator<Item = (Field, String)>,
) -> MetadataRevision {
    let mut builder = MetadataBuilder::new(info);
    for (field, text) in fields {
        let text = Arc::new(text);
        let name = format!("{field:?}");
        let standard = match field {
            Field::Other => {
                let (name, value) = text.split_once('=').unwrap_or_default();
                builder.add_tag(Tag::new_from_parts(name, Arc::new(value.to_owned()), None));
                continue;
            }
            Field::DiscNumber | Field::TrackNumber => {
                let name = if field == Field::DiscNumber {
                    "DISCNUMBER"
                } else {
                    "TRACKNUMBER"
                };
                builder.add_tag(Tag::new_from_parts(name, text, None));
                continue;
            }
            Field::Compilation => StandardTag::CompilationFlag(is_set(&text)),
            Field::Title => StandardTag::TrackTitle(text.clone()),
            Field::WholeTitle | Field::Album => StandardTag::Album(text.clone()),
            Field::Genre => StandardTag::Genre(text.clone()),
            Field::Date => StandardTag::RecordingDate(text.clone()),
            Field::Artist => StandardTag::Artist(text.clone()),
            Field::WholeArtist | Field::AlbumArtist => StandardTag::AlbumArtist(text.clone()),
        };
        builder.add_tag(Tag::new_from_parts(name, text, Some(standard)));
    }
    builder.build()
}

/// Collects the tags that the reader has found so far, and the edit from iTunes's gapless tag if there is one. `segment_title` is the title
/// of a Matroska file as a whole.
pub(super) fn read(
    format: &mut dyn FormatReader,
    track_id: u32,
    segment_title: Option<&str>,
) -> (AllTags, Option<Edit>) {
    of_log(format.metadata(), track_id, segment_title)
}

/// Like [`read`], for the tags in `log`.
pub(super) fn of_log(
    mut log: Metadata<'_>,
    track_id: u32,
    segment_title: Option<&str>,
) -> (AllTags, Option<Edit>) {
    let mut all = Names::default();
    let mut cover = None;
    let mut edit = None;
    let mut kinds = Vec::new();
    loop {
        let last = log.is_latest();
        if let Some(revision) = log.current() {
            let mut names = Names::default();
            for tag in tags_of(revision, track_id) {
                edit = super::edits::of_tag(tag).or(edit);
                names.add(tag);
            }
            // A second tag of the same kind is a stale leftover, and is ignored.
            let kind = revision.info.metadata;
            if !kinds.contains(&kind) {
                let mut picture = artwork_of(revision, track_id);
                // These only fill gaps: ID3v1 truncates names to 30 bytes, and few editors update an APE tag beside another one.
                if [METADATA_ID_ID3V1, METADATA_ID_APEV1, METADATA_ID_APEV2].contains(&kind) {
                    std::mem::swap(&mut all, &mut names);
                    std::mem::swap(&mut cover, &mut picture);
                }
                all.override_with(names);
                cover = picture.or(cover);
                kinds.push(kind);
            }
        }
        if last {
            break;
        }
        log.pop();
    }
    let names = all.into_tags(segment_title);
    (AllTags { cover, ..names }, edit)
}

/// All values that a tag has for each field.
#[derive(Default)]
struct Names {
    titles: Vec<String>,
    whole_titles: Vec<String>,
    artists: Vec<String>,
    /// The field `ARTISTS`, in which taggers list each artist of a credit such as "Ann & Bob".
    single_artists: Vec<String>,
    whole_artists: Vec<String>,
    album_artists: Vec<String>,
    albums: Vec<String>,
    genres: Vec<String>,
    dates: Vec<String>,
    disc: Option<u32>,
    track: Option<values::Track>,
    is_compilation: bool,
    gains: GainTags,
    /// The name of the first field with artists. Another field may list them again.
    artists_key: Option<String>,
}

impl Names {
    fn add(&mut self, tag: &Tag) {
        let key = &tag.raw.key;
        let (field, text) = match (&tag.std, &tag.raw.value) {
            (Some(StandardTag::TrackTitle(text)), _) => (Field::Title, text),
            (Some(StandardTag::Artist(text)), _) => (Field::Artist, text),
            (Some(StandardTag::AlbumArtist(text)), _) if key.ends_with("@ARTIST") => {
                (Field::WholeArtist, text)
            }
            (Some(StandardTag::AlbumArtist(text)), _) => (Field::AlbumArtist, text),
            (Some(StandardTag::Album(text)), _) => (Field::Album, text),
            (Some(StandardTag::Genre(text)), _) => (Field::Genre, text),
            (Some(StandardTag::RecordingDate(text) | StandardTag::ReleaseDate(text)), _) => {
                (Field::Date, text)
            }
            (Some(StandardTag::RecordingYear(year) | StandardTag::ReleaseYear(year)), _) => {
                return self.add_text(Field::Date, &year.to_string());
            }
            (Some(StandardTag::DiscNumber(number)), _) => {
                return self.add_text(Field::DiscNumber, &number.to_string());
            }
            (Some(StandardTag::TrackNumber(number)), _) => {
                return self.add_text(Field::TrackNumber, &number.to_string());
            }
            (Some(StandardTag::CompilationFlag(is_set)), _) => {
                self.is_compilation |= is_set;
                return;
            }
            // A Matroska title belongs to a track, to an album or video (the key then starts with its type and an @), or has no target.
            (_, RawValue::String(text)) if key == "TITLE" => (Field::Title, text),
            (_, RawValue::String(text)) if key.ends_with("@TITLE") => (Field::WholeTitle, text),
            (_, RawValue::String(text)) if key.ends_with("@ALBUM") => (Field::Album, text),
            (_, RawValue::String(text)) => return self.add_other(key, text),
            (_, RawValue::StringList(texts)) => return self.add_list(key, texts),
            _ => return,
        };
        if field == Field::Artist && self.artists_key.get_or_insert_with(|| key.clone()) != key {
            return;
        }
        self.add_text(field, text);
    }

    /// Reads a field that symphonia has not recognised as a name or a number.
    fn add_other(&mut self, key: &str, text: &str) {
        let name = key.rsplit(['@', ':']).next().unwrap_or(key);
        match &*name.to_ascii_uppercase() {
            "ALBUM_ARTIST" => self.add_text(Field::AlbumArtist, text),
            "DISCNUMBER" | "DISC" => self.add_text(Field::DiscNumber, text),
            "TRACKNUMBER" | "TRACK" | "PART_NUMBER" => self.add_text(Field::TrackNumber, text),
            "ARTISTS" => self.single_artists.extend(clean(text)),
            "COMPILATION" | "TCMP" | "WM/ISCOMPILATION" => self.add_text(Field::Compilation, text),
            "GENRE" => self.add_text(Field::Genre, text),
            "DATE" | "YEAR" | "WM/YEAR" => self.add_text(Field::Date, text),
            _ => self.gains.read(key, text),
        }
    }

    /// Reads a field with several values, such as the artists in an APE tag, which symphonia 0.6 does not recognise.
    fn add_list(&mut self, key: &str, texts: &[String]) {
        let field = match &*key.to_ascii_lowercase() {
            "title" => Field::Title,
            "artist" => Field::Artist,
            "album artist" | "albumartist" => Field::AlbumArtist,
            "album" => Field::Album,
            "genre" => Field::Genre,
            _ => return,
        };
        for text in texts {
            self.add_text(field, text);
        }
    }

    fn add_text(&mut self, field: Field, mut text: &str) {
        let names = match field {
            Field::Title => &mut self.titles,
            Field::WholeTitle => &mut self.whole_titles,
            Field::Artist => &mut self.artists,
            Field::WholeArtist => &mut self.whole_artists,
            Field::AlbumArtist => &mut self.album_artists,
            Field::Album => &mut self.albums,
            Field::Genre => {
                text = super::genres::name(text);
                &mut self.genres
            }
            Field::Date => &mut self.dates,
            Field::DiscNumber => {
                self.disc = self.disc.or(values::number(text));
                return;
            }
            Field::TrackNumber => {
                self.track = self.track.or(values::Track::read(text));
                return;
            }
            Field::Compilation => {
                self.is_compilation |= is_set(text);
                return;
            }
            Field::Other => {
                let (key, value) = text.split_once('=').unwrap_or_default();
                return self.add_other(key, value);
            }
        };
        names.extend(clean(text).filter(|text| !names.contains(text)));
    }

    fn override_with(&mut self, later: Names) {
        self.disc = later.disc.or(self.disc);
        self.track = later.track.or(self.track);
        self.is_compilation |= later.is_compilation;
        self.gains = later.gains.or(self.gains);
        let kinds = [
            (&mut self.titles, later.titles),
            (&mut self.whole_titles, later.whole_titles),
            (&mut self.artists, later.artists),
            (&mut self.single_artists, later.single_artists),
            (&mut self.whole_artists, later.whole_artists),
            (&mut self.album_artists, later.album_artists),
            (&mut self.albums, later.albums),
            (&mut self.genres, later.genres),
            (&mut self.dates, later.dates),
        ];
        for (names, later) in kinds {
            if !later.is_empty() {
                *names = later;
            }
        }
    }

    /// Chooses among the values. `segment_title` is the title of a Matroska file as a whole, which is stored outside its tags.
    fn into_tags(self, segment_title: Option<&str>) -> AllTags {
        let segment_title = segment_title.and_then(clean);
        let title = self.titles.into_iter().next();
        let whole = self.whole_titles.into_iter().next();
        let album = self.albums.into_iter().next();
        let (artist, whole_artist) = (joined(&self.artists), joined(&self.whole_artists));
        let album_artist =
            joined(&self.album_artists).or(whole_artist.clone().filter(|_| artist.is_some()));
        let credits = [&self.artists, &self.whole_artists, &self.album_artists];
        let credit = credits.into_iter().find(|names| !names.is_empty());
        let mut artists = values::artists(&self.single_artists);
        if artists.is_empty() {
            artists = values::artists(credit.unwrap_or(&self.artists));
        }
        AllTags {
            artists,
            album_artists: values::artists(&self.album_artists),
            genres: values::genres(&self.genres),
            is_compilation: self.is_compilation,
            album: album.or_else(|| whole.clone().filter(|_| title.is_some())),
            names: Tags {
                title: title.or(segment_title).or(whole),
                artist: artist.or(whole_artist).or(album_artist.clone()),
            },
            album_artist,
            disc: self
                .track
                .and_then(|track| track.side_on(self.disc))
                .or(self.disc),
            track: self.track.map(|track| track.number),
            genre: joined(&self.genres),
            date: self.dates.into_iter().next(),
            cover: None,
            gains: self.gains,
        }
    }
}

fn is_set(flag: &str) -> bool {
    matches!(&*flag.trim().to_ascii_lowercase(), "1" | "true" | "yes")
}

fn joined(names: &[String]) -> Option<String> {
    clean(&names.join(", "))
}

fn tags_of(revision: &MetadataRevision, track_id: u32) -> impl Iterator<Item = &Tag> {
    let of_track = of_track(revision, track_id).flat_map(|track| &track.metadata.tags);
    revision.media.tags.iter().chain(of_track)
}

/// Chooses the artwork. The front cover is preferred, and icons come last.
fn artwork_of(revision: &MetadataRevision, track_id: u32) -> Option<Picture> {
    let of_track = of_track(revision, track_id).flat_map(|track| &track.metadata.visuals);
    let mut pictures: Vec<&Visual> = revision.media.visuals.iter().chain(of_track).collect();
    pictures.sort_by_key(|picture| match picture.usage {
        Some(StandardVisualKey::FrontCover) => 0,
        Some(StandardVisualKey::FileIcon | StandardVisualKey::OtherIcon) => 2,
        _ => 1,
    });
    pictures
        .into_iter()
        .find_map(|picture| Picture::of(&picture.data))
}

fn of_track(revision: &MetadataRevision, track_id: u32) -> impl Iterator<Item = &PerTrackMetadata> {
    let id = u64::from(track_id);
    let tracks = revision.per_track.iter();
    tracks.filter(move |track| track.track_id == id)
}

/// Wraps a picture from a tag. `kind` is the picture type, which ID3 and FLAC number in the same way.
pub(super) fn visual(kind: u32, data: &[u8]) -> Visual {
    let usage = match kind {
        1 => StandardVisualKey::FileIcon,
        2 => StandardVisualKey::OtherIcon,
        3 => StandardVisualKey::FrontCover,
        _ => StandardVisualKey::Other,
    };
    Visual {
        media_type: None,
        dimensions: None,
        color_mode: None,
        usage: Some(usage),
        tags: Vec::new(),
        data: data.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_stripped_and_length_is_limited_at_a_character() {
        let cases: &[(&str, Option<&str>)] = &[
            ("plain", Some("plain")),
            ("  spaced\t", Some("spaced")),
            ("a\x1b[2Jb\r\nc\0", Some("a[2Jbc")),
            ("\u{202E}evil", Some("evil")),
            ("\x07\x07", None),
            ("", None),
        ];
        for (text, expected) in cases {
            assert_eq!(clean(text).as_deref(), *expected, "{text:?}");
        }
        let long = "ä".repeat(100);
        assert_eq!(clean(&long).map(|t| t.len()), Some(128));
        assert_eq!(clean(&format!("x{long}")).map(|t| t.len()), Some(127));
    }
}
