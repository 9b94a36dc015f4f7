//! Rules as a CSV file, in the forms in which schools keep their bell times.
//!
//! A bell at the wrong time is worse than a refused file. The reader is therefore lenient about form (separators, encodings, titles,
//! headings, spellings of times), but refuses anything ambiguous, and reports whatever it assumes or leaves out. `docs/timetable-files.md`
//! describes the format.

mod cells;
mod columns;
mod days;
mod export;
mod grid;
mod headings;
mod rules;
#[cfg(test)]
mod tests;
mod times;

use crate::refusal::Refusal;
use crate::rule::Rule;

pub use export::write;
pub use rules::Defaults;

/// The size of the largest file. An export of a full timetable fits.
pub const MAX_BYTES: usize = 4 << 20;

/// The signatures of files that people may mistake for CSV: ZIP (xlsx, ods and Numbers), xls and PDF.
const DOCUMENTS: [&[u8]; 3] = [b"PK\x03\x04", b"\xd0\xcf\x11\xe0", b"%PDF-"];

/// The rules in a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sheet {
    /// The rules, each with its line number. They have passed [`Rule::check`].
    pub rules: Vec<(usize, Rule)>,
    /// Sentences about what was assumed or left out.
    pub warnings: Vec<String>,
}

/// Reads a file. `decode` detects its encoding, and returns its text with `\n` at the ends of lines.
///
/// # Errors
/// If a row is ambiguous or invalid; the message has its line number.
pub fn read(
    file: &[u8],
    decode: fn(&[u8]) -> String,
    defaults: &Defaults,
) -> Result<Sheet, Refusal> {
    if file.len() > MAX_BYTES {
        return Err(Refusal::Full(format!(
            "the file is larger than {} MiB; save only the sheet with the times, as CSV",
            MAX_BYTES >> 20
        )));
    }
    if DOCUMENTS.iter().any(|start| file.starts_with(start)) {
        return Err(Refusal::Invalid(
            "this is not a CSV file; in your spreadsheet program, choose Save As and then CSV"
                .into(),
        ));
    }
    let text = decode(file);
    if text.trim_start().starts_with("BEGIN:VCALENDAR") {
        return Err(Refusal::Invalid(
            "this is a calendar, not a CSV file; import it as holidays, with lanradio schedule holidays FILE".into(),
        ));
    }
    let rows = grid::rows(&text)?;
    let mut warnings = Vec::new();
    let table = columns::Table::find(&rows, &mut warnings)?;
    let rules = rules::read(&table, defaults, &mut warnings)?;
    Ok(Sheet { rules, warnings })
}
