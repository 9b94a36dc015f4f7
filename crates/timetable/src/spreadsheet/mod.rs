//! Rules as a CSV file or an Excel workbook, in the forms in which schools keep their bell times.
//!
//! A bell at the wrong time is worse than a refused file. The reader is therefore lenient about form (separators, encodings, titles,
//! headings, spellings of times), but refuses anything ambiguous, and reports whatever it assumes or leaves out. `docs/timetable/imports.md`
//! describes the format.

mod afternoon;
mod cells;
mod columns;
mod days;
mod delimited;
mod documents;
mod export;
mod grid;
mod headings;
mod layout;
mod rules;
mod spelling;
mod table;
#[cfg(test)]
mod tests;
mod times;
mod workbook;

use crate::refusal::Refusal;
use crate::rule::Rule;

pub(crate) use days::day_type;
pub use export::{is_export, write};
pub use rules::Defaults;

/// The size of the largest file. An export of a full timetable fits.
pub const MAX_BYTES: usize = 4 << 20;

/// The rules in a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sheet {
    /// The rules, each with its line number, which in a workbook is its row. They have passed [`Rule::check`].
    pub rules: Vec<(usize, Rule)>,
    /// Sentences about what was assumed or left out.
    pub warnings: Vec<String>,
    /// The columns that [`Defaults::ignores_unknown`] left out: their headings, or else their letters.
    pub unknown_columns: Vec<String>,
}

/// Reads a CSV file or an `.xlsx` workbook. `decode` detects the encoding of a CSV file, and returns its text with `\n` at the ends of lines.
///
/// # Errors
/// If a row is ambiguous or invalid; the message has its line number.
pub fn read(
    file: &[u8],
    decode: fn(&[u8]) -> String,
    defaults: &Defaults,
) -> Result<Sheet, Refusal> {
    check_size("the file", file)?;
    if file.starts_with(workbook::SIGNATURE) {
        let sheet = workbook::read(file)?;
        return from_rows(&sheet.rows, defaults, sheet.warnings)
            .map_err(|refusal| workbook::in_sheet(&sheet.name, refusal));
    }
    documents::check_bytes(file)?;
    let rows = {
        let text = decode(file);
        // Decoding can triple the size.
        check_size("the file's text", text.as_bytes())?;
        documents::check_text(&text)?;
        delimited::rows(&text)?
    };
    from_rows(&rows, defaults, Vec::new())
}

fn check_size(what: &str, bytes: &[u8]) -> Result<(), Refusal> {
    if bytes.len() > MAX_BYTES {
        return Err(Refusal::full(format!(
            "{what} is larger than {} MiB; save only the sheet with the times, as CSV",
            MAX_BYTES >> 20
        )));
    }
    Ok(())
}

fn from_rows(
    rows: &[grid::Row],
    defaults: &Defaults,
    mut warnings: Vec<String>,
) -> Result<Sheet, Refusal> {
    let table = table::Table::find(rows, defaults.ignores_unknown, &mut warnings)?;
    let rules = rules::read(&table, defaults, &mut warnings)?;
    Ok(Sheet {
        rules,
        warnings,
        unknown_columns: table.unknown_columns(),
    })
}
