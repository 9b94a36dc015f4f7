//! The sheet with the times in an Excel workbook, as the rows that its CSV file would have.
//!
//! Cells are streamed into the grid. calamine's ranges are full rectangles, and would take gigabytes for one cell in a far corner.

mod archive;
mod values;

use std::borrow::Cow;
use std::io::Cursor;
use std::iter;

use calamine::{DataRef, Reader, SheetType, SheetVisible, Xlsx};

use super::documents::damaged;
use super::grid::{Grid, Row, column_letters, refuse, trimmed};
use super::layout::is_time;
use crate::refusal::{Refusal, quoted};
use values::Format;

/// The start of a ZIP archive, which a workbook is.
pub(super) const SIGNATURE: &[u8] = b"PK\x03\x04";
/// A sheet has times if there is one among this many cells that are not empty.
const SAMPLE_CELLS: usize = 3_000;
/// The maximum number of sheets that a message names.
const LISTED_SHEETS: usize = 8;

type Workbook<'a> = Xlsx<Cursor<&'a [u8]>>;

/// The sheet to import.
pub(super) struct Worksheet {
    pub(super) name: String,
    pub(super) rows: Vec<Row>,
    pub(super) warnings: Vec<String>,
}

/// What is known of a sheet that is not empty, before one is chosen.
struct Candidate {
    name: String,
    is_visible: bool,
    has_times: bool,
}

/// A cell that is not empty.
struct Cell<'a> {
    line: usize,
    column: usize,
    text: Cow<'a, str>,
}

/// Reads the only visible sheet that has times.
pub(super) fn read(file: &[u8]) -> Result<Worksheet, Refusal> {
    let findings = archive::check(file)?;
    let mut workbook = Workbook::new(Cursor::new(file)).map_err(|_| damaged())?;
    let candidates = candidates(&mut workbook)?;
    let name = choose(&candidates)?.name.clone();
    let rows = rows(&mut workbook, &name).map_err(|refusal| in_sheet(&name, refusal))?;
    let mut warnings = Vec::new();
    if candidates.len() > 1 {
        warnings.push(format!(
            "Only the sheet {} is imported. The others are hidden or have no times: {}.",
            quoted(&name),
            listed(candidates.iter().filter(|other| other.name != name))
        ));
    }
    if findings.hides_cells {
        warnings.push(
            "The workbook has hidden rows or columns. They count like the others, so delete any that should not ring.".into(),
        );
    }
    Ok(Worksheet {
        name,
        rows,
        warnings,
    })
}

/// Adds the name of the sheet to a refusal.
pub(super) fn in_sheet(name: &str, mut refusal: Refusal) -> Refusal {
    let (Refusal::Invalid(text) | Refusal::NotFound(text) | Refusal::Full(text)) = &mut refusal;
    *text = text.map(|text| format!("sheet {}, {text}", quoted(name)));
    refusal
}

fn candidates(workbook: &mut Workbook) -> Result<Vec<Candidate>, Refusal> {
    let mut sheets = workbook.sheets_metadata().to_vec();
    sheets.retain(|sheet| sheet.typ == SheetType::WorkSheet);
    let mut candidates = Vec::new();
    for sheet in sheets {
        let mut is_empty = true;
        let mut has_times = false;
        for cell in cells(workbook, &sheet.name)?.take(SAMPLE_CELLS) {
            is_empty = false;
            has_times = is_time(trimmed(&cell?.text));
            if has_times {
                break;
            }
        }
        if !is_empty {
            candidates.push(Candidate {
                name: sheet.name,
                is_visible: sheet.visible == SheetVisible::Visible,
                has_times,
            });
        }
    }
    Ok(candidates)
}

/// Several sheets with times are usually for different days, which only their names tell. Importing the first would drop bells, and
/// importing all would ring them on the same days.
fn choose(candidates: &[Candidate]) -> Result<&Candidate, Refusal> {
    let with_times = candidates.iter().filter(|sheet| sheet.has_times);
    let (visible, hidden): (Vec<_>, Vec<_>) = with_times.partition(|sheet| sheet.is_visible);
    match (&visible[..], &hidden[..]) {
        ([only], _) => Ok(only),
        ([_, ..], _) => Err(Refusal::invalid(format!(
            "several sheets have times: {}; hide all but one and import each in turn with its days, \
             or move all rows to one sheet with a column \"day type\" or \"days\"",
            listed(visible.into_iter())
        ))),
        ([], [first, ..]) => Err(Refusal::invalid(format!(
            "only hidden sheets have times; unhide the one to import, such as {}",
            quoted(&first.name)
        ))),
        // Reading the first sheet finds what was meant as a time in it.
        ([], []) => candidates
            .iter()
            .find(|sheet| sheet.is_visible)
            .ok_or_else(|| {
                Refusal::invalid("the workbook has no times; write one in each row, like 08:05")
            }),
    }
}

fn rows(workbook: &mut Workbook, name: &str) -> Result<Vec<Row>, Refusal> {
    check_formulas(workbook, name)?;
    let mut grid = Grid::default();
    for cell in cells(workbook, name)? {
        let Cell { line, column, text } = cell?;
        grid.put(line, column, &text)?;
    }
    for range in workbook
        .merge_cells_by_sheet_name(name)
        .map_err(|_| damaged())?
    {
        let (first_line, first_column) = position(range.start);
        let (last_line, last_column) = position(range.end);
        grid.merge(first_line..=last_line, first_column..=last_column)?;
    }
    Ok(grid.into_rows())
}

/// Refuses a formula without a stored result, as scripts write them. It would pass for an empty cell or, with their 0, for midnight.
fn check_formulas(workbook: &mut Workbook, name: &str) -> Result<(), Refusal> {
    let mut reader = workbook
        .worksheet_cells_reader(name)
        .map_err(|_| damaged())?;
    while let Some(cell) = reader
        .next_cell_with_formula_metadata()
        .map_err(|_| damaged())?
    {
        let has_result = match cell.value {
            DataRef::Empty => false,
            DataRef::DateTime(value) => value.as_f64() != 0.0,
            _ => true,
        };
        if cell.formula.is_some() && !has_result {
            let (line, column) = position(cell.pos);
            return Err(refuse(
                line,
                format_args!(
                    "the formula in column {} has no result, or gives 0:00; type in the value, or recalculate and save the file in your spreadsheet program",
                    column_letters(column)
                ),
            ));
        }
    }
    Ok(())
}

/// The cells of a sheet that are not empty.
fn cells<'a>(
    workbook: &'a mut Workbook,
    name: &str,
) -> Result<impl Iterator<Item = Result<Cell<'a>, Refusal>>, Refusal> {
    let is_1904 = workbook.has_1904_epoch();
    let mut reader = workbook
        .worksheet_cells_reader(name)
        .map_err(|_| damaged())?;
    let formats = Vec::from_iter(reader.styles().iter().map(|style| {
        let format = style.number_format.as_ref();
        Format::parse(format.map_or("", |format| &format.format_code))
    }));
    let all = iter::from_fn(move || reader.next_cell_with_style_id().transpose());
    Ok(all.filter_map(move |read| {
        let Ok((cell, style)) = read else {
            return Some(Err(damaged()));
        };
        let format = formats.get(style).copied().unwrap_or_default();
        let text = format.show(cell.get_value(), is_1904);
        let (line, column) = position(cell.get_position());
        (!text.is_empty()).then_some(Ok(Cell { line, column, text }))
    }))
}

/// The line, counted from 1, and the column of one of calamine's positions.
fn position((row, column): (u32, u32)) -> (usize, usize) {
    (row as usize + 1, column as usize)
}

fn listed<'a>(sheets: impl Iterator<Item = &'a Candidate>) -> String {
    let mut names = sheets.map(|sheet| quoted(&sheet.name));
    let first = Vec::from_iter(names.by_ref().take(LISTED_SHEETS)).join(", ");
    match names.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}
