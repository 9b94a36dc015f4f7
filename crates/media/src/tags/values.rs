//! The values in a tag's text: numbers, and the single artists or genres where there are several.
//!
//! Some formats repeat the field, and others join the values in one text. "&", a comma and a bare slash separate no artists, because they
//! occur in names: "Crosby, Stills & Nash", "AC/DC".

/// Further values are ignored.
const MAX_VALUES: usize = 16;
const ARTIST_SEPARATORS: &[&str] = &[
    ";",
    " / ",
    " feat. ",
    " ft. ",
    " featuring ",
    " (feat. ",
    " (ft. ",
];
const GENRE_SEPARATORS: &[&str] = &[";", " / ", ","];

/// A track number, which on a record begins with the letter of its side.
#[derive(Clone, Copy)]
pub(super) struct Track {
    /// 1 for side A.
    side: Option<u32>,
    pub(super) number: u32,
}

impl Track {
    /// Reads a [`number`], `B2`, `B-02`, or `B` for the only track of a side.
    pub(super) fn read(text: &str) -> Option<Track> {
        let text = text.trim();
        let Some(rest) = text.strip_prefix(|c: char| c.is_ascii_alphabetic()) else {
            return number(text).map(|number| Track { side: None, number });
        };
        let rest = rest.trim_start_matches(['-', '.']);
        Some(Track {
            side: Some(u32::from(text.as_bytes()[0].to_ascii_uppercase() - b'A') + 1),
            number: if rest.is_empty() { 1 } else { number(rest)? },
        })
    }

    /// The number of its side in the album. The second record of a set has the sides C and D, or A and B again.
    pub(super) fn side_on(self, disc: Option<u32>) -> Option<u32> {
        let earlier_sides = disc.map_or(0, |disc| (disc - 1).saturating_mul(2));
        self.side.map(|side| match side {
            1 | 2 => earlier_sides.saturating_add(side),
            _ => side,
        })
    }
}

/// Reads `3`, `03` or `3/12`. Zero means that the number is not set.
pub(super) fn number(text: &str) -> Option<u32> {
    let number = text.split('/').next()?.trim().parse().ok()?;
    (number > 0).then_some(number)
}

/// Each artist in these fields. There are none unless they name several.
pub(super) fn artists(fields: &[String]) -> Vec<String> {
    several(fields, ARTIST_SEPARATORS)
}

/// Each genre in these fields. There are none unless they name several.
pub(super) fn genres(fields: &[String]) -> Vec<String> {
    several(fields, GENRE_SEPARATORS)
}

fn several(fields: &[String], separators: &[&str]) -> Vec<String> {
    let mut values: Vec<String> = Vec::new();
    for value in fields.iter().flat_map(|field| split(field, separators)) {
        if !value.is_empty()
            && values.len() < MAX_VALUES
            && values.iter().all(|known| known != value)
        {
            values.push(value.into());
        }
    }
    if values.len() < 2 {
        values.clear();
    }
    values
}

fn split<'a>(mut text: &'a str, separators: &[&str]) -> Vec<&'a str> {
    let mut values = Vec::new();
    loop {
        let lower = text.to_ascii_lowercase();
        let found = separators
            .iter()
            .filter_map(|one| Some((lower.find(one)?, one)));
        let Some((at, separator)) = found.min() else {
            values.push(text.trim());
            return values;
        };
        values.push(text[..at].trim());
        text = &text[at + separator.len()..];
        if separator.contains('(') {
            text = text.strip_suffix(')').unwrap_or(text);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn side_of_a_record_is_a_disc() {
        for (text, disc, expected) in [
            ("3/12", Some(2), Some((None, 3))),
            ("A1", None, Some((Some(1), 1))),
            (" b-02/8", Some(1), Some((Some(2), 2))),
            ("B", None, Some((Some(2), 1))),
            ("C3", Some(2), Some((Some(3), 3))),
            ("B3", Some(2), Some((Some(4), 3))),
            ("Bonus", None, None),
            ("É1", None, None),
        ] {
            let found = Track::read(text).map(|track| (track.side_on(disc), track.number));
            assert_eq!(found, expected, "{text}");
        }
    }

    #[test]
    fn separators_divide_values_but_not_names() {
        let of = |text: &str| artists(&Vec::from_iter(text.split('|').map(String::from)));
        for text in [
            "Ann|Bob",
            "Ann;Bob;",
            "Ann / Bob|Ann",
            "Ann Feat. Bob",
            "Ann (ft. Bob)",
        ] {
            assert_eq!(of(text), ["Ann", "Bob"], "{text}");
        }
        for text in ["Ann", "AC/DC", "Crosby, Stills & Nash", "Little Feat", ";"] {
            assert!(of(text).is_empty(), "{text}");
        }
        assert_eq!(genres(&["R&B/Soul, Pop".into()]), ["R&B/Soul", "Pop"]);
    }
}
