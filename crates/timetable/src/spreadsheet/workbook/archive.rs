//! The limits of a workbook, which are checked before calamine opens it.
//!
//! calamine trusts its input: it unpacks without a limit, reserves memory for the counts that a file declares, copies a font's name into
//! every style, and lets the numbers of rows overflow. Every part is checked, whatever its name, because a workbook names its own parts.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

use crate::refusal::Refusal;
use crate::spreadsheet::documents::{self, damaged};

/// The maximum size of all parts together, as they really unpack.
const MAX_UNPACKED_BYTES: u64 = 8 << 20;
/// The maximum number of files in the archive.
const MAX_PARTS: usize = 1_000;
/// The start of each entry in an archive's directory.
const DIRECTORY_ENTRY: &[u8] = b"PK\x01\x02";
/// The maximum number of different texts.
const MAX_TEXTS: usize = 100_000;
/// Excel's limit for a number format. Names of fonts are shorter.
const MAX_FORMAT_BYTES: usize = 255;
/// The size of the longest link to another part or to a web page.
const MAX_LINK_BYTES: usize = 8 << 10;
/// The elements that calamine keeps in memory: what to call them, their names, and their maximum number.
const KEPT: [(&str, &[&str], usize); 5] = [
    ("sheets", &["sheet"], 100),
    ("texts", &["si"], MAX_TEXTS),
    (
        "styles",
        &["xf", "font", "fill", "border", "numFmt"],
        20_000,
    ),
    ("names and links", &["definedName", "Relationship"], 10_000),
    ("merged cells", &["mergeCell"], 10_000),
];

/// What the check has seen.
#[derive(Debug, Default)]
pub(super) struct Findings {
    /// Whether any sheet has a hidden row or column, which calamine does not report.
    pub(super) hides_cells: bool,
    /// The number of elements for each row of `KEPT`.
    counts: [usize; KEPT.len()],
}

/// Refuses an archive that is another kind of document, is damaged, or exceeds a limit.
pub(super) fn check(file: &[u8]) -> Result<Findings, Refusal> {
    // Opening the archive already reads its whole directory.
    let entries = file
        .windows(DIRECTORY_ENTRY.len())
        .filter(|bytes| *bytes == DIRECTORY_ENTRY);
    if entries.count() > MAX_PARTS {
        return Err(too_large(&format!("has more than {MAX_PARTS} parts")));
    }
    let mut archive = ZipArchive::new(Cursor::new(file)).map_err(|_| damaged())?;
    for name in archive.file_names() {
        documents::check_part(&name.map_err(|_| damaged())?)?;
    }
    let mut left_bytes = MAX_UNPACKED_BYTES;
    for at in 0..archive.len() {
        let part = archive.by_index(at).map_err(|_| damaged())?;
        let bytes =
            io::copy(&mut part.take(left_bytes + 1), &mut io::sink()).map_err(|_| damaged())?;
        left_bytes = left_bytes.checked_sub(bytes).ok_or_else(|| {
            too_large(&format!(
                "unpacks to more than {} MiB",
                MAX_UNPACKED_BYTES >> 20
            ))
        })?;
    }
    let mut findings = Findings::default();
    for at in 0..archive.len() {
        let part = archive.by_index(at).map_err(|_| damaged())?;
        findings.check_part(BufReader::new(part))?;
    }
    Ok(findings)
}

impl Findings {
    fn check_part(&mut self, part: impl BufRead) -> Result<(), Refusal> {
        let mut reader = quick_xml::Reader::from_reader(part);
        // Be as lenient as calamine, so that it reads no element that is not checked.
        reader.config_mut().check_end_names = false;
        let mut buffer = Vec::new();
        loop {
            buffer.clear();
            match reader.read_event_into(&mut buffer) {
                Ok(Event::Start(element) | Event::Empty(element)) => {
                    self.check_element(&element)?
                }
                // A part that is not XML may be a picture. If it is needed, calamine fails at the same place.
                Ok(Event::Eof) | Err(_) => return Ok(()),
                Ok(_) => {}
            }
        }
    }

    fn check_element(&mut self, element: &BytesStart) -> Result<(), Refusal> {
        let name = element.local_name();
        let name: &str = name.as_ref();
        for ((what, names, most), count) in KEPT.iter().zip(&mut self.counts) {
            *count += usize::from(names.contains(&name));
            if *count > *most {
                return Err(too_large(&format!("has more than {most} {what}")));
            }
        }
        if matches!(name, "row" | "col") {
            self.hides_cells |= !holds(element, "hidden", |value| matches!(value, "0" | "false"));
        }
        let is_valid = match name {
            "sst" => holds(element, "uniqueCount", |count| {
                count.parse().is_ok_and(|count: usize| count <= MAX_TEXTS)
            }),
            "row" | "c" => holds(element, "r", |cell| position(cell).is_some()),
            "dimension" | "mergeCell" | "f" => holds(element, "ref", is_range),
            "numFmt" => holds(element, "formatCode", |code| code.len() <= MAX_FORMAT_BYTES),
            "name" => holds(element, "val", |font| font.len() <= MAX_FORMAT_BYTES),
            "Relationship" => holds(element, "Target", |link| link.len() <= MAX_LINK_BYTES),
            _ => true,
        };
        if is_valid { Ok(()) } else { Err(damaged()) }
    }
}

/// True if the element's attributes are well-formed, and all with this key pass the test.
fn holds(element: &BytesStart, key: &str, test: impl Fn(&str) -> bool) -> bool {
    element.attributes().with_checks(false).all(|attribute| {
        attribute.is_ok_and(|attribute| attribute.key.as_ref() != key || test(&attribute.value))
    })
}

/// Whether a text is a cell, or a range from the top left to the bottom right.
fn is_range(text: &str) -> bool {
    let (first, last) = text.split_once(':').unwrap_or((text, text));
    let corners = position(first).zip(position(last));
    corners.is_some_and(|((top, left), (bottom, right))| top <= bottom && left <= right)
}

/// The row and the column of a reference such as `B7`, unless it is longer than Excel's last cell, `XFD1048576`.
fn position(reference: &str) -> Option<(u32, u32)> {
    let digits = reference.trim_start_matches(|c: char| c.is_ascii_alphabetic());
    let letters = reference.strip_suffix(digits)?;
    if letters.len() > 3 || digits.len() > 7 {
        return None;
    }
    let numbers = letters
        .bytes()
        .map(|letter| u32::from(letter.to_ascii_uppercase() - b'A') + 1);
    Some((
        digits.parse().ok()?,
        numbers.fold(0, |column, number| 26 * column + number),
    ))
}

fn too_large(reason: &str) -> Refusal {
    Refusal::full(format!(
        "the workbook {reason}; copy the cells with the times into a new workbook, or save their sheet as CSV"
    ))
}
