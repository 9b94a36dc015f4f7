//! The rows and cells of a CSV text, whatever its separator, and the quoting that keeps a cell from becoming a formula.

use std::fmt::Display;

use super::headings::Column;
use super::times::{Entry, mentions_time};
use crate::refusal::Refusal;

/// The separators that are detected. The first wins a tie.
const SEPARATORS: [u8; 4] = *b",;\t|";
/// The number of rows from which the separator is detected.
const SAMPLE_ROWS: usize = 200;
/// The maximum number of non-empty rows.
const MAX_ROWS: usize = 10_000;
/// The maximum number of columns, up to the last non-empty one.
const MAX_COLUMNS: usize = 52;
/// Spreadsheet programs take a cell that starts with one of these for a formula.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// A row that is not empty.
#[derive(Debug)]
pub(super) struct Row {
    /// The line on which it starts, counted from 1.
    pub(super) line: usize,
    /// The trimmed cells, up to the last non-empty one.
    pub(super) cells: Vec<String>,
}

impl Row {
    pub(super) fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", String::as_str)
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
        Refusal::Invalid(format!("line {}: {reason}", self.line))
    }
}

/// Splits a text into rows.
pub(super) fn rows(text: &str) -> Result<Vec<Row>, Refusal> {
    let declared = declared_separator(text);
    let separator = declared.unwrap_or_else(|| detect_separator(text));
    let mut rows = Vec::new();
    for (line, record) in records(text, separator).skip(usize::from(declared.is_some())) {
        let Some(row) = row(line, &record) else {
            continue;
        };
        // A stray quotation mark makes one cell of all the rows up to the next one.
        let has_rows = |cell: &str| {
            cell.contains(char::from(separator))
                && cell.trim().contains('\n')
                && mentions_time(cell)
        };
        if record.iter().any(has_rows) {
            return Err(row.refuse("a quotation mark is not closed on this line; remove it"));
        }
        if row.cells.len() > MAX_COLUMNS {
            return Err(row.refuse(format_args!(
                "there are more than {MAX_COLUMNS} columns; write one row for each time"
            )));
        }
        if rows.len() == MAX_ROWS {
            return Err(Refusal::Full(format!(
                "line {line}: the file has more than {MAX_ROWS} rows; save only the rows with the times"
            )));
        }
        rows.push(row);
    }
    Ok(rows)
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

/// The separator in a first line such as `sep=;`, which Excel reads and writes.
fn declared_separator(text: &str) -> Option<u8> {
    let line = text.lines().next()?.trim_start_matches('"').as_bytes();
    let key = line.get(..4)?;
    let separator = *line.get(4)?;
    (key.eq_ignore_ascii_case(b"sep=") && separator.is_ascii()).then_some(separator)
}

/// The separator that yields a header, or else the most times and headings. Counting separators would be misled by `mon,tue,wed;8:00`.
fn detect_separator(text: &str) -> u8 {
    let score = |separator: &u8| {
        let rows = records(text, *separator).filter_map(|(line, record)| row(line, &record));
        let mut has_header = false;
        let mut times = 0;
        let mut headings = 0;
        for row in rows.take(SAMPLE_ROWS) {
            let cells = || row.filled().take(MAX_COLUMNS);
            let columns: Vec<Column> = cells().filter_map(Column::named).collect();
            has_header |= columns.len() > 2 && columns.contains(&Column::Start);
            headings += columns.len();
            for entry in cells().filter_map(Entry::parse) {
                times += 1 + usize::from(entry.days.is_none());
            }
        }
        (has_header, times, headings)
    };
    let best = SEPARATORS.into_iter().rev().max_by_key(score);
    best.unwrap_or(SEPARATORS[0])
}

/// The records, each with the line on which it starts.
fn records(text: &str, separator: u8) -> impl Iterator<Item = (usize, csv::StringRecord)> {
    let reader = csv::ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes());
    // Reading valid UTF-8 from memory, with any number of cells in a row, cannot fail.
    reader.into_records().flatten().map(|record| {
        let position = record.position();
        let (line, byte) = position.map_or((1, 0), |at| (at.line() as usize, at.byte() as usize));
        // The reported position is before any empty lines that precede the record.
        let rest = text.as_bytes().iter().skip(byte);
        (
            line + rest.take_while(|byte| **byte == b'\n').count(),
            record,
        )
    })
}

fn row(line: usize, record: &csv::StringRecord) -> Option<Row> {
    let cells = record
        .iter()
        .map(|cell| unescape(trimmed(&cell.replace(char::is_control, " "))));
    // One cell beyond the limit is enough to refuse the row.
    let cells = cells
        .enumerate()
        .filter(|(at, cell)| *at < MAX_COLUMNS || !cell.is_empty());
    let mut cells: Vec<String> = cells.map(|(_, cell)| cell).take(MAX_COLUMNS + 1).collect();
    cells.truncate(cells.iter().rposition(|cell| !cell.is_empty())? + 1);
    Some(Row { line, cells })
}
