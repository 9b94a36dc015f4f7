//! The cells of a CSV text, whatever its separator.

use std::borrow::Cow;

use csv_core::ReadFieldResult;

use super::grid::{Grid, MAX_CELL_BYTES, Row, refuse};
use super::headings::Column;
use super::times::{Entry, mentions_time};
use crate::refusal::Refusal;

/// The separators that are detected. The first wins a tie.
const SEPARATORS: [u8; 4] = *b",;\t|";
/// The number of rows from which the separator is detected.
const SAMPLE_ROWS: usize = 200;

/// Splits a text into rows.
pub(super) fn rows(text: &str) -> Result<Vec<Row>, Refusal> {
    let declared = declared_separator(text);
    let separator = declared.unwrap_or_else(|| detect_separator(text));
    let mut grid = Grid::default();
    let mut cells = Cells::new(text, separator);
    while let Some((line, column, cell)) = cells.read() {
        if declared.is_some() && line == 1 {
            continue;
        }
        // A stray quotation mark makes one cell of all the rows up to the next one.
        if cell.contains(char::from(separator))
            && cell.trim().contains('\n')
            && mentions_time(&cell)
        {
            return Err(refuse(
                line,
                "a quotation mark is not closed on this line; remove it",
            ));
        }
        grid.put(line, column, &cell)?;
    }
    Ok(grid.into_rows())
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
        let mut has_header = false;
        let mut times = 0;
        let mut headings = 0;
        for row in sample(text, *separator) {
            let columns: Vec<Column> = row.filled().filter_map(Column::named).collect();
            has_header |= columns.len() > 2 && columns.contains(&Column::Start);
            headings += columns.len();
            for entry in row.filled().filter_map(Entry::parse) {
                times += 1 + usize::from(entry.days.is_none());
            }
        }
        (has_header, times, headings)
    };
    let best = SEPARATORS.into_iter().rev().max_by_key(score);
    best.unwrap_or(SEPARATORS[0])
}

/// The first rows, as far as they are within the grid's limits.
fn sample(text: &str, separator: u8) -> Vec<Row> {
    let mut grid = Grid::default();
    let mut cells = Cells::new(text, separator);
    while let Some((line, column, cell)) = cells.read() {
        if grid.put(line, column, &cell).is_err() || grid.height() > SAMPLE_ROWS {
            break;
        }
    }
    grid.into_rows()
}

/// Reads one cell at a time, so that a row of any length takes no memory.
struct Cells<'a> {
    reader: csv_core::Reader,
    rest: &'a [u8],
    buffer: Vec<u8>,
    /// The line on which the current row starts.
    line: usize,
    /// The column of the next cell.
    column: usize,
}

impl<'a> Cells<'a> {
    fn new(text: &'a str, separator: u8) -> Cells<'a> {
        Cells {
            reader: csv_core::ReaderBuilder::new().delimiter(separator).build(),
            rest: text.as_bytes(),
            // One byte beyond the limit is enough for the grid to refuse a cell.
            buffer: vec![0; MAX_CELL_BYTES + 1],
            line: 1,
            column: 0,
        }
    }

    /// The line, the column and the text of the next cell.
    fn read(&mut self) -> Option<(usize, usize, Cow<'_, str>)> {
        let column = self.column;
        if column == 0 {
            let empty_lines = self.rest.iter().take_while(|byte| **byte == b'\n');
            self.line = self.reader.line() as usize + empty_lines.count();
        }
        let mut length = 0;
        loop {
            let (result, read, written) = self
                .reader
                .read_field(self.rest, &mut self.buffer[length..]);
            self.rest = &self.rest[read..];
            length += written;
            self.column = match result {
                ReadFieldResult::InputEmpty => continue,
                ReadFieldResult::End => return None,
                ReadFieldResult::Field { record_end: true } => 0,
                ReadFieldResult::Field { .. } | ReadFieldResult::OutputFull => column + 1,
            };
            return Some((
                self.line,
                column,
                String::from_utf8_lossy(&self.buffer[..length]),
            ));
        }
    }
}
