//! Detection of songs that follow each other as they do on their album.
//!
//! Such songs share the album's gain, so that a quiet song stays quieter than a loud one.

use std::path::{Path, PathBuf};

use lanradio_media::tags::AllTags;

/// A song's position on its album.
#[derive(Clone, Debug)]
pub(super) struct AlbumPlace {
    album: String,
    album_artist: Option<String>,
    /// Disc and track number.
    number: Option<(u32, u32)>,
    file: PathBuf,
}

impl AlbumPlace {
    /// Returns `None` if the tags name no album.
    pub(super) fn of(file: &Path, tags: &AllTags) -> Option<AlbumPlace> {
        Some(AlbumPlace {
            album: tags.album.clone()?,
            album_artist: tags.album_artist.clone(),
            number: tags.track.map(|track| (tags.disc.unwrap_or(1), track)),
            file: file.to_owned(),
        })
    }

    /// Whether `next` comes after this song on the same album. Without track numbers, the file names give the order.
    pub(super) fn precedes(&self, next: &AlbumPlace) -> bool {
        let is_in_order = match (self.number, next.number) {
            (Some(number), Some(next)) => number < next,
            _ => alphanumeric_sort::compare_path(&self.file, &next.file).is_lt(),
        };
        // Many albums are called "Greatest Hits". The discs of one album are often in folders of their own.
        let has_same_origin = match (&self.album_artist, &next.album_artist) {
            (Some(artist), Some(next)) => artist == next,
            _ => self.file.parent() == next.file.parent() || self.disc() != next.disc(),
        };
        self.album == next.album && has_same_origin && is_in_order
    }

    fn disc(&self) -> Option<u32> {
        self.number.map(|(disc, _)| disc)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place(file: &str, album: &str, number: Option<(u32, u32)>) -> AlbumPlace {
        AlbumPlace {
            album: album.into(),
            album_artist: None,
            number,
            file: file.into(),
        }
    }

    #[test]
    fn only_songs_of_one_album_in_its_order_follow_each_other() {
        let second = place("a/2.flac", "Live", Some((1, 2)));
        for (next, follows) in [
            (place("a/x.flac", "Live", Some((1, 3))), true),
            (place("a/10.flac", "Live", None), true),
            (place("b/1.flac", "Live", Some((2, 1))), true),
            (place("a/3.flac", "Live", Some((1, 1))), false),
            (place("a/1.flac", "Live", None), false),
            (place("a/3.flac", "Studio", Some((1, 3))), false),
            (place("b/3.flac", "Live", Some((1, 3))), false),
        ] {
            assert_eq!(second.precedes(&next), follows, "{next:?}");
        }
    }
}
