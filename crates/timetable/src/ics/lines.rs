//! The content lines of an iCalendar file (RFC 5545, section 3.1).

use std::borrow::Cow;

use crate::refusal::Refusal;

/// The maximum number of unfolded lines, which bounds the memory for a file of very short ones.
const MAX_LINES: usize = 200_000;

/// An unfolded line.
#[derive(Debug)]
pub(super) struct Line {
    /// The number of the line on which it starts, counted from 1.
    pub(super) number: usize,
    /// The property's name, in upper case.
    pub(super) name: String,
    /// The property's value, trimmed but still escaped.
    pub(super) value: String,
    /// Its parameter `TZID`. No other parameter matters.
    pub(super) zone: Option<String>,
}

/// Decodes a file without its zero bytes, and returns whether it had any. Exchange ends a text or the whole file with one.
pub(super) fn text(file: &[u8], decode: fn(&[u8]) -> String) -> Result<(String, bool), Refusal> {
    let text = decode(&with_whole_characters(file));
    let has_zeros = text.contains('\0');
    // Without its zeros, UTF-16 would look like a calendar, but have wrong titles.
    if has_zeros && !text.to_ascii_uppercase().contains("BEGIN:") {
        return Err(Refusal::invalid(
            "this is not an iCalendar file, or is UTF-16 without a byte order mark; export the calendar as an .ics file in UTF-8",
        ));
    }
    Ok((text.replace('\0', ""), has_zeros))
}

/// Unfolds a text. A line without a colon becomes a name with an empty value.
pub(super) fn read(text: &str) -> Result<Vec<Line>, Refusal> {
    let mut unfolded: Vec<(usize, String)> = Vec::new();
    for (index, line) in text.lines().enumerate() {
        // Files that were joined have byte order marks in the middle.
        let line = line.trim_start_matches('\u{feff}');
        let unfolded_lines = unfolded.len();
        match (line.strip_prefix([' ', '\t']), unfolded.last_mut()) {
            (Some(rest), Some((_, whole))) => whole.push_str(rest),
            _ if line.is_empty() => {}
            _ if unfolded_lines == MAX_LINES => {
                return Err(Refusal::full(format!(
                    "the file has more than {MAX_LINES} lines; export only the calendar with the holidays"
                )));
            }
            _ => unfolded.push((index + 1, line.to_owned())),
        }
    }
    let lines = unfolded.into_iter();
    Ok(lines
        .map(|(number, text)| Line::parse(number, &text))
        .collect())
}

/// Repairs UTF-8 that was folded in the middle of a character, by moving the fold after it. A file in another encoding is unchanged.
fn with_whole_characters(file: &[u8]) -> Cow<'_, [u8]> {
    let mut repaired: Vec<u8> = Vec::with_capacity(file.len());
    for byte in file {
        let fold_bytes = match repaired[..] {
            _ if !(0x80..0xc0).contains(byte) => 0,
            [.., b'\r', b'\n', b' ' | b'\t'] => 3,
            [.., b'\n', b' ' | b'\t'] => 2,
            _ => 0,
        };
        repaired.insert(repaired.len() - fold_bytes, *byte);
    }
    match std::str::from_utf8(&repaired) {
        Ok(_) => repaired.into(),
        Err(_) => file.into(),
    }
}

impl Line {
    /// Whether it has this name, and this value in any case.
    pub(super) fn is(&self, name: &str, value: &str) -> bool {
        self.name == name && self.value.eq_ignore_ascii_case(value)
    }

    /// The value as text on one line.
    pub(super) fn text(&self) -> String {
        let mut text = String::new();
        let mut chars = self.value.chars();
        while let Some(c) = chars.next() {
            text.push(match c {
                '\\' => chars
                    .next()
                    .map_or(c, |c| if matches!(c, 'n' | 'N') { ' ' } else { c }),
                c => c,
            });
        }
        let words = text.split(|c: char| c.is_whitespace() || c.is_control());
        Vec::from_iter(words.filter(|word| !word.is_empty())).join(" ")
    }

    fn parse(number: usize, text: &str) -> Line {
        // A parameter may have a colon in quotation marks, as in `TZID="(UTC+01:00) Berlin"`.
        let mut is_quoted = false;
        let is_end = |c| {
            is_quoted ^= c == '"';
            c == ':' && !is_quoted
        };
        let (head, value) = text.split_once(is_end).unwrap_or((text, ""));
        let name = head.split(';').next().unwrap_or(head);
        let mut parameters = head.split(';').filter_map(|part| part.split_once('='));
        let zone = parameters.find(|(name, _)| name.eq_ignore_ascii_case("TZID"));
        Line {
            number,
            name: name.trim().to_ascii_uppercase(),
            value: value.trim().to_owned(),
            zone: zone.map(|(_, zone)| zone.trim_matches('"').to_owned()),
        }
    }
}
