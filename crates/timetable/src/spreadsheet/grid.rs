//! The rows and cells of a sheet with their limits, and the quoting that keeps a cell from becoming a formula.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::RangeInclusive;

use crate::refusal::Refusal;

/// The size of the largest cell. Excel allows 32,767 characters.
pub(super) const MAX_CELL_BYTES: usize = 32 << 10;
/// The maximum number of non-empty rows.
const MAX_ROWS: usize = 10_000;
/// The maximum number of columns, up to the last non-empty one.
const MAX_COLUMNS: usize = 52;
/// The maximum number of cells, up to the last non-empty one of each row. An export of a full timetable has a third of that.
const MAX_CELLS: usize = 100_000;
/// The maximum size of all cells together. An export of a full timetable has less than 1.3 MB.
const MAX_TEXT_BYTES: usize = 2 << 20;
/// Spreadsheet programs take a cell that starts with one of these for a formula.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// Collects the cells of a sheet, in any order. Empty cells and rows take no memory.
#[derive(Debug, Default)]
pub(super) struct Grid {
    /// The rows by their lines.
    rows: BTreeMap<usize, Row>,
    cells: usize,
    text_bytes: usize,
}

/// A row that is not empty.
#[derive(Debug, Default)]
pub(super) struct Row {
    /// The line on which it starts, counted from 1.
    pub(super) line: usize,
    /// The trimmed cells, up to the last non-empty one.
    pub(super) cells: Vec<String>,
    /// The columns of each merged cell. Its text is in the first of them.
    merged: Vec<RangeInclusive<usize>>,
}

impl Grid {
    /// Stores a cell, unless that exceeds a limit.
    pub(super) fn put(&mut self, line: usize, column: usize, text: &str) -> Result<(), Refusal> {
        if text.len() > MAX_CELL_BYTES {
            let most = MAX_CELL_BYTES >> 10;
            return Err(refuse(
                line,
                format_args!("a cell is longer than {most} KiB; shorten it"),
            ));
        }
        let text = unescape(trimmed(&text.replace(char::is_control, " ")));
        if text.is_empty() {
            return Ok(());
        }
        if column >= MAX_COLUMNS {
            return Err(refuse(
                line,
                format_args!(
                    "there are more than {MAX_COLUMNS} columns; delete those after column {}, and write one row for each time",
                    column_letters(MAX_COLUMNS - 1)
                ),
            ));
        }
        let row = self.rows.entry(line).or_default();
        row.line = line;
        let added = (column + 1).saturating_sub(row.cells.len());
        row.cells.reserve_exact(added);
        row.cells.resize(row.cells.len() + added, String::new());
        self.cells += added;
        self.text_bytes += text.len();
        row.cells[column] = text;
        self.check_size(line)
    }

    /// Merges a range of cells. Its text is repeated in each of its rows that has cells of its own.
    pub(super) fn merge(
        &mut self,
        lines: RangeInclusive<usize>,
        columns: RangeInclusive<usize>,
    ) -> Result<(), Refusal> {
        let column = *columns.start();
        let first = self.rows.get(lines.start()).map(|row| row.cell(column));
        let Some(text) = first.filter(|text| !text.is_empty() && !lines.is_empty()) else {
            return Ok(());
        };
        let text = escape(text);
        for line in Vec::from_iter(self.rows.range(lines).map(|(line, _)| *line)) {
            // Ranges may overlap in a damaged file, so each takes up a cell of the limit.
            self.cells += 1;
            self.put(line, column, &text)?;
            self.rows
                .entry(line)
                .and_modify(|row| row.merged.push(columns.clone()));
        }
        Ok(())
    }

    /// The number of rows that are not empty.
    pub(super) fn height(&self) -> usize {
        self.rows.len()
    }

    pub(super) fn into_rows(self) -> Vec<Row> {
        self.rows.into_values().collect()
    }

    fn check_size(&self, line: usize) -> Result<(), Refusal> {
        let limit = if self.rows.len() > MAX_ROWS {
            format!("{MAX_ROWS} rows")
        } else if self.cells > MAX_CELLS {
            format!("{MAX_CELLS} cells")
        } else if self.text_bytes > MAX_TEXT_BYTES {
            format!("{} MiB of text", MAX_TEXT_BYTES >> 20)
        } else {
            return Ok(());
        };
        Err(Refusal::full(format!(
            "line {line}: the file has more than {limit}; save only the rows and columns with the times"
        )))
    }
}

impl Row {
    pub(super) fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", String::as_str)
    }

    /// Like [`Row::cell`], but a merged cell counts in all of its columns.
    pub(super) fn merged_cell(&self, column: usize) -> &str {
        let merged = self.merged.iter().find(|columns| columns.contains(&column));
        self.cell(merged.map_or(column, |columns| *columns.start()))
    }

    /// The cells that are not empty.
    pub(super) fn filled(&self) -> impl Iterator<Item = &str> {
        self.cells
            .iter()
            .map(String::as_str)
            .filter(|cell| !cell.is_empty())
    }

    /// Refuses the file because of this row.
    pub(super) fn refuse(&self, reason: impl Display) -> Refusal {
        refuse(self.line, reason)
    }
}

/// Refuses the file because of this line.
pub(super) fn refuse(line: usize, reason: impl Display) -> Refusal {
    Refusal::invalid(format!("line {line}: {reason}"))
}

/// The letters by which spreadsheet programs name a column, counted from 0.
pub(super) fn column_letters(column: usize) -> String {
    let mut letters = (column / 26)
        .checked_sub(1)
        .map(column_letters)
        .unwrap_or_default();
    letters.push(char::from(b'A' + (column % 26) as u8));
    letters
}

/// A text without the spaces and invisible characters at its ends.
pub(super) fn trimmed(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || is_invisible(c))
}

/// Puts an apostrophe before text that could become a formula. This is repeated after each semicolon, because Excel starts a new cell there
/// in locales that use it as the list separator.
pub(super) fn escape(text: &str) -> String {
    let escape = |part: &str| {
        if is_formula(part) {
            format!("'{part}")
        } else {
            part.to_owned()
        }
    };
    text.split_inclusive(';').map(escape).collect()
}

/// The inverse of [`escape`].
fn unescape(cell: &str) -> String {
    let parts = cell.split_inclusive(';');
    parts
        .map(|part| {
            part.strip_prefix('\'')
                .filter(|rest| is_formula(rest))
                .unwrap_or(part)
        })
        .collect()
}

fn is_formula(text: &str) -> bool {
    text.trim_start_matches(|c: char| c.is_whitespace() || is_invisible(c) || "'\"".contains(c))
        .starts_with(FORMULA_STARTS)
}

/// Zero-width spaces, direction marks and byte order marks, which come along when text is pasted.
fn is_invisible(c: char) -> bool {
    matches!(c, '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{feff}')
}
