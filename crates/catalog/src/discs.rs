//! Disc and track numbers in the names of folders and files, which stand in for missing tags.

use crate::text::{split, split_extension};
use crate::union::Union;

/// A higher number in the middle of a name is a year or a bit rate.
const MAX_DISC: u16 = 99;

/// The place of a song in its album. Each number is 0 if it is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) disc: u16,
    pub(crate) track: u16,
}

impl Position {
    pub(crate) fn of(union: &Union, song: u32) -> Position {
        let folder = disc_in(split(union.folder(song)).1);
        Position::in_folder(union, song, folder.map(|(_, disc)| disc))
    }

    /// The position of a song whose folder's name has the number `folder_disc`.
    pub(crate) fn in_folder(union: &Union, song: u32, folder_disc: Option<u16>) -> Position {
        let row = union.row(song);
        let named = Position::in_file_name(union.file_name(union.entry(song)), row.track);
        let disc = folder_disc.or(named.map(|named| named.disc));
        Position {
            // Rippers often tag every disc as disc 1, so a name overrides that.
            disc: disc.filter(|_| row.disc <= 1).unwrap_or(row.disc),
            track: named.map_or(row.track, |named| named.track),
        }
    }

    /// Reads `2-01`, `2.01`, `CD2-01` or `201`. A title may look like these, so the track tag has to agree. Without that tag, only a name that begins
    /// like `2-01` counts.
    fn in_file_name(name: &str, tagged_track: u16) -> Option<Position> {
        let words = split_extension(name).0.split([' ', '_']);
        words.enumerate().find_map(|(index, word)| {
            let (first, rest) = split_digits(after_disc_word(word).unwrap_or(word));
            let second = split_digits(rest.strip_prefix(['-', '.']).unwrap_or_default()).0;
            let (disc, track) = match (first.len(), second.len()) {
                (1 | 2, 2 | 3) => (first, second),
                (1 | 2, 1) if index == 0 && tagged_track != 0 => (first, second),
                (3, _) if index == 0 => first.split_at(1),
                _ => return None,
            };
            let position = Position {
                disc: disc.parse().ok()?,
                track: track.parse().ok()?,
            };
            let is_certain = match tagged_track {
                0 => index == 0 && first.len() == 1,
                _ => tagged_track == position.track,
            };
            (is_certain && position.disc > 0).then_some(position)
        })
    }
}

/// The number in a folder name such as `CD1`, `Disc 2` or `disk_03 - Live`.
pub fn disc_number(folder_name: &str) -> Option<u16> {
    let rest = after_disc_word(folder_name)?;
    let rest = rest.trim_start_matches([' ', '_', '-', '.']);
    split_digits(rest).0.parse().ok()
}

/// Splits a folder name such as `Hits (Disc 2)` into the album's name and the disc's number. For `CD2`, the name is empty.
pub(crate) fn disc_in(folder_name: &str) -> Option<(&str, u16)> {
    if let Some(disc) = disc_number(folder_name) {
        return Some(("", disc));
    }
    let is_separator = |c: char| !c.is_alphanumeric();
    folder_name
        .match_indices(is_separator)
        .find_map(|(at, separator)| {
            let disc = disc_number(&folder_name[at + separator.len()..])?;
            let album = folder_name[..at].trim_end_matches([' ', '_', '-', '.', ',']);
            (disc <= MAX_DISC).then_some((album, disc))
        })
}

fn after_disc_word(text: &str) -> Option<&str> {
    let after = |word: &str| {
        let (start, rest) = text.split_at_checked(word.len())?;
        start.eq_ignore_ascii_case(word).then_some(rest)
    };
    ["cd", "disc", "disk"].into_iter().find_map(after)
}

fn split_digits(text: &str) -> (&str, &str) {
    text.split_at(text.bytes().take_while(u8::is_ascii_digit).count())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disc_folders_have_a_number() {
        let names = ["CD1", "Disc 2", "disk_03 - Live", "Discovery", "cé"];
        let numbers = [Some(1), Some(2), Some(3), None, None];
        assert_eq!(names.map(disc_number), numbers);
    }

    #[test]
    fn disc_may_follow_the_name_of_the_album() {
        for name in [
            "Hits (Disc 2)",
            "Hits [CD 2 of 3]",
            "Hits - disk2",
            "Hits_CD02 Live",
        ] {
            assert_eq!(disc_in(name), Some(("Hits", 2)), "{name}");
        }
        for name in ["ABCD 2", "Hits (2 CD)", "Hits (CD 2005)", "Disco 2"] {
            assert_eq!(disc_in(name), None, "{name}");
        }
    }

    #[test]
    fn file_name_has_a_position_unless_it_may_be_a_title() {
        for (name, tagged_track, expected) in [
            ("2-01.flac", 1, Some((2, 1))),
            ("2-01 Intro.flac", 0, Some((2, 1))),
            ("02.13-Intro.flac", 13, Some((2, 13))),
            ("Band - 2-01 - Intro.flac", 1, Some((2, 1))),
            ("201 Intro.flac", 1, Some((2, 1))),
            ("201 Intro.flac", 0, None),
            ("03-99 Luftballons.mp3", 3, None),
            ("03-99 Luftballons.mp3", 0, None),
            ("001 Intro.mp3", 1, None),
            ("2019-05-01.mp3", 5, None),
        ] {
            let found = Position::in_file_name(name, tagged_track);
            assert_eq!(found.map(|at| (at.disc, at.track)), expected, "{name}");
        }
    }
}
