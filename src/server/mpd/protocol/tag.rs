//! MPD tag names, and the song fields that they map to.

use std::borrow::Cow;

use super::Ack;

/// A text field of a song.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "they are named after MPD's tags")]
pub enum Field {
    File,
    Artist,
    Album,
    AlbumArtist,
    Title,
    Track,
    Name,
    Genre,
    Date,
    Disc,
}

/// A song, as filters and responses read it.
pub trait Tagged {
    /// The text of a field; empty if the song has none.
    fn field(&self, field: Field) -> Cow<'_, str>;

    /// The single values of a field. There are none unless it has several, like the artists of a duet.
    fn several(&self, _: Field) -> Vec<&str> {
        Vec::new()
    }

    /// The modification time of the song's file, in seconds since 1970.
    fn modified_s(&self) -> Option<i64>;
}

/// A tag, by the name that clients know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tag {
    /// Its name in responses.
    pub name: &'static str,
    /// The field that responses list under this name.
    pub field: Option<Field>,
    /// The fields that stand in for it in filters, lists and sorting.
    fallbacks: &'static [Field],
}

/// The tags that songs have here, in MPD's order and with MPD's fallbacks.
const SUPPORTED: [Tag; 12] = [
    Tag::new("Artist", Some(Field::Artist), &[]),
    Tag::new("ArtistSort", None, &[Field::Artist]),
    Tag::new("Album", Some(Field::Album), &[]),
    Tag::new("AlbumSort", None, &[Field::Album]),
    Tag::new("AlbumArtist", Some(Field::AlbumArtist), &[Field::Artist]),
    Tag::new(
        "AlbumArtistSort",
        None,
        &[Field::AlbumArtist, Field::Artist],
    ),
    Tag::new("Title", Some(Field::Title), &[]),
    Tag::new("Track", Some(Field::Track), &[]),
    Tag::new("Name", Some(Field::Name), &[]),
    Tag::new("Genre", Some(Field::Genre), &[]),
    Tag::new("Date", Some(Field::Date), &[]),
    Tag::new("Disc", Some(Field::Disc), &[]),
];

/// Clients of MPD 0.24 sort by it without asking whether it exists.
const TITLE_SORT: Tag = Tag::new("TitleSort", None, &[Field::Title]);

/// The tags that clients may name, and that no song has here.
const EMPTY: [&str; 23] = [
    "Mood",
    "OriginalDate",
    "Composer",
    "ComposerSort",
    "Performer",
    "Conductor",
    "Work",
    "Movement",
    "MovementNumber",
    "ShowMovement",
    "Ensemble",
    "Location",
    "Grouping",
    "Comment",
    "DiscSubtitle",
    "Label",
    "MUSICBRAINZ_ARTISTID",
    "MUSICBRAINZ_ALBUMID",
    "MUSICBRAINZ_ALBUMARTISTID",
    "MUSICBRAINZ_TRACKID",
    "MUSICBRAINZ_RELEASETRACKID",
    "MUSICBRAINZ_RELEASEGROUPID",
    "MUSICBRAINZ_WORKID",
];

impl Tag {
    /// A song's URI, which commands name like a tag.
    pub const FILE: Tag = Tag::new("file", Some(Field::File), &[]);

    const fn new(name: &'static str, field: Option<Field>, fallbacks: &'static [Field]) -> Tag {
        Tag {
            name,
            field,
            fallbacks,
        }
    }

    /// The tags that `tagtypes` lists.
    pub fn supported() -> impl Iterator<Item = Tag> {
        SUPPORTED.into_iter()
    }

    /// Looks up a tag by its name, ignoring case.
    pub(super) fn by_name(name: &str) -> Result<Tag, Ack> {
        let name = if name.eq_ignore_ascii_case("filename") {
            "file"
        } else {
            name
        };
        let empty = EMPTY.into_iter().map(|name| Tag::new(name, None, &[]));
        let mut known = Tag::supported().chain([Tag::FILE, TITLE_SORT]).chain(empty);
        let found = known.find(|known| known.name.eq_ignore_ascii_case(name));
        found.ok_or_else(|| Ack::argument(format!("there is no tag {name}")))
    }

    /// A song's value, or that of the first fallback that it has; empty if it has none.
    pub fn of<'a>(&self, song: &'a impl Tagged) -> Cow<'a, str> {
        let fields = self.field.iter().chain(self.fallbacks);
        let mut values = fields.map(|field| song.field(*field));
        values.find(|value| !value.is_empty()).unwrap_or_default()
    }

    /// The single values in [`Tag::of`], if there are several.
    pub fn several<'a>(&self, song: &'a impl Tagged) -> Vec<&'a str> {
        let mut fields = self.field.iter().chain(self.fallbacks);
        let field = fields.find(|field| !song.field(**field).is_empty());
        field.map(|field| song.several(*field)).unwrap_or_default()
    }

    /// Each of a song's values. A song without the tag has one, which is empty.
    pub fn each<'a>(&self, song: &'a impl Tagged) -> Vec<Cow<'a, str>> {
        match self.several(song) {
            several if several.is_empty() => vec![self.of(song)],
            several => several.into_iter().map(Cow::Borrowed).collect(),
        }
    }
}
