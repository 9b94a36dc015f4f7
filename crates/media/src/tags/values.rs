//! The single artists or genres in a tag that has several.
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
