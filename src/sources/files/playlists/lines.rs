//! Parsers for the line-based playlist formats, M3U and PLS.

use std::collections::HashMap;

use super::text::Text;
use super::{Draft, Length, PlaylistError};

/// Parses an M3U. An `#EXTINF:LENGTH attributes,TITLE` line describes the next location.
pub(super) fn m3u(text: &Text<'_>, max_entries: usize) -> Result<Vec<Draft>, PlaylistError> {
    let mut drafts = Vec::new();
    let mut info = None;
    for line in text.lines() {
        if line.starts_with(b"#") {
            info = after(b"#EXTINF:", line).or(info);
            continue;
        }
        if drafts.len() == max_entries {
            return Err(PlaylistError::TooLong(max_entries));
        }
        let mut draft = Draft::default();
        draft.entry.location = unquoted(line).to_vec();
        if let Some(info) = info.take() {
            let number = info.split(|byte| matches!(byte, b',' | b' ')).next();
            draft.length = Length::parse(&text.decode(number.unwrap_or_default()));
            draft.entry.title = title_in(info).and_then(|title| text.title(title));
        }
        drafts.push(draft);
    }
    Ok(drafts)
}

/// What follows the first comma outside the quotes of an attribute.
fn title_in(info: &[u8]) -> Option<&[u8]> {
    let mut is_quoted = false;
    let comma = info.iter().position(|byte| {
        is_quoted ^= *byte == b'"';
        *byte == b',' && !is_quoted
    })?;
    Some(&info[comma + 1..])
}

#[derive(Clone, Copy)]
enum Field {
    File,
    Title,
    Length,
}

/// Parses a PLS, or the `Ref1=…` lines with which Windows Media servers answer.
pub(super) fn pls(text: &Text<'_>, max_entries: usize) -> Result<Vec<Draft>, PlaylistError> {
    let mut drafts: Vec<(u32, Draft)> = Vec::new();
    let mut latest: HashMap<u32, usize> = HashMap::new();
    for (field, number, value) in text.lines().filter_map(assignment) {
        // Files that were joined or written by hand repeat numbers.
        let is_free = |at: &usize| match field {
            Field::File => drafts[*at].1.entry.location.is_empty(),
            Field::Title => drafts[*at].1.entry.title.is_none(),
            Field::Length => true,
        };
        let at = match latest.get(&number).copied().filter(is_free) {
            Some(at) => at,
            None if drafts.len() == max_entries => return Err(PlaylistError::TooLong(max_entries)),
            None => {
                latest.insert(number, drafts.len());
                drafts.push((number, Draft::default()));
                drafts.len() - 1
            }
        };
        let draft = &mut drafts[at].1;
        match field {
            Field::File => draft.entry.location = unquoted(value).to_vec(),
            Field::Title => draft.entry.title = text.title(value),
            Field::Length => draft.length = Length::parse(&text.decode(value)),
        }
    }
    let are_numbers_unique = latest.len() == drafts.len();
    if are_numbers_unique {
        drafts.sort_unstable_by_key(|(number, _)| *number);
    }
    Ok(drafts.into_iter().map(|(_, draft)| draft).collect())
}

/// Splits `Title2=Jazz FM`.
fn assignment(line: &[u8]) -> Option<(Field, u32, &[u8])> {
    let at = line.iter().position(|byte| *byte == b'=')?;
    let fields: [(&[u8], Field); 4] = [
        (b"File", Field::File),
        (b"Ref", Field::File),
        (b"Title", Field::Title),
        (b"Length", Field::Length),
    ];
    fields.into_iter().find_map(|(name, field)| {
        let number = match after(name, &line[..at])? {
            [] => 0,
            digits => std::str::from_utf8(digits).ok()?.parse().ok()?,
        };
        Some((field, number, line[at + 1..].trim_ascii()))
    })
}

/// The trimmed rest of a line that begins with `prefix` in any letter case.
fn after<'a>(prefix: &[u8], line: &'a [u8]) -> Option<&'a [u8]> {
    let (start, rest) = line.split_at_checked(prefix.len())?;
    start
        .eq_ignore_ascii_case(prefix)
        .then(|| rest.trim_ascii())
}

/// Removes the quotes that "Copy as path" and shells put around a path.
fn unquoted(location: &[u8]) -> &[u8] {
    match location {
        [b'"', inner @ .., b'"'] | [b'\'', inner @ .., b'\''] => inner,
        _ => location,
    }
}
