//! The evidence that songs were mastered together, and the gains at which they meet.
//!
//! An album's title proves nothing: many unrelated songs are on "Unknown Album". The evidence travels in the label, so files, songs of the
//! library and the leader are all judged by [`AlbumPlace::is_mastered_with`], whichever nodes have added them.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// What follows the main artist in a credit, in lower case. Each begins with a comma or a space.
const GUESTS: [&str; 6] = [", ", " feat. ", " feat ", " featuring ", " ft. ", " (feat"];

/// A song's position on its album, and what shows that it belongs there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct AlbumPlace {
    /// Its disc and track number.
    #[n(0)]
    pub(super) number: Option<(u16, u16)>,
    /// A hash of the album's artist, or else of its own.
    #[n(1)]
    artist: Option<u32>,
    /// The album gain in its tags, in hundredths of a dB. The library does not know it until the song is encoded.
    #[n(2)]
    pub album_gain_cdb: Option<i16>,
    /// It is a track of a cue sheet.
    #[n(3)]
    is_on_sheet: bool,
}

/// How an encoding was levelled, in hundredths of a dB.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
pub struct Gains {
    /// The gain at its beginning.
    #[n(0)]
    pub first_cdb: i16,
    /// The gain at its end.
    #[n(1)]
    pub last_cdb: i16,
}

impl AlbumPlace {
    /// The place of a track of a cue sheet, which needs no tags.
    pub const ON_SHEET: AlbumPlace = AlbumPlace {
        number: None,
        artist: None,
        album_gain_cdb: None,
        is_on_sheet: true,
    };

    /// The place of a song with these tags. Either artist may be empty.
    pub fn new(album_artist: &str, artist: &str, disc: Option<u16>, track: Option<u16>) -> Self {
        let artist = artist_key(album_artist).or_else(|| artist_key(artist));
        AlbumPlace {
            number: track.map(|track| (disc.unwrap_or(1), track)),
            artist: artist.map(|key| key as u32),
            album_gain_cdb: None,
            is_on_sheet: false,
        }
    }

    /// Whether two songs with the same album title were mastered together, and so may share a gain.
    pub fn is_mastered_with(self, other: AlbumPlace) -> bool {
        let are_numbered = self.number.is_some() && other.number.is_some();
        self.album_gain_cdb.is_some() && self.album_gain_cdb == other.album_gain_cdb
            || self.is_on_sheet && other.is_on_sheet
            || are_numbered && self.artist.is_some() && self.artist == other.artist
    }
}

/// A hash of the main artist in a credit; `None` if it is empty.
pub(super) fn artist_key(credit: &str) -> Option<u64> {
    let credit = credit.to_lowercase();
    let mut breaks = credit.match_indices([',', ' ']).map(|(at, _)| at);
    let end = breaks.find(|at| GUESTS.iter().any(|mark| credit[*at..].starts_with(mark)));
    name_key(&credit[..end.unwrap_or(credit.len())])
}

/// A hash of a name (FNV-1a); `None` if it is empty.
pub(super) fn name_key(name: &str) -> Option<u64> {
    let add = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
    (!name.is_empty()).then(|| name.bytes().fold(0xcbf2_9ce4_8422_2325, add))
}
